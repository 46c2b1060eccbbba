"""Finds the gangs that the PodGroup of a finished RayJob may keep from being enqueued.

Since KubeRay 1.5 the RayJob owns its PodGroup, which therefore outlives the pods. 1.5 never cleans it up. 1.6.1 to 1.7
empty it, but do not retry an update that conflicts with one of Volcano. Volcano then enqueues it again. It takes no
node, so only the limits of ``enqueue`` count it.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from fractions import Fraction
from typing import Final

from reference.cluster import NOTHING, Caveat, Cluster, Effect, GangState, GangStatus, Queue, Resources, total
from reference.cluster.settings.volcano import VolcanoSettings
from reference.cluster.status import Lifetime
from reference.errors import sample
from reference.manifests.core.pods import LASTING

LEAKED_GROUP: Final = "leaked PodGroup"
_OVERCOMMIT_FACTOR: Final = Fraction(6, 5)


def with_leak_caveats(cluster: Cluster) -> Cluster:
    """Return the cluster with the caveats that fit its present nodes and gangs, in place of any earlier ones."""
    others = (each for each in cluster.caveats if each.subject != LEAKED_GROUP)
    caveats = (*others, *_caveats(cluster))
    return cluster if caveats == cluster.caveats else replace(cluster, caveats=caveats)


def _caveats(cluster: Cluster) -> Iterator[Caveat]:
    settings = cluster.settings.volcano
    if settings is None or "enqueue" not in settings.actions:
        return
    gangs = [each for each in cluster.statuses if each.state is not GangState.FINISHED]
    if not (leaking := [each for each in gangs if each.controller and each.controller.may_leak_group]):
        return
    free, exposed = _room_beside_lasting_pods(cluster), _may_need_enqueue(cluster, settings)
    kept = {each.name: _kept_for_good(each, cluster, free) for each in gangs}
    blockers: dict[str, set[str]] = {}
    for queues, limit in _limits(cluster, settings):
        if not (causes := [each for each in leaking if each.definition.queue in queues]):
            continue
        members = [each for each in gangs if each.definition.queue in queues]
        taken = total(kept[each.name] for each in members)
        for gang in (each for each in members if each.name in exposed):
            for name, amount in _reservation(gang).items():
                if (
                    amount
                    and name in limit
                    and amount + taken.amount(name) - kept[gang.name].amount(name) > limit[name]
                ):
                    found = (each.name for each in causes if each is not gang and _reservation(each).amount(name))
                    blockers.setdefault(gang.name, set()).update(found)
    for name, jobs in sorted(blockers.items()):
        if jobs:
            text = f"KubeRay may leave the PodGroup of {sample(sorted(jobs))} holding quota until the RayJob is deleted"
            yield Caveat(LEAKED_GROUP, text, name, effects=Effect.BLOCKS_LATER)


def _reservation(gang: GangStatus) -> Resources:
    return gang.definition.min_resources or NOTHING


def _may_need_enqueue(cluster: Cluster, settings: VolcanoSettings) -> set[str]:
    """An Inqueue PodGroup stays so until it runs. A running one is Pending again once it is below its minimum."""
    if cluster.applications and {"preempt", "reclaim"}.intersection(settings.actions):
        gang = settings.plugin("gang")
        is_protected = gang in settings.tiers[0] if settings.tiers else False
        if gang is None or gang.disabled or not is_protected:
            return {each.name for each in cluster.statuses}
    enqueued = {each.name for each in settings.pod_groups if each.phase == "Inqueue"}
    return {each.name for each in cluster.statuses if each.state is not GangState.RUNNING} - enqueued


def _limits(cluster: Cluster, settings: VolcanoSettings) -> Iterator[tuple[set[str], Mapping[str, int]]]:
    """Yield each limit of ``enqueue``, with the queues that share it."""
    capacity = total(node.capacity for node in cluster.nodes if node.schedulable)
    if plugin := settings.plugin("overcommit"):
        stated = Fraction(dict(plugin.arguments).get("overcommit-factor", 0))
        factor = stated if stated >= 1 else _OVERCOMMIT_FACTOR
        foreign = total(pod.resources for pod in cluster.foreign if pod.lifetime is not Lifetime.BATCH)
        budget = {name: int(amount * factor) - foreign.amount(name) for name, amount in capacity.items()}
        yield {each.name for each in cluster.queues}, budget
    if plugin := settings.plugin("capacity") or settings.plugin("proportion"):
        for queue, limit in _capabilities(cluster.queues.root, capacity):
            if queue.is_leaf or plugin.hierarchy:
                yield {each.name for each in queue.walk()}, limit


def _capabilities(queue: Queue, offered: Mapping[str, int]) -> Iterator[tuple[Queue, Mapping[str, int]]]:
    """A queue cannot use what is guaranteed to its siblings."""
    own = {name: min(amount, queue.maximum.get(name, amount)) for name, amount in offered.items()}
    yield queue, own
    guaranteed = total(child.guaranteed for child in queue.children)
    for child in queue.children:
        left = {name: max(n - guaranteed.amount(name), 0) + child.guaranteed.amount(name) for name, n in own.items()}
        yield from _capabilities(child, left)


def _room_beside_lasting_pods(cluster: Cluster) -> dict[str, dict[str, int]]:
    free = {node.name: dict(node.capacity) for node in cluster.nodes}
    lasting = [pod for pod in cluster.running if pod.lifetime in LASTING]
    for pod in (*lasting, *(pod for pod in cluster.foreign if pod.lifetime is not Lifetime.BATCH)):
        for name in free.get(pod.node, ()):
            free[pod.node][name] -= pod.resources.amount(name)
    return free


def _kept_for_good(gang: GangStatus, cluster: Cluster, free: Mapping[str, Mapping[str, int]]) -> Resources:
    """Return the quota that a gang may never give back, because it leaks, does not end or finds no nodes."""
    least = _reservation(gang)
    if gang.lifetime in LASTING:
        size = total(group.pod_resource * group.max_pods for group in gang.definition.task_groups)
        return Resources({name: max(least.amount(name), size.amount(name)) for name in (*least, *size)})
    if gang.hold or (gang.controller and gang.controller.may_leak_group):
        return least
    return NOTHING if gang.state is GangState.RUNNING or _finds_nodes(gang, cluster, free) else least


def _finds_nodes(gang: GangStatus, cluster: Cluster, free: Mapping[str, Mapping[str, int]]) -> bool:
    """Return whether first fit places all pods. It does not try a gang with a topology or with rules between pods."""
    app, left = gang.definition, dict(free)
    if app.topology or app.composites:
        return False
    for group in app.task_groups:
        rules, missing = group.neighbours, group.max_pods
        if group.topology or rules.affinity or rules.anti_affinity or rules.spread or rules.host_ports:
            return False
        for node in (each for each in cluster.nodes if missing and each.admits(group.constraints)):
            request, room = node.counted(group.pod_resource), left[node.name]
            count = min([missing, *(max(room.get(name, 0), 0) // n for name, n in request.items() if n)])
            left[node.name] = {name: amount - count * request.amount(name) for name, amount in room.items()}
            missing -= count
        if missing:
            return False
    return bool(app.task_groups)
