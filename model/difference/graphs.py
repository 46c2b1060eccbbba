"""Reachability and shortest paths in a graph of states, for comparing two specs.

A graph may have millions of nodes, so nothing here loops over them in Python. A set of nodes is a `Mask`, an array with
a Boolean for each node, and the explorer's compiled kernels do the work. For example, the nodes from which a run can
fail before it reaches an intended end are:

    reaching(ending_at(graph, terminal), failed, budget)

A `Graph` lists its edges node by node. An edge is a position in ``graph.targets`` and in ``graph.instances``, which has
the action and the arguments of its step as a number. ``graph.spans`` packs the first edge of each node and the number
of its edges into one integer.

The kernels take bytes, so a mask is passed as a view. A function with a ``budget`` may raise OutOfBudget.
"""

from dataclasses import dataclass, replace
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from model.explore.graph import Graph
from model.explore.kernels.analyses import DEGREE_BITS
from model.explore.search.budget import Budget
from model.explore.traces.steps import Numbers

type Mask = NDArray[np.bool_]


@dataclass(frozen=True, slots=True)
class GraphPath:
    """It leads from the node ``start`` along the ``edges`` to the node ``end``."""

    start: int
    edges: tuple[int, ...]
    end: int

    def with_edge(self, graph: Graph, edge: int) -> GraphPath:
        """Return the path with one more edge."""
        return GraphPath(self.start, (*self.edges, edge), int(graph.targets[edge]))

    def continued(self, graph: Graph, goals: Mask) -> GraphPath:
        """Return the path with a shortest way on to one of the ``goals``."""
        rest = shortest_path(graph, np.array([self.end]), goals)
        return GraphPath(self.start, (*self.edges, *rest.edges), rest.end)


def graph_of(degrees: Numbers, targets: NDArray[Any], instances: NDArray[Any]) -> Graph:
    """Return the graph whose edges are listed node by node. ``degrees`` has the number of edges of each node."""
    first_edges = np.cumsum(degrees) - degrees
    spans = (first_edges << DEGREE_BITS) | degrees
    all_nodes = np.array([[0, len(degrees)]], np.int64)  # the explorer's own graphs have several ranges of nodes
    return Graph(spans, targets.astype(np.int32, copy=False), instances.astype(np.uint32, copy=False), all_nodes)


def leaving(graph: Graph, nodes: Numbers) -> tuple[Numbers, Numbers]:
    """Return the edges from ``nodes``, and for each the position of its source in ``nodes``."""
    edges, degrees = graph.edges_of(nodes)
    return edges, np.repeat(np.arange(len(nodes)), degrees)


def ending_at(graph: Graph, ends: Mask) -> Graph:
    """Return ``graph`` without the edges that leave the ``ends``. The others keep their numbers."""
    return replace(graph, spans=np.where(ends, 0, graph.spans))


def mask_of(nodes: Numbers, count: int) -> Mask:
    """Return the mask of ``count`` nodes that selects ``nodes``."""
    mask = np.zeros(count, np.bool_)
    mask[nodes] = True
    return mask


def reached(graph: Graph, starts: Mask, budget: Budget) -> Mask:
    """Return the nodes that a path from one of the ``starts`` reaches, including those."""
    budget.check_time()
    through_any_node = np.ones(len(starts), np.uint8)
    return graph.reachable(starts.view(np.uint8), through_any_node, budget).view(np.bool_)


def reaching(graph: Graph, goals: Mask, budget: Budget) -> Mask:
    """Return the nodes from which a path reaches one of the ``goals``, including those."""
    marked = goals.copy()
    if marked.any():
        # The graph has no reverse edges. So the marks are spread, in place, over its strongly connected components.
        components = graph.components((~goals).view(np.uint8), budget.part())
        graph.spread_back(components, marked.view(np.uint8))
    return marked


class _Arrivals(NamedTuple):
    """How a breadth-first search has reached each node of one level."""

    edges: Numbers
    parents: Numbers
    """The position of the edge's source in the level before."""


def shortest_path(graph: Graph, starts: Numbers, goals: Mask) -> GraphPath:
    """Return a shortest path from one of the ``starts`` to one of the ``goals``. There must be one.

    Of equally short paths, it is the one with the earliest edges, so that an answer does not vary.
    """
    is_seen = mask_of(starts, len(goals))
    levels: list[_Arrivals] = []
    nodes = starts
    while not goals[nodes].any():
        assert len(nodes), "no goal is reachable"
        edges, parents = leaving(graph, nodes)
        targets = graph.targets[edges]
        to_unseen = np.flatnonzero(~is_seen[targets])
        _, first_for_each_target = np.unique(targets[to_unseen], return_index=True)
        kept = to_unseen[np.sort(first_for_each_target)]
        levels.append(_Arrivals(edges[kept], parents[kept]))
        nodes = targets[kept].astype(np.int64)
        is_seen[nodes] = True

    position = int(np.argmax(goals[nodes]))  # of the first goal
    end = int(nodes[position])
    backwards = []
    for level in reversed(levels):
        backwards.append(int(level.edges[position]))
        position = int(level.parents[position])
    return GraphPath(int(starts[position]), tuple(reversed(backwards)), end)
