"""DefaultPreemption, for a group (PodGroupPostFilter) and for a single pod (PostFilter).

Both remove the pods of lower priority, find nodes, and then reprieve every unit that still fits beside the preemptor.
Units that a disruption budget protects are reprieved first. A budget never forbids a preemption.
"""

import functools
import itertools
from collections import Counter
from collections.abc import Callable, Collection, Container, Hashable, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from reference.framework.neighbourhood import company, selects
from reference.framework.ties import NodeChoices
from reference.schedulers.kubernetes.algorithm import Algorithm, Assignment, Code
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.findnode import Filters
from reference.schedulers.kubernetes.groups import Group, Registry, Unit
from reference.schedulers.kubernetes.nodeinfo import NodeInfo
from reference.schedulers.kubernetes.options import Options
from reference.schedulers.kubernetes.snapshot import Snapshot
from reference.schedulers.kubernetes.victims import Candidates

MIN_CANDIDATE_NODES: Final = 100
"""A single pod stops looking once it has this many candidate nodes, or a tenth of all nodes if that is more."""
NO_CANDIDATES: Final = "no pods of lower priority"


@dataclass(slots=True, unsafe_hash=True)
class Preemption:
    """The pods that have to leave, and the nodes that the preemptor is nominated for."""

    victims: tuple[str, ...] = ()
    nominations: tuple[Assignment, ...] = ()
    failure: str = ""
    """Why no room is made. Upstream may nominate nodes even then."""


def why_not_eligible(registry: Registry, snapshot: Snapshot, root: str, options: Options) -> str | None:
    """Return what keeps a root from preempting at all, or None.

    Nobody preempts while earlier victims are leaving. Upstream checks only the root's own nominated nodes.
    """
    if not (options.profile.groups_preempt if registry.is_group(root) else options.profile.pods_preempt):
        return "disabled in the scheduler configuration"
    if registry.never_preempts(root):
        return "preemptionPolicy is Never"
    if snapshot.leaving:
        return "pods that were preempted are still leaving"
    if registry.lowest is None or registry.lowest >= registry.priority(root):
        return NO_CANDIDATES
    return None


def post_filter(
    candidates: Candidates, tree: Group, busy_nodes: Collection[str], options: Options, ties: NodeChoices | None = None
) -> Preemption:
    """Return the preemption that makes room for ``tree``, or why there is none.

    ``busy_nodes`` are those on which a pod may be coming or going. Such a pod's unit is not preempted.
    """
    candidates.update(busy_nodes)
    spared = {unit for unit in candidates.on(busy_nodes) if not candidates.is_settled(unit)}
    if len(spared) == len(candidates.pods):
        return Preemption(failure=NO_CANDIDATES)
    if not candidates.registry.is_group(tree.name):
        return _for_pod(candidates, tree.pods[0], spared, ties)
    try:
        return _for_group(candidates, tree, spared, options, ties)
    finally:
        candidates.cleared.rollback(0)


def _for_group(
    candidates: Candidates, tree: Group, spared: set[Unit], options: Options, ties: NodeChoices | None
) -> Preemption:
    """The nodes are chosen once, on the cleared cluster, so the set of victims need not be the smallest."""
    snapshot = candidates.cleared
    snapshot.scheduled = {leaf.name: dict(candidates.source.scheduled_of(leaf.name)) for leaf in tree.leaves()}
    for pod, node in candidates.members(*spared):
        snapshot.assume(pod, node)
    result = Algorithm(snapshot, candidates.index, options, explains=False, ties=ties).run(tree)
    if result.code is not Code.SUCCESS:
        return Preemption(failure="it does not fit even without the pods of lower priority")
    # Upstream also keeps the nodes that it found for pods of child groups that then failed.
    proposed = [(pod, node) for pod, node in result.steps if node]
    related = _related(candidates, [pod for pod, _ in proposed])
    unaware = _unaware(snapshot, proposed)

    def fits(unit: Unit) -> bool:
        if unit in related:
            return _fits(snapshot, proposed, True, unaware)
        nodes = {node for _, node in candidates.pods[unit]}
        return _fits(snapshot, [each for each in proposed if each[1] in nodes], False)

    if _fits(snapshot, proposed, False):
        units = (related | candidates.on({node for _, node in proposed})) - spared
        violations = candidates.violations(unit for unit in candidates.pods if unit not in spared)
        victims = _reprieve(candidates, snapshot, units, violations, fits, ties)
    else:  # those pods overfill a node, so every reprieve fails
        victims = sorted(candidates.pods.keys() - spared)
    if not victims and not _fits(snapshot, result.assignments, True):
        why = "kube-scheduler does not evict the pods of lower priority whose anti-affinity keeps this group out"
        return Preemption((), result.assignments, why)
    return Preemption(tuple(pod.name for pod, _ in candidates.members(*victims)), result.assignments)


def _unaware(cleared: Snapshot, proposed: Sequence[Assignment]) -> set[str]:
    """Return the pods for which upstream skips InterPodAffinity, because no term concerns them on the cleared cluster.

    The plugin stays skipped during the reprieve, so the anti-affinity of the pods that come back goes unnoticed.
    """
    found, mark = set(), cleared.mark()
    for pod, node in proposed:
        own = pod.spec.neighbours
        if not (own.affinity or own.anti_affinity or cleared.around.anti_affinity.selecting(own)):
            found.add(pod.name)
        cleared.assume(pod, node)
    cleared.rollback(mark)
    return found


