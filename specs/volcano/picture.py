"""A state of the volcano spec as a cluster."""

from collections import Counter
from types import SimpleNamespace
from typing import Any

from model.scene import Scene
from specs.volcano.parameters import CheckedParameters


def picture(scope: CheckedParameters | SimpleNamespace, s: Any, cluster: Scene) -> None:
    """The spec pools all nodes. Some of its variables exist only with the events that need them."""
    piped, more_pods, more_needed = (getattr(s, name, Counter()) for name in ("piped", "pods", "policy"))
    memory = sum((s.bound[job] + s.tentative[job]) * s.memory[job[1]] for job in s.size)
    status = f"memory {memory} of {scope.memory_capacity}" if scope.memory_capacity else ""
    cluster.node("all nodes", max(scope.capacity - getattr(s, "down", 0), 0), status=status)
    tasks = {
        job: size + more_pods[job] if s.phase[job] in ("INQUEUE", "RUNNING") else 0 for job, size in s.size.items()
    }
    deserved = {}
    for q in s.Queue:
        request = sum(count for job, count in tasks.items() if job[0] == q)
        by_weight = scope.capacity * s.queue_weight[q] / sum(scope.queue_weights)
        deserved[q] = min(request, max(by_weight, scope.capacity - (sum(tasks.values()) - request)))
        cluster.queue(q, status=f"deserved share {round(deserved[q], 2):g}")
    for job in (job for job, size in s.size.items() if size):
        name = (job[0], job[2]) if len(s.Namespace) == 1 else job
        minimum = s.minimum[job] + more_needed[job]
        cluster.gang(name, minimum, queue=job[0], status=s.phase[job])
        if tasks[job] >= minimum > max(deserved[job[0]], s.bound[job]):
            cluster.note(f"{'/'.join(name)} needs more than its queue deserves")
        victims, waiting = 0, piped[job]
        if hasattr(s, "preemptor") and any(s.preemptor[each] for each in tasks if each[0] == job[0]):
            victims = s.evicted[job[1:]]
            waiting += s.gained if s.preemptor[job] else 0
        cluster.pods(name, "all nodes", running=max(s.bound[job] - victims, 0), victim=victims)
        cluster.pods(name, "all nodes", tentative=s.tentative[job], nominated=waiting)
        cluster.pods(name, pending=max(tasks[job] - s.bound[job] - s.tentative[job] - waiting, 0))
    if len(set(s.weight.values())) > 1:
        cluster.note(f"Weights: {', '.join(f'{n} has {weight}' for n, weight in s.weight.items())}")
    if hasattr(s, "going"):
        cluster.gang("ended jobs")
        cluster.pods("ended jobs", "all nodes", leaving=s.going)


def picture_of_design(sizes: dict[str, Any], s: Any, cluster: Scene) -> None:
    """The picture of design.py alone. ``sizes`` has its parameters."""
    picture(SimpleNamespace(**sizes, queue_weights=s.queue_weight.values()), s, cluster)
