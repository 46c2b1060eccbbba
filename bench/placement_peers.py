"""Baselines for bench/place.py: textbook formulations, solved with default settings.

HiGHS gets an integer per pod class and node, and CP-SAT a boolean per pod and node. Both only sum fractional GPUs,
which is an easier problem than ours.
"""

import math
import time
from itertools import accumulate
from typing import Any

from ortools.sat.python import cp_model

from solver_placement.classes.problem import Problem

ENGINES = ("highs", "cpsat")
MAX_VARIABLES = 1_000_000


def run(engine: str, problem: Problem, seconds: float, gap: float) -> dict[str, Any]:
    """The objective and bound that ``engine`` reaches, or the number of variables if there are too many to try."""
    return (highs if engine == "highs" else cpsat)(problem, seconds, gap)


def highs(problem: Problem, seconds: float, gap: float) -> dict[str, Any]:
    """Solve with an integer per pod class and node. Building the model is not timed."""
    import highspy  # imported late, so that our own runs are charged for loading it

    solver = highspy.Highs()
    for name, value in {"output_flag": False, "time_limit": float(seconds), "mip_rel_gap": gap, "threads": 1}.items():
        solver.setOptionValue(name, value)
    limits = [0] * len(problem.pods) + [limit.limit for limit in problem.limits]
    columns = [(gang.weight, gang.count, dict(gang.pods)) for gang in problem.gangs]
    for row, limit in enumerate(problem.limits, len(problem.pods)):
        for g, n in limit.uses.items():
            columns[g][2][row] = n
    for node in problem.nodes:
        for _ in range(node.count):
            for t, fit in enumerate(node.fits):
                if fit:
                    asked = {row: a for row, a in enumerate(problem.pods[t].request, len(limits)) if a}
                    columns.append((0, fit, {t: -1, **asked}))
            limits += node.free
    gains, most, entries = zip(*columns, strict=True)
    rows, values = [row for each in entries for row in each], [a for each in entries for a in each.values()]
    m, n = len(limits), len(columns)
    solver.addRows(m, [-math.inf] * m, limits, 0, [0] * m, [], [])
    solver.addCols(n, gains, [0] * n, most, len(rows), [0, *accumulate(map(len, entries))], rows, values)
    solver.changeColsIntegrality(n, list(range(n)), [1] * n)
    solver.changeObjectiveSense(highspy.ObjSense.kMaximize)
    began = time.monotonic()
    cpu_before = time.process_time()
    solver.run()
    info = solver.getInfo()
    found = info.primal_solution_status == highspy.kSolutionStatusFeasible
    return {
        "objective": round(info.objective_function_value) if found else None,
        "bound": round(info.mip_dual_bound, 1) if math.isfinite(info.mip_dual_bound) else None,
        "variables": n,
        "seconds": round(time.monotonic() - began, 1),
        "cpu_seconds": round(time.process_time() - cpu_before, 1),
    }


def cpsat(problem: Problem, seconds: float, gap: float) -> dict[str, Any]:
    """Solve with a boolean per pod and node."""
    gangs = [(gang, n) for gang in problem.gangs for n in range(gang.count)]
    pods = sum(k for gang, _ in gangs for _, k in gang.pods)
    variables = pods * sum(node.count for node in problem.nodes)
    if variables > MAX_VARIABLES:
        return {"objective": None, "bound": None, "variables": variables, "not built": "too many variables"}
    began = time.monotonic()
    model = cp_model.CpModel()
    nodes = [node for node in problem.nodes for _ in range(node.count)]
    loads: list[list[list[cp_model.LinearExprT]]] = [[[] for _ in problem.resources] for _ in nodes]
    admitted: dict[int, list[cp_model.IntVar]] = {}
    weights: list[cp_model.LinearExprT] = []
    for g, gang in enumerate(problem.gangs):
        for _ in range(gang.count):
            whole = model.new_bool_var("")
            admitted.setdefault(g, []).append(whole)
            weights.append(whole * gang.weight)
            for t, k in gang.pods:
                for _ in range(k):
                    here = []
                    for n, node in enumerate(nodes):
                        if node.fits[t]:
                            x = model.new_bool_var("")
                            here.append(x)
                            for r, amount in enumerate(problem.pods[t].request):
                                if amount:
                                    loads[n][r].append(x * amount)
                    model.add(sum(here) == whole)
    for node, by_resource in zip(nodes, loads, strict=True):
        for free, load in zip(node.free, by_resource, strict=True):
            model.add(sum(load) <= free)
    for limit in problem.limits:
        model.add(sum(z * n for g, n in limit.uses.items() for z in admitted[g]) <= limit.limit)
    model.maximize(sum(weights))
    solver = cp_model.CpSolver()
    solver.parameters.max_time_in_seconds = seconds
    solver.parameters.num_workers = 2
    solver.parameters.relative_gap_limit = gap
    status = solver.solve(model)
    found = status in (cp_model.OPTIMAL, cp_model.FEASIBLE)
    return {
        "objective": round(solver.objective_value) if found else None,
        "bound": round(solver.best_objective_bound, 1) if found else None,
        "variables": variables,
        "seconds": round(time.monotonic() - began, 1),
    }
