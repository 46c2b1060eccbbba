"""What changes for the pods of a job because Kueue suspends and resumes it.

A queued job is created with ``suspend: true``, and has pods only while it is admitted. So being suspended is no reason
why it cannot start, a preemption does not fail it, and only admitted jobs use up a namespace's ResourceQuota.

``units`` says what Kueue queues for each pod: its whole job (``Unit.JOB``), or the pod itself. A pod's ``workload`` is
that job, and its ``hold`` is the reason why it cannot be scheduled yet.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from reference.cluster import (
    ReasonCode,
)
from reference.cluster.loss_rules import PodLoss
from reference.cluster.settings.kueue import (
    PreemptionPolicy,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_system import by_workload
from reference.manifests.core.pods import Pod
from reference.manifests.kubernetes.resource_quotas import within_quotas
from reference.manifests.kueue.management import Unit
from reference.manifests.kueue.queues import KueueQueues
from reference.manifests.kueue.workloads import is_over_quota
from reference.manifests.workloads import Workload as Job


def lift_suspension(units: Mapping[Pod, Unit]) -> None:
    """Remove the hold of each suspended job that Kueue will resume. One from a claim of a volume or device remains."""
    for pod, unit in units.items():
        if pod.hold is not None and pod.hold.code is ReasonCode.SUSPENDED and unit is Unit.JOB:
            pod.hold = pod.claimed.hold


def spare_suspended(units: Mapping[Pod, Unit], queues: KueueQueues) -> None:
    """Change the controllers of queued jobs so that a preemption cannot fail the job.

    Kueue preempts a job by suspending it, and the pods that end then do not count as failures. So a controller that may
    abort on a lost pod replaces the pod instead. Its own reaction still applies to the loss of a node (``on_drain``).
    If no ClusterQueue preempts, nothing needs to change.
    """
    never = PreemptionPolicy.NEVER
    if all(queue.within_cluster_queue == never and queue.reclaim_within_cohort == never for queue in queues.specs):
        return
    spared: dict[int, Job] = {}
    for pod, unit in units.items():
        job = pod.workload
        if unit is Unit.JOB and job and job.controller.losses.may_abort:
            stated = job.controller.losses
            losses = replace(
                stated, on_pod_loss=PodLoss.REPLACE, loss_rule="", by_task_group=(), on_drain=stated.on_drain or stated
            )
            pod.workload = spared.setdefault(id(job), replace(job, controller=replace(job.controller, losses=losses)))


def within_resource_quotas(builder: ClusterBuilder, pods: Sequence[Pod]) -> Sequence[Pod]:
    """Return the pods, with a hold on those that a ResourceQuota refuses even if no other waiting job starts.

    Only admitted jobs create pods, and it is not known yet which those are. So in a namespace whose quota is too small
    for all jobs together, each job is checked alone. The namespace is marked as contested, so that the cluster keeps
    its quota and the jobs compete for it later.
    """
    together = {pod.namespace for pod in within_quotas(builder, pods) if is_over_quota(pod)}
    result = [pod for pod in pods if pod.namespace not in together]
    for of_job in by_workload(pod for pod in pods if pod.namespace in together).values():
        result += within_quotas(builder, of_job)
    builder.contested_namespaces |= together
    return result
