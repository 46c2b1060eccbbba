"""Says why a condition has its value, by the comparisons and variables that decide it.

"``fits(a) & (phase[a] == PENDING)`` is false" does not tell a reader what to look at. So a `Reasoner` walks down the
condition, follows only the operands that have the deciding value, and returns what it finds there as `Fact`s::

    fits(app1) is false                       a *helper*: a condition with a name in the spec
      size[app1] = 3 > 2 = free()             the fact below it

This one walk explains a violated property, a blocked guard and the conditions inside a step. It tells two kinds of
facts apart. A comparison of amounts or of ranks is a *decision* of the design (`Kind.AMOUNT`, `Kind.ORDER`). Any other
test, such as ``phase[j] == PENDING`` or ``asks[a] > 0``, is only a *precondition* (`Kind.PRECONDITION`), and the
steps of a run show that already.

`Semantics` evaluates expressions, with each value encoded as an integer. An `Environment`, ``env``, has the values of
the bound symbols, such as ``a``. `Naming` knows what the author has called an expression.
"""

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from model.explain.comparisons import Ordering, compares_integers, weighs_amounts
from model.explain.facts import Fact, Kind, leaves
from model.explain.naming import Naming
from model.explain.orders import Orders
from model.explain.rankings import ranking_facts
from model.explain.terms import Case
from model.explain.timers import timer_fact
from model.language import After, Const, Expr, Ite, Op, Quantified, Read
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values
from model.language.terms.types import BOOL
from model.language.terms.walking import walk
from model.language.vocabulary.ranking import Ranked
from model.language.vocabulary.shares import ShareComparison
from model.semantics import Environment, Semantics, State

_MAX_CASES: Final = 4
"""If a value depends on all cases of a condition, as that of a true ``all_`` does, at most this many are listed."""
_MAX_VISITS: Final = 1_500
"""Parts of one condition that are explained. That takes about a tenth of a second, and nobody reads more."""


