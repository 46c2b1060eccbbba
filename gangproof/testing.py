"""Assertions for pytest: a spec holds, its mutants are caught, and an implementation follows it.

    from gangproof.testing import assert_caught, assert_conforms, assert_holds, mutants_of

    def test_my_spec() -> None:
        assert_holds("specs/mine.py:mine", jobs=3)

    @pytest.mark.parametrize("mutant", mutants_of("gang"), ids=str)
    def test_mutant_is_caught(mutant: CaughtBy) -> None:
        assert_caught(mutant)

    def test_my_scheduler() -> None:
        assert_conforms("specs/mine.py:mine", MyDriver, jobs=3)

A spec is the name of a bundled one, a path ``FILE.py:FUNCTION``, a function that returns a machine, or a machine.
`gangproof.pytest_plugin` has markers that parametrise a test by sizes or by mutants.
"""

from __future__ import annotations

import functools
import threading
import warnings
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, Literal, Protocol, overload

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, precondition, rule

import gangproof
from gangproof.designs.check.headline import headline
from gangproof.designs.check.result import Checked
from gangproof.designs.drivers.hypothesis_settings import fuzz_with_settings
from gangproof.designs.drivers.result import FuzzedDriver
from gangproof.designs.prove.proof_text import caution_text
from gangproof.runtime.arguments import fields_of, value_text
from gangproof.runtime.diagnostic import first_doubt
from gangproof.runtime.signatures import signature_of
from model.explain.evidence import with_evidence
from model.explore import explore
from model.language import Machine
from model.language.terms.partial import with_definedness
from model.language.terms.properties import NO_FAULT
from model.parameters.ranges.between import is_range
from model.results.doubts import earned
from model.results.leading import leading_violation
from model.results.main_properties import main_properties
from model.results.trace import Value
from model.results.verdict import Outcome
from reference.external.threads import ThreadWatch
from specs._support.loading import find_function, load_spec
from specs._support.own_mutants import load_mutants
from specs._support.trials import Fate, tried
from specs._support.walking import Call, SpecWalk
from specs.mutant import Mutant

if TYPE_CHECKING:
    from gangproof.designs.prove.result import Proved

type Spec = str | Machine | Callable[..., Machine]

_REUSED = "An earlier test saved this run in Hypothesis's example database."

__all__ = [
    "CaughtBy",
    "Spec",
    "System",
    "assert_caught",
    "assert_conforms",
    "assert_holds",
    "machine_of",
    "mutants_of",
    "state_machine",
]


def machine_of(spec: Spec, **parameters: Any) -> Machine:
    """Build a spec for one configuration, and return its state machine.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A ``Machine``, with its ``name``, ``parameters``, ``actions`` and ``properties``.

    Raises:
        UserError: If the spec cannot be built.
        TypeError: If ``spec`` is a machine already, and parameters are given.

    Example:
        >>> from gangproof.testing import machine_of
        >>> machine_of("gang", apps=3).parameters["apps"]
        3
    """
    if isinstance(spec, Machine):
        if parameters:
            raise TypeError(f"{spec.name} is a machine already, and takes no parameters: {', '.join(parameters)}")
        return spec
    if isinstance(spec, str):
        return load_spec(spec, [f"{name}={value_text(value)}" for name, value in parameters.items()])
    return spec(**parameters)


