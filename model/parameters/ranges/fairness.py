"""Finds the sets at which a fair run violates a liveness property. `model.semantics.liveness` has the definitions.

This is the fixpoint of Emerson and Lei, for all sets at once. The result is exact at sets without an invalid step.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from typing import Final

from model.language import Machine, PropertyKind
from model.lowering.lower import LiveClaim
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.graph import StateGraph, States
from model.semantics import Semantics
from model.semantics.liveness import counted_instances, demands


@dataclass(frozen=True, slots=True)
class _Need:
    """The loop of a violating run takes a step of ``instances``, or else has states that are ``excused``.

    If the need ``is_strong``, all its states must be excused. Otherwise one is enough. For fairness, a state is
    excused if the instances are disabled. A run that violates ``finitely_often`` has the further need that the thing
    keeps happening: by a step of its actions, or in a state in which its condition is true, and so its goal is false.
    """

    instances: Collection[int]
    excused: Callable[[int], Sets]
    is_strong: bool


class Fairness:
    """The fair runs of ``graph``."""

    def __init__(self, graph: StateGraph, machine: Machine) -> None:
        self._graph: Final = graph
        self._machine: Final = machine
        self._instances: Final = Semantics(machine).instances
        self._circuit: Final = graph.diagrams.circuit

    def violating(self, claim: LiveClaim) -> Sets:
        """The sets at which a fair run violates ``claim``."""
        graph = self._graph

        def lacks_goal(state: int) -> Sets:
            return ~graph.where(claim.goal, state)

        asked = demands(self._machine, self._instances, claim.property.fairness)
        needs = [_Need(demand.instances, self._disabled(demand.instances), demand.strong) for demand in asked]
        if claim.property.kind is PropertyKind.FINITELY_OFTEN:
            region = graph.reached
            needs.append(_Need(counted_instances(self._instances, claim.property), lacks_goal, is_strong=False))
        else:
            region = graph.within(graph.reached, lacks_goal)
        doomed = graph.before(self._fair_hull(region, needs), region)
        if (trigger := claim.trigger) is None:
            return graph.union(graph.within(doomed, lambda state: graph.initial.get(state, graph.none)))
        return graph.union(graph.within(doomed, lambda state: graph.where(trigger, state)))

    def _disabled(self, instances: Collection[int]) -> Callable[[int], Sets]:
        successors = self._graph.successors
        return lambda state: ~self._circuit.some(edge.sets for edge in successors[state] if edge.instance in instances)

    def _fair_hull(self, region: States, needs: Sequence[_Need]) -> States:
        """The states of every loop in ``region`` that meets all ``needs``, and some from which a path leads to one."""
        # A run may stay in a state for ever, if that alone meets every need.
        resting = self._graph.within(region, lambda state: self._circuit.every(need.excused(state) for need in needs))
        hull, old = region, None
        while hull != old:
            hull = old = self._without_dead_ends(hull, resting)
            for need in needs:
                hull = self._able_to_meet(need, hull)
        return hull

    def _without_dead_ends(self, states: States, resting: States) -> States:
        none = self._graph.none
        hull, old = dict(states), None
        while hull != old:
            old = dict(hull)
            for state in reversed(old):  # later states first, so that one pass removes a long path
                hull[state] &= resting.get(state, none) | self._stepping(state, hull)
                if hull[state] == none:
                    del hull[state]
        return hull

    def _able_to_meet(self, need: _Need, hull: States) -> States:
        graph = self._graph

        def meets(state: int) -> Sets:
            by_step = self._stepping(state, hull, need.instances)
            return by_step if need.is_strong else by_step | need.excused(state)

        able = graph.before(graph.within(hull, meets), hull)
        # A loop that never takes the step is still fair if it stays among the excused states.
        return graph.within(hull, lambda state: able.get(state, graph.none) | need.excused(state))

    def _stepping(self, state: int, hull: States, instances: Collection[int] | None = None) -> Sets:
        """The sets at which a step of ``instances``, or any step, leads from ``state`` into ``hull``."""
        found = self._graph.none
        for edge in self._graph.successors[state]:
            if edge.other in hull and (instances is None or edge.instance in instances):
                self._graph.diagrams.count_step()
                found |= edge.sets & hull[edge.other]
        return found
