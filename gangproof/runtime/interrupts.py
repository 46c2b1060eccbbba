"""Lets Ctrl-C, or the interrupt of a notebook's kernel, end the call that is running. Every package may import this.

Python raises KeyboardInterrupt in whichever function runs next. If that is a ``__del__``, or the callback that
Hypothesis has for the garbage collector, Python only reports the exception and goes on.
"""

import _thread
import contextlib
import functools
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from types import FrameType, TracebackType
from typing import Any, Final

from gangproof.runtime.streams import ending_redirections

_RETRY_SECONDS: Final = 0.05
"""An interrupt that came at once would be lost in the hook that repeats it."""
_ENDING_SIGNALS: Final = tuple(number for number in signal.Signals if number.name in ("SIGTERM", "SIGHUP"))
"""By default, these end the process without any clean-up. Windows has no SIGHUP."""
_SIGNALS: Final = (signal.SIGINT, *_ENDING_SIGNALS)


@contextlib.contextmanager
def interruptible(name: str) -> Iterator[None]:
    """Repeat each interrupt that Python drops, and let IPython show one line and the notes in place of a traceback."""
    if not _gets_interrupts():
        yield
        return
    earlier_hook = sys.unraisablehook
    retries: list[threading.Timer] = []

    def repeat_interrupt(dropped: sys.UnraisableHookArgs) -> None:
        if issubclass(dropped.exc_type, KeyboardInterrupt):
            retries.append(threading.Timer(_RETRY_SECONDS, _thread.interrupt_main))
            retries[-1].start()
        else:
            earlier_hook(dropped)

    sys.unraisablehook = repeat_interrupt
    try:
        with ending_redirections(), _unmasking_interrupts():
            yield
        if any(retry.is_alive() for retry in retries):
            raise KeyboardInterrupt
    except KeyboardInterrupt as interrupt:
        notes = getattr(interrupt, "__notes__", [])
        headline = f"KeyboardInterrupt: {name} was stopped{'' if notes else ', and has no result'}."
        vars(interrupt)["_render_traceback_"] = [headline, *notes].copy  # unlike a lambda, this can be pickled
        raise
    finally:
        sys.unraisablehook = earlier_hook
        for retry in retries:
            retry.cancel()


@contextlib.contextmanager
def _unmasking_interrupts() -> Iterator[None]:
    """An interrupt early in a run of Hypothesis fails an assertion in its clean-up, which would take its place."""
    handled = sys.exception()  # the caller may be dealing with an earlier interrupt
    try:
        yield
    except AssertionError as error:
        if isinstance(error.__context__, KeyboardInterrupt) and error.__context__ is not handled:
            raise error.__context__ from None
        raise


def answers_when_interrupted[**P, R](function: Callable[P, R]) -> Callable[P, R]:
    """Pass the first interrupt to ``function`` as its ``stop``, and raise it afterwards with the answer as a note.

    Returning the answer would let a script, or a notebook's further cells, go on as if nothing had happened.
    """

    @functools.wraps(function)
    def call(*arguments: P.args, **keywords: P.kwargs) -> R:
        if not _gets_interrupts() or signal.getsignal(signal.SIGINT) is not signal.default_int_handler:
            return function(*arguments, **keywords)
        stop: Any = keywords.get("stop")
        with Interrupts(signal.SIGINT) as interrupts:
            keywords["stop"] = interrupts.stop if stop is None else lambda: interrupts.asked or stop()
            result = function(*arguments, **keywords)
        if not interrupts.asked:
            return result
        interrupt = KeyboardInterrupt()
        interrupt.add_note(f"The answer so far:\n\n{result}")
        raise interrupt

    return call


@contextlib.contextmanager
def cleaning_up_when_ended() -> Iterator[None]:
    """Let SIGTERM or SIGHUP run the ``finally`` clauses within the block, and only then end the process.

    Python handles no signal during a call of a solver, so this is only for work with files and other processes.
    """
    received: list[int] = []

    def unwind(number: int, frame: FrameType | None) -> None:
        received.append(number)
        if len(received) == 1:  # a second signal must not cut the clean-up short
            raise SystemExit(128 + number)

    taken = [number for number in _ENDING_SIGNALS if _gets_interrupts() and signal.getsignal(number) is signal.SIG_DFL]
    try:
        for number in taken:
            signal.signal(number, unwind)
        yield
    finally:
        for number in taken:
            signal.signal(number, signal.SIG_DFL)
        if received:
            signal.raise_signal(received[0])


def _gets_interrupts() -> bool:
    return threading.current_thread() is threading.main_thread()


class Interrupts:
    """While entered, the first of these ``signals`` sets ``asked``; a second one ends the process as usual."""

    def __init__(self, *signals: signal.Signals) -> None:
        self._signals = signals or _SIGNALS
        self.asked = False
        self._before: dict[int, Any] = {}

    def stop(self) -> bool:
        """Whether to stop."""
        return self.asked

    def __enter__(self) -> Interrupts:
        for number in self._signals:
            before = signal.getsignal(number)
            if before is not signal.SIG_IGN:  # nohup and background jobs ignore these signals
                self._before[number] = before
                signal.signal(number, self._ask)
        return self

    def __exit__(self, kind: type[BaseException] | None, value: BaseException | None, tb: TracebackType | None) -> None:
        self._restore()

    def _ask(self, number: int, frame: FrameType | None) -> None:
        self.asked = True
        self._restore()

    def _restore(self) -> None:
        for number, before in self._before.items():
            signal.signal(number, before)
        self._before = {}
