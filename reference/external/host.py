"""The program in which a user's Python file runs, apart from gangproof. It imports the file, and answers calls.

`processes` is gangproof's side, and `messages` has the requests. The program has a POSIX session of its own, so that it
can be killed with all that the user's code has started. That session has these processes:

    main            imports the file, answers calls, and exits like any Python program
    |- watchdog     kills the session when gangproof has ended, in whatever way
    `- template     a fork from just after the import; it runs no user code, and so stays in that state
       `- copy ...  a fork of the template, for each run that needs unused global variables; it answers calls too

Forking the template is much faster than importing the file again. Where forks are unsafe there is no template, and
gangproof starts a new main process for each copy.

gangproof passes three sockets. ``calls`` carries the requests for the main process, and ``forks`` those for the
template. Nothing is sent on ``lifeline``, which just closes when gangproof ends. Each side learns of the other's end
only because a socket closes, so a process must not hold a socket that is not its own.
"""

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
from reference.external.messages import Answer, CallRequest, ImportRequest, Portable, receive, send
from reference.external.results import BadOutput
from reference.external.watchdog import kill_session

FORK: Final = b"f"
"""Asks the template for a new copy. The answer is its process id."""
REAP: Final = b"r"
"""Asks the template, which is the parent of the copies, for the exit status of one."""


def main(calls_fd: int, forks_fd: int, lifeline: int) -> None:
    """Run the main process. The arguments are inherited file descriptors."""
    calls = socket.socket(fileno=calls_fd)
    forks = socket.socket(fileno=forks_fd)
    _keep_private(calls)
    forks.set_inheritable(False)
    _fork(partial(_run_watchdog, lifeline, forks))
    os.close(lifeline)

    Portable.may_import = True
    request: ImportRequest = receive(calls)
    sys.argv = request.argv
    # We were started with gangproof's own search path. The user's PYTHONPATH comes before it, as in a plain script.
    user_folders = os.environ.get("PYTHONPATH", "").split(os.pathsep)
    sys.path[:0] = [folder for folder in user_folders if folder]
    with neighbours_in(request.path.resolve().parent):
        random.seed(0)  # so that a saved failure of code that uses ``random`` repeats
        open_files = psutil.Process().num_fds()
        try:
            module = _import(request.file, request.path)
        except InputError as error:
            send(calls, Answer(error=error))
            return
        can_fork = _start_template(module, forks, open_files)
        send(calls, Answer(can_fork))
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
            request: CallRequest = receive(calls)
            for number in request.dropped:
                objects.pop(number, None)
            try:
                if request.create:
                    objects[request.number] = request.create(module)
                send(calls, Answer(request.function(objects[request.number])))
            except (InputError, PolicyError, BadOutput, TimeoutError) as error:  # gangproof expects these
                send(calls, Answer(error=error))
            except Exception as error:  # noqa: BLE001 - from a user's hook, or a result that cannot be pickled
                line = user_line(error)
                send(calls, Answer(error=PolicyError(f"{line}: {describe(error)}", origin=line)))


def _start_template(module: ModuleType, forks: socket.socket, open_files: int) -> bool:
    """Start the template if its forks would be independent copies, and return whether they are.

    They would lack the threads that the import has started, and share the files that it has opened. ``open_files`` is
    their number before the import.
    """
    if sys.platform == "darwin":  # system libraries may crash in a fork, and the user's code would get the blame
        return False
    if threading.active_count() > 1 or psutil.Process().num_fds() > open_files:
        return False
    _fork(partial(_run_template, module, forks, random.getstate()))
    forks.close()
    return bool(psutil.Process().num_threads() == 1)  # counted now, because OpenBLAS ends its threads for a fork


def _run_template(module: ModuleType, forks: socket.socket, random_state: tuple[Any, ...]) -> None:
    def run_copy(calls: socket.socket) -> None:
        forks.close()
        _keep_private(calls)
        random.setstate(random_state)  # Python seeds a fork anew
        _serve(module, calls)

    gc.freeze()  # a collection in a fork would copy every page
    while True:  # it ends with the session, or with an error once ``forks`` is closed
        # Each request brings its own connection, so that those of threads and finalizers cannot be mixed up.
        request, (descriptor,), _flags, _address = socket.recv_fds(forks, bufsize=1, maxfds=1)
        with socket.socket(fileno=descriptor) as connection, suppress(ConnectionError):
            if request == FORK:
                child = _fork(partial(run_copy, connection))
                os.setpgid(child, child)  # so that it can be killed with its own children, and no others
                send(connection, child)
            else:
                child = receive(connection)
                _, wait_status = os.waitpid(child, 0)
                send(connection, os.waitstatus_to_exitcode(wait_status))


def _run_watchdog(lifeline: int, forks: socket.socket) -> None:
    forks.close()
    os.read(lifeline, 1)  # returns when gangproof has ended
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
