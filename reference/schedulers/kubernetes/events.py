"""The scheduler's events and the records that it returns for them."""

import enum
from dataclasses import dataclass

from reference.schedulers.kubernetes.algorithm import Assignment, Tried
from reference.schedulers.kubernetes.api import Pod


class EventName(enum.Enum):
    """The scheduler method that produced a record."""

    ADD_NODE = "add_node"
    UPDATE_NODE = "update_node"
    REMOVE_NODE = "remove_node"
    CREATE_POD_GROUP = "create_pod_group"
    UPDATE_POD_GROUP = "update_pod_group"
    DELETE_POD_GROUP = "delete_pod_group"
    CREATE_POD = "create_pod"
    DELETE_POD = "delete_pod"
    POP = "pop"
    CYCLE = "cycle"
    BIND_SUCCEEDED = "bind_succeeded"
    BIND_FAILED = "bind_failed"
    ADVANCE = "advance"


class Outcome(enum.Enum):
    """The result of an event."""

    DONE = "done"
    REFUSED = "refused"
    """The event is impossible in this state, and changed nothing."""
    POPPED = "popped"
    SCHEDULED = "Scheduled"
    UNSCHEDULABLE = "Unschedulable"
    PREEMPTING = "Preempting"
    """Unschedulable for now. Victims were evicted and pods nominated."""
    SCHEDULER_ERROR = "SchedulerError"
    HIERARCHY_CHANGED = "HierarchyChanged"
    """The cycle stopped, and the root is queued again."""


@dataclass(slots=True, unsafe_hash=True)
class Record:
    """The record of one event.

    ``name`` is the node, group or pod, or the root of a cycle. ``assumed`` pods go on to binding, and ``activated``
    roots entered activeQ. ``steps`` has each pod that a cycle tried with its node, or "" if it found none. ``tried`` is
    the search over topology domains.
    """

    event: EventName
    name: str
    outcome: Outcome = Outcome.DONE
    assumed: tuple[Assignment, ...] = ()
    evicted: tuple[str, ...] = ()
    nominated: tuple[Assignment, ...] = ()
    activated: tuple[str, ...] = ()
    steps: tuple[tuple[Pod, str], ...] = ()
    tried: tuple[Tried, ...] = ()
    reason: str = ""
    lost: tuple[str, ...] = ()
    """Pods of a successful cycle whose node was deleted while it ran."""

    def __str__(self) -> str:
        parts = [f"{self.event.value} {self.name}".strip(), self.outcome.value]
        parts += [f"{what} {', '.join(names)}" for what, names in self._listed() if names]
        return ": ".join([*parts, self.reason] if self.reason else parts)

    def _listed(self) -> list[tuple[str, list[str]]]:
        return [
            ("binds", [f"{pod.name} on {node}" for pod, node in self.assumed]),
            ("evicts", list(self.evicted)),
            ("nominates", [f"{pod.name} for {node}" for pod, node in self.nominated]),
        ]
