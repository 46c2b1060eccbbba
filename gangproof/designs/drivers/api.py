"""Tests a scheduler against a spec."""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from gangproof.designs.drivers.awareness import check_receives
from gangproof.designs.drivers.counterexamples import Replayable, at_stored_set, check_playable, to_replay
from gangproof.designs.drivers.drawing import Drawing
from gangproof.designs.drivers.reference import REFERENCE
from gangproof.designs.drivers.reference.scopes import scopes_of
from gangproof.designs.drivers.result import FuzzedDriver
from gangproof.designs.drivers.sets import Sets
from gangproof.designs.drivers.shares import Shares, default_inputs, shares_for_a_flaw, shares_of
from gangproof.designs.drivers.subject import DriverUnderTest
from gangproof.designs.specs import (
    Instance,
    Spec,
    check_properties,
    current_machine,
    instance_for,
    machine,
    refuse_parameters,
    takes_parameters,
)
from gangproof.runtime.arguments import StrPath, names_of
from gangproof.runtime.deadline import Deadline
from gangproof.runtime.diagnostic import first_doubt
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from gangproof.runtime.progress import counting, shows_progress
from model.conform.candidates import BudgetSpent
from model.driving import playing
from model.driving.declined import kind_text
from model.driving.failures import Failure, SavedRun
from model.driving.flaws import SoughtViolation, other_properties, unshown_reason
from model.driving.playing import Counterexample, Played
from model.driving.protocol import Crash
from model.driving.replaying import replayed
from model.driving.runs import FailureKind
from model.driving.search import DriverSearch
from model.driving.shrinking import Shrinker
from model.driving.untaken import reasons
from model.language import Machine
from model.parameters.tuples import is_numeric
from model.results.verdict import changed
from reference.external.calls import quietly

_SHORT_RUN: Final = 10
"""Fewer inputs in a run hardly get a job started and finished."""
_LEAST_IN_SCOPE: Final = 300
"""Fewer inputs take less time than building a further scope does."""


@takes_parameters
@shows_progress(counting("inputs"))
def fuzz_driver(
    spec: Spec,
    driver: str | Callable[..., object],
    /,
    *,
    inputs: int | None = None,
    draws: int | None = None,
    seed: int = 0,
    ignore: str | Sequence[str] = (),
    options: Mapping[str, object] | None = None,
    replay: Replayable | None = None,
    time_limit: float | None = None,
    output: StrPath | None = None,
    progress: Callable[[int], None] | None = None,
    **parameters: object,
) -> FuzzedDriver:
    """Send generated inputs to your scheduler's code, and check that a spec allows each step that it takes.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a spec's function, or a machine.
        driver: The adapter to your scheduler: a class, ``"FILE.py:NAME"`` or ``"exec:COMMAND"``. ``"reference"`` tests
            gangproof's own version of the scheduler of a bundled spec.
        inputs: How many inputs to send in all. The default is 30,000.
        draws: How many random configurations to test, or 0 for none. By default, most inputs go to random
            configurations, unless you give a number for a parameter of the spec.
        seed: The same seed gives the same inputs, if the scheduler gives the same replies.
        ignore: Properties of the spec that the test does not check.
        options: Further arguments for the driver's class. ``"timeout"`` is the seconds that one call may take.
        replay: A saved failure, which is sent again at least 30 times. It may also be a result of `check` or `diff`, or
            a file with its trace. The answer then says whether the code violates the same property, for which the
            driver's ``observed()`` must report the variables that the property reads.
        time_limit: The seconds after which the answer is UNKNOWN.
        output: A file for the shortest failing run.
        progress: A function that is called now and then with the number of inputs so far.
        **parameters: Values for the parameters of the spec, such as ``quota=4``.

    Returns:
        A result that is true if the verdict is PASSED.

        - ``outcome``: The verdict
        - ``failure``: The failing run, if any
        - ``covered``: How often each action of the spec happened
        - ``untaken``: For each action that never happened, the reason

    Example:
        >>> class Greedy:
        ...     inputs = ["submit"]
        ...     def perform(self, action, app):
        ...         return [("allocate", app, "node1")] * 5
        >>> result = gangproof.fuzz_driver("gang", Greedy, inputs=20, draws=0)
        >>> result.failure.kind.value
        'forbidden step'
    """
    deadline = Deadline(time_limit)
    refuse_parameters(spec, parameters)
    stored = None if replay is None else to_replay(replay, machine(spec))
    if draws and stored:
        raise UsageError("`draws` cannot be combined with `replay`")
    if inputs is not None and isinstance(stored, SavedRun):
        raise UsageError("`inputs` cannot be combined with the `replay` of a saved run")
    if draws:
        instance_for(spec, "`draws`")
    elif driver == REFERENCE or not _leaves_numbers_open(spec):
        draws = 0
    scopes: list[Instance] = []
    if driver == REFERENCE:
        spec, scopes = scopes_of(spec, stored.parameters if stored else {})
    chosen = current_machine(spec)
    given_names = tuple(spec.values) if isinstance(spec, Instance) else ()
    first_set = at_stored_set(spec, stored) if stored else spec
    built = machine(first_set) if stored else chosen
    check_properties(built, names_of(ignore))
    check_outputs((output, OutputKind.DRIVER_RUN), taken=[replay if isinstance(replay, str | Path) else None])

    ignored = set(names_of(ignore))
    if isinstance(stored, Counterexample):
        check_playable(built, stored)
        if stored.violated in ignored:
            raise UsageError(f"`ignore` has {stored.violated}, which is the property of the counterexample")
    subject = DriverUnderTest(
        driver, built, options=options or {}, ignored=ignored, seed=seed, deadline=deadline, progress=progress
    )
    with closing(subject), quietly(sys.stderr if isinstance(stored, SavedRun) else None):
        if isinstance(spec, Instance) and built is not chosen:
            check_receives(subject, spec)
        test = _Test(subject, chosen)
        if isinstance(stored, SavedRun):
            test.replay(stored)
        elif isinstance(stored, Counterexample):
            usual = playing.DEFAULT_INPUTS if draws == 0 else 2 * playing.DEFAULT_INPUTS
            test.play(stored, first_set, given_names, shares_for_a_flaw(inputs or usual, draws))
        else:
            test.explore(spec, scopes, inputs or default_inputs(draws), draws)
    result = test.finished()
    return with_saved_failure(result, Path(output)) if result.failure and output is not None else result


