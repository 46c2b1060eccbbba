"""The JSON of ``compare --samples``."""

from __future__ import annotations

from gangproof.output.json_views import View, each

_POLICY = View(
    "RankedPolicy",
    """loss, worst_loss and waiting_gangs are shares from 0 to 1. In optimal_samples, every gang starts. A policy with a
    failure has no rank.""",
    "name rank loss worst_loss waiting_gangs optimal_samples failure setting worst_case samples",
)
RANKING = View(
    "RankingAnswer",
    """The policies, best first, on the same random workloads. Each fits, and is one burst onto idle nodes. GPUs and
    CPUs are in thousandths. ended_by is set if samples or worst cases are missing. doubts has the jobs about which the
    real scheduler may decide otherwise than its model, with the reason.""",
    "resource samples seed shapes fill ended_by doubts dropped_rules caveats warnings release",
    policies=each("policies", _POLICY),
)
