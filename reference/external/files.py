"""A user's Python file, which is imported once in a process of its own, and the objects that live there."""

from __future__ import annotations

import copy
import itertools
import sys
import time
import weakref
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import Any, Final

from gangproof.runtime.errors import require_posix
from reference.errors import InputError
from reference.external.errors import PolicyError, PolicyTimeout
from reference.external.imports import LOAD_HINT, LocalFile, load_seconds
from reference.external.processes import Ended, MainWorker, Worker

_DEFAULT_SECONDS: Final = 60
_START_SECONDS: Final = 30
"""The time for Python to start and to import gangproof, on a busy machine."""
_GRACE_SECONDS: Final = 3
"""The process stops a call itself, and names the line. It is killed only if that fails."""
_MAX_KEPT: Final = 16
_kept: Final[list[weakref.ref[UserFile]]] = []
"""The files that keep their process. A result refers to its policy, and a notebook may hold thousands of results."""
_numbers: Final = itertools.count()


class UserFile:
    """One copy of a file's global variables. Its process starts with the first call, and again after it has ended."""

    def __init__(self, file: str, kind: str = "policy") -> None:
        require_posix(f"a {kind} in a Python file")
        self.name, self.kind, self._path = file, kind, Path(file).expanduser().absolute()
        self._worker: Worker | None = None
        self.original: UserFile | None = None
        self.is_used = False
        """Whether a run may have changed the global variables."""
        self.copies, self.copy_seconds = 0, 0.0
        """The number of fresh copies, and their total time until the first answer."""

    def __getstate__(self) -> dict[str, object]:
        return {**vars(self), "_worker": None, "is_used": False}

    def fresh(self) -> UserFile:
        """Return a copy as it was just after the import."""
        other = copy.copy(self)
        other.original = self.original or self
        return other

    def run(self) -> ModuleType:
        """Import the file in this process, and return the new module."""
        return LocalFile(self.name, self.kind, self._path).module

    def worker(self, preload: object) -> Worker:
        """Return the process. A new one first imports the modules of ``preload``. Raises InputError."""
        if self._worker and self._worker.is_usable:
            return self._worker
        main = self.original and self.original.worker(preload)
        self._worker = main.fork() if isinstance(main, MainWorker) and main.can_fork else self._load(preload)
        if not self.original:
            _kept[:] = [*(each for each in _kept if each() not in (None, self)), weakref.ref(self)]
            if len(_kept) > _MAX_KEPT and (oldest := _kept.pop(0)()):
                oldest._worker = None  # it ends when no run uses it
        return self._worker

    def _load(self, preload: object) -> MainWorker:
        seconds, main = load_seconds(), MainWorker()
        try:
            main.can_fork = main.ask((self.name, self._path, sys.argv, preload), seconds + _START_SECONDS)
        except Ended as error:
            raise InputError(f"the {self.kind} {self.name} {error}", "") from None
        except TimeoutError:
            raise InputError(f"did not load in {seconds:g} s, and was killed{LOAD_HINT}", "", self.name) from None
        except InputError:
            main.close(0)
            raise
        return main

    def close(self) -> None:
        """End the process and its children."""
        if self._worker:
            self._worker.close()
            self._worker = None


@dataclass(frozen=True, slots=True)
class HostedObject:
    """What ``find`` returns for the file's module. Every function that is given here must be picklable."""

    file: UserFile
    find: Callable[[ModuleType], Any]
    is_disposable: bool = False
    """Whether the process ends with the run that uses it."""

    def fresh(self, *, is_disposable: bool = True) -> HostedObject:
        """Return the same in a fresh copy of the file."""
        return replace(self, file=self.file.fresh(), is_disposable=is_disposable)

    def apply[R](self, function: Callable[[Any], R]) -> R:
        """Return a function of it."""
        return Remote(self.file.name, self.file, self.find).call(function, _DEFAULT_SECONDS)

    def create[T](self, name: str, factory: Callable[[Any], T]) -> Remote[T]:
        """Make an object from it, which stays in the process. Error messages call it ``name``."""
        return Remote(name, self.file, partial(_created, self.find, factory))


def _created[T](find: Callable[[ModuleType], Any], factory: Callable[[Any], T], module: ModuleType) -> T:
    return factory(find(module))


class Remote[T]:
    """An object in the process of a file. The first call creates it."""

    def __init__(self, name: str, file: UserFile, create: Callable[[ModuleType], T]) -> None:
        self._name, self._file, self._create, self._number = name, file, create, next(_numbers)
        self._worker: Worker | None = None

    def call[R](self, function: Callable[[T], R], seconds: float, hint: str = "") -> R:
        """Return a function of the object. Raises PolicyError if the process ends or hangs."""
        started, create = time.monotonic(), None if self._worker else self._create
        if not (worker := self._worker):
            worker = self._worker = self._file.worker(create)
            weakref.finalize(self, worker.dropped.append, self._number)
        dropped, worker.dropped[:] = worker.dropped[:], []
        subject = f"the {self._file.kind} {self._name}"
        try:
            result: R = worker.ask((dropped, self._number, create, function), seconds + _GRACE_SECONDS)
        except Ended as error:
            raise PolicyError(f"{subject} {error}", origin=error.status) from None
        except TimeoutError:
            raise PolicyTimeout(f"{subject} did not answer in {seconds:g} s, and was killed{hint}") from None
        except PolicyTimeout:
            worker.close(0)  # with the children that it waited for
            raise
        if create and (original := self._file.original):
            original.copies += 1
            original.copy_seconds += time.monotonic() - started
        return result
