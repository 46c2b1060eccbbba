"""An index of bound pods, and the filters that read it: NodePorts, PodTopologySpread and InterPodAffinity.

The filters that read only the node are ``Node.why_not`` and ``node_state.short_of``.
"""

from collections import Counter
from collections.abc import Container, Iterable, Iterator, Sequence
from typing import Final

from reference.cluster import (
    Cluster,
    Constraints,
    HostPort,
    InterPodConstraints,
    Node,
    Operator,
    PodAffinityTerm,
    RunningPod,
    SpreadConstraint,
)
from reference.cluster.neighbours import Selector, matches_all

Domain = tuple[str, str | None]
"""A topology key and its value on a node, None if the node lacks the label."""
Labels = tuple[tuple[str, str], ...]

_MAX_UNCOUNTED: Final = 200_000
HARD_POD_AFFINITY_WEIGHT: Final = 1
"""The score that a bound pod's required affinity term gives to the pods that it selects."""


def selects(selector: Selector, pod: InterPodConstraints) -> bool:
    """Return whether ``selector`` matches the pod's labels."""
    return selects_labels(selector, pod.labels)


def selects_labels(selector: Selector, labels: Labels) -> bool:
    """Return whether ``selector`` matches these labels."""
    return matches_all(selector, dict(labels))


def company(pod: InterPodConstraints) -> list[Selector]:
    """Return the selectors of the pods whose arrival can make a node feasible for this pod."""
    return [term.selector for term in pod.affinity] + [each.selector for each in pod.spread]


def _count[K](counts: dict[K, int], key: K, change: int) -> None:
    if total := counts.get(key, 0) + change:
        counts[key] = total
    else:
        counts.pop(key, None)


class TermIndex:
    """The affinity terms of bound pods, each with a weight per node."""

    def __init__(self) -> None:
        self.weights: dict[PodAffinityTerm, dict[str, int]] = {}
        self._terms: list[PodAffinityTerm] = []
        # Terms are only appended, so each label set is matched against each term once.
        self._matched: dict[Labels, tuple[int, list[tuple[str, dict[str, int]]]]] = {}

    def change(self, term: PodAffinityTerm, node: str, weight: int) -> None:
        """Add ``weight`` to the term on ``node``."""
        where = self.weights.get(term)
        if where is None:
            where = self.weights[term] = {}
            self._terms.append(term)
        _count(where, node, weight)

    def selecting(self, pod: InterPodConstraints) -> list[tuple[str, dict[str, int]]]:
        """Return the topology key and the weights by node of each term that selects ``pod``."""
        if not self._terms:
            return []
        seen, found = self._matched.get(pod.labels, (0, []))
        if seen < len(self._terms):
            found += [(t.topology_key, self.weights[t]) for t in self._terms[seen:] if selects(t.selector, pod)]
            self._matched[pod.labels] = len(self._terms), found
        return [each for each in found if each[1]]


