"""Checks that a placement keeps every hard rule of its cluster, whether a scheduler or the solver has made it.

A placement that overfills a node would look better than the optimum, so every answer is checked here. Sums, queue walks
and label matching are deliberately implemented again, since a mistake in a shared helper would hide on both sides. For
example, three pods of 4 GPUs on a node of 8 give one ``Violation``, of ``Rule.NODE_CAPACITY``. No violation means that
the placement is valid, and not that it is good.

The rules are the Kubernetes filters NodeResourcesFit, NodeUnschedulable, TaintToleration, NodeAffinity, NodePorts,
InterPodAffinity and PodTopologySpread, and the maximum and maxapplications of every queue level. ``reference.cluster``
documents those of elastic and composite gangs, topology, reserved amounts and user limits.

A limit that running pods already exceed is a violation only if the placement adds to it. Guarantees, weights,
priorities and preferences are not hard rules.
"""

import enum
import itertools
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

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

_DEVICE: Final = 1000
"""Amounts of a resource whose devices can be shared, such as GPUs, are in thousandths of a device."""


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
    checks = _Validator(after_evictions(cluster, placement), placement)
    # The rules about nodes see each running pod that moves as a pod that is placed on its new node.
    on_nodes = checks
    move_faults: Iterable[tuple[str, str]] = ()
    if placement.moves:
        without_movers, with_movers, move_faults = as_placed(checks.cluster, placement)
        on_nodes = _Validator(without_movers, with_movers)
    # A gang that loses its placeholders and then places pods is not a new application.
    counted = {pod.application for pod in cluster.running}
    has_flavors = needs_flavors(cluster)  # then Kueue's quota takes the place of the queues' maxima

    found = [*checks.form(), *checks.names(), *checks.gangs(), *checks.topology()]
    found += _violations(Rule.MOVE, move_faults)
    found += on_nodes.nodes()
    found += _violations(Rule.EVICTION, eviction_faults(cluster, placement))
    found += on_nodes.neighbours(before=cluster if placement.evictions else None)
    if not has_flavors:
        found += checks.queues(counted)
        found += checks.reserved()
    if has_flavors or placement.flavors:
        found += _violations(Rule.FLAVOR, flavor_faults(cluster, placement))
    found += checks.users(counted)
    found += checks.pending()
    return found


def _violations(rule: Rule, faults: Iterable[tuple[str, str]]) -> list[Violation]:
    return [Violation(rule, where, message) for where, message in faults]


