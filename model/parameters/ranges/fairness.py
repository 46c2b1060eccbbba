"""Finds the sets at which a fair run violates a liveness property. `model.semantics.liveness` has the definitions.

This is the fixpoint of Emerson and Lei, for all sets at once. The result is exact at sets without an invalid step.
"""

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
class Need:
    """The loop of a violating run takes a step of ``instances``, or else has states that are ``excused``.

    If the need ``is_strong``, all its states must be excused. Otherwise one is enough. For fairness, a state is
    excused if the instances are disabled. A run that violates ``finitely_often`` has the further need that the thing
    keeps happening: by a step of its actions, or in a state in which its condition is true, and so its goal is false.
    """

    instances: Collection[int]
    excused: Callable[[int], Sets]
    is_strong: bool


@dataclass(frozen=True, slots=True)
class FailingRuns:
    """A run violates a claim if it goes from one of the ``starts`` through ``doomed`` states into a loop of ``hull``.

    That loop meets all ``needs``.
    """

    starts: States
    doomed: States
    hull: States
    needs: Sequence[Need]


class Fairness:
    """The fair runs of ``graph``."""

    def __init__(self, graph: StateGraph, machine: Machine) -> None:
        self._graph: Final = graph
        self._machine: Final = machine
        self._instances: Final = Semantics(machine).instances
        self._circuit: Final = graph.diagrams.circuit

    def needs(self, claim: LiveClaim) -> list[Need]:
        """What the loop of a run must meet to violate ``claim``."""
        asked = demands(self._machine, self._instances, claim.property.fairness)
        needs = [Need(demand.instances, self._disabled(demand.instances), demand.strong) for demand in asked]
        if claim.property.kind is PropertyKind.FINITELY_OFTEN:
            counted = counted_instances(self._instances, claim.property)
            needs.append(Need(counted, self._lacking_goal(claim), is_strong=False))
        return needs

    def failing_runs(self, claim: LiveClaim) -> FailingRuns:
        """The fair runs that violate ``claim``."""
        graph, needs = self._graph, self.needs(claim)
        is_recurrent = claim.property.kind is PropertyKind.FINITELY_OFTEN
        region = graph.reached if is_recurrent else graph.within(graph.reached, self._lacking_goal(claim))
        hull = self._fair_hull(region, needs)
        doomed = graph.before(hull, region)
        if (trigger := claim.trigger) is None:
            starts = graph.within(doomed, lambda state: graph.initial.get(state, graph.none))
        else:
            starts = graph.within(doomed, lambda state: graph.where(trigger, state))
        return FailingRuns(starts, doomed, hull, needs)

    def _lacking_goal(self, claim: LiveClaim) -> Callable[[int], Sets]:
        return lambda state: ~self._graph.where(claim.goal, state)

    def _disabled(self, instances: Collection[int]) -> Callable[[int], Sets]:
        successors = self._graph.successors
        return lambda state: ~self._circuit.some(edge.sets for edge in successors[state] if edge.instance in instances)

    def _fair_hull(self, region: States, needs: Sequence[Need]) -> States:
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

    def _able_to_meet(self, need: Need, hull: States) -> States:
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
