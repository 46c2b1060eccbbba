"""Says why a condition has its value, by the comparisons and cells that decide it: ``total() = 5 > 4``."""

from __future__ import annotations

import itertools
import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from fractions import Fraction
from typing import Final, TypeAlias

from model.explain.timers import timer_fact
from model.language import After, Const, Expr, Ite, Op, Quantified, Read, Share, Symbol
from model.language.printing.helpers import HelperWording
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values
from model.language.terms.types import BOOL, INT
from model.language.terms.walking import walk
from model.language.vocabulary.ranking import Ranked
from model.language.vocabulary.shares import ShareComparison
from model.semantics import Environment, Semantics, State
from model.trace import Reason, show

OPPOSITE: Final = {"==": "!=", "!=": "==", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}
Ordering: TypeAlias = ShareComparison | Ranked
_MAX_DEPTH: Final = 3
_MAX_CASES: Final = 4
_MAX_TERMS: Final = 8
_MAX_CHARACTERS: Final = 200


@dataclass(frozen=True, slots=True, eq=False)
class Comparison:
    """Two integers that stand in ``relation`` where the condition was explained."""

    left: Expr
    relation: str
    right: Expr
    env: Environment


class Reasoner:
    """Explains conditions in ``state``, or in the step from it to ``after``. It collects the ``comparisons``."""

    def __init__(self, semantics: Semantics, wording: HelperWording, state: State, after: State | None = None) -> None:
        self._semantics, self._wording, self._state, self._after = semantics, wording, state, after
        self.comparisons: Final[list[Comparison]] = []
        self._omitted: Final[list[Iterator[list[Reason]]]] = []

    def reasons(self, expr: Expr, env: Environment, depth: int = 0) -> Iterator[Reason]:
        """Yield the facts that give the condition ``expr`` its value. Facts about constants are left out."""
        if not _reads(expr) or depth > _MAX_DEPTH:
            return
        if (fact := timer_fact(self._semantics, self._wording, expr, self._state, env)) is not None:
            yield Reason(depth, fact)
            return
        value = bool(self._raw(expr, env))
        is_encoded = self._wording.is_construct(expr) and not isinstance(expr, Ordering)
        if is_encoded or (self._wording.is_named(expr) and not _is_comparison(expr)):
            yield Reason(depth, f"{self._text(expr, env)} is {show(value)}")
            if is_encoded or expr.stands_for is not None:
                return
            depth += 1
        if depth <= _MAX_DEPTH:
            yield from self._inside(expr, env, value, depth)

    def omitted(self) -> Iterator[Reason]:
        """Yield the facts of the cases that `reasons` has left out, such as a second gang that is stuck too."""
        while self._omitted:
            for lines in self._omitted.pop():
                yield from lines

    def _inside(self, expr: Expr, env: Environment, value: bool, depth: int) -> Iterator[Reason]:
        match expr:
            case ShareComparison() | Ranked():
                values = self.compared(expr, env, is_opposite=not value)
                yield Reason(depth, f"{self._text(expr, env)} is {show(value)}" + (f": {values}" if values else ""))
                if isinstance(expr, Ranked) and not value and not values:
                    yield from self.reasons(expr.args[0], env, depth + 1)
            case Op(op="&" | "|" as op):
                parts = [(each, env) for side in expr.args for each in self._operands(side, op)]
                yield from self._cases(parts, value, is_one_enough=value == (op == "|"), depth=depth)
            case Op(op="=>", args=(premise, conclusion)):
                holds = self._raw(premise, env)
                yield from self.reasons(conclusion, env, depth) if holds else ()
                known = len(self.comparisons)
                yield from self.reasons(premise, env, depth) if not (holds and value) else ()
                del self.comparisons[known:]  # a premise is not what is violated
            case Op(op="~", args=(operand,)):
                yield from self.reasons(operand, env, depth)
            case Op(args=(left, right)) if left.type == BOOL:
                yield from (*self.reasons(left, env, depth), *self.reasons(right, env, depth))
            case Op():
                yield from self._comparison(expr, env, value, depth)
            case Quantified(kind=kind, symbols=symbols, body=body):
                ranges = bound_values(self._semantics.machine, expr)
                parts = [(body, inner) for inner in self._bindings(symbols, env, ranges)]
                yield from self._cases(parts, value, is_one_enough=value == (kind == "any"), depth=depth)
            case Ite(condition=condition, then=then, otherwise=otherwise):
                yield from self.reasons(then if self._raw(condition, env) else otherwise, env, depth)
                yield from self.reasons(condition, env, depth)
            case Let(definition=definition) if definition.stage is not None:
                inner = expr.environment(env)
                if (state := self._semantics.state_of(definition, self._state, inner)) is not None:
                    later = Reasoner(self._semantics, self._wording, state).reasons(definition.body, inner, depth)
                    yield from _afterwards(later, depth)
            case Let():
                yield from self.reasons(expr.body, env, depth)
            case After(body=body) if self._after is not None:
                later = Reasoner(self._semantics, self._wording, self._after, self._after).reasons(body, env, depth)
                yield from _afterwards(later, depth)
            case _:
                yield Reason(depth, f"{self._text(expr, env)} is {show(value)}")

    def _operands(self, expr: Expr, op: str) -> list[Expr]:
        """Flatten a chain of ``op``, but keep the helpers in it."""
        found, todo = [], [expr]
        while todo:
            each = todo.pop()
            if isinstance(each, Op) and each.op == op and not (self._wording.is_named(each) or _is_comparison(each)):
                todo += reversed(each.args)
            else:
                found.append(each)
        return found

    def _cases(
        self, cases: list[tuple[Expr, Environment]], value: bool, *, is_one_enough: bool, depth: int
    ) -> Iterator[Reason]:
        deciding = ((each, env) for each, env in cases if bool(self._raw(each, env)) == value)
        told = (lines for each, env in deciding if (lines := list(self.reasons(each, env, depth))) or is_one_enough)
        groups = list(itertools.islice(told, 1 if is_one_enough else _MAX_CASES + 1))
        self._omitted.append(itertools.chain(groups[_MAX_CASES:], told))
        yield from (line for lines in groups[:_MAX_CASES] for line in lines)
        if len(groups) > _MAX_CASES:
            yield Reason(depth, "and so on")

    def _comparison(self, expr: Op, env: Environment, value: bool, depth: int) -> Iterator[Reason]:
        (left, right), relation = expr.args, expr.op if value else OPPOSITE[expr.op]
        a, b = (show(self._wording.value(each, self._raw(each, env))) for each in expr.args)
        name = f"{self._text(expr, env)} is {show(value)}: " if self._wording.is_named(expr) else ""
        if isinstance(right, Const) and relation in ("==", "!="):
            fact = f"{self._text(left, env)} = {a}"
            if relation == "!=":
                fact += f", not {b}"
        else:
            fact = _compared(self._text(left, env), a, relation, b, self._text(right, env))
        yield Reason(depth, name + fact)
        if left.type == INT:
            self.comparisons.append(Comparison(left, relation, right, env))
            for side in expr.args if depth < _MAX_DEPTH else ():
                if terms := list(dict.fromkeys(self._terms(side, env))):
                    more = f", and {len(terms) - _MAX_TERMS} more" if len(terms) > _MAX_TERMS else ""
                    yield Reason(depth + 1, ", ".join(terms[:_MAX_TERMS]) + more)

    def _terms(self, expr: Expr, env: Environment, is_top: bool = True) -> Iterator[str]:
        """Yield the cells and helpers that make up an integer. Terms of a sum that are 0 are left out."""
        if not _reads(expr):
            return
        is_named = self._wording.is_named(expr)
        if not is_top and (is_named or expr.type == BOOL or isinstance(expr, Read | After)):
            value = show(self._wording.value(expr, self._raw(expr, env)))
            yield f"{self._text(expr, env)} {'is' if expr.type == BOOL else '='} {value}"
            return
        below: list[tuple[Expr, Environment]] = []
        match expr:
            case _ if self._wording.is_construct(expr):
                pass
            case Let():
                below = [(expr.body, env)]
            case Op(op="+"):
                below = [(each, env) for each in self._operands(expr.args[0], "+") + self._operands(expr.args[1], "+")]
                below = [each for each in below if self._raw(*each)]
            case Op(args=args):
                below = [(each, env) for each in args]
            case Ite(condition=condition, then=then, otherwise=otherwise):
                taken = then if self._raw(condition, env) else otherwise
                below = [(taken if _reads(taken) else condition, env)]
            case Quantified(kind=kind, symbols=symbols, body=body):
                ranges = bound_values(self._semantics.machine, expr)
                below = [(body, inner) for inner in self._bindings(symbols, env, ranges)]
                below = [each for each in below if kind in ("min", "max") or self._raw(*each)]
        for each, inner in below:
            yield from self._terms(each, inner, is_top=False)

    def compared(self, expr: Ordering, env: Environment, *, is_opposite: bool = False) -> str | None:
        """Return the values of two shares, or the keys of a candidate and of a better rival if there is one."""
        relation = OPPOSITE[expr.relation] if is_opposite else expr.relation
        if isinstance(expr, ShareComparison):
            return f" {relation} ".join(self._key([each], env) for each in expr.shares)
        is_candidate, is_best = expr.args
        assert isinstance(is_best, Quantified)
        for inner in self._bindings(is_best.symbols, env) if self._raw(is_candidate, env) else ():
            if not self._raw(is_best.body, inner):
                sides = zip((expr.element, *is_best.symbols), expr.keys, strict=True)
                return f" {relation} ".join(f"{self._key(key, inner)} of {self._text(s, inner)}" for s, key in sides)
        return None

    def _key(self, parts: list[Share | Expr], env: Environment) -> str:
        texts = [
            str(self._share(each, env)).replace("inf", "infinite")
            if isinstance(each, Share)
            else show(self._wording.value(each, self._raw(each, env)))
            for each in parts
        ]
        return texts[0] if len(texts) == 1 else f"({', '.join(texts)})"

    def _share(self, share: Share, env: Environment) -> Fraction | float:
        pairs = [
            (self._raw(each.amount, inner), self._raw(each.total, inner))
            for each in share.ratios
            for inner in self._bindings(each.symbols, env)
        ]
        greatest = max(math.inf if amount and not total else Fraction(amount, total or 1) for amount, total in pairs)
        return -greatest if share.is_negated else greatest

    def _bindings(
        self, symbols: tuple[Symbol, ...], env: Environment, ranges: Sequence[Sequence[int]] = ()
    ) -> Iterator[Environment]:
        for values in itertools.product(*(ranges or (self._semantics.machine.values(s.domain) for s in symbols))):
            yield env | {each.uid: raw for each, raw in zip(symbols, values, strict=True)}

    def _raw(self, expr: Expr, env: Environment) -> int:
        return self._semantics.evaluate(expr, self._state, env, self._after)

    def _text(self, expr: Expr, env: Environment) -> str:
        text = self._wording.text(expr, env)
        return text if len(text) <= _MAX_CHARACTERS else f"{text[:_MAX_CHARACTERS]}..."


def _afterwards(reasons: Iterator[Reason], depth: int) -> Iterator[Reason]:
    for each in reasons:
        yield Reason(depth, f"afterwards, {each.text}") if each.depth == depth else each


def _compared(left: str, a: str, relation: str, b: str, right: str) -> str:
    """Return ``left = a < b = right``. A constant stands once."""
    return " ".join([*([left, "="] if left != a else []), a, relation, b, *(["=", right] if right != b else [])])


def _reads(expr: Expr) -> bool:
    return any(isinstance(each, Read) for each in walk(expr))


def _is_comparison(expr: Expr) -> bool:
    return isinstance(expr, Ordering) or (isinstance(expr, Op) and expr.op in OPPOSITE and expr.args[0].type != BOOL)
