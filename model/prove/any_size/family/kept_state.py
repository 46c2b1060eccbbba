"""Finds the places in which a spec's function may keep something from one call to the next.

    OPTIONS = {}

    def design(quota=4):
        burst = OPTIONS.setdefault("burst", quota // 10)

After the first call, ``burst`` no longer depends on ``quota``, and every later call agrees with that. So no call shows
the fault, and this module reads the source. It starts from the objects that exist outside the user's functions, follows
them through assignments, arguments and results, and reports each one that is written. Names are matched without regard
to the order of statements, so it may report too much. It does not see a write by a library.
"""

from __future__ import annotations

import ast
import enum
import inspect
from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass, field
from types import CodeType, FunctionType
from typing import Any, Final

from gangproof._owners import Owner, owner_of
from model.language.python import bytecode
from model.language.python.bindings import Captured
from model.language.python.redirection import code_of
from model.language.python.source import source_of
from model.language.terms.environments import Environment

_WRITING_METHODS: Final = ("append", "appendleft", "add", "extend", "insert", "put", "setdefault", "update", "pop")
_IMMUTABLE: Final = (int, float, str, bytes, range, frozenset, enum.Enum, enum.EnumType, type(None))


@dataclass(frozen=True)
class Place:
    """An object or a variable that outlives a call. A new load of its file gives another place."""

    identity: Hashable
    name: str = field(compare=False)


def kept_state(spec: Callable[..., object]) -> list[Place]:
    """Return the places that ``spec`` and the user's functions behind it may write, and also read."""
    functions = [_Function(found) for found in Environment(spec).functions() if owner_of(found).is_users]
    _follow_aliases(functions)
    read = {name for function in functions for name in function.names_read()}
    places = {place for function in functions for place in function.written() if place.name in read}
    return sorted(places, key=lambda place: place.name)


class _Function:
    """A function that exists before the call, with all that are nested in it."""

    def __init__(self, function: FunctionType) -> None:
        self._function: Final = function
        code = code_of(function)
        source = source_of(code)
        definition = source and source.function(code)
        is_generated = code.co_name.startswith("__")  # as for a dataclass
        self._unexplained: Final = [] if definition or is_generated else Environment(function).changeable_names()
        """Without the source, whatever can change counts as read and written."""
        self.nodes: Final = list(ast.walk(definition)) if definition else []
        self.aliases: Final = {name: {Place(id(value), name)} for name, value in _outside_objects(function)}
        """The places that each name may lead to. For the name "f()", those that the function f may return."""

    def places_of(self, node: ast.AST | None) -> set[Place]:
        """Return the places of which the value of ``node`` may be a part."""
        match node:
            case ast.Name(name):
                return self.aliases.get(name, set())
            case ast.Attribute(owner) | ast.Subscript(owner) | ast.Starred(owner) | ast.NamedExpr(value=owner):
                return self.places_of(owner)
            case ast.Call(ast.Attribute(owner, "get" | "setdefault" | "values" | "items")):
                return self.places_of(owner)
            case ast.Call(ast.Name("vars" | "getattr"), [owner, *_]):
                return self.places_of(owner)
            case ast.Call(ast.Name("globals")):
                return {Place(id(self._function.__globals__), "globals")}
            case ast.Call(ast.Name(name) | ast.Attribute(attr=name)):
                return self.aliases.get(f"{name}()", set())
            case ast.BoolOp(values=parts) | ast.Tuple(parts):
                return set().union(*map(self.places_of, parts))
            case ast.IfExp(_, first, second):
                return self.places_of(first) | self.places_of(second)
        return set()

    def written(self) -> Iterator[Place]:
        """Yield the places that it may write."""
        module = id(self._function.__globals__)
        yield from (Place((module, name), name) for name in self._unexplained)
        for node in self.nodes:
            if isinstance(node, ast.Global):
                yield from (Place((module, name), name) for name in node.names)
            elif isinstance(node, ast.Nonlocal):
                cells = zip(code_of(self._function).co_freevars, self._function.__closure__ or (), strict=True)
                yield from (Place(id(cell), name) for name, cell in cells if name in node.names)
            else:
                yield from self.places_of(_written_by(node))

    def names_read(self) -> Iterator[str]:
        """Yield the names and attributes that it reads. A statement such as ``LOG.append(line)`` only writes."""
        statements = [node.value for node in self.nodes if isinstance(node, ast.Expr)]
        targets = [node for node in self.nodes if isinstance(node, ast.Subscript | ast.Attribute)]
        only_written = set(map(_written_by, (*statements, *targets)))
        yield from self._unexplained
        for node in self.nodes:
            if isinstance(node, ast.Attribute):
                yield node.attr
            elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load) and node not in only_written:
                yield node.id


