"""Compares policies with the optimum on a snapshot, for ``compare`` and ``review``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from gangproof.systems import default_policy, run_scheduler
from reference.cluster import Caveat, Cluster, Placement
from reference.cluster.features import Feature, reduce_with_caveats
from reference.cluster.flavor_quota import needs_flavors
from reference.framework import PolicyRun, get_policy
from reference.framework.policy import with_gangs_on_hold
from solver_placement.comparison.compare import Comparison, compare
from solver_placement.comparison.witness import Policy
from solver_placement.comparison.yardstick import decisive, fair_objectives
from solver_placement.reservations import reservation_caveats
from solver_placement.solve import supported_features


@dataclass(frozen=True, slots=True)
class Compared:
    """``cluster`` is the question that all answer: the snapshot without the rules that one of them does not support."""

    cluster: Cluster
    comparison: Comparison
    objectives: tuple[str, ...]
    caveats: tuple[Caveat, ...]
    runs: Mapping[str, PolicyRun]
    policies: Mapping[str, Policy]


def compare_policies(
    cluster: Cluster,
    policies: Sequence[str] = (),
    options: Mapping[str, object] | None = None,
    *,
    objectives: Sequence[str] = (),
    time_limit: float = 60.0,
    quick: bool = False,
) -> Compared:
    """Compare ``policies``, by default the cluster's own scheduler, with the optimum. Raises InputError.

    Without ``objectives``, priorities come first. ``quick`` skips the witness and the search for the fewest nodes.
    """
    names = tuple(policies) or (default_policy(cluster),)
    chosen = tuple(objectives) or (decisive(fair_objectives(cluster)) if quick else fair_objectives(cluster))
    engines = {name: get_policy(name).supported(options) for name in names}
    caveats = list(cluster.caveats)
    summing = [name for name, known in engines.items() if Feature.FLAVORS not in known]
    if 0 < len(summing) < len(engines) and needs_flavors(cluster):
        text = f"beside {summing[0]}, kueue runs on summed quotas and does not predict Kueue: compare it alone"
        caveats.append(Caveat("--policy", text))
    # Without --objective, priorities are either used or all equal.
    engines["the solver"] = supported_features(objectives or ("priority",))
    for who, known in engines.items():
        cluster, dropped = reduce_with_caveats(cluster, known, who)
        caveats += dropped
    runs: dict[str, PolicyRun] = {}

    def runner(name: str) -> Policy:
        def place(part: Cluster) -> Placement:
            run = run_scheduler(part, name, options)
            runs.setdefault(name, run)  # later calls are on parts of the cluster
            return run.placement

        return place

    runners = {name: runner(name) for name in names}
    found = compare(cluster, runners, time_limit, objectives=chosen, witness=not quick)
    best = replace(found.solution, placement=with_gangs_on_hold(cluster, found.solution.placement))
    caveats += [caveat for run in runs.values() for caveat in run.caveats]
    caveats += reservation_caveats(cluster, {name for run in runs.values() for name in run.placement.released})
    return Compared(cluster, replace(found, solution=best), chosen, tuple(dict.fromkeys(caveats)), runs, runners)
