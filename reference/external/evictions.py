"""Checks what the evictions of a valid placement achieve."""

from __future__ import annotations

from collections import Counter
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


def eviction_findings(cluster: Cluster, placement: Placement) -> Iterator[Finding]:
    """Yield the broken victims, the evictions for gangs that do not start, and the needless ones."""
    if not placement.evictions:
        return
    were_short = {each.gang for each in below_minimum(cluster, Placement((), ()))}
    for each in below_minimum(cluster, placement):
        if each.evicted and each.gang not in were_short:
            lacks = f"needs {each.minimum}" if each.pods < each.minimum else "lacks those of a task group"
            text = f"it loses {each.evicted} of its pods and keeps {each.pods}, but {lacks}"
            yield Finding(Check.BELOW_MINIMUM, each.gang, text)
    for gang in placement.pending:
        if victims := [each.victim for each in placement.evictions if each.preemptor == gang]:
            yield Finding(Check.PENDING_PREEMPTOR, gang, f"it evicts {sample(victims, 3)}, but does not start")
    yield from needless_evictions(cluster, placement)


def needless_evictions(cluster: Cluster, placement: Placement) -> Iterator[Finding]:
    """Yield victims that could all stay, with the same pods on the same nodes. A victim gang stays as a whole."""
    victims, admitted = _victims_by_gang(cluster, placement), set(placement.admitted)
    serving = {each.victim for each in placement.evictions if each.preemptor in admitted}
    if not serving or placement.moves:
        return
    free = _free_after(cluster, placement, [pod for own in victims.values() for pod in own])

    def has_room(own: list[RunningPod]) -> bool:
        held = {node: total(p.resources for p in own if p.node == node) for node in {p.node for p in own}}
        return all(n <= free[node].get(key, n) for node in held.keys() & free.keys() for key, n in held[node].items())

    candidates = (name for name, own in victims.items() if all(p.name in serving for p in own) and has_room(own))
    for name in islice(candidates, _MAX_SPARED):
        spared = {pod.name for pod in victims[name]}
        fewer = replace(
            placement,
            evictions=tuple(each for each in placement.evictions if each.victim not in spared),
            released=tuple(each for each in placement.released if each != name),
        )
        if not validate(cluster, fewer):
            preemptor = next(each.preemptor for each in placement.evictions if each.victim in spared)
            text = f"{preemptor} fits on the same nodes and within its limits without evicting"
            yield Finding(Check.NEEDLESS_EVICTION, name, f"{text} {sample(sorted(spared), 3)}")
            placement = fewer


def _victims_by_gang(cluster: Cluster, placement: Placement) -> dict[str, list[RunningPod]]:
    """A pod outside any gang is listed under its own name."""
    pods = {pod.name: pod for pod in (*cluster.running, *cluster.foreign)}
    victims: dict[str, list[RunningPod]] = {}
    for each in placement.evictions:
        if pod := pods.get(each.victim):
            victims.setdefault(pod.application or pod.name, []).append(pod)
    return victims


def _free_after(cluster: Cluster, placement: Placement, victims: list[RunningPod]) -> dict[str, dict[str, int]]:
    """Return what is left on each node that gets pods, of the resources that those pods request."""
    requests = {(app.name, g.name): g.pod_resource for app in cluster.applications for g in app.task_groups}
    nodes, before = {node.name: node for node in cluster.nodes}, cluster.free_by_node()
    added: dict[str, Counter[str]] = {}
    for each in placement.assignments:
        if (request := requests.get((each.application, each.task_group))) and each.node in nodes:
            added.setdefault(each.node, Counter()).update(nodes[each.node].counted(request) * each.count)
    free = {node: {key: before[node].amount(key) - n for key, n in own.items() if n} for node, own in added.items()}
    for pod in victims:
        for key in free.get(pod.node, ()):
            free[pod.node][key] += pod.resources.amount(key)
    return free
