"""Takes the work off a cluster's nodes, so that all of it waits as if it had just been submitted."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from gangproof.placements.compare.workloads import as_submitted
from reference.cluster import (
    Application,
    Caveat,
    Cluster,
    Effect,
    GangState,
    ReasonCode,
    RunningPod,
    Settings,
    TaskGroup,
)
from reference.cluster.edits import is_long_running, own_foreign_pods, without_pods
from reference.cluster.fewer_features import at_minimum
from reference.cluster.settings.kueue import UNMANAGED
from solver_placement.disruption import was_placed

_TOP_PRIORITY: Final = 2**31 - 1


def emptied(cluster: Cluster) -> Cluster:
    """Return the cluster in which each gang waits, whole and at its minimum size.

    DaemonSets, services outside the queues and other schedulers' pods stay, and no policy may gain by preempting them.
    An elastic gang could grow into the room of later ones, which is no fault of packing.
    """
    outside_queues = [pod for pod in own_foreign_pods(cluster) if not is_long_running(pod)]
    leaving = [pod for pod in (*cluster.running, *outside_queues) if was_placed(pod)]
    ending = [pod for pod in (*cluster.running, *cluster.foreign) if pod.is_terminating]
    rest = without_pods(cluster, {pod.name for pod in (*leaving, *ending)})
    staying = {pod.application for pod in rest.running}
    gangs = {gang.name: gang for gang in _whole_gangs(cluster, leaving) if gang.name not in staying}
    rigid = {name: at_minimum(gang) for name, gang in gangs.items()}
    caveats = list(cluster.caveats)
    for name, hold in cluster.on_hold().items():
        if name not in gangs:
            text = f"the random workloads leave it out, because it is on hold: {hold}"
            caveats.append(Caveat("not drawn", text, name, effects=Effect.NONE))
    if rigid != gangs:
        caveats.append(Caveat("elastic gangs", "each gang asks only for its minimum of pods", effects=Effect.NONE))
    if cluster.resource_quotas or cluster.quota_namespaces:
        caveats.append(Caveat("ResourceQuota", "the workloads ignore ResourceQuotas", effects=Effect.ASSUMES))
    return replace(
        rest,
        applications=tuple(replace(gang, application_id="") for gang in rigid.values() if gang.task_groups),
        running=tuple(map(_protected, rest.running)),
        foreign=tuple(map(_protected, rest.foreign)),
        settings=_without_history(cluster.settings, gangs),
        caveats=tuple(caveats),
        statuses=(),
        ownerships=(),
        disruption_budgets=(),
        resource_quotas=(),
        expected=(),
        node_pools=(),
    )


def _protected(pod: RunningPod) -> RunningPod:
    return replace(pod, priority=_TOP_PRIORITY, preemptable=False)


def _whole_gangs(cluster: Cluster, leaving: Sequence[RunningPod]) -> Iterator[Application]:
    """A status defines a gang with its bound pods. Without one, the bound pods are all that is known of them."""
    defined = {status.name for status in cluster.statuses if status.definition.task_groups}
    bound = defaultdict[str, list[RunningPod]](list)
    for pod in leaving:
        if pod.application not in defined:
            bound[pod.application or pod.name].append(pod)
    leaves = [queue.name for queue in cluster.queues.leaves()]
    for name, status in cluster.gangs().items():
        is_held = status.hold is not None and status.hold.code is not ReasonCode.QUOTA  # ResourceQuotas are ignored
        if not is_held and status.state is not GangState.FINISHED and status.definition.queue in leaves:
            yield _with_pods(status.definition, bound.pop(name, ()))
    for name, pods in bound.items():
        pod = pods[0]
        queue = next(queue for queue in (pod.queue, UNMANAGED, f"root.{pod.namespace}", *leaves) if queue in leaves)
        gang = Application(name, queue, (), priority=pod.priority, namespace=pod.namespace, user=pod.user)
        yield _with_pods(gang, pods)


def _with_pods(gang: Application, pods: Sequence[RunningPod]) -> Application:
    alike = Counter((pod.resources.without_pods(), pod.constraints, pod.neighbours) for pod in pods)
    groups = (
        TaskGroup(f"running-{number}", count, request, constraints, neighbours=neighbours)
        for number, ((request, constraints, neighbours), count) in enumerate(alike.items())
    )
    return replace(gang, task_groups=(*gang.task_groups, *groups))


def _without_history(settings: Settings, gangs: Mapping[str, Application]) -> Settings:
    """Keep each scheduler's configuration, and the Workloads and PodGroups of these gangs."""
    if yunikorn := settings.yunikorn:
        yunikorn = replace(yunikorn, undersized=(), required_nodes=(), without_placeholders=(), zonal_pods=())
    if volcano := settings.volcano:
        volcano = replace(volcano, pod_groups=tuple(group for group in volcano.pod_groups if group.name in gangs))
    if kubernetes := settings.kubernetes:
        kubernetes = replace(kubernetes, disruption_units=(), waiting=(), disruption_groups=())
    if kueue := settings.kueue:
        known = (workload for workload in kueue.workloads if workload.name in gangs)
        kueue = replace(kueue, workloads=tuple(as_submitted(workload, gangs[workload.name]) for workload in known))
    return Settings(yunikorn, volcano, kubernetes, kueue)
