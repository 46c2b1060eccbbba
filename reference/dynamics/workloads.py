"""Sorts the gangs and bound pods of a snapshot into workloads, which are the units that finish.

A workload is usually one gang. Without gang scheduling, its pods can be several gangs and pods outside any gang. The
workload's adapter says what it needs. Where the input has only the pods, their labels decide.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import Cluster, GangState, GangStatus, InterPodConstraints, ReasonCode, RunningPod, TaskGroup
from reference.cluster.controller import Controller, Needs
from reference.cluster.edits import is_expected_to_finish
from reference.cluster.job_labels import COPY_LABEL, DRIVER_LABEL, JOB_LABELS, SUBMITTERS
from reference.cluster.status import Lifetime, submitters

SPARK: Final = "Spark driver"
_LAUNCHERS: Final = {**dict.fromkeys(SUBMITTERS, "RayJob"), "launcher": "MPIJob"}
_OPERATOR_LABELS: Final = {"RayJob": "ray.io/cluster", "MPIJob": "training.kubeflow.org/job-name"}
_ESSENTIAL_PODS: Final = {SPARK: "executor", "RayJob": "submitter", "MPIJob": "launcher"}
_BATCH_JOB_NAMES: Final = ("batch.kubernetes.io/job-name", "job-name", "volcano.sh/job-name")
_JOB_NAMES: Final = (*_BATCH_JOB_NAMES, "ray.io/cluster")
_ORDER: Final = list(Needs)
_Key = tuple[str, str]
"""How the members of a workload were recognised, and its name."""


@dataclass(slots=True, unsafe_hash=True)
class Workload:
    """Gangs and other bound pods that end together. It cannot finish without ``needs``, and can with ``may_need``."""

    name: str
    gangs: tuple[str, ...]
    pods: tuple[str, ...]
    lifetime: Lifetime
    """BATCH, SERVICE or UNCERTAIN."""
    needs: Needs = Needs.ANY_POD
    may_need: Needs = Needs.ANY_POD
    kind: str = ""
    """Set if it also needs one essential pod that is outside its minimum: see ``essential_pod``."""
    drivers: frozenset[str] = frozenset()
    """The bound Spark drivers that have no Spark labels."""
    late: frozenset[tuple[str, str]] = frozenset()
    """The gang and task group of the pods that are created only after the others are bound."""
    awaits_admission: bool = False
    """Whether its pods are unknown. They are taken to come, run and end once it is admitted."""
    job: str = ""
    """The Job of pods that are placed one by one. They finish apart, but fail together with that Job."""
    is_ordered: bool = False
    """Whether its late pods wait for particular replicated jobs, and not for all other pods."""
    has_stages: bool = False
    """Whether some of its late pods wait until others have ended."""
    ends_by_pod: bool = False
    """Whether it is a Job of equal pods, each of which must run, and can succeed while others wait."""

    @property
    def essential_pod(self) -> str:
        """The role of the essential pod: executor, submitter or launcher."""
        return _ESSENTIAL_PODS[self.kind]

    @property
    def is_interdependent(self) -> bool:
        """Whether some of its pods may be useless without others."""
        return bool(self.kind) or self.may_need is not Needs.ANY_POD

    def is_essential(self, pods: TaskGroup | RunningPod) -> bool:
        """Return whether these pods have the essential role."""
        if self.kind == SPARK:
            return spark_role(pods) != "driver" and pods.name not in self.drivers
        return bool(self.kind) and (pods.name if isinstance(pods, TaskGroup) else pods.task_group) in _LAUNCHERS

    def needed(self, groups: Iterable[TaskGroup], needs: Needs, *, has_essential: bool = False) -> list[TaskGroup]:
        """Return its task groups, each with the minimum that the work ``needs``. One essential pod is enough."""
        found = []
        for group in groups:
            if self.is_essential(group):
                least, has_essential = int(not has_essential), True
            elif needs is Needs.ALL_PODS or self.kind == SPARK:
                least = group.max_pods
            else:
                least = group.min_member if self.kind or needs is Needs.MINIMUM else 0
            found.append(with_minimum(group, least, group.max_pods))
        return found


@dataclass(slots=True)
class _Members:
    gangs: list[GangStatus] = field(default_factory=list)
    pods: list[RunningPod] = field(default_factory=list)
    is_spark: bool = False
    is_labelled: bool = False

    @property
    def task_groups(self) -> list[tuple[GangStatus, TaskGroup]]:
        return [(gang, group) for gang in self.gangs for group in gang.definition.task_groups]


def spark_role(pods: TaskGroup | RunningPod) -> str:
    """Return ``driver``, ``executor`` or the empty string."""
    return pods.neighbours.label_map.get("spark-role", "")


def group_name(workload_gangs: int, gang: str, group: str) -> str:
    """Return the name of a gang's task group among those of its whole workload."""
    return group if workload_gangs == 1 else f"{gang}/{group}"


