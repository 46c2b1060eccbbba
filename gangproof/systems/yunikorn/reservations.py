"""YuniKorn's node reservations from one cycle to the next.

An ask that has waited for two seconds reserves a full node, and gets the room that becomes free there. A snapshot does
not show this, so the first reservations are derived from the ages of the gangs that the scheduler has seen.
"""

import bisect
import functools
import itertools
from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping
from dataclasses import dataclass

from reference.cluster import NOTHING, Application, Cluster, Resources, RunningPod, total
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.schedulers.yunikorn.current import waiting_asks
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.gangs import Gangs
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.reservations import RESERVATION_DELAY_MS, candidate
from reference.schedulers.yunikorn.current.room import first_node, fits, may_start, passes, user_room
from reference.schedulers.yunikorn.current.states import ApplicationState


@dataclass(frozen=True, slots=True)
class Reservations:
    """``waited`` are the gangs whose asks are old enough to reserve, and ``nodes`` has gang, task group and node."""

    waited: frozenset[str]
    nodes: frozenset[tuple[str, str, str]] = frozenset()
    preempted: frozenset[tuple[tuple[str, str], int]] = frozenset()
    """By gang and task group, how many pending asks have preempted. An ask does so only once."""
    counted: frozenset[str] = frozenset()
    """The applications that have had pods and ask for more. They count against maxapplications even without pods."""
    blocked: frozenset[tuple[tuple[str, str], int]] = frozenset()
    """By gang and task group, the pods without a placeholder. They wait until the pending placeholders are used."""
    is_disturbed: bool = False
    """Whether a change of the cluster lets the core come to the pending asks in any order."""

    @classmethod
    def of(cls, run: Gangs, before: Hashable = None) -> Reservations:
        """Return the reservations of a core that is idle. ``before`` is the memory that it started with."""
        asks = {name: own for name in run.gangs if (own := run.pending(name))}
        apps = run.partition.applications
        nodes = (
            (name, ask.task_group, node)
            for name, own in asks.items()
            for ask in own
            if (node := apps[ask.application].reservations.get(ask.key))
        )
        preempted = Counter((n, ask.task_group) for n, own in asks.items() for ask in own if ask.triggered_preemption)
        partition = run.partition
        has_limit = partition.users.has_limits or any(q.config.max_applications for q in partition.queues.values())
        counted = {*partition.root.slots.allocating_accepted} - {
            n for n in apps if apps[n].reservations and not apps[n].allocations
        }
        counted |= (
            before.counted & partition.root.slots.allocating_accepted if isinstance(before, Reservations) else set()
        )
        counted.update(own[0].application for own in asks.values() if apps[own[0].application].allocations)
        blocked = _blocked(asks, dict(before.blocked) if isinstance(before, Reservations) else {})
        return cls(
            frozenset(asks),
            frozenset(nodes),
            frozenset(preempted.items()),
            frozenset(counted if has_limit else ()),
            frozenset(blocked),
        )

    def restore(self, run: Gangs, cluster: Cluster) -> None:
        """Make them again in a core that has not run yet."""
        partition, asks = run.partition, _aged(run, self.waited)
        holding = {pod.application for pod in cluster.running} if self.counted else set()
        emptied = self.counted - holding
        for name, app in {a.counts_as: a for g in cluster.statuses if (a := g.definition).counts_as in emptied}.items():
            queue = partition.queues[partition.queue_names[app.queue]]
            queue.slots.set_allocating(name)
            partition.users.increase([q.name for q in queue.path()], name, app.user.name, app.user.groups, NOTHING)
        for (name, group), count in self.preempted:
            pending = run.pending(name) if name in run.gangs else ()
            for each in [ask for ask in pending if ask.task_group == group][:count]:
                each.triggered_preemption = True
        for (name, group), count in self.blocked:  # the other gangs reserve nodes first
            for each in [ask for ask in asks.get(name, ()) if ask.task_group == group][-count:]:
                each.created = 0
                partition.applications[each.application].waiting.sort(key=lambda ask: ask.order)
        for name, group, node in sorted(self.nodes):
            ask = next((each for each in asks.get(name, ()) if each.task_group == group), None)
            if ask and node in partition.nodes.index:
                asks[name].remove(ask)
                _reserve(run, ask, node)


