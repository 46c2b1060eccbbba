"""What every description of a Ray cluster is read into, and the readers of its numbers.

A RayCluster, a cluster YAML and the output of ``ray status`` each list kinds of node, such as "gpu: 8 GPUs, at most 4
of them". ``kuberay`` and ``launcher`` turn them into ``RayNodes``: those node types, and the idle nodes that the
cluster starts with unless a request lists its instances.
"""

# float: Ray's timeouts are doubles, and decide no capacity

from collections.abc import Callable
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Final

from reference.manifests.quantity import INT64_MAX, QuantityError, parse_quantity
from reference.parsing.document import Field
from reference.schedulers.ray.arithmetic import Amount, Arithmetic
from reference.schedulers.ray.request import Instance, NodeKind, NodeTypeConfig

MAX_COUNT: Final = 1_000_000
"""The most nodes of one type. It also stands for no limit."""
DEFAULT_IDLE_SECONDS: Final = 300.0
"""The idle timeout of the cluster launcher."""
_FINEST: Final = 10_000
"""Ray counts resources in ten-thousandths."""


@dataclass(frozen=True, slots=True)
class RayNodes:
    """The node types of a cluster file in file order, and its initial nodes."""

    node_types: dict[str, NodeTypeConfig]
    max_num_nodes: int
    idle_timeout_s: float
    instances: tuple[Instance, ...]
    source: Field
    autoscales: bool = True
    is_inferred: bool = False
    """Whether the types and their limits only describe the nodes of ``ray status``."""
    instance_types: dict[str, str] = field(default_factory=dict)
    """By node type, the instance type from which the provider takes the resources that it does not declare."""


class Amounts:
    """Reads amounts of resources into the numbers of one ``Arithmetic``."""

    def __init__(self, arithmetic: Arithmetic) -> None:
        self._arithmetic = arithmetic

    def of(self, resources: Field) -> dict[str, Amount]:
        """Read a mapping of resources to plain numbers."""
        return {name: self._counted(stated, read_number(stated, "0 or more")) for name, stated in resources.members()}

    def quantity(self, stated: Field, units: int = _FINEST) -> Amount:
        """Read a quantity of Kubernetes, rounded up to one part in ``units``."""
        try:
            parts = parse_quantity(stated.scalar("a quantity"), units)
        except QuantityError as error:
            raise stated.error(error.expected, error.problem) from None
        return self._counted(stated, Decimal(parts) / units)

    def _counted(self, stated: Field, value: int | Decimal) -> Amount:
        amount = self._arithmetic.amount(value)
        if amount is None:
            raise stated.error("at most four decimals")
        return amount


def idle_node(kind: NodeTypeConfig, number: int, *, is_head: bool = False) -> Instance:
    """Return a running node of this type that has nothing to do."""
    name = "head" if is_head else f"{kind.name}-{number}"
    total = dict(kind.resources)
    role = NodeKind.HEAD if is_head else NodeKind.WORKER
    return Instance(name, kind.name, total=total, available=total, labels=kind.labels, kind=role)


def read_number(stated: Field, expected: str) -> int | Decimal:
    """Read a number that is not negative."""
    value = stated.value
    if (type(value) is not int and not isinstance(value, Decimal)) or not 0 <= value <= INT64_MAX:
        raise stated.error(expected)
    return value


def read_count(stated: Field) -> int:
    """Read a number of nodes or seconds."""
    return stated.integer(0, MAX_COUNT)


def read_priority(stated: Field) -> int:
    """Read the priority of a node type."""
    return stated.integer(-INT64_MAX, INT64_MAX)


def at_least(least: int, what: str) -> Callable[[Field], int]:
    """Return a reader of a maximum, which must not be below the minimum that is called ``what``."""
    return lambda stated: stated.integer(least, MAX_COUNT, f"a whole number, at least {what} ({least})")
