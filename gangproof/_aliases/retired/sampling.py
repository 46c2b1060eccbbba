"""The released sample runs of ``gangproof.analysis.verification``, over today's transition model."""

from __future__ import annotations

import enum
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final, Protocol

from gangproof.analysis import advice, questions, reductions, strategies
from gangproof.analysis.regions import TOO_LARGE, Region, before_timeouts
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed, violation
from gangproof.analysis.verification.parts import Part
from gangproof.analysis.verification.results import Question, Result
from gangproof.analysis.verification.runs import DefaultRuns
from reference.cluster import Caveat, Reason
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model, State, Transitions

NOT_SUBMITTED: Final = Reason("it is not submitted in this run")


class Order(enum.Enum):
    """How a sample run chooses among the possible events."""

    TOGETHER = enum.auto()
    OLDEST_FIRST = enum.auto()
    NEWEST_FIRST = enum.auto()
    INTERLEAVED = enum.auto()
    SHUFFLED = enum.auto()
    RANDOM = enum.auto()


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
        self.model, self.budget, runs = model, budget, DefaultRuns(model, budget)
        self.step, self.alone, self.past_stages = runs.step, runs.alone, runs.past_stages
        self.beside_services, self._settle = runs.beside_services, runs.settle
        shuffled = strategies.shuffled(0)
        self._orders: dict[Order, strategies.Order] = {
            Order.OLDEST_FIRST: strategies.oldest_first,
            Order.NEWEST_FIRST: strategies.newest_first,
            Order.SHUFFLED: shuffled,
            Order.RANDOM: shuffled,
        }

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

    def settle(self, state: State, order: Order = Order.TOGETHER) -> State:
        """Let the controllers and the scheduler run until nothing changes."""
        turn = 0
        while names := self.model.controllers.competing(state):
            turn = turn + 1 if order is Order.INTERLEAVED else -(order is Order.NEWEST_FIRST)
            state = self.step(state, Action(Event.CREATE, (names[turn % len(names)],)))
        return self._settle(state)

    def play(self, state: State, order: Order = Order.TOGETHER, waves: Iterable[Iterable[str]] = ()) -> Iterator[State]:
        """Yield the idle states of one run, until it is final. The gangs in ``waves`` arrive first, and no others."""
        for wave in waves:
            yield (state := self.settle(self.submit(state, wave), order))
        state = without_arrivals(state)
        while True:
            yield (state := self.settle(state, order))
            if state.ending:
                state = self.step(state, Action(Event.POD_END))
            elif (rest := self.rest(state)) is None:
                names = [each.subjects[0] for each in self.model.endings(state) if each.is_certain]
                names = self._orders.get(order, strategies.together)(names)
                state = self.step(state, Action(Event.FINISH, tuple(names)))
            elif rest.harmless:
                state = self.step(state, rest.harmless[0])
            elif rest.optional:
                state = self.step(state, Action(Event.FINISH, tuple(each.subjects[0] for each in rest.optional)))
            else:
                return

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
        if not (late := [name for name, why in state.failed.items() if why is NOT_SUBMITTED]):
            return names
        absent = {name: own for name, own in self.model.unsubmitted().absent.items() if own[0].name in late}
        failed = {name: why for name, why in state.failed.items() if name not in late}
        *_, last = self.play(self.submit(replace(state, absent=absent, failed=failed), late))
        return [name for name in names if not last.has_started(name)]

    def is_small(self, state: State, focus: Collection[str]) -> bool:
        """Return whether every order of these workloads' events can be tried."""
        return reductions.is_small(self.model, state, focus)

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
        """Yield every reachable idle state. No gang times out, and runs end where ``is_open`` is false.

        The workloads outside ``focus`` arrive together and finish together. With ``as_observed``, the scheduler runs
        before any work ends. Ties and the orders of pods are always tried.
        """

        def is_relevant(state: State, action: Action) -> bool:
            return before_timeouts(state, action) and is_open(state)

        for start in starts:
            if not self.is_small(start, focus):
                raise Exhausted(TOO_LARGE)
            first = replace(start, is_settling=as_observed and not start.is_idle)
            others = reductions.acting(self.model, start, {*start.members, *start.absent}.difference(focus))
            model = reductions.Reduced(Transitions(self.model, first, any_arrival=not as_observed), (), others)
            found = Region(model, Part(), is_small=True).explore(self, is_relevant, self.budget)
            yield from (each.state for each in found if each.state.is_idle)


