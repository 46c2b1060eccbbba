"""States the jobs of a workload as tasks that run on bins, under pooled limits.

A bin is a node. If all pods ask for the same, a bin is a pool of slots on all nodes that no rule tells apart.
"""

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from typing import Final

from reference.cluster import PODS, Application, Cluster, Constraints, Node, Resources, TopologyConstraint
from reference.cluster.cards import cards_of, device_resources
from reference.cluster.node import DEVICE
from reference.errors import InputError
from reference.simulation import Job

_MAX_POOLS: Final = 16
_UNLIMITED: Final = 2**40

Domains = tuple[int, ...]
"""The topology domain of each bin, or -1. Empty if there is no constraint."""


@dataclass(frozen=True, slots=True)
class Bin:
    """``free`` has an amount for each resource. ``cards`` are those of the resource that pods share, if it has any.

    ``slots`` lists the nodes of a pool, each with its number of slots. A single node has no count.
    """

    free: tuple[int, ...]
    cards: tuple[int, ...] | None
    slots: tuple[tuple[str, int | None], ...]


@dataclass(frozen=True, slots=True, eq=False)
class Task:
    """The minimum of task group number ``group``. A pod needs ``on_cards`` thousandths of a bin's cards."""

    group: int
    count: int
    request: tuple[int, ...]
    on_cards: int
    bins: tuple[int, ...]
    domains: Domains


@dataclass(frozen=True, slots=True, eq=False)
class Gang:
    """What equal jobs share. ``uses`` are (limit, amount, task group); the group -1 is the last of the tasks to end."""

    tasks: tuple[Task, ...]
    domains: Domains
    uses: tuple[tuple[int, int, int], ...]


@dataclass(frozen=True, slots=True)
class Problem:
    """``limits`` are the quotas, and the sums of resources over sets of bins. ``gangs`` has an entry for each job."""

    bins: tuple[Bin, ...]
    limits: tuple[int, ...]
    jobs: tuple[Job, ...]
    gangs: tuple[Gang, ...]

    @property
    def is_pooled(self) -> bool:
        """Whether the limits alone decide what fits."""
        return len(self.bins) == 1 and self.bins[0].cards is None

    def uses(self, number: int) -> Iterator[tuple[int, int, int]]:
        """Yield the limit, the amount and the duration of each use of a job."""
        durations, gang = self.jobs[number].durations, self.gangs[number]
        for limit, amount, group in gang.uses:
            yield limit, amount, durations[group] if group >= 0 else max(durations[task.group] for task in gang.tasks)


@dataclass(frozen=True, slots=True)
class Solution:
    """The start of each job, and its pods as (task group, bin, count)."""

    starts: Sequence[int]
    cells: Sequence[Sequence[tuple[int, int, int]]]


def shape_of(app: Application) -> object:
    """Return a key that is equal for gangs that need the same nodes and quotas."""
    return (
        app.queue,
        app.topology,
        *[(g.min_member, g.min_resource, g.constraints, g.topology) for g in app.task_groups],
    )


