"""What Volcano schedules, in its own words: tasks, jobs with their PodGroup, queues, nodes, HyperNodes.

The records that a user makes (``TaskSpec``, ``JobSpec``, ``Queue``, ``HyperNode``) are frozen. ``Task`` and ``Job`` are
what the scheduler makes of them (upstream: pkg/scheduler/api, TaskInfo and JobInfo).
"""

from __future__ import annotations

import enum
import functools
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from reference.cluster import ALONE, ANYWHERE, NOTHING, PODS, Constraints, InterPodConstraints, ReasonCode, Resources
from reference.schedulers.volcano.amounts import Amounts, change, dimensions

ROOT = "root"
"""The queue above all others."""


class TaskStatus(enum.Enum):
    """Where a task is. Upstream has Bound between Binding and Running; here a session's end lets what is bound run."""

    PENDING = "Pending"
    ALLOCATED = "Allocated"
    PIPELINED = "Pipelined"
    BINDING = "Binding"
    RUNNING = "Running"
    RELEASING = "Releasing"
    SUCCEEDED = "Succeeded"

    __hash__ = object.__hash__  # Enum hashes in Python, and tasks are counted by status all the time


ALLOCATED_STATUS = frozenset({TaskStatus.ALLOCATED, TaskStatus.BINDING, TaskStatus.RUNNING})
"""The tasks that queues and jobs count as theirs."""
_NO_TASKS = dict.fromkeys(TaskStatus, 0)


class PodGroupPhase(enum.Enum):
    """A PodGroup's phase; only jobs that are not Pending are given resources."""

    PENDING = "Pending"
    INQUEUE = "Inqueue"
    RUNNING = "Running"
    UNKNOWN = "Unknown"
    """Some pods run, but fewer than minMember."""
    COMPLETED = "Completed"


class TopologyMode(enum.Enum):
    """Whether a job must stay within a tier of HyperNodes, or had better."""

    HARD = "hard"
    SOFT = "soft"


@dataclass(frozen=True, slots=True)
class NetworkTopology:
    """``highest_tier_allowed`` is for hard mode: the tier of the largest HyperNode that a job may be spread over."""

    mode: TopologyMode
    highest_tier_allowed: int | None = None
    labels: tuple[str, ...] = ()
    """Not upstream's: labels that all nodes of the HyperNode must have. Where HyperNodes are made from labels, a job
    that needs one zone could otherwise take a rack that is in no zone, as that is of a lower tier."""


@dataclass(frozen=True, slots=True)
class TaskSpec:
    """A pod as the user asks for it. ``role``: its ``volcano.sh/task-spec``, empty where the annotation is missing.

    ``preempts`` is False for preemptionPolicy Never; ``critical`` for the two system priority classes.
    """

    name: str
    resreq: Resources = NOTHING
    role: str = ""
    constraints: Constraints = ANYWHERE
    priority: int = 1
    preemptable: bool = True
    preempts: bool = True
    critical: bool = False
    neighbours: InterPodConstraints = ALONE
    order: tuple[int, ...] = ()
    """Orders tasks of equal priority: the index in the pod's name, then its creation time."""
    nominated: str = ""
    """status.nominatedNodeName."""
    sub_job: str = ""


@dataclass(frozen=True, slots=True)
class SubJob:
    """A partition or sub-group, perhaps with its own HyperNode. It starts with ``min_available`` of its tasks."""

    name: str
    min_available: int
    network_topology: NetworkTopology | None
    policy: str = ""
    """The job needs ``min_sub_jobs`` of the sub-jobs of one policy. Without a policy it needs this sub-job."""
    min_sub_jobs: int = 1


@dataclass(frozen=True, slots=True)
class JobSpec:
    """A PodGroup and its pods. ``min_task_member``: minMember of each role; ``min_resources``: None if not given."""

    name: str
    queue: str
    min_available: int
    tasks: tuple[TaskSpec, ...] = ()
    namespace: str = "default"
    min_task_member: Mapping[str, int] = field(default_factory=dict)
    priority: int = 0
    min_resources: Resources | None = None
    phase: PodGroupPhase = PodGroupPhase.PENDING
    network_topology: NetworkTopology | None = None
    allocated_hyper_node: str = ""
    gated: Resources = NOTHING
    """The requests of pods with scheduling gates. They are no tasks here, but count as demand of the queue."""
    unready: Resources = NOTHING
    """Likewise, those of the pending pods of a job that is short of pods."""
    sub_jobs: tuple[SubJob, ...] = ()


