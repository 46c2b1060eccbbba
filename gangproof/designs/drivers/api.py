"""Tests a scheduler against a spec."""

from __future__ import annotations

import json
import math
import pkgutil
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any, Final, TypeAlias

from gangproof.designs.drivers.failures import Failure, Saved, explained
from gangproof.designs.drivers.reference import REFERENCE, reference_driver
from gangproof.designs.drivers.reference.scopes import scopes_of
from gangproof.designs.drivers.replaying import Replays, replayed
from gangproof.designs.drivers.runs import Kind, Run
from gangproof.designs.drivers.search import Search
from gangproof.designs.drivers.shrinking import Shrinker
from gangproof.designs.drivers.untaken import Untaken, reasons
from gangproof.designs.drivers.vocabulary import Vocabulary
from gangproof.designs.specs import (
    Instance,
    Spec,
    check_properties,
    current_machine,
    takes_parameters,
)
from gangproof.output.viewed import Viewed
from gangproof.runtime.arguments import StrPath, names_of, value_text
from gangproof.runtime.errors import FileError, UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from gangproof.runtime.progress import counting, shows_progress
from gangproof.runtime.streams import redirected
from model.conform.candidates import BudgetSpent
from model.language import Machine
from model.language.storage.upgrades import present_parameters
from reference.external.calls import quietly
from reference.external.drivers import connect, name_of
from reference.external.errors import PolicyError

DEFAULT_INPUTS: Final = 30_000
_SHORT_RUN: Final = 10
"""Fewer inputs in a run hardly get a job started and finished."""
_LEAST_IN_SCOPE: Final = 300
"""Fewer inputs take less time than building a further scope does."""


@dataclass(frozen=True, slots=True, repr=False)
class FuzzedDriver(Viewed):
    """The ``failure`` of a driver, if any, after ``inputs`` inputs in ``runs`` runs."""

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
    missed_goal: str = ""
    """A property whose goal no run reached, because the scheduler kept stopping short of it."""
    missed_action: str = ""
    """A step of the scheduler on the way to that goal."""
    is_obsolete: bool = False
    """Whether an input of the replayed run is no longer possible."""
    scopes: tuple[str, ...] = ()
    """The further parameters with which a reference scheduler was tested. If the test did not pass, it ended in the
    last one, which ``parameters`` then has. The counts are always those of ``parameters``."""

    def __bool__(self) -> bool:
        """True only for a pass."""
        return self.outcome == "passed"

    def __repr__(self) -> str:
        text: str = pkgutil.resolve_name("gangproof.designs.drivers.text:driver_text")(self)
        return text

    @property
    def warnings(self) -> tuple[str, ...]:
        """Those of the spec."""
        return self.machine.warnings

    @property
    def outcome(self) -> str:
        """``violated``, ``unknown``, ``vacuous`` if nothing was compared or a goal was missed, or ``passed``."""
        if self.failure:
            return "violated"
        if self.reason:
            return "unknown"
        if self.missed_goal:
            return "vacuous"
        is_checked = self.is_replay and self.inputs and self.has_urgent  # the right answer may be no step at all
        return "passed" if self.steps or self.observations or is_checked else "vacuous"

    def failure_json(self) -> str:
        """Return the failing inputs as driver-run/v1."""
        assert self.failure
        inputs = [each.input for each in self.failure.exchanges]
        counts = {"attempts": self.failure.attempts, "failed": self.failure.failed}
        return Saved("driver-run/v1", inputs, self.spec, self.parameters, self.failure.seed, **counts).text()


