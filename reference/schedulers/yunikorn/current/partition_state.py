"""The state of a YuniKorn partition, which is one cluster's nodes, queues and applications, and the updates to it.

YuniKorn's *core* decides, and its *shim* talks to Kubernetes. The core knows a pod as a ``Request``: an *ask* while it
waits, and an *allocation* once it has a node. A gang first holds its room with *placeholder* pods. A real pod that is
to replace one is *parked* until the shim confirms that the placeholder is gone. Until then, each is the other's
``link``. An ask that finds no room may *reserve* a node, which keeps other asks off it.

One pod is counted in several places: on its node, in its application, in each queue up to the root, and for its user.
The methods here keep those in step, so that the events (partition.py) and the cycle (cycle.py) need not. When a pod of
2 GPUs ends, for example, ``drop`` takes those GPUs out of all four, and raises ``epoch`` so that the asks which have
failed are tried again.

Applications are in the *leaf* queues. A leaf's ``backlog`` lists those that a cycle has to try, and must be updated
whenever their asks or allocations change. A request's ``neighbours`` are its rules between pods, such as affinity.

*Upstream*, the real YuniKorn, leaks a pod or resources in a few cases, such as an application that ends while it holds
allocations. Here the accounting stays correct, and each such place says so.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from reference.cluster import NOTHING, Resources, total
from reference.cluster.settings.yunikorn import DEFAULT_WEIGHTS
from reference.framework.choices import Choices
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.yunikorn.current.application import (
    COMPLETING_TIMEOUT_MS,
    TERMINATED_TIMEOUT_MS,
    Application,
    Obstacle,
    Request,
    StateTimer,
)
from reference.schedulers.yunikorn.current.messages import (
    AllocationRelease,
    AllocationResponse,
    Message,
    TerminationType,
    UpdatedApplication,
)
from reference.schedulers.yunikorn.current.queue import ROOT, QueueConfig, QueueState, build
from reference.schedulers.yunikorn.current.states import TRANSITIONS, ApplicationEvent, ApplicationState
from reference.schedulers.yunikorn.nodes import Nodes
from reference.schedulers.yunikorn.options import NodeOrder
from reference.schedulers.yunikorn.users import UserGroupManager

RequestId = tuple[str, str]
"""Application and key."""

Predicates = Callable[[Request, str], bool]
"""The shim's predicates plugin: whether a node accepts a request, beyond labels, taints and resources."""


@dataclass(frozen=True, slots=True)
class PartitionOptions:
    """The options of a run.

    With ``root_maximum_from_nodes`` the root's maximum is the total of the nodes. Without it the root's configuration
    applies, as in upstream's queue tests. ``repaired`` fixes the faults of upstream that are described in
    specs/yunikorn/current/findings.
    """

    node_order: NodeOrder = NodeOrder.FAIR
    root_maximum_from_nodes: bool = True
    repaired: bool = False
    preemption: bool = False
    resource_weights: tuple[tuple[str, int], ...] = DEFAULT_WEIGHTS


@dataclass(slots=True)
class Shortcuts:
    """What cycles remember so as not to repeat work."""

    shapes: dict[object, int] = field(default_factory=dict)
    """Numbers the *shapes* of asks. Asks of one shape have the same size and constraints, so the same nodes fit."""
    refused: dict[int, tuple[Request, str, set[Application]]] = field(default_factory=dict)
    """The asks that could not reserve a node, because the predicates refused the best one.

    By shape, it has one such ask, that node, and the applications to try again once an acceptable node is the best.
    """
    failed_preemptions: dict[object, tuple[object, Obstacle]] = field(default_factory=dict)
    """The ``epoch`` and count of node changes at which a preemption last failed, and why it did.

    The key is the ask's leaf, shape, priority and reserved node. An equal ask fails too until something changes.
    """
    victim_searches: dict[object, object] = field(default_factory=dict)
    """The possible victims that preemption has worked out. Any change of an allocation or queue setting clears it."""


