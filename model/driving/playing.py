"""Plays a counterexample of the spec on the code, to learn whether the code has the same flaw."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Final

from model.conform.candidates import BudgetSpent
from model.driving.failures import Failure, explained
from model.driving.flaws import SoughtViolation, unshown_reason
from model.driving.following import CounterexampleFollower, SpecCall
from model.driving.runs import DriverRun, FailureKind
from model.driving.search import DriverSearch
from model.driving.shrinking import Shrinker
from model.driving.vocabulary import call_text

DEFAULT_INPUTS: Final = 10_000
"""At the sizes of the counterexample. The sets near those get as many again."""
_MOST_OTHER_FAILURES: Final = 200
"""Code that keeps failing in another way must be repaired first."""
_MOST_UNSHOWN: Final = 20
"""Another run may stay in the violation until the driver reports it. But usually the driver never reports the cells."""


@dataclass(frozen=True, slots=True)
class Counterexample:
    """``steps`` violate the property ``violated`` with these ``parameters``. Those from ``loop_start`` on repeat."""

    violated: str
    steps: tuple[SpecCall, ...]
    loop_start: int | None
    parameters: Mapping[str, Any]

    @property
    def loop(self) -> tuple[SpecCall, ...]:
        """The steps that repeat."""
        return () if self.loop_start is None else self.steps[self.loop_start :]


@dataclass(frozen=True, slots=True)
class Played:
    """How the code has followed a counterexample of so many ``steps``."""

    steps: int
    parting_step: int | None = None
    """If the code did not violate the property, the number of the first step that it left out."""
    parting_call: str = ""
    other_failure: str = ""
    """How a run failed that did not show the violation."""
    unshown: tuple[str, ...] = ()
    """If the code's steps violate the property in the spec, the cells without which that says nothing of the code."""


def play(search: DriverSearch, counterexample: Counterexample, inputs: int) -> tuple[Played, Failure | None, str]:
    """Return how the code follows ``counterexample``, and its violation or else why there is no answer."""
    pursuit = ViolationSearch(search, counterexample)
    steps = len(counterexample.steps)
    reason = f"the code did not violate {counterexample.violated}"
    try:
        if (run := pursuit.violation(inputs)) is not None:
            return Played(steps), Shrinker.of(search, run).failure(), ""
    except BudgetSpent as spent:
        reason = f"{spent}, and {reason}"
    if pursuit.unshown:
        nearest = min(pursuit.unshown, key=lambda run: len(run.unshown))
        return Played(steps, unshown=tuple(nearest.unshown)), None, unshown_reason(nearest)

    follower = pursuit.follower
    other_failure = ""
    with suppress(BudgetSpent):
        if pursuit.others:
            other_failure = explained(search.vocabulary, follower.obstacle or pursuit.others[0]).message
    parting = follower.parting
    if follower.obstacle or parting is None or parting >= steps:
        return Played(steps, other_failure=other_failure), None, reason
    call = call_text(counterexample.steps[parting])
    return Played(steps, parting_step=parting + 1, parting_call=call, other_failure=other_failure), None, reason


class ViolationSearch:
    """Looks for the flaw of ``counterexample`` at the set of ``search``."""

    def __init__(self, search: DriverSearch, counterexample: Counterexample) -> None:
        self._search: Final = search
        self._flaw: Final = SoughtViolation(
            search.vocabulary, counterexample.violated, {step[0] for step in counterexample.loop}
        )
        search.flaw = self._flaw
        # The code may enter the loop at another point.
        self.follower: Final = CounterexampleFollower(search, counterexample.steps + counterexample.loop)
        self.unshown: Final[list[DriverRun]] = []
        """The runs whose violation may be only in the spec."""
        self.others: Final[list[DriverRun]] = []
        """The runs that have failed in another way."""

    def violation(self, inputs: int) -> DriverRun | None:
        """Return a run that shows the flaw within so many inputs. Raises BudgetSpent."""
        for run in self._failures(inputs):
            if self._flaw.is_shown_by(run):
                return run
            (self.unshown if run.kind is FailureKind.UNSHOWN else self.others).append(run)
            is_hopeless = len(self.others) == _MOST_OTHER_FAILURES or len(self.unshown) == _MOST_UNSHOWN
            if is_hopeless or run.kind is FailureKind.TIMEOUT:
                break
        return None

    def _failures(self, inputs: int) -> Iterator[DriverRun]:
        """Half of the inputs stay close to the counterexample. The others look for another way to its violation."""
        yield from self.follower.failures(inputs // 2)
        left = inputs - self._search.counts.inputs
        while run := self._search.explore(left):
            yield run
