"""The ranges as the user gives them, and the box that they stand for. A table gets a number for each element."""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from model.deadline import Deadline
from model.language import Machine
from model.parameters.points import Build, Point, built
from model.parameters.tuples import items_of
from model.ranges.between import Between, Range
from model.ranges.box import Box, default_items
from model.ranges.lengths import length_of
from model.ranges.program import NeedsValues

_MAX_LENGTHS: Final = 256
"""The combinations of lengths to try. Nearly always the spec refuses the wrong ones at once."""


@dataclass(frozen=True)
class Question:
    """The spec ``build`` with ``ranges``, and with the ``given`` values. The parameters ``tuples`` accept a tuple."""

    build: Build
    given: Point
    ranges: Mapping[str, Range]
    defaults: Point
    tuples: Collection[str]

    @property
    def tables(self) -> list[str]:
        """The parameters with one range for all their elements."""
        return [name for name, asked in self.ranges.items() if isinstance(asked, Between) and name in self.tuples]

    @property
    def possible_sizes(self) -> dict[str, Between]:
        """The parameters that the lengths of the tables may follow. Each is one number, with several values."""
        if not self.tables:
            return {}
        ranges = {name: asked for name, asked in self.ranges.items() if isinstance(asked, Between)}
        return {name: asked for name, asked in ranges.items() if name not in self.tuples and asked.low < asked.high}

    def fixing(self, size: str) -> Iterator[Question]:
        """Yield a question for each value of ``size``, the nearest to its default first."""
        (default,) = default_items(self.defaults.get(size), 1)
        for value in sorted(self.possible_sizes[size].values, key=lambda value: abs(value - default)):
            yield replace(self, ranges={**self.ranges, size: Between(value, value)})

    def box(self, deadline: Deadline) -> Box:
        """The box, with the lengths that the spec accepts. Raises NeedsValues if those may depend on a range."""
        if not self.tables:
            return self._with_lengths({})
        accepted = next(self._accepted(deadline), None)
        if accepted is None:
            if self.possible_sizes:
                raise NeedsValues(self.possible_sizes, "the spec rejects every set that was tried")
            return self._with_lengths(self._default_lengths)
        point, machine = accepted
        lengths = {}
        for name in self.tables:
            deadline.check()
            items = items_of(point[name])
            if len(items) > 1:
                lengths[name] = len(items)
            elif length := length_of(self.build, {**point, name: items[0]}, machine, name):
                lengths[name] = length
        return self._with_lengths(lengths)

    def _accepted(self, deadline: Deadline) -> Iterator[tuple[Point, Machine]]:
        """Yield points that the spec accepts, with their machines. The tables need not be within their ranges."""
        choices = [self._likely_lengths(length) for length in self._default_lengths.values()]
        combinations = itertools.islice(itertools.product(*choices), _MAX_LENGTHS)
        likely = [dict(zip(self._default_lengths, counts, strict=True)) for counts in combinations]
        for lengths in (*likely, {}):  # without a length, one number stands for all elements
            box = self._with_lengths(lengths)
            inside = [box.point(numbers) for numbers in dict.fromkeys([box.centre, box.lowest, box.highest])]
            usual = {name: default_items(self.defaults[name], length) for name, length in lengths.items()}
            usual |= {name: self.defaults[name] for name in self.tables if type(self.defaults.get(name)) is int}
            for values in (*inside, inside[0] | usual):
                deadline.check()
                if machine := built(self.build, point := {**self.given, **values}):
                    yield point, machine

    @property
    def _default_lengths(self) -> dict[str, int]:
        defaults = {name: self.defaults.get(name) for name in self.tables}
        return {name: len(default) for name, default in defaults.items() if isinstance(default, tuple) and default}

    def _likely_lengths(self, usual: int) -> list[int]:
        """``usual``, and the present value of each size that has it as its default."""
        box = self._with_lengths({})
        others = {**self.given, **box.point(box.centre)}
        counts = []
        for name, value in others.items():
            if name not in self.tables and _count(self.defaults.get(name)) == usual:
                counts.append(_count(value))
        return [count for count in dict.fromkeys([usual, *counts]) if 0 < count <= _MAX_LENGTHS]

    def _with_lengths(self, lengths: Mapping[str, int]) -> Box:
        values: dict[str, range | tuple[range, ...]] = {}
        for name, asked in self.ranges.items():
            if isinstance(asked, tuple):
                values[name] = tuple(item.values for item in asked)
            else:
                values[name] = (asked.values,) * lengths[name] if name in lengths else asked.values
        return Box.of(self.given, values, self.defaults)


def _count(value: object) -> int:
    """The size that a parameter may stand for."""
    if isinstance(value, tuple):
        return len(value)
    return value if type(value) is int else 0
