"""Extends the moves of the solver to pods outside the queues, and keeps them within the disruption budgets.

A budget is no capacity of a node, so the models cannot state it. It is enforced by branching instead: if a plan moves
more pods of a budget than it allows, then one of any ``allowed + 1`` of those must stay.
"""

# float: seconds only
import heapq
import itertools
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Cluster, DisruptionBudget, RunningPod, total
from reference.cluster.budgets import guarding_budgets
from reference.cluster.harm import harm_by_pod
from reference.manifests.core.constraints import on_node
from reference.validate import validate
from solver_placement.answer import Phase, Solution, Status
from solver_placement.classes.movers import HARM, NO_QUEUE, why_fixed, why_pinned

MAX_BRANCHES: Final = 16
Search = Callable[[Cluster, Sequence[str], float], Solution]
"""Solves a cluster for some objectives, within so many seconds."""


@dataclass(frozen=True, slots=True)
class _Allowance:
    """How many of its ``pods`` a disruption budget allows to move."""

    pods: frozenset[str]
    allowed: int


def may_move(pod: RunningPod) -> bool:
    """Return whether a pod outside the queues could be evicted and return on another node."""
    return not (pod.is_pinned or pod.is_terminating)


def was_placed(pod: RunningPod) -> bool:
    """Return whether a pod that stays could have been given another node, even if it cannot move now."""
    belongs_to_node = pod.is_pinned and pod.constraints.affinity_terms == on_node(pod.node)
    return not (belongs_to_node or pod.is_terminating)


def fixed_pods(cluster: Cluster) -> dict[RunningPod, str]:
    """Return the placed pods that the solver never moves, and why. That is caution, and no proof that they cannot."""
    refused = refused_pods(cluster)
    reasons = {pod.name: why_pinned(pod) for pod in cluster.foreign if pod.is_pinned}
    reasons |= why_fixed(_lifted(cluster, refused))
    reasons |= {name: f"it would not be created again: {why}" for name, why in refused.items()}
    placed = filter(was_placed, (*cluster.running, *cluster.foreign))
    return {pod: reasons[pod.name] for pod in placed if pod.name in reasons}


def least_disruptive(search: Search, cluster: Cluster, objectives: Sequence[str], seconds: float) -> Solution:
    """Answer a question in which running pods may move, by turning it into questions that ``search`` can answer."""
    # If some pods are worse to move than others, a last objective breaks the ties. Its phases are not reported.
    if HARM not in objectives and _harms_differ(cluster):
        return _without_harm_phases(least_disruptive(search, cluster, (*objectives, HARM), seconds))

    # The models do not know disruption budgets, pods outside the queues, or pods whose replacement the API server
    # would refuse. `_with_moves` restates the cluster without them.
    def solve_restated(restated: Cluster, seconds_left: float) -> Solution:
        return least_disruptive(search, restated, objectives, seconds_left)

    if cluster.disruption_budgets or any(map(may_move, cluster.foreign)) or refused_pods(cluster):
        return _with_moves(cluster, solve_restated, seconds)
    return search(cluster, objectives, seconds)


def _harms_differ(cluster: Cluster) -> bool:
    """Return whether it is worse to move some pods than others."""
    harms = harm_by_pod(cluster)
    return len({harms[pod.name] for pod in (*cluster.running, *cluster.foreign) if may_move(pod)}) > 1


def _without_harm_phases(solution: Solution) -> Solution:
    """The harm only breaks ties, so the status does not depend on it."""
    phases = tuple(phase for phase in solution.phases if phase.name != HARM)
    status = Status.OPTIMAL if all(phase.proven for phase in phases) else Status.FEASIBLE
    return replace(solution, phases=phases, status=status)


def _with_moves(cluster: Cluster, solve: Callable[[Cluster, float], Solution], time_limit: float) -> Solution:
    """Return the best plan that evicts no more pods than the budgets allow. ``solve`` takes a cluster and seconds."""
    began, budgets = time.monotonic(), _budgets(cluster)
    # The API server refuses to evict a pod that has two budgets.
    always = {name for name, count in Counter(pod for each in budgets for pod in each.pods).items() if count > 1}
    always.update(*(each.pods for each in budgets if not each.allowed))
    always.update(refused_pods(cluster))
    share = 2 if any(0 < each.allowed < len(each.pods) for each in budgets) else 1

    def attempt(pinned: Collection[str]) -> Solution:
        return solve(_lifted(cluster, {*always, *pinned}), max(began + time_limit - time.monotonic(), 0) / share)

    order, seen = itertools.count(), set[frozenset[str]]()
    relaxed = attempt(())
    heap = [(_key(relaxed), next(order), frozenset[str](), relaxed)]
    while True:
        _, _, pinned, best = heapq.heappop(heap)
        if (excess := next(_exceeded(budgets, best), None)) is None:
            break
        budget, moved = excess
        if len(seen) + budget.allowed >= MAX_BRANCHES:
            bounds = best.phases
            while excess is not None:
                budget, moved = excess
                may_still_move = moved[: budget.allowed]
                pinned |= budget.pods.difference(may_still_move)
                best = attempt(pinned)
                excess = next(_exceeded(budgets, best), None)
            best = _with_bounds(best, bounds, relaxed.bound)
            break
        for more in (pinned | {pod} for pod in moved[: budget.allowed + 1]):
            if more not in seen:
                seen.add(more)
                found = attempt(more)
                heapq.heappush(heap, (_key(found), next(order), more, found))
    own = {node.name: node for node in cluster.nodes}
    nodes = tuple(own.get(node.name, node) for node in best.cluster.nodes)
    answered = replace(best.cluster, nodes=nodes, running=cluster.running, foreign=cluster.foreign)
    refusals = tuple(validate(answered, best.placement))
    return replace(best, cluster=answered, refusals=refusals, seconds=time.monotonic() - began)