@dataclass(frozen=True, slots=True)
class Queue:
    """A queue. What ``capability`` does not list is unlimited. ``hierarchy``: the path and weights that hierarchical
    DRF reads, from below the root, as ``(("eng", 50), ("dev", 50))``. ``max_jobs`` is not Volcano's: it is the common
    cluster's maxapplications, heeded by enqueue."""

    name: str
    weight: int = 1
    capability: Resources = NOTHING
    deserved: Resources = NOTHING
    guarantee: Resources = NOTHING
    parent: str = ROOT
    priority: int = 0
    reclaimable: bool = True
    is_open: bool = True
    hierarchy: tuple[tuple[str, int], ...] = ()
    max_jobs: int | None = None
    created: int = 0


@dataclass(frozen=True, slots=True)
class HyperNode:
    """A domain of the network: ``members`` are nodes in the lowest tier, and HyperNodes above it."""

    name: str
    tier: int
    members: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Shape:
    """What decides where a task may go and how nodes score for it: tasks of one shape are alike to every node."""

    resreq: Resources
    constraints: Constraints


@functools.lru_cache(maxsize=4096)
def _request(asked: Resources) -> tuple[Resources, bool]:
    """Return the request with one of ``pods``, and whether it asks for nothing else."""
    return asked if asked.amount(PODS) else asked + Resources({PODS: 1}), not dimensions(asked)


class Task:
    """A pod in the scheduler. ``number`` is its place in the order of creation."""

    __slots__ = (
        "is_best_effort", "job", "name", "node", "nominated", "number", "resreq", "role", "spec", "status",
        "was_evicted",
    )  # fmt: skip

    def __init__(self, spec: TaskSpec, job: Job, number: int) -> None:
        self.spec, self.job, self.number = spec, job, number
        self.name, self.role, self.nominated = spec.name, spec.role, spec.nominated
        self.resreq, self.is_best_effort = _request(spec.resreq)
        self.status = TaskStatus.PENDING
        self.node, self.was_evicted = "", False

    @property
    def shape(self) -> Shape:
        """The task's request and node constraints."""
        return Shape(self.resreq, self.spec.constraints)

    def __repr__(self) -> str:
        return f"Task({self.name} {self.status.value} {self.node})"


@dataclass(frozen=True, slots=True)
class Failure:
    """The task at which allocate gave up on a job, and the tasks that it had placed before, with their nodes."""

    task: Task
    placed: tuple[tuple[Task, str], ...]
    code: ReasonCode
    skipped: str = ""
    """A node that fits the task, but is in the predicate error cache."""


