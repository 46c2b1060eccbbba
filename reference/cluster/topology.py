"""Topology domains such as racks and zones.

A domain is a set of nodes that agree on some labels. A node that lacks one of them is in no domain. Kubernetes uses one
label, so racks of the same name in two zones are one domain. Kueue uses all levels down to the requested one. Volcano's
HyperNodes become one label for each tier.
"""

from collections.abc import Mapping
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class TopologyConstraint:
    """Pods must share one domain of the labels ``keys``, widest first. If not ``required``, it is a preference.

    Raises ValueError for no key, an empty key or a repeated key.
    """

    keys: tuple[str, ...]
    required: bool = True

    def __post_init__(self) -> None:
        _check_keys("a topology constraint", self.keys)

    def domain(self, labels: Mapping[str, str]) -> tuple[str, ...] | None:
        """Return a node's values of ``keys``, or None if it lacks one."""
        values = tuple(labels[key] for key in self.keys if key in labels)
        return values if len(values) == len(self.keys) else None


@dataclass(frozen=True, slots=True)
class Topology:
    """The node labels that form a hierarchy, widest first: a Kueue Topology, or Volcano's tiers.

    Schedulers use it to widen their search level by level. Raises ValueError for no level, an empty level or a repeated
    level.
    """

    name: str
    levels: tuple[str, ...]

    def __post_init__(self) -> None:
        _check_keys(f"topology {self.name!r}", self.levels)

    def down_to(self, level: str) -> tuple[str, ...]:
        """Return the levels from the widest down to ``level``."""
        return self.levels[: self.levels.index(level) + 1]


def _check_keys(what: str, keys: tuple[str, ...]) -> None:
    if not keys or not all(keys):
        raise ValueError(f"{what} needs node labels, found {keys!r}")
    if len(set(keys)) != len(keys):
        raise ValueError(f"{what} names a label twice: {keys!r}")
