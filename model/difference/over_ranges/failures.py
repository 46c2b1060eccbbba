"""Proves for many sets at once that a spec violates a property in no new way.

The proof follows each failing run of the leader in the follower, and shows that it fails there too. It asks for more
than a plain diff does: the follower must take the very same steps, to states that look the same. So a set at which it
fails is only *in doubt*, and needs a plain diff. That is rare for a change that strengthens a guard, or that has no
effect in the set. A set is also in doubt if, after the same steps, only the follower may still succeed.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from typing import Final

from model.difference.over_ranges.prospects import Prospects, loop_prospects, safety_prospects
from model.difference.over_ranges.runs import RunFilter, RunSearch, SymbolicSide
from model.language import PropertyKind
from model.lowering.lower import EventKind, LiveClaim
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.fairness import Fairness, Need
from model.parameters.ranges.graph import States


def in_doubt(leader: SymbolicSide, follower: SymbolicSide, name: str, among: Sets) -> Sets:
    """Those of the sets ``among`` at which the leader may violate the property ``name`` in a new way."""
    doubtful = leader.graph.none
    for watch in _watches(leader, follower, name):
        if watch is None:
            return among
        doubtful |= RunSearch(leader, follower, watch).sets_with_a_run(among & ~doubtful)
    return doubtful


def _watches(leader: SymbolicSide, follower: SymbolicSide, name: str) -> Iterator[RunFilter | None]:
    """Yield None if the specs state the property too differently for this proof."""
    if claims := [claim for claim in leader.program.live if claim.property.name == name]:
        theirs = {(claim.property.name, claim.property.kind, claim.shown): claim for claim in follower.program.live}
        for claim in claims:
            their_claim = theirs.get((name, claim.property.kind, claim.shown))
            yield None if their_claim is None else _FailingLoops(leader, claim, follower, their_claim)
        return
    failed, also_failed = _failed_states(leader, name), _failed_states(follower, name)
    if failed is not None and also_failed is not None:
        hopes = Prospects(safety_prospects(leader, failed), safety_prospects(follower, also_failed), leader.graph)
        yield _FailingStates(leader, failed, also_failed, hopes)
        return
    event, their_event = _event(leader, name, EventKind.STEP), _event(follower, name, EventKind.STEP)
    yield None if event is None or their_event is None else _FailingSteps(leader, event, follower, their_event)


def _event(side: SymbolicSide, name: str, *kinds: EventKind) -> int | None:
    events = enumerate(side.program.events)
    return next((number for number, event in events if event.name == name and event.kind in kinds), None)


def _failed_states(side: SymbolicSide, name: str) -> States | None:
    """None unless it is a state that violates the property."""
    if (goal := dict(side.program.possible).get(name)) is not None:
        return side.graph.unable_to_reach(goal)
    event = _event(side, name, EventKind.ALWAYS, EventKind.DEADLOCK)
    return None if event is None else side.graph.with_event(event)


class _FailingStates:
    """Where the leader has ``failed``, the follower can have failed too, unless it must have done so before."""

    sees_idle_steps = False

    def __init__(self, leader: SymbolicSide, failed: States, also_failed: States, prospects: Prospects) -> None:
        self._prospects: Final = prospects
        self._circuit: Final = leader.graph.diagrams.circuit
        self._failed: Final = failed
        self._also_failed: Final = also_failed
        self._can_fail: Final = leader.graph.before(failed, leader.graph.reached)

    def matters(self, state: int, followers: frozenset[int]) -> Sets:
        can_fail = self._can_fail.get(state, self._circuit.false)
        return can_fail & ~self._circuit.every(self._failing(followers)) if followers else can_fail

    def is_new(self, state: int, followers: frozenset[int]) -> Sets:
        fails_alone = self._failed.get(state, self._circuit.false) & ~self._circuit.some(self._failing(followers))
        return fails_alone | self._prospects.lost(state, followers)

    def _failing(self, followers: frozenset[int]) -> Iterator[Sets]:
        return (self._also_failed.get(state, self._circuit.false) for state in followers)


class _FailingSteps:
    """Each step of the leader that has the ``event`` is a step of the follower that has ``their_event``."""

    sees_idle_steps = True

    def __init__(self, leader: SymbolicSide, event: int, follower: SymbolicSide, their_event: int) -> None:
        self._circuit: Final = leader.graph.diagrams.circuit
        self._leader: Final = leader
        self._event: Final = event
        self._follower: Final = follower
        self._their_event: Final = their_event
        self._can_fail: Final = leader.graph.before(leader.graph.with_event(event), leader.graph.reached)
        own, theirs = safety_prospects(leader, {}, event), safety_prospects(follower, {}, their_event)
        self._prospects: Final = Prospects(own, theirs, leader.graph)

    def matters(self, state: int, followers: frozenset[int]) -> Sets:
        return self._can_fail.get(state, self._circuit.false)

    def is_new(self, state: int, followers: frozenset[int]) -> Sets:
        theirs = [step for other in followers for step in _steps_with(self._follower, self._their_event, other)]
        return self._prospects.lost(state, followers) | self._circuit.some(
            sets & ~self._circuit.some(also for other, also in theirs if other == label)
            for label, sets in _steps_with(self._leader, self._event, state)
        )


def _steps_with(side: SymbolicSide, event: int, state: int) -> Iterator[tuple[Hashable, Sets]]:
    for step in side.graph.steps(state):
        for number, condition in side.lowered[step.instance].events:
            if number == event:
                yield side.label(step), step.sets & side.graph.where(condition, state)


class _FailingLoops:
    """Along each run that violates the leader's ``claim``, the follower's run violates ``their_claim``.

    That takes three things. The follower has the trigger where the leader has it, and then lacks the goal. And its run
    is fair: each of its needs is one of the leader, and is excused wherever that is.
    """

    sees_idle_steps = False

    def __init__(self, leader: SymbolicSide, claim: LiveClaim, follower: SymbolicSide, their_claim: LiveClaim) -> None:
        self._circuit: Final = leader.graph.diagrams.circuit
        self._where: Final = follower.graph.where
        self._their_claim: Final = their_claim
        self._runs: Final = Fairness(leader.graph, leader.machine).failing_runs(claim)
        self._on_the_way: Final = leader.graph.before(self._runs.starts, leader.graph.reached)
        own = {_demand(leader, need): need for need in self._runs.needs}
        theirs = Fairness(follower.graph, follower.machine).needs(their_claim)
        self._needs: Final = [(own.get(_demand(follower, need)), need) for need in theirs]
        """Each need of the follower, after that of the leader which is about the same calls."""
        self._prospects: Final = Prospects(
            loop_prospects(leader, claim), loop_prospects(follower, their_claim), leader.graph
        )

    def matters(self, state: int, followers: frozenset[int]) -> Sets:
        return self._on_the_way.get(state, self._circuit.false) | self._runs.doomed.get(state, self._circuit.false)

    def is_new(self, state: int, followers: frozenset[int]) -> Sets:
        lost = self._runs.doomed.get(state, self._circuit.false) & self._prospects.lost(state, followers)
        return lost | self._circuit.some(sets for other in followers for sets in self._differences(state, other))

    def _differences(self, state: int, other: int) -> Iterator[Sets]:
        runs, claim, none = self._runs, self._their_claim, self._circuit.false
        if claim.property.kind is not PropertyKind.FINITELY_OFTEN:
            yield runs.doomed.get(state, none) & self._where(claim.goal, other)
        if claim.trigger is not None:
            yield runs.starts.get(state, none) & ~self._where(claim.trigger, other)
        if state in runs.hull:
            for own, theirs in self._needs:
                is_excused = self._circuit.true if own is None else own.excused(state)
                yield runs.hull[state] & is_excused & ~theirs.excused(other)


def _demand(side: SymbolicSide, need: Need) -> Hashable:
    return frozenset(side.calls[instance] for instance in need.instances), need.is_strong
