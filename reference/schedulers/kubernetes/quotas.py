"""Queue limits in front of kube-scheduler, which has no queues. They stand in for ElasticQuotas and other systems."""

from __future__ import annotations

from collections.abc import Sequence

from reference.cluster import NOTHING, Application, Cluster, Reason, ReasonCode, Resources, RunningPod
from reference.schedulers.amounts import resource_name, show
from reference.schedulers.kubernetes.plan import Member


class Quotas:
    """What the bound pods use of each queue that has a limit."""

    def __init__(self, cluster: Cluster) -> None:
        limited = {q.name for q in cluster.queues if q.maximum or q.max_applications is not None}
        self._paths = {q.name: [p for p in cluster.queues.path(q.name) if p.name in limited] for q in cluster.queues}
        self._used = {name: cluster.queue_usage(name) for name in limited}
        self._gangs = {name: set(cluster.running_applications(name)) for name in limited}

    def allow(self, app: Application, members: Sequence[Member]) -> tuple[list[Member], Reason | None]:
        """Return the pods that fit in the limits, taken in order, and why the others do not."""
        path = self._paths.get(app.queue)
        if not path:
            return list(members), None
        for queue in path:
            most, gangs = queue.max_applications, self._gangs[queue.name]
            if most is not None and len(gangs) >= most and app.counts_as not in gangs:
                text = f"queue {queue.name} already runs its maximum of {most} applications"
                return [], Reason(text, ReasonCode.MAX_APPLICATIONS, queue=queue.name, limit=most)
        allowed: list[Member] = []
        taken, refusal = NOTHING, None
        for pod, group in members:
            if exceeded := self._exceeded(app.queue, taken + group.pod_resource):
                refusal = refusal or self._exceeded(app.queue, app.placeholder_ask) or exceeded
            else:
                allowed.append((pod, group))
                taken += group.pod_resource
        return allowed, refusal

    def charge(self, app: Application, amount: Resources) -> None:
        """Count a newly bound pod."""
        for queue in self._paths.get(app.queue, ()):
            self._used[queue.name] += amount
            self._gangs[queue.name].add(app.counts_as)

    def release(self, pod: RunningPod) -> None:
        """Stop counting an evicted pod."""
        for queue in self._paths.get(pod.queue, ()):
            self._used[queue.name] -= pod.resources

    def _exceeded(self, leaf: str, ask: Resources) -> Reason | None:
        for queue in self._paths[leaf]:
            for name, limit in queue.maximum.items():
                used, needed = self._used[queue.name].amount(name), ask.amount(name)
                if needed > (left := max(limit - used, 0)):
                    text = (
                        f"exceeds the quota of {queue.name}: needs {show(name, needed)} {resource_name(name)}, "
                        f"and {show(name, used)} of {show(name, limit)} are in use"
                    )
                    return Reason(
                        text, ReasonCode.QUOTA, queue=queue.name, resource=name, needed=needed, available=left
                    )
        return None
