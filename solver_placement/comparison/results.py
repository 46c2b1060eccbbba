"""The results of a comparison: each policy's placement, its distance from the optimum, and what the studies found.

A policy's gap is its distance from the solver's bound, as a part of that bound. If the policy admits 6 gangs and at
most 8 fit, the gap is 1/4.
"""

# float: seconds only
from collections.abc import Mapping
from dataclasses import dataclass, field
from fractions import Fraction

from reference.cluster import NOTHING, Cluster, Placement, Resources
from reference.placement_metrics import PlacementMetrics
from solver_placement.answer import Objective, Solution
from solver_placement.comparison.baseline import ObjectiveGap, Standing
from solver_placement.comparison.idle_room import Deficit
from solver_placement.comparison.lazy_fields import lazy_fields
from solver_placement.comparison.losses import Losses
from solver_placement.comparison.preferences import (
    Moves,
    Preference,
)
from solver_placement.comparison.regrets import Regrets
from solver_placement.comparison.scarce_resource import amount_of, needed_by
from solver_placement.comparison.stranding import Stranding
from solver_placement.comparison.ties import Ties
from solver_placement.comparison.witness import Witness


@dataclass(frozen=True, slots=True)
class SamePodsOptimum:
    """The best placement that keeps every pod of a policy. Text shows it in place of one that starts fewer pods."""

    solution: Solution
    metrics: PlacementMetrics
    objective_gaps: tuple[ObjectiveGap, ...]
    busy_nodes: tuple[int, int]


@lazy_fields("regrets")
@dataclass(frozen=True, slots=True)
class PolicyResult:
    """One policy's result. ``refusals`` are its validation errors.

    ``gap`` is its distance from the bound in the first objective that has one. ``metrics`` is None for an invalid
    placement.
    """

    name: str
    placement: Placement
    objective: Objective
    gap: Fraction
    refusals: tuple[str, ...]
    seconds: float
    metrics: PlacementMetrics | None
    standing: Standing = field(default_factory=Standing)
    idle: Resources = NOTHING
    optimal_idle: Resources = NOTHING
    """The free resources under the best placement with the same evictions."""
    objective_gaps: tuple[ObjectiveGap, ...] = ()
    own_optimum: Solution | None = field(default=None, kw_only=True, repr=False)
    """The best placement, if the policy's configuration gives it other quotas or rules than the first policy."""
    ties: Ties | None = field(default=None, kw_only=True)
    """None if the policy breaks no ties at random."""
    preferences: tuple[Preference, ...] = field(default=(), kw_only=True)
    regrets: Regrets = field(default_factory=Regrets, kw_only=True)
    after_timeouts: Mapping[str, tuple[str, ...]] = field(default_factory=dict, kw_only=True)
    """The admitted gangs that start only after a timeout, each with the gangs that time out first."""
    doubts: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """By gang, why the real scheduler may decide otherwise than its model."""
    losses: Losses | None = field(default=None, kw_only=True)
    """What better packing would avoid. None for an invalid placement, and if no time was left."""
    busy_nodes: tuple[int, int] = field(default=(0, 0), kw_only=True)
    """The nodes with running or new pods, under the policy and under the best placement."""
    stranding: Stranding | None = field(default=None, kw_only=True)
    """Set if gangs wait only because of where the running pods are."""
    deficit: Deficit | None = field(default=None, kw_only=True)
    """What the nodes lack for the first of `waiting_gangs`, if counting shows that."""
    is_cut_short: bool = field(default=False, kw_only=True)
    """Whether ``losses`` or ``stranding`` is missing for lack of time."""
    same_pods: SamePodsOptimum | None = field(default=None, kw_only=True, repr=False)
    """Set if the optimum can be better only in nodes, and leaves out pods that the policy starts."""

    @property
    def is_valid(self) -> bool:
        """Whether the placement passes validation. If not, ``gap`` means nothing."""
        return not self.refusals

    @property
    def shown_gaps(self) -> tuple[ObjectiveGap, ...]:
        """The ``objective_gaps`` to show. Running more pods than the optimum is no loss in nodes."""
        return (self.same_pods or self).objective_gaps

    @property
    def worst_gap(self) -> Fraction:
        """The largest gap that was found among the outcomes of the policy's ties."""
        return self.ties.worst.gap if self.ties else self.gap

    @property
    def all_ties_tried(self) -> bool:
        """Whether no outcome of a tie has a larger gap than ``worst_gap``."""
        return self.ties is None or self.ties.is_complete

    @property
    def admitted_gangs(self) -> int:
        """The number of admitted gangs."""
        return len(self.placement.admitted)

    def waiting_gangs(self, cluster: Cluster, resource: str) -> list[str]:
        """Return the pending gangs by age. Those for which enough seems idle come first, because they puzzle most."""
        idle = amount_of(resource, self.idle)
        gangs = sorted(cluster.applications, key=lambda gang: (needed_by(gang, resource) > idle, gang.submitted))
        pending = self.placement.pending
        return list(dict.fromkeys((*(gang.name for gang in gangs if gang.name in pending), *pending)))


@lazy_fields("witness", "witness_note", "packing_witness")
@dataclass(frozen=True, slots=True)
class Comparison:
    """The results of the policies and of the solver.

    ``witness`` is for the first policy that falls short. If there is none, ``witness_note`` says why.
    """

    policies: tuple[PolicyResult, ...]
    solution: Solution
    solution_refusals: tuple[str, ...]
    solution_metrics: PlacementMetrics
    witness: Witness | None
    witness_note: str
    moves: Moves | None = field(default=None, kw_only=True)
    """Set if more gangs fit, or may fit, after running pods move."""
    packing_witness: Witness | None = field(default=None, kw_only=True)
    """The smallest case of a loss by packing. Unlike ``witness``, it may exist although the input has no gap."""

    @property
    def smallest_case(self) -> Witness | None:
        """The witness to show."""
        return self.packing_witness or self.witness

    @property
    def shown_solution(self) -> Solution:
        """The first policy's optimum to show."""
        return self._same_pods.solution if self._same_pods else self.solution

    @property
    def shown_metrics(self) -> PlacementMetrics:
        """The metrics of ``shown_solution``."""
        return self._same_pods.metrics if self._same_pods else self.solution_metrics

    @property
    def _same_pods(self) -> SamePodsOptimum | None:
        return self.policies[0].same_pods if self.policies else None

    def shown_beside(self, result: PolicyResult) -> Solution:
        """Return the optimum to show beside a policy. Policies with the same rules share that of the first."""
        if result.own_optimum is None:
            return self.shown_solution
        return result.same_pods.solution if result.same_pods else result.own_optimum

    @property
    def refused(self) -> bool:
        """Whether any placement fails validation."""
        return bool(self.solution_refusals) or any(p.refusals for p in self.policies)


def busy_nodes(cluster: Cluster, placement: Placement) -> int:
    """Count the nodes that could not be removed. The pod of a DaemonSet, which is pinned, would go with its node."""
    moved = {move.pod: move.target for move in placement.moves}
    bound = (*cluster.running, *(pod for pod in cluster.foreign if not pod.is_pinned))
    busy = {moved.get(pod.name, pod.node) for pod in bound if not pod.is_terminating}
    return len(busy.union(cell.node for cell in placement.assignments))
