"""One gang and its cluster as arrays, so that a subset of constraints is decided without editing the cluster.

Amounts are 64-bit integers in the base units of ``reference.cluster.resources``. Larger ones are rejected.
"""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace

import numpy as np
import numpy.typing as npt

from reference.cluster import PODS, Application, Cluster, Queue, TaskGroup
from reference.cluster.cards import has_shares
from reference.cluster.node import CORDON, DEVICE, taint_text
from solver_placement.classes.arrange import Devices
from solver_placement.classes.neighbours import Apart, Rule, Together
from solver_placement.classes.sizes import ProblemTooLarge
from solver_placement.explain import edits
from solver_placement.explain.constraints import asked
from solver_placement.explain.kinds import Constraint, Kind
from solver_placement.explain.neighbours import allowed, neighbour_rules
from solver_placement.explain.node_rules import bare, only_affinity, repels
from solver_placement.explain.pod_rules import topologies
from solver_placement.explain.running_pods import COMPANY, owners

Amounts = npt.NDArray[np.int64]
Mask = npt.NDArray[np.bool_]

LARGEST_AMOUNT = 2**58
"""The most that a gang asks for, or a node has. Sums of a few still fit 64 bits."""

ON_NEIGHBOURS = frozenset({Kind.POD_AFFINITY, Kind.POD_ANTI_AFFINITY, Kind.SPREAD, Kind.HOST_PORT})
CHANGING_RULES = ON_NEIGHBOURS | {Kind.RUNNING_PODS, Kind.NODE_SELECTOR, Kind.NODE_AFFINITY}


@dataclass(frozen=True, slots=True)
class Near:
    """The pods of ``groups`` must share a domain. ``domain[n]`` is the domain of node n, or -1 if it has none."""

    groups: tuple[int, ...]
    domain: npt.NDArray[np.int64]
    domains: int


@dataclass(frozen=True, slots=True)
class Question:
    """The placement problem under one subset of constraints.

    ``free`` is indexed by node and resource, and capped at the gang's total request. ``admits`` is indexed by group and
    node. ``ask[r]`` is the amount of resource r that the queues allow, and ``applications`` whether they allow another
    application. ``rules`` are the inter-pod rules. ``devices`` has, by node and resource, those on which shares count.
    """

    app: Application
    requests: Amounts
    free: Amounts
    admits: Mask
    near: tuple[Near, ...]
    ask: Amounts
    applications: bool
    rules: Sequence[Rule]
    devices: Mapping[int, Mapping[int, Devices]] = field(default_factory=dict)


