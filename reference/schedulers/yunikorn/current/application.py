"""An application in the core: its requests, allocations and placeholder counters.

As upstream, one object is first the ask and then the allocation. ``PlaceholderData`` decides whether a real ask waits
for a placeholder. ``partition_state.py`` does the accounting for nodes, queues and users.
"""

import bisect
import enum
from dataclasses import dataclass, field
from typing import Final

from reference.cluster import ALONE, NOTHING, Constraints, GangStyle, InterPodConstraints, Resources
from reference.schedulers.yunikorn.current.messages import Allocation
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.current.states import ApplicationEvent, ApplicationState

DEFAULT_TIMEOUT_MS: Final = 15 * 60 * 1000
COMPLETING_TIMEOUT_MS: Final = 30 * 1000
TERMINATED_TIMEOUT_MS: Final = 72 * 60 * 60 * 1000


class Obstacle(enum.Enum):
    """Why preemption does not place an ask."""

    DISABLED = "preemption is disabled"
    NO_GUARANTEE = "it cannot preempt, because its queue has no guaranteed resources"
    NEVER = "it cannot preempt, because its preemptionPolicy is Never"
    GUARANTEE_USED = "it cannot preempt, because its queue would exceed its guarantee"
    NO_VICTIMS = "it cannot preempt, because guarantees, priorities or fences protect the pods of other queues"
    NO_NODE = "it cannot preempt, because no unreserved node has enough eligible victims"
    SHORTFALL = "it cannot preempt, because the eligible victims hold less than the pod requests"
    ALREADY_PREEMPTED = "it preempted without getting room, and a pod preempts only once"


@dataclass(slots=True, eq=False)
class Request:
    """An ask or an allocation. ``arrival`` orders requests with equal creation times.

    ``allocated`` is also set for a real ask that is parked behind a placeholder (``link``), although its application
    does not count it yet. ``released`` and ``preempted`` both mean that the shim was asked to delete it, and exclude
    each other.
    """

    key: str
    application: str
    resources: Resources
    task_group: str
    placeholder: bool
    priority: int
    created: int
    arrival: int
    required_node: str
    originator: bool
    constraints: Constraints
    neighbours: InterPodConstraints = ALONE
    node: str = ""
    allocated: bool = False
    released: bool = False
    preempted: bool = False
    link: Request | None = None
    reserved_since: int = 0
    triggered_preemption: bool = False
    preemptable: bool = True
    can_preempt: bool = True
    preemption_checked: int | None = None
    obstacle: Obstacle | None = None
    preemptor: str = ""
    """The key of the ask that this allocation is evicted for."""
    shape: int = 0
    """Equal for pending asks that fit the same nodes."""

    @property
    def id(self) -> tuple[str, str]:
        """The application and key. Unlike upstream, keys need only be unique within an application."""
        return (self.application, self.key)

    @property
    def kind(self) -> tuple[object, ...]:
        """Equal for asks of an application that a cycle cannot tell apart."""
        return (self.shape, self.task_group, self.placeholder, self.created)

    def start_again(self, now: int) -> None:
        """Make a pending ask as it is when it has just arrived."""
        self.created, self.reserved_since, self.triggered_preemption = now, 0, False
        self.preemption_checked = self.obstacle = None

    def mark_released(self) -> bool:
        """SetReleased: return False if it is already preempted."""
        if self.preempted:
            return False
        self.released = True
        return True

    def mark_preempted(self) -> bool:
        """MarkPreempted: return False if it is already released."""
        if self.released:
            return False
        self.preempted = True
        return True

    @property
    def order(self) -> tuple[int, int, int]:
        """The sort key within an application: highest priority first, then oldest."""
        return (-self.priority, self.created, self.arrival)

    def message(self) -> Allocation:
        """Return the message that reports it to the shim."""
        return Allocation(
            self.key,
            self.application,
            self.resources,
            self.node,
            self.task_group,
            self.placeholder,
            self.priority,
            self.created,
            self.required_node,
            self.originator,
            self.constraints,
            self.neighbours,
            self.preemptable,
            self.can_preempt,
        )


