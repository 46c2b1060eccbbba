"""The state graph of a complete search, in memory, for `possible` and liveness properties.

States are numbered as in `Steps`. Faulty steps, which lead nowhere, are not edges.
"""

from __future__ import annotations

import functools
from dataclasses import dataclass
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import analysis_kernel
from model.explore.kernels import analyses
from model.explore.kernels import context as c
from model.explore.search.budget import Budget
from model.explore.search.search import Search
from model.explore.traces.steps import Numbers, smallest
from model.lowering.lower import EventKind

Flags = NDArray[np.uint8]
"""1 or 0 for each state."""

_ROOM: Final = 1 << 11
_PART: Final = 1 << 16
_CALL_BYTES: Final = 16


@dataclass(frozen=True, slots=True)
class Components:
    """Strongly connected components. Two states of ``order`` are in the same one if their ``marks`` are equal.

    ``order`` has the states by component, each component after those that it leads to.
    """

    marks: NDArray[np.uint32]
    order: NDArray[np.int32]

    @property
    def arguments(self) -> tuple[int, int, int]:
        """As kernels take them."""
        return self.marks.ctypes.data, self.order.ctypes.data, len(self.order)


@dataclass(frozen=True)
class Graph:
    """The edges of state v are ``targets`` and ``instances`` from ``offsets[v]`` to ``offsets[v + 1]``.

    ``ranges`` has rows (first, last) that cover the states, the deepest levels first. Most edges lead to deeper levels,
    so a depth-first search that takes its roots in this order stays shallow and reads memory in sequence.
    """

    offsets: Numbers
    targets: NDArray[np.int32]
    instances: NDArray[Any]
    ranges: Numbers

    @property
    def arguments(self) -> tuple[int, int]:
        """The offsets and targets as kernels take them."""
        return self.offsets.ctypes.data, self.targets.ctypes.data

    def components(self, inside: Flags | None, budget: Budget) -> Components:
        """The components of the subgraph of the states ``inside``, or of all states."""
        budget.check_time()
        count = len(self.offsets) - 1
        size = count if inside is None else int(np.count_nonzero(inside))
        budget.take(4 * count + 4 * size)
        budget.part().take(_CALL_BYTES * size)
        # Less one, 1 is 0 and 0 is EXCLUDED.
        marks = np.zeros(count, np.uint32) if inside is None else np.subtract(inside, 1, dtype=np.uint32)
        found, calls = Components(marks, np.empty(size, np.int32)), np.empty(_CALL_BYTES * size, np.uint8)
        analysis_kernel(analyses.components)(
            *self.arguments, self.ranges.ctypes.data, len(self.ranges), *found.arguments, calls.ctypes.data
        )
        return found

    def cyclic(self, components: Components) -> Flags:
        """The states whose component has other states."""
        flags = np.zeros(len(components.marks), np.uint8)
        analysis_kernel(analyses.flag_cycles)(*components.arguments, flags.ctypes.data)
        return flags

    def spread_back(self, components: Components, flags: Flags) -> None:
        """Also flag the states of ``components`` that can reach a flagged state."""
        analysis_kernel(analyses.spread_back)(*self.arguments, *components.arguments, flags.ctypes.data)

    def reachable(self, starts: Flags, inside: Flags, budget: Budget) -> Flags:
        """The states that paths through ``inside`` reach from ``starts``, which are inside."""
        size = int(np.count_nonzero(inside))
        budget.part().take(12 * size + len(inside))
        unvisited, first, queue = inside ^ starts, np.flatnonzero(starts.view(np.bool_)), np.empty(size + 1, np.int32)
        queue[: len(first)] = first
        analysis_kernel(analyses.visit)(*self.arguments, unvisited.ctypes.data, queue.ctypes.data, len(first))
        unvisited ^= inside
        return unvisited


