"""Checks that a placement keeps every hard rule of its cluster.

The rules are the Kubernetes filters NodeResourcesFit, NodeUnschedulable, TaintToleration, NodeAffinity, NodePorts,
InterPodAffinity and PodTopologySpread, and the maximum and maxapplications of every queue level. ``reference.cluster``
documents those of elastic and composite gangs, topology, reserved amounts and user limits. Sums, queue walks and label
matching are deliberately implemented again here.

A limit that running pods already exceed is a violation only if the placement adds to it. Guarantees, weights,
priorities and preferences are not hard rules.
"""

from __future__ import annotations

import enum
import itertools
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from reference.cluster import (
    PODS,
    Application,
    Assignment,
    Cluster,
    Node,
    Placement,
    Queue,
    RunningPod,
    TaskGroup,
)
from reference.cluster.amounts import resource_name, show
from reference.cluster.flavor_quota import needs_flavors
from reference.validate.evictions import after_evictions, eviction_faults
from reference.validate.flavors import flavor_faults, with_flavor_labels
from reference.validate.gangs import apart, groups_below, no_pod, shares_fit, whole_gang
from reference.validate.matching import why_not
from reference.validate.moves import as_placed
from reference.validate.neighbours import Pods, neighbours_broken, ports_taken
from reference.validate.users import excess, limits_broken


class Rule(enum.Enum):
    """The kinds of violations."""

    UNKNOWN_NAME = "unknown name"
    COUNT = "count below 1"
    DUPLICATE = "listed twice"
    ORDER = "not sorted"
    PARTIAL_GANG = "gang not whole"
    TOPOLOGY = "topology"
    NODE_CAPACITY = "node capacity"
    NODE_CONSTRAINT = "node constraint"
    POD_AFFINITY = "pod affinity"
    SPREAD = "topology spread"
    QUEUE_MAXIMUM = "queue maximum"
    QUEUE_RESERVED = "queue reserved"
    MAX_APPLICATIONS = "queue maxapplications"
    USER_LIMIT = "limit of a user or group"
    PENDING = "pending"
    MOVE = "move"
    HOST_PORT = "host port"
    EVICTION = "eviction"
    FLAVOR = "flavor quota"


@dataclass(frozen=True, slots=True)
class Violation:
    """One violated rule. ``where`` names the gang, node or queue."""

    rule: Rule
    where: str
    message: str

    def __str__(self) -> str:
        return f"{self.rule.value}: {self.where}: {self.message}"


def validate(cluster: Cluster, placement: Placement) -> list[Violation]:
    """Return every rule that ``placement`` violates, in a fixed order.

    ``cluster`` must be valid (``Cluster.problems``). Assignments with unknown names are reported once and then ignored.
    """
    before, cluster = cluster, after_evictions(cluster, placement)
    checks = _Validator(cluster, placement)
    # A gang that loses its placeholders and then places pods is not a new application.
    counted = {pod.application for pod in before.running}
    after, placed, faults = as_placed(cluster, placement) if placement.moves else (cluster, placement, [])
    moved = _Validator(after, placed) if placement.moves else checks
    by_flavor = needs_flavors(before)
    of_flavors = flavor_faults(before, placement) if by_flavor or placement.flavors else ()
    return [
        *checks.form(),
        *checks.names(),
        *checks.gangs(),
        *checks.topology(),
        *(Violation(Rule.MOVE, *fault) for fault in faults),
        *moved.nodes(),
        *(Violation(Rule.EVICTION, *fault) for fault in eviction_faults(before, placement)),
        *moved.neighbours(before if placement.evictions else None),
        *(() if by_flavor else (*checks.queues(counted), *checks.reserved())),
        *(Violation(Rule.FLAVOR, *fault) for fault in of_flavors),
        *checks.users(counted),
        *checks.pending(),
    ]