@dataclass(slots=True)
class PlaceholderData:
    """A task group's counts of created, timed-out and replaced placeholders. They never decrease."""

    count: int = 0
    timed_out: int = 0
    replaced: int = 0


@dataclass(frozen=True, slots=True)
class StateTimer:
    """A timer that raises ``event`` at the time ``due``."""

    due: int
    event: ApplicationEvent


@dataclass(slots=True, eq=False)
class Application:
    """An application in its queue. ``log`` has the states that it entered.

    ``waiting`` has the pending requests in scheduling order, and ``allocations`` is in allocation order. ``timeout_ms``
    is the placeholder timeout, and ``given_up`` says that it has ended the reservation.
    """

    id: str
    queue: QueueState
    user: str
    groups: tuple[str, ...]
    placeholder_ask: Resources
    style: GangStyle
    timeout_ms: int
    submitted: int
    arrival: int
    state: ApplicationState = ApplicationState.NEW
    log: list[ApplicationState] = field(default_factory=list)
    requests: dict[str, Request] = field(default_factory=dict)
    waiting: list[Request] = field(default_factory=list)
    allocations: dict[str, Request] = field(default_factory=dict)
    pending: Resources = NOTHING
    allocated: Resources = NOTHING
    allocated_placeholder: Resources = NOTHING
    placeholder_data: dict[str, PlaceholderData] = field(default_factory=dict)
    reservations: dict[str, str] = field(default_factory=dict)
    placeholder_timer: int | None = None
    state_timer: StateTimer | None = None
    given_up: bool = False
    real_asks: int = 0
    has_changed: bool = field(default=False, kw_only=True)
    """Set by every change of its asks or allocations."""

    @property
    def order(self) -> tuple[int, int, int]:
        """Its place in a FIFO leaf: by priority, unless the leaf disables that, then by age."""
        return (-self.priority if self.queue.config.priority_sort else 0, self.submitted, self.arrival)

    @property
    def priority(self) -> int:
        """The highest priority of its pending asks."""
        return self.waiting[0].priority if self.waiting else 0

    @property
    def wants_placeholders(self) -> bool:
        """Whether it holds placeholders and has pending real asks of task groups."""
        return self.real_asks > 0 and not self.allocated_placeholder.is_zero()

    @property
    def has_pending_asks(self) -> bool:
        """Whether any ask is pending."""
        return bool(self.waiting)

    def placeholders(self) -> list[Request]:
        """Return the allocated placeholders in allocation order. Upstream uses a map's order."""
        return [request for request in self.allocations.values() if request.placeholder]

    def parked(self) -> list[Request]:
        """Return the real pods that wait for their placeholder's release."""
        return [ph.link for ph in self.placeholders() if ph.link is not None]

    def is_idle(self) -> bool:
        """hasZeroAllocations: no ask is pending and no real pod allocated.

        Placeholders and parked pods do not count.
        """
        return self.pending.is_zero() and self.allocated.is_zero()

    def can_replace(self, request: Request) -> bool:
        """Return whether the counters of a real ask's group show a placeholder left for it."""
        if request.placeholder or not request.task_group:
            return False
        data = self.placeholder_data.get(request.task_group)
        return data is not None and data.count > data.replaced + data.timed_out

    def data_of(self, task_group: str) -> PlaceholderData:
        """Return the counters of a task group, creating them if necessary."""
        return self.placeholder_data.setdefault(task_group, PlaceholderData())

    def add_waiting(self, request: Request) -> None:
        bisect.insort(self.waiting, request, key=lambda each: each.order)
        self.real_asks += bool(request.task_group) and not request.placeholder

    def remove_waiting(self, request: Request) -> None:
        at = bisect.bisect_left(self.waiting, request.order, key=lambda each: each.order)
        del self.waiting[at]
        self.real_asks -= bool(request.task_group) and not request.placeholder
