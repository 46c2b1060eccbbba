"""Summarises a state of a spec as the situation of each element, so that a test can tell what it has not tried yet.

A spec has far too many states to try each input in each. But what an input does depends mostly on its *subject*, the
gang or node that is its first argument. The *situation* of an element is a hash of its own cells:

    state[app1] = WAITING, held[app1] = 1      app1 and app2 are in the same situation, since names do not count
    state[app2] = WAITING, held[app2] = 1
    state[app3] = WAITING, held[app3] = 2      so is app3 *roughly*, if `held` ranges from 0 to 3

The *scalars*, the variables without an index, count as one more element. A *key* combines an action with the rough
situation of its subject, such as "timeout of a waiting gang that holds some slots". `steering` tries to send each key.

The hash is a sum over the element's cells of ``mixed(value + salt)``, where each variable has its own salt. NumPy
computes that for many states at once. A collision only merges two situations, which makes a test a little weaker.
"""

import functools
import hashlib
from collections import defaultdict
from collections.abc import Sequence
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from model.conform.tracking import Candidates, Tracker, least_state
from model.explore.walks.stepper import Packed
from model.language.terms.components import Cell
from model.language.terms.types import BoolType, EnumType, domain_type
from model.semantics import Instance

type Hashes = NDArray[np.uint64]
type _Element = tuple[object, int]
"""A sort, and a position in it."""

_SCALARS: Final[_Element] = (None, 0)
_MULTIPLIER: Final = np.uint64(0x9E3779B97F4A7C15)
"""2**64 divided by the golden ratio, as in Fibonacci hashing."""
_HALF_WORD: Final = np.uint64(32)
_CACHED: Final = 20_000
"""As many states as the tracker keeps."""


def mixed(numbers: Hashes) -> Hashes:
    """Scramble each number, so that sums of different numbers differ."""
    product = numbers * _MULTIPLIER
    product ^= product >> _HALF_WORD
    product *= _MULTIPLIER
    return product


@functools.lru_cache(_CACHED)
def salt(name: object) -> int:
    """Return 64 bits for a name, the same in every process."""
    return int.from_bytes(hashlib.blake2b(repr(name).encode(), digest_size=8).digest())


class _Summary(NamedTuple):
    """The results of `Situations.rough` and `Situations.phases` for one state."""

    rough: list[int]
    phases: list[int]


class _Term(NamedTuple):
    """A cell in the sum of one element. A cell with two indices, such as ``pods[app1, node2]``, is in two sums."""

    cell: int
    salt: int


