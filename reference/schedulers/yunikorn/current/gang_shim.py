"""A shim that never fails: it turns gangs into messages for YuniKorn's core, and reacts to the core's answers.

The core knows only applications and *asks*, which are pods that wait for a node. A gang of 4 goes through these steps:

1. The shim adds an application, and asks for 4 *placeholders*: dummy pods that hold the gang's room.
2. Once all are bound, it asks for the 4 real pods. It also does so if a Soft gang times out and resumes without them.
3. The core asks it to release a placeholder for each real pod. The shim confirms, and the core binds that pod.

The pods of a snapshot are *recovered*: reported to the core with the node that they already have. gangs.py runs the
cycles and the clock. A test compares this shim with the full state machine in shim/shim.py.
"""

import itertools
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import NOTHING, Application, Cluster, RunningPod, TaskGroup, total
from reference.cluster.node import interned
from reference.cluster.settings.yunikorn import YuniKornSettings
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.from_cluster import ClusterPartition
from reference.schedulers.yunikorn.current.gang import Gang, track_gang
from reference.schedulers.yunikorn.current.messages import (
    AddApplication,
    Allocation,
    AllocationRelease,
    AllocationResponse,
    Message,
    TerminationType,
    UpdatedApplication,
)
from reference.schedulers.yunikorn.current.shim_records import Agenda, Losses, PodKeys
from reference.schedulers.yunikorn.current.states import ApplicationState
from reference.schedulers.yunikorn.current.steps import GangStep, GangStepKind
from reference.schedulers.yunikorn.options import NodeOrder

_BEFORE_ANY_POD: Final = -(2**62)
"""A submission time that no pod's creation time can lower, so that the order of ``submit`` calls decides."""
_WHY_RELEASED: Final = {
    TerminationType.PLACEHOLDER_REPLACED: "replaced",
    TerminationType.STOPPED_BY_RM: "its node was removed",
    TerminationType.PREEMPTED_BY_SCHEDULER: "preempted",
}


