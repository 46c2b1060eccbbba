"""Hands the pods of admitted Workloads to kube-scheduler, which binds them one by one."""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from reference.cluster import (
    NOTHING,
    Application,
    Assignment,
    Cluster,
    Node,
    Placement,
    Queue,
    Reason,
    ReasonCode,
    RunningPod,
    TaskGroup,
)
from reference.cluster.amounts import resource_name
from reference.cluster.flavors import with_flavors
from reference.cluster.node import ASSIGNED_NODE
from reference.cluster.settings.kueue import Domain
from reference.cluster.status import is_whole
from reference.framework.kept import Kept
from reference.framework.scores import HOSTNAME
from reference.schedulers.kubernetes.batch import resume
from reference.schedulers.kueue.admission import Admission
from reference.schedulers.kueue.state import WorkloadState
from reference.schedulers.result import ScheduleResult


def bind(cluster: Cluster, run: Admission, victims: Collection[str], kept: Kept | None = None) -> ScheduleResult:
    """Place the gangs that have quota, in the order of admission, after those that Kueue does not manage.

    A victim that gets quota again takes its room too, but its new pods are not part of the placement.
    """
    kept, nodes = kept or Kept(), cluster.nodes
    after = replace(
        cluster,
        nodes=kept.get("hosts", nodes, lambda: _with_hosts(nodes))
        if cluster.topologies and cluster.settings.kueue
        else nodes,
        queues=kept.get("unlimited", cluster.queues, lambda: cluster.queues.map(_unlimited)),
        running=tuple(_as_pod(pod, run, kept) for pod in cluster.running if pod.name not in victims),
    )
    left = {app.name: app for app in cluster.applications if app.name not in run.released}
    restarted = {each.name: each.definition for each in cluster.statuses if each.name in run.released}
    pods = _Pods(after, run)
    gangs = [app for app in left.values() if cluster.settings.kueue and app.queue not in run.state.flavors.queues]
    first = max((app.submitted + 1 for app in gangs), default=0)
    refused: dict[str, str] = {}
    for i, each in enumerate(run.state.holders(), first):
        if (app := left.get(each.name) or restarted.get(each.name)) and app.task_groups:
            if not cluster.settings.kueue and (reason := _over_maximum(app, each)):
                refused[app.name] = reason
            else:
                gangs.append(replace(pods.of(app, each), submitted=i))
    if not gangs:
        return ScheduleResult("kubernetes", Placement((), (), refused))
    statuses = tuple(each for each in cluster.statuses if each.name not in run.workloads)
    result = resume(kept, replace(after, applications=tuple(gangs), statuses=statuses))
    placed = pods.merged(result.placement, left)
    return replace(result, placement=replace(placed, pending={**placed.pending, **refused}))


def is_below_admission(workload: WorkloadState, placed: int) -> bool:
    """Return whether Kueue has just chosen the size of a Workload with a ``minCount``, and fewer pods are placed."""
    spec = workload.spec
    is_chosen = not spec.admission and any(pod_set.min_count < pod_set.count for pod_set in spec.pod_sets)
    return is_chosen and placed < sum(assignment.count for assignment in workload.admission)


def _over_maximum(app: Application, workload: WorkloadState) -> Reason | None:
    """Kueue checks quota only at admission, but another system's maximum also limits the rest of a started gang."""
    for name in sorted({name for group in app.task_groups for name, amount in group.pod_resource.items() if amount}):
        if workload.queue.available(("", name)) < 0:
            text = f"its waiting pods exceed the quota of {resource_name(name)} of queue {app.queue}"
            return Reason(text, ReasonCode.QUOTA, queue=app.queue, resource=name)
    return None


def _with_hosts(nodes: Iterable[Node]) -> tuple[Node, ...]:
    return tuple(
        replace(node, labels={**node.labels, ASSIGNED_NODE: node.labels.get(HOSTNAME, node.name)}) for node in nodes
    )


def _as_pod(pod: RunningPod, run: Admission, kept: Kept) -> RunningPod:
    """kube-scheduler sees the priority of the pod, not that of its Workload."""
    workload = run.workloads.get(pod.application or pod.name)
    own = (each for each in workload.spec.pod_sets if pod.task_group in each.task_groups) if workload else ()
    if (priority := next((each.pod_priority for each in own), pod.priority)) == pod.priority:
        return pod
    return kept.get(("pod", pod.name), (pod, priority), lambda: replace(pod, priority=priority))


def _unlimited(queue: Queue) -> Queue:
    return replace(queue, maximum=NOTHING, reserved=NOTHING)


