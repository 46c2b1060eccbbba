"""Chooses the sizes and values at which to look for a counterexample, the most promising first.

A fault that the small instances lack has a threshold. The counterexample to induction often shows it. Otherwise it is
usually a number that the spec itself mentions, as in ``held >= 4``. `draws` covers the rest.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

from model.parameters.points import Build, Point, built, value_of
from model.parameters.tuples import Lengths, changed, takes_a_number
from model.prove.any_size.search.failures import InductionFailure

_MAX_ELEMENTS: Final = 1_000
"""The explorer's states have about 2,000 bits, and a larger spec takes long to build."""
_MAX_VALUE: Final = 1_000_000
"""A spec may list all numbers up to a value."""


class Points:
    """Parameters of ``build`` that differ from ``given`` in the open ones.

    ``sizes`` has the names of the sorts that each size parameter sets. ``values`` are the other open parameters, and
    ``tuples`` names the sort of each that may have a value for each element. Those in ``lengths`` grow with a size.
    """

    def __init__(
        self,
        build: Build,
        given: Point,
        sizes: Mapping[str, tuple[str, ...]],
        values: Sequence[str],
        tuples: Mapping[str, str],
        lengths: Lengths | None = None,
    ) -> None:
        self._build: Final = build
        self.sizes: Final = sizes
        self._values: Final = values
        self._tuples: Final = tuples
        self._given: Final = dict(given)
        for name in values:  # a tuple would not fit another size
            if isinstance(given[name], tuple) and takes_a_number(build, self._given, name):
                self._given[name] = max(given[name], default=0)
        fixed = {name: len(given[name]) for name in values if isinstance(self._given[name], tuple)}
        self._lengths: Final[Lengths] = {**fixed, **(lengths or {})}

    def promising(self, failures: Iterable[InductionFailure], thresholds: Sequence[int]) -> Iterator[Point]:
        """Points around ``failures``, and then around ``thresholds``. Some occur twice."""
        for failure in failures:
            yield from self._at_failure(failure)
        for threshold in thresholds:
            yield from self.beyond(threshold)
        for threshold in thresholds:
            yield from self._near(threshold)
            yield from self._with_sizes(_twice(threshold))

    def beyond(self, threshold: int) -> Iterator[Point]:
        """Points at which all values, or some sizes, just exceed ``threshold``."""
        yield from self._with_values(dict.fromkeys(self._values, threshold + 1))
        yield from self._with_sizes(threshold + 1)

    def _at_failure(self, failure: InductionFailure) -> Iterator[Point]:
        found = {name: numbers for name, numbers in failure.values.items() if name in self._values}
        values = {name: max(numbers) for name, numbers in found.items()}
        # A run may need more of a value than the step does, to get there or to stay within a limit on the way.
        greatest = max(values.values(), default=0)
        large = {name: value for name, value in values.items() if value > 1}
        ample = dict.fromkeys(self._values, _twice(greatest))
        choices = [values, dict.fromkeys(self._values, greatest) | large, ample | values]
        yield from self._with_values(*choices)
        for name, numbers in found.items():
            if len(numbers) > 1:
                for chosen in choices:
                    yield from self._with_tuple(chosen, name, numbers)
        # Several sums may count the same elements, or different ones.
        for sizes in (self._sizes_for(failure, failure.largest), self.sizes_at(failure)):
            for name, size in sizes.items():
                yield from self._point(values | {name: size})
            yield from self._point(values | sizes)
        yield from self._with_values(*(ample | {name: value} for name, value in large.items()))
        # A search of that many elements is rarely deep enough. With twice as many, a random walk gets there.
        yield from self._point(values | {name: _twice(size - 1) for name, size in self.sizes_at(failure).items()})

    def sizes_at(self, failure: InductionFailure) -> dict[str, int]:
        """Sizes that suffice for the state of ``failure``."""
        return self._sizes_for(failure, Counter(failure.counts) | Counter(failure.largest))

    def _sizes_for(self, failure: InductionFailure, counts: Mapping[str, int]) -> dict[str, int]:
        """Each element adds at least 1 to a sum, and the step may need one more."""
        return {
            name: max([*(counts.get(sort, 0) + 1 for sort in sorts), *failure.values.get(name, ())])
            for name, sorts in self.sizes.items()
        }

    def _near(self, threshold: int) -> Iterator[Point]:
        """One value is at the threshold or just above it, for one element or for all. The others are far from it."""
        ample = dict.fromkeys(self._values, _twice(threshold))
        for name in self._tuples:
            yield from self._with_tuple(ample, name, (1, threshold + 1))
        for others in (ample, dict.fromkeys(self._values, 1)):
            for name in self._values:
                yield from self._point(others | {name: threshold})
                yield from self._point(others | {name: threshold + 1})

    def _with_values(self, *choices: Mapping[str, int]) -> Iterator[Point]:
        """One element of each sort comes first, because a search is then cheap and reaches much deeper."""
        for sizes in (dict.fromkeys(self.sizes, 1), {}):
            for values in filter(None, choices):
                yield from self._point({**sizes, **values})

    def _with_sizes(self, size: int) -> Iterator[Point]:
        for name in self.sizes:
            yield from self._point({name: size})
        yield from self._point(dict.fromkeys(self.sizes, size))

    def _with_tuple(self, values: Mapping[str, int], name: str, numbers: Sequence[int]) -> Iterator[Point]:
        """The first elements get ``numbers``, in both orders, and any others the last of them."""
        if (sort := self._tuples.get(name)) is None:
            return
        sizes = {
            size: max(value_of(size, self._given), len(numbers)) for size, sorts in self.sizes.items() if sort in sorts
        }
        for point in self._point({**values, **sizes, name: min(numbers)}):  # the spec may reject that all are large
            if (machine := built(self._build, point)) is not None:
                (count,) = (declared.size for kind, declared in machine.sorts.items() if kind.__name__ == sort)
                for order in (numbers, numbers[::-1]):
                    yield {**point, name: (*order, *[order[-1]] * count)[:count]}

    def _point(self, changes: Mapping[str, int]) -> Iterator[Point]:
        """Yield the point with ``changes``, unless it is too large to build."""
        if all(number <= (_MAX_ELEMENTS if name in self.sizes else _MAX_VALUE) for name, number in changes.items()):
            yield changed(self._given, changes, self._lengths)


def _twice(threshold: int) -> int:
    return 2 * (threshold + 1)
