"""Notices an exception that ends a thread, a task, a future or a callback of a scheduler under test.

Python prints such an exception and goes on. A scheduler whose worker has died may then do nothing, which many specs
allow, so its test would pass. A `ThreadWatch` keeps the exception for the caller:

    watch = ThreadWatch(innocent=threading.enumerate())
    with watch.owning():
        scheduler.submit("app1")   # starts a thread or a task, which divides by zero
    watch.raise_if_crashed()       # raises that ZeroDivisionError, with its own traceback
    watch.close()

An exception that the scheduler reads is no crash. That of a task or a future is therefore known to be one only when
the task or the future is freed. `futures` follows them until then.

Python's hooks are for the whole process, so the hard part is to tell whose crash it is. A thread is the scheduler's
unless it is *innocent*, because it ran before the test. A task is the scheduler's if it was created within `owning`, in
whichever thread it runs. A crash that we claim wrongly accuses the scheduler, so in doubt we leave it to Python.
"""

import contextvars
import logging
import re
import sys
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any, Final

from reference.external.futures import Futures, from_the_target, is_crash

_LOGGERS: Final = (logging.getLogger("asyncio"), logging.getLogger("concurrent.futures"))
"""These libraries have no hook for a crash, but they log it. So a filter on their loggers notices it."""
_UNHANDLED: Final = re.compile(r"\w+ exception was never retrieved|exception (in|calling) callback|unhandled exception")
"""How their reports of a crash begin. Others, such as that of a lost connection, need not be the scheduler's fault."""
_OWNER: Final[contextvars.ContextVar[ThreadWatch]] = contextvars.ContextVar("owner")
"""A task inherits it. So the garbage of an earlier test is not blamed on the scheduler that runs when it is freed."""


class ThreadWatch:
    """Watches every thread but the ``innocent`` ones, and the tasks that it owns, from now until `close`."""

    def __init__(self, innocent: Iterable[threading.Thread]) -> None:
        self._innocent: Final = frozenset(innocent)
        self._errors: list[BaseException] = []
        self._is_open = True
        self._earlier_hook: Final = threading.excepthook
        threading.excepthook = self._on_thread_crash
        for logger in _LOGGERS:
            logger.filters.insert(0, self._filter_log_record)  # as with the hook, the latest watch is asked first
        self.futures: Final = Futures(self._is_watched_call, self._keep_error)

    @contextmanager
    def owning(self) -> Iterator[None]:
        """Watch the tasks and callbacks that the block creates, even if their loop runs in an innocent thread."""
        with _OWNER.set(self):
            yield

    def raise_if_crashed(self) -> None:
        """Raise the first exception since the last call."""
        errors = self._errors
        self._errors = []
        if errors:
            raise errors[0]

    def close(self) -> None:
        """Leave further exceptions to the earlier hook, and to the log."""
        self._is_open = False
        self.futures.close()
        if (
            threading.excepthook == self._on_thread_crash
        ):  # otherwise a later hook still passes exceptions on to this one
            threading.excepthook = self._earlier_hook
        for logger in _LOGGERS:
            logger.removeFilter(self._filter_log_record)

    def _keep_error(self, error: BaseException) -> None:
        self._errors.append(from_the_target(error))

    def _is_watched_call(self) -> bool:
        """Whether the code that runs now is the watched scheduler's."""
        if owner := _OWNER.get(None):
            return owner is self
        return threading.current_thread() not in self._innocent

    def _on_thread_crash(self, crash: threading.ExceptHookArgs) -> None:
        error = crash.exc_value
        is_watched = self._is_open and crash.thread not in self._innocent
        if is_watched and error is not None and not isinstance(error, SystemExit):  # `sys.exit` ends a thread quietly
            self._keep_error(error.with_traceback(crash.exc_traceback))
        else:
            self._earlier_hook(crash)

    def _filter_log_record(self, record: logging.LogRecord) -> bool:
        """Keep the exception of a crash. Return whether the record is to be logged instead."""
        error = record.exc_info[1] if record.exc_info else None
        if error is None or not is_crash(error):
            return True
        is_unhandled = _UNHANDLED.match(str(record.msg).lower())
        if not is_unhandled or not self._is_responsible():
            return True
        self._keep_error(error)
        return False

    def _is_responsible(self) -> bool:
        """Whether the report that is being logged is about the watched scheduler."""
        is_watched_thread = threading.current_thread() not in self._innocent
        is_watched_call = is_watched_thread or _OWNER.get(None) is self
        report = _asyncio_report()
        if report is None:  # concurrent.futures reports at once
            return is_watched_call
        loop, source = report
        # Without an owner to go by, a loop that has stopped means that this is the garbage of an earlier test.
        if not hasattr(source, "get_context"):  # a plain future
            return is_watched_call and bool(loop.is_running())
        if owner := source.get_context().get(_OWNER):
            return owner is self
        return is_watched_thread and bool(loop.is_running())  # a new thread does not inherit the owner


def _asyncio_report() -> tuple[Any, Any] | None:
    """Return the loop that is logging, and its task, future or callback. The record has only their text."""
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        if frame.f_code.co_qualname == "BaseEventLoop.default_exception_handler":
            context = frame.f_locals["context"]
            return frame.f_locals["self"], context.get("task") or context.get("future") or context.get("handle")
        frame = frame.f_back
    return None
