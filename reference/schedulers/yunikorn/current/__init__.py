"""YuniKorn's core and shim as of 2026, on a virtual clock. Start at `partition`, then `cycle` and `releases`.

It reproduces upstream's bugs, except where upstream crashes or corrupts its accounting; comments mark those places.
The ``repaired`` option applies the fixes that the findings suggest.
"""

from reference.cluster import Limit
from reference.schedulers.yunikorn.current.application import Application, PlaceholderData, Request
from reference.schedulers.yunikorn.current.messages import (
    AcceptedApplication,
    AddApplication,
    Allocation,
    AllocationRelease,
    AllocationResponse,
    Message,
    RejectedAllocation,
    RejectedApplication,
    TerminationType,
    UpdatedApplication,
)
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.partition_state import PartitionOptions, Predicates
from reference.schedulers.yunikorn.current.queue import QueueConfig
from reference.schedulers.yunikorn.current.releases import Removed
from reference.schedulers.yunikorn.current.result import Result, ResultType
from reference.schedulers.yunikorn.current.states import ApplicationEvent, ApplicationState

__all__ = [
    "AcceptedApplication",
    "AddApplication",
    "Allocation",
    "AllocationRelease",
    "AllocationResponse",
    "Application",
    "ApplicationEvent",
    "ApplicationState",
    "Limit",
    "Message",
    "Partition",
    "PartitionOptions",
    "PlaceholderData",
    "Predicates",
    "QueueConfig",
    "RejectedAllocation",
    "RejectedApplication",
    "Removed",
    "Request",
    "Result",
    "ResultType",
    "TerminationType",
    "UpdatedApplication",
]
