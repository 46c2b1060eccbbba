"""A partition with the queues of a cluster and the usage of its running pods."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import fields, replace
from functools import cached_property

from reference.cluster import NOTHING, PODS, Cluster, Node, Queue, Resources, RunningPod, total
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, QueueProperties, YuniKornSettings
from reference.schedulers.yunikorn.current.application import Application
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.partition_state import PartitionOptions
from reference.schedulers.yunikorn.current.queue import ROOT, QueueConfig
from reference.schedulers.yunikorn.current.releases import Removed
from reference.schedulers.yunikorn.nodes import Nodes
from reference.schedulers.yunikorn.options import NodeOrder


class ClusterPartition(Partition):
    """Starts without nodes. ``queue_names`` maps the cluster's queue names to the partition's.

    Running pods never end, so they are only usage and not allocations. The root's maximum is the total of the nodes, or
    the cluster's own maximum if that is less.
    """

    def __init__(self, cluster: Cluster, node_order: NodeOrder, preemption: bool = False) -> None:
        settings = cluster.settings.yunikorn or YuniKornSettings()
        properties = dict(settings.queues)
        root = cluster.queues.root
        named = list(_named(root, ROOT, cluster.settings.yunikorn is not None))
        configs = [_config(queue, name, properties.get(queue.name, DEFAULT_PROPERTIES)) for queue, name in named]
        self.queue_names = {queue.name: name for queue, name in named}
        if root.is_leaf:  # YuniKorn's root runs no applications
            configs.append(QueueConfig(f"{ROOT}.default", sort_policy=root.sort_policy))
            self.queue_names[root.name] = configs[-1].name
        options = PartitionOptions(node_order, preemption=preemption, resource_weights=settings.resource_weights)
        super().__init__(configs, options)
        by_queue: dict[str, list[RunningPod]] = {}
        for pod in cluster.running:
            by_queue.setdefault(pod.queue, []).append(pod)
        applications: dict[str, set[str]] = {name: set() for _, name in named}
        for own, pods in by_queue.items():
            path = [name for queue, name in reversed(named) if f"{own}.".startswith(f"{queue.name}.")]
            used = total(pod.resources for pod in pods)
            for name in path:
                self.queues[name].allocated += used
                applications[name].update(pod.application for pod in pods if pod.application)
            for pod in pods if self.users.has_limits else ():
                self.users.add_lasting(path, pod.application, pod.user.name, pod.user.groups, pod.resources)
        for queue, name in named:
            self.queues[name].running = len(applications[name]) + (queue.max_applications == 0)
        self._own_maximum, self._size = root.maximum, NOTHING
        self._without_pod_limit = 0
        self._first = {node.name: node for node in cluster.nodes}
        self._running: dict[str, list[RunningPod]] = {}
        for pod in cluster.running:
            self._running.setdefault(pod.node, []).append(pod)
        self._cluster = cluster
        self._away = dict(self._running)
        self._held_away = total(pod.resources for pod in cluster.running)

    @cached_property
    def _foreign(self) -> dict[str, list[RunningPod]]:
        found: dict[str, list[RunningPod]] = {}
        for pod in self._cluster.foreign:
            found.setdefault(pod.node, []).append(pod)
        return found

    def add_node(self, node: Node) -> bool:
        """Add a node. One of the initial cluster comes with its running pods, even after a removal."""
        pods = self._away.pop(node.name, []) if self._first.get(node.name) is node else []
        held = total(pod.resources for pod in pods) if pods else NOTHING
        self._held_away -= held
        added = super().add_node(replace(node, occupied=node.occupied + held) if pods else node)
        for pod in (*pods, *self._foreign.get(node.name, ())) if added and self._first.get(node.name) is node else ():
            self.nodes.around.change(node.name, pod.neighbours, 1, pod.is_terminating)
        return added

    def add_first_nodes(self, empty: Nodes) -> None:
        """Add all nodes of the initial cluster, with their running pods. ``empty`` is their table without pods."""
        self.nodes = nodes = empty.without_pods()
        self.on_node = {name: {} for name in nodes.index}
        for name in [name for name in self._away if name in nodes.index]:
            nodes.occupy(name, total(pod.resources for pod in self._away.pop(name)))
        for pod in (*self._cluster.running, *self._cluster.foreign):
            if pod.node in nodes.index:
                nodes.around.change(pod.node, pod.neighbours, 1, pod.is_terminating)
        self._held_away = total(pod.resources for pods in self._away.values() for pod in pods)
        sizes = Counter(node.capacity for node in nodes.nodes)
        self._size = total(size * count for size, count in sizes.items())
        self._without_pod_limit = sum(count for size, count in sizes.items() if PODS not in size)
        if nodes.index:
            self._update_maximum()

    def add_usage(self, app: Application, resources: Resources) -> None:
        """Only limits read the usage of users, and a cluster's limits do not change."""
        if self.users.has_limits:
            super().add_usage(app, resources)

    def drop_usage(self, app: Application, resources: Resources, ended: bool) -> None:
        if self.users.has_limits:
            super().drop_usage(app, resources, ended)

    def remove_node(self, name: str) -> Removed:
        """Remove a node. Its running pods still count in their queues, but not against the other nodes."""
        if name in self._running and name not in self._away:
            self._away[name] = self._running[name]
            self._held_away += total(pod.resources for pod in self._away[name])
        return super().remove_node(name)

    def change_total(self, capacity: Resources, sign: int) -> None:
        """The root limits pods only if every node does."""
        self._size += capacity * sign
        self._without_pod_limit += sign * (PODS not in capacity)
        self._update_maximum()

    def _update_maximum(self) -> None:
        size = dict(self._size + self._held_away)
        if self._without_pod_limit:
            size.pop(PODS, None)
        self.set_config(ROOT, maximum=Resources(size).min_limit(self._own_maximum))


def _named(queue: Queue, name: str, keep_order: bool) -> Iterator[tuple[Queue, str]]:
    """Yield each queue with its partition name. A dot in a name becomes ``_dot_``, as in YuniKorn's user names."""
    yield queue, name
    # The order of siblings breaks ties, and only YuniKorn's own configuration gives them one.
    for child in queue.children if keep_order else sorted(queue.children, key=lambda each: each.name):
        own = child.name.removeprefix(f"{queue.name}.").replace(".", "_dot_")
        yield from _named(child, f"{name}.{own}", keep_order)


def _config(queue: Queue, name: str, properties: QueueProperties) -> QueueConfig:
    """To YuniKorn, maxapplications 0 means unlimited. A limit of 0 is modelled as 1 with that slot taken."""
    most = 0 if queue.max_applications is None else max(queue.max_applications, 1)
    return QueueConfig(
        name,
        queue.maximum or None,
        NOTHING if queue.guaranteed.is_zero() else queue.guaranteed,
        queue.sort_policy,
        max_applications=most,
        limits=queue.limits,
        **{each.name: getattr(properties, each.name) for each in fields(properties)},
    )
