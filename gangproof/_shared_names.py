"""Lets a user's own ``model``, ``reference`` or ``specs`` stand beside our package of that name.

Python keeps one module for each name. Whichever of the two it finds first, the submodules of both stay importable:

    from model.rules import Phase      the user's model/rules.py
    from model.language import Machine ours, even if `model` is the user's model.py

A submodule that exists in both places cannot mean both. The user's code must never get ours, because a test would then
pass on our design, whatever the user's says. It gets its own if the package is the user's and ours is not loaded yet,
and otherwise an error that names the user's file.

Every package may import this module.
"""

from __future__ import annotations

import builtins
import functools
import importlib
import os
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import FrameType, ModuleType
from typing import Any, Final

from gangproof._owners import ROOT, Owner, forget_owners, holds_gangproof, owner_of

SHARED: Final = ("model", "reference", "specs")

_projects: Final[set[str]] = set()
"""The folders that hold a user's modules, whether or not they are on ``sys.path``."""


class _Finder:
    """Leaves ordinary imports to the other finders, so that pytest still rewrites the assertions in them."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        package, *below = name.split(".")
        if package not in SHARED:
            return None
        if name in sys.modules:  # a reload
            forget_owners()
        if not below:
            return _find_as_package(name)
        if len(below) == 1 and _is_module(ROOT / package / below[0]):
            return _find_ours(name)
        return None if PathFinder.find_spec(name, path) else _find_in_users_folders(name)


def _find_as_package(name: str) -> ModuleSpec | None:
    """Python asks no finder for a submodule of a plain module, such as the user's model.py."""
    for finder in sys.meta_path[sys.meta_path.index(FINDER) + 1 :]:
        if hasattr(finder, "find_spec") and (spec := finder.find_spec(name, None)) is not None:
            if spec.submodule_search_locations is None:
                spec.submodule_search_locations = []
            return spec
    return None


def _find_in_users_folders(name: str) -> ModuleSpec | None:
    """The user's folder may have joined ``sys.path`` after the package was imported."""
    return PathFinder.find_spec(name, list(map(str, _users_folders(name, sys.path))))


def _find_ours(name: str) -> ModuleSpec | None:
    """Find a submodule that we have. None leaves it to Python, which finds the one in the loaded package."""
    package = name.partition(".")[0]
    is_in_both = _namesake(name, _search_path()) is not None
    if _is_users(package):
        if is_in_both and not owner_of(_importer()).is_ours:
            return None  # the project may have nothing to do with gangproof, whose pytest plugin is always loaded
        _protect_names_in(package)
    elif not is_in_both:
        return None
    if is_in_both:
        _refuse_namesake(name, _importer())
        _check_later_imports()  # no finder is asked for this name again
    return PathFinder.find_spec(name, [str(ROOT / package)])


FINDER: Final = _Finder()


class _UsersPackage(ModuleType):
    """An import of our ``model.export`` must not replace a function ``export`` in the user's model.py."""

    def __setattr__(self, name: str, value: object) -> None:
        if not (name in vars(self) and isinstance(value, ModuleType) and owner_of(value).is_ours):
            super().__setattr__(name, value)


def _protect_names_in(package: str) -> None:
    sys.modules[package].__class__ = _UsersPackage


def install() -> None:
    """Handle the shared names from now on, also if the user's module has been imported already."""
    if FINDER not in sys.meta_path:
        sys.meta_path.append(FINDER)
        put_our_finders_first()
        sys.path_hooks.insert(0, _notice_folder)
        for name in filter(_is_users, SHARED):
            vars(sys.modules[name]).setdefault("__path__", [])  # see `_find_as_package`


def put_our_finders_first() -> None:
    """Precede other import hooks. pytest's loads each package that is installed with a plugin, and so all of ours."""
    sys.meta_path[:] = sorted(sys.meta_path, key=lambda finder: not owner_of(type(finder)).is_ours)


def add_project(folder: Path) -> None:
    """Refuse the namesakes in ``folder`` too. If it is not on ``sys.path``, Python would silently import ours."""
    _projects.add(str(folder))
    watch_namesakes_in(str(folder))


def _search_path() -> list[str]:
    return [*sys.path, *_projects]


def watch_namesakes_in(folder: str) -> None:
    """Prepare to refuse the modules in ``folder`` whose names we have taken. No finder is asked for those again."""
    if any(os.path.isdir(Path(folder, package)) for package in SHARED):  # noqa: PTH112 - never raises
        taken = (name for name in list(sys.modules) if name.partition(".")[0] in SHARED and name.count(".") == 1)
        if any(_namesake(name, [folder]) and not _is_users(name) for name in taken):
            _check_later_imports()


