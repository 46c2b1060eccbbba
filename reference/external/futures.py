"""Follows the futures and tasks of a scheduler under test, to find exceptions that nobody reads.

A future stores the exception of its function, and raises it only for whoever asks for the result:

    wait([pool.submit(scheduler.cycle)])   # the cycle crashes, and nothing shows it

Once such a future is freed, nobody can ask any more, so the exception is a crash. asyncio logs that itself, which
`threads` notices. `concurrent.futures` does not, so we give each failed future a `_Receipt` that does.

While the scheduler keeps the future, it may still read it later. So `Futures.errors` only says which errors have
occurred, and which of them were read at some time. One that was never read in a whole test puts that test in doubt.

A result of a pool of `multiprocessing` is no future, so each gets one, which fails and is read when the result is.

No library has a hook for any of this, so we wrap some of their methods while a test runs.
"""

import asyncio
import concurrent.futures
import functools
import gc
import sys
import threading
import time
import weakref
from collections.abc import Callable
from multiprocessing.pool import ApplyResult, IMapIterator, IMapUnorderedIterator, MapResult
from typing import Any, Final

from reference.external.errors import user_line

type AnyFuture = asyncio.Future[Any] | concurrent.futures.Future[Any]

_COLLECTIONS: Final = 4
"""How often we collect all garbage to free a failed future. That is slow, and in vain if the scheduler keeps it."""
_SETTLE_SECONDS: Final = 0.005
"""A worker thread still holds a future for a moment after it has woken those who wait for it."""
_RECEIPT: Final = "_gangproof_receipt"
"""The attribute of a future that holds its `_Receipt`."""
_FUTURE: Final = "_gangproof_future"
"""The attribute of a pool's result that holds its future."""
_STARTERS: Final = (
    "threading",
    "asyncio.events",
    "concurrent.futures._base",
    "concurrent.futures.thread",
    "multiprocessing.pool",
)
"""The modules whose frames come before the scheduler's in the traceback of a thread or a callback."""


def is_crash(error: BaseException | None) -> bool:
    """Return whether code has raised the error, here or in a worker process. Others are results, such as a refusal."""
    # asyncio and concurrent.futures each have a CancelledError, and only the latter's is an Exception.
    if not isinstance(error, Exception) or type(error).__name__ == "CancelledError":
        return False
    return error.__traceback__ is not None or error.__cause__ is not None


def from_the_target(error: BaseException) -> BaseException:
    """Drop the frames of Python that start a thread or a callback, so that a message names a line of the scheduler."""
    traceback = error.__traceback__
    while traceback is not None and traceback.tb_frame.f_globals.get("__name__") in _STARTERS:
        traceback = traceback.tb_next
    return error.with_traceback(traceback)


class _Receipt:
    """Is freed with its future, and then reports the ``error``, unless someone has read it."""

    def __init__(self, report: Callable[[BaseException], None]) -> None:
        self._report = report
        self.error: BaseException | None = None

    def __del__(self) -> None:
        if self.error is not None:
            self._report(self.error)


class Futures:
    """The futures that are created while ``is_ours`` returns true. ``report`` gets the crash of a freed one."""

    def __init__(self, is_ours: Callable[[], bool], report: Callable[[BaseException], None]) -> None:
        self._is_ours: Final = is_ours
        self._report: Final = report
        self._new: list[weakref.ref[AnyFuture]] = []
        """Other threads append to this."""
        self._running: list[weakref.ref[AnyFuture]] = []
        """Those that were not done at the last look. All references are weak, so that we keep no future alive."""
        self._unread: list[tuple[weakref.ref[AnyFuture], str]] = []
        """Those whose crash was unread at the last look, each with its error."""
        self._was_read: dict[str, bool] = {}
        """For each error, whether any future with it was read."""
        self._collections = 0
        _hooks.add(self)

    def close(self) -> None:
        """Stop following new futures."""
        _hooks.remove(self)

    def adopt(self, future: AnyFuture) -> bool:
        """Follow a new future if it is ours, and return whether it is."""
        if not self._is_ours():
            return False
        if isinstance(future, concurrent.futures.Future):
            setattr(future, _RECEIPT, _Receipt(self._report))
        self._new.append(weakref.ref(future))
        return True

    def errors(self) -> dict[str, bool]:
        """Return each error that a kept future has had, such as ``KeyError at a.py:7``, and if one was ever read."""
        self._update()
        has_unread_error = not all(self._was_read[error] for _, error in self._unread)
        if has_unread_error and self._collections < _COLLECTIONS:  # its future may be garbage, and so a crash
            self._collections += 1
            time.sleep(_SETTLE_SECONDS)
            gc.collect()
        return dict(self._was_read)

    def release(self) -> None:
        """Call this before the scheduler is discarded. It is not to blame that its futures are then freed unread."""
        self._update()
        for reference, _ in self._unread:
            if (future := reference()) is not None:
                future.exception()  # marks it as read
        self._unread.clear()

    def _update(self) -> None:
        """Move each future on, from new to running to unread. One that succeeds, or is read, is forgotten."""
        while self._new:  # one by one, because other threads may be appending
            self._running.append(self._new.pop())
        self._update_running()
        self._update_unread()

    def _update_running(self) -> None:
        still_running = []
        for reference in self._running:
            future = reference()
            if future is None:
                continue
            if not future.done():
                still_running.append(reference)
            elif (error := _unread_error(future)) is not None:
                self._unread.append((reference, _type_and_line(error)))
        self._running = still_running

    def _update_unread(self) -> None:
        still_unread = []
        for reference, error in self._unread:
            future = reference()
            # If it was freed unread, that is reported as a crash, which ends the test.
            is_read = future is None or _unread_error(future) is None
            self._was_read[error] = self._was_read.get(error, False) or is_read
            if not is_read:
                still_unread.append((reference, error))
        self._unread = still_unread


