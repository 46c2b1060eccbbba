"""The kinds of node that an autoscaler may launch."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from reference.cluster.node import Node, Taint
from reference.cluster.resources import Resources


@dataclass(frozen=True, slots=True)
class NodeType:
    """A kind of node, of which ``minimum`` to ``maximum`` may exist. None is unlimited.

    Existing nodes with this ``Node.node_type`` count towards both. ``price`` is the cost of one node, as a whole
    number of any unit, such as cents. Ray prefers a higher ``priority``. Raises ValueError for other values.
    """

    name: str
    capacity: Resources
    labels: Mapping[str, str] = field(default_factory=dict)
    taints: tuple[Taint, ...] = ()
    minimum: int = 0
    maximum: int | None = None
    price: int = 0
    priority: int = 0
    devices: tuple[str, ...] = ()
    """See ``Node.devices``."""

    def __post_init__(self) -> None:
        if self.minimum < 0 or (self.maximum is not None and self.maximum < self.minimum):
            raise ValueError(f"node type {self.name!r}: from {self.minimum} to {self.maximum} nodes")
        if self.price % 1:
            raise ValueError(
                f"node type {self.name!r}: the price {self.price} is no whole number; give prices in cents"
            )
        object.__setattr__(self, "price", int(self.price))  # the solver takes no 3.0
        if self.price < 0:
            raise ValueError(f"node type {self.name!r}: the price {self.price} is below 0")

    def node(self, name: str) -> Node:
        """Return a node of this type."""
        return Node(name, self.capacity, self.labels, self.taints, node_type=self.name, devices=self.devices)
