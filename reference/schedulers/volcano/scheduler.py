"""Volcano's scheduler: a cache of the cluster with one method per event, and sessions over it.

The caller drives time through ``run_session`` and ``task_ended``. Each event returns a ``Record``. An impossible event,
such as removing a node twice, changes nothing and returns the reason, which upstream only logs.
"""

from __future__ import annotations

import enum
from collections import Counter
from collections.abc import Callable, Container, Iterable, Mapping
from dataclasses import dataclass, replace

from reference.cluster import Node, Resources, RunningPod
from reference.framework.neighbourhood import Neighbourhood
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.volcano.actions import ACTIONS
from reference.schedulers.volcano.amounts import Amounts, change
from reference.schedulers.volcano.api import (
    ROOT,
    HyperNode,
    Job,
    JobSpec,
    Queue,
    Task,
    TaskSpec,
    TaskStatus,
    queue_path,
)
from reference.schedulers.volcano.hypernodes import TOP, HyperNodes
from reference.schedulers.volcano.index import NodeIndex
from reference.schedulers.volcano.invariants import broken_invariants
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.options import Configuration
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import Step, StepKind
from reference.schedulers.volcano.ties import Ties
from reference.schedulers.volcano.usage import QueueUsage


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
    steps: tuple[Step, ...] = ()
    preemptors: tuple[tuple[str, str], ...] = ()
    """For each task that a session evicted, the job that it made room for, and the action."""

    def __str__(self) -> str:
        did = [f"{task} on {node}" for task, node in self.bound] + [f"evict {task}" for task in self.evicted]
        done = self.reason or ", ".join(did)
        return f"{self.event.value} {self.subject}".rstrip() + (f": {done}" if done else "")


