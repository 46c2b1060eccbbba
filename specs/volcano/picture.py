"""A state of the volcano spec as a cluster."""

from __future__ import annotations

from collections import Counter
from typing import Any

from model.scene import Scene
from specs.volcano.parameters import Scope


def picture(scope: Scope, s: Any, cluster: Scene) -> None:
    """The spec pools all nodes. Some of its variables exist only with the events that need them."""
    piped, more_pods, more_needed = (getattr(s, name, Counter()) for name in ("piped", "pods", "policy"))
    cluster.node("all nodes", max(scope.capacity - getattr(s, "down", 0), 0))
    tasks = {
        job: size + more_pods[job] if s.phase[job] in ("INQUEUE", "RUNNING") else 0 for job, size in s.size.items()
    }
    for q in s.Queue:
        request = sum(count for job, count in tasks.items() if job[0] == q)
        by_weight = scope.capacity * s.queue_weight[q] / sum(scope.queue_weights)
        deserved = min(request, max(by_weight, scope.capacity - (sum(tasks.values()) - request)))
        cluster.queue(q, status=f"deserves {deserved:.3g}")
    for job in (job for job, size in s.size.items() if size):
        name = (job[0], job[2]) if len(s.Namespace) == 1 else job
        cluster.gang(name, s.minimum[job] + more_needed[job], queue=job[0], status=s.phase[job])
        victims, waiting = 0, piped[job]
        if hasattr(s, "preemptor") and any(s.preemptor[each] for each in tasks if each[0] == job[0]):
            victims, waiting = s.evicted[job[1:]], s.gained if s.preemptor[job] else 0
        cluster.pods(name, "all nodes", running=max(s.bound[job] - victims, 0), victim=victims)
        cluster.pods(name, "all nodes", tentative=s.tentative[job], nominated=waiting)
        cluster.pods(name, pending=max(tasks[job] - s.bound[job] - s.tentative[job] - waiting, 0))
    if hasattr(s, "going"):
        cluster.gang("ended jobs")
        cluster.pods("ended jobs", "all nodes", leaving=s.going)
