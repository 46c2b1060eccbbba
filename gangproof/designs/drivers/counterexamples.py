"""Reads what ``replay`` names: a saved run of a driver, or a counterexample of `check` or `diff`."""

import json
import os
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path
from typing import Any

from gangproof.designs.specs import Instance, Spec, check_properties, machine
from gangproof.runtime.arguments import StrPath, value_text
from gangproof.runtime.errors import FileError, UsageError, UserError
from model.conform.earlier_releases import property_in_title
from model.difference.property_change import PropertyChange
from model.difference.result import Difference
from model.driving.failures import SavedRun
from model.driving.playing import Counterexample
from model.export.itf import trace_of_itf
from model.language import Machine, PropertyKind
from model.language.storage.upgrades import present_parameters
from model.results.leading import traced_violations
from model.results.trace import Trace
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import format_values

type Replayable = StrPath | Verdict | Difference | PropertyVerdict | PropertyChange | Trace

_HOW_TO_WRITE = "Write one with `check --trace FILE --trace-format itf`, `check --json` or `diff --json`"


def to_replay(source: Replayable, built: Machine) -> SavedRun | Counterexample:
    """Return its most telling run, if possible one that can be played on ``built``. Raises FileError or UsageError."""
    found = _in_file(Path(source)) if isinstance(source, str | os.PathLike) else list(_in_result(source))
    if isinstance(found, SavedRun):
        return found
    if not found:
        raise UsageError("`replay` has no counterexample; give a file, or a result in which a property is violated")
    return min(found, key=lambda counterexample: counterexample.violated in _unplayable(built))


def _unplayable(machine: Machine) -> set[str]:
    """Return the properties that only the absence of a run violates."""
    return {claim.name for claim in machine.properties if claim.kind in (PropertyKind.POSSIBLE, PropertyKind.SOMETIMES)}


def check_playable(machine: Machine, counterexample: Counterexample) -> None:
    """Raise UsageError unless a run of the code can show that it violates the property."""
    name = counterexample.violated
    check_properties(machine, [name])
    if name in _unplayable(machine):
        raise UsageError(f"{name} says what is possible, which no single run violates. Check another property")
    elements = {element for declared in machine.sorts.values() for element in declared.names}
    stems = {element.rstrip("0123456789") for element in elements}
    for step in counterexample.steps:
        for word in step[1:]:
            if word not in elements and word[-1:].isdigit() and word.rstrip("0123456789") in stems - {""}:
                raise UsageError(f"the counterexample has {word}, but the spec has not. Give the same parameters")


def at_stored_set(spec: Spec, stored: SavedRun | Counterexample) -> Spec:
    """Return ``spec`` with the stored parameters that the user has not given. Raises FileError if they do not fit."""
    # An edition brings other parameters and defaults, so one round may not be enough.
    for _ in range(2):
        if isinstance(spec, Instance) and (other := _differing(spec.machine, stored, but=spec.values)):
            spec = spec.given(keywords={**spec.values, **other})
            try:
                machine(spec)
            except UserError as error:
                raise FileError(f"the run to replay has {format_values(other)}, but {error}") from None
    built = machine(spec)
    # A counterexample may be played with another switch, such as that of a repair.
    if isinstance(stored, SavedRun) and (other := _differing(built, stored, but=())):
        raise FileError(f"the saved run of {stored.spec} has {format_values(other)}. Give the same parameters, or none")
    return spec


def _differing(built: Machine, stored: SavedRun | Counterexample, but: Collection[str]) -> dict[str, Any]:
    own = {name: value_text(value) for name, value in built.parameters.items() if name not in but}
    theirs = present_parameters(stored.parameters, built.parameters)
    differing = {name: value for name, value in theirs.items() if name in own and value_text(value) != own[name]}
    return {name: tuple(value) if isinstance(value, list) else value for name, value in differing.items()}