class _Validator:
    """The rules, each a generator of violations, and their shared lookups."""

    def __init__(self, cluster: Cluster, placement: Placement) -> None:
        self.cluster = cluster
        self.placement = placement
        self.apps = {app.name: app for app in cluster.applications}
        self.groups = {(app.name, group.name): group for app in cluster.applications for group in app.task_groups}
        self.node_of = {node.name: node for node in cluster.nodes}
        self.known = [
            a
            for a in (*placement.assignments, *placement.partial)
            if (a.application, a.task_group) in self.groups and a.node in self.node_of
        ]

        self.placed_on: dict[str, list[Assignment]] = {}
        for a in self.known:
            self.placed_on.setdefault(a.node, []).append(a)
        self.running_on: dict[str, list[RunningPod]] = {}
        for pod in cluster.running:
            self.running_on.setdefault(pod.node, []).append(pod)

    def form(self) -> Iterator[Violation]:
        """Counts are positive, and lists are sorted and free of duplicates."""
        assignments = self.placement.assignments
        for a in (*assignments, *self.placement.partial):
            if a.count < 1:
                yield Violation(Rule.COUNT, _cell(a), f"count must be at least 1, found {a.count}")
        cells = [(a.application, a.task_group, a.node) for a in assignments]
        for (app, group, node), times in sorted(Counter(cells).items()):
            if times > 1:
                where = f"{app}/{group}@{node}"
                yield Violation(Rule.DUPLICATE, where, f"listed {times} times in assignments, expected once")
        for name, times in sorted(Counter(self.placement.admitted).items()):
            if times > 1:
                yield Violation(Rule.DUPLICATE, name, f"listed {times} times in admitted, expected once")
        for what, found in (
            ("assignments", cells),
            ("admitted", [(name,) for name in self.placement.admitted]),
            ("pending", [(name,) for name in self.placement.pending]),
        ):
            for before, after in itertools.pairwise(found):
                if before > after:
                    yield Violation(Rule.ORDER, what, f"{'/'.join(after)} comes after {'/'.join(before)}")
                    break

    def names(self) -> Iterator[Violation]:
        """Every name exists in the cluster."""
        held = self.cluster.on_hold()
        for a in (*self.placement.assignments, *self.placement.partial):
            if a.application not in self.apps:
                yield Violation(Rule.UNKNOWN_NAME, _cell(a), f"no application is named {a.application!r}")
            elif (a.application, a.task_group) not in self.groups:
                yield Violation(
                    Rule.UNKNOWN_NAME, _cell(a), f"application {a.application!r} has no task group {a.task_group!r}"
                )
            if a.node not in self.node_of:
                yield Violation(Rule.UNKNOWN_NAME, _cell(a), f"no node is named {a.node!r}")
        for what, listed in (("admitted", self.placement.admitted), ("pending", tuple(self.placement.pending))):
            for name in listed:
                if name not in self.apps and not (what == "pending" and name in held):
                    yield Violation(Rule.UNKNOWN_NAME, what, f"no application is named {name!r}")

    def gangs(self) -> Iterator[Violation]:
        """An admitted gang has its minimum, and any other gang has no assignment."""
        placed: Counter[tuple[str, str]] = Counter()
        for a in self.placement.assignments:
            placed[a.application, a.task_group] += a.count if a.node in self.node_of else 0
        admitted = set(self.placement.admitted)
        partial: Counter[tuple[str, str]] = Counter()
        for a in self.placement.partial:
            partial[key := (a.application, a.task_group)] += a.count
            if a.application in admitted:
                yield Violation(Rule.PARTIAL_GANG, _cell(a), "is listed as partial, but the gang is admitted")
            elif key in self.groups and partial[key] > self.groups[key].max_pods:
                yield Violation(Rule.PARTIAL_GANG, _cell(a), f"the group has only {self.groups[key].max_pods} pods")
        for app in self.cluster.applications:
            counts = {group.name: placed[app.name, group.name] for group in app.task_groups}
            faults = whole_gang(app, counts) if app.name in admitted else no_pod(app, counts)
            yield from (Violation(Rule.PARTIAL_GANG, where, message) for where, message in faults)

    def topology(self) -> Iterator[Violation]:
        """The pods of each required topology constraint are in one domain."""
        nodes: dict[tuple[str, str], set[str]] = {}
        for a in self.known:
            nodes.setdefault((a.application, a.task_group), set()).add(a.node)
        for app in self.cluster.applications:
            if not app.all_topology:
                continue
            parts = [(app.name, app.topology, [group.name for group in app.task_groups])]
            parts += [(f"{app.name}/{group.name}", group.topology, [group.name]) for group in app.task_groups]
            parts += [(f"{app.name}/{each.name}", each.topology, groups_below(app, each)) for each in app.composites]
            for where, constraints, names in parts:
                used = sorted({node for name in names for node in nodes.get((app.name, name), ())})
                for constraint in constraints:
                    if constraint.required and (message := apart(constraint, [self.node_of[name] for name in used])):
                        yield Violation(Rule.TOPOLOGY, where, message)

    def nodes(self) -> Iterator[Violation]:
        """No node holds more than its capacity, and none holds a pod that may not run there."""
        running: dict[str, dict[str, int]] = {name: dict(node.occupied.items()) for name, node in self.node_of.items()}
        for pod in self.cluster.running:
            _add(running.setdefault(pod.node, {}), pod.resources, 1)
        added: dict[str, dict[str, int]] = {name: {} for name in self.node_of}
        for a in self.known:
            _add(added[a.node], _pod(self.groups[a.application, a.task_group]), a.count)
        for node in self.cluster.nodes:
            for name, amount in sorted(added[node.name].items()):
                if name == PODS and PODS not in node.capacity:
                    continue  # a node that does not list pods does not limit them (Node.counted)
                capacity = node.capacity.get(name, 0)
                used = running[node.name].get(name, 0) + amount
                if amount > 0 and used > capacity:
                    message = excess(name, used, amount, "capacity", capacity, self.cluster.system)
                    yield Violation(Rule.NODE_CAPACITY, node.name, message)
                elif amount > 0 and name in node.devices and not self._arranged(node, name):
                    message = f"{name}: the fractional requests do not fit on its {capacity // 1000} devices"
                    yield Violation(Rule.NODE_CAPACITY, node.name, message)
        for a in self.known:
            reason = why_not(self.node_of[a.node], self.groups[a.application, a.task_group].constraints)
            if reason:
                yield Violation(Rule.NODE_CONSTRAINT, _cell(a), reason)

    def neighbours(self, before: Cluster | None) -> Iterator[Violation]:
        """Affinity, anti-affinity, spread and host ports hold."""
        own = self.groups | dict(with_flavor_labels(self.cluster, self.placement))
        groups = ((a, own[a.application, a.task_group]) for a in self.known)
        placed = [Pods(_cell(a), self.node_of[a.node], a.count, g.neighbours, g.constraints) for a, g in groups]
        # A pod may have been bound while the victims were still there.
        earlier = {each[:2] for each in neighbours_broken(before, placed)} if before else None
        for is_spread, where, message in neighbours_broken(self.cluster, placed):
            if earlier is None or (is_spread, where) in earlier:
                yield Violation(Rule.SPREAD if is_spread else Rule.POD_AFFINITY, where, message)
        yield from (Violation(Rule.HOST_PORT, *fault) for fault in ports_taken(self.cluster, placed))

    def _arranged(self, node: Node, name: str) -> bool:
        """Return whether the requests for ``name`` on ``node`` fit on its devices."""
        asked = [pod.resources.get(name, 0) for pod in self.running_on.get(node.name, ())]
        for a in self.placed_on.get(node.name, ()):
            asked += [_pod(self.groups[a.application, a.task_group]).get(name, 0)] * a.count
        whole = sum(amount for amount in asked if amount >= 1000) + node.occupied.get(name, 0)
        devices = (node.capacity.get(name, 0) - whole) // 1000
        return shares_fit([a for a in asked if 0 < a < 1000], devices, 1000)

    def _charged(self, a: Assignment) -> dict[str, int]:
        """Return what one pod needs of its queue. Volcano backfills a pod without requests whatever the queue has."""
        group = self.groups[a.application, a.task_group]
        return {} if self.cluster.settings.volcano and not any(group.min_resource.values()) else _pod(group)

    def queues(self, counted: set[str]) -> Iterator[Violation]:
        """No queue exceeds its maximum or maxapplications."""
        placed: dict[str, dict[str, int]] = {}
        for a in self.known:
            _add(placed.setdefault(a.application, {}), self._charged(a), a.count)
        started = {name for name in self.placement.admitted if name in self.apps} | set(placed)
        held: dict[str, dict[str, int]] = {}
        applications: dict[str, set[str]] = {}
        for pod in self.cluster.running:
            # Volcano stops charging a pod to its queue as soon as it terminates.
            count = 0 if pod.is_terminating and self.cluster.settings.volcano else 1
            _add(held.setdefault(pod.queue, {}), pod.resources, count)
            applications.setdefault(pod.queue, set()).add(pod.application)
        for queue in _walk(self.cluster.queues.root):
            here = sorted(name for name in started if _below(self.apps[name], queue))
            added: dict[str, int] = {}
            for name in here:
                _add(added, placed.get(name, {}), 1)
            used: dict[str, int] = dict(added)
            running: set[str] = set()
            for leaf in (leaf for leaf in held if leaf == queue.name or leaf.startswith(queue.name + ".")):
                _add(used, held[leaf], 1)
                running |= applications[leaf] - {""}
            for name, limit in queue.maximum.items():
                if added.get(name, 0) > 0 and used[name] > max(limit, 0):
                    message = excess(name, used[name], added[name], "maximum", limit, self.cluster.system)
                    yield Violation(Rule.QUEUE_MAXIMUM, queue.name, message)
            new = {self.apps[name].counts_as for name in here} - running
            if (
                new - counted
                and queue.max_applications is not None
                and len(new) + len(running) > queue.max_applications
            ):
                beside = f" and {len(running)} running" if running else ""
                yield Violation(
                    Rule.MAX_APPLICATIONS,
                    queue.name,
                    f"{len(new)} gangs placed{beside}, at most {queue.max_applications} allowed",
                )

    def reserved(self) -> Iterator[Violation]:
        """No queue uses what another has reserved below a shared maximum."""
        if not any(queue.reserved for queue in _walk(self.cluster.queues.root)):
            return
        before: dict[str, dict[str, int]] = {}
        for pod in self.cluster.running:
            if not (pod.is_terminating and self.cluster.settings.volcano):
                _add(before.setdefault(pod.queue, {}), pod.resources, 1)
        after = {name: dict(amounts) for name, amounts in before.items()}
        for a in self.known:
            queue = self.apps[a.application].queue
            _add(after.setdefault(queue, {}), self._charged(a), a.count)
        for each in _walk(self.cluster.queues.root):
            old, new, used = (_taken(each, use, kept) for use, kept in ((before, True), (after, True), (after, False)))
            for name, limit in each.maximum.items():
                # Usage that exceeds the maximum by itself is reported as QUEUE_MAXIMUM.
                if new.get(name, 0) > max(limit, old.get(name, 0)) and used.get(name, 0) <= limit:
                    message = (
                        f"{resource_name(name, self.cluster.system)}: {show(name, used.get(name, 0))} used, "
                        f"{show(name, new[name])} with the reservations of child queues, maximum {show(name, limit)}"
                    )
                    yield Violation(Rule.QUEUE_RESERVED, each.name, message)

    def users(self, counted: set[str]) -> Iterator[Violation]:
        """No user or group exceeds its limit in a queue."""
        pods = ((a, _pod(self.groups[a.application, a.task_group])) for a in self.known)
        placed = ((self.apps[a.application], {name: n * a.count for name, n in pod.items()}) for a, pod in pods)
        # As for a queue's maxapplications, an admitted gang counts even if it needs no pod.
        started = [*placed, *((self.apps[name], {}) for name in self.placement.admitted if name in self.apps)]
        for where, message in limits_broken(_walk(self.cluster.queues.root), self.cluster.running, started, counted):
            yield Violation(Rule.USER_LIMIT, where, message)

    def pending(self) -> Iterator[Violation]:
        """``pending`` has exactly the gangs that are not admitted, each with a one-line reason."""
        admitted = set(self.placement.admitted)
        for name in sorted(self.apps):
            if name in admitted and name in self.placement.pending:
                yield Violation(Rule.PENDING, name, "is admitted and also pending")
            if name not in admitted and name not in self.placement.pending:
                yield Violation(Rule.PENDING, name, "is neither admitted nor pending")
        for name, reason in self.placement.pending.items():
            if not reason.strip() or len(reason.splitlines()) > 1:
                yield Violation(Rule.PENDING, name, f"expected a reason of one line, found {reason!r}")


