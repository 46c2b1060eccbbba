"""The simulation adapter for YuniKorn's current core, with its timers, Soft gangs, node reservations and preemption."""

from collections import deque
from collections.abc import Iterator, Sequence

from reference.cluster import Application, Cluster, Node, Reason, ReasonCode
from reference.cluster.features import Feature
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.framework.seeded_ties import SeededTies
from reference.schedulers.yunikorn.current.batch import NAME
from reference.schedulers.yunikorn.current.gangs import Gangs
from reference.schedulers.yunikorn.current.reservations import RESERVATION_DELAY_MS
from reference.schedulers.yunikorn.current.steps import GangStep, GangStepKind
from reference.schedulers.yunikorn.current.timers import RESERVATION_TIMEOUT
from reference.schedulers.yunikorn.options import NodeOrder
from reference.simulation.scheduler import Bound, Change, Closed, Ending, Released, SchedulerEvent


class CurrentYuniKornScheduler:
    """An ``OnlineScheduler`` with the cluster's queues. Releasing a placeholder takes ``release_ms``."""

    name = NAME
    knows = frozenset({Feature.PRIORITY, Feature.USER_LIMITS, Feature.DEVICES})

    def __init__(self, cluster: Cluster, *, release_ms: int = 0, node_order: str = "") -> None:
        settings, order = cluster.settings.yunikorn or YuniKornSettings(), node_order or cluster.node_sort_policy
        self._preempts = settings.preemption and any(queue.guaranteed for queue in cluster.queues)
        self.run = Gangs(cluster, NodeOrder(order), release_ms, preemption=self._preempts)
        self._changed = 0
        self._changes: list[Change] = []
        self._looks: deque[int] = deque()
        """The times at which asks become old enough to reserve a node. Upstream cycles continuously."""

    def draw_ties(self, ties: SeededTies) -> None:
        self.run.partition.steering.choices = ties

    def add_node(self, node: Node, now: int) -> None:
        self._at(now).partition.add_node(node)
        self._changed = now

    def remove_node(self, node: str, now: int) -> None:
        """A lost placeholder is not recreated, so its gang waits for the timeout."""
        self._at(now).partition.remove_node(node)
        self.run.listen()

    def submit(self, application: Application, now: int) -> None:
        self._at(now).submit(application)

    def withdraw(self, application: str, now: int) -> None:
        self._at(now).withdraw(application)
        self._collect()
        self._changes = [c for c in self._changes if isinstance(c, SchedulerEvent) or c.application != application]

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        self._at(now).pod_ended(application, str(pod))
        self._changed = now

    def next_timer(self) -> int | None:
        attempts = self.run.ask_deadlines(self._changed) if self._preempts else ()
        times = (self.run.next_timer(), self._looks[0] if self._looks else None, *attempts)
        return min((time for time in times if time is not None), default=None)

    def cycle(self, now: int) -> Sequence[Change]:
        """Alternate between scheduling and due timers."""
        run = self._at(now)
        run.decide()
        while run.fire(now):
            run.decide()
        while self._looks and self._looks[0] <= now:
            self._looks.popleft()
        self._collect()
        changes, self._changes = self._changes, []
        return changes

    def _at(self, now: int) -> Gangs:
        self.run.partition.set_clock(now)
        return self.run

    def _collect(self) -> None:
        partition = self.run.partition
        for step in self.run.steps:
            self._changes += _changes(step)
            self._changed = partition.now
            if step.kind in (GangStepKind.SUBMIT, GangStepKind.RESUMED) and not partition.root.pending.is_zero():
                self._looks.append(partition.now + RESERVATION_DELAY_MS + 1)
        self.run.steps.clear()


def _changes(step: GangStep) -> Iterator[Change]:
    name, pod = step.application, step.pod
    fields = {"application": name, "key": int(pod.key) if pod else 0, "reason": step.reason}
    yield SchedulerEvent(step.kind.value, {key: value for key, value in fields.items() if value})
    match step.kind:
        case GangStepKind.ALLOCATION if pod:
            yield Bound(name, pod.task_group, int(pod.key), pod.node, pod.placeholder)
        case GangStepKind.RELEASE if pod:
            yield Released(name, int(pod.key), step.reason)
        case GangStepKind.REJECT:
            yield Closed(name, Ending.REJECTED, step.reason)
        case GangStepKind.FAILED | GangStepKind.COMPLETED:  # ignored for a gang that has run
            code = ReasonCode.PLACEHOLDER_TIMEOUT if step.reason == RESERVATION_TIMEOUT else ReasonCode.OTHER
            yield Closed(
                name, Ending.KILLED, Reason(step.reason or "its placeholders were lost with their nodes", code)
            )
