"""Binds the ray spec to the reference autoscaler, with a simulated cloud and GCS.

`World` performs the spec's environment actions, runs a loop, reports its changes, and shows its state as spec cells.

An order is an outstanding request to a subscriber. The environment acts only on orders, so a missing or wrong order is
a divergence. Launches of one type are interchangeable: if Ray gives an instance to another row than the spec does,
`exchange` swaps the rows and their launches. The caller sets the time, and which nodes have exceeded the idle timeout.
"""

import inspect
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from types import MappingProxyType
from typing import Any, Final

from model.language import Machine, Variation
from model.results.trace import Value
from reference.schedulers.ray.autoscaler import Autoscaler
from reference.schedulers.ray.edition import Edition as Release
from reference.schedulers.ray.fake import FakeCloud, FakeGcs, FakeInstaller
from reference.schedulers.ray.instance_manager.config import AutoscalingConfig, ReconcileConfig
from reference.schedulers.ray.instance_manager.instance import InstanceUpdateEvent, ManagedInstance, ReconcileError
from reference.schedulers.ray.instance_manager.life_cycle import OVER
from reference.schedulers.ray.instance_manager.observed import HEAD_RESOURCE, ClusterState, RayNode, RayNodeStatus
from reference.schedulers.ray.instance_manager.provider import CloudInstance, LaunchNodeError, TerminateNodeError
from reference.schedulers.ray.instance_manager.subscribers import INSTALL_ATTEMPTS
from reference.schedulers.ray.request import InstanceStatus as Ray
from reference.schedulers.ray.request import NodeKind, NodeTypeConfig, ResourceRequest
from specs._support.walking import Call, Divergence
from specs.ray.current import terminations_first
from specs.ray.design import Instance, Loop, Node, Order
from specs.ray.life_cycle import HAS_CLOUD_INSTANCE, Status
from specs.ray.parameters import CheckedParameters, Edition, Timers

WORKER: Final = "worker"
SECOND: Final = "second"
IDLE_S: Final = 60.0
TIME_OUT_S: Final = 10.0
"""The timeout of every state that has one."""
NEVER_S: Final = 10.0**9
PAUSE_MS: Final = 1
"""The time between consecutive loops. Ten thousand loops, more than any test runs, reach no timeout."""
JUMP_MS: Final = int(2 * TIME_OUT_S * 1000)
"""Longer than any timeout."""
_NODES: Final = {RayNodeStatus.DRAINING: Node.DRAINING, RayNodeStatus.DEAD: Node.DEAD}
_CALLS_RAY: Final = (Ray.RAY_STOP_REQUESTED, Ray.RAY_INSTALLING)
_OWNED: Final = frozenset(status.name for status in HAS_CLOUD_INSTANCE)


def scope_of(machine: Machine) -> CheckedParameters:
    """Return a machine's scope. Raise ValueError for parameters that are not bound."""
    # A direct call or a user's variation lacks `parameters`, but knows the call of `ray` that it came from.
    call = machine.origin
    if call is None:
        raise ValueError(f"the binding requires the spec ray or a variation of it, not {machine.name}")
    bound = inspect.signature(call.func).bind(*call.args, **call.keywords)
    bound.apply_defaults()
    given = bound.arguments
    scope = CheckedParameters(**{**given, "edition": Edition(given["edition"]), "timers": Timers(given["timers"])})
    if scope.split or scope.late_launches:
        raise ValueError("the binding requires split=false and late_launches=0")
    return scope


def release_of(scope: CheckedParameters) -> Release:
    """Return the Ray release of an edition."""
    return Release.CURRENT if scope.current else Release.DESIGN


