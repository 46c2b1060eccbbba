"""The JSON of ``diff`` and ``show``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Literal, NotRequired, TypedDict, cast

from gangproof.designs.diff.record import DiffRecord
from gangproof.runtime.diagnostic import DiagnosticJson, diagnostics_json
from model.difference.facts import Fact, FactKind
from model.results.json_types.common import OutcomeJson, SpecJson
from model.results.json_types.sets import DrawsJson, RangesJson
from model.results.json_types.traces import EvidenceJson, StepJson

if TYPE_CHECKING:
    from model.difference import Inclusion, PropertyChange
    from model.difference.over_ranges.changes import RangeCounts
    from model.difference.result import Shift
    from model.difference.tally import Tally
    from model.results.verdict import Verdict


class SideJson(SpecJson):
    """One of the two specs, with the verdict of its own check. name tells it from the other, as by its function."""

    name: str
    verdict: OutcomeJson
    distinct_states: int
    complete: bool


class ChangeJson(TypedDict):
    """A property in both specs. A verdict is null where a spec lacks it. trace is the new spec's, if it is violated.

    If the new spec was checked against both statements of a redefined property, old_statement and new_statement are
    its verdicts on them. If both specs violate it, trend compares their failing runs. trace is then a run that is new,
    if there is one, and no_longer_fails is a run of the old spec. With loses_success, it is worse because only the old
    spec can still succeed after the first calls of trace. With old_end, the old spec can fail in the same last state.
    If it has healed in the declared sets, unhealed_at is a drawn set at which the new spec still violates it, or null.
    """

    name: str
    change: Literal["broke", "healed", "became vacuous", "disappeared", "added", "undecided", "unchanged"]
    old: OutcomeJson | None
    new: OutcomeJson | None
    how: str | None
    trend: Literal["worse", "unknown", "better", "same"] | None
    redefined: bool
    old_statement: OutcomeJson | None
    new_statement: OutcomeJson | None
    loop_start: int | None
    trace: list[StepJson]
    evidence: EvidenceJson | None
    no_longer_fails: list[StepJson]
    loses_success: bool
    old_end: bool
    unhealed_at: NotRequired[dict[str, Any] | None]


class EditJson(TypedDict):
    """A declaration that differs. Its lines begin with + or -."""

    kind: str
    name: str
    change: str
    lines: Sequence[str]


class InclusionJson(TypedDict):
    """Whether the other spec allows every run of this one. If not, trace is a shortest run that it does not allow."""

    verdict: OutcomeJson
    why: str | None
    trace: list[StepJson]


class MostCallsJson(TypedDict):
    """The most calls of an action, or the greatest total of a cost, in one run of each spec. null is no limit."""

    old: int | None
    new: int | None


class DifferenceJson(TypedDict):
    """What a change does. With a mapping, refines is the verdict of only_new, and only_old is null."""

    verdict: OutcomeJson
    reason: str
    old: SideJson
    new: SideJson
    properties: list[ChangeJson]
    edits: list[EditJson]
    refines: OutcomeJson | None
    only_new: InclusionJson
    only_old: InclusionJson | None
    warnings: Sequence[str]
    diagnostics: Sequence[DiagnosticJson]
    still_violated: Sequence[str]
    no_effect: bool
    most_calls: dict[str, MostCallsJson]
    costs: NotRequired[dict[str, MostCallsJson]]


class BrokenScopeJson(TypedDict):
    """A scope that was not asked for, the properties that break in it, and the command that shows this."""

    name: str
    properties: Sequence[str]
    command: str


class ScopeDifferenceJson(DifferenceJson):
    """What a change does in one scope."""

    name: str
    doc: str


class PropertyCountsJson(TypedDict):
    """Numbers of sets. A property has healed where only the old spec violates it, and still counts those where both do.

    Of those still violated, worse are proved worse, and perhaps_worse were not proved to be no worse. Of the healed,
    hollow are those in which it is no longer tested. In only_as_restated, the new spec violates just the old statement.
    added and removed count the violations of a property that only one spec has.
    rejected and admitted count those in the sets that only the old or only the new spec accepts.
    """

    healed: int
    broke: int
    still: int
    worse: int
    perhaps_worse: int
    unknown: int
    became_vacuous: int
    hollow: int
    only_as_restated: int
    added: int
    removed: int
    rejected: int
    admitted: int


class CostJson(TypedDict):
    """The set at which an action has its most_calls, and the sets in which that figure moves the same way, if known."""

    at: dict[str, Any]
    sets: int | None


class ChangesJson(RangesJson):
    """What a change does in the ranges. The sets that both specs accept are searched, and faulty is about the new spec.

    only_old and only_new count the sets that one spec accepts. sound counts the searched sets in which the old spec
    has no fault. Of those, only the old spec allows some run in loses_run, and only the new one in gains_run. In
    loses_action, that action can no longer fire. most_calls has the greatest change among the costed sets, and costs
    says where that is.
    """

    changes: dict[str, PropertyCountsJson]
    only_old: int
    only_new: int
    sound: int
    loses_run: int
    gains_run: int
    loses_action: dict[str, int]
    costed: int
    costs: dict[str, CostJson]


class ShiftJson(MostCallsJson):
    """A cost or an action moves this way in so many sets. It moves most at the set that has these figures."""

    name: str
    direction: Literal["falls", "rises"]
    sets: int
    at: dict[str, Any]


class ExampleJson(TypedDict):
    """A property has changed in this way in so many sets, such as the one at these values."""

    name: str
    change: Literal["healed", "broke", "worse"]
    sets: int
    at: dict[str, Any]


class DirectionsJson(TypedDict):
    """Gains and losses in the sets that were compared. Of the draws, those are the ones that had a plain diff."""

    sets: int
    properties: list[ExampleJson]
    figures: list[ShiftJson]


class DiffAnswer(DifferenceJson):
    """What a change does. With a mapping, refines is the verdict of only_new, and only_old is null.

    The verdict is holds if nothing got worse, even if properties are still_violated. With --scopes, scopes has the
    answer of each, and the other keys are merged. With ranges, it has those sets that were compared one by one.
    """

    scopes: list[ScopeDifferenceJson]
    broken_scopes: list[BrokenScopeJson]
    ranges: NotRequired[ChangesJson | None]
    draws: NotRequired[DrawsJson | None]
    assumption: NotRequired[str | None]
    directions: NotRequired[DirectionsJson | None]


def diff_answer(result: DiffRecord) -> DiffAnswer:
    """Write the answer of ``diff``."""
    scopes: list[ScopeDifferenceJson] = [
        {"name": part.place.scope.name, "doc": part.place.scope.doc, **_difference(part)}
        for part in result.scopes
        if part.place.scope
    ]
    broken: list[BrokenScopeJson] = [
        {"name": scope.name, "properties": scope.properties, "command": scope.command} for scope in result.broken_scopes
    ]
    changes: RangeCounts | None = getattr(result, "ranges", None)
    ranges = None if changes is None else _changes(changes, result)
    return {
        **_difference(result),
        "scopes": scopes,
        "broken_scopes": broken,
        "ranges": ranges,
        "draws": None if result.draws is None else result.draws.to_json(),
        "assumption": result.new.assumption or None,
        "directions": None if result.counts is None else _directions(result.counts, result.shifts),
    }


def _directions(tally: Tally, shifts: Sequence[Shift]) -> DirectionsJson:
    properties: list[ExampleJson] = [
        {"name": name, "change": kind.value, "sets": sets, "at": dict(tally.examples[Fact(kind, name)].point)}
        for kind in (FactKind.HEALED, FactKind.BROKE, FactKind.WORSE)
        for name, sets in tally.of(kind).items()
        if Fact(kind, name) in tally.examples
    ]
    figures: list[ShiftJson] = [
        {
            "name": shift.name,
            "direction": "rises" if shift.figures.increase > 0 else "falls",
            "old": shift.figures.old,
            "new": shift.figures.new,
            "sets": shift.sets,
            "at": dict(shift.example.point),
        }
        for shift in shifts
    ]
    return {"sets": tally.sets, "properties": properties, "figures": figures}


def _changes(changes: RangeCounts, result: DiffRecord) -> ChangesJson:
    return {
        **changes.covered.to_json(),
        "changes": cast("dict[str, PropertyCountsJson]", changes.changes),
        "only_old": changes.only_old,
        "only_new": changes.only_new,
        "sound": changes.sound,
        "loses_run": changes.loses_run,
        "gains_run": changes.gains_run,
        "loses_action": changes.loses_action,
        "costed": changes.costed,
        "costs": {
            name: {"at": dict(result.part_with_calls(name).point), "sets": changes.sets_like(name, figures)}
            for name, figures in result.costs
        },
    }


def _difference(result: DiffRecord) -> DifferenceJson:
    unhealed = {} if result.draws is None else result.draws.exceptions.unhealed
    return {
        "verdict": result.outcome.value,
        "reason": result.reason,
        "old": _side(result.names[0], result.old),
        "new": _side(result.names[1], result.new),
        "properties": [_change(change, unhealed.get(change.name)) for change in result.properties],
        "edits": [{"kind": e.kind, "name": e.name, "change": e.change, "lines": e.lines} for e in result.effect.edits],
        "refines": None if result.refines is None else result.refines.value,
        "only_new": _inclusion(result.only_new),
        "only_old": None if result.only_old is None else _inclusion(result.only_old),
        "warnings": list(map(str, result.warnings)),
        "diagnostics": diagnostics_json(result.warnings),
        "still_violated": result.still_violated,
        "no_effect": result.effect.is_none,
        "most_calls": {name: {"old": old, "new": new} for name, (old, new) in result.most_calls.items()},
        "costs": {name: {"old": old, "new": new} for name, (old, new) in result.totals.items()},
    }


def _side(name: str, verdict: Verdict) -> SideJson:
    return {
        "name": name,
        "spec": verdict.spec,
        "parameters": verdict.parameters,
        "verdict": verdict.outcome.value,
        "distinct_states": verdict.coverage.distinct_states,
        "complete": verdict.coverage.complete,
    }


def _change(each: PropertyChange, unhealed_at: Mapping[str, Any] | None) -> ChangeJson:
    trace = each.new.trace if each.new is not None and each.new.outcome.value == "violated" else None
    added = each.failures.added if each.failures else None
    return {
        "name": each.name,
        "change": each.change.value,
        "old": None if each.old is None else each.old.outcome.value,
        "new": None if each.new is None else each.new.outcome.value,
        "how": None if each.new is None else each.new.how,
        "trend": None if each.trend is None else each.trend.value,
        "redefined": each.is_redefined,
        "old_statement": None if each.old_statement is None else each.old_statement.outcome.value,
        "new_statement": None if each.new_statement is None else each.new_statement.outcome.value,
        "loop_start": None if trace is None else trace.loop_start,
        "trace": [] if trace is None else trace.to_json(),
        "evidence": None if trace is None or trace.evidence is None else trace.evidence.to_json(),
        "no_longer_fails": [] if each.healed_run is None or each.gains_success else each.healed_run.to_json(),
        "loses_success": each.loses_success,
        "old_end": added is not None and added.has_shared_end,
        "unhealed_at": None if unhealed_at is None else dict(unhealed_at),
    }


def _inclusion(side: Inclusion) -> InclusionJson:
    trace = [] if side.trace is None else side.trace.to_json()
    return {"verdict": side.outcome.value, "why": side.why or None, "trace": trace}
