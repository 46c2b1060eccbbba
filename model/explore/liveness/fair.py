"""Fair components: strongly connected subgraphs that can meet every fairness demand.

A component in which a weakly fair action is always enabled and never taken has no fair cycle. If a strongly fair action
is enabled somewhere and never taken, fair cycles must avoid those states, so the rest is split into components again.
This is the emptiness check of Streett automata.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import analysis_kernel
from model.explore.graph import Flags, Graph, ranges_of
from model.explore.kernels import analyses
from model.explore.search.budget import Budget
from model.explore.traces.steps import Numbers
from model.semantics.liveness import Demand

_WORD = 64
_CHUNK = 1 << 16

Masks = NDArray[np.uint64]
"""Rows of 64-bit words, a bit for each demand."""


@dataclass(frozen=True, slots=True)
class Demanded:
    """Fairness demands as bits. ``of`` has those that each instance meets, with shape (instances, words)."""

    of: Masks
    weak: Masks
    strong: Masks

    @property
    def words(self) -> int:
        """The number of 64-bit words in a mask."""
        return int(self.of.shape[1])


def demanded_of(asked: Sequence[Demand], instances: int) -> Demanded:
    """Encode the demands with one bit each."""
    words = max(1, -(-len(asked) // _WORD))
    of = np.zeros((instances, words), np.uint64)
    kinds = np.zeros((2, words), np.uint64)
    for i, demand in enumerate(asked):
        word, bit = i // _WORD, np.uint64(1 << (i % _WORD))
        of[sorted(demand.instances), word] |= bit
        kinds[int(demand.strong), word] |= bit
    return Demanded(of, kinds[0], kinds[1])


def any_bit(masks: Masks) -> NDArray[np.bool_]:
    """Which rows of ``masks``, of shape (n, words), have a bit set."""
    return np.asarray((masks != 0).any(axis=1), np.bool_)


def fair_states(graph: Graph, demanded: Demanded, inside: Flags, budget: Budget) -> Flags:
    """The states on fair cycles that stay ``inside``."""
    flags = np.zeros_like(inside)
    demands = np.vstack([demanded.weak, demanded.weak, demanded.strong, demanded.of])
    again = inside
    while again.any():
        part = budget.part()
        components = graph.components(again, part)
        enabled = np.empty((len(components.order), demanded.words), np.uint64)
        part.take(enabled.nbytes)
        analysis_kernel(analyses.classify)(
            *graph.arguments,
            graph.instances.ctypes.data,
            graph.instances.itemsize,
            *components.arguments,
            demands.ctypes.data,
            demanded.words,
            enabled.ctypes.data,
            flags.ctypes.data,
        )
        again = (flags == analyses.AGAIN).view(np.uint8)
    return np.equal(flags, analyses.FAIR).view(np.uint8)


class FairParts:
    """The fair components that contain one of the states ``ends``, as a small graph of their own.

    Node v is the state ``states[v]``, in ascending order, and belongs to component ``group[v]``. Its edges are
    ``targets`` and ``instances`` from ``offsets[v]`` to ``offsets[v + 1]``: the steps that change the state and stay in
    the component. ``enabled[v]`` has the demands that any step from it meets, if that changes the state.
    """

    def __init__(self, graph: Graph, demanded: Demanded, fair: Flags, ends: Numbers, budget: Budget) -> None:
        marks = graph.components(fair, budget).marks
        self.demanded: Final = demanded
        self.states: Final = np.flatnonzero(np.isin(marks, marks[ends]))
        self.group: Final = marks[self.states].astype(np.int64)
        self.enabled: Final = np.zeros((len(self.states), demanded.words), np.uint64)
        self.offsets: Final = np.zeros(len(self.states) + 1, np.int64)
        budget.take(self.enabled.nbytes + 3 * self.states.nbytes)
        targets, instances = [], []
        for first in range(0, len(self.states), _CHUNK):
            budget.check_time()
            states = self.states[first : first + _CHUNK]
            edges, counts = graph.edges_of(states)
            starts, met = np.cumsum(counts) - counts, demanded.of[graph.instances[edges]]
            # Every state on a cycle has an edge.
            self.enabled[first : first + _CHUNK] = np.bitwise_or.reduceat(met, starts, axis=0)
            inner = marks[graph.targets[edges]] == np.repeat(marks[states], counts)
            self.offsets[first + 1 :][: len(states)] = np.add.reduceat(inner, starts, dtype=np.int64)
            targets.append(np.searchsorted(self.states, graph.targets[edges[inner]]).astype(np.int32))
            instances.append(graph.instances[edges[inner]])
            budget.take(2 * (targets[-1].nbytes + instances[-1].nbytes))
        np.cumsum(self.offsets, out=self.offsets)
        self.targets: Final = np.concatenate(targets)
        self.instances: Final = np.concatenate(instances)


def edges_of(offsets: Numbers, nodes: Numbers) -> Numbers:
    """The concatenated edge numbers of ``nodes``."""
    return ranges_of(offsets[nodes], offsets[nodes + 1] - offsets[nodes])
