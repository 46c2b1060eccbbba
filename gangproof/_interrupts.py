"""Lets an interrupt of a notebook's kernel end the call that is running. Every package may import this module.

Python raises KeyboardInterrupt in whichever function runs next. If that is a ``__del__``, or the callback that
Hypothesis has for the garbage collector, Python only reports the exception and goes on.
"""

from __future__ import annotations

import _thread
import contextlib
import sys
import threading
from collections.abc import Iterator
from typing import Final

_RETRY_SECONDS: Final = 0.05
"""An interrupt that came at once would be lost in the hook that repeats it."""


@contextlib.contextmanager
def interruptible(name: str) -> Iterator[None]:
    """Repeat each interrupt that Python drops, and let IPython show one line in place of a traceback."""
    if threading.current_thread() is not threading.main_thread():
        yield  # only the main thread gets interrupts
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
        yield
        if retries:
            raise KeyboardInterrupt
    except KeyboardInterrupt as interrupt:
        vars(interrupt)["_render_traceback_"] = lambda: [f"KeyboardInterrupt: {name} was stopped, and has no result."]
        raise
    finally:
        sys.unraisablehook = earlier_hook
        for retry in retries:
            retry.cancel()
