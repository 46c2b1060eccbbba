"""The released queries of an ``Analysis``, answered by today's search and proofs."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field
from functools import cached_property

from gangproof._aliases.retired.runs import Placeholders
from gangproof._aliases.retired.sampling import NOT_SUBMITTED, Races, Runs
from gangproof.analysis.inquiry import Attempt, investigate
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.rules import EVICTIONS, Rules
from gangproof.analysis.verification.suspects import Suspects
from gangproof.analysis.verification.victims import Victims
from reference.cluster import Caveat
from reference.dynamics import State


@dataclass(slots=True)
class Outcomes:
    """For each gang, the first state of each kind. The kinds are those of ``Fates``."""

    good: dict[str, State] = field(default_factory=dict)
    bad: dict[str, State] = field(default_factory=dict)
    doubtful: dict[str, State] = field(default_factory=dict)
    delayed: dict[str, State] = field(default_factory=dict)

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
            for name in runs.stuck_after_arrivals(state, waiting) if found is self.bad else waiting:
                found.setdefault(name, state)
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
    """What ``Analysis.starts`` has found for the gangs that were asked about."""

    def __init__(self, analysis: Analysis) -> None:
        self._analysis, self._starts = analysis, analysis.starts
        self.outcomes = Outcomes()
        self.proved: set[str] = set()
        self.hopeless: set[str] = set()
        self.sampled: set[str] = set()
        self.limits: dict[str, str] = {}
        """Why the search for a gang is incomplete."""
        self.endangered: dict[str, str] = {}
        """Those of ``limits`` that no run has left waiting. That does not clear them."""

    def sample(self, names: Collection[str], budget: Budget) -> list[str]:
        """Try the likeliest order, and return the gangs that counting does not clear. Raises Exhausted."""
        self._starts.ask(names)
        self._starts.attempt(Attempt.FIRST_RUN, budget, lambda: False)
        self._starts.prove(budget, with_solver=False)
        self._record(names, "only one order was tried")
        suspects = self._analysis.may_wait(budget)
        return [name for name in names if name in suspects]

    def examine(self, names: Collection[str], budget: Budget) -> None:
        """Search for these gangs as far as the budget allows."""
        self._starts.ask(names)
        self._record(names, investigate([self._starts], budget))

    def covers(self, names: Collection[str], budget: Budget) -> bool:
        """Return whether more runs cannot change the answer for these gangs."""
        self.examine(names, budget)
        return self.proved.issuperset(names)

    def seek_start(self, name: str, budget: Budget) -> None:
        """Find a run in which the gang starts, or show that there is none. Raises Exhausted otherwise."""
        if not self.covers([name], budget) and name not in self.outcomes.good:
            raise Exhausted(self.limits[name])

    def after_evictions(self, budget: Budget) -> Iterator[State]:
        """Yield the idle states of the likeliest run. Raises Exhausted."""
        return Runs(self._analysis.model, budget).play(self._analysis.model.initial)

    def _record(self, names: Collection[str], limit: str) -> None:
        starts, outcomes = self._starts, self.outcomes
        outcomes.good |= starts.good
        outcomes.bad |= {name: found.state for name, found in starts.bad.items()}
        outcomes.doubtful |= starts.doubtful
        outcomes.delayed |= starts.delayed
        self.proved |= starts.decided
        self.sampled.update(outcomes.good, outcomes.bad, outcomes.doubtful)
        self.hopeless = set(filter(starts.is_hopeless, starts.hopeless))
        limits = self.limits | dict.fromkeys(names, limit)
        self.limits = {name: why for name, why in limits.items() if name not in self.proved}
        self.endangered = {name: why for name, why in self.limits.items() if name not in outcomes.bad}


class AnalysisMembers:
    """The members that have left ``Analysis``."""

    def __init__(self, analysis: Analysis) -> None:
        self._analysis, self.start = analysis, analysis.model.initial

    @cached_property
    def forecast(self) -> Forecast:
        """The runs of the snapshot as it is."""
        return Forecast(self._analysis)

    @cached_property
    def victims(self) -> Victims:
        """What evictions may do to the workloads. It needs ``rules``."""
        assert self._analysis.rules is not None
        return Victims(self._analysis.model, self._analysis.rules)

    @property
    def eviction_gap(self) -> Caveat | None:
        """What counting alone does not cover. ``suspects`` allows for it."""
        rules = self._analysis.rules
        if rules is None or not self._analysis.has_known_races:
            return Caveat("orders", "no proof covers this policy")
        has_victims = rules.inventory.waiting and (self.victims.stuck or self.victims.may_fail)
        return rules.gap() or (EVICTIONS if has_victims else None)

    def gap(self, budget: Budget) -> Caveat | None:
        """Return ``eviction_gap``. Counting now covers placeholders and reservations."""
        return self.eviction_gap

    def suspects(self, budget: Budget, blocked: Collection[str] = ()) -> Suspects:
        """Return the gangs that counting does not clear, given that the ``blocked`` ones may never start."""
        analysis = self._analysis
        gangs = tuple(analysis.may_wait(budget, blocked=blocked))
        waiting = {analysis.model.snapshot.gangs[name].workload for name in gangs if blocked}
        return Suspects(gangs, gangs, tuple(sorted(waiting.union(analysis.may_hold(budget)))))

    def races(self, rules: Rules | None) -> Races | None:
        """Return the questions about placeholders, which only YuniKorn has."""
        return Placeholders(rules, self._analysis) if rules and self._analysis.policy.startswith("yunikorn") else None


class Impasse:
    """The proof that a gang of the model's snapshot starts in no run."""

    def __init__(self, runs: Runs, present: State) -> None:
        scheduler, self._runs, self._present = runs.model.scheduler, runs, present
        self._proof = Analysis(runs.model.cluster, scheduler.policy.name, scheduler.options).impasse

    def blocks(self, gang: str, final: State) -> bool:
        """Return whether the gang cannot start. ``final`` ends a run in which it has not. Raises Exhausted."""
        is_waiting = gang in self._present.gangs and not self._present.has_started(gang)
        return is_waiting and self._proof.blocks(gang, final, self._runs.budget) is not None