@overload
def assert_holds(spec: Spec, *, any_values: None = None, **options: Any) -> Checked: ...
@overload
def assert_holds(spec: Spec, *, any_values: Collection[str] | Literal[True], **options: Any) -> Proved: ...
def assert_holds(
    spec: Spec,
    *,
    only: Sequence[str] = (),
    any_values: Collection[str] | Literal[True] | None = None,
    symmetry: bool = False,
    time_limit: float | None = None,
    **parameters: Any,
) -> Checked | Proved:
    """Assert that the properties of a spec hold in every state that it can reach.

    The test fails if a property is violated, and then shows the shortest sequence of steps that violates it. It also
    fails if the search ends without a verdict. A step with an error, such as a counter that leaves its declared range,
    always fails the test, because the search cannot go past that step.

    The test also fails if a property holds only because the situation that it describes never arises, such as a rule
    about evictions in a spec that never evicts. An action that can never happen fails the test too, unless you select
    properties with ``only``.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        only: The properties that must hold. By default, all.
        any_values: With True, assert that `gangproof.prove` proves the main properties, or those in ``only``, for
            every size and value. With a list, the proof covers every value of only those parameters. If the proof has
            to keep a number fixed, you get a warning, unless you pass its value. Without ``only``, a violation that
            the prover finds in another property fails too, unless the spec marks it as a known violation.
        symmetry: Count states as one if they differ only in the names of interchangeable elements, as in `check`.
        time_limit: Fail if the answer takes more than this many seconds.
        **parameters: Values for the spec's own parameters, such as ``quota=3``. A number may be a `Between`, and every
            combination of the values must then hold. ``draws=100`` also tries 100 random configurations, as in
            `check`, unless the spec has a parameter of that name.

    Returns:
        The result of `check`, or with ``any_values`` that of `prove`.

    Example:
        >>> from gangproof.testing import assert_holds
        >>> assert_holds("gang", quota=3).coverage.distinct_states
        144
    """
    __tracebackhide__ = True
    if any_values:
        proof = gangproof.prove(spec, only=only or None, any_values=any_values, time_limit=time_limit, **parameters)
        if proof.outcome is not Outcome.HOLDS:
            raise AssertionError(f"{proof.spec} is not proved\n{proof}")
        # Nobody reads the headline of a test that passes.
        concerning = replace(proof, searched=replace(proof.searched, violated_beside=()))  # ``only`` excuses those
        if caution_text(concerning) or proof.why_fixed.keys() - parameters.keys():
            warnings.warn(str(proof), stacklevel=2)
        return proof
    has_draws = "draws" in parameters and not _has_parameter(spec, "draws")
    if has_draws or any(map(is_range, parameters.values())):
        checked = gangproof.check(spec, only=only or None, symmetry=symmetry, time_limit=time_limit, **parameters)
        if checked.outcome is not Outcome.HOLDS:
            raise AssertionError(f"{checked.spec} does not hold\n{checked}")
        for text in checked.warnings:
            warnings.warn(text, stacklevel=2)
        return checked
    machine = machine_of(spec, **parameters)
    for text in machine.warnings:
        warnings.warn(text, stacklevel=2)
    verdict = explore(machine, symmetry=symmetry, time_limit=time_limit, coverage=True)
    known = [p.name for p in verdict.properties]
    for name in only:
        if name not in known:
            raise ValueError(f"{verdict.spec} has no property {name!r}: {', '.join(known)}")
    faults = [p.name for p in verdict.properties if p.name in NO_FAULT and p.outcome is Outcome.VIOLATED]
    asked = {*with_definedness(machine, machine.with_parts(only)), *faults} if only else set(known)
    failing = [p for p in verdict.properties if p.outcome is not Outcome.HOLDS and p.name in asked]
    if failing:
        reasons = [f"{p.name} {p.outcome.value}: {p.how}" for p in failing]
        told = leading_violation(failing, main=main_properties(machine, only))
        shown = [] if told is None else ["", str(with_evidence(machine, [told])[0].trace)]
        raise AssertionError("\n".join([f"{verdict.spec} does not hold", *reasons, *shown]))
    verdict = verdict.warning_of_lost_end()  # a violation that is not selected does not stand in for it
    if not earned(Outcome.HOLDS if only else verdict.outcome, verdict.warnings):
        reason = f"UNKNOWN: {first_doubt(verdict.warnings)}" if only else headline(verdict)
        raise AssertionError(f"{verdict.spec} does not hold\n{reason}")
    return Checked(**fields_of(verdict))


def _has_parameter(spec: Spec, name: str) -> bool:
    if isinstance(spec, Machine):
        return False
    return name in signature_of(find_function(spec)).parameters


