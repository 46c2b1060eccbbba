"""The data of a result of a driver's test, from which its answer and its JSON are written."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from gangproof.runtime.diagnostic import Diagnostic
from model.driving.failures import Failure, SavedRun
from model.driving.playing import Played
from model.driving.untaken import Untaken
from model.language import Machine
from model.results.verdict import Outcome


@dataclass(frozen=True, slots=True)
class DrawnSets:
    """The number of drawn ``sets`` that passed, and the ``ranges`` that they cover together with the first set."""

    sets: int
    ranges: Mapping[str, str]
    """For each parameter that varied, its least and greatest number, such as ``1..8``, or else its values."""
    fixed: tuple[str, ...]
    """The parameters that kept their value because the driver does not take them."""
    implied: tuple[str, ...]
    """The sizes that it does not take either, but learns from its inputs."""
    uniform: tuple[str, ...]
    """The parameters that had one number for all elements, because the driver fails with a list."""
    skipped: int
    """The sets that the driver refused, or at which it always declined a further input, or at which the spec has an
    error or could be in too many states."""
    why_skipped: str


@dataclass(frozen=True, slots=True, repr=False)
class DriverRecord:
    """What the test of a driver did and found."""

    spec: str
    parameters: Mapping[str, Any]
    driver: str
    seed: int
    machine: Machine = field(compare=False)
    failure: Failure | None = None
    reason: str = ""
    """Why the outcome is unknown."""
    runs: int = 0
    inputs: int = 0
    steps: int = 0
    """The scheduler's own steps."""
    observations: int = 0
    covered: Mapping[str, int] = field(default_factory=dict)
    """How often each action was sent or reported. An ``unobserved`` one is listed only if it was."""
    unobserved: tuple[str, ...] = ()
    has_urgent: bool = False
    is_replay: bool = False
    seconds: float = 0
    file: str = ""
    """Where the failure is saved."""
    outgrown: int = 0
    """The runs that ended early because they needed more elements than the spec has."""
    lacking: str = ""
    """The first such element, in words."""
    replays: int = 0
    """How often a saved run was sent. The other counts are those of one of these runs."""
    untaken: Mapping[str, Untaken] = field(default_factory=dict)
    """For each action that a test without a failure never took: ``impossible``, ``declined`` or ``not_reached``."""
    declined: tuple[str, ...] = ()
    """The inputs that the driver always declined, such as ``timeout`` or ``submit(app3)``. No pass covers them."""
    has_untested_input: bool = False
    """Whether one of those is an action of the spec, and not only an event of the driver's own."""
    missed_goal: str = ""
    """A property whose goal no run reached, because the scheduler kept stopping short of it."""
    missed_action: str = ""
    """A step of the scheduler on the way to that goal."""
    is_obsolete: bool = False
    """Whether an input of the replayed run is no longer possible."""
    scopes: tuple[str, ...] = ()
    """The further parameters with which a reference scheduler was tested."""
    changed: Mapping[str, Any] = field(default_factory=dict)
    """Those of ``parameters`` that the user has not chosen, and that differ from the defaults."""
    unchecked: tuple[str, ...] = ()
    """The properties that are not checked with ``parameters``, because the spec is not meant to keep them there."""
    draws: DrawnSets | None = None
    sought: str = ""
    """The property of the counterexample that was played."""
    played: Played | None = None

    @property
    def warnings(self) -> tuple[Diagnostic, ...]:
        """Those of the spec."""
        return self.machine.warnings

    @property
    def outcome(self) -> Outcome:
        """VIOLATED, UNKNOWN, VACUOUS if nothing was compared or a goal or an input was missed, or PASSED."""
        if self.failure:
            return Outcome.VIOLATED
        if self.reason:
            return Outcome.UNKNOWN
        if self.missed_goal or self.has_untested_input:
            return Outcome.VACUOUS
        is_checked = self.is_replay and self.inputs and self.has_urgent  # the right answer may be no step at all
        return Outcome.PASSED if self.steps or self.observations or is_checked else Outcome.VACUOUS

    def failure_json(self) -> str:
        """Return the failing inputs as driver-run/v1."""
        assert self.failure
        return SavedRun(
            "driver-run/v1",
            [exchange.input for exchange in self.failure.exchanges],
            spec=self.spec,
            parameters=self.parameters,
            seed=self.failure.seed,
            attempts=self.failure.attempts,
            failed=self.failure.failed,
            unchecked=self.unchecked,
            sought=self.sought,
        ).text()
