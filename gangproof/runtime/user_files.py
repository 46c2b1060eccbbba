"""Imports a user's file and its sibling modules from their current source. Every package may import this module.

Python trusts cached bytecode while a file's size and modification second are unchanged, and it keeps one module per
name. Either could give a verdict on stale code.
"""

import functools
import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Final

from gangproof.runtime.owners import PACKAGES, holds_gangproof
from gangproof.runtime.shared_names import FINDER, SHARED, WithSubmodules, watch_namesakes_in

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
        return _compiled(self.get_data(self.path), self.path)


@functools.lru_cache(maxsize=32)
def _compiled(source: bytes, path: str) -> CodeType:
    """A sweep runs the same file for each point, and what we learn about a code object is kept by its identity."""
    return compile(source, path, "exec", dont_inherit=True)


class _SourceOnlyWithSubmodules(SourceOnly, WithSubmodules):  # type: ignore[misc]  # the stubs of their base disagree
    """For a neighbour such as model.py, beside which ``model.results.errors`` must stay importable."""


class _Neighbours:
    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name in sys.builtin_module_names:  # no file hides these
            return None
        found = FINDER.find_spec(name, path, target) or PathFinder.find_spec(name, path, target)
        if found is not None and isinstance(found.loader, SourceFileLoader):
            file = Path(found.loader.path)
            is_neighbour = file.with_suffix("").is_relative_to(self._folder / name.partition(".")[0])
            if is_neighbour and not (name.partition(".")[0] in PACKAGES and holds_gangproof(self._folder)):
                loader = _SourceOnlyWithSubmodules if isinstance(found.loader, WithSubmodules) else SourceOnly
                found.loader = loader(name, str(file))
                if name not in PACKAGES:  # the user's model.py must stay, because it holds our submodules too
                    _imported[file.relative_to(self._folder)] = self._folder, file.read_bytes()
                return found
        return None


def _forget_neighbours() -> None:
    """Drop all of them: an unchanged module may hold objects from a changed one."""
    # Of a name that we share, only the user's submodules go.
    parts = (file.with_suffix("").parts for file in _imported)
    prefixes = tuple(".".join([*names[: 2 if names[0] in SHARED else 1], ""]) for names in parts)
    for name in [name for name in list(sys.modules) if f"{name}.".startswith(prefixes)]:
        package, _, submodule = name.partition(".")
        del sys.modules[name]
        if package in SHARED:
            vars(sys.modules[package]).pop(submodule, None)
    _imported.clear()


@contextmanager
def neighbours_in(folder: Path) -> Iterator[None]:
    """Make the modules in the absolute ``folder`` importable within the context."""
    if any((folder / f).is_file() and (folder, (folder / f).read_bytes()) != was for f, was in _imported.items()):
        _forget_neighbours()
    before, finder = list(sys.path), _Neighbours(folder)
    sys.path.insert(0, str(folder))
    sys.meta_path.insert(sys.meta_path.index(FINDER), finder)
    watch_namesakes_in(str(folder))
    try:
        yield
    finally:
        sys.meta_path.remove(finder)
        sys.path[:] = before
