"""The Workloads that keep their quota although their job will not use it.

Kueue frees quota when a job ends or its eviction is complete, and the model assumes the same. Sometimes that does not
happen: a job is deleted with ``--cascade=orphan``, and its Workload holds 8 GPUs for ever. The conditions and times of
a snapshot show such cases. One that is certain becomes a hold, which is the reason why a gang cannot go on. One that
may still resolve itself becomes a caveat.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    Caveat,
    Reason,
    ReasonCode,
)
from reference.cluster.reasons import CaveatCode
from reference.cluster.settings.kueue import (
    Workload,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.leftovers import Overdue, ended_at, true_since
from reference.manifests.core.objects import Object, is_stored, timestamp, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import KUEUE_FREES_QUOTA_OF_INVALID_JOBS
from reference.manifests.kueue.configuration import Configuration

JOB_UID: Final = "kueue.x-k8s.io/job-uid"
"""The label that Kueue gives to the Workloads that it creates."""


class StaleWorkloads:
    """Judges Workloads by the time of the snapshot, and by the release of Kueue."""

    def __init__(self, builder: ClusterBuilder, config: Configuration) -> None:
        self.builder = builder
        self.config = config

    def abandoned(self, stored: Object, pods: Sequence[Pod]) -> Reason | None:
        """Return the hold of a Workload that has quota and has outlived its job. Add a caveat if it may still end."""
        is_orphan = JOB_UID in stored.labels().raw and not any(stored.owners())
        is_deleted = stored.metadata.get("deletionTimestamp")
        has_pods = any(pod.is_active for pod in pods)
        if is_orphan and not (is_deleted or has_pods):
            return Reason("its job was deleted, and left the Workload behind", ReasonCode.SHORT_OF_PODS, orphan=1)
        is_empty = not (is_deleted or any(pod.is_active and not pod.is_template for pod in pods))
        if is_empty and self._is_long_evicted(stored):
            text = "it was evicted, but keeps its quota because Kueue still takes its job for active"
            return Reason(text, ReasonCode.SHORT_OF_PODS, orphan=1, evicted=1)
        ago = self.since_end_of_job(stored, pods) if is_empty else None
        if ago and ago.is_sure:
            text = f"its job ended {ago}, but Kueue has not finished the Workload"
            return Reason(text, ReasonCode.SHORT_OF_PODS, orphan=1)
        if ago or is_orphan or (is_deleted and not has_pods):
            text = f"Workload {stored.full_name} has outlived its job, and may keep its quota"
            self.builder.diagnostics.caveat(
                stored.field, Caveat.of(CaveatCode.ABANDONED_WORKLOAD, text, stored.full_name)
            )
        elif (
            is_empty
            and stored.has_condition("Evicted")
            and is_stored(stored.field)
            and not self.builder.collection.times.is_stated(stored)
        ):
            text = f"the input does not show how long Workload {stored.full_name} has kept its quota since its eviction"
            self.builder.diagnostics.caveat(
                stored.field, Caveat.of(CaveatCode.ABANDONED_WORKLOAD, text, stored.full_name)
            )
        return None

    def of_invalid_job(self, pods: Sequence[Pod]) -> Reason | None:
        """Return the hold of a Workload that keeps any quota that it gets, because its job neither runs nor ends."""
        job = next((pod.workload for pod in pods if pod.workload and pod.workload.is_invalid), None)
        if job is None or self.config.release in KUEUE_FREES_QUOTA_OF_INVALID_JOBS:
            return None
        if job.source.metadata.get("deletionTimestamp") or any(pod.is_active and not pod.is_template for pod in pods):
            return None
        why = job.hold or f"KubeRay has found RayJob {job.full_name} invalid"
        text = f"{why}; it gets no pods, but Kueue admits its Workload and never finishes it"
        return Reason(text, ReasonCode.SHORT_OF_PODS, orphan=1, invalid_job=job.name)

    def since_end_of_job(self, stored: Object, pods: Sequence[Pod]) -> Overdue | None:
        """Say when the job of a Workload ended, if that was long ago."""
        job = next((pod.workload for pod in pods if pod.workload and pod.workload.finished), None)
        return self.builder.collection.derived.leftovers.overdue([stored], ended_at(job.source)) if job else None

    def _is_long_evicted(self, stored: Object) -> bool:
        """No timeout runs for an evicted Workload. Its admission usually goes within seconds of its last pod."""
        ago = self.builder.collection.derived.leftovers.overdue([stored], true_since(stored, "Evicted"))
        return ago is not None and ago.is_sure

    def with_overdue_timers(self, stored: Object, workload: Workload, pods: Sequence[Pod]) -> Workload:
        """Note what should have taken its quota long ago. An eviction that has not ended its pods may never do so."""
        leftovers = self.builder.collection.derived.leftovers
        bound = [pod for pod in pods if pod.is_bound and not (pod.is_terminating or pod.troubles.is_left_over)]
        job = next((pod.workload.source for pod in bound if pod.workload), None)
        admitted_at = true_since(stored, "Admitted")
        limit = whole_number(stored.spec.get("maximumExecutionTimeSeconds"), 0)
        if ago := leftovers.overdue(bound, true_since(stored, "Evicted")):
            leftovers.add(bound, f"Kueue evicted Workload {stored.full_name}", ago, job)
            return replace(workload, is_evicted=False)
        past_limit = leftovers.overdue(bound, admitted_at, limit) if limit else None
        if past_limit:
            leftovers.add(bound, f"the maximum execution time of Workload {stored.full_name} passed", past_limit, job)
        elif not workload.is_evicted and any(pod.is_waiting for pod in pods):
            self._note_overdue_readiness(stored, workload, bound)
        return workload

    def _note_overdue_readiness(self, stored: Object, workload: Workload, bound: Sequence[Pod]) -> None:
        """waitForPodsReady has one timeout from the admission, and another from the loss of a pod."""
        timeouts = self.config.settings.pods_ready
        if not timeouts:
            return
        if workload.is_ready:
            start, seconds = _unready_since(stored), timeouts.recovery_timeout_seconds
        else:
            start, seconds = true_since(stored, "Admitted"), timeouts.timeout_seconds
        leftovers = self.builder.collection.derived.leftovers
        ago = leftovers.overdue(bound or [stored], start, seconds) if seconds else None
        if ago:
            text = f"the waitForPodsReady timeout of {stored.full_name} passed {ago}, and Kueue has not evicted it"
            leftovers.note(f"{text}: {ago.advice('delete its job and submit it again')}", stored.full_name)


def _unready_since(stored: Object) -> int | None:
    """The recoveryTimeout runs from the moment at which PodsReady becomes false."""
    condition = None if stored.has_condition("PodsReady") else stored.condition("PodsReady")
    return timestamp(condition.get("lastTransitionTime")) if condition else None
