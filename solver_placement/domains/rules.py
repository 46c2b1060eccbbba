"""Separates the rules that concern one gang alone from the rest of the problem."""

import functools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from reference.cluster import Application, Cluster, Operator, PodAffinityTerm, Requirement, TaskGroup
from reference.cluster.features import Feature
from reference.cluster.fewer_features import reduce_to
from reference.cluster.neighbours import Selector
from reference.framework.neighbourhood import Neighbourhood, selects
from solver_placement.classes.host_ports import ports_as_anti_affinity
from solver_placement.classes.one_per_node import as_resources
from solver_placement.classes.options import groups_below

Member = tuple[str, TaskGroup]
"""A gang's name and one of its task groups."""


@dataclass(frozen=True, slots=True)
class Scope:
    """The pods of ``groups`` share one domain of ``keys``. Unless ``is_exact``, the gang's rule asks for less."""

    keys: tuple[str, ...]
    groups: frozenset[str]
    is_exact: bool = True


@dataclass(frozen=True, slots=True)
class GangRules:
    """A gang's rules about its own pods, without their labels. A placement that obeys them is valid."""

    scopes: tuple[Scope, ...]
    apart: frozenset[tuple[str, str, str]]
    """A label key and two groups, possibly the same, whose pods may not share a domain."""
    needs: tuple[tuple[str, frozenset[str]], ...]
    """A group, and the groups of which its affinity needs one."""


def separate(cluster: Cluster) -> tuple[Cluster, dict[str, GangRules]]:
    """Return a relaxation of ``cluster``, and the rules that it lacks for each gang.

    A gang is not listed if it has a spread, or a rule about other waiting gangs that is no resource.
    """
    cluster = ports_as_anti_affinity(cluster)
    reader = _Reader(cluster)
    read = [reader.read(app) for app in cluster.applications]
    lowered = as_resources(replace(cluster, applications=tuple(app for app, _ in read)))
    rules = {
        app.name: own
        for app, (_, own) in zip(lowered.applications, read, strict=True)
        if own and not any(group.neighbours.has_required_rules for group in app.task_groups)
    }
    dropped = {Feature.TOPOLOGY, Feature.POD_AFFINITY, Feature.SPREAD}
    return reduce_to(lowered, frozenset(Feature) - dropped, "")[0], rules


def _topology(app: Application) -> Iterator[Scope]:
    owners = [(app.topology, [group.name for group in app.task_groups])]
    owners += [(each.topology, list(groups_below(app, each.name))) for each in app.composites]
    owners += [(group.topology, [group.name]) for group in app.task_groups]
    return (Scope(near.keys, frozenset(names)) for nears, names in owners for near in nears if near.required)


class _Reader:
    """Rules about bound pods become node affinity, which says exactly the same."""

    def __init__(self, cluster: Cluster) -> None:
        self._around = Neighbourhood.of(cluster)
        self._members = [(app.name, group) for app in cluster.applications for group in app.task_groups]
        self._by_label: dict[tuple[str, str], list[Member]] = {}
        self._carriers: dict[tuple[PodAffinityTerm, ...], set[str]] = {}
        for name, group in self._members:
            self._carriers.setdefault(group.neighbours.affinity, set()).add(name)
            for label in group.neighbours.labels:
                self._by_label.setdefault(label, []).append((name, group))
        self._waiting = functools.cache(self._select)
        self._bound = functools.cache(self._domains)

    def read(self, app: Application) -> tuple[Application, GangRules | None]:
        """Return the gang without the terms that its rules cover. There are no rules if an affinity is not covered."""
        scopes, apart, needs = list(_topology(app)), set[tuple[str, str, str]](), list[tuple[str, frozenset[str]]]()
        groups, is_covered = [], True
        for group in app.task_groups:
            own, required = group.neighbours, list(self._repelled(group))
            inner = [t for t in own.anti_affinity if all(name == app.name for name, _ in self._waiting(t.selector))]
            apart |= {(t.topology_key, group.name, other.name) for t in inner for _, other in self._waiting(t.selector)}
            selector = tuple(each for term in own.affinity for each in term.selector)
            near = [(term.topology_key, self._bound(selector, term.topology_key)) for term in own.affinity]
            selected = self._waiting(selector) if near else []
            is_closed = all(other.neighbours.affinity == own.affinity for _, other in selected)
            if any(values for _, values in near):
                is_covered &= is_closed
                required += [Requirement(key, Operator.IN, values) for key, values in near if is_closed]
            elif near:
                is_covered &= self._carriers[own.affinity] == {app.name}
                company = frozenset(other.name for name, other in selected if name == app.name)
                is_covered &= bool(company)
                alike = {other.name for other in app.task_groups if other.neighbours.affinity == own.affinity}
                scopes += [Scope((key,), company | alike, is_closed) for key, _ in near]
                needs.append((group.name, company))
            if inner or near or required:
                left = replace(own, affinity=(), anti_affinity=tuple(t for t in own.anti_affinity if t not in inner))
                group = _narrowed(replace(group, neighbours=left), required)
            groups.append(group)
        rules = GangRules(tuple(dict.fromkeys(scopes)), frozenset(apart), tuple(needs))
        return replace(app, task_groups=tuple(groups)), rules if is_covered else None

    def _select(self, selector: Selector) -> list[Member]:
        choices = [
            [self._by_label.get((each.key, value), []) for value in dict.fromkeys(each.values)]
            for each in selector
            if each.operator is Operator.IN
        ]
        fewest = min(choices, key=lambda lists: sum(map(len, lists)), default=[self._members])
        return [member for members in fewest for member in members if selects(selector, member[1].neighbours)]

    def _domains(self, selector: Selector, key: str) -> tuple[str, ...]:
        """Return the domains that have a bound pod which ``selector`` matches."""
        return tuple(sorted({node.labels[key] for node, _ in self._around.selected(selector) if key in node.labels}))

    def _repelled(self, group: TaskGroup) -> Iterator[Requirement]:
        """Yield the anti-affinity between the group and bound pods, in both directions."""
        avoided = [(t.topology_key, self._bound(t.selector, t.topology_key)) for t in group.neighbours.anti_affinity]
        for key, where in self._around.anti_affinity.selecting(group.neighbours):
            labels = (self._around.nodes[node].labels for node in where)
            avoided.append((key, tuple(sorted({each[key] for each in labels if key in each}))))
        return (Requirement(key, Operator.NOT_IN, values) for key, values in avoided if values)


def _narrowed(group: TaskGroup, required: Sequence[Requirement]) -> TaskGroup:
    if not required:
        return group
    terms = group.constraints.affinity_terms
    # An empty term matches no node, and must stay empty.
    terms = tuple(term and (*term, *required) for term in terms) or (tuple(required),)
    return replace(group, constraints=replace(group.constraints, affinity_terms=terms))
