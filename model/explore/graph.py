"""The state graph of a complete search, in memory, for `possible` and liveness properties.

States are numbered as in `Steps`. Edges are the steps that change the state; a faulty step leads nowhere.
"""

import functools
from dataclasses import dataclass
from typing import Any, Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import analysis_kernel
from model.explore.kernels import analyses
from model.explore.kernels import context as c
from model.explore.search.budget import Budget, OutOfMemory
from model.explore.search.edges import Edges, instance_type, smallest
from model.explore.search.search import Search
from model.explore.traces.steps import Numbers

Flags = NDArray[np.uint8]
"""One byte per state, 1 or 0."""

WORK_BYTES: Final = 48
"""Bytes per state that checking one property may need."""
_ROOM: Final = 1 << 11
_CALL_BYTES: Final = 16
_BYTES_TO_COPY_AN_EDGE: Final = 24  # its number twice, its target and its instance
_SWEEPS: Final = 8  # this many passes over the edges cost about one depth-first search
_SKIPPED: Final = 16  # a flagged state is this many times cheaper in a pass


def ranges_of(firsts: Numbers, counts: Numbers) -> Numbers:
    """The concatenation of the ranges that start at ``firsts`` and have ``counts`` elements."""
    numbers: Numbers = np.repeat(firsts - np.cumsum(counts) + counts, counts)
    numbers += np.arange(len(numbers))
    return numbers


@dataclass(frozen=True, slots=True)
class Components:
    """Strongly connected components. Two states of ``order`` are in the same one if their ``marks`` are equal.

    ``order`` lists the states by component, in reverse topological order.
    """

    marks: NDArray[np.uint32]
    order: NDArray[np.int32]

    @property
    def arguments(self) -> tuple[int, int, int]:
        """The arguments for a kernel."""
        return self.marks.ctypes.data, self.order.ctypes.data, len(self.order)

    def numbers(self, states: NDArray[Any]) -> NDArray[np.uint32]:
        """The component of each of the ``states``, counted from 0."""
        numbers: NDArray[np.uint32] = analyses.EXCLUDED - 1 - self.marks[states]
        return numbers


@dataclass(frozen=True, slots=True)
class Prices:
    """What a step adds to some costs. ``constants`` and ``fields`` have a row for each instance, and a column per cost.

    The amount is the constant, plus a part that depends on the state before the step. ``bits`` has those parts, as a
    row of words for each state. A field is three numbers that find one of them: a word, a shift and a mask.
    """

    constants: Numbers
    fields: Numbers
    bits: Numbers

    @classmethod
    def fixed(cls, constants: Numbers) -> Prices:
        """Amounts that depend only on the instance, such as 1 for each call of an action."""
        return cls(
            np.ascontiguousarray(constants), np.zeros((*constants.shape, 3), np.int64), np.zeros((0, 0), np.int64)
        )

    def columns(self, chosen: slice) -> Prices:
        """Those of some of the costs."""
        constants, fields = (np.ascontiguousarray(table[:, chosen]) for table in (self.constants, self.fields))
        return Prices(constants, fields, self.bits)

    def of(self, column: int, sources: Numbers, instances: NDArray[Any]) -> Numbers:
        """What each of some steps adds to one cost."""
        amounts: Numbers = self.constants[:, column][instances]
        if self.bits.size:
            words, shifts, masks = (part[instances] for part in self.fields[:, column].T)
            amounts += self.bits[sources, words] >> shifts & masks
        return amounts


