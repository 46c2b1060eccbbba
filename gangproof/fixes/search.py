"""Searches the remedies of each problem, from the least risky, for the smallest changes that resolve it.

A remedy that removes one cause and reveals another is continued with the remedies of that cause.
"""

from __future__ import annotations

import bisect
import heapq
import itertools
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.slots import room
from gangproof.analysis.support import ON_PURPOSE
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.editing.edits import END, address
from gangproof.editing.source import Source
from gangproof.editing.text import NotEditable
from gangproof.fixes.forecast import Forecast, Prospect
from gangproof.fixes.parts import Part
from gangproof.fixes.results import Fix, Fixes, Problem
from gangproof.fixes.trials import Goal, Obstacle, OutOfTime, Trial, Trials
from gangproof.remedies.scope import Scope
from gangproof.remedies.setting import Change, Remedy, Risk, Setting
from reference.errors import InputError, sample
from reference.manifests import System

MAX_ALTERNATIVES: Final = 3
_TRIAL_SECONDS: Final = 3.0
"""One undecidable candidate must not use up the time of all the others."""
_MAX_CAUSES: Final = 5
"""How many causes in a row one fix may remove."""
_FEW_STEPS: Final = 3
_PARTS: Final = (8, 4, 2)
"""New nodes are first tried in these fractions of what all gangs need at once."""
_MAX_CONTINUED: Final = 12
_MAX_FURTHER: Final = 6
"""How many more combinations of remedies are tried once a harmless fix is known. No costly combination is."""
_PROBES_IF_LARGE: Final = 2
"""In a large cluster, how many smaller variants of a fix are tried."""
_WORK_FOR_WAITING: Final = 2_000
"""In a large cluster without problems, the nodes and pods of all trials for gangs that only wait."""
_SERIOUS_FIRST: Final = (Question.DEADLOCK, Question.NEVER_STARTS, Question.BELOW_MINIMUM, Question.QUOTA)
_SERIOUS: Final = frozenset(_SERIOUS_FIRST[:2])

_Values = tuple[tuple[Setting, int], ...]
"""Settings with their steps. Step 0 leaves a setting as it is."""


def find_fixes(
    *paths: str | Path,
    system: str | None = None,
    time_limit: float = 60.0,
    quick: bool = False,
    gangs: Sequence[str] = (),
    skip_waiting: bool = False,
) -> Fixes:
    """Search for fixes of each violated check and of each pending gang. Nothing is written.

    The ``gangs`` come first. Other gangs that only have to wait come last, or not at all with ``skip_waiting``.
    ``quick`` skips all other gangs, and stops at the first fix of each check. Traces and native files have no settings
    to change, and give no problems. Raises InputError for bad input.
    """
    source = Source.read([str(each) for each in paths], System(system) if system else None)
    return fixes_of(source, time_limit=time_limit, quick=quick, gangs=gangs, skip_waiting=skip_waiting)


def fixes_of(
    source: Source,
    *,
    time_limit: float,
    quick: bool = False,
    gangs: Sequence[str] = (),
    skip_waiting: bool = False,
    known: Iterable[Result] = (),
    pending: Iterable[Diagnosis] | None = None,
) -> Fixes:
    """Like ``find_fixes``, for an input that is read. The caller may have its verdicts and all its diagnoses."""
    if not source.has_settings:
        return Fixes()
    deadline, began = time.monotonic() + time_limit, time.monotonic()
    before = Forecast(source, max(time_limit / 4, _TRIAL_SECONDS), known, pending)
    goals = list(_goals(before, quick, gangs))
    trials = Trials(before, max(_TRIAL_SECONDS, time_limit / 10, 4 * (time.monotonic() - began)))
    search, problems = _Search(trials, quick), []
    for position, goal in enumerate(goals):
        # A problem may take twice its even share, and what it leaves goes to the next ones.
        share = (
            min(2 / (len(goals) - position), 1)
            if goal.gang
            else 1 / (1 + sum(not g.gang for g in goals[position + 1 :]))
        )
        trials.deadline = time.monotonic() + (deadline - time.monotonic()) * share
        problems.append(search.solve(goal))
    if not (quick or skip_waiting):
        trials.deadline = deadline
        if not trials.is_small:
            search, trials.allowed = _Search(trials, quick), 0 if goals else _WORK_FOR_WAITING // trials.size
        for goal in _waiting(before, {goal.gang for goal in goals}):
            is_unknown = before.diagnoses[goal.gang].outlook is Outlook.UNKNOWN
            problems.append(replace(search.solve(goal), is_outlook_unknown=is_unknown))
    return Fixes(tuple(problems), trials.base, quick)


