"""The transition model of a cluster while the steps of a fix are applied.

The scheduler does not wait for the last step. Each step makes a new version of the cluster, which inherits what was
created, admitted, bound and evicted in the earlier ones. The first step meets the snapshot as it is, and no work ends
before the last one. The pods that a step deletes end one by one, and the step is over when all are gone.
"""

import enum
from collections import Counter
from collections.abc import Callable, Collection, Hashable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from gangproof.analysis.deletions import order_matters, with_deleted_pods, with_late_pods
from gangproof.analysis.editing.text import NotEditable
from gangproof.analysis.reductions import Immediate
from gangproof.analysis.search import Search
from gangproof.analysis.verification.budget import Exhausted
from reference.dynamics import Action, Cycle, Event, Model, State, Transitions
from reference.dynamics.meter import charge
from reference.errors import InputError

_NOT_CARRIED: Final = "what the scheduler does between the steps cannot be followed"


class Operator(enum.Enum):
    """What the person who applies the fix can do."""

    APPLY = enum.auto()
    SUBMIT = enum.auto()
    """Submit the arriving gangs. The replacements of deleted pods may or may not have nodes by then."""


@dataclass(frozen=True)
class Version:
    """The cluster after some of the steps. ``build`` is called on first use."""

    build: Callable[[], Model]
    to_stop: Collection[str] = ()
    """The gangs that a later step deletes. One that comes back under its name inherits nothing."""
    waits: bool = False
    """Whether the next step comes only when the scheduler is idle."""
    is_looser: bool = False
    """Whether it may allow something that the last version does not."""
    returning: Collection[str] = ()
    """The gangs whose controllers replace the pods that the step deletes, each at its own time."""
    arriving: Collection[str] = ()
    """The gangs that are submitted only when the deleted pods are gone."""

    @cached_property
    def runs(self) -> Immediate:
        """What its scheduler and controllers can do. Raises Exhausted."""
        try:
            return Immediate(Transitions(self.build()))
        except InputError, NotEditable:
            raise Exhausted(_NOT_CARRIED) from None

    @property
    def model(self) -> Model:
        """Its model. Raises Exhausted."""
        return self.runs.full.model

    def has_deleted(self, state: State) -> bool:
        """Return whether the pods that the step deletes are gone, and their replacements exist."""
        return not (state.ending or any(name in self.returning for name in self.model.controllers.retrying(state)))


@dataclass(frozen=True, slots=True)
class Moment:
    """A state of one version, and the scheduler's decisions in each earlier one."""

    state: State
    history: tuple[tuple[Cycle, ...], ...] = ()
    is_deleting: bool = False
    """Whether pods of the last step have yet to end, or to be replaced."""

    @property
    def version(self) -> int:
        """How many steps have been applied."""
        return len(self.history)


