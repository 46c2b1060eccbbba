"""Guesses linear equations and inequalities between a spec's numbers, each under a condition on the state.

Equations are the linear dependencies among the columns of the sampled states, such as
``free + sum(need[j] for running j) == quota``. Inequalities are those with few terms that the states often meet
exactly, such as ``current == j implies used + need[j] - held[j] <= quota``, and what remains of each guard.
"""

import functools
import itertools
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

import numpy as np

from model.language import Const, Expr, Lookup, Op, Quantified, Read
from model.language.terms.indexing import bound_symbol
from model.language.terms.types import BOOL, INT
from model.parameters.smt.terms import (
    ONE,
    TRUE,
    ZERO,
    both,
    is_const,
    key_of,
    minus,
    op_of,
    plus,
    same,
    times,
    variables_in,
)
from model.prove.any_size.logic.linear import linear
from model.prove.any_size.logic.sums import ghost
from model.prove.any_size.search.evaluation import distinct
from model.prove.any_size.search.phrases import Phrases, is_local, opposite, uids
from model.prove.any_size.search.samples import BoundSymbols
from model.prove.any_size.search.walks import Array, WalkRows
from model.prove.any_size.search.weights import signs

Parts = list[tuple[int, Expr]]
"""Terms with their weights."""

# These limits keep the guesses for one scope within a fraction of a second.
_MAX_TOTALS: Final = 150
_MAX_FORMS: Final = 20_000
_MAX_CASES: Final = 60
_FEW_ROWS: Final = 800
_MANY_ROWS: Final = 4_000
# A longer equation, or one with fractions beyond these, has been fitted to too few states.
_MAX_TERMS: Final = 7
_DENOMINATORS: Final = (1, 2, 3, 4)
# The greatest value of a form is an accident of sampling, unless about this share of the states have it.
_LEAST_TIGHT: Final = 0.02
_ROUNDING: Final = 1e-5


