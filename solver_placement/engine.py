"""Run CP-SAT within a budget, and return a valid bound.

The first attempt uses CP-SAT's defaults and a deterministic budget. If it proves nothing and ``workers`` is above 1, a
second attempt runs until the deadline or the step limit. Workers are interleaved in a fixed order, so a seed gives the
same result unless the deadline ends the run. With two workers, one thread with every constraint in its linear program
is used instead, because it proves packing problems sooner.
"""

# float: seconds only
from __future__ import annotations

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from ortools.sat.python import cp_model

from gangproof._aliases import moved_names
from solver_placement.effort import Effort

STEP = 0.1
"""Deterministic seconds of a second attempt that count as one step."""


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


class _Progress(cp_model.CpSolverSolutionCallback):
    """Reports each solution, and stops the run at one within the gap."""

    def __init__(self, effort: Effort, bound: int, maximise: bool) -> None:
        super().__init__()
        self._effort, self._bound, self._tighter = effort, bound, min if maximise else max
        self.reached = False

    def on_solution_callback(self) -> None:
        value, self._bound = round(self.objective_value), self._tighter(self._bound, round(self.best_objective_bound))
        self._effort.watch.tell(value, self._bound)
        self.reached = self._effort.reached(value, self._bound)
        if self.reached:
            self.stop_search()


def run(model: cp_model.CpModel, effort: Effort, maximise: bool, watched: int | None = None) -> Run:
    """Solve ``model`` until it is proven or the budget is spent.

    ``watched`` is the current bound of a phase. If it is given, progress is reported and the gap applies.
    """
    progress = None if watched is None else _Progress(effort, watched, maximise)
    first = _attempt(model, effort, maximise, 1, progress)
    if progress is not None and progress.reached:
        return first
    if first.outcome in (Outcome.OPTIMAL, Outcome.IMPOSSIBLE) or effort.workers < 2 or effort.left() < 0.05:
        return first
    if first.values:
        set_hint(model, {model.get_int_var_from_proto_index(i): value for i, value in enumerate(first.values)})
    second = _attempt(model, effort, maximise, effort.workers, progress)
    return _best(first, second, maximise)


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


def _attempt(model: cp_model.CpModel, effort: Effort, maximise: bool, workers: int, progress: _Progress | None) -> Run:
    solver = cp_model.CpSolver()
    parameters = solver.parameters
    parameters.max_time_in_seconds = effort.left()
    parameters.random_seed = effort.seed % 2**31
    parameters.num_workers = workers if workers > 2 else 1
    # In OR-Tools 9.15 this part of presolve cuts off optima where amounts are large (memory to the byte).
    parameters.presolve_inclusion_work_limit = 0
    parameters.interleave_search = workers > 2
    if workers == 1:
        parameters.max_deterministic_time = effort.patience
        parameters.linearization_level = 2 if effort.all_linear else 1
    elif workers == 2:
        parameters.linearization_level = 2
    if workers > 1 and effort.steps is not None:
        parameters.max_deterministic_time = effort.steps * STEP
    status = effort.watch.solve(solver, model, progress)
    return replace(_read(solver, model, status, maximise), work=solver.response_proto.deterministic_time)


def _read(solver: cp_model.CpSolver, model: cp_model.CpModel, status: int, maximise: bool) -> Run:
    if status == cp_model.INFEASIBLE:
        return Run(Outcome.IMPOSSIBLE, 0, None, ())
    if status == cp_model.MODEL_INVALID:
        raise AssertionError(f"invalid CP-SAT model: {model.validate()}")
    if status == cp_model.UNKNOWN:
        # Stopped before the first solution, perhaps in presolve, so the bound may be unset.
        return Run(Outcome.NOTHING, 0, None, ())
    values = tuple(solver.response_proto.solution)
    objective, bound = _exact_objective(model, values, solver.response_proto.inner_objective_lower_bound, maximise)
    if status == cp_model.OPTIMAL:
        return Run(Outcome.OPTIMAL, objective, objective, values)
    is_valid = bound >= objective if maximise else bound <= objective
    return Run(Outcome.FEASIBLE, objective, bound if is_valid else None, values)


def _exact_objective(
    model: cp_model.CpModel, values: Sequence[int], inner_bound: int, maximise: bool
) -> tuple[int, int]:
    """Return the objective and bound as integers. CP-SAT's floats round above 2**53, and it minimises internally."""
    inner = model.proto.objective
    assert inner.offset == 0, "an objective here is a weighted sum without a constant"
    reached = sum(c * values[v] for v, c in zip(inner.vars, inner.coeffs, strict=True))
    return (-reached, -inner_bound) if maximise else (reached, inner_bound)


def set_hint(model: cp_model.CpModel, values: Mapping[cp_model.IntVar, int]) -> None:
    """Replace the hint of ``model``."""
    model.clear_hints()  # type: ignore[no-untyped-call]
    for variable, value in values.items():
        model.add_hint(variable, value)


if not TYPE_CHECKING:
    __getattr__ = moved_names(__name__)
