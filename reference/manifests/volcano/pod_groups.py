"""Sort pods into PodGroups: those in the input, and those that controllers will create for workloads."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    Caveat,
    Effect,
    Reason,
    ReasonCode,
    Resources,
)
from reference.cluster.job_labels import REPLICATED_JOB
from reference.cluster.reasons import CaveatCode
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import workload_parts
from reference.manifests.assembly.queue_system import Groups, by_workload
from reference.manifests.assembly.replicated_jobs import by_job
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.amounts import kubernetes_resources
from reference.manifests.core.objects import Object, is_stored, whole_number
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.core.release_table import VOLCANO_READS_MIN_MEMBER, VOLCANO_READS_TOPOLOGY_ANNOTATIONS
from reference.manifests.core.releases import Version
from reference.manifests.volcano import GROUP, GROUP_NAME, MIN_MEMBER, QUEUE_LABEL, QUEUE_NAME
from reference.manifests.volcano import GROUP_NAMES as GROUP_NAMES
from reference.manifests.volcano.deleted_groups import uncharged_pods
from reference.manifests.volcano.queues import DEFAULT
from reference.manifests.workloads import GangRequest
from reference.manifests.workloads.jobset import NAME as JOB_SET_NAME
from reference.manifests.workloads.volcano import min_resources
from reference.parsing.document import Field

TASK: Final = "volcano.sh/task-spec"
_NO_PODS_TO_COME: Final = Reason("it has no pods, and no job that will create them", ReasonCode.SHORT_OF_PODS, orphan=1)
_JOB_HAS_ENDED: Final = Reason("its job has ended, and left the PodGroup behind", ReasonCode.SHORT_OF_PODS, orphan=1)


@dataclass(slots=True)
class PodGroup:
    """A PodGroup that exists or will be created, with its pods."""

    source: Object | Pod
    name: str
    pods: list[Pod]
    minimum: int = 1
    queue: str = DEFAULT
    priority: int = 0
    role_minima: Mapping[str, int] = field(default_factory=dict)
    min_resources: Resources | None = None
    topology: Field | None = None
    sub_groups: Sequence[Field] = ()
    partitions: Mapping[str, Field] = field(default_factory=dict)
    phase: str = ""
    message: str = ""
    hold: Reason | None = None
    outlives_owner: bool = False
    """Whether it has no live pods and yet is or will be enqueued. It then reserves its minResources until deleted."""
    roles: Sequence[str] = ()
    """The pod sets of the workload that is going to create it."""

    def has_role(self, name: str) -> bool:
        """Return whether it, or its workload, states this role."""
        return name in self.role_minima or name in self.roles

    @property
    def required_role_minima(self) -> Mapping[str, int]:
        """The minima of roles that Volcano checks: none if the total is below their sum (CheckTaskValid)."""
        return {} if self.minimum < sum(self.role_minima.values()) else self.role_minima

    @property
    def place(self) -> Field:
        """The object that messages about the PodGroup point to."""
        return self.source.field if isinstance(self.source, Object) else self.source.source


def pod_groups(builder: ClusterBuilder, pods: Sequence[Pod]) -> list[PodGroup]:
    """Sort pods into PodGroups."""
    groups = Groups(builder.index.of(GROUP, "PodGroup"))
    uncharged = set(uncharged_pods(builder, pods, groups.objects))
    members, rest = groups.sort((pod for pod in pods if pod not in uncharged), _named_group)
    builder.collection.history.groups_with_pods.update(name for name, own in members.items() if own)
    found: list[PodGroup] = []
    for name, own in members.items():
        if name in groups.objects:
            with builder.isolated(groups.objects[name], name, own):
                found.append(_stored(groups.objects[name], own, builder))
        else:
            hold = Reason(f"PodGroup {name} is not in the input", ReasonCode.MISSING_OBJECT, kind="PodGroup", name=name)
            found.append(replace(_implied(name, own, builder), hold=hold))
    _note_separate_jobs([group for group in found if _is_of_replicated_job(group)], builder)
    for (namespace, _, name), own in by_workload(rest).items():
        with builder.isolated(own[0], f"{namespace}/{name}", own):
            owned = _by_direct_owner(f"{namespace}/{name}", own, builder)
            implied = [_implied(group, group_pods, builder) for group, group_pods in owned.items()]
            _note_separate_jobs(implied, builder)
            found += implied
    return found


def _is_of_replicated_job(group: PodGroup) -> bool:
    is_of_job = isinstance(group.source, Object) and any(kind == "Job" for kind, _ in group.source.owners())
    return is_of_job and any(REPLICATED_JOB in pod.labels for pod in group.pods)


def _note_separate_jobs(groups: Sequence[PodGroup], builder: ClusterBuilder) -> None:
    """The model ends the Jobs of a JobSet together, but a PodGroup for each suggests that they are independent."""
    by_job_set: dict[str, list[str]] = {}
    for group in groups:
        pod = next((pod for pod in group.pods if pod.is_active), None)
        if pod and (pod.needs_peers or JOB_SET_NAME in pod.labels):
            owner = pod.labels.raw.get(JOB_SET_NAME) or pod.job[1]
            by_job_set.setdefault(f"{pod.namespace}/{owner}", []).append(group.name)
    for job_set, names in by_job_set.items():
        text = f"each Job of {job_set} has its own PodGroup, and may finish without the others"
        if len(names) > 1:
            for name in names:
                caveat = Caveat.of(CaveatCode.SEPARATE_JOBS, text, name, effects=Effect.FREES_ROOM)
                builder.diagnostics.caveats[caveat] = None


def _named_group(pod: Pod) -> str | None:
    is_overwritten = not pod.is_scheduler_final and pod.workload and pod.workload.source.group == "batch.volcano.sh"
    return None if is_overwritten else pod.annotations.raw.get(GROUP_NAME)


def _request(pod: Pod) -> GangRequest | None:
    """Return the PodGroup that the pod's operator creates for Volcano, if any."""
    request = pod.workload.gang if pod.workload else None
    return request if request and request.system in ("", "volcano") else None


