"""Finds the loops in which one spec fails a liveness property, and says what another spec does along them.

A diff asks whether the new spec can starve a gang in a way that the old one cannot. The spec whose runs are searched is
the *leader*, and the other is the *follower*. A node of their `ProductGraph` pairs a state of the leader with the
states of the follower after the same calls.

    submit(a)  ->  [ timeout(a)  ->  retry(a) ]   a loop in which `a` never starts

Such a loop is a counterexample only if it is *fair*: it must not put off for ever an action that the property's
fairness demands. The explorer can already find the fair loops of a graph. So `FairLoops` cuts out the part of the
product that `liveness` asks about, hands that to the explorer's kernels, and translates the result back.

`FollowerSteps` then tells `liveness` whether the follower takes the same steps on those loops, and which others it
could take. If its own fairness demands one of those, the loop is no fault of the follower.
"""

from collections.abc import Collection
from typing import Final

import numpy as np

from model.difference.graphs import Mask, graph_of, leaving, mask_of
from model.difference.product import ProductGraph
from model.difference.sides import SILENT
from model.explore.liveness.fair import FairParts, demanded_of, fair_states
from model.explore.liveness.liveness import FailingRuns
from model.explore.liveness.recurrence import Recurrence
from model.explore.liveness.shortest import loops_of
from model.explore.traces.steps import Numbers

_NO_EDGES: Final = np.zeros(0, np.int64)


class FairLoops:
    """The leader's failing loops that stay ``inside`` some nodes of the product, and take no edge that is ``avoided``.

    ``runs`` describes the leader's failing runs, with a byte for each of its states.

    The part that is cut out numbers its nodes from 0. An edge that a loop may not take still enables its action, which
    matters for fairness. So it is kept, and leads to one extra node.
    """

    def __init__(self, product: ProductGraph, runs: FailingRuns, inside: Mask, avoided: Numbers = _NO_EDGES) -> None:
        self._runs: Final = runs
        self._budget: Final = product.budget
        self._instance_count: Final = len(product.leader.semantics.instances)
        graph = product.graph
        states = product.states

        # A loop of the product is fair only at states at which the leader alone has a fair loop.
        self._product_nodes: Final = np.flatnonzero(inside & (runs.fair[states] != 0))
        """For each node of the part, that of the product."""
        extra_node = len(self._product_nodes)
        node_in_part = np.full(product.count, extra_node)
        node_in_part[self._product_nodes] = np.arange(extra_node)

        # Fairness does not count a step that changes nothing.
        edges, sources = leaving(graph, self._product_nodes)
        changes_state = states[graph.targets[edges]] != states[self._product_nodes[sources]]
        edges = edges[changes_state]
        self._product_edges: Final = edges
        """For each edge of the part, that of the product."""
        self._sources: Final = sources[changes_state]
        targets = np.where(np.isin(edges, avoided), extra_node, node_in_part[graph.targets[edges]])
        degrees = np.bincount(self._sources, minlength=extra_node + 1)
        self._part: Final = graph_of(degrees, targets, graph.instances[edges])

        self._demanded: Final = demanded_of(runs.asked, self._instance_count)
        every_node = np.ones(extra_node + 1, np.uint8)
        is_fair = fair_states(self._part, self._demanded, every_node, self._budget)
        # A loop violates `finitely_often` only if it also has the event.
        has_event = np.append(runs.without[states[self._product_nodes]], np.uint8(0))
        self._recurrence: Final = Recurrence(self._part, has_event, runs.counted)
        if runs.is_recurrent:
            is_fair = self._recurrence.components_with_event(is_fair, self._budget.part())
        self._is_fair: Final = is_fair

        self.nodes: Final = mask_of(self._product_nodes[np.flatnonzero(is_fair)], product.count)
        """The nodes of the product that are on such a loop."""

    def edges(self) -> tuple[Numbers, Numbers]:
        """Return the edges of the product that are on the loops, and their sources."""
        component = self._part.components(self._is_fair, self._budget.part()).marks
        stays_in_component = component[self._sources] == component[self._part.targets]
        is_on_loop = (self._is_fair[self._sources] != 0) & stays_in_component
        return self._product_edges[is_on_loop], self._product_nodes[self._sources[is_on_loop]]

    def shortest_from(self, node: int) -> tuple[int, ...]:
        """Return the leader's steps, as numbers of instances, on a short loop through one of the ``nodes``."""
        start = np.searchsorted(self._product_nodes, [node])
        budget = self._budget.part()
        if self._runs.is_recurrent:
            parts = self._recurrence.parts(self._runs.asked, self._instance_count, self._is_fair, start, budget)
        else:
            parts = FairParts(self._part, self._demanded, self._is_fair, start, budget)
        loop_by_start = loops_of(parts, start, budget)[0]
        (loop,) = loop_by_start.values()
        return tuple(edge.instance for edge in loop)


class FollowerSteps:
    """What the follower does on the ``edges`` of some loops, which leave the nodes ``sources``.

    It must be in a single state at each of their nodes. The number of such a set of states is that of the state.
    """

    def __init__(self, product: ProductGraph, loops: FairLoops) -> None:
        self._node_count: Final = product.count
        self.edges, self.sources = loops.edges()
        follower = product.follower.side

        # These have an entry for each edge.
        before = product.sets[self.sources]
        after = product.sets[product.graph.targets[self.edges]]
        calls = product.leader.labels[product.graph.instances[self.edges]]

        # These have an entry for each *option*: a step that the follower could take in place of an edge.
        self._edge_of_option, targets, self._instances = follower.leaving(before)
        has_same_target = targets == after[self._edge_of_option]
        has_same_call = follower.labels[self._instances] == calls[self._edge_of_option]
        self._is_taken: Final = has_same_target & has_same_call
        self._changes_state: Final = targets != before[self._edge_of_option]

        needs_no_step = (calls == SILENT) & (before == after)  # the leader's action is one that the follower lacks
        self.is_matched: Final = self._edges_with(self._is_taken) | needs_no_step
        """The edges on which the follower takes one step with the same call, or needs none."""

    def enabling(self, instances: Collection[int]) -> Mask:
        """Return the nodes at which the follower can change its state by one of these instances."""
        edges = self._edges_with(self._changes_by(instances))
        return mask_of(self.sources[edges], self._node_count)

    def taking(self, instances: Collection[int]) -> Mask:
        """Return the edges on which it does so."""
        return self._edges_with(self._is_taken & self._changes_by(instances))

    def _changes_by(self, instances: Collection[int]) -> Mask:
        options: Mask = self._changes_state & np.isin(self._instances, list(instances))
        return options

    def _edges_with(self, options: Mask) -> Mask:
        """Return the edges that have one of these options."""
        return mask_of(self._edge_of_option[options], len(self.edges))
