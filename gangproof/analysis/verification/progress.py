"""Deadlock and starvation in every order in which gangs arrive, get their pods and finish."""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.forecast import Outcomes
from gangproof.analysis.verification.inventory import listed, needs_peers, prefixed, violation
from gangproof.analysis.verification.parts import isolated
from gangproof.analysis.verification.results import Event, Question, Result, Verdict, Violation
from gangproof.analysis.verification.rules import EVICTIONS
from gangproof.analysis.verification.runs import NOT_SUBMITTED, Order, Runs, cause_of, without_arrivals
from gangproof.analysis.verification.victims import crowding
from reference.cluster import Reason
from reference.cluster.status import Lifetime
from reference.dynamics import Model, State
from reference.dynamics.model import DEADLINE
from reference.dynamics.workloads import SPARK

MAX_ORDERS: Final = 12
"""How many gangs are each tried as the first to arrive."""
EVERY_ORDER: Final = "every order of arrival and completion was tried"
_FOREVER: Final = "can wait forever, even after all other work has finished"


class Progress:
    """Rules out gangs by counting, and searches the runs for the rest. Methods raise Exhausted.

    With ``timed_gangs_are_covered``, another search covers the orders in which gangs with placeholders arrive.
    """

    def __init__(self, analysis: Analysis, budget: Budget, *, timed_gangs_are_covered: bool = False) -> None:
        self._analysis, self._model, self._budget = analysis, analysis.model, budget
        self._runs, self._suspects = Runs(analysis.model, budget), analysis.suspects(budget)
        rules, state = analysis.rules, analysis.model.snapshot
        assert rules is not None
        self._rules = rules
        timed = {g.workload for g in state.gangs.values() if g.name in rules.inventory.left and rules.has_timer(g.name)}
        self._timed, self._holders = timed, [name for name in self._suspects.holders if name not in timed]
        self._is_covered = timed_gangs_are_covered and not self._holders

    # Starvation

    def never_starts(self) -> Result:
        """Decide whether a gang can be left waiting with nothing left to finish."""
        question, analysis = Question.NEVER_STARTS, self._analysis
        suspects, gap = self._suspects.gangs, analysis.gap(self._budget)
        holds = Result(question, Verdict.HOLDS, "each waiting gang fits once the running work has finished")
        if not suspects and gap is None:
            return holds
        names, forecast, outcomes = analysis.waiting(self._budget), analysis.forecast, Outcomes()
        forecast.sample(names, self._budget)
        is_complete = False
        with contextlib.suppress(*(Exhausted,) if forecast.outcomes.bad or not suspects else ()):
            if not self._is_covered and set(suspects) - forecast.outcomes.bad.keys():
                for states in self._likely_runs(lambda: bool(outcomes.bad or self._analysis.forecast.outcomes.bad)):
                    outcomes.follow(self._runs, states, names)
            if not outcomes.bad and not forecast.outcomes.bad:
                forecast.examine(names, self._budget)
            if not outcomes.bad and not forecast.outcomes.bad:
                is_complete = self._search(outcomes, names)
        if bad := outcomes.bad | forecast.outcomes.bad:
            return Result.violated(question, *self._starvations(bad, names))
        for name, state in (doubtful := outcomes.doubtful | forecast.outcomes.doubtful).items():
            text = f"{name} starts only if {condition(self._runs, state)}"
            return Result(question, Verdict.UNKNOWN, text, doubtful=tuple(sorted(doubtful)))
        if not is_complete and (crowded := analysis.crowded_out(self._budget)):
            self._budget.check()
            return Result(question, Verdict.UNKNOWN, crowding(listed(crowded, "needs", "need")))
        if is_complete and not self._is_covered:
            return replace(holds, summary=EVERY_ORDER)
        is_proved = is_complete and all(name in forecast.proved or name in forecast.outcomes.good for name in names)
        return holds if gap is None or (is_proved and forecast.proved >= set(names)) else replace(holds, caveats=(gap,))

    def _search(self, outcomes: Outcomes, names: Sequence[str]) -> bool:
        """Record all runs, or those up to the first bad one. Return whether the budget was enough."""
        needed = [*(() if self._is_covered else self._suspects.gangs), *self._analysis.crowded_out(self._budget)]
        if self._is_covered and not needed:
            return True
        for runs, states, own in self._all_runs(needed or names, is_needed=bool(needed)):
            for state in states:
                outcomes.add(runs, without_arrivals(state), [name for name in names if name in own])
                if outcomes.bad:
                    return True
        return True

    def _starvations(self, bad: dict[str, State], names: Sequence[str]) -> Iterator[Violation]:
        states = {id(state): state for state in bad.values()}.values()
        stuck = [(state, [n for n in names if n in bad and self._is_stuck(state, n)]) for state in states]
        covered: set[str] = set()
        for state, own in sorted(stuck, key=lambda each: -len(each[1])):
            if not covered.issuperset(own):
                covered.update(own)
                yield self._starvation(state, own)

    def _is_stuck(self, state: State, name: str) -> bool:
        return not state.has_started(name) and (name in state.gangs or "not submitted" not in state.failed[name])

    def _starvation(self, state: State, names: Sequence[str]) -> Violation:
        reasons = {name: cause_of(state, name) for name in names}
        workloads = list(dict.fromkeys(state.gangs[name].workload for name in names if name in state.gangs))
        text = f"{listed(names)} {_FOREVER}"
        rest, already = self._runs.rest(state), False
        if state.looping:
            text = f"{listed(sorted(state.looping))} can be evicted and placed again without end"
        elif not workloads:
            text = f"{listed(names)} can fail before {'they start' if names[1:] else 'it starts'}"
        elif staged := _staged(self._model, state, workloads):
            text, already = staged, _is_in_snapshot(self._analysis, state, workloads, self._budget)
        elif rest and rest.timeouts:
            text = self._with_timeouts(state, names)
        return violation(self._analysis.cluster, text, reasons, state.steps, in_snapshot=already)

    def _with_timeouts(self, state: State, names: Sequence[str]) -> str:
        """Say which of these gangs a timeout lets start, which it fails, and which wait all the same."""
        timers = sorted(self._model.timers(state), key=lambda each: (each.remaining, each.gang))
        candidates = {name for name in names if name not in self._analysis.forecast.hopeless}
        runs, freed = Runs(self._model, self._budget.share(self._analysis.spare_cycles)), set[str]()
        failing = {each.gang for each in timers if each.name == DEADLINE}
        try:
            for first in timers:
                if freed != candidates:
                    for later, _ in runs.past_timeouts(state, first.gang):
                        freed.update(filter(later.has_started, candidates))
                        failing.update(candidates & later.failed.keys())
        except Exhausted:
            freed = candidates
        fates = (
            (freed, f"may not start until a {timers[0].name} passes"),
            (set(names) - freed - failing, _FOREVER),
            (failing - freed, "can time out before starting"),
        )
        return "; ".join(f"{listed(own)} {fate}" for some, fate in fates if (own := [n for n in names if n in some]))

    # Deadlock

    def deadlock(self) -> Result:
        """Decide whether workloads that each have a part of their pods can block each other."""
        question, state = Question.DEADLOCK, self._model.snapshot
        held = [n for n in holders(self._model, state) if any(g.status.hold for g in state.members[n][0])]
        if self._is_covered and not held:
            return Result(question, Verdict.HOLDS, "", by_design=True)
        names = {*self._suspects.holders, *held}
        if len(names) < 2:
            workloads = [self._model.workloads[name] for name in state.members if name not in state.running]
            is_atomic = all(
                g.definition.is_gang for w in workloads if w.is_interdependent for g in state.members[w.name][0]
            )
            if (
                self._rules.is_atomic
                and is_atomic
                and not any(w.kind for w in workloads)
                and len(holders(self._model, state)) < 2
            ):
                return Result(
                    question, Verdict.HOLDS, "the scheduler binds a gang's minimum all at once", by_design=True
                )
            return Result(question, Verdict.HOLDS, "at most one gang can stay partly placed")
        gangs = [gang.name for name in sorted(names) for gang in state.members[name][0]]
        return self._first_deadlock(self._deadlock_runs(gangs))

    def deadlock_of_victims(self) -> Result:
        """Decide the same for workloads that lose a part of their pods to evictions."""
        question, now, others = Question.DEADLOCK, self._rules.inventory, self._suspects.holders
        if not (victims := self._analysis.victims.stuck) or len({*victims, *others, *self._timed}) < 2:
            return Result(question, Verdict.HOLDS, "", by_design=True)
        if others or self._analysis.victims.may_lose_room(victims) or self._are_present_victims_stuck():
            return self._first_deadlock(self._deadlock_runs(now.left, until_started=False))
        if (
            found := self._first_deadlock([self._analysis.forecast.after_evictions(self._budget)])
        ).verdict is not Verdict.HOLDS:
            return found
        with contextlib.suppress(Exhausted):
            every = self._all_runs(now.left, is_needed=False, until_started=False)
            return self._first_deadlock(states for _, states, _ in every)
        self._budget.check()
        return Result(
            question, Verdict.HOLDS, "the gangs that are about to lose pods get them back", caveats=(EVICTIONS,)
        )

    def _are_present_victims_stuck(self) -> bool:
        """Return whether the evictions that are due leave gangs deadlocked beside nothing but the services."""
        present = self._analysis.present(self._budget)
        if len(partial := holders(self._model, present)) < 2:
            return False
        batch = {name for name in present.members if self._model.workloads[name].lifetime is not Lifetime.SERVICE}
        run = self._runs.play(present.without_workloads(batch.difference(partial)).changed())
        return self._first_deadlock([run]).verdict is not Verdict.HOLDS

    def _deadlock_runs(self, gangs: Collection[str], *, until_started: bool = True) -> Iterator[Iterator[State]]:
        yield self._runs.play(self._runs.drained(self._analysis.start))
        yield self._runs.play(self._analysis.start)
        yield from self._likely_runs()
        yield from (states for _, states, _ in self._all_runs(gangs, is_needed=True, until_started=until_started))

    def _first_deadlock(self, runs: Iterable[Iterator[State]]) -> Result:
        question, doubt = Question.DEADLOCK, ""
        for each in map(without_arrivals, itertools.chain.from_iterable(runs)):
            if (rest := self._runs.rest(each)) and not rest.harmless and not (doubt and rest.optional):
                if stuck := deadlocked(self._runs, each):
                    if not rest.optional:
                        return Result.violated(question, deadlock_violation(self._analysis, each, stuck, self._budget))
                    doubt = (
                        f"{listed(stuck)} can each hold a part, and then go on only if {condition(self._runs, each)}"
                    )
        return Result(question, Verdict.UNKNOWN, doubt) if doubt else Result(question, Verdict.HOLDS, EVERY_ORDER)

    # Orders of arrival

    def _likely_runs(self, is_answered: Callable[[], bool] = lambda: False) -> Iterator[Iterator[State]]:
        """Yield the runs that most often get stuck. The running work finishes first, and only suspects arrive."""
        runs, suspects = self._runs, self._suspects
        state = runs.drained(self._model.unsubmitted())
        firsts = [
            (),
            suspects.blocked if suspects.blocked != suspects.gangs else (),
            tuple(self._rules.inventory.coming),
        ]
        for first in dict.fromkeys(firsts):
            yield runs.play(state, waves=[first, suspects.gangs] if first else [suspects.gangs])
        if len(suspects.holders) > 1:
            yield runs.play(state, Order.INTERLEAVED, [suspects.gangs])
        absent = {gang.name for gangs in state.absent.values() for gang in gangs}
        for name in [name for name in suspects.gangs if name in absent][: MAX_ORDERS * (len(suspects.gangs) > 1)]:
            if name not in self._analysis.forecast.hopeless and not self._analysis.forecast.outcomes.bad:
                yield runs.play(state, waves=[[name], suspects.gangs])
        if len(suspects.holders) > 1:
            sampler = Runs(self._model, self._budget.share(2 * self._analysis.spare_cycles))
            yield from itertools.takewhile(lambda _: not is_answered(), sampler.random_runs(state, suspects.gangs))

    def _all_runs(
        self, gangs: Collection[str], *, is_needed: bool, until_started: bool = True
    ) -> Iterator[tuple[Runs, Iterator[State], set[str]]]:
        """Yield the search of each part that has one of these gangs. One that is not needed gets a small budget."""
        budget = self._budget if is_needed else self._budget.share(self._analysis.spare_cycles)
        runs = Runs(self._model, budget)
        for states, own in every_run(self._analysis, runs, gangs, until_started=until_started):
            yield runs, states, own


