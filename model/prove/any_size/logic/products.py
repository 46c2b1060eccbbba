"""Amounts that are a count times a request, in linear arithmetic.

z3 may never finish a query that multiplies unknowns. So a product is at first an uninterpreted function, of which a
query knows one law: a greater count takes at least one more request, and the next count exactly one more. From
``pods < size`` and ``request >= 0``, that gives ``pods * request + request <= size * request``. A quotient is known by
its product with the divisor.

These laws are true of multiplication, so a proof with them is sound. If they are not enough, `Products.define` says
what the functions are.
"""

import functools
import operator
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

import z3

from model.language import Const, Expr, Ite, Op, Quantified, Read
from model.language.terms.types import INT
from model.language.terms.walking import free_symbols, operands, walk
from model.parameters.smt.arithmetic import Formula
from model.parameters.smt.signature import Signature
from model.parameters.smt.terms import ONE, TRUE, ZERO, ite_of, name_of, op_of, plus, times
from model.prove.any_size.logic.linear import linear

# z3's division of integers rounds down if the divisor is positive, as it always is in a spec.
_MEANINGS: Final = {"*": operator.mul, "//": operator.truediv, "%": operator.mod}


def is_product(expr: Expr) -> bool:
    """Whether ``expr`` multiplies two unknowns."""
    return isinstance(expr, Op) and expr.op == "*" and not any(isinstance(factor, Const) for factor in expr.args)


def is_nonlinear(expr: Expr) -> bool:
    """Whether ``expr`` multiplies two unknowns, or divides by one."""
    is_division = isinstance(expr, Op) and expr.op in ("//", "%") and not isinstance(expr.args[1], Const)
    return is_division or is_product(expr)


def is_parameter(expr: Expr) -> bool:
    """Whether ``expr`` is unknown, but has no sum and is the same in all states."""
    return not isinstance(expr, Const) and not any(isinstance(part, Read | Quantified) for part in walk(expr))


def multiplied_out(left: Expr, right: Expr) -> Expr:
    """``left * right``, in which ``(pods + 1) * request`` is ``pods * request + request``."""
    found: Expr = ZERO
    for left_weight, left_atom in linear(left):
        for right_weight, right_atom in linear(right):
            found = plus(found, times(left_weight * right_weight, _product_of_atoms(left_atom, right_atom)))
    return found


def _product_of_atoms(left: Expr, right: Expr) -> Expr:
    for atom, other in ((left, right), (right, left)):
        if isinstance(atom, Ite):
            return ite_of(atom.condition, multiplied_out(atom.then, other), multiplied_out(atom.otherwise, other))
    return _product([*operands(left, "*"), *operands(right, "*")])


def _product(factors: Iterable[Expr]) -> Expr:
    """The factors are sorted, so that ``size * request`` and ``request * size`` are one term."""
    ordered = sorted(factors, key=lambda factor: (not is_parameter(factor), name_of(factor).text))
    return functools.reduce(functools.partial(op_of, "*", INT), ordered, ONE)


def common_factor(counter: Quantified) -> tuple[Expr, Expr]:
    """The factor that all terms of the sum ``counter`` have, and what remains of a term."""
    match counter.body:
        case Ite(condition=condition, then=term, otherwise=Const(raw=0)):
            pass
        case term:
            condition = TRUE
    summed = {symbol.uid for symbol in counter.symbols}
    common = []
    varying = []
    for factor in operands(term, "*"):
        if summed.isdisjoint(symbol.uid for symbol in free_symbols(factor)):
            common.append(factor)
        else:
            varying.append(factor)
    return _product(common), ite_of(condition, _product(varying), ZERO)


@dataclass(frozen=True, slots=True)
class Factor:
    """A number, and the ids of the ``elements`` that it is about."""

    value: Formula
    elements: frozenset[int] = frozenset()


class Products:
    """The products and quotients of one query. What is known of them goes into ``clauses``: their definitions if it
    ``is_exact``, and else only the laws."""

    def __init__(self, signature: Signature, clauses: list[Formula], *, is_exact: bool) -> None:
        self.is_exact = is_exact
        self.definitions: Final[dict[int, Formula]] = {}
        self._signature: Final = signature
        self._clauses: Final = clauses
        self._multiples: Final[dict[int, tuple[tuple[Factor, Formula], ...]]] = {}
        """By the id of a request, each count with its amount."""

    def continue_from(self, other: Products) -> None:
        """Know the products of ``other``, whose clauses the solver has."""
        self.definitions.update(other.definitions)
        self._multiples.update(other._multiples)

    def define(self) -> list[Formula]:
        """Use real multiplication from now on. Returns the definitions of the terms so far."""
        self.is_exact = True
        return list(self.definitions.values())

    def apply(self, op: str, left: Factor, right: Factor) -> Formula:
        """The term for ``*``, ``//`` or ``%``."""
        term = self._signature.function(f"result of {op}", [left.value, right.value], False)
        if term.get_id() in self.definitions:
            return term
        self.definitions[term.get_id()] = definition = term == _MEANINGS[op](left.value, right.value)
        if self.is_exact:
            self._clauses.append(definition)
        elif op == "*":
            self._compare(left.value, right, term)
            self._compare(right.value, left, term)
        else:
            self._divide(left, right)
        return term

    def _compare(self, request: Formula, count: Factor, amount: Formula) -> None:
        zero = self._signature.terms.constant(0)
        multiples = self._multiples.get(request.get_id(), ((Factor(zero), zero),))
        for other, other_amount in multiples:
            # A gang's pods on a node are compared with its size, but not with those of each other gang.
            if count.elements <= other.elements or other.elements <= count.elements:
                values = (request, count.value, amount, other.value, other_amount)
                self._clauses.append(z3.substitute_vars(self._law, *values))
        self._multiples[request.get_id()] = (*multiples, (count, amount))

    @functools.cached_property
    def _law(self) -> Formula:
        """Filling in a formula is many times faster than building one."""
        integer = z3.IntSort(self._signature.terms.context)
        request, count, amount, other_count, other_amount = (z3.Var(number, integer) for number in range(5))
        return z3.And(
            z3.Implies(count == other_count, amount == other_amount),
            _grows(request, more_pods=count - other_count, more_amount=amount - other_amount),
            _grows(request, more_pods=other_count - count, more_amount=other_amount - amount),
        )

    def _divide(self, amount: Factor, request: Factor) -> None:
        count = Factor(self.apply("//", amount, request), amount.elements | request.elements)
        rest = self.apply("%", amount, request)
        is_split = amount.value == self.apply("*", count, request) + rest
        self._clauses.append(z3.Implies(request.value > 0, z3.And(is_split, rest >= 0, rest < request.value)))


def _grows(request: Formula, *, more_pods: Formula, more_amount: Formula) -> Formula:
    by_one = z3.Implies(more_pods == 1, more_amount == request)
    return z3.And(by_one, z3.Implies(z3.And(request >= 0, more_pods > 0), more_amount >= request))
