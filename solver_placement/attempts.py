"""Solves a CP-SAT model within a budget: first briefly, and then with all the time that is left.

The first attempt has one worker and a limit on its work, so it gives the same result on any machine that finishes it in
time. For example, it finds a solution of 40 with a bound of 44. The second attempt starts from that solution with
stronger settings, and the result has the better solution and the tighter bound of the two.

An `Effort` is the caller's budget. Its ``patience`` is the work of the first attempt, in CP-SAT's *deterministic
seconds*, which count operations. Its ``gap`` says how near to the bound a solution is good enough, as a fraction.
"""

# float: seconds only
import math

from ortools.sat.python import cp_model

from solver_placement.effort import Effort
from solver_placement.engine import Attempt, Outcome, Run, solve
from solver_placement.safe_numbers import set_hint

STEP = 0.1
"""The work that the second attempt of `run` gets for each of ``Effort.steps``, in deterministic seconds."""
_LEAST_SECONDS = 0.05
"""With less time left, a second attempt would only load the model."""


class _Progress:
    """Reports each solution with the tightest bound so far. ``is_within_gap`` is about the last one."""

    def __init__(self, effort: Effort, bound: int, maximise: bool) -> None:
        self._effort = effort
        self._bound = bound
        self._tighter = min if maximise else max
        self.is_within_gap = False

    def report(self, value: int, bound: int | None) -> bool:
        """Report a solution, and return whether it is good enough."""
        if bound is not None:
            self._bound = self._tighter(self._bound, bound)
        self._effort.watch.tell(value, self._bound)
        self.is_within_gap = self._effort.reached(value, self._bound)
        return self.is_within_gap


def run(model: cp_model.CpModel, effort: Effort, maximise: bool, watched: int | None = None) -> Run:
    """Solve ``model`` until it is proven or the budget is spent. With one worker, there is no second attempt.

    ``watched`` is a bound on the objective that the caller already knows. If it is given, each solution is reported to
    ``effort.watch``, and the search ends at one within ``effort.gap`` of the bound.
    """
    progress = None if watched is None else _Progress(effort, watched, maximise)
    report = progress.report if progress else None
    brief = Attempt(seconds=effort.left(), work=effort.patience, seed=effort.seed, all_linear=effort.all_linear)
    first = solve(model, brief, effort.watch, report)
    is_decided = first.outcome in (Outcome.OPTIMAL, Outcome.IMPOSSIBLE)
    is_good_enough = progress is not None and progress.is_within_gap
    if is_decided or is_good_enough or effort.workers < 2 or effort.left() < _LEAST_SECONDS:
        return first

    if first.values:
        set_hint(model, {model.get_int_var_from_proto_index(i): value for i, value in enumerate(first.values)})
    # In place of two workers, one with every constraint in its linear program proves packing problems sooner.
    long = Attempt(
        seconds=effort.left(),
        work=math.inf if effort.steps is None else effort.steps * STEP,
        workers=effort.workers if effort.workers > 2 else 1,
        seed=effort.seed,
        all_linear=effort.workers == 2,
    )
    return _best(first, solve(model, long, effort.watch, report), maximise)


def _best(first: Run, second: Run, maximise: bool) -> Run:
    """Combine two attempts into the better solution and the tighter bound."""
    tighter = min if maximise else max
    bounds = [attempt.bound for attempt in (first, second) if attempt.bound is not None]
    bound = tighter(bounds) if bounds else None
    solved = [attempt for attempt in (second, first) if attempt.values]
    if not solved:
        return Run(second.outcome, bound=bound)
    better = max if maximise else min
    best = better(solved, key=lambda attempt: attempt.objective)
    outcome = Outcome.OPTIMAL if best.objective == bound else Outcome.FEASIBLE
    return Run(outcome, objective=best.objective, bound=bound, values=best.values, work=first.work + second.work)
