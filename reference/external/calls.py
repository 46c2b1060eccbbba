"""Calls a user's Python code with a timeout, and keeps it from writing to standard output."""

from __future__ import annotations

import io
import os
import random
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from types import FrameType
from typing import Any, Final, TextIO

from gangproof.runtime.hangs import SLICES
from gangproof.runtime.streams import redirected
from reference.errors import InputError
from reference.external.errors import PolicyError, PolicyTimeout, describe, user_line

_AGAIN_SECONDS: Final = 0.1
"""Code that has caught the alarm gets the next one so soon."""


def call_user_code[T](
    policy: str, function: Callable[[], T], seconds: float, hint: str = "", *, kind: str = "policy"
) -> T:
    """Call a policy or a property. Raises PolicyError if it crashes or hangs, with ``hint`` in the second case."""
    try:
        with output_to_stderr():
            return _with_alarm(function, seconds)
    except InputError, PolicyError, KeyboardInterrupt:
        raise
    except _Alarm as error:
        place = f", and was stopped at {user_line(error)}" if error.was_running else ""
        raise PolicyTimeout(f"the {kind} {policy} did not answer in {seconds:g} s{place}{hint}") from None
    except BaseException as error:
        line = user_line(error)
        raise PolicyError(f"the {kind} {policy} crashed at {line}: {describe(error)}", origin=line) from error


def load_user_code(file: str, run: Callable[[], object], seconds: float, hint: str) -> None:
    """Run the top level of a file. Raises InputError if it crashes or hangs, with ``hint`` in the second case."""
    try:
        with output_to_stderr():
            _with_alarm(run, seconds)
    except _Alarm as error:
        place = f", and was stopped at {user_line(error)}" if error.was_running else ""
        raise InputError(f"did not load in {seconds:g} s{place}{hint}", "", file) from None
    except (Exception, SystemExit) as error:
        raise InputError(f"{user_line(error)}: {describe(error)}", "") from error


def _is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


@contextmanager
def output_to_stderr() -> Iterator[None]:
    """Keep standard output for the answer. Child processes and C code write to the file descriptor."""
    saved = None
    if _is_main_thread():  # threads would restore the descriptor in any order
        with suppress(OSError):
            _flush()
            saved = os.dup(1)
            os.dup2(2, 1)
    try:
        with redirected("stdout", sys.stderr):
            yield
    finally:
        if saved is not None:
            _flush()
            os.dup2(saved, 1)
            os.close(saved)


@contextmanager
def quietly(stderr: TextIO | None = None) -> Iterator[None]:
    """Give code that uses ``random`` the same numbers each time. Without ``stderr``, discard its debugging output."""
    state = random.getstate()
    random.seed(0)
    try:
        with redirected("stderr", stderr or _Discarded()):
            yield
    finally:
        random.setstate(state)


class _Discarded(io.StringIO):
    def write(self, text: str) -> int:
        return len(text)


def _flush() -> None:
    if sys.__stdout__:
        with suppress(OSError, ValueError):
            sys.__stdout__.flush()


class _Alarm(BaseException):
    """Not an Exception, so that a policy's ``except Exception`` does not catch it."""

    def __init__(self, was_running: bool = True) -> None:
        self.was_running = was_running


def _with_alarm[T](function: Callable[[], T], seconds: float) -> T:
    """Raise _Alarm after ``seconds``. There is no limit outside the main thread, or on Windows.

    The timer rings after each slice of the time, and only once for all the slices that a pause of the machine takes.
    """
    if seconds > 1e8 or not _is_main_thread() or not hasattr(signal, "SIGALRM"):
        return function()
    here, tracer, rings = sys._getframe(), sys.gettrace(), 0

    def stop(frame: FrameType, event: str, _: object) -> Any:
        if event == "line":
            raise _Alarm
        return stop

    def ring(_: int, frame: FrameType | None) -> None:
        nonlocal rings
        if frame is here:
            return
        rings += 1
        if rings < SLICES:
            return
        if rings == SLICES:
            signal.setitimer(signal.ITIMER_REAL, _AGAIN_SECONDS, _AGAIN_SECONDS)
        else:  # the policy has caught it, so raise it again inside the policy's handler
            while frame and frame is not here:
                frame.f_trace, frame = stop, frame.f_back
            sys.settrace(lambda *_: None)
        raise _Alarm

    handler, started = signal.signal(signal.SIGALRM, ring), time.monotonic()
    outer, interval = signal.setitimer(signal.ITIMER_REAL, seconds / SLICES, seconds / SLICES)
    try:
        result = function()
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, handler)
        if rings > SLICES:
            sys.settrace(tracer)
        if outer:
            signal.setitimer(signal.ITIMER_REAL, max(outer - (time.monotonic() - started), 0.001), interval)
    if rings >= SLICES:
        raise _Alarm(was_running=False)
    return result
