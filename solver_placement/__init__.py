"""Optimal gang placement with OR-Tools CP-SAT.

``solve(cluster)`` returns a ``Solution``. ``compare(cluster, policies)`` compares greedy policies with it.
"""

from solver_placement.answer import Objective, Phase, Solution, Status
from solver_placement.classes.problem import ProblemTooLarge
from solver_placement.comparison.compare import Comparison, PolicyResult, compare
from solver_placement.comparison.witness import Witness
from solver_placement.effort import Watch
from solver_placement.objectives.names import OBJECTIVES
from solver_placement.solve import METHODS, solve

__all__ = [
    "METHODS",
    "OBJECTIVES",
    "Comparison",
    "Objective",
    "Phase",
    "PolicyResult",
    "ProblemTooLarge",
    "Solution",
    "Status",
    "Watch",
    "Witness",
    "compare",
    "solve",
]
