"""Finds all states or steps in which an event occurs at its least depth.

The search logs only the first occurrence. The others are found by evaluating the event's condition over that level.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.search.events import Occurrence
from model.explore.search.search import Search
from model.explore.traces.changes import Changes
from model.explore.traces.steps import Numbers, Steps
from model.lowering.lower import Event, EventKind, LoweredInstance
from model.results.node import Node

_STEP_KINDS = (EventKind.STEP, EventKind.RANGE, EventKind.WRITE)
_FAULTS = (EventKind.RANGE, EventKind.WRITE)
_MAX_INSTANCES = 512  # the most whose conditions are compiled
_WORD = 64
_PART = 1 << 16


@dataclass(frozen=True, slots=True)
class LastSteps:
    """Steps in which an event occurs: source, instance, and marks of the changed cells."""

    sources: Numbers
    instances: Numbers
    marks: NDArray[np.uint64]


@dataclass(frozen=True, slots=True)
class Endings:
    """The sorted ``states`` at one ``depth`` where traces end, or where their last ``steps`` start.

    A faulty step has no successor, so it changes nothing.
    """

    depth: int
    states: Numbers
    steps: LastSteps | None = None


class NoEndings(Exception):
    """The endings are unavailable or too costly to find."""


class Finder:
    """Finds the `Endings` of events in a finished search."""

    def __init__(self, search: Search, steps: Steps, changes: Changes) -> None:
        self._search: Final = search
        self._steps: Final = steps
        self._changes: Final = changes

    def endings(self, event: Event, first: Occurrence) -> Endings:
        """All occurrences of ``event`` at the depth of ``first``. May raise NoEndings."""
        depth = self._search.levels.depth_of(first.state)
        level = self._steps.at_depth(depth)
        if event.kind in _STEP_KINDS:
            return self._last_steps(event, depth, level)
        if event.kind is EventKind.DEADLOCK:
            level = self._without_steps(level)
        bits = np.concatenate(list(self._bits(level, [self._condition(event)])))
        return Endings(depth, level[bits != 0])

    def _condition(self, event: Event) -> Node:
        """The condition of a state event. That of a deadlock applies only to states without successors."""
        program = self._search.program
        graph = program.graph
        if event.kind is not EventKind.DEADLOCK:
            return dict(program.state_events)[program.events.index(event)]
        fault = {i.number: graph.either([i.write_fault, i.range_fault]) for i in program.instances}
        candidates = [i for i in program.instances if fault[i.number] is not graph.false]
        if len(candidates) > _MAX_INSTANCES:
            raise NoEndings("too many action instances can end the trace")
        return graph.no(
            graph.either([program.terminal, *(graph.both([*i.conjuncts, fault[i.number]]) for i in candidates)])
        )

    def _without_steps(self, level: Numbers) -> Numbers:
        candidates = [np.unique(batch.sources) for batch in self._steps.batches(level)]
        return np.setdiff1d(level, np.concatenate(candidates), assume_unique=True)

    def _bits(self, numbers: Numbers, conditions: Sequence[Node]) -> Iterator[NDArray[np.uint64]]:
        """Evaluate up to 64 conditions as bits for the states ``numbers``, in chunks."""
        predicates = self._search.native.predicates_of(conditions)
        for first in range(0, len(numbers), _PART):
            states = self._steps.packed(numbers[first : first + _PART])
            bits = np.empty(len(states), np.uint64)
            predicates(states.ctypes.data, len(states), bits.ctypes.data)
            yield bits

    def _last_steps(self, event: Event, depth: int, level: Numbers) -> Endings:
        candidates = [
            (i.number, c) for i in self._search.program.instances if (c := self._occurs(event, i)) is not None
        ]
        if len(candidates) > _MAX_INSTANCES:
            raise NoEndings("too many action instances can end the trace")
        rows: list[Numbers] = []
        instances: list[Numbers] = []
        for start in range(0, len(candidates), _WORD):
            some = candidates[start : start + _WORD]
            bits = np.concatenate(list(self._bits(level, [c for _, c in some])))
            for k, (number, _) in enumerate(some):
                hits = np.flatnonzero(bits >> np.uint64(k) & np.uint64(1))
                rows.append(hits)
                instances.append(np.full(len(hits), number, np.int64))
        sources, acting = level[np.concatenate(rows)], np.concatenate(instances)
        states = np.unique(sources)
        if event.kind in _FAULTS:
            marks = np.zeros((len(sources), self._search.program.layout.words), np.uint64)
            return Endings(depth, states, LastSteps(sources, acting, marks))
        return Endings(depth, states, self._with_targets(states, sources, acting))

    def _with_targets(self, states: Numbers, sources: Numbers, acting: Numbers) -> LastSteps:
        """The steps given by ``sources`` and the instances ``acting``, with the cells that they change."""
        most = int(acting.max()) + 1
        wanted = np.sort(sources * most + acting)
        found: list[LastSteps] = []
        for batch in self._steps.batches(states):
            low = batch.only(batch.instances < most)
            here = low.only(np.isin(low.sources * most + low.instances, wanted))
            if (here.targets >= self._steps.offsets[-1]).any():
                raise NoEndings("a state after the last step was dropped when the budget ran out")
            before, after = self._steps.packed(here.sources), self._steps.packed(here.targets)
            found.append(LastSteps(here.sources, here.instances, self._changes.marks(before, after)))
        return LastSteps(
            np.concatenate([f.sources for f in found]),
            np.concatenate([f.instances for f in found]),
            np.concatenate([f.marks for f in found]),
        )

    def _occurs(self, event: Event, instance: LoweredInstance) -> Node | None:
        """The condition under which ``event`` occurs in a step of ``instance``; None if it never does."""
        program = self._search.program
        graph = program.graph
        match event.kind:
            case EventKind.WRITE:
                what = [instance.write_fault]
            case EventKind.RANGE:
                what = [graph.no(instance.write_fault), instance.range_fault]
            case _:
                number = program.events.index(event)
                conditions = [node for event_number, node in instance.events if event_number == number]
                if not conditions:
                    return None
                what = [graph.no(instance.write_fault), graph.no(instance.range_fault), *conditions]
        node = graph.both([*instance.conjuncts, *what])
        return None if node is graph.false else node