class _Pods:
    """Translates gangs to the pods that kube-scheduler sees, with one task group per topology domain, and back."""

    def __init__(self, cluster: Cluster, run: Admission) -> None:
        self._run, self._bound = run, cluster.pods_by_gang()
        self._labels = {node.name: node.labels for node in cluster.nodes}
        self._has_workloads = cluster.settings.kueue is not None  # another system's elastic gangs stay elastic
        self._origins: dict[tuple[str, str], str] = {}

    def of(self, app: Application, workload: WorkloadState) -> Application:
        is_new = not workload.spec.admission or app.name in self._run.released
        groups = {group.name: replace(group, priority=None) for group in app.task_groups}
        in_domains: dict[str, list[TaskGroup]] = {}
        for pod_set, assignment in zip(workload.spec.pod_sets, workload.admission, strict=True):
            names, count = [name for name in pod_set.task_groups if name in groups], assignment.count
            flavors = [self._run.state.flavors[name] for _, name in assignment.flavors]
            if is_new:
                for name in names:
                    group = groups.pop(name)
                    own = pod_set.constraints if workload.spec.admission else group.constraints
                    if size := min(group.max_pods, count):
                        rules = with_flavors(own, pod_set, flavors)
                        groups[name] = replace(
                            group, min_member=min(group.min_member, size), size=size, constraints=rules
                        )
                    count -= size
            if assignment.domains:
                bound = (pod.node for pod in self._bound.get(app.name, ()) if pod.task_group in pod_set.task_groups)
                in_domains |= self._split([groups[n] for n in names if n in groups], assignment.domains, bound)
        priority = max((each.pod_priority for each in workload.spec.pod_sets), default=0)
        app = replace(app, priority=priority)
        if not in_domains and (app.all_topology or app.composites or app.min_members):
            is_complete = len(groups) == len(app.task_groups)
            return replace(app, task_groups=tuple(groups.values()), composites=app.composites if is_complete else ())
        parts = [(name, part) for name, group in groups.items() for part in in_domains.get(name, [group])]
        self._origins.update(((app.name, part.name), name) for name, part in parts)
        rigid = tuple(replace(part, min_member=part.max_pods, size=None) for _, part in parts)
        return replace(app, task_groups=rigid, composites=(), topology=(), min_members=None, is_gang=False)

    def _split(
        self, groups: Sequence[TaskGroup], domains: Sequence[Domain], bound: Iterable[str]
    ) -> dict[str, list[TaskGroup]]:
        """Give the waiting pods the places that bound pods leave. Return nothing if there are too few."""
        own_keys = [
            tuple((ASSIGNED_NODE if key == HOSTNAME else key, value) for key, value in d.labels) for d in domains
        ]
        room = Counter({labels: each.count for labels, each in zip(own_keys, domains, strict=True)})
        room -= Counter(tuple((key, self._labels[node].get(key, "")) for key, _ in own_keys[0]) for node in bound)
        parts: dict[str, list[TaskGroup]] = {}
        # Slices that bound pods tie to a domain have longer selectors, and choose first.
        for group in sorted(groups, key=lambda each: -len(each.constraints.node_selector)):
            missing, selector, own = (
                group.max_pods,
                dict(group.constraints.node_selector),
                parts.setdefault(group.name, []),
            )
            for labels, free in room.items():
                if (count := min(free, missing)) and (
                    len(groups) == 1
                    or all(selector.get(HOSTNAME if k == ASSIGNED_NODE else k, v) == v for k, v in labels)
                ):
                    pairs = tuple(sorted({*group.constraints.node_selector, *labels}))
                    rules, name = replace(group.constraints, node_selector=pairs), f"{group.name}[{len(own)}]"
                    own.append(replace(group, name=name, min_member=count, size=None, constraints=rules, topology=()))
                    room[labels], missing = free - count, missing - count
            if missing:
                return {}
        return parts

    def _has_minimum(self, app: Application, counts: Counter[str]) -> bool:
        """``minCount`` limits only the admission. Pods that need each other then need all that were admitted."""
        needs_all = app.is_gang and self._has_workloads
        if needs_all and is_below_admission(self._run.workloads[app.name], counts.total()):
            return False
        return is_whole(app, counts)

    def merged(self, placed: Placement, gangs: Mapping[str, Application]) -> Placement:
        cells = Counter[tuple[str, str, str]]()
        counts = {name: Counter[str]() for name in (*placed.admitted, *placed.pending) if name in gangs}
        for each in (*placed.assignments, *placed.partial):
            if each.application in gangs:
                group = self._origins.get((each.application, each.task_group), each.task_group)
                cells[each.application, group, each.node] += each.count
                counts[each.application][group] += each.count
        pending = {name: why for name, why in placed.pending.items() if name in gangs}
        lost = {each.victim: each.preemptor for each in placed.evictions}
        for name in counts.keys() & self._run.workloads.keys():
            if preemptor := next((lost[pod.name] for pod in self._bound.get(name, ()) if pod.name in lost), None):
                pending[name] = Reason(f"{preemptor} preempts its pods", ReasonCode.PREEMPTED, preemptor=preemptor)
            elif counts[name] and self._has_minimum(gangs[name], counts[name]):
                pending.pop(name, None)
            else:
                pending.setdefault(name, Reason("too few of its pods are admitted", ReasonCode.QUOTA))
        found = sorted(Assignment(*cell, count) for cell, count in cells.items())
        return replace(
            placed,
            assignments=tuple(each for each in found if each.application not in pending),
            admitted=tuple(sorted(counts.keys() - pending.keys())),
            pending=pending,
            partial=tuple(each for each in found if each.application in pending),
        )
