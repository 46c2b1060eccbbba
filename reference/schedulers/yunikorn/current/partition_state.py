"""The state of a YuniKorn *partition*, which is one cluster's nodes, queues and applications.

YuniKorn's *core* decides, and its *shim* talks to Kubernetes. This is the core's state. It knows a pod as a
``Request``: an *ask* while it waits, and an *allocation* once it has a node. A gang first holds its room with
*placeholder* pods, which its real pods then replace.

For example, when a pod is created, the core adds an ask to the pod's entry in ``applications``. A cycle finds a node,
moves the request to ``on_node``, and puts a message into ``outbox``, on which the shim binds the pod.

This file has the data, and the few updates that concern the whole partition: messages, users' usage and the queues'
configuration. Asks are changed in waiting_asks.py, allocations in accounting.py, and applications in life_cycle.py.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from reference.cluster import NOTHING, Resources, total
from reference.cluster.settings.yunikorn import DEFAULT_WEIGHTS
from reference.framework.choices import Choices
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.yunikorn.current.application import (
    Application,
    Obstacle,
    Request,
)
from reference.schedulers.yunikorn.current.messages import (
    AllocationRelease,
    AllocationResponse,
    Message,
    TerminationType,
)
from reference.schedulers.yunikorn.current.queue import ROOT, QueueConfig, QueueState, build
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

    With ``root_maximum_from_nodes`` the root queue's maximum is the total of the nodes. Without it the root's
    configuration applies, as in YuniKorn's own tests of queues. ``repaired`` fixes the faults of the real YuniKorn that
    are described in specs/yunikorn/current/findings.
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
    """The ``Progress.epoch`` and count of node changes at which a preemption last failed, and why it did.

    The key is the ask's queue, shape, priority and reserved node. An equal ask fails too until something changes.
    """
    victim_searches: dict[object, object] = field(default_factory=dict)
    """The possible victims that preemption has worked out. Any change of an allocation or queue setting clears it."""


@dataclass(slots=True)
class Progress:
    """Counters that only grow, so that comparing two readings tells whether something has happened."""

    epoch: int = 0
    """Grows with every change that may help an ask that has failed. Until then, cycles skip that ask."""
    reservations_made: int = 0
    preemptions: int = 0
    """How many asks have evicted pods."""


@dataclass(slots=True)
class Steering:
    """What a caller may set to steer or watch a run."""

    predicates: Predicates | None = None
    """With None, every node accepts."""
    max_preemptions: int | None = None
    """After this many asks have evicted pods, no other does. None means no limit."""
    choices: Choices | None = None
    """Breaks the ties between victims. With None, the pod that the core has seen last goes first."""
    on_refusal: Callable[[Request], None] | None = None
    """An observer of the asks that a cycle finds no node or no quota for."""


@dataclass(slots=True)
class Departures:
    """The applications that have completed or failed, on their way out."""

    terminated: list[Application] = field(default_factory=list)
    """Those that are still in their queue, until the present event has been handled."""
    ended: list[Application] = field(default_factory=list)
    """Those that have left their queue, until they expire. Their IDs may be reused."""


class PartitionState:
    """The state of one partition. ``queues`` must list a parent before its children."""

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
        self.departures = Departures()
        self._arrivals = serial_numbers()
        """Serial numbers, which order the applications or requests of equal age."""

        # Nodes
        self.nodes = Nodes((), self.options.node_order, weights=self.options.resource_weights)
        self.on_node: dict[str, dict[RequestId, Request]] = {}
        """By node, its allocations, and the real pods that hold room there while their placeholder elsewhere goes."""
        self.node_reservations: dict[str, dict[RequestId, Request]] = {}
        """By node, the asks that keep others off it while they wait for room."""

        # Our own additions, which the real core does not have
        self.progress = Progress()
        self.shortcuts = Shortcuts()
        self.steering = Steering()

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
        """Return the queue names of ``app``, from its own queue up to the root."""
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
            self.shortcuts.victim_searches.clear()  # a pod that is going is no longer a possible victim
            self.tell(AllocationResponse(released=releases))

    # --- users ---

    def add_usage(self, app: Application, resources: Resources) -> None:
        """Charge ``resources`` to the user and group."""
        self.users.increase(self.path_names(app), app.id, app.user, app.groups, resources)

    def drop_usage(self, app: Application, resources: Resources, ended: bool) -> None:
        """Deduct ``resources`` from the user and group. ``ended`` also stops counting the application as running."""
        self.users.decrease(self.path_names(app), app.id, app.user, resources, ended)
        if self.users.has_limits:  # the user may now be below a limit
            self.progress.epoch += 1

    # --- configuration ---

    def change_total(self, capacity: Resources, sign: int) -> None:
        """Update the root's maximum for a node that was added (1) or removed (-1)."""
        if self.options.root_maximum_from_nodes:
            before = self.root.config.maximum or NOTHING
            self.set_config(ROOT, maximum=before + capacity * sign)
        self.progress.epoch += 1

    def set_config(self, queue: str, **changes: object) -> None:
        """Change fields of a queue's configuration. Raises KeyError for an unknown queue."""
        state = self.queues[queue]
        state.config = replace(state.config, **changes)  # type: ignore[arg-type]  # fields of QueueConfig
        self.shortcuts.victim_searches.clear()
        # A queue's limits and order also depend on the queues around it, so all are renewed.
        for queue_state in self.queues.values():
            queue_state.reconfigure()
        self.configure_limits()
        self.progress.epoch += 1
