"""kube-scheduler's score plugins, which Volcano also runs. Normalised scores range from 0 to 100."""
# float: upstream computes three of these scores in floats; they only order nodes that fit

import math
from collections import Counter
from collections.abc import Container, Iterable, Mapping, Sequence, Set
from typing import Final

from reference.cluster import Constraints, InterPodConstraints, Node, SpreadConstraint, TaintEffect, Toleration
from reference.cluster.spreading import SYSTEM_CONSTRAINTS, DefaultConstraints
from reference.framework.neighbourhood import Neighbourhood

MAX_SCORE: Final = 100
HOSTNAME: Final = "kubernetes.io/hostname"


def allocation_score(resources: Iterable[tuple[int, int, int]], *, most: bool = False) -> int:
    """Score LeastAllocated, or MostAllocated, from (requested with the pod, allocatable, weight) per resource."""
    score = weights = 0
    for requested, allocatable, weight in resources:
        if allocatable:
            used = min(requested, allocatable)
            score += (used if most else allocatable - used) * MAX_SCORE // allocatable * weight
            weights += weight
    return score // weights if weights else 0


def evenness(resources: Iterable[tuple[int, int]]) -> int:
    """Return 100 minus the standard deviation of the used percentages, from (requested, allocatable) per resource."""
    shares = [min(requested / allocatable, 1.0) for requested, allocatable in resources if allocatable]
    deviation = 0.0
    if len(shares) == 2:
        deviation = abs((shares[0] - shares[1]) / 2)
    elif len(shares) > 2:
        mean = sum(shares) / len(shares)
        deviation = math.sqrt(sum((share - mean) ** 2 for share in shares) / len(shares))
    return math.trunc((1 - deviation) * MAX_SCORE)


def balanced_allocation(resources: Sequence[tuple[int, int, int]]) -> int:
    """Score how a pod changes ``evenness``, from (used, the pod's request, allocatable) per resource."""
    if len(resources) == 2:  # the usual case, unrolled for speed
        (used, request, size), (used2, request2, size2) = resources
        if (request or request2) and 0 < size >= used + request and 0 < size2 >= used2 + request2:
            before = int((1 - abs((used / size - used2 / size2) / 2)) * MAX_SCORE)
            after = int((1 - abs(((used + request) / size - (used2 + request2) / size2) / 2)) * MAX_SCORE)
            return MAX_SCORE // 2 + (MAX_SCORE // 2 + after - before) // 2
    if not any(request for _, request, _ in resources):
        return 0
    before = evenness([(used, allocatable) for used, _, allocatable in resources])
    after = evenness([(used + request, allocatable) for used, request, allocatable in resources])
    return MAX_SCORE // 2 + (MAX_SCORE // 2 + after - before) // 2


def intolerable_taints(tolerations: Sequence[Toleration], node: Node) -> int:
    """Return the raw TaintToleration score: the number of PreferNoSchedule taints that are not tolerated."""
    soft = [taint for taint in node.taints if taint.effect is TaintEffect.PREFER_NO_SCHEDULE]
    return sum(not any(t.tolerates(taint) for t in tolerations) for taint in soft)


def node_affinity_weight(constraints: Constraints, node: Node) -> int:
    """Return the raw NodeAffinity score: the total weight of the preferred terms that match."""
    terms = constraints.preferred_terms
    return sum(weight for weight, term in terms if term and all(each.matches(node.labels) for each in term))


def normalised(raw: int, most: int, reverse: bool) -> int:
    """Scale ``raw`` by the highest raw score of all feasible nodes, as DefaultNormalizeScore does."""
    if most == 0:
        return MAX_SCORE if reverse else 0
    score = MAX_SCORE * raw // most
    return MAX_SCORE - score if reverse else score


