"""Ends a running z3 query on Ctrl-C.

z3's own handler replaces Python's during a query, and loses the signal if the query finishes before it notices. It is
therefore turned off. Python's handler cannot run until the query returns, so a thread reads the signal from the wakeup
descriptor and ends the query.
"""

from __future__ import annotations

import contextlib
import functools
import os
import signal
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import z3


@dataclass(slots=True)
class _Query:
    context: z3.Context
    is_interrupted: bool = False


class _Watcher:
    """A thread that interrupts ``query`` when SIGINT is written to ``descriptor``."""

    def __init__(self) -> None:
        self._signals, self.descriptor = os.pipe()
        os.set_blocking(self.descriptor, False)
        self.replaced = -1
        self.query: _Query | None = None
        self.lock = threading.Lock()
        threading.Thread(target=self._watch, name="ctrl-c", daemon=True).start()

    def _watch(self) -> None:
        while numbers := os.read(self._signals, 64):
            if self.replaced not in (-1, self.descriptor):  # an event loop also waits for signals
                with contextlib.suppress(OSError):
                    os.write(self.replaced, numbers)
            query = self.query
            # A query that has not started yet ignores the request.
            while signal.SIGINT in numbers and query is not None and self._interrupt(query):
                time.sleep(0.01)

    def _interrupt(self, query: _Query) -> bool:
        with self.lock:
            if query is not self.query:
                return False
            query.is_interrupted = True
            z3.Z3_interrupt(query.context.ref())
            return True


@functools.cache
def _watcher(process: int) -> _Watcher:
    """The watcher of ``process``, because a thread does not survive a fork."""
    return _Watcher()


@contextlib.contextmanager
def ended_by_ctrl_c(context: z3.Context, on_interrupt: Callable[[], None]) -> Iterator[None]:
    """Let Ctrl-C reach Python's handler. In the main thread it also ends the query and calls ``on_interrupt``."""
    is_main, setting = threading.current_thread() is threading.main_thread(), z3.get_param("ctrl_c")
    z3.Z3_global_param_set("ctrl_c", "false")
    try:
        with _watched(context, on_interrupt) if is_main else contextlib.nullcontext():
            yield
    finally:
        z3.Z3_global_param_set("ctrl_c", setting)


@contextlib.contextmanager
def _watched(context: z3.Context, on_interrupt: Callable[[], None]) -> Iterator[None]:
    watcher, query = _watcher(os.getpid()), _Query(context)
    watcher.replaced = signal.set_wakeup_fd(watcher.descriptor)
    try:
        watcher.query = query
        yield
    finally:
        with watcher.lock:
            watcher.query = None
        signal.set_wakeup_fd(watcher.replaced)
        if query.is_interrupted:
            z3.SimpleSolver(context).check()  # clears the request, which would make later calls fail
            on_interrupt()
