"""Starts, calls and ends the processes in which a user's Python file runs. `host` is the program in them.

    main = MainWorker()                     # a new interpreter
    main.import_file(request, seconds=60)
    main.ask(call, seconds=10)              # waits for the answer, and meanwhile passes on what the code prints
    copy = main.fork()                      # a Worker with the file's variables as they were just after the import
    copy.close()

The user's code may hang, exit, or start programs of its own, and none of that may outlive us. So these rules hold:

- If a call is cut short for any reason, the process is killed. Its late answer would be taken for that of the next
  call.
- A process ends when its `Worker` is closed or collected, and at the latest when gangproof exits.
- Only the process that has started a worker uses or ends it. A fork of gangproof inherits the object, but leaves it be.
"""

import array
import json
import os
import select
import signal
import socket
import subprocess
import sys
import threading
import time
import weakref
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any, Final, NamedTuple

from gangproof.runtime.hangs import Timeout
from reference.external.host import FORK, REAP
from reference.external.messages import NO_SIGPIPE, Answer, ImportRequest, receive, send
from reference.external.watchdog import kill_session

_EXIT_SECONDS: Final = 10
"""The time for the threads and exit handlers of a user's file."""
_EXIT_POLL_SECONDS: Final = 0.002
"""An exit usually takes a few milliseconds, and a test may wait for thousands of them."""
_MAX_WAIT_SECONDS: Final = 3600
"""One `poll` cannot wait for ever, or for as long as a user may allow."""
_MAX_RELAYED: Final = 1 << 20
"""More bytes than a socket buffers, so one read takes all that was printed."""
_PROGRAM: Final = """
import json, sys
sys.path[:], descriptors = json.loads(sys.argv[1])
from gangproof.runtime.shadowing import prefer_our_packages
prefer_our_packages()
from reference.external.host import main
main(*descriptors)
"""
"""What the new interpreter runs. It gets our search path, so that it finds the same gangproof."""


class Ended(Exception):
    """A process ended during a call. The message continues a sentence about the user's code."""

    def __init__(self, message: str, status: int | None = None) -> None:
        super().__init__(message)
        self.status = status
        """Its exit status, which is negative for a signal. None if we had stopped it before the call."""


class _Sockets(NamedTuple):
    """One end of each connection to a main process. `host` explains the first three."""

    calls: socket.socket
    forks: socket.socket
    lifeline: socket.socket
    output: socket.socket
    """Its standard output and standard error, which its forks share."""


class Worker:
    """A process that answers calls. It ends with all of its children when this object is closed or collected."""

    def __init__(self, calls: socket.socket, output: socket.socket, end: Callable[[float], int]) -> None:
        """``end`` does what `close` says. It must not refer to this object, which would then never be collected."""
        self._calls = calls
        self._output = output
        self._end = end
        self._owner = os.getpid()
        self._lock = threading.Lock()
        self._finalizer = weakref.finalize(self, _end_if_owner, self._owner, end)
        self.dropped: list[int] = []
        """The numbers of remote objects that are no longer needed. Finalizers append to this list at any time."""

    def take_dropped(self) -> list[int]:
        """Empty ``dropped``, and return what it had, for the next request."""
        taken = self.dropped.copy()
        del self.dropped[: len(taken)]
        return taken

    @property
    def is_usable(self) -> bool:
        """False after it has ended, and in a fork of the process that started it."""
        return self._finalizer.alive and self._owner == os.getpid()

    def ask(self, request: object, seconds: float) -> Any:
        """Return the answer, or raise its error. Raises Ended and TimeoutError, and the process is then gone."""
        with self._lock:
            if not self.is_usable:
                raise Ended("has been stopped")
            try:
                send(self._calls, request)
                _wait(self._calls, self._output, seconds)
                answer: Answer = receive(self._calls)
            except ConnectionError:
                status = self.close(_EXIT_SECONDS)
                how = f"ended the process with status {status}" if status >= 0 else f"was killed by signal {-status}"
                raise Ended(how, status) from None
            except BaseException:  # a timeout, or Ctrl-C
                self.close(seconds=0)
                raise
        if answer.error:
            raise answer.error
        return answer.value

    def close(self, seconds: float = _EXIT_SECONDS) -> int:
        """Give it this long to exit, kill what is left, and return its exit code."""
        if self.is_usable and self._finalizer.detach():  # only one of several threads can detach it
            return self._end(seconds)
        return 0


