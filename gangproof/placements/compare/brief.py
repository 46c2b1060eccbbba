"""The brief comparison of a cluster's scheduler with the optimum that is a part of ``review``.

It seeks no smallest example of a loss, tries few outcomes of random ties, and of the input's preferences measures only
topology.
"""

import time
from collections.abc import Mapping, Sequence

from gangproof.analysis.profiles.registry import default_policy
from gangproof.placements.compare.contenders import rows_of
from gangproof.placements.compare.record import Compared
from gangproof.placements.compare.running import compare_rows, with_settings_tried
from gangproof.placements.compare.study_plan import LEAST_RUNS, SETTINGS_SHARE
from gangproof.placements.compare.tie_outcomes import BRIEF
from reference.cluster import Cluster
from solver_placement.comparison.baseline import decisive, fair_objectives
from solver_placement.comparison.preferences import stated_preferences
from solver_placement.comparison.settings import Studies


def compare_policies(
    cluster: Cluster,
    policies: Sequence[str] = (),
    options: Mapping[str, object] | None = None,
    *,
    objectives: Sequence[str] = (),
    time_limit: float = 60.0,
    quick: bool = False,
) -> Compared:
    """Compare ``policies``, by default the cluster's own scheduler, with the optimum, briefly. Raises InputError.

    Without ``objectives``, priorities come first. ``quick`` skips the regrets and the search for the fewest nodes.
    """
    rows = rows_of([(name, {}) for name in policies or [default_policy(cluster)]], options, cluster)
    chosen = tuple(objectives) or (decisive(fair_objectives(cluster)) if quick else fair_objectives(cluster))
    preferences = [name for name in stated_preferences(cluster, chosen) if name == "topology"]
    studies = Studies(preferences, regrets=not quick, losses=True, spare_seconds=time_limit * SETTINGS_SHARE)
    deadline = time.monotonic() + time_limit
    found = compare_rows(rows, chosen, time_limit, studies, BRIEF, seed=0, witness=False)
    return with_settings_tried(rows, found, time_limit, deadline, least_runs=0 if quick else LEAST_RUNS)
