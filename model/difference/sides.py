"""The state graphs of two explored machines, in one numbering of calls and of what is observed of a state."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.deadline import OutOfBudget
from model.difference.graphs import Mask, leaving
from model.difference.observing import Observer
from model.explore import Exploration
from model.explore.costs.totals import with_idle_steps
from model.explore.graph import Graph
from model.explore.layout import Field
from model.explore.search.budget import Budget
from model.explore.traces.steps import Numbers, Steps
from model.export.columns import Column
from model.results.node import Node
from model.semantics import Semantics, State

CHUNK: Final = 1 << 14
"""The states whose steps are handled at once. Their arrays fit in the processor's cache."""
SILENT: Final = 0
"""The label of a step that the other spec need not take."""
FOREIGN, FAILED, _FIRST_CLASS = range(3)
"""The class of the new states with a value that the old spec cannot hold, and of the state after a failing step."""
_BYTES_TO_NUMBER: Final = 32
"""For each state, beside its words: a hash, its place in the sorted order, a sorted copy and its class."""
_LABEL_BITS, _CLASS_BITS = 22, 27
_MULTIPLIER: Final = np.uint64(0x9E3779B97F4A7C15)  # of Fibonacci hashing

type CheckLimits = Callable[[int], None]
"""Gets the number of pairs of states so far, and may raise OutOfBudget."""


@dataclass(frozen=True)
class Side:
    """The ``graph`` has every step that is no fault, also one that changes nothing.

    Two steps are the same call if their instances have the same ``labels``. Two states look the same if they have the
    same ``classes``.
    """

    name: str
    explored: Exploration
    semantics: Semantics
    steps: Steps
    budget: Budget
    graph: Graph
    labels: Numbers
    classes: NDArray[np.int32]

    @property
    def starts(self) -> Numbers:
        """The initial states."""
        return self.steps.at_depth(0)

    def leaving(self, states: Numbers) -> tuple[Numbers, Numbers, Numbers]:
        """Return the steps from ``states``: the position of the source in ``states``, the target and the instance."""
        edges, positions = leaving(self.graph, states)
        return positions, self.graph.targets[edges].astype(np.int64), self.graph.instances[edges].astype(np.int64)

    def raw(self, state: int) -> State:
        """Return a state as the interpreter takes it."""
        return tuple(self.steps.raw(np.array([state]))[0].tolist())

    def where(self, condition: Node) -> Mask:
        """Return the states in which ``condition`` holds."""
        return self.steps.bits([condition], self.budget).view(np.bool_)

    def partners_in(self, other: Side) -> Numbers:
        """Return for each state one of ``other`` that looks the same, or -1."""
        of_class = np.full(max(self.classes.max(), other.classes.max()) + 1, -1)
        of_class[other.classes] = np.arange(len(other.classes))
        return of_class[self.classes]


def sides_of(old: Exploration, new: Exploration, observed: Observer, check: CheckLimits) -> tuple[Side, Side]:
    """Return the sides of two complete searches. In a refinement, every step is silent. Raises OutOfBudget."""
    if (old.search.count + new.search.count) >> _CLASS_BITS:
        raise OutOfBudget("there are too many states")
    labels: dict[object, int] = {}
    budget = new.budget.part()  # what both searches have left
    budget.part().take((old.search.count + new.search.count) * (8 * old.program.layout.words + _BYTES_TO_NUMBER))

    def side(name: str, explored: Exploration, classes: NDArray[np.int32]) -> Side:
        semantics = Semantics(explored.program.machine)
        actions = () if observed.is_refinement else semantics.machine.actions
        calls = labels_of(semantics, {action.name: range(len(action.parameters)) for action in actions}, labels)
        return Side(name, explored, semantics, Steps(explored.search), budget, _graph(explored, budget), calls, classes)

    old_classes, new_classes = _classes(old, new, observed, check)
    return side("old", old, old_classes), side("new", new, new_classes)


