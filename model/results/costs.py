"""What a check has found about one cost of a spec: its greatest total in a run, or the loop that adds to it."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TypedDict

from model.results.json_types.traces import StepJson
from model.results.trace import Trace


class TotalJson(TypedDict):
    """most is the greatest total of a cost in one run, or null if there is no limit. trace is a run that reaches it.

    With an index, most is that of the worst element, and by_index has each. Without a limit, the steps after loop_start
    repeat. is_fair then says whether a fair run can repeat them. If none can, delayed has the calls that wait for ever.
    """

    most: int | None
    by_index: dict[str, int | None]
    trace: list[StepJson]
    loop_start: int | None
    is_fair: bool | None
    delayed: list[str]


@dataclass(frozen=True, slots=True, kw_only=True)
class Total:
    """The greatest total of one cost in a run. With an index, the run is about the worst ``cell``."""

    most: int | None
    """None if there is no limit."""
    cell: str
    """As in ``evicted_pods`` or ``passed_over[job2]``."""
    by_index: Mapping[str, int | None] = field(default_factory=dict)
    trace: Trace | None = field(default=None, repr=False)
    """A run that reaches ``most``, or one that ends in a loop. None if the total is 0."""
    additions: Mapping[int, int] = field(default_factory=dict, repr=False)
    """What the steps of ``trace`` add, by their numbers from 1."""
    is_fair: bool | None = None
    """Without a limit, whether a run that meets the fairness of all liveness properties can add to it for ever."""
    delayed: tuple[str, ...] = ()
    """If no such run can, the calls that the loop puts off for ever, against that fairness."""

    def to_json(self) -> TotalJson:
        """Return the entry for ``costs`` in the JSON of ``check``."""
        return {
            "most": self.most,
            "by_index": dict(self.by_index),
            "trace": [] if self.trace is None else self.trace.to_json(),
            "loop_start": None if self.trace is None else self.trace.loop_start,
            "is_fair": self.is_fair,
            "delayed": list(self.delayed),
        }


def size_of(most: int | None) -> float:
    """Return a total as a number to compare."""
    return float("inf") if most is None else most
