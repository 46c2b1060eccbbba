"""A `Fact` is one part of a condition with its value in one state. This file selects among facts, and words them.

`Reasoner` finds the facts that make a condition true or false. They form a tree: a *helper*, which is a condition with
a name in the spec, has the facts that give its value below it. `reasons` prints the tree, and `leaves` flattens it::

    fits(app1) is false                       not fits: size[app1] = 3 > 2 = free()
      size[app1] = 3 > 2 = free()

A comparison is always stated as it is in fact, so a false ``<=`` is shown as ``>``.
"""

from __future__ import annotations

import enum
import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final

from model.explain.comparisons import OPPOSITE, compares_integers
from model.explain.edits import CHANGED
from model.explain.orders import Order
from model.explain.terms import terms_text
from model.language import Action, Const, Expr, Lookup, Op, Symbol
from model.language.terms.partial import definedness
from model.language.terms.walking import free_symbols, walk
from model.language.vocabulary.shares import ShareComparison
from model.results.story import Reason, marked
from model.results.trace import show
from model.semantics import Environment

if TYPE_CHECKING:
    from model.explain.reasons import Reasoner

_MAX_DEPTH: Final = 3
"""Levels of helpers below a fact that are printed. Deeper ones would crowd out the cause."""

_TRUE_RELATIONS: Final = {
    "<": "less than",
    "<=": "at most",
    ">": "more than",
    ">=": "at least",
    "==": "equal to",
    "!=": "different from",
}
_FALSE_RELATIONS: Final = _TRUE_RELATIONS | {"<=": "not more than", ">=": "not less than"}
"""If ``used < quota`` is false, "not less than" also tells the reader what the spec has asked for."""


class Kind(enum.Enum):
    """What a fact is about."""

    AMOUNT = enum.auto()
    """It compares numbers or shares, as ``used(n) < capacity[n]``."""
    ORDER = enum.auto()
    """It ranks an element against a rival, as ``is_argmin`` does."""
    PRECONDITION = enum.auto()
    """Any other test, as ``phase[j] == PENDING``."""
    ENABLED = enum.auto()
    """It is ``enabled`` or ``any_enabled``."""
    HELPER = enum.auto()
    """A condition with a name. The facts ``below`` it give its value."""
    MORE = enum.auto()
    """It stands for cases that are left out."""


@dataclass(frozen=True, slots=True, eq=False)
class Fact:
    """The condition ``expr`` has the value ``holds`` in the state of ``reasoner``."""

    kind: Kind
    expr: Expr
    env: Environment
    holds: bool
    reasoner: Reasoner
    below: tuple[Fact, ...] = ()
    order: Order | None = None
    """For the kind ORDER, how the element compares with its rival."""
    label: str = ""
    """For a result of `leaves`, the outermost helper around it, such as "not fits"."""
    is_premise: bool = False
    """Whether it comes from the condition of an ``implies`` or an ``ite``."""
    is_spare: bool = False
    """Whether an earlier operand of a false ``&``, or an earlier element of a true ``any_``, is enough."""
    is_skip: bool = False
    """Whether it says why a loop has passed over an element, and so is no reason for the step itself."""

    @property
    def is_decision(self) -> bool:
        """Whether it compares amounts or ranks."""
        return self.kind in (Kind.AMOUNT, Kind.ORDER)

    @property
    def is_constant(self) -> bool:
        """Whether it is the same in every state."""
        return not self.reasoner.naming.reads_state(self.expr)

    @property
    def compares_integers(self) -> bool:
        """Whether ``expr`` is a comparison of two integers, as its author wrote it."""
        return self.kind is not Kind.HELPER and compares_integers(self.reasoner.naming, self.expr)

    @property
    def sides(self) -> tuple[Expr, ...]:
        """The two integers that it compares, or nothing."""
        return self.expr.args if self.compares_integers and isinstance(self.expr, Op) else ()

    @property
    def relation(self) -> str:
        """How the sides of a comparison are related in fact."""
        assert isinstance(self.expr, Op)
        written = self.expr.relation if isinstance(self.expr, ShareComparison) else self.expr.op
        return written if self.holds else OPPOSITE[written]

    @property
    def elements(self) -> set[tuple[object, int]]:
        """The sort and the raw value of each element that it is about."""
        return elements_in(self.expr, self.env)

    @property
    def place(self) -> object:
        """The comparison in the source. Python may have run it for several resources, or in several helpers."""
        site = self.expr.origin
        return (site.call.code, site.offset) if site else id(self.expr)

    @property
    def gist(self) -> object:
        """What it has in common with a fact that would tell a reader the same."""
        if not self.sides:
            return self.text
        return self.place, frozenset(self.elements), *(self.reasoner.value(side, self.env) for side in self.sides)

    @property
    def text(self) -> str:
        """Such as ``used(node1) = 2, which is not less than capacity[node1] = 2``."""
        text = _in_words(self)
        return f"{text}, midway through the step" if self.reasoner.has_written(self.expr) else text

    def is_edit_of(self, action: Action) -> bool:
        """Return whether a variation has put it into ``action``."""
        return self.reasoner.naming.edits.is_own(action, self.expr)

    def is_marked_in(self, action: Action) -> bool:
        """Return whether it is an edit of an inherited action. In a new action, all would have a mark."""
        return self.reasoner.naming.edits.mark(action) == CHANGED and self.is_edit_of(action)

    def stated_in(self, action: Action) -> str:
        """Return its label, its text and its mark."""
        return marked(str(self), CHANGED if self.is_marked_in(action) else "")

    def __str__(self) -> str:
        return f"{self.label}: {self.text}" if self.label else self.text


