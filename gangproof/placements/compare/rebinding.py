"""Turns the running pods of a snapshot back into waiting gangs, and binds them where a scheduler then puts them.

The gangs share one queue without limits, and have no priorities. Every scheduler then takes them in their order of
creation, so that only its choice of nodes matters.
"""

import itertools
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    Application,
    Cluster,
    GangStyle,
    Placement,
    Queue,
    QueueTree,
    Resources,
    RunningPod,
    Settings,
    TaskGroup,
    total,
)
from reference.cluster.edits import own_foreign_pods, without_pods
from reference.cluster.owners import UNLISTED
from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.cluster.settings.yunikorn import YuniKornSettings
from solver_placement.disruption import was_placed

_QUEUE: Final = "root.replay"


class UnboundPods:
    """The pods of ``snapshot`` that its scheduler has chosen nodes for, as ``gangs`` in their order of creation."""

    def __init__(self, snapshot: Cluster) -> None:
        self._pods: dict[tuple[str, str], list[RunningPod]] = {}
        self.gangs = tuple(itertools.starmap(self._as_gang, enumerate(_batches(snapshot))))
        self._names = {pod.name for pods in self._pods.values() for pod in pods}
        rest = without_pods(snapshot, self._names)
        staying = (
            replace(pod, queue=_QUEUE, application="", task_group="", is_placeholder=False) for pod in rest.running
        )
        queues = QueueTree(Queue("root", children=(Queue(_QUEUE),)))
        self._emptied = Cluster(
            rest.nodes, queues, self.gangs, tuple(staying), foreign=rest.foreign, system=snapshot.system
        )

    def waiting(self, configured: Cluster) -> Cluster:
        """Return the cluster in which only these pods wait. It chooses nodes as ``configured`` does."""
        settings = _for_nodes(configured.settings)
        return replace(self._emptied, settings=settings, node_sort_policy=configured.node_sort_policy)

    def bound(self, snapshot: Cluster, placement: Placement) -> Cluster:
        """Return the snapshot with these pods on their new nodes, and without those that have none."""
        targets = defaultdict[tuple[str, str], list[str]](list)
        for cell in placement.assignments:
            targets[cell.application, cell.task_group] += [cell.node] * cell.count
        nodes = {pod.name: node for key in targets for pod, node in zip(self._pods[key], targets[key], strict=True)}
        running, foreign = (
            [replace(pod, node=nodes[pod.name]) for pod in pods if pod.name in nodes]
            for pods in (snapshot.running, snapshot.foreign)
        )
        occupied = defaultdict[str, list[Resources]](list)
        for pod in foreign:
            occupied[pod.node].append(pod.resources)
        rest = without_pods(snapshot, self._names)
        return replace(
            rest,
            nodes=tuple(replace(node, occupied=total([node.occupied, *occupied[node.name]])) for node in rest.nodes),
            running=(*rest.running, *running),
            foreign=(*rest.foreign, *foreign),
        )

    def _as_gang(self, position: int, batch: tuple[Sequence[RunningPod], bool]) -> Application:
        pods, is_gang = batch
        name = f"replay-{position:07}"
        alike = defaultdict[object, list[RunningPod]](list)
        for pod in pods:
            alike[pod.resources, pod.constraints, pod.neighbours].append(pod)
        groups = []
        for number, members in enumerate(alike.values()):
            first = members[0]
            request = first.resources.without_pods()
            groups.append(
                TaskGroup(f"g{number}", len(members), request, first.constraints, neighbours=first.neighbours)
            )
            self._pods[name, groups[-1].name] = members
        return Application(
            name, _QUEUE, tuple(groups), position, style=GangStyle.HARD, can_preempt=False, is_gang=is_gang
        )


def _batches(snapshot: Cluster) -> Iterator[tuple[Sequence[RunningPod], bool]]:
    """Yield the pods that were placed together, and whether as a gang. A gang counts from its oldest pod."""
    gangs = {name: status.definition for name, status in snapshot.gangs().items()}

    def age(pod: RunningPod) -> tuple[int, int]:
        return pod.created, gangs[pod.application].submitted if pod.application in gangs else 0

    batches = defaultdict[tuple[str, bool], list[RunningPod]](list)
    for pod in sorted(_own_pods(snapshot), key=age):
        is_gang = pod.application in gangs and gangs[pod.application].is_gang
        batches[pod.application if is_gang else pod.name, is_gang].append(pod)
    for (_, is_gang), pods in batches.items():
        yield pods, is_gang


def _own_pods(snapshot: Cluster) -> Iterator[RunningPod]:
    """A pod stays if it belongs to its node, if it could not return there, or if others have chosen the node."""
    of_others = (snapshot.settings.kubernetes or KubernetesSettings()).placed_by_others
    workloads = snapshot.settings.kueue.workloads if snapshot.settings.kueue else ()
    assigned = {workload.name for workload in workloads if any(pod_set.domains for pod_set in workload.admission)}
    nodes = {node.name: node for node in snapshot.nodes}
    for pod in (*snapshot.running, *own_foreign_pods(snapshot)):
        may_return = pod.node in nodes and nodes[pod.node].admits(pod.constraints)
        has_request = not pod.resources.without_pods().is_zero()
        is_own = pod.name not in of_others and pod.application not in assigned and pod.origin != UNLISTED
        if is_own and was_placed(pod) and may_return and has_request:
            yield pod


def _for_nodes(settings: Settings) -> Settings:
    """Keep what decides between nodes, and drop what refers to the queues and gangs of the snapshot."""
    return Settings(
        yunikorn=settings.yunikorn and YuniKornSettings(resource_weights=settings.yunikorn.resource_weights),
        volcano=settings.volcano and replace(settings.volcano, queues=(), pod_groups=()),
        kubernetes=settings.kubernetes and KubernetesSettings(settings.kubernetes.profile),
    )
