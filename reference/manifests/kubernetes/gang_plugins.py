"""Finds the gangs whose pods go to a profile of kube-scheduler that lacks their plugin."""

from collections.abc import Sequence
from dataclasses import replace

from reference.cluster import Caveat, Effect
from reference.cluster.controller import Needs
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.queue_system import by_workload
from reference.manifests.assembly.unenforced import Request
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.kubernetes import COSCHEDULING, GROUP, LABELS
from reference.manifests.kubernetes.configuration import missing_gang_plugins


class GangPlugins:
    """Without Coscheduling, a PodGroup means nothing, and its pods are plain ones.

    What kube-scheduler's own group cycle does without GangScheduling is not modelled. Nor is a group of which only
    some pods meet their plugin. Such a gang stays one in the model, and its answer is in doubt.
    """

    def __init__(self, builder: ClusterBuilder) -> None:
        self._builder = builder
        self._causes = missing_gang_plugins(builder.collection)

    def report(self, pods: Sequence[Pod]) -> dict[Pod, str]:
        """Report the active pods of one gang that miss their plugin, and return them with the cause."""
        causes = {pod: cause for pod in pods if self._causes and pod.is_active and (cause := self._cause(pod))}
        for pod, cause in causes.items():
            self._builder.unenforced.add(Request.GANG, pod, pod.source, cause)
        return causes

    def keeps_gang(self, gang: str, pods: Sequence[Pod]) -> bool:
        """Report the pods, and return whether to model them as a gang."""
        if not (causes := self.report(pods)):
            return True
        first, cause = next(iter(causes.items()))
        is_kept = len(causes) < sum(pod.is_active for pod in pods) or _api_group(first) == GROUP
        if any(pod.is_waiting for pod in pods):
            caveat = Caveat(
                "spec.schedulerName", f"nothing enforces the minimum of {gang}: {cause}", effects=Effect.EVICTS
            )
            if is_kept:
                caveat = replace(caveat, gang=gang, effects=Effect.EVICTS | Effect.BLOCKS | Effect.ADMITS)
            self._builder.diagnostics.caveats[caveat] = None
        if not is_kept:
            _let_pods_need_peers(pods)
        return is_kept

    def _cause(self, pod: Pod) -> str:
        if pod.requested_system == "coscheduling" and not (pod.scheduler or pod.is_scheduler_final):
            return ""  # its operator may name the scheduler
        return self._causes.get((_api_group(pod), pod.scheduler or DEFAULT_SCHEDULER), "")


def _api_group(pod: Pod) -> str:
    """Return that of the PodGroup which the pod asks for, if any."""
    if pod.spec.get("schedulingGroup") or pod.spec.get("workloadRef") or pod.requested_system == "kubernetes":
        return GROUP
    return COSCHEDULING if pod.labels.first(*LABELS) or pod.requested_system == "coscheduling" else ""


def _let_pods_need_peers(pods: Sequence[Pod]) -> None:
    """A job that asks for a gang may be unable to finish with a part of its pods."""
    for own in by_workload(pods).values():
        job = own[0].workload
        if job and not job.independent and job.controller.may_need is Needs.ANY_POD:
            job = replace(job, controller=replace(job.controller, may_need=Needs.MINIMUM))
            for pod in own:
                pod.workload = job
