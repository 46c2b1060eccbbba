"""Puts a question to the searches: likely runs first, then the solver, then every run."""

import contextlib
import enum
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Generator, Iterable, Sequence
from functools import partial
from typing import Final

from gangproof.analysis import suggestions
from gangproof.analysis.facts import Facts
from gangproof.analysis.regions import TOO_LARGE, Found, Region
from gangproof.analysis.strategies import Phase
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.runtime.deadline import StopReason
from gangproof.runtime.diagnostic import Diagnostic
from reference.dynamics import Action, State

_BRIEF_STEPS: Final = 300
"""A search that takes no more is quicker than loading the solver."""
_CHEAP_EFFORT: Final = 60


class Attempt(enum.Enum):
    """The stages of an inquiry, in order."""

    FIRST_RUN = enum.auto()
    LIKELY_RUNS = enum.auto()
    BRIEF_SEARCH = enum.auto()
    SOLVER = enum.auto()
    """A proof, or else runs towards the states that it could not rule out."""
    SAMPLE_RUNS = enum.auto()
    """Ordinary runs of the snapshot, in which one job ends at a time."""
    RANDOM_RUNS = enum.auto()
    SEARCH = enum.auto()


_SEARCHES: Final = (Attempt.BRIEF_SEARCH, Attempt.SEARCH)
_LIKELY: Final = (Attempt.FIRST_RUN, Attempt.LIKELY_RUNS)


class Inquiry(ABC):
    """A question about the states of some regions. Its findings last across calls."""

    def __init__(self, facts: Facts, regions: Sequence[Region]) -> None:
        self.facts, self.regions = facts, regions
        self.blockers: Collection[str] = ()
        """The gangs that get stuck in the snapshot's own runs. Some runs let them arrive first."""
        self._tried: dict[tuple[Region, Attempt], set[str]] = {}

    @abstractmethod
    def open_gangs(self, region: Region) -> list[str]:
        """Return the gangs for which more states of the region can change the answer."""

    @abstractmethod
    def read(self, region: Region, found: Found, budget: Budget) -> None:
        """Examine one state."""

    @abstractmethod
    def is_relevant(self, region: Region, state: State, action: Action) -> bool:
        """Return whether a run can still matter to the open gangs after this action."""

    @abstractmethod
    def completed(self, region: Region) -> None:
        """Note that every relevant state of the region has been read."""

    def prove(self, budget: Budget, *, with_solver: bool) -> None:  # noqa: B027  # not every question has a proof
        """Close what a proof can."""

    def strategies(self, region: Region, attempt: Attempt) -> Iterable[Phase]:
        """Return the runs to try."""
        gangs = self.open_gangs(region)
        if attempt is Attempt.FIRST_RUN:
            return [suggestions.first_run(gangs)]
        if attempt is Attempt.LIKELY_RUNS:
            return suggestions.likely_runs(self.facts, region, gangs, self.blockers)
        if attempt is Attempt.SOLVER:
            return suggestions.guided_runs(self.facts, region)
        return suggestions.random_runs(self.facts, region, gangs)

    def has_read_samples(self, region: Region) -> bool:
        """Return whether the region's sample runs support a "probably". Other orders of arrival have no such runs."""
        is_read = bool(self._tried.get((region, Attempt.SAMPLE_RUNS)))
        return is_read and (region.is_sampled or region.transitions.any_arrival)

    def attempt(self, attempt: Attempt, budget: Budget, is_answered: Callable[[], bool]) -> None:
        """Make one attempt in each open region. Raises Exhausted at the limits of ``budget``."""
        if attempt in (Attempt.LIKELY_RUNS, Attempt.SOLVER) and any(map(self.open_gangs, self.regions)):
            self.prove(budget, with_solver=attempt is Attempt.SOLVER)
        for region in self.regions:
            gangs, tried = self.open_gangs(region), self._tried.setdefault((region, attempt), set())
            if not tried.issuperset(gangs) and not _is_enough(region, attempt, is_answered):
                share = _share(region, attempt, budget)
                if self._read_all(region, attempt, share, budget, is_answered):
                    tried.update(gangs)
                region.spent[attempt] += share.spent

    def _read_all(
        self, region: Region, attempt: Attempt, share: Budget, budget: Budget, is_answered: Callable[[], bool]
    ) -> bool:
        """Return False if the attempt was given up because the caller has its answer."""
        try:
            with contextlib.closing(self._states(region, attempt, share)) as states:
                for found in states:
                    self.read(region, found, budget)
                    if not self.open_gangs(region) or _is_enough(region, attempt, is_answered):
                        return False
        except Exhausted:
            if not share.is_share_spent:
                raise
        else:
            if attempt in _SEARCHES and region.has_all_runs:
                self.completed(region)
                self.facts.completed_searches += 1
        return True

    def _states(self, region: Region, attempt: Attempt, budget: Budget) -> Generator[Found]:
        is_relevant = partial(self.is_relevant, region)
        if attempt in _SEARCHES:
            yield from region.explore(self, is_relevant, budget)
            return
        if attempt is Attempt.SAMPLE_RUNS:
            if not region.transitions.any_arrival:
                for sample in region.sample(self.facts.sample_runs, budget):
                    yield from sample.nodes
            return
        for strategy in self.strategies(region, attempt):
            yield from region.follow(self, strategy, is_relevant, budget)


def _is_enough(region: Region, attempt: Attempt, is_answered: Callable[[], bool]) -> bool:
    """Where cycles are cheap, the likely runs go on after an answer, because other gangs may have a violation too."""
    return not (attempt in _LIKELY and (region.is_small or region.effort >= _CHEAP_EFFORT)) and is_answered()


def _share(region: Region, attempt: Attempt, budget: Budget) -> Budget:
    """All questions together get one effort for the attempts that are not aimed at any of them."""
    is_exhaustible, effort = region.is_small and region.has_all_runs, region.effort
    if attempt is Attempt.SAMPLE_RUNS or (is_exhaustible and attempt in (Attempt.FIRST_RUN, Attempt.SEARCH)):
        return budget
    any_arrival, spent = region.transitions.any_arrival, region.spent[attempt]
    match attempt:
        case Attempt.FIRST_RUN:
            steps = max(8 * effort, region.min_steps)
        case Attempt.BRIEF_SEARCH:
            steps = min(_BRIEF_STEPS, effort) if is_exhaustible else 0
        case Attempt.RANDOM_RUNS:
            steps = (effort if any_arrival else 4 * effort) - spent
        case Attempt.SEARCH:
            steps = effort - spent if region.is_small or not any_arrival else 0
        case _:
            steps = max(effort, region.min_steps // 2)
    return budget.share(steps)


def investigate(
    inquiries: Collection[Inquiry], budget: Budget, is_answered: Callable[[], bool] = lambda: False
) -> Diagnostic:
    """Make the attempts until the caller has its answer. Return why the search has ended."""
    try:
        for attempt in Attempt:
            for inquiry in inquiries:
                if is_answered() and attempt not in _LIKELY:
                    return Diagnostic(StopReason.FOUND, "the search stopped at its first answer")
                inquiry.attempt(attempt, budget, is_answered)
    except Exhausted as error:
        return error.why
    return TOO_LARGE
