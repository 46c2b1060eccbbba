"""Finds an ``is`` on a value of the state in the code that declares a machine, or in a helper that this code calls.

    is_busy = phase is Phase.RUNNING    # outside any action or property

`identity` watches bodies while they run, and `declaring` the code around them. Neither sees the top level of a
notebook's cell, or anything under a debugger, so this module reads the source. It follows each call into the helper,
with the arguments that are certainly expressions.
"""

from __future__ import annotations

import ast
import enum
import operator
from collections.abc import Collection, Iterator
from types import FunctionType
from typing import TYPE_CHECKING, Final

from gangproof.runtime.owners import owner_of
from gangproof.runtime.signatures import signature_of
from model.language.python.bytecode import is_module_code
from model.language.python.errors import Location, quoted
from model.language.python.source import nodes_in, source_of
from model.language.slips.names import File, Names, opened
from model.language.terms.environments import Environment
from model.language.terms.identity import USE_EQUALITY, is_users_identity_test
from model.language.terms.refused import NoPythonValue

if TYPE_CHECKING:
    from model.language.machine.machine import Machine

_SOME_EXPRESSION: Final = NoPythonValue()


def findings(machine: Machine, names: Names) -> Iterator[tuple[Location, str]]:
    """Yield the lines with such an ``is``."""
    domains = [each.domain for each in machine.variables]
    for code, _ in machine._audit.scopes.values():
        if owner_of(code).is_users and (source := source_of(code)) is not None:
            if (scope := source.tree if is_module_code(code) else source.function(code)) is not None:
                yield from _search(scope, names.of(source), domains, ())


def _search(
    scope: ast.AST, file: File, domains: Collection[object], callers: tuple[FunctionType, ...]
) -> Iterator[tuple[Location, str]]:
    nodes = [node for node in nodes_in(scope) if isinstance(node, ast.Compare | ast.Call)]
    nodes = [node for node in nodes if file.source.enclosing(node) is scope]
    calls = [node for node in nodes if isinstance(node, ast.Call)]
    # After `isinstance`, the test may be meant only for Python's own values.
    inspected = {ast.dump(call.args[0]) for call in calls if call.args and file.value(call.func) is isinstance}
    for node in nodes:
        operands = _operands_of_is(node, file)
        for value, other in zip(operands, reversed(operands), strict=True):
            if ast.dump(value) not in inspected and file.is_symbolic(value) and _is_a_value(file.value(other), domains):
                yield Location(file.source.file, node.lineno), f"in {quoted(node)}, {USE_EQUALITY}"
    for call in calls:
        for helper in file.possible_values(call.func):
            if isinstance(helper, FunctionType) and helper not in callers and (entered := _entered(helper, call, file)):
                yield from _search(*entered, domains, (*callers, helper))


def _operands_of_is(node: ast.AST, file: File) -> list[ast.expr]:
    match node:
        case ast.Compare(left, [ast.Is() | ast.IsNot()], [right]):
            return [left, right]
        case ast.Call(function, operands) if any(file.value(function) is f for f in (operator.is_, operator.is_not)):
            return operands
    return []


def _is_a_value(value: object, domains: Collection[object]) -> bool:
    """Whether the state may hold ``value``. Anything else is a marker, such as the default of a parameter."""
    if isinstance(value, enum.Enum):
        return any(type(value) is domain for domain in domains)
    return isinstance(value, int)


def _entered(helper: FunctionType, call: ast.Call, caller: File) -> tuple[ast.AST, File] | None:
    """Return the definition of ``helper`` with the values that ``call`` gives it, if it may make such a test."""
    if not owner_of(helper).is_users:
        return None
    given = {
        name: _SOME_EXPRESSION if caller.is_symbolic(argument) else caller.value(argument)
        for name, argument in _arguments(helper, call).items()
    }
    return opened(helper, given) if Environment(helper).may_call_any(is_users_identity_test) else None


def _arguments(helper: FunctionType, call: ast.Call) -> dict[str, ast.expr]:
    """Return the arguments of ``call`` by parameter, as far as the source shows them."""
    signature = signature_of(helper, follow_wrapped=False)
    named = {keyword.arg: keyword.value for keyword in call.keywords if keyword.arg}
    positional: list[object] = [] if any(isinstance(each, ast.Starred) for each in call.args) else list(call.args)
    if isinstance(call.func, ast.Attribute) and next(iter(signature.parameters), None) == "self":
        positional.insert(0, call.func.value)
    try:
        bound = signature.bind_partial(*positional, **named)
    except TypeError:
        return {}
    return {name: value for name, value in bound.arguments.items() if isinstance(value, ast.expr)}
