"""What the parameters of a spec are: sizes, tuples of some length, positions in a sort, or derived defaults.

No signature says that, so it is found by calling the function with other values. For example:

    def cluster(nodes=3, capacity=2, queues=2, queue=(0, 1, 1, 0)):
        m.sort(Node, nodes), m.sort(Resource, 2), m.sort(Queue, queues), m.sort(Job, len(queue))
        ...  # a capacity for each node and resource, and the queue of each job

The sizes are ``nodes``, ``queues`` and ``len(queue)``. ``capacity`` may be a tuple of length ``nodes * 2``, and the
items of ``queue`` are positions below ``queues``.

Draws, ranges and proofs all ask here, so that they mean the same sets. A wrong guess loses sets, but cannot make an
answer claim more than was searched: a range prints its lengths, and a proof checks each one that it relies on.
"""

import functools
import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from model.language import Machine
from model.language.terms.open_values import summary_name
from model.language.terms.sizes import Term
from model.parameters.points import Build, Point, built, followers, resized_sorts, value_of
from model.parameters.tuples import changed, fitted, items_of

_MAX_GROUPS: Final = 64
"""Each group of tuples costs a build or two. This many cover every group of up to six tuples of one length."""
_MAX_LENGTH: Final = 256
"""A greater number is an amount, and no search could give that many elements a value each."""


class _Ties(NamedTuple):
    sizes: dict[str, tuple[str, ...]]
    lengths: dict[str, Term]


