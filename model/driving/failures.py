"""Explains a run in which a scheduler's code has left its spec, and saves the run so that it can be repeated.

While a run goes on, `DriverRun` only notes what kind of failure has ended it, since most runs are thrown away. For the
one run that the user sees, `explained` replays the log with `model.conform`, which finds the details:

    kind        the message, for example                                      what else the `Failure` has
    STEP        the scheduler took allocate(app2, node1), which the spec...   the guard that forbids the step
    URGENT      the scheduler stopped, although allocate(app1) is enabled     the guard that enables it
    STATE       used is 2 in the scheduler but 1 in the spec                  the cells that differ
    PROPERTY    the run violates the property quota_holds                     the evidence in its trace
    others      the message of the crash, the timeout or the bad value        nothing

`SavedRun` is the file that ``--replay`` reads. Users keep such files, so each new field of it needs a default.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Literal

import msgspec

from model.conform import Divergence
from model.conform.answer import Conformance
from model.driving.protocol import Call
from model.driving.runs import DriverRun, EndlessViolation, Exchange, FailureKind
from model.driving.vocabulary import Vocabulary, call_text
from model.explain.evidence import with_evidence
from model.explain.guards import Enabling, explain_call
from model.explain.scenes import illustrated
from model.language import Machine
from model.results.errors import FileError
from model.results.trace import Trace
from model.results.verdict import Outcome, PropertyVerdict


@dataclass(frozen=True, slots=True)
class Failure:
    """A failing run, with what is wrong in it."""

    kind: FailureKind
    message: str
    exchanges: tuple[Exchange, ...] = ()
    """Each input, with the steps that the scheduler then took."""
    seed: int = 0
    is_minimal: bool = True
    """Whether shrinking has ended because no input could be removed, and not at a limit."""
    trace: Trace | None = None
    """A run of the spec up to the failure."""
    guard: Enabling | None = None
    """For a forbidden or a missing step, why the spec disables or enables it."""
    differences: tuple[tuple[str, str, str], ...] = ()
    """Each cell that differs, with its value in the scheduler and in the spec."""
    alternatives: tuple[Enabling, ...] = ()
    """For a step such as ``a|b``, the guards of the other actions."""
    attempts: int = 0
    """How often the inputs were sent again."""
    failed: int = 0
    """How many of these attempts failed."""
    first_repeated: int | None = None
    """If the run ends in a loop, the position of the first input in it."""

    @property
    def repeats(self) -> bool:
        """False if the same inputs do not always fail."""
        return self.failed == self.attempts

    @property
    def is_error_in_spec(self) -> bool:
        """Whether the spec enables the last step, but cannot take it, as when a value leaves its range."""
        guards = (self.guard, *self.alternatives)
        return self.kind is FailureKind.STEP and any(guard and guard.fault for guard in guards)


def explained(
    vocabulary: Vocabulary, run: DriverRun, *, is_minimal: bool = False, attempts: int = 0, failed: int = 0
) -> Failure:
    """Say what is wrong with a failing run. The keywords become the fields of the same name."""
    assert run.kind
    machine = vocabulary.machine
    failure = Failure(
        kind=run.kind,
        message=run.detail,
        exchanges=tuple(run.exchanges),
        seed=run.seed,
        is_minimal=is_minimal,
        attempts=attempts,
        failed=failed,
    )
    if run.kind in (FailureKind.CRASH, FailureKind.TIMEOUT, FailureKind.VALUE):
        return failure
    if run.ending:
        return _of_endless_violation(failure, machine, run.detail, run.ending)
    try:
        conformance = vocabulary.tracker.conform(run.records)
    except FileError as error:  # another cell of the same observation is out of range
        return replace(failure, kind=FailureKind.VALUE, message=f"observed{error}")
    if run.kind is FailureKind.PROPERTY:
        return _of_violation(failure, machine, run.detail, conformance)

    divergence = conformance.divergence
    assert divergence, "conform accepts the run"
    failure = replace(failure, trace=divergence.run and illustrated(machine, divergence.run))
    if run.kind is FailureKind.STATE:
        return _of_different_state(failure, run.records[-1].state, divergence)
    return replace(
        failure,
        message=_step_message(run, divergence),
        guard=explain_call(machine, *divergence.nearest) if divergence.nearest else None,
        alternatives=tuple(explain_call(machine, *alternative) for alternative in divergence.alternatives),
    )


def _of_endless_violation(failure: Failure, machine: Machine, name: str, ending: EndlessViolation) -> Failure:
    is_loop = ending.first_repeated < len(failure.exchanges)  # otherwise the run stands still
    failure = replace(failure, first_repeated=ending.first_repeated if is_loop else None)
    return _of_property(failure, name, _with_evidence(machine, name, ending.trace))


def _of_violation(failure: Failure, machine: Machine, name: str, conformance: Conformance) -> Failure:
    broken = [violation.property for violation in conformance.broken]
    assert conformance.budget or name in broken, "conform accepts the run"
    # Evidence describes the last state. If the spec may be in several states, the violation may be before that.
    has_one_candidate = conformance.most == 1
    trace = _with_evidence(machine, name, conformance.run) if has_one_candidate else conformance.run
    return _of_property(failure, name, trace)


def _of_different_state(failure: Failure, observed: Mapping[str, object], divergence: Divergence) -> Failure:
    differences = tuple(
        (cell, _value_text(observed[cell]), " or ".join(spec_values)) for cell, spec_values in divergence.seen.items()
    )
    cell, in_scheduler, in_spec = differences[0]
    message = f"{cell} is {in_scheduler} in the scheduler but {in_spec} in the spec"
    return replace(failure, message=message, differences=differences)


def _of_property(failure: Failure, name: str, trace: Trace | None) -> Failure:
    return replace(failure, message=f"the run violates the property {name}", trace=trace)


def _with_evidence(machine: Machine, name: str, trace: Trace | None) -> Trace | None:
    (verdict,) = with_evidence(machine, [PropertyVerdict(name, "", Outcome.VIOLATED, "", trace)])
    return verdict.trace


def _step_message(run: DriverRun, divergence: Divergence) -> str:
    """Describe a forbidden or a missing step."""
    assert divergence.nearest
    spec_step, _ = divergence.nearest
    if run.kind is FailureKind.URGENT:
        return f"the scheduler did not take {spec_step}, although the spec allows it and the driver calls it urgent"
    if divergence.fault:
        return f"in {spec_step}, {divergence.fault}"
    step = call_text(run.exchanges[-1].steps[-1]) if run.exchanges else spec_step
    return f"the scheduler took {step}, which the spec does not allow"


def _value_text(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


class SavedRun(msgspec.Struct):
    """The format driver-run/v1."""

    gangproof: Literal["driver-run/v1"]
    inputs: list[Call]
    spec: str = ""
    parameters: Mapping[str, Any] = {}
    seed: int = 0
    attempts: int = 0
    failed: int = 0
    """As in `Failure`. They tell a replay how rare the failure is."""
    unchecked: tuple[str, ...] = ()
    """The properties that are not checked with these parameters, besides those that the user ignores."""
    sought: str = ""
    """If the run was found by playing a counterexample, its property."""

    def text(self) -> str:
        """Return the JSON, with a line for each input."""
        others = {key: value for key, value in msgspec.structs.asdict(self).items() if key != "inputs"}
        head = json.dumps(others, default=str).removesuffix("}")
        inputs = ",".join(f"\n  {json.dumps(call)}" for call in self.inputs)
        return f'{head},\n "inputs": [{inputs}\n]}}\n'

    @classmethod
    def of(cls, content: object, file: Path) -> SavedRun:
        """Check the parsed ``content`` of a file. Raises FileError."""
        try:
            saved = msgspec.convert(content, cls)
        except msgspec.ValidationError as error:
            raise FileError(f"{file}: not a saved run of a driver: {error}") from None
        if not all(saved.inputs):
            raise FileError(f"{file}: an input is empty. Each needs a name and its arguments")
        return saved
