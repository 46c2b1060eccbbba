"""One worker of a `parallel.ParallelMap`: a fork that calls a function for each item that it is sent.

A fork has only the thread that made it. Our own searches leave no thread behind, but a notebook's kernel and the
progress bar have some, and a lock that one of them holds stays locked in the fork. So a worker leaves alone the output
streams and the signal handlers, which those threads use, and a worker that hangs all the same counts as lost.

The pools of the standard library do not fit here. They run threads in the parent, and wait for ever for a worker that
hangs, or that dies in the middle of a reply.
"""

import contextlib
import gc
import io
import multiprocessing
import multiprocessing.connection
import os
import pickle
import queue
import signal
import sys
import threading
import time
import warnings
from collections import deque
from collections.abc import Callable, Iterable
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, Final

import psutil

_STALL_SECONDS = 5.0
"""A worker that uses no CPU time for so long hangs. Even a very busy machine gives it some."""
_inherited_streams: Final[list[object]] = []
"""A worker keeps them, because their finalizers would write what the parent has not yet flushed."""


class Fork:
    """The parent's side of a worker. It answers its items in the order in which they were sent."""

    def __init__(self, function: Callable[[Any], object]) -> None:
        self._function: Final = function
        self._process: multiprocessing.process.BaseProcess | None = None
        self._is_dead = False
        self._cpu_seconds = -1.0
        self._next_look = time.monotonic() + _STALL_SECONDS
        self.unanswered = 0
        self.replies: Final[deque[tuple[object] | None]] = deque()
        """For each answered item its result in a tuple, or None if the call has raised an exception or printed."""

    @property
    def has_started(self) -> bool:
        """Whether `start` has succeeded."""
        return self._process is not None

    def start(self) -> None:
        """Fork this process. Raises OSError if the system refuses."""
        self._connection, theirs = multiprocessing.Pipe()
        # A Ctrl-C must wait until the worker ignores it, and until we know which process to end.
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
        try:
            process = multiprocessing.get_context("fork").Process(target=self._serve, args=(theirs,), daemon=True)
            with theirs, warnings.catch_warnings(action="ignore", category=DeprecationWarning):  # about threads
                process.start()
            self._process = process
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def send(self, item: object) -> None:
        """Ask for the result of ``item``."""
        self.unanswered += 1
        if not self._is_dead:
            try:
                self._connection.send(item)
            except Exception:  # noqa: BLE001 - the worker has died, or pickle refuses the item
                self._is_dead = True

    def receive(self) -> None:
        """Add to ``replies`` those that have arrived."""
        try:
            while not self._is_dead and self._connection.poll():
                self.replies.append(self._connection.recv())
                self.unanswered -= 1
        except Exception:  # noqa: BLE001 - the worker has died, or pickle refuses the result
            self._is_dead = True

    def is_lost(self) -> bool:
        """Return whether the worker has died, or hangs. Ask only while it has work."""
        assert self._process is not None
        if not self._is_dead and time.monotonic() >= self._next_look:
            try:
                used = sum(psutil.Process(self._process.pid).cpu_times()[:2])
            except psutil.Error:
                return True
            self._is_dead = used == self._cpu_seconds
            self._cpu_seconds = used
            self._next_look = time.monotonic() + _STALL_SECONDS
        return self._is_dead

    def kill(self) -> None:
        """End the worker, whatever it is doing."""
        if self._process is not None:
            self._process.kill()

    def close(self) -> None:
        """Wait until the killed worker is gone."""
        if self._process is not None:
            self._process.join()
            self._connection.close()

    def _serve(self, connection: Connection) -> None:
        """Run the worker. It never returns, because the exit handlers belong to the parent."""
        try:
            self._connection.close()
            printed = _detach()
            items: queue.SimpleQueue[bytes] = queue.SimpleQueue()
            threading.Thread(target=_listen, args=(connection, items), daemon=True).start()
            while True:
                item = items.get()
                try:
                    reply = pickle.dumps((self._function(pickle.loads(item)),))
                except BaseException:  # noqa: BLE001 - the parent repeats the call, and so gets the exception
                    reply = None
                connection.send_bytes(pickle.dumps(None) if reply is None or printed.tell() else reply)
        finally:
            os._exit(1)


def wait_for_any(forks: Iterable[Fork], seconds: float) -> None:
    """Wait until a worker replies or dies, but at most ``seconds``, and receive the replies."""
    alive = [fork for fork in forks if not fork._is_dead]
    multiprocessing.connection.wait([fork._connection for fork in alive], seconds)
    for fork in alive:
        fork.receive()


def resident_memory() -> int:
    """Return the bytes of memory that this process has."""
    return int(psutil.Process().memory_info().rss)


def _detach() -> io.StringIO:
    """Make this fork a worker, and return the stream that gets its output."""
    gc.freeze()  # a collection would copy every page, and finalize objects of the parent
    signal.set_wakeup_fd(-1)
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # a terminal sends it to us too, but the parent decides
    for number in (signal.SIGTERM, signal.SIGHUP):
        if callable(signal.getsignal(number)):
            signal.signal(number, signal.SIG_DFL)
    with contextlib.suppress(OSError):  # if memory runs out, Linux shall end a worker and not the parent
        Path("/proc/self/oom_score_adj").write_text("1000")
    printed = io.StringIO()
    _inherited_streams.extend((sys.stdout, sys.stderr))
    sys.stdout = sys.stderr = printed
    return printed


def _listen(connection: Connection, items: queue.SimpleQueue[bytes]) -> None:
    """Take each item at once, so that the parent never blocks. The connection closes when the parent ends."""
    try:
        while True:
            items.put(connection.recv_bytes())
    finally:
        os._exit(1)
