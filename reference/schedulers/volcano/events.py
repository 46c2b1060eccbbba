"""The scheduler's events and the records that it returns for them."""

import enum
from dataclasses import dataclass

from reference.schedulers.volcano.statement import SessionStep


class EventName(enum.Enum):
    """The scheduler method that produced a record."""

    ADD_NODE = "add_node"
    REMOVE_NODE = "remove_node"
    DRAIN_NODE = "drain_node"
    UNCORDON_NODE = "uncordon_node"
    ADD_QUEUE = "add_queue"
    ADD_JOB = "add_job"
    UPDATE_JOB = "update_job"
    DELETE_TASK = "delete_task"
    SET_HYPER_NODES = "set_hyper_nodes"
    DELETE_JOB = "delete_job"
    ADD_TASK = "add_task"
    TASK_ENDED = "task_ended"
    SET_QUOTA = "set_quota"
    RUN_SESSION = "run_session"


@dataclass(frozen=True, slots=True)
class Record:
    """The record of an event. A non-empty ``reason`` says why it was refused.

    ``bound`` and ``pipelined`` are (task, node) pairs. ``evicted`` tasks are releasing until ``task_ended``.
    """

    event: EventName
    subject: str = ""
    reason: str = ""
    bound: tuple[tuple[str, str], ...] = ()
    evicted: tuple[str, ...] = ()
    pipelined: tuple[tuple[str, str], ...] = ()
    steps: tuple[SessionStep, ...] = ()
    preemptors: tuple[tuple[str, str], ...] = ()
    """For each task that a session evicted, the job that it made room for, and the action."""

    def __str__(self) -> str:
        did = [f"{task} on {node}" for task, node in self.bound] + [f"evict {task}" for task in self.evicted]
        done = self.reason or ", ".join(did)
        return f"{self.event.value} {self.subject}".rstrip() + (f": {done}" if done else "")
