"""Says why a condition has its value, by the comparisons and cells that decide it.

"``fits(a) & (phase[a] == PENDING)`` is false" does not tell a reader what to look at. So a `Reasoner` walks down the
condition, follows only the operands that have the deciding value, and returns what it finds there as `Fact`s::

    fits(app1) is false                       a helper of the spec, with the facts below it
      size[app1] = 3 > 2 = free()

This one walk explains a violated property, a blocked guard and the conditions inside a step. It tells two kinds of
facts apart. A comparison of amounts or of ranks is a *decision* of the design. Any other test, such as
``phase[j] == PENDING`` or ``asks[a] > 0``, only says whose *turn* it is, and the steps of a run show that already.

A *construct* is a set, a queue or another data type of the language. Its encoding in cells would mean nothing to the
spec's author, so the walk stops there. `facts` has the results, and puts them into words.

A *cell* is one entry of a state variable, such as ``phase[j]``. A *helper* is a condition to which the spec gives a
name. Every value is encoded as an integer, its *raw* value, and an `Environment` maps the ``uid`` of each bound symbol
to one. `Semantics` evaluates expressions, and `Naming` prints them in the author's words.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final, TypeAlias

from model.explain.facts import OPPOSITE, Fact, Kind, leaves
from model.explain.naming import Naming
from model.explain.orders import Orders
from model.explain.terms import Case
from model.explain.timers import timer_fact
from model.language import After, Const, Expr, Ite, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values
from model.language.terms.types import BOOL, INT
from model.language.terms.variables import Table
from model.language.terms.walking import walk
from model.language.vocabulary.ranking import Ranked
from model.language.vocabulary.shares import ShareComparison
from model.semantics import Environment, Semantics, State

Ordering: TypeAlias = ShareComparison | Ranked
"""A comparison of two ratios, or a test such as ``is_argmin``. Both are encoded as an ``&``, but explained whole."""
_MAX_CASES: Final = 4
"""If a value depends on all cases of a condition, as that of a true ``all_`` does, at most this many are listed."""
_MAX_VISITS: Final = 1_500
"""Parts of one condition that are explained. That takes about a tenth of a second, and nobody reads more."""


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
        self._after = after
        self._is_thorough = is_thorough
        self.semantics: Final = semantics
        self.naming: Final = naming
        self.state: Final = state
        self.is_later: Final = is_later
        """Whether this reasoner explains the inside of an ``after(...)``, so ``state`` is the one after the step."""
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
        """Explain one part of the condition. A constant needs no explanation, and some parts are not taken apart."""
        self._visits += 1
        if isinstance(expr, Const):
            return []
        fact = Fact(kind=Kind.TURN, expr=expr, env=env, holds=bool(self.value(expr, env)), reasoner=self)
        if expr.stands_for is not None:  # it is the result of ``enabled`` or ``any_enabled``
            return [replace(fact, kind=Kind.ENABLED)]
        is_encoded = self.naming.is_construct(expr) and not isinstance(expr, Ordering)
        if is_encoded or self._visits > _MAX_VISITS or self.timer_text(expr, env):
            return [fact]
        below = self._below(fact)
        return [replace(fact, kind=Kind.HELPER, below=tuple(below))] if self.naming.helper_name(expr) else below

    def _below(self, fact: Fact) -> list[Fact]:
        """Return the facts that explain ``fact``, or the fact itself if it has no parts worth telling."""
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
                # A false premise alone explains it. Otherwise the conclusion does, and if it fails, the premise too.
                is_due = self.value(premise, env)
                premises = [] if is_due and fact.holds else self._facts(premise, env)
                premises = [replace(part, is_premise=True) for part in premises]
                return [*(self._facts(conclusion, env) if is_due else ()), *premises]
            case Op(op="~", args=(operand,)):
                return self._facts(operand, env)
            case Op(args=(left, right)) if left.type == BOOL:  # two conditions are compared, so both matter
                return [*self._facts(left, env), *self._facts(right, env)]
            case Op() if self.compares_integers(expr) and self._weighs_amounts(expr):
                return [] if self._compares_with_itself(expr, env) else [replace(fact, kind=Kind.AMOUNT)]
            case Quantified(kind=kind, body=body):
                cases = ((body, inner) for inner in self.bindings(expr, env))
                return self._cases(fact, cases, is_one_enough=fact.holds == (kind == "any"))
            case Ite(condition=condition, then=then, otherwise=otherwise):
                taken = then if self.value(condition, env) else otherwise
                results = self._facts(taken, env)
                premises = [replace(part, is_premise=True) for part in self._facts(condition, env)]
                return [*results, *premises]
            # A `Let` uses a shared expression. One with a stage is read within a step, after some of its writes. There
            # is no such state if those writes clash.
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
        """Return a reasoner for a state inside a step, which has the writes so far."""
        return Reasoner(self.semantics, self.naming, state, is_thorough=self._is_thorough, start=self.state)

    def _later(self, after: State) -> Reasoner:
        """Return a reasoner for what ``after(...)`` reads."""
        return Reasoner(self.semantics, self.naming, after, after, is_thorough=self._is_thorough, is_later=True)

    def _cases(self, whole: Fact, cases: Iterable[Case], *, is_one_enough: bool) -> list[Fact]:
        """Explain ``whole`` by those of its ``cases`` (operands, or elements of a quantifier) that have its value.

        One is enough for a true ``|`` or ``any_``, and for a false ``&`` or ``all_``.
        """
        deciding = (self._facts(*case) for case in cases if bool(self.value(*case)) == whole.holds)
        is_chain = isinstance(whole.expr, Op)  # of & or |, and not a quantifier
        # The first deciding case is the answer. Even a thorough reasoner takes only one operand of a true ``|``.
        if is_one_enough and (not self._is_thorough or (whole.holds and is_chain)):
            return next(deciding, [])
        # All cases matter. List the first few that depend on the state, and a mark if there are more.
        if not self._is_thorough:
            groups = list(itertools.islice(filter(self._has_news, deciding), _MAX_CASES + 1))
            more = [replace(whole, kind=Kind.MORE)] if len(groups) > _MAX_CASES else []
            return [*itertools.chain.from_iterable(groups[:_MAX_CASES]), *more]
        # A thorough reasoner takes every deciding case, each as a group of facts. If a conjunction is false because it
        # is not its turn, only the groups that say so count. Otherwise, the further reasons for a false ``&`` or a true
        # ``any_`` are marked as spare.
        groups = list(itertools.takewhile(lambda _: self._visits <= _MAX_VISITS, deciding))
        out_of_turn = []
        if is_one_enough and is_chain:  # a false conjunction
            out_of_turn = [group for group in groups if not any(leaf.is_decision for leaf in leaves(group))]
        if out_of_turn:
            groups = out_of_turn
        elif is_one_enough and (is_chain or whole.holds):
            groups[1:] = ([replace(fact, is_spare=True) for fact in group] for group in groups[1:])
        return list(itertools.chain.from_iterable(groups))

    @staticmethod
    def _has_news(facts: list[Fact]) -> bool:
        """Return whether one of ``facts`` depends on the state."""
        return any(not fact.is_constant for fact in facts)

    def _ranked(self, fact: Fact, expr: Ranked) -> list[Fact]:
        """Explain a test such as ``is_argmin``: the element is a candidate, and no rival has a better key.

        If it is no candidate, that is the reason. If it loses, it is compared with a rival that beats it, and if it
        wins, with any rival. Among those we take the closest: the one that ties in the most parts of the key.
        """
        is_candidate, is_best = expr.args
        if not self.value(is_candidate, fact.env):
            return self._facts(is_candidate, fact.env) or [fact]
        if not isinstance(is_best, Quantified):
            return [fact]
        (rival,) = is_best.symbols
        # A pair binds the ranked element and one rival.
        pairs = [pair for pair in self.bindings(is_best, fact.env) if pair[rival.uid] != fact.env[expr.element.uid]]
        deciding = (pair for pair in pairs if fact.holds or not self.value(is_best.body, pair))
        orders = filter(None, (self.orders.between(is_best.body, expr.element, rival, pair) for pair in deciding))
        order = max(orders, key=lambda order: len(order.ties), default=None)
        found = [] if order is None else [replace(fact, kind=Kind.ORDER, order=order)]
        if not fact.holds:
            return found
        lost_earlier = self._lost_earlier(is_best.body, pairs)
        return [*lost_earlier, *found, *self._facts(is_candidate, fact.env)]

    def _lost_earlier(self, is_no_worse: Expr, pairs: list[Environment]) -> list[Fact]:
        """Find a rival that is no candidate because it has lost another ranking, as that of its own queue."""
        match is_no_worse:
            # With a ``where``, the test of each rival has the form ``~is_candidate(rival) | keys_are_no_worse``.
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
            if isinstance(part, Op) and part.op == op and not self._is_told_whole(part):
                todo += reversed(part.args)
            else:
                found.append(part)
        return found

    def _is_told_whole(self, expr: Expr) -> bool:
        """Return whether ``expr`` is explained as one unit, so that a chain around it must not absorb its operands."""
        return self.naming.is_named(expr) or isinstance(expr, Ordering)

    def bindings(self, expr: Quantified, env: Environment) -> Iterator[Environment]:
        """Yield ``env`` with each value of the symbols of ``expr``."""
        for values in itertools.product(*bound_values(self.semantics.machine, expr)):
            yield env | {symbol.uid: raw for symbol, raw in zip(expr.symbols, values, strict=True)}

    def compares_integers(self, expr: Expr) -> bool:
        """Return whether ``expr`` compares two integers, and is no encoding of something else."""
        match expr:
            # Subclasses of `Table` encode other constructs, such as booleans and named elements.
            case Op(args=(Lookup(table=table), _)) if type(table) is not Table:
                return False
            case Op(op=op, args=(left, _)) if op in OPPOSITE and left.type == INT:
                return not self.naming.is_construct(expr)
        return False

    def _compares_with_itself(self, expr: Op, env: Environment) -> bool:
        """Return whether both sides are the same. That happens if a job is among its own rivals."""
        left, right = expr.args
        if type(left) is not type(right) or self.value(left, env) != self.value(right, env):
            return False
        return self.naming.text(left, env) == self.naming.text(right, env)

    def _weighs_amounts(self, expr: Op) -> bool:
        """Return whether a comparison of integers is a decision about amounts, and not a test of whose turn it is.

        A test for "any", such as ``asks[a] > 0``, is no decision, unless it tests a difference or a variable that is
        local to the action. Any other ``<``, ``<=``, ``>`` or ``>=`` is one. An equality is one if it reads the state,
        and its number does not just serve as a name.
        """
        left, right = expr.args
        if isinstance(right, Const) and right.raw == 0 and expr.op in ("==", "!=", ">"):
            is_difference = isinstance(left, Op) and left.op == "-"
            return is_difference or (isinstance(left, Read) and left.variable.is_local)
        if expr.op not in ("==", "!="):
            return True
        is_name = isinstance(left, Read | Symbol) and isinstance(right, Const)  # as in attempt[j] == 2
        return not is_name and self.naming.reads_state(expr)

    def timer_text(self, expr: Expr, env: Environment) -> str | None:
        """Return a fact such as "boot[node1] is off" if ``expr`` tests a timer."""
        return timer_fact(self.semantics, self.naming, expr, self.state, env)
