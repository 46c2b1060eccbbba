"""The first state of a snapshot, and the effect of each event. `Transitions` says which events can happen.

A scheduler's single run says who starts now. To say who starts later, or never, we must also play what follows: work
ends, controllers create and replace pods, timers fire, and the scheduler runs again. A `Model` plays one such event at
a time, from an immutable `State` to the next.

For example, gang a fills the only node and gang b waits. FINISH(a) frees the node, and CYCLE then binds b.

`Model.next_state` is the table of those events. The last section has the events from outside, such as a node that
leaves, which a caller applies itself.

A *cycle* is one run of the scheduler until it has nothing left to do. The event CYCLE repeats it, with the controllers'
reactions, until the state is *idle* (until_idle.py). Where the real system has a choice, such as between equal nodes,
the model takes the usual outcome, and other_outcomes.py lists the rest.

A *workload* is a set of gangs and other pods that end together, such as a job. Its controller creates its pods. *Late*
pods wait for others, as Spark's executors wait for their driver, and a pod is *due* once it need not wait. A *stage* is
a part of a workload that must end before later pods are created. A *caveat* notes something that is not modelled or not
known. The code relies on these fields:

    gang.left        what the scheduler has yet to place of the gang, or None if it has nothing to place
    gang.waiting     its pods that exist without a node, by task group. ``uncreated`` are those that do not exist yet.
    state.base       the nodes, queues and settings. Its ``foreign`` pods are the bound ones outside the queues.
    state.members    the workloads that have been submitted, while the ``absent`` ones have not
    state.running    the workloads that have all the pods that they may need
    state.memory     what the scheduler has kept from its last cycle
    state.changed()  the state after an event, which needs another cycle
"""

from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property

from reference.cluster import (
    Application,
    Caveat,
    Cluster,
    GangState,
    GangStatus,
    Node,
    Reason,
)
from reference.cluster.controller import Needs
from reference.cluster.reasons import CaveatCode
from reference.cluster.status import Lifetime, required_pods
from reference.dynamics import out_of_turn
from reference.dynamics.admission import Admission
from reference.dynamics.controllers import Controllers
from reference.dynamics.cycle import Cycle
from reference.dynamics.cycle_cache import CycleCache
from reference.dynamics.deadlines import Deadlines
from reference.dynamics.decisions import Decisions
from reference.dynamics.endings import Endings, finishing_statuses
from reference.dynamics.events import Action, Event, Step
from reference.dynamics.first_state import read_state, without_uncreated
from reference.dynamics.loops import Loop
from reference.dynamics.scheduler import Scheduler, Timer, TimerKind
from reference.dynamics.state import Gang, State
from reference.dynamics.submissions import is_new, observe, submit
from reference.dynamics.until_idle import cycles_until_idle
from reference.dynamics.workloads import Workload, workloads_of
from reference.framework import PolicyRun


