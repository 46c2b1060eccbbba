"""Identifies an edit by what the user wrote: its arguments, their source, and the Python values that it can read.

Parts of the bundled spec count by name only, so the result stays the same when a release changes them.
"""

import ast
import builtins
import dataclasses
import dis
import enum
import functools
import json
import re
import sys
from collections.abc import Iterator, Mapping
from types import BuiltinFunctionType, CodeType, FunctionType, MethodType, ModuleType, SimpleNamespace
from typing import Any, Final

from gangproof.runtime.owners import owner_of
from gangproof.runtime.signatures import annotations_of
from model.language.data.base import Derived
from model.language.machine.machine import Machine
from model.language.python.redirection import original
from model.language.python.source import source_of
from model.language.storage.lineage import shape_of
from model.language.terms.components import Action
from model.language.terms.fairness import Fairness
from model.language.terms.open_values import is_open
from model.language.terms.sorts import SortMeta
from model.language.terms.variables import OneOf, Table, VariableBase
from model.language.variations.lookup import State

# What these packages compute depends only on its arguments.
_PURE: Final = ("builtins", "functools", "_functools", "gangproof", "itertools", "math", "operator", "_operator")
# With these, code reads values that its source does not name.
_REFLECTIVE: Final = frozenset(
    ("__import__", "attrgetter", "eval", "exec", "getattr", "globals", "input", "open", "vars")
)


class _Unidentified(Exception):
    """The edit may depend on something that has no stable description."""


def wording_of(machine: Machine, call: object) -> str | None:
    """Describe ``call``, the method and arguments of an edit of ``machine``. Return None if that is not possible."""
    reader = _Reader(machine)
    try:
        return json.dumps([reader.describe(call), sorted(reader.attributes())])
    except _Unidentified, RecursionError:
        return None


class _Reader:
    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._functions: list[FunctionType] = []
        self._owners: set[int] = set()
        self._mentioned: set[str] = set()
        # ``new.state`` also offers the names of the user's own functions.
        self._namespaces: list[Mapping[str, object]] = [
            names for code, names in machine._audit.scopes.values() if not owner_of(code).is_ours
        ]

    def attributes(self) -> Iterator[str]:
        """Describe what the mentioned attributes are in the user's modules and scopes. That may mention more."""
        if not all(_is_pure(type(attached).__module__) for attached in self._machine._attached.values()):
            raise _Unidentified
        done: set[tuple[int, str]] = set()
        while todo := sorted(self._places() - done):
            done.update(todo)
            for number, name in todo:
                yield json.dumps([name, self.describe(self._namespaces[number][name])])

    def _places(self) -> set[tuple[int, str]]:
        numbered = enumerate(self._namespaces)
        return {(number, name) for number, names in numbered for name in self._mentioned if name in names}

    def describe(self, value: Any) -> object:
        """Return data for JSON that differs for values that an edit could tell apart."""
        if is_open(value):
            raise _Unidentified
        match value:
            case enum.Enum():
                return [self.describe(type(value)), value.name]
            case None | bool() | int() | float() | str() | range():
                return repr(value)
            case VariableBase() | Table() | Action() | Derived():
                return ["part", value.name]
            case State():
                return self.describe(vars(value)["_machine"])
            case Machine() if value.bundled is self._machine.bundled:
                return ["machine", len(value._edits)]
            case Fairness():
                return shape_of(value, self._machine)
            case tuple() | list():
                return ["items", getattr(value, "_fields", ()), *map(self.describe, value)]
            case set() | frozenset():
                return ["set", *sorted(json.dumps(self.describe(item)) for item in value)]
            case dict() if type(value) is dict:
                return ["dict", *map(self.describe, value.items())]
            case OneOf():
                return ["one of", self.describe(value.values)]
            case functools.partial():
                return ["partial", self.describe((value.func, value.args, value.keywords))]
            case MethodType():
                return ["method", self.describe(value.__self__), value.__name__]
            case FunctionType():
                return self._function(original(value))
            case ModuleType():
                return self._module(value)
        return self._object(value)

    def _object(self, value: Any) -> object:
        if isinstance(value, SortMeta) or (
            isinstance(value, type | BuiltinFunctionType) and _is_pure(value.__module__)
        ):
            return ["named", value.__name__]
        if any(value is attached for attached in self._machine._attached.values()):
            return ["attached", type(value).__name__]
        if isinstance(value, enum.EnumType):
            members: Mapping[str, enum.Enum] = value.__members__
            self._add_namespace({name: own for name, own in vars(value).items() if name not in members}, value)
            return ["enum", value.__name__, self.describe({name: member.value for name, member in members.items()})]
        is_record = type(value) is SimpleNamespace or (dataclasses.is_dataclass(value) and not callable(value))
        if is_record and hasattr(value, "__dict__"):
            for owner in type(value).__mro__[:-1]:
                self._add_namespace(vars(owner), owner)
            return ["record", self.describe(vars(value))]
        raise _Unidentified

    def _add_namespace(self, names: Mapping[str, object], owner: object) -> None:
        if id(owner) not in self._owners:
            self._owners.add(id(owner))
            self._namespaces.append(names)

    def _module(self, module: ModuleType) -> object:
        if not _is_pure(module.__name__):
            self._add_namespace(vars(module), module)
        return ["module", module.__name__]

    def _function(self, function: FunctionType) -> object:
        if self._is_given(function):
            return ["named", function.__name__]
        if function in self._functions:
            return ["again", self._functions.index(function)]
        self._functions.append(function)
        self._add_namespace(vars(function), function)
        definition = _definition(function.__code__)
        self._mentioned.update(node.attr for node in ast.walk(definition) if isinstance(node, ast.Attribute))
        annotations = {name: hint for name, hint in annotations_of(function).items() if name != "return"}
        for hint in annotations.values():
            if isinstance(hint, str):
                self._mentioned.update(re.findall(r"\w+", hint))
        values = (function.__defaults__, function.__kwdefaults__, annotations, _outer_values(function))
        return ["function", function.__name__, ast.unparse(definition), self.describe(values)]

    def _is_given(self, function: FunctionType) -> bool:
        """Return whether its name identifies ``function``: it is a library's, or a helper of the bundled spec."""
        if _is_pure(function.__module__) and "<" not in function.__qualname__:
            return True
        bundled = self._machine.bundled
        assert bundled is not None
        scopes = (names for code, names in bundled.machine._audit.scopes.values() if owner_of(code).is_ours)
        return any(names.get(function.__name__) is function for names in scopes)


