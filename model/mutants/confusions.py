"""Finds the variable or helper that a slip of the pen could put in the place of another.

Each name is confused with one other: the nearest in the source that has the same type. All pairs would be too many.
"""

import dis
import functools
import itertools
from collections import defaultdict
from collections.abc import Hashable, Iterable, Mapping
from dataclasses import dataclass
from types import CodeType

from model.language.machine.machine import Machine
from model.language.python.origins import Call
from model.language.terms.expressions import After, Expr, Read, Symbol
from model.language.terms.types import domain_type
from model.language.terms.variables import VariableBase
from model.language.terms.walking import children, copied, free_symbols, walk


@dataclass(frozen=True, slots=True)
class HelperCall:
    """A call of a helper whose arguments are all symbols, and the expression that it returned."""

    call: Call
    arguments: tuple[Symbol, ...]
    result: Expr

    @property
    def name(self) -> str:
        """The name of the helper."""
        return self.call.code.co_name

    @property
    def type(self) -> Hashable:
        """The types of its result and its arguments."""
        return self.result.type, *(argument.type for argument in self.arguments)

    def in_place_of(self, other: HelperCall, _: Expr) -> Expr:
        """Return the result of this helper for the arguments of ``other``."""
        pairs = zip(self.arguments, other.arguments, strict=True)
        return copied(self.result, {own.uid: given for own, given in pairs})


class Confusions:
    """The confusions in the expressions ``roots`` of a machine.

    ``chosen`` remembers each choice by name. The scopes of a spec share it, so that they have the same mutants.
    """

    def __init__(self, machine: Machine, roots: Iterable[Expr], chosen: dict[Hashable, str]) -> None:
        self._variables = [
            variable for variable in machine.variables if not variable.is_generated and variable.label == variable.name
        ]
        self._chosen = chosen
        self.calls: dict[int, list[HelperCall]] = defaultdict(list)
        """The calls that returned each expression, by its identity."""
        self._samples: dict[CodeType, HelperCall] = {}
        self._callees: dict[CodeType, set[CodeType]] = defaultdict(set)
        for call, results in _results_of_calls(roots).items():
            for caller in call.stack():
                self._callees[caller.code].add(call.code)
            arguments = tuple(value for value in call.arguments.values() if isinstance(value, Symbol))
            if len(results) == 1 and len(arguments) == call.code.co_argcount and call.has_its_arguments:
                (result,) = results.values()
                use = HelperCall(call, arguments, result)
                self.calls[id(result)].append(use)
                if call.code not in self._samples and _is_reusable(use):
                    self._samples[call.code] = use

    def other_variable(self, variable: VariableBase) -> VariableBase | None:
        """Return the variable that ``variable`` is confused with."""
        if not any(variable is declared for declared in self._variables):
            return None
        kind = domain_type(variable.domain)
        similar = [
            other
            for other in self._variables
            if other is not variable and other.sorts == variable.sorts and domain_type(other.domain) == kind
        ]
        similar.sort(key=lambda other: abs(other.at.line - variable.at.line))
        return self._choose(variable.name, {other.name: other for other in similar})

    def other_helper(self, use: HelperCall) -> HelperCall | None:
        """Return a call of the helper that the one of ``use`` is confused with. It never leads to a recursion."""
        code = use.call.code
        _, *callers = use.call.stack()
        enclosing = next((caller.code for caller in callers if caller.is_helper), None)
        similar = [
            other
            for other in self._samples.values()
            if other.name != use.name and other.type == use.type and enclosing not in self._callees[other.call.code]
        ]
        similar.sort(key=lambda other: (abs(other.call.code.co_firstlineno - code.co_firstlineno), other.name))
        return self._choose((code, enclosing), {other.name: other for other in similar})

    def _choose[T](self, subject: Hashable, nearest_first: Mapping[str, T]) -> T | None:
        if not nearest_first:
            return None
        return nearest_first.get(self._chosen.setdefault(subject, next(iter(nearest_first))))


def _results_of_calls(roots: Iterable[Expr]) -> dict[Call, dict[int, Expr]]:
    """A result is an expression that a helper has built, and that is used outside of it."""
    results: dict[Call, dict[int, Expr]] = defaultdict(dict)
    todo: list[tuple[Expr, list[Call]]] = [(root, []) for root in roots]
    seen: set[int] = set()
    while todo:
        expr, outer = todo.pop()
        if isinstance(expr, Symbol):
            continue
        calls = outer if expr.origin is None else list(expr.origin.call.stack())
        for call in calls:
            if call.is_helper and call not in outer and _returns_value(call.code) and call.may_have_returned(expr):
                results[call][id(expr)] = expr
        if id(expr) not in seen and expr.stands_for is None:
            seen.add(id(expr))
            todo += [(child, calls) for child in children(expr)]
    return results


@functools.lru_cache(maxsize=1_000)
def _returns_value(code: CodeType) -> bool:
    """A helper that only guards or writes builds expressions too, but returns the constant None."""
    pairs = itertools.pairwise(dis.get_instructions(code))
    return any(second.opname == "RETURN_VALUE" and first.opname != "LOAD_CONST" for first, second in pairs)


def _is_reusable(use: HelperCall) -> bool:
    """Return whether the result depends only on the arguments and on the state before a step."""
    arguments = frozenset(argument.uid for argument in use.arguments)
    if len(arguments) < len(use.arguments) or list(free_symbols(use.result, arguments)):
        return False
    return not any(
        isinstance(part, After) or part.stands_for is not None or (isinstance(part, Read) and part.variable.is_local)
        for part in walk(use.result)
    )
