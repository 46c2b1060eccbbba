"""The names by which users know their gangs, and the owners of bound pods."""

from dataclasses import dataclass
from typing import Final


@dataclass(frozen=True, slots=True)
class Ownership:
    """The workload behind ``gang``. All names have the form ``namespace/name``."""

    gang: str
    owner: str = ""
    """The object that the user created, such as a Job. Empty for pods without an owner."""
    is_generated: bool = False
    """Whether a controller chose the gang's name, as in ``podgroup-<uid>``."""
    others: tuple[str, ...] = ()
    """Its other owners, its PodGroup or Workload, and its pods that are not bound."""


@dataclass(frozen=True, slots=True)
class PodOrigin:
    """Where a bound pod comes from, and so its replacement. No scheduler reads this.

    ``group``, ``kind`` and ``name`` are those of its direct owner, and empty if it has none.
    """

    scheduler: str
    group: str = ""
    kind: str = ""
    name: str = ""
    is_steady: bool = True
    """Whether all pods of the owner are bound and ready."""
    protection: str = ""
    """The annotation that asks not to evict it."""
    obstacle: str = ""
    """Why no equal pod may come on another node, as a clause."""
    has_workload: bool = False
    """Whether the input has the workload, and so its reaction to an eviction."""
    grace_seconds: int = 0
    is_ready: bool = True
    has_empty_dir: bool = False
    succeeded: int = 0
    """How many pods of the owner have succeeded, and still exist."""


UNLISTED: Final = PodOrigin("", obstacle="it is known only as the node's total")
"""The origin of a pod that stands for all that a table of nodes says is in use, beyond the listed jobs."""


@dataclass(frozen=True, slots=True)
class GangOrigin:
    """What shows in a live cluster that a gang still waits: its unbound pods, or else the object that defines it."""

    waiting_pods: tuple[str, ...] = ()
    resource: str = ""
    """The object's type for kubectl, such as ``workload.kueue.x-k8s.io``."""
    name: str = ""
    state: str = ""
    """Its phase. For Kueue's Workload, the ClusterQueue that has admitted it, followed by ``spec.active``."""