class Relations:
    """The guesses about the elements of one ``scope``."""

    def __init__(self, phrases: Phrases, rows: WalkRows, scope: BoundSymbols) -> None:
        self._phrases: Final = phrases
        self._rows: Final = rows
        self._scope: Final = scope
        self._numbers: Final = [number for number in phrases.numbers.about(scope) if not is_const(number, 1)]
        self._totals: Final = _Totals(phrases, rows, self._numbers)
        flags = phrases.flags.about(scope)
        tests = [test for test in phrases.tests.about(scope) if _is_case(test)]
        links = [flag for flag in flags if len(uids(flag)) > 1]
        linked = [both(link, flag) for link in links for flag in flags if len(uids(flag)) == 1]
        cases = [
            TRUE,
            *flags,
            *map(opposite, flags),
            *phrases.situations.about(scope),
            *tests,
            *map(opposite, tests),
            *linked,
        ]
        self._cases: Final = cases[:_MAX_CASES]

    def _tables(self, terms: Sequence[Expr]) -> Iterator[tuple[int, list[int], Array]]:
        """For each case, its number, those of the earlier cases that include it, and the values of ``terms`` in it."""
        table = self._rows.of([*self._cases, *terms])
        table = table[:, distinct(table)]
        masks, values = table[: len(self._cases)] != 0, table[len(self._cases) :]
        counts = masks.sum(axis=1)
        done: list[int] = []
        for case in np.argsort(-counts, kind="stable").tolist():
            wider = [other for other in done if not (masks[case] & ~masks[other]).any()]
            if counts[case] and all(counts[other] > counts[case] for other in wider):
                done.append(case)
                yield case, wider, values[:, masks[case]]

    def equations(self) -> Iterator[Expr]:
        """Each number in terms of earlier ones. Cells come last, so that a cache is explained by a sum."""
        fixed = [number for number in self._numbers if not variables_in(number)]
        cells = sorted((number for number in self._numbers if isinstance(number, Read)), key=lambda c: -len(c.indices))
        sums = [number for number in self._numbers if variables_in(number) and not isinstance(number, Read)]
        totals = self._totals
        terms = [ONE, *fixed, *sums, *totals.independent, *cells]
        is_invented = np.isin(list(map(id, terms)), list(map(id, totals.independent)))
        explained: dict[int, set[int]] = {}
        for case, wider, values in self._tables(terms):
            explained[case] = set()
            for number, weights in _dependencies(values[:, :_MANY_ROWS]):
                explained[case].add(number)
                is_new = not any(number in explained[other] for other in wider)
                # Each further sum slows down every query, so under a condition only a cell may need one.
                is_cheap = not wider or isinstance(terms[number], Read) or not weights[is_invented].any()
                if is_new and is_cheap and weights.any():
                    invented = totals.shortest(_parts(weights * is_invented, terms))
                    yield self._lemma(case, [*_parts(weights * ~is_invented, terms), *invented], "==")

    def inequalities(self, *, with_cases: bool) -> Iterator[Expr]:
        """The tight bounds of each case that no wider case has."""
        if not self._numbers:
            return
        own = self._own_forms()
        forms = np.concatenate([own, signs(len(self._numbers), _MAX_FORMS)])
        is_own = np.arange(len(forms)) < len(own)
        # A bound that the spec's numbers do not explain comes from the sizes and values of the samples.
        limits = 2 + is_own * sum(number.raw for number in self._numbers if isinstance(number, Const))
        bounds: dict[int, Array] = {}
        kept: dict[int, list[int]] = {}
        for case, wider, exact in self._tables(self._numbers):
            if wider and not with_cases:
                return
            values = exact.astype(np.float32)
            before = np.min([limits, *(bounds[other] for other in wider)], axis=0)
            bounds[case] = _maxima(forms, values[:, :_FEW_ROWS], before)
            new = np.flatnonzero((bounds[case] < before) & (is_own | (bounds[case] >= -1)))
            inherited = [form for other in wider for form in kept[other]]
            faces = [face for face in _tight(forms[inherited], values, before[inherited]) if face]
            kept[case] = []
            tight = zip(new, _tight(forms[new], values, bounds[case][new]), strict=True)
            for form, face in sorted(tight, key=lambda pair: -pair[1].bit_count()):
                # A bound that is met only where another is met usually follows from that one.
                if not face or (any(face & other == face for other in faces) and (wider or not is_own[form])):
                    continue
                if (forms[form] @ values).max() > bounds[case][form]:
                    bounds[case][form] = before[form]
                    continue
                faces.append(face)
                kept[case].append(int(form))
                yield self._lemma(case, _parts([*forms[form], -bounds[case][form]], [*self._numbers, ONE]), "<=")

    def limits(self) -> Iterator[Expr]:
        """Each limit that the spec tests, without its fixed amounts. The runs need not come near it."""
        for test in self._phrases.tests.about(self._scope):
            if isinstance(test, Op) and test.op in ("<", "<=", ">", ">=") and test.args[0].type == INT:
                amount, limit = test.args if test.op in ("<", "<=") else test.args[::-1]
                varying = [times(weight, term) for weight, term in linear(amount) if variables_in(term)]
                if varying:
                    yield op_of("<=", BOOL, functools.reduce(plus, varying), limit)

    def ceilings(self) -> Iterator[Expr]:
        """Bounds on sums that the spec does not mention. A counter that may leak is only at least what it counts."""
        limits = [number for number in self._numbers if not variables_in(number)]
        cells = [number for number in self._numbers if isinstance(number, Read)]
        for ceiling in (*limits, *cells, *itertools.starmap(minus, itertools.product(limits, cells))):
            yield from (op_of("<=", BOOL, total, ceiling) for total in self._totals.greatest_below(ceiling))

    def partitions(self) -> Iterator[Expr]:
        """That a sum is the total of those of each queue, or whatever else divides its elements."""
        wholes = [number for number in self._numbers if isinstance(number, Quantified)]
        for group in (bound_symbol(type(symbol)) for (symbol,) in self._phrases.scopes(1)[1:]):
            for row in self._phrases.numbers.about((*self._scope, group)):
                if isinstance(row, Quantified) and group.uid in uids(row):
                    yield from (same(whole, ghost((group,), row)) for whole in wholes)

    def _own_forms(self) -> Array:
        """The spec's comparisons, whole and without each term. ``used + need[j] <= quota`` leaves ``used <= quota``."""
        places = {key_of(number): place for place, number in enumerate(self._numbers)}
        forms = []
        for difference in self._phrases.differences.about(self._scope):
            whole = np.zeros(len(self._numbers), np.float32)
            for key, (coefficient, _) in linear(difference).parts.items():
                whole[places[key]] = coefficient
            forms += [whole, *(whole * (np.arange(len(whole)) != place) for place in np.flatnonzero(whole))]
        table = np.array(forms, np.float32).reshape(-1, len(self._numbers))
        return np.unique(np.concatenate([table, -table]), axis=0)

    def _lemma(self, case: int, parts: Parts, sign: str) -> Expr:
        left = functools.reduce(plus, (times(weight, term) for weight, term in parts if weight > 0), ZERO)
        right = functools.reduce(plus, (times(-weight, term) for weight, term in parts if weight < 0), ZERO)
        return op_of("=>", BOOL, self._cases[case], op_of(sign, BOOL, left, right))