class GangShim:
    """A core, and the gangs that were submitted to it.

    A released pod takes ``release_ms`` to go, and the shim takes ``interval_ms`` to ask for real pods. ``last`` is a
    partition whose tables the new one takes over, to save time, and ``keys`` are those of its pods.
    """

    def __init__(
        self,
        cluster: Cluster,
        node_order: NodeOrder,
        release_ms: int = 0,
        interval_ms: int = 0,
        preemption: bool = False,
        last: ClusterPartition | None = None,
        keys: PodKeys | None = None,
    ) -> None:
        self.partition = ClusterPartition(cluster, node_order, preemption, last)
        self.gangs: dict[str, Gang] = {}
        self.ended: dict[str, Gang] = {}
        self.snapshot_time = 0
        """Time 0 of the clock, in microseconds since 1970."""
        self.steps: list[GangStep] = []
        """The log of what has happened."""

        settings = cluster.settings.yunikorn or YuniKornSettings()
        self.undersized = {(group.gang, group.task_group): group.min_resource for group in settings.undersized}
        """By gang and task group, the size of the placeholders that are smaller than their real pods."""
        self._required_nodes = dict(settings.required_nodes)
        self._has_originator: set[str] = set()
        self.keys = keys or PodKeys()
        self.agenda = Agenda(release_ms=release_ms, start_ms=interval_ms)
        self.losses = Losses(self.keys, self._required_nodes)

    def asks_without_node(self, gang: Gang) -> list[Request]:
        """Return a gang's asks that have no node. Gangs may share an application, whose name is ``counts_as``."""
        app = self.partition.applications.get(gang.application.counts_as)
        if app is None:
            return []
        return [ask for ask in map(app.requests.get, gang.asks) if ask and not ask.allocated]

    # Events from outside

    def submit(self, app: Application, whole: Application | None = None, pods: Sequence[RunningPod] = ()) -> None:
        """Submit ``app``, which is what is left of the gang ``whole`` beside its bound ``pods``."""
        self.withdraw(app.name)
        members = () if app.application_id else pods  # in a shared application, the pods are not the gang's own
        gang = track_gang(app, whole or app, members, self.undersized)
        self.gangs[app.name] = gang
        self.steps.append(GangStep(GangStepKind.SUBMIT, app.name))
        reserves = app.is_gang and all(pod.is_placeholder for pod in members)
        placeholders = [self._placeholder(app, group) for group in gang.groups.values()] if reserves else []
        partition, name = self.partition, app.counts_as
        if name not in partition.applications:
            size = total(group.pod_resource * group.min_member for group in placeholders)
            message = AddApplication(
                application=name,
                queue=partition.queue_names.get(app.queue, app.queue),
                # A gang with bound pods was accepted earlier, perhaps under another configuration.
                placeholder_ask=NOTHING if pods else size,
                style=app.style,
                timeout_ms=self._timeout_left_ms(app, members),
                user=app.user.name,
                groups=app.user.groups,
            )
            if not partition.add_application(message):
                gang.rejected = partition.why_rejected(message)
                self._end(gang, GangStepKind.REJECT, f"rejected: {gang.rejected}")
                return
            partition.applications[name].placeholder_ask = size
            partition.applications[name].submitted = _BEFORE_ANY_POD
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
        self.losses.first_bindings.pop(name, None)
        gang = self.gangs.pop(name, None)
        if gang is None:
            return
        for key in (*gang.asks, *gang.recovered):
            self.keys.gang_of.pop(key, None)
        shared = gang.application.application_id
        if shared:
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

    # Messages from the core

    def listen(self) -> None:
        """Handle the core's messages, and confirm the releases of pods that are gone by now."""
        partition = self.partition
        while True:
            if partition.outbox:
                for message in partition.drain_outbox():
                    self._handle_core_message(message)
                continue
            release = self.agenda.pop_release(partition.now)
            if release is None:
                break
            self._confirm(release)
        partition.departures.ended.clear()  # their expiry timers would keep a run going for three days

    def _handle_core_message(self, message: Message) -> None:
        match message:
            case UpdatedApplication(name, state) if name in self.gangs:
                self._handle_new_state(self.gangs[name], state)
            case AllocationResponse(new, released):
                for pod in new:
                    self._bind(self.keys.gang_of[pod.key], pod)
                for release in released:
                    if release.type is TerminationType.STOPPED_BY_RM:
                        self._forget_pod(release)
                    else:
                        self.agenda.add_release(release, self.partition.now)

    def _handle_new_state(self, gang: Gang, state: ApplicationState) -> None:
        if state is ApplicationState.ACCEPTED and gang.timed_out:
            self._start(gang, GangStepKind.RESUMED)
        elif state in (ApplicationState.FAILED, ApplicationState.COMPLETED):
            kind = GangStepKind.FAILED if state is ApplicationState.FAILED else GangStepKind.COMPLETED
            self._end(gang, kind, gang.timed_out or "")

    def _start(self, gang: Gang, kind: GangStepKind) -> None:
        self.steps.append(GangStep(kind, gang.application.name))
        self.agenda.add_start(gang, self.partition.now)

    def _end(self, gang: Gang, kind: GangStepKind, reason: str) -> None:
        name = gang.application.name
        self.ended[name] = self.gangs.pop(name)
        self.steps.append(GangStep(kind, name, reason=reason))

    def _bind(self, gang: Gang, pod: Allocation) -> None:
        gang.bound[pod.key] = pod
        if pod.key not in gang.recovered:
            self.losses.first_bindings.setdefault(pod.application, self.partition.progress.preemptions)
        self.steps.append(GangStep(GangStepKind.ALLOCATION, gang.application.name, pod))
        if pod.placeholder and gang.unreserved:
            gang.unreserved -= 1
            if not gang.unreserved:
                self._start(gang, GangStepKind.RESERVED)

    def _confirm(self, release: AllocationRelease) -> None:
        """Tell the core that a pod is gone, as it has asked, and record what that means for the pod's gang."""
        app = self.partition.applications.get(release.application)
        pod = app.allocations.get(release.key) if app else None
        if pod is None:
            return
        gang = self.keys.gang_of.get(pod.key)
        preemptor = self.keys.gang_of[pod.preemptor].application.name if pod.preemptor else ""
        self.losses.record(pod, gang, preemptor)
        self._forget_pod(release)
        if gang and preemptor and gang.unreserved:
            # The shim leaves Reserving when a placeholder is preempted, although the core still waits for the rest.
            gang.unreserved = 0
            self.agenda.add_start(gang, self.partition.now)
        self.partition.release(release)

    def _forget_pod(self, release: AllocationRelease) -> None:
        gang = self.keys.gang_of.get(release.key)
        if gang is None or gang.application.name not in self.gangs or release.key not in gang.bound:
            return
        pod = gang.bound.pop(release.key)
        if pod.placeholder and gang.unreserved > 0:
            gang.unreserved += 1
        why = _WHY_RELEASED.get(release.type, "given back")
        self.steps.append(GangStep(GangStepKind.RELEASE, gang.application.name, pod, why))

    # Messages to the core

    def _timeout_left_ms(self, app: Application, pods: Sequence[RunningPod]) -> int:
        """The placeholder timeout runs from the first placeholder, which in a snapshot was bound before time 0."""
        timeout = app.placeholder_timeout_seconds * 1000
        first = min((self._clock_time(pod.started or pod.created) for pod in pods if pod.is_placeholder), default=0)
        return max(timeout + first, 1) if first else timeout  # 0 would mean the default

    def _placeholder(self, app: Application, group: TaskGroup) -> TaskGroup:
        size = self.undersized.get((app.name, group.name))
        return group if size is None else replace(group, min_resource=size)

    def _clock_time(self, timestamp: int) -> int:
        """Convert microseconds since 1970, or 0 for unknown, to the core's clock."""
        return (timestamp - self.snapshot_time) // 1000 if timestamp else 0

    def _becomes_originator(self, application: str, placeholder: bool) -> bool:
        """The first real pod of an application is its originator, which preemption avoids."""
        if placeholder or application in self._has_originator:
            return False
        self._has_originator.add(application)
        return True

    def _recover(self, name: str, pods: Sequence[RunningPod], gang: Gang | None) -> None:
        """Report the bound pods of the application ``name`` to the core, oldest first."""
        if any(pod.outlives_first for pod in pods):
            self._has_originator.add(name)
        for pod in sorted(pods, key=lambda pod: pod.created):
            is_later = gang is not None and 0 < gang.application.created < pod.created  # younger than a pending pod
            message = Allocation(
                key=next(self.keys.unused),
                application=name,
                resources=pod.resources,
                node=pod.node,
                task_group=pod.task_group,
                placeholder=pod.is_placeholder and gang is not None and bool(pod.task_group),
                priority=pod.priority,
                created=self._clock_time(pod.created),
                required_node=self._required_nodes.get(pod.name, ""),
                originator=not is_later and self._becomes_originator(name, pod.is_placeholder),
                neighbours=pod.neighbours,
                preemptable=pod.preemptable,
            )
            self.partition.update_allocation(message)
            self.keys.snapshot_names[message.key] = pod.name
            if gang is not None:
                self.keys.gang_of[message.key] = gang
                gang.bound[message.key] = message
                gang.recovered.add(message.key)
        app = self.partition.applications[name]
        if pods and app.state is ApplicationState.ACCEPTED:
            app.queue.slots.set_allocating(name)

    def _ask_for_real_pods(self, gang: Gang) -> None:
        if self.gangs.get(gang.application.name) is gang:
            for name, group in gang.groups.items():
                self._ask(gang, group, gang.real_pods.pop(name, 0), placeholder=False)

    def _ask(self, gang: Gang, group: TaskGroup, count: int, placeholder: bool) -> None:
        app = gang.application
        keys = list(itertools.islice(self.keys.unused, count))
        if not keys:
            return
        self.keys.gang_of.update(dict.fromkeys(keys, gang))
        gang.asks += keys
        message = Allocation(
            key=keys[0],
            application=app.counts_as,
            resources=group.pod_resource,
            task_group=group.name,
            placeholder=placeholder,
            priority=app.priority if placeholder or group.priority is None else group.priority,
            required_node=self._required_nodes.get(app.name, ""),
            originator=self._becomes_originator(app.counts_as, placeholder),
            constraints=interned(group.constraints),
            neighbours=group.neighbours,
            can_preempt=app.can_preempt,
        )
        self.partition.add_asks(message, keys[1:])
