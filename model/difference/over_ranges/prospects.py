"""Finds, for many sets at once, the states from which a run can still succeed.

A change that only removes runs adds no failing one, but it may remove every good one. The meanings of success are
those of a plain diff: see `FailingStates.doomed`, and *trapped* in `model.difference.liveness`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from model.difference.over_ranges.runs import SymbolicSide
from model.language import PropertyKind
from model.lowering.lower import LiveClaim
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.fairness import Fairness
from model.parameters.ranges.graph import DEADLOCK, Edge, StateGraph, States


@dataclass(frozen=True)
class Prospects:
    """For each meaning of success, the states from which the ``leader`` and the ``follower`` can succeed."""

    leader: Sequence[States]
    follower: Sequence[States]
    graph: StateGraph

    def lost(self, state: int, followers: frozenset[int]) -> Sets:
        """The sets at which the leader cannot succeed from ``state``, but the follower can from one of its states."""
        none = found = self.graph.none
        for own, theirs in zip(self.leader, self.follower, strict=True):
            for other in followers:
                found |= theirs.get(other, none) & ~own.get(state, none)
        return found


def loop_prospects(side: SymbolicSide, claim: LiveClaim) -> list[States]:
    """The states from which the goal can be reached, or for `finitely_often` a state beyond all failing loops."""
    graph = side.graph
    if claim.property.kind is PropertyKind.FINITELY_OFTEN:
        goals = _others(graph, Fairness(graph, side.machine).failing_runs(claim).doomed)
    else:
        goals = graph.satisfying(claim.goal)
    return [graph.before(goals, graph.reached)]


def safety_prospects(side: SymbolicSide, failed: States, event: int | None = None) -> list[States]:
    """The states that can become sound, and those that need never fail. A step fails if it has the ``event``."""
    graph = side.graph
    unfailed = _others(graph, failed)
    steps = {state: _unfailing_steps(side, state, event) for state in graph.reached}
    arrivals: defaultdict[int, list[Edge]] = defaultdict(list)
    for state, edges in steps.items():
        for edge in edges:
            arrivals[edge.other].append(edge._replace(other=state))

    bad = _union(failed, graph.with_event(DEADLOCK), {} if event is None else graph.with_event(event))
    sound = _others(graph, graph.before(bad, graph.reached))
    terminal = graph.within(unfailed, lambda state: graph.where(side.program.terminal, state))
    endless = {} if side.machine.terminals else _endless(graph, unfailed, steps)
    return [graph.closure(ends, arrivals.__getitem__, unfailed) for ends in (sound, _union(sound, terminal, endless))]


def _unfailing_steps(side: SymbolicSide, state: int, event: int | None) -> list[Edge]:
    steps = []
    for step in side.graph.successors[state]:
        condition = None if event is None else dict(side.lowered[step.instance].events).get(event)
        failing = side.graph.none if condition is None else side.graph.where(condition, state)
        steps.append(step._replace(sets=step.sets & ~failing))
    return steps


def _endless(graph: StateGraph, inside: States, steps: Mapping[int, Sequence[Edge]]) -> States:
    """The states from which these ``steps`` can go on for ever ``inside``."""
    circuit, left, before = graph.diagrams.circuit, dict(inside), None
    while left != before:
        before = dict(left)
        for state in reversed(before):  # later states first, so that one pass removes a long path
            graph.diagrams.count_step()
            left[state] &= circuit.some(step.sets & left.get(step.other, graph.none) for step in steps[state])
            if left[state] == graph.none:
                del left[state]
    return left


def _others(graph: StateGraph, states: States) -> States:
    return graph.within(graph.reached, lambda state: ~states.get(state, graph.none))


def _union(*groups: States) -> States:
    found: States = {}
    for states in groups:
        for state, sets in states.items():
            found[state] = found[state] | sets if state in found else sets
    return found
