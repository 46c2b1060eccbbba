"""Imports a user's spec, and the modules beside it, as they are on the disk now.

Python takes cached bytecode for current while a file has the same size and the same second of its last change, and it
keeps one module of each name. Either would give a verdict about another text than the user's.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import CodeType, ModuleType
from typing import Final

INSTALLED: Final = ("gangproof", "model", "reference", "solver_placement", "specs")
"""Our own packages: no neighbours, even of a spec in the root of a clone."""

_imported: Final[dict[Path, tuple[Path, bytes]]] = {}
"""The folder and the text of each imported neighbour, by its path within that folder."""


class SourceOnly(SourceFileLoader):
    """Neither reads nor writes ``__pycache__``."""

    def get_code(self, fullname: str) -> CodeType:
        return self.source_to_code(self.get_data(self.path), self.path)


class _Neighbours:
    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        found, package = PathFinder.find_spec(name, path, target), name.partition(".")[0]
        if found is not None and isinstance(found.loader, SourceFileLoader) and package not in INSTALLED:
            file = Path(found.loader.path)
            if file.with_suffix("").is_relative_to(self._folder / package):
                found.loader = SourceOnly(name, str(file))
                _imported[file.relative_to(self._folder)] = self._folder, file.read_bytes()
        return found


@contextmanager
def neighbours_in(folder: Path) -> Iterator[None]:
    """Within it, the modules in the absolute ``folder`` can be imported."""
    if any((folder / f).is_file() and (folder, (folder / f).read_bytes()) != was for f, was in _imported.items()):
        # All of them: one that is unchanged may hold what it took from one that is not.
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
