"""The reasons why kube-scheduler never runs a cycle for a PodGroup. Such a reason is the *hold* of its gang.

Only pods that wait or are bound, which we call *active*, count towards a group's minimum. So a Job with 6 completions,
a parallelism of 4 and a minimum of 4 stops after its first four pods: the last two are left behind.
"""

from collections.abc import Sequence

from reference.cluster import (
    Reason,
    ReasonCode,
)
from reference.manifests.assembly.gangs import (
    pod_count,
)
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.core.priorities import Priorities


def mismatch(priority: int, pods: Sequence[Pod], priorities: Priorities) -> Reason | None:
    """Return a hold if the pods of a group differ from its ``priority``, or from each other, or else None."""
    active = [pod for pod in pods if pod.is_active]
    for pod in active:
        of_pod = priorities.value(pod.spec)
        if of_pod != priority:
            text = f"pod {pod.name} has priority {of_pod} and its group has {priority}: they must be equal"
            return Reason(text, ReasonCode.REJECTED, field="priority", pod_priority=of_pod, group_priority=priority)
    distinct_values = {
        "schedulerName": len({pod.scheduler or DEFAULT_SCHEDULER for pod in active}),
        "preemptionPolicy": len({priorities.can_preempt(pod.spec) for pod in active}),
    }
    for name, count in distinct_values.items():
        if count > 1:
            return Reason(f"all pods of a group must have the same {name}", ReasonCode.REJECTED, field=name)
    return None


def most_after_success(pods: Sequence[Pod], least: int) -> int | None:
    """Return the most pods that a group can still have, if so many have succeeded that this is below its minimum.

    Return None if it can still reach its minimum, if nothing has succeeded, or if a pod's workload is not known.
    """
    active = pod_count(pod for pod in pods if pod.is_active)
    if active >= least or not all(pod.workload for pod in pods):
        return None
    jobs = {id(pod.workload): pod.workload for pod in pods if pod.workload}.values()
    most = max(active, sum(pod_set.count for job in jobs if not job.finished for pod_set in job.pod_sets))
    return most if most < least and any(job.finished or job.succeeded for job in jobs) else None


def left_behind(pods: Sequence[Pod], least: int) -> Reason | None:
    """Return a hold for waiting pods whose group can never reach its minimum again, or None."""
    most = most_after_success(pods, least)
    if most is None or not any(pod.is_waiting for pod in pods):
        return None
    text = f"it needs {least} pods, but has only {most} left to run: succeeded pods do not count"
    available = pod_count(pod for pod in pods if pod.is_active)
    return Reason(text, ReasonCode.SHORT_OF_PODS, needed=least, available=available, limit=most)


def missing(kind: str, name: str) -> Reason:
    """Return the hold of a gang that names a group which the input lacks."""
    return Reason(f"{kind} {name} is not in the input", ReasonCode.MISSING_OBJECT, kind=kind, name=name)
