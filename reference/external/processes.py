"""Starts, calls and ends the processes of `host`."""

from __future__ import annotations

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
from typing import Any, Final

from gangproof.runtime.hangs import Timeout
from reference.external.host import FORK, REAP
from reference.external.messages import NO_SIGPIPE, receive, send
from reference.external.watchdog import kill_session

_EXIT_SECONDS: Final = 10
"""The time for the threads and exit handlers of a user's file."""
_PROGRAM: Final = """
import json, sys
sys.path[:], descriptors = json.loads(sys.argv[1])
from gangproof.runtime.shadowing import prefer_our_packages
prefer_our_packages()
from reference.external.host import main
main(*descriptors)
"""


class Ended(Exception):
    """A process ended during a call. The message continues a sentence about the user's code."""

    def __init__(self, message: str, status: int | None = None) -> None:
        super().__init__(message)
        self.status = status
        """Its exit status, which is negative for a signal. None if we had stopped it before the call."""


class Worker:
    """A process that answers calls. It ends with all of its children when this object is closed or collected."""

    def __init__(self, calls: socket.socket, output: socket.socket, end: Callable[[float], int]) -> None:
        self._calls, self._output, self._owner = calls, output, os.getpid()
        self._lock, self._end = threading.Lock(), end
        self._finalizer = weakref.finalize(self, _end_if_owner, self._owner, end)
        self.dropped: list[int] = []
        """The remote objects that the next call releases."""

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
                value, error = receive(self._calls)
            except ConnectionError:
                status = self.close(_EXIT_SECONDS)
                how = f"ended the process with status {status}" if status >= 0 else f"was killed by signal {-status}"
                raise Ended(how, status) from None
            except BaseException:
                self.close(0)
                raise
        if error:
            raise error
        return value

    def close(self, seconds: float = _EXIT_SECONDS) -> int:
        """Give it this long to exit, kill what is left, and return its exit code."""
        return self._end(seconds) if self.is_usable and self._finalizer.detach() else 0


class MainWorker(Worker):
    """A new interpreter. Its first request is the file to import."""

    def __init__(self) -> None:
        ours, theirs = zip(*(socket.socketpair() for _ in range(4)), strict=True)
        calls, self._forks, _, output = ours
        *descriptors, printed = (each.fileno() for each in theirs)
        try:
            process = subprocess.Popen(
                [sys.executable, "-u", "-P", "-c", _PROGRAM, json.dumps([list(map(str, sys.path)), descriptors])],
                stdout=printed,
                stderr=printed,
                pass_fds=descriptors,
                start_new_session=True,
                env={"PYTHONHASHSEED": "0", **os.environ},  # so that a failure that depends on a set's order repeats
            )
        finally:
            for each in theirs:
                each.close()
        super().__init__(calls, output, partial(_end_main, process, ours))
        self.can_fork = False

    def fork(self) -> Worker:
        """Return a copy of the process as it was just after the import."""
        calls = self._ask_template(FORK)
        return Worker(calls, self._output, partial(self._end_fork, receive(calls), calls))

    def _ask_template(self, request: bytes) -> socket.socket:
        ours, theirs = socket.socketpair()
        with theirs:
            rights = (socket.SOL_SOCKET, socket.SCM_RIGHTS, array.array("i", [theirs.fileno()]))
            self._forks.sendmsg([request], [rights], NO_SIGPIPE)
        return ours

    def _end_fork(self, child: int, calls: socket.socket, seconds: float) -> int:
        with calls, suppress(OSError):
            if self.is_usable:
                with suppress(OSError):
                    os.killpg(child, signal.SIGKILL)
                with self._ask_template(REAP) as connection:
                    send(connection, child)
                    return int(receive(connection))
        return -signal.SIGKILL


def _end_if_owner(owner: int, end: Callable[[float], int]) -> None:
    if os.getpid() == owner:
        end(_EXIT_SECONDS)


def _end_main(process: subprocess.Popen[bytes], connections: tuple[socket.socket, ...], seconds: float) -> int:
    calls, *_, output = connections
    deadline = time.monotonic() + seconds
    try:
        with suppress(OSError):
            calls.shutdown(socket.SHUT_RDWR)
        while process.poll() is None and time.monotonic() < deadline:
            _relay(output)
            time.sleep(0.002)
        _relay(output)
    finally:
        kill_session(process.pid)
        for each in connections:
            each.close()
    return process.wait()


def _wait(calls: socket.socket, output: socket.socket, seconds: float) -> None:
    """Pass on what the process prints, until it answers. Raises TimeoutError."""
    timeout, poll = Timeout(seconds), select.poll()
    poll.register(calls, select.POLLIN)
    poll.register(output, select.POLLIN)
    while True:
        ready = dict(poll.poll(1000 * timeout.next_wait(at_most=3600)))
        if output.fileno() in ready:
            _relay(output)
        if calls.fileno() in ready:
            return


def _relay(output: socket.socket) -> None:
    """Write to ``sys.stderr``, which a notebook shows and ``fuzz`` discards."""
    with suppress(OSError, ValueError):
        sys.stderr.write(output.recv(1 << 20, socket.MSG_DONTWAIT).decode(errors="replace"))
        sys.stderr.flush()
