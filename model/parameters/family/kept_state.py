"""Finds the places in which a spec's function may keep something from one call to the next.

    OPTIONS = {}

    def design(quota=4):
        burst = OPTIONS.setdefault("burst", quota // 10)

After the first call, ``burst`` no longer depends on ``quota``, and every later call agrees with that. So no call shows
the fault, and this module reads the source. It starts from the objects that exist outside the user's functions, follows
them through assignments, arguments, results, containers and attributes, and reports each one that is both written and
read. A log that is only written does no harm.

Names are matched without regard to the order of statements, so it may report too much. It may also miss a write: a
library's function is taken to change its first argument only if it is called as a statement, as ``heappush`` is.
"""

import ast
import inspect
from collections.abc import Callable, Iterator, Sequence
from types import CodeType, FunctionType
from typing import Any, Final

from gangproof.runtime.owners import Owner, owner_of
from gangproof.runtime.signatures import signature_of
from model.language.python import bytecode
from model.language.python.bindings import Captured
from model.language.python.redirection import code_of
from model.language.python.source import source_of
from model.language.terms.environments import Environment, wrapped_by
from model.parameters.family.places import LastingPlace, places, wrapped

# Functions and methods whose result shares the items of a container. It is a new container of those items (copying), a
# container of tuples of them (pairing), or one of them (taking).
_COPYING: Final = ("list", "tuple", "dict", "sorted", "reversed", "iter", "copy", "values")
_PAIRING: Final = ("enumerate", "zip", "items")
_TAKING: Final = ("get", "setdefault", "pop", "next", "min", "max")


