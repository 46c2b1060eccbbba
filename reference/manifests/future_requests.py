"""The requests to the API server that are still to be made for a gang. Only these can meet an admission policy.

We do not evaluate such a policy, but it need not put every gang in doubt. One that matches only the creation of pods
cannot stop a gang whose pods all exist, although it may keep that gang from replacing one. So this module lists what
the controllers and the scheduler have yet to ask for. For a new Job under Kueue, that includes creating the Job, its
Workload and its pods, resuming the Job, and binding the pods.

Each request has the ``Effect`` that a refusal would have:

    BLOCKS               the gang, or one that waits for its room, may stay pending
    BLOCKS_REPLACEMENT   it runs, but may be unable to replace a pod
    PROTECTS_VICTIMS     it may be unable to preempt other pods

A *workload* is the job or service that creates the pods. A *placeholder* is a pod with which YuniKorn holds room for a
gang. A *template* stands for pods that do not exist yet. A *resource* is the plural by which the API names a kind.
"""

from collections.abc import Iterator, Sequence, Set
from dataclasses import dataclass
from typing import Final

from reference.cluster import Cluster, Effect, GangState, GangStatus
from reference.manifests.companions import companions
from reference.manifests.contents import Contents
from reference.manifests.core.devices import DEVICE_CLASS, OF_CLASS
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import text_at
from reference.manifests.diagnostics import PlaceOf
from reference.manifests.request_labels import GangLabels, ObjectLabels, inheritable_keys
from reference.manifests.volcano import GROUP_NAME
from reference.manifests.workloads.base import Workload
from reference.manifests.yunikorn.labels import is_placeholder

REFUSED_BINDING: Final = Effect.BLOCKS | Effect.EVICTS
"""One refused binding leaves a gang below its minimum."""
_JOB: Final = ("batch", "jobs")
_JOB_SET: Final = ("jobset.x-k8s.io", "jobsets")
_RAY_CLUSTER: Final = ("ray.io", "rayclusters")
_CHILDREN: Final = {
    "AppWrapper": (_JOB, _JOB_SET, _RAY_CLUSTER),
    "CronJob": (_JOB, ("batch.volcano.sh", "jobs")),
    "Deployment": (("apps", "replicasets"),),
    "JobSet": (_JOB,),
    "LeaderWorkerSet": (("apps", "statefulsets"),),
    "MPIJob": (_JOB,),
    "RayCronJob": (("ray.io", "rayjobs"), _RAY_CLUSTER, _JOB),
    "RayJob": (_RAY_CLUSTER, _JOB),
    "RayService": (_RAY_CLUSTER,),
    "ScheduledSparkApplication": (("sparkoperator.k8s.io", "sparkapplications"),),
    "TrainJob": (_JOB_SET, _JOB),
}
"""By kind of workload, the resources through which its controller creates the pods."""
_NATIVE_GROUPS: Final = (
    ("scheduling.k8s.io", "podgroups"),
    ("scheduling.k8s.io", "workloads"),
    ("scheduling.x-k8s.io", "podgroups"),
)
_GROUPS: Final = {
    "kai": (("scheduling.run.ai", "podgroups"),),
    "kueue": (("kueue.x-k8s.io", "workloads"), *_NATIVE_GROUPS),
    "volcano": (("scheduling.volcano.sh", "podgroups"),),
    "yunikorn": (),
}
"""By system, the resources in which it records its decisions about a gang."""
_ENDED_BY_DELETION: Final = ("RayJob", "MPIJob", "TFJob")
"""These have pods that never exit, so they free their room only if their controller may delete those."""


@dataclass(frozen=True, slots=True)
class ApiRequest:
    """A request, and what follows if it is refused. ``labels`` is None if its object may have any."""

    operation: str
    group: str
    resource: str
    labels: ObjectLabels | None
    effects: Effect = Effect.BLOCKS


