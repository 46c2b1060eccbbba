"""Imports a user's file in the present process."""

from __future__ import annotations

import importlib.util
import linecache
import os
import sys
from collections.abc import Callable
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import Any, Final

from gangproof.runtime.user_files import SourceOnly, neighbours_in
from gangproof.runtime.user_modules import private_name
from reference.errors import InputError
from reference.external.calls import load_user_code

_TIMEOUT_VARIABLE: Final = "GANGPROOF_LOAD_TIMEOUT"
_DEFAULT_SECONDS: Final = 60
LOAD_HINT: Final = f"; {_TIMEOUT_VARIABLE}=SECONDS allows more"


def load_seconds() -> float:
    """A file is loaded before its options are read, and its imports may take much longer than a call."""
    stated = os.environ.get(_TIMEOUT_VARIABLE) or _DEFAULT_SECONDS
    with suppress(ValueError):
        if (seconds := float(stated)) > 0:
            return seconds
    raise InputError(repr(stated), "a positive number of seconds", where=_TIMEOUT_VARIABLE)


def import_file(file: str, path: Path, name: str) -> ModuleType:
    """Run the file as the module ``name``. Raises InputError."""
    loader = SourceOnly(name, str(path))
    try:
        code = loader.get_code(name)
    except OSError as error:
        raise InputError(f"cannot be read: {error.strerror}", "", file) from None
    except (SyntaxError, ValueError) as error:
        raise InputError(f"SyntaxError: {error.args[0]}", "", file, getattr(error, "lineno", None)) from None
    linecache.checkcache(str(path))
    spec = importlib.util.spec_from_file_location(name, path, loader=loader)
    assert spec
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    load_user_code(file, partial(exec, code, vars(module)), load_seconds(), LOAD_HINT)
    return module


class LocalFile:
    """A file that a Python program has named. It shares that program's modules, environment and option values."""

    def __init__(self, file: str, kind: str, path: Path | None = None) -> None:
        self._file, self._kind, self._path = file, kind, path or Path(file).expanduser().absolute()
        self._folder, self._name = self._path.resolve().parent, private_name(kind, self._path)
        with neighbours_in(self._folder):
            self.module = import_file(file, self._path, self._name)

    def fresh(self) -> LocalFile:
        """Run the file again."""
        return LocalFile(self._file, self._kind, self._path)

    def active(self) -> AbstractContextManager[None]:
        """Within the block, its code can import its neighbours, and pickle finds the classes of this copy."""
        sys.modules[self._name] = self.module
        return neighbours_in(self._folder)


@dataclass(frozen=True, slots=True)
class LocalObject:
    """What ``find`` returns for the file's module."""

    file: LocalFile
    find: Callable[[ModuleType], Any]

    def fresh(self) -> LocalObject:
        """Return the same from a new run of the file."""
        return LocalObject(self.file.fresh(), self.find)

    def apply[R](self, function: Callable[[Any], R]) -> R:
        """Return a function of it."""
        with self.file.active():
            return function(self.find(self.file.module))
