"""A cluster's gangs on today's core, through a shim that never fails and answers at once.

It does what ``shim/shim.py`` does when nothing goes wrong, and a test holds both to the same placements: placeholders
when the gang is accepted; real pods when all placeholders are bound, or when a Soft gang has resumed without them; a
confirmation of each release. It looks at no application but the one that a message names, so it scales.
"""

from __future__ import annotations

import enum
import itertools
from collections import deque
from dataclasses import dataclass, field

from reference.cluster import Application, Cluster
from reference.schedulers.yunikorn.current import timers
from reference.schedulers.yunikorn.current.from_cluster import ClusterPartition
from reference.schedulers.yunikorn.current.messages import (
    AddApplication,
    Allocation,
    AllocationRelease,
    AllocationResponse,
    Message,
    RejectedApplication,
    TerminationType,
    UpdatedApplication,
)
from reference.schedulers.yunikorn.current.reasons import why_waiting
from reference.schedulers.yunikorn.current.states import ApplicationState
from reference.schedulers.yunikorn.options import NodeOrder


class StepKind(enum.Enum):
    """What happened, by the name of the spec's action."""

    SUBMIT = "submit_application"
    REJECT = "reject_application"
    ALLOCATION = "hear_allocation"
    RELEASE = "hear_release"
    RESERVED = "reservation_done"
    TIMEOUT = "placeholder_timeout"
    RESUMED = "resumed"
    FAILED = "hear_failed"
    COMPLETED = "hear_completed"


@dataclass(frozen=True, slots=True)
class Step:
    """One thing that happened to a gang. ``pod`` is what was bound or is gone; its key is a number, unique in a run."""

    kind: StepKind
    application: str
    pod: Allocation | None = None
    reason: str = ""

    def __str__(self) -> str:
        text = f"{self.kind.value} {self.application}"
        if self.pod is not None:
            kind = "placeholder" if self.pod.placeholder else "pod"
            text += f" {kind} #{self.pod.key} of {self.pod.task_group} on {self.pod.node}"
        return f"{text}: {self.reason}" if self.reason else text


@dataclass(slots=True)
class Gang:
    """A gang in the core: its ``bound`` pods by key, and why it ``timed_out``, "" where it has not."""

    application: Application
    bound: dict[str, Allocation] = field(default_factory=dict)
    timed_out: str = ""


