"""The simulation adapter for Volcano. After each event it runs sessions until one changes nothing.

A job waits without a timeout. Its controller deletes it when it has finished, and recreates it when it has failed.
"""

from collections.abc import Hashable, Sequence
from dataclasses import replace

from reference.cluster import Application, Cluster, Node
from reference.cluster.features import Feature
from reference.framework.seeded_ties import SeededTies
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.volcano.api import ROOT, TaskSpec, TaskStatus
from reference.schedulers.volcano.backlog import BacklogScheduler
from reference.schedulers.volcano.batch import SUPPORTED_FEATURES
from reference.schedulers.volcano.gangs import NO_NETWORK, job_of
from reference.schedulers.volcano.installation import installation
from reference.schedulers.volcano.options import Options
from reference.schedulers.volcano.snapshot import are_pods_due, with_pod_group
from reference.schedulers.volcano.statement import SessionStep, SessionStepKind
from reference.simulation.scheduler import Bound, Change, Closed, Ending, Released, SchedulerEvent
from reference.simulation.schedulers.own import OwnNodes, left_by_pods
from reference.simulation.schedulers.volcano_network import LiveNetwork
from reference.simulation.templates import Templates, WorkloadKind
from reference.simulation.workload import Job

_LOGGED = frozenset(
    {SessionStepKind.ENQUEUE, SessionStepKind.COMMIT, SessionStepKind.DISCARD, SessionStepKind.BACKFILL}
)