def elements_in(expr: Expr, env: Environment) -> set[tuple[object, int]]:
    """Return the sort and the raw value of each element that ``expr`` depends on."""
    return {(symbol.domain, env[symbol.uid]) for symbol in free_symbols(expr) if symbol.uid in env}


def leaves(facts: Iterable[Fact], label: str = "") -> list[Fact]:
    """Return the facts at the bottom, each with the name of the outermost helper around it."""
    found = []
    for fact in facts:
        if fact.kind is Kind.HELPER and fact.below:
            name = fact.reasoner.naming.helper_name(fact.expr)
            own_label = name if fact.holds else f"not {name}"
            for leaf in leaves(fact.below, label or own_label):
                is_premise = leaf.is_premise or fact.is_premise
                is_spare = leaf.is_spare or fact.is_spare
                found.append(replace(leaf, is_premise=is_premise, is_spare=is_spare))
        elif fact.kind is not Kind.MORE:
            found.append(replace(fact, label=fact.label or label))
    return found


def closest(facts: Iterable[Fact]) -> list[Fact]:
    """Of the amounts that one comparison in the source has compared, keep the one that is closest to its limit.

    So one resource or node stands for the others, but two different rules do not stand for each other.
    """
    groups: dict[object, list[Fact]] = {}
    for fact in facts:
        key = (fact.place, fact.holds, fact.label) if fact.kind is Kind.AMOUNT else fact
        groups.setdefault(key, []).append(fact)
    return [min(group, key=gap) for group in groups.values()]


def gap(fact: Fact) -> float:
    """Return how far the sides of a comparison differ. Two zeros say least: they come from an unused resource."""
    if not fact.sides:
        return 0
    left, right = (fact.reasoner.value(side, fact.env) for side in fact.sides)
    if left or right:
        return abs(left - right)
    tables = (part.table for part in walk(fact.expr) if isinstance(part, Lookup))
    is_used = isinstance(fact.sides[1], Const) and all(any(table.values.values()) for table in tables)
    return 0 if is_used else math.inf


def reasons(facts: Iterable[Fact], depth: int = 0, *, is_later: bool = False) -> Iterator[tuple[Reason, Fact]]:
    """Yield the facts as indented lines, each with the fact that it states. Those about constants are left out."""
    if depth > _MAX_DEPTH:
        return
    for fact in facts:
        if fact.is_constant and fact.kind is not Kind.AMOUNT:
            continue
        text = fact.text
        is_after = fact.reasoner.is_later
        if len(fact.below) == 1 and fact.below[0].expr is fact.expr:  # a helper that is one comparison or cell
            fact = fact.below[0]
            text = text if fact.text == text else f"{text}: {fact.text}"
        yield Reason(depth, f"afterwards, {text}" if is_after and not is_later else text), fact
        yield from reasons(fact.below, depth + 1, is_later=is_after)
        if depth < _MAX_DEPTH:
            for line in terms_text(fact):
                yield Reason(depth + 1, line), replace(fact, kind=Kind.MORE)


def _in_words(fact: Fact) -> str:
    """Return a fact with the values that it compares, or else as "... is true" or "... is false"."""
    expr, env, reasoner = fact.expr, fact.env, fact.reasoner
    naming = reasoner.naming
    if fact.kind is Kind.MORE:
        return "and so on"
    if fact.order is not None:
        return str(fact.order)
    defined = definedness(expr)
    if defined is not None and not reasoner.value(defined, env):
        return f"{naming.short(expr, env)} has no value, because computing it raises an error"
    about_timer = reasoner.timer_text(expr, env)
    if about_timer:
        return about_timer
    if fact.kind not in (Kind.HELPER, Kind.ENABLED):
        if isinstance(expr, ShareComparison):
            return _shares_in_words(fact, expr)
        if isinstance(expr, Op):
            compares_values = expr.op in OPPOSITE and not isinstance(expr.args[0], Symbol | Lookup)
            if fact.compares_integers or (compares_values and not naming.is_construct(expr)):
                return _comparison_in_words(fact, expr)
    return f"{naming.short(expr, env)} is {show(fact.holds)}"


def _shares_in_words(fact: Fact, expr: ShareComparison) -> str:
    naming = fact.reasoner.naming
    names = [naming.share_text(share, expr.origin, fact.env) for share in expr.shares]
    values = [fact.reasoner.orders.value_text(share, fact.env) for share in expr.shares]
    compared = _compared(names[0] or values[0], values[0], fact, values[1], names[1] or values[1])
    return compared if any(names) else f"{naming.short(expr, fact.env)} is {show(fact.holds)}: {compared}"


def _comparison_in_words(fact: Fact, expr: Op) -> str:
    left, right = fact.reasoner.naming.operands(expr, fact.env)
    left_value, right_value = (fact.reasoner.orders.value_text(side, fact.env) for side in expr.args)
    if right == left_value == right_value == "0" and fact.kind is Kind.PRECONDITION:
        return f"{left} = 0"
    is_literal = right == right_value
    if is_literal and fact.relation == "==":
        return f"{left} = {left_value}"
    if is_literal and fact.relation == "!=":
        return f"{left} = {left_value}, not {right_value}"
    return _compared(left, left_value, fact, right_value, right)


def _compared(left: str, left_value: str, fact: Fact, right_value: str, right: str) -> str:
    """Return such as "size[app1] = 3, which is more than free() = 2". A literal stands once."""
    words = (_TRUE_RELATIONS if fact.holds else _FALSE_RELATIONS)[fact.relation]
    left_side = f"{left_value} is" if left == left_value else f"{left} = {left_value}, which is"
    right_side = right_value if right == right_value else f"{right} = {right_value}"
    return f"{left_side} {words} {right_side}"
