"""FGD's measure of fragmentation, as its paper defines it."""

from collections.abc import Mapping, Sequence

from reference.cluster import Node, Resources
from reference.framework.fragmentation import PodClass, unusable


def node_fragmentation(node: Node, free: Mapping[str, int], devices: Sequence[int], pod: PodClass, gpu: str) -> int:
    """Return F_n(m) in thousandths of a GPU, from the node's ``free`` resources and free ``devices``."""
    asked = pod.request.amount(gpu)
    others = node.counted(Resources({name: amount for name, amount in pod.request.items() if name != gpu}))
    if asked == 0 or not node.admits(pod.constraints) or not others.fits_in(Resources(free)):
        return sum(devices)
    return unusable(asked, devices)
