"""Imports a user's file and its sibling modules from their current source. Every package may import this module.

Python trusts cached bytecode while a file's size and modification second are unchanged, and it keeps one module per
name. Either could give a verdict on stale code.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Final

from gangproof._owners import PACKAGES, ROOT

_imported: Final[dict[Path, tuple[Path, bytes]]] = {}
"""The folder and source of each imported sibling, by its relative path."""


_ISOLATE: Final = "GANGPROOF_ISOLATE_FILES"
"""An environment variable, so that it reaches threads and the workers of a sweep."""


def is_isolating() -> bool:
    """Return whether the file of a policy or a property gets a process of its own."""
    return os.environ.get(_ISOLATE) == "1"


@contextmanager
def isolating() -> Iterator[None]:
    """Isolate the files that are loaded within the context, unless the user has set the variable."""
    is_ours = _ISOLATE not in os.environ
    os.environ.setdefault(_ISOLATE, "1")
    try:
        yield
    finally:
        if is_ours:
            os.environ.pop(_ISOLATE, None)


class SourceOnly(SourceFileLoader):
    """Neither reads nor writes ``__pycache__``."""

    def get_code(self, fullname: str) -> CodeType:
        return self.source_to_code(self.get_data(self.path), self.path)


def with_our_submodules(spec: ModuleSpec) -> ModuleSpec:
    """Keep ``model.language`` importable if ``spec`` is a user's own ``model``, and likewise for our other packages."""
    ours = ROOT / spec.name
    loader = spec.loader
    if (
        spec.name in PACKAGES
        and isinstance(loader, SourceFileLoader)
        and Path(loader.path).resolve().parent != ours.resolve()
    ):
        spec.loader = SourceOnly(spec.name, loader.path)
        spec.submodule_search_locations = [*(spec.submodule_search_locations or ()), str(ours)]
    return spec


class _Neighbours:
    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        found, package = PathFinder.find_spec(name, path, target), name.partition(".")[0]
        if found is not None and name in PACKAGES:
            return with_our_submodules(found)
        if found is not None and isinstance(found.loader, SourceFileLoader) and package not in PACKAGES:
            file = Path(found.loader.path)
            if file.with_suffix("").is_relative_to(self._folder / package):
                found.loader = SourceOnly(name, str(file))
                _imported[file.relative_to(self._folder)] = self._folder, file.read_bytes()
        return found


@contextmanager
def neighbours_in(folder: Path) -> Iterator[None]:
    """Make the modules in the absolute ``folder`` importable within the context."""
    if any((folder / f).is_file() and (folder, (folder / f).read_bytes()) != was for f, was in _imported.items()):
        # Drop all of them: an unchanged module may hold objects from a changed one.
        packages = {file.parts[0].removesuffix(".py") for file in _imported}
        for name in [name for name in list(sys.modules) if name.partition(".")[0] in packages]:
            del sys.modules[name]
        _imported.clear()
    before, finder = list(sys.path), _Neighbours(folder)
    sys.path.insert(0, str(folder))
    sys.meta_path.insert(sys.meta_path.index(PathFinder), finder)
    try:
        yield
    finally:
        sys.meta_path.remove(finder)
        sys.path[:] = before
