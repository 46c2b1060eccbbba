"""Finds what keeps a gang from starting, by asking whether it would start without something."""

import contextlib
from collections.abc import Callable
from dataclasses import replace

from gangproof.analysis.deadlocks import holders
from gangproof.analysis.holders import Holders, in_words
from gangproof.analysis.reductions import MAX_EXPLORED_GANGS
from gangproof.analysis.support import NODE_CONDITIONS, unhealthy_nodes
from gangproof.analysis.timeouts import past_timeouts
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed
from gangproof.analysis.verification.runs import DefaultRuns, cause_of
from reference.cluster import Reason, ReasonCode
from reference.cluster.amounts import show
from reference.cluster.status import Lifetime
from reference.dynamics import Gang, Model, State, variants
from reference.errors import series


class Blockers:
    """The questions about one snapshot. Methods raise Exhausted."""

    def __init__(self, analysis: Analysis, budget: Budget) -> None:
        self._analysis, self._model, self._budget = analysis, analysis.model, budget
        self._runs, self._first = DefaultRuns(analysis.model, budget), analysis.model.snapshot.gangs
        self._timeouts: dict[int, dict[str, tuple[str, ...]]] = {}
        self._without: dict[frozenset[str], State] = {}

    def in_words(self, name: str, state: State, present_cause: Reason) -> str:
        """Say what keeps a gang from starting in a final state."""
        cause, gang = cause_of(state, name), state.gangs.get(name)
        if gang is None or name in state.looping:
            return str(cause)
        partial = holders(self._model, state)
        found = [each for each in Holders(state).of(gang, cause) if each.workload in partial]
        if not found and self._analysis.starts.is_hopeless(name):
            return f"even with the other work gone, {cause}"
        if not found:
            text = f"it would start without {self._rivals(gang, state)}"
            return text if cause == present_cause else f"{text}. After the other work ends, the cause is: {cause}"
        names = [each.workload for each in found]
        workloads = [self._model.workloads[each] for each in names]
        verb = "is deadlocked with" if gang.workload in partial else "is blocked by"
        text = f"it {verb} {listed(names)}, which {'hold' if names[1:] else 'holds'} "
        resource, amount = found[0].resource, sum(each.amount for each in found)
        queue = state.base.queues.find(str(cause.details.get("queue", "")))
        if queue and cause.code is ReasonCode.QUOTA and resource in queue.maximum:
            text += f"{show(resource, amount)} of the queue's {in_words(resource, queue.maximum[resource])}"
        else:
            text += in_words(resource, amount)
        if (kinds := {each.kind for each in workloads}) != {""} and len(kinds) == 1:
            return f"{text}. A {workloads[0].kind} cannot finish without its {workloads[0].essential_pod}"
        return f"{text} and cannot finish without more"

    def is_own_obstacle(self, name: str, state: State) -> bool:
        """Return whether a gang with several kinds of pods waits, although no other work has taken anything."""
        gang, first = state.gangs.get(name), self._model.snapshot
        if gang is None or gang.pods or state.evictions or not self._model.scheduler.has_tied_pods(gang.left):
            return False
        others = state.members.keys() - {gang.workload}
        if cause_of(state, name).code is ReasonCode.NO_NODE_FITS:  # work without pods can hold only quota
            others = set(filter(state.pods_of, others))
        return others <= first.running and all(state.pods_of(each) == first.pods_of(each) for each in others)

    def _rivals(self, gang: Gang, state: State) -> str:
        """Name the workloads of a final state whose quota or requests keep a gang from starting."""

        def starts_without(gone: frozenset[str]) -> bool:
            return bool(gone) and self._runs.settle(variants.without(state, gone)).has_started(gang.name)

        unfinished = frozenset(state.members.keys() - state.running - {gang.workload})
        services = state.running - self._model.snapshot.running
        with contextlib.suppress(Exhausted):
            for among, why in ((unfinished, "cannot start either"), (unfinished | services, "will not finish")):
                if len(among) <= MAX_EXPLORED_GANGS and starts_without(among):
                    return f"{listed(sorted(_fewest(among, starts_without)))}, which {why}"
        return "the other workloads, which will not finish"

    def timeouts(self, name: str, end: State) -> tuple[str, ...]:
        """Return the gangs that time out before this one starts, if it then does."""
        if id(end) not in self._timeouts:
            found: dict[str, tuple[str, ...]] = {}
            waiting = [each for each in end.gangs if not end.has_started(each)]
            for later in past_timeouts(self._runs, end):
                found.update((n, later.timed_out) for n in waiting if n not in found and later.has_started(n))
            self._timeouts[id(end)] = found
        return self._timeouts[id(end)].get(name, ())

    def timeouts_if_served_first(self, name: str, end: State) -> tuple[str, ...]:
        """Return the timeouts after which the gang starts if it wins the race for the room that they free."""
        is_few = 0 < len(self._model.timers(end)) <= MAX_EXPLORED_GANGS
        states = past_timeouts(self._runs, end, served_first=name) if is_few else ()
        return next((state.timed_out for state in states if state.has_started(name)), ())

    def awaited_nodes(self, gang: Gang) -> list[str]:
        """Return the unhealthy nodes, if the gang would start after they recover."""
        cluster = self._analysis.cluster
        if not (sick := unhealthy_nodes(cluster)):
            return []
        nodes = (replace(n, taints=tuple(t for t in n.taints if t.key not in NODE_CONDITIONS)) for n in cluster.nodes)
        model = Model(replace(cluster, nodes=tuple(nodes)), self._model.scheduler)
        return (
            sick if DefaultRuns(model, self._budget).alone(model.initial, gang.workload).has_started(gang.name) else []
        )

    def awaited_loop(self, name: str, bad: State) -> str:
        """Work in an eviction loop runs between its evictions. Short work finishes there, and may end the loop."""
        looping = {bad.gangs[each].workload for each in bad.looping & bad.gangs.keys()}
        batch = sorted(each for each in looping if self._model.workloads[each].lifetime is not Lifetime.SERVICE)
        if not batch or name in bad.looping:
            return ""
        states = self._runs.play(variants.without(bad, batch))
        text = f"Only if {listed(batch)} can finish between two evictions. Until then, the eviction loop blocks it."
        return text if any(state.has_started(name) for state in states) else ""

    def awaited_gates(self, name: str) -> str:
        """Return advice that names the gated gangs whose quota the gang needs, or "" if they do not block it."""

        def starts_without(gone: frozenset[str]) -> bool:
            if gone and gone not in self._without:
                state = variants.without(self._model.initial, {self._first[each].workload for each in gone})
                *_, self._without[gone] = self._runs.play(state)
            return bool(gone) and self._without[gone].has_started(name)

        holds = (
            each
            for each, hold in self._analysis.cluster.on_hold().items()
            if hold.code is ReasonCode.GATED and each in self._first
        )
        gated = frozenset(each for each in holds if self._first[each].status.lifetime is not Lifetime.SERVICE) - {name}
        if not starts_without(gated):
            return ""
        try:
            enough = _fewest(gated, starts_without)
            if any(starts_without(gated - {each}) for each in sorted(enough)):
                return f"Only after a controller lets gated gangs start, for example {series(sorted(enough))}."
        except Exhausted:
            return "Only after a controller lets gated gangs start."
        return f"Only after a controller lets {series(sorted(enough))} start."


def _fewest(names: frozenset[str], is_enough: Callable[[frozenset[str]], bool]) -> frozenset[str]:
    from solver_placement.explain.minimal import minimal_subset  # loads the solver, which is slow

    return minimal_subset(names, is_enough)
