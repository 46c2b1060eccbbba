"""Uses further CPUs for a long search, without changing its answer.

A search stays an ordinary loop, which sees its results in order and may stop at any of them:

    with ParallelMap(judge, workloads) as judged:
        for workload, verdict in judged:
            ...

At first the map calls ``judge`` itself. Once the loop has proved long, it forks workers, which compute the next results
ahead of time. A fork has the function already, so that may be a closure or come from a notebook, and no main module is
imported again. Only items and results are pickled.

One rule keeps the answer the same: *whatever a worker does not deliver cleanly, this process computes itself.* If the
call raises an exception or prints something, or if the worker dies or hangs, the workers end and the loop goes on
alone. So errors and output appear at the same item as without workers, and no item is ever skipped.

The caller must see to two things. The result of an item must not depend on the calls before it, and whatever else a
call changes is lost in a worker. And the map reads ``items`` further than the loop does, which must do no harm.
"""

import contextlib
import itertools
import os
import sys
import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextvars import ContextVar
from typing import TYPE_CHECKING, ClassVar, Final, Self, cast

from gangproof.runtime.capacity import free_memory, usable_cpus
from gangproof.runtime.errors import UsageError

if TYPE_CHECKING:
    from gangproof.runtime.forks import Fork

_VARIABLE: Final = "GANGPROOF_WORKERS"
_SECONDS_ALONE = 0.2
"""The first workers of a process take about a fifth of this to start, so a shorter search gets none."""
_PATIENCE_TO_PREFETCH_AGAIN: Final = 0.2
"""Most of that time is for imports. After those, a single worker whose items cost nothing to make pays much sooner."""
_POLL_SECONDS: Final = 0.05
"""How soon a loop that waits for a worker notices its time limit."""
_MOST_AHEAD: Final = 32
"""While one item takes long, the other workers go on for at most so many items each."""

_LIMITS: Final[ContextVar[tuple[int | None, int | None]]] = ContextVar("CPUs and bytes", default=(None, None))
_IS_WORKER: Final = ContextVar("a map has forked this process", default=False)


@contextlib.contextmanager
def limited_to(*, cpus: int | None = None, memory: int | None = None) -> Iterator[None]:
    """Apply the limits that a user has given to the maps in this block. ``memory`` is in bytes, for all processes."""
    token = _LIMITS.set((cpus, memory))
    try:
        yield
    finally:
        _LIMITS.reset(token)


def allowed_cpus() -> int:
    """Return how many CPUs a search may keep busy. Raises UsageError for a bad environment variable."""
    if asked := _LIMITS.get()[0]:
        return asked
    if not (text := os.environ.get(_VARIABLE)):
        return usable_cpus()
    if not text.isdecimal() or int(text) < 1:
        raise UsageError(f"{_VARIABLE} must be a whole number of at least 1, but it is {text!r}")
    return int(text)


def is_worker() -> bool:
    """Return whether a map has forked this process. Its siblings use the other CPUs then."""
    return _IS_WORKER.get()


