"""The JSON of ``fuzz``."""

from collections.abc import Mapping
from typing import Any

from gangproof.output.json_views import At, View
from gangproof.placements.fuzz.record import FuzzRecord
from gangproof.placements.json import PLACEMENT
from reference.cluster import Cluster
from reference.framework.findings import ACCEPTABLE, Check
from reference.manifests.native.write import to_native
from solver_placement.fuzzing.traces import to_native_trace


def _native(cluster: Cluster) -> Mapping[str, Any]:
    return to_native(cluster, omit_defaults=True)


def _untested(result: FuzzRecord) -> list[str]:
    return [each.name.lower() for each in result.untested]


def _accepted(result: FuzzRecord) -> dict[str, int]:
    return {each.name.lower(): count for each, count in result.counted.items() if each in ACCEPTABLE}


def _needless_evictions(result: FuzzRecord) -> int:
    return result.counted.get(Check.NEEDLESS_EVICTION, 0)


_FAILURE = View(
    "Failure",
    """kind is the first violated rule or check, a crash or a timeout. cluster is in the native format, so it can be an
    INPUT. A failure in a history has a trace for simulate, and no placement.""",
    "kind messages",
    cluster=At("cluster", _native),
    trace=At("trace", to_native_trace),
    placement=At("placement", PLACEMENT),
)
_WITNESS = View(
    "GapWitness",
    "A small cluster with the worst gap.",
    "minimal weight",
    optimal_weight="solution.objective.weight",
    cluster=At("cluster", _native),
    placement=At("placement", PLACEMENT),
    optimal=At("solution.placement", PLACEMENT),
)
_GAP = View(
    "Gap",
    "The share of the optimal weight that the policy does not admit, in a sample of the clusters.",
    "compared suboptimal mean worst",
    witness=At("witness", _WITNESS),
)
_PACKING_WITNESS = View(
    "PackingWitness",
    "A small cluster that loses by packing alone. repacked also starts the gangs of packing_loss.",
    "minimal",
    packing_loss="loss",
    cluster=At("cluster", _native),
    placement=At("placement", PLACEMENT),
    repacked=At("repacked", PLACEMENT),
)
_PACKING = View(
    "Packing",
    "The number of clusters in a sample that have the packing_loss and the passed_over of compare.",
    "compared with_packing_loss with_passed_over",
    order_assumed="is_order_assumed",
    witness=At("witness", _PACKING_WITNESS),
)
FUZZ = View(
    "FuzzAnswer",
    """A policy on generated clusters and histories. outcome is passed, violated, unknown, or vacuous if it placed no
    pod. untested are the rules of no cluster. accepted and needless_evictions count clusters and histories.
    doubt says why it is unknown, unless the time limit is the reason.""",
    "policy outcome seed exhaustive clusters declared_partial file seconds histories calls evicting_calls trace_file",
    resources_only="resources_only",
    doubt="doubt",
    accepted=_accepted,
    needless_evictions=_needless_evictions,
    minimal="is_minimal",
    untested=_untested,
    failure=At("failure", _FAILURE),
    gap=At("gap", _GAP),
    packing=At("packing", _PACKING),
)
