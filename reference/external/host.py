"""The program that imports a user's file and answers calls. `processes` is the other side.

It starts a session of its own, with these processes:

- The main process imports the file, answers calls, and exits like any Python program.
- The template is a fork from just after the import. It runs no user code, and forks each fresh copy. Where forks
  are unsafe there is no template, and each fresh copy is a new main process.
- The watchdog kills the session when gangproof has ended, in whatever way.
"""

from __future__ import annotations

import gc
import os
import random
import socket
import sys
import threading
import warnings
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import ModuleType
from typing import Any, Final

import psutil

from gangproof.runtime.user_files import neighbours_in
from reference.errors import InputError
from reference.external.errors import PolicyError, describe, user_line
from reference.external.imports import import_file
from reference.external.messages import Portable, receive, send
from reference.external.results import BadOutput
from reference.external.watchdog import kill_session

FORK: Final = b"f"
REAP: Final = b"r"


def main(calls_fd: int, forks_fd: int, lifeline: int) -> None:
    """Run the main process. The arguments are inherited file descriptors."""
    calls, forks = socket.socket(fileno=calls_fd), socket.socket(fileno=forks_fd)
    _keep_private(calls)
    forks.set_inheritable(False)
    _fork(partial(_watch, lifeline, forks))
    os.close(lifeline)
    Portable.may_import = True
    # The last value is unpickled only to import our modules, before a neighbour such as queue.py can hide theirs.
    file, path, sys.argv, _ = receive(calls)
    sys.path[:0] = filter(None, os.environ.get("PYTHONPATH", "").split(os.pathsep))
    with neighbours_in(path.resolve().parent):
        random.seed(0)  # so that a saved failure of code that uses ``random`` repeats
        open_files = psutil.Process().num_fds()
        try:
            module = _import(file, path)
        except InputError as error:
            send(calls, (None, error))
            return
        can_fork = _start_template(module, forks, open_files)
        send(calls, (can_fork, None))
        _serve(module, calls)


def _import(file: str, path: Path) -> ModuleType:
    """Import the file under its own name if that is free, so that pickle and process pools find its functions."""
    name = path.stem
    if name in sys.modules or "." in name:
        name = f"gangproof_user_{name.replace('.', '_')}"
    return import_file(file, path, name)


def _serve(module: ModuleType, calls: socket.socket) -> None:
    """Answer the calls of `files.Remote` until the connection is closed."""
    objects: dict[int, Any] = {}
    with suppress(ConnectionError):
        while True:
            dropped, number, create, call = receive(calls)
            for each in dropped:
                objects.pop(each, None)
            try:
                if create:
                    objects[number] = create(module)
                send(calls, (call(objects[number]), None))
            except (InputError, PolicyError, BadOutput, TimeoutError) as error:
                send(calls, (None, error))
            except Exception as error:  # noqa: BLE001 - from a user's hook, or a result that cannot be pickled
                line = user_line(error)
                send(calls, (None, PolicyError(f"{line}: {describe(error)}", origin=line)))


def _start_template(module: ModuleType, forks: socket.socket, open_files: int) -> bool:
    """Return whether forks are independent copies. They would lack the import's threads, and share its open files."""
    if sys.platform == "darwin":  # system libraries may crash in a fork, and the user's code would get the blame
        return False
    if threading.active_count() > 1 or psutil.Process().num_fds() > open_files:
        return False
    _fork(partial(_serve_forks, module, forks, random.getstate()))
    forks.close()
    return bool(psutil.Process().num_threads() == 1)  # counted now, because OpenBLAS ends its threads for a fork


def _serve_forks(module: ModuleType, forks: socket.socket, random_state: tuple[Any, ...]) -> None:
    def serve_copy(calls: socket.socket) -> None:
        forks.close()
        _keep_private(calls)
        random.setstate(random_state)  # Python seeds a fork anew
        _serve(module, calls)

    gc.freeze()  # a collection in a fork would copy every page
    while True:
        # Each request brings its own connection, so that those of threads and finalizers cannot be mixed up.
        request, (descriptor,), _, _ = socket.recv_fds(forks, 1, 1)
        with socket.socket(fileno=descriptor) as connection, suppress(ConnectionError):
            if request == FORK:
                child = _fork(partial(serve_copy, connection))
                os.setpgid(child, child)
                send(connection, child)
            else:
                send(connection, os.waitstatus_to_exitcode(os.waitpid(receive(connection), 0)[1]))


def _watch(lifeline: int, forks: socket.socket) -> None:
    forks.close()
    os.read(lifeline, 1)
    kill_session(os.getsid(0))


def _keep_private(connection: socket.socket) -> None:
    """No child holds the connection, so it closes when this process ends."""
    connection.set_inheritable(False)
    os.register_at_fork(after_in_child=connection.close)


def _fork(run: Callable[[], None]) -> int:
    """Run a function in a child. It skips the exit handlers, which belong to the main process."""
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):  # about threads
        child = os.fork()
    if not child:
        try:
            run()
        finally:
            os._exit(0)
    return child
