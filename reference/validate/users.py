"""Validates the limits of users and groups (``reference.cluster.Limit``)."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from reference.cluster import PODS, Application, Limit, Queue, RunningPod, User
from reference.cluster.amounts import exact, resource_name


@dataclass(slots=True)
class _Account:
    """The usage of one user or group under one limit."""

    held: Counter[str] = field(default_factory=Counter)
    placed: Counter[str] = field(default_factory=Counter)
    running: set[str] = field(default_factory=set)
    started: set[str] = field(default_factory=set)


def excess(resource: str, used: int, placed: int, kind: str, limit: int, system: str) -> str:
    """Describe usage above a limit, such as ``placing 4 cpu raises the use to 9, above the capacity of 8``."""
    total, new, most = (exact(resource, amount) for amount in (used, placed, limit))
    name = "pod" if resource == PODS and placed == 1 else resource_name(resource, system)
    return f"placing {new} {name} raises the use to {total}, above the {kind} of {most}"


def limits_broken(
    queues: Iterable[Queue],
    running: Iterable[RunningPod],
    placed: Iterable[tuple[Application, Mapping[str, int]]],
    counted: Iterable[str] = (),
) -> Iterator[tuple[str, str]]:
    """Yield the limits that the ``placed`` amounts exceed. A gang may occur several times.

    A limit that the ``running`` pods exceed on their own is not reported unless the placement adds to it.
    """
    limited = sorted((queue for queue in queues if queue.limits), key=lambda queue: -len(queue.name))
    if not limited:
        return
    accounts: defaultdict[tuple[str, Limit], _Account] = defaultdict(_Account)
    for pod in running:
        for key in _binding(limited, pod.queue, pod.user):
            accounts[key].held.update(pod.resources)
            accounts[key].running |= {pod.application} - {""}
    for app, amounts in placed:
        for key in _binding(limited, app.queue, app.user):
            accounts[key].placed.update(amounts)
            accounts[key].started.add(app.counts_as)
    for (where, limit), account in sorted(accounts.items(), key=lambda item: item[0][0]):
        if any(limit.resources.values()):
            for name, most in limit.resources.items():
                used = account.held[name] + account.placed[name]
                if account.placed[name] > 0 and used > most:
                    yield where, excess(name, used, account.placed[name], "maxresources", most, "yunikorn")
        new, old = len(account.started - account.running), len(account.running)
        if new and account.started.difference(counted) and 0 < limit.applications < new + old:
            yield where, f"{new + old} applications ({new} placed), maxapplications {limit.applications}"


def _binding(limited: Sequence[Queue], leaf: str, user: User) -> Iterator[tuple[str, Limit]]:
    """Yield the limits on ``user`` in ``leaf``, each with a description. ``limited`` is sorted deepest first."""
    group = None
    for queue in limited:
        if leaf != queue.name and not leaf.startswith(queue.name + "."):
            continue
        of_user = {name: limit for limit in queue.limits for name in limit.users}
        if own := of_user.get(user.name) or of_user.get("*"):
            yield f"user {user.name} in {queue.name}", own
        of_group = {name: limit for limit in queue.limits for name in limit.groups}
        if group is None and user.groups:
            group = next((name for name in of_group if name in user.groups), "*" if "*" in of_group else None)
        if group is not None and group in of_group:
            yield f"group {group} in {queue.name}", of_group[group]