def every_run(
    analysis: Analysis, runs: Runs, gangs: Collection[str], *, until_started: bool = True
) -> Iterator[tuple[Iterator[State], set[str]]]:
    """Yield the idle states of each part that has one of ``gangs``, with the part's gangs. Smaller parts go first."""
    model = runs.model
    first = model.unsubmitted()
    for part in sorted(analysis.parts(first), key=lambda part: len(part.workloads)):
        if not part.gangs.isdisjoint(gangs):
            # Later arrivals are the youngest, but in the snapshot a gang may be older than one that holds pods.
            starts = [isolated(model, each, part) for each in (first, model.initial)]

            def is_open(state: State, own: set[str] = part.gangs) -> bool:
                if until_started:
                    return not all(map(state.has_started, own))
                return bool(state.absent) or any(gang.lacks_pods for gang in state.gangs.values())

            yield runs.explore(starts, part.workloads, is_open), part.gangs
            if model.scheduler.tied_nodes(starts[1]):
                yield runs.explore(starts, part.workloads, is_open, with_ties=True), part.gangs


def holders(model: Model, state: State) -> list[str]:
    """Return the workloads that have a part of the pods that they need. A pod that exists holds its ResourceQuota."""
    found = []
    for name, (gangs, _) in state.members.items():
        workload = model.workloads[name]
        if name in state.running or not workload.is_interdependent:
            continue
        if workload.lifetime is Lifetime.SERVICE and not any(needs_peers(gang.status) for gang in gangs):
            continue
        is_cut = any(g.waiting and g.uncreated and model.admission.quotas_of(g.name) for g in gangs)
        if is_cut or state.pods_of(name):
            found.append(name)
    return found


