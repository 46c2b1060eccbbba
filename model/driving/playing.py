"""Plays a counterexample of a spec on the scheduler's code, to learn whether the code has the same flaw.

A counterexample only shows that the spec violates a property. The code may be more careful, so `play` sends it inputs
through the user's driver: first close to the counterexample (`following`), and then at random. There are four results:

    the code violates the property                    a shrunk `Failure`; the only result that accuses the code
    its steps violate it, but only in the spec's      `Played.unshown` names the cells that the driver must report
    state, which the driver does not report
    it fails in another way first                     `Played.other_failure`
    it does not take some step of the counterexample  `Played.parting_step`

The last three come with a reason, and make the answer UNKNOWN. Not to find the violation is no proof of its absence.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any, Final, NamedTuple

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


class PlayResult(NamedTuple):
    """How the code has followed a counterexample. It has either a ``failure`` or a ``reason`` why there is none."""

    played: Played
    failure: Failure | None = None
    reason: str = ""


def play(search: DriverSearch, counterexample: Counterexample, inputs: int) -> PlayResult:
    """Look for the violation of ``counterexample`` in the code, with at most so many ``inputs``."""
    attempt = ViolationSearch(search, counterexample)
    played = Played(steps=len(counterexample.steps))
    reason = f"the code did not violate {counterexample.violated}"
    try:
        run = attempt.violation(inputs)
        if run is not None:
            return PlayResult(played, failure=Shrinker.of(search, run).failure())
    except BudgetSpent as spent:
        reason = f"{spent}, and {reason}"

    if attempt.unshown:
        nearest = min(attempt.unshown, key=lambda run: len(run.unshown))
        return PlayResult(replace(played, unshown=tuple(nearest.unshown)), reason=unshown_reason(nearest))

    obstacle = attempt.follower.obstacle
    if attempt.others:
        with suppress(BudgetSpent):
            other = explained(search.vocabulary, obstacle or attempt.others[0])
            played = replace(played, other_failure=other.message)

    parting = attempt.follower.parting
    # A later position is in the second round of the loop, and so is no step that the user has seen.
    if not obstacle and parting is not None and parting < played.steps:
        played = replace(played, parting_step=parting + 1, parting_call=call_text(counterexample.steps[parting]))
    return PlayResult(played, reason=reason)


class ViolationSearch:
    """Looks for the violation of ``counterexample`` in the code. From now on, ``search`` judges its runs by that."""

    def __init__(self, search: DriverSearch, counterexample: Counterexample) -> None:
        self._search: Final = search
        loop_actions = {step[0] for step in counterexample.loop}
        self._sought: Final = SoughtViolation(search.vocabulary, counterexample.violated, loop_actions)
        search.flaw = self._sought
        # The loop comes twice, because the code may enter it at another point.
        self.follower: Final = CounterexampleFollower(search, counterexample.steps + counterexample.loop)
        self.unshown: Final[list[DriverRun]] = []
        """The runs so far whose violation may be only in the spec."""
        self.others: Final[list[DriverRun]] = []
        """The runs so far that have failed in another way."""

    def violation(self, inputs: int) -> DriverRun | None:
        """Return a run that shows the violation within so many inputs.

        Raises BudgetSpent. ``unshown`` and ``others`` then still have what was found.
        """
        for run in self._failing_runs(inputs):
            if self._sought.is_shown_by(run):
                return run
            if run.kind is FailureKind.UNSHOWN:
                self.unshown.append(run)
            else:
                self.others.append(run)
            is_hopeless = len(self.others) == _MOST_OTHER_FAILURES or len(self.unshown) == _MOST_UNSHOWN
            if is_hopeless or run.kind is FailureKind.TIMEOUT:  # each further hang would take as long again
                break
        return None

    def _failing_runs(self, inputs: int) -> Iterator[DriverRun]:
        """Half of the inputs stay close to the counterexample. The others look for another way to its violation."""
        yield from self.follower.failures(inputs // 2)
        left = inputs - self._search.counts.inputs
        while run := self._search.explore(left):
            yield run