class Model:
    """The runs that start from one snapshot. ``known`` is the policy's result on it, if the caller has that."""

    def __init__(
        self, cluster: Cluster, scheduler: Scheduler, known: PolicyRun | None = None, *, uncertain: Iterable[str] = ()
    ) -> None:
        """The ``uncertain`` workloads may or may not finish, whatever their kind."""
        self.cluster = cluster
        self.scheduler = scheduler
        self.workloads = workloads_of(cluster, uncertain)
        self.caveats: dict[Caveat, None] = {}
        """The caveats of all cycles so far."""
        self.loops: dict[Loop, State] = {}
        """The eviction loops of all runs so far, each with a state whose next cycles can enter it."""
        self.other_starts: Callable[[], Iterable[State]] = lambda: ()
        """Lists further first states. A caller sets it if the snapshot is the result of a change, such as a fix."""
        self.node_marks: Mapping[str, Hashable] = {}
        """What tells otherwise equal nodes apart, because of changes that the caller will make to a run."""
        self.labels = {node.name: node.labels for node in cluster.nodes}
        """The labels of each node that has been in the cluster."""

        # The reader gave the room of each ResourceQuota to the oldest workloads. In a run their controllers race for
        # it, so the pods that do not exist yet are taken out again.
        as_read = read_state(cluster, self.workloads, scheduler.starts_resumed(cluster))
        before_races = without_uncreated(as_read, self.labels)
        self.admission = Admission(cluster.resource_quotas, before_races)
        """Says which new pods the ResourceQuotas admit."""
        self.controllers = Controllers(self.workloads, self.admission, self.labels, scheduler, self.caveats)
        self.decisions = Decisions(scheduler, self.controllers, self.labels)
        """Applies the scheduler's decisions to a state."""
        self._endings = Endings(scheduler, self.controllers, self.labels)
        """Applies the end of work to a state."""
        input_state = self._with_started_work(as_read)
        self.cycle_cache = CycleCache(scheduler, input_state, known)
        self.snapshot = input_state if before_races is as_read else self._with_started_work(before_races)
        """The snapshot, in which every pod exists that is in the input and that no ResourceQuota refuses."""

    def _with_started_work(self, state: State) -> State:
        return self.controllers.progress.noted_progress(state, state.members)

    @cached_property
    def initial(self) -> State:
        """The snapshot without the pods that controllers create only after others have started."""
        state = self.snapshot
        staged = []
        for gang in state.gangs.values():
            if gang.waiting and self.workloads[gang.workload].late:
                without_late_pods = self.controllers.staged(gang)
                if without_late_pods is not gang:
                    staged.append(without_late_pods)
        # ``staged`` has the gangs without their late pods. One whose late pods are all due already keeps them.
        due = {(gang.name, group) for gang, group, _ in self.controllers.due(state.with_gangs(staged))}
        too_early = [gang for gang in staged if any((gang.name, group) not in due for group in gang.uncreated)]
        return state.with_gangs(too_early)

    @cached_property
    def may_evict(self) -> bool:
        """Whether the scheduler may evict a pod in some run."""
        return self.scheduler.may_evict(self.cluster)

    def unsubmitted(self, state: State | None = None) -> State:
        """Return the snapshot, or ``state``, before the submission of the workloads that hold nothing yet."""
        state = state or self.initial
        absent = [name for name in state.members if is_new(state, name)]
        return replace(state.with_absent(absent), memory=self.scheduler.no_memory)

    def key(self, state: State) -> Hashable:
        """Return a value that is equal for states with the same future."""
        return state.key, self.scheduler.key(state)

    def cluster_of(self, state: State) -> Cluster:
        """Return the cluster as the scheduler sees it."""
        if state is self.cycle_cache.input_state:
            return self.cluster
        return replace(
            state.base,
            applications=tuple(gang.left for gang in state.gangs.values() if gang.left),
            running=tuple(state.pods.values()),
            statuses=(*(gang.status for gang in state.gangs.values()), *finishing_statuses(state)),
            settings=self.scheduler.visible_settings(state),
        )

    # What can happen next

    def endings(self, state: State) -> list[Action]:
        """Return a FINISH action for each workload that can finish, or complete a stage.

        An action that is not certain may also never happen. That is so if the workload has the pods that it surely
        ``needs``, but perhaps not all, or if its kind need not end.
        """
        found = []
        progress = self.controllers.progress
        # A workload in an eviction loop keeps losing its pods, and a service never ends.
        looping = {state.gangs[name].workload for name in state.looping & state.gangs.keys()}
        for name in state.members:
            workload = self.workloads[name]
            if workload.lifetime is Lifetime.SERVICE or name in looping:
                continue
            stage = progress.stage(state, name)
            if stage:
                # A stage that lacks some of the pods that it may need may or may not complete.
                is_certain = stage.is_whole and workload.lifetime is Lifetime.BATCH
                found.append(Action(Event.FINISH, (name,), is_certain=is_certain))
            elif name in state.running or progress.has(state, workload, workload.needs):
                found.append(Action(Event.FINISH, (name,), is_certain=progress.is_sure_to_finish(state, workload)))
        return found

    def interleaved(self, state: State) -> list[str]:
        """Return the workloads whose pods need each other, and can be placed between those of another workload."""
        short_gangs = [gang for gang in state.gangs.values() if gang.left and gang.workload not in state.running]
        placed_singly = (self.workloads[gang.workload] for gang in short_gangs if self.scheduler.places_singly(gang))
        names = [
            work.name for work in placed_singly if work.is_interdependent and work.lifetime is not Lifetime.SERVICE
        ]
        rivals = set(names)
        # Their pods can also pass the late pods of a gang. A workload has a ``kind`` if it needs a pod beyond its
        # minimum, such as an executor or a launcher.
        if names and self.scheduler.interleaves:
            rivals.update(gang.workload for gang in short_gangs if gang.pods and self.workloads[gang.workload].kind)
        return list(dict.fromkeys(names)) if len(rivals) > 1 else []

    def timers(self, state: State) -> list[Timer]:
        """Return each gang's next timeout: one of its scheduler, or the deadline of a workload that lacks pods."""
        found = {timer.gang: timer for timer in self.scheduler.timers(state)}
        for deadline in self._deadlines.timers(state):
            if deadline.gang not in found or deadline.remaining < found[deadline.gang].remaining:
                found[deadline.gang] = deadline
        # A harmless timeout keeps no gang from starting, and is sure to pass in every run. One that is overdue is not
        # sure to pass, so it is left out. Any other timeout only may pass, which is also true of an overdue one.
        return [timer for timer in found.values() if not (timer.is_harmless and timer.gang in self.overdue)]

    @cached_property
    def overdue(self) -> set[str]:
        """The gangs whose timeout should have passed long before the snapshot."""
        return {caveat.gang for caveat in self.cluster.caveats if caveat.code is CaveatCode.OVERDUE and caveat.gang}

    def active_deadlines(self, state: State) -> dict[str, int]:
        """Return the workloads whose time is limited even while they run, and is passing, each with its seconds."""
        return self._deadlines.active(state)

    @cached_property
    def _deadlines(self) -> Deadlines:
        return Deadlines(self.cluster, self.snapshot, self.scheduler, self.caveats)

    # The effect of each event

    def next_state(self, state: State, action: Action) -> State:
        """Return the state after an action. Its ``subjects`` are the gangs or workloads that it concerns."""
        match action.event:
            case Event.CYCLE if action.subjects:
                return out_of_turn.serve_first(self, state, action.subjects)
            case Event.CYCLE:
                *_, idle = self.cycles(state)
                return idle
            case Event.ARRIVE:
                return submit(state, action.subjects)
            case Event.OBSERVE:
                return observe(state, action.subjects)
            case Event.RETRY:  # controllers that a ResourceQuota has refused stop backing off
                return replace(state, backing_off=state.backing_off.difference(action.subjects)).changed()
            case Event.CREATE:  # one pod of the subject, or without a subject all that are due
                return self.controllers.create(state, *action.subjects[:1]).changed()
            case Event.ENQUEUE:
                return out_of_turn.admit(self, state)
            case Event.BIND if action.pods:
                return out_of_turn.allocate(self, state, action.pods)
            case Event.BIND:
                return out_of_turn.bind_some(self, state, action.subjects, action.count)
            case Event.EVICT:
                gang, task_group = action.pods[0]
                return out_of_turn.preempt(self, state, gang, task_group)
            case Event.FINISH:
                return self._endings.finish(state, action.subjects)
            case Event.POD_END:
                return self._endings.end_pods(state, action.subjects, action.pod)
            case _:  # TIMEOUT
                timer = next(timer for timer in self.timers(state) if (timer.gang,) == action.subjects)
                return self.expire(state, timer)

    def cycle(self, state: State) -> Cycle:
        """Return the scheduler's decisions in a state."""
        return self.cycle_cache.cycle(self, state)

    def cycles(self, state: State) -> Iterator[State]:
        """Yield the state after each run of the scheduler and the controllers' reaction to it. The last one is idle."""
        return cycles_until_idle(self, state, self.cycle)

    def repeat(self, state: State, cycle: Cycle) -> State:
        """Return the state after decisions that the scheduler has made in another version of the cluster."""
        after = self.decisions.apply(state, cycle)
        # ``broken`` has the gangs that were left running below their minimum, and ``changed`` would clear it.
        return replace(after.changed(), broken={**state.broken, **after.broken})

    def expire(self, state: State, timer: Timer) -> State:
        """Return the state after one of ``timers`` has fired."""
        if not timer.is_harmless:
            state = replace(state, timed_out=(*state.timed_out, timer.gang))
        if timer.kind is TimerKind.DEADLINE:
            return self.controllers.losses.give_up(state, state.gangs[timer.gang].workload, timer.gang)
        return self.scheduler.expire(state, timer)

    # Events from outside

    def join(self, state: State, node: Node) -> State:
        """Add a node."""
        self.labels[node.name] = node.labels
        self.cycle_cache.clear()
        state = replace(state, base=replace(state.base, nodes=(*state.base.nodes, node)))
        return state.changed(Step(Event.NODE_JOIN, (), f"node {node.name} joins"))

    def leave(self, state: State, name: str) -> State:
        """Remove a node. The controllers of its pods react as they do to evictions."""
        self.cycle_cache.clear()
        state = state.changed(Step(Event.NODE_LEAVE, (), f"node {name} leaves"))
        # Of the pods outside the queues, a pinned one cannot move, and simply goes if it belongs to no workload.
        # The others move to another node if they can. Every pod that is then still on the node is lost.
        outside = [pod for pod in state.base.foreign if pod.node == name]
        state = state.without_pods({pod.name for pod in outside if pod.is_pinned and pod.name not in state.others})
        for pod in (pod for pod in outside if not pod.is_pinned):
            state = self.controllers.losses.rebound(state, pod)
        victims = {pod.name for pod in (*state.pods.values(), *state.base.foreign) if pod.node == name}
        after = self.lose(state, victims, Reason(f"its node {name} was removed"), is_drain=True)
        nodes = tuple(node for node in after.base.nodes if node.name != name)
        return replace(after, base=replace(after.base, nodes=nodes))

    def lose(self, state: State, pods: Collection[str], cause: Reason, *, is_drain: bool = False) -> State:
        """Remove bound pods for a reason other than the scheduler, and let their controllers react."""
        after = self.controllers.losses.lose(state, pods, cause, is_drain=is_drain)
        changed = [name for name, gang in after.gangs.items() if state.gangs.get(name) is not gang]
        after = self._endings.with_settings(state, after, changed)  # the scheduler's own records of those gangs
        return self.controllers.losses.without_failed_jobs(after, changed).changed()

    def add(self, state: State, app: Application) -> tuple[State, str]:
        """Submit a batch gang that is not in the snapshot. Return the new state and the name of its workload."""
        self.cycle_cache.clear()
        name, status = f"{app.name} (new)", GangStatus(app, GangState.WAITING, required_pods(app))
        self.workloads[name] = Workload(name, (app.name,), (), Lifetime.BATCH, Needs.MINIMUM, Needs.MINIMUM)
        gang = Gang(name, app, status, app, waiting={group.name: group.max_pods for group in app.task_groups})
        state = replace(state, absent={**state.absent, name: (gang,)})
        failed = {other: why for other, why in state.failed.items() if other != app.name}
        return submit(replace(state, failed=failed), [name]), name