def _written_by(node: ast.AST) -> ast.expr | None:
    """Return the object that ``node`` changes, if it is a write."""
    match node:
        case ast.Subscript(owner, ctx=ast.Store()) | ast.Attribute(owner, ctx=ast.Store()):
            return owner
        case ast.Call(ast.Name("setattr" | "next"), [owner, *_]):
            return owner
        case ast.Call(ast.Attribute(owner, method)) if method in _WRITING_METHODS:
            return owner
    return None


def _outside_objects(function: FunctionType) -> Iterator[tuple[str, object]]:
    """Yield the global, captured and default values of ``function`` that can change, each with its name."""
    code = code_of(function)
    values: dict[str, Any] = {name: function.__globals__.get(name) for name in _global_names(code)}
    for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
        values[name] = next(iter(Captured(cell, name).values), None)
    parameters = inspect.signature(function, follow_wrapped=False).parameters
    values |= {name: parameter.default for name, parameter in parameters.items()}
    for name, value in values.items():
        is_definition = inspect.ismodule(value) or inspect.isclass(value) or inspect.isfunction(value)
        owner = owner_of(value if is_definition else type(value))
        if owner.is_users or (owner is Owner.LIBRARY and not is_definition):
            if not isinstance(value, _IMMUTABLE):
                yield name, value


def _global_names(code: CodeType) -> Iterator[str]:
    for instruction in bytecode.instructions(code):
        if instruction.opname == "LOAD_GLOBAL":
            yield instruction.argval
        elif isinstance(instruction.argval, CodeType):
            yield from _global_names(instruction.argval)


def _follow_aliases(functions: list[_Function]) -> None:
    """Extend the ``aliases`` of each function until nothing changes."""
    flows = [flow for function in functions for flow in _flows(function, functions)]
    has_grown = True
    while has_grown:
        has_grown = False
        for source, value, target, name in flows:
            if new := source.places_of(value) - target.aliases.get(name, set()):
                target.aliases.setdefault(name, set()).update(new)
                has_grown = True


def _flows(function: _Function, functions: list[_Function]) -> Iterator[tuple[_Function, ast.AST, _Function, str]]:
    """Yield each expression of ``function`` that gives a value to a name, with the function which has that name."""
    definitions = [(owner, node) for owner in functions for node in owner.nodes if isinstance(node, ast.FunctionDef)]
    for node in function.nodes:
        match node:
            case (
                ast.Assign([*_, target], value)
                | ast.AnnAssign(target, value=ast.expr() as value)
                | ast.NamedExpr(target, value)
                | ast.For(target, value)
            ):
                names = (name for name in getattr(target, "elts", [target]) if isinstance(name, ast.Name))
                yield from ((function, value, function, name.id) for name in names)
            case ast.FunctionDef(name):
                results = [part.value for part in ast.walk(node) if isinstance(part, ast.Return) and part.value]
                yield from ((function, result, caller, f"{name}()") for result in results for caller in functions)
            case ast.Call(ast.Name(name) | ast.Attribute(attr=name)):
                for owner, definition in definitions:
                    if definition.name in (name, "__call__") and name != "__init__":  # which gets a new object
                        yield from ((function, value, owner, key) for key, value in _arguments(node, definition))


def _arguments(call: ast.Call, definition: ast.FunctionDef) -> Iterator[tuple[str, ast.expr]]:
    """Yield the parameters of ``definition`` with their values in ``call``."""
    parameters = [parameter.arg for parameter in (*definition.args.posonlyargs, *definition.args.args)]
    is_method = parameters[:1] in (["self"], ["cls"])
    yield from zip(parameters, [call.func, *call.args] if is_method else call.args, strict=False)
    yield from ((keyword.arg, keyword.value) for keyword in call.keywords if keyword.arg)
