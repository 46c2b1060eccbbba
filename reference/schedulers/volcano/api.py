"""Volcano's objects: tasks, jobs with their PodGroups, queues and HyperNodes.

The inputs (``TaskSpec``, ``JobSpec``, ``Queue``, ``HyperNode``) are frozen. ``Task`` and ``Job`` are the scheduler's
mutable state (upstream: TaskInfo and JobInfo in pkg/scheduler/api).
"""

import enum
import functools
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final

from reference.cluster import ALONE, ANYWHERE, NOTHING, PODS, Constraints, InterPodConstraints, ReasonCode, Resources
from reference.schedulers.volcano.amounts import Amounts, change, dimensions

ROOT = "root"


class TaskStatus(enum.Enum):
    """The status of a task. Upstream's Bound is left out: bound tasks run when the session closes."""

    PENDING = "Pending"
    ALLOCATED = "Allocated"
    PIPELINED = "Pipelined"
    BINDING = "Binding"
    RUNNING = "Running"
    RELEASING = "Releasing"
    SUCCEEDED = "Succeeded"

    __hash__ = object.__hash__  # Enum's hash is slow Python code, and statuses are hashed constantly


ALLOCATED_STATUS = frozenset({TaskStatus.ALLOCATED, TaskStatus.BINDING, TaskStatus.RUNNING})
"""The statuses that count as allocated to a job and its queue."""
_NO_TASKS = dict.fromkeys(TaskStatus, 0)


class PodGroupPhase(enum.Enum):
    """A PodGroup's phase. A Pending job gets no resources."""

    PENDING = "Pending"
    INQUEUE = "Inqueue"
    RUNNING = "Running"
    UNKNOWN = "Unknown"
    """Some pods run, but fewer than minMember."""
    COMPLETED = "Completed"


class TopologyMode(enum.Enum):
    """Whether staying within a tier of HyperNodes is required or preferred."""

    HARD = "hard"
    SOFT = "soft"


@dataclass(frozen=True, slots=True)
class NetworkTopology:
    """A job's networkTopology. In hard mode it must fit in one HyperNode of at most ``highest_tier_allowed``."""

    mode: TopologyMode
    highest_tier_allowed: int | None = None
    labels: tuple[str, ...] = ()
    """An extension: labels that all nodes of the HyperNode must have.

    With HyperNodes built from labels, a job that needs one zone could otherwise take a rack that is in no zone.
    """


@dataclass(frozen=True, slots=True)
class TaskSpec:
    """A pod. ``role`` is its ``volcano.sh/task-spec`` annotation, or empty.

    ``preempts`` is False for preemptionPolicy Never. ``critical`` marks the two system priority classes.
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
    is_terminating: bool = False
    """Topology spread does not count it, even if its queue still does."""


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
    """A PodGroup and its pods. ``min_task_member`` has the minimum of each role."""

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
    """A queue. Resources that ``capability`` does not list are unlimited.

    ``hierarchy`` is the path below the root for hierarchical DRF, such as ``(("eng", 50), ("dev", 50))``. ``max_jobs``
    is an extension: the cluster model's maxapplications, which enqueue enforces.
    """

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


def queue_path(queues: Mapping[str, Queue], name: str) -> tuple[str, ...]:
    """Return the queue and its ancestors, up to the root."""
    return (name,) if name == ROOT else (name, *queue_path(queues, queues[name].parent))


@dataclass(frozen=True, slots=True)
class HyperNode:
    """A network domain. Its ``members`` are nodes in the lowest tier, and HyperNodes in higher ones."""

    name: str
    tier: int
    members: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Shape:
    """The part of a task that a node's own filters and scores depend on."""

    resreq: Resources
    constraints: Constraints
    _hash: int = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "_hash", hash((self.resreq, self.constraints)))

    def __hash__(self) -> int:
        return self._hash


_shape: Final = functools.lru_cache(maxsize=4096)(Shape)
"""Equal shapes are mostly one object, which spares their comparison."""


@functools.lru_cache(maxsize=4096)
def _request(asked: Resources) -> tuple[Resources, tuple[str, ...]]:
    """Return the request with one of ``pods``, and the other resources that it asks for."""
    return asked if asked.amount(PODS) else asked + Resources({PODS: 1}), tuple(dimensions(asked))


