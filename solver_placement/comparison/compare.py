"""Compare policies with the optimum on one input.

Every placement, including the solver's, is checked by ``reference.validate``. An invalid one is reported, not compared.
"""

# float: seconds only
from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from fractions import Fraction

from reference.cluster import NOTHING, Cluster, Placement, Resources
from reference.placement_metrics import PlacementMetrics, idle_resources, measure
from reference.validate import validate
from solver_placement.answer import Objective, Solution, gap
from solver_placement.classes.problem import Unsound
from solver_placement.classes.sizes import check_sizes
from solver_placement.comparison.witness import Policy, Search, Witness, find_witness, weight_of
from solver_placement.comparison.yardstick import ObjectiveGap, Standing, Yardstick
from solver_placement.solve import DEFAULT

WITNESS_SHARE = 4
"""1/WITNESS_SHARE of the time is reserved for the witness."""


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

    @property
    def admitted_gangs(self) -> int:
        """The number of admitted gangs."""
        return len(self.placement.admitted)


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

    @property
    def refused(self) -> bool:
        """Whether any placement fails validation."""
        return bool(self.solution_refusals) or any(p.refusals for p in self.policies)


def compare(
    cluster: Cluster,
    policies: Mapping[str, Policy],
    time_limit: float = 60.0,
    *,
    method: str = "auto",
    seed: int = 0,
    objectives: Sequence[str] = (),
    witness: bool = True,
) -> Comparison:
    """Run each of ``policies`` (name -> scheduler) on ``cluster``, and the solver from the best of their placements.

    Policies that evict different pods are each measured against their own optimum; ``solution`` is that of the first.
    ``time_limit`` is in seconds, for everything; a policy is not interrupted, and the solver has at least a third of
    the time. Raises what ``solve`` raises, and Unsound if a valid placement is beyond the solver's bound.
    """
    check_sizes(cluster.applications)
    names, deadline = tuple(objectives) or DEFAULT, time.monotonic() + time_limit
    runs = {name: _run(cluster, policy) for name, policy in policies.items()}
    nothing = Yardstick(cluster, Placement((), ()), names)
    yardsticks = {name: nothing if r.refusals else Yardstick(cluster, r.placement, names) for name, r in runs.items()}
    questions = {each.key: each for each in yardsticks.values() or [nothing]}
    seconds = max(deadline - time.monotonic() - witness * time_limit / WITNESS_SHARE, time_limit / 3) / len(questions)
    optima = {
        key: q.solve(yardsticks.values(), time_limit=seconds, method=method, seed=seed) for key, q in questions.items()
    }
    results = tuple(_result(name, runs[name], each, optima[each.key]) for name, each in yardsticks.items())
    first = next(iter(questions))
    solution = optima[first]
    refused = tuple(str(violation) for each in optima.values() for violation in each.refusals)
    found, note = None, "the search was skipped"
    if witness:
        left = max(deadline - time.monotonic(), 0.0)
        found, note = _witness(cluster, policies, results, solution, left, seed, names)
    return Comparison(results, solution, refused, measure(questions[first].cluster, solution.placement), found, note)


def _result(name: str, run: _Run, yardstick: Yardstick, best: Solution) -> PolicyResult:
    if run.refusals:
        left = gap(run.objective.weight, best.bound)
        return PolicyResult(name, run.placement, run.objective, left, run.refusals, run.seconds, None)
    standing, cluster = yardstick.standing(best), yardstick.cluster
    if yardstick.start and (phase := standing.open_phase) and not phase.gap:
        what = "weight" if phase.name == "admission" else phase.name
        raise Unsound(
            f"{name} has {what} {phase.value}, which passes validation, but the solver's bound is {phase.bound}"
        )
    idle, least = (idle_resources(cluster, each) for each in (run.placement, best.placement))
    metrics, gaps = measure(cluster, run.placement), yardstick.objective_gaps(best)
    return PolicyResult(
        name, run.placement, run.objective, standing.gap, (), run.seconds, metrics, standing, idle, least, gaps
    )


@dataclass(frozen=True, slots=True)
class _Run:
    placement: Placement
    objective: Objective
    refusals: tuple[str, ...]
    seconds: float


def _run(cluster: Cluster, policy: Policy) -> _Run:
    began = time.monotonic()
    placement = policy(cluster)
    seconds = time.monotonic() - began
    refusals = tuple(str(violation) for violation in validate(cluster, placement))
    return _Run(placement, Objective(weight_of(cluster, placement), placement.nodes_used()), refusals, seconds)


def _witness(
    cluster: Cluster,
    policies: Mapping[str, Policy],
    results: tuple[PolicyResult, ...],
    solution: Solution,
    seconds: float,
    seed: int,
    objectives: tuple[str, ...],
) -> tuple[Witness | None, str]:
    """Return the witness for the first policy that falls short, or the reason why there is none."""
    short = [r for r in results if r.standing.falls_short]
    if not short:
        proven = not any(r.gap or r.refusals for r in results)
        return None, "every policy reaches the optimum" if proven else "no better placement was found"
    first = short[0]
    witness = find_witness(
        cluster,
        Search(first.name, policies[first.name], seconds, seed, objectives=objectives),
        proven=first.standing.proven,
        cost=first.seconds + solution.seconds,
    )
    if witness is None and not seconds:
        return None, (
            "the time limit was reached before the search began. Raise --time-limit, or run again if this was the "
            "first run on this machine, which also compiles the solver"
        )
    if witness is None:
        limit = f"{seconds:.0f} s" if seconds >= 1 else "the rest of the time limit"
        return None, f"no part of the input on which {first.name} provably falls short was found within {limit}"
    return witness, ""