class Graphs:
    """Builds the graph of a complete ``search``, or parts of it where the whole does not fit in the budget.

    ``asks`` has a word of bits for each instance. Once any graph is built, ``busy`` has for each state the union of
    those words over the steps that change it.
    """

    def __init__(self, search: Search, asks: NDArray[np.uint64], budget: Budget) -> None:
        self._search: Final = search
        self._asks: Final = asks
        self._budget: Final = budget
        self._instance: Final = smallest((len(asks) - 1).bit_length())
        self._edge_bytes: Final = 4 + self._instance.itemsize
        self.busy: Final = np.empty(search.count, smallest(int(np.bitwise_or.reduce(asks)).bit_length()))

    @functools.cached_property
    def whole(self) -> tuple[Graph, Components] | None:
        """The graph of all states and its components, or None if they leave too little memory to work with them."""
        search, budget = self._search, self._budget.part()
        kept = search.count * (8 + 8 + self.busy.itemsize) + search.transitions * self._edge_bytes
        if not budget.has(kept + search.count * (16 + _CALL_BYTES)):
            return None
        graph = self.part(None, budget)
        components = graph.components(None, budget)
        self._budget.take(kept)
        return graph, components

    def part(self, kept: Flags | None, budget: Budget) -> Graph:
        """The graph in which only the ``kept`` states have edges, or all states."""
        search = self._search
        budget.take(8 * search.count + self.busy.nbytes)
        # Pages that are never written take no memory.
        targets, instances = np.empty(search.transitions, np.int32), np.empty(search.transitions, self._instance)
        graph = Graph(np.zeros(search.count + 1, np.int64), targets, instances, self._ranges())
        faults = any(search.program.events[event].kind in (EventKind.RANGE, EventKind.WRITE) for event in search.first)
        if kept is None and not faults:
            # Every step is an edge, so each shard knows where its edges go.
            firsts = np.cumsum([0, *(shard.block.fired.sum() for shard in search.shards)]).tolist()
            search.map(lambda s: self._link(graph, s, firsts[s], None, budget.part()), range(len(search.shards)))
            budget.take(search.transitions * self._edge_bytes)
        else:
            edge = 0
            for shard in range(len(search.shards)):
                edge = self._link(graph, shard, edge, kept, budget)
        return graph

    def _ranges(self) -> Numbers:
        search = self._search
        bounds = np.vstack([np.array(search.starts.columns, np.int64).T, search.counts]) + search.offsets[:-1]
        return np.ascontiguousarray(np.stack([bounds[:-1], bounds[1:]], axis=2)[::-1].reshape(-1, 2))

    def _link(self, graph: Graph, shard: int, edge: int, kept: Flags | None, budget: Budget) -> int:
        """Write the edges of a shard from number ``edge`` on, and return the next number."""
        search, native = self._search, self._search.native
        blocks, places, job = search.scratch(_ROOM), np.empty(2 * c.ROWS, np.int64), np.zeros(c.SIZE, np.int64)
        arrays = {
            c.JOB_OFFSETS: graph.offsets,
            c.JOB_TARGETS: graph.targets,
            c.JOB_INSTANCES: graph.instances,
            c.JOB_ASKS: self._asks,
            c.JOB_BUSY: self.busy,
            c.JOB_KEPT: kept,
            c.JOB_PLACES: places,
        }
        for slot, array in arrays.items():
            job[slot] = 0 if array is None else array.ctypes.data
        job[c.JOB_INSTANCE_BYTES], job[c.JOB_BUSY_BYTES] = graph.instances.itemsize, self.busy.itemsize
        job[c.JOB_BLOCKS :][: len(blocks)] = [block.address for block in blocks]
        job[c.JOB_BASES :][: len(blocks)] = search.offsets[:-1]
        count = search.shards[shard].count
        for first in range(0, count, _PART):
            budget.check_time()
            before, last = edge, min(count, first + _PART)
            edge = native.kernels.link(
                job.ctypes.data, native.program_address, native.workspace, shard, first, last, edge
            )
            budget.take((edge - before) * self._edge_bytes)
        return edge


__all__ = ["Components", "Flags", "Graph", "Graphs"]
