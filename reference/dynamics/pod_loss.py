"""What workload controllers do when a pod is evicted, or its node is removed.

The scheduler only takes the pod away. What follows is up to the pod's controller: a Job replaces it, a JobSet may
restart all its pods, and a Spark job fails if the pod was its driver. That reaction decides who waits afterwards, and
how much room is really freed. For example, evicting one pod of a JobSet of four frees all four nodes, and puts a gang
of four back into the queue.

A loose pod is one that belongs to no gang, such as a replica of a Deployment. Its replacement becomes a gang of one.
"""

from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    Application,
    Caveat,
    Effect,
    GangState,
    GangStatus,
    Queue,
    QueueTree,
    Reason,
    ReasonCode,
    RunningPod,
    TaskGroup,
)
from reference.cluster.controller import Controller, Needs
from reference.cluster.edits import with_foreign, without_foreign
from reference.cluster.loss_rules import RESTARTS, LossRules, PodLoss, Reaction, most_severe
from reference.cluster.reasons import CaveatCode
from reference.cluster.resources import dominant_share
from reference.cluster.settings.kueue import UNMANAGED
from reference.cluster.status import Lifetime
from reference.dynamics.admission import Admission
from reference.dynamics.events import Event, Step
from reference.dynamics.pods import Labels, refreshed
from reference.dynamics.progress import Progress
from reference.dynamics.recreated import recreated_name
from reference.dynamics.scheduler import Scheduler
from reference.dynamics.state import Gang, State
from reference.dynamics.workloads import SPARK, Workload, is_spare, spark_role

PAST_DEADLINE: Final = Reason("its deadline has passed")
_LOST_FOR_GOOD: Final = Reason("it has lost pods that no controller creates again", ReasonCode.SHORT_OF_PODS)
_JOB_FAILED: Final = Reason("its job has failed after the loss of a pod", ReasonCode.SHORT_OF_PODS)
_NO_CONTROLLER: Final = Controller(losses=LossRules(on_pod_loss=PodLoss.IGNORE))


@dataclass(slots=True)
class _Loss:
    """What the controllers do about the pods that are lost in one step."""

    loose: dict[str, tuple[str, RunningPod]]
    """The lost pods that are in no gang, each with its workload."""
    changed: list[Gang] = field(default_factory=list)
    aborted: list[str] = field(default_factory=list)
    incomplete: list[str] = field(default_factory=list)
    """The workloads that may need a pod which does not return."""
    restarts: Counter[str] = field(default_factory=Counter)
    steps: list[Step] = field(default_factory=list)


