"""Finds where a spec reads back what is excused. An excuse may depend on a size, and would pass it on."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from types import CodeType
from typing import Final

from model.language import Machine, PropertyKind
from model.language.python import bytecode
from model.language.python.errors import Location, nodes_at
from model.language.python.marks import BUNDLED
from model.language.python.redirection import code_of
from model.language.terms.environments import Environment, is_library, names_in

_EXCUSES: Final = frozenset({"must_fire", "must_apply", "omitted_goals"})


def reads_of_excuses(machine: Machine) -> Iterator[tuple[CodeType, str]]:
    """Yield each function of the user that may learn what is excused, with the attribute that it reads."""
    has_goals = any(claim.kind is PropertyKind.SOMETIMES for claim in machine._claims())
    telling = _EXCUSES | {"properties"} if has_goals else _EXCUSES  # an excused goal leaves `properties`
    for code in sorted(_own_code(machine), key=lambda code: (code.co_filename, code.co_firstlineno)):
        for name in sorted(names_in(code) & telling):
            if not all(_only_excuses(at, name) for at in _mentions(code, name)):
                yield code, name


def _own_code(machine: Machine) -> set[CodeType]:
    """The bundled specs read excuses only to make others."""
    declaring = (*machine._audit.scopes.values(), *machine._audit.functions.values())
    own = [(code, values) for code, values in declaring if _is_own(code, values.get("__name__"))]
    mentioned = tuple(
        values.get(name) for code, values in own for name in (*names_in(code), *code.co_freevars, *code.co_varnames)
    )
    reached = [(code_of(function), function.__globals__) for function in Environment(mentioned).functions()]
    return {code for code, values in (*own, *reached) if _is_own(code, values.get("__name__"))}


def _is_own(code: CodeType, module: object) -> bool:
    return not is_library(str(module)) and not code.co_filename.startswith(BUNDLED)


def _mentions(code: CodeType, name: str) -> Iterator[Location]:
    for instruction in bytecode.instructions(code):
        if isinstance(instruction.argval, CodeType):
            yield from _mentions(instruction.argval, name)
        elif instruction.argval == name:
            yield Location(code.co_filename, bytecode.line_at(code, instruction.offset))


def _only_excuses(at: Location, attribute: str) -> bool:
    """Return whether the line reads ``attribute`` only for the arguments of ``excuse``."""
    nodes = nodes_at(at)
    if any(isinstance(node, ast.NamedExpr) for node in nodes):
        return False
    calls = [node for node in nodes if isinstance(node, ast.Call) and _is_attribute(node.func, "excuse")]
    in_arguments = {node for call in calls for argument in call.args for node in ast.walk(argument)}
    reads = {node for node in nodes if _is_attribute(node, attribute)}
    return bool(reads) and reads <= in_arguments


def _is_attribute(node: ast.AST, name: str) -> bool:
    return isinstance(node, ast.Attribute) and node.attr == name
