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
    """Build the machine of ``spec``. Raises UserError for a bad spec, and TypeError for a machine with parameters."""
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
    """Assert that every property, or ``only`` these, holds in all reachable states, and return the verdict.

    Undecided and vacuous properties fail. Without ``only``, so does an action that never fires. An invalid step, such
    as a value out of range, always fails, because it hides the states behind it.

    With ``draws=N``, assert instead that `gangproof.check` passes with that option. If the spec has a parameter of that
    name, it gets the number. A parameter may be a `Between`, and the same then holds for every set of values.

    With ``any_values=True``, assert instead that `gangproof.prove` proves the main properties, or ``only`` these, for
    every size and value, and return the proof. A list opens only the parameters that it names. A number that
    cannot be opened gives a warning, unless you pass its value. Without ``only``, a violation that is found in another
    property fails too, unless the spec marks it as known.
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
    """A mutant of a spec, to be caught by the property that it names."""

    spec: str
    mutant: Mutant

    def __str__(self) -> str:
        return f"{self.spec}-{self.mutant.name}"


def mutants_of(spec: str, of: Iterable[Mutant] | None = None) -> list[CaughtBy]:
    """Return the mutants of a bundled spec, the ``MUTANTS`` of a file, or those in ``of``, for ``parametrize``."""
    return [CaughtBy(spec, mutant) for mutant in (load_mutants(spec) if of is None else of)]


def assert_caught(case: CaughtBy, *, time_limit: float | None = None) -> None:
    """Assert that the mutant's property holds without the fault, and is violated with it.

    ``time_limit`` applies to each of the two checks, and reaching it is a failure.
    """
    __tracebackhide__ = True
    base = explore(case.mutant.base(), time_limit=time_limit)
    trial = tried(case.spec, case.mutant, base, time_limit)
    if trial.fate is not Fate.CAUGHT:
        raise AssertionError(f"{case}: {trial.fate.value}: {trial.because}")


def assert_conforms(spec: Spec, driver: str | Callable[..., object], /, **keywords: Any) -> FuzzedDriver:
    """Assert that `gangproof.fuzz_driver` passes with these arguments, and return its result.

    Unless the arguments say otherwise, the test follows ``--hypothesis-seed``, and has more inputs if Hypothesis's
    settings have more examples. A failure is saved in the example database, and tried first the next time.
    """
    __tracebackhide__ = True
    result = fuzz_with_settings(spec, driver, keywords)
    if not result:
        is_reused = result.is_replay and keywords.get("replay") is None
        raise AssertionError(f"{result}\n\n{_REUSED}" if is_reused else str(result))
    return result


class System(Protocol):
    """An adapter for the implementation under test."""

    def perform(self, action: str, *arguments: str) -> None:
        """Apply an action of the spec, given the names of its arguments."""

    def observed(self) -> Mapping[str, Value]:
        """Return the cells of the spec's state that the implementation can report, named as in traces."""


def state_machine(
    spec: Spec, make: Callable[[], System], *, actions: Sequence[str] | None = None, **parameters: Any
) -> type[RuleBasedStateMachine]:
    """Return a Hypothesis state machine that applies random enabled steps to both the spec and ``make()``.

    Their states must agree after each step. pytest runs its ``TestCase``. Raises ValueError for an unknown action, if
    none of ``actions`` is enabled at first, or if the spec has several initial states.

    It never lets the code decide, so it cannot find a missing check. `assert_conforms` does.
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
                    raise ValueError(f"{machine.name}: none of {actions} is enabled at first, so nothing is tested")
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
                    f"observed() has returned no cell of {machine.name}, so nothing was compared", stacklevel=1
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
