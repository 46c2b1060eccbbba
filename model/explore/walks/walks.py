"""Batches of random walks. In each round, every walk takes one enabled step, chosen uniformly.

All enabled steps of a visited state are checked, not only the one taken. Each batch has its own random generator, so
results do not depend on the number of threads.
"""

import time
from dataclasses import dataclass, field
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import Native
from model.explore.coverage.distinct import distinct
from model.explore.coverage.values import Values
from model.explore.packing import PackedProgram
from model.explore.walks.stepper import Packed, Stepper

WALKS: Final = 512
_CHOICES: Final = 1 << 24  # the most choices that a batch stores for its traces
_VISITED: Final = 1 << 17
_NONE: Final = np.int32(-1)


def batch_size(steps: int) -> int:
    """Walks in a batch, for walks of at most ``steps`` steps."""
    return max(1, min(WALKS, _CHOICES // (steps + 1)))


@dataclass(frozen=True, slots=True)
class Sighting:
    """The first occurrence of an event in a batch.

    ``instances`` lead there from ``start``, and ``last`` is the event's step, if any. ``walk`` counts from 1 over all
    batches.
    """

    event: int
    walk: int
    start: tuple[int, ...]
    instances: tuple[int, ...]
    last: int | None

    @property
    def length(self) -> int:
        """The length of its trace."""
        return len(self.instances) + (self.last is not None)


@dataclass(slots=True)
class BatchResult:
    """The results of one batch. ``steps`` counts by action, and ``dead_ends`` counts walks that had no enabled step.

    ``starts`` are packed. ``choices`` has, for each round, the instance that each walk took, or -1.
    """

    starts: Packed
    steps: NDArray[np.int64]
    choices: list[NDArray[np.int32]] = field(default_factory=list)
    longest: int = 0
    dead_ends: int = 0
    states: list[Packed] = field(default_factory=list)
    values: NDArray[np.uint64] = field(default_factory=lambda: np.zeros(0, np.uint64))
    sightings: list[Sighting] = field(default_factory=list)
    in_time: bool = True

    @property
    def walks(self) -> int:
        return len(self.starts)


class Walker:
    """Runs walks of at most ``steps`` steps from the packed ``initial`` states."""

    def __init__(
        self, program: PackedProgram, native: Native, initial: Packed, steps: int, seed: int, deadline: float | None
    ) -> None:
        self._program: Final = program
        self._native: Final = native
        self._initial: Final = initial
        self._steps: Final = steps
        self._seed: Final = seed
        self._deadline: Final = deadline
        self._stopped = False
        self.values: Final = Values(program.machine, program.layout)
        numbers = [i.number for i in program.instances]
        self._action: Final = np.zeros(max(numbers, default=0) + 1, np.int64)
        for i in program.instances:
            self._action[i.number] = i.action

    def stop(self) -> None:
        """Cancel the batches that other threads are running."""
        self._stopped = True

    def batch(self, number: int, walks: int) -> BatchResult:
        """Run batch ``number``, counted from 0, with ``walks`` walks."""
        random = np.random.default_rng([self._seed, number])
        stepper = Stepper(self._program, self._native)
        starts = self._initial[random.integers(len(self._initial), size=walks)]
        result = BatchResult(starts, np.zeros(self._program.actions, np.int64), values=self.values.blank())
        seen: dict[int, tuple[int, int, int | None]] = {}
        active, states = np.arange(walks), starts
        visited, waiting = [states], len(states)
        for step in range(self._steps + 1):
            found = stepper.successors(states)
            for noted in stepper.noted():
                seen[noted.event] = (step, int(active[noted.row]), noted.instance)
            counts = found.counts
            alive = counts > 0
            result.dead_ends += int(np.count_nonzero(~alive))
            if step == self._steps or not alive.any():
                break
            if self._stopped or (self._deadline is not None and time.perf_counter() > self._deadline):
                result.in_time = False
                break
            firsts = np.cumsum(counts) - counts
            taken = firsts[alive] + random.integers(counts[alive])
            active = active[alive]
            instances, states = found.pick(taken)
            made = np.full(walks, _NONE)
            made[active] = instances
            result.choices.append(made)
            result.steps += np.bincount(self._action[instances], minlength=len(result.steps))
            result.longest = step + 1
            visited.append(states)
            waiting += len(states)
            if waiting > _VISITED:
                self._gather(visited, result)
                visited, waiting = [], 0
        self._gather(visited, result)
        first = number * batch_size(self._steps) + 1
        for event, (step, walk, instance) in sorted(seen.items()):
            start = self._program.layout.unpack(starts[walk].tolist())
            made_by = tuple(int(made[walk]) for made in result.choices[:step])
            result.sightings.append(Sighting(event, first + walk, start, made_by, instance))
        return result

    def _gather(self, visited: list[Packed], result: BatchResult) -> None:
        if visited:
            states = distinct(np.concatenate(visited))
            self.values.look_into(states, result.values)
            result.states.append(states)
