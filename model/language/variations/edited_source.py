"""Builds a spec from its file, with more members written into the class of an enum.

A spec may list an enum outside its bodies only to label a picture or to write a description. If the edited source
gives the machine that `add_members` gives, no such list matters. The cells of a notebook are never run.
"""

import ast
import builtins
import contextlib
import copy
import enum
import inspect
import io
import re
from collections import ChainMap
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from types import CodeType, FunctionType, ModuleType
from typing import Any

from gangproof.runtime.owners import Owner, owner_of
from model.language.machine.machine import Machine
from model.language.python.bindings import Captured
from model.language.storage.digest import digest
from model.language.terms.amendments import unamended
from model.language.terms.environments import spec_frames
from model.language.terms.parameters import converted_arguments
from model.language.terms.sizes import SET_ASIDE
from model.language.variations.outside import modules
from model.language.variations.outside.reader import Reader
from model.language.variations.outside.runs import Stretch

Enums = Mapping[type[enum.Enum], type[enum.Enum]]


@dataclass(frozen=True)
class Verified:
    """The functions of a spec whose lists of an enum do not affect its machine."""

    functions: frozenset[tuple[str, str]] = frozenset()
    """The file and the qualified name of each."""
    stale_names: frozenset[str] = frozenset()
    """Their local names that would have other values with the new members. No other code may read these."""

    def covers(self, code: CodeType) -> bool:
        """Return whether ``code`` is one of the functions."""
        return (code.co_filename, code.co_qualname) in self.functions

    def defines_one(self, statement: modules.Statement) -> bool:
        """Return whether the top-level ``statement`` is the ``def`` of one of the functions."""
        node = statement.node
        return isinstance(node, ast.FunctionDef) and (statement.code.co_filename, node.name) in self.functions


def verified(spec: Machine, widened: Machine, enums: Enums) -> Verified | None:
    """Compare ``widened``, which is ``spec`` with ``enums``, to the edited source. Return None unless they agree."""
    call = _call_behind(spec)
    if call is None:
        return None
    function, arguments = call
    try:
        with unamended(), contextlib.redirect_stdout(io.StringIO()):
            again = _EditedFiles(spec, enums).function_like(function)
            edited = again(**converted_arguments(again, arguments))
    except Exception:  # noqa: BLE001 - the user's file may raise anything
        return None
    edited.name = widened.name
    with _sizes_unwatched():
        if _meaning(edited) != _meaning(widened):
            return None
        stale = set(_local_values(spec)) - set(_local_values(edited))
    scopes = [code for code, _ in edited._audit.scopes.values()] + [code for code, _, _ in edited._callers]
    functions = {(code.co_filename, code.co_qualname) for code in (function.__code__, *scopes)}
    local = frozenset(entry for entry in functions if entry[1] != "<module>")
    return Verified(local, frozenset(name for name, _ in stale))


@contextlib.contextmanager
def _sizes_unwatched() -> Iterator[None]:
    """A proof for any size would take our printing of a size for a use by the spec."""
    token = SET_ASIDE.set([])
    try:
        yield
    finally:
        SET_ASIDE.reset(token)


def _call_behind(spec: Machine) -> tuple[FunctionType, Mapping[str, Any]] | None:
    """Return the function in a user's file that has built ``spec``, and its arguments."""
    if spec.sized_by is not None:
        function, arguments = inspect.unwrap(spec.sized_by.func), spec.sized_by.keywords
    else:
        code, values = next(iter(spec._audit.scopes.values()))
        function = inspect.unwrap(Stretch(code, values).globals.get(code.co_qualname, len))
        arguments = {name: values.get(name) for name in code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]}
    is_usable = isinstance(function, FunctionType) and _can_run_again(function.__globals__)
    return (function, arguments) if is_usable else None


def _can_run_again(module: Mapping[str, Any]) -> bool:
    is_notebook = "_ih" in module
    return bool(module.get("__file__")) and not is_notebook and owner_of(module) is Owner.USER


