"""Builds the graph of all runs of one spec, the *leader*, with what another, the *follower*, does on the same calls.

If an old and a new spec both violate a property, `safety` and `liveness` search this graph for a failure that only one
of them has. A node pairs a state of the leader with the set of states that the follower can be in by then:

    (0, {0}) --submit(a)--> (1, {1}) --launch(a)--> (2, {5}) --admit(a)--> (3, {6, 7})
                                       refused

A change often alters what a call does, so only the calls are compared here. An action that one spec lacks is *silent*:
the other need not take it. If the follower refuses a call, the edge is marked, and the follower goes on from a state
that looks like the leader's, if it has one. So the graph has every run of the leader, and not only the shared ones.

A set of states is one integer: the state itself if it has one member, and otherwise negative; see `pairs`.
"""

import functools
from dataclasses import replace
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from model.difference.graphs import GraphPath, Mask, graph_of, mask_of
from model.difference.pairs import EMPTY, ClosestFollower, Pairs
from model.difference.sides import CHUNK, CallNumbering, CheckLimits, Side
from model.explore.graph import Graph
from model.explore.search.budget import Budget
from model.explore.traces.steps import Numbers
from model.language import Action
from model.results.trace import Trace

_BYTES_PER_EDGE: Final = 40
"""Its target and instance, and the arrays that a search of the graph makes for it."""


def labelled_by_calls(old: Side, new: Side) -> tuple[Side, Side]:
    """Return both sides with labels that cover the arguments and choices that an action has in both."""
    new_actions = {action.name: action for action in new.semantics.machine.actions}
    compared_in_old = {}
    compared_in_new = {}
    for action in old.semantics.machine.actions:
        if action.name in new_actions:
            positions = _corresponding_symbols(action, new_actions[action.name])
            compared_in_old[action.name] = [in_old for in_old, _ in positions]
            compared_in_new[action.name] = [in_new for _, in_new in positions]
    numbering = CallNumbering()
    return (
        replace(old, labels=numbering.labels_of(old.semantics, compared_in_old)),
        replace(new, labels=numbering.labels_of(new.semantics, compared_in_new)),
    )


def _corresponding_symbols(old: Action, new: Action) -> list[tuple[int, int]]:
    """Pair the positions of the parameters and choices: in order if there are equally many, and otherwise by name."""
    if (len(old.parameters), len(old.choices)) == (len(new.parameters), len(new.choices)):
        return [(position, position) for position in range(len(old.symbols))]
    places = {symbol.name: position for position, symbol in enumerate(new.symbols)}
    return [(position, places[symbol.name]) for position, symbol in enumerate(old.symbols) if symbol.name in places]


class _Edges(NamedTuple):
    """The edges from the first nodes of a product, node by node."""

    degrees: Numbers
    """The number of edges of each of those nodes. The other arrays have an entry for each edge."""
    targets: NDArray[np.int32]
    instances: NDArray[np.uint32]
    is_refused: Mask
    limit: str
    """The limit that has ended the search, if one has."""


def _explore(pairs: Pairs, partners: Numbers, budget: Budget, max_pairs: int, check: CheckLimits) -> _Edges:
    """Expand all ``pairs``, and add their targets. ``partners`` has the follower's state after a refusal."""
    degrees = []
    targets = []
    instances = []
    refusals = []
    edge_count = 0
    limit = ""
    for steps in pairs.expanded():
        check(0)  # only the time, because too many pairs just end the graph
        is_refused = steps.sets_after == EMPTY
        sets_after = np.where(is_refused, partners[steps.targets], steps.sets_after)  # no partner, -1, is EMPTY too
        degrees.append(np.bincount(steps.positions, minlength=len(steps.sets)))
        targets.append(pairs.add(steps.targets, sets_after).astype(np.int32))
        instances.append(steps.instances.astype(np.uint32))
        refusals.append(is_refused)
        edge_count += len(steps.targets)
        if pairs.count > max_pairs:
            limit = f"there are more than {max_pairs:,} pairs of states"
            break
        if not budget.has(pairs.memory + edge_count * _BYTES_PER_EDGE):
            limit = f"memory ran out after {pairs.count:,} pairs of states"
            break
    return _Edges(
        np.concatenate(degrees), np.concatenate(targets), np.concatenate(instances), np.concatenate(refusals), limit
    )