def with_minimum(group: TaskGroup, minimum: int, size: int) -> TaskGroup:
    """Return the task group with ``size`` pods, of which it needs at most ``minimum``."""
    return replace(group, min_member=min(minimum, size), size=size if size > minimum else None)


def is_spare(pod: RunningPod) -> bool:
    """Return whether the pod is a placeholder that no pod will replace."""
    return pod.is_placeholder and not pod.task_group and not pod.is_terminating


def launchers(gang: GangStatus) -> set[str]:
    """Return the task groups of one pod that only starts the job, and is created once the gang has its minimum.

    A gang that has no other pods is not running.
    """
    late = submitters(gang.definition).union(gang.controller.creation.late if gang.controller else ())
    groups = (each for each in gang.definition.task_groups if each.name in late)
    return {each.name for each in groups if each.max_pods == 1 and not _is_reserved(gang, each)}


def split_pods(cluster: Cluster) -> tuple[dict[str, list[RunningPod]], list[RunningPod]]:
    """Return the bound members of each gang, and the other pods of the queues. A terminating pod is no member."""
    members = {
        name: list[RunningPod]() for name, gang in cluster.gangs().items() if gang.state is not GangState.WAITING
    }
    others: list[RunningPod] = []
    for pod in cluster.running:
        is_member = pod.application in members and not pod.is_terminating and not is_spare(pod)
        (members[pod.application] if is_member else others).append(pod)
    return members, others


def workloads_of(cluster: Cluster, uncertain: Iterable[str] = ()) -> dict[str, Workload]:
    """Return the workloads by name. Pods outside the queues that never end are in none."""
    grouping, found = _Grouping(cluster), dict[str, Workload]()
    bound = grouping.bound
    for (how, name), members in grouping.jobs.items():
        members.is_spark, members.is_labelled = how == "spark", how in ("label", "application")
        name = grouping.name_of(members, name)
        while name in found or (name in grouping.gangs and grouping.gangs[name] not in members.gangs):
            name += "."
        workload = _workload(name, members, bound, grouping.outside)
        needs_peers = any(pod.controller and pod.controller.may_need is not Needs.ANY_POD for pod in members.pods)
        if members.gangs or members.is_spark or members.is_labelled or needs_peers:
            workload = _with_needs(cluster, workload, members, bound, grouping.clients)
        found[name] = replace(workload, job=_plain_job(members, bound), ends_by_pod=_ends_by_pod(workload, members))
    return found | {name: replace(found[name], lifetime=Lifetime.UNCERTAIN) for name in uncertain}


def _ends_by_pod(workload: Workload, members: _Members) -> bool:
    groups = [group for _, group in members.task_groups]
    if workload.may_need is Needs.ALL_PODS or workload.lifetime is Lifetime.SERVICE or len(members.gangs) != 1:
        return False
    is_uniform = len({group.role or group.name for group in groups}) == 1
    if not is_uniform or sum(group.max_pods for group in groups) < 2:
        return False
    return members.gangs[0].kind == "Job" or any(key in groups[0].neighbours.label_map for key in _BATCH_JOB_NAMES)


