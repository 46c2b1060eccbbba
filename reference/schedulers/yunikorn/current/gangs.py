"""Drive a cluster's gangs through the current core, with a shim that never fails.

The shim asks for placeholders when a gang is accepted, asks for the real pods when all placeholders are bound or a Soft
gang has resumed, and confirms each release. A test compares it with the full state machine in ``shim/shim.py``.
"""

from __future__ import annotations

import itertools
from collections import Counter, deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from operator import attrgetter
from typing import Final

from reference.cluster import NOTHING, Application, Cluster, RunningPod, TaskGroup, total
from reference.cluster.node import interned
from reference.cluster.placement import Eviction, EvictionRule
from reference.cluster.reasons import Reason, ReasonCode
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.framework.reasons import pod_of, reworded
from reference.framework.serial_numbers import serial_numbers
from reference.schedulers.yunikorn.current import cycle, timers
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.from_cluster import ClusterPartition
from reference.schedulers.yunikorn.current.messages import (
    AddApplication,
    Allocation,
    AllocationRelease,
    AllocationResponse,
    Message,
    TerminationType,
    UpdatedApplication,
)
from reference.schedulers.yunikorn.current.preemption import RETRY_MS, can_preempt, next_attempt
from reference.schedulers.yunikorn.current.reasons import why_waiting
from reference.schedulers.yunikorn.current.reservations import RESERVATION_DELAY_MS
from reference.schedulers.yunikorn.current.states import ApplicationState
from reference.schedulers.yunikorn.current.steps import Step, StepKind
from reference.schedulers.yunikorn.options import NodeOrder
from reference.schedulers.yunikorn.reasons import timed_out

__all__ = ["Gang", "Gangs", "Step", "StepKind"]

_BEFORE_ANY_POD: Final = -(2**62)
_timing: Final = attrgetter("created", "preemption_checked", "triggered_preemption", "can_preempt", "required_node")


@dataclass(slots=True, eq=False)
class Gang:
    """A gang as the shim tracks it. ``application`` is the part that was left to place."""

    application: Application
    bound: dict[str, Allocation] = field(default_factory=dict)
    timed_out: Reason | None = None
    preempted: Reason | None = None
    rejected: Reason | None = None
    groups: dict[str, TaskGroup] = field(default_factory=dict)
    """The task groups of the whole gang."""
    needed: Counter[str] = field(default_factory=Counter)
    """By task group, the bound real pods with which the gang is admitted."""
    real_pods: Counter[str] = field(default_factory=Counter)
    """By task group, the real pods that the shim has not asked for yet."""
    asks: list[str] = field(default_factory=list)
    recovered: set[str] = field(default_factory=set)
    """The keys of the snapshot's pods, and of the pods that replaced them on the same node."""
    unreserved: int = 0
    """How many more placeholders the shim waits for."""

    def missing(self) -> Counter[str]:
        """Return by task group how many real pods the gang lacks."""
        return self.needed - Counter(pod.task_group for pod in self.bound.values() if not pod.placeholder)

    @property
    def is_running(self) -> bool:
        """Whether enough real pods are bound."""
        return not self.bound.keys() <= self.recovered and not self.missing()

    def new_pods(self) -> list[Allocation]:
        """Return the bound pods that the snapshot does not have."""
        return [pod for key, pod in self.bound.items() if key not in self.recovered]


