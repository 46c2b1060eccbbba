"""The failing loops of the leader in a part of the graph that follows both specs, and the follower's steps in them."""

from __future__ import annotations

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
    """The loops of ``runs`` that stay ``inside`` and take none of the edges ``avoided``. They cover the ``nodes``.

    An edge that a loop may not take still enables its action, so it is kept, and leads to an extra node.
    """

    def __init__(self, together: ProductGraph, runs: FailingRuns, inside: Mask, avoided: Numbers = _NO_EDGES) -> None:
        self._runs: Final = runs
        self._budget: Final = together.budget
        self._numbers: Final = np.flatnonzero(inside & (runs.fair[together.states] != 0))
        self._instances: Final = len(together.leader.semantics.instances)
        graph, states, outside = together.graph, together.states, len(self._numbers)
        edges, sources = leaving(graph, self._numbers)
        moves = states[graph.targets[edges]] != states[self._numbers[sources]]
        self._edges, self._sources = edges[moves], sources[moves]
        position = np.full(together.count, outside)
        position[self._numbers] = np.arange(outside)
        targets = np.where(np.isin(self._edges, avoided), outside, position[graph.targets[self._edges]])
        degrees = np.bincount(self._sources, minlength=outside + 1)
        self._graph: Final = graph_of(degrees, targets, graph.instances[self._edges])
        self._demanded: Final = demanded_of(runs.asked, self._instances)
        self._fair = fair_states(self._graph, self._demanded, np.ones(outside + 1, np.uint8), self._budget)
        has_event = np.append(runs.without[states[self._numbers]], np.uint8(0))
        self._recurrence: Final = Recurrence(self._graph, has_event, runs.counted)
        if runs.is_recurrent:
            self._fair = self._recurrence.components_with_event(self._fair, self._budget.part())
        self.nodes: Final = mask_of(self._numbers[np.flatnonzero(self._fair)], together.count)

    def edges(self) -> tuple[Numbers, Numbers]:
        """Return the edges of the loops, and their sources."""
        marks = self._graph.components(self._fair, self._budget.part()).marks
        is_inner = (self._fair[self._sources] != 0) & (marks[self._sources] == marks[self._graph.targets])
        return self._edges[is_inner], self._numbers[self._sources[is_inner]]

    def shortest_from(self, node: int) -> tuple[int, ...]:
        """Return the instances of a short loop through one of the ``nodes``."""
        start, budget = np.searchsorted(self._numbers, [node]), self._budget.part()
        if self._runs.is_recurrent:
            parts = self._recurrence.parts(self._runs.asked, self._instances, self._fair, start, budget)
        else:
            parts = FairParts(self._graph, self._demanded, self._fair, start, budget)
        (loop,) = loops_of(parts, start, budget)[0].values()
        return tuple(edge.instance for edge in loop)


class FollowerSteps:
    """What the follower does on the ``edges`` of some loops, which leave the nodes ``sources``.

    It must be in a single state at each of their nodes.
    """

    def __init__(self, together: ProductGraph, loops: FairLoops) -> None:
        self._count: Final = together.count
        self.edges, self.sources = loops.edges()
        side, graph = together.follower.side, together.graph
        before, after = together.sets[self.sources], together.sets[graph.targets[self.edges]]
        labels = together.leader.labels[graph.instances[self.edges]]
        # A row for each step that the follower could take in place of an edge.
        self._rows, targets, self._instances = side.leaving(before)
        self._is_same: Final = (targets == after[self._rows]) & (side.labels[self._instances] == labels[self._rows])
        self._moves: Final = targets != before[self._rows]
        self.is_matched: Final = self._any(self._is_same) | ((labels == SILENT) & (before == after))
        """The edges on which the follower takes one step with the same call, or needs none."""

    def enabling(self, instances: Collection[int]) -> Mask:
        """Return the nodes at which the follower can change its state by one of these instances."""
        return mask_of(self.sources[self._any(self._moves & np.isin(self._instances, list(instances)))], self._count)

    def taking(self, instances: Collection[int]) -> Mask:
        """Return the edges on which it does so."""
        return self._any(self._is_same & self._moves & np.isin(self._instances, list(instances)))

    def _any(self, rows: Mask) -> Mask:
        return mask_of(self._rows[rows], len(self.edges))
