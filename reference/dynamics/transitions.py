"""The complete transition relation of a cluster. A search needs nothing else, so a new race belongs here.

Whatever a snapshot does not show is an initial state, an action or one of several successors. The controllers, the
scheduler, the submitters, the running work and the timers each offer their own actions.
"""

from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import dataclass, replace

from reference.dynamics.endings import Steps, in_steps
from reference.dynamics.events import Action, Event
from reference.dynamics.model import Model
from reference.dynamics.other_outcomes import before_evictions, other_cycles, outcomes
from reference.dynamics.state import State
from reference.dynamics.submissions import is_new


@dataclass(frozen=True, slots=True)
class Rest:
    """What can still happen in a state in which the scheduler is idle and no work is sure to finish."""

    optional: tuple[Action, ...]
    """The endings that may or may not come."""
    harmless: tuple[Action, ...]
    """The timeouts that only free room."""
    timeouts: tuple[Action, ...]


class Transitions:
    """The runs from ``start``, by default the snapshot. The work in ``staying`` never ends.

    With ``any_arrival``, the workloads that hold nothing yet are submitted at any time and in any order.
    An action with several subjects or several pods is a shortcut for a sequence of single ones.
    """

    def __init__(
        self,
        model: Model,
        start: State | None = None,
        *,
        any_arrival: bool = False,
        staying: Collection[str] = (),
        by_pod: Collection[str] = (),
    ) -> None:
        """The Jobs in ``by_pod`` finish only after each of their pods has been bound."""
        self._by_pod = by_pod
        self.model, self.any_arrival, self._start, self._staying = model, any_arrival, start, staying
        self.may_evict, self._pods_end = model.may_evict, not model.workloads.keys() <= {*staying}
        self._is_priority_first = model.scheduler.puts_priority_first(model.cluster)

    def initial_states(self, ignoring: Collection[str] = ()) -> Iterator[State]:
        """Yield every first state that fits the snapshot, the likeliest first. None differ only in ``ignoring``."""
        model, scheduler = self.model, self.model.scheduler
        if self._start is not None:
            yield self._start
            return
        state = model.unsubmitted() if self.any_arrival else replace(model.initial, is_settling=True)
        yield (state := replace(state, backing_off=model.controllers.refused(state)))
        waiting = sorted(name for name, gang in state.gangs.items() if gang.left and gang.workload not in ignoring)
        if not self.any_arrival:
            new = [name for name in waiting if is_new(state, state.gangs[name].workload)]
            if len(unseen := {state.gangs[name].workload for name in scheduler.unseen(state, new)}) > 1:
                yield state.with_absent(unseen)
        yield from scheduler.alternatives(state, waiting)
        if self.any_arrival and state.absent and state.gangs:
            yield model.initial  # a later arrival is the youngest, but a waiting gang may be older than a running one
        for each in model.other_starts():
            if self.any_arrival:
                each = replace(model.unsubmitted(each), is_settling=False)
            yield replace(each, backing_off=each.backing_off.intersection(each.gangs) | model.controllers.refused(each))

    def key(self, state: State) -> Hashable:
        """Return a value that is equal for states with the same future."""
        if not self.may_evict:
            return state.key_without_evictions, self.model.scheduler.key(state)
        return state.key_by_priority if self._is_priority_first else state.key, self.model.scheduler.key(state)

    def actions(self, state: State) -> list[Action]:
        """Return all that can happen next, the likeliest first."""
        controllers = self.model.controllers
        if competing := controllers.competing(state):
            return [Action(Event.CREATE, (name,)) for name in competing]
        found = _together(Event.RETRY, controllers.retrying(state))
        if not state.is_idle:
            found += self._scheduling(state)
        found += self._pod_endings((), state.ending)
        found += self._submissions(state)
        if state.is_settling:
            return found
        endings, rest = self._endings(state), self.rest(state)
        sure = (each.subjects[0] for each in endings if each.is_certain)
        whole = [
            name for name in sure if not (name in self._by_pod and controllers.progress.has_pods_to_run(state, name))
        ]
        found += _together(Event.FINISH, whole)
        found += rest.harmless if rest else ()
        found += _together(Event.FINISH, [each.subjects[0] for each in endings if not each.is_certain], False)
        for each in endings:
            stage = controllers.progress.stage(state, name := each.subjects[0])
            pods = stage.pods if stage else state.pods_of(name)
            if pods and (pods[1:] or controllers.progress.has_pods_to_run(state, name)):
                found += self._pod_endings(each.subjects, in_steps(pods), each.is_certain)
        return [*found, *(rest.timeouts if rest else ())]

    def successors(self, state: State, action: Action) -> Iterator[State]:
        """Yield each state that an action can lead to. The first is ``Model.next_state``."""
        model = self.model
        if action.pods:
            state = model.controllers.create(state)
        if action != Action(Event.CYCLE):
            yield from map(self._noted, outcomes(model, state, action, pods_end=self._pods_end))
            return
        yield self._noted(model.next_state(state, action))
        others = other_cycles(model, state, pods_end=self._pods_end)
        yield from (self._noted(replace(each, is_settling=True)) for each in others)
        if paused := before_evictions(model, state):
            yield replace(paused, is_settling=self._is_unseen(state))

    def rest(self, state: State) -> Rest | None:
        """Return None unless a run can stay in this state until a workload is submitted or a timeout passes."""
        controllers = self.model.controllers
        if not state.is_idle or state.is_settling or state.ending:
            return None
        endings = self._endings(state)
        if any(each.is_certain for each in endings) or controllers.retrying(state) or controllers.competing(state):
            return None
        timers = sorted(self.model.timers(state), key=lambda timer: (timer.remaining, timer.gang))
        return Rest(
            tuple(endings),
            tuple(Action(Event.TIMEOUT, (each.gang,)) for each in timers if each.is_harmless),
            tuple(Action(Event.TIMEOUT, (each.gang,), is_certain=False) for each in timers if not each.is_harmless),
        )

    def _scheduling(self, state: State) -> Iterator[Action]:
        model = self.model
        yield Action(Event.CYCLE)
        if model.controllers.is_between_stages(state):
            yield Action(Event.CREATE)
        yield from model.scheduler.actions(model, state)
        if state.timed_out:  # the pods that a timeout deletes go one by one, so any gang may get their room
            yield from (Action(Event.CYCLE, (name,)) for name, gang in state.gangs.items() if gang.left)

    def _submissions(self, state: State) -> list[Action]:
        if self.any_arrival or not state.absent:
            return _together(Event.ARRIVE, list(state.absent))
        oldest, *others = state.absent
        gangs = {gang.name: gang for own in state.absent.values() for gang in own}
        racing = {gangs[name].workload for name in self.model.scheduler.racing(state.with_gangs(gangs.values()), gangs)}
        names = [oldest, *(name for name in others if {oldest, name} <= racing)]
        return [Action(Event.OBSERVE, (name,)) for name in names]

    def _endings(self, state: State) -> list[Action]:
        return [each for each in self.model.endings(state) if each.subjects[0] not in self._staying]

    def _pod_endings(self, subjects: tuple[str, ...], steps: Steps, is_certain: bool = True) -> list[Action]:
        """Return one action for the pods that free the same room, and leave the same choice of victims."""
        pods, found = [pod for own in steps for pod in own], dict[Hashable, str]()
        spared = self.model.scheduler.spared(pods) if self.may_evict else ()
        for p in pods:
            as_victim = self.may_evict and (p.created, p.started, p.name in spared)
            found.setdefault((p.application, p.queue, p.node, p.resources, p.task_group, as_victim), p.name)
        names = list(found.values())
        if any(len(own) > 1 for own in steps):
            names.insert(0, "")  # without a name, the next group of pods ends together
        return [Action(Event.POD_END, subjects, is_certain=is_certain, pod=name) for name in names]

    def _is_unseen(self, state: State) -> bool:
        """Return whether the scheduler has yet to see some gangs of the snapshot, which it does before work ends."""
        return state.is_settling and bool(state.absent) and not self.any_arrival

    def _noted(self, state: State) -> State:
        """Once the scheduler is idle, work can end, and the controllers that were refused back off."""
        controllers = self.model.controllers
        if not state.is_idle or controllers.competing(state):
            return state
        is_settling = self._is_unseen(state)
        refused = controllers.refused(state) if state.base.resource_quotas else state.backing_off
        refused |= {name for name in state.backing_off if name in state.gangs and state.gangs[name].uncreated}
        if (is_settling, refused) == (state.is_settling, state.backing_off):
            return state
        return replace(state, is_settling=is_settling, backing_off=refused)


def _together(event: Event, names: Sequence[str], is_certain: bool = True) -> list[Action]:
    """Return the event for all of them at once, which saves cycles in a large cluster, and then for each."""
    groups: list[tuple[str, ...]] = [(name,) for name in names]
    if len(names) > 1:
        groups.insert(0, tuple(names))
    return [Action(event, each, is_certain=is_certain) for each in groups]
