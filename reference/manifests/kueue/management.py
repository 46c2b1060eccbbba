"""Decides which jobs and pods Kueue queues, as its webhooks and its job reconciler do."""

import enum
from typing import Final

from reference.cluster import Caveat, Reason, ReasonCode
from reference.cluster.neighbours import matches_all
from reference.manifests.assembly.queue_system import Groups
from reference.manifests.assembly.unenforced import Request, Unenforced
from reference.manifests.core.index import Index
from reference.manifests.core.neighbours import NAMESPACE_NAME
from reference.manifests.core.objects import CORE, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.configuration import VOLCANO_JOB, Configuration, integration_of, stock_kinds

QUEUE_NAME: Final = "kueue.x-k8s.io/queue-name"
WORKLOAD: Final = "kueue.x-k8s.io/workload"
POD_GROUP: Final = "kueue.x-k8s.io/pod-group-name"
_MANAGED: Final = "kueue.x-k8s.io/managed"
_SYSTEM_NAMESPACES: Final = ("kube-system", "kueue-system")
"""The stock webhook configuration skips them."""


class Unit(enum.Enum):
    """What gets a Workload."""

    JOB = enum.auto()
    POD = enum.auto()
    """Each pod, or each group of pods that share a group name."""


def pod_group(pod: Pod) -> str | None:
    """Return the name of the pod's group. Kueue 0.18 moved it from a label to an annotation."""
    return pod.labels.raw.get(POD_GROUP) or pod.annotations.raw.get(POD_GROUP)


def _names_queue(pod: Pod) -> bool:
    return bool((pod.workload and pod.workload.labels.raw.get(QUEUE_NAME)) or pod.labels.raw.get(QUEUE_NAME))


class Management:
    """Kueue's choice for each pod."""

    def __init__(self, index: Index, config: Configuration) -> None:
        self._index, self._config = index, config
        self._groups = Groups(index.of(GROUP, "Workload"))
        defaults = index.of(GROUP, "LocalQueue") if config.gates["LocalQueueDefaulting"] else ()
        self._defaulted = {each.namespace for each in defaults if each.name == "default"}

    def is_addressed(self, pod: Pod) -> bool:
        """Return whether the pod asks for Kueue, even if Kueue ignores it."""
        return _names_queue(pod) or self.unit(pod) is not None

    def unit(self, pod: Pod) -> Unit | None:
        """Return what Kueue queues for this pod, or None if it ignores the pod."""
        job, groups = pod.workload, self._groups.objects
        if pod.labels.raw.get(_MANAGED) or (groups and f"{pod.namespace}/{pod_group(pod)}" in groups):
            return Unit.POD
        if self._groups.owning(pod) or WORKLOAD in pod.annotations:
            return Unit.JOB if job else Unit.POD
        if not (self._defaulted or self._config.manages_unlabelled or _names_queue(pod)):
            return None
        if job is not None and self._is_enabled(integration_of(job.source.group, job.source.kind)):
            if QUEUE_NAME in job.labels:
                is_checked = self._config.gates["ManagedJobsNamespaceSelectorAlwaysRespected"]
                return Unit.JOB if not is_checked or self._selects(pod.namespace) else None
            is_new = job.suspended or not is_stored(job.source.field)
            if pod.is_waiting and is_new and self._needs_no_label(pod, is_stored(job.source.field)):
                return Unit.JOB
        return Unit.POD if self._has_pod_integration(pod) else None

    def _has_pod_integration(self, pod: Pod) -> bool:
        """Return whether Kueue queues the pod itself."""
        job = pod.workload
        # Without its job in the input, a pod's label may be a copy of the job's.
        if not (self._is_enabled("Pod") or (job is None and pod.owners)):
            return False
        is_new = pod.is_waiting and not is_stored(job.source.field if job else pod.source)
        has_queue = QUEUE_NAME in pod.labels or (is_new and self._needs_no_label(pod, False))
        return has_queue and self._selects(pod.namespace)

    def note_ignored(self, pod: Pod, unenforced: Unenforced) -> None:
        """Report why Kueue ignores a pod that names a queue, and hold it if nothing resumes its job."""
        job, diagnostics = pod.workload, self._index.diagnostics
        label = pod.label(QUEUE_NAME)
        if label is None or not pod.is_active:
            return
        name = f"{job.source.kind} {job.full_name}" if job else f"pod {pod.full_name}"
        kind = integration_of(job.source.group, job.source.kind) if job and QUEUE_NAME in job.source.labels() else "Pod"
        if self._is_enabled(kind):
            cause = f"namespace {pod.namespace} does not match its managedJobsNamespaceSelector"
        else:
            cause = f"its integrations.frameworks do not include {kind}"
        unenforced.add(Request.QUEUE, pod, label, f"Kueue ignores it, because {cause}")
        if job is None or not pod.is_template or not pod.is_waiting:
            return
        is_new = not is_stored(job.source.field) and kind != "Pod" and not job.independent
        is_intercepted = is_new and self._is_enabled(kind) and pod.namespace not in _SYSTEM_NAMESPACES
        if is_intercepted and not job.suspended:
            text = (
                f"Kueue's webhook is assumed to suspend {name}: if it skips the namespace, the job runs without quota"
            )
            diagnostics.caveat(label, Caveat("managedJobsNamespaceSelector", text, job.full_name))
        if job.suspended or is_intercepted:
            pod.hold = Reason(f"{name} is suspended, and Kueue does not resume it: {cause}", ReasonCode.SUSPENDED)

    def integration_doubt(self, pod: Pod, unit: Unit) -> str:
        """Say so if Kueue queues a pod only under a configuration that is neither given nor the default one.

        A Workload of the job shows that its integration is on.
        """
        job, release = pod.workload, self._config.release
        if self._config.kinds is not None or not release or job is None or not pod.is_waiting:
            return ""
        if self._groups.owning(pod) or WORKLOAD in pod.annotations or _MANAGED in pod.labels:
            return ""
        kind = integration_of(job.source.group, job.source.kind) if unit is Unit.JOB else "Pod"
        if kind.lower() in stock_kinds(release):
            return ""
        running = ".".join(map(str, release))
        return f"Kueue's Configuration is not in the input, and by default {running} has no integration for {kind}"

    def _is_enabled(self, kind: str) -> bool:
        if self._config.kinds is None:
            return kind != VOLCANO_JOB
        return kind.lower() in self._config.kinds

    def _needs_no_label(self, pod: Pod, exists: bool) -> bool:
        """The webhooks give new objects the label of the LocalQueue ``default``, so one that exists has missed it."""
        is_defaulted = pod.namespace in self._defaulted and not exists
        return (is_defaulted or self._config.manages_unlabelled) and self._selects(pod.namespace)

    def _selects(self, namespace: str) -> bool:
        known, selector = self._index.find(CORE, "Namespace", namespace), self._config.namespaces
        if known is None and any(each.key != NAMESPACE_NAME for each in selector):
            text = (
                f"Namespace {namespace} is not in the input, "
                f"so it is assumed to match Kueue's managedJobsNamespaceSelector"
            )
            self._index.diagnostics.caveats[Caveat("managedJobsNamespaceSelector", text)] = None
            return True
        labels = {**(known.labels().raw if known else {}), NAMESPACE_NAME: namespace}
        return matches_all(selector, labels)