def annotated_minimum(pod: Pod, release: Version = ()) -> int:
    """Return the minMember that Volcano's own controller gives the PodGroup of a pod."""
    if VOLCANO_READS_MIN_MEMBER.is_ahead_of(release):
        return 1
    stated = own.string() if (own := pod.owner_annotation(MIN_MEMBER)) else ""
    return int(stated) if stated.isdecimal() and len(stated) < 10 else 1


def _by_direct_owner(name: str, pods: list[Pod], builder: ClusterBuilder) -> dict[str, list[Pod]]:
    """Volcano's own controller makes a PodGroup for each owner, such as each Job of a JobSet."""
    job = pods[0].workload
    if job is None or _request(pods[0]) or _act_as_one_group(pods, builder):
        return {name: pods}
    found = {f"{name}-{key}": own for key, own in by_job(pods).items()}
    return found if len(found) > 1 or len(job.pod_sets) > 1 else {name: pods}


def _act_as_one_group(pods: Sequence[Pod], builder: ClusterBuilder) -> bool:
    """Groups that need one pod each are modelled as one, if they share a queue and a priority, and have no topology."""
    queues = {pod.annotations.raw.get(QUEUE_NAME) or DEFAULT for pod in pods}
    if len(queues) > 1 or any(annotated_minimum(pod, builder.release) > 1 for pod in pods):
        return False
    of_jobs = [pod for pod in pods if REPLICATED_JOB in pod.labels]
    priorities = {builder.priorities.value(pod.spec) for pod in of_jobs}
    return len(priorities) <= 1 and not any(_annotated_topology(pod, builder.release) for pod in of_jobs)


def _stored(group: Object, pods: list[Pod], builder: ClusterBuilder) -> PodGroup:
    spec, phase = group.spec, group.status.optional("phase", Field.string, "")
    minimum = whole_number(spec.get("minMember"), 0)  # the CRD has no default
    # Volcano calls a PodGroup complete only while minMember of its ended pods still exist.
    outlives_owner = (
        (phase == "Inqueue" or (phase in ("Pending", "Running", "Unknown") and _is_left_over(group, pods)))
        and all(pod.state in (PodState.SUCCEEDED, PodState.FAILED) and not pod.is_terminating for pod in pods)
        and sum(not pod.is_template for pod in pods) < minimum
        and spec.get("minResources") is not None
        and group.metadata.get("deletionTimestamp") is None
        and not _has_unlisted_pods(group, builder)
    )
    hold = _hold_without_pods(group, pods, phase, builder) if outlives_owner else None
    pods = [] if outlives_owner else pods
    workload = pods[0].workload if pods else None
    if workload and (workload.gang is None or (workload.source.kind, workload.name) not in group.owners()):
        workload = None
    minima, condition = spec.get("minTaskMember"), group.condition("Unschedulable")
    partitions = _partitions(pods) if workload else {}
    return PodGroup(
        group,
        workload.full_name if workload else group.full_name,
        pods,
        minimum,
        spec.optional("queue", Field.string, "") or DEFAULT,
        builder.priorities.value(spec),
        {role: whole_number(count, 0) for role, count in minima.members()} if minima else {},
        spec.optional("minResources", _min_resources, None),
        spec.get("networkTopology"),
        () if partitions else spec.list_of("subGroupPolicy"),
        partitions,
        phase,
        condition.optional("message", Field.string, "") if condition else "",
        hold,
        outlives_owner,
    )


def _has_unlisted_pods(group: Object, builder: ClusterBuilder) -> bool:
    """Return whether its status counts running pods that the input may have left out."""
    is_listed = group.full_name in builder.collection.history.groups_with_pods or builder.index.lists_all("Pod")
    return not is_listed and bool(group.status.mapping().get("running"))


def _hold_without_pods(group: Object, pods: Sequence[Pod], phase: str, builder: ClusterBuilder) -> Reason | None:
    """An enqueued PodGroup may be about to get its pods, unless its job has ended."""
    has_ended_owner = any((group.namespace, *owner) in builder.gangs.finished_workloads for owner in group.owners())
    if has_ended_owner or any(pod.workload and pod.workload.finished for pod in pods):
        return _JOB_HAS_ENDED
    return None if phase == "Inqueue" else _NO_PODS_TO_COME