def _graph(explored: Exploration, budget: Budget) -> Graph:
    """The check of liveness has built a graph already. It serves unless some steps change nothing or are faults."""
    return with_idle_steps(explored.search, explored.liveness.graphs.whole if explored.program.live else None, budget)


def labels_of(semantics: Semantics, compared: Mapping[str, Sequence[int]], known: dict[object, int]) -> Numbers:
    """Number each instance by its action and the arguments at the ``compared`` positions. Other actions are silent.

    ``known`` has the numbers so far, and is shared with the other side.
    """
    labels = np.full(len(semantics.instances), SILENT, np.int64)
    for number, instance in enumerate(semantics.instances):
        if (positions := compared.get(instance.action.name)) is not None:
            arguments = semantics.arguments(instance)
            call = (instance.action.name, *(arguments[position][1] for position in positions))
            labels[number] = known.setdefault(call, len(known) + 1)
    return labels


def chunks(count: int, check: CheckLimits) -> Iterator[Numbers]:
    """Yield the numbers of ``count`` states."""
    for first in range(0, count, CHUNK):
        check(0)
        yield np.arange(first, min(first + CHUNK, count))


def step_keys(positions: Numbers, labels: Numbers | int, classes: NDArray[np.integer] | int) -> Numbers:
    """Return one integer for each step of a chunk, from the position of its source, its label and its target."""
    return (positions << _LABEL_BITS | labels) << _CLASS_BITS | classes


def _classes(old: Exploration, new: Exploration, observed: Observer, check: CheckLimits) -> list[NDArray[np.int32]]:
    """Pack what is observed of each state as the old machine packs it, and number the results."""
    layout, count = old.program.layout, old.search.count
    fields = [layout.fields[cell] for cell in observed.cells]
    words = np.zeros((layout.words, count + new.search.count), np.uint64)
    masks = np.array([sum(f.mask for f in fields if f.word == word) for word in range(layout.words)], np.uint64)
    steps = Steps(old.search)
    for states in chunks(count, check):
        words[:, states[0] : states[-1] + 1] = (steps.packed(states) & masks).T
    is_foreign = np.zeros(words.shape[1], np.bool_)
    steps = Steps(new.search)
    for states in chunks(steps.count, check):
        here, raw = slice(count + states[0], count + states[-1] + 1), steps.raw(states)
        for field, read in zip(fields, observed.readers, strict=True):
            is_foreign[here] |= _pack(read(raw), field, words[field.word, here])
    classes = _numbered(words) + _FIRST_CLASS
    classes[is_foreign] = FOREIGN
    return np.split(classes, [count])


def _numbered(words: NDArray[np.uint64]) -> NDArray[np.int32]:
    """Give equal columns of ``words`` equal numbers, and others different ones.

    Sorting by a hash is several times faster than sorting by all words. After a collision, another hash is tried.
    """
    for seed in itertools.count():
        order, is_next = _sorted_by_hash(words, seed)
        if not any((_changes(word, order) & ~is_next).any() for word in words):
            break
    numbers = np.zeros(len(order), np.int32)
    numbers[order[1:]] = np.cumsum(is_next, dtype=np.int32)
    return numbers


def _sorted_by_hash(words: NDArray[np.uint64], seed: int) -> tuple[Numbers, Mask]:
    """Return the order of the columns, and where their hash changes."""
    hashes = np.full(words.shape[1], seed, np.uint64)
    for word in words:
        hashes ^= word
        hashes *= _MULTIPLIER
        hashes ^= hashes >> np.uint64(32)
    order = np.argsort(hashes)
    return order, _changes(hashes, order)


def _changes(values: NDArray[np.uint64], order: Numbers) -> Mask:
    ordered = values[order]
    return np.asarray(ordered[1:] != ordered[:-1])


def _pack(values: Column, field: Field, word: NDArray[np.uint64]) -> Mask:
    """Write ``values`` into their ``field``, and return where they do not fit."""
    offsets = (values.astype(np.int64, copy=False) - field.start).view(np.uint64)
    word |= offsets << np.uint64(field.shift)
    return offsets >= np.uint64(field.size)
