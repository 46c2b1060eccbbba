"""The JSON of ``compare`` for Ray's autoscaler. It has the keys of any other comparison where they apply."""

from gangproof.output.json_views import DIAGNOSTICS, At, View, each
from gangproof.placements.json import PHASE, PLACEMENT, SOLUTION
from gangproof.placements.launches.record import LaunchRecord
from gangproof.placements.wording.placement import VALIDATION_KEY


def _weight(result: LaunchRecord) -> int:
    return len(result.placement.admitted)


def _nodes_used(result: LaunchRecord) -> int:
    return result.placement.nodes_used()


_OPTIMUM = View(
    "BestLaunches",
    "The best placement. objective and bound count admitted gangs.",
    At("solution", SOLUTION),
    "solution.launched solution.refusals",
    launches="best_launches",
    phases=each("solution.phases", PHASE),
)
_RAY = View(
    "RayPolicy",
    """Ray's decision. gap refers to the admitted gangs, and shortfall to the first objective in which it is worse.
    doubts are the demand and the node types about which the input says too little.
    own_optimum is the best placement under this row's configuration.""",
    "gap is_valid shortfall doubts launches refusals",
    At("placement", PLACEMENT),
    name="name",
    objective=_weight,
    nodes_used=_nodes_used,
    launched="launches.nodes",
    own_optimum=_OPTIMUM,
)
COMPARE_RAY = View(
    "RayCompareAnswer",
    "One decision of Ray's autoscaler beside the optimum.",
    "objectives assumptions cautions caveats warnings release",
    DIAGNOSTICS,
    VALIDATION_KEY,
    policies=each("comparisons", _RAY),
    optimal=_OPTIMUM,
)
