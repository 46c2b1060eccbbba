"""Finds statements that compute an expression and drop it, such as ``x[a] == 1`` written for ``x[a] = 1``.

A statement is reported if Python discards its value, it records no guard or write, and none of the expressions that it
builds ends up in the spec. This also covers a helper that is called without ``require``.
"""

import ast
from collections.abc import Iterable, Sequence
from types import CodeType

from model.language.python import bytecode
from model.language.python.errors import Location, SpecError, nodes_at, quoted
from model.language.python.origins import Call, Site

_Statement = tuple[tuple[int, int], Location]
"""The identity of a statement's code with the offset of its end, and its line."""


def check_statements(sites: Sequence[Site], used: Iterable[object]) -> None:
    """Raise SpecError for the first statement without an effect. ``used`` are all expressions of the body."""
    statements: dict[tuple[int, int], tuple[Location, list[Site]]] = {}
    around: dict[Call, list[_Statement]] = {}  # most calls have many sites
    for site in sites:
        for key, at in _dropping_statements(site.call, site.offset, around):
            statements.setdefault(key, (at, []))[1].append(site)
    suspects = [(at, inside) for at, inside in statements.values() if not any(each.has_effect for each in inside)]
    kept = set(map(id, used)) if suspects else set()
    for at, inside in suspects:
        values = [value for site in inside for value in site.built]
        if values and kept.isdisjoint(map(id, values)):
            raise without_effect(values[-1], at)


def without_effect(value: object, at: Location) -> SpecError:
    """Return the error for the statement at ``at``, which computes ``value`` and drops it."""
    statements = [node.value for node in nodes_at(at) if isinstance(node, ast.Expr)]
    written = statements[0] if len(statements) == 1 else None
    advice = "In an action, pass a condition to require(...). In a property, put 'return' before it"
    if isinstance(written, ast.Compare) and isinstance(written.ops[0], ast.Eq):
        advice = f"To assign a value, write = in place of ==. {advice}"
    shown = repr(value) if written is None else quoted(written)
    return SpecError(f"this statement has no effect: {shown} is computed and discarded. {advice}", at)


def _dropping_statements(call: Call, offset: int, around: dict[Call, list[_Statement]]) -> list[_Statement]:
    """Return the running statements that drop their values, innermost first. ``around`` keeps those of callers."""
    if call not in around:
        around[call] = [] if call.caller is None else _dropping_statements(call.caller, call.offset, around)
    if (dropped := dropped_at(call.code, offset)) is None:
        return around[call]
    end, at = dropped
    return [((id(call.code), end), at), *around[call]]


def dropped_at(code: CodeType, offset: int) -> tuple[int, Location] | None:
    """Return the offset of the instruction that drops the value computed at ``offset``, and the value's line."""
    known = _drops(code)
    if offset not in known:
        known[offset] = _find_drop(code, offset)
    return known[offset]


@bytecode.per_code
def _drops(code: CodeType) -> dict[int, tuple[int, Location] | None]:
    """The results of `dropped_at` so far, by the offset of the running instruction."""
    return {}


def _find_drop(code: CodeType, offset: int) -> tuple[int, Location] | None:
    instructions, i = bytecode.at(code, offset)
    at = Location(code.co_filename, bytecode.line_at(code, offset))
    i = instructions[i].comprehension_end or i + 1
    while i < len(instructions):
        each = instructions[i]
        if each.opname == "JUMP" and each.target is not None and each.target > i:
            i = each.target
        elif each.opname in ("BUILD_TUPLE", "BUILD_LIST", "RESTORE"):
            i += 1
        else:
            return (each.offset, at) if each.opname == "POP_TOP" else None
    return None
