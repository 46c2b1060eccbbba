"""The only caller of CP-SAT. It owns the solver's parameters, signals and statuses, and the size of its numbers.

Nothing checks a bound or an infeasibility, and CP-SAT gives false ones for large numbers. So it only gets models within
the limits below. Larger linear sums are split exactly (see ``digits``), and any other model gets no answer.
`python bench/solver_limits.py` repeats the experiment behind the limits.
"""

# float: seconds only
from __future__ import annotations

import enum
import math
import operator
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass, replace

from ortools.sat.python import cp_model

from solver_placement.digits import Digit, Splitter, Terms, TooLarge, magnitude
from solver_placement.effort import Effort, Watch

MAX_SUM = 2**30
"""The most that the magnitudes of the terms of a row or an objective add up to.

Parts of OR-Tools 9.15 add terms in 32 bits. Generated models had false optima above 2**31, and none up to it."""

MAX_TIME = 2**42
"""The same for a sum whose coefficients are 1 or -1, such as a sum of starts. None was wrong up to 2**46."""

MAX_AREA = 2**54
"""The most for all demands of a cumulative constraint times its horizon. False proofs and aborts begin at 2**63."""

MAX_TOTAL = 2**20
"""The widest variable that should stand for a sum. A wider one leaves too little of ``MAX_SUM`` to split its rows."""

STEP = 0.1
"""Deterministic seconds of a second attempt that count as one step."""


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

    ``values`` is empty without a solution, and ``bound`` is None if unknown. ``work`` is in deterministic seconds.
    """

    outcome: Outcome
    objective: int
    bound: int | None
    values: tuple[int, ...]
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
    """Reports each solution, and stops the run at one within the gap."""

    def __init__(self, effort: Effort, bound: int, maximise: bool) -> None:
        super().__init__()
        self._effort = effort
        self._bound = bound
        self._tighter = min if maximise else max
        self.reached = False
        self.evaluate: Callable[[Sequence[int]], int] | None = None
        """Gives the objective of a solution if the solver only knows one of its digits."""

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

    ``watched`` is the current bound of a phase. If it is given, progress is reported and the gap applies.
    """
    progress = None if watched is None else _Progress(effort, watched, maximise)
    brief = Attempt(effort.left(), effort.patience, seed=effort.seed, all_linear=effort.all_linear)
    first = solve(model, brief, effort.watch, progress)
    if progress is not None and progress.reached:
        return first
    if first.outcome in (Outcome.OPTIMAL, Outcome.IMPOSSIBLE) or effort.workers < 2 or effort.left() < 0.05:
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
    tighter = min if maximise else max
    bounds = [r.bound for r in (first, second) if r.bound is not None]
    bound = tighter(bounds) if bounds else None
    solved = [r for r in (second, first) if r.values]
    if not solved:
        return Run(second.outcome, 0, bound, ())
    best = (max if maximise else min)(solved, key=lambda r: r.objective)
    outcome = Outcome.OPTIMAL if best.objective == bound else Outcome.FEASIBLE
    return Run(outcome, best.objective, bound, best.values, first.work + second.work)


def solve(
    model: cp_model.CpModel, attempt: Attempt, watch: Watch | None = None, progress: _Progress | None = None
) -> Run:
    """Search once. ``model`` is not changed, and the objective and the bound are exact for numbers of any size."""
    try:
        small = _SmallModel(model)
    except TooLarge:
        return Run(Outcome.NOTHING, 0, None, ())
    if small.has_cumulative:
        # In OR-Tools 9.15, the cuts of this constraint exclude optima or abort the process, also for small numbers.
        attempt = replace(attempt, all_linear=False)
    if progress is not None:
        progress.evaluate = small.objective if small.is_split else None
    found = _minimise_digits(small, attempt, watch or Watch(), progress)
    if not found.values:
        return found
    values = found.values[: len(model.proto.variables)]
    bound = None if found.bound is None else small.sign * found.bound
    return replace(found, objective=small.objective(values), bound=bound, values=values)


def _minimise_digits(small: _SmallModel, attempt: Attempt, watch: Watch, progress: _Progress | None) -> Run:
    """Minimise each digit of the objective in turn. The bound is on their sum, and ``objective`` is not set."""
    deadline = time.monotonic() + attempt.seconds
    best = Run(Outcome.NOTHING, 0, None, ())
    settled = 0
    work = 0.0
    for digit in small.digits:
        if best.values and not digit.terms:
            settled += digit.unit * digit.constant
            continue
        if best.values and (attempt.is_quick or watch.stopped or (progress is not None and progress.reached)):
            return Run(Outcome.FEASIBLE, 0, settled, best.values, work)
        small.minimise(digit, best.values)
        left = replace(attempt, seconds=max(deadline - time.monotonic(), 0), work=max(attempt.work - work, 0))
        found = _search(small.model, left, watch, progress)
        work += found.work
        if not found.values:
            assert not (best.values and found.outcome is Outcome.IMPOSSIBLE), "the last solution is still one"
            return Run(Outcome.FEASIBLE, 0, settled, best.values, work) if best.values else found
        reached = _evaluate(digit.terms, found.values)
        if found.outcome is Outcome.FEASIBLE:
            assert found.bound is not None
            bound = settled + digit.unit * (found.bound + digit.constant) if found.bound <= reached else None
            return Run(Outcome.FEASIBLE, 0, bound, found.values, work)
        settled += digit.unit * (reached + digit.constant)
        small.keep(digit, reached)
        best = found
    return Run(Outcome.OPTIMAL, 0, settled, best.values, work)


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
        return Run(outcome, 0, None, (), response.deterministic_time)
    outcome = Outcome.OPTIMAL if status == cp_model.OPTIMAL else Outcome.FEASIBLE
    return Run(outcome, 0, response.inner_objective_lower_bound, tuple(response.solution), response.deterministic_time)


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


