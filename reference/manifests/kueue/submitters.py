"""Finds the RayJobs whose submitter gets no node, because Kueue leaves out the tolerations of its flavor.

Kueue writes a flavor into the pod templates of a job. Before 0.17.7 and 0.18.3, it skips a submitter that has no
template. The model gives every pod set its flavor, so the start of such a job is in doubt if the submitter needs that.
"""

from collections.abc import Iterator
from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import KUEUE_GIVES_FLAVOR_TO_SUBMITTER

SUBMITTER_TEMPLATE: Final = "submitterPodTemplate"


def submitter_doubts(builder: ClusterBuilder) -> Iterator[Caveat]:
    """Yield a caveat for each gang with a default submitter that no node takes without further tolerations."""
    if not KUEUE_GIVES_FLAVOR_TO_SUBMITTER.is_ahead_of(builder.release):
        return
    text = (
        f"Kueue {'.'.join(map(str, builder.release))} does not give the flavor's tolerations to the submitter of a "
        f"RayJob without a {SUBMITTER_TEMPLATE}: add one, or upgrade to 0.17.7 or 0.18.3 (kueue#12644)"
    )
    for gang, pods in builder.collection.derived.members.items():
        for pod in filter(_is_default_submitter, pods):
            if _needs_tolerations(pod, builder):
                # A pod that exists shows its tolerations, so the model is right about it.
                yield Caveat(SUBMITTER_TEMPLATE, text, gang, effects=Effect.NONE if pod.is_live else Effect.BLOCKS)


def _is_default_submitter(pod: Pod) -> bool:
    job = pod.workload
    if job is None or job.source.kind != "RayJob" or job.source.spec.get(SUBMITTER_TEMPLATE) is not None:
        return False
    return pod.is_waiting and pod.role == "submitter"


def _needs_tolerations(pod: Pod, builder: ClusterBuilder) -> bool:
    """Return whether every node that is large enough keeps the pod away, and some do so with a taint."""
    shape = builder.shapes.of(pod)
    nodes = [node for node in builder.nodes.values() if node.counted(shape.request).fits_in(node.capacity)]
    return any(node.taints for node in nodes) and not any(node.admits(shape.constraints) for node in nodes)