class Scheduler:
    """The cache. Task names are unique in the cluster.

    ``observer`` is called after each step of a session. ``failing_binds`` names the tasks whose next bind fails.
    """

    def __init__(
        self,
        configuration: Configuration | None = None,
        nodes: Iterable[Node] = (),
        queues: Iterable[Queue] = (),
        hyper_nodes: Iterable[HyperNode] = (),
        running: Iterable[RunningPod] = (),
        observer: Callable[[Step], None] | None = None,
        ties: Ties | None = None,
        foreign: Iterable[RunningPod] = (),
    ) -> None:
        self.configuration = configuration or Configuration()
        self.observer, self.ties = observer, ties or Ties()
        self.failing_binds: set[str] = set()
        self.session: Session | None = None
        """The open session, for observers. None between sessions."""
        self.queues: dict[str, Queue] = {ROOT: Queue(ROOT)}
        self.jobs: dict[str, Job] = {}
        self.tasks: dict[str, Task] = {}
        self.quotas: dict[tuple[str, str], int] = {}
        """volcano.sh/namespace.weight by namespace and ResourceQuota, including invalid values."""
        self._given_hyper_nodes = tuple(hyper_nodes)
        self._numbers = serial_numbers()
        self._held: dict[str, Resources] = {}
        self._around, self._usage = Neighbourhood(), QueueUsage()
        self.nodes: dict[str, NodeInfo] = {}
        self._set_nodes({node.name: NodeInfo(node, self._around) for node in nodes})
        for pod in running:
            self._held[pod.node] = self.held(pod.node) + pod.resources
            if pod.node in self.nodes:
                self.nodes[pod.node].add_other(pod, is_counted=False)
        for pod in foreign:
            if pod.node in self.nodes:
                self.nodes[pod.node].add_other(pod, is_counted=True)
        for queue in queues:
            self.add_queue(queue)

    # --- nodes ---

    def add_node(self, node: Node) -> Record:
        """Add an empty node."""
        if node.name in self.nodes:
            return Record(EventName.ADD_NODE, node.name, "the node already exists")
        self._set_nodes({**self.nodes, node.name: NodeInfo(node, self._around)})
        return Record(EventName.ADD_NODE, node.name)

    def remove_node(self, name: str) -> Record:
        """Remove a node. Its pods, including releasing ones, are recreated as pending."""
        node = self.nodes.get(name)
        if node is None:
            return Record(EventName.REMOVE_NODE, name, "no node has that name")
        lost = sorted(node.tasks)
        for task in [node.tasks[task_name] for task_name in lost]:
            self._recreate(task)
        self._around.remove_node(name)
        self._set_nodes({n: info for n, info in self.nodes.items() if n != name})
        return Record(EventName.REMOVE_NODE, name, evicted=tuple(lost))

    def drain_node(self, name: str) -> Record:
        """Cordon a node and recreate its pods as pending. Its capacity still counts for the queues' shares."""
        node = self.nodes.get(name)
        if node is None or not node.node.schedulable:
            why = "no node has that name" if node is None else "the node is cordoned already"
            return Record(EventName.DRAIN_NODE, name, why)
        lost = sorted(node.tasks)
        for task in [node.tasks[task_name] for task_name in lost]:
            self._recreate(task)
        node.node = replace(node.node, schedulable=False)
        self._set_nodes(self.nodes)
        return Record(EventName.DRAIN_NODE, name, evicted=tuple(lost))

    def uncordon_node(self, name: str) -> Record:
        """Make a node schedulable again."""
        node = self.nodes.get(name)
        if node is None or node.node.schedulable:
            why = "no node has that name" if node is None else "the node is not cordoned"
            return Record(EventName.UNCORDON_NODE, name, why)
        node.node = replace(node.node, schedulable=True)
        self._set_nodes(self.nodes)
        return Record(EventName.UNCORDON_NODE, name)

    def set_hyper_nodes(self, hyper_nodes: Iterable[HyperNode]) -> Record:
        """Replace the HyperNodes. A job with a topology is assigned to the lowest that holds its running pods."""
        if (given := tuple(sorted(hyper_nodes, key=lambda each: (each.tier, each.name)))) != self._given_hyper_nodes:
            self._given_hyper_nodes = given
            self._set_nodes(self.nodes)
        held = {h.name: {node.name for node in self.hyper_nodes.nodes(h.name)} for h in self._given_hyper_nodes}
        for job in self.jobs.values():
            used = {task.node for task in job.in_status(TaskStatus.RUNNING)} if job.spec.network_topology else None
            job.allocated_hyper_node = next((name for name in held if used <= held[name]), TOP) if used else ""
        return Record(EventName.SET_HYPER_NODES, "")

    # --- queues, jobs, pods ---

    def add_queue(self, queue: Queue) -> Record:
        """Create or update a queue. Its parent must exist."""
        if queue.name != ROOT and queue.parent not in self.queues:
            return Record(EventName.ADD_QUEUE, queue.name, f"no queue is named {queue.parent!r}")
        if queue.name != ROOT and queue.name in queue_path(self.queues, queue.parent):
            return Record(EventName.ADD_QUEUE, queue.name, "the queue would be its own ancestor")
        self.queues[queue.name] = queue
        self.queues = dict(sorted(self.queues.items()))
        return Record(EventName.ADD_QUEUE, queue.name)

    def add_job(self, spec: JobSpec, running: Mapping[str, str] | None = None) -> Record:
        """Create a PodGroup and its pods. ``running`` has the nodes of those that already run."""
        if spec.name in self.jobs:
            return Record(EventName.ADD_JOB, spec.name, "a job of that name already exists")
        names = Counter(task.name for task in spec.tasks)
        taken = next((name for name, times in names.items() if name in self.tasks or times > 1), None)
        if taken is not None:
            return Record(EventName.ADD_JOB, spec.name, f"two pods are named {taken!r}")
        where = dict(running or {})
        unknown = next((n for n in where.values() if n not in self.nodes), None)
        if unknown is not None:
            return Record(EventName.ADD_JOB, spec.name, f"no node is named {unknown!r}")
        job = Job(spec, next(self._numbers))
        self.jobs[spec.name] = job
        for each in spec.tasks:
            status = TaskStatus.RUNNING if each.name in where else TaskStatus.PENDING
            self.restore_task(job, each, status, where.get(each.name, ""))
        return Record(EventName.ADD_JOB, spec.name)

    def restore_task(self, job: Job, spec: TaskSpec, status: TaskStatus, node: str = "") -> None:
        """Add a pod in any state, as from a snapshot. Its name must be new and its node must exist."""
        task = self.tasks[spec.name] = Task(spec, job, next(self._numbers))
        task.status, task.node = status, node
        job.add(task)
        if node:
            self.nodes[node].add(task)
            self._index.touch(node)

    def restart(self, queues: Iterable[Queue], staying: Container[Job]) -> None:
        """Keep only the nodes. The tasks of ``staying`` remain on theirs, and each such job must be ``adopt``ed."""
        for job in self.jobs.values():
            if job not in staying:
                for task in job.tasks.values():
                    self._leave(task)
        self.queues, self.jobs, self.tasks, self.quotas = {ROOT: Queue(ROOT)}, {}, {}, {}
        self._usage = QueueUsage()
        for queue in queues:
            self.add_queue(queue)

    def adopt(self, job: Job) -> None:
        """Add a job again whose tasks have not changed since they were added. It ends as a new job would."""
        self.jobs[job.name], job.number = job, next(self._numbers)
        job.phase, job.allocated_hyper_node = job.spec.phase, job.spec.allocated_hyper_node
        job.reason, job.failure, job.fit_errors = "", None, {}
        self.tasks.update(job.tasks)
        for task in job.tasks.values():
            task.number, task.nominated = next(self._numbers), task.spec.nominated
            if task.node:
                beside = self.nodes[task.node].tasks
                beside[task.name] = beside.pop(task.name)

    def update_job(self, name: str, min_available: int) -> Record:
        """Change a PodGroup's minMember."""
        job = self.jobs.get(name)
        if job is None:
            return Record(EventName.UPDATE_JOB, name, "no job has that name")
        job.min_available = min_available
        return Record(EventName.UPDATE_JOB, name)

    def add_task(self, job_name: str, spec: TaskSpec) -> Record:
        """Add a pending pod to a job."""
        job = self.jobs.get(job_name)
        if job is None:
            return Record(EventName.ADD_TASK, spec.name, f"no job is named {job_name!r}")
        if spec.name in self.tasks:
            return Record(EventName.ADD_TASK, spec.name, "a pod of that name already exists")
        self.restore_task(job, spec, TaskStatus.PENDING)
        return Record(EventName.ADD_TASK, spec.name)

    def task_ended(self, name: str) -> Record:
        """End a pod. A running one succeeds, and an evicted one is recreated as pending."""
        task = self.tasks.get(name)
        if task is None or task.status not in (TaskStatus.RUNNING, TaskStatus.RELEASING):
            state = "there" if task is None else "on a node"
            return Record(EventName.TASK_ENDED, name, f"no such pod is {state}")
        if task.status is TaskStatus.RELEASING:
            self._recreate(task)
        else:
            self._leave(task)
            task.job.set_status(task, TaskStatus.SUCCEEDED)
        return Record(EventName.TASK_ENDED, name)

    def delete_task(self, name: str) -> Record:
        """Delete a pod without recreating it."""
        task = self.tasks.pop(name, None)
        if task is None:
            return Record(EventName.DELETE_TASK, name, "no such pod exists")
        self._leave(task)
        task.job.remove(task)
        return Record(EventName.DELETE_TASK, name)

    def delete_job(self, name: str) -> Record:
        """Delete a job and all its pods."""
        job = self.jobs.get(name)
        if job is None:
            return Record(EventName.DELETE_JOB, name, "no job has that name")
        for task in list(job.tasks):
            self.delete_task(task)
        del self.jobs[name]
        return Record(EventName.DELETE_JOB, name)

    def set_quota(self, namespace: str, name: str, weight: int | None) -> Record:
        """Set a ResourceQuota's weight, or delete it with None. An open session does not see the change."""
        if weight is None:
            if self.quotas.pop((namespace, name), None) is None:
                return Record(EventName.SET_QUOTA, f"{namespace}/{name}", "no such quota")
        else:
            self.quotas[namespace, name] = weight
        return Record(EventName.SET_QUOTA, f"{namespace}/{name}")

    def namespace_weights(self) -> dict[str, int]:
        """Return the highest valid weight of each namespace that has one. The others weigh 1."""
        weights: dict[str, int] = {}
        for (namespace, _), weight in self.quotas.items():
            if weight >= 1:
                weights[namespace] = max(weights.get(namespace, 1), weight)
        return weights

    # --- sessions ---

    def run_session(self) -> Record:
        """Run every action in the configured order. Bound pods run when the session closes."""
        steps: list[Step] = []

        def note(step: Step) -> None:
            steps.append(step)
            if self.observer is not None:
                self.observer(step)

        session = self.session = self.open_session(note)
        session.note(StepKind.OPEN)
        for action in self.configuration.actions:
            session.action = action
            session.note(StepKind.START)
            ACTIONS[action](session)
        session.action = ""
        pipelined = tuple(sorted((task.name, task.node) for task in session.pipelined.values()))
        session.close()
        self.session = None
        session.note(StepKind.CLOSE)
        bound = tuple((task.name, task.node) for task in session.bound)
        evicted = tuple(task.name for task in session.evicted)
        preemptors = tuple(session.preemptors[name] for name in evicted)
        return Record(
            EventName.RUN_SESSION,
            bound=bound,
            evicted=evicted,
            pipelined=pipelined,
            steps=tuple(steps),
            preemptors=preemptors,
        )

    def open_session(self, note: Callable[[Step], None] = lambda step: None) -> Session:
        """Return a new session. The caller runs its actions and closes it."""
        return Session(
            self.configuration,
            dict(sorted(self.shown_jobs().items())),
            self.queues,
            self.nodes,
            self.hyper_nodes,
            self._index,
            self.namespace_weights(),
            self.failing_binds,
            note,
            self._total,
            self.ties,
            self._around,
            self._usage,
            self._leave_line,
        )

    def shown_jobs(self) -> Mapping[str, Job]:
        """Return the jobs with which a session starts."""
        return self.jobs

    def held(self, node: str) -> Resources:
        """Return the resources that pods outside any job hold on a node."""
        return self._held.get(node, Resources())

    def check_invariants(self) -> list[str]:
        """Return one line for each violated invariant."""
        return broken_invariants(self)

    # --- helpers ---

    def _leave_line(self, job: Job) -> Job | None:
        """Note that a job no longer waits to be enqueued. Return the job that was hidden behind it, if any."""
        return None

    def _set_nodes(self, nodes: dict[str, NodeInfo]) -> None:
        self.nodes = dict(sorted(nodes.items()))
        everyone = list(self.nodes.values())
        self._index = NodeIndex(everyone)
        self.hyper_nodes = HyperNodes(self._given_hyper_nodes, everyone)
        self._total: Amounts = {}
        for node in everyone:
            change(self._total, node.allocatable)

    def _leave(self, task: Task) -> None:
        if task.node:
            if task.status is not TaskStatus.SUCCEEDED:
                self.nodes[task.node].remove(task)
                self._index.touch(task.node)
            task.node = ""

    def _recreate(self, task: Task) -> None:
        self._leave(task)
        task.job.set_status(task, TaskStatus.PENDING)
        task.number = next(self._numbers)