def refused_pods(cluster: Cluster) -> dict[str, str]:
    """Return the pods that could move, but whose replacements the API server refuses, each with the reason."""
    by_pod: dict[str, str] = {}
    by_group: dict[tuple[str, str], str] = {}
    for quota in cluster.resource_quotas:
        why = f"ResourceQuota {quota.name} is exceeded"
        by_pod |= {name: why for name, usage in quota.pods if quota.refuses_replacement(usage)}
        charges = (charge for charge in quota.charges if quota.refuses_replacement(charge.amounts))
        by_group |= {(charge.gang, charge.task_group): why for charge in charges}
    return {
        pod.name: reason
        for pod in filter(may_move, (*cluster.running, *cluster.foreign))
        if (reason := pod.refusal or by_pod.get(pod.name) or by_group.get((pod.application, pod.task_group)))
    }


def _budgets(cluster: Cluster) -> list[_Allowance]:
    budgets = cluster.disruption_budgets
    guarded: dict[DisruptionBudget, set[str]] = {budget: set() for budget in budgets}
    for pod in (*cluster.running, *cluster.foreign):
        for budget in guarding_budgets(budgets, pod.name, pod.neighbours.label_map, is_terminating=pod.is_terminating):
            guarded[budget].add(pod.name)
    return [_Allowance(frozenset(guarded[budget]), max(budget.allowed, 0)) for budget in budgets]


def _exceeded(budgets: Sequence[_Allowance], solution: Solution) -> Iterator[tuple[_Allowance, list[str]]]:
    for budget in budgets:
        if len(moved := [each.pod for each in solution.placement.moves if each.pod in budget.pods]) > budget.allowed:
            yield budget, moved


def _key(solution: Solution) -> tuple[int, ...]:
    return tuple(-phase.sign * phase.bound for phase in solution.phases)


def _lifted(cluster: Cluster, pinned: Collection[str]) -> Cluster:
    """Pin these pods, and turn the other pods outside the queues into running pods of no queue."""
    free = [pod for pod in cluster.foreign if may_move(pod) and pod.name not in pinned]
    by_node: dict[str, list[int]] = {}
    for position, pod in enumerate(free):
        by_node.setdefault(pod.node, []).append(position)
    nodes = (
        replace(node, occupied=node.occupied - total(free[i].resources for i in by_node[node.name]))
        if node.name in by_node
        else node
        for node in cluster.nodes
    )
    names = {pod.name for pod in free}
    running = (replace(pod, is_pinned=True) if pod.name in pinned else pod for pod in cluster.running)
    return replace(
        cluster,
        nodes=tuple(nodes),
        running=(*running, *(replace(pod, queue=NO_QUEUE, application="") for pod in free)),
        foreign=tuple(replace(pod, is_pinned=True) for pod in cluster.foreign if pod.name not in names),
        disruption_budgets=(),
    )


def _with_bounds(solution: Solution, relaxed: Sequence[Phase], weight_bound: int) -> Solution:
    """Give a plan with arbitrarily pinned pods the bounds of a relaxation. Each assumes the earlier values."""
    phases, is_comparable = [], True
    for own, other in zip(solution.phases, relaxed, strict=True):
        loose = max(own.bound, other.bound) if own.sign > 0 else 0
        phases.append(replace(own, bound=other.bound if is_comparable else loose))
        is_comparable &= own.value == other.value
    status = Status.OPTIMAL if all(each.proven for each in phases) else Status.FEASIBLE
    nodes_bound = next((each.bound for each in phases if each.name == "nodes"), 0)
    bound = max(weight_bound, solution.bound)
    return replace(solution, phases=tuple(phases), status=status, bound=bound, nodes_bound=nodes_bound)
