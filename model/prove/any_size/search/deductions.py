"""Guesses single deductions of `logic.tails` from sample steps.

A guess is likely if none of the steps that are left refutes it, and useful if it rules some of them out. For example,
no step takes a gang out of DONE. So that phase settles, which rules out the steps of `finish`.
"""

import functools
import itertools
import operator
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from model.language import Expr, Property, Sort
from model.language.terms.walking import free_symbols, walk
from model.parameters.smt.terms import FALSE, ZERO, elements, ite_of, numbered, replaced, variables_in
from model.prove.any_size.logic.orders import precedes
from model.prove.any_size.logic.tails import is_disabled, is_first
from model.prove.any_size.search.measures import DeductionParts, Filter, Measure
from model.prove.any_size.search.phrases import is_local, uids
from model.prove.any_size.search.samples import BoundSymbols
from model.prove.any_size.search.waiting_steps import Bits, count_of, somewhere
from model.results.argument import Deduction, Disabling, ElementNaming, Order, Settling

_INDUCTION_ROUNDS: Final = 3
"""Each round assumes less of the earlier elements. Later ones have nothing left to assume."""


@dataclass(frozen=True, slots=True, eq=False)
class Guess:
    """``deduction`` is wrong if a ``refuting`` step is left, and otherwise rules out the ``excluded`` ones."""

    deduction: Deduction
    refuting: Bits
    excluded: Bits


class Guesser:
    """Guesses for ``claim`` that may mention the ``named`` elements."""

    def __init__(self, vocabulary: DeductionParts, claim: Property, named: BoundSymbols) -> None:
        self._vocabulary: Final = vocabulary
        self._steps: Final = vocabulary.steps
        self._claim: Final = claim
        self._named: Final = named
        self._measures: Final = vocabulary.measures(named)
        self.plain_disablings: Final = list(self._disablings([vocabulary.everything]))

    def about_all(self, left: Bits) -> Iterator[Guess]:
        """Guesses about all elements alike."""
        yield from self._settlings(left, [self._vocabulary.everything])
        yield from self.plain_disablings
        for order in sorted(self._vocabulary.orders, key=lambda order: len(variables_in(order.precedes))):
            yield from self._inductions(left, order)

    def about_some(self, left: Bits) -> Iterator[Guess]:
        """Those, and then guesses about the elements that a filter selects, which are more often accidents."""
        yield from self.about_all(left)
        filters = self._vocabulary.filters(self._named)
        yield from self._settlings(left, filters)
        yield from sorted(self._disablings(filters), key=lambda guess: -count_of(guess.excluded & left))

    def _symbols(self, *bodies: Expr) -> BoundSymbols:
        named = frozenset(uids(*self._named))
        return elements({symbol.uid: symbol for body in bodies for symbol in free_symbols(body, named)}.values())

    def _settlings(self, left: Bits, filters: Sequence[Filter]) -> Iterator[Guess]:
        for number, rises, falls in _falling(left, self._measures, filters, self._named):
            yield Guess(Settling(self._symbols(number), (number,)), somewhere(rises), somewhere(rises | falls))

    def _inductions(self, left: Bits, order: Order) -> Iterator[Guess]:
        """Suppose that the earlier elements are wholly at rest, and see what then settles of this one. If that is not
        everything, suppose only that much of the earlier ones, and try again."""
        steps = self._steps
        element, earlier = self._vocabulary.pair(type(order.later))
        is_earlier, is_still_earlier = steps.truth(precedes(order, earlier, element))
        reordering = somewhere(is_earlier ^ is_still_earlier)
        if (reordering & left).any():
            return

        def undisturbed(changing: Bits) -> Bits:
            return ~steps.by(element, is_earlier & steps.swapped(steps.by(element, changing), element, earlier))

        own = [measure for measure in self._measures if uids(measure.number) & uids(element, earlier) == uids(element)]
        changing = self._own_changes(element, own)
        for _ in range(_INDUCTION_ROUNDS):
            numbers, rising, changing = self._chain(left & undisturbed(changing), own, element, earlier)
            if not numbers:
                return
            refuting = somewhere(rising & undisturbed(changing)) | reordering
            if not (refuting & left).any():
                yield Guess(Settling(self._symbols(element, *numbers), numbers, order), refuting, somewhere(changing))
                return

    def _chain(
        self, left: Bits, measures: Sequence[Measure], element: Sort, earlier: Sort
    ) -> tuple[tuple[Expr, ...], Bits, Bits]:
        """Numbers of ``element`` that settle in turn, the steps that refute that, and the steps that change one."""
        vocabulary = self._vocabulary
        choices = ([vocabulary.everything], [*vocabulary.rivals(type(element)), *vocabulary.filters(())])
        numbers: list[Expr] = []
        rising = changing = self._steps.none
        own_changes = self._own_changes(element, measures)
        while (left & own_changes & ~changing).any():
            found = (one for filters in choices for one in _falling(left & ~changing, measures, filters, (earlier,)))
            if (measure := next(found, None)) is None:
                break
            numbers.append(measure.number)
            rising = rising | (self._steps.by(element, measure.rises) & ~changing)
            changing = changing | self._steps.by(element, measure.rises | measure.falls)
        return tuple(numbers), rising, changing

    def _own_changes(self, element: Sort, measures: Sequence[Measure]) -> Bits:
        """The steps that change a cell of ``element``."""
        changes = (self._steps.by(element, rises | falls) for number, rises, falls in measures if is_local(number))
        return functools.reduce(operator.or_, changes, self._steps.none)

    def _disablings(self, filters: Sequence[Filter]) -> Iterator[Guess]:
        """Short guards come first, because each becomes a premise of all later queries."""
        sizes = [len(list(walk(*(action.guard for action in fair.actions)))) for fair in self._claim.fairness]
        for number in sorted(range(len(sizes)), key=sizes.__getitem__):
            fairness = self._claim.fairness[number]
            places = numbered(elements(fairness.apart)).values()
            symbols = tuple(self._vocabulary.pair(sort)[place] for sort, place in places if place < 2)
            if len(symbols) < len(fairness.apart):
                continue
            before, after = self._steps.truth(is_disabled(fairness, symbols))
            wrong = self._steps.none if fairness.strong else before & ~after
            for member in fairness.members():
                wrong = wrong | self._steps.taken(member, symbols)
            for condition, holds, changes in filters:
                if uids(condition) <= uids(*symbols, *self._named):
                    refuting = somewhere(changes | (holds & wrong))
                    yield Guess(Disabling(number, symbols, condition), refuting, somewhere(holds & ~(before & after)))


