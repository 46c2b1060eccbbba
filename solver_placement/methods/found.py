"""The result of a method."""

from dataclasses import dataclass

from solver_placement.classes.problem import Packing, Problem
from solver_placement.effort import Effort


@dataclass(frozen=True, slots=True)
class Found:
    """A packing and its bounds, as defined in ``answer.Solution``."""

    packing: Packing
    bound: int
    nodes_bound: int

    def settled(self, problem: Problem, effort: Effort) -> bool:
        """Return whether both objectives are within the gap of ``effort``."""
        nodes = not effort.fewest_nodes or effort.reached(self.packing.nodes_used(), self.nodes_bound)
        return nodes and effort.reached(problem.weight(self.packing), self.bound)
