"""Follows the orders that the search proposes in the transition model, which alone decides what happens in them."""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import Inventory, listed, violation
from gangproof.analysis.verification.progress import deadlock_violation, deadlocked, every_run, holding
from gangproof.analysis.verification.results import Question, Violation
from gangproof.analysis.verification.runs import Runs, without_arrivals
from gangproof.systems.yunikorn.placeholders.allocations import Move
from gangproof.systems.yunikorn.reservations import Reservations
from reference.cluster import GangStyle, Reason, ReasonCode
from reference.dynamics import Action, Event, State


class Witnesses:
    """Runs in which the work ends that ``now`` counts as running, and its services stay. Methods raise Exhausted."""

    def __init__(self, analysis: Analysis, now: Inventory) -> None:
        self._analysis, self._model, self._now = analysis, analysis.model, now
        self._ends: dict[tuple[tuple[Move, ...], tuple[str, ...]], State] = {}

    # Runs

    def after(self, moves: Sequence[Move], arriving: Sequence[str], budget: Budget) -> State:
        """Return the state at rest after those of the moves that the model allows, and these arrivals."""
        if (key := (tuple(moves), tuple(arriving))) not in self._ends:
            runs, state = Runs(self._model, budget), self.first
            for event, own in itertools.groupby(moves, lambda move: move.event):
                state = self._follow(runs, state, event, list(own))
            self._ends[key] = self.at_rest(runs, runs.submit(state, arriving))
        return self._ends[key]

    def alone(self, name: str, budget: Budget) -> State:
        """Return the state after a gang has arrived beside nothing but the services."""
        runs, now = Runs(self._model, budget), self._now
        others = self._workloads(self.first, {*now.running, *now.holders} - now.services) - {self._workload_of(name)}
        state = self.freed(self._finished(runs, self.first, now.running).without_workloads(others))
        if coming := [each for each in now.coming if each != name]:
            state = runs.settle(runs.submit(state, coming))
        return runs.settle(without_arrivals(runs.submit(state, [name])))

    def in_order(self, names: Sequence[str], budget: Budget) -> Iterator[State]:
        """Yield the states at rest after gangs have arrived in this order, while the running work goes on."""
        runs = Runs(self._model, budget)
        # The asks of a gang that holds placeholders may be old enough to reserve nodes.
        for waited in dict.fromkeys((frozenset[str](), frozenset(self._now.holders))):
            yield self.at_rest(runs, runs.submit(replace(self.first, memory=Reservations(waited)), names))

    def in_every_order(self, gangs: Collection[str], budget: Budget) -> Iterator[State]:
        """Yield the states at rest of all runs in which each gang makes its requests at once."""
        runs = Runs(self._model, budget)
        for states, _ in every_run(self._analysis, runs, gangs):
            yield from (state for state in map(without_arrivals, states) if self._is_at_rest(runs, state))

    @cached_property
    def first(self) -> State:
        """The state before any gang without pods has arrived."""
        return self._model.unsubmitted()

    @cached_property
    def _homes(self) -> dict[str, str]:
        state = self._model.snapshot
        return {pod.name: name for name in state.members for pod in state.pods_of(name)}

    def _workload_of(self, gang: str) -> str:
        return self._model.snapshot.gangs[gang].workload

    def _workloads(self, state: State, owners: Collection[str]) -> set[str]:
        found = {self._homes.get(pod.name, "") for name in owners for pod in self._now.pods.get(name, ())}
        return found | {state.gangs[name].workload for name in owners if name in state.gangs}

    def _staying(self, state: State) -> set[str]:
        return self._workloads(state, self._now.services) | self._foreign

    @cached_property
    def _foreign(self) -> set[str]:
        """The workloads outside the queues that stay. ``now`` counts the others as running."""
        return {self._homes.get(pod.name, "") for pod in self._now.cluster.foreign}

    def _follow(self, runs: Runs, state: State, event: Event, moves: Sequence[Move]) -> State:
        names = list(dict.fromkeys(move.gang for move in moves))
        if event is Event.FINISH:
            return self.freed(self._finished(runs, state, names))
        if event is Event.BIND:
            pods = tuple((move.gang, self._now.left[move.gang].task_groups[move.group].name) for move in moves)
            return runs.step(self._model.controllers.create(runs.submit(state, names)), Action(event, pods=pods))
        for timer in (each for each in self._model.timers(state) if each.gang in names):
            state = self._model.expire(state, timer)
        return state

    def _finished(self, runs: Runs, state: State, owners: Collection[str]) -> State:
        wanted = self._workloads(state, owners)
        names = tuple(name for name in self.endings(state) if name in wanted)
        return runs.step(state, Action(Event.FINISH, names)) if names else state

    def endings(self, state: State) -> list[str]:
        """Return the workloads that can finish."""
        staying = self._staying(state)
        return [each.subjects[0] for each in self._model.endings(state) if each.subjects[0] not in staying]

    def freed(self, state: State) -> State:
        """Let the placeholders time out that no pod needs."""
        for timer in (each for each in self._model.timers(state) if each.is_harmless):
            state = self._model.expire(state, timer)
        return state.changed()

    def at_rest(self, runs: Runs, first: State) -> State:
        """Return the first state of a run in which only the services and stuck gangs remain."""
        return next(state for state in runs.play(first) if self._is_at_rest(runs, state))

    def _is_at_rest(self, runs: Runs, state: State) -> bool:
        if (rest := runs.rest(state)) is None or rest.harmless:
            return False
        return self._staying(state) >= {each.subjects[0] for each in rest.optional}

    # What a state at rest shows

    def violation(self, question: Question, state: State, budget: Budget) -> Violation | None:
        """Return a gang that waits for ever, a Soft gang that runs without its reservation, or a deadlock."""
        runs = Runs(self._model, budget)
        if question is Question.NEVER_STARTS:
            return self._starvation(runs, state)
        if question is Question.BELOW_MINIMUM:
            soft = soft_holders(state)
            name = min(soft, key=lambda name: state.gangs[name].definition.placeholder_timeout_seconds, default="")
            return self._resumed(runs, state, name) if name else None
        if stuck := deadlocked(runs, state):
            return deadlock_violation(self._analysis, state, stuck, budget)
        for name, gang in state.gangs.items():
            if gang.pods and not gang.has_started and (cause := holding(state, name)).code is ReasonCode.NODE_RESERVED:
                rivals = (n for n, g in state.gangs.items() if g.left and g.left.counts_as == cause.details["holder"])
                if other := next((each for each in rivals if each != name), ""):
                    text = f"{name} can hold a part while {other} reserves the node that it needs"
                    return self.about(text, state, (name, other))
        return None

    def about(self, text: str, state: State, gangs: Iterable[str], *, in_snapshot: bool = False) -> Violation:
        """Return a violation that says what stops each of these gangs."""
        reasons = {name: holding(state, name) for name in gangs}
        return violation(self._analysis.cluster, text, reasons, state.steps, in_snapshot=in_snapshot)

    def _starvation(self, runs: Runs, state: State) -> Violation | None:
        """While placeholders can time out, only a gang counts that would get no further without them."""
        names = [name for name in self._now.waiting if name in state.gangs and not state.has_started(name)]
        gone = {state.gangs[name].workload for name in _reserving(state)}
        for name in list(names) if gone else ():
            workload = state.gangs[name].workload
            alone = runs.alone(state.without_workloads(gone - {workload}), workload, self._staying(state))
            if name not in alone.gangs or len(alone.pods_of(workload)) > len(state.pods_of(workload)):
                names.remove(name)
        text = f"{listed(names)} can wait forever, even after all other work has finished"
        is_begun = all(step.event is Event.FINISH for step in state.steps)
        return self.about(text, state, names, in_snapshot=is_begun) if names else None

    def _resumed(self, runs: Runs, first: State, name: str) -> Violation | None:
        cause, minimum = holding(first, name), first.gangs[name].status.minimum
        for state, _ in runs.past_timeouts(first, name):
            if (gang := state.gangs.get(name)) and gang.runs_pods:
                outcome = f"runs {len(gang.pods)} of {minimum} pods"
                outcome = "starts pod by pod, without a reservation" if gang.has_minimum else outcome
                details = {**cause.details, "cause": cause.code.value}
                text = f"{outcome} after its Soft timeout. Until then it {cause}"
                reasons = {name: Reason(text, ReasonCode.PLACEHOLDER_TIMEOUT, **details)}
                text = f"{name} can time out and run without its minimum (Soft)"
                return violation(self._analysis.cluster, text, reasons, state.steps)
        return None


def soft_holders(state: State) -> list[str]:
    """Return the Soft gangs that have some of their placeholders."""
    return [name for name in _reserving(state) if state.gangs[name].definition.style is GangStyle.SOFT]


def _reserving(state: State) -> list[str]:
    return sorted(name for name, gang in state.gangs.items() if gang.left and any(p.is_placeholder for p in gang.pods))