def _is_left_over(group: Object, pods: Sequence[Pod]) -> bool:
    """Return whether nothing will delete a PodGroup without live pods, or create pods once it is enqueued.

    KubeRay creates pods at once, and can fail to empty the PodGroup of a finished job. Other operators delete theirs.
    """
    owners = {kind for kind, _ in group.owners()}
    if not owners and not is_stored(group.field):  # only an object from the API server shows that it has no owner
        return False
    return owners <= {"RayCluster", "RayJob"} and all(not pod.workload or pod.workload.finished for pod in pods)


def _min_resources(stated: Field) -> Resources:
    """Read minResources without the keys that the controller adds for ResourceQuotas, such as ``requests.cpu``."""
    amounts = kubernetes_resources(stated)
    return Resources({n: a for n, a in amounts.items() if not n.startswith(("requests.", "limits.", "count/"))})


def _implied(name: str, pods: list[Pod], builder: ClusterBuilder) -> PodGroup:
    """Return the PodGroup that the workload's controller creates, or else Volcano's own PodGroup controller."""
    first, workload = pods[0], pods[0].workload
    request = _request(first)
    group = PodGroup(workload.source if workload else first, name, pods, queue=_queue(first, builder))
    if workload is None or request is None:
        group.minimum = annotated_minimum(first, builder.release)
        is_merged = workload is not None and name == workload.full_name and group.minimum <= 1
        if workload and is_merged and workload.source.group not in ("apps", "batch"):
            text = (
                f"this {workload.source.kind} creates no PodGroup: Volcano makes one for each owner of its pods, "
                "and these are modelled as one"
            )
            builder.diagnostics.caveat(group.place, Caveat("PodGroup", text, name, effects=Effect.NONE))
        group.priority = builder.priorities.value(first.spec)
        group.min_resources = _least_request(pods, builder) * group.minimum
        group.topology = _annotated_topology(first, builder.release)
        return group
    _, group.minimum = workload_parts(pods, builder.shapes)
    group.roles = [each.name for each in workload.pod_sets]
    if request.volcano is None or request.volcano.needs_driver:
        group.role_minima = {each.name: each.required for each in workload.pod_sets}
    group.partitions = _partitions(pods)
    group.min_resources = min_resources(workload.pod_sets, group.minimum, builder.index)
    group.priority = builder.priorities.default
    group.topology = request.topology
    if request.min_resources is not None:
        group.min_resources = request.min_resources
    if request.priority_class is not None:
        group.priority = builder.priorities.named(request.priority_class)
    return group


def _least_request(pods: Sequence[Pod], builder: ClusterBuilder) -> Resources:
    """Each Job is enqueued on its own, so a large one must not keep out the others that are modelled with it."""
    of_jobs = [pod for pod in pods if REPLICATED_JOB in pod.labels]
    requests = [builder.shapes.of(pod).request for pod in of_jobs or pods[:1]]
    return Resources({name: min(request.amount(name) for request in requests) for name in requests[0]})


def _queue(pod: Pod, builder: ClusterBuilder) -> str:
    """Return the queue that the controller reads, and report one that is stated where it does not look."""
    request = _request(pod)
    if request is None:
        read, rule = pod.annotations.first(QUEUE_NAME), f"Volcano reads only the pod's annotation {QUEUE_NAME}"
        if pod.owners and pod.workload is None:  # an operator copies the queue of its PodGroup to this label
            read = read or pod.labels.first(QUEUE_LABEL)
    elif request.volcano:
        read, rule = request.volcano.queue, f"its operator reads only {request.volcano.source}"
    else:
        read, rule = request.queue, "its controller reads only spec.queue"
    queue = (read and read.string()) or DEFAULT
    for stated in pod.stated_anywhere({QUEUE_NAME, QUEUE_LABEL}):
        if stated.value != queue:
            builder.unenforced.add(Request.QUEUE, pod, stated, f"it is in queue {queue}, because {rule}")
    return queue


def _annotated_topology(pod: Pod, release: Version) -> Field | None:
    """Return the networkTopology that the PodGroup controller makes from a pod's annotations."""
    mode, tier = (pod.annotations.raw.get(f"volcano.sh/network-topology-{key}", "") for key in ("mode", "highest-tier"))
    if not (mode or tier) or VOLCANO_READS_TOPOLOGY_ANNOTATIONS.is_ahead_of(release):
        return None
    highest = int(tier) if tier.isdecimal() and len(tier) < 10 else None
    spec = {"mode": "soft" if mode.lower() == "soft" else "hard", "highestTierAllowed": highest}
    return pod.source.child("networkTopology", spec)


def _partitions(pods: Sequence[Pod]) -> dict[str, Field]:
    pod_sets = pods[0].workload.pod_sets if pods[0].workload else ()
    return {each.name: each.partition_policy for each in pod_sets if each.partition_policy}
