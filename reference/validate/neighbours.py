"""Validates the rules between pods: affinity, anti-affinity, topology spread and host ports.

Kubernetes checks a pod only when it is scheduled, and a placement has no order. A violation is therefore reported only
if no order of the pods could avoid it.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass

from reference.cluster import (
    ANYWHERE,
    Cluster,
    Constraints,
    InterPodConstraints,
    Node,
    Operator,
    PodAffinityTerm,
    Requirement,
    SpreadConstraint,
)
from reference.validate.matching import matches, off_by_labels

Broken = tuple[bool, str, str]
"""Whether the rule is a spread constraint, the location, and the message."""

_Domain = tuple[str, str]
"""A topology key and its value, such as a zone."""

_ALL_ADDRESSES = "0.0.0.0"


@dataclass(frozen=True, slots=True)
class Pods:
    """``count`` identical pods on one node. ``where`` locates new pods, and is empty for running ones."""

    where: str
    node: Node
    count: int
    neighbours: InterPodConstraints
    constraints: Constraints = ANYWHERE
    is_terminating: bool = False

    @property
    def is_new(self) -> bool:
        """Whether the placement adds them."""
        return bool(self.where)

    def domains(self, keys: Iterable[str]) -> set[_Domain]:
        """Return the domains of their node, for those of ``keys`` that it has."""
        return {(key, self.node.labels[key]) for key in keys if key in self.node.labels}

    def selected(self, selector: Sequence[Requirement]) -> bool:
        """Return whether ``selector`` matches them."""
        labels = dict(self.neighbours.labels)
        return all(matches(requirement, labels) for requirement in selector)


Select = Callable[[Sequence[Requirement]], list[Pods]]
"""Returns the new and running pods that a selector matches."""


def neighbours_broken(cluster: Cluster, placed: Sequence[Pods]) -> Iterator[Broken]:
    """Yield the rules that ``placed`` violates, given the running pods."""
    new_rules = (pods.neighbours for pods in placed)
    new_pods_have_rules = any(rules.affinity or rules.anti_affinity or rules.spread for rules in new_rules)
    # Unless a new pod has rules of its own, only the anti-affinity of running pods matters.
    running = list(_running_pods(cluster, only_with_anti_affinity=not new_pods_have_rules))
    if not new_pods_have_rules and not running:
        return
    everyone = [*placed, *running]
    select = _LabelIndex(everyone).select
    for where, message in _check_anti_affinity(everyone):
        yield False, where, f"anti-affinity: {message}"
    for where, message in _check_affinity(placed, select):
        yield False, where, f"affinity: {message}"
    for where, message in _check_spread(cluster, placed, select):
        yield True, where, message


def _running_pods(cluster: Cluster, *, only_with_anti_affinity: bool) -> Iterator[Pods]:
    node_of = {node.name: node for node in cluster.nodes}
    for pod in (*cluster.running, *cluster.foreign):
        if pod.node in node_of and (pod.neighbours.anti_affinity or not only_with_anti_affinity):
            yield Pods("", node_of[pod.node], 1, pod.neighbours, is_terminating=pod.is_terminating)


class _LabelIndex:
    """Finds the pods that a selector matches. Pods with equal labels form a group, which is tested once."""

    def __init__(self, everyone: Sequence[Pods]) -> None:
        groups: dict[tuple[tuple[str, str], ...], list[Pods]] = defaultdict(list)
        for pods in everyone:
            groups[pods.neighbours.labels].append(pods)
        self._groups = list(groups.values())
        self._groups_with: dict[tuple[str, str], list[list[Pods]]] = defaultdict(list)
        for labels, group in groups.items():
            for label in labels:
                self._groups_with[label].append(group)

    def select(self, selector: Sequence[Requirement]) -> list[Pods]:
        # A match has every label that the selector requires, so only the groups with the rarest one are tested.
        candidates = self._groups
        for requirement in selector:
            if requirement.operator is Operator.IN and len(requirement.values) == 1:
                with_label = self._groups_with[requirement.key, requirement.values[0]]
                candidates = min(candidates, with_label, key=len)
        return [pods for group in candidates if group[0].selected(selector) for pods in group]


# ---- host ports


def ports_taken(cluster: Cluster, placed: Sequence[Pods]) -> Iterator[tuple[str, str]]:
    """Yield the new pods that need a host port which another pod on their node has."""
    with_ports = [pods for pods in placed if pods.neighbours.host_ports]
    if not with_ports:
        return
    addresses: dict[tuple[str, int, str], set[str]] = defaultdict(set)  # by node, port and protocol
    for pod in (*cluster.running, *cluster.foreign):
        for port in pod.neighbours.host_ports:
            addresses[pod.node, port.port, port.protocol].add(port.address)
    for pods in with_ports:
        for port in pods.neighbours.host_ports:
            taken = addresses[pods.node.name, port.port, port.protocol]
            if pods.count > 1 or any(_overlap(port.address, address) for address in taken):
                yield pods.where, f"host port {port.port}/{port.protocol} is used twice"
        # The ports are taken only now, because a pod does not conflict with itself.
        for port in pods.neighbours.host_ports:
            addresses[pods.node.name, port.port, port.protocol].add(port.address)


def _overlap(address: str, other: str) -> bool:
    return address == other or _ALL_ADDRESSES in (address, other)


# ---- anti-affinity


def _check_anti_affinity(everyone: Sequence[Pods]) -> Iterator[tuple[str, str]]:
    """No pod shares a domain with one that its term selects. The rule binds both, so their order does not matter."""
    keys = {term.topology_key for pods in everyone for term in pods.neighbours.anti_affinity}
    pods_in: dict[_Domain, list[Pods]] = defaultdict(list)
    for pods in everyone:
        for domain in pods.domains(keys):
            pods_in[domain].append(pods)
    for owner in everyone:
        for term in owner.neighbours.anti_affinity:
            key = term.topology_key
            if key not in owner.node.labels:
                continue
            value = owner.node.labels[key]
            intruder = next((other for other in pods_in[key, value] if _repels(owner, term, other)), None)
            if intruder is not None:
                where = owner.where if owner.is_new else intruder.where
                who = intruder.where if intruder.is_new else "a running pod"
                yield where, f"{who} is also in {key}={value}"


def _repels(owner: Pods, term: PodAffinityTerm, other: Pods) -> bool:
    if not owner.is_new and not other.is_new:
        return False  # the placement did not bring them together
    if other is owner and owner.count == 1:
        return False  # a pod does not repel itself
    return other.selected(term.selector)


# ---- affinity


def _check_affinity(placed: Sequence[Pods], select: Select) -> Iterator[tuple[str, str]]:
    """In the domain of each of its terms, a new pod needs a pod that matches all of its terms."""
    peers_by_terms: dict[tuple[PodAffinityTerm, ...], list[Pods]] = defaultdict(list)
    for pods in placed:
        terms = pods.neighbours.affinity
        if missing := _missing_keys(pods.node, terms):
            yield pods.where, f"node {pods.node.name} has no label {missing[0]}"
        elif terms:
            peers_by_terms[terms].append(pods)
    for terms, peers in peers_by_terms.items():
        keys = [term.topology_key for term in terms]
        unmatched = _domains_without_match(terms, peers, select)
        for pods in peers:
            if pods.domains(keys) & unmatched:
                yield pods.where, f"no matching pod is in the same {', '.join(keys)}"


def _domains_without_match(terms: Sequence[PodAffinityTerm], peers: Sequence[Pods], select: Select) -> set[_Domain]:
    """Return the domains that none of ``peers``, the new pods with these terms, could have been the first to enter."""
    keys = [term.topology_key for term in terms]
    selector = [requirement for term in terms for requirement in term.selector]
    # The first peer in a domain cannot rely on another peer. Its match is running, or has other terms.
    anchors = [pods for pods in select(selector) if not pods.is_new or pods.neighbours.affinity != terms]
    entered = {domain for pods in peers for domain in pods.domains(keys)}
    anchored = {domain for pods in anchors for domain in pods.domains(keys)}
    unmatched = entered - anchored
    if any(pods.domains(keys) for pods in anchors if not pods.is_new):
        return unmatched
    # While no pod matches, one that matches its own terms may go anywhere. Assume that the most helpful one did.
    left_by_first = [unmatched - first.domains(keys) for first in peers if first.selected(selector)]
    return min(left_by_first, key=len, default=unmatched)


def _missing_keys(node: Node, rules: Iterable[PodAffinityTerm | SpreadConstraint]) -> list[str]:
    return [rule.topology_key for rule in rules if rule.topology_key not in node.labels]


# ---- topology spread


@dataclass(frozen=True, slots=True)
class _SpreadCounts:
    """The counts that the last of some peers saw in its domain, in the order that suits it best. Peers are new pods
    with the same spread and node constraints."""

    in_domain: Counter[str]
    """The selected pods that must have been there: the running ones and the peers."""
    fewest: int
    """The most that the emptiest domain can have had: its count after the whole placement."""


def _check_spread(cluster: Cluster, placed: Sequence[Pods], select: Select) -> Iterator[tuple[str, str]]:
    """A new pod's domain has at most maxSkew more selected pods than the emptiest domain."""
    counts_of: dict[object, _SpreadCounts] = {}
    for pods in placed:
        spread = pods.neighbours.spread
        if missing := _missing_keys(pods.node, spread):
            yield pods.where, f"node {pods.node.name} has no label {missing[0]}"
            continue
        for constraint in spread:
            rules = (constraint, spread, pods.constraints)
            if rules not in counts_of:
                counts_of[rules] = _count_spread(cluster, pods, constraint, select(constraint.selector))
            domain = pods.node.labels[constraint.topology_key]
            here = counts_of[rules].in_domain[domain]
            fewest = counts_of[rules].fewest
            if here - fewest > constraint.max_skew:
                skew = f"{here} pods in {constraint.topology_key}={domain}, {fewest} in another domain"
                yield pods.where, f"{skew}: maxSkew is {constraint.max_skew}"


def _count_spread(
    cluster: Cluster, owner: Pods, constraint: SpreadConstraint, selected: Sequence[Pods]
) -> _SpreadCounts:
    # Only the nodes that the owner's selectors allow are counted, and only if they have all of its topology keys.
    domain_of = {
        node.name: node.labels[constraint.topology_key]
        for node in cluster.nodes
        if not _missing_keys(node, owner.neighbours.spread) and off_by_labels(node, owner.constraints) is None
    }
    final = dict.fromkeys(domain_of.values(), 0)
    certain = Counter[str]()
    for pods in selected:
        if pods.node.name not in domain_of or pods.is_terminating:
            continue
        domain = domain_of[pods.node.name]
        final[domain] += pods.count
        is_peer = pods.neighbours.spread == owner.neighbours.spread and pods.constraints == owner.constraints
        if is_peer or not pods.is_new:
            certain[domain] += pods.count
    if len(final) < constraint.min_domains:
        return _SpreadCounts(certain, fewest=0)  # a missing domain counts as empty
    return _SpreadCounts(certain, fewest=min(final.values(), default=0))
