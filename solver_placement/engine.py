"""The only caller of CP-SAT. `solve` searches a model once, and returns the best solution and a proved bound.

Three things stand between our models and the solver, and this file takes them in that order:

1. CP-SAT is wrong for large numbers, so it only gets a `SafeModel`. That may have split the objective into *digits*.
   For example, to minimise 2**35 * x + y, we first minimise the high digit x, keep its value, and then minimise y.
2. Its parameters must give the same result for the same seed, and avoid its known faults.
3. Ctrl-C must work while it runs. So must a `Watch`, with which another thread can stop the search.

*Work* is measured in CP-SAT's *deterministic seconds*, which count operations and so do not depend on the machine's
speed. ``attempts.py`` divides a caller's budget between two such searches.
"""

# float: seconds only
import enum
import math
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass, replace

from ortools.sat.python import cp_model

from solver_placement.digits import TooLarge
from solver_placement.effort import Watch
from solver_placement.safe_numbers import SafeModel, sum_of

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


OnSolution = Callable[[int, int | None], bool]
"""Gets the objective of each solution, and the solver's bound if there is one. It returns True to end the search."""


class _Listener(cp_model.CpSolverSolutionCallback):
    """Passes CP-SAT's solutions on to an `OnSolution`. ``has_enough`` is that function's last answer."""

    def __init__(self, safe: SafeModel, on_solution: OnSolution) -> None:
        super().__init__()
        self._safe = safe
        self._on_solution = on_solution
        self.has_enough = False

    def on_solution_callback(self) -> None:
        if self._safe.is_split:  # CP-SAT's own value and bound are about one digit only
            value, bound = self._safe.objective(list(self.response_proto.solution)), None
        else:
            value, bound = round(self.objective_value), round(self.best_objective_bound)
        self.has_enough = self._on_solution(value, bound)
        if self.has_enough:
            self.stop_search()


def solve(
    model: cp_model.CpModel, attempt: Attempt, watch: Watch | None = None, on_solution: OnSolution | None = None
) -> Run:
    """Search once. ``model`` is not changed, and the objective and the bound are exact for numbers of any size."""
    try:
        safe = SafeModel(model)
    except TooLarge:  # it cannot be split, and no answer is better than a false one
        return Run(Outcome.NOTHING)
    if safe.has_cumulative:
        # In OR-Tools 9.15, the cuts of this constraint exclude optima or abort the process, also for small numbers.
        attempt = replace(attempt, all_linear=False)
    listener = _Listener(safe, on_solution) if on_solution else None
    found = _minimise_digits(safe, attempt, watch or Watch(), listener)
    if not found.values:
        return found
    # Splitting adds variables, which the caller does not know. ``sign`` is -1 if the original model maximises.
    values = found.values[: len(model.proto.variables)]
    bound = None if found.bound is None else safe.sign * found.bound
    return replace(found, objective=safe.objective(values), bound=bound, values=values)


def _minimise_digits(safe: SafeModel, attempt: Attempt, watch: Watch, listener: _Listener | None) -> Run:
    """Minimise each digit of the objective in turn, the highest first. The bound is on their sum.

    A digit adds ``unit * (terms + constant)`` to the objective, where ``terms`` is a linear sum of variables. An
    objective that is not split is a single digit. The result's ``objective`` is left for the caller to set.
    """
    deadline = time.monotonic() + attempt.seconds
    solution: tuple[int, ...] = ()  # empty until the first digit is solved
    settled = 0  # the sum of the digits that are proved minimal
    work = 0.0
    for digit in safe.digits:
        if solution and not digit.terms:  # nothing to search for
            settled += digit.unit * digit.constant
            continue
        wants_no_better = attempt.is_quick or watch.stopped or (listener is not None and listener.has_enough)
        if solution and wants_no_better:
            return Run(Outcome.FEASIBLE, bound=settled, values=solution, work=work)

        safe.minimise(digit, solution)
        rest = replace(attempt, seconds=max(deadline - time.monotonic(), 0), work=max(attempt.work - work, 0))
        found = _search(safe.model, rest, watch, listener)
        work += found.work
        if not found.values and not solution:
            return found
        if not found.values:  # the budget has ended, so the solution of the higher digits stands
            assert found.outcome is not Outcome.IMPOSSIBLE, "the last solution is still one"
            return Run(Outcome.FEASIBLE, bound=settled, values=solution, work=work)

        value = sum_of(digit.terms, found.values)
        if found.outcome is Outcome.FEASIBLE:  # this digit is not proved minimal, so the lower ones cannot be either
            assert found.bound is not None
            # A lower bound above the value of a solution cannot be right, so it is not reported.
            bound = settled + digit.unit * (found.bound + digit.constant) if found.bound <= value else None
            return Run(Outcome.FEASIBLE, bound=bound, values=found.values, work=work)
        settled += digit.unit * (value + digit.constant)
        safe.keep(digit, value)
        solution = found.values
    return Run(Outcome.OPTIMAL, bound=settled, values=solution, work=work)


def _search(model: cp_model.CpModel, attempt: Attempt, watch: Watch, listener: _Listener | None) -> Run:
    """Call CP-SAT. The bound is on the sum that it minimises, without the constant."""
    solver = _solver_for(model, attempt)
    status = interruptibly(solver, model, watch, listener)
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


def _solver_for(model: cp_model.CpModel, attempt: Attempt) -> cp_model.CpSolver:
    solver = cp_model.CpSolver()
    parameters = solver.parameters
    parameters.max_time_in_seconds = attempt.seconds
    parameters.max_deterministic_time = attempt.work
    parameters.random_seed = attempt.seed % 2**31
    parameters.num_workers = attempt.workers
    # Workers that take turns in a fixed order give the same result for the same seed.
    parameters.interleave_search = attempt.workers > 1
    parameters.linearization_level = 2 if attempt.all_linear else 1
    parameters.stop_after_first_solution = attempt.is_quick
    # This part of presolve adds in 32 bits, and earlier parts may have multiplied our rows.
    parameters.presolve_inclusion_work_limit = 0
    is_large_and_tight = isinstance(model, TightModel) and len(model.proto.variables) > MAX_PRESOLVED
    parameters.cp_model_presolve = not is_large_and_tight
    if attempt.is_quick or is_large_and_tight:
        parameters.symmetry_level = 0
        parameters.cp_model_probing_level = 0
    return solver


def interruptibly(
    solver: cp_model.CpSolver,
    model: cp_model.CpModel,
    watch: Watch,
    listener: cp_model.CpSolverSolutionCallback | None,
) -> cp_model.CpSolverStatus:
    """Run ``solver``, so that ``watch`` can stop it, and Ctrl-C raises KeyboardInterrupt."""
    # CP-SAT's handler stops only this run and does not restore Python's, so the next Ctrl-C would kill.
    solver.parameters.catch_sigint_signal = False
    with watch.stopping(solver.stop_search):
        if threading.current_thread() is not threading.main_thread():
            return solver.solve(model, listener)
        # Python handles signals only in the main thread, so that thread waits here while another one solves.
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(solver.solve, model, listener)
            try:
                while not running.done():
                    wait([running], timeout=0.1)
            finally:
                while not running.done():  # a search that has not started ignores the request
                    solver.stop_search()
                    wait([running], timeout=0.01)
            return running.result()
