"""The limits that all searches of one range share."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from model.deadline import Deadline
from model.explore.search.memory import default_budget


class OutOfWork(Exception):
    """A search has used the work that `Budget.at_most` allowed."""


class OutOfRoom(Exception):
    """A search has reached the limit on memory or on states, which the message names."""


@dataclass
class Budget:
    """``spent`` is the work so far, in the units of `model.draws.search_cost`, which are about seconds.

    Choices depend on work and never on the clock, so an answer does not depend on the load.
    """

    deadline: Deadline
    tell: Callable[[str], None] = lambda _: None
    max_memory: int | None = None
    max_states: int | None = None
    threads: int | None = None
    spent: float = 0.0
    end: float = math.inf

    @property
    def memory(self) -> int:
        """The bytes that one search may use."""
        return default_budget() if self.max_memory is None else min(self.max_memory, default_budget())

    @property
    def left(self) -> float:
        """The work that is still allowed."""
        return max(0.0, self.end - self.spent)

    def spend(self, work: float) -> None:
        """Count ``work``. Raises OutOfTime or OutOfWork."""
        self.spent += work
        self.deadline.check()
        if self.spent > self.end:
            raise OutOfWork

    @contextlib.contextmanager
    def at_most(self, work: float, *, is_quiet: bool = True) -> Iterator[None]:
        """Leave the block once it has done this much work, with OutOfWork unless it ``is_quiet``.

        An outer limit always raises it.
        """
        outer = self.end
        self.end = min(outer, self.spent + work)
        try:
            yield
        except OutOfWork:
            if self.spent > outer or not is_quiet:
                raise
        finally:
            self.end = outer