class Neighbourhood:
    """The nodes, and the labels, affinity terms and host ports of the pods on each."""

    def __init__(self, nodes: Iterable[Node] = (), pods: Iterable[RunningPod] = ()) -> None:
        self.nodes: dict[str, Node] = {node.name: node for node in nodes}
        self.anti_affinity = TermIndex()
        self.preferences = TermIndex()
        self.ports: dict[HostPort, dict[str, int]] = {}
        self._pods: dict[tuple[Labels, bool], dict[str, int]] = {}
        self._uncounted: list[tuple[Labels, bool, str, int]] = []
        self._unindexed: list[tuple[Labels, bool]] = []
        self._by_label: dict[tuple[str, str], list[tuple[Labels, bool]]] = {}
        for pod in pods:
            if pod.node in self.nodes:
                self.change(pod.node, pod.neighbours, 1, pod.is_terminating)

    @classmethod
    def of(cls, cluster: Cluster) -> Neighbourhood:
        """Return the index of all bound pods of ``cluster``, running and foreign."""
        return cls(cluster.nodes, (*cluster.running, *cluster.foreign))

    def change(self, node: str, pod: InterPodConstraints, count: int, is_terminating: bool = False) -> None:
        """Add ``count`` pods to ``node``, or remove them if it is negative."""
        self._uncounted.append((pod.labels, is_terminating, node, count))
        if len(self._uncounted) > _MAX_UNCOUNTED:
            self._count_labels()
        for term in pod.anti_affinity:
            self.anti_affinity.change(term, node, count)
        for term in pod.affinity:
            self.preferences.change(term, node, count * HARD_POD_AFFINITY_WEIGHT)
        for weight, term in pod.preferred:
            self.preferences.change(term, node, count * weight)
        for port in pod.host_ports:
            _count(self.ports.setdefault(port, {}), node, count)

    def _count_labels(self) -> None:
        """Most runs never select a pod by its labels, so they are counted on demand."""
        for labels, is_terminating, node, count in self._uncounted:
            where = self._pods.get(key := (labels, is_terminating))
            if where is None:
                where = self._pods[key] = {}
                self._unindexed.append(key)
            _count(where, node, count)
        self._uncounted.clear()

    def remove_node(self, node: str) -> None:
        """Remove ``node`` and its pods."""
        self._count_labels()
        for index in (self._pods, self.ports, self.anti_affinity.weights, self.preferences.weights):
            for where in index.values():
                where.pop(node, None)
        del self.nodes[node]

    def filter(
        self, pod: InterPodConstraints, constraints: Constraints, within: Container[str] | None = None
    ) -> Filter | None:
        """Run PreFilter. The result is valid until the next change, and None if no bound pod matters to ``pod``.

        ``within`` hides all other nodes and their pods.
        """
        if pod.has_required_rules or self.anti_affinity.selecting(pod):
            return Filter(self, pod, constraints, within)
        return None

    def affects_score(self, pod: InterPodConstraints) -> bool:
        """Return whether InterPodAffinity, or the pod's own spread constraints, can score nodes differently."""
        return bool(pod.preferred or pod.preferred_spread or self.preferences.selecting(pod))

    def selected(
        self, selector: Selector, within: Container[str] | None = None, *, terminating: bool = True
    ) -> Iterator[tuple[Node, int]]:
        """Yield the nodes of the pods that ``selector`` matches, with their number. A node can occur repeatedly."""
        self._count_labels()
        for key in self._candidates(selector):
            where = self._pods[key]
            if where and (terminating or not key[1]) and selects_labels(selector, key[0]):
                yield from ((self.nodes[n], count) for n, count in where.items() if within is None or n in within)

    def peers(self, selector: Selector, within: Container[str] | None = None) -> dict[str, int]:
        """Count by node the pods that a spread constraint sees: those that match and are not terminating."""
        self._count_labels()
        counts: dict[str, int] = {}
        for key in self._candidates(selector):
            where = self._pods[key]
            if where and not key[1] and selects_labels(selector, key[0]):
                shared = {node: counts[node] + where[node] for node in where.keys() & counts.keys()}
                counts |= where | shared
        return counts if within is None else {node: count for node, count in counts.items() if node in within}

    def _candidates(self, selector: Selector) -> Iterable[tuple[Labels, bool]]:
        """Narrow the search by the most selective ``In`` requirement: real pods mostly have unique label sets."""
        while self._unindexed:
            key = self._unindexed.pop()
            for label in key[0]:
                self._by_label.setdefault(label, []).append(key)
        choices = [
            [self._by_label.get((each.key, value), []) for value in dict.fromkeys(each.values)]
            for each in selector
            if each.operator is Operator.IN
        ]
        if not choices:
            return self._pods
        return (key for keys in min(choices, key=lambda lists: sum(map(len, lists))) for key in keys)

    def spread_counts(
        self, rules: Sequence[SpreadConstraint], constraints: Constraints, within: Container[str] | None = None
    ) -> list[Counter[str]]:
        """Count the matching pods in each eligible domain, for each of a pod's spread ``rules``.

        A node is eligible if it has all topology keys and matches the pod's node affinity, whatever its taints.
        """
        if not rules:
            return []
        keys = {rule.topology_key for rule in rules}
        eligible = {
            name: node.labels
            for name, node in self.nodes.items()
            if (within is None or name in within)
            and keys <= node.labels.keys()
            and node.why_not_selected(constraints) is None
        }
        found = []
        for rule in rules:
            counts = Counter({labels[rule.topology_key]: 0 for labels in eligible.values()})
            for node, count in self.selected(rule.selector, eligible, terminating=False):
                counts[node.labels[rule.topology_key]] += count
            found.append(counts)
        return found


class Filter:
    """The nodes and topology domains that the bound pods leave open to one pod."""

    def __init__(
        self,
        around: Neighbourhood,
        pod: InterPodConstraints,
        constraints: Constraints,
        within: Container[str] | None = None,
    ) -> None:
        self._pod = pod
        self._ports_taken = {
            node
            for port in pod.host_ports
            for used, where in around.ports.items()
            if port.conflicts(used)
            for node in where
        }
        # A bound pod satisfies the affinity only if it matches every term.
        by_all = tuple(requirement for term in pod.affinity for requirement in term.selector)
        self._wanted = _domains((t.topology_key, n) for t in pod.affinity for n, _ in around.selected(by_all, within))
        self._is_first_of_its_kind = not self._wanted and selects(by_all, pod)
        self._avoided = _domains(
            (t.topology_key, node) for t in pod.anti_affinity for node, _ in around.selected(t.selector, within)
        )
        self.forbidden = _domains(
            (key, around.nodes[node])
            for key, where in around.anti_affinity.selecting(pod)
            for node in where
            if within is None or node in within
        )
        self._crowded: list[tuple[str, set[str]]] = []
        for rule, counts in zip(pod.spread, around.spread_counts(pod.spread, constraints, within), strict=True):
            fewest = min(counts.values()) if len(counts) >= rule.min_domains else 0
            most = fewest + rule.max_skew - selects(rule.selector, pod)
            self._crowded.append((rule.topology_key, {domain for domain, count in counts.items() if count > most}))

    def why_not(self, node: Node) -> str | None:
        """Return the first rule that rejects ``node``, or None."""
        if node.name in self._ports_taken:
            return "a requested host port is in use"
        labels = node.labels
        near = [(term.topology_key, labels.get(term.topology_key)) for term in self._pod.affinity]
        if any(value is None for _, value in near):
            return "node lacks a topology label of the pod affinity"
        if not self._is_first_of_its_kind and not self._wanted.issuperset(near):
            return "node does not match the pod affinity"
        if not self._avoided.isdisjoint(labels.items()):
            return "node does not match the pod anti-affinity"
        if not self.forbidden.isdisjoint(labels.items()):
            return "node does not match the anti-affinity of a running pod"
        for key, crowded in self._crowded:
            if key not in labels:
                return "node lacks a topology label of the spread constraints"
            if labels[key] in crowded:
                return "node does not match the spread constraints"
        return None


def _domains(pairs: Iterator[tuple[str, Node]]) -> set[Domain]:
    return {(key, node.labels[key]) for key, node in pairs if key in node.labels}
