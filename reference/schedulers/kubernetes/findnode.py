"""Finds the node for one pod by running every filter and score. ``index.py`` gives the same answer faster.

Rules between pods see the whole cluster, even while only the nodes of one topology domain are tried.
"""

from collections import Counter
from collections.abc import Sequence

from reference.cluster import PODS, Reason, ReasonCode
from reference.cluster.amounts import resource_name
from reference.framework.reasons import node_count
from reference.framework.scores import (
    intolerable_taints,
    node_affinity_weight,
    normalised,
    pod_affinity_scores,
    topology_spread_scores,
)
from reference.framework.ties import ALWAYS_SCORED_NODES
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.nodeinfo import NodeInfo
from reference.schedulers.kubernetes.options import Options, Plugin
from reference.schedulers.kubernetes.scores import balanced_score, node_fit_score
from reference.schedulers.kubernetes.snapshot import Snapshot

Placement = Sequence[NodeInfo]
"""The nodes that a group may use: one topology domain, or the whole snapshot."""


class Filters:
    """The filters for one pod, valid until the snapshot changes.

    ``between_pods=False`` skips all rules between pods, and ``is_unaware`` the anti-affinity of other pods.
    """

    def __init__(self, snapshot: Snapshot, pod: Pod, between_pods: bool = True, is_unaware: bool = False) -> None:
        self.snapshot, self.pod, self.between_pods, self.is_unaware = snapshot, pod, between_pods, is_unaware
        self.around = snapshot.around.filter(pod.spec.neighbours, pod.spec.constraints) if between_pods else None
        if self.around and is_unaware:
            self.around.forbidden.clear()

    def accept(self, info: NodeInfo) -> bool:
        """Return whether the node passes as it is."""
        spec, node = self.pod.spec, info.node
        return info.has_room(spec) and node.admits(spec.constraints) and not (self.around and self.around.why_not(node))

    def why_not(self, info: NodeInfo) -> str | None:
        """Return the first filter that rejects the node, or None."""
        lacking = info.short_of(self.pod.spec.demand)
        rule = info.node.why_not(self.pod.spec.constraints) or (lacking and f"insufficient {lacking}")
        return rule or (self.around.why_not(info.node) if self.around else None)

    def accept_with_nominated(self, info: NodeInfo) -> bool:
        """Return whether it also passes with the pods that are nominated for it."""
        snapshot = self.snapshot
        passes = self.accept(info)
        if passes and info.node.name in snapshot.nominated:
            mark = snapshot.mark()
            snapshot.assume_nominated(info.node.name, self.pod)
            passes = Filters(snapshot, self.pod, self.between_pods, self.is_unaware).accept(info)
            snapshot.rollback(mark)
        return passes


def total_scores(snapshot: Snapshot, pod: Pod, feasible: Placement, options: Options) -> list[int]:
    """Return the weighted sum of all score plugins for each feasible node."""
    spec, profile, around = pod.spec, options.profile, snapshot.around
    nodes = [info.node for info in feasible]
    taints = [intolerable_taints(spec.constraints.tolerations, node) for node in nodes]
    preferences = [node_affinity_weight(spec.node_rules, node) for node in nodes]
    most_taints, most_preferences = max(taints, default=0), max(preferences, default=0)
    parts = {
        Plugin.TAINT_TOLERATION: [normalised(n, most_taints, True) for n in taints],
        Plugin.NODE_AFFINITY: [normalised(n, most_preferences, False) for n in preferences],
        Plugin.NODE_RESOURCES_FIT: [node_fit_score(options.scoring_strategy, spec, i, profile) for i in feasible],
        Plugin.BALANCED_ALLOCATION: [balanced_score(spec, info, profile) for info in feasible],
    }
    if spec.default_spread or spec.neighbours.preferred_spread:
        parts[Plugin.POD_TOPOLOGY_SPREAD] = topology_spread_scores(
            around, spec.neighbours, spec.constraints, nodes, defaults=profile.default_spread
        )
    if around.affects_score(spec.neighbours):
        parts[Plugin.INTER_POD_AFFINITY] = pod_affinity_scores(around, spec.neighbours, nodes)
    weighted = [(options.weights[plugin], scores) for plugin, scores in parts.items()]
    return [sum(weight * scores[i] for weight, scores in weighted) for i in range(len(feasible))]


