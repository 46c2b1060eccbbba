"""What becomes of each gang in the snapshot as it is, in every order in which the work can finish."""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.inventory import listed, may_stay
from gangproof.analysis.verification.parts import Part, isolated
from gangproof.analysis.verification.rules import EVICTIONS
from gangproof.analysis.verification.runs import MAX_EXPLORED_GANGS, NOT_SUBMITTED, TOO_LARGE, Order, Runs
from gangproof.analysis.verification.victims import crowding
from reference.cluster import Caveat, Reason, ReasonCode
from reference.dynamics import State
from reference.dynamics.pods import is_held

if TYPE_CHECKING:
    from gangproof.analysis.verification.analysis import Analysis

_MAX_TIE_STATES: Final = 2_000
"""Ties multiply the runs, and must leave time for the other outlooks."""
_TYPICAL: Final = (Order.TOGETHER, Order.OLDEST_FIRST, Order.NEWEST_FIRST)
_QUIET_RUNS: Final = 12
"""Random orders are tried until this many in a row leave no further gang waiting."""
_CYCLES_PER_RUN: Final = 50
"""About what a large cluster needs to finish its work in small steps."""
_SAMPLED_PODS: Final = 600
"""Above this many pods, no run is spent on the effect of evictions on gangs that counting clears."""


@dataclass(slots=True)
class Outcomes:
    """For each gang, the first state of each kind that a search has met."""

    good: dict[str, State] = field(default_factory=dict)
    """It has started."""
    bad: dict[str, State] = field(default_factory=dict)
    """It has not, and nothing more happens before a timeout."""
    doubtful: dict[str, State] = field(default_factory=dict)
    """It has not, and it is not known whether the remaining work ends."""
    delayed: dict[str, State] = field(default_factory=dict)
    """It has not, and placeholders that no pod needs have yet to time out."""

    def add(self, runs: Runs, state: State, names: Iterable[str]) -> list[str]:
        """Record an idle state. Return those of the gangs that have not started in it."""
        waiting = []
        for name in names:
            if state.has_started(name):
                self.good.setdefault(name, state)
            elif state.failed.get(name) is not NOT_SUBMITTED:
                waiting.append(name)
        if waiting and (rest := runs.rest(state)):
            found = self.delayed if rest.harmless else self.doubtful if rest.optional else self.bad
            new = [name for name in waiting if name not in found]
            found.update(dict.fromkeys(runs.stuck_after_arrivals(state, new) if found is self.bad else new, state))
        return waiting

    def follow(self, runs: Runs, states: Iterable[State], names: Collection[str]) -> None:
        """Record one run, until all these gangs have started."""
        for state in states:
            if not self.add(runs, state, names) and not state.absent:
                return

    def is_settled(self, name: str) -> bool:
        """Return whether more runs cannot change the answer."""
        return name in self.good and name in self.bad


