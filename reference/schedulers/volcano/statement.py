"""A statement: an action's operations for one job, committed or undone together (upstream: framework/statement).

Each operation changes the session at once. ``discard`` undoes them in reverse and restores the session exactly.
"""

from __future__ import annotations

import enum
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from reference.schedulers.volcano.api import Job, Task, TaskStatus
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.options import Edition

if TYPE_CHECKING:
    from reference.schedulers.volcano.session import Session


class SessionStepKind(enum.Enum):
    """The kinds of steps in a session."""

    OPEN = "open session"
    START = "start action"
    ENQUEUE = "enqueue"
    POP = "pop job"
    ALLOCATE = "allocate"
    PIPELINE = "pipeline"
    EVICT = "evict"
    COMMIT = "commit"
    BIND_FAILED = "bind failed"
    DISCARD = "discard"
    LEAVE = "leave pipelined"
    BACKFILL = "backfill"
    CLOSE = "close session"


@dataclass(slots=True, unsafe_hash=True)  # never changed, but a frozen dataclass is slow to create
class SessionStep:
    """One step of a session, made by ``action``."""

    kind: SessionStepKind
    action: str = ""
    job: str = ""
    task: str = ""
    node: str = ""
    reason: str = ""

    def __str__(self) -> str:
        what = [self.kind.value, self.job, self.task]
        where = f"on {self.node}" if self.node else ""
        return " ".join(part for part in (*what, where, self.reason and f"({self.reason})") if part)


class StepLog:
    """The steps of one session. ``observer`` is called after each."""

    def __init__(self, observer: Callable[[SessionStep], None] | None = None) -> None:
        self._observer = observer
        self.steps: list[SessionStep] = []
        self.action = ""
        """The name of the running action, or "" before the first and after the last."""

    def note(
        self, kind: SessionStepKind, job: Job | None = None, task: str = "", node: str = "", reason: str = ""
    ) -> None:
        """Report a step that has just happened."""
        step = SessionStep(kind, self.action, job.name if job else "", task, node, reason)
        self.steps.append(step)
        if self._observer is not None:
            self._observer(step)


@dataclass(frozen=True, slots=True)
class Operation:
    """``kind`` is ALLOCATE, PIPELINE or EVICT."""

    kind: SessionStepKind
    task: Task
    node: NodeInfo


class Statement:
    """Operations in the order in which they were made."""

    def __init__(self, session: Session) -> None:
        self.session = session
        self.operations: list[Operation] = []

    def allocate(self, task: Task, node: NodeInfo) -> None:
        """Allocate idle resources of the node to the task."""
        self.session.decisions.place(task, node, TaskStatus.ALLOCATED)
        self.session.decisions.nominations.pop(task.name, None)
        self._note(SessionStepKind.ALLOCATE, task, node)

    def pipeline(self, task: Task, node: NodeInfo) -> None:
        """Promise the task resources that are being released on the node."""
        self.session.decisions.place(task, node, TaskStatus.PIPELINED)
        victims = [op.task for op in self.operations if op.kind is SessionStepKind.EVICT]
        for victim in victims:
            self.session.decisions.preemptors[victim.name] = task.job.name, self.session.log.action
        # Upstream publishes the nomination even if the statement is discarded later.
        if victims:
            self.session.decisions.nominations[task.name] = task, node.name
        else:
            self.session.decisions.nominations.pop(task.name, None)
        self._note(SessionStepKind.PIPELINE, task, node)

    def evict(self, task: Task) -> None:
        """Evict a running task. Its resources are releasing until it ends."""
        node = self.session.nodes.by_name[task.node]
        self.session.decisions.set_evicted(task, is_evicted=True)
        self._note(SessionStepKind.EVICT, task, node)

    def discard(self) -> None:
        """Undo everything."""
        for op in reversed(self.operations):
            self._undo(op)
        self.operations = []

    def commit(self) -> list[Task]:
        """Commit the operations, and return the tasks that were undone because a bind failed.

        The current code undoes only the failed allocation, so part of a gang may be bound. The 2019 design does not
        cover this case, and its editions undo the whole statement.
        """
        failed = [op for op in self.operations if self.session.decisions.bind_fails(op)]
        undone = failed
        if failed and self.session.configuration.edition is not Edition.CURRENT:
            undone = self.operations
        for op in reversed(undone):
            self._undo(op)
        for op in failed:
            self.session.log.note(SessionStepKind.BIND_FAILED, op.task.job, op.task.name, op.node.name)
        for op in self.operations:
            if op not in undone:
                self.session.decisions.carry_out(op.kind, op.task)
        self.operations = []
        return [op.task for op in undone]

    def take_over(self, other: Statement) -> None:
        """Move the operations of ``other`` to this statement."""
        self.operations += other.operations
        other.operations = []

    def recover(self, operations: Sequence[Operation]) -> None:
        """Replay the operations of a discarded statement."""
        for op in operations:
            if op.kind is SessionStepKind.ALLOCATE:
                self.allocate(op.task, op.node)
            elif op.kind is SessionStepKind.PIPELINE:
                self.pipeline(op.task, op.node)
            else:
                self.evict(op.task)

    def _undo(self, op: Operation) -> None:
        if op.kind is SessionStepKind.EVICT:
            self.session.decisions.set_evicted(op.task, is_evicted=False)
        else:
            self.session.decisions.unplace(op.task)

    def _note(self, kind: SessionStepKind, task: Task, node: NodeInfo) -> None:
        self.operations.append(Operation(kind, task, node))
        self.session.log.note(kind, task.job, task.name, node.name)
