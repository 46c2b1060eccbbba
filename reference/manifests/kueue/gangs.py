"""Kueue's gangs: Workloads, and the Workloads that Kueue will create for jobs and pods that name a queue.

A pod set is a task group, and ``minCount`` allows partial admission. Slices of a pod set are task groups of their own.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    Caveat,
    Effect,
    GangState,
    GangStatus,
    Reason,
    ReasonCode,
)
from reference.cluster.controller import PodLoss
from reference.cluster.flavor_quota import QuotaNode, quota_tree
from reference.cluster.flavors import Flavors
from reference.cluster.reasons import CaveatCode
from reference.cluster.settings.kueue import (
    PreemptionPolicy,
    Workload,
)
from reference.cluster.status import Lifetime
from reference.manifests.assembly.builder import ClusterBuilder, replicas, short_of_pods
from reference.manifests.assembly.gangs import Part, split_by_shape, workload_parts
from reference.manifests.assembly.queue_system import Groups, by_workload
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.admission import admitted
from reference.manifests.core.leftovers import Overdue, ended_at, true_since
from reference.manifests.core.objects import CORE, Object, is_stored, texts, timestamp, whole_number
from reference.manifests.core.pods import LASTING, Pod, PodState, read_pod
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import patched, section, text_at
from reference.manifests.fields import pod_caveats
from reference.manifests.kubernetes.resource_quotas import within_quotas
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.access import QueueAccess
from reference.manifests.kueue.claims import of_pod_set
from reference.manifests.kueue.configuration import Configuration
from reference.manifests.kueue.management import QUEUE_NAME, WORKLOAD, Unit, pod_group
from reference.manifests.kueue.pod_sets import PodSetReader, PodSets
from reference.manifests.kueue.queues import KueueQueues
from reference.manifests.kueue.release import frees_quota_of_invalid_jobs
from reference.manifests.kueue.waiting import admission_gate, awaited, failed_node, with_readiness
from reference.manifests.validation import pod_refusals
from reference.manifests.workloads import ADAPTERS
from reference.manifests.workloads import Workload as Job
from reference.parsing.document import Field

PRIORITY_CLASS: Final = "kueue.x-k8s.io/priority-class"
MIN_PARALLELISM: Final = "kueue.x-k8s.io/job-min-parallelism"
WORKLOAD_CLASS: Final = "WorkloadPriorityClass"
_KNOWN_OWNERS: Final = frozenset({"Pod", *(kind for _, kind in ADAPTERS)})
_JOB_UID: Final = "kueue.x-k8s.io/job-uid"
_PREBUILT: Final = "kueue.x-k8s.io/prebuilt-workload-name"
_MAX_EXEC_TIME: Final = "kueue.x-k8s.io/max-exec-time-seconds"
POD_GROUP_SIZE: Final = "kueue.x-k8s.io/pod-group-total-count"
_TOPOLOGY_ANNOTATIONS: Final = {
    "kueue.x-k8s.io/podset-required-topology": "required",
    "kueue.x-k8s.io/podset-preferred-topology": "preferred",
    "kueue.x-k8s.io/podset-unconstrained-topology": "unconstrained",
    "kueue.x-k8s.io/podset-group-name": "podSetGroupName",
    "kueue.x-k8s.io/podset-slice-required-topology": "podSetSliceRequiredTopology",
    "kueue.x-k8s.io/podset-slice-size": "podSetSliceSize",
}


@dataclass(slots=True)
class WorkloadReader:
    """Adds Workloads to the cluster. ``uncovered`` are the resources that they ask of a ClusterQueue without quota."""

    builder: ClusterBuilder
    queues: KueueQueues
    flavors: Flavors
    config: Configuration
    uncovered: dict[str, set[str]] = field(default_factory=dict)
    _workloads: list[Workload] = field(default_factory=list)
    _tree: dict[str, QuotaNode] = field(init=False)
    _pod_sets: PodSetReader = field(init=False)
    _access: QueueAccess = field(init=False)

    def __post_init__(self) -> None:
        self._tree = quota_tree(self.queues.specs)
        self._access = QueueAccess(self.builder, self.queues)
        self._pod_sets = PodSetReader(self.builder, self.queues, self.flavors, self.config, self.uncovered, self._tree)

    def workloads(self) -> tuple[Workload, ...]:
        """Return the Workloads that wait for quota or hold it."""
        return tuple(sorted(self._workloads, key=lambda each: each.name))

    def read(self, units: Mapping[Pod, Unit]) -> None:
        """Add every Workload, and the gangs of the managed pods that have none yet."""
        groups, pods = Groups(self.builder.index.of(GROUP, "Workload")), list(units)
        self._spare_suspended(units)
        singly = {id(pod.workload) for pod, unit in units.items() if unit is Unit.POD}
        for pod in pods:
            if pod.hold is not None and pod.hold.code is ReasonCode.SUSPENDED and units[pod] is Unit.JOB:
                pod.hold = pod.claimed.hold  # Kueue resumes a job when it admits it

        def named(pod: Pod) -> str | None:
            stated = pod.annotations.first(WORKLOAD) or pod.label(_PREBUILT) or pod.annotation(_PREBUILT)
            if stated is not None and f"{pod.namespace}/{stated.string()}" in groups.objects:
                return stated.string()
            return pod_group(pod)

        members, rest = groups.sort(self._within_resource_quotas(pods), named)
        for name, own in members.items():
            with self.builder.isolated(groups.objects.get(name) or own[0], name, own):
                if name in groups.objects:
                    self._add_stored_workload(groups.objects[name], own)
                else:
                    self._add_implied_workload(name, own, id(own[0].workload) not in singly)
        for own in by_workload(pod for pod in rest if not groups.owning(pod)).values():
            self._without_workload(own, is_queued_singly=id(own[0].workload) in singly)

    def _without_workload(self, pods: list[Pod], *, is_queued_singly: bool) -> None:
        """Add the Workload that Kueue will create for a job, or one for each of its pods."""
        job = pods[0].workload
        with self.builder.isolated(pods[0], job.full_name if job else pods[0].full_name, pods):
            if job is not None and not job.independent and not is_queued_singly:
                self._add_implied_workload(job.full_name, pods, True)
                return
            singles = [one for each in pods for one in replicas(each)]
            is_split = job is not None and not job.independent and _needs_all_pods(pods)
            if is_split and any(pod.is_waiting for pod in pods):
                for pod in singles:
                    pod.has_failing_peer = True  # at worst the admitted ones wait for the others for ever
            gangs = [self._add_implied_workload(pod.full_name, [pod], False) for pod in singles]
            if job is not None and is_split:
                text = (
                    f"{job.source.kind} {job.full_name} is not queued as a whole: "
                    "Kueue admits its pods one by one, although they may need each other"
                )
                self.builder.notices.add(job.source.field, text, "queue label")
                self.builder.notices.caveats.update({Caveat("queue label", text, gang): None for gang in gangs})

    def _spare_suspended(self, units: Mapping[Pod, Unit]) -> None:
        """Kueue preempts a job by suspending it, and the pods that end then do not count as failures."""
        policies = {each for q in self.queues.specs for each in (q.within_cluster_queue, q.reclaim_within_cohort)}
        jobs: dict[int, Job] = {}
        if policies <= {PreemptionPolicy.NEVER}:
            return
        for pod, unit in units.items():
            if unit is Unit.JOB and (job := pod.workload) and job.controller.may_abort:
                own = job.controller
                controller = replace(own, on_pod_loss=PodLoss.REPLACE, loss_rule="", by_task_group=())
                controller = replace(controller, on_drain=own.on_drain or own)
                pod.workload = jobs.setdefault(id(job), replace(job, controller=controller))

    def _within_resource_quotas(self, pods: Sequence[Pod]) -> Sequence[Pod]:
        """Only admitted jobs create pods, so each job is checked alone, and the model lets them compete."""
        together = {pod.namespace for pod in within_quotas(self.builder, pods) if _is_over_quota(pod)}
        result = [pod for pod in pods if pod.namespace not in together]
        for own in by_workload(pod for pod in pods if pod.namespace in together).values():
            result += within_quotas(self.builder, own)
        self.builder.contested_namespaces |= together
        return result

    def _add_stored_workload(self, each: Object, pods: list[Pod]) -> None:
        """Add a Workload that is in the input."""
        spec, admission = each.spec, each.status.get("admission")
        local = spec.optional("queueName", Field.string, "")
        queue = self._cluster_queue(each, local)
        assignments = _by_name(section(each.status, "admission").list_of("podSetAssignments"))
        reclaimable = _by_name(each.status.list_of("reclaimablePods")) if self.config.gates["ReclaimablePods"] else {}
        pod_sets, requested = self._stored_pod_sets(each, assignments, reclaimable)
        priority = self._priority(spec)
        is_finished = each.has_condition("Finished")
        holds_quota = bool(admission) and not is_finished
        abandoned = self._abandoned(each, pods) if holds_quota else None
        invalid = None if is_finished else self._of_invalid_job(pods)
        if invalid or (abandoned and self._since_end_of_job(each, pods)):
            pods = []  # with its ended pods, the gang would count as finished
        members = [pod for pod in pods if pod.is_active or not reclaimable]
        pod_sets, unusable = self._with_claims(each, self._with_pods(pod_sets, members))
        held, kind = assignments if holds_quota else None, next((kind for kind, _ in each.owners()), "")
        header, parts, workload = self._pod_sets.gang(each.full_name, queue, priority, pod_sets, held, owner_kind=kind)
        workload, hold = self._access.apply(_with_status(workload, each, requested, pods), queue, local, each.namespace)
        workload, hold = self._with_own_hold(each, workload, hold)
        if holds_quota:
            workload = self._with_overdue_timers(each, workload, pods)
        _add_deadline(pods, whole_number(spec.get("maximumExecutionTimeSeconds"), 0))
        status = self.builder.add(
            each,
            replace(header, is_gang=_needs_all_pods(pods)),
            parts,
            pods,
            hold=hold
            or invalid
            or abandoned
            or awaited(each)
            or unusable
            or failed_node(each, pods)
            or _lost_pods(members, sum(part.size for part in parts)),
            holds_quota=holds_quota,
            finished=is_finished,
            message=_refusal_message(each),
            lifetime=None if pods else _lifetime_without_pods(each),
        )
        if each.has_condition("Admitted") and not is_finished and not workload.is_evicted:
            self._note_suspended(each, status, pods)
        if not pods and status.state is not GangState.FINISHED:
            self._note_quota_only(each, status)
        self._record(replace(workload, is_evicted=False) if status.is_left_over else workload, status)

    def _cluster_queue(self, each: Object, local: str) -> str:
        """A Workload with quota stays in the ClusterQueue that has admitted it."""
        queue, admission = self.queues.resolve(local, each.namespace), each.status.get("admission")
        if admission and (reserved := admission.optional("clusterQueue", Field.string, "")) in self.queues.quotas:
            return reserved
        return queue

    def _with_own_hold(self, each: Object, workload: Workload, hold: Reason | None) -> tuple[Workload, Reason | None]:
        """Take a Workload out of its queue if it has an admission gate, or is not active."""
        may_be_gated = each.status.get("admission") is None and self.config.gates["AdmissionGatedBy"]
        if may_be_gated and (gate := admission_gate(each.annotations())):
            workload, hold = replace(workload, is_queued=False), hold or gate
        if not each.spec.optional("active", Field.boolean, True):
            workload = replace(workload, is_evicted=True, is_queued=False)
            hold = Reason("the Workload is not active", ReasonCode.SUSPENDED)
        return workload, hold

    def _stored_pod_sets(
        self, each: Object, assignments: Mapping[str, Field], reclaimable: Mapping[str, Field]
    ) -> tuple[PodSets, dict[str, tuple[int, int]]]:
        """Return the pod sets at their admitted size, and the count and minimum that each asked for."""
        spec, builder, admission, gates = each.spec, self.builder, each.status.get("admission"), self.config.gates
        pod_sets: PodSets = []
        requested: dict[str, tuple[int, int]] = {}
        for pod_set in spec.need("podSets", "a list of pod sets").elements():
            name, size = pod_set.optional("name", Field.name, "main"), whole_number(pod_set.get("count"), 1)
            if any(name == other.name for other, _ in pod_sets):
                raise pod_set.error("each pod set once", f"the pod set {name!r} a second time")
            fewest = pod_set.get("minCount") if gates["PartialAdmission"] else None
            least = size if fewest is None else fewest.integer(1, max(size, 1), f"1 to {size}, the count")
            if name in reclaimable:
                size = max(size - whole_number(reclaimable[name].get("count"), 0), 0)
            requested[name] = size, min(least, size)
            if name in assignments:
                size = min(size, whole_number(assignments[name].get("count"), size))
            least = size if admission else min(least, size)
            template = admitted(pod_set.need("template", "a pod template"), each.namespace, builder.index)
            template = _with_job_name(template, each)
            if admission is None:
                for caveat in (*pod_caveats(template), *pod_refusals(template)):
                    builder.notices.caveat(template, replace(caveat, gang=each.full_name))
            shape = builder.shapes.of_template(template, each.namespace)
            pod_sets.append((Part(name, least, size, shape), pod_set.get("topologyRequest")))
        return pod_sets, requested

    def _note_suspended(self, each: Object, status: GangStatus, pods: Sequence[Pod]) -> None:
        if job := next((pod.workload for pod in pods if pod.workload and pod.workload.suspended), None):
            text = (
                f"the Workload is admitted, but {job.source.kind} {job.source.full_name} is still suspended: "
                "it is assumed that Kueue resumes it; if this lasts, check that nothing else sets spec.suspend"
            )
            self.builder.notices.caveat(each.field, Caveat("spec.suspend", text, status.name))

    def _with_claims(self, workload: Object, pod_sets: PodSets) -> tuple[PodSets, Reason | None]:
        """Return the pod sets with the claims of their pods, and the hold of pods that are not in the input."""
        found, hold = [], None
        for part, request in pod_sets:
            stand_in = None if part.pods else self.builder.stand_ins.get((workload.full_name, part.name))
            claimed = of_pod_set([stand_in] if stand_in else part.pods)
            for caveat in claimed.caveats:
                self.builder.notices.caveat(workload.field, replace(caveat, gang=workload.full_name))
            hold = hold or (claimed.hold if stand_in else None)
            found.append((replace(part, shape=part.shape.claiming(claimed)), request))
        return found, hold

    def _note_quota_only(self, each: Object, status: GangStatus) -> None:
        """An unknown controller, such as Tekton's, may list resources in a Workload that its pods never request."""
        if kind := next((kind for kind, _ in each.owners() if kind not in _KNOWN_OWNERS), ""):
            asked = {name for group in status.definition.task_groups for name, n in group.min_resource.items() if n}
            for name in sorted(asked):
                if not any(node.capacity.amount(name) for node in self.builder.nodes.values()):
                    text = f"no node has {name}, but the {kind} of Workload {each.full_name} may need it only as quota"
                    self.builder.notices.caveat(
                        each.field,
                        Caveat("quota-only resource", text, status.name, effects=Effect.BLOCKS | Effect.FREES_ROOM),
                    )

    def _abandoned(self, each: Object, pods: Sequence[Pod]) -> Reason | None:
        """Return the hold of a Workload that has quota and has outlived its job. Add a caveat if it may still end."""
        is_orphan = _JOB_UID in each.labels().raw and not any(each.owners())
        is_deleted, has_pods = each.metadata.get("deletionTimestamp"), any(pod.is_active for pod in pods)
        if is_orphan and not (is_deleted or has_pods):
            return Reason("its job was deleted, and left the Workload behind", ReasonCode.SHORT_OF_PODS, orphan=1)
        is_empty = not (is_deleted or any(pod.is_active and not pod.is_template for pod in pods))
        if is_empty and self._is_long_evicted(each):
            text = "it was evicted, but keeps its quota because Kueue still takes its job for active"
            return Reason(text, ReasonCode.SHORT_OF_PODS, orphan=1, evicted=1)
        ago = self._since_end_of_job(each, pods) if is_empty else None
        if ago and ago.is_sure:
            text = f"its job ended {ago}, but Kueue has not finished the Workload"
            return Reason(text, ReasonCode.SHORT_OF_PODS, orphan=1)
        if ago or is_orphan or (is_deleted and not has_pods):
            text = f"Workload {each.full_name} has outlived its job, and may keep its quota"
            self.builder.notices.caveat(each.field, Caveat.of(CaveatCode.ABANDONED_WORKLOAD, text, each.full_name))
        elif (
            is_empty
            and each.has_condition("Evicted")
            and is_stored(each.field)
            and not self.builder.collection.times.is_stated(each)
        ):
            text = f"the input does not show how long Workload {each.full_name} has kept its quota since its eviction"
            self.builder.notices.caveat(each.field, Caveat.of(CaveatCode.ABANDONED_WORKLOAD, text, each.full_name))
        return None

    def _of_invalid_job(self, pods: Sequence[Pod]) -> Reason | None:
        """Return the hold of a Workload that keeps any quota that it gets, because its job neither runs nor ends."""
        job = next((pod.workload for pod in pods if pod.workload and pod.workload.is_invalid), None)
        if job is None or frees_quota_of_invalid_jobs(self.config.release):
            return None
        if job.source.metadata.get("deletionTimestamp") or any(pod.is_active and not pod.is_template for pod in pods):
            return None
        why = job.hold or f"KubeRay has found RayJob {job.full_name} invalid"
        text = f"{why}; it gets no pods, but Kueue admits its Workload and never finishes it"
        return Reason(text, ReasonCode.SHORT_OF_PODS, orphan=1, invalid_job=job.name)

    def _since_end_of_job(self, stored: Object, pods: Sequence[Pod]) -> Overdue | None:
        """Say when the job of a Workload ended, if that was long ago."""
        job = next((pod.workload for pod in pods if pod.workload and pod.workload.finished), None)
        return self.builder.collection.leftovers.overdue([stored], ended_at(job.source)) if job else None

    def _is_long_evicted(self, each: Object) -> bool:
        """No timeout runs for an evicted Workload. Its admission usually goes within seconds of its last pod."""
        ago = self.builder.collection.leftovers.overdue([each], true_since(each, "Evicted"))
        return ago is not None and ago.is_sure

    def _with_overdue_timers(self, stored: Object, workload: Workload, pods: Sequence[Pod]) -> Workload:
        """Note what should have taken its quota long ago. An eviction that has not ended its pods may never do so."""
        leftovers = self.builder.collection.leftovers
        bound = [pod for pod in pods if pod.is_bound and not (pod.is_terminating or pod.is_left_over)]
        job = next((pod.workload.source for pod in bound if pod.workload), None)
        admitted_at = true_since(stored, "Admitted")
        limit = whole_number(stored.spec.get("maximumExecutionTimeSeconds"), 0)
        config = self.config.settings.pods_ready
        if ago := leftovers.overdue(bound, true_since(stored, "Evicted")):
            leftovers.add(bound, f"Kueue evicted Workload {stored.full_name}", ago, job)
            return replace(workload, is_evicted=False)
        if limit and (ago := leftovers.overdue(bound, admitted_at, limit)):
            leftovers.add(bound, f"the maximum execution time of Workload {stored.full_name} passed", ago, job)
        elif config and not workload.is_evicted and any(pod.is_waiting for pod in pods):
            start, seconds = admitted_at, config.timeout_seconds
            if workload.is_ready:
                start, seconds = _unready_since(stored), config.recovery_timeout_seconds
            if seconds and (ago := leftovers.overdue(bound or [stored], start, seconds)):
                text = f"the waitForPodsReady timeout of {stored.full_name} passed {ago}, and Kueue has not evicted it"
                leftovers.note(f"{text}: {ago.advice('delete its job and submit it again')}", stored.full_name)
        return workload

    def _priority(self, spec: Field) -> int:
        """v1beta1 names the class in priorityClassName and its kind in priorityClassSource."""
        reference, priorities = section(spec, "priorityClassRef"), self.builder.priorities
        name = reference.get("name") or spec.get("priorityClassName")
        if name is None or spec.get("priority") is not None:
            return priorities.value(spec)
        kind = text_at(reference, "kind") or text_at(spec, "priorityClassSource").rpartition("/")[2]
        is_own = kind.lower() != "priorityclass" and bool(
            kind or self.builder.index.find(GROUP, WORKLOAD_CLASS, name.string())
        )
        return priorities.named(name, WORKLOAD_CLASS if is_own else "PriorityClass")

    def _record(self, workload: Workload, status: GangStatus) -> None:
        if workload.queue and (workload.admission or status.state is not GangState.FINISHED):
            self._workloads.append(replace(workload, name=status.name))
        spec = self._tree[workload.queue].spec if workload.queue else None
        if spec and spec.admission_checks and not workload.admission and status.state is not GangState.FINISHED:
            options = (each for pod_set in workload.pod_sets for each in self.flavors.options(spec, pod_set).values())
            names = {flavor.name for each in options for flavor in each}
            for check in (each for each in spec.admission_checks if not each.flavors or names & {*each.flavors}):
                text = f"admission check {check.name} is not modelled: new Workloads are assumed to pass it"
                self.builder.notices.caveats[Caveat("spec.admissionChecks", text, status.name)] = None

    def _with_pods(self, pod_sets: PodSets, pods: Sequence[Pod]) -> PodSets:
        """Assign each pod to the pod set that it names, or else to one with its request that has room."""
        members: dict[str, list[Pod]] = {part.name: [] for part, _ in pod_sets}
        if not pod_sets:
            return []
        for pod in pods:
            if (pod.is_active and not pod.is_terminating) or pod.state is PodState.SUCCEEDED:
                marks = (
                    pod.labels.raw.get("kueue.x-k8s.io/podset"),
                    pod.annotations.raw.get("kueue.x-k8s.io/role-hash"),
                )
                names, request = (*marks, pod.role.lower()), self.builder.shapes.of(pod).request
                if pod.claimed.request:
                    request = effective_request(pod.spec, pod.source.get("status"))
                fits = [
                    (p.name in names, p.shape.request == request, len(members[p.name]) < p.size) for p, _ in pod_sets
                ]
                members[pod_sets[fits.index(max(fits))][0].name].append(pod)
        return [(self._part_with(part, members[part.name]), request) for part, request in pod_sets]

    def _part_with(self, part: Part, pods: Sequence[Pod]) -> Part:
        """Kueue's copy of a template does not show the owner of the pods, or all the labels that Services select."""
        shape = part.shape.spreading_like(self.builder.shapes.of(pods[0]).neighbours) if pods else part.shape
        return replace(part, shape=shape, pods=tuple(pods))

    def _add_implied_workload(self, name: str, pods: list[Pod], is_job: bool) -> str:
        """Add the Workload that Kueue will create for these pods. Return the name of its gang."""
        builder, first, workload = self.builder, pods[0], pods[0].workload
        gates = self.config.gates
        if invalid := self._of_invalid_job(pods):
            pods = [replace(pod, state=PodState.WAITING) for pod in pods]  # Kueue does not take the job for ended
        parts, minimum = self._implied_parts(pods, is_job)
        label_of = workload.labels.first if workload and is_job else first.label
        label, named = label_of(QUEUE_NAME), label_of(PRIORITY_CLASS)
        priority = self._implied_priority(named, pods)
        local, is_running = label.string() if label else "default", any(pod.is_bound for pod in pods)
        queue = self._implied_queue(local, first.namespace, is_labelled=label is not None)
        pod_sets = [(part, _topology_request(part.pods[0])) for part in parts]
        held: dict[str, Field] | None = {} if is_running else None
        header, parts, implied = self._pod_sets.gang(name, queue, priority, pod_sets, held, others=pods)
        if is_running and is_job and first.annotation(MIN_PARALLELISM):
            parts = [replace(part, least=part.size) for part in parts]  # its parallelism is the admitted size
        source = workload.source if workload else first
        is_ready = is_running and not any(pod.is_waiting for pod in pods)
        implied = replace(implied, reserved_at=first.created or 0, is_ready=is_ready)
        implied = replace(implied, has_uncreated_pods=any(map(_is_over_quota, pods)))
        implied, hold = self._access.apply(implied, queue, local, first.namespace)
        if named and not is_running:
            hold = hold or self._missing_class(named.string(), workload.source.field if workload else first.source)
        marks = workload.source.annotations() if workload and is_job else first.annotations
        if not is_running and gates["AdmissionGatedBy"] and (gate := admission_gate(marks)):
            implied, hold = replace(implied, is_queued=False), hold or gate
        header = replace(header, is_gang=_needs_all_pods(pods))
        if seconds := label_of(_MAX_EXEC_TIME):
            _add_deadline(pods, _count(seconds, 2**31 - 1, "seconds"))
        if invalid:
            empty = [replace(part, pods=()) for part in parts]
            status = builder.add(source, header, empty, [], minimum=minimum, hold=hold or invalid)
        else:
            status = builder.add(source, header, parts, pods, minimum=minimum, hold=hold, holds_quota=is_running)
        self._record(implied, status)
        if workload and is_job and all(pod.is_template for pod in pods):
            self._note_min_parallelism(workload, first, status.name)
            self._note_misplaced(workload, pods, local)
        return status.name

    def _note_misplaced(self, job: Job, templates: Sequence[Pod], queue: str) -> None:
        """Kueue takes its labels from the job, and the topology from the pod templates."""
        for pod in templates:
            if (stated := pod.labels.first(QUEUE_NAME)) and stated.value != queue:
                cause = f"Kueue reads only the label of the {job.source.kind} itself"
                self.builder.unenforced.add(Request.QUEUE, pod, stated, cause)
            for key in (PRIORITY_CLASS, _MAX_EXEC_TIME):
                if key in pod.labels and key not in job.labels:
                    self.builder.notices.finding(pod.labels[key], f"Kueue reads {key} only as a label of the job")
            for stated in pod.stated_anywhere(_TOPOLOGY_ANNOTATIONS.keys() - pod.annotations.keys()):
                text = f"Kueue reads {stated.path[-1]} only as an annotation of the pod template"
                self.builder.notices.finding(stated, text)

    def _note_min_parallelism(self, job: Job, template: Pod, gang: str) -> None:
        """Report an annotation that Kueue ignores, or one for which its webhook refuses a new Job."""
        notices, annotations = self.builder.notices, job.source.annotations().raw
        if (stated := template.annotation(MIN_PARALLELISM)) and not _min_parallelism(job):
            notices.add(stated, f"Kueue reads {MIN_PARALLELISM} only in the metadata of a Job of batch/v1")
        # A stored Job has passed the webhook, and an admission may since have lowered its parallelism to the minimum.
        if job.source.group != "batch" or MIN_PARALLELISM not in annotations or is_stored(job.source.field):
            return
        size = job.pod_sets[0].count
        if not _is_count(annotations[MIN_PARALLELISM], size - 1):  # whether or not PartialAdmission is enabled
            text = f"Kueue refuses a Job unless {MIN_PARALLELISM} is above 0 and below its number of pods ({size})"
            notices.caveat(job.source.field, Caveat(MIN_PARALLELISM, text, gang))

    def _implied_queue(self, local: str, namespace: str, *, is_labelled: bool) -> str:
        queue = self.queues.resolve(local, namespace)
        if not is_labelled and isinstance(queue, Reason) and self.config.manages_unlabelled:
            text = f"it has no label {QUEUE_NAME}, and manageJobsWithoutQueueName keeps such jobs suspended"
            return Reason(text, ReasonCode.MISSING_QUEUE, queue="")
        return queue

    def _implied_parts(self, pods: list[Pod], is_job: bool) -> tuple[list[Part], int | None]:
        """Return the pod sets that Kueue would create, and the stated size of a pod group."""
        builder, first, workload = self.builder, pods[0], pods[0].workload
        minimum, gates = None, self.config.gates
        if workload is not None and not workload.independent and is_job:
            parts = [replace(part, least=part.size) for part in workload_parts(pods, builder.shapes)[0]]
            if len(parts) == 1 and gates["PartialAdmission"] and (fewest := _min_parallelism(workload)):
                size = workload.pod_sets[0].count
                parts = [replace(parts[0], least=min(_count(fewest, size, "the parallelism"), parts[0].size))]
        else:
            counted = [pod for pod in pods if pod.is_active or pod.state is PodState.SUCCEEDED]
            parts = split_by_shape("main", counted, None, builder.shapes)
            if (stated := first.annotations.first(POD_GROUP_SIZE)) is not None:
                minimum = _count(stated, 2**31 - 1, "the size of the group")
        return parts, minimum

    def _implied_priority(self, named: Field | None, pods: Sequence[Pod]) -> int:
        builder, gates = self.builder, self.config.gates
        priorities = builder.priorities
        priority = priorities.named(named, WORKLOAD_CLASS) if named else priorities.value(*(pod.spec for pod in pods))
        if named is None and gates["WorkloadPriorityClassDefaulting"]:
            default = builder.index.find(GROUP, WORKLOAD_CLASS, "default")
            priority = priorities.named(default.name_field(), WORKLOAD_CLASS) if default else priority
        return priority

    def _missing_class(self, name: str, job: Field) -> Reason | None:
        """A class counts as missing if the input has others, or is a snapshot in which the job has no Workload."""
        index = self.builder.index
        known = {each.name for each in index.of(GROUP, WORKLOAD_CLASS)}
        is_complete = is_stored(job) and any(is_stored(each.field) for each in index.of(CORE, "Namespace"))
        if name in known or not (known or is_complete):
            return None
        text = f"WorkloadPriorityClass {name} does not exist, so Kueue creates no Workload"
        return Reason(text, ReasonCode.MISSING_OBJECT, kind="WorkloadPriorityClass", name=name)


