"""The JSON of ``place``, ``compare`` and ``explain-pending``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fractions import Fraction
from typing import TYPE_CHECKING, Any, TypedDict

import solver_placement
from gangproof.render.answers.placement import (
    PendingJson,
    PlacementJson,
    SnapshotJson,
    pending_json,
    placement_json,
    snapshot_json,
)
from gangproof.render.gap import GapJson, gap_json
from reference.cluster import Assignment, Caveat
from reference.manifests.native.write import to_native
from reference.placement_metrics import PlacementMetrics
from reference.validate import Violation
from solver_placement import explain

if TYPE_CHECKING:
    from gangproof.api.compare import ComparisonReport
    from gangproof.api.pending import PendingReport
    from gangproof.api.place import Placed
    from solver_placement.comparison.witness import Witness


class SolutionJson(PlacementJson):
    """The solver's placement and its bounds."""

    objective: int
    bound: int
    gap: Fraction
    nodes_used: int
    nodes_bound: int
    status: solver_placement.Status
    method: str
    seconds: float


def _solution(solution: solver_placement.Solution) -> SolutionJson:
    return {
        "objective": solution.objective.weight,
        "bound": solution.bound,
        "gap": solution.gap,
        "nodes_used": solution.objective.nodes,
        "nodes_bound": solution.nodes_bound,
        "status": solution.status,
        "method": solution.method,
        "seconds": round(solution.seconds, 3),
        **placement_json(solution.placement),
    }


class PhaseJson(TypedDict):
    """One objective. sense is maximise or minimise."""

    name: str
    sense: str
    value: int
    bound: int
    proven: bool


MoveJson = TypedDict("MoveJson", {"pod": str, "from": str, "to": str})


class PlaceAnswer(SolutionJson, SnapshotJson):
    """objective and bound are weights of admitted gangs, and gap is (bound - objective) / bound.

    phases are the objectives in order, launched the new nodes by type, and moves the running pods to move first.
    """

    phases: list[PhaseJson]
    launched: Mapping[str, int]
    moves: list[MoveJson]
    refusals: Sequence[Violation]
    warnings: Sequence[str]


def place_answer(result: Placed) -> PlaceAnswer:
    """Write the answer of ``place``."""
    return {
        **_solution(result),
        "phases": [
            {"name": p.name, "sense": p.sense, "value": p.value, "bound": p.bound, "proven": p.proven}
            for p in result.phases
        ],
        "launched": result.launched,
        "moves": [{"pod": each.pod, "from": each.source, "to": each.target} for each in result.placement.moves],
        "refusals": result.refusals,
        "warnings": result.warnings,
        **snapshot_json(result.snapshot, result.placement, result.cluster.caveats),
    }


class PolicyJson(PlacementJson, GapJson):
    """The placement of one policy.

    gap refers to gap_phase, the first objective in which the policy is below the bound. idle is the free CPU and GPU
    in thousandths, and idle_gap its excess over the best placement. compaction lists the nodes that suffice in each
    random order.
    """

    name: str
    objective: int
    nodes_used: int
    gap: Fraction
    seconds: float
    refusals: Sequence[str]
    metrics: PlacementMetrics | None
    compaction: Sequence[int]


class OptimumJson(SolutionJson):
    """The best placement. objective and bound are weights of admitted gangs."""

    refusals: Sequence[str]
    metrics: PlacementMetrics


class WitnessJson(TypedDict):
    """A small input on which a policy falls short. cluster is in the native format, so it can be an INPUT."""

    policy: str
    sentence: str
    minimal: bool
    weight: int
    optimal_weight: int
    cluster: Mapping[str, Any]


class CompareAnswer(SnapshotJson):
    """Policies beside the optimum."""

    policies: list[PolicyJson]
    optimal: OptimumJson
    witness: WitnessJson | None
    witness_note: str
    warnings: Sequence[str]
    objectives: Sequence[str]


