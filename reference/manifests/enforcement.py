"""Checks that each job gets the queue and the gang that it asks for, under every scheduler.

A cluster accepts a job whose request nothing enforces. Its pods then run beyond the quota, or start one by one.

    The job asks for          Its pods                             Found by
    any queue or gang         go to another scheduler              `_at_another_scheduler`
    any queue or gang         name no scheduler                    `_without_scheduler`
    any queue or gang         lack it where their scheduler looks  `_check_places`
    a queue with a limit      are charged to another queue         `_check_queue`
    any queue or gang         meet a rule of their own scheduler   its reader, which calls `Unenforced.add`
"""

import itertools
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final

from reference.cluster import Caveat, Cluster, Effect
from reference.manifests import kai, kubernetes, volcano
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import pod_count
from reference.manifests.assembly.queue_system import by_workload
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.pods import DEFAULT_SCHEDULER, SCHEDULER_NAMES, Pod
from reference.manifests.kueue.management import QUEUE_NAME
from reference.manifests.misplaced import misplaced_settings
from reference.manifests.yunikorn import labels as yunikorn
from reference.manifests.yunikorn.admission import AdmissionController
from reference.parsing.document import Field


@dataclass(frozen=True, slots=True)
class _Scheduler:
    """How a job asks one system for a queue or a gang, apart from the fields that its operator reads."""

    system: str
    names: tuple[str, ...]
    """The well-known values of schedulerName under which it can act."""
    queue_of: Callable[[Pod], Field | None] = lambda pod: None
    gang_of: Callable[[Pod], Field | None] = lambda pod: None

    def asked(self, request: Request, pod: Pod) -> Field | None:
        """Return the field in which the pod or its job makes the request."""
        job = pod.workload
        if job and job.gang and job.gang.system == self.system:
            return (job.gang.queue or self.queue_of(pod)) if request is Request.QUEUE else job.source.field
        return self.queue_of(pod) if request is Request.QUEUE else self.gang_of(pod)


def _has_no_operator(pod: Pod) -> bool:
    """The controllers of Kubernetes pass on nothing but the template."""
    return pod.workload is not None and pod.workload.source.group in ("apps", "batch")


def _volcano_queue(pod: Pod) -> Field | None:
    job = pod.workload
    if job and job.gang and job.gang.queue and job.source.group == "batch.volcano.sh":
        return job.gang.queue
    return next(pod.stated_anywhere({volcano.QUEUE_NAME, volcano.QUEUE_LABEL}), None)


def _volcano_gang(pod: Pod) -> Field | None:
    job = pod.workload
    if job and job.gang and job.source.group == "batch.volcano.sh":
        return job.source.field if (job.gang.minimum or 0) > 1 else None
    return pod.annotation(*volcano.GROUP_NAMES, volcano.MIN_MEMBER) or pod.owner_annotation(volcano.MIN_MEMBER)


def _yunikorn_queue(pod: Pod) -> Field | None:
    """Elsewhere, the plain label ``queue`` may mean anything."""
    label = yunikorn.queue_label(pod)
    if label is None and _has_no_operator(pod):
        label = pod.label(yunikorn.DOMAIN + "queue", "queue") or pod.annotation(yunikorn.DOMAIN + "queue")
    is_meant = label and (
        label.path[-1] != "queue" or pod.scheduler == "yunikorn" or label.string().startswith("root.")
    )
    return label if is_meant else None


_UNENFORCED_GANG: Final = Caveat(
    "unenforced gang", "a job asks for a gang that no scheduler enforces (see `lint`)", effects=Effect.SPLITS_GANG
)
_KUBE_SCHEDULERS: Final = (DEFAULT_SCHEDULER, "scheduler-plugins-scheduler")
_SCHEDULERS: Final = (
    _Scheduler("volcano", ("volcano",), _volcano_queue, _volcano_gang),
    _Scheduler("yunikorn", ("yunikorn",), _yunikorn_queue, lambda pod: pod.annotations.first(yunikorn.TASK_GROUPS)),
    _Scheduler("kai", ("kai-scheduler", "runai-scheduler"), queue_of=lambda pod: pod.label(*kai.QUEUE_LABELS)),
    _Scheduler("kueue", SCHEDULER_NAMES, queue_of=lambda pod: pod.label(QUEUE_NAME)),
    _Scheduler("coscheduling", _KUBE_SCHEDULERS, gang_of=lambda pod: pod.label(*kubernetes.LABELS)),
    _Scheduler("kubernetes", _KUBE_SCHEDULERS, gang_of=lambda pod: pod.spec.get("schedulingGroup")),
)


def check_enforcement(builder: ClusterBuilder, cluster: Cluster) -> None:
    """Report each job that does not get what it asks for."""
    check = _Check(builder, cluster)
    pods = (pod for pod in builder.pods if pod.is_active and not (pod.is_daemon or pod.is_terminating))
    for own in by_workload(pods).values():
        check.examine(own)
    builder.unenforced.report(builder.diagnostics)


def _identity(pod: Pod) -> tuple[str, ...]:
    """A reader may have split a template into single pods with other names."""
    return (pod.namespace, *pod.job, pod.role) if pod.is_template else (pod.full_name,)