def deadlocked(runs: Runs, state: State) -> list[str]:
    """Return the holders of a state at rest, if there are several and one would get further without the others."""

    def pods(state: State, name: str) -> tuple[int, int]:
        gangs = state.members.get(name, ((), ()))[0]
        uncreated = sum(sum(gang.uncreated.values()) for gang in gangs)
        if runs.model.workloads[name].has_stages:  # a later stage may have fewer pods
            return -uncreated - sum(sum(gang.waiting.values()) for gang in gangs), -uncreated
        return len(state.pods_of(name)), -uncreated

    names = holders(runs.model, state)
    reserving = {name for name in names if any(pod.is_placeholder for pod in state.pods_of(name))}  # also services
    alone = ((name, runs.alone(state.without_workloads(reserving - {name}), name)) for name in names)
    return sorted(names) if names[1:] and any(pods(each, name) > pods(state, name) for name, each in alone) else []


def holding(state: State, name: str) -> Reason:
    """Return why a gang lacks pods in an idle state, and how many it holds."""
    gang, cause = state.gangs.get(name), cause_of(state, name)
    if gang is None or not gang.pods or gang.has_minimum:
        return cause
    noun = "placeholders" if all(pod.is_placeholder for pod in gang.pods) else "pods"
    return prefixed(f"holds {len(gang.pods)} of {gang.status.minimum} {noun}", cause)


