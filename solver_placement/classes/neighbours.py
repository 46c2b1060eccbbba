"""Inter-pod rules as constraints on pod counts by class and domain.

A place is a node, or a class of nodes in the same domains. The rules match ``reference.validate.neighbours``.
``allows`` is Kubernetes' check for one more pod, which is at least as strict.
"""

import functools
from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import dataclass, replace

import numpy as np
import numpy.typing as npt

from reference.cluster import Cluster, InterPodConstraints, Node, TaskGroup
from reference.cluster.features import repelling_terms
from reference.cluster.neighbours import Selector
from reference.framework.neighbourhood import selects_labels

Numbers = npt.NDArray[np.int64]
Mask = npt.NDArray[np.bool_]


def company(neighbours: InterPodConstraints) -> Iterator[Selector]:
    """Yield the selectors of the pods that this pod may depend on, through affinity or spread."""
    if neighbours.affinity:
        yield tuple(requirement for term in neighbours.affinity for requirement in term.selector)
    yield from (each.selector for each in neighbours.spread)


@dataclass(frozen=True, slots=True, eq=False)
class Level:
    """``domain[p]`` is the domain of place p, or -1. ``running[d]`` counts the selected running pods in domain d.

    Arrays by domain have one extra entry, so -1 is a valid index.
    """

    domain: Numbers
    running: Numbers

    def tally(self, by_place: Numbers) -> Numbers:
        """Sum counts by place into counts by domain."""
        found = np.zeros_like(self.running)
        np.add.at(found, self.domain, by_place)
        return found


@dataclass(frozen=True, slots=True, eq=False)
class Apart:
    """Anti-affinity: no ``selected`` pod shares a domain with a carrier. ``guards`` counts running carriers."""

    carriers: frozenset[int]
    selected: frozenset[int]
    level: Level
    guards: Numbers

    def allows(self, t: int, carriers: Numbers, selected: Numbers) -> Mask:
        """Return the places that accept one more pod of class ``t``, given the pod counts by place."""
        conflicts = (t in self.carriers) * (self.level.tally(selected) + self.level.running)
        conflicts += (t in self.selected) * (self.level.tally(carriers) + self.guards)
        allowed: Mask = (self.level.domain < 0) | (conflicts[self.level.domain] == 0)
        return allowed


@dataclass(frozen=True, slots=True, eq=False)
class Together:
    """Affinity: ``carriers`` need a ``selected`` pod in their domain at every level. The first pod is exempt."""

    carriers: frozenset[int]
    selected: frozenset[int]
    levels: tuple[Level, ...]

    def allows(self, t: int, carriers: Numbers, selected: Numbers) -> Mask:
        allowed = np.ones(len(carriers), np.bool_)
        there = [level.tally(selected) + level.running for level in self.levels]
        first = t in self.selected and not any(each[:-1].any() for each in there)
        if t in self.carriers:
            for level, each in zip(self.levels, there, strict=True):
                allowed &= (level.domain >= 0) & (first | (each[level.domain] > 0))
        return allowed


@dataclass(frozen=True, slots=True, eq=False)
class Even:
    """Topology spread. A domain that is not ``certain`` has only nodes to launch, and counts once one holds a pod."""

    carriers: frozenset[int]
    selected: frozenset[int]
    level: Level
    certain: frozenset[int]
    max_skew: int
    min_domains: int

    def allows(self, t: int, carriers: Numbers, selected: Numbers) -> Mask:
        """The result holds whichever nodes are launched."""
        if t not in self.carriers:
            return np.ones(len(carriers), np.bool_)
        there = self.level.tally(selected) + self.level.running
        fewest = int(there[:-1].min()) if len(self.certain) >= self.min_domains else 0
        skew = there[self.level.domain] + (t in self.selected) - fewest
        return np.logical_and(self.level.domain >= 0, skew <= self.max_skew)


Rule = Apart | Together | Even


def rules_of(
    cluster: Cluster, groups: Sequence[TaskGroup], places: Sequence[Node], optional: Collection[str] = ()
) -> list[Rule]:
    """Return the rules for ``groups`` at ``places``. ``optional`` names the nodes that exist only if launched."""
    tables = _Tables(cluster, groups, places)
    rules: list[Rule] = [*_apart(tables), *_together(tables, groups), *_even(tables, groups, optional)]
    return [rule for rule in rules if rule.carriers or rule.selected]


def _apart(tables: _Tables) -> Iterator[Apart]:
    everyone = dict.fromkeys((*tables.classes, *tables.running))
    for term in dict.fromkeys(term for each in everyone for term in each.anti_affinity):
        carriers = frozenset(t for each, ts in tables.classes.items() if term in each.anti_affinity for t in ts)
        if not carriers and not tables.selected(term.selector):
            continue
        domains = tables.domains(term.topology_key)
        guards = tables.count(domains, [nodes for each, nodes in tables.running.items() if term in each.anti_affinity])
        yield Apart(carriers, tables.selected(term.selector), tables.level(domains, term.selector), guards)


