"""Reachability in a `Graph`, on arrays of Booleans. The explorer's kernels do the work."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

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
    """Return the graph whose edges are listed node by node."""
    spans = (np.cumsum(degrees) - degrees) << DEGREE_BITS | degrees
    whole = np.array([[0, len(degrees)]], np.int64)
    return Graph(spans, targets.astype(np.int32, copy=False), instances.astype(np.uint32, copy=False), whole)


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
    """Return the nodes that a path from one of the ``starts`` reaches."""
    budget.check_time()
    return graph.reachable(starts.view(np.uint8), np.ones(len(starts), np.uint8), budget).view(np.bool_)


def reaching(graph: Graph, goals: Mask, budget: Budget) -> Mask:
    """Return the nodes from which a path reaches one of the ``goals``."""
    found = goals.copy()
    if found.any():
        graph.spread_back(graph.components((~goals).view(np.uint8), budget.part()), found.view(np.uint8))
    return found


def shortest_path(graph: Graph, starts: Numbers, goals: Mask) -> GraphPath:
    """Return a shortest path from one of the ``starts`` to one of the ``goals``. There must be one."""
    is_seen = mask_of(starts, len(goals))
    arrivals: list[tuple[Numbers, Numbers]] = []  # for each node of a level, its edge, and its parent in the one before
    level = starts
    while not goals[level].any():
        assert len(level), "no goal is reachable"
        edges, parents = leaving(graph, level)
        fresh = np.flatnonzero(~is_seen[graph.targets[edges]])
        fresh = fresh[np.sort(np.unique(graph.targets[edges[fresh]], return_index=True)[1])]
        arrivals.append((edges[fresh], parents[fresh]))
        level = graph.targets[edges[fresh]].astype(np.int64)
        is_seen[level] = True
    position = int(np.argmax(goals[level]))
    end, backwards = int(level[position]), []
    for edges, parents in reversed(arrivals):
        backwards.append(int(edges[position]))
        position = int(parents[position])
    return GraphPath(int(starts[position]), tuple(reversed(backwards)), end)
