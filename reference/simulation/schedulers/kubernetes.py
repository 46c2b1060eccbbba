"""The simulation adapter for kube-scheduler.

A gang's controller creates its pods as soon as the queue's quotas allow, in order of arrival. Pods beyond the minimum
are created one by one, and hold quota while they wait. Preempted pods leave at once. A rejected group gets
freed room only when its backoff ends. Its tries are skipped while nothing changes.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from reference.cluster import Application, Cluster, Node, TaskGroup
from reference.cluster.features import Feature
from reference.cluster.settings.kubernetes import KubernetesSettings
from reference.framework.quotas import Quotas
from reference.framework.seeded_ties import SeededTies
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.domains import Keys, labelled
from reference.schedulers.kubernetes import Scheduler
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.events import Outcome, Record
from reference.schedulers.kubernetes.options import Options
from reference.schedulers.kubernetes.plan import Plan, keys_of, plan_of
from reference.simulation.clock import MS_PER_SECOND
from reference.simulation.scheduler import Bound, Change, Released, SchedulerEvent
from reference.simulation.schedulers.own import OwnNodes


@dataclass(slots=True, eq=False)
class _Gang:
    """``group_of`` has the task group of each existing pod, and ``numbers`` the names of the bound ones."""

    application: Application
    plan: Plan
    open_groups: set[str]
    roots: list[Plan] = field(default_factory=list)
    """The created parts of ``plan``: its root, and once that runs the groups without a minimum."""
    extra: list[tuple[Pod, TaskGroup]] = field(default_factory=list)
    """Pods beyond the minimum that wait for a quota."""
    group_of: dict[str, str] = field(default_factory=dict)
    numbers: dict[int, str] = field(default_factory=dict)


class KubernetesScheduler:
    """An ``OnlineScheduler`` with the quotas of the cluster's queues. ``options`` are the fields of ``Options``."""

    name = "kubernetes"
    knows = frozenset({Feature.TOPOLOGY, Feature.ELASTIC, Feature.PRIORITY, Feature.DEVICES})

    def __init__(self, cluster: Cluster, **options: object) -> None:
        chosen = Options.of((cluster.settings.kubernetes or KubernetesSettings()).profile, options)
        self.scheduler = Scheduler(
            replace(
                chosen,
                backoff_initial=chosen.backoff_initial * MS_PER_SECOND,
                backoff_max=chosen.backoff_max * MS_PER_SECOND,
                unschedulable_timeout=chosen.unschedulable_timeout * MS_PER_SECOND,
            )
        )
        self._quotas = Quotas(cluster)
        self._own = OwnNodes(cluster)
        self._numbers = serial_numbers(1)
        self._gangs: dict[str, _Gang] = {}
        self._of_pod: dict[str, _Gang] = {}
        self._waiting: list[_Gang] = []
        """The gangs that wait for quota, in order of arrival."""
        self._growing: dict[str, _Gang] = {}
        """The gangs that have ``extra`` pods."""
        self._keys: set[Keys] = set()
        """The combinations of labels that gangs need. A PodGroup has one key, so nodes get a label for each."""
        self._changes: list[Change] = []

    def draw_ties(self, ties: SeededTies) -> None:
        self.scheduler.ties = ties

    def add_node(self, node: Node, now: int) -> None:
        self._advance(now)
        self.scheduler.add_node(labelled(self._own.with_pods(node), sorted(self._keys)))

    def remove_node(self, node: str, now: int) -> None:
        self._advance(now)
        self.scheduler.remove_node(node)
        lost = [pod for pod, tracked in self.scheduler.registry.pods.items() if tracked.node == node]
        self._lose(lost, "its node was removed")

    def submit(self, application: Application, now: int) -> None:
        self._advance(now)
        if new := {keys for keys in keys_of(application) if len(keys) > 1} - self._keys:
            self._keys |= new
            for info in list(self.scheduler.cache.infos.values()):
                self.scheduler.update_node(labelled(info.node, sorted(new)))
        groups = {group.name for group in application.task_groups}
        gang = self._gangs[application.name] = _Gang(application, plan_of(application), groups)
        self._waiting.append(gang)

    def withdraw(self, application: str, now: int) -> None:
        self._advance(now)
        gang = self._gangs.get(application)
        if gang is not None:
            for pod in list(gang.group_of):
                self._delete(gang, pod)
            self._end(gang)
        self._changes = [c for c in self._changes if isinstance(c, SchedulerEvent) or c.application != application]

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        self._advance(now)
        gang = self._gangs[application]
        self._delete(gang, gang.numbers.pop(pod))

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        self._advance(now)
        gang = self._gangs[application]
        gang.extra = [(pod, group) for pod, group in gang.extra if group.name != task_group]
        for name in [name for name, group in gang.group_of.items() if group == task_group]:
            self._delete(gang, name)
        gang.open_groups.remove(task_group)
        if not gang.open_groups:
            self._end(gang)

    def next_timer(self) -> int | None:
        """Return the end of the next backoff."""
        return self.scheduler.queue.next_backoff()

    def cycle(self, now: int) -> Sequence[Change]:
        """Report lost pods first. Otherwise create the pods that the quotas allow, and run cycles."""
        self._advance(now)
        if not self._changes:
            self._waiting = [gang for gang in self._waiting if not self._create(gang)]
            for gang in list(self._growing.values()):
                self._grow(gang)
            while not self._changes and (record := self.scheduler.cycle()) is not None:
                self._note(record)
        changes, self._changes = self._changes, []
        return changes

    def _advance(self, now: int) -> None:
        self.scheduler.advance(now - self.scheduler.queue.now)

    def _note(self, record: Record) -> None:
        if record.outcome is Outcome.SCHEDULED and record.assumed:
            gang = self._of_pod[record.assumed[0][0].name]
            self._changes.append(SchedulerEvent(record.event.value, {"application": gang.application.name}))
            for pod, node in record.assumed:
                self.scheduler.bind_succeeded(pod.name)
                number = next(self._numbers)
                gang.numbers[number] = pod.name
                self._changes.append(Bound(gang.application.name, gang.group_of[pod.name], number, node))
            if len(gang.roots) == 1:
                for later in gang.plan.later:
                    self._create_root(gang, later)
        elif record.outcome is Outcome.PREEMPTING:
            self._changes.append(
                SchedulerEvent("preempt", {"application": record.name, "evicted": list(record.evicted)})
            )
            self._lose(record.evicted, f"preempted for {record.name}")

    def _lose(self, pods: Sequence[str], reason: str) -> None:
        for pod in pods:
            gang = self._of_pod[pod]
            (number,) = (number for number, name in gang.numbers.items() if name == pod)
            del gang.numbers[number]
            self._delete(gang, pod)
            self._changes.append(Released(gang.application.name, number, reason))

    def _create(self, gang: _Gang) -> bool:
        """Create the gang's objects, if the quotas have room for its minimum."""
        if not self._quotas.admits(gang.application):
            return False
        self._create_root(gang, gang.plan)
        self._quotas.count(gang.application)
        return True

    def _create_root(self, gang: _Gang, root: Plan) -> None:
        gang.roots.append(root)
        for group in root.groups:
            self.scheduler.create_pod_group(group)
        for pod, task_group in root.least:
            self._create_pod(gang, pod, task_group)
        gang.extra += root.extra
        self._grow(gang)

    def _grow(self, gang: _Gang) -> None:
        """Create the pods beyond the minimum that the quotas allow."""
        wanted, gang.extra = gang.extra, []
        for pod, task_group in wanted:
            if self._quotas.has_room(gang.application.queue, task_group.pod_resource):
                self._create_pod(gang, pod, task_group)
            else:
                gang.extra.append((pod, task_group))
        if gang.extra:
            self._growing[gang.application.name] = gang
        else:
            self._growing.pop(gang.application.name, None)

    def _create_pod(self, gang: _Gang, pod: Pod, task_group: TaskGroup) -> None:
        gang.group_of[pod.name] = task_group.name
        self._of_pod[pod.name] = gang
        self.scheduler.create_pod(pod)
        self._quotas.charge(gang.application.queue, task_group.pod_resource)

    def _delete(self, gang: _Gang, pod: str) -> None:
        name = gang.group_of.pop(pod)
        del self._of_pod[pod]
        self.scheduler.delete_pod(pod)
        (group,) = (group for group in gang.application.task_groups if group.name == name)
        self._quotas.charge(gang.application.queue, group.pod_resource, -1)

    def _end(self, gang: _Gang) -> None:
        """Delete the groups of a gang that has no pods left."""
        app = gang.application
        del self._gangs[app.name]
        if gang in self._waiting:
            self._waiting.remove(gang)
            return
        self._growing.pop(app.name, None)
        for group in reversed([group for root in gang.roots for group in root.groups]):
            self.scheduler.delete_pod_group(group.name)
        self._quotas.count(app, -1)
