"""The orders in which Kueue may serve its queues, where a snapshot cannot tell us.

Each function yields sets of waiting Workloads. The search then tries a cycle that serves only such a set, before the
full one. For example, two queues want to borrow the same idle quota, and whichever is served first gets it.
"""

from collections.abc import Iterator

from gangproof.systems.kueue.records import settings_of
from reference.dynamics import Model, State


def _waiting_by_queue(state: State) -> dict[str, list[str]]:
    """Return the Workloads that wait in each queue."""
    lines: dict[str, list[str]] = {}
    for workload in settings_of(state.base).workloads:
        gang = state.gangs.get(workload.name)
        if not workload.admission and gang and gang.lacks_pods and workload.is_queued:
            lines.setdefault(workload.queue, []).append(workload.name)
    return lines


def early_queues(state: State) -> Iterator[tuple[str, ...]]:
    """Yield the waiting Workloads of each queue that may be served before the others after a change.

    Kueue tries a StrictFIFO queue all the time, and the others a moment later. With a topology, it wakes them singly.
    """
    settings, waiting = settings_of(state.base), _waiting_by_queue(state)
    has_topology = any(flavor.levels for flavor in settings.flavors)
    early = (queue.name for queue in settings.queues if queue.name in waiting and (has_topology or queue.strict_fifo))
    return (tuple(waiting[name]) for name in early if len(waiting) > 1)


def without_set_aside(model: Model, state: State) -> Iterator[tuple[str, ...]]:
    """Yield the waiting gangs without the Workloads that one queue, or each, may have set aside before the snapshot.

    Kueue tries the first Workload of each queue, its *head*. Unless the queue is StrictFIFO, a head that does not fit
    is set aside, and a snapshot does not show that. The Workloads behind it become heads earlier, and so meet other
    heads of their cohort. Here a Workload may have been set aside if it is refused even when only its own queue waits.
    """
    settings, lines = settings_of(state.base), _waiting_by_queue(state)
    strict, refused = {spec.name for spec in settings.queues if spec.strict_fifo}, list[frozenset[str]]()
    if len(lines) > 1:
        for queue, line in lines.items():
            if queue not in strict and len(line) > 1:
                alone = model.scheduler.admit(model.scheduler.with_only(model.cluster_of(state), line)).enqueued
                if alone:
                    refused.append(frozenset(line).difference(alone))
    for aside in filter(None, dict.fromkeys((frozenset[str]().union(*refused), *refused))):
        yield tuple(name for name, gang in state.gangs.items() if gang.lacks_pods and name not in aside)
