"""A CP-SAT feasibility model of one gang, with a variable for each task group and node.

Of identical nodes, only as many are kept as the gang has pods.
"""

import math
from collections.abc import Sequence

import numpy as np
import numpy.typing as npt
from ortools.sat.python import cp_model

from reference.cluster import Application
from solver_placement.attempts import run
from solver_placement.classes.options import groups_below
from solver_placement.effort import Effort
from solver_placement.engine import Outcome
from solver_placement.explain.ground import Question
from solver_placement.explain.neighbours import levels
from solver_placement.formulations.cpsat import add_devices
from solver_placement.formulations.neighbour_rows import add_rules

LinearExpr = cp_model.LinearExpr


def solve_counts(question: Question, effort: Effort) -> tuple[bool | None, npt.NDArray[np.int64] | None]:
    """Return whether the gang fits (None if the time ran out), and its pods by group and node."""
    model = cp_model.CpModel()
    app = question.app
    pods = _members(model, app)
    nodes = _useful_nodes(question)
    cells: dict[tuple[int, int], cp_model.IntVar] = {}
    for n in nodes:
        for g, request in enumerate(question.requests):
            if question.admits[g, n]:
                asked = request > 0
                most = min(int((question.free[n, asked] // request[asked]).min()), app.task_groups[g].max_pods)
                if most:
                    cells[g, n] = model.new_int_var(0, most, f"pods{g},{n}")
    _capacities(model, question, nodes, cells)
    for g, count in enumerate(pods):
        model.add(LinearExpr.sum([v for (h, _), v in cells.items() if h == g]) == count)
    for r, most in enumerate(question.ask.tolist()):
        unit = math.gcd(*question.requests[:, r].tolist())
        model.add(LinearExpr.weighted_sum(pods, (question.requests[:, r] // unit).tolist()) <= most // unit)
    _domains(model, question, cells)
    add_rules(model, question.rules, {g: [(n, v) for (h, n), v in cells.items() if h == g] for g in range(len(pods))})
    found = run(model, effort, maximise=False)
    if found.outcome is Outcome.IMPOSSIBLE:
        return False, None
    if not found.values:
        return None, None
    counts = np.zeros(question.admits.shape, np.int64)
    for (g, n), variable in cells.items():
        counts[g, n] = found.values[variable.index]
    return True, counts


def _members(model: cp_model.CpModel, app: Application) -> list[cp_model.IntVar]:
    """Return each group's pod count, constrained so that the gang has its minimum."""
    inside = {child for each in app.composites for child in each.children}
    pods, whole = [], {}
    for group in app.task_groups:
        count = model.new_int_var(0, group.max_pods, f"members {group.name}")
        is_whole = whole[group.name] = model.new_bool_var(f"whole {group.name}")
        if group.name not in inside or group.min_member == 0:
            model.add(is_whole == 1)  # a minimum of 0 is always met
        model.add(count >= group.min_member * is_whole)
        model.add(count <= group.max_pods * is_whole)
        pods.append(count)
    for composite in app.composites:
        whole[composite.name] = model.new_bool_var(f"whole {composite.name}")
    index = {group.name: g for g, group in enumerate(app.task_groups)}
    for composite in app.composites:
        is_whole = whole[composite.name]
        if composite.name not in inside:
            model.add(is_whole == 1)
        model.add(LinearExpr.sum([whole[child] for child in composite.children]) >= composite.min_children * is_whole)
        for name in groups_below(app, composite.name):
            g = index[name]
            model.add(pods[g] <= app.task_groups[g].max_pods * is_whole)
    if app.min_members is not None:
        model.add(LinearExpr.sum(pods) >= app.min_members)
    return pods


def _useful_nodes(question: Question) -> list[int]:
    """Return the nodes that admit a pod, keeping no more identical ones than the gang has pods."""
    most = sum(group.max_pods for group in question.app.task_groups)
    seen: dict[tuple[object, ...], int] = {}
    kept: list[int] = []
    tables = [near.domain for near in question.near] + [each.domain for r in question.rules for each in levels(r)]
    for n in range(question.free.shape[0]):
        if not question.admits[:, n].any():
            continue
        domains = np.array([domain[n] for domain in tables], np.int64)
        devices = question.devices.get(n, {}).items()
        signature = (question.free[n].tobytes(), question.admits[:, n].tobytes(), domains.tobytes(), *devices)
        seen[signature] = seen.get(signature, 0) + 1
        if seen[signature] <= most:
            kept.append(n)
    return kept


def _capacities(
    model: cp_model.CpModel, question: Question, nodes: Sequence[int], cells: dict[tuple[int, int], cp_model.IntVar]
) -> None:
    units = [math.gcd(*column) or 1 for column in question.requests.T.tolist()]
    for n in nodes:
        here = [g for g in range(len(question.requests)) if (g, n) in cells]
        if here:
            for r, devices in question.devices.get(n, {}).items():
                pods = [(cells[g, n], int(question.requests[g, r]), question.app.task_groups[g].max_pods) for g in here]
                add_devices(model, devices, pods)
        if len(here) < 2:
            continue  # the variable's upper bound is enough
        for r, unit in enumerate(units):
            uses = {g: int(question.requests[g, r]) // unit for g in here if question.requests[g, r]}
            if uses:
                row = LinearExpr.weighted_sum([cells[g, n] for g in uses], list(uses.values()))
                model.add(row <= int(question.free[n, r]) // unit)


def _domains(model: cp_model.CpModel, question: Question, cells: dict[tuple[int, int], cp_model.IntVar]) -> None:
    for t, near in enumerate(question.near):
        chosen = [model.new_bool_var(f"domain {t},{d}") for d in range(near.domains)]
        model.add_at_most_one(chosen)
        for (g, n), variable in cells.items():
            if g in near.groups:
                d = int(near.domain[n])
                if d < 0:
                    model.add(variable == 0)
                else:
                    model.add(variable == 0).only_enforce_if(chosen[d].negated())
