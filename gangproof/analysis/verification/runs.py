"""Searches over the runs of the transition model: a few typical orders of events, or all of them."""

from __future__ import annotations

import contextlib
import enum
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from random import Random
from typing import Final

from gangproof.analysis.verification.budget import Budget, Exhausted
from reference.cluster import Reason, ReasonCode
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model, State
from reference.dynamics.workloads import is_spare

MAX_EXPLORED_GANGS: Final = 12
"""Above this many workloads that differ, an exhaustive search would only use up the time limit."""
TOO_LARGE: Final = "no proof and no counterexample was found, and there are too many gangs to try every run"
_MAX_EQUAL_WORKLOADS: Final = 48
_RANDOM_RUNS: Final = 24
_FEW_PODS: Final = 12
"""With fewer waiting pods, the exhaustive search is about as quick as the random runs."""
_OPENING: Final = (Event.CREATE, Event.CYCLE, Event.ENQUEUE, Event.BIND)


class Order(enum.Enum):
    """How a sample run chooses among the possible events."""

    TOGETHER = enum.auto()
    """All running work ends at once, in rounds."""
    OLDEST_FIRST = enum.auto()
    """Workloads end one after the other, and pod by pod."""
    NEWEST_FIRST = enum.auto()
    INTERLEAVED = enum.auto()
    """Like TOGETHER, but pods that are created or placed singly take turns."""
    SHUFFLED = enum.auto()
    """A seeded choice of the next workloads to end."""
    RANDOM = enum.auto()
    """Like SHUFFLED, and some pods are placed out of turn."""


@dataclass(frozen=True, slots=True)
class Rest:
    """What can still happen in a state in which no work is sure to finish."""

    optional: tuple[Action, ...]
    """The endings that may or may not come."""
    harmless: tuple[Action, ...]
    """The timeouts that only free room."""
    timeouts: tuple[Action, ...]


