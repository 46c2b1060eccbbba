"""Volcano's Job."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from reference.manifests.index import Index
from reference.manifests.objects import Object, whole_number
from reference.manifests.templates import pod_template
from reference.manifests.workloads.base import GangRequest, PodSet, Workload
from reference.parsing.document import Field

_ENDED: Final = ("Completed", "Completing", "Aborted", "Aborting", "Terminated", "Terminating", "Failed")


def job(obj: Object, index: Index) -> Iterator[Workload]:
    """Read a pod set for each task."""
    spec, selector = obj.spec, {"volcano.sh/job-name": obj.name}
    scheduler = spec.optional("schedulerName", Field.string, "") or "volcano"
    pod_sets: dict[str, PodSet] = {}
    for i, task in enumerate(spec.need("tasks", "a list of tasks").elements()):
        name, count = task.optional("name", Field.name, f"default{i}"), whole_number(task.get("replicas"), 1)
        if name in pod_sets:
            raise task.error("each task once", f"the task {name!r} a second time")
        stated, role = task.get("minAvailable"), {"volcano.sh/task-spec": name}
        least = stated.integer(0, count, f"0 to {count}, the replicas") if stated else None
        template = pod_template(task, selector | role, scheduler)
        pod_sets[name] = PodSet(name, count, template, least, role, task.get("partitionPolicy"))
    stated, size = spec.get("minAvailable"), sum(each.count for each in pod_sets.values())
    least = stated.integer(1, max(size, 1), f"1 to {size}, the pods of all tasks") if stated else None
    gang = GangRequest(
        "volcano", least, spec.get("queue"), spec.get("priorityClassName"), None, spec.get("networkTopology")
    )
    state = obj.status.get("state")
    finished = state is not None and state.optional("phase", Field.string, "") in _ENDED
    yield Workload(obj, obj.name, tuple(pod_sets.values()), gang, selector, finished=finished)
