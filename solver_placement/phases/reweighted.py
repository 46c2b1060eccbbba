"""Solve a phase by column generation if it and all earlier phases are sums over gangs.

The phases are merged into one weight, each counting ``PHASE_WEIGHT_RATIO`` times the next. For any factors, a bound on
that sum minus the earlier phases' values bounds this phase (Lagrangian relaxation of the constraints that keep those
values).
"""

from collections.abc import Sequence
from dataclasses import replace
from fractions import Fraction

from solver_placement.classes.packings import better, trimmed
from solver_placement.classes.problem import Limit, Packing
from solver_placement.classes.question import Question
from solver_placement.classes.sizes import LARGEST_WEIGHT
from solver_placement.effort import Effort
from solver_placement.methods.greedy_start import greedy_start
from solver_placement.methods.search import search
from solver_placement.objectives.goals import Goal, OverGangs

PHASE_WEIGHT_RATIO = 64


def reweighted(question: Question, goals: Sequence[Goal], best: Packing, effort: Effort) -> tuple[Packing, int] | None:
    """Return a packing, and a bound on the last of ``goals`` given the values of the others in ``best``.

    Return None for other objectives, inter-pod rules, moves, or optional pods that count.
    """
    problem, sums = question.problem, [goal for goal in goals if isinstance(goal, OverGangs)]
    if len(sums) < len(goals) or question.rules or question.moving or any(gang.opens for gang in problem.gangs):
        return None
    weights, earlier = [0] * len(problem.gangs), 0
    for goal in sums:
        weights = [PHASE_WEIGHT_RATIO * w + goal.sign * goal.worth.get(g, 0) for g, w in enumerate(weights)]
        earlier = PHASE_WEIGHT_RATIO * earlier + (0 if goal is sums[-1] else goal.sign * goal.value(best))
    number = {g: i for i, g in enumerate(g for g, weight in enumerate(weights) if weight > 0)}
    gangs = tuple(replace(problem.gangs[g], weight=weights[g]) for g in number)
    if not gangs or any(gang.extra or not gang.pods for gang in gangs) or problem.most(weights) > LARGEST_WEIGHT:
        return None
    rows = ((row, {number[g]: n for g, n in row.uses.items() if g in number and n > 0}) for row in problem.limits)
    part = replace(problem, gangs=gangs, limits=tuple(Limit(row.name, uses, row.limit) for row, uses in rows if uses))
    start = better(part, trimmed(part, Packing(tuple(best.gangs[g] for g in number), best.nodes)), greedy_start(part))
    found = search(part, start, replace(effort, fewest_nodes=False, gap=effort.gap if len(goals) == 1 else Fraction(0)))
    counts = tuple(found.packing.gangs[number[g]] if g in number else 0 for g in range(len(weights)))
    return Packing(counts, found.packing.nodes), sums[-1].sign * (found.bound - earlier)