class Situations:
    """Computes situations for many packed states at once. Each result has a row for each state."""

    def __init__(self, tracker: Tracker) -> None:
        self._tracker: Final = tracker
        self.summary: Final = functools.lru_cache(_CACHED)(self._summarise)
        """``summary(candidates)`` describes one of the states that the spec may be in."""
        cells = tracker.semantics.cells
        terms_of = _terms_by_element(cells)
        scalar_terms = terms_of.pop(_SCALARS, [])

        # A result has a column for each element that has cells, and a last one for the scalars.
        self._columns: Final = {element: column for column, element in enumerate([*terms_of, _SCALARS])}
        self.scalars_column: Final = len(terms_of)
        self._columns_by_name: Final[dict[object, int]] = {
            name: self._columns[sort, position]
            for sort, elements in tracker.semantics.machine.sorts.items()
            for position, name in enumerate(elements.names)
            if (sort, position) in terms_of
        }

        # The terms of all sums are in one list, element by element.
        sums = [*terms_of.values(), scalar_terms]
        terms = [term for summands in sums for term in summands]
        self.width: Final = len(terms)
        """The number of terms, which is the work for one state."""
        lengths = [len(summands) for summands in sums if summands]
        self._sum_starts: Final = np.cumsum([0, *lengths])[:-1]

        # These have an entry for each term. A packed state is a row of words, in which each cell has a field of bits.
        fields = [tracker.layout.fields[term.cell] for term in terms]
        self._salts: Final = np.array([term.salt for term in terms], np.uint64)
        self._words: Final = np.array([field.word for field in fields], np.int64)
        self._shifts: Final = np.array([field.shift for field in fields], np.uint64)
        self._masks: Final = np.array([field.mask >> field.shift for field in fields], np.uint64)
        self._largest: Final = np.array([field.size - 1 for field in fields], np.uint64)
        self._is_status: Final = np.array([_is_status(cells[term.cell]) for term in terms], bool)

        is_scalar = np.arange(self.width) >= self.width - len(scalar_terms)
        self._phase_terms: Final = np.flatnonzero(self._is_status & is_scalar)

    def exact(self, states: Packed) -> Hashes:
        """Return a column for each element."""
        return self._summed(self._values(states))

    def rough(self, states: Packed) -> Hashes:
        """Like `exact`, but a number is only the least of its range, the largest, or neither."""
        values = self._values(states)
        is_kept = self._is_status | (values == self._largest)
        least_or_between = np.minimum(values, np.uint64(1))
        return self._summed(np.where(is_kept, values, least_or_between))

    def phases(self, states: Packed) -> Hashes:
        """Return a column for each enum and Boolean that has no index, such as the phase of a scheduler's loop."""
        return self._values(states, self._phase_terms) + self._salts[self._phase_terms]

    def subject(self, instance: Instance) -> int:
        """Return the column of the first element among the arguments, or else `scalars_column`."""
        domains = (symbol.domain for symbol in instance.action.symbols)
        columns = (self._columns.get(argument) for argument in zip(domains, instance.values, strict=True))
        return next((column for column in columns if column is not None), self.scalars_column)

    def has_subject(self, call: tuple[object, ...]) -> bool:
        """Whether an argument of the input is an element."""
        return any(argument in self._columns_by_name for argument in call[1:])

    def keys(self, call: tuple[object, ...], candidates: Candidates) -> list[int]:
        """Return the key of an input. One without a subject, such as a cycle, has a key for each element."""
        if self.has_subject(call):
            return [self.key(call, candidates)]
        return [salt(call[0]) ^ situation for situation in self.summary(candidates).rough]

    def key(self, call: tuple[object, ...], candidates: Candidates) -> int:
        """Like `keys`, but an input without a subject has one key in all situations."""
        for argument in call[1:]:
            if argument in self._columns_by_name:
                return salt(call[0]) ^ self.summary(candidates).rough[self._columns_by_name[argument]]
        return salt(call[0])

    def _summarise(self, candidates: Candidates) -> _Summary:
        row = self._tracker.rows([least_state(candidates)])
        return _Summary(self.rough(row)[0].tolist(), self.phases(row)[0].tolist())

    def _values(self, states: Packed, terms: NDArray[np.intp] | slice = slice(None)) -> Hashes:
        """Return a column for each term, with the value of its cell. The least value of each range is 0."""
        words = states.take(self._words[terms], axis=1)
        return (words >> self._shifts[terms]) & self._masks[terms]

    def _summed(self, values: Hashes) -> Hashes:
        """Turn a column for each term into a column for each element."""
        sums = np.zeros((len(values), len(self._columns)), np.uint64)  # the last stays 0 in a spec without scalars
        sums[:, : len(self._sum_starts)] = np.add.reduceat(mixed(values + self._salts), self._sum_starts, axis=1)
        return sums


def _terms_by_element(cells: Sequence[Cell]) -> dict[_Element, list[_Term]]:
    terms: defaultdict[_Element, list[_Term]] = defaultdict(list)
    for number, cell in enumerate(cells):
        indices: list[_Element] = list(zip(cell.variable.sorts, cell.indices, strict=True))
        for position, element in enumerate(indices or [_SCALARS]):
            # The salt has no index's value, so that all elements of a sort hash alike.
            terms[element].append(_Term(number, salt((cell.variable.name, position))))
    return dict(terms)


def _is_status(cell: Cell) -> bool:
    """Whether the cell is a Boolean or an enum. Each of its values matters, unlike those of a number."""
    return isinstance(domain_type(cell.variable.domain), BoolType | EnumType)
