"""Every registered policy as a function from a cluster to a placement."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

from reference.cluster import Cluster, Placement
from reference.framework.registry import RegistryView

ALL_POLICIES: Final[Mapping[str, Callable[[Cluster], Placement]]] = RegistryView(
    lambda policy: lambda cluster: policy.schedule(cluster).placement
)