class Task:
    """A pod in the scheduler. ``number`` gives the order of creation."""

    __slots__ = (
        "_shape", "dimensions", "is_best_effort", "job", "name", "node", "nominated", "number", "resreq", "role",
        "spec", "status", "was_evicted",
    )  # fmt: skip

    def __init__(self, spec: TaskSpec, job: Job, number: int) -> None:
        self.spec, self.job, self.number = spec, job, number
        self.name, self.role, self.nominated = spec.name, spec.role, spec.nominated
        self.resreq, self.dimensions = _request(spec.resreq)
        self.is_best_effort = not self.dimensions
        self.status = TaskStatus.PENDING
        self.node, self.was_evicted = "", False
        self._shape: Shape | None = None

    @property
    def shape(self) -> Shape:
        """The task's request and node constraints."""
        if self._shape is None:
            self._shape = _shape(self.resreq, self.spec.constraints)
        return self._shape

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


Minimum = tuple[tuple[Resources, int], ...]
"""Requests, each with a number of pods."""


class Job:
    """A job in the scheduler. It keeps counts by status and role, so that plugins need not scan its tasks."""

    ready_task_num: int
    """The number of allocated and succeeded tasks."""
    waiting_task_num: int
    """The number of pipelined tasks."""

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
        self.ready_task_num = self.waiting_task_num = 0
        self.changes = 0
        """Grows whenever a task is added, is removed or changes its status."""
        self.best_effort_pending = 0
        self.ready_roles: dict[str, int] = {}
        self.waiting_roles: dict[str, int] = {}
        self.fit_errors: dict[str, str] = {}
        """By task, why no node fitted in this session."""
        self.reason = ""
        self.failure: Failure | None = None
        self._minimum: tuple[tuple[int, int], Minimum] = (0, 0), ()

    def minimum(self) -> Minimum:
        """Return pods without which it cannot become ready, or none if any of its pods has a node."""
        if self._minimum[0] != (version := (self.changes, self.min_available)):
            counts = Counter[Resources]()
            if self.counts[TaskStatus.PENDING] == len(self.tasks) and not self.best_effort_pending:
                counts.update(task.resreq for task in self.tasks.values())
            spare = max(len(self.tasks) - self.min_available, 0)
            self._minimum = version, tuple((request, n - spare) for request, n in counts.items() if n > spare)
        return self._minimum[1]

    def add(self, task: Task) -> None:
        """Add a task with the status that it has."""
        self.tasks[task.name] = task
        self._count(task, 1)

    def remove(self, task: Task) -> None:
        self._count(task, -1)
        del self.tasks[task.name]

    def set_status(self, task: Task, status: TaskStatus) -> None:
        """Change a task's status, keeping its position in ``tasks``."""
        self._count(task, -1)
        task.status = status
        self._count(task, 1)

    def in_status(self, status: TaskStatus) -> Iterator[Task]:
        """Yield the tasks with ``status``, in insertion order."""
        return (task for task in self.tasks.values() if task.status is status)

    @property
    def valid_task_num(self) -> int:
        """The number of tasks that are not releasing."""
        return len(self.tasks) - self.counts[TaskStatus.RELEASING]

    @property
    def task_min_available_total(self) -> int:
        """The sum of the roles' minima."""
        return sum(self.spec.min_task_member.values())

    @property
    def has_roles(self) -> bool:
        """Whether the minima of roles apply. They are ignored if their sum exceeds minAvailable."""
        return bool(self.spec.min_task_member) and self.min_available >= self.task_min_available_total

    def is_ready(self) -> bool:
        """Return whether minAvailable tasks are ready, counting pending best-effort tasks."""
        return self.ready_task_num + self.best_effort_pending >= self.min_available

    def is_pipelined(self) -> bool:
        """Like ``is_ready``, also counting pipelined tasks."""
        return self.waiting_task_num + self.ready_task_num + self.best_effort_pending >= self.min_available

    def is_starving(self) -> bool:
        """Return whether fewer than minAvailable tasks are ready or pipelined."""
        return self.waiting_task_num + self.ready_task_num < self.min_available

    def roles_ready(self) -> bool:
        """Return whether each role has its minimum."""
        least = self.spec.min_task_member
        return not self.has_roles or all(self.ready_roles.get(role, 0) >= n for role, n in least.items())

    def roles_pipelined(self) -> bool:
        """Like ``roles_ready``, also counting pipelined tasks."""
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
        self.changes += 1
        if status in ALLOCATED_STATUS or status is TaskStatus.SUCCEEDED:
            self.ready_task_num += sign
            self.ready_roles[role] = self.ready_roles.get(role, 0) + sign
            if status in ALLOCATED_STATUS:
                change(self.allocated, task.resreq, sign)
        elif status is TaskStatus.PENDING:
            change(self.pending, task.resreq, sign)
            if task.is_best_effort:
                self.best_effort_pending += sign
                self.ready_roles[role] = self.ready_roles.get(role, 0) + sign
        elif status is TaskStatus.PIPELINED:
            self.waiting_task_num += sign
            self.waiting_roles[role] = self.waiting_roles.get(role, 0) + sign
