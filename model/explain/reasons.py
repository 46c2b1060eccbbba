"""Says why a condition has its value, by the comparisons and cells that decide it: ``total() = 5 > 4``.

This one walk explains a violated property, a blocked guard and the conditions inside a step. It tells two kinds of
facts apart. A comparison of amounts or of ranks is a *decision* of the design. Any other test, such as
``phase[j] == PENDING`` or ``asks[a] > 0``, only says whose turn it is, and the steps of a run show that already.
"""

from __future__ import annotations

import enum
import itertools
import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Final, TypeAlias

from model.explain.edits import CHANGED
from model.explain.naming import Naming
from model.explain.orders import Order, Orders
from model.explain.terms import Case, terms_text
from model.explain.timers import timer_fact
from model.language import Action, After, Const, Expr, Ite, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values
from model.language.terms.partial import definedness
from model.language.terms.types import BOOL, INT
from model.language.terms.variables import Table
from model.language.terms.walking import free_symbols, walk
from model.language.vocabulary.ranking import Ranked
from model.language.vocabulary.shares import ShareComparison
from model.results.story import Reason, marked
from model.results.trace import show
from model.semantics import Environment, Semantics, State

OPPOSITE: Final = {"==": "!=", "!=": "==", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}
Ordering: TypeAlias = ShareComparison | Ranked
_MAX_DEPTH: Final = 3
_MAX_CASES: Final = 4
"""Of a condition that needs all its cases, those that the reasons list."""
_MAX_VISITS: Final = 1_500
"""Parts of one condition that are explained. That takes about a tenth of a second, and nobody reads more."""


class Kind(enum.Enum):
    """What a fact is about."""

    AMOUNT = enum.auto()
    ORDER = enum.auto()
    TURN = enum.auto()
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
    label: str = ""
    """For a result of `leaves`, the outermost helper around it, such as "not fits"."""
    is_premise: bool = False
    is_spare: bool = False
    """Whether an earlier operand of a false ``&``, or an earlier element of a true ``any_``, is enough."""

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
        return self.kind is not Kind.HELPER and self.reasoner.compares_integers(self.expr)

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
        """Such as ``used(node1) = 2 >= 2 = capacity[node1]``."""
        text = self.reasoner.text(self)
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
            found += [
                replace(leaf, is_premise=leaf.is_premise or fact.is_premise, is_spare=leaf.is_spare or fact.is_spare)
                for leaf in leaves(fact.below, label or (name if fact.holds else f"not {name}"))
            ]
        elif fact.kind is not Kind.MORE:
            found.append(replace(fact, label=fact.label or label))
    return found


def closest(facts: Iterable[Fact]) -> list[Fact]:
    """Of the amounts that one comparison in the source has compared, keep the one that is closest to its limit.

    So one resource or node stands for the others, but two different rules do not stand for each other.
    """
    groups: dict[object, list[Fact]] = {}
    for fact in facts:
        groups.setdefault((fact.place, fact.holds, fact.label) if fact.kind is Kind.AMOUNT else fact, []).append(fact)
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


