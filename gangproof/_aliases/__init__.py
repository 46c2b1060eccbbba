"""Keeps programs that were written for an earlier release working.

``names.txt`` says where each old module and name is today, and is read only when an import or attribute lookup misses.
Each use gives a DeprecationWarning. Type checkers find the documented old names in stubs and TYPE_CHECKING blocks.
The modules of this package are adapters that give current code its released signature. The product does not use them.
"""

from __future__ import annotations

import functools
import opcode
import sys
import warnings
from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import FrameType, FunctionType, MappingProxyType, ModuleType
from typing import Any, Final, TypeVar, cast

F = TypeVar("F", bound=Callable[..., Any])

REMOVED: Final = "removed, use "
_HERE: Final = Path(__file__).parent
_PACKAGES: Final = {
    name: str(_HERE.parents[1] / name) for name in ("gangproof", "model", "reference", "solver_placement", "specs")
}
_SPELLINGS: Final = {"KNOWS": "SUPPORTED_FEATURES", "Neighbours": "InterPodConstraints", "Books": "PartitionState"}


@functools.cache
def table() -> dict[str, dict[str, str]]:
    """Return the target of each name of each old module. The name "" stands for the whole module."""
    found: dict[str, dict[str, str]] = {}
    for line in (_HERE / "names.txt").read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            old, target = line.split(" -> ")
            module, _, names = old.partition(":")
            found.setdefault(module, {}).update(dict.fromkeys(names.split(","), target))
    return found


def _advice(old: str, target: str) -> str:
    return f"{old} was removed with the implementation it belonged to; see {target[len(REMOVED) :]}"


def _warn(old: str, new: str) -> None:
    """Warn at the line that called this function's caller."""
    advice = "" if new.startswith(__name__) else f"; use {new}"
    warnings.warn(f"{old} is deprecated{advice}", DeprecationWarning, stacklevel=3)


def _instruction(frame: FrameType) -> str:
    return opcode.opname[frame.f_code.co_code[frame.f_lasti]]


def on_first_use(package: str, submodules: Mapping[str, Sequence[str]]) -> Callable[[str], object]:
    """Return a ``__getattr__`` for a package that imports its submodules, and their names, only when they are used."""
    homes = {name: f"{package}.{module}" for module, names in submodules.items() for name in (module, *names)}
    return functools.partial(_missing, sys.modules[package], homes=homes)


def _missing(module: ModuleType, name: str, homes: Mapping[str, str] = MappingProxyType({})) -> object:
    """Resolve a name that one of our modules does not define."""
    if home := homes.get(name):
        return import_module(home) if home.endswith(f".{name}") else getattr(import_module(home), name)
    if name == "__path__":  # every `from ... import` asks for it
        raise AttributeError(name)
    old, caller = f"{module.__name__}.{name}", sys._getframe(1)
    moved = {} if name.startswith("__") else table().get(module.__name__, {})
    current = f"MAX_{name[5:]}" if name.startswith("MOST_") else _SPELLINGS.get(name, name)
    if target := moved.get(name, moved.get("")):
        if target.startswith(REMOVED):
            # `from ... import` discards the text of an AttributeError, and hasattr accepts nothing else.
            raise (ImportError if _instruction(caller) == "IMPORT_FROM" else AttributeError)(_advice(old, target))
        path, is_renamed, new = target.partition(":")
        new = new if is_renamed else name
        found = getattr(import_module(path), new) if new else import_module(path)
    elif current in vars(module) or current in homes:
        path, new, found = module.__name__, current, getattr(module, current)
    else:
        raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")
    # `import *` does not choose the old names, and the import system looks a name up before the statement does.
    is_star = _instruction(caller) in ("IMPORT_STAR", "CALL_INTRINSIC_1")
    if not is_star and not caller.f_code.co_filename.startswith("<frozen importlib"):
        _warn(old, f"{path}.{new}".rstrip("."))
    return found


