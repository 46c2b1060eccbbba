"""The search for inputs that are too large for one exact model: first the most weight, then the fewest nodes.

A ``Phase`` works on one of these objectives in small steps, each of which may improve its best packing or its bound. It
stops when the two meet, or when its effort is spent. This file decides which phase takes the next step.

For example, the first phase admits a weight of 40 and proves that no more fits. The second then keeps that weight, and
looks for a packing on fewer nodes. Every phase maximises, so the second one's bound is minus a number of nodes.
"""

# float: seconds only
from __future__ import annotations

import time
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from solver_placement.classes.problem import Packing, Problem
from solver_placement.effort import Effort
from solver_placement.methods.found import Found

if TYPE_CHECKING:
    from solver_placement.methods.phase import Phase

_NODES_WORK_FACTOR: Final = 3
"""While all gangs may fit, the phase for fewest nodes is the better guide, so it gets this many times the work."""


def search(problem: Problem, best: Packing, effort: Effort) -> Found:
    """Search from the packing ``best``."""
    return search_on(problem, Found(packing=best, bound=problem.everything, nodes_bound=0), effort)


def search_on(problem: Problem, known: Found, effort: Effort) -> Found:
    """Improve the packing and the bounds of ``known``.

    Importing ``Phase`` does not count against the deadline, because the first run spends seconds compiling its kernels.
    """
    if known.settled(problem, effort) or effort.left() <= 0:
        return known
    began = time.monotonic()
    from solver_placement.methods.phase import Phase

    effort = replace(effort, deadline=effort.deadline + time.monotonic() - began)
    by_weight = Phase(problem, at_least=None, best=known.packing, effort=effort.for_weight())
    by_weight.bound = min(by_weight.bound, known.bound)
    if problem.looser is not None and problem.looser.gangs and by_weight.goes_on():
        # The problem without topology is smaller, and its bound holds for this one too.
        looser = Phase(problem.looser, at_least=None, best=problem.looser.empty(), effort=by_weight.effort)
        looser.step(looser.generate)
        by_weight.bound = min(by_weight.bound, looser.bound)

    by_nodes: Phase | None = None
    total_weight = problem.everything
    while by_weight.goes_on():
        by_weight.step()
        # If all gangs may fit, no resource is scarce, and the first phase has nothing to steer by. Packing all gangs
        # on the fewest nodes still has.
        while by_weight.bound == total_weight and by_weight.goes_on():
            if by_nodes is None:
                by_nodes = Phase(problem, at_least=total_weight, best=by_weight.best, effort=by_weight.effort)
            elif by_nodes.work >= _NODES_WORK_FACTOR * by_weight.work:
                break
            by_nodes.offer(by_weight.best)
            by_nodes.step()
            by_weight.offer(by_nodes.best)

    heaviest = Found(packing=by_weight.best, bound=by_weight.bound, nodes_bound=known.nodes_bound)
    return _on_fewest_nodes(problem, heaviest, by_nodes, effort.for_tie_break())


def _on_fewest_nodes(problem: Problem, known: Found, phase: Phase | None, effort: Effort) -> Found:
    """Keep the weight of ``known``, and use fewer nodes. ``phase`` may have begun that already."""
    from solver_placement.methods.phase import Phase

    best, nodes_bound = known.packing, known.nodes_bound
    while effort.fewest_nodes and effort.left() > 0:
        # A packing with fewer nodes may also have more weight, which must then be kept.
        if phase is None or phase.at_least != problem.weight(best):
            phase = Phase(problem, at_least=problem.weight(best), best=best, effort=effort)
        phase.effort = effort
        phase.bound = min(phase.bound, -nodes_bound)
        phase.offer(best)
        if not phase.goes_on():
            return Found(packing=phase.best, bound=known.bound, nodes_bound=-phase.bound)
        phase.step()
        best, nodes_bound = phase.best, -phase.bound
    return Found(packing=best, bound=known.bound, nodes_bound=nodes_bound)