class _Validator:
    """The rules, each a generator of violations, and their shared lookups."""

    def __init__(self, cluster: Cluster, placement: Placement) -> None:
        self.cluster = cluster
        self.placement = placement
        self.apps = {app.name: app for app in cluster.applications}
        self.groups = {(app.name, group.name): group for app in cluster.applications for group in app.task_groups}
        self.node_of = {node.name: node for node in cluster.nodes}
        self.known = [
            assignment
            for assignment in (*placement.assignments, *placement.partial)
            if (assignment.application, assignment.task_group) in self.groups and assignment.node in self.node_of
        ]
        """The assignments whose names exist. One assignment is the pods of one task group on one node."""
        self.placed_on: dict[str, list[Assignment]] = {}
        for assignment in self.known:
            self.placed_on.setdefault(assignment.node, []).append(assignment)
        self.running_on: dict[str, list[RunningPod]] = {}
        for pod in cluster.running:
            self.running_on.setdefault(pod.node, []).append(pod)

    def form(self) -> Iterator[Violation]:
        """Counts are positive, and lists are sorted and free of duplicates."""
        assignments = self.placement.assignments
        for assignment in (*assignments, *self.placement.partial):
            if assignment.count < 1:
                yield Violation(Rule.COUNT, _where(assignment), f"count must be at least 1, found {assignment.count}")
        keys = [(assignment.application, assignment.task_group, assignment.node) for assignment in assignments]
        for (app, group, node), times in sorted(Counter(keys).items()):
            if times > 1:
                where = f"{app}/{group}@{node}"
                yield Violation(Rule.DUPLICATE, where, f"listed {times} times in assignments, expected once")
        for name, times in sorted(Counter(self.placement.admitted).items()):
            if times > 1:
                yield Violation(Rule.DUPLICATE, name, f"listed {times} times in admitted, expected once")
        for what, found in (
            ("assignments", keys),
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
        for assignment in (*self.placement.assignments, *self.placement.partial):
            if assignment.application not in self.apps:
                yield Violation(
                    Rule.UNKNOWN_NAME, _where(assignment), f"no application is named {assignment.application!r}"
                )
            elif (assignment.application, assignment.task_group) not in self.groups:
                yield Violation(
                    Rule.UNKNOWN_NAME,
                    _where(assignment),
                    f"application {assignment.application!r} has no task group {assignment.task_group!r}",
                )
            if assignment.node not in self.node_of:
                yield Violation(Rule.UNKNOWN_NAME, _where(assignment), f"no node is named {assignment.node!r}")
        for what, listed in (("admitted", self.placement.admitted), ("pending", tuple(self.placement.pending))):
            for name in listed:
                if name not in self.apps and not (what == "pending" and name in held):
                    yield Violation(Rule.UNKNOWN_NAME, what, f"no application is named {name!r}")

    def gangs(self) -> Iterator[Violation]:
        """An admitted gang has its minimum, and any other gang has no assignment."""
        placed: Counter[tuple[str, str]] = Counter()
        for assignment in self.placement.assignments:
            placed[assignment.application, assignment.task_group] += (
                assignment.count if assignment.node in self.node_of else 0
            )
        admitted = set(self.placement.admitted)
        partial: Counter[tuple[str, str]] = Counter()
        for assignment in self.placement.partial:
            key = (assignment.application, assignment.task_group)
            partial[key] += assignment.count
            if assignment.application in admitted:
                yield Violation(Rule.PARTIAL_GANG, _where(assignment), "is listed as partial, but the gang is admitted")
            elif key in self.groups and partial[key] > self.groups[key].max_pods:
                yield Violation(
                    Rule.PARTIAL_GANG, _where(assignment), f"the group has only {self.groups[key].max_pods} pods"
                )
        for app in self.cluster.applications:
            counts = {group.name: placed[app.name, group.name] for group in app.task_groups}
            faults = whole_gang(app, counts) if app.name in admitted else no_pod(app, counts)
            yield from _violations(Rule.PARTIAL_GANG, faults)

    def topology(self) -> Iterator[Violation]:
        """The pods of each required topology constraint are in one domain."""
        nodes: dict[tuple[str, str], set[str]] = {}
        for assignment in self.known:
            nodes.setdefault((assignment.application, assignment.task_group), set()).add(assignment.node)
        for app in self.cluster.applications:
            if not app.all_topology:
                continue
            parts = [(app.name, app.topology, [group.name for group in app.task_groups])]
            parts += [(f"{app.name}/{group.name}", group.topology, [group.name]) for group in app.task_groups]
            parts += [
                (f"{app.name}/{composite.name}", composite.topology, groups_below(app, composite))
                for composite in app.composites
            ]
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
        for assignment in self.known:
            _add(
                added[assignment.node],
                _request(self.groups[assignment.application, assignment.task_group]),
                assignment.count,
            )
        for node in self.cluster.nodes:
            for name, amount in sorted(added[node.name].items()):
                if name == PODS and PODS not in node.capacity:
                    continue  # a node that does not list pods does not limit them (Node.counted)
                capacity = node.capacity.get(name, 0)
                used = running[node.name].get(name, 0) + amount
                if amount > 0 and used > capacity:
                    message = excess(name, used, amount, "capacity", capacity, self.cluster.system)
                    yield Violation(Rule.NODE_CAPACITY, node.name, message)
                elif amount > 0 and name in node.devices and not self._fits_on_devices(node, name):
                    message = f"{name}: the fractional requests do not fit on its {capacity // _DEVICE} devices"
                    yield Violation(Rule.NODE_CAPACITY, node.name, message)
        for assignment in self.known:
            reason = why_not(
                self.node_of[assignment.node], self.groups[assignment.application, assignment.task_group].constraints
            )
            if reason:
                yield Violation(Rule.NODE_CONSTRAINT, _where(assignment), reason)

    def neighbours(self, before: Cluster | None) -> Iterator[Violation]:
        """Affinity, anti-affinity, spread and host ports hold. ``before`` is the cluster before any evictions."""
        groups = self.groups | dict(with_flavor_labels(self.cluster, self.placement))
        placed = []
        for assignment in self.known:
            group = groups[assignment.application, assignment.task_group]
            placed.append(
                Pods(
                    _where(assignment),
                    self.node_of[assignment.node],
                    assignment.count,
                    group.neighbours,
                    group.constraints,
                )
            )
        # A pod may have been bound while the victims were still there.
        earlier = {(is_spread, where) for is_spread, where, _ in neighbours_broken(before, placed)} if before else None
        for is_spread, where, message in neighbours_broken(self.cluster, placed):
            if earlier is None or (is_spread, where) in earlier:
                yield Violation(Rule.SPREAD if is_spread else Rule.POD_AFFINITY, where, message)
        yield from _violations(Rule.HOST_PORT, ports_taken(self.cluster, placed))

    def _fits_on_devices(self, node: Node, name: str) -> bool:
        """Return whether the requests for ``name`` on ``node`` fit on its devices."""
        asked = [pod.resources.get(name, 0) for pod in self.running_on.get(node.name, ())]
        for assignment in self.placed_on.get(node.name, ()):
            asked += [
                _request(self.groups[assignment.application, assignment.task_group]).get(name, 0)
            ] * assignment.count
        whole = sum(amount for amount in asked if amount >= _DEVICE) + node.occupied.get(name, 0)
        devices = (node.capacity.get(name, 0) - whole) // _DEVICE
        return shares_fit([amount for amount in asked if 0 < amount < _DEVICE], devices, _DEVICE)

    def _charged(self, assignment: Assignment) -> dict[str, int]:
        """Return what one pod needs of its queue. Volcano backfills a pod without requests whatever the queue has."""
        group = self.groups[assignment.application, assignment.task_group]
        return {} if self.cluster.settings.volcano and not any(group.min_resource.values()) else _request(group)

    def queues(self, counted: set[str]) -> Iterator[Violation]:
        """No queue exceeds its maximum or maxapplications. The ``counted`` applications have their slot already."""
        placed: dict[str, dict[str, int]] = {}
        for assignment in self.known:
            _add(placed.setdefault(assignment.application, {}), self._charged(assignment), assignment.count)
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
            is_over = queue.max_applications is not None and len(new) + len(running) > queue.max_applications
            if is_over and new - counted:
                beside = f" and {len(running)} running" if running else ""
                yield Violation(
                    Rule.MAX_APPLICATIONS,
                    queue.name,
                    f"{len(new)} {'gang' if len(new) == 1 else 'gangs'} placed{beside}, at most "
                    f"{queue.max_applications} allowed",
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
        for assignment in self.known:
            leaf = self.apps[assignment.application].queue
            _add(after.setdefault(leaf, {}), self._charged(assignment), assignment.count)
        for queue in _walk(self.cluster.queues.root):
            old = _taken(queue, before, with_reserved=True)
            new = _taken(queue, after, with_reserved=True)
            used = _taken(queue, after, with_reserved=False)
            for name, limit in queue.maximum.items():
                # Usage that exceeds the maximum by itself is reported as QUEUE_MAXIMUM.
                if new.get(name, 0) > max(limit, old.get(name, 0)) and used.get(name, 0) <= limit:
                    message = (
                        f"{resource_name(name, self.cluster.system)}: {show(name, used.get(name, 0))} used, "
                        f"{show(name, new[name])} with the reservations of child queues, maximum {show(name, limit)}"
                    )
                    yield Violation(Rule.QUEUE_RESERVED, queue.name, message)

    def users(self, counted: set[str]) -> Iterator[Violation]:
        """No user or group exceeds its limit in a queue."""
        started: list[tuple[Application, dict[str, int]]] = []
        for assignment in self.known:
            request = _request(self.groups[assignment.application, assignment.task_group])
            started.append(
                (
                    self.apps[assignment.application],
                    {name: amount * assignment.count for name, amount in request.items()},
                )
            )
        # As for a queue's maxapplications, an admitted gang counts even if it needs no pod.
        started += [(self.apps[name], {}) for name in self.placement.admitted if name in self.apps]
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


def _where(assignment: Assignment) -> str:
    return f"{assignment.application}/{assignment.task_group}@{assignment.node}"


def _taken(queue: Queue, use: Mapping[str, Mapping[str, int]], with_reserved: bool) -> dict[str, int]:
    """Return the usage of the subtree. With ``with_reserved``, each child counts at least its reserved amount."""
    sums = dict(use.get(queue.name, {}))
    for child in queue.children:
        below = _taken(child, use, with_reserved)
        if with_reserved:
            below.update((name, max(below.get(name, 0), amount)) for name, amount in child.reserved.items())
        _add(sums, below, 1)
    return sums


def _request(group: TaskGroup) -> dict[str, int]:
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
