"""Reads a Workload that is in the input as a gang.

Its spec has the pod sets that it asks for, and its status says how much of that Kueue has admitted. A Workload that
asks for 8 workers with ``minCount: 4`` and was admitted with 6 is a gang of 6 now, and asks for 8 again after an
eviction. The pods of its job, if they are in the input too, are sorted into those pod sets.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    Caveat,
    Effect,
    GangState,
    GangStatus,
    Reason,
    ReasonCode,
)
from reference.cluster.settings.kueue import (
    Workload,
)
from reference.cluster.status import Lifetime
from reference.manifests.assembly.census import short_of_pods
from reference.manifests.assembly.gangs import Part
from reference.manifests.core.admission import admitted
from reference.manifests.core.lifetimes import LASTING, lifetime_of
from reference.manifests.core.objects import Object, is_stored, texts, timestamp, whole_number
from reference.manifests.core.pod_reading import read_pod
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import patched, section, text_at
from reference.manifests.field_caveats import pod_caveats
from reference.manifests.kueue import GROUP, WORKLOAD_CLASS
from reference.manifests.kueue.claims import of_pod_set
from reference.manifests.kueue.management import pod_group
from reference.manifests.kueue.pod_sets import PodSets
from reference.manifests.kueue.stale_workloads import JOB_UID, StaleWorkloads
from reference.manifests.kueue.waiting import admission_gate, awaited, failed_node, with_readiness
from reference.manifests.kueue.workloads import Workloads, add_deadline, is_over_quota, needs_all_pods
from reference.manifests.validation import pod_refusals
from reference.manifests.workloads import ADAPTERS
from reference.parsing.document import Field

_KNOWN_OWNERS: Final = frozenset({"Pod", *(kind for _, kind in ADAPTERS)})


class StoredWorkloads:
    """Adds the Workloads of the input to the cluster."""

    def __init__(self, workloads: Workloads) -> None:
        self._workloads = workloads
        self.builder = workloads.builder
        self.queues = workloads.queues
        self.config = workloads.config
        self._stale = StaleWorkloads(self.builder, self.config)

    def add(self, stored: Object, pods: list[Pod]) -> None:
        """Add a Workload that is in the input."""
        local_queue = stored.spec.optional("queueName", Field.string, "")
        queue = self._cluster_queue(stored, local_queue)
        assignments = _by_name(section(stored.status, "admission").list_of("podSetAssignments"))
        frees_ended_pods = self.config.gates["ReclaimablePods"]
        reclaimable = _by_name(stored.status.list_of("reclaimablePods")) if frees_ended_pods else {}
        pod_sets, requested = self._stored_pod_sets(stored, assignments, reclaimable)
        priority = self._priority(stored.spec)

        is_finished = stored.has_condition("Finished")
        holds_quota = bool(stored.status.get("admission")) and not is_finished
        abandoned = self._stale.abandoned(stored, pods) if holds_quota else None
        invalid = None if is_finished else self._stale.of_invalid_job(pods)
        if invalid or (abandoned and self._stale.since_end_of_job(stored, pods)):
            pods = []  # with its ended pods, the gang would count as finished

        members = [pod for pod in pods if pod.is_active or not reclaimable]
        pod_sets, unusable_claim = self._with_claims(stored, self._with_pods(pod_sets, members))
        held = assignments if holds_quota else None
        owner_kind = next((kind for kind, _ in stored.owners()), "")
        header, parts, workload = self._workloads.pod_sets.gang(
            stored.full_name, queue, priority, pod_sets, held, owner_kind=owner_kind
        )
        workload = _with_status(workload, stored, requested, pods)
        workload, hold = self._workloads.access.apply(workload, queue, local_queue, stored.namespace)
        workload, hold = self._with_own_hold(stored, workload, hold)
        if holds_quota:
            workload = self._stale.with_overdue_timers(stored, workload, pods)
        add_deadline(pods, whole_number(stored.spec.get("maximumExecutionTimeSeconds"), 0))

        hold = hold or invalid or abandoned or awaited(stored) or unusable_claim or failed_node(stored, pods)
        hold = hold or _lost_pods(members, sum(part.size for part in parts))
        status = self.builder.add(
            stored,
            replace(header, is_gang=needs_all_pods(pods)),
            parts,
            pods,
            hold=hold,
            holds_quota=holds_quota,
            finished=is_finished,
            message=_refusal_message(stored),
            lifetime=None if pods else _lifetime_without_pods(stored),
        )
        if stored.has_condition("Admitted") and not is_finished and not workload.is_evicted:
            self._note_suspended(stored, status, pods)
        if not pods and status.state is not GangState.FINISHED:
            self._note_quota_only(stored, status)
        self._workloads.record(replace(workload, is_evicted=False) if status.is_left_over else workload, status)

    def _cluster_queue(self, stored: Object, local: str) -> str:
        """A Workload with quota stays in the ClusterQueue that has admitted it."""
        queue = self.queues.resolve(local, stored.namespace)
        admitted_by = text_at(stored.status, "admission", "clusterQueue")
        return admitted_by if admitted_by in self.queues.quotas else queue

    def _with_own_hold(self, stored: Object, workload: Workload, hold: Reason | None) -> tuple[Workload, Reason | None]:
        """Take a Workload out of its queue if it has an admission gate, or is not active."""
        may_be_gated = stored.status.get("admission") is None and self.config.gates["AdmissionGatedBy"]
        gate = admission_gate(stored.annotations()) if may_be_gated else None
        if gate:
            workload = replace(workload, is_queued=False)
            hold = hold or gate
        if not stored.spec.optional("active", Field.boolean, True):
            workload = replace(workload, is_evicted=True, is_queued=False)
            hold = Reason("the Workload is not active", ReasonCode.SUSPENDED)
        return workload, hold

    def _stored_pod_sets(
        self, stored: Object, assignments: Mapping[str, Field], reclaimable: Mapping[str, Field]
    ) -> tuple[PodSets, dict[str, tuple[int, int]]]:
        """Return the pod sets at their admitted size, and the count and minimum that each asked for."""
        builder = self.builder
        admission = stored.status.get("admission")
        pod_sets: PodSets = []
        requested: dict[str, tuple[int, int]] = {}
        for pod_set in stored.spec.need("podSets", "a list of pod sets").elements():
            name = pod_set.optional("name", Field.name, "main")
            size = whole_number(pod_set.get("count"), 1)
            if any(name == other.name for other, _ in pod_sets):
                raise pod_set.error("each pod set once", f"the pod set {name!r} a second time")
            fewest = pod_set.get("minCount") if self.config.gates["PartialAdmission"] else None
            least = size if fewest is None else fewest.integer(1, max(size, 1), f"1 to {size}, the count")
            if name in reclaimable:
                size = max(size - whole_number(reclaimable[name].get("count"), 0), 0)
            requested[name] = size, min(least, size)
            if name in assignments:
                size = min(size, whole_number(assignments[name].get("count"), size))
            least = size if admission else min(least, size)
            template = admitted(pod_set.need("template", "a pod template"), stored.namespace, builder.index)
            template = _with_job_name(template, stored)
            if admission is None:
                for caveat in (*pod_caveats(template), *pod_refusals(template)):
                    builder.diagnostics.caveat(template, replace(caveat, gang=stored.full_name))
            shape = builder.shapes.of_template(template, stored.namespace)
            pod_sets.append((Part(name, least, size, shape), pod_set.get("topologyRequest")))
        return pod_sets, requested

    def _note_suspended(self, stored: Object, status: GangStatus, pods: Sequence[Pod]) -> None:
        if job := next((pod.workload for pod in pods if pod.workload and pod.workload.suspended), None):
            text = (
                f"the Workload is admitted, but {job.source.kind} {job.source.full_name} is still suspended: "
                "it is assumed that Kueue resumes it; if this lasts, check that nothing else sets spec.suspend"
            )
            self.builder.diagnostics.caveat(stored.field, Caveat("spec.suspend", text, status.name))

    def _with_claims(self, workload: Object, pod_sets: PodSets) -> tuple[PodSets, Reason | None]:
        """Return the pod sets with the claims of their pods, and the hold of pods that are not in the input."""
        found, hold = [], None
        for part, request in pod_sets:
            stand_in = None if part.pods else self.builder.stand_ins.get((workload.full_name, part.name))
            claimed = of_pod_set([stand_in] if stand_in else part.pods)
            for caveat in claimed.caveats:
                self.builder.diagnostics.caveat(workload.field, replace(caveat, gang=workload.full_name))
            hold = hold or (claimed.hold if stand_in else None)
            found.append((replace(part, shape=part.shape.claiming(claimed)), request))
        return found, hold

    def _note_quota_only(self, stored: Object, status: GangStatus) -> None:
        """An unknown controller, such as Tekton's, may list resources in a Workload that its pods never request."""
        kind = next((kind for kind, _ in stored.owners() if kind not in _KNOWN_OWNERS), "")
        if not kind:
            return
        groups = status.definition.task_groups
        asked = {name for group in groups for name, amount in group.min_resource.items() if amount}
        for name in sorted(asked):
            if not any(node.capacity.amount(name) for node in self.builder.nodes.values()):
                text = f"no node has {name}, but the {kind} of Workload {stored.full_name} may need it only as quota"
                caveat = Caveat("quota-only resource", text, status.name, effects=Effect.BLOCKS | Effect.FREES_ROOM)
                self.builder.diagnostics.caveat(stored.field, caveat)

    def _priority(self, spec: Field) -> int:
        """v1beta1 names the class in priorityClassName and its kind in priorityClassSource."""
        priorities = self.builder.priorities
        reference = section(spec, "priorityClassRef")
        name = reference.get("name") or spec.get("priorityClassName")
        if name is None or spec.get("priority") is not None:
            return priorities.value(spec)
        kind = text_at(reference, "kind") or text_at(spec, "priorityClassSource").rpartition("/")[2]
        is_own = kind.lower() != "priorityclass" and bool(
            kind or self.builder.index.find(GROUP, WORKLOAD_CLASS, name.string())
        )
        return priorities.named(name, WORKLOAD_CLASS if is_own else "PriorityClass")

    def _with_pods(self, pod_sets: PodSets, pods: Sequence[Pod]) -> PodSets:
        """Assign each pod to the pod set that it names, or else to one with its request that has room."""
        members: dict[str, list[Pod]] = {part.name: [] for part, _ in pod_sets}
        if not pod_sets:
            return []
        for pod in pods:
            if (pod.is_active and not pod.is_terminating) or pod.state is PodState.SUCCEEDED:
                members[self._pod_set_of(pod, pod_sets, members)].append(pod)
        return [(self._part_with(part, members[part.name]), request) for part, request in pod_sets]

    def _pod_set_of(self, pod: Pod, pod_sets: PodSets, members: Mapping[str, Sequence[Pod]]) -> str:
        names = (
            pod.labels.raw.get("kueue.x-k8s.io/podset"),
            pod.annotations.raw.get("kueue.x-k8s.io/role-hash"),
            pod.role.lower(),
        )
        request = self.builder.shapes.of(pod).request
        if pod.claimed.request:
            request = effective_request(pod.spec, pod.source.get("status"))

        def suitability(part: Part) -> tuple[bool, bool, bool]:
            has_room = len(members[part.name]) < part.size
            return part.name in names, part.shape.request == request, has_room

        return max((part for part, _ in pod_sets), key=suitability).name

    def _part_with(self, part: Part, pods: Sequence[Pod]) -> Part:
        """Kueue's copy of a template does not show the owner of the pods, or all the labels that Services select."""
        shape = part.shape.spreading_like(self.builder.shapes.of(pods[0]).neighbours) if pods else part.shape
        return replace(part, shape=shape, pods=tuple(pods))