def _is_case(test: Expr) -> bool:
    """A relation under an arbitrary comparison mostly repeats that comparison."""
    if not isinstance(test, Op):
        return True
    is_sign = isinstance(test.args[0], Read | Lookup | Quantified) and isinstance(test.args[1], Const)
    return is_sign or (test.op in ("==", "!=") and is_local(test))


class _Totals:
    """The sums that equations may add to the spec's ``numbers``. ``independent`` leaves out those that other sums over
    the same sorts determine, because a lemma about one element says more than that equation."""

    def __init__(self, phrases: Phrases, rows: WalkRows, numbers: Sequence[Expr]) -> None:
        self._rows: Final = rows.fewer(_MANY_ROWS)
        self._groups: Final[list[tuple[list[Expr], Array]]] = []
        self.independent: Final[list[Expr]] = []
        for summed in phrases.scopes(2)[1:]:
            sorts = Counter(map(type, summed))
            if len(sorts) < len(summed):
                continue
            own = [n for n in numbers if isinstance(n, Quantified) and Counter(map(type, n.symbols)) == sorts]
            totals = list(itertools.islice(phrases.totals(rows.scope, summed), _MAX_TOTALS))
            table = self._rows.of([*own, *totals])
            dependent = {number for number, _ in _dependencies(table)}
            self._groups.append((totals, table[len(own) :]))
            self.independent.extend(total for number, total in enumerate(totals, len(own)) if number not in dependent)

    def shortest(self, parts: Parts) -> Iterator[tuple[int, Expr]]:
        """``parts`` with one sum for several, where possible: the jobs that are not queued, for all less the queued."""
        for totals, table in self._groups:
            alike = [(weight, total) for weight, total in parts if any(total is other for other in totals)]
            values = np.array([weight for weight, _ in alike], np.int64) @ self._rows.of([total for _, total in alike])
            equal = [(w, totals[n]) for w, _ in alike for n in np.flatnonzero((w * table == values).all(axis=1))]
            yield from equal[:1] or alike

    def greatest_below(self, ceiling: Expr) -> Iterator[Expr]:
        """For each sort, the greatest sum that reaches ``ceiling`` and never exceeds it, unless they are equal."""
        (most,) = self._rows.of([ceiling])
        for totals, table in self._groups:
            fits = (table <= most).all(axis=1) & ((table == most) & (table > 0)).any(axis=1)
            if fits.any() and (table[best := int(np.argmax(fits * table.sum(axis=1)))] < most).any():
                yield totals[best]


def _parts(weights: Iterable[float], terms: Sequence[Expr]) -> Parts:
    return [(int(weight), term) for weight, term in zip(weights, terms, strict=True) if weight]


def _dependencies(values: Array) -> Iterator[tuple[int, Array]]:
    """Each row of ``values`` that depends on earlier ones, with integer weights whose total is 0 everywhere. The
    weights are all 0 if there are no simple ones."""
    floats = values.astype(float)
    matrix = floats @ floats.T
    scale = np.maximum(matrix.diagonal() * _ROUNDING**2, _ROUNDING)
    for number in range(len(matrix)):  # Gauss-Jordan elimination
        if matrix[number, number] > scale[number]:
            pivot = matrix[number] / matrix[number, number]
            matrix -= np.outer(matrix[:, number], pivot)
            matrix[number] = pivot
            continue
        weights = -matrix[:, number]
        weights[number] = 1
        multiples = (weights * denominator for denominator in _DENOMINATORS)
        whole = next((np.rint(w) for w in multiples if np.abs(w - np.rint(w)).max() < _ROUNDING), 0 * weights)
        yield number, whole * (np.count_nonzero(whole) <= _MAX_TERMS)


def _maxima(forms: Array, values: Array, limits: Array) -> Array:
    """The greatest value of each form, up to its limit. Most forms reach that within a few states."""
    greatest = np.full(len(forms), -np.inf)
    for some in np.split(values, [16, 128], axis=1):
        below = np.flatnonzero(greatest < limits)
        greatest[below] = np.maximum(greatest[below], (some.T @ forms[below].T).max(axis=0, initial=-np.inf))
    return np.asarray(np.minimum(greatest, limits))


def _tight(forms: Array, values: Array, bounds: Array) -> list[int]:
    """For each form, a bit for each state in which it meets its bound; 0 if that is rare, or makes it an equation."""
    is_met = forms @ values[:, :_FEW_ROWS] == bounds.astype(np.float32)[:, None]
    count = is_met.shape[1]
    faces = [int.from_bytes(row.tobytes()) for row in np.packbits(is_met, axis=1)]
    return [face if _LEAST_TIGHT * count <= face.bit_count() < count else 0 for face in faces]