class PartitionState:
    """The state, and the updates that several events share."""

    def __init__(self, queues: Iterable[QueueConfig], options: PartitionOptions | None = None) -> None:
        self.options = options or PartitionOptions()
        self.now = 0
        """The virtual clock, in milliseconds."""
        self.outbox: list[Message] = []
        """The undelivered messages for the shim."""

        # Queues, users and applications
        self.queues = build(queues)
        self.users = UserGroupManager()
        self.configure_limits()
        self.applications: dict[str, Application] = {}
        self._terminated: list[Application] = []
        """Applications that have completed or failed, until ``settle`` removes them."""
        self.ended: list[Application] = []
        """Applications that have left their queue. Their IDs may be reused."""
        self._arrivals = serial_numbers()
        """Serial numbers, which order the applications or requests of equal age."""

        # Nodes
        self.nodes = Nodes((), self.options.node_order, weights=self.options.resource_weights)
        self.on_node: dict[str, dict[RequestId, Request]] = {}
        """By node, its allocations and the real pods parked there whose placeholder is elsewhere."""
        self.node_reservations: dict[str, dict[RequestId, Request]] = {}
        """By node, the asks that keep others off it while they wait for room."""

        # Progress
        self.epoch = 0
        """Grows with every change that may help an ask that has failed. Until then, cycles skip that ask."""
        self.reservations_made = 0
        self.preemptions = 0
        self.shortcuts = Shortcuts()

        # What a caller may set to steer or watch a run
        self.predicates: Predicates | None = None
        self.max_preemptions: int | None = None
        """After this many asks have evicted pods, no other does. None means no limit."""
        self.choices: Choices | None = None
        """Breaks the ties between victims. With None, the pod that the core has seen last goes first."""
        self.on_refusal: Callable[[Request], None] | None = None
        """An observer of the asks that a cycle finds no node or no quota for."""

    # --- queries ---

    @property
    def root(self) -> QueueState:
        return self.queues[ROOT]

    def allocation_count(self) -> int:
        """Return the number of allocations, placeholders included."""
        return sum(len(app.allocations) for app in self.applications.values())

    def placeholder_count(self) -> int:
        """Return the number of allocated placeholders."""
        return sum(len(app.placeholders()) for app in self.applications.values())

    def used_on(self, node: str) -> Resources:
        """Return the total of the requests on ``node``."""
        return total(request.resources for request in self.on_node[node].values())

    def path_names(self, app: Application) -> list[str]:
        """Return the queue names of ``app``, from its leaf to the root."""
        return [queue.config.name for queue in app.queue.path()]

    def configure_limits(self) -> None:
        """Load the queues' user and group limits."""
        self.users.configure({name: queue.config.limits for name, queue in self.queues.items()})

    # --- messages ---

    def tell(self, message: Message) -> None:
        """Send ``message`` to the shim."""
        self.outbox.append(message)

    def ask_for(self, requests: Iterable[Request], type_: TerminationType, why: str) -> None:
        """Ask the shim to release ``requests``, if there are any, in one message."""
        releases = tuple(AllocationRelease(request.application, request.key, type_, why) for request in requests)
        if releases:
            self.shortcuts.victim_searches.clear()
            self.tell(AllocationResponse(released=releases))

    def evict(self, victims: list[Request], ask: Request) -> None:
        """Ask the shim to release ``victims`` for ``ask``, which never preempts again."""
        for victim in victims:
            victim.mark_preempted()
            victim.preemptor = ask.key
            self.applications[victim.application].queue.change_preempting(victim.resources)
        ask.triggered_preemption = True
        self.preemptions += 1
        self.ask_for(victims, TerminationType.PREEMPTED_BY_SCHEDULER, f"preempted for {ask.key}")

    # --- states ---

    def handle(self, app: Application, event: ApplicationEvent, why: str = "") -> bool:
        """Move ``app`` to its next state. Return False and change nothing if ``TRANSITIONS`` has none."""
        old, new = app.state, TRANSITIONS.get((app.state, event))
        if new is None:
            return False
        if new is old:
            return True
        app.state_timer = None
        if old is ApplicationState.RUNNING:
            app.queue.stop_running()
            if app.queue.limits.has_max_applications:  # another application may now be allowed to run
                self.epoch += 1
        app.state = new
        app.log.append(new)
        match new:
            case ApplicationState.RUNNING:
                app.queue.start_running(app.id)
            case ApplicationState.COMPLETING:
                app.state_timer = StateTimer(self.now + COMPLETING_TIMEOUT_MS, ApplicationEvent.COMPLETE)
            case ApplicationState.COMPLETED | ApplicationState.FAILED:
                app.state_timer = StateTimer(self.now + TERMINATED_TIMEOUT_MS, ApplicationEvent.EXPIRE)
                if new is ApplicationState.COMPLETED:
                    app.placeholder_timer = None
                self._terminated.append(app)
            case ApplicationState.REJECTED:
                app.state_timer = StateTimer(self.now + TERMINATED_TIMEOUT_MS, ApplicationEvent.EXPIRE)
        self.tell(UpdatedApplication(app.id, new, why))
        return True

    def settle(self) -> None:
        """Remove terminated applications, as a goroutine does upstream.

        Their allocations are released. Upstream deducts them from the queue but leaves them on the node.
        """
        for app in self._terminated:
            # It may have been removed already, and another application may have its ID.
            if self.applications.get(app.id) is app:
                self.forget_asks(app)
                left = list(app.allocations.values())
                for request in left:
                    self.drop(app, request, ended=True)
                self.ask_for(left, TerminationType.STOPPED_BY_RM, f"application {app.state.value}")
                self.leave(app)
                self.ended.append(app)
        self._terminated.clear()

    def leave(self, app: Application) -> None:
        """Remove ``app``, which holds nothing, from its queue and the partition."""
        self.users.forget(self.path_names(app), app.id, app.user)
        app.queue.forget(app)
        del self.applications[app.id]
        self.epoch += 1

    # --- asks ---

    def new_request(self, app: Application, request: Request) -> None:
        """Register a request. A placeholder counts in its group, and an application is as old as its oldest pod."""
        app.requests[request.key] = request
        app.submitted = min(app.submitted, request.created)
        if request.placeholder:
            app.data_of(request.task_group).count += 1

    def make_pending(self, app: Application, request: Request, *equal: Request) -> None:
        """Add ``request`` to the pending asks, and also the ``equal`` asks, which differ from it only in their keys."""
        key = (request.resources, request.required_node, request.constraints, request.neighbours)
        shape = self.shortcuts.shapes.setdefault(key, len(self.shortcuts.shapes))
        for ask in (request, *equal):
            ask.shape = shape
            app.add_waiting(ask)
        size = request.resources * (1 + len(equal)) if equal else request.resources
        app.pending = app.pending + size
        app.queue.change_pending(size)
        app.queue.backlog.count_asks(request.resources, 1 + len(equal))
        app.queue.backlog.update(app)

    def stop_pending(self, app: Application, request: Request) -> None:
        """Remove ``request`` from the pending asks."""
        app.remove_waiting(request)
        app.pending = app.pending - request.resources
        app.queue.change_pending(request.resources, -1)
        app.queue.backlog.count_asks(request.resources, -1)
        app.queue.backlog.update(app)

    def forget_ask(self, app: Application, key: str) -> None:
        """Remove an ask, pending or allocated, and its reservation."""
        request = app.requests.pop(key, None)
        self.unreserve(app, key)
        if request is not None and not request.allocated:
            self.stop_pending(app, request)

    def forget_asks(self, app: Application) -> None:
        """Remove all asks of ``app``."""
        for key in list(app.requests):
            self.forget_ask(app, key)

    # --- reservations ---

    def reserve(self, app: Application, request: Request, node: str) -> None:
        """Reserve ``node`` for a pending ask."""
        if app.reservations.get(request.key) == node:
            return
        self.unreserve(app, request.key)
        self.nodes.reserve(node)
        app.queue.backlog.untried_reserved.add(app)
        app.reservations[request.key] = node
        self.node_reservations.setdefault(node, {})[request.id] = request
        app.queue.reserved[app.id] = app.queue.reserved.get(app.id, 0) + 1
        request.reserved_since = self.now
        self.reservations_made += 1

    def unreserve(self, app: Application, key: str) -> None:
        """Cancel an ask's reservation, if it has one."""
        node = app.reservations.pop(key, None)
        if node is None:
            return
        on_node = self.node_reservations[node]
        del on_node[app.id, key]
        if not on_node:
            del self.node_reservations[node]
            self.nodes.unreserve(node)
        remaining = app.queue.reserved[app.id] - 1
        if remaining:
            app.queue.reserved[app.id] = remaining
        else:
            del app.queue.reserved[app.id]
            app.queue.backlog.untried_reserved.discard(app)
        self.epoch += 1

    # --- allocations ---

    def put_on(self, node: str, request: Request) -> None:
        """Put ``request`` on ``node``, even without room."""
        self.shortcuts.victim_searches.clear()
        request.node = node
        self.on_node[node][request.id] = request
        # A new pod can help an ask that has failed, if it satisfies that ask's affinity or spread rule.
        if self.nodes.take(node, request.resources, request.neighbours, request.id):
            self.epoch += 1

    def take_off(self, request: Request) -> None:
        """Take ``request`` off its node, if both are still there."""
        self.shortcuts.victim_searches.clear()
        if self.on_node.get(request.node, {}).pop(request.id, None) is not None:
            self.nodes.give(request.node, request.resources, request.neighbours, request.id)
            self.epoch += 1

    def add_usage(self, app: Application, resources: Resources) -> None:
        """Charge ``resources`` to the user and group."""
        self.users.increase(self.path_names(app), app.id, app.user, app.groups, resources)

    def drop_usage(self, app: Application, resources: Resources, ended: bool) -> None:
        """Deduct ``resources`` from the user and group. ``ended`` also stops counting the application as running."""
        self.users.decrease(self.path_names(app), app.id, app.user, resources, ended)
        if self.users.has_limits:
            self.epoch += 1

    def hold(self, app: Application, request: Request) -> None:
        """Add an allocation to its application and user. The caller updates the node and queues."""
        self.shortcuts.victim_searches.clear()
        self.add_usage(app, request.resources)
        if request.placeholder:
            app.allocated_placeholder = app.allocated_placeholder + request.resources
        else:
            app.allocated = app.allocated + request.resources
        app.submitted = min(app.submitted, request.created)
        app.allocations[request.key] = request
        # Preemption looks for victims only on the nodes that are listed here.
        app.queue.hosts.setdefault(request.priority, set()).add(request.node)
        app.queue.backlog.update(app)

    def drop(self, app: Application, request: Request, ended: bool) -> None:
        """Remove an allocation everywhere. A real pod that is parked behind it becomes pending again.

        With ``ended``, the application also stops counting as running for its user.
        """
        self.unpark(app, request)
        self.drop_sums(app, request)
        self.drop_usage(app, request.resources, ended)
        app.allocations.pop(request.key, None)
        self.give_back(app, request)
        app.queue.backlog.update(app)

    def drop_sums(self, app: Application, request: Request) -> None:
        """Deduct an allocation from its application's totals."""
        if request.placeholder:
            app.allocated_placeholder = app.allocated_placeholder - request.resources
        else:
            app.allocated = app.allocated - request.resources

    def give_back(self, app: Application, request: Request) -> None:
        """Return an allocation's resources to its node and queues."""
        self.shortcuts.victim_searches.clear()
        self.take_off(request)
        app.queue.decrease(request.resources)
        if request.preempted:
            # ``evict`` has counted it as being preempted from its queues, which is over once it is gone.
            app.queue.change_preempting(NOTHING - request.resources)
        self.epoch += 1

    def unpark(self, app: Application, placeholder: Request) -> None:
        """Make the real pod that is parked behind ``placeholder`` pending again, if there is one.

        Upstream does this only when a node is removed. Otherwise it forgets the pod, and leaks its room on another
        node.
        """
        real = placeholder.link
        if real is None:
            return
        placeholder.link = real.link = None
        self.take_off(real)
        real.node = ""
        real.allocated = False
        if app.requests.get(real.key) is real:
            self.make_pending(app, real)

    def swap(self, placeholder: Request, real: Request) -> None:
        """Replace ``placeholder`` with ``real`` on its node."""
        is_same = placeholder.resources == real.resources and placeholder.neighbours == real.neighbours
        # With an equal pod the node's amounts stay as they are, and so do all caches.
        if is_same and not self.nodes.around.nodes[real.node].devices:  # a shared GPU knows its pods by name
            here = self.on_node[real.node]
            del here[placeholder.id]
            here[real.id] = real
        else:
            self.take_off(placeholder)
            self.put_on(real.node, real)

    def resize(self, app: Application, request: Request, resources: Resources) -> None:
        """Resize an allocation, ignoring quotas."""
        delta = resources - request.resources
        self.take_off(request)
        request.resources = resources
        self.put_on(request.node, request)
        app.queue.increase(delta)
        self.add_usage(app, delta)
        if request.preempted:
            app.queue.change_preempting(delta)
        if request.placeholder:
            app.allocated_placeholder = app.allocated_placeholder + delta
        else:
            app.allocated = app.allocated + delta
        app.queue.backlog.update(app)

    # --- configuration ---

    def change_total(self, capacity: Resources, sign: int) -> None:
        """Update the root's maximum for a node that was added (1) or removed (-1)."""
        if self.options.root_maximum_from_nodes:
            before = self.root.config.maximum or NOTHING
            self.set_config(ROOT, maximum=before + capacity * sign)
        self.epoch += 1

    def set_config(self, queue: str, **changes: object) -> None:
        """Change fields of a queue's configuration. Raises KeyError for an unknown queue."""
        state = self.queues[queue]
        state.config = replace(state.config, **changes)  # type: ignore[arg-type]  # fields of QueueConfig
        self.shortcuts.victim_searches.clear()
        for queue_state in self.queues.values():
            queue_state.reconfigure()
        self.configure_limits()
        self.epoch += 1
