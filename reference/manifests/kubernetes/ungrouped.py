"""Makes gangs of the pods that kube-scheduler places and that are in no PodGroup of the input.

- A *workload*, which is the job or service that creates the pods, may ask for a PodGroup that does not exist yet. It
  gets the one that its controller would create.
- The pods of a Job without a PodGroup are placed one by one, but need each other to finish. While some wait, they stay
  together as an `Application` with ``is_gang=False``.
- Any other waiting pod, such as one of a Deployment, is a gang of one.

A pod is *live* if it comes from an API server. A *template* stands for pods that have yet to be created.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from reference.cluster import (
    Application,
)
from reference.cluster.settings.kubernetes import (
    WaitingPods,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import (
    pod_count,
    startup_deadlock,
    workload_parts,
)
from reference.manifests.assembly.queue_system import by_workload
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.kubernetes.gang_plugins import GangPlugins
from reference.manifests.kubernetes.group_forest import GroupForest
from reference.manifests.kubernetes.group_holds import left_behind
from reference.manifests.kubernetes.group_settings import GroupSettings
from reference.manifests.kubernetes.group_specs import (
    is_disrupted_whole,
    topology_of,
)
from reference.manifests.workloads import Workload


@dataclass(frozen=True, slots=True, kw_only=True)
class UngroupedPods:
    """Adds such pods to ``builder``."""

    builder: ClusterBuilder
    queue_of: Callable[[str], str]
    """Gives the queue of a namespace."""
    forest: GroupForest
    plugins: GangPlugins
    settings: GroupSettings

    def add(self, pods: Sequence[Pod]) -> None:
        """Add the pods, workload by workload."""
        for members in by_workload(pods).values():
            workload = members[0].workload
            waits_together = workload and not workload.independent and any(pod.is_waiting for pod in members)
            if workload is not None and (workload.gang or waits_together):
                with self.builder.isolated(workload.source, workload.full_name, members):
                    self._add_workload(workload, members)
            else:
                for pod in members:
                    if pod.is_waiting:
                        self._add_single(pod)

    def _add_single(self, pod: Pod) -> None:
        with self.builder.isolated(pod, pod.full_name):
            priority = self.builder.priorities.value(pod.spec)
            header = Application(pod.full_name, self.queue_of(pod.namespace), (), priority=priority, is_gang=False)
            self.builder.add_singly(pod, header)
            if pod.nominated_node:
                self.settings.waiting.append(WaitingPods(pod.full_name, (("pod", pod.nominated_node),)))

    def _add_workload(self, workload: Workload, pods: list[Pod]) -> None:
        priorities = self.builder.priorities
        request = workload.gang
        is_gang = self._gets_requested_group(workload, pods) and self.plugins.keeps_gang(workload.full_name, pods)
        parts, minimum = workload_parts(pods, self.builder.shapes, may_shrink=not is_gang)
        if request is None and self._gets_basic_group(workload, pods):
            is_gang = True
            parts = [replace(part, least=0) for part in parts]
            minimum = 1
        priority_class = request.priority_class if request and is_gang else None
        header = Application(
            workload.full_name,
            self.queue_of(workload.source.namespace),
            (),
            topology=topology_of(request.topology) if request else (),
            priority=priorities.named(priority_class) if priority_class else priorities.value(pods[0].spec),
            is_gang=is_gang,
        )
        if is_gang:
            hold = left_behind(pods, minimum) or startup_deadlock(pods, minimum)
            status = self.builder.add(
                workload.source, header, parts, pods, minimum=minimum, hold=hold, counts_succeeded=False
            )
        else:
            status = self.builder.add(workload.source, header, parts, pods)
        if request and is_disrupted_whole(request.disruption_mode):
            self.settings.add_unit(status.name, parts, pods, is_composite=False)
        self.settings.note_order(status.name, parts)

    def _gets_requested_group(self, workload: Workload, pods: Sequence[Pod]) -> bool:
        """Return whether the workload's controller creates a PodGroup.

        It does so for a fixed scheduler, or for another than the default one that the pods name. Live pods that name no
        group show that this has not happened, which is reported.
        """
        first = pods[0]
        names_other_scheduler = first.scheduler not in ("", DEFAULT_SCHEDULER)
        if not (first.requested_system or (workload.gang and names_other_scheduler)):
            return False
        if first.is_live and not any(map(self.forest.group_of, pods)):
            has_several = pod_count(pod for pod in pods if pod.is_active) > 1
            cause = "its controller has put them in no PodGroup" if has_several else ""
            self.builder.unenforced.add(Request.GANG, first, workload.source.field, cause)
            return False
        return True

    def _gets_basic_group(self, workload: Workload, pods: Sequence[Pod]) -> bool:
        """Return whether Kubernetes will create a PodGroup with the policy ``basic``, which needs only one pod.

        With the feature gate WorkloadWithJob, it does so for a new Job that has no owner. The gate is taken to be on if
        any Job in the input owns a PodGroup.
        """
        job = workload.source
        if (job.group, job.kind) != ("batch", "Job") or any(job.owners()):
            return False
        is_new = all(pod.is_template and pod.scheduler in ("", DEFAULT_SCHEDULER) for pod in pods)
        return is_new and self.forest.has_job_groups
