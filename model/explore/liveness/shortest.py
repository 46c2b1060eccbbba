"""Finds the shortest fair loop from any of several starts.

The exact method is breadth-first search over pairs of a node and the demands met so far. It applies to components with
at most `_MAX_PAIRS` pairs, within a total work limit. Otherwise the greedy loop of `lasso` is tried from a few starts,
and the result says that it may not be shortest. It is never longer than the first start's greedy loop.
"""

import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.deadline import OutOfTime
from model.explore.liveness.fair import FairParts, edges_of
from model.explore.liveness.lasso import Loop, LoopStep, edge_of
from model.explore.search.budget import Budget, OutOfMemory
from model.explore.traces.steps import Numbers

_MAX_PAIRS = 1 << 25
_MAX_WORK = 1 << 22  # edges followed for all starts together
_LEVEL = 1 << 8  # overhead of a level, counted in edges
_GREEDY_STARTS = 8


class ShortLoops:
    """The shortest loops in ``parts`` from the sorted nodes ``starts``.

    ``found`` maps each start that achieves the least length to its loop. ``doubt`` says why shorter loops may exist.
    """

    def __init__(self, parts: FairParts, starts: Sequence[int], budget: Budget) -> None:
        self._parts: Final = parts
        self._budget: Final = budget
        self._work = _MAX_WORK
        self.found: dict[int, list[LoopStep]] = {}
        self.doubt: str | None = None
        self._greedy(starts[0])
        try:
            self._search(starts)
        except (OutOfMemory, OutOfTime) as out:
            # Keep the best loop so far.
            self.doubt = str(out)
        if self._least == 1:
            self.doubt = None

    @property
    def _least(self) -> int:
        return min(map(len, self.found.values()))

    def _search(self, starts: Sequence[int]) -> None:
        group = self._parts.group
        self._budget.take(16 * len(group))
        order = np.argsort(group, kind="stable")
        ordered = group[order]
        by_group: dict[int, list[int]] = {}
        for start in starts:
            by_group.setdefault(int(group[start]), []).append(start)
        greedy = 0
        for number, some in by_group.items():
            low, high = np.searchsorted(ordered, [number, number + 1])
            exact = _loop_search(self._parts, order[low:high], self._budget)
            self._work -= int(high - low)
            for start in some:
                self._budget.check_time()
                if self._work < 0:
                    self.doubt = "there are too many steps to search"
                    return
                if exact is not None:
                    loop, cost = exact.shortest(start, self._least)
                    self._work -= cost
                    if loop is not None:
                        self._keep(start, loop)
                    continue
                self.doubt = "there are too many combinations of fairness conditions"
                if greedy < _GREEDY_STARTS:
                    greedy += 1
                    self._greedy(start)

    def _greedy(self, start: int) -> None:
        loop = Loop(self._parts, start)
        self._work -= loop.work
        self._keep(start, loop.edges)

    def _keep(self, start: int, loop: list[LoopStep]) -> None:
        least = self._least if self.found else len(loop)
        if len(loop) < least:
            self.found.clear()
        if len(loop) <= least and len(loop) < len(self.found.get(start, [*loop, None])):
            self.found[start] = loop


def _loop_search(parts: FairParts, nodes: Numbers, budget: Budget) -> _LoopSearch | None:
    """An exact search for the component ``nodes``; None if it has too many pairs."""
    demanded = parts.demanded
    ever = np.bitwise_or.reduce(parts.enabled[nodes], axis=0)
    weak, strong = _bits(ever & demanded.weak), _bits(ever & demanded.strong)
    width = len(weak) + 2 * len(strong)
    if width > 30 or len(nodes) << width > _MAX_PAIRS:
        return None
    # An upper bound: untouched pages of the visited set cost nothing.
    budget.part().take((len(nodes) << width) + 8 * (len(nodes) + len(demanded.of)))
    at, by = np.zeros(len(nodes), np.int64), np.zeros(len(demanded.of), np.int64)
    for bit, (word, shift) in enumerate(weak):
        at |= (~_column(parts.enabled[nodes], word, shift) & 1) << bit
        by |= _column(demanded.of, word, shift) << bit
    asked = len(weak) + len(strong)
    for bit, (word, shift) in enumerate(strong, len(weak)):
        at |= _column(parts.enabled[nodes], word, shift) << bit
        by |= _column(demanded.of, word, shift) << (bit + len(strong))
    return _LoopSearch(parts, nodes, at, by, len(weak), asked, width)


