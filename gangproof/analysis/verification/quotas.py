"""The limits of queues, users and groups, and the violations that a snapshot shows by itself."""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property

from gangproof.analysis.verification.results import Violation
from reference.cluster import NOTHING, PODS, Application, Cluster, Queue, Resources, RunningPod, User, total
from reference.cluster.amounts import resource_name, show
from reference.errors import sample
from reference.schedulers.yunikorn.users import UserGroupManager


@dataclass(frozen=True, slots=True)
class Quota:
    """A limit that several gangs share. ``whose`` names the user or group, and is empty for the queue's own."""

    queue: str
    whose: str
    maximum: Resources
    applications: int | None

    def __hash__(self) -> int:
        return hash(self.queue)  # the searches look quotas up very often, and a queue has few


class Quotas:
    """Finds the quotas that a pod counts against. With ``only_stated``, those that the configuration has."""

    def __init__(self, cluster: Cluster, *, only_stated: bool = False) -> None:
        self._only_stated = only_stated
        self._cluster, self._users = cluster, UserGroupManager()
        self._users.configure({queue.name: queue.limits for queue in cluster.queues})
        self._known: dict[tuple[str, str, tuple[str, ...]], tuple[Quota, ...]] = {}

    def of(self, leaf: str, user: User) -> tuple[Quota, ...]:
        """Return the quotas of a user in a leaf queue, from the leaf upwards."""
        if (known := self._known.get(key := (leaf, user.name, user.groups))) is None:
            path = self._cluster.queues.path(leaf)[::-1]
            found = [Quota(queue.name, "", queue.maximum, queue.max_applications) for queue in path]
            found += [Quota(path[-1].name, "", self._of_nodes, None)] if path else []
            for whose, queue, limit, _ in self._users.limits_on([q.name for q in path], "", user.name, user.groups):
                maximum = NOTHING if limit.resources.is_zero() else limit.resources
                found.append(Quota(queue, whose, maximum, limit.applications or None))
            known = self._known[key] = tuple(each for each in found if each.maximum or each.applications is not None)
        return known

    @cached_property
    def _of_nodes(self) -> Resources:
        """YuniKorn limits its root queue to the sum of the nodes. That matters only if a node is overcommitted."""
        cluster = self._cluster
        if self._only_stated or cluster.system not in ("", "yunikorn"):
            return NOTHING
        names = {name for free in cluster.free_by_node().values() for name, amount in free.items() if amount < 0}
        names -= set() if all(PODS in node.capacity for node in cluster.nodes) else {PODS}
        return Resources({name: sum(node.capacity.amount(name) for node in cluster.nodes) for name in names})

    def usage(self, pods: Iterable[RunningPod]) -> dict[Quota, Resources]:
        """Return how much of each quota the pods use."""
        found: dict[Quota, Resources] = {}
        for (leaf, user, size), count in Counter((pod.queue, pod.user, pod.resources) for pod in pods).items():
            for quota in self.of(leaf, user):
                found[quota] = found.get(quota, NOTHING) + size * count
        return found

    def overrun(self) -> set[Quota]:
        """Return the quotas with more applications than allowed. YuniKorn's count of those is unreliable."""
        apps = {(pod.queue, pod.user, pod.application) for pod in self._cluster.running if pod.application}
        counts = Counter(quota for leaf, user, _ in apps for quota in self.of(leaf, user))
        return {each for each, count in counts.items() if each.applications is not None and count > each.applications}


def reserved_excess(app: Application) -> Resources:
    """Return the quota that a gang's ``min_resources`` reserves beyond the requests of its pods."""
    pods = total(group.pod_resource * group.max_pods for group in app.task_groups)
    return Resources({name: max(n - pods.amount(name), 0) for name, n in (app.min_resources or NOTHING).items()})


def exceeded(cluster: Cluster) -> Iterator[Violation]:
    """Yield each maximum that the bound pods exceed. Terminating pods do not count."""
    for quota, used in (
        Quotas(cluster, only_stated=True).usage(pod for pod in cluster.running if not pod.is_terminating).items()
    ):
        who = f"{quota.whose} in queue {quota.queue}" if quota.whose else f"queue {quota.queue}"
        for name, limit in quota.maximum.items():
            if used.amount(name) > max(limit, 0):
                text = f"{who} uses {_amount(cluster, name, used[name])}, above its maximum of {show(name, limit)}"
                yield Violation(text, queues=(quota.queue,), resources=(name,), in_snapshot=True)


def impossible_guarantees(cluster: Cluster) -> list[Violation]:
    """Return the guarantees that together exceed a queue's maximum or the nodes."""
    found: list[Violation] = []

    def compare(queue: Queue, promised: Resources, limits: Resources, source: str) -> None:
        for name, amount in promised.items():
            if amount > max(limits.get(name, amount), 0):
                text = (
                    f"the guarantees in queue {queue.name} add up to {_amount(cluster, name, amount)}, "
                    f"but {source} {show(name, limits[name])}"
                )
                queues = tuple(each.name for each in queue.walk() if each is queue or each.guaranteed.amount(name))
                found.append(Violation(text, queues=queues, resources=(name,), in_snapshot=True))

    def promised_in(queue: Queue) -> Resources:
        below, own = total(map(promised_in, queue.children)), queue.guaranteed
        promised = Resources({name: max(below.amount(name), own.amount(name)) for name in (*below, *own)})
        compare(queue, promised, queue.maximum, "its maximum is")
        return promised

    if promised := promised_in(cluster.queues.root):
        nodes = {node.name: node.available for node in cluster.nodes if node.schedulable}
        usable = total([*nodes.values(), *(pod.resources for pod in cluster.running if pod.node not in nodes)])
        limited = (name for name in promised if name != PODS or all(PODS in each for each in nodes.values()))
        cordoned = sample([node.name for node in cluster.nodes if not node.schedulable])
        source = f"without the cordoned {cordoned}, the nodes offer" if cordoned else "the nodes offer"
        compare(cluster.queues.root, promised, Resources({n: usable.amount(n) for n in limited}), source)
    return found


def _amount(cluster: Cluster, name: str, amount: int) -> str:
    return f"{resource_name(name, cluster.system)} {show(name, amount)}"