def _in_result(result: object) -> Iterator[Counterexample]:
    match result:
        case Verdict():
            for violation in (result.leading_violation, *traced_violations(result.properties)):
                if violation is not None and violation.trace:
                    part = result.scope_of(violation)
                    yield _of_trace(violation.name, violation.trace, (part.verdict if part else result).parameters)
        case Difference():
            for change in result.counterexamples:
                if change.new is not None and (trace := change.new.trace):
                    parts = (part for part in result.scopes if _has_trace(part, trace))
                    yield _of_trace(change.name, trace, next(parts, result).new.parameters)
        case PropertyChange():
            yield from _in_result(result.new)
        case PropertyVerdict(outcome=Outcome.VIOLATED, trace=Trace() as trace):
            yield _of_trace(result.name, trace, {})
        case Trace() if result.violated:
            yield _of_trace(result.violated, result, {})


def _has_trace(part: Difference, trace: Trace) -> bool:
    return any(change.new is not None and change.new.trace is trace for change in part.properties)


def _of_trace(violated: str, trace: Trace, parameters: Mapping[str, Any]) -> Counterexample:
    steps = tuple((step.action, *(str(value) for _, value in step.arguments)) for step in trace.steps)
    return Counterexample(violated, steps, trace.loop_start, parameters)


def _in_file(file: Path) -> SavedRun | list[Counterexample]:
    try:
        content = json.loads(file.read_bytes())
    except OSError as error:
        raise FileError(f"{file}: cannot be read: {error.strerror}") from None
    except (ValueError, RecursionError) as error:
        raise FileError(f"{file}: not a saved run or a trace in JSON ({error}). {_HOW_TO_WRITE}") from None
    if not isinstance(content, dict) or content.keys().isdisjoint({"states", "trace", "properties"}):
        return SavedRun.of(content, file)
    try:
        found = list(_in_json(content))
    except AttributeError, LookupError, TypeError, ValueError:
        raise FileError(f"{file}: not a trace that gangproof has written. {_HOW_TO_WRITE}") from None
    if not found:
        raise FileError(f"{file}: it has no run that violates a property")
    return found


def _in_json(content: dict[str, Any]) -> Iterator[Counterexample]:
    if "states" in content:  # ITF
        meta = content["#meta"]
        if name := meta.get("property") or property_in_title(meta["description"]):
            yield _of_trace(str(name), trace_of_itf(content), dict(meta["parameters"]))
    elif "new" in content:
        yield from _in_json_of_diff(content)
    elif "properties" in content:  # check --json
        violated = [result["name"] for result in content["properties"] if result["verdict"] == "violated"]
        parts = (part for part in content.get("scopes", ()) if part["name"] == content["trace_scope"])
        if (name := content["trace_property"]) in violated:
            yield _of_rows(name, content, next(parts, content)["parameters"])
    elif name := content.get("property") or property_in_title(content["about"]):  # --trace-format json
        yield _of_rows(name, content, content.get("parameters", {}))


def _in_json_of_diff(content: dict[str, Any]) -> Iterator[Counterexample]:
    """Yield what the change breaks, then what it makes worse, and then what was violated anyway."""

    def rank(change: Mapping[str, Any]) -> tuple[bool, bool, int]:
        return change["old"] == "violated", change.get("trend") != "worse", len(change["trace"])

    for change in sorted((change for change in content["properties"] if change["trace"]), key=rank):
        scopes = content.get("scopes", ())
        parts = (part for part in scopes if any(own["trace"] == change["trace"] for own in part["properties"]))
        yield _of_rows(change["name"], change, next(parts, content)["new"]["parameters"])


def _of_rows(violated: str, traced: Mapping[str, Any], parameters: Mapping[str, Any]) -> Counterexample:
    steps = tuple((str(row["action"]), *map(str, row["arguments"].values())) for row in traced["trace"][1:])
    loop_start = None if traced["loop_start"] is None else int(traced["loop_start"])
    return Counterexample(str(violated), steps, loop_start, dict(parameters))
