"""Searches the remedies of each problem, from the least risky, for the smallest changes that resolve it.

A remedy that removes one cause and reveals another is continued with the remedies of that cause.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from gangproof.analysis.diagnosis import Diagnosis, Outlook
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.text import NotEditable
from gangproof.analysis.policies import policy_doubts, without_policies
from gangproof.analysis.slots import occupants, room
from gangproof.analysis.verification import Question, Result, Verdict
from gangproof.analysis.verification.budget import clock, interrupted_at, task_out_of_time, time_left
from gangproof.review.fixes.candidates import MAX_CAUSES, Candidate, Candidates, Values, changes_of
from gangproof.review.fixes.forecast import Forecast, Prospect
from gangproof.review.fixes.goals import Goal, problem_goals, waiting_goals
from gangproof.review.fixes.obstacles import Obstacle, pods_left
from gangproof.review.fixes.parts import ClusterPart
from gangproof.review.fixes.ranking import blocks_other_gangs, is_harmless, rank
from gangproof.review.fixes.results import Fix, Fixes, Problem
from gangproof.review.fixes.sizes import first_sizes, smallest
from gangproof.review.fixes.trial import Trial
from gangproof.review.fixes.trials import Trials
from gangproof.runtime.deadline import OutOfTime
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import SettingChange
from reference.errors import InputError

MAX_ALTERNATIVES: Final = 3
_TRIAL_SECONDS: Final = 3.0
"""One undecidable candidate must not use up the time of all the others."""
_GRACE: Final = 0.1
"""The share of the time limit by which the last trial may exceed it."""
_FEW_WAITING: Final = 3
"""Gangs that only wait get fixes unasked if there are at most so many. On a busy cluster, waiting is no problem."""
_WORK_FOR_WAITING: Final = 500
"""They also get none if their number, times the cluster's nodes and pods, is above this. That would take a minute."""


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
    """Search for fixes of each violated check and of each pending gang. Nothing is written.

    The ``gangs`` come first. A few gangs that only have to wait come last, or not at all with ``skip_waiting``.
    ``quick`` skips all other gangs, and stops at the first fix of each check. Traces and native files have no settings
    to change, and give no problems. The caller may have the input's verdicts and all its diagnoses.
    """
    if not source.has_settings:
        return Fixes()
    if policy_doubts(source.cluster):  # the search assumes that they admit all, and each fix says so
        source = replace(source, cluster=without_policies(source.cluster))
        known, pending = (), None
    time_limit = min(time_limit, time_left() / (1 + _GRACE))
    deadline, began = clock() + time_limit, clock()
    before = Forecast(source, max(time_limit / 4, _TRIAL_SECONDS), known, pending)
    goals = list(problem_goals(before, quick, gangs))
    trials = Trials(before, max(_TRIAL_SECONDS, time_limit / 10, 4 * (clock() - began)))
    cutoff = deadline + time_limit * _GRACE
    search, problems = _FixSearch(trials, quick, cutoff), []
    for position, goal in enumerate(goals):
        # A problem may take twice its even share, and what it leaves goes to the next ones.
        share = (
            min(2 / (len(goals) - position), 1)
            if goal.gang
            else 1 / (1 + sum(not g.gang for g in goals[position + 1 :]))
        )
        trials.deadline = clock() + (deadline - clock()) * share
        problems.append(search.solve(goal))
    if not (quick or skip_waiting):
        trials.deadline = deadline
        waiting = list(waiting_goals(before, {goal.gang for goal in goals}))
        is_searched = len(waiting) <= _FEW_WAITING and len(waiting) * trials.size <= _WORK_FOR_WAITING
        for goal in waiting:
            problem = search.solve(goal) if is_searched else Problem(None, (goal.gang,), only_waits=True)
            is_unknown = before.diagnoses[goal.gang].outlook is Outlook.UNKNOWN
            problems.append(replace(problem, is_outlook_unknown=is_unknown))
    return Fixes(tuple(problems), trials.describer.base, quick)


def _in_words(changes: Sequence[SettingChange]) -> str:
    first, *others = changes
    return f"{first.text}, with related changes" if others else first.text


def _question(goal: Goal) -> Question | None:
    return next(iter(goal.questions), None)


def _is_for_named_gang(goal: Goal) -> bool:
    """Return whether the user has asked how a waiting gang can start at once."""
    return goal.prospect is Prospect.RUNS and not goal.only_waits


