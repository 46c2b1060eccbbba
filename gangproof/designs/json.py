"""The JSON of the commands that work on a spec."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Literal, NotRequired, TypedDict

from gangproof.designs.reproduction.result import ManifestsJson
from gangproof.output.json_views import View, each
from model.results.json_types import (
    CertificateJson,
    DrawsJson,
    EnablingJson,
    ProofJson,
    PropertyJson,
    RangesJson,
    RefinementJson,
    SpecJson,
    StepJson,
    TrialJson,
    VerdictJson,
    WalksJson,
)
from model.results.verdict import Outcome, properties_json
from specs._support.parameters import Parameter, shown

if TYPE_CHECKING:
    from gangproof.designs.check.api import Checked
    from gangproof.designs.explain import Explained
    from gangproof.designs.mutants.api import MutantReport
    from gangproof.designs.prove.api import Proved
    from gangproof.designs.replay import Replay
    from gangproof.designs.slice import Refinement
    from model.explain.reach import Reached
    from model.prove.certificate import check as certificate
    from model.results.simulation import Simulation
    from model.results.trace import Trace


def steps_json(trace: Trace | None) -> list[StepJson]:
    """Write the steps of a trace, if there is one."""
    return [] if trace is None else trace.to_json()


class ScopeJson(VerdictJson):
    """The answer in one scope. description says what the scope tests."""

    name: str
    description: str


class CheckAnswer(VerdictJson):
    """transitions counts the enabled steps of all states, and depth is the distance to the farthest state.

    trace is the shortest counterexample; a lasso repeats the steps after loop_start. checkpoint is the file that this
    run wrote for --resume. manifests is the result of --manifests. left_out has the properties that --only excludes.
    With --scopes, the answer is merged from scopes, the counts are sums, and trace_scope names the scope of trace.
    With --draws, the smallest set with a fault is the scope "drawn", and command is the plain check of trace_scope.
    about says in words what the spec models. caution says so if little was checked.
    assumption is the text of --assume.
    """

    checkpoint: str | None
    about: NotRequired[str]
    caution: NotRequired[str | None]
    assumption: NotRequired[str | None]
    manifests: NotRequired[ManifestsJson | None]
    left_out: NotRequired[list[PropertyJson]]
    scopes: NotRequired[list[ScopeJson]]
    trace_scope: NotRequired[str | None]
    draws: NotRequired[DrawsJson | None]
    ranges: NotRequired[RangesJson | None]
    command: NotRequired[str | None]


def check_answer(result: Checked, shown: str | None = None) -> CheckAnswer:
    """Write the answer of ``check``."""
    traced = result.scope_of(result[shown] if shown else result.first_violation)
    return {
        **result.to_json(shown),
        "about": result.about,
        "caution": result.caution or None,
        "assumption": result.assumption or None,
        "checkpoint": None if result.checkpoint is None else str(result.checkpoint),
        "manifests": None if result.manifests is None else result.manifests.to_json(),
        "left_out": properties_json(result.left_out),
        "scopes": [
            {"name": part.scope.name, "description": part.scope.doc, **part.verdict.to_json()} for part in result.scopes
        ],
        "trace_scope": None if traced is None else traced.scope.name,
        "draws": None if result.draws is None else result.draws.to_json(),
        "ranges": None if result.ranges is None else result.ranges.to_json(),
        "command": None if traced is None else traced.command,
    }


def walks_answer(result: Simulation, shown: str | None = None) -> WalksJson:
    """Write the answer of ``simulate SPEC``."""
    return result.to_json(shown)


class TraceAnswer(TypedDict):
    """One trace. A lasso repeats the steps after loop_start."""

    spec: str
    about: str
    loop_start: int | None
    trace: list[StepJson]


def trace_answer(spec: str, about: str, trace: Trace) -> TraceAnswer:
    """Write a trace for ``--trace-format json``."""
    return {"spec": spec, "about": about, "loop_start": trace.loop_start, "trace": trace.to_json()}


class SliceUseJson(TypedDict):
    """The spec whose slice was proved. Refinement was checked at parameters only; counts are null after a timeout."""

    of: str
    parameters: Mapping[str, Any]
    is_slice: bool | None
    states: int | None
    steps: int | None
    stutters: int | None
    removed: Mapping[str, str]


class ProveAnswer(ProofJson):
    """The properties that hold in runs of any length.

    left_out are those that only check decides. assumes are built-in properties that were not proved. All runs of up to
    length steps were searched; -1 means none. assumption is the text of --assume.
    """

    slice: SliceUseJson | None
    assumption: NotRequired[str | None]


def prove_answer(result: Proved) -> ProveAnswer:
    """Write the answer of ``prove``."""
    family, report = result.family, result.refinement
    if family is None or family.slice_ is None or family.full is None:
        return {**result.to_json(), "slice": None, "assumption": result.assumption or None}
    used: SliceUseJson = {
        "of": family.full.name,
        "parameters": family.full.parameters,
        "is_slice": None if report is None else report.is_slice,
        "states": None if report is None else report.states,
        "steps": None if report is None else report.steps,
        "stutters": None if report is None else report.stutters,
        "removed": family.slice_.removed,
    }
    return {**result.to_json(), "slice": used, "assumption": None}


def certificate_answer(result: certificate.Checked) -> CertificateJson:
    """Write the answer of ``verify-certificate``."""
    return result.to_json()


class SliceAnswer(SpecJson, RefinementJson):
    """Whether each step of the spec is a step of its slice, or a stutter.

    seen_as maps the spec's actions to the slice's, and follows its properties to those that imply them. removed says
    why each variable or action is left out.
    """

    slice: str
    slice_parameters: Mapping[str, Any]
    verdict: Literal["slice", "no slice"]
    follows: Mapping[str, Sequence[str]]
    removed: Mapping[str, str]


def slice_answer(result: Refinement) -> SliceAnswer:
    """Write the answer of ``slice``."""
    return {
        "spec": result.full.name,
        "parameters": result.full.parameters,
        "slice": result.small.name,
        "slice_parameters": result.small.parameters,
        "verdict": "slice" if result.is_slice else "no slice",
        **result.to_json(),
        "follows": result.definition.follows,
        "removed": result.definition.removed,
    }


class ReachedJson(TypedDict):
    """The search for a state that satisfies condition."""

    condition: str
    verdict: Literal["reached", "unreachable", "unknown"]
    how: str
    states: int
    trace_note: str | None
    trace: list[StepJson]


class ActionJson(EnablingJson):
    """Whether an action is enabled in the state that place describes."""

    place: str


class ExplainAnswer(SpecJson):
    """state answers --state and action answers --action. action is also null if no such state was found."""

    state: ReachedJson | None
    action: ActionJson | None


def explain_answer(result: Explained) -> ExplainAnswer:
    """Write the answer of ``explain``."""
    return {
        "spec": result.spec,
        "parameters": result.parameters,
        "state": None if result.reached is None else _reached(result.condition or "", result.reached),
        "action": None if result.enabling is None else {"place": result.place, **result.enabling.to_json()},
    }


def _reached(condition: str, reached: Reached) -> ReachedJson:
    outcome = reached.outcome
    return {
        "condition": condition,
        "verdict": "reached"
        if outcome is Outcome.HOLDS
        else "unknown"
        if outcome is Outcome.UNKNOWN
        else "unreachable",
        "how": reached.how,
        "states": reached.states,
        "trace_note": reached.note,
        "trace": steps_json(reached.trace),
    }


class ReplayAnswer(SpecJson):
    """Whether a trace is a run of the spec. trace is its valid prefix; first_wrong_step is 0 for the initial state."""

    verdict: Literal["run", "no run"]
    steps: int
    first_wrong_step: int | None
    problem: str | None
    trace: list[StepJson]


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
    }


class MutantsAnswer(TypedDict):
    """Each mutant, and the property that catches it."""

    mutants: list[TrialJson]


def mutants_answer(result: MutantReport) -> MutantsAnswer:
    """Write the answer of ``mutants``."""
    return {"mutants": [trial.to_json(trace=result.selected is not None) for trial in result.trials]}


class _ByEdition(TypedDict, total=False):
    by_edition: dict[str, Any]


class ParameterJson(_ByEdition):
    """A parameter. by_edition has its defaults if editions differ."""

    name: str
    kind: str
    default: Any


def _parameter(parameter: Parameter) -> ParameterJson:
    entry: ParameterJson = {"name": parameter.name, "kind": parameter.kind, "default": shown(parameter.default)}
    if parameter.by_edition:
        entry["by_edition"] = {edition: shown(value) for edition, value in parameter.by_edition.items()}
    return entry


_SPEC = View(
    "Spec", "A bundled spec.", "name doc actions properties mutants", parameters=each("parameters", _parameter)
)
CATALOGUE = View("ListAnswer", "The bundled specs.", specs=each("specs", _SPEC))
