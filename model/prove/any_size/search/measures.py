"""The numbers, conditions and orders of which deductions about a tail are made. All come from the spec's own text."""

import functools
import itertools
from collections.abc import Iterator
from typing import Final, NamedTuple

import numpy as np

from model.language import Const, Expr, Read, Sort
from model.language.terms.types import BOOL, EnumType
from model.language.terms.walking import walk
from model.parameters.smt.terms import (
    ONE,
    TRUE,
    ZERO,
    either,
    freshened,
    ite_of,
    key_of,
    minus,
    name_of,
    no,
    op_of,
    same,
    variables_in,
)
from model.prove.any_size.logic.consequences import Consequences, closed
from model.prove.any_size.logic.linear import linear
from model.prove.any_size.logic.orders import precedes, strictness
from model.prove.any_size.logic.tails import Tail
from model.prove.any_size.search.phrases import ExpressionKind, Phrases, is_local, opposite, uids
from model.prove.any_size.search.samples import BoundSymbols, Samples
from model.prove.any_size.search.stages import cells_of
from model.prove.any_size.search.stated_rank import readings
from model.prove.any_size.search.waiting_steps import Bits, WaitingSteps
from model.results.argument import Order

_MAX_LIMITS: Final = 2
"""Of a number that rises. The second is for the case that the first holds only in the samples."""


class Measure(NamedTuple):
    """A number that seems never to be negative, and the steps that change it."""

    number: Expr
    rises: Bits
    falls: Bits


class Filter(NamedTuple):
    """A condition that selects elements, the steps before which it holds, and those that change it."""

    condition: Expr
    holds: Bits
    changes: Bits


