"""Volcano's scheduler as a state machine: what it knows of the cluster, with one method per event.

Volcano does not react to each event. It keeps a *cache* of nodes, queues and jobs, and schedules from that cache in a
periodic *session* (session.py). A job is a PodGroup, and a task is one of its pods. Here there is no clock: the caller
delivers the events, and decides when a session runs and when a task ends. For a gang of two that needs the room of a
running task of lower priority, with the preempt action configured:

    add_job        its tasks are pending
    run_session    the running task is evicted, and is *releasing*: it still holds its room
    task_ended     the victim is gone, and is pending again
    run_session    the gang's tasks are bound

Each event returns a ``Record``. An impossible event, such as removing a node twice, changes nothing and returns the
reason, which *upstream*, the real Volcano, only logs.

A session runs the configured *actions*, such as enqueue, allocate and preempt. It may *pipeline* a task, which is to
promise it room that is still being released. A *HyperNode* is a network domain, such as a rack, and those of a lower
*tier* are further down in their tree. ``TOP`` stands above them all.

Some methods are not events, and only save time. ``restart`` and ``adopt`` reuse the cache for another snapshot.
``shown_jobs`` and ``_leave_line`` are hooks for the subclass ``BacklogScheduler`` (backlog.py), which keeps equal
waiting jobs in lines and shows a session only the first of each line.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Container, Iterable, Mapping
from dataclasses import replace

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
from reference.schedulers.volcano.events import EventName, Record
from reference.schedulers.volcano.hypernodes import TOP, HyperNodes
from reference.schedulers.volcano.index import NodeIndex
from reference.schedulers.volcano.invariants import broken_invariants
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.options import Configuration
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import Step, StepKind
from reference.schedulers.volcano.ties import Ties
from reference.schedulers.volcano.usage import QueueUsage


class Scheduler:
    """Volcano's cache, and the events that change it. Task names are unique in the cluster.

    ``running`` and ``foreign`` are pods outside any job, which never end. They differ in how they are counted. A node
    comes with an amount that is in use already, ``Node.occupied``. That includes the ``foreign`` pods, while the
    ``running`` ones are added to it. ``observer`` is called after each step of a session.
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
        self.observer = observer
        self.ties = ties or Ties()
        """Decides where upstream's order is arbitrary."""
        self.failing_binds: set[str] = set()
        """The tasks whose next bind fails. Tests add to it."""
        self.session: Session | None = None
        """The open session, for observers. None between sessions."""
        self.queues: dict[str, Queue] = {ROOT: Queue(ROOT)}
        self.jobs: dict[str, Job] = {}
        self.tasks: dict[str, Task] = {}
        self.quotas: dict[tuple[str, str], int] = {}
        """The value of volcano.sh/namespace.weight, by namespace and ResourceQuota. One below 1 is kept but invalid."""
        self._given_hyper_nodes = tuple(hyper_nodes)
        """The network domains, such as racks. ``hyper_nodes`` is their tree over the present nodes."""
        self._numbers = serial_numbers()
        """Numbers jobs and tasks in the order of their creation."""
        self._held: dict[str, Resources] = {}
        """By node, the total of the ``running`` pods."""
        self._around = Neighbourhood()
        """Which pods are where, for the rules between pods."""
        self._usage = QueueUsage()
        """The totals of each queue, which are kept between sessions to save time."""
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
        lost = self._recreate_tasks_on(node)
        self._around.remove_node(name)
        self._set_nodes({other: info for other, info in self.nodes.items() if other != name})
        return Record(EventName.REMOVE_NODE, name, evicted=lost)

    def drain_node(self, name: str) -> Record:
        """Cordon a node and recreate its pods as pending. Its capacity still counts for the queues' shares."""
        node = self.nodes.get(name)
        if node is None or not node.node.schedulable:
            why = "no node has that name" if node is None else "the node is cordoned already"
            return Record(EventName.DRAIN_NODE, name, why)
        lost = self._recreate_tasks_on(node)
        node.node = replace(node.node, schedulable=False)
        self._set_nodes(self.nodes)
        return Record(EventName.DRAIN_NODE, name, evicted=lost)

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
        """Replace the HyperNodes, and work out again which one each job occupies.

        A job with a network topology gets the lowest HyperNode that holds all its running pods. A job without a
        topology or without running pods gets none, which is the empty name.
        """
        lowest_first = tuple(sorted(hyper_nodes, key=lambda hyper_node: (hyper_node.tier, hyper_node.name)))
        if lowest_first != self._given_hyper_nodes:
            self._given_hyper_nodes = lowest_first
            self._set_nodes(self.nodes)
        names = [hyper_node.name for hyper_node in lowest_first]
        members = {name: {node.name for node in self.hyper_nodes.nodes(name)} for name in names}
        for job in self.jobs.values():
            job.allocated_hyper_node = ""
            if job.spec.network_topology:
                used_nodes = {task.node for task in job.in_status(TaskStatus.RUNNING)}
                if used_nodes:
                    job.allocated_hyper_node = next((name for name in members if used_nodes <= members[name]), TOP)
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
        for name, times in Counter(task.name for task in spec.tasks).items():
            if times > 1 or name in self.tasks:
                return Record(EventName.ADD_JOB, spec.name, f"two pods are named {name!r}")
        node_of = running or {}
        for node in node_of.values():
            if node not in self.nodes:
                return Record(EventName.ADD_JOB, spec.name, f"no node is named {node!r}")
        job = Job(spec, next(self._numbers))
        self.jobs[spec.name] = job
        for task in spec.tasks:
            status = TaskStatus.RUNNING if task.name in node_of else TaskStatus.PENDING
            self.restore_task(job, task, status, node_of.get(task.name, ""))
        return Record(EventName.ADD_JOB, spec.name)

    def restore_task(self, job: Job, spec: TaskSpec, status: TaskStatus, node: str = "") -> None:
        """Add a pod in any state, as from a snapshot. Its name must be new and its node must exist."""
        task = Task(spec, job, next(self._numbers))
        self.tasks[spec.name] = task
        task.status, task.node = status, node
        job.add(task)
        if node:
            self.nodes[node].add(task)
            self._index.touch(node)

    def restart(self, queues: Iterable[Queue], staying: Container[Job]) -> None:
        """Forget all but the nodes, so that the next snapshot of the same cluster need not build them again.

        The tasks of the ``staying`` jobs remain on their nodes, and the caller must ``adopt`` each of those jobs.
        """
        for job in self.jobs.values():
            if job not in staying:
                for task in job.tasks.values():
                    self._take_off_node(task)
        self.queues = {ROOT: Queue(ROOT)}
        self.jobs, self.tasks, self.quotas = {}, {}, {}
        self._usage = QueueUsage()
        for queue in queues:
            self.add_queue(queue)

    def adopt(self, job: Job) -> None:
        """Add a job that stayed through ``restart``. The result is the same as if it had been added anew."""
        self.jobs[job.name] = job
        job.number = next(self._numbers)
        # Undo what earlier sessions have recorded on the job and its tasks.
        job.phase = job.spec.phase
        job.allocated_hyper_node = job.spec.allocated_hyper_node
        job.reason = ""
        job.failure = None
        job.fit_errors = {}
        self.tasks.update(job.tasks)
        for task in job.tasks.values():
            task.number = next(self._numbers)
            task.nominated = task.spec.nominated
            if task.node:
                on_node = self.nodes[task.node].tasks
                on_node[task.name] = on_node.pop(task.name)  # moves it to the end, where a new task would be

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
            why = "no such pod is there" if task is None else "no such pod is on a node"
            return Record(EventName.TASK_ENDED, name, why)
        if task.status is TaskStatus.RELEASING:
            self._recreate(task)
        else:
            self._take_off_node(task)
            task.job.set_status(task, TaskStatus.SUCCEEDED)
        return Record(EventName.TASK_ENDED, name)

    def delete_task(self, name: str) -> Record:
        """Delete a pod without recreating it."""
        task = self.tasks.pop(name, None)
        if task is None:
            return Record(EventName.DELETE_TASK, name, "no such pod exists")
        self._take_off_node(task)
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

        session = self.open_session(note)
        self.session = session
        session.note(StepKind.OPEN)
        for action in self.configuration.actions:
            session.action = action
            session.note(StepKind.START)
            ACTIONS[action](session)
        session.action = ""
        # Closing takes the pipelined tasks off their nodes.
        pipelined = tuple(sorted((task.name, task.node) for task in session.decisions.pipelined.values()))
        session.close()
        self.session = None
        session.note(StepKind.CLOSE)
        bound = tuple((task.name, task.node) for task in session.decisions.bound)
        evicted = tuple(task.name for task in session.decisions.evicted)
        preemptors = tuple(session.decisions.preemptors[name] for name in evicted)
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
            configuration=self.configuration,
            jobs=dict(sorted(self.shown_jobs().items())),
            queues=self.queues,
            nodes=self.nodes,
            hyper_nodes=self.hyper_nodes,
            index=self._index,
            namespace_weights=self.namespace_weights(),
            failing_binds=self.failing_binds,
            note=note,
            total=self._total,
            ties=self.ties,
            around=self._around,
            usage=self._usage,
            leave_line=self._leave_line,
        )

    def shown_jobs(self) -> Mapping[str, Job]:
        """Return the jobs with which a session starts. ``BacklogScheduler`` hides some."""
        return self.jobs

    def held(self, node: str) -> Resources:
        """Return the resources that the constructor's ``running`` pods hold on a node."""
        return self._held.get(node, Resources())

    def check_invariants(self) -> list[str]:
        """Return one line for each violated invariant."""
        return broken_invariants(self)

    # --- helpers ---

    def _leave_line(self, job: Job) -> Job | None:
        """Take ``job`` out of its line, and return the job that a session sees in its place, if any.

        Only ``BacklogScheduler`` has lines, so here there is none.
        """
        return None

    def _set_nodes(self, nodes: dict[str, NodeInfo]) -> None:
        """Replace the nodes, and rebuild all that is derived from them."""
        self.nodes = dict(sorted(nodes.items()))
        in_order = list(self.nodes.values())
        self._index = NodeIndex(in_order)
        """Speeds up the search for a node. It must be told of each node that changes, with ``touch``."""
        self.hyper_nodes = HyperNodes(self._given_hyper_nodes, in_order)
        self._total: Amounts = {}
        for node in in_order:
            change(self._total, node.allocatable)

    def _take_off_node(self, task: Task) -> None:
        """Free the room that a task holds, if any. The caller changes its status afterwards."""
        if task.node:
            if task.status is not TaskStatus.SUCCEEDED:
                self.nodes[task.node].remove(task)
                self._index.touch(task.node)
            task.node = ""

    def _recreate_tasks_on(self, node: NodeInfo) -> tuple[str, ...]:
        names = tuple(sorted(node.tasks))
        for name in names:
            self._recreate(node.tasks[name])
        return names

    def _recreate(self, task: Task) -> None:
        """Replace a pod with a new pending one of the same name, as its controller would."""
        self._take_off_node(task)
        task.job.set_status(task, TaskStatus.PENDING)
        task.number = next(self._numbers)
