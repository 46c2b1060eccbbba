"""Kubernetes' filters InterPodAffinity and PodTopologySpread, for the schedulers that borrow them.

YuniKorn's shim and Volcano's predicates plugin run both for each pod, against the pods that have a node at that moment.
``kubernetes/affinity.py`` and ``spread.py`` state the rules pod by pod; here pods that are alike are counted together,
and a test holds both to the same answers.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace

from reference.cluster import Application, Cluster, Constraints, Neighbours, Node, SpreadConstraint
from reference.cluster.neighbours import Selector
from reference.schedulers.result import ScheduleResult

Domain = tuple[str, str | None]
"""A topology key and its value on a node, None where the node lacks the label."""


def selects(selector: Selector, pod: Neighbours) -> bool:
    """Whether ``selector`` selects the pod."""
    labels = pod.label_map
    return all(requirement.matches(labels) for requirement in selector)


def company(pod: Neighbours) -> list[Selector]:
    """The pods whose arrival may open a node to this one."""
    return [term.selector for term in pod.affinity] + [each.selector for each in pod.spread]


class Neighbourhood:
    """The nodes by name, and for each kind of pod how many are on which node."""

    def __init__(self) -> None:
        self.nodes: dict[str, Node] = {}
        self.pods: dict[Neighbours, Counter[str]] = {}
        self._repelling = 0

    def change(self, node: str, pod: Neighbours, count: int) -> None:
        """So many more pods like ``pod`` are on ``node``; fewer for a negative ``count``."""
        where = self.pods.get(pod) or self.pods.setdefault(pod, Counter())
        where[node] += count
        if not where[node]:
            del where[node]
        if not where:
            del self.pods[pod]
        if pod.anti_affinity:
            self._repelling += count

    def remove_node(self, node: str) -> None:
        """The node is gone with its pods."""
        for pod, where in list(self.pods.items()):
            self.change(node, pod, -where[node])
        del self.nodes[node]

    def filter(self, pod: Neighbours, constraints: Constraints) -> Filter | None:
        """PreFilter, good until something changes; None where other pods do not matter to this one."""
        if not pod.minds_others and not self._repelling:
            return None
        found = Filter(self, pod, constraints)
        return found if pod.minds_others or found.forbidden else None

    def selected(self, selector: Selector) -> Iterator[tuple[Node, int]]:
        """The nodes of the pods that ``selector`` selects, with their number; a node may come more than once."""
        for pod, where in self.pods.items():
            if selects(selector, pod):
                yield from ((self.nodes[node], count) for node, count in where.items())


class Filter:
    """Which domains the terms of one pod, and those of the pods that are there, allow."""

    def __init__(self, around: Neighbourhood, pod: Neighbours, constraints: Constraints) -> None:
        self._pod = pod
        # a pod counts for affinity only where it is selected by every term
        by_all = tuple(requirement for term in pod.affinity for requirement in term.selector)
        self._wanted = _domains((t.topology_key, node) for t in pod.affinity for node, _ in around.selected(by_all))
        self._is_first_of_its_kind = not self._wanted and selects(by_all, pod)
        self._avoided = _domains(
            (term.topology_key, node) for term in pod.anti_affinity for node, _ in around.selected(term.selector)
        )
        self.forbidden = _domains(
            (term.topology_key, around.nodes[node])
            for other, where in around.pods.items()
            for term in other.anti_affinity
            if selects(term.selector, pod)
            for node in where
        )
        self._crowded = [_crowded(around, pod, constraints, each) for each in pod.spread]

    def why_not(self, node: Node) -> str | None:
        """What keeps the pod off the node, or None."""
        labels = node.labels
        near = [(term.topology_key, labels.get(term.topology_key)) for term in self._pod.affinity]
        if any(value is None for _, value in near):
            return "node lacks a topology label of the pod affinity"
        if not self._is_first_of_its_kind and not self._wanted.issuperset(near):
            return "node does not match the pod affinity"
        if not self._avoided.isdisjoint(labels.items()):
            return "node does not match the pod anti-affinity"
        if not self.forbidden.isdisjoint(labels.items()):
            return "node does not match the anti-affinity of a pod that runs"
        for constraint, crowded in zip(self._pod.spread, self._crowded, strict=True):
            if constraint.topology_key not in labels:
                return "node lacks a topology label of the spread constraints"
            if labels[constraint.topology_key] in crowded:
                return "node does not match the spread constraints"
        return None


def _domains(pairs: Iterator[tuple[str, Node]]) -> set[Domain]:
    return {(key, node.labels[key]) for key, node in pairs if key in node.labels}


def _crowded(around: Neighbourhood, pod: Neighbours, constraints: Constraints, rule: SpreadConstraint) -> set[str]:
    """The domains in which the pod would be one too many. Nodes count that its selectors allow, whatever their taints,
    and that have the labels of all its constraints."""
    keys = {each.topology_key for each in pod.spread}
    domain_of = {
        name: node.labels[rule.topology_key]
        for name, node in around.nodes.items()
        if keys <= node.labels.keys() and node.why_not_selected(constraints) is None
    }
    counts = dict.fromkeys(domain_of.values(), 0)
    for node, count in around.selected(rule.selector):
        if node.name in domain_of:
            counts[domain_of[node.name]] += count
    fewest = min(counts.values()) if len(counts) >= rule.min_domains else 0
    most = fewest + rule.max_skew - selects(rule.selector, pod)
    return {domain for domain, count in counts.items() if count > most}


Run = Callable[[Cluster], tuple[ScheduleResult, Mapping[str, str]]]
"""One run over a cluster, and the gangs that had pods on nodes which the placement does not have, each with why."""


def with_lasting_company(cluster: Cluster, run: Run) -> ScheduleResult:
    """``run``, and again without the gangs that were given up after an admitted pod may have relied on them.

    A real cluster leaves a pod where it is when its company goes. A placement has no history, and the judge would
    refuse it. The gangs that are left out keep the reason of the run in which they were given up.
    """
    reasons: dict[str, str] = {}
    while True:
        result, given_up = run(cluster)
        placement = result.placement
        admitted = (app for app in cluster.applications if app.name not in placement.pending)
        needed: dict[Selector, set[str]] = {}
        for app in admitted:
            for selector in (each for group in app.task_groups for each in company(group.neighbours)):
                needed.setdefault(selector, set()).add(app.name)
        missed = [app.name for app in cluster.applications if app.name in given_up and _is_needed(app, needed)]
        if not missed:
            pending = dict(sorted({**placement.pending, **reasons}.items()))
            return replace(result, placement=replace(placement, pending=pending))
        reasons |= {name: given_up[name] for name in missed}
        cluster = replace(cluster, applications=tuple(app for app in cluster.applications if app.name not in reasons))


def _is_needed(app: Application, needed: Mapping[Selector, set[str]]) -> bool:
    selectors = (selector for selector, by in needed.items() if by != {app.name})
    return any(selects(selector, group.neighbours) for selector in selectors for group in app.task_groups)