def _cell(a: Assignment) -> str:
    return f"{a.application}/{a.task_group}@{a.node}"


def _taken(queue: Queue, use: Mapping[str, Mapping[str, int]], kept: bool) -> dict[str, int]:
    """Return the usage of the subtree. With ``kept``, each child counts at least its reserved amount."""
    sums = dict(use.get(queue.name, {}))
    for child in queue.children:
        below = _taken(child, use, kept)
        if kept:
            below.update((name, max(below.get(name, 0), amount)) for name, amount in child.reserved.items())
        _add(sums, below, 1)
    return sums


def _pod(group: TaskGroup) -> dict[str, int]:
    """Return a member's request, with one of ``pods``."""
    amounts = dict(group.min_resource.items())
    amounts[PODS] = amounts.get(PODS, 0) + 1
    return amounts


def _add(sums: dict[str, int], amounts: Mapping[str, int], times: int) -> None:
    for name, amount in amounts.items():
        sums[name] = sums.get(name, 0) + amount * times


def _walk(queue: Queue) -> Iterator[Queue]:
    yield queue
    for child in queue.children:
        yield from _walk(child)


def _below(app: Application, queue: Queue) -> bool:
    """Return whether ``app`` runs in the subtree of ``queue``."""
    return app.queue == queue.name or any(_below(app, child) for child in queue.children)