def deadlock_violation(analysis: Analysis, state: State, workloads: Sequence[str], budget: Budget) -> Violation:
    """Describe the deadlock of these workloads."""
    gangs = (gang for name in workloads for gang in state.members[name][0] if gang.lacks_pods)
    reasons = {gang.name: holding(state, gang.name) for gang in gangs}
    already = _is_in_snapshot(analysis, state, workloads, budget)
    text = f"{listed(workloads)} {'are deadlocked' if already else 'can deadlock'}, each holding a part"
    text = _staged(analysis.model, state, workloads) or text
    return violation(analysis.cluster, text, reasons, state.steps, in_snapshot=already)


def _is_in_snapshot(analysis: Analysis, state: State, workloads: Collection[str], budget: Budget) -> bool:
    first = analysis.model.snapshot
    gangs = {gang.name for name in workloads for gang in state.members[name][0]}
    is_changed = any(
        step.event in (Event.BIND, Event.CREATE, Event.ARRIVE) and gangs & {*step.gangs} for step in state.steps
    )
    if is_changed or any(first.pods_of(name) != state.pods_of(name) for name in workloads):
        return False
    if grown := {name for name in state.members if len(state.pods_of(name)) > len(first.pods_of(name))}:
        try:
            without = Runs(analysis.model, budget).settle(state.without_workloads(grown).changed())
        except Exhausted:
            return False  # the violation stands without this claim
        if any(len(without.pods_of(name)) > len(state.pods_of(name)) for name in workloads):
            return False  # they are stuck only because others got the room first
    is_lost = any(why is not NOT_SUBMITTED for why in state.failed.values())
    victims = {each.victim for each in analysis.present(budget).evictions} if is_lost else set()
    return not any(pod.name in victims for name in workloads for pod in first.pods_of(name))


def condition(runs: Runs, state: State) -> str:
    """Say what must happen for a run to go on from a state in which no work is sure to finish."""
    rest = runs.rest(state)
    names = [each.subjects[0] for each in rest.optional] if rest else []
    if partial := [name for name in names if name not in state.running]:
        return f"{listed(partial)} can finish with only some of {'their' if partial[1:] else 'its'} pods"
    if drivers := [name for name in names if runs.model.workloads[name].lifetime is Lifetime.BATCH]:
        return f"the executors of {listed(drivers)}, which are not in the input, find room"
    return f"{listed(names, 'ends', 'end')}, but that work may keep its resources"


def _staged(model: Model, state: State, names: Sequence[str]) -> str:
    """Describe workloads that each lack only their essential pod. Empty if any is in another situation."""
    workloads = [model.workloads[name] for name in names if state.pods_of(name)]
    if any(pod.is_placeholder for name in names for pod in state.pods_of(name)):
        return ""
    if not workloads or not all(
        each.kind and not any(map(each.is_essential, state.pods_of(each.name))) for each in workloads
    ):
        return ""
    if any(each.kind != SPARK and not all(g.has_minimum for g in state.members[each.name][0]) for each in workloads):
        return ""
    kinds = " and ".join(kind + "s" * (len(workloads) > 1) for kind in dict.fromkeys(each.kind for each in workloads))
    late = " or ".join(dict.fromkeys(each.essential_pod for each in workloads))
    subject = listed([each.name for each in workloads], "leaves", "leave")
    return f"the {kinds} {subject} no room for any {late}, and cannot finish without one"
