"""What a Ray cluster does next: demand starts, the autoscaler scales, work ends, and idle nodes time out.

Tasks, actors and placement groups start whole. Only a group that has lost a node holds bundles while it waits. Starts
and launches take seconds, so work ends and timeouts pass only while neither is possible.
"""

import enum
import itertools
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from reference.schedulers.ray.amounts import amount_text
from reference.schedulers.ray.arithmetic import Amount
from reference.schedulers.ray.edition import Edition
from reference.schedulers.ray.holdings import UNIT, Holding, exact, free_devices, group_of, holdings_of, take_devices
from reference.schedulers.ray.limits import initial_nodes
from reference.schedulers.ray.node import SchedulingNode, Source, TerminationCause
from reference.schedulers.ray.reply import SchedulingReply
from reference.schedulers.ray.request import (
    GPU,
    IMPLICIT_PREFIX,
    GangResourceRequest,
    Instance,
    InstanceStatus,
    ResourceRequest,
    SchedulingRequest,
    Strategy,
)
from reference.schedulers.ray.scheduler import merged_by_affinity, schedule, try_schedule
from reference.schedulers.ray.slack import inexact_resources, with_slack_on_nodes

_FOREVER_MS: Final = 2**80


@dataclass(frozen=True, slots=True)
class Demand:
    """A placement group, or ``count`` equal tasks or actors. ``bundles`` must each fit one node."""

    name: str
    bundles: tuple[ResourceRequest, ...]
    count: int = 1
    group: GangResourceRequest | None = None


@dataclass(frozen=True, slots=True)
class State:
    """The nodes by name, what is held on them, and how much of each demand still waits."""

    nodes: frozenset[str]
    holdings: frozenset[Holding]
    waiting: tuple[int, ...]


class Kind(enum.Enum):
    """The kind of an event."""

    START = enum.auto()
    SCALE = enum.auto()
    FINISH = enum.auto()
    TIMEOUT = enum.auto()


@dataclass(frozen=True, slots=True)
class Event:
    """``subject`` is the demand, the work or the node."""

    kind: Kind
    subject: str = ""


def request_name(request: ResourceRequest, unit: int) -> str:
    """Return the name of tasks and actors with this request."""
    amounts = (f"{name}: {amount_text(name, amount / unit)}" for name, amount in request.bundle)  # float: shown only
    return "{" + ", ".join(amounts) + "}"


def demands_of(request: SchedulingRequest) -> list[Demand]:
    """Return the demand that needs nodes. Tasks that wait inside a placement group do not."""
    found = [
        Demand(gang.name, tuple(each for each, _ in merged_by_affinity(gang, Edition.CURRENT)), 1, gang)
        for gang in request.gangs
    ]
    counts, names = Counter[ResourceRequest](), Counter[str]()
    for each, count in request.requests:
        if not any(map(group_of, each.asked)):
            counts[each] += count
    for each, count in (+counts).items():
        names[name := request_name(each, request.arithmetic.unit)] += 1
        found.append(Demand(name if names[name] == 1 else f"{name}.{names[name]}", (each,), count))
    return found


