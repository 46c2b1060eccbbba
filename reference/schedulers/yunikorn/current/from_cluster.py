"""A partition with the queues of a cluster and the usage of its running pods."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import fields
from functools import cached_property

from reference.cluster import NOTHING, PODS, Cluster, Node, Queue, Resources, RunningPod, total
from reference.cluster.cards import occupied_by
from reference.cluster.edits import difference
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, QueueProperties, YuniKornSettings
from reference.schedulers.yunikorn.current import accounting
from reference.schedulers.yunikorn.current.application import Application
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.partition_state import PartitionOptions
from reference.schedulers.yunikorn.current.queue import ROOT, QueueConfig
from reference.schedulers.yunikorn.current.releases import Removed
from reference.schedulers.yunikorn.current.states import ApplicationState
from reference.schedulers.yunikorn.nodes import Nodes
from reference.schedulers.yunikorn.options import NodeOrder


class ClusterPartition(Partition):
    """Starts without nodes. ``queue_names`` maps the cluster's queue names to the partition's.

    Running pods never end, so they are only usage and not allocations. The root's maximum is the total of the nodes, or
    the cluster's own maximum if that is less.

    ``last`` is a partition of the same nodes, queues and settings. It gives up its tables, so that only the pods in
    which the two clusters differ are counted.
    """

    def __init__(
        self, cluster: Cluster, node_order: NodeOrder, preemption: bool = False, last: ClusterPartition | None = None
    ) -> None:
        settings = cluster.settings.yunikorn or YuniKornSettings()
        self._tree: _Tree = last._tree if last else _Tree(cluster)
        self.queue_names = self._tree.names
        options = PartitionOptions(node_order, preemption=preemption, resource_weights=settings.resource_weights)
        super().__init__(self._tree.configs, options)
        self._cluster = cluster
        self._changes = difference(last._cluster.running if last else (), cluster.running)
        self._charge_queues(last)
        self._own_maximum, self._size = cluster.queues.root.maximum, NOTHING
        self._without_pod_limit = 0
        self._running: dict[str, list[RunningPod]] = {}
        for pod in cluster.running:
            self._running.setdefault(pod.node, []).append(pod)
        self._away = dict(self._running)
        self._held_away = NOTHING if last else total(pod.resources for pod in cluster.running)

    def _charge_queues(self, last: ClusterPartition | None) -> None:
        if last:
            for name, old in last.queues.items():
                self.queues[name].allocated, self.queues[name].pending = old.allocated, old.pending
        changed: dict[tuple[str, int], list[Resources]] = defaultdict(list)
        for pod, count in self._changes:
            changed[pod.queue, count].append(pod.resources)
        for (own, count), sizes in changed.items():
            used = total(sizes) * count
            for name in self._tree.path(own):
                self.queues[name].allocated += used
        applications: dict[str, set[str]] = defaultdict(set)
        for own, application in {(pod.queue, pod.application) for pod in self._cluster.running if pod.application}:
            for name in self._tree.path(own):
                applications[name].add(application)
        if self.users.has_limits:
            for pod in self._cluster.running:
                path = self._tree.path(pod.queue)
                self.users.add_lasting(path, pod.application, pod.user.name, pod.user.groups, pod.resources)
        for queue, name in self._tree.named:
            self.queues[name].slots.running = len(applications[name]) + (queue.max_applications == 0)

    @cached_property
    def _first(self) -> dict[str, Node]:
        return {node.name: node for node in self._cluster.nodes}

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
        added = super().add_node(occupied_by(node, pods))
        if added and self._first.get(node.name) is node:
            for pod in (*pods, *self._foreign.get(node.name, ())):
                self.nodes.around.change(node.name, pod.neighbours, 1, pod.is_terminating)
        return added

    def add_first_nodes(self, last: ClusterPartition | None = None) -> None:
        """Add all nodes of the initial cluster, with their running pods, and the allocations that ``last`` has left."""
        if last:
            self.nodes, self.on_node, self.shortcuts.shapes = last.nodes, last.on_node, last.shortcuts.shapes
            self._size, self._without_pod_limit = last._size, last._without_pod_limit
            self.nodes.restart()
        else:
            self.nodes = Nodes(self._cluster.nodes, self.options.node_order, weights=self.options.resource_weights)
            self.on_node = {name: {} for name in self.nodes.index}
            for pod in (pod for pod in self._cluster.foreign if pod.node in self.on_node):
                self.nodes.around.change(pod.node, pod.neighbours, 1, pod.is_terminating)
            sizes = Counter(node.capacity for node in self.nodes.nodes)
            self._size = total(size * count for size, count in sizes.items())
            self._without_pod_limit = sum(count for size, count in sizes.items() if PODS not in size)
        nodes = self.nodes
        for pod, count in self._changes:
            if pod.node in nodes.index:
                nodes.occupy(pod, count)
        self._away = {name: pods for name, pods in self._away.items() if name not in nodes.index}
        self._held_away = total(pod.resources for pods in self._away.values() for pod in pods)
        if nodes.index:
            self._update_maximum()

    def adopt(self, app: Application) -> None:
        """Add an application of ``last`` that has not changed since it was added there. The tables count its pods."""
        queue = app.queue = self.queues[app.queue.config.name]
        self.applications[app.id] = queue.applications[app.id] = app
        app.arrival = next(self._arrivals)
        for request, arrival in zip(app.requests.values(), self._arrivals, strict=False):
            request.arrival = arrival
        if app.allocations:
            for request in app.allocations.values():
                queue.hosts.setdefault(request.priority, set()).add(request.node)
            (queue.slots.start_running if app.state is ApplicationState.RUNNING else queue.slots.set_allocating)(app.id)
            if self.users.has_limits:
                self.add_usage(app, app.allocated + app.allocated_placeholder)
        if app.waiting:
            app.reservations.clear()
            for ask in app.waiting:
                ask.start_again(self.now)
                queue.backlog.count_asks(ask.resources, 1)
            queue.backlog.update(app)

    def discard(self, app: Application) -> None:
        """Take an application that no later partition adopts out of the tables that it gives up."""
        for request in (*app.allocations.values(), *app.parked()):
            accounting.take_off(self, request)
        if app.allocations:
            app.queue.decrease(app.allocated + app.allocated_placeholder)
        if app.waiting:
            app.queue.change_pending(app.pending, -1)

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
        if PODS not in capacity:
            self._without_pod_limit += sign
        self._update_maximum()

    def _update_maximum(self) -> None:
        size = dict(self._size + self._held_away)
        if self._without_pod_limit:
            size.pop(PODS, None)
        self.set_config(ROOT, maximum=Resources(size).min_limit(self._own_maximum))


class _Tree:
    """The queues of a cluster as a partition has them."""

    def __init__(self, cluster: Cluster) -> None:
        root, settings = cluster.queues.root, cluster.settings.yunikorn
        properties = dict(settings.queues if settings else ())
        self.named = list(_named(root, ROOT, settings is not None))
        self.configs = [_config(each, name, properties.get(each.name, DEFAULT_PROPERTIES)) for each, name in self.named]
        self.names = {queue.name: name for queue, name in self.named}
        if root.is_leaf:  # YuniKorn's root runs no applications
            self.configs.append(QueueConfig(f"{ROOT}.default", sort_policy=root.sort_policy))
            self.names[root.name] = self.configs[-1].name
        self._paths: dict[str, list[str]] = {}

    def path(self, own: str) -> list[str]:
        """Return the partition's queues that count a pod of the cluster's queue ``own``, lowest first."""
        if own not in self._paths:
            self._paths[own] = [name for queue, name in reversed(self.named) if f"{own}.".startswith(f"{queue.name}.")]
        return self._paths[own]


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