@takes_parameters
@shows_progress(counting("inputs"))
def fuzz_driver(
    spec: Spec,
    driver: str | Callable[..., object],
    /,
    *,
    inputs: int | None = None,
    seed: int = 0,
    ignore: str | Sequence[str] = (),
    options: Mapping[str, object] | None = None,
    replay: StrPath | None = None,
    time_limit: float | None = None,
    output: StrPath | None = None,
    progress: Callable[[int], None] | None = None,
    **parameters: object,
) -> FuzzedDriver:
    """Send generated inputs to a scheduler, and check that a spec allows each step that it takes.

    ``driver`` is a class, ``FILE.py:NAME``, ``exec:COMMAND``, or ``reference`` for the reference scheduler of a
    bundled spec, which gets half as many inputs again in further scopes, unless you give a parameter.
    The default is 30,000 ``inputs``. ``ignore`` names properties that the spec itself violates.
    ``output`` receives the shortest failing run, and ``replay`` repeats one at least 30 times.
    """
    if replay is not None and inputs is not None:
        raise UsageError("`inputs` cannot be combined with `replay`")
    saved = None if replay is None else Saved.read(Path(replay))
    scopes: list[Instance] = []
    if driver == REFERENCE:
        spec, scopes = scopes_of(spec, saved.parameters if saved else {})
    built = current_machine(spec, **parameters)
    started = time.monotonic()
    check_properties(built, names_of(ignore))
    if saved and (other := _other_parameters(saved, built)):
        scope = next((scope for scope in scopes if not _other_parameters(saved, scope.machine)), None)
        if scope is None:
            raise FileError(f"{replay} is a run of {saved.spec} with {' '.join(other)}; give the same parameters")
        built = scope.machine
        ignore = _property_names(built)
    check_outputs((output, OutputKind.FOUND_INPUT), taken=[replay])

    deadline = math.inf if time_limit is None else started + time_limit
    test = _Test(driver, options or {}, seed, deadline, progress and _with_present_stderr(progress))
    if saved:
        result = test.replay(built, names_of(ignore), saved)
    else:
        result = test.explore(built, names_of(ignore), scopes, inputs or DEFAULT_INPUTS)
    result = replace(result, seconds=time.monotonic() - started)
    return with_saved_failure(result, Path(output)) if result.failure and output is not None else result


_Send: TypeAlias = Callable[[FuzzedDriver, Search], FuzzedDriver]
"""Sends inputs to a driver that has started, and adds the outcome to a result."""


@dataclass
class _Test:
    """What the scopes of one test share."""

    driver: str | Callable[..., object]
    options: Mapping[str, object]
    seed: int
    deadline: float
    progress: Callable[[int], None] | None
    sent: int = 0
    """The inputs in the scopes that have ended."""
    declined: set[object] = field(default_factory=set)
    """The actions that the driver has declined in the latest scope."""

    def explore(self, built: Machine, ignored: Sequence[str], scopes: list[Instance], inputs: int) -> FuzzedDriver:
        """Test ``built``. After a pass, the further ``scopes`` share half as many inputs."""
        first = self._with_untaken(self._generate(built, ignored, inputs))
        share = inputs // (2 * len(scopes)) if scopes else 0
        if not first or share < _LEAST_IN_SCOPE:
            return first
        tested: tuple[str, ...] = ()
        for scope in scopes:
            tested += (" ".join(scope.assignments),)
            result = self._generate(scope.machine, _property_names(scope.machine), share)
            if not result:
                return replace(self._with_untaken(result), scopes=tested)
        return replace(first, scopes=tested)

    def replay(self, built: Machine, ignored: Sequence[str], saved: Saved) -> FuzzedDriver:
        """Send the inputs of a saved run."""
        return self._run(built, ignored, partial(_replay, saved=saved), is_replay=True)

    def _generate(self, built: Machine, ignored: Sequence[str], inputs: int) -> FuzzedDriver:
        return self._run(built, ignored, partial(_explore, inputs=inputs, progress=self._show_progress))

    def _run(self, built: Machine, ignored: Sequence[str], send: _Send, *, is_replay: bool = False) -> FuzzedDriver:
        name = name_of(self.driver)
        result = FuzzedDriver(built.name, dict(built.parameters), name, self.seed, built, is_replay=is_replay)
        made = reference_driver(built) if self.driver == REFERENCE else self.driver
        with (
            quietly(sys.stderr if is_replay else None),
            closing(connect(made, built.parameters, self.options)) as connection,
        ):
            try:
                first = connection.start(0)
            except PolicyError as error:
                return replace(result, failure=Failure(Kind.of(error), str(error)))
            search = Search(Vocabulary(built, name, first, ignored), connection, self._check_time)
            try:
                result = send(result, search)
            except BudgetSpent as spent:
                result = replace(result, reason=str(spent))
        self.sent += search.counts.inputs
        self.declined = search.counts.declined
        return _with_counts(result, search)

    def _with_untaken(self, result: FuzzedDriver) -> FuzzedDriver:
        if result.failure:
            return result
        never = [name for name, count in result.covered.items() if not count]
        return replace(result, untaken=reasons(result.machine, never, self.declined, result.inputs, self._is_late))

    def _show_progress(self, inputs: int) -> None:
        if self.progress:
            self.progress(self.sent + inputs)

    def _is_late(self) -> bool:
        return time.monotonic() >= self.deadline

    def _check_time(self) -> None:
        if self._is_late():
            raise BudgetSpent("the time limit was reached")