class _Grouping:
    """The gangs and other pods of each workload. ``clients`` are the Spark drivers that only their executors name."""

    def __init__(self, cluster: Cluster) -> None:
        self.gangs, (self.bound, others) = cluster.gangs(), split_pods(cluster)
        self.outside = {pod.name for pod in cluster.foreign}
        self.jobs: dict[_Key, _Members] = {}
        self.clients: dict[str, _Key] = {}
        self._homes: dict[str, _Key] = {}
        for gang in self.gangs.values():
            self._add_gang(gang)
        lifetimes: dict[str, set[Lifetime]] = {}
        for pod in others:
            lifetimes.setdefault(pod.application, set()).add(pod.lifetime)
        for pod in (*others, *cluster.foreign):
            self._add_pod(pod, is_alike=len(lifetimes.get(pod.application, ())) == 1)

    def _add_gang(self, gang: GangStatus) -> None:
        app, controller, pods = gang.definition, gang.controller, self.bound.get(gang.name, [])
        labels = app.task_groups[0].neighbours if app.task_groups else pods[0].neighbours if pods else None
        key = _job_of(labels, app.namespace) if labels else None
        if key is None and labels and controller and controller.creation.job_set:
            key = "label", controller.creation.job_set + labels.label_map.get(COPY_LABEL, "")
        if key is None and gang.state is GangState.RUNNING and pods:  # a group may have only its placeholders' labels
            key = _job_of(pods[0].neighbours, app.namespace)
        if key is None and app.application_id and controller and controller.may_need is not Needs.ANY_POD:
            key = self._homes[app.counts_as] = "application", app.counts_as
        self._homes[gang.name] = key = key or ("gang", gang.name)
        self.jobs.setdefault(key, _Members()).gangs.append(gang)
        if labels and (driver := labels.label_map.get(DRIVER_LABEL)):
            self.clients[driver] = key

    def _add_pod(self, pod: RunningPod, *, is_alike: bool) -> None:
        key = None if pod.is_terminating else self.clients.get(pod.name) or _job_of(pod.neighbours, pod.namespace)
        if pod.name in self.outside and not is_expected_to_finish(pod) and key not in self.jobs:
            return
        if is_spare(pod):
            key = self._homes.get(pod.application)
        if key is None and not pod.is_terminating:
            key = _owner_of(pod, self._homes, self.gangs, is_alike=is_alike)
        self.jobs.setdefault(key or ("pod", f"pod {pod.name}"), _Members()).pods.append(pod)

    def name_of(self, members: _Members, default: str) -> str:
        """Return the name of its only gang, or of its Spark driver."""
        if len(members.gangs) == 1 and (members.gangs[0].name in self.bound or not members.pods):
            return members.gangs[0].name
        drivers = (pod.name for pod in members.pods if spark_role(pod) == "driver" or pod.name in self.clients)
        return next(drivers, default) if members.is_spark else default


def _job_of(pod: InterPodConstraints, namespace: str) -> _Key | None:
    labels = pod.label_map
    copy = labels.get(COPY_LABEL, "")
    if name := labels.get("sparkoperator.k8s.io/app-name"):
        return "spark", f"{namespace}/{name}{copy}"
    if name := labels.get("spark-app-selector"):
        return "spark", name + copy
    for keys in JOB_LABELS:
        if keys[0] in labels and all(key in labels for key in keys):
            return "label", f"{namespace}/{'-'.join(labels[key] for key in keys)}{copy}"
    return None


