"""The fewest nodes for the pods that a policy starts.

A final objective ``nodes`` is free to shrink an elastic gang to its minimum, or to exchange a large gang for a small
one of the same weight. That saves nodes by running less, which is no fault of the policy.
"""

# float: seconds only
from collections import Counter
from contextlib import suppress
from dataclasses import replace

from reference.cluster import Placement
from reference.validate import validate
from solver_placement.answer import Objective, Solution, Status, left_out
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.comparison.baseline import Baseline, decisive
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.turns import order_of_submission
from solver_placement.solve import solve


def keeps_pods(placement: Placement, other: Placement) -> bool:
    """Return whether ``other`` has at least as many pods of each task group as ``placement``."""
    return _pods(placement) <= _pods(other)


def with_same_pods(baseline: Baseline, best: Solution, seconds: float) -> Solution:
    """Return the optimum that keeps the policy's pods, if only the number of nodes can tell the two apart."""
    own = baseline.placement
    breaks_ties_by_nodes = decisive(baseline.objectives) != baseline.objectives
    if not breaks_ties_by_nodes or baseline.standing(best).falls_short or keeps_pods(own, best.placement):
        return best
    *earlier, nodes = best.phases
    placement, bound = _packed(baseline, seconds)
    *gaps, packed = Baseline(baseline.snapshot, placement, baseline.objectives).objective_gaps(best)
    if any(gap.value != gap.best for gap in gaps):  # for example, packing has cost a preferred topology
        placement, packed = replace(own, partial=()), baseline.objective_gaps(best)[-1]
    nodes = replace(nodes, value=packed.value, bound=max(nodes.bound, bound))
    phases = (*earlier, nodes)
    why = left_out(best.weight_proven)
    pending = {gang: best.placement.pending.get(gang, why) for gang in own.pending}
    return replace(
        best,
        placement=replace(placement, pending=pending),
        objective=Objective(best.objective.weight, nodes.value),
        nodes_bound=nodes.bound,
        phases=phases,
        status=Status.OPTIMAL if all(phase.proven for phase in phases) else Status.FEASIBLE,
    )


def _packed(baseline: Baseline, seconds: float) -> tuple[Placement, int]:
    """Return the policy's pods on the fewest nodes that were found, and a lower bound on those."""
    repacking = Repacking(baseline, order_of_submission(baseline.cluster))
    cluster, start = repacking.question(repacking.end, {}, kept_weight=1)
    if start is not None:
        with suppress(ProblemTooLarge):
            best = solve(cluster, time_limit=seconds, starts=[start]).accepted()
            placement = repacking.as_whole(best.placement, repacking.end)
            if not validate(baseline.snapshot, placement):
                return placement, best.nodes_bound
    return replace(baseline.placement, partial=()), 0


def _pods(placement: Placement) -> Counter[tuple[str, str]]:
    pods = Counter[tuple[str, str]]()
    for cell in placement.assignments:
        pods[cell.application, cell.task_group] += cell.count
    return pods
