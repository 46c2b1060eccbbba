"""The first state of a snapshot, and the effect of each event. `Transitions` says which events can happen."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property, partial
from typing import Final, TypeVar

from reference.cluster import (
    Application,
    Caveat,
    Cluster,
    GangState,
    GangStatus,
    Node,
    Placement,
    Reason,
    ReasonCode,
)
from reference.cluster.controller import Needs
from reference.cluster.reasons import CaveatCode
from reference.cluster.status import Lifetime, required_pods
from reference.dynamics.admission import Admission
from reference.dynamics.controllers import Controllers
from reference.dynamics.deadlines import DEADLINE as DEADLINE
from reference.dynamics.deadlines import Deadlines
from reference.dynamics.decisions import Decisions
from reference.dynamics.endings import MAX_ENDING_STEPS as MAX_ENDING_STEPS
from reference.dynamics.endings import Endings, finishing_statuses
from reference.dynamics.events import Action, Event, Step, arriving, listed
from reference.dynamics.first_state import read_state, without_uncreated
from reference.dynamics.loops import Loop, LoopDetector
from reference.dynamics.meter import charge
from reference.dynamics.pods import first_pods, in_node_order, is_held
from reference.dynamics.scheduler import Cycle, Scheduler, Timer
from reference.dynamics.state import Gang, State
from reference.dynamics.ties import distinct_nodes, is_futile
from reference.dynamics.workloads import Workload, workloads_of
from reference.framework import PolicyRun
from reference.framework.causes import known_cause, with_causes
from reference.framework.choices import Choices, every_outcome
from reference.framework.ties import NodeChoices, Nodes

_MAX_CACHED: Final = 20_000
_VICTIMS_PER_CYCLE: Final = 4
"""Finding this many victims takes about as long as a cycle without evictions."""
_NODE_VISITS_PER_CYCLE: Final = 20_000
"""Visiting this many nodes in the search for ties takes about as long as a cycle."""
_SPREAD_VISITS_PER_CYCLE: Final = 1_000
"""With spreading, a visit takes longer, and so many nodes differ that a search of a large cluster will not end."""
_FEW_NODES: Final = 8
"""With no more nodes, watching a run for choices costs less than repeating it to find none."""
_NOTHING_PLACED: Final = Placement((), ())

T = TypeVar("T")


class Model:
    """The runs that start from one snapshot. ``known`` is the policy's result on it, if the caller has that."""

    def __init__(
        self, cluster: Cluster, scheduler: Scheduler, known: PolicyRun | None = None, *, uncertain: Iterable[str] = ()
    ) -> None:
        """The ``uncertain`` workloads may or may not finish, whatever their kind."""
        self.cluster, self.scheduler, self._known = cluster, scheduler, known
        self.workloads = workloads_of(cluster, uncertain)
        self.caveats: dict[Caveat, None] = {}
        """The caveats of all cycles so far."""
        self.loops: dict[Loop, State] = {}
        """The eviction loops of all runs so far, each with a state whose next cycles can enter it."""
        self.before_cycle: Callable[[], None] = charge
        """Called before the scheduler runs, and after it for every few victims. See ``meter``."""
        self.other_starts: Callable[[], Iterable[State]] = tuple
        """The states in which a change of the cluster can leave it, if the snapshot shows the result of one."""
        self.node_marks: Mapping[str, Hashable] = {}
        """What tells otherwise equal nodes apart, because of changes that the caller will make to a run."""
        self.labels = {node.name: node.labels for node in cluster.nodes}
        """The labels of each node that has been in the cluster."""
        self._cycles: dict[Hashable, Cycle] = {}
        as_read = read_state(cluster, self.workloads, scheduler.starts_resumed(cluster))
        refused = without_uncreated(as_read, self.labels)
        self.admission = Admission(cluster.resource_quotas, refused)
        self.controllers = Controllers(self.workloads, self.admission, self.labels, scheduler, self.caveats)
        self._decisions = Decisions(scheduler, self.controllers, self.labels)
        self._endings = Endings(scheduler, self.controllers, self.labels)
        self._as_read = self.controllers.noted_progress(as_read, as_read.members)
        self.snapshot = (
            self._as_read if refused is as_read else self.controllers.noted_progress(refused, refused.members)
        )
        """The snapshot, in which every pod exists that is in the input and that no ResourceQuota refuses."""

    @cached_property
    def initial(self) -> State:
        """The snapshot without the pods that controllers create only after others have started."""
        state = self.snapshot
        early = (g for g in state.gangs.values() if g.waiting and self.workloads[g.workload].late)
        staged = state.with_gangs(after for gang in early if (after := self.controllers.staged(gang)) is not gang)
        due = {(gang.name, group) for gang, group, _ in self.controllers.due(staged)}
        held = (g for n, g in staged.gangs.items() if g is not state.gangs[n])
        return state.with_gangs(gang for gang in held if any((gang.name, group) not in due for group in gang.uncreated))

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

    def _visible_key(self, state: State) -> Hashable:
        return state.visible_key, self.scheduler.key(state)

    def cluster_of(self, state: State) -> Cluster:
        """Return the cluster as the scheduler sees it."""
        if state is self._as_read:
            return self.cluster
        return replace(
            state.base,
            applications=tuple(gang.left for gang in state.gangs.values() if gang.left),
            running=tuple(state.pods.values()),
            statuses=(*(gang.status for gang in state.gangs.values()), *finishing_statuses(state)),
            settings=self.scheduler.visible_settings(state),
        )

    # Actions

    def endings(self, state: State) -> list[Action]:
        """Return a FINISH action for each workload that can finish, or complete a stage."""
        found, looping = [], {state.gangs[name].workload for name in state.looping & state.gangs.keys()}
        for name in state.members:
            workload = self.workloads[name]
            if workload.lifetime is not Lifetime.SERVICE and name not in looping:
                if stage := self.controllers.stage(state, name):
                    is_certain = stage.is_whole and workload.lifetime is Lifetime.BATCH
                    found.append(Action(Event.FINISH, (name,), is_certain=is_certain))
                elif name in state.running or self.controllers.has(state, workload, workload.needs):
                    is_certain = self.controllers.is_sure_to_finish(state, workload)
                    found.append(Action(Event.FINISH, (name,), is_certain=is_certain))
        return found

    def interleaved(self, state: State) -> list[str]:
        """Return the workloads whose pods need each other, and can be placed between those of another workload."""
        short = [gang for gang in state.gangs.values() if gang.left and gang.workload not in state.running]
        loose = (self.workloads[gang.workload] for gang in short if self.scheduler.places_singly(gang))
        names = [each.name for each in loose if each.is_interdependent and each.lifetime is not Lifetime.SERVICE]
        rivals = set(names)
        if names and self.scheduler.interleaves:  # they can also pass the late pods of a gang
            rivals.update(gang.workload for gang in short if gang.pods and self.workloads[gang.workload].kind)
        return list(dict.fromkeys(names)) if len(rivals) > 1 else []

    def next_state(self, state: State, action: Action) -> State:
        """Return the state after an action. ARRIVE, BIND and FINISH accept several subjects."""
        match action.event:
            case Event.CYCLE if action.subjects:
                return self._serve_first(state, action.subjects)
            case Event.CYCLE:
                *_, state = self.cycles(state)
                return state
            case Event.ARRIVE:
                return self._submit(state, action.subjects)
            case Event.OBSERVE:
                return _observe(state, action.subjects)
            case Event.RETRY:
                return replace(state, backing_off=state.backing_off.difference(action.subjects)).changed()
            case Event.CREATE:
                return self.controllers.create(state, *action.subjects[:1]).changed()
            case Event.ENQUEUE:
                self.before_cycle()
                return self._decisions.apply(state, self.scheduler.admit(self.cluster_of(state))).changed()
            case Event.BIND if action.pods:
                self.before_cycle()
                return self._decisions.apply(
                    state, self.scheduler.allocate(self.cluster_of(state), action.pods)
                ).changed()
            case Event.EVICT:
                self.before_cycle()
                cycle = self.scheduler.preempt(self.cluster_of(state), *action.pods[0])
                self.caveats.update(dict.fromkeys(cycle.caveats))
                after = self._decisions.apply(state, cycle)
                return replace(after.changed(), broken=after.broken)
            case Event.BIND:
                return self._bind_some(state, action.subjects, action.count)
            case Event.FINISH:
                return self._endings.finish(state, action.subjects)
            case Event.POD_END:
                return self._endings.end_pods(state, action.subjects, action.pod)
            case _:
                return self.expire(state, next(each for each in self.timers(state) if (each.gang,) == action.subjects))

    def timers(self, state: State) -> list[Timer]:
        """Return each gang's next timeout: one of its scheduler, or the deadline of a workload that lacks pods."""
        found = {each.gang: each for each in self.scheduler.timers(state)}
        for each in self._deadlines.timers(state):
            if each.gang not in found or each.remaining < found[each.gang].remaining:
                found[each.gang] = each
        # A harmless timeout is sure to pass in every run. Any other only may, which is also true of an overdue one.
        return [timer for timer in found.values() if not (timer.is_harmless and timer.gang in self.overdue)]

    @cached_property
    def overdue(self) -> set[str]:
        """The gangs whose timeout should have passed long before the snapshot."""
        return {caveat.gang for caveat in self.cluster.caveats if caveat.code is CaveatCode.OVERDUE and caveat.gang}

    def active_deadlines(self, state: State) -> dict[str, int]:
        """Return the workloads whose time is limited even while they run, and is passing, each with its seconds."""
        return self._deadlines.active(state)

    def expire(self, state: State, timer: Timer) -> State:
        """Return the state after one of ``timers`` has fired."""
        if not timer.is_harmless:
            state = replace(state, timed_out=(*state.timed_out, timer.gang))
        if timer.name == DEADLINE:
            return self.controllers.give_up(state, state.gangs[timer.gang].workload, timer.gang)
        return self.scheduler.expire(state, timer)

    @cached_property
    def _deadlines(self) -> Deadlines:
        return Deadlines(self.cluster, self.snapshot, self.scheduler, self.caveats)

    def join(self, state: State, node: Node) -> State:
        """Add a node."""
        self.labels[node.name] = node.labels
        self._cycles.clear()
        state = replace(state, base=replace(state.base, nodes=(*state.base.nodes, node)))
        return state.changed(Step(Event.NODE_JOIN, (), f"node {node.name} joins"))

    def leave(self, state: State, name: str) -> State:
        """Remove a node. The controllers of its pods react as they do to evictions."""
        self._cycles.clear()
        state = state.changed(Step(Event.NODE_LEAVE, (), f"node {name} leaves"))
        outside = [pod for pod in state.base.foreign if pod.node == name]
        state = state.without_pods({pod.name for pod in outside if pod.is_pinned and pod.name not in state.others})
        for pod in (pod for pod in outside if not pod.is_pinned):
            state = self.controllers.rebound(state, pod)
        victims = {pod.name for pod in (*state.pods.values(), *state.base.foreign) if pod.node == name}
        after = self.lose(state, victims, Reason(f"its node {name} was removed"), is_drain=True)
        nodes = tuple(node for node in after.base.nodes if node.name != name)
        return replace(after, base=replace(after.base, nodes=nodes))

    def lose(self, state: State, pods: Collection[str], cause: Reason, *, is_drain: bool = False) -> State:
        """Remove bound pods for a reason other than the scheduler, and let their controllers react."""
        after = self.controllers.lose(state, pods, cause, is_drain=is_drain)
        changed = [name for name, gang in after.gangs.items() if state.gangs.get(name) is not gang]
        after = self._endings.with_settings(state, after, changed)
        return self.controllers.without_failed_jobs(after, changed).changed()

    def add(self, state: State, app: Application) -> tuple[State, str]:
        """Submit a batch gang that is not in the snapshot. Return the new state and the name of its workload."""
        self._cycles.clear()
        name, status = f"{app.name} (new)", GangStatus(app, GangState.WAITING, required_pods(app))
        self.workloads[name] = Workload(name, (app.name,), (), Lifetime.BATCH, Needs.MINIMUM, Needs.MINIMUM)
        gang = Gang(name, app, status, app, waiting={group.name: group.max_pods for group in app.task_groups})
        state = replace(state, absent={**state.absent, name: (gang,)})
        failed = {each: why for each, why in state.failed.items() if each != app.name}
        return self._submit(replace(state, failed=failed), [name]), name

    # The scheduler and the controllers

    def cycles(self, state: State) -> Iterator[State]:
        """Yield the state after each run of the scheduler and the controllers' reaction to it. The last one is idle."""
        return self._cycles_of(state, self.cycle)

    def _cycles_of(self, state: State, decide: Callable[[State], Cycle]) -> Iterator[State]:
        loops, state = LoopDetector(self.caveats), self._before_cycle(state)
        first = state
        while True:
            cycle = decide(state)
            loops.record(state, self._visible_key(state), _victims(cycle))
            state = self._after_cycle(state, cycle)
            if not state.is_idle:
                state = loops.closed(state, self._visible_key(state))
                if state.is_idle and state.looping:
                    self.loops.setdefault(Loop(tuple(sorted(state.looping))), first)
            yield (state := self._with_other_causes(state))
            if state.is_idle:
                return

    def other_cycles(self, state: State, *, pods_end: bool = True) -> Iterator[State]:
        """Yield the state after the first of ``cycles``, for each choice of nodes and victims. More cycles follow."""
        first = self.cycle(state := self._before_cycle(state))
        if first.is_only_outcome and first.changes_nothing:
            return
        nodes = self._distinct_nodes(state, pods_end)
        may_draw = self.scheduler.chooses_victims and self.may_evict and any(g.left for g in state.gangs.values())
        may_draw = may_draw or bool(first.first_part) or first.has_victim_race
        may_draw = may_draw or self._may_evict_otherwise(state, _victims(first))
        may_draw = may_draw or any(self.scheduler.has_tied_pods(gang.left) for gang in state.gangs.values())
        if not may_draw and (not nodes or is_futile(state, first, nodes)):
            if _victims(first):
                yield self._with_other_causes(self._after_cycle(state, first))
            return
        cycles: list[Cycle] = []

        def step() -> State:
            self.before_cycle()
            is_known = first.is_only_outcome
            cycles[:] = [first if is_known else self.scheduler.cycle(self.cluster_of(state), None, state.memory)]
            self._note(state, cycles[0])
            after = self._after_cycle(state, cycles[0])
            can_persist = not self.scheduler.choices or self.scheduler.choices.can_persist
            return after if can_persist else replace(after, is_idle=False)  # its next cycle draws again

        for after in self._under_every_choice(state, step, nodes):
            yield self._with_other_causes(after)
            # A victim's controller may delete its other pods before the preemptor is bound, which then has more choice.
            cycle = cycles[0].next_part
            if (evictions := cycle.placement.evictions) and self.scheduler.chooses_victims:
                early = self._decisions.apply(state, replace(cycle, placement=Placement((), (), evictions=evictions)))
                if len(early.pods) < len(state.pods) - len(evictions):
                    yield replace(early.changed(), broken=early.broken)
                if raced := self._after_quick_replacements(state, cycles[0]):
                    yield raced

    def _after_quick_replacements(self, state: State, cycle: Cycle) -> State | None:
        """Return the idle state of the run in which victims are always replaced before their preemptors are bound.

        Volcano reserves nothing for a preemptor, so a replacement can take the freed room and be evicted again.
        Return None if no victim of ``cycle`` is replaced.
        """
        victims = _victims(cycle)
        losers = {name for name, gang in state.gangs.items() if any(pod.name in victims for pod in gang.pods)}
        state = self._after_cycle(state, _without_preemptors(cycle))
        if not any(gang.left for name, gang in state.gangs.items() if name in losers):
            return None
        *_, state = self._cycles_of(state, lambda each: _without_preemptors(self.cycle(each)))
        cause = Reason("the replacements of evicted pods take the freed room first", ReasonCode.QUEUE_ORDER)
        overtaken = {name: cause for name, gang in state.gangs.items() if gang.left and name not in state.causes}
        return replace(state, causes=with_causes(state.causes, overtaken)) if state.looping else state

    def before_evictions(self, state: State) -> State | None:
        """Return the state in which the next cycle has done all but evict, if work can end before it does."""
        state = self._before_cycle(state)
        if not self.cycle(state).preempts:
            return None
        self.before_cycle()
        cycle = self.scheduler.before_evictions(self.cluster_of(state), state.memory)
        return replace(self._decisions.apply(state, cycle.next_part), is_idle=False, causes={}) if cycle else None

    def outcomes(self, state: State, action: Action, *, pods_end: bool = True) -> Iterator[State]:
        """Yield the state after any step but a whole cycle, for each choice of nodes and reactions."""
        step = partial(self.next_state, state, action)
        first, is_only_outcome = self._watched(state, step)
        yield first
        if is_only_outcome:
            return
        is_placing = action.event in (Event.CYCLE, Event.BIND) and action.subjects
        nodes = self._distinct_nodes(state, pods_end) if is_placing else None
        has_ties = nodes and not (first.steps == state.steps and is_futile(state, Cycle(_NOTHING_PLACED), nodes))
        if has_ties or self._may_evict_otherwise(state, {e.victim for e in first.evictions[len(state.evictions) :]}):
            yield from self._under_every_choice(state, step, nodes)

    def _watched(self, state: State, step: Callable[[], T]) -> tuple[T, bool]:
        """Return the default result of a step, and whether it is known to have had no choice."""
        if len(state.base.nodes) > _FEW_NODES:
            return step(), False
        nodes = Nodes({node.name: node.name for node in state.base.nodes}, is_additive=False, pods_end=False)
        choices = NodeChoices(nodes) if self.scheduler.draws_nodes else Choices()
        return self._with_choices(choices, step), not choices.made

    def _with_choices(self, choices: Choices, step: Callable[[], T]) -> T:
        outer, self.scheduler.choices = self.scheduler.choices, choices
        try:
            return step()
        finally:
            self.scheduler.choices = outer

    def _may_evict_otherwise(self, state: State, victims: Collection[str]) -> bool:
        return bool(victims) and (self.scheduler.has_tied_victims or self.controllers.may_miss(state, victims))

    def _distinct_nodes(self, state: State, pods_end: bool) -> Nodes | None:
        if not (self.scheduler.draws_nodes and any(gang.left for gang in state.gangs.values())):
            return None
        nodes = distinct_nodes(state, may_evict=self.may_evict, pods_end=pods_end, marks=self.node_marks)
        scans = itertools.count(1)
        visits = _SPREAD_VISITS_PER_CYCLE if nodes and nodes.spreads else _NODE_VISITS_PER_CYCLE
        per_cycle = visits // (len(state.base.nodes) + 1) + 1
        return nodes and replace(nodes, after_scan=lambda: None if next(scans) % per_cycle else self.before_cycle())

    def _under_every_choice(self, state: State, step: Callable[[], State], nodes: Nodes | None) -> Iterator[State]:
        def run(choices: Choices) -> State:
            after = self._with_choices(choices, step)
            is_last = not after.absent and not any(gang.lacks_pods for gang in after.gangs.values())
            if isinstance(choices, NodeChoices) and is_last and after.evictions == state.evictions:
                choices.drop_last_series()
            return after

        return every_outcome(run, partial(NodeChoices, nodes) if nodes else Choices)

    def _before_cycle(self, state: State) -> State:
        """After a timeout or a stage, the others see the free room before the next pods are created."""
        is_resuming = any(gang.is_resumed and gang.uncreated and not gang.pods for gang in state.gangs.values())
        return state if is_resuming or self.controllers.is_between_stages(state) else self.controllers.create(state)

    def _after_cycle(self, state: State, cycle: Cycle) -> State:
        after = self._decisions.apply(state, cycle.next_part)
        has_changed = len(after.steps) != len(state.steps)
        is_busy = cycle.first_part or _victims(cycle) or (has_changed and self._lacks_a_cause(after))
        after = replace(after, is_idle=not is_busy)
        if _victims(cycle) and self.controllers.retrying(after):  # those race with the victims for the freed quota
            return after
        if self.controllers.competing(after) or (later := self.controllers.create(after)) is after:
            return after
        # A gang that gets more pods at once was only in the middle of its start.
        grown = {name for name, gang in after.gangs.items() if later.gangs[name].uncreated != gang.uncreated}
        broken = {n: why for n, why in later.broken.items() if n not in grown or why.code is ReasonCode.PREEMPTED}
        return replace(later, broken=broken)

    def _with_other_causes(self, state: State) -> State:
        others = dict(self._other_causes(state)) if state.is_idle else {}
        return replace(state, causes=with_causes(state.causes, others)) if others else state

    def _serve_first(self, state: State, names: tuple[str, ...]) -> State:
        before = self.controllers.create(state)
        self.before_cycle()
        cluster = self.scheduler.with_only(self.cluster_of(before), names)
        cycle = self.scheduler.cycle(cluster, None, before.memory).next_part
        if not (cycle.placement.assignments or cycle.placement.partial or cycle.placement.evictions or cycle.enqueued):
            return state
        self.caveats.update(dict.fromkeys(cycle.caveats))
        before = replace(
            before,
            steps=(*before.steps, Step(Event.RETRY, names, f"{listed(names, 'is', 'are')} tried before the others")),
        )
        after = self._decisions.apply(before, replace(cycle, memory=None, reserving=cycle.reserving & {*names}))
        # This run has not seen the other gangs, so it must not replace what the scheduler remembers about them.
        memory = cycle.memory if before.memory is None else before.memory
        return replace(after.changed(), broken=after.broken, memory=memory)

    def _lacks_a_cause(self, state: State) -> bool:
        """A gang that has just grown, or just lost its new pods, has not been refused yet."""
        return any(
            name not in state.causes
            or ((cause := known_cause(state.causes, name)) and cause.code is ReasonCode.PREEMPTED)
            for name, gang in state.gangs.items()
            if gang.left and gang.workload not in state.running
        )

    def _other_causes(self, state: State) -> Iterator[tuple[str, Reason]]:
        for name, reason in self.controllers.refusals(state):
            if name not in state.causes or ((old := known_cause(state.causes, name)) and "transient" in old.details):
                yield name, reason
        for name in state.looping:
            text = f"eviction loop: {listed(sorted(state.looping))} would lose pods and get them back without end"
            yield name, Reason(text, ReasonCode.PREEMPTED)

    def cycle(self, state: State) -> Cycle:
        """Return the scheduler's decisions in a state."""
        if not any(gang.left or gang.status.hold for gang in state.gangs.values()) and state is not self._as_read:
            return Cycle(_NOTHING_PLACED, memory=self.scheduler.no_memory)
        if (cycle := self._cycles.get(key := self._visible_key(state))) is None:
            state = self._as_read if state.base is self._as_read.base and key == self._first_key else state
            known = self._known if state is self._as_read else None
            if known is None:
                self.before_cycle()
            if len(self._cycles) >= _MAX_CACHED:
                self._cycles.clear()
            run = partial(self.scheduler.cycle, self.cluster_of(state), known, state.memory)
            new, is_only_outcome = (run(), False) if known else self._watched(state, run)
            cycle = self._cycles[key] = replace(new, is_only_outcome=is_only_outcome)
            self._note(state, cycle)
        return cycle

    def _note(self, state: State, cycle: Cycle) -> None:
        for loop in cycle.loops:
            self.loops.setdefault(loop, state)
        self.caveats.update(dict.fromkeys(cycle.caveats))
        for _ in range(len(cycle.placement.evictions) // _VICTIMS_PER_CYCLE):
            self.before_cycle()

    @cached_property
    def _first_key(self) -> Hashable:
        return self._visible_key(self._as_read)

    def repeat(self, state: State, cycle: Cycle) -> State:
        """Return the state after decisions that the scheduler has made in another version of the cluster."""
        after = self._decisions.apply(state, cycle)
        return replace(after.changed(), broken={**state.broken, **after.broken})

    def _bind_some(self, state: State, workloads: Iterable[str], count: int) -> State:
        apps = []
        for gang in (gang for name in workloads for gang in state.members[name][0]):
            if gang.left and count > 0 and self.scheduler.places_singly(gang):
                apps.append(first_pods(gang.left, count))
                count -= sum(group.max_pods for group in apps[-1].task_groups)
        self.before_cycle()
        cluster = replace(self.cluster_of(state), applications=tuple(apps))
        cycle = self.scheduler.bind(cluster)
        cells = (*cycle.placement.assignments, *cycle.placement.partial)
        placement = replace(cycle.placement, assignments=(), admitted=(), partial=cells)
        state = self._decisions.apply(state, replace(cycle, placement=placement))
        victims = {name: why for name, why in state.broken.items() if why.code is ReasonCode.PREEMPTED}
        state = replace(state.changed(), broken=victims)
        return state.with_gangs(in_node_order(state.gangs[app.name]) for app in apps if app.name in state.gangs)

    # Other events

    def _submit(self, state: State, names: Iterable[str]) -> State:
        new = [gang for name in dict.fromkeys(names) for gang in state.absent.get(name, ())]
        gangs = [gang.submitted_as(number) for number, gang in enumerate(new, state.next_submitted)]
        arrived = {gang.workload for gang in new}
        state = replace(state, absent={name: own for name, own in state.absent.items() if name not in arrived})
        return state.with_gangs(gangs).changed(*arriving([gang.name for gang in new]))


def is_new(state: State, workload: str) -> bool:
    """Return whether a workload holds nothing and is not on hold, as if it had just been submitted."""
    gangs, pods = state.members[workload]
    return not pods and not any(g.pods or g.status.holds_quota or g.has_started or is_held(g) for g in gangs)


def _observe(state: State, workloads: Collection[str]) -> State:
    gangs = [gang for name in workloads for gang in state.absent[name]]
    names = tuple(gang.name for gang in gangs)
    state = replace(state, absent={name: own for name, own in state.absent.items() if name not in workloads})
    return state.with_gangs(gangs).changed(Step(Event.OBSERVE, names, f"the scheduler sees {listed(names)}"))


def _without_preemptors(cycle: Cycle) -> Cycle:
    """Return a cycle whose victims are evicted, but whose preemptors are not bound yet."""
    part = cycle.next_part
    placement = part.placement
    if not (preemptors := {each.preemptor for each in placement.evictions if each.preemptor}):
        return cycle
    placement = replace(
        placement,
        assignments=tuple(each for each in placement.assignments if each.application not in preemptors),
        partial=tuple(each for each in placement.partial if each.application not in preemptors),
        admitted=tuple(name for name in placement.admitted if name not in preemptors),
    )
    return replace(part, placement=placement)


def _victims(cycle: Cycle) -> set[str]:
    return {each.victim for each in cycle.next_part.placement.evictions if each.preemptor}