class VolcanoScheduler:
    """Runs the cluster's configuration. ``options`` are the fields of ``Options``."""

    name = "volcano"
    knows = SUPPORTED_FEATURES - {Feature.POD_AFFINITY, Feature.SPREAD}

    def __init__(self, cluster: Cluster, workload: WorkloadKind = WorkloadKind.PLAIN, **options: object) -> None:
        chosen = Options.parse(options)
        tree = left_by_pods(cluster)
        configuration, queues = installation(replace(cluster, queues=tree), chosen)
        self.scheduler = BacklogScheduler(replace(configuration, explains=False), queues)
        for namespace, weight in cluster.namespace_weights:
            self.scheduler.set_quota(namespace, "weight", weight)
        is_root_renamed = any(queue.name == ROOT for queue in queues)
        self._renamed = {tree.root.name: ROOT} if is_root_renamed else {}
        self._own = OwnNodes(cluster)
        self._network = LiveNetwork(cluster, self.scheduler)
        self._templates = Templates(cluster, workload)
        self._jobs: dict[str, Job] = {}
        self._uncreated: dict[str, tuple[TaskSpec, ...]] = {}
        """The pods of the jobs that wait to be enqueued."""
        self._replaced: list[tuple[str, TaskSpec]] = []
        """The evicted pods that their jobs create again."""
        self._open_groups: dict[str, set[str]] = {}
        self._numbers = serial_numbers(1)
        self._pods: dict[int, str] = {}
        self._number_of: dict[str, int] = {}
        self._changes: list[Change] = []
        self._pending = 0
        """The number of pods that wait for a node, or for their creation."""
        self._is_settled = True
        """Whether the last session changed nothing, and nothing happened since."""

    def follow_controller(self, job: Job) -> Job:
        self._jobs[job.name] = replace(job, has_controller=True) if self._templates.is_volcano_job(job) else job
        return self._jobs[job.name]

    def draw_ties(self, ties: SeededTies) -> None:
        self.scheduler.ties.choices = self.scheduler.ties.nodes = ties

    def add_node(self, node: Node, now: int) -> None:
        self._is_settled = False
        self._network.nodes_changed()
        self.scheduler.add_node(self._own.with_pods(node))

    def remove_node(self, node: str, now: int) -> None:
        self._is_settled = False
        self._network.nodes_changed()
        for task in self.scheduler.remove_node(node).evicted:
            self._pending += 1
            self._lose(task, "its node was removed")

    def submit(self, application: Application, now: int) -> None:
        self._is_settled = False
        queue = self._renamed.get(application.queue, application.queue)
        job = replace(self._jobs.setdefault(application.name, Job(application, now, ())), application=application)
        min_resources = self._templates.with_min_resources(job).application.min_resources
        spec = replace(job_of(application, queue, NO_NETWORK), min_resources=min_resources)
        if pod_group := self._templates.pod_group(job):
            spec = with_pod_group(spec, application, pod_group)
            if pod_group.awaits_enqueue:
                self._uncreated[spec.name], spec = spec.tasks, replace(spec, tasks=())
        self.scheduler.add_job(spec)
        self._network.submitted(application)
        self._open_groups[application.name] = {group.name for group in application.task_groups}
        self._pending += sum(group.max_pods for group in application.task_groups)

    def withdraw(self, application: str, now: int) -> None:
        self._is_settled = False
        self._open_groups.pop(application, None)
        job = self.scheduler.jobs.get(application)
        self._pending -= job.counts[TaskStatus.PENDING] if job else 0
        self._pending -= len(self._uncreated.pop(application, ()))
        if job:
            for task in job.tasks:
                if task in self._number_of:
                    self._forget(task)
        self.scheduler.delete_job(application)
        self._changes = [c for c in self._changes if isinstance(c, SchedulerEvent) or c.application != application]

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        self._is_settled = False
        task = self._pods[pod]
        self._forget(task)
        self.scheduler.task_ended(task)

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        self._is_settled = False
        for task in list(self.scheduler.jobs[application].in_status(TaskStatus.PENDING)):
            if task.spec.sub_job == task_group:
                self.scheduler.delete_task(task.name)
                self._pending -= 1
        self._open_groups[application].remove(task_group)
        if not self._open_groups[application]:
            del self._open_groups[application]
            self.scheduler.delete_job(application)

    def next_timer(self) -> int | None:
        """There are no timers: sessions are assumed to take no time."""
        return None

    def cycle(self, now: int) -> Sequence[Change]:
        """Report lost pods first, so that no session sees the pods of a failed job."""
        if not self._changes and not self._is_settled and self._pending:
            for name, reason in self._network.update().items():
                self.withdraw(name, now)
                self._changes.append(Closed(name, Ending.REJECTED, reason))
            self._run_sessions()
            while self._replaced:
                self.scheduler.add_task(*self._replaced.pop(0))
                self._pending, self._is_settled = self._pending + 1, False
        changes, self._changes = self._changes, []
        return changes

    def _run_sessions(self) -> None:
        """Stop at a session that binds pods, or that repeats a state. A preemptor goes before its victims return."""
        jobs = self.scheduler.shown_jobs().values()
        seen: set[Hashable] = {((), tuple(job.phase for job in jobs))}
        while True:
            record = self.scheduler.run_session()
            if record.bound or record.evicted:
                logged = (step for step in record.steps if step.kind in _LOGGED)
                self._changes += (SchedulerEvent(step.kind.value, _fields(step)) for step in logged)
                seen.clear()
            self._changes += (self._bound(task, node) for task, node in record.bound)
            for task in record.evicted:
                self._evict(task)
            self._create_pods()
            self._is_settled = (state := (record.pipelined, tuple(job.phase for job in jobs))) in seen
            if self._is_settled or (record.bound and not record.evicted):
                return
            seen.add(state)

    def _create_pods(self) -> None:
        shown = self.scheduler.shown_jobs()
        for name in [name for name in self._uncreated if name in shown and are_pods_due(shown[name])]:
            for task in self._uncreated.pop(name):
                self.scheduler.add_task(name, task)

    def _evict(self, name: str) -> None:
        task = self.scheduler.tasks[name]
        if self._jobs[task.job.name].has_controller:
            self._replaced.append((task.job.name, task.spec))
        self._lose(name, "evicted")
        self.scheduler.delete_task(name)

    def _bound(self, name: str, node: str) -> Bound:
        number = next(self._numbers)
        self._pending -= 1
        self._pods[number], self._number_of[name] = name, number
        task = self.scheduler.tasks[name]
        return Bound(task.job.name, task.spec.sub_job, number, node)

    def _lose(self, task: str, reason: str) -> None:
        self._changes.append(Released(self.scheduler.tasks[task].job.name, self._forget(task), reason))

    def _forget(self, task: str) -> int:
        number = self._number_of.pop(task)
        del self._pods[number]
        return number


def _fields(step: SessionStep) -> dict[str, object]:
    fields = {"application": step.job, "task": step.task, "node": step.node, "reason": step.reason}
    return {name: value for name, value in fields.items() if value}