class PodLosses:
    """The reactions of all controllers of one model. It adds to ``caveats`` where a reaction is not known."""

    def __init__(
        self,
        workloads: dict[str, Workload],
        admission: Admission,
        labels: Labels,
        scheduler: Scheduler,
        caveats: dict[Caveat, None],
    ) -> None:
        self._workloads = workloads
        self._admission = admission
        self._labels = labels
        self._scheduler = scheduler
        self._caveats = caveats
        self._progress = Progress(workloads)
        self._workloads_of_job: dict[str, list[str]] = {}
        for workload in workloads.values():
            if workload.job:
                self._workloads_of_job.setdefault(workload.job, []).append(workload.name)

    def may_miss(self, state: State, victims: Collection[str]) -> bool:
        """Return whether an operator may not notice the loss of one of these pods."""
        return any(
            own.losses.may_miss_loss for name in state.members for _, own in _with_controllers(state, name, victims)
        )

    def lose(self, state: State, victims: Collection[str], cause: Reason, *, is_drain: bool = False) -> State:
        """Remove these bound pods, and let their controllers react."""
        if not victims:
            return state
        hit = {gang.workload for gang in state.gangs.values() if any(pod.name in victims for pod in gang.pods)}
        hit |= {state.others[name][0] for name in victims if name in state.others}
        loss = _Loss(_loose_pods(state, victims))
        for name in sorted(hit):
            self._react(state, name, loss, self._reaction(state, self._workloads[name], victims, is_drain), victims)
        after = self._after_reactions(state, loss, victims)
        failed = {gang.name: cause for name in loss.aborted for gang in state.members[name][0] if not gang.has_started}
        with_pods = [self._workloads[name] for name in hit if after.pods_of(name)]
        going_on = {workload.name for workload in with_pods if self._progress.has_all_it_may_need(after, workload)}
        stalled = hit - going_on
        return replace(
            after, running=after.running - stalled, failed={**after.failed, **failed}, steps=(*after.steps, *loss.steps)
        )

    def _react(self, state: State, name: str, loss: _Loss, found: Reaction, victims: Collection[str]) -> None:
        """Add the reaction of one workload's controller to ``loss``."""
        gangs, others = state.members[name]
        reaction, rule = found
        loss.restarts[name] = max((gang.restarts for gang in gangs), default=0) + (reaction in RESTARTS)
        if reaction in (PodLoss.ABORT, PodLoss.RESTART):
            verb = "fails" if reaction is PodLoss.ABORT else "restarts"
            nodes = tuple(pod.node for pod in state.pods_of(name) if pod.name not in victims)
            loss.steps.append(Step(Event.EVICT, (name,), f"{name} {verb} ({rule})", nodes=nodes))
            loss.loose |= {pod.name: (name, pod) for pod in others if pod.controller}
        elif reaction is PodLoss.UNKNOWN:
            text = f"what {name} does after an eviction depends on {rule}: its pod is assumed to return"
            effects = Effect.BLOCKS | Effect.FREES_ROOM
            caveat = Caveat.of(CaveatCode.EVICTION_OUTCOME, text, gangs[0].name if gangs else name, effects=effects)
            self._caveats[caveat] = None
        deleted = (pod for pod in state.pods_of(name) if pod.name in victims or reaction is PodLoss.RESTART)
        stays_short = reaction is PodLoss.IGNORE or any(pod.refusal for pod in deleted)
        if stays_short and self._workloads[name].may_need is Needs.ALL_PODS:
            loss.incomplete.append(name)
        if reaction is PodLoss.ABORT:
            loss.aborted += self._of_one_job(state, self._workloads[name])
            return
        for gang in gangs:
            after = self._after_loss(gang, victims, reaction)
            if after is not None:
                loss.changed.append(self._scheduler.restarted(state, after) if reaction is PodLoss.RESTART else after)

    def _after_reactions(self, state: State, loss: _Loss, victims: Collection[str]) -> State:
        if any(not pod.queue and _is_replaced(pod) for _, pod in loss.loose.values()):
            state = _with_unmanaged_queue(state)
        recreated = []
        for pod_name in sorted(loss.loose):
            workload, pod = loss.loose[pod_name]
            gang = None if workload in loss.aborted else self.recreated(state, workload, pod, loss.restarts[workload])
            if gang is not None:
                recreated.append(gang)
        after = state.with_gangs([*loss.changed, *recreated]).without_workloads(loss.aborted)
        after = after.without_pods({name for name in victims if name in after.pods} | loss.loose.keys())
        return _without_end(after, loss.incomplete) if loss.incomplete else after

    def _reaction(self, state: State, workload: Workload, victims: Collection[str], is_drain: bool) -> Reaction:
        """Return the most severe reaction to the lost pods of one workload, with the setting that causes it."""
        gangs = state.members[workload.name][0]
        lost = _with_controllers(state, workload.name, victims)
        # A Job tolerates only so many losses, and counts the earlier ones and those of its other pods.
        peers = [name for name in self._of_one_job(state, workload) if name != workload.name]
        losses = len(lost) + sum(pod.name in victims for name in peers for pod in state.pods_of(name))
        losses += sum(gang.losses for name in (workload.name, *peers) for gang in state.members[name][0])
        restarts = max((gang.restarts for gang in gangs), default=0)
        ruled = [(pod, (is_drain and own.losses.on_drain) or own.losses) for pod, own in lost]
        found = most_severe(rules.reaction([pod.task_group], losses, restarts) for pod, rules in ruled)
        reaction, _ = found
        may_miss = any(rules.may_miss_loss for _, rules in ruled)
        if reaction is not PodLoss.REPLACE and may_miss and self._scheduler.choices:
            return self._scheduler.choices.choose((found, (PodLoss.REPLACE, "")))
        drivers = (pod for pod, _ in lost if spark_role(pod) == "driver" or pod.name in workload.drivers)
        if workload.kind == SPARK and reaction is not PodLoss.RESTART and any(drivers):
            return PodLoss.ABORT, "the driver is lost"
        return found

    def _of_one_job(self, state: State, workload: Workload) -> list[str]:
        """Return the workloads that are present and fail if this one does."""
        return [name for name in self._workloads_of_job.get(workload.job, [workload.name]) if name in state.members]

    def give_up(self, state: State, workload: str, gang: str) -> State:
        """Remove a workload whose deadline has passed. The step names ``gang``."""
        failed = {member.name: PAST_DEADLINE for member in state.members[workload][0] if not member.has_started}
        step = Step(Event.TIMEOUT, (gang,), f"{gang} fails at its deadline")
        return replace(state.without_workloads([workload]), failed={**state.failed, **failed}).changed(step)

    def _after_loss(self, gang: Gang, victims: Collection[str], reaction: PodLoss) -> Gang | None:
        """Return a gang after the reaction, or None if it loses no pod."""
        hit = [pod.task_group for pod in gang.pods if pod.name in victims and not pod.is_placeholder]
        controller = gang.status.controller or Controller()
        groups = {name for name in hit if controller.losses.reaction([name], 1)[0] is PodLoss.RESTART_GROUP}
        lost = [
            pod for pod in gang.pods if pod.name in victims or reaction is PodLoss.RESTART or pod.task_group in groups
        ]
        if not lost:
            return None
        is_counted = reaction in RESTARTS and controller.losses.restarts_left is not None
        gang = replace(gang, losses=gang.losses + len(hit), restarts=gang.restarts + is_counted)
        return self._without(gang, lost, controller, reaction)

    def _without(self, gang: Gang, lost: list[RunningPod], controller: Controller, reaction: PodLoss) -> Gang:
        """Return a gang without these pods, and with the requests for those that replace them."""
        known = {group.name for group in gang.definition.task_groups}
        counts = Counter(pod.task_group for pod in lost if pod.task_group in known and not pod.refusal)
        pods = self._scheduler.survivors(gang.pods, {pod.name for pod in lost})
        if self._scheduler.requests_race and gang.definition.is_gang and gang.runs_pods and not pods:
            gang = replace(gang, is_resumed=True)  # the application lives on, and placeholders are created only once
        if reaction is PodLoss.IGNORE:
            counts = Counter()
            ends_group = controller.leftovers.deletes_failed_group or (
                controller.leftovers.keeps_failed_pods and self._scheduler.has_admission
            )
            if ends_group and not self._scheduler.charges_failed_jobs:
                return replace(gang.without_requests(), pods=pods, status=replace(gang.status, hold=_JOB_FAILED))
            if gang.lacks_pods and not gang.has_started:
                gang = replace(gang, status=replace(gang.status, hold=gang.status.hold or _LOST_FOR_GOOD), left=None)
        if counts and not self._scheduler.counts_succeeded_pods and _needs_succeeded_pods(gang):
            text = f"succeeded pods do not count for {gang.name}: a new pod is bound only beside a terminating one"
            self._caveats[Caveat.of(CaveatCode.EVICTION_OUTCOME, text, gang.name)] = None
        if self._admission.quotas_of(gang.name):
            return refreshed(replace(gang, pods=pods, uncreated=Counter(gang.uncreated) + counts), self._labels)
        return refreshed(replace(gang, pods=pods, waiting=Counter(gang.waiting) + counts), self._labels)

    def without_failed_jobs(self, state: State, names: Iterable[str]) -> State:
        """Remove those of these gangs whose job has failed. Their pods keep their nodes, outside the queues."""
        for name in names:
            gang = state.gangs.get(name)
            if gang is None or gang.status.hold is not _JOB_FAILED:
                continue
            orphans = [
                replace(pod, application="", task_group="", lifetime=Lifetime.UNCERTAIN, controller=_NO_CONTROLLER)
                for pod in state.pods_of(gang.workload)
            ]
            failed = {} if gang.has_started else {gang.name: _JOB_FAILED}
            state = state.without_workloads([gang.workload])
            others = {**state.others, **{pod.name: (gang.workload, pod) for pod in orphans}}
            state = replace(
                state, base=with_foreign(state.base, orphans), others=others, failed={**state.failed, **failed}
            )
        return state

    def rebound(self, state: State, pod: RunningPod) -> State:
        """Move a pod outside the queues to the emptiest other node. kube-scheduler binds its replacement without quota.

        The state is unchanged if no node has room, or if more than a replacement follows the loss.
        """
        workload, _ = state.others.get(pod.name, ("", pod))
        reaction = (
            self._reaction(state, self._workloads[workload], [pod.name], True)[0] if workload else PodLoss.REPLACE
        )
        if not _is_replaced(pod) or reaction is not PodLoss.REPLACE or pod.neighbours.has_required_rules:
            return state
        free = replace(state.base, running=tuple(state.pods.values())).free_by_node()
        usable = (node for node in state.base.nodes if node.name != pod.node and node.admits(pod.constraints))
        roomy = [node for node in usable if node.counted(pod.resources).fits_in(free[node.name])]
        if not roomy:
            return state
        best = min(roomy, key=lambda node: (dominant_share(node.capacity - free[node.name], node.capacity), node.name))
        moved = replace(pod, node=best.name)
        others = {**state.others, pod.name: (workload, moved)} if workload else state.others
        return replace(state, base=with_foreign(without_foreign(state.base, [pod.name]), [moved]), others=others)

    def recreated(self, state: State, workload: str, pod: RunningPod, restarts: int = 0) -> Gang | None:
        """Return a gang of one for the replacement of a pod that was in no gang."""
        queue = pod.queue or _queue_of_foreign_pods(state)
        controller = pod.controller or Controller()
        if not _is_replaced(pod) or not state.base.queues.find(queue):
            return None
        name = recreated_name(pod.name)
        request = pod.resources.without_pods()
        app = Application(
            name=name,
            queue=queue,
            task_groups=(TaskGroup("pod", 1, request, pod.constraints, neighbours=pod.neighbours),),
            submitted=state.next_submitted,
            priority=pod.priority,
            namespace=pod.namespace,
            user=pod.user,
            is_gang=False,
            application_id=pod.application if pod.application not in state.gangs else "",
        )
        if not workload:
            workload = f"pod {pod.name}"
            self._workloads.setdefault(workload, Workload(workload, (), (pod.name,), Lifetime.SERVICE))
        status = GangStatus(app, GangState.WAITING, 1, lifetime=pod.lifetime, controller=pod.controller)
        if controller.losses.restarts_left is None:  # a count without a limit would only make equal states differ
            restarts = 0
        gang = Gang(workload, app, status, app, waiting={"pod": 1}, has_started=True, losses=1, restarts=restarts)
        if self._admission.charge_like(pod.name, name, "pod"):
            return refreshed(replace(gang, waiting={}, uncreated={"pod": 1}), self._labels)
        return gang