def _with_status(
    workload: Workload, stored: Object, requested: Mapping[str, tuple[int, int]], pods: Sequence[Pod]
) -> Workload:
    """Add what the object's conditions say. ``requested`` has the count and minimum of each pod set."""
    condition = stored.condition("QuotaReserved")
    workload = replace(
        workload,
        # After an eviction it asks for its original size again, and partial admission applies.
        pod_sets=tuple(
            replace(own, count=requested[own.name][0], min_count=requested[own.name][1]) for own in workload.pod_sets
        ),
        reserved_at=(timestamp(condition.get("lastTransitionTime")) if condition else None) or stored.created or 0,
        is_evicted=stored.has_condition("Evicted"),
        has_uncreated_pods=any(map(is_over_quota, pods)),
        uid=stored.metadata.optional("uid", Field.string, ""),
    )
    return with_readiness(workload, stored)


def _lifetime_without_pods(workload: Object) -> Lifetime:
    """Only the end of its job finishes a Workload. One that is written by hand, without an owner, stands for a job."""
    owners = tuple(workload.owners())
    if not owners and (is_stored(workload.field) or JOB_UID in workload.labels().raw):
        return Lifetime.UNCERTAIN
    templates = (section(template, "template") for template in workload.spec.list_of("podSets"))
    pods = (read_pod(patched(template, metadata={"name": workload.name}), workload.number) for template in templates)
    may_stay = all(lifetime_of(replace(pod, owners=owners)) in LASTING for pod in pods)
    return Lifetime.UNCERTAIN if may_stay else Lifetime.UNKNOWN


def _refusal_message(stored: Object) -> str:
    condition = stored.condition("QuotaReserved")
    return (
        condition.optional("message", Field.string, "") if condition and stored.status.get("admission") is None else ""
    )


def _with_job_name(template: Field, workload: Object) -> Field:
    """Kueue's copy of a template may lack the labels that the Job controller gives to the pods."""
    job = next((name for kind, name in workload.owners() if kind == "Job"), None)
    if job is None:
        return template
    metadata = section(template, "metadata")
    labels = texts(metadata, "labels").raw | {"job-name": job, "batch.kubernetes.io/job-name": job}
    return patched(template, metadata=patched(metadata, labels=labels).value)


def _lost_pods(pods: Sequence[Pod], size: int) -> Reason | None:
    """No controller replaces a failed or deleted pod of a group of bare pods."""
    present = sum(pod.is_active or pod.state is PodState.SUCCEEDED for pod in pods)
    is_bare = bool(pods) and all(pod_group(pod) and not pod.owners and not pod.is_template for pod in pods)
    return short_of_pods(present, size) if is_bare and present < size else None


def _by_name(entries: list[Field]) -> dict[str, Field]:
    return {entry.optional("name", Field.string, "main"): entry for entry in entries}
