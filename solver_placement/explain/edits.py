"""Edits of a cluster, each of which lifts one constraint and changes nothing else."""

from __future__ import annotations

import functools
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace

from reference.cluster import (
    PODS,
    Application,
    Cluster,
    Constraints,
    InterPodConstraints,
    Node,
    PodAffinityTerm,
    Queue,
    Resources,
    RunningPod,
    Taint,
    TaskGroup,
)
from reference.cluster.node import DEVICE
from reference.cluster.topology import TopologyConstraint

Edit = Callable[[Cluster], Cluster]


def all_of(edits: Sequence[Edit]) -> Edit:
    """Compose edits in order."""
    return lambda cluster: functools.reduce(lambda edited, edit: edit(edited), edits, cluster)


def asked(app: Application) -> dict[str, int]:
    """Return the gang's minimum request by resource name, omitting resources that no pod requests."""
    types = sorted({name for g in app.task_groups for name, amount in g.pod_resource.items() if amount > 0})
    least = app.placeholder_ask
    return {
        name: max(least.amount(name), app.min_members or 0) if name == PODS else least.amount(name) for name in types
    }


def bare(cluster: Cluster) -> Cluster:
    """Remove all taints and cordons."""
    return replace(cluster, nodes=tuple(replace(node, taints=(), schedulable=True) for node in cluster.nodes))


def only_affinity(group: TaskGroup) -> Constraints:
    """Return only the required node affinity of ``group``."""
    return Constraints(affinity_terms=group.constraints.affinity_terms)


def _queue(name: str, change: Callable[[Queue], Queue]) -> Edit:
    def visit(queue: Queue) -> Queue:
        return change(queue) if queue.name == name else queue

    return lambda cluster: replace(cluster, queues=cluster.queues.map(visit))


def _without(amounts: Resources, name: str) -> Resources:
    return Resources({n: a for n, a in amounts.items() if n != name})


def without_maximum(queue: str, resource: str) -> Edit:
    """Remove a queue's maximum for one resource."""
    return _queue(queue, lambda q: replace(q, maximum=_without(q.maximum, resource)))


def without_guarantee(queue: str, resource: str) -> Edit:
    """Remove a queue's guarantee of one resource."""
    return _queue(queue, lambda q: replace(q, guaranteed=_without(q.guaranteed, resource)))


def without_max_applications(queue: str) -> Edit:
    """Remove a queue's limit on applications."""
    return _queue(queue, lambda q: replace(q, max_applications=None))


def without_reserved(queue: str, resource: str) -> Edit:
    """Let other queues use a queue's reserved amount of one resource."""
    return _queue(queue, lambda q: replace(q, reserved=_without(q.reserved, resource)))


def _application(name: str, change: Callable[[Application], Application]) -> Edit:
    return lambda cluster: replace(
        cluster, applications=tuple(change(app) if app.name == name else app for app in cluster.applications)
    )


def _group(app: str, group: str, change: Callable[[TaskGroup], TaskGroup]) -> Edit:
    return _application(
        app, lambda a: replace(a, task_groups=tuple(change(g) if g.name == group else g for g in a.task_groups))
    )


def without_selector(app: str, group: str, key: str, value: str) -> Edit:
    """Remove one label from a task group's node selector."""

    def change(g: TaskGroup) -> TaskGroup:
        kept = tuple(pair for pair in g.constraints.node_selector if pair != (key, value))
        return _on_more_nodes(g, replace(g.constraints, node_selector=kept))

    return _group(app, group, change)


def without_affinity(app: str, group: str) -> Edit:
    """Remove a task group's required node affinity."""
    return _group(app, group, lambda g: _on_more_nodes(g, replace(g.constraints, affinity_terms=())))


def _on_more_nodes(group: TaskGroup, constraints: Constraints) -> TaskGroup:
    """Also remove the topology spread, because more domains could make it harder to satisfy."""
    return replace(group, constraints=constraints, neighbours=replace(group.neighbours, spread=()))


def without_pod_affinity(app: str, group: str) -> Edit:
    """Remove a task group's pod affinity."""
    return _group(app, group, lambda g: replace(g, neighbours=replace(g.neighbours, affinity=())))


def without_spread(app: str, group: str) -> Edit:
    """Remove a task group's topology spread."""
    return _group(app, group, lambda g: replace(g, neighbours=replace(g.neighbours, spread=())))


