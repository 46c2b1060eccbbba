"""Remembers the source from which a notebook has imported each of the user's modules.

Python imports a module once, so running all cells again does not read an edited file. Every package may import this
module, so it imports none of them.
"""

import functools
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from importlib.machinery import PathFinder
from pathlib import Path
from types import ModuleType

from gangproof.runtime.owners import is_installed, owner_of


@dataclass(frozen=True)
class Moment:
    """A point in the sequence of imports."""

    number: int
    loaded: frozenset[str]
    """The user's modules that an import would not have read again."""


@dataclass(frozen=True, eq=False)
class Import:
    """One import or reload of a module."""

    name: str
    file: Path
    source: bytes
    began: Moment


class Imports:
    """An entry of ``sys.meta_path`` that only watches. It leaves each import to the other finders."""

    def __init__(self) -> None:
        self._history: dict[str, list[Import]] = {}
        self._count = 0
        start = self.now()
        for name in list(sys.modules):
            self._note_loaded(name, start)

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> None:
        if (spec := PathFinder.find_spec(name, path)) is not None and is_editable(spec.origin):
            self._count += 1
            self._note(name, Path(str(spec.origin)), self.now())

    def now(self) -> Moment:
        """Return the present moment."""
        return Moment(self._count, frozenset(self._history.keys() & sys.modules.keys()))

    def history(self, name: str) -> Sequence[Import]:
        """Return the imports of a module in their order, or none if it is not the user's."""
        if name not in self._history:
            self._note_loaded(name, Moment(0, frozenset()))  # an editable installation has a finder of its own
        return self._history.get(name, ())

    def seen_from(self, moment: Moment, name: str) -> Import | None:
        """Return the version of a module that the code which began at ``moment`` has got."""
        history = self.history(name)
        if name in moment.loaded:
            return next(found for found in reversed(history) if found.began.number <= moment.number)
        later = (found for found in history if found.began.number >= moment.number)
        return next(later, history[-1] if history and name in sys.modules else None)

    def _note_loaded(self, name: str, moment: Moment) -> None:
        module = sys.modules.get(name)
        file = vars(module).get("__file__") if type(module) is ModuleType else None  # a lazy module would load
        if name != "__main__" and is_editable(file):
            self._note(name, Path(str(file)), moment)

    def _note(self, name: str, file: Path, moment: Moment) -> None:
        if (source := source_in(file)) is not None:
            self._history.setdefault(name, []).append(Import(name, file.absolute(), source, moment))


def is_editable(file: object) -> bool:
    """Return whether ``file`` is a Python file that the user may edit. Users do edit the bundled specs of a clone."""
    return isinstance(file, str) and file.endswith(".py") and not is_installed(file) and owner_of(file).is_spec


def source_in(file: Path) -> bytes | None:
    """Return what ``file`` holds now, or None if it cannot be read."""
    try:
        return file.read_bytes()
    except OSError:
        return None


@functools.cache
def watched_imports() -> Imports:
    """Return the imports of this process. The first call begins to watch them."""
    imports = Imports()
    sys.meta_path.insert(0, imports)
    return imports