def subject_for(scope: CheckedParameters) -> AutoscalingConfig:
    """Return the configuration for a scope: worker groups whose nodes have one CPU."""
    out = TIME_OUT_S if scope.timeouts else NEVER_S
    sizes = scope.max_workers, scope.min_workers
    groups = {name: NodeTypeConfig(name, {"CPU": 1.0}, *sizes) for name in (WORKER, SECOND)[: scope.types]}
    return AutoscalingConfig(
        node_types={"head": NodeTypeConfig("head", {}, 1), **groups},
        max_num_nodes=scope.max_nodes + 1 if scope.max_nodes else None,
        upscaling_speed=scope.upscaling_speed,
        max_concurrent_launches=scope.max_concurrent_launches,
        idle_timeout_s=IDLE_S,
        disable_node_updaters=scope.kuberay,
        reconcile=ReconcileConfig(
            request_status_timeout_s=out,
            allocate_status_timeout_s=out if scope.timers is Timers.FREE else NEVER_S,
            ray_install_status_timeout_s=out,
            terminating_status_timeout_s=out,
            ray_stop_requested_status_timeout_s=out,
            max_num_retry_request_to_allocate=scope.retries,
        ),
    )


Rows = Mapping[str, ManagedInstance]


@dataclass(frozen=True, slots=True)
class Change:
    """A loop's change to an instance. ``source`` is None for a new one."""

    instance: str
    source: Status | None
    target: Status


@dataclass(frozen=True, slots=True)
class Ran:
    """A loop's changes in order. ``error`` says why it ended early."""

    changes: tuple[Change, ...]
    error: str


@dataclass(slots=True)
class _Fault:
    """The last subscriber, which raises on its ``left``-th notification."""

    left: int | None = None

    def notify(self, events: Iterable[InstanceUpdateEvent], now_ms: int) -> None:
        if self.left:
            self.left -= 1
            if not self.left:
                raise ReconcileError("a subscriber has failed")