class ParallelMap[T, R]:
    """Yields each of ``items`` with the result of ``function``, in order. The workers end with the ``with`` block.

    Args:
        in_worker: What a worker calls in place of ``function``, if that has a result which cannot be pickled.
        workers: The most processes to fork. By default there is one for each CPU, since this process only waits.
        ahead: The items that each worker gets in advance. A loop with long work of its own needs more.
        check: Called while the loop waits for a worker. It raises an exception to end the wait.
        may_fork: Asked once, when the search has proved long.
        patience: The share of the usual time that the loop runs alone. It is 0 for a search that is known to be long.
    """

    _has_forked: ClassVar = False

    def __init__(
        self,
        function: Callable[[T], R],
        items: Iterable[T],
        *,
        in_worker: Callable[[T], R] | None = None,
        workers: int | None = None,
        ahead: int = 2,
        check: Callable[[], None] = lambda: None,
        may_fork: Callable[[], bool] = lambda: True,
        patience: float = 1.0,
    ) -> None:
        self._function: Final = function
        self._in_worker: Final = in_worker or function
        self._items: Final = iter(items)
        self._ahead: Final = ahead
        self._check: Final = check
        self._may_fork: Final = may_fork
        if workers is None:
            workers = cpus if (cpus := allowed_cpus()) > 1 else 0
        self._workers_to_start = workers
        self._start_at: Final = time.monotonic() + patience * _SECONDS_ALONE
        self._forks: Final[list[Fork]] = []
        self._given: Final[deque[tuple[T, Fork]]] = deque()
        """The items that were read in advance, each with its worker."""
        self._error_of_items: Exception | None = None
        """What ``items`` has raised after those. The loop gets it only if it comes that far."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self._end_workers()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> tuple[T, R]:
        self.work_ahead()
        if not self._given:
            if self._error_of_items is not None:
                raise self._error_of_items
            item = next(self._items)
            return item, self._function(item)
        reply = self._first_reply() if self._forks else None
        item, _ = self._given.popleft()
        if reply is None:
            self._end_workers()
            return item, self._function(item)
        self.work_ahead()
        return item, cast("R", reply[0])

    def work_ahead(self) -> None:
        """Start the workers if it is time, and give them items. Only a loop with other work needs to call this."""
        if self._workers_to_start and time.monotonic() >= self._start_at:
            count, self._workers_to_start = self._workers_to_start, 0
            if _can_fork() and self._may_fork():
                self._start_workers(count)
        for fork in self._forks:
            fork.receive()
        while len(self._given) < self._ahead * len(self._forks):
            if not self._give_next_item(min(self._forks, key=lambda fork: fork.unanswered)):
                return

    def _start_workers(self, count: int) -> None:
        from gangproof.runtime.forks import Fork, resident_memory

        ParallelMap._has_forked = True
        # In time, a fork copies most pages of this process.
        size, limit = resident_memory(), _LIMITS.get()[1]
        room = free_memory() if limit is None else min(free_memory(), limit - size)
        with contextlib.suppress(OSError):  # at a limit on processes or files, fewer workers do the same work
            for _ in range(min(count, room // size)):
                self._forks.append(fork := Fork(self._work))
                fork.start()
        self._forks[:] = [fork for fork in self._forks if fork.has_started]

    def _work(self, item: T) -> R:
        _IS_WORKER.set(True)
        return self._in_worker(item)

    def _give_next_item(self, fork: Fork) -> bool:
        if self._error_of_items is not None:
            return False
        try:
            item = next(self._items)
        except Exception as error:  # noqa: BLE001 - raised later; it is StopIteration at the end
            self._error_of_items = error
            return False
        self._given.append((item, fork))
        fork.send(item)
        return True

    def _first_reply(self) -> tuple[object] | None:
        from gangproof.runtime.forks import wait_for_any

        _, awaited = self._given[0]
        while not awaited.replies:
            self._check()
            if awaited.is_lost():
                return None
            for fork in self._forks:
                if not fork.unanswered and len(self._given) < _MOST_AHEAD * len(self._forks):
                    self._give_next_item(fork)
            wait_for_any(self._forks, _POLL_SECONDS)
        return awaited.replies.popleft()

    def _end_workers(self) -> None:
        self._workers_to_start = 0
        for fork in self._forks:
            fork.kill()
        while self._forks:
            self._forks.pop().close()


class Prefetched[R]:
    """Yields the results of a generator, which one worker runs ahead while this process does other work.

    It is for a sequence in which each step depends on the steps before it, but on nothing that the loop does. If the
    worker is lost, this process runs its own copy of the generator up to the same place. The arguments are those of
    `ParallelMap`.
    """

    def __init__(
        self,
        results: Iterator[R],
        *,
        ahead: int,
        check: Callable[[], None] = lambda: None,
        may_fork: Callable[[], bool] = lambda: True,
    ) -> None:
        self._numbered: Final = enumerate(results)
        self._map: Final = ParallelMap(
            self._at,
            itertools.count(),
            workers=min(1, allowed_cpus() - 1),
            ahead=ahead,
            check=check,
            may_fork=may_fork,
            patience=_PATIENCE_TO_PREFETCH_AGAIN if ParallelMap._has_forked else 1.0,
        )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self._map.__exit__()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> R:
        _, found = next(self._map)
        if not found:
            raise StopIteration
        return found[0]

    def work_ahead(self) -> None:
        """See `ParallelMap.work_ahead`."""
        self._map.work_ahead()

    def _at(self, position: int) -> list[R]:
        """The result at this position, or an empty list beyond the end."""
        for number, result in self._numbered:
            if number == position:
                return [result]
        return []


def _can_fork() -> bool:
    """A caller that runs us in a thread or in a worker of its own already shares out the CPUs."""
    multiprocessing = sys.modules.get("multiprocessing")
    is_child = multiprocessing is not None and multiprocessing.parent_process() is not None
    return hasattr(os, "fork") and threading.current_thread() is threading.main_thread() and not is_child
