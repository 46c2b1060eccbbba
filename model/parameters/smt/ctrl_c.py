"""Ends a running z3 query on Ctrl-C, or when the caller asks to stop.

z3's own handler replaces Python's during a query, and loses the signal if the query finishes before it notices. It is
therefore turned off. Python's handler cannot run until the query returns, so a thread reads the signal from the wakeup
descriptor and ends the query.

Any thread can start the garbage collector, and z3 crashes if a term is freed during a query in its context. So the
collector pauses while a query runs.
"""

import contextlib
import functools
import gc
import os
import select
import signal
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Final

import z3

_POLL_SECONDS: Final = 0.05


@dataclass(slots=True, eq=False)
class _Query:
    context: z3.Context
    stop: Callable[[], bool]
    is_in_main_thread: bool
    is_interrupted: bool = False


class _Watcher:
    """A thread that interrupts a query if its ``stop`` is true, or if SIGINT is written to ``descriptor``."""

    def __init__(self) -> None:
        self._signals, self.descriptor = os.pipe()
        os.set_blocking(self.descriptor, False)
        self.replaced = -1
        self.queries: set[_Query] = set()
        self._z3_setting = ""
        """z3's ``ctrl_c`` from before the running queries."""
        self._was_collecting = False
        self.lock, self.has_work = threading.Lock(), threading.Event()
        threading.Thread(target=self._watch, name="ctrl-c", daemon=True).start()

    def add(self, query: _Query) -> None:
        """Watch ``query``. z3's handler and the collector serve all threads, so the first query turns them off."""
        with self.lock:
            if not self.queries:
                self._z3_setting = z3.get_param("ctrl_c")
                self._was_collecting = gc.isenabled()
            self.queries.add(query)
            z3.Z3_global_param_set("ctrl_c", "false")
            gc.disable()

    def remove(self, query: _Query) -> None:
        """Stop watching ``query``. The last one to end restores z3's handler and the collector."""
        with self.lock:
            if self.queries == {query}:
                z3.Z3_global_param_set("ctrl_c", self._z3_setting)
                if self._was_collecting:
                    gc.enable()
            self.queries.discard(query)

    def _watch(self) -> None:
        while self.has_work.wait():
            self.has_work.clear()
            numbers = os.read(self._signals, 64) if select.select([self._signals], [], [], _POLL_SECONDS)[0] else b""
            if numbers and self.replaced not in (-1, self.descriptor):  # an event loop also waits for signals
                with contextlib.suppress(OSError):
                    os.write(self.replaced, numbers)
            for query in self.queries.copy():
                self.has_work.set()
                if (signal.SIGINT in numbers and query.is_in_main_thread) or _should_stop(query):
                    while self._interrupt(query):  # a query that has not started yet ignores the request
                        time.sleep(0.01)

    def _interrupt(self, query: _Query) -> bool:
        with self.lock:
            if query not in self.queries:
                return False
            query.is_interrupted = True
            # This call raises whatever error the context has, which may be that of the query that it has just ended.
            with contextlib.suppress(z3.Z3Exception):
                z3.Z3_interrupt(query.context.ref())
            return True


def _should_stop(query: _Query) -> bool:
    with contextlib.suppress(Exception):  # the query's own thread calls it too, and reports the error
        return query.stop()
    return False


@functools.cache
def _watcher(process: int) -> _Watcher:
    """The watcher of ``process``, because a thread does not survive a fork."""
    return _Watcher()


@contextlib.contextmanager
def ended_by_ctrl_c(
    context: z3.Context, on_interrupt: Callable[[], None], stop: Callable[[], bool] = lambda: False
) -> Iterator[None]:
    """End the query and call ``on_interrupt`` when ``stop`` is true, or on Ctrl-C in the main thread.

    Another thread polls ``stop``. Ctrl-C also reaches Python's handler.
    """
    watcher = _watcher(os.getpid())
    query = _Query(context, stop, threading.current_thread() is threading.main_thread())
    if query.is_in_main_thread:
        watcher.replaced = signal.set_wakeup_fd(watcher.descriptor)
    try:
        watcher.add(query)
        watcher.has_work.set()
        yield
    finally:
        watcher.remove(query)
        if query.is_in_main_thread:
            signal.set_wakeup_fd(watcher.replaced)
        watcher.has_work.set()  # a signal that is left unread would end the next query
        if query.is_interrupted:
            z3.SimpleSolver(context).check()  # clears the request, which would make later calls fail
            on_interrupt()
