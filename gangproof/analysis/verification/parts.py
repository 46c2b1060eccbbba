"""Splits the waiting work into parts that share no node and no quota, so that each can be searched on its own."""

import functools
from collections import Counter
from collections.abc import Collection, Hashable, Iterable
from dataclasses import dataclass, field

from gangproof.analysis.verification.quotas import Quota, Quotas, reserved_excess
from reference.cluster import Constraints, InterPodConstraints, Resources, RunningPod
from reference.dynamics import Gang, Model, State

_Kind = tuple[Resources, Constraints, InterPodConstraints]


@dataclass(slots=True)
class Part:
    """Waiting gangs that compete, and all workloads that hold or want their nodes and quotas."""

    gangs: set[str] = field(default_factory=set)
    workloads: set[str] = field(default_factory=set)
    places: set[Hashable] = field(default_factory=set)
    """The names of its nodes, and its quotas."""


def split(model: Model, state: State, evictable: Collection[str] = (), *, with_copies: bool = False) -> list[Part]:
    """Return the parts of a state. A running workload can be in several, because it ends regardless of them.
    One with an ``evictable`` pod returns, and so connects all the nodes that it can use.

    ``with_copies`` gives parts that stay apart however many copies of their gangs arrive, running ones included.
    """
    footprints = _Footprints(model, state, with_copies)
    parts: list[Part] = []
    members = {**{name: own for name, (own, _) in state.members.items()}, **state.absent}
    running = []
    for name, gangs in members.items():
        if waiting := [gang for gang in gangs if with_copies or gang.lacks_pods]:
            places = footprints.held(name, gangs) | footprints.wanted(_kinds(waiting))
            parts = _merged(parts, Part({gang.name for gang in waiting}, {name}, places))
        else:
            running.append(name)
    if evictable:
        for name in running:
            if any(pod.name in evictable for pod in state.pods_of(name)):
                kinds = (*_kinds(members[name]), *map(_kind, state.members[name][1]))
                parts = _merged(
                    parts, Part(set(), {name}, footprints.held(name, members[name]) | footprints.wanted(kinds))
                )
    outside: dict[_Kind, set[Hashable]] = {}
    for pod in (pod for pod in state.base.foreign if pod.name in evictable and not pod.is_pinned):
        outside.setdefault(_kind(pod), set()).add(pod.node)
    for kind, nodes in outside.items():
        parts = _merged(parts, Part(set(), set(), nodes | footprints.wanted([kind])))
    for name in running:
        places = footprints.held(name, members[name])
        for part in parts:
            if not part.places.isdisjoint(places):
                part.workloads.add(name)
    return [part for part in parts if part.gangs]


def _merged(parts: list[Part], new: Part) -> list[Part]:
    touching = [each for each in parts if not each.places.isdisjoint(new.places)]
    if not touching:
        return [*parts, new]
    for each in (new, *touching[1:]):
        touching[0].gangs |= each.gangs
        touching[0].workloads |= each.workloads
        touching[0].places |= each.places
    return [each for each in parts if not any(each is other for other in touching[1:])]


def _kind(pod: RunningPod) -> _Kind:
    return pod.resources, pod.constraints, pod.neighbours


def _kinds(gangs: Iterable[Gang]) -> list[_Kind]:
    return [(g.pod_resource, g.constraints, g.neighbours) for gang in gangs for g in gang.definition.task_groups]


class _Footprints:
    def __init__(self, model: Model, state: State, with_copies: bool) -> None:
        self._with_copies = with_copies
        self._model, self._state, self._quotas = model, state, Quotas(model.cluster)
        nodes = state.base.nodes
        self._admitting = functools.cache(lambda wanted: frozenset(n.name for n in nodes if n.admits(wanted)))
        self._large_enough = functools.cache(
            lambda request: frozenset(n.name for n in nodes if n.counted(request).fits_in(n.capacity))
        )
        self._nodes, self._domains = functools.cache(self._usable_nodes), functools.cache(self._nodes_in_domains)
        gangs = [*state.gangs.values(), *(gang for own in state.absent.values() for gang in own)]
        demand = self._quotas.usage(state.pods.values())
        applications = Counter(
            quota
            for queue, user, _ in {(pod.queue, pod.user, pod.application) for pod in state.pods.values()}
            for quota in self._quotas.of(queue, user)
        )
        for app in (gang.definition for gang in gangs if gang.lacks_pods):
            for quota in self._quotas.of(app.queue, app.user):
                applications[quota] += 1
                for group in app.task_groups:
                    demand[quota] = demand.get(quota, Resources()) + group.pod_resource * group.max_pods
        for app in (gang.definition for gang in gangs if gang.definition.min_resources):
            for quota in self._quotas.of(app.queue, app.user):
                demand[quota] = demand.get(quota, Resources()) + reserved_excess(app)
        self._binding = {
            quota
            for quota, used in demand.items()
            if not used.fits_in_limit(quota.maximum)
            or applications[quota] > (quota.applications or applications[quota])
        }
        """A quota that has room for everything at once connects nothing."""
        self._pod_quotas = {pod: quota.name for quota in model.cluster.resource_quotas for pod, _ in quota.pods}

    def _usable_nodes(self, request: Resources, constraints: Constraints) -> frozenset[str]:
        return self._admitting(constraints) & self._large_enough(request)

    def _nodes_in_domains(self, names: frozenset[str], key: str) -> set[str]:
        nodes = [node for node in self._state.base.nodes if key in node.labels]
        values = {node.labels[key] for node in nodes if node.name in names}
        return {node.name for node in nodes if node.labels[key] in values}

    def _limits(self, quotas: Iterable[Quota]) -> set[Hashable]:
        return {each for each in quotas if self._with_copies or each in self._binding}

    def held(self, name: str, gangs: Collection[Gang]) -> set[Hashable]:
        pods = self._state.pods_of(name)
        found: set[Hashable] = {pod.node for pod in pods}
        for node, key in {(pod.node, term.topology_key) for pod in pods for term in pod.neighbours.anti_affinity}:
            found |= self._domains(frozenset({node}), key)
        found |= self._limits(
            quota for key in {(pod.queue, pod.user) for pod in pods} for quota in self._quotas.of(*key)
        )
        found |= self._limits(q for gang in gangs for q in self._quotas.of(gang.definition.queue, gang.definition.user))
        found.update(each for gang in gangs for each in self._model.scheduler.shared(self._state, gang))
        found.update(("quota", each) for gang in gangs for each in self._model.admission.quotas_of(gang.name))
        found.update(("quota", self._pod_quotas[pod.name]) for pod in pods if pod.name in self._pod_quotas)
        return found

    def wanted(self, kinds: Iterable[_Kind]) -> set[Hashable]:
        found: set[Hashable] = set()
        for request, constraints, rules in kinds:
            if rules.affinity or rules.spread:  # a pod on any node can count for these
                return {node.name for node in self._state.base.nodes}
            found |= (nodes := self._nodes(request, constraints))
            for term in rules.anti_affinity:
                found |= self._domains(nodes, term.topology_key)
        return found
