"""Chooses what ``compare`` finds out beside the gaps, and divides its time limit among those *studies*.

The optimum comes first. Other *settings* of a policy that loses are tried last, so a share is kept for them. On many
nodes, two searches could take all the time, and are capped: that for the fewest nodes, which only breaks ties, and that
for the *witness*, the smallest input with the same loss. Of 60 seconds, these three get 6, 10 and 10.
"""

import time
from collections.abc import Sequence

from gangproof.placements.compare.lineup import Lineup
from reference.framework.registry import is_external
from solver_placement.comparison.preferences import stated_preferences
from solver_placement.comparison.settings import MANY_NODES, Studies

SETTINGS_SHARE = 0.1
"""The part of the time limit that is kept for the few runs with other settings."""
LEAST_RUNS = 1
"""However large the input, this many settings are tried if there is time."""
_SIDE_SHARE = 1 / 6
"""On many nodes, the part of the time limit for the objective ``nodes``, and again for the witness. On 2,000 nodes,
most of these searches finish within it."""


def choose_studies(
    lineup: Lineup,
    goals: Sequence[str],
    named: Sequence[str],
    time_limit: float,
    *,
    began: float,
    regrets: bool,
    resource: str | None,
) -> Studies:
    """Say what to find out beside the gaps, and in what time. ``named`` are the objectives that the caller gave."""
    preferences = dict.fromkeys(name for row in lineup.rows for name in stated_preferences(row.cluster, goals))
    is_large = len(lineup.snapshot.nodes) > MANY_NODES
    side_limit = time_limit * _SIDE_SHARE if is_large else None
    return Studies(
        list(preferences),
        moves=True,
        regrets=regrets,
        losses=True,
        resource=resource,
        tie_break_limit=None if named else side_limit,
        witness_limit=side_limit,
        spare_seconds=time_limit * SETTINGS_SHARE,
        # Reading a small input takes only the time of our imports, which must not use up a short limit.
        spent_seconds=time.monotonic() - began if is_large else 0,
        # Of equal amounts, prefer more gangs, unless the caller has asked for the fewest nodes.
        most_gangs="nodes" not in named,
        # The witness is sought only when it is first read, except with a user's (external) policy. That may have been
        # edited by then, and its errors belong to this call.
        defers_witness=not any(is_external(row.policy) for row in lineup.rows),
        moves_whole_jobs=lineup.is_of_slurm,
    )


def leaving_time_for_the_witness(deadline: float, studies: Studies) -> float:
    """Return the deadline for trying settings, made earlier by the time that the witness will need later.

    The settings still get their ``spare_seconds`` from this moment on, but never past ``deadline``.
    """
    after_spare_seconds = time.monotonic() + studies.spare_seconds
    return min(deadline, max(deadline - (studies.witness_limit or 0), after_spare_seconds))
