"""The core's events, and the records that logs, tests and the spec's binding read."""

from __future__ import annotations

import enum
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from reference.schedulers.yunikorn.state import ApplicationState


class EventName(enum.Enum):
    """Every event; ``Core`` has one method for each, of the same name. The order is that of ``enabled_events``."""

    SUBMIT = "submit"
    ASK_PLACEHOLDERS = "ask_placeholders"
    ASK_REAL = "ask_real"
    ALLOCATE_PLACEHOLDER = "allocate_placeholder"
    START_REPLACEMENT = "start_replacement"
    ALLOCATE_REAL = "allocate_real"
    CONFIRM_ASK_RELEASE = "confirm_ask_release"
    CONFIRM_RELEASE = "confirm_release"
    FINISH_POD = "finish_pod"
    PLACEHOLDER_TIMEOUT = "placeholder_timeout"
    WAITING_TIMEOUT = "waiting_timeout"
    CORDON = "cordon"
    UNCORDON = "uncordon"
    RECOVER = "recover"


CORE_DECIDES = frozenset({EventName.ALLOCATE_PLACEHOLDER, EventName.START_REPLACEMENT, EventName.ALLOCATE_REAL})
"""Events of the scheduling cycle; the others come from shim, nodes or timers."""


class Outcome(enum.Enum):
    """The result of an event."""

    DONE = "done"
    REJECTED = "rejected"
    SAME_NODE = "same node"
    OTHER_NODE = "other node"
    UNSCHEDULABLE = "unschedulable"
    REMOVED = "removed"
    IGNORED = "ignored"


@dataclass(frozen=True, slots=True)
class Event:
    """An event. Unused fields stay empty.

    ``key`` is the real ask for START_REPLACEMENT and ALLOCATE_REAL, the placeholder for CONFIRM_RELEASE, and the
    allocation for FINISH_POD. ``node`` is that allocation's node.
    """

    name: EventName
    application: str = ""
    task_group: str = ""
    node: str = ""
    key: int = 0

    def __str__(self) -> str:
        what = f"{self.application}/{self.task_group}" if self.task_group else self.application
        number = f"#{self.key}" if self.key else ""
        place = f"@{self.node}" if self.node else ""
        return f"{self.name.value} {what}{number}{place}".rstrip()


@dataclass(frozen=True, slots=True)
class Record:
    """The record of an event. ``before`` and ``after`` are the application's states, or None if it has none.

    ``to_node`` is a real pod's node, and ``placeholder`` the key that it replaces. ``releases`` and ``ask_releases``
    are the allocations and asks that the shim must release.
    """

    event: Event
    outcome: Outcome = Outcome.DONE
    before: ApplicationState | None = None
    after: ApplicationState | None = None
    to_node: str = ""
    placeholder: int = 0
    releases: tuple[int, ...] = ()
    ask_releases: tuple[int, ...] = ()
    reason: str = ""

    def __str__(self) -> str:
        parts = [str(self.event)]
        if self.outcome is not Outcome.DONE:
            parts.append(self.outcome.value)
        if self.to_node:
            parts.append(f"to {self.to_node}")
        if self.before is not self.after and self.after is not None:
            parts.append(self.after.value if self.before is None else f"{self.before.value} -> {self.after.value}")
        if self.reason:
            parts.append(self.reason)
        return ": ".join((parts[0], ", ".join(parts[1:]))) if len(parts) > 1 else parts[0]
