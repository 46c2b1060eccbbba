"""The quota that a Workload keeps while its pods succeed."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace

from reference.cluster import NOTHING, Resources
from reference.cluster.settings.kueue import PodSetAssignment, Workload
from reference.dynamics import State


def present_workloads(state: State) -> Iterator[Workload]:
    """Yield the Workloads of a state. One whose last pods are ending does not return to its queue."""
    settings, finishing = state.base.settings.kueue, {gang.name: gang for gang in state.finishing}
    if not settings:
        return
    for each in settings.workloads:
        if each.name in state.gangs:
            yield each
        elif gang := finishing.get(each.name):
            left = Counter(pod.task_group for pod in gang.pods if pod.name in state.pods)
            yield replace(reclaimed(each, left), is_queued=False, has_uncreated_pods=False)


def reclaimed(workload: Workload, unfinished: Counter[str]) -> Workload:
    """Return the Workload when only this many pods of each task group have yet to succeed. It keeps its domains."""
    admitted, counts = Counter({each.name: each.count for each in workload.admission}), Counter[str]()
    for each in (each for each in workload.pod_sets if each.reclaim_size):
        succeeded = max(admitted[each.name] - sum(unfinished[name] for name in each.task_groups), 0)
        counts[each.name] = succeeded - succeeded % each.reclaim_size

    def smaller(held: PodSetAssignment) -> PodSetAssignment:
        if (left := held.count - counts[held.name]) <= 0:
            return replace(held, count=0, usage=NOTHING)
        return replace(held, count=left, usage=Resources({r: n * left // held.count for r, n in held.usage.items()}))

    sizes = ((each, max(each.count - counts[each.name], 0)) for each in workload.pod_sets)
    pod_sets = (replace(each, count=size, min_count=min(each.min_count, size)) for each, size in sizes)
    return replace(workload, pod_sets=tuple(pod_sets), admission=tuple(map(smaller, workload.admission)))