class Rollout:
    """``versions`` go from the snapshot to the result. The caller's budget is charged for the search.

    The controllers of the ``late`` gangs are backing off. With ``restarts``, a step restarts the scheduler.
    """

    def __init__(self, versions: Sequence[Version], late: Collection[str] = (), *, restarts: bool = False) -> None:
        self._versions, self._late, self._restarts = versions, late, restarts
        self._search: Search[Moment, Action | Operator] = Search(self)

    def landings(self) -> Iterator[State]:
        """Yield each state in which the last step can leave the cluster. Raises Exhausted."""
        last = len(self._versions) - 1
        return (each.state for each in self._moments(last) if each.version == last and not each.is_deleting)

    def stays_within_last_rules(self) -> bool:
        """Return whether the scheduler decides nothing in a looser version, so that proofs apply. Raises Exhausted."""
        looser = [number for number, each in enumerate(self._versions) if each.is_looser]
        moments = self._moments(looser[-1]) if looser else ()
        return not any(each.state.decisions and each.version in looser for each in moments)

    def keeps_order(self) -> bool:
        """Return whether there is only one step, after which no gang is served out of turn. Raises Exhausted."""
        if len(self._versions) > 2 or self.deletes_pods():
            return False
        actions = (each for state in self.landings() for each in self._versions[-1].runs.actions(state))
        return not any(each.event is Event.CYCLE and each.subjects for each in actions)

    def deletes_pods(self) -> bool:
        """Return whether the steps delete pods of the snapshot in an order that can matter. Raises Exhausted."""
        first, last = self._versions[0], self._versions[-1]
        return self._deleting(last, first.model.initial, last.model.initial) is not None

    def _moments(self, last: int) -> Iterator[Moment]:
        """Yield the moments up to version ``last``.

        Callers share one search, so each first gets the moments that others have found.
        """
        nodes, position = self._search.nodes, 0
        more = self._search.explore(lambda moment, action: moment.version < last or action is not Operator.APPLY)
        try:
            while position < len(nodes) or next(more, None):
                yield nodes[position].state
                position += 1
        finally:
            more.close()

    # The model

    def initial_states(self) -> Iterator[Moment]:
        """Yield the snapshot, with each memory that its scheduler may have."""
        first = self._versions[0]
        yield Moment(first.model.initial)
        if first.model.scheduler.no_memory is None:
            return
        for state in first.runs.initial_states():
            after = first.model.next_state(replace(state, decisions=()), Action(Event.CYCLE))
            if not after.decisions and not state.absent:
                yield Moment(after)

    def actions(self, moment: Moment) -> list[Action | Operator]:
        """Return what the scheduler and the controllers can do, and then the next step."""
        version = self._versions[moment.version]
        if moment.is_deleting:
            own = version.runs.actions(moment.state)
            if not version.arriving:
                return [*own]
            own = [each for each in own if each.event is not Event.OBSERVE]
            return [*own, Operator.SUBMIT] if version.has_deleted(moment.state) else [*own]
        if version is self._versions[-1]:
            return []
        own = version.runs.actions(moment.state) if moment.version else []
        if version.waits and not moment.state.is_idle:
            return [*own]
        return [*own, Operator.APPLY]

    def successors(self, moment: Moment, action: Action | Operator) -> Iterator[Moment]:
        """Yield each state that an action can lead to."""
        version = self._versions[moment.version]
        if isinstance(action, Action):
            for each in version.runs.successors(moment.state, action):
                yield self._after_deletion(moment, each) if moment.is_deleting else replace(moment, state=each)
            return
        if action is Operator.SUBMIT:
            yield self._landed(moment, moment.state)
            return
        history = (*moment.history, moment.state.decisions or ())
        after = self._versions[len(history)]
        model, is_last = after.model, after is self._versions[-1]
        has_new_nodes = len(model.cluster.nodes) > len(version.model.cluster.nodes)
        for state in self._after_step(moment.state, history):
            charge()
            for each in model.scheduler.after_change(state, has_new_nodes=has_new_nodes, is_restarted=self._restarts):
                each = replace(each, is_settling=True, decisions=None if is_last else ())
                yield Moment(each, history)
                if deleting := self._deleting(after, moment.state, each):
                    yield Moment(deleting, history, is_deleting=True)

    def key(self, moment: Moment) -> Hashable:
        """Return a value that is equal for states with the same future."""
        evicted = frozenset(each.victim for each in moment.state.evictions)
        return moment.version, moment.is_deleting, self._versions[moment.version].runs.key(moment.state), evicted

    def _after_step(self, old: State, history: Sequence[Sequence[Cycle]]) -> Iterator[State]:
        """Yield the states in which the next version can begin. There may be one for each order of the gangs."""
        version = self._versions[len(history)]
        yield (inherited := self._inherited(version, old, history))
        if (late := with_late_pods(version.model, inherited, self._late)) is not inherited:
            yield late
        if not (version is self._versions[-1] or any(history)):
            yield from version.runs.initial_states()

    def _deleting(self, version: Version, old: State, new: State) -> State | None:
        """Return the state in which the step from ``old`` to ``new`` has just begun, if it takes time."""
        if not order_matters(self._versions[-1].model):
            return None
        state = with_late_pods(version.model, with_deleted_pods(old, new), version.returning)
        if state is new:
            return None
        if version.arriving:
            state = state.with_absent({gang.workload for name, gang in new.gangs.items() if name in version.arriving})
        return state if any(gang.waiting or gang.uncreated for gang in state.gangs.values()) else None

    def _after_deletion(self, moment: Moment, state: State) -> Moment:
        """Return the next moment of a step that deletes pods."""
        charge()
        version, state = self._versions[moment.version], replace(state, is_settling=True)
        if version.arriving or not version.has_deleted(state):
            return replace(moment, state=state)
        return self._landed(moment, state)

    def _landed(self, moment: Moment, state: State) -> Moment:
        """End a step that has deleted pods: the drained nodes go, and the new gangs arrive."""
        version = self._versions[moment.version]
        model = version.model
        if len(state.base.nodes) > len(model.cluster.nodes):
            nodes = tuple(node for node in state.base.nodes if node.name in model.labels)
            state = replace(state, base=replace(state.base, nodes=nodes))
        new = [gang for name, gang in model.initial.gangs.items() if name in version.arriving]
        state = state.without_workloads({gang.workload for gang in new}).with_gangs(new)
        return Moment(replace(state.changed(), broken=state.broken), moment.history)

    def _inherited(self, version: Version, old: State, history: Sequence[Sequence[Cycle]]) -> State:
        """Repeat the earlier decisions in a version. Raises Exhausted if they do not have the same result there."""
        model, created = version.model, _created(old)
        state = model.initial
        for earlier, cycles in zip(self._versions, history, strict=False):
            new = [g for name, g in state.gangs.items() if name in earlier.to_stop and name not in version.to_stop]
            if cycles:
                state = state.without_workloads({gang.workload for gang in new}) if new else state
                for cycle in cycles:
                    state = model.repeat(_with_pods(model, state, created), cycle)
                state = state.with_gangs(new)
        state = _with_pods(model, state, created)
        previous = self._versions[len(history) - 1]
        for name in old.gangs.keys() & state.gangs.keys():
            is_same = name in version.to_stop or name not in previous.to_stop
            if is_same and _gained(old, previous.model, name) != _gained(state, model, name):
                raise Exhausted(_NOT_CARRIED)
        return replace(state, memory=old.memory, backing_off=model.controllers.refused(state))


def _created(state: State) -> Counter[str]:
    found = Counter[str]()
    for step in (step for step in state.steps if step.event is Event.CREATE):
        found[step.gangs[0]] += step.count
    return found


def _with_pods(model: Model, state: State, created: Counter[str]) -> State:
    """Create the pods that exist already, as far as they are due."""
    for name, count in (created - _created(state)).items():
        for _ in range(count if name in state.gangs and state.gangs[name].uncreated else 0):
            state = model.controllers.create(state, name)
    return state


def _gained(state: State, model: Model, gang: str) -> Counter[str]:
    """Return the nodes of the pods that a gang has got since the snapshot."""
    first = model.initial.gangs.get(gang)
    return Counter(pod.node for pod in state.gangs[gang].pods) - Counter(p.node for p in (first.pods if first else ()))
