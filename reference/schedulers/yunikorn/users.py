"""User and group limits along a queue path (upstream: the user group manager).

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/ugm. In each queue a user has the limit that names them, or else
the wildcard's. An application also counts for one group: the first configured one that its user is in, searched from
the leaf to the root, or else the wildcard.

Upstream forgets an application's group with its last real pod, so its placeholders are never deducted. Here the group
is kept while the application holds anything.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from reference.cluster import NOTHING, Limit, Resources
from reference.cluster.queue import WILDCARD


@dataclass(slots=True)
class Tracker:
    """The usage and running applications of one user or group, by queue."""

    usage: dict[str, Resources] = field(default_factory=dict)
    running: dict[str, set[str]] = field(default_factory=dict)

    def increase(self, path: Sequence[str], application: str, resources: Resources) -> None:
        for queue in path:
            self.usage[queue] = self.usage.get(queue, NOTHING) + resources
            self.running.setdefault(queue, set()).add(application)

    def decrease(self, path: Sequence[str], application: str, resources: Resources, ended: bool) -> None:
        for queue in path:
            self.usage[queue] = self.usage.get(queue, NOTHING) - resources
            if ended:
                self.running.get(queue, set()).discard(application)


class UserGroupManager:
    """The usage and limits of all users and groups. A path lists queue names from the leaf to the root."""

    def __init__(self) -> None:
        self.users: dict[str, Tracker] = {}
        self.groups: dict[str, Tracker] = {}
        self._limits: dict[str, tuple[Limit, ...]] = {}
        self._group_of: dict[str, str] = {}

    def configure(self, limits: Mapping[str, tuple[Limit, ...]]) -> None:
        """Replace the limits of all queues."""
        self._limits = {queue: given for queue, given in limits.items() if given}

    @property
    def has_limits(self) -> bool:
        """Whether any queue limits a user or a group."""
        return bool(self._limits)

    def group_of(self, path: Sequence[str], application: str, groups: Sequence[str]) -> str:
        """Return the group that ``application`` counts for, or "". It is fixed at the first call."""
        if application not in self._group_of:
            self._group_of[application] = self._resolve(path, groups)
        return self._group_of[application]

    def head_room(self, path: Sequence[str], application: str, user: str, groups: Sequence[str]) -> Resources | None:
        """Return the headroom of the user and group on this path, or None if unlimited."""
        if not self._limits:
            return None
        rooms = [_head_room(self._user(user), path, self._limits_of_user(user, path))]
        group = self.group_of(path, application, groups)
        if group:
            rooms.append(_head_room(self._group(group), path, self._limits_of_group(group, path)))
        given = [room for room in rooms if room is not None]
        return None if not given else given[0] if len(given) == 1 else given[0].min_limit(given[1])

    def can_run(self, path: Sequence[str], application: str, user: str, groups: Sequence[str]) -> bool:
        """Return whether the user and group may run this application on the path."""
        if not self._limits:
            return True
        group = self.group_of(path, application, groups)
        return _can_run(self._user(user), path, application, self._limits_of_user(user, path)) and (
            not group or _can_run(self._group(group), path, application, self._limits_of_group(group, path))
        )

    def limits_on(
        self, path: Sequence[str], application: str, user: str, groups: Sequence[str]
    ) -> Iterator[tuple[str, str, Limit, Tracker]]:
        """Yield each limit that applies, with its owner (``user ann``), queue and usage."""
        for kind, name, queue, limit, tracker in self.limits_by_owner(path, application, user, groups):
            yield f"{kind} {name}", queue, limit, tracker

    def limits_by_owner(
        self, path: Sequence[str], application: str, user: str, groups: Sequence[str]
    ) -> Iterator[tuple[str, str, str, Limit, Tracker]]:
        """Yield the same as ``limits_on``, with the owner as its kind (``user`` or ``group``) and its name."""
        for queue, limit in self._limits_of_user(user, path).items():
            yield "user", user, queue, limit, self._user(user)
        group = self._group_of.get(application, self._resolve(path, groups))
        for queue, limit in self._limits_of_group(group, path).items():
            yield "group", group, queue, limit, self._group(group)

    def add_lasting(
        self, path: Sequence[str], application: str, user: str, groups: Sequence[str], resources: Resources
    ) -> None:
        """Count a pod that is not an allocation of the core and never ends. ``application`` may be ""."""
        group = self._resolve(path, groups)
        for tracker in (self._user(user), self._group(group)) if group else (self._user(user),):
            tracker.increase(path, application, resources)
            if not application:
                tracker.decrease(path, application, NOTHING, ended=True)

    def increase(
        self, path: Sequence[str], application: str, user: str, groups: Sequence[str], resources: Resources
    ) -> None:
        """Charge an allocation to the user and group."""
        self._user(user).increase(path, application, resources)
        group = self.group_of(path, application, groups)
        if group:
            self._group(group).increase(path, application, resources)

    def decrease(self, path: Sequence[str], application: str, user: str, resources: Resources, ended: bool) -> None:
        """Deduct an allocation. ``ended`` also stops counting the application as running."""
        self._user(user).decrease(path, application, resources, ended)
        group = self._group_of.get(application, "")
        if group:
            self._group(group).decrease(path, application, resources, ended)

    def forget(self, path: Sequence[str], application: str, user: str) -> None:
        """Remove an application that holds nothing."""
        self.decrease(path, application, user, NOTHING, True)
        self._group_of.pop(application, None)

    def _user(self, user: str) -> Tracker:
        return self.users.setdefault(user, Tracker())

    def _group(self, group: str) -> Tracker:
        return self.groups.setdefault(group, Tracker())

    def _resolve(self, path: Sequence[str], groups: Sequence[str]) -> str:
        if not groups:
            return ""
        for queue in path:
            configured = [group for limit in self._limits.get(queue, ()) for group in limit.groups]
            for group in configured:
                if group in groups:
                    return group
            if WILDCARD in configured:
                return WILDCARD
        return ""

    def _limits_of_user(self, user: str, path: Sequence[str]) -> dict[str, Limit]:
        found: dict[str, Limit] = {}
        for queue in path:
            for name in (WILDCARD, user):  # a limit that names the user overrides the wildcard
                for limit in self._limits.get(queue, ()):
                    if name in limit.users:
                        found[queue] = limit
        return found

    def _limits_of_group(self, group: str, path: Sequence[str]) -> dict[str, Limit]:
        return {queue: limit for queue in path for limit in self._limits.get(queue, ()) if group in limit.groups}


def _head_room(tracker: Tracker, path: Sequence[str], limits: Mapping[str, Limit]) -> Resources | None:
    room: Resources | None = None
    for queue in path:
        limit = limits.get(queue)
        if limit is not None and not limit.resources.is_zero():
            usage = tracker.usage.get(queue, NOTHING)
            left = Resources({name: most - usage.amount(name) for name, most in limit.resources.items()})
            room = left if room is None else room.min_limit(left)
    return room


def _can_run(tracker: Tracker, path: Sequence[str], application: str, limits: Mapping[str, Limit]) -> bool:
    for queue in path:
        running = tracker.running.get(queue, set())
        most = limits[queue].applications if queue in limits else 0
        if most and application not in running and len(running) + 1 > most:
            return False
    return True
