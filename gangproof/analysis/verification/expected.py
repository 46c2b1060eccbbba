"""The gangs that the pods of ``Cluster.expected`` can affect.

No run has those pods. They may come at any time, take any node that admits them, and stay. So the proof by counting is
repeated with them as waiting services.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache
from typing import Protocol

from gangproof.analysis.support import EXPECTED_PREEMPTOR, EXPECTED_RIVAL
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.inventory import at_worst
from gangproof.analysis.verification.rules import Rules, full_size
from gangproof.systems.profile import Profile
from reference.cluster import (
    NOTHING,
    PODS,
    Application,
    Caveat,
    Cluster,
    Effect,
    GangState,
    GangStatus,
    Resources,
    TaskGroup,
)
from reference.cluster.controller import COPY_LABEL
from reference.cluster.status import Lifetime
from reference.dynamics import Model
from reference.framework.neighbourhood import selects


class _Facts(Protocol):
    cluster: Cluster
    model: Model
    profile: Profile | None

    def rules_for(self, cluster: Cluster) -> Rules: ...


def expected_caveats(analysis: _Facts) -> Iterator[Caveat]:
    """Name the gangs whose room the expected pods may take, and one whose pods they may evict."""
    cluster, profile = analysis.cluster, analysis.profile
    if profile is None or not profile.rules:
        text = f"{cluster.expected[0].name} may take the room that it needs"
        yield from (Caveat(EXPECTED_RIVAL, text, app.name, effects=Effect.BLOCKS_LATER) for app in cluster.applications)
        return
    expected = [_apart(app, number) for number, app in enumerate(cluster.expected)]
    services = (GangStatus(app, GangState.WAITING, app.members, lifetime=Lifetime.SERVICE) for app in expected)
    after = replace(cluster, applications=(*cluster.applications, *expected), statuses=(*cluster.statuses, *services))
    model = Model(after, analysis.model.scheduler)
    model.workloads.update(analysis.model.workloads)
    rules = analysis.rules_for(at_worst(model))
    # They are rivals only: nothing needs to be proved about them.
    own = {model.snapshot.gangs[app.name].workload for app in expected}
    model.snapshot = replace(model.snapshot, running=model.snapshot.running | own)
    suspects = pkgutil.resolve_name(profile.counting)(rules, model, lambda name: False).suspects().gangs
    growing = rules.inventory.left.keys() - rules.inventory.waiting.keys()
    rivals = _Rivals(Room(rules.inventory), expected)
    short = rivals.room.blockable([rivals.room.claim(name) for name in growing])
    for name in sorted({*suspects, *short} - {app.name for app in expected}):
        if rival := rivals.of(rules.inventory.left[name]):
            yield Caveat(
                EXPECTED_RIVAL, f"{rival} may take the room that {name} needs", name, effects=Effect.BLOCKS_LATER
            )
    for preemptor, victim in _threats(rules, expected):
        yield Caveat(EXPECTED_PREEMPTOR, f"{preemptor} may evict pods of {victim}", effects=Effect.EVICTS)
        return


def _apart(app: Application, number: int) -> Application:
    """Keep the pods out of the workload whose labels they have."""
    (group,) = app.task_groups
    labels = tuple(sorted({**group.neighbours.label_map, COPY_LABEL: f" expected {number}"}.items()))
    group = replace(group, neighbours=replace(group.neighbours, labels=labels))
    return replace(app, task_groups=(group,), application_id="")


class _Rivals:
    """Counting may fail for other reasons, so a gang is doubted only if it competes with an expected pod."""

    def __init__(self, room: Room, expected: Sequence[Application]) -> None:
        self.room, self._expected = room, expected
        self._coming: dict[str, Resources] = {}
        for app in map(room.inventory.left.__getitem__, room.inventory.coming):
            size = full_size(app)
            for node in {node for group in app.task_groups for node in room.eligible(group.constraints)}:
                self._coming[node] = self._coming.get(node, NOTHING) + size
        self._scarce = cache(self._scarce_on)

    def of(self, app: Application) -> str:
        """Return expected pods that can take something which the gang may lack, or the empty string."""
        room, size = self.room, full_size(app)
        quotas = set(room.quotas.of(app.queue, app.user))
        nodes = frozenset().union(*(room.eligible(group.constraints) for group in app.task_groups))
        requests = frozenset(group.pod_resource for group in app.task_groups)
        for other in self._expected:
            (pods,) = other.task_groups
            shared = {name for name, amount in pods.pod_resource.items() if amount and size.amount(name)}
            for quota in quotas.intersection(room.quotas.of(other.queue, other.user)):
                if quota.applications is not None or not shared.isdisjoint(quota.maximum):
                    return other.name
            if both := nodes & room.eligible(pods.constraints):
                if any(_may_conflict(pods, group) for group in app.task_groups):
                    return other.name
                if any(not shared.isdisjoint(self._scarce(node, requests)) for node in both):
                    return other.name
        return ""

    def _scarce_on(self, node: str, requests: frozenset[Resources]) -> set[str]:
        """Return the resources that may limit such pods on a node once the waiting services are there."""
        free, taken = self.room.free[node], self._coming[node]
        names = {
            name for each in requests for name, amount in each.items() if amount and (name != PODS or name in free)
        }
        limits = [name for name in names if all(each.amount(name) for each in requests)]

        def is_ample(name: str, limit: str) -> bool:
            left = free.get(name, 0) - taken.amount(name)
            return all(each.amount(name) * free.get(limit, 0) <= left * each.amount(limit) for each in requests)

        return {name for name in names if not any(is_ample(name, limit) for limit in limits)}


def _may_conflict(one: TaskGroup, other: TaskGroup) -> bool:
    """Return whether host ports or rules between pods can keep these pods apart."""
    a, b = one.neighbours, other.neighbours
    pairs = [(term.selector, pod) for own, pod in ((a, b), (b, a)) for term in own.anti_affinity]
    pairs += [(rule.selector, a) for rule in b.spread]
    return bool(a.host_ports and b.host_ports) or any(selects(selector, pod) for selector, pod in pairs)


def _threats(rules: Rules, expected: Sequence[Application]) -> Iterator[tuple[str, str]]:
    """kube-scheduler evicts by priority for a pod outside the queues, and does not know the gangs."""
    now, room = rules.inventory, Room(rules.inventory, busy=True)
    claims = {name: room.claim(name) for name in now.left}
    short = room.blockable([claims[app.name] for app in expected], list(claims.values()))
    gangs = [name for name, gang in now.gangs.items() if gang.definition.is_gang and rules.is_divisible(name)]
    held: Mapping[str, set[str]] = {name: {pod.node for pod in now.pods.get(name, ())} for name in gangs}
    for app in (each for each in expected if each.name in short and each.can_preempt):
        nodes = room.eligible(app.task_groups[0].constraints)
        for name in gangs:
            wanted = (room.eligible(g.constraints) for g in (now.left[name].task_groups if name in now.left else ()))
            if any(not nodes.isdisjoint(own) for own in (held[name], *wanted)):
                is_lower = min(rules.priorities(name)) < app.priority
                if (rules.evicts() and rules.threatens(app, name)) if app.queue else is_lower:
                    yield app.name, name