def _together(tables: _Tables, groups: Sequence[TaskGroup]) -> Iterator[Together]:
    for terms, each in {each.affinity: each for each in tables.classes if each.affinity}.items():
        carriers = frozenset(t for t, group in enumerate(groups) if group.neighbours.affinity == terms)
        selector = next(company(each))
        levels = tuple(tables.level(tables.domains(term.topology_key), selector) for term in terms)
        yield Together(carriers, tables.selected(selector), levels)


def _even(tables: _Tables, groups: Sequence[TaskGroup], optional: Collection[str]) -> Iterator[Even]:
    spreading = [(group.neighbours.spread, group.constraints) for group in groups]
    for spread, constraints in dict.fromkeys(pair for pair in spreading if pair[0]):
        carriers = frozenset(t for t, pair in enumerate(spreading) if pair == (spread, constraints))
        labelled = (node for node in tables.bare if all(one.topology_key in node.labels for one in spread))
        eligible = [node for node in labelled if node.admits(constraints)]
        for one in spread:
            domains = _numbered(eligible, one.topology_key)
            certain = frozenset(d for name, d in domains.items() if name not in optional)
            level = tables.level(domains, one.selector, is_spread=True)
            yield Even(carriers, tables.selected(one.selector), level, certain, one.max_skew, one.min_domains)


def _numbered(nodes: Sequence[Node], key: str) -> dict[str, int]:
    """Return the domain number of each node that has the label ``key``."""
    numbers: dict[str, int] = {}
    return {node.name: numbers.setdefault(node.labels[key], len(numbers)) for node in nodes if key in node.labels}


class _Tables:
    """Pod classes and the nodes of running pods, grouped by their labels and inter-pod rules."""

    def __init__(self, cluster: Cluster, groups: Sequence[TaskGroup], places: Sequence[Node]) -> None:
        self.nodes, self.places = cluster.nodes, places
        self.domains = functools.cache(functools.partial(_numbered, cluster.nodes))
        self.classes: dict[InterPodConstraints, list[int]] = {}
        for t, group in enumerate(groups):
            self.classes.setdefault(group.neighbours, []).append(t)
        self.running: dict[InterPodConstraints, list[str]] = {}
        self.lasting: dict[InterPodConstraints, list[str]] = {}
        for pod in (*cluster.running, *cluster.foreign):
            self.running.setdefault(pod.neighbours, []).append(pod.node)
            if not pod.is_terminating:
                self.lasting.setdefault(pod.neighbours, []).append(pod.node)

    @functools.cached_property
    def bare(self) -> list[Node]:
        """Spread counts the domains of tainted and cordoned nodes too."""
        return [replace(n, taints=(), schedulable=True) if n.taints or not n.schedulable else n for n in self.nodes]

    def selected(self, selector: Selector) -> frozenset[int]:
        return frozenset(t for each, ts in self.classes.items() if selects_labels(selector, each.labels) for t in ts)

    def count(self, domains: dict[str, int], nodes: Sequence[list[str]]) -> Numbers:
        found = np.zeros(max(domains.values(), default=-1) + 2, np.int64)
        for d, n in Counter(domains[node] for each in nodes for node in each if node in domains).items():
            found[d] = n
        return found

    def level(self, domains: dict[str, int], selector: Selector, is_spread: bool = False) -> Level:
        pods = self.lasting if is_spread else self.running  # topology spread ignores terminating pods
        running = self.count(domains, [nodes for each, nodes in pods.items() if selects_labels(selector, each.labels)])
        return Level(np.array([domains.get(node.name, -1) for node in self.places], np.int64), running)


class Tags:
    """Tags that are equal for pods, or for nodes, that no inter-pod rule distinguishes."""

    def __init__(self, cluster: Cluster) -> None:
        groups = [group for app in cluster.applications for group in app.task_groups]
        waiting = {group.neighbours for group in groups}
        repelling = {term for each in waiting for term in each.anti_affinity} | repelling_terms(cluster)
        self.company = {selector for each in waiting for selector in company(each)}
        self._selectors = self.company | {term.selector for term in repelling}
        self._selecting: dict[InterPodConstraints, frozenset[Selector]] = {}
        self._keys = {term.topology_key for term in repelling.union(*(each.affinity for each in waiting))}
        for group in groups:
            if group.neighbours.spread:
                self._keys |= {each.topology_key for each in group.neighbours.spread}
                self._keys |= {key for key, _ in group.constraints.node_selector}
                self._keys |= {each.key for term in group.constraints.affinity_terms for each in term}
        if cluster.settings.kueue and any(each.spread for each in waiting):
            self._keys |= {key for flavor in cluster.settings.kueue.flavors for key, _ in flavor.node_labels}

    def pod(self, group: TaskGroup) -> Hashable:
        """Return the pod's own rules and the selectors that match it."""
        own = group.neighbours
        if own not in self._selecting:
            self._selecting[own] = frozenset(each for each in self._selectors if selects_labels(each, own.labels))
        return own.affinity, own.anti_affinity, own.spread and (own.spread, group.constraints), self._selecting[own]

    def node(self, node: Node) -> Hashable:
        """Return the node's labels that some rule uses."""
        return frozenset(pair for pair in node.labels.items() if pair[0] in self._keys)
