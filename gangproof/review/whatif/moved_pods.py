"""Checks whether an answer depends on the order in which a drain's pods outside the queues are replaced.

The model gives each replacement the emptiest node, in one order. An answer stands if it is the same without these
pods, and with each of them on every node that some order may give it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.review.whatif.changes import Changed
from gangproof.review.whatif.missed_losses import TIMED_OUT, outcomes
from reference.cluster import Caveat, Cluster, Effect, RunningPod
from reference.cluster.edits import with_foreign, without_foreign
from reference.cluster.resources import dominant_share
from reference.errors import series

REPLACEMENT_ORDER: Final = "replacement order"


def with_order_caveats(found: Changed, gangs: Sequence[str], seconds: float) -> Changed:
    """Add a caveat for each of the gangs whose answer may differ in another order."""
    cluster = found.cluster
    pods = [pod for pod in found.after.cluster.foreign if pod.node in found.drained and pod.name in found.requeued]
    moved = {pod.name for pod in pods}.intersection(pod.name for pod in cluster.foreign)
    if not (gangs and moved) or len({(pod.resources, pod.constraints, pod.lifetime) for pod in pods}) < 2:
        return found
    emptiest = without_foreign(cluster, moved)
    copies = list(_on_possible_nodes(emptiest, pods))
    if len(copies) == len(moved):  # each pod has one possible node, and has got it
        return found
    answers = [outcomes(each, gangs, seconds / 3)[0] for each in (cluster, emptiest, with_foreign(emptiest, copies))]
    text = f"the free room depends on the order in which {series(sorted(pod.name for pod in pods))} are replaced"
    caveats = list(cluster.caveats)
    for name in gangs:
        own = {each.get(name) for each in answers}
        if len(own) > 1 or TIMED_OUT in own:
            caveats.append(Caveat(REPLACEMENT_ORDER, text, name, effects=Effect.BLOCKS | Effect.ADMITS))
    return replace(found, cluster=replace(cluster, caveats=tuple(caveats)))


def _on_possible_nodes(cluster: Cluster, pods: Sequence[RunningPod]) -> Iterator[RunningPod]:
    """Each of n pods gets one of the n emptiest nodes that it fits, because the others leave one of those as it is."""
    free = cluster.free_by_node()
    nodes = sorted(cluster.nodes, key=lambda n: (dominant_share(n.capacity - free[n.name], n.capacity), n.name))
    for pod in pods:
        fitting = [n for n in nodes if n.admits(pod.constraints) and n.counted(pod.resources).fits_in(free[n.name])]
        for node in fitting[: len(pods)]:
            yield replace(pod, name=f"{pod.name} on {node.name}", node=node.name)