class ProductGraph:
    """The product of ``leader`` and ``other``. A `Mask` of nodes or of states has a Boolean for each.

    Specs whose states drift apart can have very many pairs. Beyond ``max_pairs`` or the budget of memory, the last
    nodes get no edges. A fault that is found is then still one, but to find none proves nothing.
    """

    def __init__(self, leader: Side, other: Side, max_pairs: int, check: CheckLimits) -> None:
        self.leader: Final = leader
        self.follower: Final = ClosestFollower(other)
        self.budget: Final = leader.budget
        pairs = Pairs(leader, self.follower)
        self.starts: Final = pairs.add(leader.starts, self.follower.start(leader.classes[leader.starts]))
        edges = _explore(pairs, leader.partners_in(other), self.budget, max_pairs, check)

        self.count: Final = pairs.count
        self.states: Final[Numbers] = np.concatenate([states for states, _ in pairs.added])
        """The leader's state at each node."""
        self.sets: Final[Numbers] = np.concatenate([sets for _, sets in pairs.added])
        """The follower's set at each node."""

        unexpanded = self.count - len(edges.degrees)
        self.complete: Final = unexpanded == 0
        self.limit: Final = "" if self.complete else edges.limit
        """Why it is not complete."""
        degrees = np.concatenate([edges.degrees, np.zeros(unexpanded, np.int64)])
        self.graph: Final = graph_of(degrees, edges.targets, edges.instances)
        self.refused: Final = np.flatnonzero(edges.is_refused)
        """The edges that the follower refuses."""
        self.refusing: Final = np.searchsorted(np.cumsum(degrees), self.refused, side="right")
        """The source of each of those."""

    @property
    def is_start(self) -> Mask:
        """The initial nodes."""
        return mask_of(self.starts, self.count)

    @functools.cached_property
    def followed(self) -> Graph:
        """The graph in which a refused edge leads back to its source, and so to nothing new."""
        targets = self.graph.targets.copy()
        targets[self.refused] = self.refusing
        return replace(self.graph, targets=targets)

    def any_in(self, states: Mask) -> Mask:
        """Return the nodes at which the follower can be in one of these states."""
        return self.follower.any_in(self.sets, states)

    def all_in(self, states: Mask) -> Mask:
        """Return the nodes at which the follower must be in one of these states."""
        return self.follower.all_in(self.sets, states)

    def unshared(self, nodes: Mask, states: Mask) -> Mask:
        """Return the ``nodes`` at which the follower is not about to be in one of these ``states`` too.

        It is about to if silent steps, or none, take it to one of them that looks like the leader's state.
        """
        unshared = nodes.copy()
        numbers = np.flatnonzero(nodes)
        for first in range(0, len(numbers), CHUNK):
            chunk = numbers[first : first + CHUNK]
            positions, follower_states = self.follower.silently_reached(self.sets[chunk])
            node_of_state = chunk[positions]
            is_alike = self.follower.side.classes[follower_states] == self.leader.classes[self.states[node_of_state]]
            unshared[node_of_state[is_alike & states[follower_states]]] = False
        return unshared

    def alone_in(self, nodes: Mask, states: Mask) -> Mask:
        """Return the ``nodes`` at which the follower is in none of these ``states``, nor about to enter a like one."""
        return self.unshared(nodes & ~self.any_in(states), states)

    def has_like_state(self, node: int, states: Mask) -> bool:
        """Return whether one of these ``states`` of the follower looks like the leader's state at ``node``."""
        return bool((self.follower.side.classes[states] == self.leader.classes[self.states[node]]).any())

    def trace(self, path: GraphPath, loop: tuple[int, ...] | None = None) -> Trace:
        """Return the leader's run along ``path``. With the instances of a ``loop``, it is a lasso."""
        instances = [*self.graph.instances[list(path.edges)].tolist(), *(loop or ())]
        trace = self.leader.semantics.run(self.leader.raw(int(self.states[path.start])), instances)
        return trace if loop is None else replace(trace, loop_start=len(path.edges))