@dataclass(frozen=True, slots=True)
class CaughtBy:
    """One test case for `assert_caught`, as `mutants_of` returns it. Its ``str`` suits the ID of a test.

    Args:
        spec: The name of the spec.
        mutant: A copy of the spec with one deliberate mistake. It names the property that should catch it.

    Example:
        >>> from gangproof.testing import CaughtBy
        >>> mutant = gangproof.list_mutants("reservation")["reservation", "no_quota"]
        >>> str(CaughtBy("reservation", mutant))
        'reservation-no_quota'
    """

    spec: str
    mutant: Mutant

    def __str__(self) -> str:
        return f"{self.spec}-{self.mutant.name}"


def mutants_of(spec: str, of: Iterable[Mutant] | None = None) -> list[CaughtBy]:
    """Return a test case for each mutant of a spec, for ``pytest.mark.parametrize``.

    Args:
        spec: The name of a bundled spec, or ``"FILE.py:FUNCTION"`` for a file that has a list ``MUTANTS``.
        of: Mutants to use in place of the spec's own.

    Returns:
        A list of `CaughtBy`. Pass each to `assert_caught`.

    Example:
        >>> from gangproof.testing import mutants_of
        >>> str(mutants_of("reservation")[0])
        'reservation-starts_early'
    """
    return [CaughtBy(spec, mutant) for mutant in (load_mutants(spec) if of is None else of)]


def assert_caught(case: CaughtBy, *, time_limit: float | None = None) -> None:
    """Assert that a property catches a mutant: it holds without the mistake, and is violated with it.

    Args:
        case: One of the cases that `mutants_of` returns.
        time_limit: The seconds for each of the two checks. The test fails if one takes longer.

    Returns:
        None. A mutant that is not caught raises AssertionError.

    Example:
        >>> from gangproof.testing import assert_caught, mutants_of
        >>> assert_caught(mutants_of("reservation")[0])
    """
    __tracebackhide__ = True
    base = explore(case.mutant.base(), time_limit=time_limit)
    trial = tried(case.spec, case.mutant, base, time_limit)
    if trial.fate is not Fate.CAUGHT:
        raise AssertionError(f"{case}: {trial.fate.value}: {trial.because}")


def assert_conforms(spec: Spec, driver: str | Callable[..., object], /, **keywords: Any) -> FuzzedDriver:
    """Assert that a scheduler's code takes only steps that a spec allows, by testing it with random inputs.

    The test sends random events, such as the submission of a job, to your scheduler's code. By default it sends 30,000
    events. To send more, pass `inputs` or `time_limit`, or raise the setting `max_examples` of the test library
    Hypothesis above 100. To choose the random seed, pass `seed`, or run pytest with `--hypothesis-seed`.

    If the test fails, it saves the failing inputs in Hypothesis's example database. The next run tries those inputs
    first, so you see at once whether your repair works.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        driver: The adapter that gives inputs to the scheduler and reports its steps, as for `gangproof.fuzz_driver`.
        **keywords: The options of `gangproof.fuzz_driver`, and values for the spec's own parameters.

    Returns:
        The result of `gangproof.fuzz_driver`.

    Example:
        >>> from gangproof.testing import assert_conforms
        >>> _ = gangproof.example("own-driver", "mine")
        >>> bool(assert_conforms("gang", "mine/driver.py:Driver", inputs=30, draws=0))
        True
    """
    __tracebackhide__ = True
    result = fuzz_with_settings(spec, driver, keywords)
    if not result:
        is_reused = result.is_replay and keywords.get("replay") is None
        raise AssertionError(f"{result}\n\n{_REUSED}" if is_reused else str(result))
    return result


class System(Protocol):
    """The two methods that `state_machine` needs from the code under test.

    Names and values are written as in a run: an argument is ``"app1"``, and a set is ``"{app1, app2}"``.
    """

    def perform(self, action: str, *arguments: str) -> None:
        """Apply an action of the spec, given the names of its arguments."""

    def observed(self) -> Mapping[str, Value]:
        """Return the values of the spec's variables that the code knows, as in ``{"phase[app1]": "NEW"}``."""