def find_node(snapshot: Snapshot, pod: Pod, nodes: Placement, options: Options) -> NodeInfo | None:
    """Return the pod's nominated node if that passes, or else the feasible node with the highest score."""
    return next(iter(best_nodes(snapshot, pod, nodes, options)), None)


def best_nodes(
    snapshot: Snapshot, pod: Pod, nodes: Placement, options: Options, *, may_sample: bool = True
) -> list[NodeInfo]:
    """Return every node that upstream may choose. The first is that of ``find_node``."""
    filters = Filters(snapshot, pod)
    own = snapshot.by_name.get(snapshot.nominated_node.get(pod.name, ""))
    if own is not None and own in nodes and filters.accept_with_nominated(own):
        return [own]
    feasible = [info for info in nodes if filters.accept_with_nominated(info)]
    if len(feasible) < 2:
        return feasible
    totals = total_scores(snapshot, pod, feasible, options)
    ranked = sorted(zip(totals, feasible, strict=True), key=lambda each: (-each[0], each[1].rank))
    is_sampled = may_sample and len(feasible) > ALWAYS_SCORED_NODES and not options.profile.scores_all_nodes
    return [info for total, info in ranked if is_sampled or total == ranked[0][0]]


def why_unschedulable(snapshot: Snapshot, pod: Pod, nodes: Placement) -> Reason:
    """Count the nodes that each filter rejects. The figures are those of the resource that most nodes lack."""
    spec = pod.spec
    known, key = (
        snapshot.reasons if nodes is snapshot.infos and not snapshot.mark() else {},
        (spec.request, spec.constraints),
    )
    if reason := known.get(key):
        return reason
    admitted, counts = _admitting_nodes(snapshot, pod, nodes)
    left, lacking = _roomy_nodes(pod, admitted)
    around = Filters(snapshot, pod).around if left else None
    for info in left:
        if info.cards and (name := info.short_of(spec.demand)):
            counts[f"no card has enough {resource_name(name)}"] += 1
        else:
            counts[(around.why_not(info.node) if around else None) or "reserved for a nominated pod"] += 1
    details: dict[str, int | str] = {"nodes": len(nodes)}
    for resource, free in sorted(lacking.items(), key=lambda item: (len(item[1]), item[0])):
        counts[f"insufficient {resource_name(resource)}"] = len(free)
        details |= {"resource": resource, "needed": spec.demand[resource], "available": max(0, *free)}
    found = ", ".join(node_count(n, rule) for rule, n in sorted(counts.items(), key=lambda item: (-item[1], item[0])))
    text = f"0/{len(nodes)} nodes are available" + (f": {found}" if found else "")
    reason = Reason(text, ReasonCode.NO_NODE_FITS, **details)
    if not left:  # then no rule between pods was asked
        known[key] = reason
    return reason


def _admitting_nodes(snapshot: Snapshot, pod: Pod, nodes: Placement) -> tuple[list[NodeInfo], Counter[str]]:
    """Return the nodes that the pod's constraints allow, and how many nodes each constraint excludes."""
    if nodes is snapshot.infos:
        ranks, excluded = snapshot.sifted(pod.spec.constraints)
        return [nodes[rank] for rank in ranks], excluded.copy()
    rules = snapshot.exclusions(pod.spec.constraints)
    return [info for info in nodes if not rules[info.rank]], Counter(filter(None, [rules[info.rank] for info in nodes]))


def _roomy_nodes(pod: Pod, left: list[NodeInfo]) -> tuple[list[NodeInfo], dict[str, list[int]]]:
    """Return the nodes with room for the pod, and by resource the free amounts of those that lack it first."""
    lacking: dict[str, list[int]] = {}
    for resource, amount in pod.spec.demand.items():
        absent = amount if resource == PODS else 0  # as in short_of
        if amount > 0 and (short := [n for info in left if (n := info.free.get(resource, absent)) < amount]):
            lacking[resource] = short
            left = [info for info in left if info.free.get(resource, absent) >= amount] if left[len(short) :] else []
    return left, lacking
