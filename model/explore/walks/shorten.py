"""Shrinks the run by which a random walk reached an event. The result need not be shortest.

The run is cut at the event's first occurrence, and shortcuts between its states remove loops. Then blocks of steps are
deleted, largest first, and the steps that stay enabled are replayed. Last, shortcuts through neighbouring states are
tried for as long as they help.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np

from model.explore.codegen.native import Native
from model.explore.packing import PackedProgram
from model.explore.walks.stepper import Stepper

_MAX_EXPANSIONS: Final = 50_000
_SUCCESSORS_PER_EXPANSION: Final = 20
"""A state with many successors takes as long as several others, and counts as such."""

Words = tuple[int, ...]


@dataclass(frozen=True, slots=True)
class PackedRun:
    """A run's instances and packed states. ``last`` is the instance of the event, if it occurs in a step."""

    instances: tuple[int, ...]
    states: tuple[Words, ...]
    last: int | None


@dataclass(frozen=True, slots=True)
class _Expansion:
    events: dict[int, int | None]
    successors: dict[int, Words]


class Shortener:
    """Shrinks runs of one machine, expanding at most `_MAX_EXPANSIONS` states for each."""

    def __init__(self, program: PackedProgram, native: Native) -> None:
        self._pack: Final = program.layout.pack
        self._stepper: Final = Stepper(program, native)
        self._known: dict[Words, _Expansion] = {}
        self._left = 0

    def shorten(self, event: int, start: Sequence[int], instances: Sequence[int]) -> PackedRun:
        """Shrink the run of ``instances`` from the raw state ``start`` to ``event``."""
        self._left = _MAX_EXPANSIONS
        first = self._pack(start)
        best = self._replay(event, first, instances)
        assert best is not None, "a walk is a run"
        best = self._shortcuts(best)
        size = max(1, len(best.instances) // 2)
        while self._left > 0:
            shorter = self._without(event, best, size)
            if shorter is not None:
                best = self._shortcuts(shorter)
                size = min(size, max(1, len(best.instances) // 2))
            elif size > 1:
                size //= 2
            else:
                beside = self._shortcuts(best, beside=True)
                if len(beside.instances) == len(best.instances):
                    break
                best, size = beside, max(1, len(beside.instances) // 2)
        return best

    def _without(self, event: int, run: PackedRun, size: int) -> PackedRun | None:
        """``run`` without a block of ``size`` steps, if it still reaches ``event``."""
        for at in range(0, len(run.instances), size):
            if self._left <= 0:
                return None
            shorter = self._replay(event, run.states[0], run.instances[:at] + run.instances[at + size :])
            if shorter is not None and len(shorter.instances) < len(run.instances):
                return shorter
        return None

    def _replay(self, event: int, state: Words, instances: Sequence[int]) -> PackedRun | None:
        """Replay ``instances``, skipping disabled ones, until ``event``. None if it is not reached."""
        taken: list[int] = []
        states = [state]
        for instance in (*instances, None):
            expansion = self._expand(state)
            if event in expansion.events:
                return PackedRun(tuple(taken), tuple(states), expansion.events[event])
            if instance in expansion.successors:
                state = expansion.successors[instance]
                taken.append(instance)
                states.append(state)
        return None

    def _shortcuts(self, run: PackedRun, *, beside: bool = False) -> PackedRun:
        """A shortest path through the states of ``run``, and with ``beside`` also through their successors."""
        inside = set(run.states)
        if beside:
            inside.update(target for state in run.states for target in self._expand(state).successors.values())
            if len(inside) > self._left:
                return run
        goal = run.states[-1]
        came: dict[Words, tuple[Words, int]] = {}
        level = [run.states[0]]
        reached = {run.states[0]}
        while level and goal not in reached:
            further: list[Words] = []
            for state in level:
                for instance, target in sorted(self._expand(state).successors.items()):
                    if target in inside and target not in reached:
                        reached.add(target)
                        came[target] = (state, instance)
                        further.append(target)
            level = further
        instances: list[int] = []
        states = [goal]
        while states[-1] in came:
            before, instance = came[states[-1]]
            instances.append(instance)
            states.append(before)
        return PackedRun(tuple(instances[::-1]), tuple(states[::-1]), run.last)

    def _expand(self, state: Words) -> _Expansion:
        """The successors of a packed state, and the events in it or in its steps."""
        found = self._known.get(state)
        if found is None:
            self._stepper.forget()
            steps = self._stepper.successors(np.array([state], np.uint64))
            events = {noted.event: noted.instance for noted in self._stepper.noted()}
            instances, states = steps.pick(np.arange(int(steps.counts[0])))
            targets = [tuple(words) for words in states.tolist()]
            self._left -= max(1, len(targets) // _SUCCESSORS_PER_EXPANSION)
            found = _Expansion(events, dict(zip(instances.tolist(), targets, strict=True)))
            self._known[state] = found
        return found
