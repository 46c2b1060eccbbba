"""A failing run: its explanation, and the file that repeats it."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Literal

import msgspec

from model.conform import Divergence
from model.driving.protocol import Call
from model.driving.runs import DriverRun, Exchange, FailureKind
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
    """``trace`` is a run of the spec up to the failure. ``guard`` is that of a forbidden or a missing step."""

    kind: FailureKind
    message: str
    exchanges: tuple[Exchange, ...] = ()
    seed: int = 0
    is_minimal: bool = True
    trace: Trace | None = None
    guard: Enabling | None = None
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
        return self.kind is FailureKind.STEP and any(
            guard and guard.fault for guard in (self.guard, *self.alternatives)
        )


def explained(
    vocabulary: Vocabulary, run: DriverRun, is_minimal: bool = False, attempts: int = 0, failed: int = 0
) -> Failure:
    """Validate the log of a failing run with `conform`, and say what is wrong."""
    assert run.kind
    machine = vocabulary.machine
    failure = Failure(
        run.kind, run.detail, tuple(run.exchanges), run.seed, is_minimal, attempts=attempts, failed=failed
    )
    if run.kind in (FailureKind.CRASH, FailureKind.TIMEOUT, FailureKind.VALUE):
        return failure
    if run.ending:
        first = run.ending.first_repeated
        failure = replace(failure, first_repeated=first if first < len(run.exchanges) else None)
        return _of_property(failure, run.detail, _with_evidence(machine, run.detail, run.ending.trace))
    try:
        found = vocabulary.tracker.conform(run.records)
    except FileError as error:  # another cell of the same observation is out of range
        return replace(failure, kind=FailureKind.VALUE, message=f"observed{error}")
    if run.kind is FailureKind.PROPERTY:
        assert found.budget or run.detail in [each.property for each in found.broken], "conform accepts the run"
        # With several candidates, the violation may be before the last state, which the evidence describes.
        shown = _with_evidence(machine, run.detail, found.run) if found.most == 1 else found.run
        return _of_property(failure, run.detail, shown)
    assert found.divergence, "conform accepts the run"
    trace = found.divergence.run and illustrated(machine, found.divergence.run)
    if run.kind is FailureKind.STATE:
        observed, seen = run.records[-1].state, found.divergence.seen
        cells = tuple((cell, _shown(observed[cell]), " or ".join(values)) for cell, values in seen.items())
        message = "{} is {} in the scheduler but {} in the spec".format(*cells[0])
        return replace(failure, message=message, trace=trace, differences=cells)
    nearest = found.divergence.nearest
    guard = explain_call(machine, *nearest) if nearest else None
    others = tuple(explain_call(machine, *miss) for miss in found.divergence.alternatives)
    return replace(failure, message=_message(run, found.divergence), trace=trace, guard=guard, alternatives=others)


def _of_property(failure: Failure, name: str, trace: Trace | None) -> Failure:
    return replace(failure, message=f"the run violates the property {name}", trace=trace)


def _with_evidence(machine: Machine, name: str, trace: Trace | None) -> Trace | None:
    (verdict,) = with_evidence(machine, [PropertyVerdict(name, "", Outcome.VIOLATED, "", trace)])
    return verdict.trace


def _message(run: DriverRun, divergence: Divergence) -> str:
    assert divergence.nearest
    if run.kind is FailureKind.URGENT:
        return f"the scheduler stopped, although {divergence.nearest[0]} is enabled"
    if divergence.fault:
        return f"in {divergence.nearest[0]}, {divergence.fault}"
    step = call_text(run.exchanges[-1].steps[-1]) if run.exchanges else divergence.nearest[0]
    return f"the scheduler took {step}, which the spec does not allow"


def _shown(value: object) -> str:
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
        head = {key: value for key, value in msgspec.structs.asdict(self).items() if key != "inputs"}
        inputs = ",".join(f"\n  {json.dumps(each)}" for each in self.inputs)
        return f'{json.dumps(head, default=str)[:-1]},\n "inputs": [{inputs}\n]}}\n'

    @classmethod
    def of(cls, content: object, file: Path) -> SavedRun:
        """Check the parsed ``content`` of a file. Raises FileError."""
        try:
            saved = msgspec.convert(content, cls)
        except msgspec.ValidationError as error:
            raise FileError(f"{file}: not a saved run of a driver: {error}") from None
        if not all(saved.inputs):
            raise FileError(f"{file}: an input is empty, expected a name and its arguments")
        return saved