class _YuniKornModule(ModuleType):
    """Its functions called their ``partition`` ``books``. They are hot, so only other programs get a wrapper."""

    def __getattribute__(self, name: str) -> object:
        found = super().__getattribute__(name)
        if isinstance(found, FunctionType) and found.__code__.co_varnames[:1] == ("partition",):
            if sys._getframe(1).f_globals.get("__name__", "").partition(".")[0] not in _PACKAGES:
                return _accepting_books(found)
        return found


@functools.cache
def _accepting_books(function: FunctionType) -> FunctionType:
    return renamed_argument("books", "partition")(function)


class _Loader(SourceFileLoader):
    def create_module(self, spec: ModuleSpec) -> ModuleType:
        is_yunikorn = spec.name.startswith("reference.schedulers.yunikorn.current")
        module = (_YuniKornModule if is_yunikorn else ModuleType)(spec.name)
        vars(module)["__getattr__"] = functools.partial(_missing, module)
        return module

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        if isinstance(listed := vars(module).get("__all__"), list):  # for `from reference.cluster import *`
            listed += [old for old, new in _SPELLINGS.items() if new in listed]
            listed += [f"MOST_{name[4:]}" for name in listed if name.startswith("MAX_")]


class _OldLoader(_Loader):
    """Stands in for a module whose file is gone."""

    def exec_module(self, module: ModuleType) -> None:
        moved = table().get(self.name, {})
        names = [name for name, target in moved.items() if name and not target.startswith(REMOVED)]
        if "" in moved:
            if moved[""].startswith(REMOVED):
                raise ImportError(_advice(self.name, moved[""]))
            home = import_module(moved[""])
            _warn(self.name, moved[""])
            if len(moved) == 1:  # the same object, so that patching an attribute of either patches both
                sys.modules[self.name] = home
            names += getattr(home, "__all__", [name for name in vars(home) if not name.startswith("_")])
        vars(module)["__all__"] = names


class _Finder:
    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        # A user's project may have its own package `model` or `specs`, or add modules to ours. Those are left alone.
        ours = _PACKAGES.get(name.partition(".")[0])
        if ours is None or path is None:
            return None
        spec = PathFinder.find_spec(name, path)
        if spec is not None and spec.origin is not None:
            if not (spec.origin.startswith(ours) and isinstance(spec.loader, SourceFileLoader)):
                return None
            spec.loader = _Loader(name, spec.origin)
            return spec
        is_package = any(old.startswith(f"{name}.") for old in table())
        if is_package or name in table():
            return ModuleSpec(name, _OldLoader(name, ""), is_package=is_package)
        return None


def install() -> None:
    """Make the old modules and names importable."""
    if _Finder not in sys.meta_path:
        sys.meta_path.insert(0, _Finder)


def ignores_released_argument(name: str, position: int) -> Callable[[F], F]:
    """Let a function accept an argument that it has stopped needing. ``position`` counts from 0 and includes ``self``.

    A positional one is recognised by the call having more arguments than the function has positional parameters.
    """

    def decorate(function: F) -> F:
        parameters = function.__code__.co_varnames[: function.__code__.co_argcount]

        @functools.wraps(function)
        def call(*arguments: object, **keywords: object) -> object:
            if name in keywords:
                del keywords[name]
            elif len(arguments) + len(keywords.keys() & parameters) > len(parameters):
                arguments = arguments[:position] + arguments[position + 1 :]
            return function(*arguments, **keywords)

        return cast(F, call)

    return decorate


def renamed_argument(old: str, new: str) -> Callable[[F], F]:
    """Let a function accept a keyword argument under its released name."""

    def decorate(function: F) -> F:
        @functools.wraps(function)
        def call(*arguments: object, **keywords: object) -> object:
            if old in keywords:
                _warn(f"the argument {old} of {function.__name__}", new)
                keywords[new] = keywords.pop(old)
            return function(*arguments, **keywords)

        return cast(F, call)

    return decorate


def renamed_attribute(old: str, new: str) -> Any:
    """Return a property that keeps the old name of an attribute or a method."""

    def get(owner: object) -> object:
        _warn(f"{type(owner).__name__}.{old}", new)
        return getattr(owner, new)

    return property(get, doc=f"Deprecated: use ``{new}``.")