def kept_state(spec: Callable[..., object]) -> list[LastingPlace]:
    """Return the places that ``spec`` and the user's functions behind it may write, and also read."""
    functions = [_Function(found) for found in Environment(spec).functions() if owner_of(found).is_users]
    _follow_aliases(functions)
    names = {name for function in functions for name in function.names_read()}
    read = {place for function in functions for place in function.places_read()}
    written = {place for function in functions for place in function.written() if place.is_writable}
    return sorted((place for place in written if place.name in names or place in read), key=lambda place: place.name)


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
        self._classes: Final = [node for node in self.nodes if isinstance(node, ast.ClassDef)]
        self.aliases: Final = {name: places(name, [value]) for name, value in _outside_values(function).items()}
        """The places that each name may lead to.

        The name "f()" stands for the results of every function f, and ".a" for the attribute a of every object.
        """

    def places_of(self, node: ast.AST | None) -> set[LastingPlace]:
        """Return the places that the value of ``node`` may be, or may hold in new containers."""
        match node:
            case ast.Name(name):
                return self.aliases.get(name, set())
            case ast.Attribute(owner, name):
                assigned = self.aliases.get(f".{name}", set())
                return assigned | {part for place in self.places_of(owner) for part in place.attribute(name)}
            case ast.Subscript(owner, ast.Slice()):
                return wrapped(self._items_of(owner))
            case ast.Subscript(owner) | ast.Starred(owner):
                return self._items_of(owner)
            case ast.NamedExpr(value=value):
                return self.places_of(value)
            case ast.Call():
                return self._results_of(node)
            case ast.BoolOp(values=parts):
                return set().union(*map(self.places_of, parts))
            case ast.IfExp(_, first, second):
                return self.places_of(first) | self.places_of(second)
            case ast.Tuple(parts) | ast.List(parts):
                return wrapped(set().union(*map(self.places_of, parts)))
            case ast.Dict(keys, values):
                pairs = zip(keys, values, strict=True)
                return wrapped(set().union(*(self.places_of(v) if k else self._items_of(v) for k, v in pairs)))
            case ast.ListComp(item) | ast.GeneratorExp(item) | ast.DictComp(value=item):
                return wrapped(self.places_of(item))
        return set()

    def _items_of(self, *nodes: ast.expr) -> set[LastingPlace]:
        return {item for node in nodes for place in self.places_of(node) for item in place.items()}

    def _results_of(self, call: ast.Call) -> set[LastingPlace]:
        found = {result for place in self.places_of(call.func) for result in place.result()}
        match call.func:
            case ast.Name("globals"):
                return places("globals", [self._function.__globals__])
            case ast.Name("vars" | "getattr") if call.args:
                return {
                    LastingPlace((place.identity, "any part"), place.name) for place in self.places_of(call.args[0])
                }
            case ast.Name(name):
                sources = call.args
            case ast.Attribute(owner, name):
                sources = [owner]
            case _:
                return found
        found |= self.aliases.get(f"{name}()", set())
        if name in _TAKING:
            return found | self._items_of(*sources)
        if name in _COPYING:
            named = {place for keyword in call.keywords for place in self.places_of(keyword.value)}
            return found | wrapped(self._items_of(*sources) | named)
        if name in _PAIRING:
            return found | wrapped(wrapped(self._items_of(*sources)))
        return found

    def fields_of_class(self, node: ast.expr) -> list[Sequence[str]]:
        """Return the fields of each of the user's classes that ``node`` may name. Only a record has fields."""
        outer = [place.value for place in self.places_of(node) if inspect.isclass(place.value)]
        found: list[Sequence[str]] = [getattr(cls, "__match_args__", ()) for cls in outer]
        for local in self._classes:
            if local.name == getattr(node, "id", None):
                found.append([ast.unparse(line.target) for line in local.body if isinstance(line, ast.AnnAssign)])
        return found

    def written(self) -> Iterator[LastingPlace]:
        """Yield the places that it may write."""
        module = id(self._function.__globals__)
        yield from (LastingPlace((module, name), name) for name in self._unexplained)
        for node in self.nodes:
            if isinstance(node, ast.Global):
                yield from (LastingPlace((module, name), name) for name in node.names)
            elif isinstance(node, ast.Nonlocal):
                cells = zip(code_of(self._function).co_freevars, self._function.__closure__ or (), strict=True)
                yield from (LastingPlace(id(cell), name) for name, cell in cells if name in node.names)
            else:
                yield from self._changed_by(node)

    def _changed_by(self, node: ast.AST) -> Iterator[LastingPlace]:
        """Yield the objects that ``node`` itself may change."""
        match node:
            case ast.Subscript(owner, ctx=ast.Store() | ast.Del()) | ast.Attribute(owner, ctx=ast.Store() | ast.Del()):
                yield from self.places_of(owner)
            case ast.AugAssign(target):
                yield from self.places_of(target)
            case ast.Attribute(owner, method):  # which may be called later, under another name
                yield from (place for place in self.places_of(owner) if place.is_changed_by(method, gets_values=False))
            case ast.Expr(ast.Call(function, [first, *_])) if self._is_of_a_library(function):
                yield from self.places_of(first)
            case ast.Call(ast.Name("setattr" | "delattr" | "next"), [owner, *_]):
                yield from self.places_of(owner)
            case ast.Call(ast.Attribute(ast.Name("dict" | "list" | "set" | "object"), method), [owner, *_]):
                yield from (place for place in self.places_of(owner) if place.is_changed_by(method, gets_values=True))
            case ast.Call(function, arguments, keywords):
                yield from (place for place in self.places_of(function) if place.is_changed_by_call())
                values = (*arguments, *(keyword.value for keyword in keywords))
                if isinstance(function, ast.Attribute) and not all(isinstance(each, ast.Constant) for each in values):
                    owners = self.places_of(function.value)
                    yield from (place for place in owners if place.is_changed_by(function.attr, gets_values=True))

    def _is_of_a_library(self, function: ast.expr) -> bool:
        if isinstance(function, ast.Attribute):
            return any(place.is_library for place in self.places_of(function.value))
        value = self._function.__globals__.get(getattr(function, "id", ""))
        return inspect.isbuiltin(value) or (inspect.isfunction(value) and owner_of(value) is Owner.LIBRARY)

    def names_read(self) -> Iterator[str]:
        """Yield the names and attributes that it reads."""
        yield from self._unexplained
        yield from (node.attr for node in self.nodes if isinstance(node, ast.Attribute))
        yield from (node.id for node in self._reads() if isinstance(node, ast.Name))

    def places_read(self) -> set[LastingPlace]:
        """Return the objects that it reads, under whatever name, or through a bound method."""
        found = {place for node in self._reads() for place in self.places_of(node)}
        return found.union(*(places(place.name, wrapped_by(place.value)) for place in found))

    def _reads(self) -> Iterator[ast.expr]:
        only_written = set(map(_only_written_by, self.nodes))
        only_written |= {node for node in self.nodes if isinstance(node, ast.Attribute) and node.value in only_written}
        for node in self.nodes:
            if isinstance(node, ast.Name | ast.Attribute | ast.Subscript) and isinstance(node.ctx, ast.Load):
                if node not in only_written:
                    yield node