def _plain_job(members: _Members, bound: Mapping[str, Sequence[RunningPod]]) -> str:
    apps = [gang.definition for gang in members.gangs]
    if members.is_spark or members.is_labelled or any(app.is_gang for app in apps):
        return ""
    pods = (*members.pods[:1], *(pod for app in apps[:1] for pod in bound.get(app.name, ())[:1]))
    owned = [(app.namespace, group.neighbours) for app in apps[:1] for group in app.task_groups]
    for namespace, each in (*owned, *((pod.namespace, pod.neighbours) for pod in pods if not pod.is_terminating)):
        if name := next(filter(None, map(each.label_map.get, _JOB_NAMES)), ""):
            return f"{namespace}/{name}{each.label_map.get(COPY_LABEL, '')}"
    return ""


def _owner_of(
    pod: RunningPod, homes: Mapping[str, _Key], gangs: Mapping[str, GangStatus], *, is_alike: bool
) -> _Key | None:
    """YuniKorn puts unrelated pods into one application, so that is the last resort."""
    if pod.application in homes and pod.application not in gangs:
        return homes[pod.application]
    if name := next(filter(None, map(pod.neighbours.label_map.get, _JOB_NAMES)), ""):
        return "job", f"{pod.namespace}/{name}"
    return ("pods", pod.application) if pod.application and is_alike and pod.application not in gangs else None


def _workload(name: str, members: _Members, bound: Mapping[str, Sequence[RunningPod]], outside: set[str]) -> Workload:
    pods = [*members.pods, *(pod for gang in members.gangs for pod in bound.get(gang.name, ()))]
    lifetimes = {gang.lifetime for gang in members.gangs}
    for pod in (pod for pod in pods if not is_spare(pod)):
        if pod.name in outside and not is_expected_to_finish(pod) and not members.gangs:
            lifetimes.add(Lifetime.SERVICE)
        elif not pod.is_terminating or pod.lifetime is Lifetime.UNCERTAIN:
            lifetimes.add(pod.lifetime)
    lifetime = next((each for each in (Lifetime.SERVICE, Lifetime.UNCERTAIN) if each in lifetimes), Lifetime.BATCH)
    return Workload(name, tuple(g.name for g in members.gangs), tuple(pod.name for pod in members.pods), lifetime)


def _with_needs(
    cluster: Cluster,
    workload: Workload,
    members: _Members,
    bound: Mapping[str, Sequence[RunningPod]],
    clients: Iterable[str],
) -> Workload:
    pods = [*members.pods, *(pod for gang in members.gangs for pod in bound.get(gang.name, ()))]
    fallback = Controller(may_need=Needs.ALL_PODS if members.is_labelled else Needs.ANY_POD)
    stated = (*(gang.controller for gang in members.gangs), *(pod.controller for pod in members.pods))
    controller = next(filter(None, stated), fallback)
    is_service = workload.lifetime is Lifetime.SERVICE
    workload = replace(
        _with_kind(workload, members, pods, clients),
        needs=_required_pods(members.gangs, pods, controller, is_service=is_service),
        may_need=_sufficient_pods(cluster, members, controller, is_service=is_service),
        awaits_admission=not pods and _has_unknown_pods(members.gangs),
    )
    return _with_late_pods(cluster, workload, members, controller, has_pods=bool(pods))


def _required_pods(
    gangs: Sequence[GangStatus], pods: Sequence[RunningPod], controller: Controller, *, is_service: bool
) -> Needs:
    holds = [gang.hold.code for gang in gangs if gang.hold]
    if holds and ReasonCode.QUOTA not in holds and any(not pod.is_placeholder for pod in pods):
        return Needs.ANY_POD  # it may have run before, and may end without the pods that it lacks
    is_split = len(gangs) > 1 and bool(controller.creation.depends_on)  # one of its gangs may finish without the others
    is_rigid = any(gang.definition.is_gang for gang in gangs) and not controller.is_elastic and not is_split
    return max(controller.needs, Needs.MINIMUM, key=_ORDER.index) if is_rigid or is_service else controller.needs


