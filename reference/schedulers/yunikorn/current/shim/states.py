"""The shim's state machines for applications and tasks (pods).

Source: apache/yunikorn-k8shim at 23b6b47f, pkg/cache/application_state.go and task_state.go. An event that is not in
the table is refused.
"""

import enum
from collections.abc import Mapping
from types import MappingProxyType
from typing import Final


class ShimState(enum.Enum):
    """The state of an application in the shim."""

    NEW = "New"
    SUBMITTED = "Submitted"
    ACCEPTED = "Accepted"
    RESERVING = "Reserving"
    RUNNING = "Running"
    RESUMING = "Resuming"
    REJECTED = "Rejected"
    COMPLETED = "Completed"
    KILLING = "Killing"
    KILLED = "Killed"
    FAILING = "Failing"
    FAILED = "Failed"


class ShimEvent(enum.Enum):
    """The events of a task."""

    SUBMIT = "SubmitApplication"
    ACCEPT = "AcceptApplication"
    RESERVE = "TryReserve"
    UPDATE_RESERVATION = "UpdateReservation"
    RESUME = "ResumingApplication"
    TASK_COMPLETED = "AppTaskCompleted"
    RUN = "RunApplication"
    RELEASE = "ReleaseAppAllocation"
    COMPLETE = "CompleteApplication"
    REJECT = "RejectApplication"
    FAIL = "FailApplication"
    KILL = "KillApplication"
    KILLED = "KilledApplication"


class TaskState(enum.Enum):
    """The state of a task."""

    NEW = "New"
    PENDING = "Pending"
    SCHEDULING = "Scheduling"
    ALLOCATED = "Allocated"
    REJECTED = "Rejected"
    BOUND = "Bound"
    KILLING = "Killing"
    KILLED = "Killed"
    FAILED = "Failed"
    COMPLETED = "Completed"


class TaskEvent(enum.Enum):
    """The events of a task."""

    INIT = "InitTask"
    SUBMIT = "SubmitTask"
    ALLOCATED = "TaskAllocated"
    BOUND = "TaskBound"
    COMPLETE = "CompleteTask"
    KILL = "KillTask"
    KILLED = "TaskKilled"
    REJECTED = "TaskRejected"
    FAIL = "TaskFail"


_S, _E = ShimState, ShimEvent
_T, _V = TaskState, TaskEvent

SHIM_TRANSITIONS: Final[Mapping[tuple[ShimState, ShimEvent], ShimState]] = MappingProxyType(
    {
        (_S.NEW, _E.SUBMIT): _S.SUBMITTED,
        (_S.SUBMITTED, _E.ACCEPT): _S.ACCEPTED,
        (_S.ACCEPTED, _E.RESERVE): _S.RESERVING,
        (_S.RESERVING, _E.UPDATE_RESERVATION): _S.RESERVING,
        (_S.RESERVING, _E.RESUME): _S.RESUMING,
        (_S.RESUMING, _E.TASK_COMPLETED): _S.RESUMING,
        **{(s, _E.RUN): _S.RUNNING for s in (_S.ACCEPTED, _S.RESERVING, _S.RESUMING, _S.RUNNING)},
        **{(s, _E.RELEASE): _S.RUNNING for s in (_S.RUNNING, _S.ACCEPTED, _S.RESERVING)},
        (_S.FAILING, _E.RELEASE): _S.FAILING,
        (_S.RESUMING, _E.RELEASE): _S.RESUMING,
        (_S.RUNNING, _E.COMPLETE): _S.COMPLETED,
        (_S.SUBMITTED, _E.REJECT): _S.REJECTED,
        **{(s, _E.FAIL): _S.FAILING for s in (_S.SUBMITTED, _S.ACCEPTED, _S.RUNNING, _S.RESERVING)},
        (_S.FAILING, _E.FAIL): _S.FAILED,
        (_S.REJECTED, _E.FAIL): _S.FAILED,
        **{(s, _E.KILL): _S.KILLING for s in (_S.ACCEPTED, _S.RUNNING, _S.RESERVING)},
        (_S.KILLING, _E.KILLED): _S.KILLED,
    }
)
"""The transitions of an application. Losing a placeholder (RELEASE) ends its reservation."""

TASK_TRANSITIONS: Final[Mapping[tuple[TaskState, TaskEvent], TaskState]] = MappingProxyType(
    {
        (_T.NEW, _V.INIT): _T.PENDING,
        (_T.PENDING, _V.SUBMIT): _T.SCHEDULING,
        (_T.SCHEDULING, _V.ALLOCATED): _T.ALLOCATED,
        (_T.COMPLETED, _V.ALLOCATED): _T.COMPLETED,
        (_T.ALLOCATED, _V.BOUND): _T.BOUND,
        **{(s, _V.COMPLETE): _T.COMPLETED for s in TaskState},
        **{(s, _V.KILL): _T.KILLING for s in (_T.PENDING, _T.SCHEDULING, _T.ALLOCATED, _T.BOUND)},
        (_T.KILLING, _V.KILLED): _T.KILLED,
        **{(s, _V.REJECTED): _T.REJECTED for s in (_T.NEW, _T.PENDING, _T.SCHEDULING)},
        **{(s, _V.FAIL): _T.FAILED for s in (_T.NEW, _T.PENDING, _T.SCHEDULING, _T.REJECTED, _T.ALLOCATED)},
    }
)
"""The transitions of a task. An allocation for a completed one is released again."""

TERMINATED: Final = frozenset({_T.REJECTED, _T.KILLED, _T.FAILED, _T.COMPLETED})
"""States of tasks whose pod is gone or never ran."""
