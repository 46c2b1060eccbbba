"""Puts the explored graphs of an old and a new spec into common terms, so that a diff can compare them by integers.

Each search has numbered its own states, and its own *instances*: actions with their arguments. A `Side` adds two arrays
whose numbers mean the same for both specs:

    labels    for each instance   equal for the same call, such as submit(job1)
    classes   for each state      equal for states that look the same in the cells that `observing` compares

    old state 7  = {used: 1}               class 5
    new state 12 = {used: 1, retries: 0}   class 5, since the old spec has no `retries`
    new state 13 = {used: 1, retries: 1}   class 5

To find the classes, we pack the compared cells of every state of both specs into 64-bit words, as the old spec packs
its states. Then we sort those, and number the distinct ones. There may be millions of states, so NumPy does all that.
"""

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
from model.explore.search.budget import Budget
from model.explore.traces.steps import Numbers, Steps
from model.results.node import Node
from model.semantics import Semantics, State

CHUNK: Final = 1 << 14
"""The states whose steps are handled at once. Their arrays fit in the processor's cache."""
SILENT: Final = 0
"""The label of a step that the other spec need not take."""
FOREIGN: Final = 0
"""The class of the new states with a value that the old spec cannot hold."""
FAILED: Final = 1
"""The class of the extra state to which `failing_states` leads a failing step."""
_FIRST_CLASS: Final = 2
_BYTES_TO_NUMBER: Final = 32
"""For each state, beside its words: a hash, its place in the sorted order, a sorted copy and its class."""
_LABEL_BITS: Final = 22
_CLASS_BITS: Final = 27
"""With the 14 bits of a position in a CHUNK, these fill the 63 bits of a signed integer; see `step_keys`."""
_WORD_BYTES: Final = 8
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
    """Either "old" or "new"."""
    explored: Exploration
    semantics: Semantics
    steps: Steps
    """Reads the states of the search, and has their ``count``."""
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
    state_count = old.search.count + new.search.count
    if state_count >= 1 << _CLASS_BITS:
        raise OutOfBudget("there are too many states")
    budget = new.budget.part()  # what both searches have left
    bytes_per_state = _WORD_BYTES * old.program.layout.words + _BYTES_TO_NUMBER
    budget.part().take(state_count * bytes_per_state)  # raises if that much is not left
    numbering = CallNumbering()

    def side(name: str, explored: Exploration, classes: NDArray[np.int32]) -> Side:
        semantics = Semantics(explored.program.machine)
        actions = () if observed.is_refinement else semantics.machine.actions
        compared = {action.name: range(len(action.parameters)) for action in actions}
        return Side(
            name=name,
            explored=explored,
            semantics=semantics,
            steps=Steps(explored.search),
            budget=budget,
            graph=_graph(explored, budget),
            labels=numbering.labels_of(semantics, compared),
            classes=classes,
        )

    old_classes, new_classes = _classes(old, new, observed, check)
    return side("old", old, old_classes), side("new", new, new_classes)


def _graph(explored: Exploration, budget: Budget) -> Graph:
    """The check of liveness has built a graph already. It serves unless some steps change nothing or are faults."""
    return with_idle_steps(explored.search, explored.liveness.graphs.whole if explored.program.live else None, budget)


class CallNumbering:
    """Gives equal calls equal labels. Both sides must use the same numbering."""

    def __init__(self) -> None:
        self._labels: dict[tuple[str, ...], int] = {}

    def labels_of(self, semantics: Semantics, compared: Mapping[str, Sequence[int]]) -> Numbers:
        """Label each instance by its action and the arguments at the ``compared`` positions.

        An action that is not in ``compared`` is silent.
        """
        labels = np.full(len(semantics.instances), SILENT, np.int64)
        for number, instance in enumerate(semantics.instances):
            positions = compared.get(instance.action.name)
            if positions is not None:
                values = [value for _, value in semantics.arguments(instance)]
                call = (instance.action.name, *(values[position] for position in positions))
                labels[number] = self._labels.setdefault(call, SILENT + 1 + len(self._labels))
        return labels


def chunks(count: int, check: CheckLimits) -> Iterator[Numbers]:
    """Yield the numbers of ``count`` states, a CHUNK at a time. The time limit is checked before each."""
    for first in range(0, count, CHUNK):
        check(0)
        yield np.arange(first, min(first + CHUNK, count))


def step_keys(positions: Numbers, labels: Numbers | int, classes: NDArray[np.integer] | int) -> Numbers:
    """Return one integer for each step of a chunk, from the position of its source, its label and its target."""
    source_and_label = (positions << _LABEL_BITS) | labels
    return (source_and_label << _CLASS_BITS) | classes


def _classes(old: Exploration, new: Exploration, observed: Observer, check: CheckLimits) -> list[NDArray[np.int32]]:
    """Return the classes of the old states, and those of the new states."""
    layout = old.program.layout
    fields = [layout.fields[cell] for cell in observed.cells]  # the bits of each compared cell
    old_count = old.search.count
    # A column for each state: first the old ones, and then the new ones.
    words = np.zeros((layout.words, old_count + new.search.count), np.uint64)

    # The old states are packed already. Only the cells that are not compared must be cleared.
    masks = np.zeros(layout.words, np.uint64)
    for field in fields:
        masks[field.word] |= np.uint64(field.mask)
    old_steps = Steps(old.search)
    for states in chunks(old_count, check):
        words[:, states[0] : states[-1] + 1] = (old_steps.packed(states) & masks).T

    is_foreign = np.zeros(words.shape[1], np.bool_)
    new_steps = Steps(new.search)
    for states in chunks(new_steps.count, check):
        columns = slice(old_count + states[0], old_count + states[-1] + 1)
        raw = new_steps.raw(states)
        for field, read in zip(fields, observed.readers, strict=True):
            offsets = (read(raw).astype(np.int64, copy=False) - field.start).view(np.uint64)  # a negative one is huge
            words[field.word, columns] |= offsets << np.uint64(field.shift)
            is_foreign[columns] |= offsets >= np.uint64(field.size)

    classes = _numbered(words) + _FIRST_CLASS
    classes[is_foreign] = FOREIGN
    return np.split(classes, [old_count])


def _numbered(words: NDArray[np.uint64]) -> NDArray[np.int32]:
    """Give equal columns of ``words`` equal numbers, and others different ones.

    Sorting by a hash is several times faster than sorting by all words. After a collision, another hash is tried.
    """
    for seed in itertools.count():
        order, has_new_hash = _sorted_by_hash(words, seed)
        has_collision = any((_changes(word, order) & ~has_new_hash).any() for word in words)
        if not has_collision:
            break
    numbers = np.zeros(len(order), np.int32)
    numbers[order[1:]] = np.cumsum(has_new_hash, dtype=np.int32)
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
    """Return for each value in this order, apart from the first, whether it differs from the one before."""
    ordered = values[order]
    return np.asarray(ordered[1:] != ordered[:-1])
