"""Checks that a recorded trace is a run of a spec."""

from __future__ import annotations

import contextlib
import json
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Literal

from gangproof.designs.blocks import below_spec_line
from gangproof.designs.guards import guard_blocks
from gangproof.designs.json import steps_json
from gangproof.designs.specs import Instance, Spec, command_arguments, current_machine, header, takes_parameters
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Heading, Headline
from gangproof.runtime.arguments import StrPath, fields_of
from gangproof.runtime.diagnostic import Diagnostic, DiagnosticJson, diagnostics_json
from gangproof.runtime.errors import UserError
from model.conform.earlier_releases import lacks_its_machine, parameters_of, replay_in_any_release
from model.conform.replay import Replayed
from model.explain.evidence import with_violation
from model.explain.guards import Enabling, explain_call
from model.explain.scenes import illustrated
from model.export.itf import trace_of_itf
from model.language import Machine
from model.language.storage.upgrades import EARLIER, NeedsMigration
from model.parameters.tuples import is_numeric
from model.results.display.runs import run_of
from model.results.doubts import ResultCode
from model.results.errors import FileError, QueryError
from model.results.json_types.common import SpecJson
from model.results.json_types.traces import StepJson
from model.results.trace import in_steps
from model.results.wording import format_values
from model.semantics import Semantics
from specs._support.subjects import subject_of


class ReplayAnswer(SpecJson):
    """Whether a trace is a run of the spec. trace is its valid prefix; first_wrong_step is 0 for the initial state."""

    verdict: Literal["run", "no run"]
    steps: int
    first_wrong_step: int | None
    problem: str | None
    trace: list[StepJson]
    diagnostics: list[DiagnosticJson]


def replay_answer(result: Replay) -> ReplayAnswer:
    """Write the answer of ``replay``."""
    return {
        "spec": result.spec,
        "parameters": result.parameters,
        "verdict": "run" if result.problem is None else "no run",
        "steps": result.steps,
        "first_wrong_step": result.step,
        "problem": result.problem,
        "trace": steps_json(result.trace),
        "diagnostics": diagnostics_json(result.warnings),
    }


@dataclass(frozen=True, slots=True, kw_only=True)
class Replay(Answer, Replayed):
    """``problem`` is None for a valid run. Otherwise ``step`` is the first invalid step, and ``trace`` leads to it."""

    spec: str
    parameters: Mapping[str, Any]
    disabled: Enabling | None
    """The guard of that step's action, if the action is disabled."""
    warnings: tuple[Diagnostic, ...] = ()
    about: str = field(default="", repr=False, compare=False)
    """What the spec models, in words, such as "the design document"."""

    json_format = Json("replay", replay_answer)

    @property
    def exit_status(self) -> int:
        """1 unless the trace is a run of the spec."""
        return 0 if self.problem is None else 1

    def document(self) -> Iterator[Block]:
        """Yield the verdict, the guard of a disabled action, and the valid part of the run."""
        return below_spec_line(self.spec, self.about, self._blocks())

    def _blocks(self) -> Iterator[Block]:
        if self.problem is None:
            yield Headline(f"VALID run of {self.spec}: the spec allows the trace's {in_steps(self.steps)}.")
        else:
            yield Headline(f"INVALID run of {self.spec}: {self.problem}")
        if (trace := self.trace) is not None:
            if self.disabled is not None:
                yield from guard_blocks(self.disabled, f"after step {len(trace)}")
            if self.problem is not None:
                yield Heading("The steps before that, which the spec allows")
            if trace.violated:
                yield f"This run violates {trace.violated}{f': {trace.claim}' if trace.claim else '.'}"
            yield run_of(trace, as_table=not trace.violated)