def _related(candidates: Candidates, pods: Sequence[Pod]) -> set[Unit]:
    """Return the units that a rule between pods ties to any of ``pods``. All others only take resources."""
    around = candidates.source.around
    kinds = [
        n for n in {pod.spec.neighbours for pod in pods} if n.has_required_rules or around.anti_affinity.selecting(n)
    ]
    if not kinds:
        return set()
    selectors = {s for each in kinds for s in (*company(each), *(term.selector for term in each.anti_affinity))}
    nodes = {node.name for selector in selectors for node, _ in around.selected(selector)}
    for each in kinds:
        nodes.update(*(where for _, where in around.anti_affinity.selecting(each)))
        nodes.update(*(where for port, where in around.ports.items() if any(map(port.conflicts, each.host_ports))))

    def is_related(pod: Pod) -> bool:
        other = pod.spec.neighbours
        return bool(other.anti_affinity or other.host_ports) or any(selects(each, other) for each in selectors)

    return {unit for unit in candidates.on(nodes) if any(map(is_related, candidates.pods[unit].values()))}


def _for_pod(candidates: Candidates, pod: Pod, spared: set[Unit], ties: NodeChoices | None) -> Preemption:
    """Try each node on its own, and take the one whose victims matter least."""
    snapshot = candidates.source
    enough = max(MIN_CANDIDATE_NODES, len(snapshot.infos) // 10)
    found: list[tuple[tuple[int, ...], Preemption]] = []
    for info in candidates.cleared.with_room(pod.spec):
        if choice := _on_node(candidates, (pod, info.node.name), candidates.on([info.node.name]) - spared, ties):
            found.append(choice)
            if ties is None and len(found) >= enough and any(cost[0] == 0 for cost, _ in found):
                break
    if not found:
        return Preemption(failure="it fits on no node even without that node's pods of lower priority")
    found.sort(key=lambda each: each[0])
    if ties is None:
        return found[0][1]
    # Upstream samples from a random offset, and goes on until one candidate respects the disruption budgets.
    worst = found[max(len(found) - enough, 0)][0]
    best = (each for cost, each in found if cost == found[0][0] or (cost <= worst and cost[0] == 0))
    tied = {each.nominations[0][1]: each for each in best}
    infos = [snapshot.by_name[name] for name in tied]
    return tied[ties.node(pod.name, pod.name, infos, NodeInfo.as_tied)]


def _on_node(
    candidates: Candidates, target: Assignment, units: set[Unit], ties: NodeChoices | None
) -> tuple[tuple[int, ...], Preemption] | None:
    """Return the cost and the victims of making room on one node, or None if that is impossible."""
    snapshot, violations = candidates.source, candidates.violations(units)
    fits = functools.partial(_fits, snapshot, [target], True)
    mark = snapshot.mark()
    for pod, node in candidates.members(*units):
        snapshot.evict(pod, node)
    victims = _reprieve(candidates, snapshot, units, violations, lambda _: fits(), ties) if fits() else []
    snapshot.rollback(mark)
    if not victims:
        return None
    pods = [pod for pod, _ in candidates.members(*victims)]
    highest = max(pod.spec.priority for pod in pods)
    cost = (
        sum(violations[unit] for unit in victims),
        highest,
        sum(pod.spec.priority + 2**31 for pod in pods),
        len(pods),
        -min(candidates.registry.pods[pod.name].started for pod in pods if pod.spec.priority == highest),
    )
    return cost, Preemption(tuple(pod.name for pod in pods), (target,))


def _reprieve(
    candidates: Candidates,
    snapshot: Snapshot,
    units: set[Unit],
    violations: Counter[Unit],
    fits: Callable[[Unit], bool],
    ties: NodeChoices | None,
) -> list[Unit]:
    """Put the units back one by one, and return those that cannot stay."""

    def stays(unit: Unit) -> bool:
        mark = snapshot.mark()
        for pod, node in candidates.members(unit):
            snapshot.assume(pod, node)
        if not (has_room := fits(unit)):
            snapshot.rollback(mark)
        return has_room

    victims = []
    ranks = {unit: (not violations[unit], *candidates.importance(unit)) for unit in units}
    for _, equals in itertools.groupby(sorted(units, key=ranks.__getitem__), lambda unit: ranks[unit][:-1]):
        tied, mark = list(equals), snapshot.mark()
        lost = [unit for unit in tied if not stays(unit)]
        if ties and 0 < len(lost) < len(tied):
            snapshot.rollback(mark)
            lost = [unit for unit in _in_any_order(candidates, tied, lost, ties) if not stays(unit)]
        victims += lost
    return victims


def _in_any_order(candidates: Candidates, tied: list[Unit], lost: list[Unit], ties: NodeChoices) -> list[Unit]:
    """Start times have whole seconds, and nothing breaks a tie. Choose how many units of each kind come first."""
    kinds: dict[Hashable, list[Unit]] = {}
    for unit in tied:
        nodes = tuple(node for _, node in candidates.members(unit))
        kinds.setdefault((candidates.registry.roles.get(unit.name, unit.name), nodes), []).append(unit)
    first = set(tied).difference(lost)
    for own in kinds.values():
        near = candidates.on(node for _, node in candidates.pods[own[0]]).intersection(tied)
        if near.difference(own) and not near.isdisjoint(lost) and not near.issubset(lost):
            usual = len(first.intersection(own))
            count = ties.break_tie([usual, *(n for n in range(len(own) + 1) if n != usual)])
            first = first.difference(own).union(own[:count])
    return sorted(tied, key=lambda unit: unit not in first)


def _fits(
    snapshot: Snapshot, assignments: Iterable[Assignment], between_pods: bool, unaware: Container[str] = ()
) -> bool:
    mark = snapshot.mark()
    try:
        for pod, node in assignments:
            filters = Filters(snapshot, pod, between_pods, pod.name in unaware)
            if not filters.accept_with_nominated(snapshot.by_name[node]):
                return False
            snapshot.assume(pod, node)
        return True
    finally:
        snapshot.rollback(mark)