def pod_affinity_scores(
    around: Neighbourhood, pod: InterPodConstraints, feasible: Sequence[Node], within: Container[str] | None = None
) -> list[int]:
    """Score InterPodAffinity: the pod's preferred terms, and the terms of bound pods that select it."""
    weights: Counter[tuple[str, str | None]] = Counter()
    for weight, term in pod.preferred:
        for node, count in around.selected(term.selector, within):
            weights[term.topology_key, node.labels.get(term.topology_key)] += weight * count
    for key, where in around.preferences.selecting(pod):
        for name, weight in where.items():
            if within is None or name in within:
                weights[key, around.nodes[name].labels.get(key)] += weight
    keys = {key for key, _ in weights}
    raw = [sum(weights[key, node.labels[key]] for key in keys if key in node.labels) for node in feasible]
    low, high = min(raw, default=0), max(raw, default=0)
    return [int(MAX_SCORE * ((score - low) / (high - low))) if high > low else 0 for score in raw]


def default_spread_rules(pod: InterPodConstraints, defaults: DefaultConstraints | None) -> tuple[SpreadConstraint, ...]:
    """Return the default constraints that apply to a pod. None stands for the system's ``defaults``."""
    if not pod.default_spread or pod.spread or pod.preferred_spread:
        return ()
    listed = SYSTEM_CONSTRAINTS if defaults is None else defaults
    return tuple(SpreadConstraint(key, max_skew, pod.default_spread) for key, max_skew in listed)


def topology_spread_scores(
    around: Neighbourhood,
    pod: InterPodConstraints,
    constraints: Constraints,
    feasible: Sequence[Node],
    within: Container[str] | None = None,
    *,
    defaults: DefaultConstraints | None = None,
    stand_for: Sequence[int] | None = None,
    counts_on_host: bool = True,
) -> list[int]:
    """Score PodTopologySpread for the pod's ScheduleAnyway constraints, or the defaults. Emptier domains score higher.

    ``stand_for`` says for how many feasible nodes each of ``feasible`` stands, by default one. Without
    ``counts_on_host``, a constraint by hostname sees no pods, as in some releases of Volcano.
    """
    rules = pod.preferred_spread or default_spread_rules(pod, defaults)
    if not rules:
        return [0] * len(feasible)
    # The system's defaults must work without zones, so they also score a node that lacks a key.
    is_system = defaults is None and not pod.preferred_spread
    needed = set() if is_system else {rule.topology_key for rule in rules}
    sizes = zip(feasible, stand_for or [1] * len(feasible), strict=True)
    hosts = {node.name: size for node, size in sizes if needed <= node.labels.keys()}
    scored = [node for node in feasible if node.name in hosts]
    totals = dict.fromkeys(hosts, 0.0)
    peers = {selector: around.peers(selector, within) for selector in {rule.selector for rule in rules}}
    for rule in rules:
        key = rule.topology_key
        if key == HOSTNAME:
            domains = sum(hosts.values())
            counts = [peers[rule.selector].get(node.name, 0) if counts_on_host else 0 for node in scored]
        else:
            domains = len({node.labels.get(key, "") for node in scored})
            in_domain = _peers_by_domain(around, peers[rule.selector], key, constraints, needed)
            counts = [in_domain.get(node.labels.get(key, ""), 0) for node in scored]
        weight = math.log(domains + 2)
        for node, count in zip(scored, counts, strict=True):
            if key in node.labels:
                totals[node.name] += count * weight + (rule.max_skew - 1)
    raw = {name: math.floor(total + 0.5) for name, total in totals.items()}  # Go rounds halves away from zero
    low, high = min(raw.values(), default=0), max(raw.values(), default=0)
    scores = {name: MAX_SCORE * (high + low - score) // high if high else MAX_SCORE for name, score in raw.items()}
    return [scores.get(node.name, 0) for node in feasible]


def _peers_by_domain(
    around: Neighbourhood, peers: Mapping[str, int], key: str, constraints: Constraints, needed: Set[str]
) -> dict[str, int]:
    """Count the peers on the nodes that have the ``needed`` keys and match the pod's node affinity."""
    is_selective = bool(constraints.node_selector or constraints.affinity_terms)
    counts: dict[str, int] = {}
    for name, count in peers.items():
        node = around.nodes[name]
        if (needed and not needed <= node.labels.keys()) or (is_selective and node.why_not_selected(constraints)):
            continue
        domain = node.labels.get(key, "")
        counts[domain] = counts.get(domain, 0) + count
    return counts