def _meaning(machine: Machine) -> object:
    """A digest leaves out what must be reached, and the scopes."""
    must_fire = [action.must_fire for action in machine.actions]
    must_apply = [(claim.name, claim.must_apply) for claim in machine._claims()]
    return digest(machine), must_fire, must_apply, [repr(scope.parameters) for scope in machine.scopes]


def _local_values(machine: Machine) -> Iterator[tuple[str, str]]:
    """Yield each name that ``state`` offers from the spec's functions, with a text of its value."""
    places = [values.maps[0] for _, values in machine._audit.scopes.values() if isinstance(values, ChainMap)]
    places += [getattr(attached, "__dict__", {}) for attached in machine._attached.values()]
    for name, value in (item for place in places for item in place.items()):
        held = [value]
        if isinstance(value, FunctionType):
            held += [Captured(cell, "").values for cell in value.__closure__ or ()]
        elif owner_of(type(value)).is_spec:
            held.append(getattr(value, "__dict__", None))
        yield name, re.sub(r" at 0x\w+", "", repr(held))


class _EditedFiles:
    """Runs a spec's file, and the user's files that it imports, in new namespaces."""

    def __init__(self, spec: Machine, enums: Enums) -> None:
        self._spec = spec
        self._enums = enums
        self._imported: dict[str, ModuleType] = {}

    def function_like(self, function: FunctionType) -> Callable[..., Machine]:
        """Run only the imports, and the statements that ``function`` depends on. A script may do much else."""
        module = function.__globals__
        running = [frame.f_lineno for frame in spec_frames() if frame.f_globals is frame.f_locals is module]
        statements = modules.statements_of(module, function.__code__)
        done = [statement for statement in statements if all(statement.node.lineno < line for line in running)]
        runs = Reader(self._spec, ()).read(Stretch(statement.code_in(module), module) for statement in done)
        pairs = list(zip(done, runs, strict=True))
        needed = modules.contributing(pairs, module, {function.__qualname__})
        namespace = dict(module)
        for statement, run in pairs:
            if run in needed or isinstance(statement.node, ast.Import | ast.ImportFrom):
                self._run(statement, namespace)
        found: Callable[..., Machine] = namespace[function.__qualname__]
        return found

    def _run(self, statement: modules.Statement, namespace: dict[str, Any]) -> None:
        node = copy.deepcopy(statement.node)
        for definition in ast.walk(node):
            if isinstance(definition, ast.ClassDef):
                self._add_members(definition, namespace["__name__"])
        tree = ast.fix_missing_locations(ast.Module([node], []))
        namespace["__builtins__"] = vars(builtins) | {"__import__": self._import}
        try:
            exec(compile(tree, statement.code.co_filename, "exec"), namespace)  # noqa: S102
        except Exception:
            if not isinstance(node, ast.Assign) or not all(isinstance(target, ast.Name) for target in node.targets):
                raise
            # A table of labels may lack the new members. If the machine needs it, the build fails.
            for target in node.targets:
                namespace.pop(ast.unparse(target), None)

    def _add_members(self, definition: ast.ClassDef, module: str) -> None:
        for old, wider in self._enums.items():
            if (old.__module__, old.__name__) == (module, definition.name):
                added = [name for name in wider.__members__ if name not in old.__members__]
                values = [member.value for member in old]
                for number, name in enumerate(added, 1):
                    value = max(values) + number if all(type(value) is int for value in values) else name
                    target = ast.Name(name, ast.Store())
                    definition.body.append(ast.Assign([target], ast.Constant(value)))
                return

    def _import(self, name: str, *arguments: Any, **keywords: Any) -> ModuleType:
        real = builtins.__import__(name, *arguments, **keywords)
        if not _can_run_again(vars(real)):
            return real
        if hasattr(real, "__path__"):
            raise ImportError(f"the modules of the package {real.__name__} are not followed")
        if real.__name__ not in self._imported:
            module = self._imported[real.__name__] = ModuleType(real.__name__)
            vars(module).update(__file__=real.__file__, __package__=real.__package__)
            for statement in modules.statements_of(vars(real), None):
                self._run(statement, vars(module))
        return self._imported[real.__name__]