def _with_status(
    workload: Workload, each: Object, requested: Mapping[str, tuple[int, int]], pods: Sequence[Pod]
) -> Workload:
    """Add what the object's conditions say. ``requested`` has the count and minimum of each pod set."""
    condition = each.condition("QuotaReserved")
    workload = replace(
        workload,
        # After an eviction it asks for its original size again, and partial admission applies.
        pod_sets=tuple(
            replace(own, count=requested[own.name][0], min_count=requested[own.name][1]) for own in workload.pod_sets
        ),
        reserved_at=(timestamp(condition.get("lastTransitionTime")) if condition else None) or each.created or 0,
        is_evicted=each.has_condition("Evicted"),
        has_uncreated_pods=any(map(_is_over_quota, pods)),
        uid=each.metadata.optional("uid", Field.string, ""),
    )
    return with_readiness(workload, each)


def _unready_since(stored: Object) -> int | None:
    """The recoveryTimeout runs from the moment at which PodsReady becomes false."""
    condition = None if stored.has_condition("PodsReady") else stored.condition("PodsReady")
    return timestamp(condition.get("lastTransitionTime")) if condition else None


def _lifetime_without_pods(workload: Object) -> Lifetime:
    """Only the end of its job finishes a Workload. One that is written by hand, without an owner, stands for a job."""
    owners = tuple(workload.owners())
    if not owners and (is_stored(workload.field) or _JOB_UID in workload.labels().raw):
        return Lifetime.UNCERTAIN
    templates = (section(each, "template") for each in workload.spec.list_of("podSets"))
    pods = (read_pod(patched(each, metadata={"name": workload.name}), workload.number) for each in templates)
    may_stay = all(replace(pod, owners=owners).lifetime in LASTING for pod in pods)
    return Lifetime.UNCERTAIN if may_stay else Lifetime.UNKNOWN


