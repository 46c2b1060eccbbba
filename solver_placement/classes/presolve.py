"""Find gangs that no placement can admit, with the reason.

These checks are cheap and certain: a task group that the nodes cannot hold, a gang larger than a queue's remaining
quota, or a gang without weight.
"""

import functools
from collections import Counter
from collections.abc import Container, Mapping, Sequence

from reference.cluster import (
    PODS,
    Application,
    Cluster,
    Constraints,
    Queue,
    Reason,
    ReasonCode,
    Resources,
    TaskGroup,
    total,
)
from reference.cluster.amounts import resource_name, show
from solver_placement.classes.accounts import Accounts
from solver_placement.classes.kinds import NodeKind
from solver_placement.classes.movers import NO_QUEUE
from solver_placement.classes.options import required_keys

UNLIMITED = 2**62
"""The room of a node that limits none of a pod's resources."""


def find_hopeless(
    cluster: Cluster,
    kinds: Sequence[NodeKind],
    accounts: Accounts,
    weightless: bool = False,
    required: Container[str] = (),
) -> dict[str, str]:
    """Return the reason for each gang that cannot be admitted.

    A gang of weight 0 is one of them, unless it is ``required``, or ``weightless`` allows all such gangs.
    """
    nodes = _NodeRoom(kinds, cluster.system)
    usage = {
        q.name: sum((accounts.usage[each.name] for each in q.walk()), Counter[str]())
        for q in cluster.queues
        if q.maximum
    }
    found: dict[str, str] = {}
    for app in cluster.applications:
        may_weigh_nothing = weightless or app.name in required
        if not (app.weight > 0 or (may_weigh_nothing and not app.weight) or app.queue == NO_QUEUE):
            found[app.name] = f"weight {app.weight}: admitting it is worth nothing"
        elif not app.composites:  # a composite may need only some of its children, so their sum proves nothing
            ask = total(accounts.charge(g.pod_resource) * g.min_member for g in app.task_groups if g.min_member)
            over_limit = _larger_than_queue(ask, cluster.queues.path(app.queue), usage, cluster.system)
            if over_limit := over_limit or _over_account(app, accounts):
                found[app.name] = over_limit
            elif shortage := nodes.shortage(app):
                found[app.name] = Reason(shortage, ReasonCode.NO_NODE_FITS)
    return found


class _NodeRoom:
    """The free resources of the nodes. Pods of one shape are counted once."""

    def __init__(self, kinds: Sequence[NodeKind], system: str) -> None:
        self._system = system
        self._kinds = kinds
        self._allowed = functools.cache(lambda constraints: [kind for kind in kinds if kind.node.admits(constraints)])
        self._rooms: dict[tuple[Constraints, Resources], int] = {}
        self._refusals: dict[tuple[Constraints, Resources], str] = {}
        self._free: Counter[str] = Counter()
        for kind in kinds:
            self._free.update({r: (UNLIMITED if n is None else n) * len(kind.names) for r, n in kind.free.items()})

    def shortage(self, app: Application) -> str | None:
        """Return why the nodes cannot hold one of the gang's task groups, or their sum."""
        needed = [group for group in app.task_groups if group.min_member]
        for group in sorted(needed, key=lambda g: g.name):
            key = group.constraints, group.pod_resource
            if key not in self._rooms:
                self._rooms[key] = sum(_fit(group, kind) * len(kind.names) for kind in self._allowed(group.constraints))
            if (room := self._rooms[key]) == 0:
                self._refusals[key] = self._refusals.get(key) or _why_no_node(group, self._kinds, self._system)
                return f"no node can take a pod of {group.name}: {self._refusals[key]}"
            if room < group.min_member:
                return f"the nodes have room for only {room} of the {group.min_member} pods of {group.name}"
        return _larger_than_cluster(app, self._free, self._system) if len(needed) > 1 else None


