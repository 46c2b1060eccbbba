"""Runs a command in a child process, so that a policy in Python cannot decide when or how the command ends.

The child says in shared memory which policy it is calling, and what the command's exit status is. The parent ends a
call that no signal can interrupt, and does not accept the status of a child that a policy has ended.
"""

from __future__ import annotations

import ctypes
import io
import math
import mmap
import os
import random
import select
import signal
import socket
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Final

_GRACE_SECONDS: Final = 3
_EXIT_SECONDS: Final = 10
"""The time for a policy's threads and exit handlers, after the answer."""
_POLL_SECONDS: Final = 0.25
_BAD_INPUT: Final = 2


class _Shared(ctypes.Structure):
    _fields_ = (
        ("deadline", ctypes.c_double),
        ("seconds", ctypes.c_double),
        ("status", ctypes.c_int),
        ("policy", ctypes.c_char * 512),
        ("hint", ctypes.c_char * 128),
    )


_shared: _Shared | None = None


@contextmanager
def reported(policy: str, seconds: float, hint: str = "; the option timeout=SECONDS allows more") -> Iterator[None]:
    """Tell the supervisor, if there is one, that the block runs a policy's code for at most ``seconds``."""
    if _shared is None or _shared.policy:
        yield
        return
    _shared.policy, _shared.seconds = policy.encode(errors="replace")[:511], seconds
    _shared.hint = hint.encode()
    _shared.deadline = time.monotonic() + seconds + _GRACE_SECONDS
    try:
        yield
    finally:
        _shared.deadline, _shared.policy = math.inf, b""


def supervised(command: Callable[[], int]) -> int:
    """Return the exit status of ``command``. It returns in both processes, and each must then exit."""
    global _shared
    shared = _Shared.from_buffer(mmap.mmap(-1, ctypes.sizeof(_Shared)))
    shared.deadline, shared.status = math.inf, -1
    parents, childs = socket.socketpair()
    if child := os.fork():
        childs.close()
        return _outcome(shared, _wait(child, shared, parents))
    parents.close()
    threading.Thread(target=_end_with_parent, args=(childs,), daemon=True).start()
    _shared, stdout = shared, sys.stdout
    sys.stdout = _MainThreadOutput(stdout.buffer, stdout.encoding, stdout.errors, line_buffering=stdout.isatty())
    random.seed(0)  # as in fuzz, so that a saved failure of a policy that uses ``random`` repeats
    status = command()
    with suppress(OSError):
        sys.stdout.flush()
    os.dup2(2, 1)  # for exit handlers, and for what C code has left in its buffers
    shared.status, shared.deadline = status, time.monotonic() + _EXIT_SECONDS
    return status


class _MainThreadOutput(io.TextIOWrapper):
    """Sends to standard error what the threads of a policy print between its calls."""

    def write(self, text: str) -> int:
        is_main = threading.current_thread() is threading.main_thread()
        return super().write(text) if is_main else sys.stderr.write(text)


def _end_with_parent(connection: socket.socket) -> None:
    with suppress(OSError):
        connection.recv(1)
    os._exit(_BAD_INPUT)


def _wait(child: int, shared: _Shared, connection: socket.socket) -> int | None:
    """Return the child's exit code, or None if it was killed at its deadline."""
    interrupts: list[float] = []
    signal.signal(signal.SIGINT, lambda *_: interrupts.append(time.monotonic()))
    while True:
        if select.select([connection], [], [], _POLL_SECONDS)[0]:
            time.sleep(0.002)  # it has closed its files, and is about to end
        ended, status = os.waitpid(child, os.WNOHANG)
        if ended:
            return os.waitstatus_to_exitcode(status)
        if time.monotonic() > shared.deadline:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)
            return None
        # Ctrl-C reaches both processes, but kill reaches only this one.
        if interrupts and shared.status < 0 and time.monotonic() > interrupts[0] + _POLL_SECONDS:
            interrupts.clear()
            os.kill(child, signal.SIGINT)


def _outcome(shared: _Shared, code: int | None) -> int:
    if shared.status >= 0:
        return int(shared.status)
    name = shared.policy.decode(errors="replace")
    if code is None:
        what = f"did not answer in {shared.seconds:g} s, and was killed{shared.hint.decode()}"
    elif code >= 0:
        what = f"ended the process with status {code}"
    elif name:
        what = f"was killed by signal {-code}"
    else:
        return 128 - code
    sys.stderr.write(f"error: the policy {name}{' ' * bool(name)}{what}\n")
    return _BAD_INPUT
