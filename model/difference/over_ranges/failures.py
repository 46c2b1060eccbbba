"""Proves, for many sets of parameter values at once, that one spec violates a property in no way that another lacks.

If an old and a new spec both violate a property at 10,000 sets, a diff must show for each that the new one is no worse.
A *plain diff*, which compares one set, would take too long for all. So we try a simpler proof, with decision diagrams:
a value of type `Sets` stands for any number of sets, and ``&``, ``|`` and ``~`` combine them. `States` maps each state
to the sets at which it has some quality, such as having failed.

The proof follows each failing run of one spec, the *leader*, in the other, the *follower*, and shows that it fails
there too. `RunSearch` does the following, and a `RunFilter` from here tells it which runs matter and what would be new:

    _FailingStates   an invariant, a deadlock, `always_possible`   the leader has failed, and the follower has not
    _FailingSteps    a step property                               only the leader's step violates it
    _FailingLoops    liveness                                      the follower meets the goal, or its run is not fair

This asks for more than a plain diff does: the follower must take the very same steps, to states that look the same. So
a set at which the proof fails is only *in doubt*, and gets a plain diff. That is rare for a change that strengthens a
guard, or that has no effect in the set. A set is also in doubt if, after the same steps, only the follower may still
succeed (`prospects`). Needless doubt only costs time, but a doubt that is missed passes a harmful change.
"""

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
    for run_filter in _filters(leader, follower, name):
        if run_filter is None:
            return among
        doubtful |= RunSearch(leader, follower, run_filter).sets_with_a_run(among & ~doubtful)
    return doubtful


def _filters(leader: SymbolicSide, follower: SymbolicSide, name: str) -> Iterator[RunFilter | None]:
    """Yield a filter for each claim of the property, or None where the specs state it too differently for this proof.

    A liveness property makes one claim for each value of its parameters. Any other makes one in all.
    """
    claims = [claim for claim in leader.program.live if claim.property.name == name]
    if not claims:
        yield _safety_filter(leader, follower, name)
        return
    follower_claims = {_claim_key(claim): claim for claim in follower.program.live}
    for claim in claims:
        their_claim = follower_claims.get(_claim_key(claim))
        yield None if their_claim is None else _FailingLoops(leader, claim, follower, their_claim)


def _claim_key(claim: LiveClaim) -> Hashable:
    return claim.property.name, claim.property.kind, claim.shown


def _safety_filter(leader: SymbolicSide, follower: SymbolicSide, name: str) -> RunFilter | None:
    failed = _failed_states(leader, name)
    also_failed = _failed_states(follower, name)
    if failed is not None and also_failed is not None:
        prospects = Prospects(safety_prospects(leader, failed), safety_prospects(follower, also_failed), leader.graph)
        return _FailingStates(leader, failed, also_failed, prospects)
    event = _event(leader, name, EventKind.STEP)
    their_event = _event(follower, name, EventKind.STEP)
    if event is None or their_event is None:
        return None
    return _FailingSteps(leader, event, follower, their_event)


def _event(side: SymbolicSide, name: str, *kinds: EventKind) -> int | None:
    """Return the number by which the compiled spec reports a violation of the property, if it is of these kinds."""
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
        if not followers:
            return can_fail
        follower_must_have_failed = self._circuit.every(self._failing(followers))
        return can_fail & ~follower_must_have_failed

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
        self._prospects: Final = Prospects(
            leader=safety_prospects(leader, failed={}, event=event),
            follower=safety_prospects(follower, failed={}, event=their_event),
            graph=leader.graph,
        )

    def matters(self, state: int, followers: frozenset[int]) -> Sets:
        return self._can_fail.get(state, self._circuit.false)

    def is_new(self, state: int, followers: frozenset[int]) -> Sets:
        their_steps = [step for other in followers for step in _steps_with(self._follower, self._their_event, other)]
        is_new = self._prospects.lost(state, followers)
        for label, fails in _steps_with(self._leader, self._event, state):
            also_fails = self._circuit.some(sets for their_label, sets in their_steps if their_label == label)
            is_new |= fails & ~also_fails
        return is_new


def _steps_with(side: SymbolicSide, event: int, state: int) -> Iterator[tuple[Hashable, Sets]]:
    """Yield the label of each step from ``state`` that can have the ``event``, with the sets at which it has."""
    for step in side.graph.steps(state):
        for number, condition in side.lowered[step.instance].events:
            if number == event:
                yield side.label(step), step.sets & side.graph.where(condition, state)


class _FailingLoops:
    """Along each run that violates the leader's ``claim``, the follower's run violates ``their_claim``.

    That takes three things. The follower has the trigger where the leader has it, and then lacks the goal. And its run
    is fair. A *need* is a demand of fairness, which is *excused* in a state in which its steps are not enabled. So each
    need of the follower must be one of the leader too, and be excused wherever that is.
    """

    sees_idle_steps = False

    def __init__(self, leader: SymbolicSide, claim: LiveClaim, follower: SymbolicSide, their_claim: LiveClaim) -> None:
        self._circuit: Final = leader.graph.diagrams.circuit
        self._follower_graph: Final = follower.graph
        self._their_claim: Final = their_claim
        self._runs: Final = Fairness(leader.graph, leader.machine).failing_runs(claim)
        """A failing run has its trigger at one of the ``starts``, stays ``doomed``, and ends in the ``hull``."""
        self._before_trigger: Final = leader.graph.before(self._runs.starts, leader.graph.reached)
        leader_needs = {_need_key(leader, need): need for need in self._runs.needs}
        follower_needs = Fairness(follower.graph, follower.machine).needs(their_claim)
        self._needs: Final = [(need, leader_needs.get(_need_key(follower, need))) for need in follower_needs]
        """Each need of the follower, with that of the leader which is about the same calls, if it has one."""
        self._prospects: Final = Prospects(
            loop_prospects(leader, claim), loop_prospects(follower, their_claim), leader.graph
        )

    def matters(self, state: int, followers: frozenset[int]) -> Sets:
        return self._before_trigger.get(state, self._circuit.false) | self._runs.doomed.get(state, self._circuit.false)

    def is_new(self, state: int, followers: frozenset[int]) -> Sets:
        lost = self._runs.doomed.get(state, self._circuit.false) & self._prospects.lost(state, followers)
        return lost | self._circuit.some(sets for other in followers for sets in self._differences(state, other))

    def _differences(self, state: int, follower_state: int) -> Iterator[Sets]:
        """Yield the sets at which one of the three things is false for these two states."""
        runs = self._runs
        claim = self._their_claim
        none = self._circuit.false
        if claim.property.kind is not PropertyKind.FINITELY_OFTEN:  # which has no goal
            yield runs.doomed.get(state, none) & self._follower_graph.where(claim.goal, follower_state)
        if claim.trigger is not None:
            yield runs.starts.get(state, none) & ~self._follower_graph.where(claim.trigger, follower_state)
        if state in runs.hull:
            for follower_need, leader_need in self._needs:
                leader_is_excused = self._circuit.true if leader_need is None else leader_need.excused(state)
                yield runs.hull[state] & leader_is_excused & ~follower_need.excused(follower_state)


def _need_key(side: SymbolicSide, need: Need) -> Hashable:
    """Return what identifies a need in both specs."""
    return frozenset(side.calls[instance] for instance in need.instances), need.is_strong
