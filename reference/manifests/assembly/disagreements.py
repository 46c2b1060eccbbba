"""Names the gangs whose pods contradict the scheduler's books. Predictions use the books, but verdicts must not."""

from collections.abc import Iterator, Sequence
from typing import Final

from reference.cluster import Caveat, Cluster, Effect, GangState, GangStatus
from reference.cluster.uncharged import uncharged_usage
from reference.manifests.contents import Contents
from reference.manifests.core.pods import Pod, PodState

_SUBJECT: Final = "pods and books"


def disagreements(cluster: Cluster, contents: Contents) -> Iterator[Caveat]:
    """Yield a caveat for each disagreement about a quota or a minimum."""
    workloads = cluster.settings.kueue.workloads if cluster.settings.kueue else ()
    asked_cohorts = {_cohort(workload.queue) for workload in workloads if not workload.admission}
    for excess in uncharged_usage(cluster):
        if _cohort(excess.workload.queue) in asked_cohorts:
            yield Caveat(_SUBJECT, f"{excess}, and may give the rest to others", effects=Effect.EXCEEDS_QUOTA)
        else:
            yield Caveat(_SUBJECT, str(excess), effects=Effect.NONE)
    for workload in (workload for workload in workloads if workload.admission and not workload.is_evicted):
        pods = [pod for pod in contents.derived.members.get(workload.name, ()) if _may_get_a_node(pod)]
        admitted = sum(assignment.count for assignment in workload.admission)
        if len(pods) > admitted and any(pod.is_waiting for pod in pods):
            text = f"{workload.name} has {len(pods)} pods without a gate, but Kueue has admitted only {admitted}"
            yield Caveat(_SUBJECT, text, effects=Effect.EXCEEDS_QUOTA)
    for gang in cluster.statuses:
        if gang.state is not GangState.FINISHED and gang.kind in ("PodGroup", "Workload"):
            yield from _about_minimum(gang, contents.derived.members.get(gang.name, ()))


def _cohort(queue: str) -> tuple[str, ...]:
    return tuple(queue.split(".")[:2])


def _may_get_a_node(pod: Pod) -> bool:
    return pod.is_active and not (pod.is_template or pod.is_terminating or pod.spec.peek("schedulingGates"))


def _about_minimum(gang: GangStatus, pods: Sequence[Pod]) -> Iterator[Caveat]:
    """A PodGroup or Workload keeps its size if its controller misses a change of the job."""
    bound = [pod for pod in pods if pod.is_bound and not pod.is_terminating]
    succeeded = max(gang.succeeded, sum(pod.state is PodState.SUCCEEDED for pod in pods))
    if bound and (needed := _stated_minimum(gang, pods)) > max(gang.minimum, len(bound) + succeeded):
        text = (
            f"{gang.name} runs {len(bound)} of the {needed} pods that its job needs, "
            f"but its {gang.kind} asks for only {gang.minimum}"
        )
        yield Caveat(_SUBJECT, text, gang.name, effects=Effect.EVICTS)


def _stated_minimum(gang: GangStatus, pods: Sequence[Pod]) -> int:
    if gang.kind == "Workload":  # Kueue's gang is all the pods of a job, unless that is elastic
        is_elastic = gang.controller is not None and gang.controller.is_elastic
        existing = sum(pod.is_active and not (pod.is_template or pod.is_terminating) for pod in pods)
        return existing if gang.definition.is_gang and not is_elastic else 0
    workload = pods[0].workload
    return (workload.gang.minimum or 0) if workload and workload.gang and not workload.finished else 0