class Ground:
    """Precomputed tables for ``app`` in ``cluster``."""

    def __init__(self, cluster: Cluster, app: Application, constraints: Sequence[Constraint]) -> None:
        self.cluster, self.app, self.constraints = cluster, app, constraints
        self.resources = tuple(asked(app))
        groups = app.task_groups
        for name in self.resources:
            if (amount := sum(g.pod_resource.amount(name) * g.max_pods for g in groups)) > LARGEST_AMOUNT:
                raise ProblemTooLarge(f"gang {app.name} asks {name} {amount} in all, expected at most {LARGEST_AMOUNT}")
        self.requests = np.array([[max(g.pod_resource.amount(r), 0) for r in self.resources] for g in groups], np.int64)
        self.most = self.requests.T @ np.array([g.max_pods for g in groups], np.int64)
        backfilled = (g for g in groups if cluster.settings.volcano and g.min_resource.is_zero())
        self._uncharged = Counter({PODS: sum(g.min_member for g in backfilled)})
        nodes = cluster.nodes
        self._available = self._table([[n.available.amount(r) for r in self.resources] for n in nodes])
        unlimited = [PODS not in node.capacity for node in nodes]
        if PODS in self.resources:
            self._available[unlimited, self.resources.index(PODS)] = LARGEST_AMOUNT
        self._shares: dict[tuple[int, int], list[tuple[int, int]]] = {}
        """By node and resource, the running shares, each after the number of its constraint."""
        if has_shares(cluster):
            for n, node in enumerate(nodes):
                self._shares |= {(n, r): [] for r, name in enumerate(self.resources) if name in node.devices}
        self._held = self._running()
        self._forbidden = [self._forbids(each) for each in constraints]
        self._near = self._topologies()
        self._known_rules: dict[frozenset[int], Sequence[Rule]] = {}

    def _table(self, rows: list[list[int]]) -> Amounts:
        """Amounts by node and resource."""
        for node, row in zip(self.cluster.nodes, rows, strict=True):
            for name, amount in zip(self.resources, row, strict=True):
                if abs(amount) > LARGEST_AMOUNT:
                    raise ProblemTooLarge(f"node {node.name!r}: {name} {amount}, expected at most {LARGEST_AMOUNT}")
        return np.array(rows, np.int64).reshape(len(rows), len(self.resources))

    def _running(self) -> dict[int, Amounts]:
        """Return the usage of each RUNNING_PODS constraint, by node and resource."""
        owner = owners(self.cluster, self.app)
        numbers = {(c.where, c.what): i for i, c in enumerate(self.constraints) if c.kind is Kind.RUNNING_PODS}
        numbers[COMPANY] = -1  # never lifted
        place = {node.name: n for n, node in enumerate(self.cluster.nodes)}
        held = {i: [[0] * len(self.resources) for _ in place] for i in numbers.values()}
        for pod in self.cluster.running:
            i, n = numbers[owner(pod)], place[pod.node]
            for r, name in enumerate(self.resources):
                held[i][n][r] += pod.resources.amount(name)
                if (n, r) in self._shares and (share := pod.resources.amount(name) % DEVICE):
                    self._shares[n, r].append((i, share))
        return {i: self._table(rows) for i, rows in held.items()}

    def _forbids(self, constraint: Constraint) -> Mask | None:
        """Return the groups and nodes that a constraint excludes, or None if it is not about single nodes."""
        nodes, groups = self.cluster.nodes, self.app.task_groups

        def of(rule: Callable[[TaskGroup, int], bool]) -> Mask:
            found = np.zeros((len(groups), len(nodes)), np.bool_)
            for g, group in enumerate(groups):
                if constraint.where in ("", f"{self.app.name}/{group.name}"):
                    found[g] = [rule(group, n) for n in range(len(nodes))]
            return found

        match constraint.kind:
            case Kind.NODE_SELECTOR:
                return of(lambda g, n: _misses(constraint.what, g, nodes[n].labels))
            case Kind.NODE_AFFINITY:
                plain = bare(self.cluster).nodes
                return of(lambda g, n: not plain[n].admits(only_affinity(g)))
            case Kind.TAINT:
                taints = [{t for t in node.taints if taint_text(t) == constraint.what} for node in nodes]
                return of(lambda g, n: any(repels(taint, g) for taint in taints[n]))
            case Kind.CORDON:
                return of(lambda g, n: not nodes[n].schedulable and repels(CORDON, g))
            case _:
                return None

    def _topologies(self) -> dict[int, Near]:
        numbers = {(c.where, c.what): i for i, c in enumerate(self.constraints) if c.kind is Kind.TOPOLOGY}
        index = {group.name: g for g, group in enumerate(self.app.task_groups)}
        found: dict[int, Near] = {}
        for where, keys, groups in topologies(self.app):
            whose = f"{self.app.name}/{where}" if where else self.app.name
            names: dict[tuple[str, ...], int] = {}
            domain = [
                -1 if any(key not in node.labels for key in keys)
                else names.setdefault(tuple(node.labels[key] for key in keys), len(names))
                for node in self.cluster.nodes
            ]  # fmt: skip
            near = Near(tuple(index[name] for name in groups), np.array(domain, np.int64), len(names))
            found[numbers[whose, ", ".join(keys)]] = near
        return found

    def question(self, lifted: frozenset[int], rules: Sequence[Rule] | None = None) -> Question:
        """Return the problem without the constraints whose indices are in ``lifted``.

        ``rules`` replace the inter-pod rules that remain.
        """
        free, devices = self._room(lifted)
        admits = self._admitting_nodes(lifted)
        if rules is None:
            rules = self._rules(frozenset(i for i in lifted if self.constraints[i].kind in CHANGING_RULES))
        # Pods with affinity only to each other join the running ones, or else all share one domain.
        closed = [rule for rule in rules if isinstance(rule, Together) and rule.selected <= rule.carriers]
        begun = [rule for rule in closed if any(level.running.any() for level in rule.levels)]
        near = self._domain_rules(lifted, [rule for rule in closed if rule not in begun])
        ask = np.array([self._allowed(r, lifted) for r in range(len(self.resources))], np.int64)
        kept = [c for i, c in enumerate(self.constraints) if c.kind is Kind.MAX_APPLICATIONS and i not in lifted]
        applications = all(self._more_applications(c.where, lifted) for c in kept)
        # Rules that the gang's own pods cannot help to satisfy depend only on the running pods.
        settled = [rule for rule in rules if isinstance(rule, Apart) or not rule.selected or rule in begun]
        for g in range(len(admits)):
            admits[g] &= allowed(settled, g, np.zeros(admits.shape, np.int64))
        return Question(self.app, self.requests, free, admits, near, ask, applications, rules, devices)

    def _room(self, lifted: frozenset[int]) -> tuple[Amounts, dict[int, dict[int, Devices]]]:
        """Return the free resources of each node, and its shared devices."""
        free = self._available.copy()
        for i, held in self._held.items():
            if i not in lifted:
                free -= held
        devices = self._devices(free, lifted)
        np.clip(free, 0, self.most, out=free)
        for i in lifted:
            if self.constraints[i].kind is Kind.NODE_CAPACITY:
                r = self.resources.index(self.constraints[i].what)
                free[:, r] = self.most[r]
        return free, devices

    def _admitting_nodes(self, lifted: frozenset[int]) -> Mask:
        """Return, for each task group, the nodes that no remaining constraint forbids."""
        admits = np.ones((len(self.app.task_groups), len(self.cluster.nodes)), np.bool_)
        for i, mask in enumerate(self._forbidden):
            if mask is not None and i not in lifted:
                admits &= ~mask
        return admits

    def _domain_rules(self, lifted: frozenset[int], together: Sequence[Together]) -> tuple[Near, ...]:
        """Return the sets of task groups that must share a domain, by topology or affinity, the largest first."""
        nears = [near for i, near in self._near.items() if i not in lifted]
        for rule in together:
            nears += [Near(tuple(sorted(rule.carriers)), level.domain, len(level.running) - 1) for level in rule.levels]
        return tuple(sorted(nears, key=lambda n: (-len(n.groups), n.domains)))

    def _devices(self, free: Amounts, lifted: frozenset[int]) -> dict[int, dict[int, Devices]]:
        """Return the devices that are not held whole, but no more than the gang could use."""
        unlimited = {c.what for i in lifted if (c := self.constraints[i]).kind is Kind.NODE_CAPACITY}
        pods, found = sum(group.max_pods for group in self.app.task_groups), dict[int, dict[int, Devices]]()
        for (n, r), shares in self._shares.items():
            if self.resources[r] not in unlimited:
                held = tuple(sorted(share for i, share in shares if i not in lifted))
                count = min((int(free[n, r]) + sum(held)) // DEVICE, len(held) + pods + int(self.most[r]) // DEVICE)
                own = Devices(count, DEVICE, held)
                found.setdefault(n, {})[r] = own if own.hold() else Devices(0, DEVICE)
        return found

    def _rules(self, lifted: frozenset[int]) -> Sequence[Rule]:
        if not any(c.kind in ON_NEIGHBOURS and i not in lifted for i, c in enumerate(self.constraints)):
            return ()
        if not any(c.kind is Kind.SPREAD and i not in lifted for i, c in enumerate(self.constraints)):
            lifted = frozenset(i for i in lifted if self.constraints[i].kind in ON_NEIGHBOURS | {Kind.RUNNING_PODS})
        if lifted not in self._known_rules:
            edited = edits.all_of([lift for i in sorted(lifted) if (lift := self.constraints[i].lift)])(self.cluster)
            app = next(each for each in edited.applications if each.name == self.app.name)
            self._known_rules[lifted] = neighbour_rules(edited, app)
        return self._known_rules[lifted]

    def _more_applications(self, queue: str, lifted: frozenset[int]) -> bool:
        """Return whether a queue's ``max_applications`` allows one more."""
        ended, owner = self._ended(lifted), owners(self.cluster, self.app)
        left = replace(self.cluster, running=tuple(pod for pod in self.cluster.running if owner(pod) not in ended))
        most = self.cluster.queues.path(queue)[-1].max_applications or 0
        return len(left.running_applications(queue)) < most

    def _ended(self, lifted: frozenset[int]) -> set[tuple[str, str]]:
        """Return the owners whose running pods are removed."""
        return {(c.where, c.what) for i in lifted if (c := self.constraints[i]).kind is Kind.RUNNING_PODS}

    def needed_maximum(self, queue: str, resource: str, ask: int, lifted: frozenset[int]) -> int:
        """Return the smallest maximum of ``queue`` that allows the gang ``ask`` of ``resource``."""
        found = self.cluster.queues.path(queue)[-1]
        use, ask = self._usage(resource, lifted), ask - self._uncharged[resource]
        return max(self._taken(found, resource, use, lifted, ask, kept) for kept in (False, True))

    def _allowed(self, r: int, lifted: frozenset[int]) -> int:
        """Return the amount of resource r that the gang's queues allow, up to its total request."""
        name, most = self.resources[r], int(self.most[r])
        limited = {c.where for i, c in enumerate(self.constraints)
                   if c.kind is Kind.QUEUE_MAXIMUM and c.what == name and i not in lifted}  # fmt: skip
        use = self._usage(name, lifted) if limited else {}
        most -= self._uncharged[name]
        for queue in self.cluster.queues.path(self.app.queue):
            if queue.name in limited:
                most = self._largest(queue, name, use, lifted, most)
        return most + self._uncharged[name]

    def _largest(self, queue: Queue, name: str, use: Mapping[str, int], lifted: frozenset[int], most: int) -> int:
        """Return the largest request up to ``most`` that the maximum of ``queue`` allows."""
        limit = max(queue.maximum[name], 0)
        before = self._taken(queue, name, use, lifted, 0, kept=True)

        def within(ask: int) -> bool:
            used, taken = (self._taken(queue, name, use, lifted, ask, kept=kept) for kept in (False, True))
            return ask == 0 or (used <= limit and taken <= max(limit, before))

        low, high = 0, most
        while low < high:
            middle = (low + high + 1) // 2
            low, high = (middle, high) if within(middle) else (low, middle - 1)
        return low

    def _usage(self, name: str, lifted: frozenset[int]) -> dict[str, int]:
        """Return the running pods' usage of a resource, by queue."""
        ended, owner = self._ended(lifted), owners(self.cluster, self.app)
        use: dict[str, int] = {}
        for pod in self.cluster.running:
            if owner(pod) not in ended:
                use[pod.queue] = use.get(pod.queue, 0) + pod.resources.amount(name)
        return use

    def _taken(
        self, queue: Queue, name: str, use: Mapping[str, int], lifted: frozenset[int], ask: int, kept: bool
    ) -> int:
        """Return the usage of ``queue`` plus ``ask``. With ``kept``, a child counts at least its reservation."""
        free_for_all = {c.where for i in lifted
                        if (c := self.constraints[i]).kind is Kind.QUEUE_RESERVED and c.what == name}  # fmt: skip

        def visit(each: Queue) -> int:
            used = use.get(each.name, 0) + (ask if each.name == self.app.queue else 0)
            for child in each.children:
                below = visit(child)
                reserved = child.reserved.amount(name) if kept and child.name not in free_for_all else 0
                used += max(below, reserved) if name in child.reserved else below
            return used

        return visit(queue)


def _misses(pair: str, group: TaskGroup, labels: Mapping[str, str]) -> bool:
    """Return whether a node lacks the label ``key=value`` that ``group`` selects."""
    return any(f"{key}={value}" == pair and labels.get(key) != value for key, value in group.constraints.node_selector)