def _blocked(
    asks: Mapping[str, list[Request]], before: Mapping[tuple[str, str], int]
) -> Iterator[tuple[tuple[str, str], int]]:
    """In the next cycle, the gang asks for pods in the place of its pending placeholders."""
    real = Counter((name, ask.task_group) for name, own in asks.items() for ask in own if not ask.placeholder)
    for (name, group), count in real.items():
        placeholders = sum(ask.placeholder and ask.task_group == group for ask in asks[name])
        if 0 < (extra := count - placeholders if placeholders else before.get((name, group), 0)) < count:
            yield (name, group), extra


def seen_gangs(cluster: Cluster) -> frozenset[str]:
    """Return the gangs that the scheduler has refused or given placeholders some time ago, and the older ones."""
    old = _old(cluster)
    reserving = {pod.application for pod in cluster.running if pod.is_placeholder and 0 < pod.created < old}
    seen = {each.name for each in cluster.statuses if each.message or each.name in reserving}
    newest = max((app.created for app in cluster.applications if app.name in seen), default=0)
    return frozenset(seen.union(app.name for app in cluster.applications if 0 < app.created < min(newest, old)))


def after_evictions(cluster: Cluster, apps: Iterable[Application]) -> Iterator[Reservations]:
    """Yield the reservations that each seen gang may have made in the moment when an eviction gave it headroom."""
    settings, seen = cluster.settings.yunikorn or YuniKornSettings(), seen_gangs(cluster)
    guaranteed = {q.name for q in cluster.queues if any(each.guaranteed for each in cluster.queues.path(q.name))}
    preemptors = (pod for pod in cluster.running if settings.preemption and pod.queue in guaranteed)
    latest = max((pod.started for pod in preemptors), default=0) - RESERVATION_DELAY_MS * 1000
    for app in (each for each in apps if each.name in seen and 0 < each.created <= latest):
        taken: dict[str, str] = {}
        for group in app.task_groups:
            usable = (n for n in cluster.nodes if n.name not in taken and n.schedulable and n.admits(group.constraints))
            large = (node.name for node in usable if node.counted(group.pod_resource).fits_in(node.capacity))
            taken.update(dict.fromkeys(itertools.islice(large, group.max_pods), group.name))
        if taken:
            yield Reservations(seen, frozenset((app.name, group, node) for node, group in taken.items()))


def _old(cluster: Cluster) -> int:
    """Return the time before which an ask must have been made to reserve a node."""
    return max([cluster.taken_at or 0, *(app.created for app in cluster.applications)]) - RESERVATION_DELAY_MS * 1000


def reserve_by_age(run: Gangs, cluster: Cluster) -> None:
    """Let the seen gangs reserve nodes, oldest ask first.

    If such an ask has room on a node and yet waits, another gang has reserved that node. If none can have, the cluster
    is not at rest, and nothing more is reserved.
    """
    partition, unserved, aged = run.partition, list[Request](), _aged(run, seen_gangs(cluster))
    old = _old(cluster)
    others = [app.name for app in sorted(cluster.applications, key=lambda app: app.submitted) if 0 < app.created < old]

    def holder(node: str, waiting: Request) -> Request | None:
        # The core tries the predicates on one node only, which was perhaps this one when an older ask came.
        rivals = (ask for name in others for ask in run.pending(name) if ask.application != waiting.application)
        for ask in itertools.chain(unserved, rivals):
            app = partition.applications[ask.application]
            # Its queue had room for it then, even if not now.
            if ask.key not in app.reservations and _is_allowed(partition, ask, needs_quota=False):
                if _could_reserve(partition, ask, node) and not first_node(partition, ask):
                    return ask
        return None

    created, past = {app.name: app.created for app in cluster.applications}, _Past(cluster, partition)
    for name in _by_first_ask(cluster, list(aged)):
        asks, refused = aged[name], set[tuple[object, ...]]()
        for ask in (ask for ask in asks if ask.kind not in refused):
            if ask.key in partition.applications[ask.application].reservations:
                continue
            if not _is_allowed(partition, ask):
                if node := past.reserved_node(ask, created[name]):
                    _reserve(run, ask, node)
                else:
                    refused.add(ask.kind)
                continue
            while node := first_node(partition, ask):
                if not (other := holder(node, ask) or past.release_for(node, ask, aged, created)):
                    return
                _reserve(run, other, node)
            if node := candidate(partition, partition.applications[ask.application], ask):
                _reserve(run, ask, node)
            else:
                refused.add(ask.kind)
                unserved += [each for each in asks[asks.index(ask) :] if each.kind == ask.kind]