def why_no_way(app: Application) -> str:
    """Return the reason for a gang that passes ``find_hopeless`` but has no way with room."""
    keys = sorted({", ".join(keys) for keys in required_keys(app)})
    if keys:
        text = f"no domain of {' and of '.join(keys)} has room for the pods that have to be in one together"
        return Reason(text, ReasonCode.NO_TOPOLOGY_DOMAIN)
    return Reason("the nodes have no room for enough of its groups and members", ReasonCode.NO_NODE_FITS)


def _larger_than_cluster(app: Application, free: Counter[str], system: str) -> str | None:
    """Report the first resource of which the gang needs more than all nodes have free."""
    short = (
        f"it needs {show(name, need)} {resource_name(name, system)}, but only {show(name, free[name])} are free"
        for name, need in app.placeholder_ask.items()
        if need > free[name]
    )
    return next((f"larger than the cluster: {each}" for each in short), None)


def _larger_than_queue(
    ask: Resources, path: Sequence[Queue], usage: Mapping[str, Mapping[str, int]], system: str
) -> str | None:
    """Report the first queue, from the root, whose remaining quota the gang exceeds."""
    for queue in path:
        for name, limit in queue.maximum.items():
            running = usage[queue.name].get(name, 0)
            room, need = max(limit - running, 0), ask.amount(name)
            if need > room and need > 0:
                held = f" (maximum {show(name, limit)}, running pods hold {show(name, running)})" if running else ""
                excess = f"it needs {show(name, need)} {resource_name(name, system)}, with {show(name, room)} left"
                text = f"exceeds the quota of {queue.name}: {excess}{held}"
                return Reason(text, ReasonCode.QUOTA, queue=queue.name, resource=name, needed=need, available=room)
    return None


def _over_account(app: Application, accounts: Accounts) -> Reason | None:
    for account in reversed(accounts.of(app)):
        for name, limit in account.maximum.items():
            room, need = max(limit - account.held[name], 0), app.placeholder_ask.amount(name)
            if need > room:
                text = (
                    f"exceeds the limit of {account.name}: it needs {show(name, need)} {name}, with "
                    f"{show(name, room)} left"
                )
                return Reason(text, ReasonCode.USER_LIMIT, resource=name, needed=need, available=room)
        if account.counts(app) and account.applications_left < 1:
            held = f", {len(account.running)} run" if account.running else ""
            text = f"{account.name} allows {account.max_applications} applications{held}"
            if account.is_personal:
                return Reason(f"the limit of {text}", ReasonCode.USER_LIMIT)
            return Reason(f"queue {text}", ReasonCode.MAX_APPLICATIONS, queue=account.name)
    return None


def _fit(group: TaskGroup, kind: NodeKind) -> int:
    """Return how many of the group's pods the free resources of one node hold."""
    amounts = ((kind.free.get(r, 0), asked) for r, asked in group.pod_resource.items() if asked > 0)
    return min((free // asked for free, asked in amounts if free is not None), default=UNLIMITED)


def _why_no_node(group: TaskGroup, kinds: Sequence[NodeKind], system: str) -> str:
    """Count the reasons for which the nodes reject a pod that fits none of them."""
    if kinds and all(kind.node.admits(group.constraints) for kind in kinds):
        for r, asked in group.pod_resource.items():
            most = max(UNLIMITED if (free := kind.free.get(r, 0)) is None else free for kind in kinds)
            if most < asked and r != PODS:
                amount = f"more than {show(r, most)}" if most else "any"
                return f"it needs {show(r, asked)} {resource_name(r, system)}, but no node has {amount} free"
    why: Counter[str] = Counter()
    for kind in kinds:
        short = (
            f"less than {show(r, asked)} {resource_name(r, system)} is free"
            for r, asked in group.pod_resource.items()
            if (free := kind.free.get(r, 0)) is not None and free < asked
        )
        why[kind.node.why_not(group.constraints) or next(short)] += len(kind.names)
    counts = (f"{reason} ({n} of {why.total()} nodes)" for reason, n in sorted(why.items()))
    return "; ".join(counts) or "there are no nodes"