class Gangs:
    """Core and shim. A released pod takes ``release_ms`` to go, and the shim ``interval_ms`` to ask for real pods."""

    def __init__(
        self,
        cluster: Cluster,
        node_order: NodeOrder,
        release_ms: int = 0,
        interval_ms: int = 0,
        preemption: bool = False,
        last: ClusterPartition | None = None,
    ) -> None:
        self.partition = ClusterPartition(cluster, node_order, preemption, last)
        self.gangs: dict[str, Gang] = {}
        self.ended: dict[str, Gang] = {}
        self.steps: list[Step] = []
        self.evictions: list[Eviction] = []
        self.new_victims: dict[str, int] = {}
        """The applications that got a pod and were preempted later, each with the preemptions before that pod."""
        self._first_bindings: dict[str, int] = {}
        self.snapshot_time = 0
        """Time 0 of the clock, in microseconds since 1970."""
        settings = cluster.settings.yunikorn or YuniKornSettings()
        self._undersized = {(each.gang, each.task_group): each.min_resource for each in settings.undersized}
        self._required_nodes = dict(settings.required_nodes)
        self._release_ms, self._interval_ms = release_ms, interval_ms
        self._going: deque[tuple[int, AllocationRelease]] = deque()
        self._starting: deque[tuple[int, Gang]] = deque()
        self._keys: Iterator[str] = map(str, serial_numbers(1))
        self._gang_of: dict[str, Gang] = {}
        self._pod_names: dict[str, str] = {}
        self._has_originator: set[str] = set()

    # Events from outside

    def submit(self, app: Application, whole: Application | None = None, pods: Sequence[RunningPod] = ()) -> None:
        """Submit ``app``, which is what is left of the gang ``whole`` beside its bound ``pods``."""
        self.withdraw(app.name)
        members = () if app.application_id else pods
        gang = self.gangs[app.name] = self._gang(app, whole or app, members)
        self.steps.append(Step(StepKind.SUBMIT, app.name))
        reserves = app.is_gang and all(pod.is_placeholder for pod in members)
        placeholders = [self._placeholder(app, group) for group in gang.groups.values()] if reserves else []
        partition, name = self.partition, app.counts_as
        if name not in partition.applications:
            size = total(group.pod_resource * group.min_member for group in placeholders)
            queue, user = partition.queue_names.get(app.queue, app.queue), app.user
            first = min((self._time(pod.started or pod.created) for pod in members if pod.is_placeholder), default=0)
            timeout = app.placeholder_timeout_seconds * 1000
            timeout = max(timeout + first, 1) if first else timeout
            # A gang with bound pods was accepted earlier, perhaps under another configuration.
            message = AddApplication(name, queue, NOTHING if pods else size, app.style, timeout, user.name, user.groups)
            if not partition.add_application(message):
                gang.rejected = partition.why_rejected(message)
                self._end(gang, StepKind.REJECT, f"rejected: {gang.rejected}")
                return
            partition.applications[name].placeholder_ask = size
            partition.applications[name].submitted = _BEFORE_ANY_POD  # the order of submit calls decides
        self._recover(name, pods, gang if members else None)
        bound = Counter(pod.task_group for pod in members)
        for group in placeholders:
            count = max(group.min_member - bound[group.name], 0)
            gang.unreserved += count
            self._ask(gang, group, count, placeholder=True)
        if not gang.unreserved:
            self._ask_for_real_pods(gang)
        self.listen()

    def recover(self, name: str, pods: Sequence[RunningPod]) -> None:
        """Add an application with nothing left to place. Its placeholders count as the pods that will replace them."""
        queue, user = self.partition.queue_names[pods[0].queue], pods[0].user
        self.partition.add_application(AddApplication(name, queue, user=user.name, groups=user.groups))
        self._recover(name, pods, None)
        self.listen()

    def withdraw(self, name: str) -> None:
        """Delete a gang and its pods, without a step."""
        self.ended.pop(name, None)
        self._has_originator.discard(name)
        self._first_bindings.pop(name, None)
        gang = self.gangs.pop(name, None)
        if gang is None:
            return
        for key in (*gang.asks, *gang.recovered):
            self._gang_of.pop(key, None)
        if shared := gang.application.application_id:
            for key in gang.asks:
                self.partition.release(AllocationRelease(shared, key, TerminationType.STOPPED_BY_RM))
        else:
            self.partition.remove_application(name)
        self.listen()

    def pod_ended(self, name: str, key: str) -> None:
        """Release a real pod that has succeeded."""
        pod = self.gangs[name].bound.pop(key)
        self.partition.release(AllocationRelease(pod.application, key, TerminationType.STOPPED_BY_RM))
        self.listen()

    def allocate(self, name: str, task_group: str, node: str = "") -> bool:
        """Allocate one pending pod out of turn, on ``node`` or the best one. Return False if the core would refuse."""
        ask = next((ask for ask in self.pending(name) if ask.task_group == task_group), None)
        done = ask is not None and cycle.try_ask(self.partition, ask, node) is not None
        self.listen()
        return done

    def preempt(self, name: str, task_group: str) -> bool:
        """Let one pending pod preempt out of turn. Return whether it has evicted any."""
        ask = next((ask for ask in self.pending(name) if ask.task_group == task_group), None)
        done = ask is not None and cycle.try_preempting(self.partition, ask) is not None
        self.listen()
        return done

    def pending(self, name: str) -> list[Request]:
        """Return a gang's asks that have no node."""
        return self._pending(self.gangs[name]) if name in self.gangs else []

    def record_refusals(self) -> list[tuple[int, str]]:
        """Return a list that gets the number of steps so far and the gang, when it first finds no room at a time."""
        refusals: list[tuple[int, str]] = []
        last_time: dict[Gang, int] = {}

        def record(ask: Request) -> None:
            gang = self._gang_of[ask.key]
            if last_time.get(gang) != self.partition.now:
                last_time[gang] = self.partition.now
                refusals.append((len(self.steps), gang.application.name))

        self.partition.on_refusal = record
        return refusals

    # Cycles and the clock

    def step(self) -> bool:
        """Run one cycle. If it does nothing, let the shim ask for real pods. Return whether anything happened."""
        partition = self.partition
        before = partition.reservations_made
        acted = partition.schedule() is not None or before != partition.reservations_made or bool(partition.outbox)
        if not acted:
            while self._starting and self._starting[0][0] <= partition.now:
                self._ask_for_real_pods(self._starting.popleft()[1])
                acted = True
        self.listen()
        return acted

    def decide(self) -> bool:
        """Run cycles until one does nothing. Return whether any did something."""
        self.listen()
        return sum(iter(self.step, False)) > 0

    def finish(self, *, timeouts: bool = True) -> None:
        """Advance the clock until no timer, reservation or preemption can change anything.

        Without ``timeouts``, the timers of applications never fire.
        """
        partition, changed = self.partition, 0
        while True:
            if (timeouts and self.fire(partition.now)) | self.decide():
                changed = partition.now
            due = self.next_timer() if timeouts else min(self._shim_deadlines(), default=None)
            times = [time for time in (due, *self.ask_deadlines(changed)) if time is not None]
            if not times:
                return
            partition.set_clock(min(times))

    def _shim_deadlines(self) -> list[int]:
        return [each[0][0] for each in (self._going, self._starting) if each]

    def ask_deadlines(self, changed: int) -> Iterator[int]:
        """Yield the future times at which an ask may reserve a node, or preempt in a state that it has not tried."""
        now = self.partition.now
        for leaf in (leaf for leaf in self.partition.queues.values() if leaf.waiting.apps):
            preempts = can_preempt(self.partition, leaf)
            asks = [*itertools.chain.from_iterable([app.waiting for app in leaf.waiting.apps])]
            for ask in dict(zip(map(_timing, asks), asks, strict=True)).values():
                if ask.created + RESERVATION_DELAY_MS >= now:
                    yield ask.created + RESERVATION_DELAY_MS + 1
                if preempts and (due := next_attempt(leaf, ask, now + 1)) is not None:
                    is_first = due == ask.created + leaf.config.preemption_delay_ms
                    if is_first or (ask.preemption_checked is not None and due <= changed + RETRY_MS):
                        yield due

    def next_timer(self) -> int | None:
        """Return the time of the next timer, release or submission in milliseconds, or None."""
        times = [timers.next_due(self.partition), *self._shim_deadlines()]
        return min((time for time in times if time is not None), default=None)

    def fire(self, until: int | None = None) -> bool:
        """Fire the earliest timers if they are due by ``until`` (None: any time). Return whether any fired.

        Timers of the same millisecond fire together, because deleting a pod takes longer than that.
        """
        partition = self.partition
        due = timers.next_due(partition)
        if due is None or (until is not None and due > until):
            return False
        expired = [app for app in partition.applications.values() if app.placeholder_timer == due]
        for app in expired:
            gang = self.gangs[app.id]
            if app.state is ApplicationState.ACCEPTED:
                cause, bound = self._cause(gang), len(gang.bound)
                members = sum(group.min_member for group in gang.groups.values())
                text = f"placeholder timeout: {bound} of {members} reserved; {cause}"
                gang.timed_out = timed_out(cause, text, bound, members)
            self.steps.append(Step(StepKind.TIMEOUT, app.id, reason=gang.timed_out or ""))
        for app in expired:
            partition.fire_placeholder_timer(app.id)
        for app in list(partition.applications.values()):
            if app.state_timer is not None and app.state_timer.due == due:
                partition.fire_state_timer(app.id)
        self.listen()
        return True

    # Reasons

    def why(self, name: str) -> Reason:
        """Return why a submitted gang does not run."""
        gang = self.gangs.get(name) or self.ended[name]
        if gang.rejected:
            return reworded(gang.rejected, f"rejected: {gang.rejected}")
        if name in self.ended and gang.timed_out:
            return gang.timed_out
        cause, bound, members = self._cause(gang), len(gang.bound), gang.needed.total()
        if gang.timed_out and cause is gang.preempted:
            return reworded(cause, f"{cause}; {gang.timed_out}")
        if gang.timed_out:
            text = f"placeholder timeout, resumed without its gang (Soft): {bound} of {members} pods run; {cause}"
            return timed_out(cause, text, bound, members)
        if gang.unreserved:
            return cause
        for group in gang.missing():
            if (name, group) in self._undersized:
                return reworded(
                    cause, f"pods of {group} are larger than their placeholders, which are released; {cause}"
                )
        return cause

    def _pending(self, gang: Gang) -> list[Request]:
        app = self.partition.applications.get(gang.application.counts_as)
        return [ask for ask in map(app.requests.get, gang.asks) if ask and not ask.allocated] if app else []

    def _cause(self, gang: Gang) -> Reason:
        missing = gang.missing()
        for ask in self._pending(gang):
            if ask.task_group in missing or not missing:
                return why_waiting(self.partition, self.partition.applications[ask.application], ask)
        return gang.preempted or Reason("the others were lost with their nodes")

    # Messages from the core

    def listen(self) -> None:
        """Handle the core's messages, and confirm the releases of pods that are gone by now."""
        partition = self.partition
        while partition.outbox or (self._going and self._going[0][0] <= partition.now):
            if partition.outbox:
                for message in partition.drain_outbox():
                    self._hear(message)
            else:
                self._confirm(self._going.popleft()[1])
        partition.ended.clear()  # their expiry timers would keep a run going for three days

    def _hear(self, message: Message) -> None:
        match message:
            case UpdatedApplication(name, state) if name in self.gangs:
                self._hear_state(self.gangs[name], state)
            case AllocationResponse(new, released):
                for pod in new:
                    self._bind(self._gang_of[pod.key], pod)
                for release in released:
                    if release.type is TerminationType.STOPPED_BY_RM:
                        self._gone(release)
                    else:
                        self._going.append((self.partition.now + self._release_ms, release))

    def _hear_state(self, gang: Gang, state: ApplicationState) -> None:
        if state is ApplicationState.ACCEPTED and gang.timed_out:
            self._start(gang, StepKind.RESUMED)
        elif state in (ApplicationState.FAILED, ApplicationState.COMPLETED):
            kind = StepKind.FAILED if state is ApplicationState.FAILED else StepKind.COMPLETED
            self._end(gang, kind, gang.timed_out or "")

    def _start(self, gang: Gang, kind: StepKind) -> None:
        self.steps.append(Step(kind, gang.application.name))
        self._starting.append((self.partition.now + self._interval_ms, gang))

    def _end(self, gang: Gang, kind: StepKind, reason: str) -> None:
        name = gang.application.name
        self.ended[name] = self.gangs.pop(name)
        self.steps.append(Step(kind, name, reason=reason))

    def _bind(self, gang: Gang, pod: Allocation) -> None:
        gang.bound[pod.key] = pod
        if pod.key not in gang.recovered:
            self._first_bindings.setdefault(pod.application, self.partition.preemptions)
        self.steps.append(Step(StepKind.ALLOCATION, gang.application.name, pod))
        if pod.placeholder and gang.unreserved:
            gang.unreserved -= 1
            if not gang.unreserved:
                self._start(gang, StepKind.RESERVED)

    def _confirm(self, release: AllocationRelease) -> None:
        app = self.partition.applications.get(release.application)
        pod = app.allocations.get(release.key) if app else None
        if pod is None:
            return
        gang, name = self._gang_of.get(pod.key), self._pod_names.pop(pod.key, "")
        preemptor = self._gang_of[pod.preemptor].application.name if pod.preemptor else ""
        if preemptor and pod.application in self._first_bindings:
            earlier = self._first_bindings[pod.application]
            # A lost placeholder ends no start. It matters only if it was held during the first preemption delay.
            if not pod.placeholder or earlier == 0:
                self.new_victims[pod.application] = earlier
        if gang and preemptor:
            text = f"a {pod_of(pod.task_group)} is preempted for {preemptor}"
            gang.preempted = Reason(text, ReasonCode.PREEMPTED, task_group=pod.task_group, preemptor=preemptor)
        if name and gang and pod.link and pod.link.node == pod.node:
            self._pod_names[pod.link.key] = name
            gang.recovered.add(pod.link.key)
        elif name:
            rule = EvictionRule.PREEMPT if preemptor in self._required_nodes else EvictionRule.RECLAIM
            self.evictions.append(Eviction(name, preemptor, rule if preemptor else EvictionRule.PLACEHOLDER_TIMEOUT))
        self._gone(release)
        if gang and preemptor and gang.unreserved:
            # The shim leaves Reserving when a placeholder is preempted, although the core still waits for the rest.
            gang.unreserved = 0
            self._starting.append((self.partition.now + self._interval_ms, gang))
        self.partition.release(release)

    def _gone(self, release: AllocationRelease) -> None:
        gang = self._gang_of.get(release.key)
        if gang and gang.application.name in self.gangs and (pod := gang.bound.pop(release.key, None)):
            gang.unreserved += pod.placeholder and gang.unreserved > 0
            self.steps.append(Step(StepKind.RELEASE, gang.application.name, pod, _WHY.get(release.type, "given back")))

    # Messages to the core

    def _gang(self, app: Application, whole: Application, pods: Sequence[RunningPod]) -> Gang:
        left = {group.name: group for group in app.task_groups}
        gang = Gang(app, groups=dict(left))
        if pods:
            gang.groups = {group.name: group for group in whole.task_groups}
        for group in left.values():
            if (defined := gang.groups.get(group.name, group)) is not group:
                defined = replace(group, min_member=defined.min_member, size=defined.size)
            gang.groups[group.name] = defined
            gang.real_pods[group.name] = group.max_pods
        for name, group in gang.groups.items():
            useless = (app.name, name) in self._undersized
            own = [pod for pod in pods if pod.task_group == name and not (useless and pod.is_placeholder)]
            gang.real_pods[name] += sum(pod.is_placeholder for pod in own)
            more = left[name].min_member if name in left else 0
            gang.needed[name] = len(own) + more if more else min(len(own), group.min_member)
        return gang

    def _placeholder(self, app: Application, group: TaskGroup) -> TaskGroup:
        size = self._undersized.get((app.name, group.name))
        return group if size is None else replace(group, min_resource=size)

    def _time(self, timestamp: int) -> int:
        return (timestamp - self.snapshot_time) // 1000 if timestamp else 0

    def _is_originator(self, application: str, placeholder: bool) -> bool:
        """The first real pod of an application is its originator, which preemption avoids."""
        if placeholder or application in self._has_originator:
            return False
        self._has_originator.add(application)
        return True

    def _recover(self, name: str, pods: Sequence[RunningPod], gang: Gang | None) -> None:
        if any(pod.outlives_first for pod in pods):
            self._has_originator.add(name)
        for pod in sorted(pods, key=lambda pod: pod.created):
            is_later = gang is not None and 0 < gang.application.created < pod.created  # younger than a pending pod
            message = Allocation(
                next(self._keys),
                name,
                pod.resources,
                pod.node,
                pod.task_group,
                pod.is_placeholder and gang is not None and bool(pod.task_group),
                pod.priority,
                self._time(pod.created),
                self._required_nodes.get(pod.name, ""),
                not is_later and self._is_originator(name, pod.is_placeholder),
                neighbours=pod.neighbours,
                preemptable=pod.preemptable,
            )
            self.partition.update_allocation(message)
            self._pod_names[message.key] = pod.name
            if gang is not None:
                self._gang_of[message.key] = gang
                gang.bound[message.key] = message
                gang.recovered.add(message.key)
        app = self.partition.applications[name]
        if pods and app.state is ApplicationState.ACCEPTED:
            app.queue.set_allocating(name)

    def _ask_for_real_pods(self, gang: Gang) -> None:
        if self.gangs.get(gang.application.name) is gang:
            for name, group in gang.groups.items():
                self._ask(gang, group, gang.real_pods.pop(name, 0), placeholder=False)

    def _ask(self, gang: Gang, group: TaskGroup, count: int, placeholder: bool) -> None:
        app = gang.application
        name, size = app.counts_as, group.pod_resource
        if not (keys := list(itertools.islice(self._keys, count))):
            return
        self._gang_of.update(dict.fromkeys(keys, gang))
        gang.asks += keys
        message = Allocation(
            keys[0],
            name,
            size,
            task_group=group.name,
            placeholder=placeholder,
            priority=app.priority if placeholder or group.priority is None else group.priority,
            required_node=self._required_nodes.get(app.name, ""),
            originator=self._is_originator(name, placeholder),
            constraints=interned(group.constraints),
            neighbours=group.neighbours,
            can_preempt=app.can_preempt,
        )
        self.partition.add_asks(message, keys[1:])


_WHY = {
    TerminationType.PLACEHOLDER_REPLACED: "replaced",
    TerminationType.STOPPED_BY_RM: "its node was removed",
    TerminationType.PREEMPTED_BY_SCHEDULER: "preempted",
}