def every_run(
    analysis: Analysis, runs: Runs, gangs: Collection[str], *, until_started: bool = True
) -> Iterator[tuple[Iterator[State], set[str]]]:
    """Yield the idle states of each part that has one of ``gangs``, with the part's gangs. Raises Exhausted.

    Runs always go on after the gangs have started, because they can still be evicted.
    """
    for region in analysis.starts_in_any_order.regions:
        if not region.gangs.isdisjoint(gangs):
            yield (state for state in every_state(region, runs.budget) if state.is_idle), region.gangs


def every_state(region: Region, budget: Budget) -> Iterator[State]:
    """Return all states before a timeout. Raises Exhausted if some would be missing."""
    if not (region.is_small and region.has_all_runs):
        raise Exhausted(TOO_LARGE)
    return (found.state for found in region.explore(object(), before_timeouts, budget))


class Progress:
    """The questions about starvation and deadlock. Methods raise Exhausted."""

    def __init__(self, analysis: Analysis, budget: Budget, *, timed_gangs_are_covered: bool = False) -> None:
        self._analysis, self._budget = analysis, budget

    def never_starts(self) -> Result:
        """Decide whether a gang can be left waiting with nothing left to finish."""
        return questions.every_gang_can_start(self._analysis, self._budget)

    def deadlock(self) -> Result:
        """Decide whether workloads can block each other, whether they have yet to start or have lost pods."""
        return questions.no_deadlock(self._analysis, self._budget)

    deadlock_of_victims = deadlock


class Races(Protocol):
    """Shortcuts for orders of events that are too fine for ``Runs``. They are built from ``Rules`` and ``Analysis``."""

    def answer(self, question: Question, budget: Budget) -> Result:
        """Decide a question other than that about quotas. Raises Exhausted."""

    def gap(self, budget: Budget) -> Caveat | None:
        """Return what these orders allow, unless counting rules it out. Raises Exhausted."""

    def endangered(self, budget: Budget) -> Collection[str]:
        """Return the gangs that may get stuck in a way that ``Proof`` leaves out. Raises Exhausted."""

    def after_evictions(self, budget: Budget) -> Iterator[State]:
        """Yield the state after each eviction in those orders. Raises Exhausted."""


def below_minimum(analysis: Analysis, budget: Budget, between_requests: Iterable[State] = ()) -> Result:
    """Decide whether a gang can run below its minimum, in any run or in one of the given states. Raises Exhausted."""
    for state in between_requests:
        if state.broken:
            text = f"{listed(state.broken)} can be left running below the minimum"
            return Result.violated(Question.BELOW_MINIMUM, violation(analysis.cluster, text, state.broken, state.steps))
    return questions.gangs_keep_minimum(analysis, budget)


def condition(runs: Runs, state: State) -> str:
    """Say what must happen for a run to go on from a state in which no work is sure to finish."""
    return advice.condition(runs.model, state)


def without_arrivals(state: State) -> State:
    """Return the state in a run in which no more gangs arrive."""
    late = {gang.name: NOT_SUBMITTED for gangs in state.absent.values() for gang in gangs}
    return replace(state, absent={}, failed={**state.failed, **late}) if state.absent else state


def isolated(model: Model, state: State, part: Part) -> State:
    """Return the state without the work that cannot affect ``part``."""
    gangs = [*state.gangs.values(), *(gang for own in state.absent.values() for gang in own)]
    if model.scheduler.is_coupled([gang for gang in gangs if gang.name in part.gangs]):
        return state
    others = {*state.members, *state.absent} - part.workloads
    gone = [n for n in others if model.workloads[n].lifetime is not Lifetime.SERVICE or not state.pods_of(n)]
    return replace(state.without_workloads(gone), is_idle=False) if gone else state


def crowding(need: str) -> str:
    """Say why gangs are not sure to start after services have been evicted."""
    return f"evicted services may return to the nodes that {need}, in an order that was not tried"
