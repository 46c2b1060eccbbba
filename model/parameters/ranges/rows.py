"""One row for each set of a `Census`, or for a uniform sample of them."""

import functools
import random
import warnings
from collections.abc import Callable, Hashable, Mapping, Sequence, Set
from typing import Any, Final, NamedTuple

from gangproof.runtime.deadline import Deadline
from gangproof.runtime.errors import UsageError
from model.language import Machine
from model.language.printing.describe import describe
from model.parameters.points import Build, Point, built
from model.parameters.ranges.box import Box
from model.parameters.ranges.census import Census
from model.parameters.ranges.chart import Chart
from model.parameters.ranges.question import Question

MAX_ROWS: Final = 100_000
"""Enough for any plot, and they take a few seconds."""


class BuiltSet(NamedTuple):
    """The ``machine`` that ``build`` gave for these ``values`` when the result was computed."""

    build: Build
    values: Point
    machine: Machine


def rows_of[FactT: Hashable](
    census: Census[FactT, Any],
    columns: Callable[[Set[FactT]], dict[str, object]],
    checked: Sequence[BuiltSet],
    time_limit: float | None,
) -> list[dict[str, object]]:
    """The parameters of each accepted set, and the ``columns`` for its facts. It warns if that is not every set."""
    for build, values, machine in checked:  # a cell may have been edited, and the rows would be of another spec
        if (again := built(build, values)) is None or describe(again) != describe(machine):
            raise UsageError("the spec has changed since this result was computed; compute it again, then call rows()")
    if slip := next((text for _, _, machine in checked for text in machine.warnings), None):
        warnings.warn(f"these rows are for the spec as it is written, which has a likely mistake: {slip}", stacklevel=3)
    census.budget.deadline = Deadline(time_limit)
    sample = _Sample(census.survey.accepted)
    if ended_by := census.take(sample):
        warnings.warn(f"these rows are neither all configurations nor a uniform sample: {ended_by}", stacklevel=3)
    elif sample.seen > MAX_ROWS:
        warnings.warn(f"these {MAX_ROWS:,} rows are a uniform sample of {sample.seen:,} configurations", stacklevel=3)
    columns_once = functools.cache(columns)
    in_order = sorted(sample.kept, key=lambda row: [_as_tuple(value) for value in row[0].values()])
    return [{**point, **columns_once(facts)} for point, facts in in_order]


class _Sample[FactT: Hashable]:
    """A reservoir: at any time, it has ``kept`` a uniform sample of the accepted sets that it has ``seen``."""

    def __init__(self, accepted: FactT) -> None:
        self._accepted: Final = accepted
        self._random: Final = random.Random(0)
        self.kept: list[tuple[Point, frozenset[FactT]]] = []
        self.seen = 0

    def begin(self, question: Question, box: Box, lengths: Mapping[str, int] | None) -> None:
        pass

    def add_rejected(self, count: int) -> None:
        pass

    def add_set(self, point: Point, facts: Set[FactT]) -> None:
        if self._accepted not in facts:
            return
        self.seen += 1
        if self.seen <= MAX_ROWS:
            self.kept.append((point, frozenset(facts)))
        elif (place := self._random.randrange(self.seen)) < MAX_ROWS:
            self.kept[place] = point, frozenset(facts)

    def add_chart(self, chart: Chart[FactT]) -> None:
        if places := self._make_room(chart.count(self._accepted)):
            members = chart.members(chart.facts[self._accepted], places)
            self.kept += zip(map(chart.box.point, members), chart.facts_of(members), strict=True)

    def _make_room(self, count: int) -> list[int]:
        """Choose among ``count`` further sets, drop as many earlier ones as that displaces, and return their places."""
        earlier = self.seen
        self.seen += count
        if self.seen <= MAX_ROWS:
            return list(range(count))
        # Floyd's algorithm. Unlike `random.sample`, it takes more than 2**63 candidates.
        chosen: set[int] = set()
        for last in range(self.seen - MAX_ROWS, self.seen):
            drawn = self._random.randint(0, last)
            chosen.add(last if drawn in chosen else drawn)
        places = sorted(place - earlier for place in chosen if place >= earlier)
        self.kept = self._random.sample(self.kept, MAX_ROWS - len(places))
        return places


def _as_tuple(value: object) -> tuple[object, ...]:
    return value if isinstance(value, tuple) else (value,)