def _refusal_message(each: Object) -> str:
    condition = each.condition("QuotaReserved")
    return condition.optional("message", Field.string, "") if condition and each.status.get("admission") is None else ""


def _with_job_name(template: Field, workload: Object) -> Field:
    """Kueue's copy of a template may lack the labels that the Job controller gives to the pods."""
    job = next((name for kind, name in workload.owners() if kind == "Job"), None)
    if job is None:
        return template
    metadata, names = section(template, "metadata"), dict.fromkeys(("job-name", "batch.kubernetes.io/job-name"), job)
    return patched(template, metadata=patched(metadata, labels=texts(metadata, "labels").raw | names).value)


def _add_deadline(pods: Sequence[Pod], seconds: int) -> None:
    """Kueue deactivates a Workload that has been admitted for longer, whether its pods run or not."""
    if seconds and (job := next((pod.workload for pod in pods if pod.workload), None)):
        own = job.controller
        waiting, active = (min(seconds, each or seconds) for each in (own.deadline_seconds, own.active_seconds))
        controller = replace(own, deadline_seconds=waiting, active_seconds=active, keeps_failed_pods=False)
        if own.deadline_awaits:
            awaited = own.deadline_awaits if own.active_seconds < seconds else ()
            controller = replace(controller, deadline_awaits=awaited, admitted_seconds=seconds)
        limited = replace(job, controller=controller)
        for pod in (pod for pod in pods if pod.workload is job):
            pod.workload = limited