def state_machine(
    spec: Spec, make: Callable[[], System], *, actions: Sequence[str] | None = None, **parameters: Any
) -> type[RuleBasedStateMachine]:
    """Return a Hypothesis test that applies the same random steps to a spec and to your code, and compares them.

    ``state_machine`` suits code that only records what it is told, such as a cache of pods. The test takes only steps
    that the spec allows, so it cannot notice that your code would also accept a forbidden step, such as exceeding a
    quota. To test code that makes scheduling decisions, use ``assert_conforms``.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        make: A function or class that returns a new `System`, which wraps your code.
        actions: The actions to apply. By default, all.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A ``RuleBasedStateMachine``. Assign its ``TestCase`` to a name in your test file, and pytest runs it.

    Raises:
        ValueError: If an action is unknown, if none of ``actions`` can happen at first, or if the spec has several
            initial states.

    Example:
        >>> from hypothesis import settings
        >>> from gangproof.testing import state_machine
        >>> class Inbox:
        ...     def __init__(self):
        ...         self.phases = {}
        ...     def perform(self, action, app):
        ...         self.phases[f"phase[{app}]"] = "ACCEPTED"
        ...     def observed(self):
        ...         return self.phases
        >>> TestInbox = state_machine("reservation", Inbox, actions=["submit"]).TestCase
        >>> TestInbox.settings = settings(max_examples=5, stateful_step_count=5)
        >>> TestInbox().runTest()
    """
    machine = machine_of(spec, **parameters)
    known = [a.name for a in machine.finish().actions]
    for name in actions or ():
        if name not in known:
            raise ValueError(f"{machine.name} has no action {name!r}: {', '.join(known)}")
    wanted = set(known if actions is None else actions)
    # Asked at the first run, and not now: a test module makes this class on import, before other tests start threads.
    innocent_threads = functools.cache(threading.enumerate)

    class Beside(RuleBasedStateMachine):
        """A system and its spec."""

        has_compared = False

        def __init__(self) -> None:
            super().__init__()
            self.walk = SpecWalk(machine)
            self.threads = ThreadWatch(innocent_threads())
            with ExitStack() as on_failure:  # Hypothesis calls `teardown` only once this has returned
                on_failure.callback(self.threads.close)
                with self.threads.owning():
                    self.system = make()
                self.compare("at the start")
                if not self.options():
                    actions = sorted(wanted)
                    raise ValueError(f"{machine.name}: none of {actions} can happen at first, so nothing is tested")
                on_failure.pop_all()

        def compare(self, event: str) -> None:
            """Compare the cells that the system reports."""
            with self.threads.owning():
                observed = self.system.observed()
            self.threads.raise_if_crashed()
            Beside.has_compared |= bool(observed)
            self.walk.compare(event, observed)

        def teardown(self) -> None:
            """Warn if no run so far has compared anything."""
            self.threads.close()
            if self.walk.state != self.walk.walked.initial and not Beside.has_compared:
                warnings.warn(
                    f"observed() has returned no variable of {machine.name}, so nothing was compared", stacklevel=1
                )

        def options(self) -> list[Call]:
            """Return the enabled steps."""
            return sorted(call for call in self.walk.enabled() if call[0] in wanted)

        @precondition(lambda self: bool(self.options()))
        @rule(data=st.data())
        def step(self, data: st.DataObject) -> None:
            """Take an enabled step."""
            action, arguments = data.draw(st.sampled_from(self.options()), label="step")
            self.walk.fire((action, arguments))
            with self.threads.owning():
                self.system.perform(action, *arguments)
            self.compare(f"{action}({', '.join(arguments)})")

        @precondition(lambda self: not self.options())
        @rule()
        def nothing_left_to_do(self) -> None:
            """Hypothesis needs an enabled rule, also after the spec has stopped."""

    Beside.__name__ = Beside.__qualname__ = f"{machine.name.title().replace('_', '')}Beside"
    return Beside
