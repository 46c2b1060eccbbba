"""Runs a user's Python file, which defines a policy or a property."""

from __future__ import annotations

import linecache
import math
import sys
from pathlib import Path
from types import ModuleType

from gangproof._user_files import SourceOnly, neighbours_in
from reference.errors import InputError
from reference.external.calls import output_to_stderr
from reference.external.errors import describe, user_line
from reference.external.supervisor import reported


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
        try:
            with neighbours_in(self._folder), reported(self._file, math.inf), output_to_stderr():
                exec(self._code, vars(module))  # noqa: S102 - the user asked to run this file
        except (Exception, SystemExit) as error:
            raise InputError(f"{user_line(error)}: {describe(error)}", "") from error
        return module