def _property_names(built: Machine) -> list[str]:
    """A further scope compares only steps and states, because the spec itself may violate a property there."""
    return [claim.name for claim in built.properties]


def with_saved_failure(result: FuzzedDriver, file: Path) -> FuzzedDriver:
    """Write the failure, and return the result with its ``file``."""
    write_text(file, result.failure_json(), OutputKind.FOUND_INPUT)
    return replace(result, file=str(file))


def _with_present_stderr(progress: Callable[[int], None]) -> Callable[[int], None]:
    """Keep the caller's output from being discarded with the driver's."""
    stderr = sys.stderr

    def report(count: int) -> None:
        with redirected("stderr", stderr):
            progress(count)

    return report


def _other_parameters(saved: Saved, built: Machine) -> list[str]:
    ours = json.loads(json.dumps(dict(built.parameters), default=str))
    stored = present_parameters(saved.parameters, ours)
    return [f"{key}={value_text(value)}" for key, value in stored.items() if ours.get(key, value) != value]


def _explore(result: FuzzedDriver, search: Search, inputs: int, progress: Callable[[int], None] | None) -> FuzzedDriver:
    run = search.explore(inputs, result.seed, progress)
    if run:
        shrunk = Shrinker.of(search, run)
        return replace(result, failure=_failure(search, shrunk.best, shrunk, is_minimal=shrunk.is_minimal))
    counts = search.counts
    if 2 * counts.outgrown > counts.runs and counts.inputs < _SHORT_RUN * counts.runs:
        return replace(result, reason=f"little was tested, because most runs soon needed {counts.lacking}")
    if search.has_stalled:
        return replace(result, reason="the test ended early, because new runs had no possible input")
    if search.shortfall:
        return replace(result, missed_goal=search.shortfall.goal, missed_action=search.shortfall.action)
    return result


def _replay(result: FuzzedDriver, search: Search, saved: Saved) -> FuzzedDriver:
    replays = replayed(search, saved)
    run = replays.shown
    if run:
        search.counts.add(run)
    failure = _failure(search, run, replays, is_minimal=False) if run and run.kind else None
    return replace(
        result, failure=failure, reason=replays.reason, replays=replays.attempts, is_obsolete=replays.is_obsolete
    )


def _failure(search: Search, run: Run, counts: Shrinker | Replays, *, is_minimal: bool) -> Failure:
    failure = explained(search.words, run, is_minimal, repeats=counts.failed == counts.attempts)
    return replace(failure, attempts=counts.attempts, failed=counts.failed)


def _with_counts(result: FuzzedDriver, search: Search) -> FuzzedDriver:
    counts = search.counts
    names = [
        each.name
        for each in result.machine.actions
        if counts.covered[each.name] or each.name not in search.words.unobserved
    ]
    return replace(
        result,
        runs=counts.runs,
        inputs=counts.inputs,
        steps=counts.steps,
        observations=counts.observations,
        covered={name: counts.covered[name] for name in names},
        unobserved=search.words.unobserved,
        has_urgent=counts.has_urgent,
        outgrown=counts.outgrown,
        lacking=counts.lacking,
    )
