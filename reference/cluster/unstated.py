"""The capacities of a planned node whose description leaves them out, as `--nodes 2:gpu=8` does with CPUs.

Such a node does not limit what it does not state. A Node object must state an amount, so it gets one that no real
machine has. That amount is our invention: it must not reach a manifest, a patch or a page.
"""

from typing import Final

from reference.cluster.node import Node
from reference.cluster.resources import MEMORY, PODS, VCORE

AMPLE: Final = {VCORE: 10_000 * 1000, MEMORY: 100 * 2**40, PODS: 10_000}
"""In base units: 10,000 cores, 100Ti and 10,000 pods."""


def is_unstated(node: Node, resource: str) -> bool:
    """Return whether the node's capacity of this resource only stands for "no limit"."""
    return resource in AMPLE and node.capacity.amount(resource) == AMPLE[resource]