@dataclass(frozen=True)
class Graph:
    """``spans`` says where each state's edges are in ``targets`` and ``instances``: see `edges_of`.

    ``ranges`` has rows (first, last) that cover the states, the deepest levels first. Most edges lead to deeper levels,
    so a depth-first search that takes its roots in this order stays shallow and reads memory in sequence.
    """

    spans: Numbers
    targets: NDArray[np.int32]
    instances: NDArray[Any]
    ranges: Numbers

    @property
    def arguments(self) -> tuple[int, int]:
        """The addresses of ``spans`` and ``targets``, for a kernel."""
        return self.spans.ctypes.data, self.targets.ctypes.data

    def edges_of(self, states: Numbers) -> tuple[Numbers, Numbers]:
        """The concatenated edges of ``states``, and the number for each state."""
        firsts, counts = np.divmod(self.spans[states], 1 << analyses.DEGREE_BITS)
        return ranges_of(firsts, counts), counts

    def copy_from(self, states: Numbers, budget: Budget) -> Graph:
        """A graph that has only the edges from ``states``, in arrays of its own with room for any instance."""
        budget.take(self.spans.nbytes + _BYTES_TO_COPY_AN_EDGE * int(self.degrees[states].sum()))
        edges, counts = self.edges_of(states)
        spans = np.zeros_like(self.spans)
        spans[states] = (np.cumsum(counts) - counts) << analyses.DEGREE_BITS | counts
        return Graph(spans, self.targets[edges], self.instances[edges].astype(np.uint32), self.ranges)

    def components(self, inside: Flags, budget: Budget) -> Components:
        """The components of the subgraph of the states ``inside``."""
        budget.check_time()
        count = len(self.spans)
        size = int(np.count_nonzero(inside))
        budget.take(4 * count + 4 * size)
        budget.part().take(_CALL_BYTES * size)
        # Subtracting one turns 1 into 0, and 0 into EXCLUDED.
        marks = np.subtract(inside, 1, dtype=np.uint32)
        found, calls = Components(marks, np.empty(size, np.int32)), np.empty(_CALL_BYTES * size, np.uint8)
        analysis_kernel(analyses.components)(
            *self.arguments, self.ranges.ctypes.data, len(self.ranges), *found.arguments, calls.ctypes.data
        )
        return found

    def cyclic(self, inside: Flags, budget: Budget) -> Flags:
        """The states on cycles that stay ``inside``."""
        components, flags = self.components(inside, budget.part()), np.zeros_like(inside)
        analysis_kernel(analyses.flag_cycles)(*components.arguments, flags.ctypes.data)
        return flags

    def sweep(self, flags: Flags, budget: Budget) -> None:
        """Flag states that can reach a flagged state. This is cheap, and usually finds them all."""
        left = len(flags) - int(np.count_nonzero(flags))
        work = _SWEEPS * left
        while left and work > 0:
            budget.check_time()
            changes = analysis_kernel(analyses.sweep)(
                *self.arguments, self.ranges.ctypes.data, len(self.ranges), flags.ctypes.data
            )
            work -= left + len(flags) // _SKIPPED
            left = left - changes if changes else 0

    def spread_back(self, components: Components, flags: Flags) -> None:
        """Also flag the states of ``components`` that can reach a flagged state."""
        analysis_kernel(analyses.spread_back)(*self.arguments, *components.arguments, flags.ctypes.data)

    def most_costs(self, components: Components, prices: Prices) -> tuple[Numbers, NDArray[np.bool_]]:
        """Return the greatest totals on a path from each component, and the costs that a cycle adds to.

        The totals of such a cost mean nothing. The ``components`` cover all states, and `Components.numbers` gives the
        row of a state.
        """
        width = prices.constants.shape[1]
        most = np.zeros((analyses.EXCLUDED - int(components.marks.min()), width), np.int64)
        in_cycle = np.zeros(width, np.uint8)
        analysis_kernel(analyses.most_costs)(
            *self.arguments,
            self.instances.ctypes.data,
            self.instances.itemsize,
            *components.arguments,
            width,
            prices.constants.ctypes.data,
            prices.fields.ctypes.data,
            prices.bits.ctypes.data,
            prices.bits.shape[1],
            most.ctypes.data,
            in_cycle.ctypes.data,
        )
        return most, in_cycle.view(np.bool_)

    @property
    def degrees(self) -> Numbers:
        """The number of edges of each state."""
        return self.spans & (1 << analyses.DEGREE_BITS) - 1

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
    those words over its edges, and ``restarts`` says whether an edge leads back to the first initial state.
    ``with_idle_steps``, a step that changes nothing is an edge too.
    """

    def __init__(
        self, search: Search, asks: NDArray[np.uint64], budget: Budget, *, with_idle_steps: bool = False
    ) -> None:
        self._with_idle_steps: Final = with_idle_steps
        self._search: Final = search
        self._asks: Final = asks
        self._budget: Final = budget
        self._edge_bytes: Final = 4 + instance_type(search.program).itemsize
        self._initial: Final = next(
            int(at) for at, count in zip(search.offsets, search.levels.starts[1], strict=False) if count
        )
        self.restarts = False
        self.busy: Final = np.empty(search.count, smallest(int(np.bitwise_or.reduce(asks)).bit_length()))

    @functools.cached_property
    def whole(self) -> Graph | None:
        """The graph of all states, or None if it leaves too little memory to work with it."""
        search, budget = self._search, self._budget.part()
        recorded = None if self._with_idle_steps else search.take_edges()
        kept = search.count * (8 + 1 + self.busy.itemsize) + search.transitions * self._edge_bytes
        if not budget.has(kept + search.count * WORK_BYTES):
            return None
        graph = self._build(recorded, None, budget)
        self._budget.take(kept)
        return graph

    def part(self, kept: Flags, budget: Budget) -> Graph:
        """The graph in which only the ``kept`` states have edges."""
        return self._build(None, kept, budget)

    def _build(self, recorded: Edges | None, kept: Flags | None, budget: Budget) -> Graph:
        search, shards = self._search, range(len(self._search.shards))
        budget.take(8 * search.count + self.busy.nbytes)
        # Nodes are numbered with 31 bits, and the recorded targets with 32.
        if max(search.counts) * len(shards) >= 1 << 31:
            raise OutOfMemory
        try:
            most = max(max(int(shard.block.fired.sum()), shard.count) for shard in search.shards)
            margin = len(shards) * (_ROOM + 1 + len(search.program.instances))
            edges = recorded or Edges(search.program, len(shards), most + margin)
        except MemoryError:
            raise OutOfMemory from None
        graph = Graph(np.empty(search.count, np.int64), edges.targets.ravel(), edges.instances.ravel(), self._ranges())
        # With `kept` the size is not known in advance, so a single thread charges the budget as it goes.
        search.map(
            lambda shard: self._fill(graph, edges, shard, recorded is not None, kept, budget),
            shards,
            None if kept is None else 1,
        )
        if kept is None:
            budget.take(search.transitions * self._edge_bytes)
        return graph

    def _ranges(self) -> Numbers:
        search = self._search
        bounds = np.vstack([np.array(search.levels.starts.columns, np.int64).T, search.counts]) + search.offsets[:-1]
        return np.ascontiguousarray(np.stack([bounds[:-1], bounds[1:]], axis=2)[::-1].reshape(-1, 2))

    def _fill(self, graph: Graph, edges: Edges, shard: int, recorded: bool, kept: Flags | None, budget: Budget) -> None:
        """Add the edges of a shard to the graph. Unless they are ``recorded``, its states are expanded again."""
        search, native, bases = self._search, self._search.native, self._search.offsets
        blocks = [] if recorded else search.scratch(_ROOM)
        addresses = np.array([block.address for block in blocks], np.int64)
        if blocks:
            edges.attach(shard, blocks[shard])
            blocks[shard].words[c.MOVES_ONLY] = not self._with_idle_steps
        edge = start = shard * edges.targets.shape[1]
        for first, states in search.parts(shard):
            budget.check_time()
            if blocks:
                blocks[shard].words[c.EDGE] = edge - start
                native.kernels.link(
                    addresses.ctypes.data, native.program_address, native.workspace, shard, first + len(states)
                )
            before = edge
            edge = analysis_kernel(analyses.index_edges)(
                *graph.arguments,
                graph.instances.ctypes.data,
                edges.degrees[shard, first:].ctypes.data,
                graph.instances.itemsize,
                int(bases[shard]) + first,
                len(states),
                edge,
                bases.ctypes.data,
                len(search.shards),
                self._asks.ctypes.data,
                self.busy.ctypes.data,
                self.busy.itemsize,
                0 if kept is None else kept.ctypes.data,
            )
            if (graph.targets[before:edge] == self._initial).any():
                self.restarts = True
            if kept is not None:
                budget.take((edge - before) * self._edge_bytes + len(states) * edges.degrees.itemsize)
