"""Random workloads that are known to fit, because each is built together with a placement of all its gangs."""

import random
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Application, Assignment, Cluster, Placement, TaskGroup, TopologyConstraint
from reference.framework.quotas import Quotas

MAX_GANGS: Final = 5000
"""Nodes without a pod limit hold tiny pods without end."""
_DOMAINS_TRIED: Final = 8
"""After this many random domains without room, a shape counts as not fitting."""


@dataclass(frozen=True, slots=True)
class Planted:
    """A gang of shape number ``shape``. ``pods`` has the number of the task group and of the node of each pod."""

    shape: int
    pods: tuple[tuple[int, int], ...]

    @property
    def nodes(self) -> set[int]:
        """The numbers of its nodes."""
        return {node for _, node in self.pods}


Workload = tuple[Planted, ...]
"""Gangs in order of submission."""


class Planter:
    """Places copies of the waiting gangs of ``cluster``, within capacities, selectors, topology and queue limits."""

    def __init__(self, cluster: Cluster, chance: random.Random) -> None:
        self.cluster = cluster
        self.shapes = cluster.applications
        self._chance = chance
        self._free = cluster.free_by_node()
        self._idle_quotas = Quotas(cluster)
        self._allowed = [
            [
                [number for number, node in enumerate(cluster.nodes) if node.admits(group.constraints)]
                for group in shape.task_groups
            ]
            for shape in self.shapes
        ]
        self._room: list[Counter[str]] = []
        self._quotas = self._idle_quotas

    def filled(self, kept: Iterable[Planted], shapes: Sequence[int]) -> tuple[list[Planted], list[Planted]]:
        """Return the gangs of ``kept`` that fit, in order, and random gangs of these shapes that fill the rest."""
        self._room = [Counter(self._free[node.name]) for node in self.cluster.nodes]
        self._quotas = self._idle_quotas.copy()
        old = [gang for gang in kept if self._take_gang(gang)]
        new: list[Planted] = []
        hopeful = list(shapes)
        while hopeful and len(old) + len(new) < MAX_GANGS:
            shape = self._chance.choice(hopeful)
            if gang := self._plant(shape):
                new.append(gang)
            else:
                hopeful = [other for other in hopeful if other != shape]
        return old, new

    def twins(self, node: int) -> list[int]:
        """Return the other nodes that hold whatever this one holds."""
        nodes = self.cluster.nodes
        own = [set(allowed) for shape in self._allowed for allowed in shape if node in allowed]
        keys = {key for shape in self.shapes for near in shape.all_topology for key in near.keys} & nodes[
            node
        ].labels.keys()
        return [
            number
            for number, other in enumerate(nodes)
            if number != node
            and self._free[other.name] == self._free[nodes[node].name]
            and keys <= other.labels.keys()
            and all(number in allowed for allowed in own)
        ]

    def _take_gang(self, gang: Planted) -> bool:
        shape = self.shapes[gang.shape]
        if not self._quotas.admits(shape):
            return False
        for group, node in gang.pods:
            self._take(shape.task_groups[group], node, 1)
        self._charge(shape)
        return True

    def _charge(self, shape: Application) -> None:
        if self._quotas.limits(shape.queue):
            self._quotas.charge(shape.queue, shape.placeholder_ask)
            self._quotas.count(replace(shape, name=f"{shape.name}|{self._chance.getrandbits(64)}"))

    def _take(self, group: TaskGroup, node: int, sign: int) -> None:
        room = self._room[node]
        for name, amount in self.cluster.nodes[node].counted(group.pod_resource).items():
            room[name] -= sign * amount

    def _has_room(self, group: TaskGroup, node: int) -> bool:
        room = self._room[node]
        request = self.cluster.nodes[node].counted(group.pod_resource)
        return all(amount <= room[name] for name, amount in request.items() if amount)

    def _plant(self, number: int) -> Planted | None:
        shape = self.shapes[number]
        if not self._quotas.admits(shape):
            return None
        for _ in range(_DOMAINS_TRIED if shape.all_topology else 1):
            if pods := self._pods(shape, self._allowed[number]):
                self._charge(shape)
                return Planted(number, tuple(pods))
        return None

    def _pods(self, shape: Application, allowed: list[list[int]]) -> list[tuple[int, int]]:
        """Take random nodes for all pods, or for none. The first pod of a gang or group decides its domain."""
        pods: list[tuple[int, int]] = []
        for index, group in enumerate(shape.task_groups):
            nodes = [node for node in allowed[index] if self._has_room(group, node)]
            first_of_group = len(pods)
            for _ in range(group.min_member):
                if len(pods) - first_of_group < 2:
                    nodes = self._near(nodes, shape.topology, pods[:1])
                    nodes = self._near(nodes, group.topology, pods[first_of_group:][:1])
                if not nodes:
                    for taken, node in pods:
                        self._take(shape.task_groups[taken], node, -1)
                    return []
                node = self._chance.choice(nodes)
                self._take(group, node, 1)
                pods.append((index, node))
                if not self._has_room(group, node):
                    nodes.remove(node)
        return pods

    def _near(self, nodes: list[int], rules: Sequence[TopologyConstraint], first: list[tuple[int, int]]) -> list[int]:
        """Keep the nodes that are in a domain of each required rule: that of the ``first`` pod, if there is one."""
        for rule in (rule for rule in rules if rule.required):
            domains = {node: rule.domain(self.cluster.nodes[node].labels) for node in nodes}
            wanted = [rule.domain(self.cluster.nodes[node].labels) for _, node in first]
            nodes = [node for node in nodes if domains[node] is not None and wanted in ([], [domains[node]])]
        return nodes

    def gangs(self, workload: Workload) -> tuple[Application, ...]:
        """Return the gangs, named after their shapes. The names sort in order of submission."""
        digits = len(str(len(workload)))
        return tuple(
            replace(
                self.shapes[gang.shape], name=f"{number:0{digits}}-{self.shapes[gang.shape].name}", submitted=number
            )
            for number, gang in enumerate(workload, 1)
        )

    def placement(self, workload: Workload) -> Placement:
        """Return the placement that admits all of ``gangs``."""
        gangs = self.gangs(workload)
        cells = Counter(
            (app.name, app.task_groups[group].name, self.cluster.nodes[node].name)
            for app, gang in zip(gangs, workload, strict=True)
            for group, node in gang.pods
        )
        assignments = tuple(sorted(Assignment(*cell, count) for cell, count in cells.items()))
        return Placement(assignments, tuple(app.name for app in gangs))
