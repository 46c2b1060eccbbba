"""The solver's result: a placement, its objective values and their bounds."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction

from reference.cluster import Cluster, Placement
from reference.validate import Violation
from solver_placement.objectives.amount import counted_resource


class Unsound(AssertionError):
    """A result that violates its own problem. This is always a solver bug."""


class Status(enum.Enum):
    """OPTIMAL if every objective is proven, otherwise FEASIBLE."""

    OPTIMAL = "OPTIMAL"
    FEASIBLE = "FEASIBLE"


@dataclass(frozen=True, slots=True)
class Objective:
    """The weight of the admitted gangs (maximised first) and the number of nodes in use (minimised second)."""

    weight: int
    nodes: int

    def better_than(self, other: Objective) -> bool:
        """Return whether this is strictly better than ``other``."""
        return (self.weight, -self.nodes) > (other.weight, -other.nodes)


@dataclass(frozen=True, slots=True)
class Phase:
    """One objective's value, and its bound given the values of the earlier objectives.

    ``sense`` is ``maximise`` or ``minimise``.
    """

    name: str
    sense: str
    value: int
    bound: int

    @property
    def proven(self) -> bool:
        """Whether the value is optimal."""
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

    @property
    def resource(self) -> str | None:
        """The resource of the objective ``amount``, whose value is in base units. None for other objectives."""
        return counted_resource(self.name)

    @property
    def counts_starts(self) -> bool:
        """Whether the value says how much starts, as a weight or as an amount."""
        return self.counts_weight or self.resource is not None


@dataclass(frozen=True, slots=True)
class Solution:
    """A placement with its bounds.

    ``bound`` is an upper bound on the weight, and ``nodes_bound`` a lower bound on the nodes needed for this weight.
    Both assume the values of any earlier objectives. ``launched`` counts the nodes to launch by type, and ``cluster``
    includes them. ``refusals`` are the violations that `reference.validate` finds; any is a solver bug.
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

    @property
    def is_valid(self) -> bool:
        """Whether the placement passes validation. If not, ``gap`` means nothing."""
        return not self.refusals

    def accepted(self) -> Solution:
        """Return the solution, or raise Unsound if it failed validation."""
        if self.refusals:
            raise Unsound(f"the solver's placement failed validation: {self.refusals[0]}")
        return self

    @property
    def gap(self) -> Fraction:
        """(bound - weight) / bound. If the weight is not what counts, the gap of the first unproven phase."""
        if self.status is Status.OPTIMAL:
            return Fraction(0)
        counted = next((phase for phase in self.phases if phase.counts_starts), None)
        if self.phases and not (counted and counted.counts_weight):
            return next((phase.gap for phase in self.phases if not phase.proven), Fraction(0))
        return gap(self.objective.weight, self.bound)

    @property
    def weight_proven(self) -> bool:
        """Whether the weight is optimal."""
        return self.objective.weight == self.bound


def gap(weight: int, bound: int) -> Fraction:
    """Return the shortfall of ``weight`` as a fraction of ``bound``. An invalid placement may exceed the bound."""
    return Fraction(max(bound - weight, 0), bound) if bound else Fraction(0)


def left_out(proven: bool) -> str:
    """Return why a gang that fits on its own is pending. ``proven`` means that the weight is optimal."""
    return (
        "it does not fit together with all the gangs that start" if proven else "left out of the best placement found"
    )


def is_left_out(why: str) -> bool:
    """Return whether the solver's reason is only that it chose other gangs."""
    return why in (left_out(proven=True), left_out(proven=False))
