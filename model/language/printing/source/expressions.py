"""Prints an expression tree as Python source, for `describe`.

Every binary operator gets parentheses, so that no rule of precedence matters: ``((used + size[j]) <= 3)``. Stored
files have hashes of this text, so no character of it may change.

A *symbol*, such as ``j``, is a parameter or a bound variable. Each method takes the ``scope``, which has their names.
"""

import enum
from collections.abc import Callable, Iterable
from typing import Any

from model.language.printing.source.names import Locals, Names
from model.language.terms.definitions import Definition
from model.language.terms.expressions import After, Const, Expr, Ite, Let, Lookup, Op, Quantified, Read, Symbol
from model.language.terms.sorts import Sort
from model.language.terms.variables import Table, VariableBase
from model.language.terms.walking import substitute, walk


class ExpressionPrinter:
    """A shared expression (``let``) is printed as the call of a function, whose name ``function_for`` returns."""

    def __init__(self, names: Names, function_for: Callable[[Definition], str]) -> None:
        self._names = names
        self._function_for = function_for

    def bare(self, expr: Expr, scope: Locals) -> str:
        """Return ``expr`` without the parentheses around it."""
        text = self.text(expr, scope)
        is_binary = isinstance(expr, Op) and len(expr.args) == 2 and expr.op != "=>"
        return text[1:-1] if is_binary and id(expr) not in scope else text

    def text(self, expr: Expr, scope: Locals) -> str:
        """Return ``expr`` in a form that can be an operand."""
        if id(expr) in scope:  # an earlier line has saved its value
            return scope[id(expr)]
        match expr:
            case Const(value=value):
                return self._names.literal(value)
            case Symbol(uid=uid):
                return scope[uid]
            case Read(variable=variable, indices=indices):
                return self._entry(variable, indices, scope)
            case Lookup(table=table, indices=indices):
                return self._entry(table, indices, scope)
            case After(body=body):
                return f"after({self.bare(body, scope)})"
            case Ite(condition=condition, then=then, otherwise=otherwise):
                return f"ite({self._arguments((condition, then, otherwise), scope)})"
            case Op(op="=>", args=operands):
                return f"implies({self._arguments(operands, scope)})"
            case Op(op="~", args=(operand,)):
                text = self.text(operand, scope)
                is_symbolic = any(isinstance(part, Read | Lookup | Symbol) for part in walk(operand))
                return f"~{text}" if is_symbolic else f"implies({text}, False)"  # ~True is -2 to Python
            case Op(op=op, args=(left, right)):
                return f"({self.text(left, scope)} {op} {self.text(right, scope)})"
            case Let(definition=definition, arguments=arguments):
                return f"{self._function_for(definition)}({self._arguments(arguments, scope)})"
            case Quantified():
                return self._quantified(expr, scope)
        raise TypeError(f"not an expression: {type(expr).__name__}")

    def _arguments(self, arguments: Iterable[Expr], scope: Locals) -> str:
        return ", ".join(self.bare(argument, scope) for argument in arguments)

    def _entry(self, array: VariableBase | Table[Any], indices: tuple[Expr, ...], scope: Locals) -> str:
        inside = ", ".join(self.text(index, scope) for index in indices)
        return self._names.of_array(array) + (f"[{inside}]" if indices else "")

    def _quantified(self, expr: Quantified, scope: Locals) -> str:
        """Print a quantifier as a generator over its sorts, as in ``all_(runs[j] for j in Job)``."""
        choice = next((symbol for symbol in expr.symbols if not isinstance(symbol, Sort)), None)
        if choice is not None:
            return self._written_out(expr, choice, scope)
        inner = dict(scope)
        loops = []
        for symbol in expr.symbols:
            others = {key: name for key, name in inner.items() if key != symbol.uid}
            inner[symbol.uid] = self._names.for_bound(symbol, others)
            loops.append(f"for {inner[symbol.uid]} in {self._names.classes[type(symbol)]}")
        return f"{expr.kind}_({self.bare(expr.body, inner)} {' '.join(loops)})"

    def _written_out(self, expr: Quantified, choice: Symbol, scope: Locals) -> str:
        """Print one case for each value of ``choice``, joined by ``|``.

        ``enabled(action)`` also asks whether any value of the action's ``choose`` fits. Such a symbol may range over
        numbers, booleans or an enum, for which the language has no quantifier.
        """
        rest = tuple(symbol for symbol in expr.symbols if symbol is not choice)
        cases = [substitute(expr.body, {choice.uid: Const(value)}) for value in _values(choice)]
        texts = [self.text(Quantified(expr.kind, rest, case) if rest else case, scope) for case in cases]
        return f"({' | '.join(texts)})" if len(texts) > 1 else texts[0]


def _values(symbol: Symbol) -> list[int | bool | enum.Enum]:
    domain = symbol.domain
    if isinstance(domain, range):
        return list(domain)
    if domain is bool:
        return [False, True]
    return list(domain) if isinstance(domain, enum.EnumType) else []
