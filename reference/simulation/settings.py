"""The settings of a simulation: failures, prices and the autoscaler."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from reference.cluster import Node, Resources
from reference.simulation.clock import MS_PER_HOUR

INSTANCE_TYPE = "node.kubernetes.io/instance-type"
ONE = 1_000_000
"""Prices are in millionths of the currency's unit."""


@dataclass(frozen=True, slots=True)
class NodeTypeSettings:
    """A node type that an autoscaler may launch: its resources in base units, and the bounds on its count."""

    name: str
    resources: Resources
    most: int
    least: int = 0
    labels: Mapping[str, str] = field(default_factory=dict)
    launch_ms: int = 60_000
    devices: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class AutoscalerSettings:
    """An autoscaler that runs every ``interval_ms``, and terminates nodes after ``idle_timeout_ms``."""

    node_types: tuple[NodeTypeSettings, ...]
    interval_ms: int = 5_000
    idle_timeout_ms: int = 300_000


@dataclass(frozen=True, slots=True)
class Settings:
    """The settings of a run. Times are in milliseconds.

    ``pod_mtbf_ms`` and ``node_mtbf_ms`` are the mean times between failures of one pod or node, or None for no
    failures. A failed node returns after ``node_repair_ms``, unless an autoscaler launched it. A gang that loses a pod
    restarts its work, for at most ``attempts`` attempts.

    ``prices`` are millionths per node-hour, by the label ``type_label`` or the launched type, with a default price of
    1. The run ends when no job has changed for ``patience_ms`` and only background events remain.
    """

    seed: int = 0
    pod_mtbf_ms: int | None = None
    node_mtbf_ms: int | None = None
    node_repair_ms: int = 600_000
    attempts: int = 3
    prices: Mapping[str, int] = field(default_factory=dict)
    type_label: str = INSTANCE_TYPE
    patience_ms: int = 24 * MS_PER_HOUR
    autoscaler: AutoscalerSettings | None = None
    resume: bool = False
    """Whether a preempted gang keeps its progress. A preemption then does not count against ``attempts``."""
    restart_ms: int = 0
    """How long a gang that resumes holds its resources before its work goes on."""

    def node_type(self, node: Node) -> str:
        """Return the type that ``node`` is priced as: its label, or else ``node``."""
        return node.labels.get(self.type_label, "node")

    def price(self, node_type: str) -> int:
        """Return the hourly price of a node type, in millionths."""
        return self.prices.get(node_type, ONE)