def _goals(before: Forecast, quick: bool, asked: Sequence[str]) -> Iterator[Goal]:
    """Yield the problems, most serious first."""
    gangs, named = before.cluster.gangs(), list[str]()
    for name in asked:
        if len(matches := [each for each in before.cluster.gangs_named(name) if each in gangs]) != 1:
            raise InputError(f"no single gang is named {name!r}; choose one of {sample(matches or list(gangs))}", "")
        named += matches
    violated = [each for each in map(before.result, _SERIOUS_FIRST) if each.verdict is Verdict.VIOLATED]
    # What puts a gang at risk matters more than that it waits.
    waiting = {name for name in named if before.prospect(name) <= Prospect.WAITS}
    first = [each for each in violated if not waiting.isdisjoint(each.gangs)]
    yield from map(_goal_of, first)
    for name in dict.fromkeys(named):
        if (prospect := before.prospect(name)) is not Prospect.RUNS:
            yield Goal((), name, Prospect.RUNS if prospect is Prospect.WAITS else Prospect.WAITS, (name,))
    yield from (_goal_of(each) for each in violated if each not in first)
    if not quick:
        blocked = [
            each
            for name, each in before.diagnoses.items()
            if name not in named and (before.prospect(name) is Prospect.BLOCKED or name in before.leaks)
        ]
        blocked.sort(key=lambda each: (each.reason.code in ON_PURPOSE, -gangs[each.gang].definition.priority))
        yield from (Goal(gang=each.gang, to_start=(each.gang,)) for each in blocked)


def _goal_of(result: Result) -> Goal:
    question, gangs = result.question, result.gangs
    return Goal(
        (question,),
        to_start=gangs * (question is Question.NEVER_STARTS),
        deadlocked=gangs * (question is Question.DEADLOCK),
    )


def _waiting(before: Forecast, others: set[str]) -> Iterator[Goal]:
    """Yield the remaining pending gangs, by priority."""
    gangs = before.cluster.gangs()
    for name in sorted(before.diagnoses, key=lambda name: -gangs[name].definition.priority):
        if name not in others:
            is_unknown = before.diagnoses[name].outlook is Outlook.UNKNOWN
            prospect = Prospect.WAITS if is_unknown else Prospect.RUNS
            yield Goal(gang=name, prospect=prospect, to_start=(name,), only_waits=True)


def _changes(values: _Values) -> list[Change]:
    return list({change.text: change for change in (each.at(step) for each, step in values if step)}.values())


def _in_words(values: _Values) -> str:
    first, *others = _changes(values)
    return first.text + ", with related changes" * bool(others)


def _places(changes: Iterable[Change]) -> set[object]:
    """Return the values that changes replace."""
    edits = (edit for each in changes for edit in each.edits if END not in edit.keys)
    return {(address(each), each.path) for each in edits}


def _as_fix_of(goal: Goal, trial: Trial, fix: Fix, orders: int) -> Fix | None:
    """Return the fix with the orders that it rests on if it is not proved, or None if it does not help the gang."""
    if goal.gang in trial.names and goal.gang not in (
        *fix.gains,
        *fix.unblocks,
        *(fix.likely_starts if orders else ()),
    ):
        return None
    return replace(fix, orders_tried=orders)


