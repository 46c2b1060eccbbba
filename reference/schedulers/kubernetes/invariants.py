"""Invariants of the scheduler's state and decisions, recomputed from its pods.

Capacity is checked only for decisions. A node can be overcommitted, because pods arrive bound and nodes shrink.
"""

from collections import Counter
from collections.abc import Iterator

from reference.cluster import PODS
from reference.schedulers.kubernetes.events import Outcome, Record
from reference.schedulers.kubernetes.groups import Phase
from reference.schedulers.kubernetes.queue import Place
from reference.schedulers.kubernetes.scheduler import Scheduler
from reference.schedulers.kubernetes.snapshot import Cache


def broken_invariants(scheduler: Scheduler) -> list[str]:
    """Return one line for each violated invariant, in a fixed order."""
    return [*_pods(scheduler), *_nodes(scheduler), *_groups(scheduler), *_nominated(scheduler), *_queue(scheduler)]


def broken_by(scheduler: Scheduler, record: Record) -> list[str]:
    """Return the violations of the latest decision: overcommitted nodes and partial gangs (K5, K7)."""
    if record.outcome is not Outcome.SCHEDULED:
        return [f"{record.name}: {pod.name} is given {node} without a decision" for pod, node in record.assumed]
    return [*_overfull(scheduler, record), *_partial(scheduler, record)]


def _pods(scheduler: Scheduler) -> Iterator[str]:
    """The registry and the cache have the same pods on the same nodes."""
    node_of = scheduler.cache.node_of
    tracked = {n: p.node for n, p in scheduler.registry.pods.items() if p.phase is not Phase.PENDING}
    for name in sorted(tracked.keys() | node_of.keys()):
        if tracked.get(name) != node_of.get(name):
            yield f"pod {name}: on {tracked.get(name)} as tracked, on {node_of.get(name)} as cached"


def _nodes(scheduler: Scheduler) -> Iterator[str]:
    """A node's usage equals the sum of its pods' requests."""
    cache = scheduler.cache
    on: dict[str, list[str]] = {}
    for pod, where in cache.node_of.items():
        on.setdefault(where, []).append(pod)
    for name, info in cache.infos.items():
        fresh = Cache()
        fresh.put_node(info.node)
        for pod in on.get(name, ()):
            fresh.add(cache.pods[pod], name)
        if fresh.infos[name].state() != info.state():
            yield f"node {name}: counted {info.state()}, but its pods make it {fresh.infos[name].state()}"


def _groups(scheduler: Scheduler) -> Iterator[str]:
    cache = scheduler.cache
    there = Counter(pod.pod_group for pod in cache.pods.values() if pod.pod_group)
    for group in sorted(there.keys() | cache.scheduled.keys()):
        if len(cache.scheduled.get(group, ())) != there[group]:
            yield f"group {group}: {len(cache.scheduled.get(group, ()))} pods counted as scheduled, {there[group]} are"


def _nominated(scheduler: Scheduler) -> Iterator[str]:
    """Nominated pods are pending, and terminating pods have a node."""
    registry = scheduler.registry
    for pod in sorted(registry.nominated):
        if pod not in registry.pods or registry.pods[pod].phase is not Phase.PENDING:
            yield f"pod {pod} is nominated, and does not wait"
    for pod in sorted(registry.terminating):
        if pod not in registry.pods or registry.pods[pod].phase is Phase.PENDING:
            yield f"pod {pod} is asked to leave, and is on no node"


def _queue(scheduler: Scheduler) -> Iterator[str]:
    """Only the running cycle's root is popped, and every ready root with pending pods is queued."""
    registry, queue = scheduler.registry, scheduler.queue
    runs = scheduler.running.entry.name if scheduler.running else None
    for name, entry in queue.entries.items():
        if entry.place is Place.POPPED and name != runs:
            yield f"{name} is popped, and has no cycle"
        if entry.place is not Place.POPPED and not registry.pending(name):
            yield f"{name} is in the queue, and nothing of it waits"
    for tracked in registry.pods.values():
        root = registry.key_of(tracked.pod) if tracked.phase is Phase.PENDING else None
        if root is not None and registry.is_ready(root, scheduler.options.edition) and queue.place(root) is Place.GATED:
            yield f"{root} is ready, and is forgotten"


def _overfull(scheduler: Scheduler, record: Record) -> Iterator[str]:
    for name in sorted({node for _, node in record.assumed}):
        info = scheduler.cache.infos.get(name)
        if info is None:
            continue  # deleted during the cycle
        asked = {what for pod, node in record.assumed if node == name for what, n in pod.spec.amounts if n > 0}
        for what in sorted(asked):
            most = info.allocatable.get(what, 0)
            used = sum(pod.spec.demand.get(what, 0) for pod in info.pods.values()) + info.node.occupied.amount(what)
            if used > most and (what != PODS or PODS in info.allocatable):
                yield f"node {name}: {what} {used} given away, it has {most}"


def _partial(scheduler: Scheduler, record: Record) -> Iterator[str]:
    if record.lost:
        return
    groups = scheduler.registry.groups
    for group in sorted({pod.pod_group for pod, _ in record.assumed} & set(groups)):
        have = len(scheduler.cache.scheduled.get(group, ()))
        if have < groups[group].least:
            yield f"group {group}: {have} pods have nodes, minCount is {groups[group].least}"