class Dynamics:
    """The transitions of one cluster. The work of the owners in ``staying`` never ends."""

    def __init__(self, request: SchedulingRequest, staying: Collection[str] = ()) -> None:
        self.request, self.staying, self.unit = request, frozenset(staying), request.arithmetic.unit
        self.demands = demands_of(request)
        self._inexact = inexact_resources(request)
        self.instances = {each.name: each for each in _running(request)}
        """The nodes of the input and those launched since, without any work."""
        self.totals = {name: exact(each.total.items(), self.unit) for name, each in self.instances.items()}
        running = replace(
            request, instances=tuple(i for i in request.instances if i.status is InstanceStatus.RAY_RUNNING)
        )
        waiting = tuple(each.count for each in self.demands)
        self.initial = State(frozenset(self.instances), frozenset(holdings_of(running)), waiting)
        self._apart = {each.name: label for each in self.demands for label in {b.anti_affinity for b in each.bundles}}
        # A request in JSON can state a group's label without its bundles.
        marked = {(each.name, label) for each in running.instances for label in each.dynamic_labels}
        held = {(each.owner, each.node) for each in self.initial.holdings}
        bare = {(name, node) for name, own in self._apart.items() for node, label in marked if label == own} - held
        self.initial = replace(self.initial, holdings=self.initial.holdings | {Holding(*each, ()) for each in bare})

    def successors(self, state: State) -> Iterator[tuple[Event, State]]:
        """Yield each possible event with its result."""
        view = self.view(state)
        quick = [
            (Event(Kind.START, self.demands[i].name), after)
            for i, left in enumerate(state.waiting)
            if left
            for after in self.starts(state, i, view)
        ]
        if (scaled := self.scaled(state, schedule(view))) != state:
            quick.append((Event(Kind.SCALE), scaled))
        yield from quick
        if not quick:
            for owner in sorted(self.ending(state)):
                yield Event(Kind.FINISH, owner), without(state, {owner})
            for node in sorted(state.nodes - {each.node for each in state.holdings}):
                if (after := self.scaled(state, schedule(self.view(state, {node})))) != state:
                    yield Event(Kind.TIMEOUT, node), after

    def holders(self, state: State) -> set[str]:
        """Return the placement groups that hold bundles while they wait for others."""
        groups = {each.name for each, left in zip(self.demands, state.waiting, strict=True) if left and each.group}
        return groups & {each.owner for each in state.holdings}

    def ending(self, state: State) -> set[str]:
        """Return the owners whose work ends by itself."""
        return {each.owner for each in state.holdings} - self.staying - self.holders(state)

    def view(self, state: State, expired: Collection[str] = ()) -> SchedulingRequest:
        """Return the autoscaler's input. The idle timeouts of the ``expired`` nodes have passed."""
        held = by_node(state)
        instances = []
        for name in sorted(state.nodes):
            node = self.instances[name]
            if name in held:
                labels = {label: "" for each in held[name] if (label := self._apart.get(each.owner))}
                free = {key: self._amount(amount) for key, amount in self.free(name, held[name]).items()}
                node = replace(node, available=free, dynamic_labels=labels)
            elif name in expired:
                node = replace(node, idle_ms=_FOREVER_MS)
            instances.append(node)
        left = [(each, count) for each, count in zip(self.demands, state.waiting, strict=True) if count]
        return replace(
            self.request,
            instances=tuple(instances),
            gangs=tuple(each.group for each, _ in left if each.group),
            requests=tuple((each.bundles[0], count) for each, count in left if not each.group),
        )

    def free(self, node: str, holdings: Iterable[Holding]) -> dict[str, int]:
        """Return what these holdings leave of a node."""
        free = dict(self.totals[node])
        for name, amount in (pair for each in holdings for pair in each.amounts):
            free[name] = max(free.get(name, UNIT * name.startswith(IMPLICIT_PREFIX)) - amount, 0)
        return free

    def scaled(self, state: State, reply: SchedulingReply) -> State:
        """Apply a decision of the autoscaler."""
        nodes = set(state.nodes) - {each.instance for each in reply.to_terminate}
        for kind, count in reply.to_launch.items():
            config = self.request.node_types[kind]
            names = (name for n in itertools.count(1) if (name := f"{kind}-new-{n}") not in state.nodes)
            for name in itertools.islice(names, count):
                nodes.add(name)
                self.instances[name] = Instance(
                    name,
                    kind,
                    total=config.resources,
                    available=config.resources,
                    labels=config.labels,
                    launch_config_hash=config.launch_config_hash,
                )
                self.totals[name] = exact(config.resources.items(), self.unit)
        return State(frozenset(nodes), frozenset(each for each in state.holdings if each.node in nodes), state.waiting)

    def starts(self, state: State, index: int, view: SchedulingRequest | None = None) -> Iterator[State]:
        """Yield the ways in which one of a demand can start on the present nodes."""
        demand, held = self.demands[index], by_node(state)
        view = with_slack_on_nodes(replace(view or self.view(state), max_num_nodes=0), self._inexact)
        nodes, counted = initial_nodes(view, Edition.CURRENT), [(each, 1) for each in demand.bundles]
        owners = {each.owner for each in state.holdings}
        names = (f"{demand.name} #{n}" for n in itertools.count(1))
        owner = demand.name if demand.group else next(each for each in names if each not in owners)
        waiting = tuple(left - (i == index) for i, left in enumerate(state.waiting))
        for candidates in [nodes] if demand.group else [[each] for each in nodes]:
            packed, left = try_schedule(candidates, counted, Source.PENDING_DEMAND, view, Edition.CURRENT)
            new = [] if left else [self._holding(owner, demand, each, held) for each in packed if any(each.scheduled)]
            if not left and all(new):
                yield State(state.nodes, _joined(state.holdings, filter(None, new)), waiting)

    def gpu_amounts(self, demand: Demand, bundle: ResourceRequest) -> list[int]:
        """Return the GPU amounts that a raylet allocates for a bundle. STRICT_PACK has merged several into it."""
        parts = [bundle]
        if demand.group and demand.group.strategy is Strategy.STRICT_PACK:
            parts = [each for each in demand.group.requests if each.label_selectors == bundle.label_selectors]
        return [exact(each.bundle, self.unit).get(GPU, 0) for each in parts]

    def _holding(
        self, owner: str, demand: Demand, node: SchedulingNode, held: Mapping[str, list[Holding]]
    ) -> Holding | None:
        bundles = [each for each, count in node.scheduled[Source.PENDING_DEMAND] for _ in range(count)]
        amounts = Counter[str]()
        for each in bundles:
            amounts.update(exact(each.bundle, self.unit))
        free = free_devices(self.totals[node.instance], held.get(node.instance, ()))
        devices = take_devices(free, [amount for each in bundles for amount in self.gpu_amounts(demand, each)])
        return None if devices is None else Holding(owner, node.instance, tuple(sorted(amounts.items())), devices)

    def _amount(self, amount: int) -> Amount:
        return amount if self.unit == UNIT else amount * self.unit / UNIT  # float: as the GCS reports it