def _is_pure(module: str | None) -> bool:
    """A user's own module may be called ``model`` or ``specs`` too."""
    package = str(module).partition(".")[0]
    if package in ("model", "specs"):
        return module in sys.modules and owner_of(sys.modules[str(module)]).is_ours
    return package in _PURE


def _outer_values(function: FunctionType) -> dict[str, object]:
    """Return the captured and global values that ``function`` reads."""
    code = function.__code__
    try:
        cells = zip(code.co_freevars, function.__closure__ or (), strict=True)
        found = {name: cell.cell_contents for name, cell in cells}
    except ValueError:  # a name gets its value later
        raise _Unidentified from None
    for name in _global_names(code):
        if name in function.__globals__:
            found[name] = function.__globals__[name]
        elif not hasattr(builtins, name):
            raise _Unidentified
    return {name: found[name] for name in sorted(found)}


def _global_names(code: CodeType) -> Iterator[str]:
    if not _REFLECTIVE.isdisjoint(code.co_names):
        raise _Unidentified
    for instruction in dis.get_instructions(code):
        if instruction.opname in ("IMPORT_NAME", "LOAD_NAME"):
            raise _Unidentified
        if instruction.opname == "LOAD_GLOBAL":
            yield instruction.argval
        elif isinstance(instruction.argval, CodeType):
            yield from _global_names(instruction.argval)


def _definition(code: CodeType) -> ast.AST:
    """Return the syntax of ``code``, which unlike its bytecode is the same in every version of Python."""
    source = source_of(code)
    if source is None or (found := source.function(code)) is None:
        raise _Unidentified
    if not isinstance(found, ast.Lambda):
        return found
    lambdas = [node for node in source.parents if isinstance(node, ast.Lambda) and node.lineno == found.lineno]
    if len(lambdas) == 1:
        return found
    # The one whose body ends where an instruction does.
    ends = {(line, column) for _, line, _, column in code.co_positions()}
    matching = [node for node in lambdas if (node.body.end_lineno, node.body.end_col_offset) in ends]
    if len(matching) != 1:
        raise _Unidentified
    return matching[0]
