"""The only caller of CP-SAT. It owns the solver's parameters, its signals and its statuses.

`solve` searches once, and `run` first searches briefly and then with all the time that is left. Both return a `Run`,
which has the best solution and a proved bound on the objective.

CP-SAT is wrong for large numbers, so it only gets a `SafeModel`. That may have split the objective into digits. For
example, to minimise 2**35 * x + y, the engine first minimises the high digit x, keeps it, and then minimises y.

*Work* is measured in CP-SAT's *deterministic seconds*, which count operations and so do not depend on the machine's
speed. An `Effort` is the caller's budget. Its ``patience`` is the work of the brief search, and its ``gap`` says how
near to the bound a solution is good enough, as a fraction. A `Watch` receives progress, and can stop the search from
another thread.
"""

# float: seconds only
from __future__ import annotations

import enum
import math
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass, replace

from ortools.sat.python import cp_model

from solver_placement.digits import TooLarge
from solver_placement.effort import Effort, Watch
from solver_placement.safe_numbers import SafeModel, set_hint, sum_of

STEP = 0.1
"""The work that the second attempt of `run` gets for each of ``Effort.steps``, in deterministic seconds."""
_LEAST_SECONDS = 0.05
"""With less time left, a second attempt would only load the model."""
MAX_PRESOLVED = 1_000
"""The most variables of a `TightModel` that CP-SAT presolves. At 10,000, presolve took most of a search."""


class TightModel(cp_model.CpModel):
    """A model without symmetry whose linear relaxation is nearly exact, so that presolve finds little to improve."""


class Outcome(enum.Enum):
    """The result of a run: a proven optimum, a solution, no solution yet, or proven infeasibility."""

    OPTIMAL = "optimal"
    FEASIBLE = "feasible"
    NOTHING = "nothing"
    IMPOSSIBLE = "impossible"


@dataclass(frozen=True, slots=True)
class Run:
    """A CP-SAT result.

    ``values`` has the value of each variable by its index, and is empty without a solution. ``bound`` is None if
    unknown. ``work`` is in deterministic seconds.
    """

    outcome: Outcome
    objective: int = 0
    bound: int | None = None
    values: tuple[int, ...] = ()
    work: float = 0.0

    def value(self, expression: cp_model.LinearExpr | int) -> int:
        """Return the value of ``expression`` in the solution."""
        if isinstance(expression, int):
            return expression
        flat = cp_model.FlatIntExpr(expression)
        terms = zip(flat.coeffs, flat.vars, strict=True)
        return int(flat.offset + sum(factor * self.values[variable.index] for factor, variable in terms))


@dataclass(frozen=True, slots=True)
class Attempt:
    """The settings of one search. ``work`` is a limit in deterministic seconds.

    ``all_linear`` keeps every constraint in the linear program. ``is_quick`` skips probing and the detection of
    symmetry, and stops at the first solution.
    """

    seconds: float = math.inf
    work: float = math.inf
    workers: int = 1
    seed: int = 1
    all_linear: bool = False
    is_quick: bool = False


class _Progress(cp_model.CpSolverSolutionCallback):
    """Reports each solution, and stops the run at one within the gap. ``reached`` says that this has happened."""

    def __init__(self, effort: Effort, bound: int, maximise: bool) -> None:
        super().__init__()
        self._effort = effort
        self._bound = bound
        self._tighter = min if maximise else max
        self.reached = False
        self.evaluate: Callable[[Sequence[int]], int] | None = None
        """Gives the objective of a solution if the solver only knows one of its digits. Otherwise it is None."""

    def on_solution_callback(self) -> None:
        if self.evaluate is None:
            value = round(self.objective_value)
            self._bound = self._tighter(self._bound, round(self.best_objective_bound))
        else:
            value = self.evaluate(list(self.response_proto.solution))
        self._effort.watch.tell(value, self._bound)
        self.reached = self._effort.reached(value, self._bound)
        if self.reached:
            self.stop_search()


def run(model: cp_model.CpModel, effort: Effort, maximise: bool, watched: int | None = None) -> Run:
    """Solve ``model`` until it is proven or the budget is spent.

    The first attempt has a deterministic budget. If it proves nothing and ``workers`` is above 1, a second runs until
    the deadline or the step limit. Workers are interleaved in a fixed order, so a seed gives the same result unless the
    deadline ends the run. With two workers, one thread with every constraint in its linear program is used instead,
    because it proves packing problems sooner.

    ``watched`` is a bound on the objective that the caller already knows. If it is given, each solution is reported to
    ``effort.watch``, and the search ends at one within ``effort.gap`` of the bound.
    """
    progress = None if watched is None else _Progress(effort, watched, maximise)
    brief = Attempt(seconds=effort.left(), work=effort.patience, seed=effort.seed, all_linear=effort.all_linear)
    first = solve(model, brief, effort.watch, progress)
    if progress is not None and progress.reached:
        return first
    if first.outcome in (Outcome.OPTIMAL, Outcome.IMPOSSIBLE) or effort.workers < 2 or effort.left() < _LEAST_SECONDS:
        return first
    if first.values:
        set_hint(model, {model.get_int_var_from_proto_index(i): value for i, value in enumerate(first.values)})
    long = Attempt(
        seconds=effort.left(),
        work=math.inf if effort.steps is None else effort.steps * STEP,
        workers=effort.workers if effort.workers > 2 else 1,
        seed=effort.seed,
        all_linear=effort.workers == 2,
    )
    return _best(first, solve(model, long, effort.watch, progress), maximise)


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


