"""Solves each question of a comparison once, however many policies answer it.

A policy is measured against the best placement for the same *question*: the same cluster, after the same evictions. Its
``Baseline`` holds that question. Most policies evict nothing and so share one, and solving is the slow part. Of three
policies of which one evicts a pod, for example, two share a call of the solver, and the third gets its own.
"""

# float: seconds only
from collections.abc import Iterable, Sequence

from solver_placement.answer import Solution
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.most_gangs import breaks_ties_by_gangs, with_most_gangs
from solver_placement.comparison.same_question import is_same_question


def ask_the_same(first: Baseline, second: Baseline) -> bool:
    """Return whether two placements have the same optimum."""
    return first.key == second.key and is_same_question(first.cluster, second.cluster)


def distinct_questions(baselines: Iterable[Baseline]) -> list[Baseline]:
    """Return the first baseline of each question."""
    found: list[Baseline] = []
    for baseline in baselines:
        if not any(ask_the_same(baseline, other) for other in found):
            found.append(baseline)
    return found


class Optima:
    """The best placements for one list of objectives. The solver begins with the placements of ``starts``."""

    def __init__(
        self, starts: Sequence[Baseline], method: str, seed: int, *, tie_break_limit: float | None = None
    ) -> None:
        self._tie_break_limit = tie_break_limit
        self._starts = starts
        self._method = method
        self._seed = seed
        self.solved: list[tuple[Baseline, Solution]] = []

    def known(self, baseline: Baseline) -> Solution | None:
        """Return the solution of the question, if it has been solved."""
        return next((best for other, best in self.solved if ask_the_same(baseline, other)), None)

    def of(self, baseline: Baseline, seconds: float, *, most_gangs: bool = False) -> Solution:
        """Return the solution of the question, solving it within ``seconds`` if it is new.

        With ``most_gangs``, ties go to the placement that starts most gangs. Raises what ``solve`` raises.
        """
        known = self.known(baseline)
        if known is not None:
            return known
        starts = [other for other in self._starts if ask_the_same(baseline, other)]
        solve = with_most_gangs if most_gangs and breaks_ties_by_gangs(baseline.objectives) else Baseline.solve
        best = solve(
            baseline,
            starts,
            method=self._method,
            seed=self._seed,
            time_limit=seconds,
            tie_break_limit=self._tie_break_limit,
        )
        self.solved.append((baseline, best))
        return best