class DeductionParts:
    """The parts of deductions that follow ``tail``, the simplest first."""

    def __init__(self, logic: Consequences, tail: Tail, samples: Samples) -> None:
        self._logic: Final = logic
        self._phrases: Final = Phrases(logic.read, [logic.start, *logic.steps.values()])
        for level in tail.claim.remarks.rank:
            for term in itertools.chain.from_iterable(readings(level)):
                self._phrases.numbers.add(term.body)
        symbols = [symbol for sort in tail.machine.sorts for symbol in self.pair(sort)]
        self.steps: Final = WaitingSteps(logic, tail, symbols, samples)
        self.everything: Final = self._filter(TRUE)
        self._measures: Final[dict[str, list[Measure]]] = {}

    def pair(self, sort: type[Sort]) -> BoundSymbols:
        """The two symbols for arbitrary elements of ``sort``."""
        return self._phrases.scope([sort, sort])

    def _about(self, kind: ExpressionKind, named: BoundSymbols, most: int) -> list[Expr]:
        """The phrases about up to ``most`` arbitrary elements, and then those that mention ``named`` ones too."""
        scopes = [(*scope, *some) for some in ((), named) for scope in self._phrases.scopes(most)]
        return list({key_of(phrase): phrase for scope in scopes for phrase in kind.about(scope)}.values())

    # ---- numbers

    def measures(self, named: BoundSymbols) -> list[Measure]:
        """Whether a condition holds, and how far a number is from a limit."""
        numbers = self._about(self._phrases.numbers, named, 2)
        limits = [number for number in numbers if not variables_in(number)]
        phrases = [*self._about(self._phrases.flags, named, 2), *numbers, *self._about(self._two_members, (), 1)]
        for difference in self._about(self._phrases.differences, (), 2):
            if len(variables_in(difference)) > 1:  # such as the pods that a gang lacks, in any of several states
                phrases += [difference, linear(minus(ZERO, difference)).expr()]
        found = []
        for phrase in sorted(filter(variables_in, phrases), key=lambda phrase: not is_local(phrase)):
            if (key := key_of(phrase)) not in self._measures:
                self._measures[key] = list(self._measures_of(phrase, limits))
            found += self._measures[key]
        return found

    @functools.cached_property
    def _two_members(self) -> ExpressionKind:
        """A gang may go back and forth between two phases, but leave them for good."""
        found = ExpressionKind()
        for cell in cells_of(self._logic.read.signature):
            if isinstance(cell.type, EnumType):
                for pair in itertools.combinations(cell.type.members, 2):
                    found.add(either(*(same(cell, Const(member)) for member in pair)))
        return found

    def _measures_of(self, phrase: Expr, limits: list[Expr]) -> Iterator[Measure]:
        rises, falls = self.steps.changes(phrase)
        if phrase.type == BOOL:
            yield Measure(ite_of(phrase, ONE, ZERO), rises, falls)
            yield Measure(ite_of(opposite(phrase), ONE, ZERO), falls, rises)
            return
        ends = self._logic.read.signature.ends[phrase.variable.name] if isinstance(phrase, Read) else []
        floors = [end.bound for end in ends if not end.is_upper] or [ZERO]
        ceilings = [end.bound for end in ends if end.is_upper]
        ceilings = ceilings or [limit for limit in limits if uids(limit) <= uids(phrase)]
        for amount in filter(self._seems_natural, (minus(phrase, floor) for floor in floors)):
            yield Measure(amount, rises, falls)
        rooms = filter(self._seems_natural, (linear(minus(ceiling, phrase)).expr() for ceiling in ceilings))
        for room in itertools.islice(rooms, _MAX_LIMITS):
            yield Measure(room, falls, rises)

    def _seems_natural(self, number: Expr) -> bool:
        return self.steps.always(op_of(">=", BOOL, number, ZERO))

    # ---- conditions

    def _filter(self, condition: Expr) -> Filter:
        before, after = self.steps.truth(condition)
        return Filter(condition, before, before ^ after)

    def filters(self, named: BoundSymbols) -> list[Filter]:
        """That an element has a flag, is one of the ``named``, or precedes one; a guard's test of the whole state,
        such as that no gang reserves; and the opposites."""
        plain = self._about(self._phrases.flags, named, 1)
        for one in named:
            element, _ = self.pair(type(one))
            plain.append(same(element, one))
            plain += [precedes(order, element, one) for order in self.orders if type(order.later) is type(one)]
        plain += self._phrases.tests.about(())
        return list(map(self._filter, [*plain, *map(opposite, plain)]))

    def rivals(self, sort: type[Sort]) -> list[Filter]:
        """That the second symbol of ``sort`` is now ahead of the first, as a waiting gang of a higher priority is."""
        element, rival = self.pair(sort)
        changing = [order for order in self.orders if type(order.later) is sort and variables_in(order.precedes)]
        return [self._filter(precedes(order, rival, element)) for order in changing]

    # ---- orders

    @functools.cached_property
    def orders(self) -> list[Order]:
        """Those that read the state come first, and among those the ones that order more pairs."""
        found: dict[bytes, tuple[int, Order]] = {}
        for order in self._relations():
            element, earlier = self.pair(type(order.later))
            holds, _ = self.steps.truth(precedes(order, earlier, element))
            key = repr(holds.shape).encode() + holds.tobytes()
            if key in found or not holds.any() or not self.steps.always(no(precedes(order, element, element))):
                continue
            if self.steps.always(closed("all", *strictness(order))):
                found[key] = (int(np.unpackbits(holds).sum()), order)
        by_pairs = [order for _, order in sorted(found.values(), key=lambda entry: -entry[0])]
        return sorted(by_pairs, key=lambda order: not variables_in(order.precedes))

    def _relations(self) -> Iterator[Order]:
        """Each condition of an action on two elements of one sort, and its negation, in both directions."""
        roots = [guard for step in self._logic.steps.values() for guard in step.guards]
        roots += [
            update.condition for action in self._logic.read.signature.machine.actions for update in action.updates
        ]
        for part in {name_of(part).text: part for part in walk(TRUE, *roots) if part.type == BOOL}.values():
            match name_of(part).free:
                case (Sort() as one, Sort() as other) if type(one) is type(other):
                    for body in (freshened(part), no(freshened(part))):
                        yield Order(one, other, body)
                        yield Order(other, one, body)