def compare_answer(result: ComparisonReport) -> CompareAnswer:
    """Write the answer of ``compare``."""
    found = result.comparison
    return {
        "policies": [
            {
                "name": each.name,
                "objective": each.objective.weight,
                "nodes_used": each.objective.nodes,
                "gap": each.gap,
                **gap_json(each),
                "seconds": round(each.seconds, 3),
                "refusals": each.refusals,
                "metrics": each.metrics,
                "compaction": result.compaction.get(each.name, ()),
                **placement_json(each.placement),
            }
            for each in found.policies
        ],
        "optimal": {
            **_solution(found.solution),
            "refusals": found.solution_refusals,
            "metrics": found.solution_metrics,
        },
        "witness": None if found.witness is None else _witness(found.witness),
        "witness_note": found.witness_note,
        "warnings": result.warnings,
        **snapshot_json(result.snapshot, found.policies[0].placement, result.caveats),
        "objectives": result.objectives,
    }


def _witness(witness: Witness) -> WitnessJson:
    return {
        "policy": witness.policy,
        "sentence": witness.sentence,
        "minimal": witness.minimal,
        "weight": witness.weight,
        "optimal_weight": witness.solution.objective.weight,
        "cluster": to_native(witness.cluster),
    }


class DiagnosisJson(PendingJson):
    """The scheduler's reason for a pending gang, and whether waiting helps. message is the real scheduler's."""

    outlook: explain.Outlook
    advice: str
    message: str
    bound: int
    minimum: int


class ConstraintJson(TypedDict):
    """A constraint that blocks a gang."""

    kind: str
    where: str
    what: str
    text: str


class CorrectionJson(TypedDict):
    """A minimal set of changes, and the placement that it allows."""

    constraints: list[ConstraintJson]
    steps: Sequence[str]
    placements: Sequence[Assignment]


class _GangJson(TypedDict, total=False):
    gang: str
    status: explain.Status
    blocking: list[ConstraintJson]
    other_blocking: list[list[ConstraintJson]]
    corrections: list[CorrectionJson]
    placements: Sequence[Assignment]
    minimal: bool
    complete: bool
    in_time: bool
    questions: int
    seconds: float


class PendingAnswer(_GangJson):
    """Why gangs are pending under the policy in after. The optional keys are present if a GANG is given.

    blocking is a minimal set of constraints that block it, and other_blocking are further such sets.
    """

    after: str | None
    pending: list[DiagnosisJson]
    admitted: Sequence[str]
    to_launch: dict[str, int]
    caveats: Sequence[Caveat]
    warnings: Sequence[str]


def pending_answer(result: PendingReport) -> PendingAnswer:
    """Write the answer of ``explain-pending``."""
    return {
        **_gang(result.explanation),
        "after": result.policy,
        "pending": [
            {
                **pending_json(each.gang, each.reason),
                "outlook": each.outlook,
                "advice": each.advice,
                "message": each.message,
                "bound": each.bound,
                "minimum": each.minimum,
            }
            for each in result.pending
        ],
        "admitted": result.starting,
        "to_launch": dict(result.to_launch),
        "caveats": result.caveats,
        "warnings": result.warnings,
    }


def _gang(found: explain.Explanation | None) -> _GangJson:
    if found is None:
        return {}
    return {
        "gang": found.gang,
        "status": found.status,
        "blocking": _constraints(found.blocking),
        "other_blocking": list(map(_constraints, found.other_blocking)),
        "corrections": [
            {"constraints": _constraints(c.constraints), "steps": c.steps, "placements": c.placement.assignments}
            for c in found.corrections
        ],
        "placements": () if found.placement is None else found.placement.assignments,
        "minimal": found.minimal,
        "complete": found.complete,
        "in_time": found.in_time,
        "questions": found.questions,
        "seconds": round(found.seconds, 3),
    }


def _constraints(constraints: Sequence[explain.Constraint]) -> list[ConstraintJson]:
    return [{"kind": c.kind.value, "where": c.where, "what": c.what, "text": c.text} for c in constraints]