def _is_harmless(fix: Fix) -> bool:
    return not (fix.risk.is_costly or fix.worsens or fix.loses or fix.at_risk)


class _Search:
    def __init__(self, trials: Trials, quick: bool) -> None:
        self._trials, self._quick = trials, quick
        self._wanted = MAX_ALTERNATIVES if trials.is_small and not quick else 1
        self._solutions: list[tuple[Trial, set[str]]] = []
        """The fixes so far, each with the gangs that it was made for."""
        self._made: dict[tuple[str, ...], Trial] = {}
        self._parts: dict[Part, _Search] = {}
        self._is_undecided = False
        """Whether the time limit has cut a trial of the current problem short."""
        self._takes_likely = False
        """Whether a likely fix is worth offering. It is not if the goal is as likely without it."""

    def _meets(self, goal: Goal, trial: Trial, *, needs_proof: bool = False) -> bool:
        obstacle = self._trials.obstacle(goal, trial)
        return obstacle is None or (obstacle.orders > 0 and self._takes_likely and not needs_proof)

    def solve(self, goal: Goal) -> Problem:
        """Return the problem of an unmet goal, with its fixes."""
        trials, question = self._trials, next(iter(goal.questions), None)
        if not (trials.allowed or self._solutions):
            return Problem(None, (goal.gang,), only_waits=True)
        first = trials.obstacle(goal)
        assert first is not None
        assert first.scope is not None
        scope, found, rejected = first.scope, dict[frozenset[str], Fix](), dict[str, str]()
        is_complete, made, self._is_undecided = True, self._made, False
        self._takes_likely = not first.orders
        try:
            for variants in self._resolving(goal, first, rejected):
                for trial in variants:
                    # The page shows a shared fix once, with whether it lasts for the first of its problems.
                    shown = next(iter(trial.fixes.values()), None) if self._quick else None
                    fix = shown or trials.fix(trial, question)
                    unproved = trials.obstacle(goal, trial)
                    if fix and (fix := _as_fix_of(goal, trial, fix, unproved.orders if unproved else 0)):
                        found.setdefault(frozenset(fix.changes), fix)
                        made.setdefault(fix.changes, trial)
                takes_any = not (trials.is_small or scope.is_present)  # only new nodes are left, and seldom help
                enough = (each for each in found.values() if not (each.orders_tried and trials.is_small))
                if sum(takes_any or not each.worsens for each in enough) >= self._wanted:
                    break
        except OutOfTime:
            is_complete = False
        # A fix that stops other gangs for good is offered only if there is no other.
        safe = [each for each in found.values() if _SERIOUS.isdisjoint(each.worsens)]
        best = tuple(sorted(safe or found.values(), key=partial(self._position, question))[: self._wanted])
        is_complete &= bool(best) or not self._is_undecided
        # What starts a named gang at once is often more than a check needs.
        if goal.prospect is not Prospect.RUNS or goal.only_waits or not trials.is_small:
            self._solutions += [(made[each.changes], set(scope.causes)) for each in best]
        nodes = scope.cluster.nodes
        short = trials.remedies(scope).short_groups if scope.is_about_starting else []
        ruled_out = () if best or not is_complete else tuple(trials.remedies(scope).ruled_out())
        large = (gang.name for gang, own in short if own.min_member and not room(nodes, own))
        names = () if ruled_out else tuple(dict.fromkeys(large))
        return Problem(
            question,
            tuple(sorted(scope.causes)),
            tuple(each for each in best if not each.orders_tried),
            is_complete,
            scope.named_queues,
            names,
            scope.cluster.system == "yunikorn" and any(scope.statuses[name].definition.is_gang for name in names),
            (*ruled_out, *rejected.items()),
            goal.only_waits,
            likely=tuple(each for each in best if each.orders_tried),
        )

    def _position(self, question: Question | None, fix: Fix) -> tuple[object, ...]:
        """A safeguard that the present gangs do not need follows the fix without it."""
        plain = (trial := self._made[fix.changes].plain) and self._trials.fix(trial, question)
        return *_rank(replace(plain, orders_tried=fix.orders_tried) if plain else fix), bool(plain)

    def _resolving(self, goal: Goal, first: Obstacle, rejected: dict[str, str]) -> Iterator[list[Trial]]:
        """Yield the smallest variants of each remedy that meets the goal, least risky first."""
        trials, order = self._trials, itertools.count()
        assert first.scope is not None
        # A deadlock is one problem, however many checks and gangs show it.
        names, is_deadlock = set(first.scope.causes), Question.DEADLOCK in goal.questions
        is_shared = names <= set(trials.before.result(Question.DEADLOCK).gangs) and not is_deadlock
        solutions = [(t, own) for t, own in self._solutions if not t.part or names <= t.part.names.keys()]
        earlier = [t for t, own in solutions if own == names or (is_shared and names <= own) or not trials.is_small]
        reused = [each for each in earlier if self._meets(goal, each)]
        if not reused and goal.questions:  # so are checks that one harmless fix resolves
            harmless = (t for t, _ in solutions if t.described and _is_harmless(t.described))
            reused = [each for each in harmless if self._meets(goal, each, needs_proof=trials.is_small)]
        yield reused
        # A gang that the user has named gets its own alternatives too.
        is_proved = any(self._meets(goal, each, needs_proof=True) for each in reused)
        if is_proved and trials.is_small and (goal.prospect is not Prospect.RUNS or goal.only_waits):
            return
        if not trials.allowed:
            raise OutOfTime
        if local := self._found_in_part(goal, first.scope):
            yield local
            return
        heap: list[tuple[int, int, int, Goal, _Values, Remedy]] = []
        seen = {first.signature}
        # If a gang stays on hold for the same reason, the remedy was not about its cause.
        is_held = names <= trials.before.cluster.on_hold().keys()

        def propose(goal: Goal, base: _Values, depth: int, scope: Scope) -> None:
            least = max((each.risk.level for each in _changes(base)), default=0)
            taken = _places(_changes(base))
            for whole in trials.remedies(scope).all():
                # A second change of one value would include the first, or undo it, without saying so.
                remedy = [each for each in whole if not taken or taken.isdisjoint(_places([each.at(1)]))]
                if goal.only_waits:  # no reason to end anyone's work
                    remedy = [each for each in remedy if not (each.at(1).deletes or each.at(1).evicts)]
                if not remedy:
                    continue
                risk = max(least, remedy[0].at(max(remedy[0].guess, 1)).risk.level)
                heapq.heappush(heap, (risk, depth, next(order), goal, base, remedy))

        propose(goal, (), 1, first.scope)
        further: int | None = None
        highest = Risk.NODES.level
        while heap:
            risk, depth, _, own_goal, base, remedy = heapq.heappop(heap)
            if further is not None and depth > 1:
                if not further or risk > highest:
                    continue
                further -= 1
            values, obstacle = self._attempt(own_goal, base, remedy)
            if obstacle is None or (obstacle.orders and self._takes_likely):
                values, trial = self._smallest(values, partial(self._meets, own_goal, needs_proof=obstacle is None))
                yield [trial, *self._safeguarded(own_goal, values, trial)]
                fix = trials.fix(trial, next(iter(goal.questions), None))
                if trial.harm:
                    rejected.setdefault(_in_words(values), trial.harm)
                if further is None and fix and _is_harmless(fix) and obstacle is None:
                    further, highest = _MAX_FURTHER, Risk.EVICTION.level - 1
                elif further is None and fix and fix.risk is Risk.NODES and _SERIOUS.isdisjoint(fix.worsens):
                    further = _MAX_FURTHER // 2  # another change as well may save some of the nodes
                broken = [q for q, _, new in fix.verdicts if new is Verdict.VIOLATED] if fix else []
                own_goal = replace(own_goal, questions=(*own_goal.questions, *broken))
                obstacle = trials.obstacle(own_goal, trial) if trials.is_small else None
            elif not (base or (is_held and obstacle.signature == first.signature)) and _changes(values):
                rejected.setdefault(_in_words(values), obstacle.text)
            may_continue = depth < _MAX_CAUSES and len(seen) <= (_MAX_CONTINUED if trials.is_small else 1)
            if obstacle and obstacle.scope and obstacle.signature not in seen and may_continue:
                if obstacle.scope.is_present or trials.is_small:
                    seen.add(obstacle.signature)
                    propose(own_goal, values, depth + 1, obstacle.scope)

    def _found_in_part(self, goal: Goal, scope: Scope) -> list[Trial]:
        """Search the affected part alone. Only its fixes are then verified on the whole cluster."""
        trials = self._trials
        if goal.only_waits or (part := trials.before.part_with(scope.causes)) is None:
            return []
        if trials.remedies(scope).short_groups:  # its remedy may be to use other nodes
            return []
        if part not in self._parts:
            try:
                self._parts[part] = _Search(trials.on(part.cut_from(trials.before.source)), self._wanted == 1)
            except (InputError, NotEditable):
                return []
        inner, found = self._parts[part], []
        inner._trials.deadline = (time.monotonic() + trials.deadline) / 2
        if inner._trials.obstacle(goal) is None:
            return []
        fixes = inner.solve(goal).offered
        for own in (inner._made[each.changes] for each in fixes) if fixes and not fixes[0].risk.is_costly else ():
            if isinstance(whole := trials.run(own.changes), Trial) and self._meets(goal, whole):
                whole.part = own if part.is_independent else None
                found.append(whole)
        return found

    def _attempt(self, goal: Goal, base: _Values, remedy: Remedy) -> tuple[_Values, Obstacle | None]:
        """Try a remedy at the size that the cause suggests, and then at its extreme."""
        guess = tuple(each.guess for each in remedy)
        sizes = [guess, tuple(each.steps for each in remedy)]
        if not self._trials.is_small:  # one trial, at a size that is reasonable even if it is not taken back
            sizes = [tuple(each.guess if each.guess and each.steps > _FEW_STEPS else each.steps for each in remedy)]
        elif remedy[0].at(1).risk is Risk.NODES:  # each node multiplies the states to verify, so begin with few
            for part in _PARTS:
                less = tuple(-(-each // part) for each in guess)
                nodes = (less[i] if each.at(1).risk is Risk.NODES else guess[i] for i, each in enumerate(remedy))
                sizes[-2:-2] = less, tuple(nodes)
        values, obstacle = base, Obstacle("it changes nothing")
        likely: tuple[_Values, Obstacle] | None = None
        for steps in dict.fromkeys(each for each in sizes if any(each)):
            values = (*base, *zip(remedy, steps, strict=True))
            trial = self._trials.run(_changes(values))
            if (found := Obstacle(trial) if isinstance(trial, str) else self._trials.obstacle(goal, trial)) is None:
                return values, None
            if found.orders and self._takes_likely:
                likely = likely or (values, found)
            obstacle = found
            if found.is_timeout:
                self._is_undecided = True
                break
        return likely or (values, obstacle)

    def _smallest(self, values: _Values, is_enough: Callable[[Trial], bool]) -> tuple[_Values, Trial]:
        """Drop the settings that are not needed, riskiest first, and take the others back as far as possible."""
        best = self._trials.run(_changes(values))
        assert isinstance(best, Trial)
        probes = itertools.count() if self._trials.is_small else iter(range(_PROBES_IF_LARGE))

        splittable = len(values) if self._trials.is_small else 2 * _PROBES_IF_LARGE

        def accepts(steps: dict[int, int]) -> bool:
            nonlocal best, values
            smaller = tuple((each, steps.get(i, step)) for i, (each, step) in enumerate(values))
            if not (changes := _changes(smaller)) or next(probes, None) is None:
                return False
            trial = self._trials.run(changes)
            if is_accepted := isinstance(trial, Trial) and is_enough(trial):
                best, values = trial, smaller
            return is_accepted

        def accepts_step(position: int, step: int) -> bool:
            return accepts({position: step})

        def drop(positions: Sequence[int]) -> None:
            if not accepts(dict.fromkeys(positions, 0)) and 1 < len(positions) <= splittable:
                drop(positions[: len(positions) // 2])
                drop(positions[len(positions) // 2 :])

        def used() -> list[int]:
            return [i for i, (_, step) in enumerate(values) if step]

        try:
            levels = {i: values[i][0].at(values[i][1]).risk.level for i in used()}
            for level in sorted(set(levels.values()), reverse=True):
                drop([i for i in levels if levels[i] == level])
            for i in used() if len(used()) <= splittable else ():
                if values[i][1] <= _FEW_STEPS:  # alternatives, of which a later one need not include the earlier
                    any(accepts({i: step}) for step in range(values[i][1]))
                elif not accepts({i: 0}):
                    bisect.bisect_left(range(1, values[i][1]), True, key=partial(accepts_step, i))
        except OutOfTime:
            pass  # what was accepted so far is verified, and the next trial ends the search
        return values, best

    def _safeguarded(self, goal: Goal, values: _Values, trial: Trial) -> Iterator[Trial]:
        """If the problem can return, yield the fix together with a setting that prevents that."""
        trials, question = self._trials, next(iter(goal.questions), None)

        def verdict(each: Trial) -> Verdict | None:
            fix = trials.fix(each, question) if trials.obstacle(goal, each) is None else None
            return fix.lasting.verdict if fix and fix.lasting else None

        is_optional = trials.before.result(Question.DEADLOCK).verdict is not Verdict.VIOLATED and goal.to_start
        if not trials.is_small or (is_optional and self._wanted == 1) or verdict(trial) is not Verdict.VIOLATED:
            return
        if any(each.risk.is_costly for each in trial.plan.changes):
            return
        first = trials.obstacle(goal)
        assert first is not None
        assert first.scope is not None
        for setting in trials.remedies(first.scope).safeguards():
            # The mildest value first: a strict one would make the fix itself unnecessary, at a higher price.
            for step in range(1, min(setting.steps, _MAX_CAUSES) + 1):
                guarded = trials.run(_changes(more := (*values, (setting, step))))
                if isinstance(guarded, Trial) and verdict(guarded) is Verdict.HOLDS:
                    guarded = self._smallest(more, lambda each: verdict(each) is Verdict.HOLDS)[1]
                    guarded.plain = trial if is_optional else None
                    yield guarded
                    return


def _rank(fix: Fix) -> tuple[object, ...]:
    """Removing the cause comes first and costly changes last. Between them, a fix that lasts is better.

    A fix that makes another verdict worse counts as costly. One that is only likely follows all the verified ones.
    """
    tier = 0 if fix.risk is Risk.CAUSE else fix.risk.level if fix.risk.is_costly else 1
    lasts = Verdict.HOLDS if fix.lasts_for else fix.lasting.verdict if fix.lasting else Verdict.UNKNOWN
    tier = max(tier, Risk.EVICTION.level) if fix.worsens else tier
    return (
        fix.orders_tried > 0,
        len(_SERIOUS.intersection(fix.worsens)),
        tier,
        len(fix.worsens),
        lasts is not Verdict.HOLDS,
        lasts is Verdict.VIOLATED,
        len(fix.loses) + len(fix.at_risk),
        fix.risk.level,
        len(fix.changes),
    )