class Reasoner:
    """Explains conditions in ``state``, or in the step from it to ``after``.

    If one of several operands is enough for a value, it takes the first. With ``is_thorough`` it takes all of them;
    `_cases` has the exceptions.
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
        """Words how two elements compare in a ranking."""
        self._visits = 0

    def value(self, expr: Expr, env: Environment) -> int:
        """Return the value of ``expr``, as an integer."""
        return self.semantics.evaluate(expr, self.state, env, self._after)

    def has_written(self, expr: Expr) -> bool:
        """Return whether the step has changed a variable of ``expr``, so that no state of the run has its value."""
        if self.start is None:
            return False
        values = zip(self.semantics.cells, self.start, self.state, strict=False)  # ignores the step's local variables
        written = {cell.variable.name for cell, before, now in values if before != now}
        return any(isinstance(part, Read) and part.variable.name in written for part in walk(expr))

    def facts(self, expr: Expr, env: Environment) -> list[Fact]:
        """Return the facts that give the condition ``expr`` its value."""
        self._visits = 0
        return self._facts(expr, env)

    def _facts(self, expr: Expr, env: Environment) -> list[Fact]:
        """Explain one part of the condition."""
        self._visits += 1
        if isinstance(expr, Const):
            return []
        # It counts as a precondition, until we find that it is something else.
        fact = Fact(kind=Kind.PRECONDITION, expr=expr, env=env, holds=bool(self.value(expr, env)), reasoner=self)
        if expr.stands_for is not None:  # it is the result of ``enabled`` or ``any_enabled``
            return [replace(fact, kind=Kind.ENABLED)]
        if self._visits > _MAX_VISITS or self._is_encoded(expr, env):
            return [fact]
        below = self._below(fact)
        if self.naming.helper_name(expr):
            return [replace(fact, kind=Kind.HELPER, below=tuple(below))]
        return below

    def _is_encoded(self, expr: Expr, env: Environment) -> bool:
        """Return whether ``expr`` tests a set, a queue, a timer or the like, whose inside means nothing to a user."""
        is_construct = self.naming.is_construct(expr) and not isinstance(expr, Ordering)
        return is_construct or bool(self.timer_text(expr, env))

    def _below(self, fact: Fact) -> list[Fact]:
        """Return the facts that explain ``fact``, or the fact itself if it has no parts worth telling."""
        expr, env = fact.expr, fact.env
        match expr:
            # These two are subclasses of `Op`, so they must come first.
            case ShareComparison():  # of two ratios
                return [replace(fact, kind=Kind.AMOUNT)]
            case Ranked():  # such as ``is_argmin``
                return ranking_facts(fact, expr, self._facts, is_thorough=self._is_thorough)
            case Op(op="&" | "|" as op):
                operands = [(operand, env) for side in expr.args for operand in self.operands(side, op)]
                return self._cases(fact, operands, is_or=op == "|")
            case Quantified(kind=kind, body=body):
                elements = ((body, inner) for inner in self.bindings(expr, env))
                return self._cases(fact, elements, is_or=kind == "any")
            case Op(op="=>", args=(premise, conclusion)):
                return self._implication(fact, premise, conclusion)
            case Op(op="~", args=(operand,)):
                return self._facts(operand, env)
            case Op(args=(left, right)) if left.type == BOOL:  # two conditions are compared, so both matter
                return [*self._facts(left, env), *self._facts(right, env)]
            case Op() if compares_integers(self.naming, expr) and weighs_amounts(self.naming, expr):
                return [] if self._compares_with_itself(expr, env) else [replace(fact, kind=Kind.AMOUNT)]
            case Ite(condition=condition, then=then, otherwise=otherwise):
                taken = then if self.value(condition, env) else otherwise
                return [*self._facts(taken, env), *self._premises(condition, env)]
            case Let():
                return self._shared(expr, env)
            case After(body=body) if self._after is not None:
                return self._later(self._after).facts(body, env)
        return [fact]

    def _implication(self, fact: Fact, premise: Expr, conclusion: Expr) -> list[Fact]:
        if not self.value(premise, fact.env):
            return self._premises(premise, fact.env)
        if fact.holds:
            return self._facts(conclusion, fact.env)
        why_it_applies = self._premises(premise, fact.env)
        return [*self._facts(conclusion, fact.env), *why_it_applies]

    def _premises(self, condition: Expr, env: Environment) -> list[Fact]:
        """Explain a condition that only says whether something else applies."""
        return [replace(fact, is_premise=True) for fact in self._facts(condition, env)]

    def _shared(self, use: Let, env: Environment) -> list[Fact]:
        """Explain the use of an expression that is stored once, as by ``let``."""
        definition, arguments = use.definition, use.environment(env)
        if definition.stage is None:
            return self._facts(definition.body, arguments)
        # It is a guard that follows some writes of its step, and reads the state after those.
        state = self.semantics.state_of(definition, self.state, arguments)
        if state is None:  # the writes contradict each other
            return []
        return self._midway(state).facts(definition.body, arguments)

    def _midway(self, state: State) -> Reasoner:
        """Return a reasoner for a state inside a step, which has the writes so far."""
        return Reasoner(self.semantics, self.naming, state, is_thorough=self._is_thorough, start=self.state)

    def _later(self, after: State) -> Reasoner:
        """Return a reasoner for what ``after(...)`` reads."""
        return Reasoner(self.semantics, self.naming, after, after, is_thorough=self._is_thorough, is_later=True)

    # ---- conjunctions and disjunctions

    def _cases(self, whole: Fact, cases: Iterable[Case], *, is_or: bool) -> list[Fact]:
        """Explain ``whole`` by those of its ``cases`` that have its value. It is an "or" of them, or else an "and".

        The cases are the operands of ``|`` or ``&``, or the body of ``any_`` or ``all_`` for each element.
        """
        # One list of facts for each such case. They are computed only as far as they are used.
        deciding = (self._facts(*case) for case in cases if bool(self.value(*case)) == whole.holds)
        is_one_enough = whole.holds == is_or  # a true "or", or a false "and"
        if not self._is_thorough:
            return next(deciding, []) if is_one_enough else _first_few_cases(whole, deciding)

        is_quantifier = isinstance(whole.expr, Quantified)
        if is_or and whole.holds and not is_quantifier:  # of a true ``|``, even a thorough reasoner takes one operand
            return next(deciding, [])
        groups = list(itertools.takewhile(lambda _: self._visits <= _MAX_VISITS, deciding))
        if is_one_enough and not is_quantifier:  # a false ``&``
            # While a precondition is false, it does not matter that an amount would not fit either.
            preconditions = [group for group in groups if not any(leaf.is_decision for leaf in leaves(group))]
            return _joined(preconditions) if preconditions else _first_and_spares(groups)
        if is_or and whole.holds:  # a true ``any_``
            return _first_and_spares(groups)
        return _joined(groups)

    def operands(self, expr: Expr, op: str) -> list[Expr]:
        """Flatten a chain of ``op``: ``(a & b) & c`` gives a, b and c. A helper in it stays whole."""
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

    # ---- comparisons

    def _compares_with_itself(self, expr: Op, env: Environment) -> bool:
        """Return whether both sides are the same. That happens if a job is among its own rivals."""
        left, right = expr.args
        if type(left) is not type(right) or self.value(left, env) != self.value(right, env):
            return False
        return self.naming.text(left, env) == self.naming.text(right, env)

    def timer_text(self, expr: Expr, env: Environment) -> str | None:
        """Return a fact such as "boot[node1] is off" if ``expr`` tests a timer."""
        return timer_fact(self.semantics, self.naming, expr, self.state, env)


def _first_few_cases(whole: Fact, groups: Iterator[list[Fact]]) -> list[Fact]:
    """All cases matter. Return the first few that depend on the state, and a mark if there are more."""
    changeable = (group for group in groups if any(not fact.is_constant for fact in group))
    first = list(itertools.islice(changeable, _MAX_CASES + 1))
    more = [replace(whole, kind=Kind.MORE)] if len(first) > _MAX_CASES else []
    return [*_joined(first[:_MAX_CASES]), *more]


def _first_and_spares(groups: list[list[Fact]]) -> list[Fact]:
    """The first case is reason enough. Return the facts of all, and mark those of the others as spare."""
    spares = [replace(fact, is_spare=True) for fact in _joined(groups[1:])]
    return [*_joined(groups[:1]), *spares]


def _joined(groups: Iterable[list[Fact]]) -> list[Fact]:
    return [fact for group in groups for fact in group]
