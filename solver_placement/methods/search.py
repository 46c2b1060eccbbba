"""The search for large inputs: one ``Phase`` for the weight, then one for the nodes."""

# float: seconds only
from __future__ import annotations

import time
from dataclasses import replace

from solver_placement.classes.problem import Packing, Problem
from solver_placement.effort import Effort
from solver_placement.methods.found import Found


def search(problem: Problem, best: Packing, effort: Effort) -> Found:
    """Search from the packing ``best``."""
    return search_on(problem, Found(best, problem.everything, 0), effort)


def search_on(problem: Problem, known: Found, effort: Effort) -> Found:
    """Improve the packing and the bounds of ``known``.

    Loading the kernels does not count against the deadline, because the first run spends seconds compiling them.
    """
    if known.settled(problem, effort) or effort.left() <= 0:
        return known
    began = time.monotonic()
    from solver_placement.methods.phase import Phase

    effort = replace(effort, deadline=effort.deadline + time.monotonic() - began)
    first, everything = Phase(problem, None, known.packing, effort.for_weight()), problem.everything
    first.bound = min(first.bound, known.bound)
    if problem.looser is not None and problem.looser.gangs and first.goes_on():
        looser = Phase(problem.looser, None, problem.looser.empty(), first.effort)
        looser.step(looser.generate)
        first.bound = min(first.bound, looser.bound)
    second: Phase | None = None
    while first.goes_on():
        first.step()
        # If everything may fit, the weight prices are all 0, but the prices for fewest nodes still guide.
        while first.bound == everything and first.goes_on() and (second is None or second.work < 3 * first.work):
            second = second or Phase(problem, everything, first.best, first.effort)
            second.offer(first.best)
            second.step()
            first.offer(second.best)
    best, fewest = first.best, known.nodes_bound
    effort = effort.for_tie_break()
    while effort.fewest_nodes and effort.left() > 0:
        # A packing with fewer nodes may also have more weight, which must then be kept.
        if second is None or second.at_least != problem.weight(best):
            second = Phase(problem, problem.weight(best), best, effort)
        second.effort, second.bound = effort, min(second.bound, -fewest)
        second.offer(best)
        if not second.goes_on():
            return Found(second.best, first.bound, -second.bound)
        second.step()
        best, fewest = second.best, -second.bound
    return Found(best, first.bound, fewest)
