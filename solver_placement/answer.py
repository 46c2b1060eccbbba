"""What the solver answers: a placement, what it is worth, and how much better any other could be."""

from __future__ import annotations

import enum
from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction

from reference.cluster import Cluster, Placement
from reference.validate import Violation
from solver_placement.classes.problem import Unsound


class Status(enum.Enum):
    """OPTIMAL: weight and nodes are both proven. FEASIBLE: not all of it was proven within the budget."""

    OPTIMAL = "OPTIMAL"
    FEASIBLE = "FEASIBLE"


@dataclass(frozen=True, slots=True)
class Objective:
    """First the weight of the admitted gangs (more is better), then the nodes in use (fewer is better)."""

    weight: int
    nodes: int

    def better_than(self, other: Objective) -> bool:
        """Whether this one is strictly better."""
        return (self.weight, -self.nodes) > (other.weight, -other.nodes)


@dataclass(frozen=True, slots=True)
class Phase:
    """One objective of several: its value, and the best it can be while those before it are as good as they are.

    ``sense`` is ``maximise`` or ``minimise``.
    """

    name: str
    sense: str
    value: int
    bound: int

    @property
    def proven(self) -> bool:
        """Whether nothing better is possible in this phase."""
        return self.value == self.bound

    @property
    def sign(self) -> int:
        """1 if more is better, otherwise -1."""
        return 1 if self.sense == "maximise" else -1

    @property
    def gap(self) -> Fraction:
        """The distance to the bound, as a fraction of the larger of value and bound."""
        return Fraction(max(self.sign * (self.bound - self.value), 0), max(self.bound, self.value, 1))

    @property
    def counts_weight(self) -> bool:
        """Whether the value is the weight of admitted gangs, in all or at one priority."""
        return self.name.partition(" ")[0] in ("admission", "priority")


@dataclass(frozen=True, slots=True)
class Solution:
    """``bound``: no placement has more weight. ``nodes_bound``: none of at least this weight uses fewer nodes.

    Where other objectives come before, both are of placements that are as good in those.

    ``phases`` are the objectives in their order. ``launched`` counts the nodes to launch by type; ``cluster`` is the
    question with those nodes in it, which is what the placement is for. ``refusals`` are the rules that
    `reference.validate` finds it to break: none, unless the solver has a fault.
    """

    placement: Placement
    objective: Objective
    bound: int
    nodes_bound: int
    status: Status
    method: str
    seconds: float
    phases: tuple[Phase, ...]
    cluster: Cluster
    launched: Mapping[str, int]
    refusals: tuple[Violation, ...]

    def accepted(self) -> Solution:
        """Itself, for a caller that does not show ``refusals``; Unsound if there is one."""
        if self.refusals:
            raise Unsound(f"the judge refuses the solver's placement: {self.refusals[0]}")
        return self

    @property
    def gap(self) -> Fraction:
        """(bound - weight) / bound. If the weight is not an objective, the gap of the first unproven phase."""
        if self.status is Status.OPTIMAL:
            return Fraction(0)
        if self.phases and not any(phase.counts_weight for phase in self.phases):
            return next((phase.gap for phase in self.phases if not phase.proven), Fraction(0))
        return gap(self.objective.weight, self.bound)

    @property
    def weight_proven(self) -> bool:
        """Whether no placement has more weight, whatever is known about the nodes."""
        return self.objective.weight == self.bound


def gap(weight: int, bound: int) -> Fraction:
    """What ``weight`` leaves of ``bound``, as a fraction of the bound."""
    return Fraction(bound - weight, bound) if bound else Fraction(0)


def left_out(proven: bool) -> str:
    """Why a gang that is not hopeless is pending; ``proven``: no placement has more weight."""
    return (
        "no placement holds it together with all admitted gangs" if proven else "left out of the best placement found"
    )
