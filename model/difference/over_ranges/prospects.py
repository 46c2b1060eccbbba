"""Finds the states of a spec from which a run can still succeed, for many sets of parameter values at once.

A change that only removes runs adds no failing one, but it may remove every good one:

    old spec   submit(a), then admit(a) and all is well, or timeout(a) and it fails
    new spec   submit(a), then only timeout(a)

So `failures` also asks, after the same steps, whether only one spec can still succeed. The spec whose runs are searched
is the *leader*, and the other is the *follower*.

A value of type `Sets` is a decision diagram that stands for any number of sets, and ``&``, ``|`` and ``~`` combine
them. `States` maps each state to the sets at which it has some quality. Each `Edge` has the sets at which its step
exists.

The meanings of success must be those of a diff at a single set: see `FailingStates.doomed`, and *trapped* in
`model.difference.liveness`. Otherwise a diff with ranges passes a change that such a diff finds worse.
"""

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
        none = self.graph.none
        lost = none
        for leader_can, follower_can in zip(self.leader, self.follower, strict=True):
            for follower_state in followers:
                lost |= follower_can.get(follower_state, none) & ~leader_can.get(state, none)
        return lost


def loop_prospects(side: SymbolicSide, claim: LiveClaim) -> list[States]:
    """The states from which the goal can be reached, or for `finitely_often` a state beyond all failing loops."""
    graph = side.graph
    if claim.property.kind is PropertyKind.FINITELY_OFTEN:
        goals = _complement(graph, Fairness(graph, side.machine).failing_runs(claim).doomed)
    else:
        goals = graph.satisfying(claim.goal)
    return [graph.before(goals, graph.reached)]


def safety_prospects(side: SymbolicSide, failed: States, event: int | None = None) -> list[States]:
    """The states that can become sound, and those that need never fail. A step fails if it has the ``event``.

    A state is *sound* if no run from it fails or gets stuck.
    """
    graph = side.graph
    unfailed = _complement(graph, failed)
    steps = {state: _unfailing_steps(side, state, event) for state in graph.reached}
    reversed_steps: defaultdict[int, list[Edge]] = defaultdict(list)
    for state, edges in steps.items():
        for edge in edges:
            reversed_steps[edge.other].append(edge._replace(other=state))

    def able_to_reach(ends: States) -> States:
        """Go backwards from ``ends``, without a failing state or step."""
        return graph.closure(ends, lambda state: reversed_steps[state], unfailed)

    with_failing_step = {} if event is None else graph.with_event(event)
    bad = _union(failed, graph.with_event(DEADLOCK), with_failing_step)
    sound = _complement(graph, graph.before(bad, graph.reached))
    terminal = graph.within(unfailed, lambda state: graph.where(side.program.terminal, state))
    is_service = not side.machine.terminals  # in a spec with an intended end, a loop is no merit
    endless = _endless(graph, unfailed, steps) if is_service else {}
    return [able_to_reach(sound), able_to_reach(_union(sound, terminal, endless))]


def _unfailing_steps(side: SymbolicSide, state: int, event: int | None) -> list[Edge]:
    """Return the steps from ``state``, each only for the sets at which it does not have the ``event``."""
    steps = []
    for step in side.graph.successors[state]:
        condition = None if event is None else dict(side.lowered[step.instance].events).get(event)
        failing = side.graph.none if condition is None else side.graph.where(condition, state)
        steps.append(step._replace(sets=step.sets & ~failing))
    return steps


def _endless(graph: StateGraph, inside: States, steps: Mapping[int, Sequence[Edge]]) -> States:
    """The states from which these ``steps`` can go on for ever ``inside``.

    We keep removing each state at the sets at which it has no step to a remaining state, until nothing changes.
    """
    circuit = graph.diagrams.circuit
    remaining = dict(inside)
    while True:
        before_pass = dict(remaining)
        for state in reversed(before_pass):  # later states first, so that one pass removes a long path
            graph.diagrams.count_step()
            can_go_on = circuit.some(step.sets & remaining.get(step.other, graph.none) for step in steps[state])
            remaining[state] &= can_go_on
            if remaining[state] == graph.none:
                del remaining[state]
        if remaining == before_pass:
            return remaining


def _complement(graph: StateGraph, states: States) -> States:
    """Return each state at the sets at which it is reachable, and is not among ``states``."""
    return graph.within(graph.reached, lambda state: ~states.get(state, graph.none))


def _union(*groups: States) -> States:
    union: States = {}
    for states in groups:
        for state, sets in states.items():
            union[state] = union[state] | sets if state in union else sets
    return union