class _Past:
    """An ask chose its node before the pods of later gangs came, and keeps it even if they use up its headroom."""

    def __init__(self, cluster: Cluster, partition: PartitionState) -> None:
        self._partition, self._by_age = partition, sorted(cluster.running, key=lambda pod: pod.created)
        self._changed = functools.cache(lambda app, created: {pod.node for pod in self._later(app, created)})

    def release_for(
        self, node: str, waiting: Request, asks: Mapping[str, list[Request]], created: Mapping[str, int]
    ) -> Request | None:
        """Take back a reservation that belongs on ``node``: a later pod on its own node shows that it was not there."""
        partition = self._partition
        for name, ask in ((name, ask) for name, own in asks.items() for ask in own):
            app = partition.applications[ask.application]
            if ask.application != waiting.application and created[name] and (old := app.reservations.get(ask.key)):
                changed = self._changed(app.id, created[name])
                if old in changed and node not in changed and _could_reserve(partition, ask, node):
                    waiting_asks.unreserve(partition, app, ask.key)
                    return ask
        return None

    def _later(self, application: str, created: int) -> list[RunningPod]:
        since = created + 2 * RESERVATION_DELAY_MS * 1000  # the placeholders of its own time may come this late
        first = bisect.bisect(self._by_age, since, key=lambda pod: pod.created)
        return [pod for pod in self._by_age[first:] if pod.application != application]

    def reserved_node(self, ask: Request, created: int) -> str | None:
        """Return a node that was full already while the ask had headroom, if there was such a time."""
        partition = self._partition
        if not created or not _is_allowed(partition, ask, needs_quota=False):
            return None
        app = partition.applications[ask.application]
        later = self._later(app.id, created)
        if not later or not fits(ask, user_room(partition, app)) or first_node(partition, ask):
            return None
        for queue in (each for each in app.queue.path() if each.config.maximum):
            used = queue.allocated - total(p.resources for p in later if f"{p.queue}.".startswith(f"{queue.name}."))
            if not fits(ask, Resources({n: most - used.amount(n) for n, most in (queue.config.maximum or {}).items()})):
                return None
        changed = self._changed(app.id, created)
        nodes = (n for n in partition.nodes.index if n not in changed and n not in partition.node_reservations)
        return next((node for node in nodes if _could_reserve(partition, ask, node)), None)


def _by_first_ask(cluster: Cluster, names: list[str]) -> list[str]:
    """A gang asks for its real pods only when its reservation ends, shortly before the first of them starts.

    Without any pod, that was at its timeout, if it is old enough for one.
    """
    apps, settings = {app.name: app for app in cluster.applications}, cluster.settings.yunikorn
    resumed = (apps[name] for name in (settings.without_placeholders if settings else ()) if name in apps)
    ends = {app.name: app.created + app.placeholder_timeout_seconds * 1_000_000 for app in resumed}
    starts = {name: end for name, end in ends.items() if end <= (cluster.taken_at or 0)}
    for pod in cluster.running:
        if pod.started and not pod.is_placeholder and pod.application in apps and apps[pod.application].is_gang:
            starts[pod.application] = min(pod.started, starts.get(pod.application, pod.started))
    return sorted(names, key=lambda name: starts.get(name, apps[name].created)) if starts else names


def _is_allowed(partition: PartitionState, ask: Request, *, needs_quota: bool = True) -> bool:
    app = partition.applications[ask.application]
    if ask.required_node or app.can_replace(ask):
        return False
    may_run = app.state is not ApplicationState.ACCEPTED or may_start(partition, app)
    if not needs_quota:
        return may_run and fits(ask, app.queue.quota.max_set())
    return may_run and fits(ask, user_room(partition, app), app.queue.quota.head_room())


def _could_reserve(partition: PartitionState, ask: Request, node: str) -> bool:
    return ask.resources.fits_in(partition.nodes.capacity(node)) and passes(partition, ask, node)


def _aged(run: Gangs, names: Collection[str]) -> dict[str, list[Request]]:
    """Backdate the pending asks of these gangs, and return them in the order of submission."""
    found = {name: run.pending(name) for name in run.gangs if name in names}
    for ask in (ask for asks in found.values() for ask in asks):
        ask.created = -RESERVATION_DELAY_MS - 1
    for name in {ask.application for asks in found.values() for ask in asks}:
        run.partition.applications[name].waiting.sort(key=lambda each: each.order)
    return found


def _reserve(run: Gangs, ask: Request, node: str) -> None:
    app = run.partition.applications[ask.application]
    waiting_asks.reserve(run.partition, app, ask, node)
    if app.state is ApplicationState.ACCEPTED:
        app.queue.slots.set_allocating(app.id)
