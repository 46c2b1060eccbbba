"""The states that a spec may be in at one point of a log.

A candidate is a packed state, a world, and the set of tied records matched so far. Candidates are numbered over the
whole log, and each stores its predecessor and step, so that runs can be reconstructed.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.deadline import OutOfBudget
from model.explore.layout import Layout
from model.explore.walks.stepper import Packed, Stepper
from model.results.trace import Trace, named_state
from model.semantics import Semantics

NO_STEP: Final = -1


class BudgetSpent(OutOfBudget):
    """The time or the candidate states of a check of conformance ran out."""


@dataclass(frozen=True, slots=True)
class Layer:
    """Candidates as rows, numbered from ``first``. ``matched`` has a bit for each tied record. ``parents`` and
    ``instances`` give the predecessor and the step, or `NO_STEP`."""

    first: int
    states: Packed
    worlds: NDArray[np.int64]
    matched: NDArray[np.int64]
    parents: NDArray[np.int64]
    instances: NDArray[np.int64]

    def __len__(self) -> int:
        return len(self.states)


@dataclass(frozen=True, slots=True)
class LayerSteps:
    """Steps from candidates of a layer: ``rows`` (positions in the layer), ``instances`` and packed ``targets``."""

    rows: NDArray[np.int64]
    instances: NDArray[np.int64]
    targets: Packed


class Builder:
    """Collects the distinct candidates of a layer, each with the first path that reaches it."""

    def __init__(self, first: int, words: int, most: int) -> None:
        self._first: Final = first
        self._words: Final = words
        self._most: Final = most
        self._index: Final[dict[tuple[int, int, bytes], int]] = {}
        self._parts: Final[list[tuple[int, int, int, int]]] = []
        self._states: Final[list[bytes]] = []

    def add(self, state: bytes, world: int, matched: int, parent: int, instance: int) -> bool:
        """Return whether the candidate is new. Raises BudgetSpent beyond the limit."""
        key = (world, matched, state)
        if key in self._index:
            return False
        if len(self._states) >= self._most:
            raise BudgetSpent(f"more than {self._most:,} candidate states fit the log")
        self._index[key] = len(self._states)
        self._states.append(state)
        self._parts.append((world, matched, parent, instance))
        return True

    def __len__(self) -> int:
        return len(self._states)

    def layer(self, start: int = 0) -> Layer:
        """The candidates from position ``start`` on."""
        states = np.frombuffer(b"".join(self._states[start:]), np.uint64).reshape(-1, self._words)
        columns = np.array(self._parts[start:], np.int64).reshape(-1, 4)
        return Layer(self._first + start, states, columns[:, 0], columns[:, 1], columns[:, 2], columns[:, 3])


def expand(stepper: Stepper, layer: Layer) -> LayerSteps:
    """All steps without a fault from the candidates of ``layer``."""
    found = stepper.successors(layer.states)
    rows = np.repeat(np.arange(len(layer)), found.counts)
    instances, targets = found.pick(np.arange(len(rows)))
    return LayerSteps(rows, instances.astype(np.int64), targets)


class History:
    """The layers so far. Beyond ``most`` candidates the oldest are dropped, and a reconstructed run starts later."""

    def __init__(self, most: int) -> None:
        self._most: Final = most
        self._layers: Final[list[Layer]] = []
        self.count = 0
        self.next = 0

    def keep(self, layer: Layer) -> Layer:
        """Remember ``layer``; its candidates follow those that were kept before."""
        assert layer.first == self.next, "candidates are numbered without gaps"
        self.next += len(layer)
        self.count += len(layer)
        self._layers.append(layer)
        while self.count > self._most and len(self._layers) > 1:
            self.count -= len(self._layers.pop(0))
        return layer

    def run(self, number: int) -> tuple[NDArray[np.uint64], list[int]]:
        """The first state that is still known on the way to candidate ``number``, and the instances from there."""
        first, steps = self._path(number)
        return first, [instance for instance, _ in steps]

    def trace(self, number: int, semantics: Semantics, layout: Layout) -> Trace:
        """The same as a trace. It has the kept states, because interpreting a long run can take minutes."""
        first, path = self._path(number)
        steps = (semantics.step(semantics.instances[each], layout.unpack(state.tolist())) for each, state in path)
        return Trace(named_state(semantics.machine, layout.unpack(first.tolist())), tuple(steps))

    def _path(self, number: int) -> tuple[Packed, list[tuple[int, Packed]]]:
        steps: list[tuple[int, Packed]] = []
        while True:
            layer = self._layer_of(number)
            row = number - layer.first
            parent = int(layer.parents[row])
            if parent == NO_STEP or parent < self._layers[0].first:
                return layer.states[row], steps[::-1]
            if layer.instances[row] != NO_STEP:
                steps.append((int(layer.instances[row]), layer.states[row]))
            number = parent

    def _layer_of(self, number: int) -> Layer:
        low, high = 0, len(self._layers)
        while high - low > 1:
            middle = (low + high) // 2
            low, high = (middle, high) if self._layers[middle].first <= number else (low, middle)
        return self._layers[low]


def both(layer: Layer, new: Layer) -> Layer:
    """Concatenate two consecutive layers."""
    assert new.first == layer.first + len(layer), "the second follows the first"
    parts = zip(
        (layer.states, layer.worlds, layer.matched, layer.parents, layer.instances),
        (new.states, new.worlds, new.matched, new.parents, new.instances),
        strict=True,
    )
    return Layer(layer.first, *(np.concatenate(pair) for pair in parts))


def rows_of(layer: Layer) -> Iterator[tuple[bytes, int, int, int]]:
    """State, world, matched and number of each candidate."""
    columns: Sequence[tuple[int, int]] = list(zip(layer.worlds.tolist(), layer.matched.tolist(), strict=True))
    for row, (world, matched) in enumerate(columns):
        yield layer.states[row].tobytes(), world, matched, layer.first + row
