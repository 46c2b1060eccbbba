"""The messages of the scheduler interface that gangs need.

Source: apache/yunikorn-scheduler-interface at 2858f4d0, si.proto. Times are milliseconds on a virtual clock. The core's
messages wait in ``Partition.outbox``.
"""

import enum
from dataclasses import dataclass

from reference.cluster import ALONE, ANYWHERE, NOTHING, Constraints, GangStyle, InterPodConstraints, Resources
from reference.schedulers.yunikorn.current.states import ApplicationState


class TerminationType(enum.Enum):
    """Why an allocation is released."""

    UNKNOWN = "UNKNOWN"
    STOPPED_BY_RM = "STOPPED_BY_RM"
    TIMEOUT = "TIMEOUT"
    PREEMPTED_BY_SCHEDULER = "PREEMPTED_BY_SCHEDULER"
    PLACEHOLDER_REPLACED = "PLACEHOLDER_REPLACED"


@dataclass(slots=True, unsafe_hash=True)
class AddApplication:
    """AddApplicationRequest. ``placeholder_ask`` is the size of the whole gang, or zero without one.

    A ``timeout_ms`` of 0 means the default of 15 minutes. After a restart, the time since ``created`` (the tag
    creationTime) is deducted from it.
    """

    application: str
    queue: str
    placeholder_ask: Resources = NOTHING
    style: GangStyle = GangStyle.SOFT
    timeout_ms: int = 0
    user: str = ""
    groups: tuple[str, ...] = ()
    created: int | None = None


@dataclass(slots=True, unsafe_hash=True)
class Allocation:
    """An ask if ``node`` is empty, and otherwise an allocation: a recovered one from the shim, or a new one.

    ``created`` is the pod's creation time, and None means now. A placeholder must have a task group.
    """

    key: str
    application: str
    resources: Resources
    node: str = ""
    task_group: str = ""
    placeholder: bool = False
    priority: int = 0
    created: int | None = None
    required_node: str = ""
    originator: bool = False
    constraints: Constraints = ANYWHERE
    neighbours: InterPodConstraints = ALONE
    preemptable: bool = True
    """allowPreemptSelf. A pod that opts out is still a victim of last resort."""
    can_preempt: bool = True


@dataclass(slots=True, unsafe_hash=True)
class AllocationRelease:
    """To the core: the pod is gone. To the shim: delete the pod. An empty key means all pods of the application."""

    application: str
    key: str
    type: TerminationType
    message: str = ""


@dataclass(slots=True, unsafe_hash=True)
class AllocationResponse:
    """From the core: either new allocations or a batch of releases."""

    new: tuple[Allocation, ...] = ()
    released: tuple[AllocationRelease, ...] = ()


@dataclass(slots=True, unsafe_hash=True)
class AcceptedApplication:
    """From the core: the application was added to its queue."""

    application: str


@dataclass(slots=True, unsafe_hash=True)
class RejectedApplication:
    """From the core: the application was rejected."""

    application: str
    reason: str


@dataclass(slots=True, unsafe_hash=True)
class RejectedAllocation:
    """From the core: the ask or allocation was rejected."""

    application: str
    key: str
    reason: str


@dataclass(slots=True, unsafe_hash=True)
class UpdatedApplication:
    """From the core: the application has changed its state."""

    application: str
    state: ApplicationState
    message: str = ""


Message = AllocationResponse | AcceptedApplication | RejectedApplication | RejectedAllocation | UpdatedApplication
"""Any message from the core to the shim."""
