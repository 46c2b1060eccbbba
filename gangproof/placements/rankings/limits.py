"""The limits that a workload must stay within, as sums: the room in each pool of nodes, and the queues' maxima.

A pool is the set of nodes that can hold some pod. If one pod may use the nodes A or B, and another B or C, the pools
are AB, BC and ABC. A pod counts against each pool that has all its nodes, as in Hall's marriage theorem.
"""

import functools
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from fractions import Fraction
from typing import Final

from reference.cluster import Application, Cluster, Constraints, Resources
from reference.cluster.flavor_quota import UNLIMITED, needs_flavors
from solver_placement.classes.accounts import Account, Accounts
from solver_placement.classes.detail import PLAIN
from solver_placement.classes.kinds import NodeKind, node_kinds
from solver_placement.classes.problem import GangClass, Limit
from solver_placement.classes.queue_rows import queue_rows
from solver_placement.comparison.scarce_resource import amount_of

_Pool = frozenset[int]
"""The numbers of some kinds of nodes."""
_MAX_POOLS: Final = 64
"""Overlapping pools can have exponentially many unions. Those beyond this are left to the solver."""


def node_limits(cluster: Cluster, gangs: Sequence[Application], resource: str, *, has_quotas: bool) -> Iterator[Limit]:
    """Yield the limits of the pools, those of small pools first. The keys of ``uses`` are positions in ``gangs``."""
    kinds = node_kinds(cluster, PLAIN)

    @functools.cache
    def pool_of(constraints: Constraints, request: Resources) -> _Pool:
        large = (n for n, kind in enumerate(kinds) if all(request[name] <= _free(kind, name) for name in request))
        return frozenset(number for number in large if kinds[number].node.admits(constraints))

    pods = defaultdict[_Pool, Counter[tuple[int, Resources]]](Counter)
    for position, gang in enumerate(gangs):
        for group in gang.task_groups:
            pods[pool_of(group.constraints, group.pod_resource)][position, group.pod_resource] += group.min_member
    for pool in _with_unions(list(pods)):
        inside = Counter[tuple[int, Resources]]()
        for part in filter(pool.issuperset, pods):
            inside.update(pods[part])
        nodes = [kinds[number] for number in pool]
        names = sorted({name for _, request in inside for name in request})
        measured = [name for name in names if amount_of(resource, {name: 1})]
        sums = [_slots(nodes, inside, name, size=1) for name in names]
        scarcest = max(sums, key=lambda limit: Fraction(sum(limit.uses.values()), limit.limit or 1))
        if len(pods) == 1 and not has_quotas and scarcest.name in measured:
            # The others seldom run out here, and counting them would change the workloads of published seeds.
            sums = [scarcest]
        yield from sums
        for name in measured:
            for size in sorted({request.amount(name) for _, request in pods.get(pool, ())} - {0}):
                yield _slots(nodes, inside, name, size)


def _with_unions(pools: Sequence[_Pool]) -> list[_Pool]:
    found = list(dict.fromkeys([*pools, frozenset().union(*pools)]))
    for pool in found:  # the loop also visits what it appends
        for other in pools:
            if len(found) < _MAX_POOLS and pool & other and pool | other not in found:
                found.append(pool | other)
    return sorted(found, key=len)


def _free(kind: NodeKind, name: str) -> int:
    free = kind.free.get(name, 0)
    return UNLIMITED if free is None else free


def _slots(nodes: Iterable[NodeKind], pods: Counter[tuple[int, Resources]], name: str, size: int) -> Limit:
    """Count whole slots of ``size``. A node with 8 GPUs has two slots of 3, and a pod with 6 GPUs takes both."""
    uses = Counter[int]()
    for (position, request), count in pods.items():
        # A plain sum lists every gang of the pool, because none is drawn once the pool is full.
        if size == 1 or request.amount(name) >= size:
            uses[position] += request.amount(name) // size * count
    return Limit(name, uses, sum(_free(kind, name) // size * len(kind.names) for kind in nodes))


def queue_limits(cluster: Cluster, shapes: Sequence[str]) -> Iterator[Limit]:
    """Yield the limits of queues and users, except on flavors. The keys of ``uses`` are positions in ``shapes``."""
    by_name = {gang.name: gang for gang in cluster.applications}
    gangs = [by_name[shape] for shape in shapes]
    accounts = Accounts(cluster)
    asks = [accounts.charge(gang.placeholder_ask) for gang in gangs]
    if not needs_flavors(cluster):
        endless = [GangClass((), weight=0, queue=gang.queue, members=(), family=0, extra=UNLIMITED) for gang in gangs]
        yield from queue_rows(cluster, endless, asks, accounts)
    charged = defaultdict[Account, list[int]](list)
    for position, gang in enumerate(gangs):
        for account in accounts.of(gang):
            charged[account].append(position)
    for account, positions in charged.items():
        if account.max_applications is not None:
            yield Limit(account.name, dict.fromkeys(positions, 1), account.applications_left)
        for name, maximum in account.maximum.items():
            uses = {position: amount for position in positions if (amount := asks[position].amount(name))}
            yield Limit(account.name, uses, maximum - account.held[name])