def with_saved_failure(result: FuzzedDriver, file: Path) -> FuzzedDriver:
    """Write the failure, and return the result with its ``file``."""
    write_text(file, result.failure_json(), OutputKind.DRIVER_RUN)
    return replace(result, file=str(file))


def _leaves_numbers_open(spec: Spec) -> bool:
    return isinstance(spec, Instance) and not any(map(is_numeric, spec.values.values()))


class _Test:
    """Builds the result. ``chosen`` is the spec with the parameters that the user has given."""

    def __init__(self, subject: DriverUnderTest, chosen: Machine) -> None:
        self._subject = subject
        self._chosen = chosen
        built = subject.machine
        self._result = FuzzedDriver(built.name, {}, subject.name, subject.seed, built)
        self._move_to(built, ())

    def explore(self, spec: Spec, scopes: list[Instance], inputs: int, draws: int | None) -> None:
        """Test the first set, and after a pass the ``scopes`` and the drawn sets."""
        shares = shares_of(inputs, draws)
        if (first := self._start(())) is None:
            return
        try:
            self._generate(first, shares.first, is_final=not shares.sets)
            if shares.sets and self._has_passed:
                instance = instance_for(spec, "`draws`")
                sets = Sets(instance, first.vocabulary.inputs, instance.values)
                drawn = self._draw(Drawing(self._subject, first, sets), shares)
                if self._has_passed:
                    self._generate(first, inputs - drawn, is_final=True)
            if scopes and (share := inputs // (2 * len(scopes))) >= _LEAST_IN_SCOPE:
                self._test_scopes(scopes, share)
        except BudgetSpent as spent:
            self._update(reason=str(spent))
        counts = self._subject.counts
        everywhere = counts.acceptance
        declined = [kind for kind in first.counts.acceptance.never_applied() if not everywhere.has_applied(kind)]
        limits = [limit for limit in counts.arrivals.limits() if limit.is_exceeded_in(first.vocabulary.machine)]
        limits = [limit for limit in limits if all(kind[0] != limit.action for kind in declined)]  # say it once
        self._update(
            declined=(*map(kind_text, declined), *(limit.declined for limit in limits)),
            has_untested_input=bool(limits) or any(kind[0] in first.vocabulary.inputs for kind in declined),
        )

    def replay(self, saved: SavedRun) -> None:
        """Send the inputs of a saved run."""
        self._update(is_replay=True, sought=saved.sought)
        if (search := self._start(saved.unchecked)) is None:
            return
        if saved.sought:
            search.flaw = SoughtViolation(search.vocabulary, saved.sought)
        replays = replayed(search, saved)
        self._update(
            failure=replays.failure, reason=replays.reason, replays=replays.attempts, is_obsolete=replays.is_obsolete
        )

    def play(self, counterexample: Counterexample, spec: Spec, given_names: Collection[str], shares: Shares) -> None:
        """Look for a run of the code that violates the same property: at the set of ``spec``, and then near it."""
        name = self._subject.sought = counterexample.violated
        self._update(sought=name, unchecked=other_properties(self._subject.machine, name))
        try:
            first = self._subject.first_search()
        except Crash as error:
            played = Played(len(counterexample.steps), other_failure=str(error))
            self._update(played=played, reason="the driver failed before its first reply")
            return
        except BudgetSpent as spent:
            self._update(reason=str(spent))
            return
        played, failure, reason = playing.play(first, counterexample, shares.first)
        self._update(played=played, failure=failure, reason=reason)
        # Other sizes would not help a driver that reports too little, or code that fails in another way.
        if failure or played.unshown or played.other_failure or not shares.sets or self._subject.is_late():
            return
        sets = Sets(instance_for(spec, "`draws`"), first.vocabulary.inputs, given_names)
        try:
            drawing = Drawing(self._subject, first, sets, counterexample)
            self._draw(drawing, shares)
        except BudgetSpent as spent:
            self._update(reason=f"{spent}, and {reason}")
            return
        if self._result.failure:
            self._update(played=Played(played.steps), reason="")
        elif drawing.unshown:
            run = drawing.unshown[0]
            self._update(played=Played(played.steps, unshown=tuple(run.unshown)), reason=unshown_reason(run))

    def finished(self) -> FuzzedDriver:
        """Add the counts."""
        counts = self._subject.counts
        result = self._result
        actions = (action.name for action in result.machine.actions)
        covered = {
            name: counts.covered[name] for name in actions if counts.covered[name] or name not in result.unobserved
        }
        if not (result.failure or result.is_replay or result.played):
            never = [name for name, count in covered.items() if not count]
            declined = counts.acceptance.declined_actions
            self._update(untaken=reasons(result.machine, never, declined, counts.inputs, self._subject.is_late))
        if self._has_passed:
            self._update(reason=self._subject.incidents.doubt)
        if self._has_passed and first_doubt(result.machine.warnings) is not None:
            self._update(reason="the spec has a likely mistake, and so may allow too much")
        return replace(
            self._result,
            runs=counts.runs,
            inputs=counts.inputs,
            steps=counts.steps,
            observations=counts.observations,
            covered=covered,
            has_urgent=counts.has_urgent,
            outgrown=counts.outgrown,
            lacking=counts.lacking,
            seconds=self._subject.deadline.spent,
        )

    @property
    def _has_passed(self) -> bool:
        return not (self._result.failure or self._result.reason or self._result.missed_goal)

    def _start(self, unchecked: tuple[str, ...]) -> DriverSearch | None:
        try:
            search = self._subject.first_search(unchecked)
        except Crash as error:
            self._update(failure=Failure(FailureKind.of(error), str(error)))
            return None
        except BudgetSpent as spent:
            self._update(reason=str(spent))
            return None
        self._update(unobserved=search.vocabulary.unobserved, unchecked=unchecked)
        return search

    def _generate(self, search: DriverSearch, inputs: int, *, is_final: bool) -> None:
        """Go on to so many inputs. Whether they have tested enough is only asked of the ``is_final`` ones."""
        counts = search.counts
        if run := search.explore(inputs):
            self._update(failure=Shrinker.of(search, run).failure())
        elif search.has_stalled:
            self._update(reason="the test ended early, because new runs had no possible input")
        elif not is_final:
            return
        elif 2 * counts.outgrown > counts.runs and counts.inputs < _SHORT_RUN * counts.runs:
            self._update(reason=f"little was tested, because most runs soon needed {counts.lacking}")
        elif shortfall := search.goals.shortfall():
            self._update(missed_goal=shortfall.goal, missed_action=shortfall.action)

    def _draw(self, drawing: Drawing, shares: Shares) -> int:
        """Test the drawn sets, and return the number of inputs that they have used."""
        try:
            found = drawing.test(shares)
        finally:
            self._update(draws=drawing.summary())
        if found:
            self._move_to(found.machine, found.unchecked)
            self._update(failure=found.failure)
        return drawing.offered

    def _test_scopes(self, scopes: list[Instance], inputs: int) -> None:
        """Compare only steps and states, because the spec itself may violate a property in a further scope."""
        for scope in scopes:
            if not self._has_passed:
                return
            properties = tuple(claim.name for claim in scope.machine.properties)
            self._update(scopes=(*self._result.scopes, " ".join(scope.assignments)))
            self._move_to(scope.machine, properties)
            with self._subject.search_at(scope.machine, properties) as search:
                self._generate(search, inputs, is_final=True)
        if self._has_passed:
            self._move_to(self._subject.machine, ())

    def _move_to(self, built: Machine, unchecked: tuple[str, ...]) -> None:
        """Make the answer one about this set."""
        differing = changed(built.parameters, self._chosen.parameters)
        self._update(machine=built, parameters=dict(built.parameters), changed=differing, unchecked=unchecked)

    def _update(self, **fields: Any) -> None:
        self._result = replace(self._result, **fields)
