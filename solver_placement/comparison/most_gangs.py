"""Among the placements with the most of a resource, the one that starts the most gangs.

The objective ``amount`` alone leaves out a job without GPUs, because that saves a node. An optimum that starts fewer
jobs than a policy, for the same GPUs, is no optimum to its reader. The number of gangs only breaks ties, so it is no
phase of the result, and the gap stays in the resource.
"""

# float: seconds only
import time
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from reference.cluster import Cluster
from solver_placement.answer import Objective, Solution, Status, is_left_out, left_out
from solver_placement.classes.sizes import LARGEST_WEIGHT
from solver_placement.comparison.baseline import Baseline, decisive
from solver_placement.comparison.scarce_resource import started_by
from solver_placement.objectives.amount import counted_resource, weighed_by


def breaks_ties_by_gangs(objectives: Sequence[str]) -> bool:
    """Return whether the amount is the only objective that measures a policy."""
    amount, *others = decisive(objectives)
    return counted_resource(amount) is not None and not others


def with_most_gangs(
    baseline: Baseline,
    starts: Sequence[Baseline],
    *,
    time_limit: float,
    tie_break_limit: float | None,
    **options: Any,
) -> Solution:
    """Like ``Baseline.solve``. The amount is solved alone first, because its proof matters most."""
    deadline = time.monotonic() + time_limit
    amount, *tie_breaks = baseline.objectives
    best = Baseline(baseline.snapshot, baseline.placement, (amount,)).solve(starts, time_limit=time_limit, **options)
    if best.refusals or not (tie_breaks or any(map(is_left_out, best.placement.pending.values()))):
        return best
    resource = counted_resource(amount) or ""
    cluster, objectives = _gangs_after_amount(baseline.snapshot, amount, resource)
    known = [Baseline(cluster, best.placement, objectives), *starts]
    left = max(deadline - time.monotonic(), 0)
    if tie_break_limit is not None:
        left = min(left, tie_break_limit)
    found = Baseline(cluster, baseline.placement, (*objectives, *tie_breaks)).solve(known, time_limit=left, **options)
    return _as_answer_to(best, found, resource, counts_nodes=bool(tie_breaks))


def _gangs_after_amount(cluster: Cluster, amount: str, resource: str) -> tuple[Cluster, tuple[str, ...]]:
    """One weight for both objectives is much faster than two phases. A unit of the amount outweighs all gangs."""
    if weighed := weighed_by(cluster, resource):
        scale = len(cluster.applications) + 1
        pairs = zip(cluster.applications, weighed.cluster.applications, strict=True)
        gangs = tuple(replace(gang, weight=own.weight * scale + (gang.weight > 0)) for gang, own in pairs)
        if sum(gang.weight for gang in gangs) <= LARGEST_WEIGHT:
            return replace(cluster, applications=gangs), ("admission",)
    return cluster, (amount, "admission")


def _as_answer_to(best: Solution, found: Solution, resource: str, *, counts_nodes: bool) -> Solution:
    """Return the placement of ``found`` with the phases and the weights of ``best``."""
    cluster, placement = best.cluster, found.placement
    amount = replace(best.phases[0], value=started_by(cluster, placement, resource))
    phases = (amount, found.phases[-1]) if counts_nodes else (amount,)
    admitted = set(placement.admitted)
    weight = sum(max(gang.weight, 0) for gang in cluster.applications if gang.name in admitted)
    pending = {gang: best.placement.pending.get(gang, left_out(proven=False)) for gang in placement.pending}
    return replace(
        best,
        placement=replace(placement, pending=pending),
        objective=Objective(weight, found.objective.nodes),
        nodes_bound=found.nodes_bound,
        phases=phases,
        seconds=best.seconds + found.seconds,
        refusals=found.refusals,
        status=Status.OPTIMAL if all(phase.proven for phase in phases) else Status.FEASIBLE,
    )