def without_host_ports(app: str, group: str) -> Edit:
    """Remove a task group's host ports."""
    return _group(app, group, lambda g: replace(g, neighbours=replace(g.neighbours, host_ports=())))


def _not_repelling(neighbours: InterPodConstraints, term: PodAffinityTerm) -> InterPodConstraints:
    return replace(neighbours, anti_affinity=tuple(each for each in neighbours.anti_affinity if each != term))


def without_anti_affinity(app: str, group: str, term: PodAffinityTerm) -> Edit:
    """Remove one anti-affinity term from a task group."""
    return _group(app, group, lambda g: replace(g, neighbours=_not_repelling(g.neighbours, term)))


def without_running_anti_affinity(term: PodAffinityTerm) -> Edit:
    """Remove one anti-affinity term from all running pods."""

    def change(pod: RunningPod) -> RunningPod:
        own = pod.neighbours
        return replace(pod, neighbours=_not_repelling(own, term)) if term in own.anti_affinity else pod

    return lambda cluster: replace(
        cluster, running=tuple(map(change, cluster.running)), foreign=tuple(map(change, cluster.foreign))
    )


def without_topology(app: str, where: str, keys: tuple[str, ...]) -> Edit:
    """Remove the required topology ``keys`` from the part ``where``, or from the gang if that is ""."""

    def kept(near: tuple[TopologyConstraint, ...]) -> tuple[TopologyConstraint, ...]:
        return tuple(each for each in near if not each.required or each.keys != keys)

    def change(a: Application) -> Application:
        if not where:
            return replace(a, topology=kept(a.topology))
        return replace(
            a,
            task_groups=tuple(replace(g, topology=kept(g.topology)) if g.name == where else g for g in a.task_groups),
            composites=tuple(replace(c, topology=kept(c.topology)) if c.name == where else c for c in a.composites),
        )

    return _application(app, change)


def _nodes(change: Callable[[Node], Node]) -> Edit:
    return lambda cluster: replace(cluster, nodes=tuple(change(node) for node in cluster.nodes))


def without_taint(taint: Taint) -> Edit:
    """Remove a taint from all nodes."""
    return _nodes(lambda n: replace(n, taints=tuple(t for t in n.taints if t != taint)) if taint in n.taints else n)


uncordoned: Edit = _nodes(lambda n: n if n.schedulable else replace(n, schedulable=True))


def without_running(owner: Callable[[RunningPod], tuple[str, str]], key: tuple[str, str]) -> Edit:
    """Remove the running pods of one owner."""
    return lambda cluster: replace(cluster, running=tuple(pod for pod in cluster.running if owner(pod) != key))


def roomy(app: Application, resource: str) -> Edit:
    """Give every node enough of ``resource`` for the whole gang."""
    most = sum(group.pod_resource.amount(resource) * group.max_pods for group in app.task_groups)

    raised = functools.cache(lambda capacity, amount: Resources({**capacity, resource: amount}))

    def edit(cluster: Cluster) -> Cluster:
        held: dict[str, int] = {}
        for pod in cluster.running:
            held[pod.node] = held.get(pod.node, 0) + pod.resources.amount(resource)
        pods = Counter(pod.node for pod in cluster.running)

        def change(node: Node) -> Node:
            if resource == PODS and PODS not in node.capacity:
                return node
            enough = node.occupied.amount(resource) + held.get(node.name, 0) + most
            if resource in node.devices:  # a device for every share
                enough = (enough // DEVICE + pods[node.name] + sum(g.max_pods for g in app.task_groups)) * DEVICE
            if node.capacity.amount(resource) >= enough:
                return node
            return replace(node, capacity=raised(node.capacity, enough))

        return replace(cluster, nodes=tuple(change(node) for node in cluster.nodes))

    return edit


class SettledPod(RunningPod):
    """A pod that is not bound in the input, and that the scheduler is predicted to place."""

    __slots__ = ()


def settled_pods(app: Application, group: TaskGroup, node: str, count: int) -> list[RunningPod]:
    """Return ``count`` running pods of ``group`` on ``node``."""
    return [
        SettledPod(
            f"{app.name}/{group.name}@{node}/{i}",
            node,
            app.queue,
            group.pod_resource,
            app.counts_as,
            group.name,
            app.priority,
            group.neighbours,
            app.namespace,
            group.constraints,
            app.user,
        )
        for i in range(count)
    ]
