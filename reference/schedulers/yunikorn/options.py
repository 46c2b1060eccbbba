"""The options of the reference scheduler for YuniKorn's design."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, fields
from typing import Self

from reference.cluster import Cluster, SortPolicy
from reference.framework.options import check_names, parse_fields


class Gate(enum.Enum):
    """The quota check before an application starts to reserve (design document: "Scheduling in queues")."""

    NONE = "none"
    """No check. Placeholders are allocated until the quota stops them."""
    FITS = "fits"
    """The whole ask must fit in the unused quota. This is the design document's rule."""
    RESERVES = "reserves"
    """The whole ask must also fit beside what partly reserved gangs still need."""


class NodeOrder(enum.Enum):
    """Which node a pod tries first (queues.yaml: ``nodesortpolicy.type``)."""

    FAIR = "fair"
    """The least used node: YuniKorn's default."""
    BINPACKING = "binpacking"
    """The most used node."""


@dataclass(frozen=True, slots=True)
class Options:
    """The options of a run.

    ``sort_policy`` overrides that of every leaf. ``reject_fair`` is the design's rule that a FAIR leaf rejects gangs.
    With ``strict``, an application that cannot place its first placeholder blocks those behind it. Either way, a gang
    that has begun comes first in its leaf.
    """

    sort_policy: SortPolicy | None = None
    reject_fair: bool = True
    gate: Gate = Gate.FITS
    node_order: NodeOrder = NodeOrder.FAIR
    strict: bool = True

    @classmethod
    def of(cls, cluster: Cluster, given: Mapping[str, object]) -> Self:
        """Parse ``given``. The defaults are the cluster's node sort policy and ``strict=False``."""
        return cls.parse(**{"strict": False, "node_order": cluster.node_sort_policy, **given})

    @classmethod
    def parse(cls, **given: object) -> Self:
        """Parse keyword options, with enumerations also by value (``gate="none"``). Raises InputError."""
        check_names("yunikorn", given, [each.name for each in fields(cls)])
        return cls(**parse_fields(cls, given))