class World:
    """An autoscaler and its environment.

    ``row`` maps instances to rows of the spec. ``orders`` has each instance's outstanding order and launch request.
    ``unheard`` lists instances whose launch error named another request in the last loop.
    """

    def __init__(self, machine: Machine) -> None:
        scope = scope_of(machine)
        self.config = subject_for(scope)
        self.names = machine.sorts[Instance].names
        self._second = self.names[len(self.names) - len(self.names) // 2 :] if scope.types > 1 else ()
        published = Variation(machine).state.phases()
        self.phases: tuple[Loop, ...] = terminations_first(published) if scope.current else published
        self.cloud, self.gcs = FakeCloud(), FakeGcs()
        self.installs = FakeInstaller()
        self.autoscaler = Autoscaler(self.cloud, self.gcs, self.installs, release_of(scope))
        self._fault = _Fault()
        self.autoscaler.manager.subscribe(self._fault)
        self.row: dict[str, str] = {}
        self.orders: dict[str, tuple[Order, str]] = {}
        self.unheard: set[str] = set()
        self._calls: dict[str, InstanceUpdateEvent] = {}
        """The update behind each drain or installation. The spec decides later that one fails, so it is sent again."""
        self.now_ms, self._nodes = 0, 0
        self.pending = self.constraint = 0
        self.cloud.instances["head"] = CloudInstance("head", "head", NodeKind.HEAD)
        self.loop()  # finds the head before Ray runs there, so nothing is scaled yet
        self.gcs.nodes["head"] = RayNode("head", "head", "head", total={HEAD_RESOURCE: 1}, available={HEAD_RESOURCE: 1})

    # ---- a loop

    def loop(
        self,
        pause_ms: int = PAUSE_MS,
        stuck: Mapping[str, float] = MappingProxyType({}),
        idle: Collection[str] | None = None,
    ) -> Ran:
        """Run a loop ``pause_ms`` after the last one.

        ``stuck`` overrides timeouts, in seconds. ``idle`` lists the rows past the idle timeout, or is None for all.
        """
        self.now_ms += pause_ms
        rows = {self.managed(instance).cloud_instance: row for instance, row in self.row.items()}
        for name, node in self.gcs.nodes.items():
            long = node.available == node.total and (idle is None or rows.get(node.cloud_instance) in idle)
            self.gcs.nodes[name] = replace(node, idle_ms=int(IDLE_S * 1000) + 1 if long and node.status.is_up else 0)
        one = ResourceRequest((("CPU", 1.0),))
        self.gcs.cluster = ClusterState(requests=((one, self.pending),), constraints=((one, self.constraint),))
        before = {each.id: each for each in self.autoscaler.instances}
        self.cloud.launches, self.cloud.terminations, self.gcs.drained = [], [], []
        self.installs.attempts.clear()
        reconcile = replace(self.config.reconcile, **dict(stuck))  # type: ignore[arg-type]  # only time outs
        done = self.autoscaler.loop(replace(self.config, reconcile=reconcile), self.now_ms)
        self.row = {i: row for i, row in self.row.items() if before[i].status not in OVER}
        self._note_orders(before)
        self._calls |= {event.instance: event for event in done.events if event.status in _CALLS_RAY}
        return Ran(tuple(self._changes(done.events, before)), done.error)

    def cut_short(self, updates: int | None) -> None:
        """Make later loops fail after this many updates of the instance manager, or never if None."""
        self._fault.left = updates
        self.cloud.is_down = updates == 0

    def _changes(self, events: Iterable[InstanceUpdateEvent], before: Rows) -> Iterator[Change]:
        was = {name: Status[each.status.value] for name, each in before.items()}
        for event in events:
            there = self.autoscaler.manager.get(event.instance)
            if there is not None and there.kind is not NodeKind.HEAD:
                yield Change(event.instance, was.get(event.instance), Status[event.status.value])
                was[event.instance] = Status[event.status.value]

    def _note_orders(self, before: Rows) -> None:
        """Record the loop's orders, and drop errors that were read and orders for earlier states."""
        moved = [e for e in self.autoscaler.instances if e.id not in before or e.history != before[e.id].history]
        failed = {i: request for i, (order, request) in self.orders.items() if order is Order.FAILED}
        outstanding = [
            (e.type, self.orders[e.id]) for e in moved if e.id in self.orders and _was_allocated(e, before[e.id])
        ]
        self.orders = {i: order for i, order in self.orders.items() if i not in {e.id for e in moved} | failed.keys()}
        heirs = self._heirs(outstanding)
        self.orders |= heirs
        inherited = {instance for instance, (order, _) in heirs.items() if order is Order.FAILED}
        self.unheard = inherited | {i for i, r in failed.items() if r and r != self.managed(i).launch_request}
        self._note_new_orders(moved)

    def _heirs(self, outstanding: list[tuple[str, tuple[Order, str]]]) -> dict[str, tuple[Order, str]]:
        """If a row received another row's instance, that other row inherits its outstanding launch."""
        waits = [e for e in self.instances.values() if e.status is Ray.REQUESTED and e.id not in self.orders]
        heirs: dict[str, tuple[Order, str]] = {}
        for kind in self.config.node_types:
            orders = (order for of, order in outstanding if of == kind)
            heirs |= zip((e.id for e in waits if e.type == kind), orders, strict=False)
        return heirs

    def _note_new_orders(self, moved: list[ManagedInstance]) -> None:
        """Record what this loop has asked of the cloud, of Ray and of the installer."""
        for request, kind, count in self.cloud.launches:
            asked = [e for e in moved if e.status is Ray.REQUESTED and (e.launch_request, e.type) == (request, kind)]
            self.orders |= {e.id: (Order.ASKED, request) for e in asked[:count]}
        drained = dict(self.gcs.drained)
        for each in moved:
            match each.status:
                case Ray.TERMINATING if each.cloud_instance in self.cloud.terminations:
                    self.orders[each.id] = Order.ASKED, ""
                case Ray.RAY_STOP_REQUESTED if each.node_id in drained:
                    self.orders[each.id] = Order.ASKED if drained[each.node_id] else Order.FORCED, ""
                case Ray.RAY_INSTALLING if self.installs.attempts[each.cloud_instance]:
                    self.orders[each.id] = Order.ASKED, ""

    # ---- observations

    @property
    def instances(self) -> dict[str, ManagedInstance]:
        """Return the instances that have rows, oldest first."""
        return {each.id: each for each in self.autoscaler.instances if each.id in self.row}

    def observed(self, ahead: Mapping[str, int] = MappingProxyType({})) -> dict[str, Value]:
        """Return the state as cells of the spec, without the last ``ahead`` changes of each instance."""
        rows = {
            self.row[n]: replace(e, history=e.history[: len(e.history) - ahead.get(n, 0)])
            for n, e in self.instances.items()
        }
        owned = {each.cloud_instance for each in rows.values() if each.status.value in _OWNED}
        seen: dict[str, Value] = {"pending": self.pending}
        seen["extra"] = sum(name not in owned and name != "head" for name in self.cloud.instances)
        for name in self.names:
            each = rows.get(name)
            there = each is not None and each.cloud_instance in owned & self.cloud.instances.keys()
            seen[f"status[{name}]"] = each.status.value if each else Status.ABSENT.name
            seen[f"tries[{name}]"] = tries(each)
            seen[f"cloud[{name}]"] = there
            seen[f"node[{name}]"] = self.shown_node(each).name if there else Node.NONE.name
        return seen

    def shown_orders(self) -> dict[str, Value]:
        """Return the outstanding orders as cells of the spec."""
        orders = {row: self.orders[instance][0] for instance, row in self.row.items() if instance in self.orders}
        return {f"order[{name}]": orders.get(name, Order.NONE).name for name in self.names}

    def shown_node(self, each: ManagedInstance | None) -> Node:
        node = self._node_of(each.id) if each and each.cloud_instance else None
        if node is None:
            return Node.NONE
        busy = Node.IDLE if node.available == node.total else Node.BUSY
        return _NODES.get(node.status, busy)

    # ---- environment

    def happen(self, call: Call) -> None:
        """Perform an environment action. Raise Divergence if it lacks an order."""
        arguments = [self.instance_of(name) for name in call[1] if name in self.names]
        values = [name for name in call[1] if name not in self.names]
        getattr(self, f"_{call[0]}")(*arguments, *values)

    def exchange(self, instance: str, other: str) -> None:
        """Swap the rows of two instances."""
        self.row[instance], self.row[other] = self.row[other], self.row[instance]

    def may_be(self, instance: str, row: str) -> bool:
        """Whether the row is one of the instance's worker group."""
        return (row in self._second) == (self.managed(instance).type == SECOND)

    def prefer(self, group: str) -> None:
        """List one worker group first, which breaks ties between identical groups."""
        types = {group: self.config.node_types[group], **self.config.node_types}
        self.config = replace(self.config, node_types=types)

    def waits_for_another(self, row: str) -> bool:
        """Whether the row's outstanding launch belongs to another row's request."""
        instance = self.instance_of(row)
        return instance in self.orders and self.orders[instance][1] != self.managed(instance).launch_request

    def instance_of(self, row: str) -> str:
        """Return the row's current instance."""
        return next(instance for instance, name in self.row.items() if name == row)

    def managed(self, instance: str) -> ManagedInstance:
        found = self.autoscaler.manager.get(instance)
        assert found is not None
        return found

    def _node_of(self, instance: str) -> RayNode | None:
        cloud = self.managed(instance).cloud_instance
        return next((node for node in self.gcs.nodes.values() if node.cloud_instance == cloud), None)

    def _change(self, instance: str, **values: Any) -> None:
        """Update an instance's Ray node. Its job is pending again unless the node stays up."""
        node = self._node_of(instance)
        assert node is not None
        if not values.get("status", node.status).is_up and node.status.is_up:
            self.pending += node.available != node.total
        self.gcs.nodes[node.id] = replace(node, **values)

    def _submit_job(self) -> None:
        self.pending += 1

    def _place_job(self, instance: str) -> None:
        self.pending -= 1
        self._change(instance, available={"CPU": 0.0})

    def _finish_job(self, instance: str) -> None:
        self._change(instance, available={"CPU": 1.0})

    def _request_resources(self, size: str) -> None:
        self.constraint = int(size)

    def _take(self, instance: str, what: str, *kinds: Order) -> str:
        """Carry out an instance's order, and return its launch request."""
        order, request = self.orders.pop(instance, (Order.NONE, ""))
        if order not in (kinds or (Order.ASKED,)):
            raise Divergence(f"{self.row[instance]}: Ray has not asked for {what}: {order.name}")
        return request

    def _change_max_workers(self, to: str) -> None:
        types = {**self.config.node_types, WORKER: replace(self.config.node_types[WORKER], max_workers=int(to))}
        self.config = replace(self.config, node_types=types)

    def _launch_instance(self, instance: str) -> None:
        self._take(instance, "a launch")
        self.cloud.start(self.managed(instance).type)

    def _fail_launch(self, instance: str) -> None:
        request = self._take(instance, "a launch")
        self.orders[instance] = Order.FAILED, request
        self.cloud.errors.append(LaunchNodeError(request, self.managed(instance).type, 1))

    def _lose_order(self, instance: str) -> None:
        """Drop an order without a result or an error."""
        self._take(instance, "anything", Order.ASKED, Order.FORCED)

    def _start_ray(self, instance: str) -> None:
        if not self.config.disable_node_updaters:
            self._take(instance, "an installation")
        self._start_ray_late(instance)

    def _start_ray_late(self, instance: str) -> None:
        self._nodes += 1
        cloud, kind = self.managed(instance).cloud_instance, self.managed(instance).type
        one = {"CPU": 1.0}
        self.gcs.nodes[f"n{self._nodes}"] = RayNode(f"n{self._nodes}", cloud, kind, total=one, available=one)

    def _fail_install(self, instance: str) -> None:
        self._take(instance, "an installation")
        self.orders[instance] = Order.FAILED, ""
        self.installs.fails[self.managed(instance).cloud_instance] = INSTALL_ATTEMPTS
        self.autoscaler.installer.notify([self._calls.pop(instance)], self.now_ms)

    def _accept_drain(self, instance: str) -> None:
        node = self._node_of(instance)
        idle = node is not None and node.available == node.total
        self._take(instance, "a drain", Order.FORCED, *((Order.ASKED,) if idle else ()))
        self._change(instance, status=RayNodeStatus.DRAINING)

    def _refuse_drain(self, instance: str) -> None:
        self._take(instance, "a drain that may be refused")
        self.orders[instance] = Order.FAILED, ""
        self.gcs.refuses.add(self.managed(instance).node_id)
        self.autoscaler.stopper.notify([self._calls.pop(instance)], self.now_ms)
        self.gcs.refuses.clear()

    def _drain_unasked(self, instance: str) -> None:
        self._change(instance, status=RayNodeStatus.DRAINING)

    def _stop_ray(self, instance: str) -> None:
        self._change(instance, status=RayNodeStatus.DEAD)

    _kill_ray = _stop_ray

    def _forget_node(self, instance: str) -> None:
        node = self._node_of(instance)
        assert node is not None
        del self.gcs.nodes[node.id]

    def _terminate_instance(self, instance: str) -> None:
        self._take(instance, "a termination")
        self._lose_instance(instance)

    def _lose_instance(self, instance: str) -> None:
        self.orders.pop(instance, None)
        if (node := self._node_of(instance)) is not None:
            self._change(instance, status=RayNodeStatus.DEAD)
            del self.gcs.nodes[node.id]
        del self.cloud.instances[self.managed(instance).cloud_instance]

    def _fail_termination(self, instance: str) -> None:
        self._take(instance, "a termination")
        self.orders[instance] = Order.FAILED, ""
        self.cloud.errors.append(TerminateNodeError(self.managed(instance).cloud_instance))


def _was_allocated(now: ManagedInstance, before: ManagedInstance) -> bool:
    return before.status is Ray.REQUESTED and bool(now.times(Ray.ALLOCATED))


def tries(each: ManagedInstance | None) -> int:
    """Return how many launches of a not yet allocated instance timed out."""
    if each is None or each.status not in (Ray.QUEUED, Ray.REQUESTED):
        return 0
    return len(each.times(Ray.REQUESTED)) - (each.status is Ray.REQUESTED)