def _notice_folder(folder: str) -> Any:
    """Python calls this for each new entry of ``sys.path``, such as pytest adds for a test."""
    watch_namesakes_in(folder)
    raise ImportError  # which passes the folder on to the next hook


@functools.cache
def _check_later_imports() -> None:
    """Replacing the import functions concerns the whole process, so it happens only once a name is in both places."""
    # Users have bound `import_module` to names of their own, so the function behind it is replaced.
    bootstrap: Any = vars(importlib)["_bootstrap"]
    plain_import, plain_import_module = builtins.__import__, bootstrap._gcd_import

    def checked_import(
        name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
    ) -> ModuleType:
        importer = globals or {}
        module = _absolute_name(name, importer.get("__package__"), level)
        if fromlist != []:  # an empty list comes from C code, as when pickle looks up the class of one of our objects
            for wanted in (module, *(f"{module}.{member}" for member in fromlist or ())):
                if taken := _taken_by_us(wanted):
                    _refuse_namesake(taken, importer)
        return plain_import(name, globals, locals, fromlist, level)

    def checked_import_module(name: str, package: str | None = None, level: int = 0) -> Any:
        if taken := _taken_by_us(_absolute_name(name, package, level)):
            _refuse_namesake(taken, _importer())
        return plain_import_module(name, package, level)

    builtins.__import__, bootstrap._gcd_import = checked_import, checked_import_module


def _absolute_name(name: str, package: str | None, level: int) -> str:
    """Unlike `importlib.util.resolve_name`, this leaves the errors to the import."""
    if not (level and package):
        return name
    base = package.rsplit(".", level - 1)[0]
    return f"{base}.{name}" if name else base


def _taken_by_us(name: str) -> str | None:
    """Return the submodule of a shared package that ``name`` is or lies in, if ours is loaded under that name."""
    package, *below = name.split(".")
    if package not in SHARED or not below:
        return None
    submodule = f"{package}.{below[0]}"
    return submodule if submodule in sys.modules and not _is_users(submodule) else None


def _refuse_namesake(name: str, importer: Mapping[str, Any]) -> None:
    if owner_of(importer) is Owner.USER and (file := _namesake(name, _search_path())):
        taken = ROOT.joinpath(*name.split("."))
        raise ImportError(
            f"{file} cannot be imported, because gangproof has a module {name} too. "
            f"Rename your {taken.name}, or move it out of {taken.parent.name}/",
            name=name,
            path=str(file),
        )


def _namesake(name: str, search_path: Iterable[str]) -> Path | None:
    """Return a file of the user's that has the same module name as ``name`` of ours, or as a module below it."""
    package, submodule = name.split(".")
    for folder in _users_folders(name, search_path):
        if holds_gangproof(folder.parent):  # a second clone
            continue
        single = folder / f"{submodule}.py"
        if single.is_file():
            return single
        # Two packages clash only in the files that both have. A single file of ours hides the user's whole package.
        ours_is_single = (ROOT / package / single.name).exists()
        for file in sorted((folder / submodule).glob("*.py")):
            if ours_is_single or (ROOT / package / file.relative_to(folder)).exists():
                return file
    return None


def _users_folders(name: str, search_path: Iterable[str]) -> Iterator[Path]:
    """Yield the folders, other than ours, in which the module ``name`` could lie."""
    for entry in search_path:
        folder = Path(entry, *name.split(".")[:-1])
        if entry != str(ROOT) and os.path.isdir(folder):  # noqa: PTH112 - never raises
            yield folder.absolute()


def _is_module(path: Path) -> bool:
    return path.with_suffix(".py").is_file() or (path / "__init__.py").is_file()


def _is_users(name: str) -> bool:
    return name in sys.modules and not owner_of(sys.modules[name]).is_ours


def _importer() -> Mapping[str, Any]:
    """Return the global names of the code that has asked for the running import, or has let a library ask."""
    machinery = (__name__, "gangproof._user_files", "specs._support.reloading")
    frame: FrameType = sys._getframe()
    while frame.f_back is not None and (
        frame.f_globals.get("__name__") in machinery or owner_of(frame) is Owner.LIBRARY
    ):
        frame = frame.f_back
    return frame.f_globals
