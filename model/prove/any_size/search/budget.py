"""Limits the solver's work on one property in one attempt.

Each query has a limit of its own, but an attempt may ask hundreds. The budget is checked only after a failure, so it
never ends a search in which every goal has a proof.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Final

import z3

from model.prove.solving import work_done

# In z3's resource units. All proofs of examples/queue-tree together take a third of this.
_MAX_WORK: Final = 20_000_000


class _Exhausted(Exception):
    """Leaves the block of `Budget.renewed`."""


class Budget:
    """The budget of one attempt. ``exhausted`` has the properties that it has given up."""

    def __init__(self, context: z3.Context) -> None:
        self.exhausted: Final[set[str]] = set()
        self._meter: Final = z3.SimpleSolver(context)
        self._end: int | None = None

    @contextlib.contextmanager
    def renewed(self, name: str) -> Iterator[None]:
        """Give the whole budget to the property ``name``. Once it is spent, the next `check` ends the block."""
        self._end = work_done(self._meter) + _MAX_WORK
        try:
            yield
        except _Exhausted:
            self.exhausted.add(name)
        finally:
            self._end = None

    def check(self) -> None:
        """Leave the block of `renewed`, if there is one and its budget is spent."""
        if self._end is not None and work_done(self._meter) >= self._end:
            raise _Exhausted
