"""Workload controllers, and when they create pods.

A scheduler sees only the pods that exist, and two things keep a controller from creating one:

- The pod is late: it waits for others of its workload. A Spark driver creates its executors only once it runs.
- A ResourceQuota refuses it. The controller then backs off, and tries again later.

A pod that is not late, or no longer, is due. For example, two Jobs of three pods share a quota of four pods. All six
are due, and the controllers race. If each creates two, neither gang is ever complete.

A gang's *hold* is the reason why the scheduler does not consider it. A transient hold only says that pods are missing,
for one of the two causes above, and ends when they are created. Any other hold, such as a scheduling gate, lasts in
every run, and only then is the gang *held* (`is_held`). Its pods may still be created, and use up a quota.

A task group is a set of equal pods in a gang. ``gang.waiting`` counts by task group the pods that exist without a node,
and ``gang.uncreated`` those that do not exist yet. The *room* of the quotas is what each has left, by name.
``admission.take(room, gang, group, n)`` subtracts up to n new pods from it, and returns how many it has admitted.

``late_pods.py`` decides what a late pod waits for, ``progress.py`` when a workload can finish, and ``pod_loss.py`` how
its controller reacts to an eviction.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from gangproof.runtime.english import plural
from reference.cluster import (
    Caveat,
    Reason,
    ReasonCode,
    Resources,
)
from reference.dynamics.admission import Admission
from reference.dynamics.events import Event, Step
from reference.dynamics.late_pods import awaited_job, groups_not_due
from reference.dynamics.pod_loss import PodLosses
from reference.dynamics.pods import Labels, is_held, is_transient, refreshed
from reference.dynamics.progress import Progress
from reference.dynamics.scheduler import Scheduler
from reference.dynamics.stages import follows_completion
from reference.dynamics.state import Gang, State
from reference.dynamics.workloads import Workload

_NOT_DUE: Final = Reason(
    "its pods are created only after the workload's first pods have started", ReasonCode.SHORT_OF_PODS, transient=1
)


class DuePods(NamedTuple):
    """The pods of one task group that a controller is ready to create."""

    gang: Gang
    group: str
    number: int


class Controllers:
    """The controllers of all workloads in one model."""

    def __init__(
        self,
        workloads: dict[str, Workload],
        admission: Admission,
        labels: Labels,
        scheduler: Scheduler,
        caveats: dict[Caveat, None],
    ) -> None:
        self.progress = Progress(workloads)
        self.losses = PodLosses(workloads, admission, labels, scheduler, caveats)
        self._workloads = workloads
        self._admission = admission
        self._labels = labels
        self._scheduler = scheduler
        self._has_stages = any(workload.has_stages for workload in workloads.values())
        """Whether some workload creates pods only after others have ended. Each such part of it is a *stage*."""

    def adopt(self, workload: Workload) -> None:
        """Add a workload that is not in the snapshot."""
        self._workloads[workload.name] = workload
        self._has_stages = self._has_stages or workload.has_stages

    # Late pods

    def staged(self, gang: Gang) -> Gang:
        """Return a gang without the late pods that wait. The controller creates them when they are due."""
        late_groups = self._workloads[gang.workload].late
        late = Counter({group: count for group, count in gang.waiting.items() if (gang.name, group) in late_groups})
        if not late:
            return gang
        changed = replace(gang, waiting=Counter(gang.waiting) - late, uncreated=Counter(gang.uncreated) + late)
        return refreshed(changed, self._labels, _NOT_DUE)  # with that hold, if it now has too few pods

    def due(self, state: State) -> list[DuePods]:
        """Return the pods that controllers are ready to create, oldest gang first."""
        found = []
        incomplete = [gang for gang in state.gangs.values() if gang.uncreated]
        for gang in sorted(incomplete, key=lambda gang: gang.definition.submitted):
            if self._scheduler.may_create(state, gang):  # under Kueue, for example, only after the gang is admitted
                early = groups_not_due(state, self._workloads[gang.workload], gang)
                found += [DuePods(gang, group, count) for group, count in gang.uncreated.items() if group not in early]
        return found

    def is_between_stages(self, state: State) -> bool:
        """Return whether a stage has ended, and the pods of the next one have yet to be created."""
        if not self._has_stages:
            return False
        next_stages = (pods for pods in self._trying(state) if follows_completion(pods.gang, pods.group))
        return any(self._admits_one(self._admission.room(state), pods) for pods in next_stages)

    # ResourceQuotas

    def _trying(self, state: State) -> list[DuePods]:
        """Return the due pods of the controllers that are not backing off."""
        return [pods for pods in self.due(state) if pods.gang.name not in state.backing_off]

    def _admits_one(self, room: dict[str, Resources], pods: DuePods) -> bool:
        """Return whether the quotas have room for one of these pods. ``room`` stays as it is."""
        return self._admission.take(dict(room), pods.gang.name, pods.group, 1) > 0

    def refused(self, state: State) -> frozenset[str]:
        """Return the gangs with due pods that count against a ResourceQuota. In an idle state, it has refused them."""
        return frozenset(gang.name for gang, *_ in self.due(state) if self._admission.quotas_of(gang.name))

    def retrying(self, state: State) -> list[str]:
        """Return the gangs that are backing off, although their ResourceQuotas have room for a pod."""
        if not state.backing_off:
            return []
        due = [pods for pods in self.due(state) if pods.gang.name in state.backing_off]
        room = self._admission.room(state) if due else {}
        able = [pods.gang.name for pods in due if self._admits_one(room, pods)]
        return list(dict.fromkeys(able))

    def competing(self, state: State) -> list[str]:
        """Return the gangs that race for the room of a ResourceQuota. Callers try each as the next to get a pod.

        It is empty if each gang gets the same pods in any order. Otherwise every split of the room can matter, even
        among Jobs whose pods are useful alone, because a pod that never ends or finds no node keeps its quota. For
        example, pods of 2 and of 3 GPUs can fill a quota of 7 only together, and then leave nothing for a third Job.
        """
        due = self._trying(state)
        if len({pods.gang.name for pods in due}) < 2:
            return []
        room = self._admission.room(state)
        able = [pods for pods in due if self._admits_one(room, pods)]
        take = self._admission.take
        created_alone = [take(dict(room), gang.name, group, count) for gang, group, count in able]
        created_in_turn = [take(room, gang.name, group, count) for gang, group, count in able]
        if created_alone == created_in_turn:
            return []
        rivals = dict.fromkeys(pods.gang.name for pods in able if self._admission.quotas_of(pods.gang.name))
        return list(rivals) if len(rivals) > 1 else []

    def create(self, state: State, only: str = "") -> State:
        """Create the pods that are due and that the quotas admit, or one such pod of the gang ``only``."""
        due = self.due(state)
        if not due:
            return state
        room = self._admission.room(state)
        created = self._take_room(state, due, room, only)
        gangs = {pods.gang.name: pods.gang for pods in due}
        grown = [_with_new_pods(gangs[name], new) for name, new in created.items()]
        # A gang that gets no pod may need a new hold too: it waited for its pods to be due, and now waits for a quota.
        passed_over = [gang for name, gang in gangs.items() if name not in created]
        outdated = [gang for gang in passed_over if _awaits_pods_without_refusal(gang)]
        state = state.with_gangs([self._with_present_hold(gang, room) for gang in (*grown, *outdated)])
        if not created:
            return state
        steps = [_creation_step(name, new.total()) for name, new in created.items()]
        return replace(state, steps=(*state.steps, *steps), is_idle=False)

    def _take_room(
        self, state: State, due: list[DuePods], room: dict[str, Resources], only: str
    ) -> dict[str, Counter[str]]:
        """Return the pods that the quotas admit, by gang and task group, and subtract them from ``room``."""
        created: dict[str, Counter[str]] = {}
        for gang, group, wanted in due:
            if gang.name in state.backing_off or (only and gang.name != only):
                continue
            count = self._admission.take(room, gang.name, group, 1 if only else wanted)
            if count:
                created.setdefault(gang.name, Counter())[group] = count
                if only:
                    break
        return created

    def _with_present_hold(self, gang: Gang, room: dict[str, Resources]) -> Gang:
        """Lift the transient hold of a gang that has enough pods. Otherwise make it say why pods are missing now."""
        return refreshed(gang, self._labels, self._admission.refusal(room, gang) or _NOT_DUE)

    def refusals(self, state: State) -> Iterator[tuple[str, Reason]]:
        """Yield the gangs whose due pods a ResourceQuota refuses, or whose pods wait for other replicated jobs."""
        for gang in state.gangs.values():
            awaits_only_creation = gang.uncreated and not gang.waiting
            if awaits_only_creation and self._scheduler.may_create(state, gang) and not is_held(gang):
                reason = awaited_job(state, self._workloads[gang.workload], gang)
                if reason:
                    yield gang.name, reason
        due = self.due(state)
        room = self._admission.room(state) if due else {}
        for pods in due:
            reason = self._admission.refusal(room, pods.gang)
            if reason:
                yield pods.gang.name, reason


def _with_new_pods(gang: Gang, new: Counter[str]) -> Gang:
    return replace(gang, waiting=Counter(gang.waiting) + new, uncreated=Counter(gang.uncreated) - new)


def _awaits_pods_without_refusal(gang: Gang) -> bool:
    """Return whether a gang has a transient hold that does not blame a ResourceQuota."""
    hold = gang.status.hold
    return hold is not None and is_transient(hold) and hold.code is not ReasonCode.QUOTA


def _creation_step(gang: str, count: int) -> Step:
    return Step(Event.CREATE, (gang,), f"{gang} gets {count} new {plural('pod', count)}", count=count)
