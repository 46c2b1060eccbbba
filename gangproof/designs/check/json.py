"""The JSON of ``check``."""

from typing import NotRequired

from gangproof.designs.check.record import CheckRecord
from gangproof.designs.reproduction.result import ManifestsJson
from model.results.costs import TotalJson
from model.results.json_types.checks import VerdictJson
from model.results.json_types.common import PropertyJson
from model.results.json_types.sets import DrawsJson, RangesJson
from model.results.property_verdict import properties_json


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
    assumption is the text of --assume. costs has those that were counted, which needs a complete search.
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
    costs: NotRequired[dict[str, TotalJson]]


def check_answer(result: CheckRecord, shown: str | None = None) -> CheckAnswer:
    """Write the answer of ``check``."""
    shown = None if shown in result.costs else shown  # a cost has its run under its own key
    traced = result.scope_of(result[shown] if shown else result.first_violation)
    return {
        **result.to_json(shown),
        "about": result.background.about,
        "caution": result.caution or None,
        "assumption": result.assumption or None,
        "checkpoint": None if result.checkpoint is None else str(result.checkpoint),
        "manifests": None if result.manifests is None else result.manifests.to_json(),
        "left_out": properties_json(result.selection.left_out),
        "scopes": [
            {"name": part.scope.name, "description": part.scope.doc, **part.verdict.to_json()} for part in result.scopes
        ],
        "trace_scope": None if traced is None else traced.scope.name,
        "draws": None if result.draws is None else result.draws.to_json(),
        "ranges": None if result.ranges is None else result.ranges.to_json(),
        "command": None if traced is None else traced.command,
        "costs": {name: total.to_json() for name, total in result.costs.items()},
    }