class Runs:
    """Runs of one model that share a budget. Methods raise Exhausted when that is spent."""

    def __init__(self, model: Model, budget: Budget) -> None:
        self.model, self.budget, self._random = model, budget, Random(0)

    def step(self, state: State, action: Action) -> State:
        """Return the state after an action."""
        self.model.before_cycle = self.budget.spend
        return self.model.next_state(state, action)

    def rest(self, state: State) -> Rest | None:
        """Return None unless the run could stay in this state until a timeout or for ever."""
        if not state.is_idle or state.absent or state.ending:
            return None
        actions = self.model.actions(state)
        if any(each.is_certain and each.event is not Event.TIMEOUT for each in actions):
            return None
        timeouts = [each for each in actions if each.event is Event.TIMEOUT]
        return Rest(
            tuple(each for each in actions if each.event is Event.FINISH),
            tuple(each for each in timeouts if each.is_certain),
            tuple(each for each in timeouts if not each.is_certain),
        )

    def settle(self, state: State, order: Order = Order.TOGETHER) -> State:
        """Let the controllers and the scheduler run until nothing changes."""
        turn, is_fresh = 0, order in (Order.INTERLEAVED, Order.RANDOM)
        while True:
            if names := self.model.controllers.competing(state):
                turn = turn + 1 if order is Order.INTERLEAVED else -(order is Order.NEWEST_FIRST)
                state = self.step(state, Action(Event.CREATE, (names[turn % len(names)],)))
            elif state.is_idle:
                return state
            elif is_fresh:
                state, is_fresh = self._all_but_one(state, order is Order.RANDOM), False
            else:
                state = self.step(state, Action(Event.CYCLE))

    def _all_but_one(self, state: State, is_random: bool = False) -> State:
        state = self.model.controllers.create(state)
        if self.model.scheduler.has_admission:
            state = self.step(state, Action(Event.ENQUEUE))
        names = self.model.interleaved(state)
        for name in self._random.sample(names, len(names)) if is_random else names:
            gangs = state.members[name][0] if name in state.members else []
            spared = int(not is_random or self._random.randrange(3) > 0)
            if count := max(sum(sum(gang.waiting.values()) for gang in gangs) - spared, 0):
                state = self.step(state, Action(Event.BIND, (name,), count))
        return state

    def submit(self, state: State, gangs: Iterable[str]) -> State:
        """Submit the workloads of those gangs that are absent, in order."""
        homes = {gang.name: name for name, own in state.absent.items() for gang in own}
        names = tuple(homes[gang] for gang in gangs if gang in homes)
        return self.step(state, Action(Event.ARRIVE, names)) if names else state

    def drained(self, state: State, staying: Collection[str] = ()) -> State:
        """Let all work finish that is sure to, before the scheduler runs."""
        ending = (each.subjects[0] for each in self.model.endings(state) if each.is_certain)
        names = tuple(name for name in ending if name not in staying)
        return self.step(state, Action(Event.FINISH, names)) if names else state

    def play(
        self,
        state: State,
        order: Order = Order.TOGETHER,
        waves: Iterable[Iterable[str]] = (),
    ) -> Iterator[State]:
        """Yield the idle states of one run, until it is final. The gangs in ``waves`` arrive first, and no others."""
        for wave in waves:
            yield (state := self.settle(self.submit(state, wave), order))
        state = without_arrivals(state)
        while True:
            yield (state := self.settle(state, order))
            if state.ending:
                state = self.step(state, Action(Event.POD_END))
            elif (rest := self.rest(state)) is None:
                state = self.step(state, self._next_ending(state, order))
            elif rest.harmless:
                state = self.step(state, rest.harmless[0])
            elif rest.optional:
                state = self.step(state, Action(Event.FINISH, tuple(each.subjects[0] for each in rest.optional)))
            else:
                return

    def random_runs(self, state: State, arriving: Sequence[str] = ()) -> Iterator[Iterator[State]]:
        """Yield some runs, which end early once the budget is spent. ``arriving`` come in two random waves.

        Interleaved pods have so many orders that a search in depth rarely gets to the bad ones.
        """
        gangs = (*state.gangs.values(), *(gang for own in state.absent.values() for gang in own))
        if not self.model.scheduler.interleaves or sum(sum(g.waiting.values()) for g in gangs) < _FEW_PODS:
            return

        def run() -> Iterator[State]:
            first = [name for name in self._random.sample(arriving, len(arriving)) if self._random.randrange(3)]
            with contextlib.suppress(Exhausted):
                yield from self.play(state, Order.RANDOM, [first, arriving] if arriving else ())

        yield from (run() for _ in range(_RANDOM_RUNS))

    def _next_ending(self, state: State, order: Order) -> Action:
        names = [each.subjects[0] for each in self.model.endings(state) if each.is_certain]
        if order in (Order.TOGETHER, Order.INTERLEAVED):
            return Action(Event.FINISH, tuple(names))
        names = names[::-1] if order is Order.NEWEST_FIRST else names
        names = self._random.sample(names, len(names)) if order in (Order.SHUFFLED, Order.RANDOM) else names
        if len(names) > MAX_EXPLORED_GANGS:
            return Action(Event.FINISH, tuple(names[: len(names) // 3]))
        is_gradual = order is Order.OLDEST_FIRST and _may_free_room_early(state, names[0])
        return Action(Event.POD_END if is_gradual else Event.FINISH, (names[0],))

    def past_timeouts(self, state: State, first: str = "") -> Iterator[tuple[State, tuple[str, ...]]]:
        """Continue a final state through its timeouts, from that of ``first`` if given.

        Yield each idle state with the gangs that have timed out.
        """
        fired: tuple[str, ...] = ()
        while (rest := self.rest(state)) and (due := [a for a in rest.timeouts if a.subjects[0] not in fired]):
            due.sort(key=lambda each: each.subjects != (first,))
            fired += due[0].subjects
            for state in self.play(self.step(state, due[0])):  # noqa: B020  # the run goes on from its last state
                yield state, fired

    def stuck_after_arrivals(self, state: State, names: list[str]) -> list[str]:
        """Return those of the gangs that still do not start if the work that a run has left out arrives after it."""
        late = [name for name, why in state.failed.items() if why is NOT_SUBMITTED]
        if not late or not names:
            return names
        absent = {name: own for name, own in self.model.unsubmitted().absent.items() if own[0].name in late}
        failed = {name: why for name, why in state.failed.items() if why is not NOT_SUBMITTED}
        *_, last = self.play(self.submit(replace(state, absent=absent, failed=failed), late))
        return [name for name in names if not last.has_started(name)]

    def is_small(self, state: State, focus: Collection[str]) -> bool:
        """Return whether every order of these workloads' events can be tried."""
        acting = [n for n in focus if n in state.absent or (n in state.members and self._can_act(state, n))]
        if len(acting) <= MAX_EXPLORED_GANGS or len(acting) > _MAX_EQUAL_WORKLOADS:
            return len(acting) <= MAX_EXPLORED_GANGS
        return len({_shape(state, name) for name in acting}) <= MAX_EXPLORED_GANGS // 2

    def _can_act(self, state: State, name: str) -> bool:
        is_service = self.model.workloads[name].lifetime is Lifetime.SERVICE
        return not is_service or any(gang.lacks_pods for gang in state.members[name][0])

    def explore(
        self,
        starts: Sequence[State],
        focus: Collection[str],
        is_open: Callable[[State], bool] = lambda state: True,
        *,
        as_observed: bool = False,
        with_ties: bool = False,
        with_pod_orders: bool = False,
    ) -> Iterator[State]:
        """Yield every reachable idle state, depth first. No gang times out, and runs end where ``is_open`` is false.

        The workloads outside ``focus`` arrive together and finish together. With ``as_observed``, the scheduler runs
        before any work ends, and pods that exist keep their order if the scheduler has one. ``with_ties`` also
        tries each node that a random choice may prefer, and ``with_pod_orders`` each order of the pods that end.
        """
        with_pod_orders |= with_ties and self.model.scheduler.reclaims_by_pod
        if not self.is_small(starts[0], focus):
            raise Exhausted(TOO_LARGE)
        stack: list[tuple[State, Action | None, bool]] = [(each, None, as_observed) for each in starts[::-1]]
        seen: set[Hashable] = set()
        while stack:
            state, action, is_opening = stack.pop()
            if action is not None:
                self.budget.check()
                state = self.step(state, action)
            if state.is_idle and (state.broken or state.looping):
                yield state  # what a cycle did is not part of the key
            if (key := (self.model.key(state), state.is_idle, state.looping)) in seen:
                continue
            seen.add(key)
            if state.is_idle and not (state.broken or state.looping):
                yield state
            if not is_open(state):
                continue
            actions = self._reduced(state, focus)
            actions += self._other_endings(state, actions) if with_pod_orders else ()
            actions += self._ties(state, focus) if with_ties and not state.is_idle else ()
            if as_observed and not self.model.scheduler.interleaves:
                actions = [each for each in actions if each.event is not Event.BIND]
            if is_opening := is_opening and not state.is_idle:
                actions = [each for each in actions if each.event in _OPENING]
            stack += [(state, each, is_opening) for each in actions[::-1]]

    def _other_endings(self, state: State, actions: Iterable[Action]) -> list[Action]:
        """Let a pod on each other node be the next to end."""
        found = []
        for each in (each for each in actions if each.event is Event.POD_END):
            pods = state.pods_of(each.subjects[0]) if each.subjects else [own[0] for own in state.ending]
            found += [replace(each, node=node) for node in list(dict.fromkeys(pod.node for pod in pods))[1:]]
        return found

    def _ties(self, state: State, focus: Collection[str]) -> list[Action]:
        scheduler = self.model.scheduler
        gangs = (g for g in state.gangs.values() if g.workload in focus and scheduler.places_singly(g))
        pods = {gang.workload: gang.left.task_groups[0] for gang in gangs if gang.left}
        tied = set(scheduler.tied_nodes(state) if pods else ())
        free = replace(state.base, running=tuple(state.pods.values())).free_by_node() if tied else {}
        return [
            Action(Event.BIND, (name,), node=node.name)
            for name, group in pods.items()
            for node in state.base.nodes
            if node.name in tied and node.counted(group.pod_resource).fits_in(free[node.name])
            if node.admits(group.constraints)
        ]

    def _reduced(self, state: State, focus: Collection[str]) -> list[Action]:
        """Return the actions, with one for equal workloads and one for all workloads outside ``focus``."""
        found: dict[Hashable, Action] = {}
        for each in self.model.actions(state):
            name = each.subjects[0] if each.subjects else ""
            if each.event is Event.TIMEOUT and not each.is_certain:
                continue
            if each.event in (Event.CREATE, Event.TIMEOUT) or not name:
                found[each] = each
            elif name in focus:
                found.setdefault((each.event, each.is_certain, _shape(state, name)), each)
            elif each.event in (Event.ARRIVE, Event.FINISH):
                earlier = found.get(key := (each.event, each.is_certain))
                found[key] = replace(each, subjects=(*earlier.subjects, name)) if earlier else each
        return list(found.values())

    def alone(self, state: State, workload: str, staying: Collection[str] = ()) -> State:
        """Schedule one workload beside nothing but the bound pods of services, and those of ``staying``."""
        return self.past_stages(self.beside_services(state, workload, staying), workload)

    def past_stages(self, state: State, workload: str, *, only_certain: bool = False) -> State:
        """Settle a state, and let the workload complete its stages until no later one waits for that."""
        state = self.settle(state)
        while stage := self.model.controllers.stage(state, workload):
            if only_certain and not (stage.is_whole and self.model.workloads[workload].lifetime is Lifetime.BATCH):
                break
            state = self.settle(self.step(state, Action(Event.FINISH, (workload,))))
        return state

    def beside_services(self, state: State, workload: str, staying: Collection[str] = ()) -> State:
        """Return the state in which ``alone`` starts."""
        services = (name for name in state.members if self.model.workloads[name].lifetime is Lifetime.SERVICE)
        staying = {name for name in (*services, *staying) if state.pods_of(name)}
        state = state.without_workloads({*state.members, *state.absent} - staying - {workload})
        state = state.without_pods({n for n, (own, pod) in state.others.items() if is_spare(pod) and own != workload})
        idle = (g for g in state.gangs.values() if g.workload != workload and (g.waiting or g.uncreated))
        state = state.with_gangs(gang.without_requests() for gang in idle)
        return state.without_pods({pod.name for pods in state.ending for pod in pods}).changed()


def cause_of(state: State, gang: str) -> Reason:
    """Return why a gang lacks pods in an idle state."""
    hold = state.gangs[gang].status.hold if gang in state.gangs else None
    return state.failed.get(gang) or state.causes.get(gang) or hold or Reason("its workload waits for other pods")


NOT_SUBMITTED: Final = Reason("it is not submitted in this run")


def without_arrivals(state: State) -> State:
    """Return the state in a run in which no more gangs arrive."""
    late = {gang.name: NOT_SUBMITTED for gangs in state.absent.values() for gang in gangs}
    return replace(state, absent={}, failed={**state.failed, **late}) if state.absent else state


def _shape(state: State, name: str) -> Hashable:
    """Return a value that is equal for workloads that differ only in name and age."""
    gangs = state.absent.get(name) or state.members[name][0]
    pods = state.pods_of(name)
    if any(each.neighbours.has_required_rules for gang in state.gangs.values() for each in gang.definition.task_groups):
        return name
    if len(pods) > 1 or (pods and any(gang.lacks_pods for gang in gangs)):
        return name  # their age decides which of them loses pods, or gets more
    if gangs and not pods and name not in state.absent:
        return name
    apps = [(gang.definition, gang.status) for gang in gangs]
    return (
        tuple(
            (p.node, p.queue, p.resources, p.priority, p.user, p.preemptable, p.neighbours.has_required_rules)
            for p in pods
        ),
        tuple(
            (
                a.queue,
                a.user,
                a.priority,
                a.min_resources,
                a.style,
                a.topology,
                a.is_gang,
                s.minimum,
                s.lifetime,
                a.namespace,
            )
            for a, s in apps
        ),
        tuple(
            (g.min_resource, g.constraints, g.min_member, g.max_pods, g.neighbours.has_required_rules and name)
            for a, _ in apps
            for g in a.task_groups
        ),
    )


def _may_free_room_early(state: State, workload: str) -> bool:
    """Gangs that wait only for the number of applications to fall gain nothing before an application's last pod."""
    pods, lacking = state.pods_of(workload), [name for name, gang in state.gangs.items() if gang.lacks_pods]
    if len(pods) < 2 or not lacking or len({pod.application for pod in pods}) > 1:
        return len(pods) > 1
    causes = map(state.causes.get, lacking)  # each is worked out when it is read
    return not all(cause and cause.code is ReasonCode.MAX_APPLICATIONS for cause in causes)
