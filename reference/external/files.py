"""Runs a user's Python file in a process of its own, and calls the objects that live there.

There, a scheduler can hang, exit or change global variables without harming gangproof. Its objects never come here.
We send functions to them instead, which must therefore be picklable:

    file = UserFile("mine.py")                               # no process yet
    hosted = HostedObject(file, attrgetter("Scheduler"))     # how to find something in the file's module
    remote = hosted.create("mine", make_instance)            # will be make_instance(Scheduler), over there
    remote.call(methodcaller("decide", cluster), seconds=10) # starts the process, and returns the result

`UserFile.fresh` gives a copy whose global variables are as they were just after the import. Where it is safe, that is
a fork, which saves importing the file again. `processes` starts and ends the processes, and `host` runs in them.
"""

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
from reference.external.messages import CallRequest, ImportRequest
from reference.external.processes import Ended, MainWorker, Worker

_DEFAULT_SECONDS: Final = 60
"""For a call that the option ``timeout`` does not cover, such as reading a signature or checking a property."""
_START_SECONDS: Final = 30
"""The time for Python to start and to import gangproof, on a busy machine."""
_GRACE_SECONDS: Final = 3
"""The process stops a call itself, and names the line. It is killed only if that fails."""
_MAX_KEPT: Final = 16
"""A result refers to its policy, and a notebook may hold thousands of results. Only so many keep their process.

The limit must cover all the files that one run uses together: the policy, and one for each property. A file that loses
its process is imported again at its next call, and so loses its global variables.
"""
_kept: Final[list[weakref.ref[UserFile]]] = []
"""The files that keep their process, the one that started it first at the front."""
_object_numbers: Final = itertools.count()


class UserFile:
    """One copy of a file's global variables. Its process starts with the first call, and again after it has ended."""

    def __init__(self, file: str, kind: str = "policy") -> None:
        require_posix(f"a {kind} in a Python file")
        self.name = file
        self.kind = kind
        """What messages call its code: "policy", "property" or "driver"."""
        self._path = Path(file).expanduser().absolute()
        self._worker: Worker | None = None
        self.original: UserFile | None = None
        """For a `fresh` copy, the file whose process is forked."""
        self.is_used = False
        """Whether a run may have changed the global variables."""
        self.copies = 0
        """How many fresh copies have answered. With ``copy_seconds``, it tells a test whether they are cheap."""
        self.copy_seconds = 0.0
        """Their total time until the first answer."""

    def __getstate__(self) -> dict[str, object]:
        """A copy, by `copy` or by `pickle`, has no process and is unused."""
        return {**vars(self), "_worker": None, "is_used": False}

    def fresh(self) -> UserFile:
        """Return a copy as it was just after the import."""
        other = copy.copy(self)
        other.original = self.original or self
        return other

    def run(self) -> ModuleType:
        """Import the file in this process, and return the new module."""
        return LocalFile(self.name, self.kind, self._path).module

    def count_copy(self, seconds: float) -> None:
        """Record that a fresh copy has taken so long until its first answer."""
        self.copies += 1
        self.copy_seconds += seconds

    def worker(self, preload: object) -> Worker:
        """Return the process. A new one first imports the modules of ``preload``. Raises InputError."""
        if self._worker and self._worker.is_usable:
            return self._worker
        if self.original is None:
            self._worker = self._start(preload)
            _keep_process_of(self)
        else:
            main = self.original.worker(preload)
            self._worker = main.fork() if isinstance(main, MainWorker) and main.can_fork else self._start(preload)
        return self._worker

    def forget_process(self) -> None:
        """Let the process end as soon as no `Remote` uses it. A later call starts a new one."""
        self._worker = None

    def _start(self, preload: object) -> MainWorker:
        # The process enforces GANGPROOF_LOAD_TIMEOUT itself; see `imports`. We only kill one that cannot do so.
        seconds = load_seconds()
        main = MainWorker()
        try:
            main.import_file(ImportRequest(self.name, self._path, sys.argv, preload), seconds + _START_SECONDS)
        except Ended as error:
            raise InputError(f"the {self.kind} {self.name} {error}", "") from None
        except TimeoutError:
            raise InputError(f"did not load in {seconds:g} s, and was killed{LOAD_HINT}", "", self.name) from None
        except InputError:
            main.close(seconds=0)
            raise
        return main

    def close(self) -> None:
        """End the process and its children."""
        if self._worker:
            self._worker.close()
            self._worker = None


def _keep_process_of(file: UserFile) -> None:
    """Add ``file`` to those that keep their process, and drop the oldest if they are too many."""
    others = [reference for reference in _kept if reference() not in (None, file)]
    _kept[:] = [*others, weakref.ref(file)]
    if len(_kept) > _MAX_KEPT:
        oldest = _kept.pop(0)()
        if oldest is not None:
            oldest.forget_process()


@dataclass(frozen=True, slots=True)
class HostedObject:
    """The object that ``find`` returns for the file's module, such as a function or a class."""

    file: UserFile
    find: Callable[[ModuleType], Any]
    is_disposable: bool = False
    """Whether the process ends with the run that uses it."""

    def fresh(self, *, is_disposable: bool = True) -> HostedObject:
        """Return the same in a fresh copy of the file."""
        return replace(self, file=self.file.fresh(), is_disposable=is_disposable)

    def apply[R](self, function: Callable[[Any], R]) -> R:
        """Return ``function(object)``, which is computed in the file's process."""
        return Remote(self.file.name, self.file, self.find).call(function, _DEFAULT_SECONDS)

    def create[T](self, name: str, factory: Callable[[Any], T]) -> Remote[T]:
        """Return a handle to ``factory(object)``, which stays in the file's process. Messages call it ``name``."""
        return Remote(name, self.file, partial(_created, self.find, factory))


def _created[T](find: Callable[[ModuleType], Any], factory: Callable[[Any], T], module: ModuleType) -> T:
    return factory(find(module))


class Remote[T]:
    """An object in the process of a file. The first call creates it, and it is freed some time after this handle."""

    def __init__(self, name: str, file: UserFile, create: Callable[[ModuleType], T]) -> None:
        self._name = name
        self._file = file
        self._create = create
        self._number = next(_object_numbers)
        self._worker: Worker | None = None

    def call[R](self, function: Callable[[T], R], seconds: float, hint: str = "") -> R:
        """Return ``function(object)``. Raises PolicyError if the process ends or hangs, with ``hint`` if it hangs."""
        started = time.monotonic()
        is_first_call = self._worker is None
        if self._worker is None:
            self._worker = self._file.worker(preload=self._create)
            weakref.finalize(self, self._worker.dropped.append, self._number)
        worker = self._worker
        create = self._create if is_first_call else None
        request = CallRequest(self._number, function, create, worker.take_dropped())

        subject = f"the {self._file.kind} {self._name}"
        try:
            result: R = worker.ask(request, seconds + _GRACE_SECONDS)
        except Ended as error:
            raise PolicyError(f"{subject} {error}", origin=error.status) from None
        except TimeoutError:
            raise PolicyTimeout(f"{subject} did not answer in {seconds:g} s, and was killed{hint}") from None
        except PolicyTimeout:  # the process has stopped the call itself
            worker.close(seconds=0)  # with the children that it waited for
            raise
        if is_first_call and self._file.original:
            self._file.original.count_copy(time.monotonic() - started)
        return result
