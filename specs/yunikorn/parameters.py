"""The parameters of the yunikorn spec that `design` lacks, and the validation of its sizes."""

import enum
from collections.abc import Sequence
from dataclasses import dataclass

from model.language import by_size
from specs._support.parameters import check_size

MAX_APPS = 16
MAX_NODES = 16


class Edition(enum.Enum):
    """The version of YuniKorn."""

    DESIGN = "design"
    """The design document of 2020/21."""
    CURRENT = "current"
    """The code of 2026."""


class Queues(enum.Enum):
    """The leaf queues. Applications take turns: the first, third, ... go to the first leaf."""

    ONE_LEAF = "one_leaf"
    """One leaf queue."""
    TWO_LEAVES = "two_leaves"
    """Two leaf queues under one parent."""


class Timers(enum.Enum):
    """When the placeholder timeout may fire. The timer of Waiting or Completing applications always exists."""

    OFF = "off"
    """Never."""
    SLOW = "slow"
    """Only while no message or confirmation is outstanding: timers take minutes, and messages milliseconds."""
    FREE = "free"
    """At any time."""


class Gate(enum.Enum):
    """When an application may have its first placeholder allocated."""

    NONE = "none"
    """When that one placeholder fits."""
    FITS = "fits"
    """When its whole placeholderAsk fits what is free in the queue and above it."""
    RESERVES = "reserves"
    """When its whole placeholderAsk fits what is free less what started applications still have to reserve."""


@dataclass(frozen=True)
class CheckedParameters:
    """Checked sizes. ``sizes``, ``queue_of`` and ``leaf_quotas`` have an entry per application, ``capacities`` one per
    node.

    Sizes, capacities and quotas count units; every placeholder and every real pod takes one.
    """

    sizes: tuple[int, ...]
    capacities: tuple[int, ...]
    quota: int
    leaf_quotas: tuple[int, ...]
    queue_of: tuple[int, ...]
    hierarchy: bool

    @property
    def oversized(self) -> tuple[bool, ...]:
        """Per application, whether its placeholderAsk is larger than a quota on its path."""
        return tuple(size > min(leaf, self.quota) for size, leaf in zip(self.sizes, self.leaf_quotas, strict=True))

    @property
    def accepted_sizes(self) -> tuple[int, ...]:
        """The sizes of the gangs that are not oversized."""
        return tuple(size for size, too_large in zip(self.sizes, self.oversized, strict=True) if not too_large)

    @property
    def has_partial_gangs(self) -> bool:
        """Whether some gang has more than one member, so that part of it can be allocated."""
        return any(size > 1 for size in self.accepted_sizes)

    @property
    def some_queue_is_shared(self) -> bool:
        """Whether two gangs that are not oversized are submitted to one leaf."""
        used = [queue for queue, too_large in zip(self.queue_of, self.oversized, strict=True) if not too_large]
        return len(set(used)) < len(used)

    @property
    def can_fill_all_nodes_but_one(self) -> bool:
        """Whether quotas and gangs are large enough to fill every node but one, with a placeholder on that one."""
        return sum(self.capacities) - max(self.capacities) < min(self.quota, sum(self.accepted_sizes))


def check_parameters(
    apps: int,
    size: int | Sequence[int],
    nodes: int,
    capacity: int | Sequence[int],
    quota: int,
    leaf_quota: int,
    queues: Queues,
) -> CheckedParameters:
    """Return the scope, or raise ValueError for an invalid parameter."""
    check_size("apps", apps, most=MAX_APPS)
    check_size("nodes", nodes, most=MAX_NODES)
    check_size("quota", quota)
    check_size("leaf_quota", leaf_quota, least=0)
    hierarchy = queues is Queues.TWO_LEAVES
    if leaf_quota > quota:
        raise ValueError(f"leaf_quota must be at most quota, which is {quota}; found {leaf_quota}")
    if leaf_quota and not hierarchy:
        raise ValueError(
            f"leaf_quota requires queues=two_leaves; with one leaf, quota is the leaf's; found {leaf_quota}"
        )
    return CheckedParameters(
        by_size(lambda: _each("size", size, apps, "application")),
        by_size(lambda: _each("capacity", capacity, nodes, "node")),
        quota,
        by_size(lambda: (leaf_quota or quota,) * apps),
        by_size(lambda: tuple(i % 2 if hierarchy else 0 for i in range(apps))),
        hierarchy,
    )


def _each(name: str, value: int | Sequence[int], count: int, what: str) -> tuple[int, ...]:
    values = (value,) * count if isinstance(value, int) else tuple(value)
    if len(values) != count:
        raise ValueError(f"{name} must be one integer, or one per {what} ({count}), found {len(values)}")
    for each in values:
        check_size(name, each)
    return values
