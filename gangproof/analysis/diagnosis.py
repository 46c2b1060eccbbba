"""Why each gang is pending now, and whether waiting helps.

The cause comes from the scheduler's next cycles, in which no work ends and nothing times out. The outlook covers the
orders in which the work can then finish. No new gang arrives.
"""

# float: seconds only
from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING

from gangproof.analysis.outlook_results import BLOCKED, Diagnosis, Outlook, Prospects
from reference.cluster import Cluster
from reference.framework import PolicyRun

if TYPE_CHECKING:
    from gangproof.analysis.verification.analysis import Analysis


__all__ = ["BLOCKED", "Diagnosis", "Outlook", "Prospects", "prospects"]


def prospects(
    cluster: Cluster,
    policy: str,
    run: PolicyRun | None = None,
    *,
    options: Mapping[str, object] | None = None,
    gangs: Collection[str] | None = None,
    time_limit: float = 10.0,
    analysis: Analysis | None = None,
) -> Prospects:
    """Find the gangs that start at once under ``policy``, and diagnose the others, or only those among ``gangs``.

    ``run`` is the policy's result on ``cluster``, and ``analysis`` an analysis of both, if the caller has them.
    Outlooks still open after ``time_limit`` seconds are UNKNOWN.
    """
    # Many modules import this one only for its types.
    from gangproof.analysis.outlooks.diagnoses import Outlooks
    from gangproof.analysis.verification.analysis import Analysis

    return Outlooks(analysis or Analysis(cluster, policy, options, run), time_limit).prospects(gangs)
