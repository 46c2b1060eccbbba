"""Volcano's scheduler as a state machine: what it knows of the cluster, with one method for each event.

Volcano does not schedule when something happens. It only notes each event in its *cache* of nodes, queues and jobs,
and schedules from that cache in a periodic *session* (session.py). A *job* is a PodGroup, and a *task* is one of its
pods. Here there is no clock: the caller delivers the events, and decides when a session runs and when a task ends.

For example, a gang of two needs the room of a running task of lower priority, and preemption is configured:

    add_job        its tasks are pending
    run_session    the running task is evicted, and is *releasing*: it still holds its room
    task_ended     the victim is gone, and its replacement is pending
    run_session    the gang's tasks are bound

Each event returns a `Record` of its name, its subject and what it did. An impossible event, such as removing a node
twice, changes nothing. Its record then also has the reason, which the real Volcano only logs.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping

from reference.cluster import Node, RunningPod
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.volcano.actions import ACTIONS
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
from reference.schedulers.volcano.invariants import broken_invariants
from reference.schedulers.volcano.node_table import NodeTable
from reference.schedulers.volcano.nodes import NodeInfo
from reference.schedulers.volcano.options import Configuration
from reference.schedulers.volcano.session import Session
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind, StepLog
from reference.schedulers.volcano.ties import Ties
from reference.schedulers.volcano.usage import QueueUsage


class Scheduler:
    """Volcano's cache, and the events that change it. Task names are unique in the cluster.

    ``hyper_nodes`` are the network's domains, such as racks. ``running`` and ``foreign`` are pods outside any job,
    which only take room on the nodes. ``observer`` is called after each step of a session.
    """

    def __init__(
        self,
        configuration: Configuration | None = None,
        nodes: Iterable[Node] = (),
        queues: Iterable[Queue] = (),
        hyper_nodes: Iterable[HyperNode] = (),
        running: Iterable[RunningPod] = (),
        observer: Callable[[SessionStep], None] | None = None,
        ties: Ties | None = None,
        foreign: Iterable[RunningPod] = (),
    ) -> None:
        self.configuration = configuration or Configuration()
        self.observer = observer
        self.ties = ties or Ties()
        """Decides between equal jobs, tasks or nodes, where the real Volcano's order is arbitrary."""
        self.failing_binds: set[str] = set()
        """The tasks whose next bind fails. A caller adds to it to play that fault."""
        self.session: Session | None = None
        """The running session, for the observer. None between sessions."""

        self.nodes = NodeTable(nodes, hyper_nodes, running, foreign)
        self.queues: dict[str, Queue] = {ROOT: Queue(ROOT)}
        self.jobs: dict[str, Job] = {}
        self.tasks: dict[str, Task] = {}
        self.quotas: dict[tuple[str, str], int] = {}
        """By namespace and name, the weight that a ResourceQuota gives its namespace (volcano.sh/namespace.weight)."""
        self._numbers = serial_numbers()
        """Stands in for creation times: a younger job or task has a higher number."""
        self._usage = QueueUsage()
        """What the jobs of each queue hold and request. Each session brings these sums up to date."""
        for queue in queues:
            self.add_queue(queue)

    # --- events of nodes ---

    def add_node(self, node: Node) -> Record:
        """Add an empty node."""
        if node.name in self.nodes.by_name:
            return Record(EventName.ADD_NODE, node.name, reason="the node already exists")
        self.nodes.add(node)
        return Record(EventName.ADD_NODE, node.name)

    def remove_node(self, name: str) -> Record:
        """Remove a node. Its tasks, including releasing ones, are recreated as pending."""
        info = self.nodes.by_name.get(name)
        if info is None:
            return Record(EventName.REMOVE_NODE, name, reason="no node has that name")
        lost = self._recreate_tasks_on(info)
        self.nodes.remove(name)
        return Record(EventName.REMOVE_NODE, name, evicted=lost)

    def drain_node(self, name: str) -> Record:
        """Cordon a node and recreate its tasks as pending. Its capacity still counts for the queues' shares."""
        info = self.nodes.by_name.get(name)
        if info is None:
            return Record(EventName.DRAIN_NODE, name, reason="no node has that name")
        if not info.node.schedulable:
            return Record(EventName.DRAIN_NODE, name, reason="the node is cordoned already")
        lost = self._recreate_tasks_on(info)
        self.nodes.set_schedulable(name, False)
        return Record(EventName.DRAIN_NODE, name, evicted=lost)

    def uncordon_node(self, name: str) -> Record:
        """Make a node schedulable again."""
        info = self.nodes.by_name.get(name)
        if info is None:
            return Record(EventName.UNCORDON_NODE, name, reason="no node has that name")
        if info.node.schedulable:
            return Record(EventName.UNCORDON_NODE, name, reason="the node is not cordoned")
        self.nodes.set_schedulable(name, True)
        return Record(EventName.UNCORDON_NODE, name)

    def set_hyper_nodes(self, hyper_nodes: Iterable[HyperNode]) -> Record:
        """Replace the network's domains. A job that asks to stay within one is given that of its running tasks."""
        self.nodes.set_hyper_nodes(hyper_nodes)
        for job in self.jobs.values():
            job.allocated_hyper_node = ""  # none
            if job.spec.network_topology:
                used_nodes = {task.node for task in job.in_status(TaskStatus.RUNNING)}
                if used_nodes:
                    job.allocated_hyper_node = self.nodes.lowest_hyper_node_with(used_nodes)
        return Record(EventName.SET_HYPER_NODES)

    # --- events of queues and namespaces ---

    def add_queue(self, queue: Queue) -> Record:
        """Create or update a queue. Its parent must exist."""
        if queue.name != ROOT:
            if queue.parent not in self.queues:
                return Record(EventName.ADD_QUEUE, queue.name, reason=f"no queue is named {queue.parent!r}")
            if queue.name in queue_path(self.queues, queue.parent):
                return Record(EventName.ADD_QUEUE, queue.name, reason="the queue would be its own ancestor")
        self.queues[queue.name] = queue
        self.queues = dict(sorted(self.queues.items()))
        return Record(EventName.ADD_QUEUE, queue.name)

    def set_quota(self, namespace: str, name: str, weight: int | None) -> Record:
        """Set a ResourceQuota's weight, or delete the quota with None. A running session does not see the change."""
        subject = f"{namespace}/{name}"
        if weight is not None:
            self.quotas[namespace, name] = weight
        elif (namespace, name) in self.quotas:
            del self.quotas[namespace, name]
        else:
            return Record(EventName.SET_QUOTA, subject, reason="no such quota")
        return Record(EventName.SET_QUOTA, subject)

    # --- events of jobs and tasks ---

    def add_job(self, spec: JobSpec, running: Mapping[str, str] | None = None) -> Record:
        """Create a job and its tasks. ``running`` has the node of each task that runs already."""
        if spec.name in self.jobs:
            return Record(EventName.ADD_JOB, spec.name, reason="a job of that name already exists")
        for name, times in Counter(task.name for task in spec.tasks).items():
            if times > 1 or name in self.tasks:
                return Record(EventName.ADD_JOB, spec.name, reason=f"two pods are named {name!r}")
        node_of = running or {}
        for node in node_of.values():
            if node not in self.nodes.by_name:
                return Record(EventName.ADD_JOB, spec.name, reason=f"no node is named {node!r}")
        job = Job(spec, next(self._numbers))
        self.jobs[spec.name] = job
        for task in spec.tasks:
            status = TaskStatus.RUNNING if task.name in node_of else TaskStatus.PENDING
            self.restore_task(job, task, status, node_of.get(task.name, ""))
        return Record(EventName.ADD_JOB, spec.name)

    def update_job(self, name: str, min_available: int) -> Record:
        """Change how many tasks a job needs in order to start: its PodGroup's minMember."""
        job = self.jobs.get(name)
        if job is None:
            return Record(EventName.UPDATE_JOB, name, reason="no job has that name")
        job.min_available = min_available
        return Record(EventName.UPDATE_JOB, name)

    def delete_job(self, name: str) -> Record:
        """Delete a job and all its tasks."""
        job = self.jobs.get(name)
        if job is None:
            return Record(EventName.DELETE_JOB, name, reason="no job has that name")
        for task in list(job.tasks):
            self.delete_task(task)
        del self.jobs[name]
        return Record(EventName.DELETE_JOB, name)

    def add_task(self, job_name: str, spec: TaskSpec) -> Record:
        """Add a pending task to a job."""
        job = self.jobs.get(job_name)
        if job is None:
            return Record(EventName.ADD_TASK, spec.name, reason=f"no job is named {job_name!r}")
        if spec.name in self.tasks:
            return Record(EventName.ADD_TASK, spec.name, reason="a pod of that name already exists")
        self.restore_task(job, spec, TaskStatus.PENDING)
        return Record(EventName.ADD_TASK, spec.name)

    def task_ended(self, name: str) -> Record:
        """End a task. A running one succeeds, and an evicted one is recreated as pending."""
        task = self.tasks.get(name)
        if task is None:
            return Record(EventName.TASK_ENDED, name, reason="no such pod is there")
        if task.status is TaskStatus.RELEASING:
            self._recreate(task)
        elif task.status is TaskStatus.RUNNING:
            self._take_off_node(task)
            task.job.set_status(task, TaskStatus.SUCCEEDED)
        else:
            return Record(EventName.TASK_ENDED, name, reason="no such pod is on a node")
        return Record(EventName.TASK_ENDED, name)

    def delete_task(self, name: str) -> Record:
        """Delete a task without recreating it."""
        task = self.tasks.pop(name, None)
        if task is None:
            return Record(EventName.DELETE_TASK, name, reason="no such pod exists")
        self._take_off_node(task)
        task.job.remove(task)
        return Record(EventName.DELETE_TASK, name)

    # --- what those events share. A task without a node has "" as its ``node``. ---

    def restore_task(self, job: Job, spec: TaskSpec, status: TaskStatus, node: str = "") -> None:
        """Add a task in any state, as from a snapshot. Its name must be new, and its node must exist."""
        task = Task(spec, job, next(self._numbers))
        task.status = status
        task.node = node
        self.tasks[spec.name] = task
        job.add(task)
        if node:
            self.nodes.add_task(task)

    def _take_off_node(self, task: Task) -> None:
        """Free the room that a task holds, if any. The caller changes its status afterwards."""
        if task.node and task.status is not TaskStatus.SUCCEEDED:
            self.nodes.remove_task(task)
        task.node = ""

    def _recreate(self, task: Task) -> None:
        """Replace a task with a new pending one of the same name, as its controller would."""
        self._take_off_node(task)
        task.job.set_status(task, TaskStatus.PENDING)
        task.number = next(self._numbers)

    def _recreate_tasks_on(self, node: NodeInfo) -> tuple[str, ...]:
        """Recreate every task of the node, and return their names."""
        names = tuple(sorted(node.tasks))
        for name in names:
            self._recreate(node.tasks[name])
        return names

    # --- sessions ---

    def run_session(self) -> Record:
        """Run the configured actions in order, such as enqueue, allocate and preempt. Bound tasks run afterwards."""
        log = StepLog(self.observer)
        session = self.open_session(log)
        self.session = session
        log.note(SessionStepKind.OPEN)
        for action in self.configuration.actions:
            log.action = action
            log.note(SessionStepKind.START)
            ACTIONS[action](session)
        log.action = ""
        decisions = session.decisions
        # A pipelined task is promised the room of releasing ones. Closing ends that promise, so note its node first.
        pipelined = tuple(sorted((task.name, task.node) for task in decisions.pipelined.values()))
        session.close()
        self.session = None
        log.note(SessionStepKind.CLOSE)
        return Record(
            EventName.RUN_SESSION,
            bound=tuple((task.name, task.node) for task in decisions.bound),
            evicted=tuple(task.name for task in decisions.evicted),
            preemptors=tuple(decisions.preemptors[task.name] for task in decisions.evicted),
            pipelined=pipelined,
            steps=tuple(log.steps),
        )

    def open_session(self, log: StepLog | None = None) -> Session:
        """Return a new session, on which no action has run. A caller may use one just to ask its plugins."""
        return Session(
            configuration=self.configuration,
            jobs=dict(sorted(self.shown_jobs().items())),
            queues=self.queues,
            nodes=self.nodes,
            usage=self._usage,
            namespace_weights=self._namespace_weights(),
            ties=self.ties,
            failing_binds=self.failing_binds,
            log=log or StepLog(),
            leave_line=self._leave_line,
        )

    def _namespace_weights(self) -> dict[str, int]:
        """Return the highest weight among the quotas of each namespace. A weight below 1 is invalid, and is ignored."""
        weights: dict[str, int] = {}
        for (namespace, _), weight in self.quotas.items():
            if weight >= 1:
                weights[namespace] = max(weights.get(namespace, 1), weight)
        return weights

    def check_invariants(self) -> list[str]:
        """Return one line for each counter that differs from the tasks, and for each overcommitted node."""
        return broken_invariants(self)

    # --- For `BacklogScheduler` (backlog.py) to override. To save time, it keeps equal waiting jobs in a line, and
    # shows a session only the first. Here no job is hidden. ---

    def shown_jobs(self) -> Mapping[str, Job]:
        """Return the jobs with which a session starts."""
        return self.jobs

    def _leave_line(self, job: Job) -> Job | None:
        """Take ``job`` out of its line, and return the job that a session now sees in its place, if any."""
        return None