def _only_written_by(node: ast.AST) -> ast.expr | None:
    """Return the object from which ``node`` takes no value, as in ``LOG.append(line)``."""
    match node:
        case ast.Subscript(owner, ctx=ast.Store()) | ast.Attribute(owner, ctx=ast.Store()):
            return owner
        case ast.Expr(ast.Call(ast.Name("setattr" | "next"), [owner, *_]) | ast.Call(ast.Attribute(owner))):
            return owner
    return None


def _outside_values(function: FunctionType) -> dict[str, Any]:
    """Return the global, captured and default values of ``function``, by name."""
    code = code_of(function)
    values: dict[str, Any] = {name: function.__globals__.get(name) for name in _global_names(code)}
    for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
        values[name] = next(iter(Captured(cell, name).values), None)
    parameters = signature_of(function, follow_wrapped=False).parameters
    return values | {name: parameter.default for name, parameter in parameters.items()}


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
        for name, value in _assignments(node, function):
            is_shared = name.startswith(".") or name.endswith("()")
            yield from ((function, value, owner, name) for owner in (functions if is_shared else [function]))
        if isinstance(node, ast.Call):
            called = _called_names(node, function)
            for owner, definition in definitions:
                if definition.name in called:
                    yield from ((function, value, owner, name) for name, value in _arguments(node, definition))


def _assignments(node: ast.AST, function: _Function) -> Iterator[tuple[str, ast.expr]]:
    """Yield the names that ``node`` sets, other than parameters, each with its value."""
    match node:
        case ast.Assign(targets, value):
            yield from (pair for target in targets for pair in _bindings(target, value))
        case ast.AnnAssign(target, value=ast.expr() as value) | ast.NamedExpr(target, value):
            yield from _bindings(target, value)
        case ast.For(target, values) | ast.comprehension(target, values):
            yield from _bindings(target, _item_of(values))
        case ast.FunctionDef(name):
            results = (part.value for part in ast.walk(node) if isinstance(part, ast.Return) and part.value)
            yield from ((f"{name}()", result) for result in results)
        case ast.Call(ast.Attribute(container, "append" | "insert" | "setdefault"), [*_, item]):
            yield from _bindings(container, ast.List([item], ast.Load()))
        case ast.Call(callee, arguments, keywords):
            # A dataclass, a named tuple or a namespace sets its attributes without a statement of the user's.
            yield from ((f".{keyword.arg}", keyword.value) for keyword in keywords if keyword.arg)
            for fields in function.fields_of_class(callee):
                yield from ((f".{field}", value) for field, value in zip(fields, arguments, strict=False))


def _called_names(call: ast.Call, function: _Function) -> set[str]:
    """Return the names of the functions that ``call`` may run."""
    if function.fields_of_class(call.func):
        return {"__init__"}
    match call.func:
        case ast.Name(name) | ast.Attribute(attr=name):
            return {name, "__call__"}
    return set()


def _bindings(target: ast.expr, value: ast.expr) -> Iterator[tuple[str, ast.expr]]:
    """Yield each name in ``target``, with the part of ``value`` that it gets."""
    match target, value:
        case ast.Name(name), _:
            yield name, value
        case ast.Attribute(attr=name), _:
            yield f".{name}", value
        case ast.Subscript(container), _:
            yield from _bindings(container, ast.List([value], ast.Load()))
        case ast.Tuple(names), ast.Tuple(values) if len(names) == len(values):
            yield from (pair for name, part in zip(names, values, strict=True) for pair in _bindings(name, part))
        case ast.Tuple(names) | ast.List(names), _:
            yield from (pair for name in names for pair in _bindings(name, _item_of(value)))


def _item_of(values: ast.expr) -> ast.expr:
    """Return an expression for any item of ``values``. `_Function.places_of` reads ``*values`` as that."""
    return ast.Starred(values, ast.Load())


def _arguments(call: ast.Call, definition: ast.FunctionDef) -> Iterator[tuple[str, ast.expr]]:
    """Yield the parameters of ``definition`` with their values in ``call``."""
    parameters = [parameter.arg for parameter in (*definition.args.posonlyargs, *definition.args.args)]
    is_method = parameters[:1] in (["self"], ["cls"])
    receiver = call.func.value if isinstance(call.func, ast.Attribute) and definition.name != "__call__" else call.func
    if definition.name == "__init__":
        receiver = ast.Constant(None)  # a new object
    yield from zip(parameters, [receiver, *call.args] if is_method else call.args, strict=False)
    yield from ((keyword.arg, keyword.value) for keyword in call.keywords if keyword.arg)
