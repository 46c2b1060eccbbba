"""Computes the best placement on a snapshot."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import solver_placement
from reference.cluster import Cluster
from reference.cluster.features import reduce_with_caveats
from reference.framework.policy import with_gangs_on_hold
from solver_placement.reservations import reservation_caveats
from solver_placement.solve import supported_features


def place(
    cluster: Cluster, *, gangs: Sequence[str] = (), objectives: Sequence[str] = (), launch: bool = False, **options: Any
) -> solver_placement.Solution:
    """Place ``gangs``, by default all that wait. The result's cluster has a caveat for each rule that was ignored."""
    reduced, dropped = reduce_with_caveats(cluster, supported_features(objectives, launch=launch), "the solver")
    if gangs:
        from solver_placement.explain import waiting_gang

        chosen = {app.name: app for app in (waiting_gang(reduced, name) for name in gangs)}
        reduced = replace(reduced, applications=tuple(chosen.values()))
    solution = solver_placement.solve(reduced, objectives=objectives, launch=launch, **options)
    answered = replace(solution.cluster, caveats=(*cluster.caveats, *dropped, *reservation_caveats(reduced)))
    return replace(solution, cluster=answered, placement=with_gangs_on_hold(reduced, solution.placement))
