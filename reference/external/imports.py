"""Imports a user's Python file, such as a scheduling policy, into the present process.

A plain ``import`` would not do. The file is named by its path, may have been edited a moment ago, and may crash or hang
as it loads. And a test needs several copies of it, each with its own global variables:

    file = LocalFile("mine.py", "policy")           # runs the file
    place = LocalObject(file, attrgetter("place"))
    place.apply(lambda function: function(cluster))
    place.fresh()                                   # runs the file again, as a new module

This is for a caller in Python, who may want to share objects with the file. `files` has the same methods for a file in
a process of its own, and that process calls `import_file` too.
"""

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
"""Importing a large library, such as PyTorch, from a cold disk can take most of this."""
LOAD_HINT: Final = f"; {_TIMEOUT_VARIABLE}=SECONDS allows more"


def load_seconds() -> float:
    """Return the timeout for loading a file. Raises InputError.

    It is no option, because a file is loaded before its options are read.
    """
    stated = os.environ.get(_TIMEOUT_VARIABLE) or _DEFAULT_SECONDS
    with suppress(ValueError):
        seconds = float(stated)
        if seconds > 0:
            return seconds
    raise InputError(repr(stated), "a positive number of seconds", where=_TIMEOUT_VARIABLE)


def import_file(file: str, path: Path, name: str) -> ModuleType:
    """Run the file at ``path`` as the module ``name``. Messages call it ``file``. Raises InputError."""
    loader = SourceOnly(name, str(path))  # cached bytecode may miss an edit within the same second
    try:
        code = loader.get_code(name)
    except OSError as error:
        raise InputError(f"cannot be read: {error.strerror}", "", file) from None
    except (SyntaxError, ValueError) as error:
        raise InputError(f"SyntaxError: {error.args[0]}", "", file, getattr(error, "lineno", None)) from None
    linecache.checkcache(str(path))  # so that messages quote the present lines of an edited file
    spec = importlib.util.spec_from_file_location(name, path, loader=loader)
    assert spec
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module  # before it runs, because dataclasses look their module up
    load_user_code(file, partial(exec, code, vars(module)), load_seconds(), LOAD_HINT)
    return module


class LocalFile:
    """A file that a Python program has named. It shares that program's modules, environment and option values."""

    def __init__(self, file: str, kind: str, path: Path | None = None) -> None:
        """``kind`` is what its code is, such as "policy". A ``path`` keeps a copy right after a change of folder."""
        self._file = file
        self._kind = kind
        self._path = path or Path(file).expanduser().absolute()
        self._folder = self._path.resolve().parent
        self._name = private_name(kind, self._path)
        """All copies have this name in `sys.modules`, which has the one that was last `active`."""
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
    """The object that ``find`` returns for the file's module, such as a function or a class."""

    file: LocalFile
    find: Callable[[ModuleType], Any]

    def fresh(self) -> LocalObject:
        """Return the same from a new run of the file."""
        return LocalObject(self.file.fresh(), self.find)

    def apply[R](self, function: Callable[[Any], R]) -> R:
        """Return ``function(object)``, which is computed while the file is active."""
        with self.file.active():
            return function(self.find(self.file.module))