class Reasoner:
    """Explains conditions in ``state``, or in the step from it to ``after``.

    If one of several cases is enough for a value, it takes the first. With ``is_thorough`` it takes all of them, except
    that the decisions in a false conjunction do not count while it is not their turn.
    """

    def __init__(
        self,
        semantics: Semantics,
        naming: Naming,
        state: State,
        after: State | None = None,
        *,
        is_thorough: bool = False,
        is_later: bool = False,
        start: State | None = None,
    ) -> None:
        self._after, self._is_thorough = after, is_thorough
        self.semantics: Final = semantics
        self.naming: Final = naming
        self.state: Final = state
        self.is_later: Final = is_later
        """Whether ``state`` is that of ``after``, and the one before was asked about."""
        self.start: Final = start
        """If ``state`` lies within a step, after a loop or ``then()``, the state in which that step began."""
        self.orders: Final = Orders(semantics, naming, self.value)
        self._visits = 0

    def value(self, expr: Expr, env: Environment) -> int:
        """Return the raw value of ``expr``."""
        return self.semantics.evaluate(expr, self.state, env, self._after)

    def has_written(self, expr: Expr) -> bool:
        """Return whether the step has changed a variable of ``expr``, so that no state of the run has its value."""
        if self.start is None:
            return False
        values = zip(self.semantics.cells, self.start, self.state, strict=False)  # local cells come last
        written = {cell.variable.name for cell, before, now in values if before != now}
        return any(isinstance(part, Read) and part.variable.name in written for part in walk(expr))

    def facts(self, expr: Expr, env: Environment) -> list[Fact]:
        """Return the facts that give the condition ``expr`` its value."""
        self._visits = 0
        return self._facts(expr, env)

    def _facts(self, expr: Expr, env: Environment) -> list[Fact]:
        self._visits += 1
        if isinstance(expr, Const):
            return []
        fact = Fact(Kind.TURN, expr, env, bool(self.value(expr, env)), self)
        if expr.stands_for is not None:
            return [replace(fact, kind=Kind.ENABLED)]
        is_encoded = self.naming.is_construct(expr) and not isinstance(expr, Ordering)
        if is_encoded or self._visits > _MAX_VISITS or self.timer_text(expr, env):
            return [fact]
        below = self._below(fact)
        return [replace(fact, kind=Kind.HELPER, below=tuple(below))] if self.naming.helper_name(expr) else below

    def _below(self, fact: Fact) -> list[Fact]:
        expr, env = fact.expr, fact.env
        match expr:
            case ShareComparison():
                return [replace(fact, kind=Kind.AMOUNT)]
            case Ranked():
                return self._ranked(fact, expr)
            case Op(op="&" | "|" as op):
                cases = ((operand, env) for side in expr.args for operand in self.operands(side, op))
                return self._cases(fact, cases, is_one_enough=fact.holds == (op == "|"))
            case Op(op="=>", args=(premise, conclusion)):
                is_due = self.value(premise, env)
                premises = [] if is_due and fact.holds else self._facts(premise, env)
                premises = [replace(part, is_premise=True) for part in premises]
                return [*(self._facts(conclusion, env) if is_due else ()), *premises]
            case Op(op="~", args=(operand,)):
                return self._facts(operand, env)
            case Op(args=(left, right)) if left.type == BOOL:
                return [*self._facts(left, env), *self._facts(right, env)]
            case Op() if self.compares_integers(expr) and self._weighs_amounts(expr):
                return [] if self._compares_with_itself(expr, env) else [replace(fact, kind=Kind.AMOUNT)]
            case Quantified(kind=kind, body=body):
                cases = ((body, inner) for inner in self.bindings(expr, env))
                return self._cases(fact, cases, is_one_enough=fact.holds == (kind == "any"))
            case Ite(condition=condition, then=then, otherwise=otherwise):
                taken = then if self.value(condition, env) else otherwise
                return [*self._facts(taken, env), *(replace(f, is_premise=True) for f in self._facts(condition, env))]
            case Let(definition=definition) if definition.stage is not None:
                inner = expr.environment(env)
                state = self.semantics.state_of(definition, self.state, inner)
                return [] if state is None else self._midway(state).facts(definition.body, inner)
            case Let(definition=definition):
                return self._facts(definition.body, expr.environment(env))
            case After(body=body) if self._after is not None:
                return self._later(self._after).facts(body, env)
        return [fact]

    def _midway(self, state: State) -> Reasoner:
        return Reasoner(self.semantics, self.naming, state, is_thorough=self._is_thorough, start=self.state)

    def _later(self, after: State) -> Reasoner:
        return Reasoner(self.semantics, self.naming, after, after, is_thorough=self._is_thorough, is_later=True)

    def _cases(self, whole: Fact, cases: Iterable[Case], *, is_one_enough: bool) -> list[Fact]:
        deciding = (self._facts(*case) for case in cases if bool(self.value(*case)) == whole.holds)
        if is_one_enough and (not self._is_thorough or (whole.holds and isinstance(whole.expr, Op))):
            return next(deciding, [])
        if not self._is_thorough:
            groups = list(itertools.islice(filter(self._has_news, deciding), _MAX_CASES + 1))
            more = [replace(whole, kind=Kind.MORE)] if len(groups) > _MAX_CASES else []
            return [*itertools.chain.from_iterable(groups[:_MAX_CASES]), *more]
        groups = list(itertools.takewhile(lambda _: self._visits <= _MAX_VISITS, deciding))
        is_conjunction = isinstance(whole.expr, Op)
        turns = (group for group in groups if not any(leaf.is_decision for leaf in leaves(group)))
        if is_one_enough and is_conjunction and (out_of_turn := list(turns)):
            groups = out_of_turn
        elif is_one_enough and (is_conjunction or whole.holds):
            groups[1:] = ([replace(fact, is_spare=True) for fact in group] for group in groups[1:])
        return list(itertools.chain.from_iterable(groups))

    @staticmethod
    def _has_news(facts: list[Fact]) -> bool:
        return any(not fact.is_constant for fact in facts)

    def _ranked(self, fact: Fact, expr: Ranked) -> list[Fact]:
        """Compare with a better rival or, if there is none, with the one that ties longest."""
        is_candidate, is_best = expr.args
        if not self.value(is_candidate, fact.env):
            return self._facts(is_candidate, fact.env) or [fact]
        if not isinstance(is_best, Quantified):
            return [fact]
        (rival,) = is_best.symbols
        pairs = [pair for pair in self.bindings(is_best, fact.env) if pair[rival.uid] != fact.env[expr.element.uid]]
        deciding = (pair for pair in pairs if fact.holds or not self.value(is_best.body, pair))
        orders = filter(None, (self.orders.between(is_best.body, expr.element, rival, pair) for pair in deciding))
        order = max(orders, key=lambda order: len(order.ties), default=None)
        found = [] if order is None else [replace(fact, kind=Kind.ORDER, order=order)]
        if not fact.holds:
            return found
        return [*self._lost_earlier(is_best.body, pairs), *found, *self._facts(is_candidate, fact.env)]

    def _lost_earlier(self, is_no_worse: Expr, pairs: list[Environment]) -> list[Fact]:
        """Find a rival that is no candidate because it has lost another ranking, as that of its own queue."""
        match is_no_worse:
            case Op(op="|", args=(Op(op="~") as is_out, _)) if self._is_thorough:
                facts = (leaves(self._facts(is_out, pair)) for pair in pairs if self.value(is_out, pair))
                lost = (fact for group in facts for fact in group if fact.kind is Kind.ORDER and not fact.holds)
                return list(itertools.islice(lost, 1))
        return []

    def operands(self, expr: Expr, op: str) -> list[Expr]:
        """Flatten a chain of ``op``, but keep the helpers in it."""
        found, todo = [], [expr]
        while todo:
            part = todo.pop()
            if (
                isinstance(part, Op)
                and part.op == op
                and not (self.naming.is_named(part) or isinstance(part, Ordering))
            ):
                todo += reversed(part.args)
            else:
                found.append(part)
        return found

    def bindings(self, expr: Quantified, env: Environment) -> Iterator[Environment]:
        """Yield ``env`` with each value of the symbols of ``expr``."""
        for values in itertools.product(*bound_values(self.semantics.machine, expr)):
            yield env | {symbol.uid: raw for symbol, raw in zip(expr.symbols, values, strict=True)}

    def compares_integers(self, expr: Expr) -> bool:
        """Return whether ``expr`` compares two integers, and is no encoding of something else."""
        match expr:
            case Op(args=(Lookup(table=table), _)) if type(table) is not Table:
                return False
            case Op(op=op, args=(left, _)) if op in OPPOSITE and left.type == INT:
                return not self.naming.is_construct(expr)
        return False

    def _compares_with_itself(self, expr: Op, env: Environment) -> bool:
        """That happens if a job is among its own rivals."""
        left, right = expr.args
        if type(left) is not type(right) or self.value(left, env) != self.value(right, env):
            return False
        return self.naming.text(left, env) == self.naming.text(right, env)

    def _weighs_amounts(self, expr: Op) -> bool:
        """Tell a limit from a test for "any", as ``asks[a] > 0``, and from a number that serves as a name."""
        left, right = expr.args
        if isinstance(right, Const) and right.raw == 0 and expr.op in ("==", "!=", ">"):
            is_difference = isinstance(left, Op) and left.op == "-"
            return is_difference or (isinstance(left, Read) and left.variable.is_local)
        is_stage = isinstance(left, Read | Symbol) and isinstance(right, Const)
        return expr.op not in ("==", "!=") or not (is_stage or not self.naming.reads_state(expr))

    def text(self, fact: Fact) -> str:
        """Return a fact of this state in words."""
        expr, env = fact.expr, fact.env
        if fact.kind is Kind.MORE:
            return "and so on"
        if fact.order is not None:
            return str(fact.order)
        if (defined := definedness(expr)) is not None and not self.value(defined, env):
            return f"{self.naming.short(expr, env)} has no value: it uses an element that is none"
        if text := self.timer_text(expr, env):
            return text
        is_plain = fact.kind in (Kind.HELPER, Kind.ENABLED)
        if isinstance(expr, ShareComparison) and not is_plain:
            names = [self.naming.share_text(share, expr.origin, env) for share in expr.shares]
            values = [self.orders.value_text(share, env) for share in expr.shares]
            compared = _compared(names[0] or values[0], values[0], fact.relation, values[1], names[1] or values[1])
            return compared if any(names) else f"{self.naming.short(expr, env)} is {show(fact.holds)}: {compared}"
        is_enum = isinstance(expr, Op) and expr.op in OPPOSITE and not isinstance(expr.args[0], Symbol | Lookup)
        if is_plain or not (fact.compares_integers or (is_enum and not self.naming.is_construct(expr))):
            return f"{self.naming.short(expr, env)} is {show(fact.holds)}"
        assert isinstance(expr, Op)
        left, right = self.naming.operands(expr, env)
        a, b = (self.orders.value_text(side, env) for side in expr.args)
        if right == a == b == "0" and fact.kind is Kind.TURN:
            return f"{left} = 0"
        if right == b and fact.relation in ("==", "!="):
            return f"{left} = {a}" + (f", not {b}" if fact.relation == "!=" else "")
        return _compared(left, a, fact.relation, b, right)

    def timer_text(self, expr: Expr, env: Environment) -> str | None:
        """Return a fact such as "boot[node1] is off" if ``expr`` tests a timer."""
        return timer_fact(self.semantics, self.naming, expr, self.state, env)


def reasons(facts: Iterable[Fact], depth: int = 0, *, is_later: bool = False) -> Iterator[tuple[Reason, Fact]]:
    """Yield the facts as indented lines, each with the fact that it states. Those about constants are left out."""
    if depth > _MAX_DEPTH:
        return
    for fact in facts:
        if fact.is_constant and fact.kind is not Kind.AMOUNT:
            continue
        text, is_after = fact.text, fact.reasoner.is_later
        if len(fact.below) == 1 and fact.below[0].expr is fact.expr:  # a helper that is one comparison or cell
            fact = fact.below[0]
            text = text if fact.text == text else f"{text}: {fact.text}"
        yield Reason(depth, f"afterwards, {text}" if is_after and not is_later else text), fact
        yield from reasons(fact.below, depth + 1, is_later=is_after)
        if depth < _MAX_DEPTH:
            for line in terms_text(fact):
                yield Reason(depth + 1, line), replace(fact, kind=Kind.MORE)


def _compared(left: str, a: str, relation: str, b: str, right: str) -> str:
    """Return ``left = a < b = right``. A literal stands once."""
    return " ".join([*([left, "="] if left != a else []), a, relation, b, *(["=", right] if right != b else [])])
