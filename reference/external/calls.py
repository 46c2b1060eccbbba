"""Calls a user's Python code in this process, so that a crash, a hang or a stray ``print`` does us no harm.

    call_user_code("mine", lambda: place(cluster), seconds=10)

    the code returns           its result
    it raises or exits         PolicyError: the policy mine crashed at mine.py:7: KeyError: 'gpu'
    it loops for ever          PolicyTimeout: the policy mine did not answer in 10 s, and was stopped at mine.py:9
    it prints                  the text goes to standard error, since standard output may be our JSON

The timeout is an exception that a signal handler raises inside the user's code. So it works only in the main thread,
and cannot stop compiled code that never returns to Python. `files` runs code in another process, which can be killed.
"""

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
_UNLIMITED_SECONDS: Final = 1e8
"""A longer timeout, such as infinity, means none. Some systems refuse such a timer."""
_SOONEST_SECONDS: Final = 0.001
"""For a timer of our caller that has fallen due meanwhile. The value 0 would cancel it."""
_STDOUT: Final = 1
_STDERR: Final = 2


def call_user_code[T](
    policy: str, function: Callable[[], T], seconds: float, hint: str = "", *, kind: str = "policy"
) -> T:
    """Call the code that messages call "the ``kind`` ``policy``".

    Raises PolicyError if it crashes, and PolicyTimeout if it hangs. ``hint`` is appended to the latter's message.
    """
    try:
        with output_to_stderr():
            return _with_alarm(function, seconds)
    except InputError, PolicyError, KeyboardInterrupt:  # ours, from a nested call, or the user's Ctrl-C
        raise
    except _Alarm as error:
        place = _where_stopped(error)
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
        place = _where_stopped(error)
        raise InputError(f"did not load in {seconds:g} s{place}{hint}", "", file) from None
    except (Exception, SystemExit) as error:
        raise InputError(f"{user_line(error)}: {describe(error)}", "") from error


def _where_stopped(alarm: _Alarm) -> str:
    return f", and was stopped at {user_line(alarm)}" if alarm.was_running else ""


def _is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


@contextmanager
def output_to_stderr() -> Iterator[None]:
    """Keep standard output for the answer. Child processes and C code write to the file descriptor."""
    saved = None
    if _is_main_thread():  # threads would restore the descriptor in any order
        with suppress(OSError):
            _flush()
            saved = os.dup(_STDOUT)
            os.dup2(_STDERR, _STDOUT)
    try:
        with redirected("stdout", sys.stderr):
            yield
    finally:
        if saved is not None:
            _flush()
            os.dup2(saved, _STDOUT)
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
    """Write what is buffered, so that it goes where the descriptor pointed when it was printed."""
    if sys.__stdout__:
        with suppress(OSError, ValueError):
            sys.__stdout__.flush()


class _Alarm(BaseException):
    """Not an Exception, so that a policy's ``except Exception`` does not catch it."""

    def __init__(self, was_running: bool = True) -> None:
        self.was_running = was_running
        """False if the code has returned after its time was up. The traceback then has none of its lines."""


def _with_alarm[T](function: Callable[[], T], seconds: float) -> T:
    """Call ``function``, and raise _Alarm after ``seconds``. There is no limit outside the main thread, or on Windows.

    The time is cut into SLICES, and the timer rings after each. A paused machine gets only one ring for the whole
    pause, which is so not blamed on the code. What a ring does depends on its number:

        below SLICES   nothing
        SLICES         it raises _Alarm in the code
        above          The code has caught that with a bare ``except``. It gets _Alarm again, and from a trace function
                       at its next line too, which is inside its handler.
    """
    if seconds > _UNLIMITED_SECONDS or not _is_main_thread() or not hasattr(signal, "SIGALRM"):
        return function()
    own_frame = sys._getframe()
    rings = 0

    def ring(_signal: int, frame: FrameType | None) -> None:
        nonlocal rings
        if frame is own_frame:  # the code has returned, and the clean-up below must not be interrupted
            return
        rings += 1
        if rings < SLICES:
            return
        if rings == SLICES:
            signal.setitimer(signal.ITIMER_REAL, _AGAIN_SECONDS, _AGAIN_SECONDS)
        else:
            _raise_at_next_line(frame, up_to=own_frame)
        raise _Alarm

    # Our caller may have a tracer, such as coverage.py, and a timer, such as pytest-timeout. Both are restored.
    outer_tracer = sys.gettrace()
    outer_handler = signal.signal(signal.SIGALRM, ring)
    started = time.monotonic()
    outer_delay, outer_interval = signal.setitimer(signal.ITIMER_REAL, seconds / SLICES, seconds / SLICES)
    try:
        result = function()
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, outer_handler)
        if rings > SLICES:
            sys.settrace(outer_tracer)
        if outer_delay:
            left = outer_delay - (time.monotonic() - started)
            signal.setitimer(signal.ITIMER_REAL, max(left, _SOONEST_SECONDS), outer_interval)
    if rings >= SLICES:  # the code has caught the alarm, and returned
        raise _Alarm(was_running=False)
    return result


def _raise_at_next_line(frame: FrameType | None, up_to: FrameType) -> None:
    """Make ``frame`` and its callers below ``up_to`` raise _Alarm as soon as they begin another line."""

    def trace(_frame: FrameType, event: str, _argument: object) -> Any:
        if event == "line":
            raise _Alarm
        return trace

    while frame and frame is not up_to:
        frame.f_trace = trace
        frame = frame.f_back
    sys.settrace(lambda *_: None)  # `f_trace` has an effect only while some global trace function is set