def _with_unmanaged_queue(state: State) -> State:
    """A pod that Kueue does not manage returns without quota and with its own priority, so it joins no ClusterQueue."""
    queues = state.base.queues
    if state.base.settings.kueue is None or queues.find(UNMANAGED):
        return state
    root = replace(queues.root, children=(*queues.root.children, Queue(UNMANAGED)))
    return replace(state, base=replace(state.base, queues=QueueTree(root)))


def _queue_of_foreign_pods(state: State) -> str:
    if state.base.settings.kueue and state.base.queues.find(UNMANAGED):
        return UNMANAGED
    return next((queue.name for queue in state.base.queues.leaves()), "")


def _with_controllers(state: State, workload: str, names: Collection[str]) -> list[tuple[RunningPod, Controller]]:
    """Return those of a workload's real pods that have these names, each with its controller."""
    gangs, others = state.members[workload]
    shared = next((gang.status.controller for gang in gangs if gang.status.controller), Controller())
    pods = [(pod, gang.status.controller) for gang in gangs for pod in gang.pods]
    pods += [(pod, pod.controller) for pod in others]
    return [(pod, controller or shared) for pod, controller in pods if pod.name in names and not pod.is_placeholder]


def _loose_pods(state: State, names: Collection[str]) -> dict[str, tuple[str, RunningPod]]:
    outside = {pod.name: ("", pod) for pod in state.base.foreign if pod.name in names}
    return outside | {name: state.others[name] for name in names if name in state.others}


def _without_end(state: State, workloads: Collection[str]) -> State:
    """The remaining pods of these workloads may wait for ever for a peer that does not return."""

    def waiting(pod: RunningPod) -> RunningPod:
        return replace(pod, lifetime=Lifetime.UNCERTAIN) if pod.lifetime is Lifetime.BATCH else pod

    gangs = (
        replace(gang, pods=tuple(map(waiting, gang.pods)))
        for gang in state.gangs.values()
        if gang.workload in workloads
    )
    others = {name: (home, waiting(pod) if home in workloads else pod) for name, (home, pod) in state.others.items()}
    return replace(state.with_gangs(gangs), others=others)


def _needs_succeeded_pods(gang: Gang) -> bool:
    size = len(gang.pods) + sum(gang.waiting.values()) + sum(gang.uncreated.values())
    return gang.definition.is_gang and gang.status.succeeded > 0 and size < gang.status.minimum


def _is_replaced(pod: RunningPod) -> bool:
    is_gone = pod.is_bare or pod.lifetime is Lifetime.UNKNOWN or pod.is_terminating or is_spare(pod)
    return not (is_gone or pod.refusal) and (pod.controller or Controller()).losses.on_pod_loss is not PodLoss.IGNORE
