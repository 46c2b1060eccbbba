"""Runs a user's Python file, which defines a policy or a property."""

from __future__ import annotations

import linecache
import os
import sys
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import Final

from gangproof._user_files import SourceOnly, neighbours_in
from reference.errors import InputError
from reference.external.calls import load_user_code

_TIMEOUT_VARIABLE: Final = "GANGPROOF_LOAD_TIMEOUT"
_DEFAULT_SECONDS: Final = 60


class UserFile:
    """A file that is read once, and can be run several times. Raises InputError."""

    def __init__(self, file: str, kind: str = "policy") -> None:
        self._file, self._path = file, Path(file).expanduser().absolute()
        self._name, self._folder = f"gangproof_user_{kind}_{self._path.stem}", self._path.resolve().parent
        try:
            self._code = SourceOnly(self._name, str(self._path)).get_code(self._name)
        except OSError as error:
            raise InputError(f"cannot be read: {error.strerror}", "", file) from None
        except (SyntaxError, ValueError) as error:
            raise InputError(f"SyntaxError: {error.args[0]}", "", file, getattr(error, "lineno", None)) from None
        linecache.checkcache(str(self._path))

    def run(self) -> ModuleType:
        """Return a new module."""
        module = sys.modules[self._name] = ModuleType(self._name)  # dataclasses look their module up
        module.__file__ = str(self._path)
        run = partial(exec, self._code, vars(module))
        with neighbours_in(self._folder):
            load_user_code(self._file, run, _load_seconds(), f"; {_TIMEOUT_VARIABLE}=SECONDS allows more")
        return module


def _load_seconds() -> float:
    """A file is loaded before its options are read, and its imports may take much longer than a call."""
    stated = os.environ.get(_TIMEOUT_VARIABLE) or _DEFAULT_SECONDS
    with suppress(ValueError):
        if (seconds := float(stated)) > 0:
            return seconds
    raise InputError(repr(stated), "a positive number of seconds", where=_TIMEOUT_VARIABLE)