class Job:
    """A job in the scheduler, with counts by status and role so that no rule has to go through its tasks."""

    def __init__(self, spec: JobSpec, number: int) -> None:
        self.spec, self.number = spec, number
        self.name, self.namespace, self.queue = spec.name, spec.namespace, spec.queue
        self.min_available = spec.min_available
        self.phase = spec.phase
        self.allocated_hyper_node = spec.allocated_hyper_node
        self.tasks: dict[str, Task] = {}
        self.allocated: Amounts = {}
        self.pending: Amounts = {}
        self.counts = _NO_TASKS.copy()
        self.best_effort_pending = 0
        self.ready_roles: dict[str, int] = {}
        self.waiting_roles: dict[str, int] = {}
        self.fit_errors: dict[str, str] = {}
        """By task, what kept it from every node in this session."""
        self.reason = ""
        self.failure: Failure | None = None

    def add(self, task: Task) -> None:
        """Add a task with the status that it has."""
        self.tasks[task.name] = task
        self._count(task, 1)

    def remove(self, task: Task) -> None:
        """A pod of the job is deleted."""
        self._count(task, -1)
        del self.tasks[task.name]

    def set_status(self, task: Task, status: TaskStatus) -> None:
        """The task's status changes; it keeps its place among the tasks."""
        self._count(task, -1)
        task.status = status
        self._count(task, 1)

    def in_status(self, status: TaskStatus) -> Iterator[Task]:
        """The tasks that have it, first come first."""
        return (task for task in self.tasks.values() if task.status is status)

    @property
    def ready_task_num(self) -> int:
        """Tasks that have a node, or had one to the end."""
        counts = self.counts
        return (
            counts[TaskStatus.ALLOCATED]
            + counts[TaskStatus.BINDING]
            + counts[TaskStatus.RUNNING]
            + counts[TaskStatus.SUCCEEDED]
        )

    @property
    def waiting_task_num(self) -> int:
        """Tasks that are promised a node."""
        return self.counts[TaskStatus.PIPELINED]

    @property
    def valid_task_num(self) -> int:
        """Tasks that run, wait, or ended well."""
        return len(self.tasks) - self.counts[TaskStatus.RELEASING]

    @property
    def task_min_available_total(self) -> int:
        """The sum of the roles' minima; where minAvailable is less than that, roles are not looked at."""
        return sum(self.spec.min_task_member.values())

    @property
    def has_roles(self) -> bool:
        """Whether the minima of roles count."""
        return bool(self.spec.min_task_member) and self.min_available >= self.task_min_available_total

    def is_ready(self) -> bool:
        """Whether minAvailable tasks are ready, those that ask for nothing included."""
        return self.ready_task_num + self.best_effort_pending >= self.min_available

    def is_pipelined(self) -> bool:
        """The same, with what is promised."""
        return self.waiting_task_num + self.ready_task_num + self.best_effort_pending >= self.min_available

    def is_starving(self) -> bool:
        """Whether fewer than minAvailable tasks have a node or the promise of one."""
        return self.waiting_task_num + self.ready_task_num < self.min_available

    def roles_ready(self) -> bool:
        """Whether each role has its minimum."""
        least = self.spec.min_task_member
        return not self.has_roles or all(self.ready_roles.get(role, 0) >= n for role, n in least.items())

    def roles_pipelined(self) -> bool:
        """Whether each role has its minimum, with what is promised."""
        if not self.has_roles:
            return True
        ready, waiting = self.ready_roles, self.waiting_roles
        return all(ready.get(r, 0) + waiting.get(r, 0) >= n for r, n in self.spec.min_task_member.items())

    def reservation(self) -> Mapping[str, int]:
        """Return the quota that enqueueing the job reserves: minResources, less its gated pods."""
        least, gated = self.spec.min_resources or NOTHING, self.spec.gated
        return {name: max(amount - gated.amount(name), 0) for name, amount in least.items()} if gated else least

    def inqueue(self) -> Mapping[str, int]:
        """Return the quota that the job reserves beyond its bound pods."""
        if self.phase is PodGroupPhase.INQUEUE or (
            self.phase is PodGroupPhase.RUNNING
            and self.ready_task_num - self.counts[TaskStatus.SUCCEEDED] >= self.min_available
        ):
            has = self.allocated
            return {n: amount - has.get(n, 0) for n, amount in self.reservation().items() if amount > has.get(n, 0)}
        return NOTHING

    def next_phase(self) -> PodGroupPhase:
        """Return the phase that the PodGroup gets when a session closes."""
        counts = self.counts
        scheduled = self.ready_task_num + counts[TaskStatus.RELEASING]
        is_only_leaving = scheduled >= self.min_available and not counts[TaskStatus.PENDING]
        if counts[TaskStatus.RUNNING] and not is_only_leaving and not self.is_ready():
            return PodGroupPhase.UNKNOWN
        if scheduled >= self.min_available:
            return PodGroupPhase.COMPLETED if scheduled == counts[TaskStatus.SUCCEEDED] else PodGroupPhase.RUNNING
        return self.phase if self.phase is PodGroupPhase.INQUEUE else PodGroupPhase.PENDING

    def _count(self, task: Task, sign: int) -> None:
        status, role = task.status, task.role
        self.counts[status] += sign
        waits_for_nothing = status is TaskStatus.PENDING and task.is_best_effort
        if waits_for_nothing:
            self.best_effort_pending += sign
        if status in ALLOCATED_STATUS:
            change(self.allocated, task.resreq, sign)
        elif status is TaskStatus.PENDING:
            change(self.pending, task.resreq, sign)
        if status in ALLOCATED_STATUS or status is TaskStatus.SUCCEEDED or waits_for_nothing:
            self.ready_roles[role] = self.ready_roles.get(role, 0) + sign
        elif status is TaskStatus.PIPELINED:
            self.waiting_roles[role] = self.waiting_roles.get(role, 0) + sign
