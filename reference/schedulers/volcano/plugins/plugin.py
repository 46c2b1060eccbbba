"""The plugin interface. Each method is one of upstream's registered functions; the defaults abstain."""
# float: upstream's scores are floats; they only order nodes that fit

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from reference.cluster import Reason
from reference.schedulers.volcano.api import Job, Queue, Task
from reference.schedulers.volcano.nodes import NodeInfo

if TYPE_CHECKING:
    from reference.schedulers.volcano.session import Session

Score = float
Key = tuple[Any, ...]
"""Where something stands in an order: the smaller key comes first. Plugins answer with keys where upstream compares."""


class Plugin:
    """The base of all plugins. ``hierarchy`` is ``enableHierarchy``."""

    def __init__(self, session: Session, hierarchy: bool, arguments: Mapping[str, str] | None = None) -> None:
        self.session, self.hierarchy, self.arguments = session, hierarchy, arguments or {}

    # --- orders ---

    def job_order(self, job: Job) -> Key:
        """Which job comes first in its queue."""
        return ()

    def task_order(self, task: Task) -> Key:
        """Which task comes first in its job."""
        return ()

    def queue_order(self, queue: Queue) -> Key:
        """Which queue has the next turn."""
        return ()

    def namespace_order(self, namespace: str, queue: str | None) -> Key:
        """Which namespace of a queue has the next turn; of all queues together where ``queue`` is None."""
        return ()

    def victim_queue_order(self, queue: Queue, preemptor: Queue) -> Key | None:
        """From which queue victims are taken first; None leaves it to the reverse of ``queue_order``."""
        return None

    def node_order(self, task: Task, node: NodeInfo) -> Score:
        """A score, the higher the better, by the amounts of task and node alone: of alike nodes one is asked."""
        return 0

    def has_batch_order(self, task: Task, near: str) -> bool:
        """Return whether ``batch_node_order`` can tell nodes apart for this task."""
        return False

    def batch_node_order(self, task: Task, nodes: Sequence[NodeInfo], near: str) -> Sequence[Score]:
        """Score all feasible nodes together. ``near`` is the HyperNode of the job's other tasks, if any."""
        return [0] * len(nodes)

    # --- gangs ---

    def job_valid(self, job: Job) -> str | None:
        """Why the job cannot be scheduled at all, or None."""
        return None

    def job_ready(self, job: Job) -> bool:
        """Whether what the statement did may be carried out."""
        return True

    def job_pipelined(self, job: Job) -> bool:
        """Whether it may once what runs down is gone."""
        return True

    def job_starving(self, job: Job) -> bool | None:
        """Whether others may have to give way to the job; None: no say."""
        return None

    # --- queues ---

    def enqueue_refusal(self, job: Job) -> str:
        """Why its PodGroup may not become Inqueue; "" where it may (upstream's JobEnqueueable)."""
        return ""

    def job_enqueued(self, job: Job) -> None:
        """It did."""

    def overused(self, queue: Queue) -> bool:
        """Whether the queue has no turn any more."""
        return False

    def allocatable(self, queue: Queue, task: Task) -> bool:
        """Whether the queue may have the task."""
        return True

    def allocation_refusal(self, queue: Queue, request: Mapping[str, int]) -> Reason | None:
        """Explain why the queue may not have ``request`` more, for the answer. Upstream only logs this."""
        return None

    def preemptive(self, queue: Queue, task: Task) -> bool:
        """Whether the queue may take from others for the task."""
        return True

    # --- victims ---

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task] | None:
        """Which candidates may be evicted for a task of their queue; None: no say."""
        return None

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task] | None:
        """Which candidates may be evicted for a task of another queue; None: no say."""
        return None

    # --- nodes ---

    def predicate(self, task: Task, node: NodeInfo) -> str | None:
        """Why the task may never run on the node, or None; room is looked at apart."""
        return None

    # --- what happens ---

    def allocated(self, task: Task) -> None:
        """The task got room, or the promise of it, or its eviction was undone."""

    def deallocated(self, task: Task) -> None:
        """The task gave its room back, or is evicted."""
