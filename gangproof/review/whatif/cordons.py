"""Compares removing the drained nodes with leaving them cordoned, which is all that ``kubectl drain`` does."""

from dataclasses import replace
from typing import Final

from gangproof.analysis.verification.budget import time_share
from gangproof.review.whatif.changes import Changed
from gangproof.review.whatif.missed_losses import TIMED_OUT, outcomes
from reference.cluster import Caveat, Cluster, Effect
from reference.cluster.node import CORDON
from reference.errors import sample

CORDONED_NODE: Final = "cordoned node"


def with_cordon_caveats(found: Changed, seconds: float) -> Changed:
    """Add a caveat for each gang whose answer differs while the drained nodes stay in the cluster."""
    cluster = found.cluster
    if not (found.drained and cluster.applications and _counts_cordoned_nodes(cluster)):
        return found
    drained = (node for node in found.after.cluster.nodes if node.name in found.drained)
    cordoned = (replace(node, schedulable=False, taints=(*node.taints, CORDON)) for node in drained)
    waiting = sorted(app.name for app in cluster.applications)
    with time_share(1 / 2):
        removed, _ = outcomes(cluster, waiting, seconds / 2)
    kept, _ = outcomes(replace(cluster, nodes=(*cluster.nodes, *cordoned)), waiting, seconds / 2)
    caveats = []
    for name in waiting:
        if TIMED_OUT in (kept.get(name), removed.get(name)):
            effect = "and the time ran out before the effect of that was known"
        elif name in kept and name in removed and kept[name] != removed[name]:
            effect = (
                f"and while that node exists, the answer for {name} changes from '{removed[name]}' to '{kept[name]}'"
            )
        else:
            continue
        text = f"kubectl drain leaves {sample(list(found.drained))} cordoned, {effect}"
        caveats.append(Caveat(CORDONED_NODE, text, name, effects=Effect.BLOCKS | Effect.ADMITS))
    return replace(found, cluster=replace(cluster, caveats=(*cluster.caveats, *caveats)))


def _counts_cordoned_nodes(cluster: Cluster) -> bool:
    """Volcano and YuniKorn add them to the cluster's total, and a topology spread counts their domains."""
    groups = (group for app in cluster.applications for group in app.task_groups)
    return cluster.system in ("volcano", "yunikorn") or any(each.neighbours.has_required_rules for each in groups)
