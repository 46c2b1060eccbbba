"""Guesses lemmas of the form "in this case, that term has this bound", from the states of small machines.

The cases and terms come from the spec's `Vocabulary`, and the bound from the sampled states. Take the case
``state[a] == PENDING`` and the term ``sum_(pods[a, n] for n in Node)``. If that is 0 in all samples of this case, the
guess is that a pending application has no pods. A wrong guess does no harm, since the prover checks each.

A *scope* is the elements that a guess is about, here ``(a,)``. A *row* is a sampled state with one choice of those
elements. An *atom* is a cell that holds a number, or a sum. A *member* is a cell that holds an enum, and a *flag* is
one that holds a bool. An *open* parameter is one whose every value the proof covers. `same`, `both`, `no` and their
like build expressions, and the case TRUE means "always".
"""

import enum
import functools
import itertools
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.export.columns import Column
from model.language import Const, Expr, Op
from model.language.terms.types import BOOL, EnumType
from model.parameters.smt.terms import (
    TRUE,
    ZERO,
    both,
    either,
    key_of,
    minus,
    no,
    op_of,
    plus,
    same,
)
from model.prove.any_size.search.samples import BoundSymbols, Samples, distinct_rows
from model.prove.any_size.search.vocabulary import MAX_ATOMS, Vocabulary, exactly, within

_MAX_COVER: Final = 4
"""The largest set that `_covers` tries, since the number of sets grows with this power. Four is enough for a pod that
is pending, parked, placed or leaving."""


class Templates:
    """Fills the templates with the expressions of ``vocabulary`` that are about the elements of ``scope``."""

    def __init__(self, vocabulary: Vocabulary, scope: BoundSymbols, samples: Samples) -> None:
        self._vocabulary: Final = vocabulary
        self._scope: Final = scope
        kinds = (vocabulary.atoms, vocabulary.terms, vocabulary.members, vocabulary.flags, vocabulary.parameters)
        self._rows: Final = distinct_rows([expr for kind in kinds for expr in within(kind, scope)], scope, samples)
        self._columns: Final[dict[int, Column]] = {}
        self._kept: Final[list[Expr]] = []
        """The keys of ``_columns`` are identities, which stay unique only while their expressions live."""

    def holding(self, *, with_pairs: bool) -> Iterator[Expr]:
        """Yield each guess that holds in all rows. ``with_pairs`` adds those about ``a + b`` and ``a - b`` of atoms."""
        vocabulary, scope = self._vocabulary, self._scope
        own_atoms = exactly(vocabulary.atoms, scope)[:MAX_ATOMS]
        all_atoms = within(vocabulary.atoms, scope)
        pairs = [term for a, b in itertools.combinations(own_atoms, 2) for term in (plus(a, b), minus(a, b))]
        cases = [TRUE, *member_cases(within(vocabulary.members, scope)), *_flag_cases(within(vocabulary.flags, scope))]
        sign_cases = [case for atom in all_atoms[:MAX_ATOMS] for case in (same(atom, ZERO), _is_positive(atom))]

        # Constant bounds, as in "a pending job holds 0". The case of one job may also bound a total over all jobs.
        terms = [*own_atoms, *(all_atoms if scope else ()), *exactly(vocabulary.terms, scope)]
        terms += pairs if with_pairs else []
        for term in {key_of(term): term for term in terms}.values():
            yield from self._bounded(term, cases)
        # A parameter as the bound, as in ``used <= quota``.
        for parameter in within(vocabulary.parameters, scope):
            for term in (*own_atoms, *pairs):
                yield from self._against(term, parameter, cases if with_pairs else ())
        # The spec's own comparisons, which may hold only while no element has some flag.
        for term in within(vocabulary.terms, scope):
            yield from self._bounded(term, cases)
            for absence in vocabulary.absences.values():
                yield from self._bounded(term, cases, given=absence)
        # An atom may be constant while another is 0 or positive, or be positive only together with others.
        for atom in own_atoms:
            yield from self._bounded(atom, [TRUE, *sign_cases, *vocabulary.absences.values()], equal_only=True)
            yield from self._accompanied(atom, [other for other in own_atoms if other is not atom], cases)
        # A case may restrict an enum to some members, or decide a flag.
        for member in exactly(vocabulary.members, scope):
            yield from self._among(member, [*cases, *sign_cases])
        for flag in exactly(vocabulary.flags, scope):
            yield from self._one_way(flag, [*cases, *sign_cases])

    def _values(self, expr: Expr) -> Column:
        """The value of ``expr`` in each row, cached."""
        if id(expr) not in self._columns:
            self._kept.append(expr)
            self._columns[id(expr)] = np.concatenate([rows.values(expr) for rows in self._rows])
        return self._columns[id(expr)]

    def _bounded(
        self, term: Expr, cases: Sequence[Expr], equal_only: bool = False, given: Expr = TRUE
    ) -> Iterator[Expr]:
        """The bounds of ``term`` in each case, where the further condition ``given`` holds too.

        A bound is yielded only if it is tighter than without the case, and than without ``given``. With ``equal_only``,
        it must be an equation. A case that no row has gives the candidate that it never occurs.
        """
        values = self._values(term)
        is_given = self._values(given) != 0
        for case in cases:
            is_case = self._values(case) != 0
            there = values[is_case & is_given]
            if not len(there):
                if given is TRUE:
                    yield no(case)
                continue
            wider = []  # the values with only one of the two conditions
            if case is not TRUE:
                wider.append(values[is_given])
            if given is not TRUE:
                wider.append(values[is_case])
            least = int(there.min())
            most = int(there.max())
            raises_least = all(least > other.min() for other in wider)
            lowers_most = all(most < other.max() for other in wider)
            premise = both(case, given)
            if least == most and (raises_least or lowers_most):
                yield in_case(premise, same(term, Const(least)))
            elif not equal_only:
                if raises_least:
                    yield in_case(premise, op_of(">=", BOOL, term, Const(least)))
                if lowers_most:
                    yield in_case(premise, op_of("<=", BOOL, term, Const(most)))

    def _against(self, term: Expr, parameter: Expr, cases: Sequence[Expr]) -> Iterator[Expr]:
        """Candidates that compare ``term`` with an open ``parameter``, where a spec with fixed values would have a
        number. The two may be equal always, or in some of the ``cases``. Or ``term`` reaches the parameter and never
        exceeds it."""
        excess = self._values(term) - self._values(parameter)
        if not excess.any():
            yield same(term, parameter)
            return
        for case in cases:
            there = excess[self._values(case) != 0]
            if len(there) and not there.any():
                yield in_case(case, same(term, parameter))
            elif case is TRUE and there.max() == 0:
                yield op_of("<=", BOOL, term, parameter)

    def _accompanied(self, atom: Expr, others: Sequence[Expr], cases: Sequence[Expr]) -> Iterator[Expr]:
        """In each case, the smallest sets of ``others`` of which one is positive whenever ``atom`` is."""
        positive = [self._values(other) > 0 for other in others]
        in_every_case: list[set[int]] = []
        for case in cases:
            rows = (self._values(case) != 0) & (self._values(atom) > 0)
            if not rows.any() or is_inequality(case):
                continue
            found = list(_covers([column[rows] for column in positive]))
            premise = both(case, _is_positive(atom))
            for cover in found:
                if cover not in in_every_case:
                    total = functools.reduce(plus, (others[number] for number in sorted(cover)))
                    yield in_case(premise, _is_positive(total))
            if case is TRUE:
                in_every_case = found

    def _among(self, member: Expr, cases: Sequence[Expr]) -> Iterator[Expr]:
        """For each case in which the enum cell ``member`` takes only some of its sampled values, the candidate that it
        has one of those."""
        values = self._values(member)
        every = set(np.unique(values).tolist())
        for case in cases:
            there = set(np.unique(values[self._values(case) != 0]).tolist())
            if there and there < every:
                yield in_case(case, _one_of(member, there))

    def _one_way(self, flag: Expr, cases: Sequence[Expr]) -> Iterator[Expr]:
        """For each case in which ``flag`` is always true or always false, the candidate that says so."""
        values = self._values(flag)
        for case in cases:
            there = values[self._values(case) != 0]
            if len(there) and there.min() == there.max() and case is not flag and case is not TRUE:
                yield in_case(case, flag if there[0] else no(flag))


