"""Finds the evictions of a user's scheduling policy that are allowed, but wasteful.

A placement may evict running pods, the *victims*, to make room for a waiting gang, the *preemptor*. The validator has
already accepted the placement. Here we ask whether the evictions achieve anything:

    BELOW_MINIMUM       a gang of 4 loses 1 pod, so its other 3 hold their nodes and cannot work
    PENDING_PREEMPTOR   a gang evicts pods, and still does not start
    NEEDLESS_EVICTION   the preemptor fits on the same nodes if a victim stays

For the last, we take an eviction back and ask the validator again. So each finding is certain, but one may be missed.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import replace
from itertools import islice
from typing import Final

from reference.cluster import Cluster, Placement, RunningPod
from reference.cluster.progress import below_minimum
from reference.cluster.resources import total
from reference.errors import sample
from reference.framework.findings import Check, Finding
from reference.validate import validate

_MAX_SPARED: Final = 32
"""Each victim that may be needless takes a validation of the whole placement."""
_NAMED_PODS: Final = 3
"""A message names so many victims, and counts the others."""

type _Room = dict[str, dict[str, int]]
"""By node and resource, the amount that is free."""


def eviction_findings(cluster: Cluster, placement: Placement) -> Iterator[Finding]:
    """Yield the findings of all three kinds. ``placement`` must be valid."""
    if placement.evictions:
        yield from _broken_gangs(cluster, placement)
        yield from _pending_preemptors(placement)
        yield from needless_evictions(cluster, placement)


def _broken_gangs(cluster: Cluster, placement: Placement) -> Iterator[Finding]:
    no_change = Placement((), ())
    were_short = {short.gang for short in below_minimum(cluster, no_change)}  # that is not the policy's fault
    for short in below_minimum(cluster, placement):
        if short.evicted and short.gang not in were_short:
            lacks = f"needs {short.minimum}" if short.pods < short.minimum else "lacks those of a task group"
            text = f"it loses {short.evicted} of its pods and keeps {short.pods}, but {lacks}"
            yield Finding(Check.BELOW_MINIMUM, short.gang, text)


def _pending_preemptors(placement: Placement) -> Iterator[Finding]:
    for gang in placement.pending:
        victims = [eviction.victim for eviction in placement.evictions if eviction.preemptor == gang]
        if victims:
            text = f"it evicts {sample(victims, _NAMED_PODS)}, but does not start"
            yield Finding(Check.PENDING_PREEMPTOR, gang, text)


def needless_evictions(cluster: Cluster, placement: Placement) -> Iterator[Finding]:
    """Yield victims that could all stay, with the same pods on the same nodes. A victim gang stays as a whole."""
    admitted = set(placement.admitted)
    for_started_gangs = {eviction.victim for eviction in placement.evictions if eviction.preemptor in admitted}
    if not for_started_gangs or placement.moves:  # `_room_after` does not count moves
        return
    victims = _victims_by_gang(cluster, placement)
    room = _room_after(cluster, placement, [pod for pods in victims.values() for pod in pods])
    candidates = (
        gang
        for gang, pods in victims.items()
        if all(pod.name in for_started_gangs for pod in pods) and _may_stay(pods, room)
    )
    for gang in islice(candidates, _MAX_SPARED):
        spared = {pod.name for pod in victims[gang]}
        without_eviction = replace(
            placement,
            evictions=tuple(eviction for eviction in placement.evictions if eviction.victim not in spared),
            released=tuple(name for name in placement.released if name != gang),
        )
        violations = validate(cluster, without_eviction)
        if violations:
            continue
        preemptor = next(eviction.preemptor for eviction in placement.evictions if eviction.victim in spared)
        text = f"{preemptor} fits on the same nodes and within its limits without evicting"
        yield Finding(Check.NEEDLESS_EVICTION, gang, f"{text} {sample(sorted(spared), _NAMED_PODS)}")
        placement = without_eviction  # later gangs must be able to stay beside this one


def _may_stay(pods: list[RunningPod], room: _Room) -> bool:
    """Whether the pods fit in what is left on their nodes. This cheap test saves most validations."""
    for node in {pod.node for pod in pods} & room.keys():
        held = total(pod.resources for pod in pods if pod.node == node)
        if any(resource in room[node] and amount > room[node][resource] for resource, amount in held.items()):
            return False
    return True


def _victims_by_gang(cluster: Cluster, placement: Placement) -> dict[str, list[RunningPod]]:
    """A pod outside any gang is listed under its own name."""
    pods = {pod.name: pod for pod in (*cluster.running, *cluster.foreign)}
    victims: dict[str, list[RunningPod]] = {}
    for eviction in placement.evictions:
        if pod := pods.get(eviction.victim):
            victims.setdefault(pod.application or pod.name, []).append(pod)
    return victims


def _room_after(cluster: Cluster, placement: Placement, victims: list[RunningPod]) -> _Room:
    """Return what is left on each node that gets pods, of the resources that those pods request."""
    requests = {
        (gang.name, group.name): group.pod_resource for gang in cluster.applications for group in gang.task_groups
    }
    nodes = {node.name: node for node in cluster.nodes}
    added: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for assignment in placement.assignments:
        request = requests.get((assignment.application, assignment.task_group))
        if request and assignment.node in nodes:
            added[assignment.node].update(nodes[assignment.node].counted(request) * assignment.count)

    free_before = cluster.free_by_node()
    room: _Room = {}
    for node, amounts in added.items():
        free = free_before[node]
        room[node] = {resource: free.amount(resource) - amount for resource, amount in amounts.items() if amount}
    for pod in victims:
        for resource in room.get(pod.node, ()):
            room[pod.node][resource] += pod.resources.amount(resource)
    return room
