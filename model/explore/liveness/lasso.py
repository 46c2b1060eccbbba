"""A greedy search for a short fair loop inside a fair component."""

from dataclasses import dataclass
from typing import Final

import numpy as np

from model.explore.liveness.fair import FairParts, Masks, any_bit, edges_of
from model.explore.traces.steps import Numbers


@dataclass(frozen=True, slots=True)
class LoopStep:
    """A step of a loop."""

    source: int
    target: int
    instance: int


class Loop:
    """A fair loop from the node ``start``, in ``edges``. ``work`` counts the edges examined.

    It takes a shortest path to the nearest unmet demand until none is left, and then returns. The whole loop need not
    be shortest: see `shortest`.
    """

    def __init__(self, parts: FairParts, start: int) -> None:
        self._parts = parts
        self._start = start
        # For each node, the edge that first reached it; -1 if unvisited, -2 for the start.
        self._arrival = np.full(len(parts.group), -1, np.int64)
        self.edges: Final[list[LoopStep]] = []
        self.work = 0
        self._always: Masks = parts.enabled[start].copy()
        self._ever: Masks = parts.enabled[start].copy()
        self._taken: Masks = np.zeros_like(self._always)
        here = start
        while True:
            weak, strong = self._open()
            if (weak | strong).any():
                here = self._walk(here, weak, strong)
            elif here != start:
                here = self._walk(here, None, None)
            else:
                return

    def _open(self) -> tuple[Masks, Masks]:
        """The demands that the loop so far does not meet."""
        demanded = self._parts.demanded
        return self._always & ~self._taken & demanded.weak, self._ever & ~self._taken & demanded.strong

    def _walk(self, here: int, weak: Masks | None, strong: Masks | None) -> int:
        """Extend the loop, and return its new end.

        It goes to the nearest node that disables a ``weak`` demand or edge that meets any demand, or with None to the
        start.
        """
        parts, arrival = self._parts, self._arrival
        frontier = np.array([here])
        touched = [frontier]
        arrival[here] = -2
        edges: list[LoopStep] = []
        while True:
            if weak is None:
                arrived = frontier[frontier == self._start]
            else:
                arrived = frontier[any_bit(weak & ~parts.enabled[frontier])]
            if len(arrived):
                end = int(arrived[0])
                break
            numbers = self._edges_of(frontier)
            if weak is not None and strong is not None:
                takes = np.flatnonzero(any_bit(parts.demanded.of[parts.instances[numbers]] & (weak | strong)))
                if len(takes):
                    edges.append(edge_of(parts, int(numbers[takes[0]])))
                    end = edges[0].source
                    break
            fresh = numbers[arrival[parts.targets[numbers]] == -1]
            reached, at = np.unique(parts.targets[fresh], return_index=True)
            assert len(reached), "a demand of a fair component can be met inside it"
            arrival[reached] = fresh[at]
            frontier = reached.astype(np.int64)
            touched.append(frontier)
        while end != here:
            edges.append(edge_of(parts, int(arrival[end])))
            end = edges[-1].source
        for nodes in touched:
            arrival[nodes] = -1
        for edge in reversed(edges):
            self.edges.append(edge)
            self._always &= parts.enabled[edge.target]
            self._ever |= parts.enabled[edge.target]
            self._taken |= parts.demanded.of[edge.instance]
        return self.edges[-1].target

    def _edges_of(self, nodes: Numbers) -> Numbers:
        """The edges of ``nodes`` inside the component."""
        numbers = edges_of(self._parts.offsets, nodes)
        self.work += len(numbers)
        return numbers


def edge_of(parts: FairParts, number: int) -> LoopStep:
    """The edge with this number."""
    source = int(np.searchsorted(parts.offsets, number, side="right")) - 1
    return LoopStep(source, int(parts.targets[number]), int(parts.instances[number]))
