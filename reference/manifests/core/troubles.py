"""What other objects show to be wrong around a pod, such as a taint on its node or a peer that fails.

A worker of an MPIJob looks healthy on its own. If another worker is in ImagePullBackOff, it may still wait for ever and
keep its GPUs. The passes that look at nodes, workloads and gangs record such facts here, and ``lifetimes`` reads them.
A pod's *peers* are the other pods of its workload or gang.
"""

from dataclasses import dataclass
from typing import Final


@dataclass(frozen=True, slots=True, kw_only=True)
class Troubles:
    """The troubles of one pod. The record is frozen, so that a copy of the pod can share it."""

    is_rolling_out: bool = False
    """Whether its service has pods of several revisions, or more pods than replicas."""
    rollout: str = ""
    """If its service has pods of several revisions, a sentence about that."""
    has_failing_peer: bool = False
    """Whether a container of its gang is failing, or a pod that it may need is lost or may never start."""
    has_missing_peer: bool = False
    """Whether its workload has fewer pods than it needs, and the others are not known to come."""
    missing_replicas: int = 0
    """How many more pods like it may come and stay, apart from those that wait. One pod of a pod set has this."""
    evicting_taint: str = ""
    """The key of a taint of its node that it does not tolerate for ever."""
    is_on_lost_node: bool = False
    """Whether its node is not ready, so that no kubelet may report its end."""
    is_left_over: bool = False
    """Whether a timeout or a clean-up should have removed it long ago."""


NO_TROUBLES: Final = Troubles()