def by_node(state: State) -> dict[str, list[Holding]]:
    """Return the holdings of each node that has any."""
    found = defaultdict[str, list[Holding]](list)
    for each in state.holdings:
        found[each.node].append(each)
    return dict(found)


def without(state: State, owners: Collection[str]) -> State:
    """Return the state after the work of ``owners`` has ended."""
    return replace(state, holdings=frozenset(each for each in state.holdings if each.owner not in owners))


def evicted_nodes(reply: SchedulingReply) -> list[str]:
    """Return the nodes that the autoscaler terminates whether they are idle or not."""
    return [each.instance for each in reply.to_terminate if each.instance and each.cause is not TerminationCause.IDLE]


def _joined(holdings: frozenset[Holding], new: Iterable[Holding]) -> frozenset[Holding]:
    """A rescheduled bundle may equal one that its group holds on the same node, and both must count."""
    joined = set(holdings)
    for each in new:
        while each in joined:
            joined.remove(each)
            each = replace(
                each, amounts=tuple((n, 2 * a) for n, a in each.amounts), devices=tuple(2 * d for d in each.devices)
            )
        joined.add(each)
    return frozenset(joined)


def _running(request: SchedulingRequest) -> Iterator[Instance]:
    """A node that is being launched is assumed to arrive."""
    for each in request.instances:
        config = request.node_types.get(each.node_type)
        if each.status is InstanceStatus.RAY_RUNNING:
            total = {name: amount for name, amount in each.total.items() if not group_of(name)}
            yield replace(each, total=total, available=total, dynamic_labels={}, idle_ms=0)
        elif each.status.may_run_ray and config:
            own = config.resources
            yield replace(
                each, status=InstanceStatus.RAY_RUNNING, total=own, available=own, labels=config.labels, idle_ms=0
            )
