"""Finds tests that are about a Python object, where a value of the state was meant. Each is the same in every state.

    best = argmin(Node, key=load, where=has_room)
    with when(best is None): ...        # `best` stands for an element or none, and is never Python's None
    is_active = phase in {Phase.STARTING, Phase.RUNNING}     # the set does not hold the variable

Inside a body, hashing an expression is an error. Outside, a variable may be a key, so this module reads the source.
"""

from __future__ import annotations

import ast
import enum
from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Set
from types import FunctionType

from gangproof._owners import owner_of
from model.language.data.elements import ElementArray
from model.language.data.mappings import FixedMapping
from model.language.machine.machine import Machine
from model.language.python.errors import Location
from model.language.python.source import Function
from model.language.slips.dead_code import Findings
from model.language.slips.names import File, opened, parameters, quoted
from model.language.terms.identity import USE_IS_NONE


def findings(node: ast.AST, file: File, _: Collection[Location]) -> Findings:
    """Yield the places in ``node`` itself, not in its children, with their problems."""
    tested = _tested_for_none(node)
    if tested is not None and _is_element(tested, file):
        if not any(isinstance(each, ast.Assert) for each in file.source.ancestors(node)):
            yield tested, f"{quoted(tested)} is never Python's None, because {USE_IS_NONE}"
    yield from lookups(node, file)


def _tested_for_none(node: ast.AST) -> ast.expr | None:
    match node:
        case ast.Compare(tested, [ast.Is() | ast.IsNot()], [ast.Constant(None)]):
            return tested
        case ast.Compare(ast.Constant(None), [ast.Is() | ast.IsNot()], [tested]):
            return tested
        case ast.Match(tested, cases) if any(ast.unparse(case.pattern) == "None" for case in cases):
            return tested
    return None


def _is_element(node: ast.expr, file: File, callers: tuple[ast.AST, ...] = ()) -> bool:
    """Whether ``node`` is an element that depends on the state, for all parameters of the spec."""

    def is_element(part: ast.expr) -> bool:
        return _is_element(part, file, callers)

    match node:
        case ast.Name():
            owner = file.owner(node)  # `identity` judges a parameter, which may be optional
            return not (isinstance(owner, Function) and node.id in parameters(owner)) and file.always(node, is_element)
        case ast.NamedExpr(value=value):
            return is_element(value)
        case ast.IfExp(body=then, orelse=otherwise):
            return is_element(then) and is_element(otherwise)
        case ast.Subscript(array):
            return _has_elements(array, file)
        case ast.Call(ast.Attribute(machine, "element")) if isinstance(file.value(machine), Machine):
            return True
        case ast.Call(function, [value]) if file.is_language(function, "let"):
            return is_element(value)
        case ast.Call(function) if file.is_language(function):
            return str(getattr(file.value(function), "__annotations__", {}).get("return")).startswith("ComputedElement")
        case ast.Call(function):
            return _returns_an_element(function, file, callers)
    return False


def _has_elements(array: ast.expr, file: File) -> bool:
    match array:
        case ast.Call(function, [value]) if file.is_language(function, "let", "local"):
            return _has_elements(value, file)
        case ast.Name() if file.always(array, lambda value: _has_elements(value, file)):
            return True
    return isinstance(file.value(array), ElementArray | FixedMapping)


def _returns_an_element(function: ast.expr, file: File, callers: tuple[ast.AST, ...]) -> bool:
    helper: ast.AST | None = file.definition(function)
    value = file.value(function)
    if helper is None and isinstance(value, FunctionType) and owner_of(value).is_spec and (found := opened(value, {})):
        helper, file = found
    if helper is None or helper in callers:
        return False
    results: list[ast.expr | None] = [None]
    if isinstance(helper, ast.Lambda):
        results = [helper.body]
    elif isinstance(helper, ast.FunctionDef) and _ends_with_return(helper.body):
        exits = (each for each in ast.walk(helper) if isinstance(each, ast.Return))
        results = [each.value for each in exits if file.source.enclosing(each) is helper]
    return all(result is not None and _is_element(result, file, (*callers, helper)) for result in results)


def _ends_with_return(block: list[ast.stmt]) -> bool:
    match block:
        case [*_, ast.If(body=then, orelse=otherwise)]:
            return _ends_with_return(then) and _ends_with_return(otherwise)
    return bool(block) and isinstance(block[-1], ast.Return | ast.Raise)


def lookups(node: ast.AST, file: File) -> Findings:
    """Yield ``node`` if it looks up an expression among Python's own values, and a miss is no error."""
    match node:
        case ast.Compare(key, [ast.In() | ast.NotIn()], [table]):
            advice = "among(x, A, B)"
        case ast.Call(ast.Attribute(table, "get"), [key, *_]):
            advice = "ite(x == A, a, b)"
        case ast.Subscript(table, key, ast.Load()) if isinstance(file.value(table), defaultdict | Counter):
            advice = "ite(x == A, a, b)"
        case _:
            return
    if file.is_symbolic(key) and _has_plain_keys(table, file):
        yield (
            node,
            f"{quoted(node)} looks up a Python object, not a value of the state, and never finds it; use {advice}",
        )


def _has_plain_keys(table: ast.expr, file: File) -> bool:
    """Whether the keys of a set or a dict are values that the state may hold, and not variables."""
    value = file.value(table)
    if isinstance(value, Set | Mapping):
        # Reading a defaultdict has added the missing key.
        return (any if isinstance(value, defaultdict) else all)(map(_is_plain, value)) and bool(value)
    match table:
        case ast.Set(elts=keys) | ast.Dict(keys=keys) | ast.Tuple(elts=keys) | ast.List(elts=keys):
            return bool(keys) and all(key is not None and _is_plain(file.value(key)) for key in keys)
        case ast.Call(function, [items]) if any(file.value(function) is kind for kind in (set, frozenset, dict)):
            given = file.value(items)
            if isinstance(given, tuple | list | range | enum.EnumType):
                return bool(given) and all(map(_is_plain, given))
            return _has_plain_keys(items, file)
        case ast.Call(ast.Attribute(mapping, "keys")):
            return _has_plain_keys(mapping, file)
        case ast.BinOp(left, _, right):
            return _has_plain_keys(left, file) and _has_plain_keys(right, file)
        case ast.Name():
            return file.always(table, lambda each: _has_plain_keys(each, file))
    return False


def _is_plain(key: object) -> bool:
    # Not `isinstance`, because a proof's stand-in for a parameter records the question for its class.
    return key is None or issubclass(type(key), enum.Enum | int | str)