class _Check:
    def __init__(self, builder: ClusterBuilder, cluster: Cluster) -> None:
        self._builder = builder
        self._cluster = cluster
        self._admission = AdmissionController(builder.index)
        members = builder.collection.derived.members
        self._gangs = {_identity(pod): gang for gang in cluster.statuses for pod in members.get(gang.name, ())}
        leaves = [queue.name for queue in cluster.queues.leaves()]
        self._leaves = {name.rpartition(".")[2]: name for name in leaves} | {name: name for name in leaves}
        self._local_queues = dict(cluster.settings.kueue.local_queues) if cluster.settings.kueue else {}

    def examine(self, pods: Sequence[Pod]) -> None:
        """Check the active pods of one job. One pod of each role stands for the others."""
        samples = list({(pod.role, pod.scheduler): pod for pod in reversed(pods)}.values())
        may_have_peers = pod_count(pods) > 1 or not (pods[0].workload or pods[0].owners)
        for pod in samples:
            self._check_places(pod, may_have_peers=may_have_peers)
        for scheduler, pod in itertools.product(_SCHEDULERS, samples):
            queue = scheduler.asked(Request.QUEUE, pod)
            if queue and queue.value:
                cause = self._without_scheduler(scheduler, pod) or self._at_another_scheduler(scheduler, samples)
                self._check_queue(scheduler, pod, queue, cause)
            if may_have_peers and (gang := scheduler.asked(Request.GANG, pod)):
                cause = self._without_scheduler(scheduler, pod)
                if not (cause or self._may_be_in_gang(pod)):
                    cause = self._at_another_scheduler(scheduler, samples)
                self._builder.unenforced.add(Request.GANG, pod, gang, cause)
                if cause:
                    self._builder.diagnostics.caveats[_UNENFORCED_GANG] = None
        if self._builder.unenforced.has(Request.GANG, pods[0]) and not all(map(self._may_be_in_gang, samples)):
            self._builder.diagnostics.caveats[_UNENFORCED_GANG] = None

    def _check_places(self, pod: Pod, *, may_have_peers: bool) -> None:
        """A misplaced setting does no harm if the job gets its gang or queue in another way."""
        for system, request, stated, cause in misplaced_settings(pod):
            scheduler = next(scheduler for scheduler in _SCHEDULERS if scheduler.system == system)
            if self._at_another_scheduler(scheduler, [pod]):
                continue
            if request is Request.GANG:
                if may_have_peers and not self._may_be_in_gang(pod):
                    self._builder.unenforced.add(request, pod, stated, cause)
            elif (actual := self._queue_of(pod)) != self._named_queue(scheduler, pod, stated, actual):
                self._builder.unenforced.add(request, pod, stated, cause)
                self._check_queue(scheduler, pod, stated, "")

    def _without_scheduler(self, scheduler: _Scheduler, pod: Pod) -> str:
        """Unlike YuniKorn, a stock Volcano or KAI takes no pod that does not name it."""
        is_assumed = scheduler.system == self._cluster.system and scheduler.system in ("volcano", "kai")
        if is_assumed and pod.is_template and not pod.scheduler and _has_no_operator(pod):
            return f"its template lacks schedulerName: {scheduler.names[0]}, which this answer assumes that you add"
        return ""

    def _may_be_in_gang(self, pod: Pod) -> bool:
        """A job may carry the settings of several schedulers, of which one is enough."""
        if gang := self._gangs.get(_identity(pod)):
            return gang.definition.is_gang and gang.minimum > 1
        return pod.scheduler != DEFAULT_SCHEDULER and pod.scheduler != self._cluster.system

    def _at_another_scheduler(self, scheduler: _Scheduler, pods: Sequence[Pod]) -> str:
        """A name that we do not know may be that of the scheduler, and an operator or a webhook may yet set it."""
        for pod in pods:
            is_handed_over = scheduler.system == "yunikorn" and self._admission.takes(pod)
            may_change = is_handed_over or pod.requested_system == scheduler.system
            if pod.scheduler in scheduler.names or pod.scheduler not in SCHEDULER_NAMES or may_change:
                return ""
        return f"its pods go to {pods[0].scheduler}, which ignores the settings of {scheduler.system}"

    def _check_queue(self, scheduler: _Scheduler, pod: Pod, asked: Field, why_in_none: str) -> None:
        """Placement rules and defaults often choose another queue, so only an escape from a limit counts."""
        unenforced = self._builder.unenforced
        unenforced.add(Request.QUEUE, pod, asked, why_in_none)
        actual = "" if why_in_none else self._queue_of(pod)
        if not (limited := self._escaped_queue(scheduler, pod, asked, actual)):
            return
        if actual:
            unenforced.add(Request.QUEUE, pod, asked, f"it is in {actual}, outside the limit of {limited}")
        if unenforced.has(Request.QUEUE, pod):
            text = f"the limit of {limited} does not count every job that is meant for it (see `lint`)"
            self._builder.diagnostics.caveats[Caveat("job outside its queue", text, effects=Effect.EXCEEDS_QUOTA)] = (
                None
            )

    def _queue_of(self, pod: Pod) -> str:
        if running := self._builder.bound.running.get(pod.full_name):
            return running.queue
        gang = self._gangs.get(_identity(pod))
        return gang.definition.queue if gang else ""

    def _named_queue(self, scheduler: _Scheduler, pod: Pod, asked: Field, actual: str) -> str | None:
        if scheduler.system == "kueue":
            return self._local_queues.get(f"{pod.namespace}/{asked.value}")
        name = str(asked.value).lower()
        return actual if actual.endswith(f".{name}") else self._leaves.get(name)

    def _escaped_queue(self, scheduler: _Scheduler, pod: Pod, asked: Field, actual: str) -> str:
        """Return a queue whose limit covers the queue that is ``asked`` for, and not the ``actual`` one."""
        named = self._named_queue(scheduler, pod, asked, actual)
        if scheduler.system != self._cluster.system or not named or named not in self._leaves:
            return ""
        for queue in self._cluster.queues.path(named):
            if (queue.maximum or queue.max_applications) and not f"{actual}.".startswith(f"{queue.name}."):
                return queue.name
        return ""