class MainWorker(Worker):
    """A new interpreter, in a POSIX session of its own. Call `import_file` first."""

    def __init__(self) -> None:
        pairs = [socket.socketpair() for _ in _Sockets._fields]
        ours = _Sockets(*(pair[0] for pair in pairs))
        theirs = _Sockets(*(pair[1] for pair in pairs))
        descriptors = [theirs.calls.fileno(), theirs.forks.fileno(), theirs.lifeline.fileno()]
        argument = json.dumps([list(map(str, sys.path)), descriptors])
        try:
            process = subprocess.Popen(
                # -u: what it prints appears at once. -P: a file in the working folder cannot hide a module.
                [sys.executable, "-u", "-P", "-c", _PROGRAM, argument],
                stdout=theirs.output.fileno(),
                stderr=theirs.output.fileno(),
                pass_fds=descriptors,
                start_new_session=True,
                env={"PYTHONHASHSEED": "0", **os.environ},  # so that a failure that depends on a set's order repeats
            )
        finally:
            for connection in theirs:
                connection.close()
        super().__init__(ours.calls, ours.output, partial(_end_main, process, ours))
        self._forks = ours.forks
        self.can_fork = False

    def import_file(self, request: ImportRequest, seconds: float) -> None:
        """Have it import the user's file, and learn whether it ``can_fork``. Raises as `ask` does."""
        self.can_fork = self.ask(request, seconds)

    def fork(self) -> Worker:
        """Return a copy of the process as it was just after the import."""
        calls = self._ask_template(FORK)
        child = receive(calls)
        return Worker(calls, self._output, partial(self._end_fork, child, calls))

    def _ask_template(self, request: bytes) -> socket.socket:
        """Send the request to the process that forks, together with a new connection. Return our end of that."""
        ours, theirs = socket.socketpair()
        with theirs:
            # `socket.send_fds` would ignore the flag.
            rights = (socket.SOL_SOCKET, socket.SCM_RIGHTS, array.array("i", [theirs.fileno()]))
            self._forks.sendmsg([request], [rights], NO_SIGPIPE)
        return ours

    def _end_fork(self, child: int, calls: socket.socket, _seconds: float) -> int:
        """Kill a fork at once, since it runs no exit handlers. One that has already exited keeps its status."""
        with calls, suppress(OSError):
            if self.is_usable:  # otherwise it was killed with our session
                with suppress(OSError):
                    os.killpg(child, signal.SIGKILL)
                with self._ask_template(REAP) as connection:
                    send(connection, child)
                    return int(receive(connection))
        return -signal.SIGKILL


def _end_if_owner(owner: int, end: Callable[[float], int]) -> None:
    if os.getpid() == owner:
        end(_EXIT_SECONDS)


def _end_main(process: subprocess.Popen[bytes], connections: _Sockets, seconds: float) -> int:
    deadline = time.monotonic() + seconds
    try:
        with suppress(OSError):
            connections.calls.shutdown(socket.SHUT_RDWR)  # this tells it to exit
        while process.poll() is None and time.monotonic() < deadline:
            _relay(connections.output)  # or it could block on a full buffer
            time.sleep(_EXIT_POLL_SECONDS)
        _relay(connections.output)
    finally:
        kill_session(process.pid)
        for connection in connections:
            connection.close()
    return process.wait()


def _wait(calls: socket.socket, output: socket.socket, seconds: float) -> None:
    """Pass on what the process prints, until it answers. Raises TimeoutError."""
    timeout = Timeout(seconds)
    poll = select.poll()
    poll.register(calls, select.POLLIN)
    poll.register(output, select.POLLIN)
    while True:
        milliseconds = 1000 * timeout.next_wait(at_most=_MAX_WAIT_SECONDS)
        ready = {descriptor for descriptor, _ in poll.poll(milliseconds)}
        if output.fileno() in ready:
            _relay(output)
        if calls.fileno() in ready:
            return


def _relay(output: socket.socket) -> None:
    """Write to ``sys.stderr``, which a notebook shows and ``fuzz`` discards."""
    with suppress(OSError, ValueError):
        printed = output.recv(_MAX_RELAYED, socket.MSG_DONTWAIT)  # raises OSError if there is nothing
        sys.stderr.write(printed.decode(errors="replace"))
        sys.stderr.flush()
