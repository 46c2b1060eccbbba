"""The ranges as the user gives them, and the box that they stand for once the lengths of the tuples are known."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace

from model.parameters.points import Build, Point
from model.parameters.ranges.between import Between, Range
from model.parameters.ranges.box import Box, default_items
from model.parameters.tuples import items_of


@dataclass(frozen=True)
class Question:
    """The spec ``build`` with ``ranges``, and with the ``given`` values. The parameters ``tuples`` accept a tuple."""

    build: Build
    given: Point
    ranges: Mapping[str, Range]
    defaults: Point
    tuples: Collection[str]
    assumption: str = ""
    """If there is one, ``build`` also rejects the sets for which it is false, and ``unassumed`` does not."""
    unassumed: Build | None = None

    @property
    def without_assumption(self) -> Question:
        """The question from which to learn the lengths of the tables. An assumption could exclude every trial."""
        return self if self.unassumed is None else replace(self, build=self.unassumed, assumption="", unassumed=None)

    @property
    def tables(self) -> list[str]:
        """The parameters with one range for all their elements, such as ``size=1..3``."""
        return [name for name, asked in self.ranges.items() if isinstance(asked, Between) and name in self.tuples]

    @property
    def possible_sizes(self) -> dict[str, Between]:
        """The parameters that the lengths of the tables may follow. Each is one number, with several values."""
        if not self.tables:
            return {}
        ranges = {name: asked for name, asked in self.ranges.items() if isinstance(asked, Between)}
        return {name: asked for name, asked in ranges.items() if name not in self.tuples and asked.low < asked.high}

    @property
    def defaults_outside(self) -> dict[str, int | tuple[int, ...]]:
        """The defaults that have a number outside its range."""
        outside = {}
        for name, asked in self.ranges.items():
            default = self.defaults.get(name)
            if type(default) not in (int, tuple):
                continue
            items = items_of(self.defaults[name])
            ranges = asked if isinstance(asked, tuple) else (asked,) * len(items)
            pairs = zip(default_items(default, len(ranges)), ranges, strict=True)
            if any(item not in between.values for item, between in pairs):
                outside[name] = self.defaults[name]
        return outside

    def at(self, point: Point) -> Question:
        """The question in which each of the `possible_sizes` in ``point`` has only its value there."""
        fixed = {name: Between(point[name], point[name]) for name in self.possible_sizes if name in point}
        return replace(self, ranges={**self.ranges, **fixed})

    def fixing(self, size: str) -> Iterator[Question]:
        """Yield a question for each value of ``size``, the nearest to its default first."""
        (default,) = default_items(self.defaults.get(size), 1)
        for value in sorted(self.possible_sizes[size].values, key=lambda value: abs(value - default)):
            yield self.at({size: value})

    def distance(self, point: Point) -> int:
        """The sum of the differences between a set and the defaults."""
        distance = 0
        for name, value in point.items():
            items = items_of(value)
            defaults = default_items(self.defaults.get(name), len(items))
            distance += sum(abs(item - default) for item, default in zip(items, defaults, strict=True))
        return distance

    def box(self, lengths: Mapping[str, int]) -> Box:
        """The box in which the tables have these ``lengths``. A table without one is a single number."""
        values: dict[str, range | tuple[range, ...]] = {}
        for name, asked in self.ranges.items():
            if isinstance(asked, tuple):
                values[name] = tuple(item.values for item in asked)
            else:
                values[name] = (asked.values,) * lengths[name] if name in lengths else asked.values
        return Box.of(self.given, values, self.defaults)