class Forecast:
    """Searches the runs for the gangs that counting does not clear. Its results last across calls."""

    def __init__(self, analysis: Analysis) -> None:
        self._analysis, self._model = analysis, analysis.model
        self.outcomes = Outcomes()
        self.proved: set[str] = set()
        """The gangs for which ``outcomes`` has every kind of state that can occur, or that start in every run."""
        self.hopeless: set[str] = set()
        """The gangs that start in no run that was tried, and not on their own either."""
        self.limits: dict[str, str] = {}
        """Why the search for a gang is incomplete."""
        self.endangered: dict[str, str] = {}
        """The gangs that start in every run that was tried, with the reason why that is not enough."""
        self.sampled: set[str] = set()
        """The gangs that have been tried in one run, and alone if they did not start in it."""

    def sample(self, names: Collection[str], budget: Budget) -> list[str]:
        """Try one order for the gangs that need a search, and return those. Raises Exhausted."""
        analysis, runs = self._analysis, Runs(self._model, budget)
        suspects, gap = set(analysis.suspects(budget).gangs), analysis.gap(budget)
        has_timers = any(each.is_harmless for each in self._model.timers(analysis.start))
        if gap is None:
            self.proved.update(name for name in names if name not in suspects)
        is_open = has_timers or (gap is not None and self._affords_a_run(gap, budget))
        todo = [name for name in names if is_open or name in suspects]
        if new := [name for name in todo if name not in self.sampled]:
            self.outcomes.follow(runs, runs.play(self._first_sampled(runs)), new)
            for name in (name for name in new if name not in self.outcomes.good):
                if not analysis.alone(name, budget).has_started(name):
                    self.hopeless.add(name)
            for name in (name for name in new if name in suspects and analysis.cluster.release):
                if (good := self.outcomes.good.get(name)) and any(each.preemptor == name for each in good.evictions):
                    analysis.alone(name, budget)  # adds the caveats of the release, if the gang needs those evictions
            self.sampled.update(new)
        return todo

    def after_evictions(self, budget: Budget) -> Iterator[State]:
        """Yield the idle states of the sample run, if evictions call for one. Raises Exhausted."""
        if self._affords_a_run(EVICTIONS, budget):
            runs = Runs(self._model, budget)
            yield from runs.play(self._first_sampled(runs))

    def _affords_a_run(self, gap: Caveat, budget: Budget) -> bool:
        start = self._analysis.start
        pods = len(start.pods) + sum(sum(gang.waiting.values()) for gang in start.gangs.values())
        return gap.subject != EVICTIONS.subject or pods <= _SAMPLED_PODS or self._is_evicted_for_good(budget)

    def _first_sampled(self, runs: Runs) -> State:
        """If evictions go on for many rounds, the work that they have spared finishes meanwhile."""
        present = self._analysis.present(runs.budget)
        if present.is_idle:
            return self._analysis.start
        return runs.drained(present, staying={gang.workload for gang in present.gangs.values() if gang.losses})

    def _is_evicted_for_good(self, budget: Budget) -> bool:
        """Return whether a service is about to take the room of work that then cannot finish."""
        model, first = self._model, self._model.snapshot
        services = {g.name for g in first.gangs.values() if g.left and may_stay(model, g.workload)}
        if not services:
            return False
        present = self._analysis.present(budget)
        victims = {each.victim for each in present.evictions if each.preemptor in services}
        stalled = (first.running - present.running) & present.members.keys()
        return any(pod.name in victims for name in stalled if present.pods_of(name) for pod in first.pods_of(name))

    def examine(self, names: Collection[str], budget: Budget) -> None:
        """Search for these gangs as far as the budget allows."""
        names = [name for name in names if name not in self.proved and name not in self.limits]
        unproved: set[str] = set()
        self.endangered.update(dict.fromkeys(self._analysis.crowded_out(budget), crowding("it needs")))
        try:
            todo = set(self.sample(names, budget))
            parts = [part for part in self._analysis.parts(self._analysis.start) if part.gangs & todo] if todo else []
            for part in sorted(parts, key=lambda part: len(part.workloads)):
                self._examine_part(part, sorted(part.gangs & todo), budget)
            unproved = todo - self.proved - self.hopeless
            if unproved:
                self._shuffle(unproved, budget)
                self._settle_reservations(unproved, budget)
        except Exhausted as error:
            self.endangered.update(dict.fromkeys(unproved, str(error)))
            self.limits.update((name, str(error)) for name in names if name not in self.proved | self.limits.keys())

    def _examine_part(self, part: Part, names: list[str], budget: Budget) -> None:
        analysis, outcomes = self._analysis, self.outcomes
        state, runs = isolated(self._model, analysis.start, part), Runs(self._model, budget)
        suspects = set(analysis.suspects(budget).gangs).intersection(names) - self.hopeless
        is_small = runs.is_small(state, part.workloads)
        if not suspects:  # an answer stands without the search, which only looks for surprises
            runs = Runs(self._model, budget.share(analysis.spare_cycles))
        orders = [Order.OLDEST_FIRST, Order.NEWEST_FIRST] + [Order.INTERLEAVED] * analysis.has_races
        with contextlib.suppress(*() if suspects else (Exhausted,)):
            for order in orders if is_small or suspects else ():
                if not all(map(outcomes.is_settled, names)):
                    outcomes.follow(runs, runs.play(state, order), names)
            if suspects:
                self._wander(state, sorted(suspects), budget)
            if is_small:
                self._explore(runs, [state], part, names)
                self.proved.update(name for name in names if name not in suspects)
                if self._model.scheduler.tied_nodes(state):
                    ties = Runs(self._model, budget.share(_MAX_TIE_STATES))
                    self._explore(ties, [state], part, sorted(suspects), with_ties=True)
                self.proved.update(names)
        if is_small:
            self._try_alternatives(state, part, names, suspects, budget)
        if (stuck := [name for name in names if name not in outcomes.good and name not in self.hopeless]) and (
            self._model.scheduler.requests_race
        ):
            self._stagger(part, stuck, budget)
        self.hopeless -= outcomes.good.keys()
        self.limits.update((name, TOO_LARGE) for name in names if name not in self.proved)

    def covers(self, names: Collection[str], budget: Budget) -> bool:
        """Return whether every order has been tried for these gangs, with more effort than an outlook gets."""
        self.examine(self._analysis.waiting(budget), budget)
        todo = set(names) - self.proved - self.outcomes.bad.keys()
        try:
            for runs, state, part in self._parts_with(todo, budget):
                self._explore(runs, [state], part, sorted(part.gangs & todo))
        except Exhausted:
            return False
        return True

    def seek_start(self, name: str, budget: Budget) -> None:
        """Try every first state and order of ending pods for a gang that has started in no run. Raises Exhausted."""
        for runs, state, part in self._parts_with({name}, budget):
            self._explore(runs, [state, *self._alternatives(runs, state, part)], part, [name], with_pod_orders=True)

    def _parts_with(self, names: set[str], budget: Budget) -> Iterator[tuple[Runs, State, Part]]:
        start = self._analysis.start
        for part in (part for part in self._analysis.parts(start) if part.gangs & names):
            yield Runs(self._model, budget.share(_MAX_TIE_STATES)), isolated(self._model, start, part), part

    def _shuffle(self, names: set[str], budget: Budget) -> None:
        """Placeholders and evictions can block gangs when room becomes free bit by bit, which typical orders miss.

        Once gangs are seen to get stuck, random orders are tried until they stop finding more. If there is no time for
        that, no gang is cleared that the stuck ones could block.
        """
        analysis, outcomes, spare = self._analysis, self.outcomes, self._analysis.spare_cycles
        is_exposed = not names.isdisjoint(analysis.exposed(budget))
        if not is_exposed and analysis.eviction_gap is not EVICTIONS:
            return
        cycles = 4 * spare if is_exposed else spare  # a cycle with evictions costs more
        has_time = cycles >= _CYCLES_PER_RUN
        runs, quiet, watched = Runs(self._model, budget.share(cycles)), 0, sorted(names)
        with contextlib.suppress(Exhausted):
            while has_time and quiet < _QUIET_RUNS:
                if (known := len(outcomes.bad.keys() & watched)) and is_exposed and spare >= _CYCLES_PER_RUN // 2:
                    runs.budget = budget
                if unsettled := [name for name in watched if not outcomes.is_settled(name)]:
                    outcomes.follow(runs, runs.play(self._first_sampled(runs), Order.SHUFFLED), unsettled)
                quiet = 0 if len(outcomes.bad.keys() & watched) > known else quiet + 1
        if quiet < _QUIET_RUNS and (stuck := [name for name in watched if name in outcomes.bad]):
            text = f"{listed(stuck)} can get stuck and keep what it needs, and too few orders were tried to clear it"
            self.endangered.update(dict.fromkeys(analysis.suspects(budget, stuck).gangs, text))

    def _settle_reservations(self, names: set[str], budget: Budget) -> None:
        """Random orders rarely show a gang that others keep from its last nodes, so that needs a proof."""
        analysis = self._analysis
        if not (races := analysis.races(analysis.rules)) or not names.isdisjoint(analysis.exposed(budget)):
            return
        if stuck := races.endangered(budget):
            text = f"{listed(stuck)} may be stuck behind node reservations in an order that was not tried"
            self.endangered.update(dict.fromkeys(analysis.suspects(budget, stuck).gangs, text))
        elif analysis.eviction_gap is None and not analysis.exposed(budget):
            self.proved.update(names.difference(analysis.suspects(budget).gangs))

    def _wander(self, state: State, names: list[str], budget: Budget) -> None:
        runs = Runs(self._model, budget.share(2 * self._analysis.spare_cycles))
        for states in runs.random_runs(state):
            if unsettled := [name for name in names if not self.outcomes.is_settled(name)]:
                self.outcomes.follow(runs, states, unsettled)

    def _explore(self, runs: Runs, starts: list[State], part: Part, names: list[str], **choices: bool) -> None:
        unsettled = [name for name in names if not self.outcomes.is_settled(name)]

        def is_open(each: State) -> bool:
            return not all(map(each.has_started, unsettled))

        for each in runs.explore(starts, part.workloads, is_open, as_observed=True, **choices) if starts else ():
            self.outcomes.add(runs, each, unsettled)
            unsettled[:] = [name for name in unsettled if not self.outcomes.is_settled(name)]
            if not unsettled:
                break

    def _try_alternatives(self, state: State, part: Part, names: list[str], suspects: set[str], budget: Budget) -> None:
        """Try the other first states, and other orders of ending pods, as far as the spare cycles go."""
        analysis, outcomes = self._analysis, self.outcomes
        runs, others, starting = Runs(self._model, budget.share(analysis.spare_cycles)), list[State](), list[str]()
        with contextlib.suppress(Exhausted):
            others += self._alternatives(runs, state, part)
            for other, order in itertools.product(others, _TYPICAL):
                if unsettled := [n for n in names if n not in self.hopeless and not outcomes.is_settled(n)]:
                    outcomes.follow(runs, runs.play(other, order), unsettled)
            if late := self._backing_off(state):
                hopeful = [name for name in names if name not in self.hopeless]
                outcomes.follow(runs, runs.play(state.with_absent(late)), hopeful)
        with contextlib.suppress(Exhausted):
            exposed = suspects.union(analysis.exposed(budget))
            starting = [name for name in names if name in exposed and name in outcomes.good]
        for starts in ([state], others) if starting else ():
            with contextlib.suppress(Exhausted):
                runs.budget = budget.share(analysis.spare_cycles)
                self._explore(runs, starts, part, starting, with_pod_orders=True)

    def _alternatives(self, runs: Runs, state: State, part: Part) -> Iterator[State]:
        """Yield the first states that the snapshot cannot tell from ``state``."""
        waiting = sorted(name for name in part.gangs if name in state.gangs and state.gangs[name].left)
        for other in (*self._model.scheduler.alternatives(state, waiting), *self._after_teardown(runs, state)):
            late = [gang.name for gangs in other.absent.values() for gang in gangs]
            yield runs.submit(runs.settle(other), late) if late else other

    def _backing_off(self, state: State) -> list[str]:
        """Return the workloads all of whose pods a ResourceQuota has refused. Others may start before they retry."""
        due = (gang for gang, *_ in self._model.controllers.due(state) if self._model.admission.quotas_of(gang.name))
        unseen = {gang.name for gang in due if not (gang.waiting or gang.status.holds_quota or is_held(gang))}
        names = {state.gangs[name].workload for name in unseen}
        return sorted(n for n in names if not state.pods_of(n) and all(g.name in unseen for g in state.members[n][0]))

    def _after_teardown(self, runs: Runs, state: State) -> Iterator[State]:
        """A victim's controller may delete its other pods before the preemptor is bound, which then has more choice."""
        if not (self._analysis.rules and self._analysis.rules.picks_victims_at_random):
            return
        evictions = self._analysis.present(runs.budget).evictions
        if victims := {each.victim for each in evictions if each.preemptor and each.victim in state.pods}:
            after = self._model.lose(state, victims, Reason("its pods are evicted", ReasonCode.PREEMPTED))
            if len(after.pods) < len(state.pods) - len(victims):
                yield after

    def _stagger(self, part: Part, names: list[str], budget: Budget) -> None:
        """Gangs that get their first pods in the same cycle have only just arrived, and one may be ahead."""
        present, runs = self._analysis.present(budget), Runs(self._model, budget)
        first = isolated(self._model, self._model.unsubmitted(), part)
        absent = [gang.name for gangs in first.absent.values() for gang in gangs]
        if len(racing := [name for name in absent if name in present.gangs and present.gangs[name].pods]) > 1:
            is_few = len(racing) <= MAX_EXPLORED_GANGS
            turns = itertools.groupby(racing, lambda name: (is_few or name in names) and name)
            self.outcomes.follow(runs, runs.play(first, waves=[*(list(own) for _, own in turns), absent]), names)
