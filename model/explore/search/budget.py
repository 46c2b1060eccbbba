"""The memory and time that remain for analyses after a search."""

import copy

from gangproof.runtime.deadline import OUT_OF_MEMORY, Deadline, OutOfRoom
from gangproof.runtime.diagnostic import Diagnostic
from model.explore.search.search import Search


class OutOfMemory(OutOfRoom):
    """The analysis does not fit in the memory budget."""

    def __init__(self) -> None:
        super().__init__(OUT_OF_MEMORY)


class Budget:
    """The remaining budgets of a finished ``search``."""

    def __init__(self, search: Search) -> None:
        self._spare = search.growth.limit - search.memory
        clock, limits = search.clock, search.limits
        self._deadline = Deadline(limits.seconds, lambda: clock.is_interrupted, spent=limits.spent + clock.seconds)

    def part(self) -> Budget:
        """A copy for temporary allocations, which leave this budget unchanged."""
        return copy.copy(self)

    def adopt(self, part: Budget) -> None:
        """Make the allocations of a `part` permanent."""
        self._spare = part._spare

    @property
    def spare(self) -> int:
        """The bytes that are left."""
        return self._spare

    def has(self, size: int) -> bool:
        """Whether ``size`` bytes are left."""
        return size <= self._spare

    def take(self, size: int) -> None:
        """Charge ``size`` bytes, or raise OutOfMemory."""
        self._spare -= size
        if self._spare < 0:
            raise OutOfMemory

    @property
    def time_out(self) -> Diagnostic | None:
        """The reason why no time is left, or None."""
        return self._deadline.reason_to_stop()

    def check_time(self) -> None:
        """Raise OutOfTime if the time limit ran out or the user interrupted."""
        self._deadline.check()