class Gangs:
    """Core and shim. ``steps`` grows by what happens; a pod takes ``release_ms`` to go when the core wants it back."""

    def __init__(self, cluster: Cluster, node_order: NodeOrder, release_ms: int = 0) -> None:
        self.partition = ClusterPartition(cluster, node_order)
        self.gangs: dict[str, Gang] = {}
        self.steps: list[Step] = []
        self._release_ms = release_ms
        self._going: deque[tuple[int, AllocationRelease]] = deque()
        self._keys = itertools.count(1)

    def submit(self, app: Application) -> None:
        """The gang comes; what is left of an earlier one of its name goes."""
        self.withdraw(app.name)
        self.gangs[app.name] = Gang(app)
        self.steps.append(Step(StepKind.SUBMIT, app.name))
        queue, timeout = self.partition.queue_names.get(app.queue, app.queue), app.placeholder_timeout_seconds * 1000
        added = AddApplication(app.name, queue, app.placeholder_ask, app.style, timeout, app.user.name, app.user.groups)
        if self.partition.add_application(added):
            self._ask(app, placeholder=True)
        self.listen()

    def withdraw(self, name: str) -> None:
        """The gang is deleted with its pods, of which no step tells."""
        if self.gangs.pop(name, None) is not None:
            self.partition.remove_application(name)
            self.listen()

    def pod_ended(self, name: str, key: str) -> None:
        """A real pod has succeeded."""
        del self.gangs[name].bound[key]
        self.partition.release(AllocationRelease(name, key, TerminationType.STOPPED_BY_RM))
        self.listen()

    def decide(self) -> None:
        """Cycles, until one neither allocates nor keeps a node for an ask."""
        while True:
            self.listen()
            kept = self.partition.reservations_made
            if self.partition.schedule() is None and kept == self.partition.reservations_made:
                return

    def next_timer(self) -> int | None:
        """When a timer of the core fires or a pod is gone, in milliseconds; None where nothing is to come."""
        times = (timers.next_due(self.partition), self._going[0][0] if self._going else None)
        return min((time for time in times if time is not None), default=None)

    def fire(self, until: int | None = None) -> bool:
        """The next timer fires if it is due by ``until``; with None, whenever it is. False where none does."""
        timer = timers.first(self.partition)
        if timer is None or (until is not None and timer[0] > until):
            return False
        due, app = timer
        if app.placeholder_timer != due:
            self.partition.fire_state_timer(app.id)
        else:
            gang = self.gangs[app.id]
            if app.state is ApplicationState.ACCEPTED:
                reserved = f"{len(gang.bound)} of {gang.application.members} reserved"
                gang.timed_out = f"placeholder timeout: {reserved}; {why_waiting(self.partition, app)}"
            self.steps.append(Step(StepKind.TIMEOUT, app.id, reason=gang.timed_out))
            self.partition.fire_placeholder_timer(app.id)
        self.listen()
        return True

    def listen(self) -> None:
        """Answers all that the core has told, and confirms the releases of pods that are gone by now."""
        partition = self.partition
        while partition.outbox or (self._going and self._going[0][0] <= partition.now):
            if partition.outbox:
                for message in partition.drain_outbox():
                    self._hear(message)
            elif self._gone(release := self._going.popleft()[1]):
                partition.release(release)
        partition.ended.clear()  # nobody asks for them, and their timers would keep a run going for three days

    def _hear(self, message: Message) -> None:
        match message:
            case RejectedApplication(name, reason):
                del self.gangs[name]
                self.steps.append(Step(StepKind.REJECT, name, reason=f"rejected: {reason}"))
            case UpdatedApplication(name, state) if name in self.gangs:
                self._hear_state(self.gangs[name], state)
            case AllocationResponse(new, released):
                for pod in new:
                    self._bind(self.gangs[pod.application], pod)
                for release in released:
                    if release.type is TerminationType.STOPPED_BY_RM:
                        self._gone(release)
                    else:
                        self._going.append((self.partition.now + self._release_ms, release))

    def _hear_state(self, gang: Gang, state: ApplicationState) -> None:
        name = gang.application.name
        if state is ApplicationState.ACCEPTED and gang.timed_out:
            self.steps.append(Step(StepKind.RESUMED, name))
            self._ask(gang.application, placeholder=False)
        elif state in (ApplicationState.FAILED, ApplicationState.COMPLETED):
            del self.gangs[name]
            kind = StepKind.FAILED if state is ApplicationState.FAILED else StepKind.COMPLETED
            self.steps.append(Step(kind, name, reason=gang.timed_out))

    def _bind(self, gang: Gang, pod: Allocation) -> None:
        gang.bound[pod.key] = pod
        self.steps.append(Step(StepKind.ALLOCATION, pod.application, pod))
        if pod.placeholder and len(gang.bound) == gang.application.members:
            self.steps.append(Step(StepKind.RESERVED, pod.application))
            self._ask(gang.application, placeholder=False)

    def _gone(self, release: AllocationRelease) -> bool:
        """False for a pod that had no node, or is gone already."""
        gang = self.gangs.get(release.application)
        pod = gang.bound.pop(release.key, None) if gang else None
        if pod is not None:
            self.steps.append(Step(StepKind.RELEASE, pod.application, pod, _WHY.get(release.type, "given back")))
        return pod is not None

    def _ask(self, app: Application, placeholder: bool) -> None:
        for group in app.task_groups:
            for key in itertools.islice(self._keys, group.min_member):
                self.partition.update_allocation(
                    Allocation(
                        str(key),
                        app.name,
                        group.pod_resource,
                        task_group=group.name,
                        placeholder=placeholder,
                        priority=app.priority,
                        constraints=group.constraints,
                        neighbours=group.neighbours,
                    )
                )


_WHY = {TerminationType.PLACEHOLDER_REPLACED: "replaced", TerminationType.STOPPED_BY_RM: "its node is gone"}
