"""Schedulers with one planted bug each, for ``bench/fuzz.py``.

The first group are slips in one first-fit loop. The others are correct schedulers that misread one part of a cluster.
"""

import struct
from collections import Counter
from collections.abc import Callable
from dataclasses import fields, is_dataclass, replace
from typing import Any

from gangproof import Application, Cluster, Feature, Node, Placement, Policy, Queue, Resources, TaskGroup
from reference.cluster import (
    CompositeGroup,
    Constraints,
    Eviction,
    EvictionRule,
    HostPort,
    InterPodConstraints,
    Limit,
    Move,
    Operator,
    Requirement,
    RunningPod,
    SpreadConstraint,
    Taint,
    TaintEffect,
    Toleration,
    TopologyConstraint,
)
from reference.cluster.settings.kueue import FlavorQuota, ResourceFlavor
from reference.external.results import from_counts
from reference.framework import get_policy

GPU = "nvidia.com/gpu"
SLIPS = (
    "leaf queue only", "forgets middle queues", "three queue levels", "root queue only", "charges the leaf only",
    "quota ignores running pods", "quota ignores earlier gangs", "quota counts the first group", "quota of CPU only",
    "quota allows one more thousandth", "zero maximum is unlimited", "quota in float32", "guarantee overrides maximum",
    "queues keyed by last name", "quota counts 8 pods", "maxapplications off by one",
    "maxapplications ignores running gangs", "maxapplications of the leaf only",
    "zero maxapplications is unlimited", "at most 8 nodes for a group", "keeps a partial gang",
    "90 % of a gang is enough", "at most 8 pods", "at most 16 pods", "at most 64 pods", "at most 4 nodes for a group",
    "at most 3 task groups", "groups do not see each other", "overwrites counts", "constraints of the first group",
    "stale room after 8 gangs", "frees room that it never took", "missing resource is unlimited",
    "memory in whole MiB", "filter cached by group name", "no filter after 10 nodes", "divides by a zero request",
)  # fmt: skip


def first_fit(cluster: Cluster, bug: str = "") -> Counter[tuple[str, str, str]]:
    """Place gangs in order, each pod on the first node with room. It is correct unless ``bug`` is one of ``SLIPS``."""
    free = cluster.free_by_node()
    key = (lambda q: q.name.rpartition(".")[2]) if bug == "queues keyed by last name" else (lambda q: q.name)
    used = {key(q): cluster.queue_usage(q.name) * (bug != "quota ignores running pods") for q in cluster.queues}
    apps = {q.name: set(cluster.running_applications(q.name)) for q in cluster.queues}
    if bug == "maxapplications ignores running gangs":
        apps = {name: set() for name in apps}
    placement: Counter[tuple[str, str, str]] = Counter()
    filters: dict[tuple[str, str], bool] = {}
    for number, gang in enumerate(cluster.applications):
        path = cluster.queues.path(gang.queue)
        checked = {
            "leaf queue only": path[-1:],
            "forgets middle queues": (path[0], path[-1]),
            "three queue levels": (path[0], *path[-3:]),
            "root queue only": path[:1],
        }.get(bug, path)
        ask = Resources()
        for group in gang.task_groups[: 1 if bug == "quota counts the first group" else None]:
            ask += group.pod_resource * (min(group.min_member, 8) if bug == "quota counts 8 pods" else group.min_member)
        if not all(_within(queue, used[key(queue)], ask, bug) for queue in checked):
            continue
        limited = [
            q
            for q in (path[-1:] if bug == "maxapplications of the leaf only" else path)
            if q.max_applications not in (None, 0 if bug == "zero maxapplications is unlimited" else None)
        ]
        if any(
            len(apps[q.name] | {gang.name}) > q.max_applications + (bug == "maxapplications off by one")
            for q in limited
        ):
            continue
        left = dict(free)
        pods, is_whole = _place(cluster, gang, left, filters, bug)
        if not is_whole and bug != "keeps a partial gang":
            if bug == "frees room that it never took":
                for (_, name, node), count in pods.items():
                    free[node] += next(g.pod_resource for g in gang.task_groups if g.name == name) * count
            continue
        placement.update(pods)
        free = free if bug == "stale room after 8 gangs" and number >= 8 else left
        for queue in path[-1:] if bug == "charges the leaf only" else path:
            used[key(queue)] += ask * (bug != "quota ignores earlier gangs")
            apps[queue.name].add(gang.name)
    return placement


