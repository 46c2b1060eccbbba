"""The limits that all searches for one answer share."""

import contextlib
import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from gangproof.runtime.deadline import Deadline
from model.explore.search.memory import default_budget


class OutOfWork(BaseException):
    """A search has used the work that it was allowed. Hypothesis would take an ordinary exception for a failure."""


@dataclass
class WorkBudget:
    """``spent`` is the work so far, in the units of `model.parameters.cost`, which are about seconds.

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
        self.check()

    def check(self) -> None:
        """Raise OutOfTime or OutOfWork at a limit."""
        self.deadline.check()
        if self.spent > self.end:
            raise OutOfWork

    @contextlib.contextmanager
    def limited_to(self, work: float) -> Iterator[None]:
        """Raise OutOfWork once the block has done this much work."""
        outer = self.end
        self.end = min(outer, self.spent + work)
        try:
            yield
        finally:
            self.end = outer

    @contextlib.contextmanager
    def trying_within(self, work: float) -> Iterator[None]:
        """Skip the rest of the block once it has done this much work. An outer limit still raises OutOfWork."""
        try:
            with self.limited_to(work):
                yield
        except OutOfWork:
            if self.spent > self.end:
                raise
