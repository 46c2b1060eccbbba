"""Finds an ``is None`` on an element that depends on the state. It is false in every state.

    best = argmin(Node, key=load, where=has_room)
    with when(best is None): ...        # `best` stands for an element or none, and is never Python's None

The operands do not show whether that is a slip, because a helper may ask in the same way whether it got an optional
argument. So this module reads the source.
"""

import ast
import operator
from annotationlib import Format, get_annotations
from collections.abc import Collection
from types import FunctionType
from typing import Final

from gangproof.runtime.owners import owner_of
from model.language.data.elements import ElementArray
from model.language.data.mappings import FixedMapping
from model.language.python.errors import Location, quoted
from model.language.python.source import Function, nodes_in
from model.language.slips.dead_code import Findings
from model.language.slips.names import File, opened, parameters
from model.language.terms.identity import USE_IS_NONE

_IDENTITY_TESTS: Final = (operator.is_, operator.is_not, operator.is_none, operator.is_not_none)


def findings(node: ast.AST, file: File, translated: Collection[Location]) -> Findings:
    """Yield the places in ``node`` itself, not in its children, with their problems."""
    tested = _tested_for_none(node, file)
    if tested is not None and _is_element(tested, file):
        lines = range(tested.lineno, (getattr(node, "end_lineno", None) or tested.lineno) + 1)
        if any(Location(file.source.file, line) in translated for line in lines):
            return
        if not any(isinstance(each, ast.Assert) for each in file.source.ancestors(node)):
            yield tested, f"{quoted(tested)} is never Python's None, because {USE_IS_NONE}"


def _tested_for_none(node: ast.AST, file: File) -> ast.expr | None:
    match node:
        case ast.Compare(tested, [ast.Is() | ast.IsNot()], [ast.Constant(None)]):
            return tested
        case ast.Compare(ast.Constant(None), [ast.Is() | ast.IsNot()], [tested]):
            return tested
        case ast.Match(tested, cases) if any(ast.unparse(case.pattern) == "None" for case in cases):
            return tested
        case ast.Call(function, [tested] | [tested, ast.Constant(None)] | [ast.Constant(None), tested]):
            callee = file.value(function)
            return tested if any(callee is each for each in _IDENTITY_TESTS) else None
    return None


def _is_element(node: ast.expr, file: File, path: tuple[ast.AST, ...] = (), item: int | None = None) -> bool:
    """Whether ``node``, or that ``item`` of it, is an element that depends on the state, for all parameters of a spec.

    ``path`` has the nodes that are being judged, because definitions may be circular.
    """
    if node in path:
        return False
    path = (*path, node)
    match node:
        case ast.Name():
            owner = file.owner(node)
            is_parameter = isinstance(owner, Function) and node.id in parameters(owner)
            if is_parameter and path[0] in nodes_in(owner):
                return False  # a helper may ask whether it got an optional argument, which `identity` judges
            sources = _sources(node, file) if item is None else [(value, item) for value in file.assigned(node)]
            return bool(sources) and all(_is_element(value, file, path, position) for value, position in sources)
        case ast.NamedExpr(value=value):
            return _is_element(value, file, path, item)
        case ast.IfExp(body=then, orelse=otherwise):
            return _is_element(then, file, path, item) and _is_element(otherwise, file, path, item)
        case ast.Tuple(items) if item is not None and not _has_star(items):
            return item < len(items) and _is_element(items[item], file, path)
        case ast.Subscript(array):
            return _has_elements(array, file)
        case ast.Call(function) if file.is_language(function, "element"):
            return True
        case ast.Call(function, [value]) if file.is_language(function, "let"):
            return _is_element(value, file, path)
        case ast.Call(function) if file.is_language(function) and callable(word := file.value(function)):
            return get_annotations(word, format=Format.STRING).get("return", "").startswith("ComputedElement")
        case ast.Call(function) if found := _helper(function, file):
            helper, its_file = found
            results = _results(helper, its_file)
            return bool(results) and all(each and _is_element(each, its_file, path, item) for each in results)
    return False


def _sources(name: ast.Name, file: File) -> list[tuple[ast.expr, int | None]]:
    """Return the values that ``name`` may have, each with the position at which it is unpacked. Empty if unknown."""
    stores = file.uses(name, ast.Store)
    owner = file.owner(name)
    if latest := _latest_store(name, stores, file):
        stores = [latest]
    elif isinstance(owner, Function) and name.id in parameters(owner):
        return [(value, None) for value in file.assigned(name)]
    found: list[tuple[ast.expr, int | None]] = []
    for store in stores:
        parent = file.source.parents[store]
        match parent, file.source.parents[parent]:
            case ast.Assign(value=value) | ast.AnnAssign(value=ast.expr() as value) | ast.NamedExpr(value=value), _:
                found.append((value, None))
            case ast.Tuple(targets), ast.Assign(value=value) if not _has_star(targets):
                found.append((value, targets.index(store)))
            case _:
                return []
    return found


def _latest_store(name: ast.Name, stores: list[ast.Name], file: File) -> ast.Name | None:
    """Return the assignment that always comes last before ``name`` is read, if the order of the lines shows it."""
    source = file.source
    if not stores or any(source.enclosing(store) is not source.enclosing(name) for store in stores):
        return None
    last = max(stores, key=lambda store: (store.lineno, store.col_offset))
    statement = next(each for each in source.ancestors(last) if isinstance(each, ast.stmt))
    if not isinstance(statement, ast.Assign | ast.AnnAssign):
        return None
    around = set(source.ancestors(name))
    for _, block in ast.iter_fields(source.parents[statement]):
        if isinstance(block, list) and statement in block:
            return last if around.intersection(block[block.index(statement) + 1 :]) else None
    return None


def _has_star(items: list[ast.expr]) -> bool:
    return any(isinstance(item, ast.Starred) for item in items)


def _has_elements(array: ast.expr, file: File) -> bool:
    match array:
        case ast.Call(function, [value]) if file.is_language(function, "let", "local"):
            return _has_elements(value, file)
        case ast.Name() if file.always(array, lambda value: _has_elements(value, file)):
            return True
    return isinstance(file.value(array), ElementArray | FixedMapping)


def _helper(function: ast.expr, file: File) -> tuple[ast.AST, File] | None:
    """Return the definition of the spec's function that ``function`` names, with its file."""
    if definition := file.definition(function):
        return definition, file
    match file.assigned(function) if isinstance(function, ast.Name) else []:
        case [ast.Lambda() as definition_in_line]:
            return definition_in_line, file
    value = file.value(function)
    return opened(value, {}) if isinstance(value, FunctionType) and owner_of(value).is_spec else None


def _results(helper: ast.AST, file: File) -> list[ast.expr | None]:
    """Return what ``helper`` may return. Empty if it may end without a result."""
    if isinstance(helper, ast.Lambda):
        return [helper.body]
    if not (isinstance(helper, ast.FunctionDef) and _ends_with_return(helper.body)):
        return []
    exits = (node for node in nodes_in(helper) if isinstance(node, ast.Return))
    return [node.value for node in exits if file.source.enclosing(node) is helper]


def _ends_with_return(block: list[ast.stmt]) -> bool:
    match block:
        case [*_, ast.If(body=then, orelse=otherwise)]:
            return _ends_with_return(then) and _ends_with_return(otherwise)
    return bool(block) and isinstance(block[-1], ast.Return | ast.Raise)