def _covers(columns: Sequence[NDArray[np.bool_]]) -> Iterator[set[int]]:
    """The minimal sets of ``columns``, by number, that have a true value in every row."""
    found: list[set[int]] = []
    for size in range(1, _MAX_COVER + 1):
        for numbers in itertools.combinations(range(len(columns)), size):
            is_minimal = not any(smaller.issubset(numbers) for smaller in found)
            if is_minimal and np.logical_or.reduce([columns[number] for number in numbers]).all():
                found.append(set(numbers))
                yield found[-1]


def _is_positive(number: Expr) -> Expr:
    return op_of(">", BOOL, number, ZERO)


def is_inequality(case: Expr) -> bool:
    """Whether ``case`` only says that an enum cell lacks one value."""
    return isinstance(case, Op) and case.op == "!="


def in_case(case: Expr, then: Expr) -> Expr:
    """The implication."""
    return then if case is TRUE else op_of("=>", BOOL, case, then)


def member_cases(members: Iterable[Expr]) -> Iterator[Expr]:
    """For each enum cell, that it has each value, and that it does not. With two values, the latter adds nothing."""
    for member in members:
        assert isinstance(member.type, EnumType)
        for value in member.type.members:
            yield same(member, Const(value))
        if len(member.type.members) > 2:
            for value in member.type.members:
                yield op_of("!=", BOOL, member, Const(value))


def _flag_cases(flags: Iterable[Expr]) -> Iterator[Expr]:
    for flag in flags:
        yield from (flag, no(flag))


def _one_of(member: Expr, raws: set[int]) -> Expr:
    assert isinstance(member.type, EnumType)
    values: list[enum.Enum] = [member.type.members[raw] for raw in sorted(raws)]
    found = same(member, Const(values[0]))
    for value in values[1:]:
        found = either(found, same(member, Const(value)))
    return found
