"""Chooses, among the shortest stems of a lasso, one that changes few cells, using `model.explore.traces.simplest`.

A stem has two phases: any states until the claim starts, then states without the goal. States of the second phase get
their own numbers, so shortest stems are ordinary paths through levels.
"""

from collections.abc import Iterator
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.liveness.region import Region
from model.explore.search.levels import StoredState
from model.explore.search.search import Search
from model.explore.traces.endings import Endings
from model.explore.traces.recover import Recovery
from model.explore.traces.simplest import FAR, SimpleRun
from model.explore.traces.steps import Batch, Numbers, Steps

Path = list[tuple[StoredState, int | None]]


class _Level:
    """The remaining cost from each of the sorted states ``numbers``."""

    def __init__(self, numbers: Numbers) -> None:
        self._numbers: Final = numbers
        self.left = np.full(len(numbers), FAR, np.int32)

    def rows(self, numbers: Numbers) -> Numbers:
        """The rows of ``left`` of these states; -1 for those of other levels."""
        rows = np.minimum(np.searchsorted(self._numbers, numbers), len(self._numbers) - 1)
        return np.where(self._numbers[rows] == numbers, rows, -1) if len(self._numbers) else np.full_like(rows, -1)


class _Staged(Steps):
    """The steps of both phases: state n has number n before the claim starts, and n + ``count`` after."""

    def __init__(self, search: Search, region: Region, last_start: int) -> None:
        super().__init__(search)
        self._region: Final = region
        self._last_start: Final = last_start

    def at_depth(self, depth: int) -> Numbers:
        """The states that a shortest stem can be in after ``depth`` steps."""
        later = self._region.levels[depth] + self.count
        return np.concatenate([super().at_depth(depth), later]) if depth < self._last_start else later

    def found(self, number: int) -> StoredState:
        return super().found(number % self.count)

    def packed(self, numbers: Numbers) -> NDArray[np.uint64]:
        return super().packed(numbers % self.count)

    def batches(self, numbers: Numbers) -> Iterator[Batch]:
        """The steps from the states ``numbers``. A step to a start leads into both phases."""
        before = int(np.searchsorted(numbers, self.count))
        for batch in super().batches(numbers[:before]):
            enters = self._region.starts[batch.targets] != 0
            some = batch.only(enters)
            yield batch
            yield Batch(some.states, some.rows, some.targets + self.count, some.instances)
        for batch in super().batches(numbers[before:] - self.count):
            yield Batch(batch.states + self.count, batch.rows, batch.targets + self.count, batch.instances)


def simple_way(
    search: Search, recovery: Recovery, region: Region, ends: Numbers, *, at_start: bool
) -> tuple[Path, str | None]:
    """A shortest path through ``region`` to one of ``ends``, and a note if it may not change the fewest cells.

    ``at_start`` means that the claim starts only in initial states.
    """
    depth = len(region.levels) - 1
    states = sum(map(len, region.levels[:-1])) + (
        0 if at_start else sum(search.levels.starts[min(depth, search.levels.depth)])
    )
    found: SimpleRun | str | None = recovery.refusal(states, depth)
    if found is None:
        last = 0 if at_start else max(d for d in range(min(depth, search.levels.depth) + 1) if region.starts_at(d))
        steps = _Staged(search, region, last)
        levels = [_Level(steps.at_depth(d)) for d in range(depth + 1)]
        found = recovery.simple_way(steps, levels, Endings(depth, ends + steps.count))
    if isinstance(found, str):
        start, way = region.way_to(int(ends[0]))
        plain = Steps(search)
        path = recovery.path(plain.found(start)) + [(plain.found(s), instance) for s, instance in way]
        return path, f"the trace is shortest, but was not simplified: {found}"
    return found.path, found.note