class FutureRequests:
    """The requests of one gang. ``keys`` are the label keys that the admission policies select by."""

    def __init__(self, gang: GangStatus, cluster: Cluster, contents: Contents, keys: Set[str]) -> None:
        self._gang = gang
        self._cluster = cluster
        self._index = contents.index
        self._pods = [pod for pod in contents.derived.members.get(gang.name, ()) if pod.is_active]
        self._workloads = list({id(pod.workload): pod.workload for pod in self._pods if pod.workload}.values())
        self._owners = [obj for workload in self._workloads for obj in (workload.source, *workload.embedded)]
        """The objects of the workloads, and those that their controllers create from templates."""
        self._source = contents.diagnostics.source(PlaceOf.GANG, gang.name)
        """The object that defines the gang, such as its PodGroup."""
        self._is_waiting = gang.state is not GangState.RUNNING or any(pod.is_waiting for pod in self._pods)
        self._is_spark = any("spark-role" in pod.labels for pod in self._pods)
        self._needs_pods = self._needs_new_pods()
        self._labels = self._find_labels(keys)

    def __iter__(self) -> Iterator[ApiRequest]:
        needs_nodes = self._is_waiting or self._needs_pods
        yield from self._creations()
        yield from self._bindings(REFUSED_BINDING if needs_nodes else Effect.BLOCKS_REPLACEMENT)
        yield from self._preemptions()
        yield from self._deletions()
        yield from self._group_records()
        if needs_nodes:
            yield from self._claims()
        if needs_nodes and self._cluster.system == "kueue":
            yield from self._resumption()
        if self._cluster.system == "volcano":
            yield from self._group_annotations()

    def _needs_new_pods(self) -> bool:
        """Return whether pods have yet to be created, even if the gang loses none."""
        # A Spark driver creates executors, and a Job may create more pods as the present ones succeed.
        if self._is_spark or any(workload.later for workload in self._workloads):
            return True
        if any(not _exists(pod) or pod.troubles.has_missing_peer for pod in self._pods):
            return True
        size = sum(group.max_pods for group in self._gang.definition.task_groups)
        existing = sum(not (is_placeholder(pod) or pod.is_terminating) for pod in self._pods)
        return existing + self._gang.succeeded < max(size, self._gang.minimum)

    def _find_labels(self, selected_keys: Set[str]) -> GangLabels:
        has_no_templates = not self._workloads and self._needs_pods and all(map(_exists, self._pods))
        if has_no_templates or self._is_spark:  # a Spark driver labels its executors as it likes
            return GangLabels(selected_keys, inherited_keys=None)
        owners = self._owners if selected_keys else ()  # searching them is slow, and useless without such keys
        return GangLabels(selected_keys, inheritable_keys(self._gang, self._pods, owners, self._source))

    def _needs_new_placeholders(self) -> bool:
        settings = self._cluster.settings.yunikorn
        gang = self._gang.definition
        if settings is None or not gang.is_gang or gang.name in settings.without_placeholders:
            return False
        has_started = any(pod.is_bound and not is_placeholder(pod) for pod in self._pods)
        return not has_started and sum(map(is_placeholder, self._pods)) < gang.members

    def _creations(self) -> Iterator[ApiRequest]:
        """Yield the creation of pods, and of the objects above and beside them."""
        inherited = self._labels.inherited
        effects = Effect.BLOCKS if self._needs_pods else Effect.BLOCKS_REPLACEMENT
        for labels in self._labels.of_pods(self._pods):
            yield ApiRequest("CREATE", CORE, "pods", labels, effects)
        for group, resource in self._children():
            yield ApiRequest("CREATE", group, resource, inherited, effects)
        for owner in self._owners:
            for group, resource in companions(owner):  # such as the Service of a RayCluster
                yield ApiRequest("CREATE", group, resource, inherited, effects)
        for workload in self._workloads:
            if workload.source.created is None:  # a manifest, or a workload that is to be submitted again
                yield ApiRequest("CREATE", *_resource_of(workload.source), self._labels.of_object(workload.source))
        if self._needs_new_placeholders():
            yield ApiRequest("CREATE", CORE, "pods", inherited)

    def _children(self) -> Iterator[tuple[str, str]]:
        """Yield the API group and resource of the objects between the workloads and their pods."""
        if not self._pods:  # its job is not in the input, and may be of any kind
            yield from (_JOB, _JOB_SET, _RAY_CLUSTER)
        for workload in self._workloads:
            yield from map(_resource_of, workload.embedded)
        for owner in self._owners:
            yield from _CHILDREN.get(owner.kind, ())

    def _bindings(self, effects: Effect) -> Iterator[ApiRequest]:
        for resource in ("pods/binding", "bindings"):
            yield ApiRequest("CREATE", CORE, resource, self._labels.inherited, effects)

    def _preemptions(self) -> Iterator[ApiRequest]:
        """The victims can be any pods, so their labels are not known."""
        yield ApiRequest("CREATE", CORE, "pods/eviction", None, Effect.PROTECTS_VICTIMS)
        yield ApiRequest("UPDATE", CORE, "pods/status", None, Effect.PROTECTS_VICTIMS)  # the condition DisruptionTarget
        yield ApiRequest("DELETE", CORE, "pods", None, Effect.PROTECTS_VICTIMS)

    def _deletions(self) -> Iterator[ApiRequest]:
        """Yield the deletions of the gang's own objects, without which it cannot start or cannot free its room."""
        inherited = self._labels.inherited
        # A pod is bound only after its placeholder has gone.
        if self._needs_new_placeholders() or any(map(is_placeholder, self._pods)):
            yield ApiRequest("DELETE", CORE, "pods", inherited)
        if not self._is_waiting:
            kinds = {workload.source.kind for workload in self._workloads}
            if not kinds.isdisjoint(_ENDED_BY_DELETION):
                yield ApiRequest("DELETE", CORE, "pods", inherited)
            if "RayJob" in kinds:
                yield ApiRequest("DELETE", *_RAY_CLUSTER, inherited)

    def _group_records(self) -> Iterator[ApiRequest]:
        """Yield the writing of the PodGroup or Workload in which the scheduler records its decision."""
        system = self._cluster.system
        exists = self._gang.kind in ("PodGroup", "Workload") and self._source is not None and is_stored(self._source)
        for group, resource in _GROUPS.get(system, _NATIVE_GROUPS):
            if self._is_waiting:
                yield from _written(group, resource, self._labels.inherited, exists=exists)
            elif group == "kueue.x-k8s.io":  # it keeps its quota until it is marked as finished
                yield ApiRequest("UPDATE", group, f"{resource}/status", self._labels.inherited)

    def _resumption(self) -> Iterator[ApiRequest]:
        """Kueue removes the scheduling gates of pods, and resumes jobs."""
        if self._needs_pods or any(pod.spec.list_of("schedulingGates") for pod in self._pods):
            yield from (ApiRequest("UPDATE", CORE, "pods", labels) for labels in self._labels.of_pods(self._pods))
        if self._needs_pods:
            for owner in (workload.source for workload in self._workloads):
                yield ApiRequest("UPDATE", *_resource_of(owner), self._labels.of_object(owner))
            yield from (ApiRequest("UPDATE", *child, self._labels.inherited) for child in self._children())

    def _group_annotations(self) -> Iterator[ApiRequest]:
        """Volcano schedules a pod that names no PodGroup only after its controller has added that annotation."""
        is_due = any(not pod.is_bound and _lacks_group_name(pod) for pod in self._pods)
        if is_due or not all(map(_names_its_group, self._workloads)):
            effects = Effect.BLOCKS if is_due or self._needs_pods else Effect.BLOCKS_REPLACEMENT
            yield from (
                ApiRequest("UPDATE", CORE, "pods", labels, effects) for labels in self._labels.of_pods(self._pods)
            )

    def _claims(self) -> Iterator[ApiRequest]:
        """Yield the writing of the claims for devices and volumes, whose labels are not known."""
        if self._may_claim_devices():
            yield from _written("resource.k8s.io", "resourceclaims", None, exists=False)
            if self._needs_pods:
                yield ApiRequest("CREATE", "resource.k8s.io", "resourceclaimtemplates", None)
        if any(pod.claimed.has_volumes for pod in self._pods):
            exists = not self._needs_pods and not _has_ephemeral_volume(self._pods)
            yield from _written(CORE, "persistentvolumeclaims", None, exists=exists)

    def _may_claim_devices(self) -> bool:
        """The scheduler also creates a claim for an extended resource that a DeviceClass supplies."""
        supplied = {text_at(obj.spec, "extendedResourceName") for obj in self._index.of(*DEVICE_CLASS)}
        asked = {name for group in self._gang.definition.task_groups for name in group.min_resource}
        is_supplied = any(name in supplied or name.startswith(OF_CLASS) for name in asked)
        return is_supplied or any(pod.spec.mapping().get("resourceClaims") for pod in self._pods)