@takes_parameters
def replay(spec: Spec, trace: StrPath | Mapping[str, Any], /, **parameters: object) -> Replay:
    """Check that a spec allows each step of a stored trace.

    Use this to see whether a counterexample is still possible after you have changed the spec.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a spec's function, or a machine.
        trace: A trace in the Informal Trace Format (ITF), as a file or as parsed JSON.
        **parameters: Values for the parameters of the spec. For a number that you omit, gangproof uses the value that
            the trace stores.

    Returns:
        A result that is true if the spec allows every step of the trace.

        - ``step``: The first step that the spec does not allow
        - ``problem``: Why the spec does not allow that step
        - ``trace``: The steps before that step

    Example:
        >>> start = {"#meta": {"index": 0}, "is_open": True}
        >>> from model.language import Machine
        >>> gate = Machine("gate")
        >>> is_open = gate.scalar("is_open", bool, init=False)
        >>> @gate.action
        ... def open_gate():
        ...     is_open.next = True
        >>> gangproof.replay(gate, {"states": [start]}).problem
        "the trace's first state is not an initial state"
    """
    built = current_machine(spec, **parameters)
    itf = trace if isinstance(trace, Mapping) else _read(Path(trace))
    stored = _stored_changes(built, itf)
    # A bool or an enum is not taken over, because a run of one design is often replayed against another.
    open_names = stored.keys() - spec.values.keys() if isinstance(spec, Instance) else set()
    sizes = {name: value for name, value in stored.items() if name in open_names and is_numeric(value)}
    may_be_old = stored == sizes and lacks_its_machine(built, itf)
    file = "TRACE.itf.json" if isinstance(trace, Mapping) or str(trace) == "-" else trace
    try:
        result = _replay_at_best_sizes(spec, built, sizes, itf)
    except FileError as error:
        if not may_be_old:
            raise
        raise NeedsMigration(file, str(error), command_arguments(spec)) from None
    if result.problem is None:
        return result
    if may_be_old:
        raise NeedsMigration(file, f"it is not a run of today's spec ({result.problem})", command_arguments(spec))
    if switches := {name: value for name, value in stored.items() if name in open_names and name not in sizes}:
        message = f"the trace was written with {format_values(switches)}. Give that too, to use the same design"
        warning = Diagnostic.note(ResultCode.OTHER_PARAMETERS, message)
        return replace(result, warnings=(*result.warnings, warning))
    return result


def _replay_at_best_sizes(spec: Spec, built: Machine, sizes: Mapping[str, Any], itf: Mapping[str, Any]) -> Replay:
    if not sizes or not isinstance(spec, Instance):
        return _replay(built, itf)
    result = _replay_at(spec, sizes, itf)
    if result is None or result.problem is not None:
        with contextlib.suppress(FileError):  # an earlier release may have stored defaults that have changed since
            if (plain := _replay(built, itf)).problem is None:
                return plain
    return _replay(built, itf) if result is None else result


def _stored_changes(built: Machine, itf: object) -> dict[str, Any]:
    """Return the parameters that have another value in the trace."""
    stored = parameters_of(itf, built)
    changes = {}
    for name, own in built.parameters.items():
        if (value := stored.get(name, own)) != own:
            changes[name] = tuple(value) if isinstance(value, list) else value
    return changes


def _replay_at(instance: Instance, sizes: Mapping[str, Any], itf: Mapping[str, Any]) -> Replay | None:
    """Replay the trace with these other ``sizes``. Return None if they do not fit."""
    try:
        result = _replay(instance.given(keywords={**instance.values, **sizes}).machine, itf)
    except UserError:
        return None
    message = f"gangproof used the sizes that the trace stores: {format_values(sizes)}"
    warning = Diagnostic.note(ResultCode.OTHER_PARAMETERS, message)
    return replace(result, warnings=(*result.warnings, warning))


def _replay(built: Machine, itf: Mapping[str, Any]) -> Replay:
    machine, found, warning = replay_in_any_release(built, itf)
    if found.trace is not None:
        explained = with_violation if found.problem is None else illustrated
        found = replace(found, trace=explained(machine, found.trace))
    disabled = _disabled(machine, itf, found)
    result = Replay(**fields_of(found), **header(machine), disabled=disabled, about=subject_of(machine))
    return result if warning is None else replace(result, warnings=(warning,), about=EARLIER)


def _read(file: Path) -> Any:
    try:
        return json.loads(sys.stdin.buffer.read() if file == Path("-") else file.read_bytes())
    except OSError as error:
        raise FileError(f"{file}: {error.strerror}") from None
    except RecursionError:
        raise FileError(f"{file}: not a trace: the JSON is nested too deeply") from None
    except ValueError as error:
        raise FileError(f"{file}: invalid JSON: {error}") from None


def _disabled(built: Machine, itf: Mapping[str, Any], found: Replayed) -> Enabling | None:
    if found.trace is None or found.step != len(found.trace) + 1:
        return None
    states, _ = Semantics(built).run_of(found.trace)
    try:
        enabling = explain_call(built, trace_of_itf(itf).steps[len(found.trace)].call, states[-1])
    except IndexError, QueryError, TypeError, ValueError:  # the trace names no action, or none of this spec
        return None
    return None if enabling.enabled else enabling
