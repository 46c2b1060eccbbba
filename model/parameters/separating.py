"""Finds a short comparison that is true of some sets of parameter values, and false of others.

    to exclude    size=3 quota=2      size=2 quota=1
    to keep       size=2 quota=4      size=3 quota=3
    comparison    size > quota

It is only a suggestion: it is true of the first set to exclude and false of the first to keep, but may misjudge others.
"""

import itertools
import math
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass

from model.parameters.points import Point
from model.parameters.tuples import is_numeric, items_of


@dataclass(frozen=True, slots=True)
class Measure:
    """A number of the parameter ``name``: its ``max`` or ``min`` if it is a tuple, or its ``len``."""

    name: str
    function: Callable[[Sequence[int]], int] = max


type Product = tuple[Measure | int, ...]


@dataclass(frozen=True, slots=True)
class Greater:
    """The comparison ``left > right``."""

    left: Product
    right: Product

    @property
    def names(self) -> set[str]:
        """The parameters that it reads."""
        return {factor.name for factor in (*self.left, *self.right) if isinstance(factor, Measure)}

    def is_true_of(self, point: Point) -> bool:
        """Evaluate it."""
        return _value(self.left, point) > _value(self.right, point)

    def text(self, measure_text: Callable[[Measure], str], *, is_negated: bool = False) -> str:
        """Return it as a Python expression, with a number on the right."""
        left, right = self._sides(measure_text, " * ")
        if isinstance(self.left[0], int):
            return f"{right} {'>=' if is_negated else '<'} {left}"
        return f"{left} {'<=' if is_negated else '>'} {right}"

    def in_words(self, measure_text: Callable[[Measure], str]) -> str:
        """Return it as a clause, with a number on the right."""
        left, right = self._sides(measure_text, " times ")
        return f"{right} is less than {left}" if isinstance(self.left[0], int) else f"{left} is more than {right}"

    def _sides(self, measure_text: Callable[[Measure], str], times: str) -> Iterator[str]:
        for side in (self.left, self.right):
            yield times.join(measure_text(factor) if isinstance(factor, Measure) else str(factor) for factor in side)


def below_one(name: str) -> Greater:
    """The comparison that excludes a 0 in the parameter ``name``."""
    return Greater((1,), (Measure(name, min),))


def separating(to_exclude: Sequence[Point], to_keep: Sequence[Point], names: Collection[str]) -> Greater | None:
    """Return the comparison of the parameters ``names`` that misjudges the fewest sets, and the simplest of those."""
    fault, given = to_exclude[0], to_keep[0]

    def mistakes(comparison: Greater) -> int:
        wrong = sum(map(comparison.is_true_of, to_keep)) + sum(not comparison.is_true_of(point) for point in to_exclude)
        # Of the many products, some fit a few sets by chance.
        return wrong if len(comparison.left) == len(comparison.right) else 2 * wrong + 1

    numbers = [name for name in given if name in names and given[name] != () and is_numeric(given[name])]
    candidates = (c for c in _comparisons(numbers, fault) if c.is_true_of(fault) and not c.is_true_of(given))
    return min(candidates, key=mistakes, default=None)


def _comparisons(names: Sequence[str], fault: Point) -> Iterator[Greater]:
    """Yield a demand against a limit, then one parameter against a number, and then products."""
    greatest = [Measure(name) for name in names]
    least = [Measure(name, min) for name in names]
    lengths = [Measure(name, len) for name in names if isinstance(fault[name], tuple)]
    for demand, limit in itertools.product(greatest + least, repeat=2):
        if demand.name != limit.name:
            yield Greater((demand,), (limit,))
    for measure in least:
        yield Greater((_value((measure,), fault) + 1,), (measure,))
    for measure in greatest + lengths:
        yield Greater((measure,), (_value((measure,), fault) - 1,))
    for single in greatest:
        for pair in itertools.combinations((other for other in greatest + lengths if other != single), 2):
            yield Greater((single,), pair)
            yield Greater(pair, (single,))


def _value(product: Product, point: Point) -> int:
    return math.prod(
        factor.function(items_of(point[factor.name]) or (0,)) if isinstance(factor, Measure) else factor
        for factor in product
    )
