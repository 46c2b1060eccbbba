"""Queue maxima and maxapplications for policies without queues of their own: kube-scheduler and the heuristics."""

import copy
from collections import Counter
from dataclasses import dataclass

from reference.cluster import NOTHING, Application, Cluster, Queue, Reason, ReasonCode, Resources
from reference.cluster.amounts import resource_name, show


@dataclass(slots=True)
class _Usage:
    queue: Queue
    used: Resources
    applications: Counter[str]


class Quotas:
    """The usage of each queue that has a limit. It starts with the running pods, and every check covers ancestors."""

    def __init__(self, cluster: Cluster) -> None:
        self._system = cluster.system
        limited = {
            queue.name: _Usage(
                queue, cluster.queue_usage(queue.name), Counter(cluster.running_applications(queue.name))
            )
            for queue in cluster.queues
            if queue.maximum or queue.max_applications is not None
        }
        self._paths = {
            queue.name: [limited[each.name] for each in cluster.queues.path(queue.name) if each.name in limited]
            for queue in cluster.queues
        }

    def copy(self) -> Quotas:
        """Return quotas with the same usage, which change independently."""
        other, usages = copy.copy(self), {each.queue.name: each for path in self._paths.values() for each in path}
        copies = {name: _Usage(each.queue, each.used, each.applications.copy()) for name, each in usages.items()}
        other._paths = {leaf: [copies[each.queue.name] for each in path] for leaf, path in self._paths.items()}
        return other

    def charge(self, leaf: str, amount: Resources, sign: int = 1) -> None:
        """Add ``amount`` to the usage of ``leaf``, or subtract it if ``sign`` is -1."""
        for usage in self._paths.get(leaf, ()):
            usage.used += amount * sign

    def count(self, app: Application, sign: int = 1) -> None:
        """Count a gang that starts, or one that ends if ``sign`` is -1. The gangs of one application share a slot."""
        for usage in self._paths.get(app.queue, ()):
            usage.applications[app.counts_as] += sign
            if usage.applications[app.counts_as] <= 0:
                del usage.applications[app.counts_as]

    def limits(self, leaf: str) -> bool:
        """Return whether ``leaf`` or an ancestor has a limit."""
        return bool(self._paths.get(leaf))

    def admits(self, app: Application) -> bool:
        """Return whether the limits have room for the gang's minimum."""
        if not self.limits(app.queue):
            return True
        return self._full(app) is None and self.has_room(app.queue, app.placeholder_ask)

    def has_room(self, leaf: str, ask: Resources, *, if_empty: bool = False) -> bool:
        """Return whether ``ask`` fits in the maxima. ``if_empty`` ignores the usage."""
        return self._exceeded(leaf, ask, if_empty) is None

    def why_not(self, app: Application) -> Reason | None:
        """Return the limit that has no room for the gang's minimum, or None."""
        if not self.limits(app.queue):
            return None
        return self.why_no_room(app.queue, app.placeholder_ask) or self.why_no_slot(app)

    def why_no_slot(self, app: Application) -> Reason | None:
        """Return the maxapplications that keeps the gang from starting, or None."""
        if (queue := self._full(app)) is None:
            return None
        text = f"queue {queue.name} already runs its maximum of {queue.max_applications} applications"
        return Reason(text, ReasonCode.MAX_APPLICATIONS, queue=queue.name, limit=queue.max_applications or 0)

    def why_no_room(self, leaf: str, ask: Resources) -> Reason | None:
        """Return a maximum that ``ask`` exceeds, or None. One that it exceeds even on its own comes first."""
        found = self._exceeded(leaf, ask, if_empty=True) or self._exceeded(leaf, ask, if_empty=False)
        if found is None:
            return None
        usage, name = found
        queue, used, limit = usage.queue.name, usage.used.amount(name), usage.queue.maximum[name]
        text = (
            f"exceeds the quota of {queue}: needs {show(name, ask[name])} {resource_name(name, self._system)}, "
            f"and {show(name, used)} of {show(name, limit)} are in use"
        )
        left = max(limit - used, 0)
        return Reason(text, ReasonCode.QUOTA, queue=queue, resource=name, needed=ask[name], available=left)

    def _full(self, app: Application) -> Queue | None:
        for usage in self._paths.get(app.queue, ()):
            most = usage.queue.max_applications
            if most is not None and len(usage.applications) >= most and app.counts_as not in usage.applications:
                return usage.queue
        return None

    def _exceeded(self, leaf: str, ask: Resources, if_empty: bool) -> tuple[_Usage, str] | None:
        for usage in self._paths.get(leaf, ()):
            used = NOTHING if if_empty else usage.used
            for name, limit in usage.queue.maximum.items():
                if ask.amount(name) > max(limit - used.amount(name), 0):
                    return usage, name
        return None
