"""Tells from its source which classes a function can return, whatever its inputs are.

``lambda: [j + 1 for j in range(jobs)]`` gives a list for any number of jobs, so ``is None`` learns nothing from it.
"""

import ast
import builtins
import math
from collections.abc import Iterator
from types import CodeType, FunctionType, ModuleType, NoneType
from typing import Any, Final

from model.language.python import bytecode
from model.language.python.bindings import Captured
from model.language.python.source import Function, source_of

ANY_CLASS: Final[frozenset[type]] = frozenset([object, NoneType])
"""Among the classes of a result, ``object`` stands for all but that of None."""


def result_classes(function: object, callers: tuple[object, ...] = ()) -> frozenset[type]:
    """Return the classes of all results of ``function``, and maybe more."""
    if any(function is kind for kind in (list, tuple, range, dict, int, bool)):
        return frozenset([function])  # type: ignore[list-item]
    if function is sorted:
        return frozenset([list])
    if any(function is numeric for numeric in (len, sum, abs, round, math.ceil, math.floor)):
        return frozenset([object])
    if type(function) is not FunctionType or function in callers:
        return ANY_CLASS
    match _definition(function.__code__):
        case ast.Lambda() as definition:
            results: list[ast.expr | None] = [definition.body]
        case ast.FunctionDef(body=[*_, ast.Return()]) as definition:
            results = [node.value for node in ast.walk(definition) if isinstance(node, ast.Return)]
        case _:
            return ANY_CLASS
    if any(isinstance(node, ast.Yield | ast.YieldFrom) for node in ast.walk(definition)):
        return ANY_CLASS
    return frozenset(kind for result in results for kind in _classes(result, function, (*callers, function)))


def _classes(node: ast.expr | None, function: FunctionType, callers: tuple[object, ...]) -> Iterator[type]:
    match node:
        case ast.Constant():
            yield type(node.value)
        case ast.List() | ast.ListComp():
            yield list
        case ast.Tuple():
            yield tuple
        case ast.BinOp() | ast.UnaryOp() | ast.Compare():
            yield object
        case ast.IfExp():
            yield from _classes(node.body, function, callers)
            yield from _classes(node.orelse, function, callers)
        case ast.Call(func=ast.Name(id="max" | "min" as name), args=[_, _, *_], keywords=[]):
            is_builtin = _value_of(node.func, function) is getattr(builtins, name)
            yield from [object] if is_builtin else ANY_CLASS  # None has no order
        case ast.Call():
            yield from result_classes(_value_of(node.func, function), callers)
        case _:
            yield from ANY_CLASS


def _definition(code: CodeType) -> Function | ast.Module | None:
    source = source_of(code)
    if source is None:
        return None
    if code.co_name != "<lambda>":
        return source.function(code)
    # A line may have several lambdas.
    loads = (step for step in bytecode.instructions(code) if step.opname in ("LOAD_GLOBAL", "LOAD_LOCAL"))
    return next((source.enclosing(node) for load in loads if (node := source.expression(code, load.offset))), None)


def _value_of(node: ast.expr, function: FunctionType) -> Any:
    """Return what a name from outside ``function`` stands for, or None."""
    code = function.__code__
    if isinstance(node, ast.Attribute):
        owner = _value_of(node.value, function)
        return vars(owner).get(node.attr) if type(owner) is ModuleType else None
    if not isinstance(node, ast.Name) or node.id in (*code.co_varnames, *code.co_cellvars):
        return None
    cells = dict(zip(code.co_freevars, function.__closure__ or (), strict=True))
    if node.id in cells:
        return next(iter(Captured(cells[node.id], node.id).values), None)
    return function.__globals__.get(node.id, getattr(builtins, node.id, None))
