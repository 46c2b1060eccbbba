"""Application and user limits: maxapplications of queues, and YuniKorn's limits for users and groups."""

import functools
from collections import Counter
from collections.abc import Hashable, Iterator
from dataclasses import dataclass, field

from reference.cluster import NOTHING, PODS, Application, Cluster, Limit, Resources, User
from reference.cluster.queue import WILDCARD


@dataclass(slots=True, eq=False)
class Account:
    """One limit and its usage by bound pods."""

    name: str
    max_applications: int | None
    maximum: Resources = NOTHING
    is_personal: bool = False
    held: Counter[str] = field(default_factory=Counter)
    running: set[str] = field(default_factory=set)

    def counts(self, app: Application) -> bool:
        """Return whether admitting ``app`` starts one more application. A partly placed gang has started already."""
        return self.max_applications is not None and app.counts_as not in self.running

    @property
    def applications_left(self) -> int:
        """How many more applications may start, if they are limited."""
        return (self.max_applications or 0) - len(self.running)


class Accounts:
    """The accounts of a cluster. ``usage`` is each queue's usage by bound pods, excluding child queues."""

    def __init__(self, cluster: Cluster) -> None:
        self._queues = cluster.queues
        self._backfills = cluster.settings.volcano is not None
        self._known: dict[str, Account] = {}
        self._charged = functools.cache(lambda queue, user: tuple(self._find(queue, user)))
        self._gangs = Counter(app.counts_as for app in cluster.applications)
        self.usage: dict[str, Counter[str]] = {queue.name: Counter() for queue in cluster.queues}
        for pod in cluster.running:
            # Volcano stops charging a pod to its queue as soon as it terminates.
            if pod.queue in self.usage and not (pod.is_terminating and cluster.settings.volcano):
                self.usage[pod.queue].update(pod.resources)
            for account in self._charged(pod.queue, pod.user):
                account.held.update(pod.resources)
                account.running |= {pod.application} - {""}

    def of(self, app: Application) -> tuple[Account, ...]:
        """Return the accounts that a gang is charged to."""
        return self._charged(app.queue, app.user)

    def charge(self, request: Resources) -> Resources:
        """Return what one pod needs of its queue. Volcano backfills a pod without requests whatever the queue has."""
        return NOTHING if self._backfills and not any(n for name, n in request.items() if name != PODS) else request

    def shared_id(self, app: Application) -> str:
        """Return the application that ``app`` starts, if it counts against a limit and other gangs belong to it too."""
        is_shared = self._gangs[app.counts_as] > 1 and any(each.counts(app) for each in self.of(app))
        return app.counts_as if is_shared else ""

    def tag(self, app: Application) -> Hashable:
        """Return a value that is equal for gangs with the same accounts."""
        return tuple((each.name, each.counts(app)) for each in self.of(app)), self.shared_id(app)

    def _find(self, leaf: str, user: User) -> Iterator[Account]:
        group = None
        for queue in reversed(self._queues.path(leaf)):
            if queue.max_applications is not None:
                yield self._known.setdefault(queue.name, Account(queue.name, queue.max_applications))
            users = {name: limit for limit in queue.limits for name in limit.users}
            groups = {name: limit for limit in queue.limits for name in limit.groups}
            if limit := users.get(user.name, users.get(WILDCARD)):
                yield self._personal(f"user {user.name} in {queue.name}", limit)
            if group is None and user.groups:
                named = [name for name in groups if name in user.groups]
                group = named[0] if named else WILDCARD if WILDCARD in groups else None
            if group in groups:
                yield self._personal(f"group {group} in {queue.name}", groups[group])

    def _personal(self, name: str, limit: Limit) -> Account:
        maximum = NOTHING if limit.resources.is_zero() else limit.resources
        return self._known.setdefault(name, Account(name, limit.applications or None, maximum, is_personal=True))