def _bits(words: NDArray[np.uint64]) -> list[tuple[int, int]]:
    """The word and position of each set bit."""
    return [(i, k) for i, word in enumerate(words.tolist()) for k in range(64) if word >> k & 1]


def _column(masks: NDArray[np.uint64], word: int, shift: int) -> Numbers:
    return ((masks[:, word] >> np.uint64(shift)) & np.uint64(1)).astype(np.int64)


@dataclass(frozen=True, slots=True)
class _Reached:
    """One level of pairs: for each, its key, its predecessor's row, and the edge between them."""

    keys: Numbers
    before: Numbers
    edges: Numbers


class _LoopSearch:
    """Searches one component for loops, tracking the demands in a bit set that only grows.

    From the lowest, the bits say that a weak demand was met, that a strong one was enabled, and that it was taken.
    ``at`` and ``by`` are the bits that each node and instance sets. The three ranges end at ``weak``, ``asked`` and
    ``width``.
    """

    def __init__(
        self, parts: FairParts, nodes: Numbers, at: Numbers, by: Numbers, weak: int, asked: int, width: int
    ) -> None:
        self._parts: Final = parts
        self._nodes: Final = nodes
        self._at: Final = at
        self._by: Final = by
        self._met: Final = (1 << weak) - 1
        self._weak: Final = weak
        self._strong: Final = asked - weak
        self._width: Final = width
        self._seen: Final = np.zeros(len(nodes) << width, np.uint8)

    def shortest(self, start: int, most: int) -> tuple[list[LoopStep] | None, int]:
        """A shortest loop from ``start``, or None if it exceeds ``most`` edges, and the work done."""
        parts, width = self._parts, self._width
        home = int(np.searchsorted(self._nodes, start))
        first = np.array([home << width | int(self._at[home])])
        none = np.zeros(1, np.int64)
        levels = [_Reached(first, none, none)]
        self._seen[first] = 1
        cost, loop = 0, None
        while len(levels) <= most and loop is None:
            here = levels[-1].keys
            nodes = self._nodes[here >> width]
            edges = edges_of(parts.offsets, nodes)
            rows = np.repeat(np.arange(len(nodes)), parts.offsets[nodes + 1] - parts.offsets[nodes])
            cost += _LEVEL + len(edges)
            target = np.searchsorted(self._nodes, parts.targets[edges])
            met = (here[rows] & ((1 << width) - 1)) | self._by[parts.instances[edges]] | self._at[target]
            closing = np.flatnonzero((target == home) & self._is_fair(met))
            if len(closing):
                loop = self._loop_to(levels, int(rows[closing[0]]), int(edges[closing[0]]))
                break
            keys = target << width | met
            fresh = np.flatnonzero(self._seen[keys] == 0)
            keys, chosen = np.unique(keys[fresh], return_index=True)
            if not len(keys):
                break
            self._seen[keys] = 1
            levels.append(_Reached(keys, rows[fresh[chosen]], edges[fresh[chosen]]))
        for level in levels:
            self._seen[level.keys] = 0
        return loop, cost

    def _is_fair(self, met: Numbers) -> NDArray[np.bool_]:
        """Whether a loop with the bit set ``met`` is fair."""
        enabled = met >> self._weak & ((1 << self._strong) - 1)
        taken = met >> (self._weak + self._strong)
        return np.asarray(((met & self._met) == self._met) & ((enabled & ~taken) == 0), np.bool_)

    def _loop_to(self, levels: list[_Reached], row: int, last: int) -> list[LoopStep]:
        edges = [edge_of(self._parts, last)]
        for level in levels[:0:-1]:
            edges.append(edge_of(self._parts, int(level.edges[row])))
            row = int(level.before[row])
        assert all(a.target == b.source for a, b in itertools.pairwise(edges[::-1]))
        return edges[::-1]


def loops_of(parts: FairParts, states: Numbers, budget: Budget) -> tuple[Mapping[int, list[LoopStep]], str | None]:
    """The shortest loops from the sorted ``states``, by state, and why shorter ones may exist: see `ShortLoops`."""
    nodes = np.searchsorted(parts.states, states).tolist()
    short = ShortLoops(parts, nodes, budget)
    return {int(parts.states[node]): loop for node, loop in short.found.items()}, short.doubt