def solve(
    model: cp_model.CpModel, attempt: Attempt, watch: Watch | None = None, progress: _Progress | None = None
) -> Run:
    """Search once. ``model`` is not changed, and the objective and the bound are exact for numbers of any size."""
    try:
        safe = SafeModel(model)
    except TooLarge:
        return Run(Outcome.NOTHING)
    if safe.has_cumulative:
        # In OR-Tools 9.15, the cuts of this constraint exclude optima or abort the process, also for small numbers.
        attempt = replace(attempt, all_linear=False)
    if progress is not None:
        progress.evaluate = safe.objective if safe.is_split else None
    found = _minimise_digits(safe, attempt, watch or Watch(), progress)
    if not found.values:
        return found
    # Splitting adds variables, which the caller does not know. ``sign`` is -1 if the original model maximises.
    values = found.values[: len(model.proto.variables)]
    bound = None if found.bound is None else safe.sign * found.bound
    return replace(found, objective=safe.objective(values), bound=bound, values=values)


def _minimise_digits(safe: SafeModel, attempt: Attempt, watch: Watch, progress: _Progress | None) -> Run:
    """Minimise each digit of the objective in turn. The bound is on their sum, and ``objective`` is not set.

    A digit adds ``unit * (terms + constant)`` to the objective. An objective that is not split is a single digit. The
    next digit is searched only once this one is proved minimal, and fixed at that value.
    """
    deadline = time.monotonic() + attempt.seconds
    solution: tuple[int, ...] = ()
    settled = 0  # the sum of the digits that are proved minimal
    work = 0.0
    for digit in safe.digits:
        # A digit without variables needs no search, unless a first solution is still missing.
        if solution and not digit.terms:
            settled += digit.unit * digit.constant
            continue
        is_enough = attempt.is_quick or watch.stopped or (progress is not None and progress.reached)
        if solution and is_enough:
            return Run(Outcome.FEASIBLE, bound=settled, values=solution, work=work)

        safe.minimise(digit, solution)
        rest = replace(attempt, seconds=max(deadline - time.monotonic(), 0), work=max(attempt.work - work, 0))
        found = _search(safe.model, rest, watch, progress)
        work += found.work
        if not found.values:
            if not solution:
                return found
            assert found.outcome is not Outcome.IMPOSSIBLE, "the last solution is still one"
            return Run(Outcome.FEASIBLE, bound=settled, values=solution, work=work)

        reached = sum_of(digit.terms, found.values)
        if found.outcome is Outcome.FEASIBLE:
            assert found.bound is not None
            # A lower bound above the value of a solution cannot be right, so it is not reported.
            bound = settled + digit.unit * (found.bound + digit.constant) if found.bound <= reached else None
            return Run(Outcome.FEASIBLE, bound=bound, values=found.values, work=work)
        settled += digit.unit * (reached + digit.constant)
        safe.keep(digit, reached)
        solution = found.values
    return Run(Outcome.OPTIMAL, bound=settled, values=solution, work=work)


def _search(model: cp_model.CpModel, attempt: Attempt, watch: Watch, progress: _Progress | None) -> Run:
    """Call CP-SAT. The bound is on the sum that it minimises, without the constant."""
    solver = cp_model.CpSolver()
    parameters = solver.parameters
    parameters.max_time_in_seconds = attempt.seconds
    parameters.max_deterministic_time = attempt.work
    parameters.random_seed = attempt.seed % 2**31
    parameters.num_workers = attempt.workers
    parameters.interleave_search = attempt.workers > 1
    parameters.linearization_level = 2 if attempt.all_linear else 1
    # This part of presolve adds in 32 bits, and earlier parts may have multiplied our rows.
    parameters.presolve_inclusion_work_limit = 0
    is_tight = isinstance(model, TightModel) and len(model.proto.variables) > MAX_PRESOLVED
    parameters.cp_model_presolve = not is_tight
    parameters.stop_after_first_solution = attempt.is_quick
    if attempt.is_quick or is_tight:
        parameters.symmetry_level = 0
        parameters.cp_model_probing_level = 0
    status = interruptibly(solver, model, watch, progress)
    response = solver.response_proto
    if status == cp_model.MODEL_INVALID:
        raise AssertionError(f"invalid CP-SAT model: {model.validate()}")
    if status in (cp_model.INFEASIBLE, cp_model.UNKNOWN):
        # Without a solution the run may have ended in presolve, where the bound is not set.
        outcome = Outcome.IMPOSSIBLE if status == cp_model.INFEASIBLE else Outcome.NOTHING
        return Run(outcome, work=response.deterministic_time)
    outcome = Outcome.OPTIMAL if status == cp_model.OPTIMAL else Outcome.FEASIBLE
    bound = response.inner_objective_lower_bound
    return Run(outcome, bound=bound, values=tuple(response.solution), work=response.deterministic_time)


def interruptibly(
    solver: cp_model.CpSolver,
    model: cp_model.CpModel,
    watch: Watch,
    progress: cp_model.CpSolverSolutionCallback | None,
) -> cp_model.CpSolverStatus:
    """Run ``solver``, so that ``watch`` can stop it, and Ctrl-C raises KeyboardInterrupt."""
    # CP-SAT's handler stops only this run and does not restore Python's, so the next Ctrl-C would kill.
    solver.parameters.catch_sigint_signal = False
    with watch.stopping(solver.stop_search):
        if threading.current_thread() is not threading.main_thread():
            return solver.solve(model, progress)
        # Python handles signals only in the main thread, so that thread waits here while another one solves.
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(solver.solve, model, progress)
            try:
                while not running.done():
                    wait([running], timeout=0.1)
            finally:
                while not running.done():  # a search that has not started ignores the request
                    solver.stop_search()
                    wait([running], timeout=0.01)
            return running.result()