@dataclass(frozen=True)
class Shape:
    """The parameters of ``build`` around ``point``, where it gives ``machine``. Each answer is found on first use.

    Only the sorts and parameters of what ``build`` returns are read, so it may skip the actions to save time.
    ``defaults`` show which sizes the user has changed. A proof can follow only the ``plain`` shapes: a size that may
    change by one, and a tuple with one item for each element.
    """

    build: Build
    point: Point
    machine: Machine
    defaults: Point = field(default_factory=dict)
    plain: bool = False

    @functools.cached_property
    def neighbours(self) -> dict[str, tuple[int, Machine]]:
        """For each number that can change alone, another value and the machine there."""
        found = {}
        for name, value in self.point.items():
            if type(value) is not int:
                continue
            # A spec may accept only even numbers, or powers of two.
            others = (value + 1, value - 1) if self.plain else (value + 1, value - 1, 2 * value)
            for other in others:
                if machine := built(self.build, {**self.point, name: other}):
                    found[name] = other, machine
                    break
        return found

    @functools.cached_property
    def free_sizes(self) -> dict[str, tuple[str, ...]]:
        """The sorts of each size that can change alone."""
        resized = {name: resized_sorts(self.machine, other) for name, (_, other) in self.neighbours.items()}
        return {name: sorts for name, sorts in resized.items() if sorts}

    @property
    def sizes(self) -> dict[str, tuple[str, ...]]:
        """The sorts of each size. With ``m.sort(Job, len(queue))``, the size is called ``len(queue)``."""
        return self.free_sizes | self._ties.sizes

    @property
    def tied(self) -> dict[str, Term]:
        """The length of each tuple without which a size cannot change."""
        return self._ties.lengths

    @functools.cached_property
    def derived(self) -> dict[str, str]:
        """For each parameter whose default the spec computes, a number from which it does."""
        return {
            follower: name
            for name, (_, other) in self.neighbours.items()
            for follower in followers(self.machine, other, [name])
        }

    def count_of(self, name: str) -> int | None:
        """How many items ``name`` has if each element gets its own, or None if it must be one number."""
        value = self.point[name]
        for count in self._likely_counts(name):
            other = built(self.build, {**self.point, name: fitted(value, count)})
            if other is not None and not resized_sorts(self.machine, other):
                return count
        return len(value) if isinstance(value, tuple) else None

    def length_of(self, name: str) -> Term | None:
        """`count_of`, as a product of the sizes that it follows."""
        if name in self.tied:
            return self.tied[name]
        value, count = self.point[name], self.count_of(name)
        if count is None or (isinstance(value, tuple) and count == len(value)):
            return count
        factors: list[Term] = []
        rest = count
        # A size that equals the whole count comes first.
        for size in sorted(self.sizes, key=lambda size: value_of(size, self.point) != count):
            elements = value_of(size, self.point)
            if elements > 0 and rest % elements == 0 and self._follows(name, size, count // elements):
                factors.append(size)
                rest //= elements
                if rest == 1:
                    break
        if rest > 1:
            factors.append(rest)
        return functools.reduce(lambda left, right: ("*", left, right), factors) if factors else None

    def positions_in(self, name: str) -> str | None:
        """The size that the items of ``name`` must stay below.

        It is ``queues`` if the spec rejects the item 2 with ``queues=2``, but accepts it with ``queues=3``.
        """
        value = self.point[name]
        for size in self.sizes:
            count = value_of(size, self.point)
            beyond = {**self.point, name: (count, *value[1:]) if isinstance(value, tuple) else count}
            if not built(self.build, beyond) and built(self.build, changed(beyond, {size: count + 1}, self.tied)):
                return size
        return None

    def _likely_counts(self, name: str) -> list[int]:
        """The lengths to try for ``name``. Longer ones come first, because a spec may also accept a shorter tuple.

        For one number, they are the sizes of the sorts, then those of the constant tables, and then small parameters.
        """
        length = len(items_of(self.point[name]))
        if length > 1:  # the spec may repeat a tuple that is too short for a size which the user has changed
            others = {other: value for other, value in self.point.items() if other != name}
            longer = (count for count in changed_sizes(others, self.defaults, length) if count > length)
            return sorted(longer, reverse=True)
        of_sorts = [declared.size for declared in self.machine.sorts.values()]
        of_constants = [len(table.values) for table in self.machine.tables]
        numbers = [value for value in self.machine.parameters.values() if type(value) is int]
        of_numbers = [number for number in numbers if 1 < number <= max(of_sorts, default=0)]
        groups = (sorted(counts, reverse=True) for counts in (of_sorts, of_constants, of_numbers))
        return list(dict.fromkeys(itertools.chain.from_iterable(groups)))

    def _follows(self, name: str, size: str, per_element: int) -> bool:
        """Two sizes may be equal by chance, so the tuple must also fit another value of ``size``."""
        count = value_of(size, self.point)
        lengths = {**self.tied, name: _times(size, per_element)}
        others = (changed(self.point, {size: other}, lengths) for other in (count + 1, count - 1))
        return any(built(self.build, other) for other in others)

    @functools.cached_property
    def _ties(self) -> _Ties:
        """Find the sizes that can change only together with some tuples, as ``jobs`` with ``queue=(0, 1)``."""
        tuples = {name: len(value) for name, value in self.point.items() if type(value) is tuple and value}
        numbers = [name for name, value in self.point.items() if type(value) is int]
        sizes = {}
        lengths: dict[str, Term] = {}
        for size in (*numbers, *(summary_name("len", name) for name in tuples)):
            count = value_of(size, self.point)
            left = {name: length for name, length in tuples.items() if name not in lengths}
            one_per_element = [name for name, length in left.items() if length == count]
            found = next(self._at_other_size(size, one_per_element), None)
            if found is None and not self.plain and count > 0:
                several_per_element = [name for name, length in left.items() if length > count and length % count == 0]
                if several_per_element:
                    found = next(self._at_other_size(size, [*one_per_element, *several_per_element]), None)
            if found is not None:
                group, other = found
                if group and (sorts := resized_sorts(self.machine, other)):
                    sizes[size] = sorts
                    lengths |= group
        return _Ties(sizes, lengths)

    def _at_other_size(self, size: str, tuples: Sequence[str]) -> Iterator[tuple[Mapping[str, Term], Machine]]:
        """Yield each group of ``tuples`` with which ``size`` can change, the smallest first, and the machine there."""
        if not tuples:
            return
        count = value_of(size, self.point)
        lengths = [(name, _times(size, len(self.point[name]) // count)) for name in tuples]
        groups = (dict(group) for taken in range(len(tuples) + 1) for group in itertools.combinations(lengths, taken))
        tried = list(itertools.islice(groups, _MAX_GROUPS))
        # Growing comes first. With ``zip``, a size can shrink although one of its tuples does not.
        for other_count in (count + 1, count - 1):
            for group in tried:
                other = changed(self.point, {size: other_count}, group)
                if value_of(size, other) == other_count and (machine := built(self.build, other)):
                    yield group, machine


def changed_sizes(point: Point, defaults: Point, default: int) -> list[int]:
    """The other values in ``point`` of the parameters that have this ``default``, or this length by default.

    These are the lengths that a tuple may have to take. With the defaults ``jobs=2 size=(1, 2)`` and the given
    ``jobs=3``, it is ``[3]`` for the default length 2, since ``size`` may follow ``jobs``.
    """

    def count(value: object) -> int:
        return len(value) if isinstance(value, tuple) else value if type(value) is int else 0

    counts = dict.fromkeys(count(value) for name, value in point.items() if count(defaults.get(name)) == default)
    return [length for length in counts if length != default and 0 < length <= _MAX_LENGTH]


def _times(size: str, factor: int) -> Term:
    return size if factor == 1 else ("*", size, factor)