def build(cluster: Cluster, jobs: Sequence[Job]) -> Problem:
    """Return the problem. Raises InputError for what it cannot state."""
    keys = [shape_of(job.application) for job in jobs]
    apps = dict(zip(keys, (job.application for job in jobs), strict=True))
    nodes = _Nodes(cluster, list(apps.values()))
    tasks = {key: nodes.tasks(app) for key, app in apps.items()}
    limits = _Limits(cluster, nodes.bins, [task for each in tasks.values() for task in each])
    uses = {key: list(limits.uses(app, tasks[key])) for key, app in apps.items()}
    demand = [0] * len(limits.capacities)
    for key in keys:
        for limit, amount, _ in uses[key]:
            demand[limit] += amount
    binding = [limit for limit, capacity in enumerate(limits.capacities) if demand[limit] > capacity]
    # Smaller numbers keep the products with times within 64 bits.
    units = {limit: math.gcd(*(a for each in uses.values() for own, a, _ in each if own == limit)) for limit in binding}
    numbers = {limit: number for number, limit in enumerate(binding)}
    gangs = {
        key: Gang(
            tasks[key],
            nodes.domains(app.topology),
            tuple((numbers[limit], a // units[limit], group) for limit, a, group in uses[key] if limit in numbers),
        )
        for key, app in apps.items()
    }
    capacities = tuple(limits.capacities[limit] // units[limit] for limit in binding)
    return Problem(nodes.bins, capacities, tuple(jobs), tuple(gangs[key] for key in keys))


class _Nodes:
    """The bins of a cluster, for these gangs."""

    def __init__(self, cluster: Cluster, apps: Sequence[Application]) -> None:
        groups = [group for app in apps for group in app.task_groups if group.min_member]
        requests = {group.pod_resource for group in groups}
        self._shared = _shared_resource(cluster, requests)
        free = cluster.free_by_node()
        amounts = [_free_on(node, free[node.name]) for node in cluster.nodes]
        self._names = _binding_resources(requests, set(amounts), self._shared)
        cards = _free_cards(cluster, self._shared)
        self.bins = tuple(
            Bin(self._row(each), cards.get(node.name), ((node.name, None),))
            for node, each in zip(cluster.nodes, amounts, strict=True)
        )
        self._examples = list(cluster.nodes)
        self._allowed: dict[Constraints, list[bool]] = {}
        self._domains: dict[tuple[TopologyConstraint, ...], Domains] = {}
        asked = {self._row(request) for request in requests}
        self._has_slots = len(asked) == 1 and all(each.amount(self._shared) < DEVICE for each in requests)
        if self._has_slots:
            topologies = {*(app.topology for app in apps), *(group.topology for group in groups)}
            self._pool(requests.pop(), {group.constraints for group in groups}, topologies)

    def _row(self, amounts: Resources) -> tuple[int, ...]:
        return tuple(map(amounts.amount, self._names))

    def _pool(
        self, request: Resources, rules: Iterable[Constraints], topologies: Iterable[tuple[TopologyConstraint, ...]]
    ) -> None:
        traits = [*map(self._admits, rules), *filter(None, map(self.domains, topologies))]
        pools: dict[object, list[tuple[Node, int]]] = {}
        for node, each, *key in zip(self._examples, self.bins, *traits, strict=True):
            slots = min(free // amount for free, amount in zip(each.free, self._row(request), strict=True) if amount)
            if each.cards is not None and (share := request.amount(self._shared)):
                slots = min(slots, sum(free // share for free in each.cards))
            if slots:
                pools.setdefault(tuple(key), []).append((node, slots))
        self.bins = tuple(
            Bin((sum(slots for _, slots in pool),), None, tuple((node.name, slots) for node, slots in pool))
            for pool in pools.values()
        )
        self._examples = [pool[0][0] for pool in pools.values()]
        self._allowed.clear()
        self._domains.clear()

    def _admits(self, constraints: Constraints) -> list[bool]:
        if constraints not in self._allowed:
            self._allowed[constraints] = [node.admits(constraints) for node in self._examples]
        return self._allowed[constraints]

    def domains(self, topology: tuple[TopologyConstraint, ...]) -> Domains:
        required = tuple(each for each in topology if each.required)
        if required and required not in self._domains:
            numbers: dict[object, int] = {}
            keys = (tuple(each.domain(node.labels) for each in required) for node in self._examples)
            self._domains[required] = tuple(-1 if None in k else numbers.setdefault(k, len(numbers)) for k in keys)
        return self._domains.get(required, ())

    def tasks(self, app: Application) -> tuple[Task, ...]:
        found = []
        for number, group in enumerate(app.task_groups):
            if group.min_member:
                request = (1,) if self._has_slots else self._row(group.pod_resource)
                own, needed = self.domains(group.topology), (self.domains(group.topology), self.domains(app.topology))
                bins = (
                    place
                    for place, is_allowed in enumerate(self._admits(group.constraints))
                    if is_allowed
                    and all(each[place] >= 0 for each in needed if each)
                    and all(map(int.__le__, request, self.bins[place].free, strict=True))
                )
                on_cards = 0 if self._has_slots else group.min_resource.amount(self._shared)
                found.append(Task(number, group.min_member, request, on_cards, tuple(bins), own))
        return tuple(found)


def _free_on(node: Node, free: Resources) -> Resources:
    return Resources({PODS: _UNLIMITED} | {name: max(amount, 0) for name, amount in node.counted(free).items()})


def _shared_resource(cluster: Cluster, requests: Iterable[Resources]) -> str:
    every = {*requests, *(pod.resources for pod in cluster.running)}
    shared = sorted(name for name in device_resources(cluster.nodes) if any(r.amount(name) % DEVICE for r in every))
    if len(shared) > 1:
        raise InputError(f"optimal supports shares of one kind of device, but pods share {', '.join(shared)}", "")
    return shared[0] if shared else ""


def _free_cards(cluster: Cluster, resource: str) -> Mapping[str, tuple[int, ...]]:
    cards = {node.name: cards_of(node)[resource] for node in cluster.nodes if resource in node.devices}
    for pod in cluster.running:
        if pod.node in cards:
            cards[pod.node].add(pod.resources.amount(resource))
    return {name: each.free() for name, each in cards.items()}


def _binding_resources(requests: set[Resources], nodes: set[Resources], shared: str) -> list[str]:
    """Return the requested resources, without each one that is never used up before another."""
    kept = sorted({name for request in requests for name, amount in request.items() if amount > 0})

    def outlasts(name: str, other: str) -> bool:
        asking = [request for request in requests if request.amount(name)]
        if name == other or not all(request.amount(other) for request in asking):
            return False
        ratio = max(Fraction(request[name], request[other]) for request in asking)
        return all(free.amount(name) >= ratio * free.amount(other) for free in nodes)

    if len(kept) > 1 and all(free[PODS] == _UNLIMITED for free in nodes):
        kept.remove(PODS)
    for name in list(kept):
        if name != shared and any(outlasts(name, other) for other in kept):
            kept.remove(name)
    if not all(any(map(request.amount, kept)) for request in requests):
        kept.append(PODS)
    return kept


class _Limits:
    """Numbers the limits: each resource of each pool of bins, and then those of the queues."""

    def __init__(self, cluster: Cluster, bins: Sequence[Bin], tasks: Sequence[Task]) -> None:
        self._cluster = cluster
        self.capacities: list[int] = []
        self._numbers: dict[object, int] = {}
        sets = dict.fromkeys(frozenset(task.bins) for task in tasks)
        pools = list(dict.fromkeys([frozenset[int]().union(*sets), *sets]))[:_MAX_POOLS]
        self._pools = [(pool, list(map(sum, zip(*(bins[each].free for each in pool), strict=True)))) for pool in pools]

    def _number(self, key: object, capacity: int) -> int:
        if key not in self._numbers:
            self._numbers[key] = len(self.capacities)
            self.capacities.append(max(capacity, 0))
        return self._numbers[key]

    def uses(self, app: Application, tasks: Sequence[Task]) -> Iterator[tuple[int, int, int]]:
        for task in tasks:
            for pool, capacities in self._pools:
                if task.bins and pool.issuperset(task.bins):
                    for resource, amount in enumerate(task.request):
                        if amount:
                            yield self._number((pool, resource), capacities[resource]), amount * task.count, task.group
        for queue in self._cluster.queues.path(app.queue):
            for name, most in queue.maximum.items():
                limit = self._number((queue.name, name), most - self._cluster.queue_usage(queue.name).amount(name))
                for task in tasks:
                    if amount := app.task_groups[task.group].pod_resource.amount(name):
                        yield limit, amount * task.count, task.group
            if queue.max_applications is not None:
                running = len(self._cluster.running_applications(queue.name))
                yield self._number(queue.name, queue.max_applications - running), 1, -1
