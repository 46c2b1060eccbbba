"""Keeps the search for a smaller case to the cause that the input has."""

from collections.abc import Callable, Iterable

from reference.cluster import Cluster, Placement, Reason, ReasonCode
from solver_placement.answer import Solution
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.held_back import NO_ROOM, cause_of
from solver_placement.comparison.losses import Losses
from solver_placement.comparison.regrets import Regrets, each_regret
from solver_placement.comparison.shrink import with_gangs
from solver_placement.comparison.turns import DecisionOrder
from solver_placement.comparison.witness import Search


def keep_packing_cause(search: Search, cluster: Cluster, placement: Placement, losses: Losses) -> Cluster:
    """Accept only cases in which all gangs fit, and the policy finds no room. Return the part to start from."""
    causes = _causes(placement, losses.passed_over)
    if not any(code in NO_ROOM for code, _ in causes):  # later gangs may have used up its quota too
        causes |= {(ReasonCode.NO_NODE_FITS, False), (ReasonCode.NO_TOPOLOGY_DOMAIN, False)}
    causes.discard((ReasonCode.FAIR_SHARE, False))  # shares shrink with the cluster
    causes.add((ReasonCode.OTHER, False))
    search.all_must_fit = True
    search.has_same_cause = lambda _, own, best: _causes(own.placement, best.placement.admitted) <= causes
    if losses.repacked is None:
        return cluster
    fitting = set(losses.repacked.admitted)
    return with_gangs(cluster, tuple(gang for gang in cluster.applications if gang.name in fitting))


def keep_cause(
    search: Search,
    cluster: Cluster,
    placement: Placement,
    best: Solution,
    regrets: Regrets,
    order: Callable[[Cluster], DecisionOrder],
) -> None:
    """Keep the causes of the lost gangs and the kind of the largest regret. Add no overload to an input without any."""
    search.all_must_fit = bool(regrets.order) and len(best.placement.admitted) == len(cluster.applications)
    largest = max(regrets.found, key=lambda regret: regret.cost, default=None)
    is_refusal = largest is not None and largest.gang in placement.pending
    causes = _causes(placement, [largest.gang] if largest and is_refusal else best.placement.admitted)

    def has_same_cause(part: Cluster, baseline: Baseline, solution: Solution) -> bool:
        if not _causes(baseline.placement, solution.placement.admitted) <= causes:
            return False
        if largest is None:
            return True
        found = each_regret(baseline, solution, order(part), search.deadline)
        return any(regret.kind is largest.kind for regret in found)

    search.has_same_cause = has_same_cause


def _causes(placement: Placement, gangs: Iterable[str]) -> set[tuple[ReasonCode, bool]]:
    """Return why those of ``gangs`` are pending that are, and whether they are refused before any node is tried."""
    reasons = (Reason.of(placement.pending[gang]) for gang in gangs if gang in placement.pending)
    return {(cause_of(reason), "refused_by" in reason.details) for reason in reasons}