def _is_over_quota(pod: Pod) -> bool:
    return pod.hold is not None and "quota" in pod.hold.details


def _lost_pods(pods: Sequence[Pod], size: int) -> Reason | None:
    """No controller replaces a failed or deleted pod of a group of bare pods."""
    present = sum(pod.is_active or pod.state is PodState.SUCCEEDED for pod in pods)
    is_bare = bool(pods) and all(pod_group(pod) and not pod.owners and not pod.is_template for pod in pods)
    return short_of_pods(present, size) if is_bare and present < size else None


def _by_name(entries: list[Field]) -> dict[str, Field]:
    return {each.optional("name", Field.string, "main"): each for each in entries}


def _needs_all_pods(pods: Sequence[Pod]) -> bool:
    """The pods of a Job that is not Indexed cannot address each other, and Spark runs with any number of executors."""
    workload = pods[0].workload if pods else None
    if workload is None or workload.gang is not None:
        return True
    job = workload.source
    is_indexed = text_at(job.spec, "completionMode") == "Indexed"
    return is_indexed if job.group == "batch" else job.group != "sparkoperator.k8s.io"


def _min_parallelism(job: Job) -> Field | None:
    """Kueue shrinks no other kind than a Job, and does not look for the annotation in the pod template."""
    return job.source.annotations().first(MIN_PARALLELISM) if job.source.group == "batch" else None


def _is_count(text: str, most: int) -> bool:
    return text.isdecimal() and len(text) < 11 and 1 <= int(text) <= most


def _count(text: Field, most: int, what: str) -> int:
    if not _is_count(text.string(), most):
        raise text.error(f"1 to {most}, {what}")
    return int(text.string())


def _topology_request(pod: Pod) -> Field | None:
    """Return the topologyRequest that Kueue derives from a pod's annotations."""
    stated = {key: text for name, key in _TOPOLOGY_ANNOTATIONS.items() if (text := pod.annotations.first(name))}
    values = {key: text.value for key, text in stated.items()}
    if "podSetSliceSize" in stated:
        values["podSetSliceSize"] = _count(stated["podSetSliceSize"], 2**31 - 1, "the pods of a slice")
    return next((Field(each.document, each.path, values) for each in stated.values()), None)
