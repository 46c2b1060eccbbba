"""A box: every combination of the values in some ranges."""

import functools
import math
import random
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final

from model.parameters.points import Point
from model.parameters.tuples import fitted, items_of

type Numbers = tuple[int, ...]
"""One set: a value for each number of a box, in the order of its ``ranges``."""

UNBOUNDED: Final = 2**256
"""The stop of a range that has no end, in a proof for every value. Lowering needs an interval for each expression, and
no constant of a spec can tell this one from infinity."""


def is_finite(bound: int) -> bool:
    """Whether ``bound`` is a real end of a range, and not computed from `UNBOUNDED`. A solver needs only real ones."""
    return abs(bound) < 2**64


@dataclass(frozen=True)
class Box:
    """The sets in which each number has a value of its range, and the other parameters are as ``given``.

    ``ranges`` has a name such as ``quota`` for an integer, and names such as ``size[0]`` for the items of a tuple.
    """

    given: Point
    ranges: Mapping[str, range]
    defaults: Point

    @classmethod
    def of(cls, given: Point, parameters: Mapping[str, range | tuple[range, ...]], defaults: Point) -> Box:
        """The box with a range for each integer parameter, and a tuple of ranges for each tuple."""
        ranges = {}
        for name, values in parameters.items():
            if isinstance(values, range):
                ranges[name] = values
            else:
                ranges |= {f"{name}[{place}]": item for place, item in enumerate(values)}
        return cls(given, ranges, defaults)

    @property
    def count(self) -> int:
        """The number of sets."""
        return math.prod(values.stop - values.start for values in self.ranges.values())

    @property
    def open_numbers(self) -> list[str]:
        """The numbers that have more than one value."""
        return [number for number, values in self.ranges.items() if values.stop - values.start > 1]

    @property
    def is_unbounded(self) -> bool:
        """Whether some number has no greatest value. Only a solver can search such a box."""
        return any(values.stop == UNBOUNDED for values in self.ranges.values())

    @functools.cached_property
    def centre(self) -> Numbers:
        """The set that is nearest to the defaults."""
        wanted = [item for name, value in self.point(self.lowest).items() for item in self._defaults_of(name, value)]
        return tuple(max(values[0], min(item, values[-1])) for item, values in zip(wanted, self._all, strict=True))

    @property
    def lowest(self) -> Numbers:
        """The set with the least value of each number."""
        return tuple(values[0] for values in self._all)

    @property
    def highest(self) -> Numbers:
        """The set with the greatest value of each number."""
        return tuple(values[-1] for values in self._all)

    def point(self, numbers: Sequence[Any]) -> dict[str, Any]:
        """The parameters that have a range, at one set."""
        point: dict[str, Any] = {}
        for number, value in zip(self.ranges, numbers, strict=True):
            name = parameter_of(number)
            point[name] = value if name == number else (*point.get(name, ()), value)
        return point

    def distance(self, numbers: Numbers) -> int:
        """The sum of the differences from the centre."""
        return sum(abs(value - middle) for value, middle in zip(numbers, self.centre, strict=True))

    def fixing(self, number: str) -> Iterator[Box]:
        """Yield a box for each value of ``number``, the nearest to its default first."""
        middle = self.centre[list(self.ranges).index(number)]
        for value in sorted(self.ranges[number], key=lambda value: abs(value - middle)):
            yield replace(self, ranges={**self.ranges, number: range(value, value + 1)})

    def varying(self, parameters: Container[str]) -> Box:
        """The box in which only ``parameters`` have several values. The others are at the centre."""
        fixed = {number: range(value, value + 1) for number, value in zip(self.ranges, self.centre, strict=True)}
        kept = {number: values for number, values in self.ranges.items() if parameter_of(number) in parameters}
        return replace(self, ranges=fixed | kept)

    def nearest_first(self) -> Iterator[Numbers]:
        """Yield every set, in the order of `distance`."""
        pairs = list(zip(self._all, self.centre, strict=True))
        farthest = [max(middle - values[0], values[-1] - middle) for values, middle in pairs]
        farthest_after = [sum(farthest[place + 1 :]) for place in range(len(pairs))]

        def completions(start: Numbers, distance: int) -> Iterator[Numbers]:
            place = len(start)
            if distance == 0:
                yield (*start, *self.centre[place:])
                return
            values, middle = pairs[place]
            for step in range(max(0, distance - farthest_after[place]), min(distance, farthest[place]) + 1):
                for value in (middle - step, middle + step) if step else (middle,):
                    if value in values:
                        yield from completions((*start, value), distance - step)

        for distance in range(sum(farthest) + 1):
            yield from completions((), distance)

    def in_random_order(self) -> Iterator[Numbers]:
        """Yield every set once. The order is always the same: a fixed stride through all of them, as one number."""
        draw, count = random.Random(0).randrange, self.count
        position, stride = draw(count), draw(count)
        while math.gcd(stride, count) != 1:
            stride = draw(count)
        widths = [(values.start, len(values)) for values in self._all]
        for _ in range(count):
            rest = position = (position + stride) % count
            numbers = []
            for least, width in widths:
                rest, digit = divmod(rest, width)
                numbers.append(least + digit)
            yield tuple(numbers)

    @functools.cached_property
    def _all(self) -> list[range]:
        return list(self.ranges.values())

    def _defaults_of(self, name: str, value: int | Numbers) -> Numbers:
        return default_items(self.defaults.get(name), len(items_of(value)))


def parameter_of(number: str) -> str:
    """``size`` for ``size[0]``."""
    return number.partition("[")[0]


def default_items(default: int | Numbers | None, count: int) -> Numbers:
    """The default of each of ``count`` elements. A tuple of another length is repeated or cut."""
    return fitted(default or 0, count)
