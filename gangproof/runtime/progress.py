"""Shows the progress of a long call in a notebook or a command, and lets an interrupt end the call."""

from __future__ import annotations

import contextlib
import contextvars
import functools
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any, Final, NamedTuple, NoReturn, cast

from gangproof.runtime.interrupts import interruptible

if TYPE_CHECKING:
    from tqdm import tqdm


_QUIET_SECONDS: Final = 1.0
"""A shorter call shows nothing, and does not pay for importing tqdm."""
_REFRESH_SECONDS: Final = 0.25
_WITH_TOTAL: Final = "{desc}  |{bar:16}| {elapsed}<{remaining}"
_WITHOUT_TOTAL: Final = "{desc}  {elapsed}"
_IS_COMMAND: Final = contextvars.ContextVar("the command line runs", default=False)
_BAR: Final[contextvars.ContextVar[Bar | None]] = contextvars.ContextVar("the bar of the outermost call", default=None)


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


def shows_progress[**P, R](describe: Callable[..., Status] | None = None) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Let a function show a bar, unless its caller shows one or passes ``progress``.

    ``describe`` takes the arguments that the function gives to its ``progress``. Without it, only the time is shown.
    """

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        def run(*arguments: P.args, **keywords: P.kwargs) -> R:
            if _BAR.get() or keywords.get("progress") is not None or _display() is None:
                with interruptible(function.__name__):
                    return function(*arguments, **keywords)
            with showing(function.__name__) as bar, interruptible(function.__name__):
                if describe is not None:
                    keywords["progress"] = lambda *progress: bar.update(describe(*progress))
                return function(*arguments, **keywords)

        @functools.wraps(function)
        def call(*arguments: P.args, **keywords: P.kwargs) -> R:
            # An interrupt can skip the reset of a context variable, which must not reach later calls.
            return contextvars.copy_context().run(run, *arguments, **keywords)

        return call

    return decorate


@contextlib.contextmanager
def on_terminal() -> Iterator[None]:
    """Show the bars of this block on stderr, if that is a terminal. A script gets none."""
    token = _IS_COMMAND.set(True)
    try:
        yield
    finally:
        _IS_COMMAND.reset(token)


@contextlib.contextmanager
def showing(name: str) -> Iterator[Bar]:
    """Show a bar during this block, and leave nothing behind. Within another such block, share its bar."""
    if bar := _BAR.get():
        yield bar
        return
    bar, finished = Bar(name), threading.Event()
    if (display := _display()) is None:
        yield bar
        return

    def refresh() -> None:
        seconds = _QUIET_SECONDS
        while not finished.wait(seconds):
            display.show(bar.lines())
            seconds = _REFRESH_SECONDS

    # In a thread, the time also advances while a solver runs. The context tells a kernel which cell it writes to.
    thread = threading.Thread(target=contextvars.copy_context().run, args=(refresh,), daemon=True)
    token = _BAR.set(bar)
    try:
        thread.start()
        yield bar
    finally:
        _BAR.reset(token)
        finished.set()
        thread.join()
        display.close()


def running_bar() -> Bar | None:
    """Return the bar that the running call shows, if any."""
    return _BAR.get()


def without_bars() -> contextlib.AbstractContextManager[object]:
    """Erase the bars of the terminal while a message is printed."""
    if bars := getattr(sys.modules.get("tqdm"), "tqdm", None):
        return cast("contextlib.AbstractContextManager[object]", bars.external_write_mode(sys.stderr))
    return contextlib.nullcontext()


class Bar:
    """The progress of a call."""

    def __init__(self, name: str) -> None:
        self._name, self._started = name, time.monotonic()
        self._status = Status("")
        self._kept: list[str] = []

    def update(self, status: Status) -> None:
        """Show ``status`` at the next refresh."""
        if status.stays:
            self._kept.append(status.text)
        else:
            self._status = status

    def lines(self) -> list[str]:
        """Return the status with the time, and then the texts that stay."""
        from tqdm import tqdm

        text, done, total, _ = self._status
        title, seconds = f"{self._name}  {text}".rstrip(), time.monotonic() - self._started
        layout = _WITH_TOTAL if total and done <= total else _WITHOUT_TOTAL
        return [tqdm.format_meter(done, total or 0, seconds, prefix=title, bar_format=layout), *self._kept]


def _display() -> _Cell | _Terminal | None:
    ipython = sys.modules.get("IPython")
    if ipython is not None and hasattr(ipython.get_ipython(), "kernel"):
        return _Cell()
    return _Terminal() if _IS_COMMAND.get() and sys.stderr.isatty() else None


class _Cell:
    """An output of a notebook. tqdm's own needs ipywidgets, and stays in the saved notebook as a dead widget."""

    def __init__(self) -> None:
        self._output: Any = None

    def show(self, lines: list[str]) -> None:
        bundle = {"text/plain": "\n".join(lines)}
        if self._output is None:
            self._output = sys.modules["IPython"].display.display(bundle, raw=True, display_id=True)
        else:
            self._output.update(bundle, raw=True)

    def close(self) -> None:
        if self._output is not None:
            self._output.update({}, raw=True)


class _Terminal:
    """Lines on the present stderr, which may be redirected later while a user's code runs."""

    def __init__(self) -> None:
        self._stream = sys.stderr
        self._rows: list[tqdm[NoReturn]] = []

    def show(self, lines: list[str]) -> None:
        from tqdm import tqdm

        if not self._rows:
            tqdm.set_lock(threading.RLock())  # its own is a semaphore, which a command would not clean up
        while len(self._rows) < len(lines):
            self._rows.append(tqdm(file=self._stream, bar_format="{desc}", leave=False, dynamic_ncols=True))
        for row, line in zip(self._rows, lines, strict=True):
            row.set_description_str(line)

    def close(self) -> None:
        for row in reversed(self._rows):
            row.close()
