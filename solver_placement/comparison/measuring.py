"""Runs a policy, has its placement validated, and measures its *gap*: how far it is from the solver's bound.

For example, a policy admits the weight 6, and the solver proves that no placement admits more than 8. The gap is 1/4.
A `Baseline` is the question to the solver by which one placement is measured.
"""

# float: seconds only
import time
from dataclasses import dataclass, replace
from fractions import Fraction

from reference.cluster import Cluster, Placement
from reference.placement_metrics import idle_resources, measure
from reference.validate import validate
from solver_placement.answer import Objective, Solution, Unsound, gap
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.results import PolicyResult, busy_nodes
from solver_placement.comparison.witness import Policy, weight_of


@dataclass(frozen=True, slots=True, kw_only=True)
class TimedRun:
    """One run of a policy. ``refusals`` are the validator's objections to its placement."""

    placement: Placement
    objective: Objective
    refusals: tuple[str, ...]
    seconds: float

    @property
    def valid_part(self) -> Placement:
        """The placement, or an empty one if the validator objects to it."""
        return Placement((), ()) if self.refusals else self.placement


def timed_run(cluster: Cluster, policy: Policy) -> TimedRun:
    """Run a policy, and validate its placement."""
    began = time.monotonic()
    placement = policy(cluster)
    seconds = time.monotonic() - began
    return TimedRun(
        placement=placement,
        objective=Objective(weight_of(cluster, placement), placement.nodes_used()),
        refusals=tuple(str(violation) for violation in validate(cluster, placement)),
        seconds=seconds,
    )


def result_of(name: str, run: TimedRun, baseline: Baseline, best: Solution) -> PolicyResult:
    """Return a policy's result with its gaps. Raises Unsound if a valid placement beats the solver's bound."""
    result = PolicyResult(
        name=name,
        placement=run.placement,
        objective=run.objective,
        gap=Fraction(0),
        refusals=run.refusals,
        seconds=run.seconds,
        metrics=None,
    )
    if run.refusals:
        return replace(result, gap=gap(run.objective.weight, best.bound))

    standing, cluster = baseline.standing(best), baseline.cluster
    # Objectives are compared in order, one phase each. ``open_phase`` is the first whose value is not the bound. A gap
    # of 0 there means that the value is beyond the bound. That is a fault of the solver if ``baseline.start`` is set,
    # which is the policy's placement as a solution of the solver's question.
    phase = standing.open_phase
    if baseline.start and phase and not phase.gap:
        what = "weight" if phase.name == "admission" else phase.name
        raise Unsound(
            f"{name} has {what} {phase.value}, which passes validation, but the solver's bound is {phase.bound}"
        )
    return replace(
        result,
        gap=standing.gap,
        metrics=measure(cluster, run.placement),
        standing=standing,
        idle=idle_resources(cluster, run.placement),
        optimal_idle=idle_resources(cluster, best.placement),
        objective_gaps=baseline.objective_gaps(best),
        busy_nodes=(busy_nodes(cluster, run.placement), busy_nodes(cluster, best.placement)),
    )