def _also_repairing(goal: Goal, fix: Fix) -> Goal:
    """Add the checks that a fix breaks, so that a further remedy may repair them."""
    broken = (question for question, _, new in fix.verdicts if new is Verdict.VIOLATED)
    return replace(goal, questions=(*goal.questions, *broken))


def _as_fix_of(goal: Goal, trial: Trial, fix: Fix, orders: int) -> Fix | None:
    """Return the fix with the orders that it rests on if it is not proved, or None if it does not help the gang."""
    if goal.gang in trial.names and goal.gang not in (
        *fix.gains,
        *fix.unblocks,
        *(fix.likely_starts if orders else ()),
    ):
        return None
    return replace(fix, orders_tried=orders)


class _Attempt(NamedTuple):
    values: Values
    obstacle: Obstacle | None
    pods_left: int = 0


class _FixSearch:
    """Solves the problems of one cluster in turn. A later problem may reuse the fix of an earlier one."""

    def __init__(self, trials: Trials, quick: bool, cutoff: float) -> None:
        """A trial that is still running at ``cutoff`` is abandoned."""
        self._trials, self._quick, self._cutoff = trials, quick, cutoff
        self._wanted = MAX_ALTERNATIVES if trials.is_small and not quick else 1
        self._solutions: list[tuple[Trial, set[str]]] = []
        """The fixes so far, each with the gangs that it was made for."""
        self._trial_of: dict[tuple[str, ...], Trial] = {}
        self._parts: dict[ClusterPart, _FixSearch] = {}
        self._is_undecided = False
        """Whether the time limit has cut a trial of the current problem short."""
        self._gave_up = False
        """Whether a limit has left some combinations of remedies untried for the current problem."""
        self._offers_likely = False
        """Whether a likely fix is worth offering. It is not if the goal is as likely without it."""

    def _meets(self, goal: Goal, trial: Trial, *, needs_proof: bool = False, most_left: int | None = None) -> bool:
        """The acceptance test of all remedies. At most ``most_left`` waiting pods of its gangs may stay pending."""
        obstacle = self._trials.obstacle(goal, trial)
        if obstacle and self._is_likely(obstacle) and not needs_proof:
            trial.after.review_again(goal.deciding_questions)
            obstacle = self._trials.obstacle(goal, trial)
        if obstacle and (needs_proof or not self._is_likely(obstacle)):
            return False
        return most_left is None or pods_left(goal, trial)[0] <= most_left

    def _is_likely(self, obstacle: Obstacle) -> bool:
        """Return whether a change that meets this obstacle may still be offered, as one that is not proved."""
        return self._offers_likely and obstacle.orders > 0

    def solve(self, goal: Goal) -> Problem:
        """Return the problem of an unmet goal, with its fixes."""
        trials = self._trials
        first = trials.obstacle(goal)
        assert first is not None
        assert first.scope is not None
        self._is_undecided = self._gave_up = False
        self._offers_likely = not first.orders
        found, rejected, is_complete = dict[frozenset[str], Fix](), dict[str, str](), True
        try:
            with interrupted_at(self._cutoff):
                for variants in self._resolving(goal, first, rejected):
                    for fix in self._fixes(goal, variants, rejected):
                        found.setdefault(frozenset(fix.changes), fix)
                    if self._is_enough(found.values(), first.scope):
                        break
        except OutOfTime:
            is_complete = False
        # A fix that stops other gangs for good is offered only if there is no other.
        safe = [each for each in found.values() if not blocks_other_gangs(each)]
        ranked = sorted(safe or found.values(), key=partial(self._position, _question(goal)))
        best = [each for each in ranked if not each.assumptions][: self._wanted]
        best += [each for each in ranked if each.assumptions][: self._wanted]
        # What starts a named gang at once is often more than a check needs.
        if not _is_for_named_gang(goal) or not trials.is_small:
            self._solutions += [(self._trial_of[each.changes], set(first.scope.causes)) for each in best]
        return self._problem(goal, first.scope, best, rejected, is_complete and (bool(best) or not self._is_undecided))

    def _fixes(self, goal: Goal, variants: Iterable[Trial], rejected: dict[str, str]) -> Iterator[Fix]:
        """Describe the trials that meet the goal, and remember the trial of each fix."""
        for trial in variants:
            # The page shows a shared fix once, with whether it lasts for the first of its problems.
            shown = next(iter(trial.fixes.values()), None) if self._quick and not goal.only_waits else None
            fix = shown or self._trials.describer.fix(trial, _question(goal))
            unproved = self._trials.obstacle(goal, trial)
            if fix is None:
                continue
            if own := _as_fix_of(goal, trial, fix, unproved.orders if unproved else 0):
                self._trial_of.setdefault(own.changes, trial)
                yield own
            else:
                rejected.setdefault(_in_words(trial.changes), f"{goal.gang} is not known to start any sooner")

    def _is_enough(self, fixes: Iterable[Fix], scope: Scope) -> bool:
        """Where trials are cheap, only proved and whole fixes count. Those that worsen a check usually do not."""
        is_small = self._trials.is_small
        takes_any = not (is_small or scope.is_present)  # only new nodes are left, and seldom help
        counted = (
            each for each in fixes if not (is_small and (each.orders_tried or each.still_pending or each.assumptions))
        )
        return sum(takes_any or not each.worsens for each in counted) >= self._wanted

    def _problem(
        self, goal: Goal, scope: Scope, best: Sequence[Fix], rejected: Mapping[str, str], is_complete: bool
    ) -> Problem:
        remedies = self._trials.remedies(scope)
        short = remedies.short_groups if scope.is_about_starting else []
        ruled_out = () if best or not is_complete else tuple(remedies.ruled_out())
        too_large = [(gang.name, own) for gang, own in short if own.min_member and not room(scope.cluster.nodes, own)]
        names = () if ruled_out else tuple(dict.fromkeys(name for name, _ in too_large))
        return Problem(
            _question(goal),
            tuple(sorted(scope.causes)),
            tuple(each for each in best if not (each.orders_tried or each.assumptions)),
            is_complete,
            scope.named_queues,
            names,
            scope.cluster.system == "yunikorn" and any(scope.statuses[name].definition.is_gang for name in names),
            (*ruled_out, *rejected.items()),
            goal.only_waits,
            likely=tuple(each for each in best if each.orders_tried and not each.assumptions),
            suggestions=tuple(each for each in best if each.assumptions),
            untried=tuple(remedies.untried()),
            gave_up=self._gave_up and not best,
            occupants=occupants(scope.cluster, [group for name, group in too_large if name in names]),
        )

    def _position(self, question: Question | None, fix: Fix) -> tuple[object, ...]:
        """A safeguard that the present gangs do not need follows the fix without it."""
        plain = (trial := self._trial_of[fix.changes].plain) and self._trials.describer.fix(trial, question)
        return *rank(replace(plain, orders_tried=fix.orders_tried) if plain else fix), bool(plain)

    def _resolving(self, goal: Goal, first: Obstacle, rejected: dict[str, str]) -> Iterator[list[Trial]]:
        """Yield the fixes of earlier problems that meet the goal, then those of the affected part, or else new ones."""
        trials = self._trials
        assert first.scope is not None
        yield (reused := self._reused(goal, set(first.scope.causes)))
        is_proved = any(self._meets(goal, each, needs_proof=True) for each in reused)
        # A named gang gets its own alternatives too.
        if is_proved and trials.is_small and not _is_for_named_gang(goal):
            return
        if clock() >= self._cutoff:
            raise task_out_of_time()
        if local := self._found_in_part(goal, first.scope):
            yield local
        else:
            yield from self._from_remedies(goal, first, rejected)

    def _reused(self, goal: Goal, gangs: set[str]) -> list[Trial]:
        """Return the fixes of earlier problems that also meet this goal, which is about ``gangs``."""
        trials = self._trials
        # A deadlock is one problem, however many checks and gangs show it.
        deadlocked = set(trials.before.result(Question.DEADLOCK).gangs)
        is_shared = gangs <= deadlocked and Question.DEADLOCK not in goal.questions
        solutions = [(t, own) for t, own in self._solutions if not t.part or gangs <= t.part.names.keys()]
        takes_any = not trials.is_small
        earlier = (t for t, own in solutions if takes_any or own == gangs or (is_shared and gangs <= own))
        if (reused := [each for each in earlier if self._meets(goal, each)]) or not goal.questions:
            return reused
        # So are the checks that one harmless fix resolves.
        harmless = (t for t, _ in solutions if t.described and is_harmless(t.described))
        return [each for each in harmless if self._meets(goal, each, needs_proof=trials.is_small)]

    def _from_remedies(self, goal: Goal, first: Obstacle, rejected: dict[str, str]) -> Iterator[list[Trial]]:
        """Yield the smallest variants of each remedy that meets the goal. Add the others to ``rejected``, with why."""
        trials = self._trials
        assert first.scope is not None
        # If a gang stays on hold for the same reason, the remedy was not about its cause.
        is_held = first.scope.causes.keys() <= trials.before.cluster.on_hold().keys()
        candidates = Candidates(trials, goal, first)
        for candidate in candidates:
            own_goal, (values, obstacle, left) = candidate.goal, self._attempt(candidate)
            if obstacle is None or self._is_likely(obstacle):
                is_enough = partial(self._meets, own_goal, needs_proof=obstacle is None, most_left=left)
                values, trial = smallest(trials, values, is_enough)
                if not self._quick:
                    trials.resume_checks(trial)
                if not self._meets(own_goal, trial):  # a resumed check has found a violation
                    rejected.setdefault(_in_words(changes_of(values)), (trials.obstacle(own_goal, trial) or first).text)
                else:
                    yield [trial, *self._safeguarded(own_goal, values, trial)]
                    if fix := trials.describer.fix(trial, _question(goal)):
                        candidates.limit_after(fix, is_proved=obstacle is None)
                        own_goal = _also_repairing(own_goal, fix)
                if trial.harm:
                    rejected.setdefault(_in_words(changes_of(values)), trial.harm)
                obstacle = None
                if trials.is_small:
                    obstacle = trials.obstacle(own_goal, trial) or pods_left(own_goal, trial)[1]
            elif not (candidate.base or (is_held and obstacle.signature == first.signature)) and changes_of(values):
                rejected.setdefault(_in_words(changes_of(values)), obstacle.text)
            if obstacle:
                candidates.add_for(obstacle, own_goal, values, candidate.depth)
                self._gave_up |= candidates.gave_up

    def _found_in_part(self, goal: Goal, scope: Scope) -> list[Trial]:
        """Search the affected part alone. Only its fixes are then verified on the whole cluster."""
        trials = self._trials
        if goal.only_waits or (part := trials.before.part_with(scope.causes)) is None:
            return []
        if trials.remedies(scope).short_groups:  # its remedy may be to use other nodes
            return []
        if part not in self._parts:
            try:
                self._parts[part] = _FixSearch(
                    trials.on(part.cut_from(trials.before.source)), self._wanted == 1, self._cutoff
                )
            except InputError, NotEditable:
                return []
        inner, found = self._parts[part], []
        inner._trials.deadline = (clock() + trials.deadline) / 2
        if inner._trials.obstacle(goal) is None:
            return []
        fixes = inner.solve(goal).offered
        if not fixes or fixes[0].risk.is_costly:
            return []
        for own in (inner._trial_of[each.changes] for each in fixes):
            if isinstance(whole := trials.run(own.changes), Trial) and self._meets(goal, whole):
                whole.part = own if part.is_independent else None
                found.append(whole)
        return found

    def _attempt(self, candidate: Candidate) -> _Attempt:
        """Try a remedy at growing sizes, until one is proved to start all pods. Return the best, or else the last."""
        trials, accepted = self._trials, list[_Attempt]()
        last = _Attempt(candidate.base, Obstacle("it changes nothing"))
        for steps in first_sizes(candidate.remedy, is_small=trials.is_small):
            values = (*candidate.base, *zip(candidate.remedy, steps, strict=True))
            if isinstance(trial := trials.run(changes_of(values)), str):
                last = _Attempt(values, Obstacle(trial))
                continue
            is_met = self._meets(candidate.goal, trial)
            obstacle = trials.obstacle(candidate.goal, trial)
            last = _Attempt(values, obstacle)
            if is_met:
                left = pods_left(candidate.goal, trial)[0]
                accepted.append(_Attempt(values, obstacle, left))
                if not (obstacle or left):
                    break
            if obstacle and obstacle.is_timeout:
                self._is_undecided = True
                break
        return min(accepted, key=lambda each: (each.obstacle is not None, each.pods_left), default=last)

    def _safeguarded(self, goal: Goal, values: Values, trial: Trial) -> Iterator[Trial]:
        """If the problem can return, yield the fix together with a setting that prevents that."""
        trials, question = self._trials, _question(goal)

        def verdict(each: Trial) -> Verdict | None:
            is_enough = self._meets(goal, each, needs_proof=True, most_left=pods_left(goal, trial)[0])
            fix = trials.describer.fix(each, question) if is_enough else None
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
            for step in range(1, min(setting.steps, MAX_CAUSES) + 1):
                guarded = trials.run(changes_of(more := (*values, (setting, step))))
                if isinstance(guarded, Trial) and verdict(guarded) is Verdict.HOLDS:
                    guarded = smallest(trials, more, lambda each: verdict(each) is Verdict.HOLDS)[1]
                    guarded.plain = trial if is_optional else None
                    yield guarded
                    return