def _unread_error(future: AnyFuture) -> BaseException | None:
    """Return the crash of a future that is done, without marking it as read."""
    if isinstance(future, concurrent.futures.Future):
        receipt: _Receipt = getattr(future, _RECEIPT)
        return receipt.error
    # `_log_traceback` is asyncio's own note that the exception is unread, and `exception()` would clear it.
    return future._exception if future._log_traceback and is_crash(future._exception) else None


def _type_and_line(error: BaseException) -> str:
    where = f" at {user_line(from_the_target(error))}" if error.__traceback__ else ""
    return f"{type(error).__name__}{where}"


class _Hooks:
    """Wraps the methods of both libraries while any `Futures` is open."""

    def __init__(self) -> None:
        self._lock: Final = threading.Lock()
        self._open: tuple[Futures, ...] = ()
        """The latest first."""
        self._originals: dict[tuple[type, str], Any] = {}

    def add(self, futures: Futures) -> None:
        with self._lock:
            if not self._open:
                self._wrap(concurrent.futures.Future, "__init__", self._create_concurrent)
                self._wrap(concurrent.futures.Future, "set_exception", _set_exception)
                self._wrap(concurrent.futures.Future, "result", _read_result)
                self._wrap(concurrent.futures.Future, "exception", _read_result)
                self._wrap(asyncio.BaseEventLoop, "create_task", self._create_in_loop)
                self._wrap(asyncio.BaseEventLoop, "create_future", self._create_in_loop)
                self._wrap(ApplyResult, "__init__", _create_pool_result)
                self._wrap(IMapIterator, "__init__", _create_pool_result)
                for result in (ApplyResult, MapResult, IMapIterator, IMapUnorderedIterator):
                    self._wrap(result, "_set", _set_pool_result)
                self._wrap(ApplyResult, "get", _read_pool_result)
                self._wrap(ApplyResult, "successful", _read_pool_result)
                self._wrap(IMapIterator, "next", _read_pool_result)
                self._wrap(IMapIterator, "__next__", _read_pool_result)
            self._open = (futures, *self._open)

    def remove(self, futures: Futures) -> None:
        with self._lock:
            self._open = tuple(other for other in self._open if other is not futures)
            while self._originals and not self._open:
                (owner, name), original = self._originals.popitem()
                setattr(owner, name, original)

    def _wrap(self, owner: type, name: str, wrapper: Callable[..., Any]) -> None:
        """``wrapper`` gets the original method before its arguments."""
        original = getattr(owner, name)
        self._originals[owner, name] = original

        @functools.wraps(original)
        def method(*arguments: Any, **keywords: Any) -> Any:
            return wrapper(original, *arguments, **keywords)

        setattr(owner, name, method)

    def _create_concurrent(self, original: Callable[..., None], future: AnyFuture) -> None:
        original(future)
        self._offer(future)

    def _create_in_loop(self, original: Callable[..., AnyFuture], *arguments: Any, **keywords: Any) -> AnyFuture:
        future = original(*arguments, **keywords)
        self._offer(future)
        return future

    def _offer(self, future: AnyFuture) -> None:
        for futures in self._open:
            if futures.adopt(future):
                return


def _set_exception(original: Callable[..., None], future: AnyFuture, exception: BaseException | None) -> None:
    """Note the error first, because the original wakes those who will read it."""
    if is_crash(exception) and not future.done() and (receipt := getattr(future, _RECEIPT, None)):
        receipt.error = exception
    original(future, exception)


def _read_result(original: Callable[..., Any], future: AnyFuture, timeout: float | None = None) -> Any:
    """Wraps ``result`` and ``exception``. Either one marks the error as read."""
    try:
        return original(future, timeout)
    finally:
        # `wait` looks at the exceptions for FIRST_EXCEPTION, but does not pass them on.
        caller = sys._getframe(2).f_globals.get("__name__")  # frame 1 is the method that `_Hooks._wrap` has made
        is_a_look = original.__name__ == "exception" and caller == "concurrent.futures._base"
        if future.done() and not is_a_look and (receipt := getattr(future, _RECEIPT, None)):
            receipt.error = None


def _create_pool_result(original: Callable[..., None], result: object, *arguments: Any, **keywords: Any) -> None:
    setattr(result, _FUTURE, concurrent.futures.Future())
    original(result, *arguments, **keywords)


def _set_pool_result(original: Callable[..., None], result: object, number: int, outcome: tuple[bool, Any]) -> None:
    """An ``error_callback`` reads the error. As above, the original wakes those who will read it."""
    has_succeeded, value = outcome
    future = getattr(result, _FUTURE, None)
    if future and not future.done() and not has_succeeded and not getattr(result, "_error_callback", None):
        future.set_exception(value)
    original(result, number, outcome)


def _read_pool_result(original: Callable[..., Any], result: object, *arguments: Any, **keywords: Any) -> Any:
    """The error counts as read once it is raised, or ``successful`` has told of it."""
    future = getattr(result, _FUTURE, None)
    is_read = True
    try:
        value = original(result, *arguments, **keywords)
        is_read = original.__name__ == "successful"
        return value
    finally:
        if is_read and future and future.done():
            future.exception()


_hooks: Final = _Hooks()