class _SmallModel:
    """An equivalent of a model within the limits. Raises TooLarge.

    ``digits`` add up to the objective times ``sign``, which is minimised.
    """

    def __init__(self, model: cp_model.CpModel) -> None:
        self.model = model
        self._magnitudes = [magnitude(model, index) for index in range(len(model.proto.variables))]
        if max(self._magnitudes, default=0) > MAX_TIME:
            raise TooLarge
        terms: Terms = {}
        offset = 0
        self.sign = 1
        if model.proto.has_objective():
            objective = model.proto.objective
            terms = dict(zip(objective.vars, objective.coeffs, strict=True))
            offset = int(objective.offset)
            self.sign = -1 if objective.scaling_factor < 0 else 1
        self._objective = Digit(terms, offset)
        self.digits = [self._objective]
        self.is_split = self._is_large(list(terms), list(terms.values()))
        self.has_cumulative = False
        rows = self._large_rows()
        if rows or self.is_split:
            self.model = model.clone()
            self._splitter = Splitter(self.model, MAX_SUM)
            for index in rows:
                self._split_row(index)
            if self.is_split:
                self.digits = self._splitter.digits(terms, offset)

    def objective(self, values: Sequence[int]) -> int:
        """Return the objective of the original model."""
        return self.sign * (_evaluate(self._objective.terms, values) + self._objective.constant)

    def minimise(self, digit: Digit, start: Sequence[int]) -> None:
        """Make ``digit`` the objective, and ``start`` the hint if it has values."""
        if self.is_split:
            self.model.minimize(self._splitter.expression(digit.terms))
        if start:
            set_hint(self.model, {self.model.get_int_var_from_proto_index(i): value for i, value in enumerate(start)})

    def keep(self, digit: Digit, least: int) -> None:
        """Keep the terms of ``digit`` at their minimum."""
        if self.is_split:
            self.model.add(self._splitter.expression(digit.terms) <= least)

    def _size(self, variables: Sequence[int], factors: Sequence[int]) -> int:
        size: int = sum(map(operator.mul, map(abs, factors), map(self._magnitudes.__getitem__, variables)))
        return size

    def _is_large(self, variables: Sequence[int], factors: Sequence[int]) -> bool:
        size = self._size(variables, factors)
        return size > MAX_SUM and (size > MAX_TIME or max(map(abs, factors)) > 1)

    def _large_rows(self) -> list[int]:
        found = []
        for index, constraint in enumerate(self.model.proto.constraints):
            if constraint.has_linear():
                row = constraint.linear
                if self._is_large(row.vars, row.coeffs):
                    found.append(index)
            elif constraint.has_cumulative():
                self.has_cumulative = True
                self._check_cumulative(index)
        return found

    def _check_cumulative(self, index: int) -> None:
        constraints = self.model.proto.constraints
        cumulative = constraints[index].cumulative
        ends = [constraints[interval].interval.end for interval in cumulative.intervals]
        horizon = max((self._size(end.vars, end.coeffs) + abs(end.offset) for end in ends), default=0)
        heights = (*cumulative.demands, cumulative.capacity)
        if sum(self._size(height.vars, height.coeffs) + abs(height.offset) for height in heights) > max_load(horizon):
            raise TooLarge

    def _split_row(self, index: int) -> None:
        constraint = self.model.proto.constraints[index]
        terms = dict(zip(constraint.linear.vars, constraint.linear.coeffs, strict=True))
        least, most, *holes = constraint.linear.domain
        if holes:
            raise TooLarge
        conditions = list(constraint.enforcement_literal)
        constraint.clear_linear()
        constraint.enforcement_literal.clear()
        sides = []
        if most < cp_model.INT_MAX:
            sides.append(self._splitter.at_most(terms, most))
        if least > cp_model.INT_MIN:
            sides.append(self._splitter.at_most({variable: -factor for variable, factor in terms.items()}, -least))
        for side in sides:
            side.proto.enforcement_literal.extend(conditions)


def max_load(horizon: int) -> int:
    """Return the most that the demands and the capacity of a cumulative constraint add up to, if it ends by then."""
    return min(MAX_SUM, MAX_AREA // max(horizon, 1))


def _evaluate(terms: Terms, values: Sequence[int]) -> int:
    return sum(factor * values[index] for index, factor in terms.items())


def set_hint(model: cp_model.CpModel, values: Mapping[cp_model.IntVar, int]) -> None:
    """Replace the hint of ``model``."""
    model.clear_hints()  # type: ignore[no-untyped-call]
    for variable, value in values.items():
        model.add_hint(variable, value)