def _sufficient_pods(cluster: Cluster, members: _Members, controller: Controller, *, is_service: bool) -> Needs:
    groups = members.task_groups
    if members.is_labelled and controller.needs is controller.may_need is Needs.ANY_POD:
        return Needs.ALL_PODS
    # A pod outside the minimum, such as a driver in no task group, may still be needed.
    optional = (group for _, group in groups if not group.min_member)
    fitting = (any(node.can_hold(g.pod_resource, g.constraints) for node in cluster.nodes) for g in optional)
    pod_sets = {(gang.name, group.role or group.name) for gang, group in groups}  # a quota may split one in two
    are_replicas = is_service and len(pod_sets) == 1  # any of them make the minimum, and none has to finish
    if len(groups) > 1 and not are_replicas and not all(fitting):
        return Needs.ALL_PODS
    if is_service or len(pod_sets) > len(members.gangs) or any(gang.definition.is_gang for gang in members.gangs):
        return max(controller.may_need, Needs.MINIMUM, key=_ORDER.index)
    return controller.may_need


def _has_unknown_pods(gangs: Sequence[GangStatus]) -> bool:
    if len(gangs) != 1 or gangs[0].holds_quota or gangs[0].is_left_over:
        return False
    hold = gangs[0].hold
    return hold is not None and hold.code is ReasonCode.SHORT_OF_PODS and "limit" not in hold.details


def _with_kind(workload: Workload, members: _Members, pods: Sequence[RunningPod], clients: Iterable[str]) -> Workload:
    groups = [group for _, group in members.task_groups]
    drivers = frozenset(pod.name for pod in members.pods).intersection(clients)
    if members.is_spark and (drivers or "driver" in {*map(spark_role, pods), *map(spark_role, groups)}):
        workload = replace(workload, kind=SPARK, drivers=drivers)
    for group in groups:
        if (kind := _LAUNCHERS.get(group.name)) and not group.min_member:
            if any(_OPERATOR_LABELS[kind] in each.neighbours.label_map for each in groups):
                workload = replace(workload, kind=kind)
    return workload


def _with_late_pods(
    cluster: Cluster, workload: Workload, members: _Members, controller: Controller, *, has_pods: bool
) -> Workload:
    groups = members.task_groups
    late = frozenset(
        (gang.name, group.name)
        for gang, group in groups
        if _is_late(workload, gang, group, has_pods=has_pods)
        and (not _is_reserved(gang, group) or _is_created_later(gang) or runs_in_stages(cluster, gang))
    )
    if not late or (len(late) >= len(groups) and not has_pods):  # some pods must come first
        return workload
    is_ordered = bool(controller.creation.depends_on)
    return replace(workload, late=late, is_ordered=is_ordered, has_stages=is_ordered and controller.creation.has_stages)


def _is_late(workload: Workload, gang: GangStatus, group: TaskGroup, *, has_pods: bool) -> bool:
    if gang.controller and group.name in gang.controller.creation.late:
        return True
    return workload.kind in (SPARK, "RayJob") and not has_pods and workload.is_essential(group)


def _is_reserved(gang: GangStatus, group: TaskGroup) -> bool:
    """Return whether the scheduler finds room for these pods together with the first ones."""
    app = gang.definition
    others = sum(each.max_pods for each in app.task_groups if each is not group)
    return app.is_gang and others > 0 and (group.min_member > 0 or gang.minimum > others)


def _is_created_later(gang: GangStatus) -> bool:
    """Return whether all its pods wait for those of another gang."""
    controller, groups = gang.controller or Controller(), gang.definition.task_groups
    return bool(controller.creation.depends_on) and all(each.name in controller.creation.late for each in groups)


def runs_in_stages(cluster: Cluster, gang: GangStatus) -> bool:
    """Kueue reserves quota for all stages at once, but nodes only with topology-aware scheduling."""
    kueue, controller = cluster.settings.kueue, gang.controller
    if (
        not (kueue and controller and controller.creation.late and controller.creation.has_stages)
        or gang.definition.all_topology
    ):
        return False
    return any(each.name == gang.name for each in kueue.workloads)
