"""Validates the rules between pods: affinity, anti-affinity, topology spread and host ports.

Kubernetes checks a pod only when it is scheduled, and a placement has no order. A violation is therefore reported only
if no order of the pods could avoid it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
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


@dataclass(frozen=True, slots=True)
class Pods:
    """``count`` identical pods on one node. ``where`` locates new pods, and is empty for running ones."""

    where: str
    node: Node
    count: int
    neighbours: InterPodConstraints
    constraints: Constraints = ANYWHERE
    is_terminating: bool = False

    def selected(self, selector: Sequence[Requirement]) -> bool:
        """Return whether ``selector`` matches them."""
        labels = dict(self.neighbours.labels)
        return all(matches(requirement, labels) for requirement in selector)


Select = Callable[[Sequence[Requirement]], list[Pods]]
"""Returns the new and running pods that a selector matches."""


def neighbours_broken(cluster: Cluster, placed: Sequence[Pods]) -> Iterator[Broken]:
    """Yield the rules that ``placed`` violates, given the running pods."""
    node_of = {node.name: node for node in cluster.nodes}
    # Unless a new pod has rules of its own, only the anti-affinity of bound pods matters.
    looks = any(each.neighbours.affinity or each.neighbours.anti_affinity or each.neighbours.spread for each in placed)
    running = [
        Pods("", node_of[p.node], 1, p.neighbours, is_terminating=p.is_terminating)
        for p in (*cluster.running, *cluster.foreign)
        if p.node in node_of and (looks or p.neighbours.anti_affinity)
    ]
    if not looks and not running:
        return
    everyone = [*placed, *running]
    yield from _too_near(everyone)
    alike: dict[object, list[Pods]] = {}
    for pods in everyone:
        alike.setdefault(pods.neighbours.labels, []).append(pods)

    with_label: dict[tuple[str, str], list[list[Pods]]] = {}
    for each in alike.values():
        for label in each[0].neighbours.labels:
            with_label.setdefault(label, []).append(each)

    def select(selector: Sequence[Requirement]) -> list[Pods]:
        named = (with_label.get((r.key, r.values[0]), []) for r in selector if _names_one_value(r))
        candidates = min(named, key=len, default=alike.values())
        return [pods for each in candidates if each[0].selected(selector) for pods in each]

    yield from _too_far(placed, select)
    yield from _uneven(cluster, placed, select)


def _names_one_value(requirement: Requirement) -> bool:
    return requirement.operator is Operator.IN and len(requirement.values) == 1


def ports_taken(cluster: Cluster, placed: Sequence[Pods]) -> Iterator[tuple[str, str]]:
    """Yield the new pods that need a host port which another pod on their node has."""
    wanting = [each for each in placed if each.neighbours.host_ports]
    taken: dict[tuple[str, int, str], set[str]] = {}
    for pod in (*cluster.running, *cluster.foreign) if wanting else ():
        for port in pod.neighbours.host_ports:
            taken.setdefault((pod.node, port.port, port.protocol), set()).add(port.address)
    for each in wanting:
        keys = [((each.node.name, port.port, port.protocol), port.address) for port in each.neighbours.host_ports]
        for key, address in keys:
            others = taken.get(key, set())
            if each.count > 1 or others & {address, "0.0.0.0"} or (others and address == "0.0.0.0"):
                yield each.where, f"host port {key[1]}/{key[2]} is used twice"
        for key, address in keys:
            taken.setdefault(key, set()).add(address)


def _too_near(everyone: Sequence[Pods]) -> Iterator[Broken]:
    keys = {term.topology_key for pods in everyone for term in pods.neighbours.anti_affinity}
    inside: dict[tuple[str, str], list[Pods]] = {}
    for pods in everyone:
        for key in keys & pods.node.labels.keys():
            inside.setdefault((key, pods.node.labels[key]), []).append(pods)
    for mine in everyone:
        for term in mine.neighbours.anti_affinity:
            domain = mine.node.labels.get(term.topology_key)
            for other in inside[term.topology_key, domain] if domain is not None else ():
                counts = (mine.where or other.where) and (other is not mine or mine.count > 1)
                if counts and other.selected(term.selector):
                    place = f"{term.topology_key}={domain}"
                    who = other.where or "a running pod"
                    yield False, mine.where or other.where, f"anti-affinity: {who} is also in {place}"
                    break


def _too_far(placed: Sequence[Pods], select: Select) -> Iterator[Broken]:
    """Check affinity. Of the pods with equal terms, the first in a domain needs a match that runs or has other terms.

    Only one of them can use the exception for the first pod that matches its own selector.
    """
    by_terms: dict[tuple[PodAffinityTerm, ...], list[Pods]] = {}
    for mine in placed:
        terms = mine.neighbours.affinity
        if missing := [term.topology_key for term in terms if term.topology_key not in mine.node.labels]:
            yield False, mine.where, f"affinity: node {mine.node.name} has no label {missing[0]}"
        elif terms:
            by_terms.setdefault(terms, []).append(mine)
    for terms, pods in by_terms.items():
        yield from _without_match(terms, pods, select)


def _without_match(terms: Sequence[PodAffinityTerm], pods: Sequence[Pods], select: Select) -> Iterator[Broken]:
    """Yield those of the new pods with these terms whose domain has no other matching pod."""
    keys = [term.topology_key for term in terms]
    selector = [requirement for term in terms for requirement in term.selector]
    others = [o for o in select(selector) if not o.where or o.neighbours.affinity != terms]
    company = {domain for other in others for domain in _domains(other, keys)}
    lonely = {domain for mine in pods for domain in _domains(mine, keys)} - company
    if not any(not other.where and _domains(other, keys) for other in others):
        firsts = (_domains(mine, keys) for mine in pods if mine.selected(selector))
        lonely = min((lonely - first for first in firsts), key=len, default=lonely)
    for mine in pods:
        if _domains(mine, keys) & lonely:
            yield False, mine.where, f"affinity: no matching pod is in the same {', '.join(keys)}"


def _domains(pods: Pods, keys: Sequence[str]) -> set[tuple[str, str]]:
    return {(key, pods.node.labels[key]) for key in keys if key in pods.node.labels}


def _uneven(cluster: Cluster, placed: Sequence[Pods], select: Select) -> Iterator[Broken]:
    """Check spread. The last pod with a constraint in a domain saw the running pods and all pods like itself."""
    known: dict[object, tuple[Counter[str], int]] = {}
    for mine in placed:
        spread = mine.neighbours.spread
        if missing := [each.topology_key for each in spread if each.topology_key not in mine.node.labels]:
            yield True, mine.where, f"node {mine.node.name} has no label {missing[0]}"
            continue
        for constraint in spread:
            if (like := (constraint, spread, mine.constraints)) not in known:
                known[like] = _counted(cluster, mine, constraint, select(constraint.selector))
            then, fewest = known[like]
            domain = mine.node.labels[constraint.topology_key]
            if then[domain] - fewest > constraint.max_skew:
                skew = f"{then[domain]} pods in {constraint.topology_key}={domain}, {fewest} in another domain"
                yield True, mine.where, f"{skew}: maxSkew is {constraint.max_skew}"


def _counted(
    cluster: Cluster, mine: Pods, constraint: SpreadConstraint, selected: Sequence[Pods]
) -> tuple[Counter[str], int]:
    """Count by domain the selected pods that run or are like ``mine``, and return the global minimum too."""
    keys = [each.topology_key for each in mine.neighbours.spread]
    eligible = {
        node.name: node.labels[constraint.topology_key]
        for node in cluster.nodes
        if all(key in node.labels for key in keys) and off_by_labels(node, mine.constraints) is None
    }
    counts, then = dict.fromkeys(eligible.values(), 0), Counter[str]()
    for other in selected:
        if other.node.name in eligible and not other.is_terminating:
            counts[eligible[other.node.name]] += other.count
            alike = other.neighbours.spread == mine.neighbours.spread and other.constraints == mine.constraints
            if alike or not other.where:
                then[eligible[other.node.name]] += other.count
    return then, min(counts.values(), default=0) if len(counts) >= constraint.min_domains else 0