def _exists(pod: Pod) -> bool:
    """A pod without a node, a creation time and a status is a manifest, or is to be submitted again."""
    return not pod.is_template and (pod.is_bound or pod.created is not None or bool(pod.source.peek("status")))


def _lacks_group_name(pod: Pod) -> bool:
    return not pod.annotations.first(GROUP_NAME) and not (pod.workload and _names_its_group(pod.workload))


def _names_its_group(workload: Workload) -> bool:
    """Return whether its pods are created with the name of a Volcano PodGroup."""
    if workload.gang and workload.gang.system in ("", "volcano"):
        return True
    return all(pod_set.names_volcano_group for pod_set in workload.pod_sets)


def _has_ephemeral_volume(pods: Sequence[Pod]) -> bool:
    return any("ephemeral" in volume for pod in pods for volume in pod.spec.mappings_of("volumes"))


def _resource_of(obj: Object) -> tuple[str, str]:
    return obj.group, f"{obj.kind.lower()}s"


def _written(group: str, resource: str, labels: ObjectLabels | None, *, exists: bool) -> Iterator[ApiRequest]:
    """Yield the requests for an object in which the scheduler records its decision."""
    if not exists:
        yield ApiRequest("CREATE", group, resource, labels)
    yield ApiRequest("UPDATE", group, resource, labels)
    yield ApiRequest("UPDATE", group, f"{resource}/status", labels)
