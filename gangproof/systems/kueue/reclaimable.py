"""The quota that a Workload keeps while its pods succeed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace

from reference.cluster import NOTHING, Resources, RunningPod
from reference.cluster.settings.kueue import PodSetAssignment, Workload
from reference.dynamics import State


def present_workloads(state: State) -> Iterator[Workload]:
    """Yield the Workloads of a state. One whose last pods are ending does not return to its queue."""
    settings, finishing = state.base.settings.kueue, {gang.name: gang for gang in state.finishing}
    for each in settings.workloads if settings else ():
        if each.name in state.gangs:
            yield each
        elif gang := finishing.get(each.name):
            left = by_pod_set(each, (pod for pod in gang.pods if pod.name in state.pods))
            ended = Counter({own.name: own.count for own in each.admission}) - left
            yield replace(reclaimed(each, ended), is_queued=False, has_uncreated_pods=False)


def by_pod_set(workload: Workload, pods: Iterable[RunningPod]) -> Counter[str]:
    """Count pods by their pod set."""
    return Counter(each.name for pod in pods for each in workload.pod_sets if pod.task_group in each.task_groups)


def completed_pods(workload: Workload, groups: Collection[tuple[str, str]]) -> Counter[str]:
    """Return the sizes of the pod sets whose task groups have all completed."""
    done = (each for each in workload.pod_sets if all((workload.name, name) in groups for name in each.task_groups))
    return Counter({each.name: each.count for each in done})


def reclaimed(workload: Workload, succeeded: Counter[str]) -> Workload:
    """Return the Workload without the quota that these pods of each pod set give back. It keeps its domains."""
    units = {each.name: each.reclaim_size for each in workload.pod_sets if each.reclaim_size}
    counts = Counter({name: succeeded[name] // unit * unit for name, unit in units.items()})

    def smaller(held: PodSetAssignment) -> PodSetAssignment:
        if (left := held.count - counts[held.name]) <= 0:
            return replace(held, count=0, usage=NOTHING)
        return replace(held, count=left, usage=Resources({r: n * left // held.count for r, n in held.usage.items()}))

    sizes = ((each, max(each.count - counts[each.name], 0)) for each in workload.pod_sets)
    pod_sets = (replace(each, count=size, min_count=min(each.min_count, size)) for each, size in sizes)
    return replace(workload, pod_sets=tuple(pod_sets), admission=tuple(map(smaller, workload.admission)))
