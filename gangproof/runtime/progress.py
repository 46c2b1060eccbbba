"""Shows the progress of a long call in a notebook, and lets an interrupt end the call there and in a script."""

from __future__ import annotations

import contextlib
import contextvars
import functools
import html
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, Final, NamedTuple, ParamSpec, TypeVar

from gangproof.runtime.interrupts import interruptible

P = ParamSpec("P")
R = TypeVar("R")

_QUIET_SECONDS: Final = 2.0
"""A shorter call shows nothing."""
_REFRESH_SECONDS: Final = 0.5
_IS_SHOWING: Final = contextvars.ContextVar("a call shows its progress", default=False)


class Status(NamedTuple):
    """How far a call has come. ``total`` is None if it is not known. A text that ``stays`` gets its own line."""

    text: str
    done: int = 0
    total: int | None = None
    stays: bool = False


def states(progress: Any) -> Status:
    """Describe a `model.explore.Progress`. Every package may import this module, so it imports none of them."""
    rate = progress.states / max(progress.seconds, 1e-9)
    return Status(
        f"{progress.states:,} states  {rate:,.0f}/s  depth {progress.depth}  "
        f"queue {progress.queue:,}  {progress.memory_bytes / (1 << 20):,.0f} MB"
    )


def counting(things: str) -> Callable[..., Status]:
    """Describe a progress that is a number of ``things``, which their total may follow."""

    def describe(done: int, total: int | None = None, *_: int) -> Status:
        return Status(f"{done:,} {things}" if total is None else f"{done:,} of {total:,} {things}", done, total)

    return describe


def shows_progress(describe: Callable[..., Status] | None = None) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Let a function show a bar in a notebook, unless its caller passes ``progress``.

    ``describe`` takes the arguments that the function gives to its ``progress``. Without it, only the time is shown.
    """

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        @functools.wraps(function)
        def call(*arguments: P.args, **keywords: P.kwargs) -> R:
            if _IS_SHOWING.get():
                return function(*arguments, **keywords)
            if not _is_in_kernel() or keywords.get("progress") is not None:
                with interruptible(function.__name__):
                    return function(*arguments, **keywords)
            bar = _Bar(function.__name__)
            if describe is not None:
                keywords["progress"] = lambda *progress: bar.update(describe(*progress))
            with bar.shown(), interruptible(function.__name__):
                return function(*arguments, **keywords)

        return call

    return decorate


def _is_in_kernel() -> bool:
    ipython = sys.modules.get("IPython")
    return ipython is not None and hasattr(ipython.get_ipython(), "kernel")


class _Bar:
    """An output that a thread refreshes, so that the time also advances while a solver runs."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._status = Status("")
        self._kept: list[str] = []
        self._started = time.monotonic()
        self._finished = threading.Event()
        self._output: Any = sys.modules["IPython"].display.DisplayHandle()
        self._is_visible = False

    def update(self, status: Status) -> None:
        if status.stays:
            self._kept.append(status.text)
        else:
            self._status = status

    @contextlib.contextmanager
    def shown(self) -> Iterator[None]:
        # The context tells the kernel which cell the thread writes to.
        thread = threading.Thread(target=contextvars.copy_context().run, args=(self._refresh,), daemon=True)
        token = _IS_SHOWING.set(True)
        try:
            thread.start()
            yield
        finally:
            _IS_SHOWING.reset(token)
            self._finished.set()
            thread.join()
            if self._is_visible:
                self._output.update({}, raw=True)

    def _refresh(self) -> None:
        while not self._finished.wait(_REFRESH_SECONDS if self._is_visible else _QUIET_SECONDS):
            publish = self._output.update if self._is_visible else self._output.display
            self._is_visible = True
            publish(self._bundle(), raw=True)

    def _bundle(self) -> dict[str, str]:
        status = self._status
        text = f"{self._name}: {time.monotonic() - self._started:,.0f} s  {status.text}".rstrip()
        text = "\n".join([text, *self._kept])
        amount = f' value="{status.done}" max="{status.total}"' if status.total else ""
        label = f'<samp style="white-space:pre">{html.escape(text)}</samp>'
        return {"text/plain": text, "text/html": f"<progress{amount}></progress> {label}"}
