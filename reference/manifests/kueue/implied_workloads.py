"""Derives the Workload that Kueue will create for a job or for pods that name a queue.

A manifest has no Workload yet, so we do what Kueue's integrations do. A RayJob with the label
``kueue.x-k8s.io/queue-name: team`` becomes a Workload in the LocalQueue ``team``, with a pod set for its head, for each
worker group and for its submitter. Other labels and annotations give the priority, the minimum and the topology. One
that stands where Kueue does not look for it is reported.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    Caveat,
    Reason,
    ReasonCode,
)
from reference.manifests.assembly.gangs import Part, split_by_shape, workload_parts
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.objects import CORE, is_stored
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.kueue import GROUP, PRIORITY_CLASS, WORKLOAD_CLASS
from reference.manifests.kueue.management import QUEUE_NAME
from reference.manifests.kueue.stale_workloads import StaleWorkloads
from reference.manifests.kueue.waiting import admission_gate
from reference.manifests.kueue.workloads import Workloads, add_deadline, is_over_quota, needs_all_pods
from reference.manifests.workloads import Workload as Job
from reference.parsing.document import Field

MIN_PARALLELISM: Final = "kueue.x-k8s.io/job-min-parallelism"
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

_INT32_MAX: Final = 2**31 - 1


class ImpliedWorkloads:
    """Adds the Workloads that are not in the input to the cluster."""

    def __init__(self, workloads: Workloads) -> None:
        self._workloads = workloads
        self.builder = workloads.builder
        self.queues = workloads.queues
        self.config = workloads.config
        self._stale = StaleWorkloads(self.builder, self.config)

    def add(self, name: str, pods: list[Pod], *, is_job: bool) -> str:
        """Add the Workload of these pods, and return the name of its gang.

        Unless it ``is_job``, Kueue manages the pods themselves, and reads their labels in place of their owner's.
        """
        first = pods[0]
        owner = first.workload
        job = owner if is_job else None
        invalid = self._stale.of_invalid_job(pods)
        if invalid:
            pods = [replace(pod, state=PodState.WAITING) for pod in pods]  # Kueue does not take the job for ended
        is_running = any(pod.is_bound for pod in pods)
        parts, minimum = self._implied_parts(pods, is_job)

        label_of = job.labels.first if job else first.label
        queue_label = label_of(QUEUE_NAME)
        class_label = label_of(PRIORITY_CLASS)
        priority = self._implied_priority(class_label, pods)
        local_queue = queue_label.string() if queue_label else "default"
        queue = self._implied_queue(local_queue, first.namespace, is_labelled=queue_label is not None)

        pod_sets = [(part, _topology_request(part.pods[0])) for part in parts]
        held: dict[str, Field] | None = {} if is_running else None
        header, parts, workload = self._workloads.pod_sets.gang(name, queue, priority, pod_sets, held, others=pods)
        header = replace(header, is_gang=needs_all_pods(pods))
        if is_running and is_job and first.annotation(MIN_PARALLELISM):
            parts = [replace(part, least=part.size) for part in parts]  # its parallelism is the admitted size
        workload = replace(
            workload,
            reserved_at=first.created or 0,
            is_ready=is_running and not any(pod.is_waiting for pod in pods),
            has_uncreated_pods=any(map(is_over_quota, pods)),
        )

        workload, hold = self._workloads.access.apply(workload, queue, local_queue, first.namespace)
        if class_label and not is_running:
            hold = hold or self._missing_class(class_label.string(), owner.source.field if owner else first.source)
        annotations = job.source.annotations() if job else first.annotations
        gate = admission_gate(annotations) if not is_running and self.config.gates["AdmissionGatedBy"] else None
        if gate:
            workload = replace(workload, is_queued=False)
            hold = hold or gate
        if seconds := label_of(_MAX_EXEC_TIME):
            add_deadline(pods, _count(seconds, _INT32_MAX, "seconds"))

        source = owner.source if owner else first
        if invalid:
            empty = [replace(part, pods=()) for part in parts]
            status = self.builder.add(source, header, empty, [], minimum=minimum, hold=hold or invalid)
        else:
            status = self.builder.add(source, header, parts, pods, minimum=minimum, hold=hold, holds_quota=is_running)
        self._workloads.record(workload, status)
        if job and all(pod.is_template for pod in pods):
            self._note_min_parallelism(job, first, status.name)
            self._note_misplaced(job, pods, local_queue)
        return status.name

    def _note_misplaced(self, job: Job, templates: Sequence[Pod], queue: str) -> None:
        """Kueue takes its labels from the job, and the topology from the pod templates."""
        for pod in templates:
            stated = pod.labels.first(QUEUE_NAME)
            if stated and stated.value != queue:
                cause = f"Kueue reads only the label of the {job.source.kind} itself"
                self.builder.unenforced.add(Request.QUEUE, pod, stated, cause)
            for key in (PRIORITY_CLASS, _MAX_EXEC_TIME):
                if key in pod.labels and key not in job.labels:
                    self.builder.diagnostics.finding(pod.labels[key], f"Kueue reads {key} only as a label of the job")
            for stated in pod.stated_anywhere(_TOPOLOGY_ANNOTATIONS.keys() - pod.annotations.keys()):
                text = f"Kueue reads {stated.path[-1]} only as an annotation of the pod template"
                self.builder.diagnostics.finding(stated, text)

    def _note_min_parallelism(self, job: Job, template: Pod, gang: str) -> None:
        """Report an annotation that Kueue ignores, or one for which its webhook refuses a new Job."""
        diagnostics = self.builder.diagnostics
        annotations = job.source.annotations().raw
        stated = template.annotation(MIN_PARALLELISM)
        if stated and not _min_parallelism(job):
            diagnostics.add(stated, f"Kueue reads {MIN_PARALLELISM} only in the metadata of a Job of batch/v1")
        # A stored Job has passed the webhook, and an admission may since have lowered its parallelism to the minimum.
        if job.source.group != "batch" or MIN_PARALLELISM not in annotations or is_stored(job.source.field):
            return
        size = job.pod_sets[0].count
        if not _is_count(annotations[MIN_PARALLELISM], size - 1):  # whether or not PartialAdmission is enabled
            text = f"Kueue refuses a Job unless {MIN_PARALLELISM} is above 0 and below its number of pods ({size})"
            diagnostics.caveat(job.source.field, Caveat(MIN_PARALLELISM, text, gang))

    def _implied_queue(self, local: str, namespace: str, *, is_labelled: bool) -> str:
        queue = self.queues.resolve(local, namespace)
        if not is_labelled and isinstance(queue, Reason) and self.config.manages_unlabelled:
            text = f"it has no label {QUEUE_NAME}, and manageJobsWithoutQueueName keeps such jobs suspended"
            return Reason(text, ReasonCode.MISSING_QUEUE, queue="")
        return queue

    def _implied_parts(self, pods: list[Pod], is_job: bool) -> tuple[list[Part], int | None]:
        """Return the pod sets that Kueue would create, and the stated size of a pod group."""
        job = pods[0].workload
        if job is None or job.independent or not is_job:
            counted = [pod for pod in pods if pod.is_active or pod.state is PodState.SUCCEEDED]
            parts = split_by_shape("main", counted, None, self.builder.shapes)
            stated = pods[0].annotations.first(POD_GROUP_SIZE)
            return parts, None if stated is None else _count(stated, _INT32_MAX, "the size of the group")
        own_parts, _ = workload_parts(pods, self.builder.shapes)
        parts = [replace(part, least=part.size) for part in own_parts]
        may_shrink = len(parts) == 1 and self.config.gates["PartialAdmission"]
        fewest = _min_parallelism(job) if may_shrink else None
        if fewest:
            least = _count(fewest, job.pod_sets[0].count, "the parallelism")
            parts = [replace(parts[0], least=min(least, parts[0].size))]
        return parts, None

    def _implied_priority(self, class_label: Field | None, pods: Sequence[Pod]) -> int:
        """A WorkloadPriorityClass goes before the priority of the pods."""
        priorities = self.builder.priorities
        if class_label:
            return priorities.named(class_label, WORKLOAD_CLASS)
        of_pods = priorities.value(*(pod.spec for pod in pods))
        has_default = self.config.gates["WorkloadPriorityClassDefaulting"]
        default = self.builder.index.find(GROUP, WORKLOAD_CLASS, "default") if has_default else None
        return priorities.named(default.name_field(), WORKLOAD_CLASS) if default else of_pods

    def _missing_class(self, name: str, job: Field) -> Reason | None:
        """A class counts as missing if the input has others, or is a snapshot in which the job has no Workload."""
        index = self.builder.index
        known = {known_class.name for known_class in index.of(GROUP, WORKLOAD_CLASS)}
        is_complete = is_stored(job) and any(is_stored(namespace.field) for namespace in index.of(CORE, "Namespace"))
        if name in known or not (known or is_complete):
            return None
        text = f"WorkloadPriorityClass {name} does not exist, so Kueue creates no Workload"
        return Reason(text, ReasonCode.MISSING_OBJECT, kind="WorkloadPriorityClass", name=name)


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
    stated = {key: pod.annotations[name] for name, key in _TOPOLOGY_ANNOTATIONS.items() if pod.annotations.first(name)}
    values = {key: text.value for key, text in stated.items()}
    if "podSetSliceSize" in stated:
        values["podSetSliceSize"] = _count(stated["podSetSliceSize"], _INT32_MAX, "the pods of a slice")
    return next((Field(annotation.document, annotation.path, values) for annotation in stated.values()), None)