def _within(queue: Queue, used: Resources, ask: Resources, bug: str) -> bool:
    if bug == "guarantee overrides maximum" and queue.guaranteed and used.fits_in_limit(queue.guaranteed):
        return True
    for name, limit in queue.maximum.items():
        after = used.amount(name) + ask.amount(name)
        if bug == "quota in float32":
            after, limit = struct.unpack("ff", struct.pack("ff", after, limit))
        is_skipped = (bug == "quota of CPU only" and name != "vcore") or (
            bug == "zero maximum is unlimited" and not limit
        )
        if not is_skipped and after > limit + (bug == "quota allows one more thousandth" and name == "vcore"):
            return False
    return True


def _place(
    cluster: Cluster, gang: Application, free: dict[str, Resources], filters: dict[tuple[str, str], bool], bug: str
) -> tuple[Counter[tuple[str, str, str]], bool]:
    pods: Counter[tuple[str, str, str]] = Counter()
    start, missing = dict(free), 0
    for group in gang.task_groups[: 3 if bug == "at most 3 task groups" else None]:
        if bug == "groups do not see each other":
            free.update(start)
        constraints = (gang.task_groups[0] if bug == "constraints of the first group" else group).constraints
        wanted = min(group.min_member, {f"at most {n} pods": n for n in (8, 16, 64)}.get(bug, group.min_member))
        nodes = 0
        for index, node in enumerate(cluster.nodes):
            is_allowed = node.admits(constraints) or (bug == "no filter after 10 nodes" and index >= 10)
            if bug == "filter cached by group name":
                is_allowed = filters.setdefault((group.name, node.name), is_allowed)
            request = node.counted(group.pod_resource)
            count = min(wanted, _room(request, free[node.name], bug)) if is_allowed and wanted else 0
            if count:
                free[node.name] -= request * count
                wanted, nodes = wanted - count, nodes + 1
                if nodes <= {f"at most {n} nodes for a group": n for n in (4, 8)}.get(bug, nodes):
                    pods[gang.name, group.name, node.name] = 1 if bug == "overwrites counts" else count
        missing += wanted
    return pods, missing <= (gang.members // 10 if bug == "90 % of a gang is enough" else 0)


def _room(request: Resources, free: Resources, bug: str) -> int:
    room = 10**9
    for name, amount in request.items():
        has = free.amount(name)
        if bug == "memory in whole MiB" and name == "memory" and amount >= 2**20:
            amount, has = amount >> 20, has >> 20
        if (amount or bug == "divides by a zero request") and (name in free or bug != "missing resource is unlimited"):
            room = min(room, max(has, 0) // amount)
    return room


def _mapped(value: Any, kind: type, change: Callable[[Any], Any]) -> Any:
    if isinstance(value, tuple):
        return tuple(_mapped(each, kind, change) for each in value)
    if is_dataclass(value):
        value = replace(value, **{f.name: _mapped(getattr(value, f.name), kind, change) for f in fields(value)})
    return change(value) if isinstance(value, kind) else value


def misreads(kind: type, base: str = "", *features: Feature, **changes: Any) -> Policy:
    """Return a scheduler that sees these fields of each ``kind`` changed, to a value or by a function."""

    def change(value: Any) -> Any:
        return replace(value, **{name: each(value) if callable(each) else each for name, each in changes.items()})

    def schedule(cluster: Cluster) -> object:
        seen = _mapped(cluster, kind, change)
        return get_policy(base).run(seen).placement if base else first_fit(seen)

    return Policy("planted", schedule, frozenset(features))


def _without(name: str, amounts: Resources) -> Resources:
    return Resources({key: amount for key, amount in amounts.items() if key != name})


def preempts(cluster: Cluster, *, equal: bool = False, never: bool = False) -> Placement:
    """Evict pods of lower priority for the first gang. The bugs also evict ``equal`` ones, or despite ``never``."""
    gang = cluster.applications[0]
    victims = [p for p in cluster.running if p.priority < gang.priority + equal and p.application.startswith("old")]
    victims = victims if gang.can_preempt or never else []
    counts = first_fit(
        replace(cluster, applications=(gang,), running=tuple(p for p in cluster.running if p not in victims))
    )
    evictions = tuple(Eviction(pod.name, gang.name, EvictionRule.PREEMPT) for pod in victims if counts)
    return replace(from_counts(cluster, counts), evictions=evictions)


def moves_without_room(cluster: Cluster) -> Placement:
    """Move a running pod to the last node without checking its capacity."""
    target = cluster.nodes[-1]
    pods = [pod for pod in cluster.running if pod.node != target.name and target.admits(pod.constraints)]
    return replace(from_counts(cluster, {}), moves=tuple(Move(pod.name, pod.node, target.name) for pod in pods[:1]))


K8S, AFFINITY = "kubernetes", Feature.POD_AFFINITY
BUGS: dict[str, Policy] = {
    **{bug: Policy("planted", lambda cluster, bug=bug: first_fit(cluster, bug)) for bug in SLIPS},
    "ignores cordons": misreads(Node, schedulable=True),
    "ignores other schedulers' pods": misreads(Node, occupied=Resources()),
    "ignores the pod limit": misreads(Node, capacity=lambda n: _without("pods", n.capacity)),
    "ignores GPUs": misreads(TaskGroup, min_resource=lambda g: _without(GPU, g.min_resource)),
    "terminating pods are gone": misreads(
        Cluster, running=lambda c: tuple(p for p in c.running if not p.is_terminating)
    ),
    "first taint only": misreads(Node, taints=lambda n: n.taints[:1]),
    "ignores NoExecute": misreads(
        Taint, effect=lambda t: TaintEffect.PREFER_NO_SCHEDULE if t.effect is TaintEffect.NO_EXECUTE else t.effect
    ),
    "ignores a toleration's value": misreads(Toleration, exists=True),
    "ignores a toleration's effect": misreads(Toleration, effect=None),
    "first selector label only": misreads(Constraints, node_selector=lambda c: c.node_selector[:1]),
    "missing label equals empty": misreads(Node, labels=lambda n: {"disk": "", **n.labels}),
    "requirements are alternatives": misreads(
        Constraints, affinity_terms=lambda c: tuple((r,) for t in c.affinity_terms for r in t)
    ),
    "Gt includes equality": misreads(
        Requirement, values=lambda r: (str(int(r.values[0]) - 1),) if r.operator is Operator.GT else r.values
    ),
    "preempts equal priority": Policy("planted", lambda cluster: preempts(cluster, equal=True)),
    "ignores preemptionPolicy": Policy("planted", lambda cluster: preempts(cluster, never=True)),
    "moves a pod to a full node": Policy("planted", moves_without_room),
    "ignores a group's topology": misreads(TaskGroup, K8S, Feature.TOPOLOGY, topology=()),
    "racks of one name are one rack": misreads(TopologyConstraint, K8S, Feature.TOPOLOGY, keys=lambda t: t.keys[-1:]),
    "ignores a composite's topology": misreads(CompositeGroup, K8S, Feature.TOPOLOGY, Feature.COMPOSITE, topology=()),
    "one child completes a composite": misreads(CompositeGroup, K8S, Feature.COMPOSITE, min_children=1),
    "elastic group grows too far": misreads(TaskGroup, K8S, Feature.ELASTIC, size=lambda g: g.size and g.size + 1),
    "ignores the gang's own minimum": misreads(
        Application, K8S, Feature.ELASTIC, Feature.MIN_MEMBERS, min_members=None
    ),
    "ignores pod affinity": misreads(InterPodConstraints, K8S, AFFINITY, affinity=()),
    "anti-affinity is one-way": misreads(
        RunningPod, K8S, AFFINITY, neighbours=lambda p: replace(p.neighbours, anti_affinity=())
    ),
    "wildcard host address": misreads(HostPort, K8S, AFFINITY, address=lambda p: p.address.replace("0.0.0.0", "any")),
    "maxSkew off by one": misreads(SpreadConstraint, K8S, Feature.SPREAD, max_skew=lambda s: s.max_skew + 1),
    "ignores minDomains": misreads(SpreadConstraint, K8S, Feature.SPREAD, min_domains=1),
    "ignores group limits": misreads(Limit, "yunikorn-current", Feature.USER_LIMITS, groups=()),
    "ignores a user's maxapplications": misreads(Limit, "yunikorn-current", Feature.USER_LIMITS, applications=0),
    "ignores reservations": misreads(Queue, "", Feature.RESERVED, reserved=Resources()),
    "GPU shares span devices": misreads(Node, "", Feature.DEVICES, devices=()),
    "ignores lending limits": misreads(FlavorQuota, "kueue", Feature.FLAVORS, lending_limit=Resources()),
    "ignores a flavor's labels": misreads(ResourceFlavor, "kueue", Feature.FLAVORS, node_labels=()),
}
CORRECT: dict[str, Policy] = {
    "first-fit loop": Policy("correct", first_fit),
    "preemption": Policy("correct", preempts),
}
"""The schedulers that the bugs are planted in, apart from the bundled ones."""