def _falling(
    left: Bits, measures: Sequence[Measure], filters: Sequence[Filter], given: BoundSymbols
) -> Iterator[Measure]:
    """The measures that fall and never rise where a constant filter holds, those with the most evidence first.

    A filter is about the measure's elements, or the ``given`` ones. Others mostly exploit the small size.
    """
    moving = [measure for measure in measures if (measure.falls & left).any()]
    found = []
    for condition, holds, changes in filters:
        selected = holds & left
        if not selected.any() or (changes & left).any():
            continue
        for number, rises, falls in moving:
            if not (rises & selected).any() and (falls & selected).any() and uids(condition) <= uids(number, *given):
                evidence = count_of(falls & selected) if is_local(number) else 0
                found.append(
                    (evidence, Measure(ite_of(condition, number, ZERO), (rises & holds) | changes, falls & holds))
                )
    return (measure for _, measure in sorted(found, key=lambda entry: -entry[0]))


def namings(vocabulary: DeductionParts, sorts: Sequence[type[Sort]], left: Bits) -> Iterator[tuple[Sort, Guess]]:
    """Yield each element that seems to stay the first with some flag. In an empty order, any of them is first."""
    steps = vocabulary.steps
    empty = [Order(sort("earlier"), sort("later"), FALSE) for sort in sorts]
    for order, (condition, _, _) in itertools.product([*vocabulary.orders, *empty], vocabulary.filters(())):
        element, _ = vocabulary.pair(type(order.later))
        if uids(condition) != uids(element) or not variables_in(condition):
            continue
        before, after = steps.truth(is_first(ElementNaming(element, condition, order)))
        refuting = ~somewhere(before) | somewhere(before & ~after)
        if not (refuting & left).any():
            first = type(element)("first")
            steps.name(first, steps.by(element, before))
            yield (
                first,
                Guess(ElementNaming(first, replaced(condition, {element.uid: first}), order), refuting, steps.none),
            )
