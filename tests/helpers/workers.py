"""Runs searches with worker processes, which the other tests switch off."""

import contextlib
import multiprocessing
from collections.abc import Iterator

import pytest

from gangproof.runtime import parallel


@contextlib.contextmanager
def two_workers() -> Iterator[list[object]]:
    """Let each search of the block start workers at once. Yields the results that they have delivered so far."""
    delivered: list[object] = []
    first_reply = parallel.ParallelMap._first_reply

    def noting(self: parallel.ParallelMap[object, object]) -> tuple[object] | None:
        reply = first_reply(self)
        delivered.extend(reply or ())
        return reply

    before = set(multiprocessing.active_children())
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("GANGPROOF_WORKERS", "2")
        patch.setattr(parallel, "_SECONDS_ALONE", 0)
        patch.setattr(parallel.ParallelMap, "_first_reply", noting)
        yield delivered
    assert set(multiprocessing.active_children()) <= before
