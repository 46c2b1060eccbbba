"""The log of a run of `Gangs`: what happened to each gang, step by step."""

import enum
from dataclasses import dataclass
from typing import ClassVar, Final

from reference.schedulers.yunikorn.current.messages import Allocation
from reference.schedulers.yunikorn.events import Event, EventName, Outcome


class GangStepKind(enum.Enum):
    """The kinds of steps, named after the spec's actions."""

    SUBMIT = "submit_application"
    REJECT = "reject_application"
    ALLOCATION = "hear_allocation"
    RELEASE = "hear_release"
    RESERVED = "reservation_done"
    TIMEOUT = "placeholder_timeout"
    RESUMED = "resumed"
    FAILED = "hear_failed"
    COMPLETED = "hear_completed"


_EVENTS: Final = {
    **dict.fromkeys((GangStepKind.SUBMIT, GangStepKind.REJECT), EventName.SUBMIT),
    **dict.fromkeys((GangStepKind.RESERVED, GangStepKind.RESUMED), EventName.ASK_REAL),
    **dict.fromkeys((GangStepKind.TIMEOUT, GangStepKind.FAILED), EventName.PLACEHOLDER_TIMEOUT),
    GangStepKind.RELEASE: EventName.CONFIRM_RELEASE,
    GangStepKind.COMPLETED: EventName.WAITING_TIMEOUT,
}


@dataclass(slots=True, unsafe_hash=True)
class GangStep:
    """One step of a gang. ``pod`` is the bound or released pod, and its key is a number that is unique in a run.

    It can be read as a ``Record``, the log entry of the policy ``yunikorn``, although it tracks no states or releases.
    """

    kind: GangStepKind
    application: str
    pod: Allocation | None = None
    reason: str = ""

    before: ClassVar[None] = None
    after: ClassVar[None] = None
    releases: ClassVar[tuple[int, ...]] = ()
    ask_releases: ClassVar[tuple[int, ...]] = ()
    placeholder: ClassVar[int] = 0

    @property
    def event(self) -> Event:
        """The closest event of the 2020 design."""
        pod = self.pod
        name = EventName.ALLOCATE_PLACEHOLDER if pod and pod.placeholder else EventName.ALLOCATE_REAL
        details = (pod.task_group, pod.node, pod.key) if pod else ("", "", 0)
        return Event(_EVENTS.get(self.kind, name), self.application, *details)

    @property
    def outcome(self) -> Outcome:
        """Whether the core rejected the application."""
        return Outcome.REJECTED if self.kind is GangStepKind.REJECT else Outcome.DONE

    @property
    def to_node(self) -> str:
        """The node of a real pod that is bound."""
        return self.event.node if self.event.name is EventName.ALLOCATE_REAL else ""

    def __str__(self) -> str:
        text = f"{self.kind.value} {self.application}"
        if self.pod is not None:
            kind = "placeholder" if self.pod.placeholder else "pod"
            text += f" {kind} #{self.pod.key} of {self.pod.task_group} on {self.pod.node}"
        return f"{text}: {self.reason}" if self.reason else text
