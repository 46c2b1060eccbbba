"""The choices that all parts of one generated cluster share."""

import enum
import random
from collections.abc import Sequence
from typing import Final

from reference.cluster import MEMORY, PODS, VCORE, User
from reference.cluster.features import Feature
from reference.strategies import GPU

LEVELS: Final = ("zone", "rack")
HOST: Final = "kubernetes.io/hostname"
FPGA: Final = "example.com/fpga"
UNITS: Final = {VCORE: 1000, MEMORY: 2**30, GPU: 1000, FPGA: 1, PODS: 1}
USERS: Final = (User("ann", ("ml", "ops")), User("bob", ("ops",)), User("eve", ("ml",)), User("joe"))

_SIZES: Final = {
    # The maximum in most clusters, and the sizes for large ones: around the thresholds that programs tend to have.
    "members": (4, (5, 6, 7, 8, 9, 10, 11, 12, 13, 16, 17, 20, 21, 25, 32, 33, 51, 64, 65, 101, 129, 257)),
    "nodes": (4, (5, 6, 7, 8, 9, 10, 11, 12, 16, 17, 21, 33, 65, 101)),
    "gangs": (4, (5, 6, 7, 8, 9, 10, 11, 12, 17, 21, 33)),
    "groups": (2, (3, 3, 4, 4, 5, 6, 9)),
    "depth": (3, (4, 4, 5, 6)),
    "running": (3, (4, 5, 6, 9, 12, 17)),
}


class Aspect(enum.Enum):
    """A part of a cluster that every policy must handle."""

    FULL_NODES = enum.auto()
    QUOTAS = enum.auto()
    MAX_APPLICATIONS = enum.auto()
    RUNNING = enum.auto()
    OCCUPIED = enum.auto()
    PARTLY_PLACED = enum.auto()
    POD_LIMITS = enum.auto()
    EXTENDED_RESOURCES = enum.auto()
    ODD_AMOUNTS = enum.auto()
    """Amounts that are no whole cores or GiB, zeros, and limits that are off by one thousandth or one byte."""
    TAINTS = enum.auto()
    CORDONS = enum.auto()
    SELECTORS = enum.auto()
    NODE_AFFINITY = enum.auto()
    PRIORITIES = enum.auto()


BEYOND_RESOURCES: Final = frozenset(Aspect) - {
    Aspect.FULL_NODES,
    Aspect.RUNNING,
    Aspect.OCCUPIED,
    Aspect.EXTENDED_RESOURCES,
    Aspect.ODD_AMOUNTS,
}
"""What a policy gets wrong if it only compares the requests of pods with the free resources of nodes."""


class Shape:
    """The kinds of rules, the sizes and the resources of one cluster, and the source of its other choices."""

    def __init__(self, seed: int, kinds: frozenset[Aspect | Feature]) -> None:
        self.seed, self.kinds = seed, kinds
        self.random = random.Random(f"{seed} {sorted(each.name for each in kinds)}")
        large = [self.pick(["members", "members", "nodes", *_SIZES]) for _ in range(self.pick([0, 0, 0, 1, 1, 2]))]
        if "members" in large and self.chance(0.25):
            large.append("nodes")  # for gangs that span many nodes
        self.sizes = {
            name: self.pick(sizes) if name in large else max(self.upto(usual), self.upto(usual))
            for name, (usual, sizes) in _SIZES.items()
        }
        self.resources = self.pick([[VCORE], [VCORE, MEMORY], [VCORE, MEMORY]])
        if self.has(Aspect.EXTENDED_RESOURCES, Feature.DEVICES):
            self.resources += [GPU, FPGA] if self.chance(0.3) else [GPU]

    def has(self, *kinds: Aspect | Feature) -> bool:
        """Return whether the cluster has any of ``kinds``."""
        return not self.kinds.isdisjoint(kinds)

    def sometimes(self, kind: Aspect | Feature, probability: float = 0.5) -> bool:
        """Return True with ``probability`` if the cluster has ``kind``."""
        return kind in self.kinds and self.chance(probability)

    def chance(self, probability: float) -> bool:
        """Return True with ``probability``."""
        return self.random.random() < probability

    def pick[T](self, choices: Sequence[T]) -> T:
        """Return one of ``choices``."""
        return self.random.choice(choices)

    def upto(self, high: int) -> int:
        """Return an integer from 1 to ``high``."""
        return self.random.randint(1, high)

    def some[T](self, choices: Sequence[T]) -> list[T]:
        """Return at least one of ``choices`` if there are any, in random order."""
        return self.random.sample(choices, self.upto(len(choices))) if choices else []

    def names(self, prefix: str, count: int) -> list[str]:
        """Return numbered names, which are not always in order."""
        names = [f"{prefix}{number}" for number in range(1, count + 1)]
        return self.random.sample(names, count) if self.chance(0.3) else names

    def near(self, resource: str, amount: int) -> int:
        """Return a limit that is exactly ``amount``, or a little less or more."""
        step = 1 if self.sometimes(Aspect.ODD_AMOUNTS, 0.7) else UNITS[resource]
        return max(amount + step * self.pick([-1, -1, 0, 0, 0, 1]), 0)
