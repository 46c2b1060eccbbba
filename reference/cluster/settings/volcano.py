"""Settings that only Volcano has: volcano-scheduler.conf, and the state of Queues and PodGroups."""

from dataclasses import dataclass
from typing import Final

DEFAULT_OVERCOMMIT_FACTOR: Final = "1.2"
TIER_LABEL: Final = "topology.volcano.sh/tier-"
"""With a tier's number, the node label that names the node's highest HyperNode up to that tier."""


@dataclass(frozen=True, slots=True)
class PluginSettings:
    """One plugin of a tier."""

    name: str
    disabled: tuple[str, ...] = ()
    """The flags that are set to false, such as ``enablePreemptable``."""
    hierarchy: bool = False
    """``enableHierarchy``, the only flag that is off by default."""
    arguments: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True, slots=True)
class QueueStatus:
    """The fields of a Queue that the common queue tree lacks. ``name`` is the full path."""

    name: str
    is_open: bool = True
    created: int = 0
    """creationTimestamp in microseconds since 1970. Of two queues with equal shares, the older goes first."""
    hierarchy: tuple[tuple[str, int], ...] = ()
    """The path below the root and its weights, for hierarchical DRF."""


@dataclass(frozen=True, slots=True)
class PendingPod:
    """A pod that waits. Volcano tries the pods of a job by priority, ``pod_index``, creation time and UID."""

    task_group: str
    index: int = 0
    created: int = 0
    nominated: str = ""
    """status.nominatedNodeName."""


@dataclass(frozen=True, slots=True)
class PodGroupStatus:
    """The fields of a PodGroup and its pods that the common gang lacks."""

    name: str
    phase: str = ""
    """Empty if it follows from the pods."""
    min_task_member: tuple[tuple[str, int], ...] = ()
    roles: tuple[tuple[str, str], ...] = ()
    """The ``volcano.sh/task-spec`` of each task group, empty if its pods have none."""
    pending: tuple[PendingPod, ...] = ()
    """The waiting pods that exist, in order of UID."""
    protected: tuple[str, ...] = ()
    """The task groups whose next pods cannot be evicted once they run."""
    awaits_enqueue: bool = False
    """Whether its controller creates the pods only after the PodGroup is enqueued."""
    has_topology: bool = False
    """Whether it has a networkTopology. Even one that restricts nothing keeps it from preempting."""
    uncreated: tuple[tuple[str, int], ...] = ()
    """How many pods of each task group a ResourceQuota refuses, or a controller has yet to create."""
    has_no_minimum: bool = False
    """Whether its minMember is 0. It then leaves Pending after one session, enqueued or not (volcano#5075)."""


def pod_index(name: str) -> int:
    """Return the index in a pod name such as ``job-worker-3``, or 0 if it has none."""
    parts = name.rpartition("/")[2].split("-")
    return int(parts[-1]) if len(parts) > 2 and parts[-1].isdecimal() and len(parts[-1]) < 19 else 0


STOCK_TIERS: Final = (
    (PluginSettings("priority"), PluginSettings("gang", ("enablePreemptable",)), PluginSettings("conformance")),
    (
        PluginSettings("overcommit"),
        PluginSettings("drf", ("enablePreemptable",)),
        *map(PluginSettings, ("predicates", "proportion", "nodeorder", "binpack")),
    ),
)


@dataclass(frozen=True, slots=True)
class VolcanoSettings:
    """The defaults are those of Volcano's Helm chart."""

    actions: tuple[str, ...] = ("enqueue", "allocate", "backfill")
    tiers: tuple[tuple[PluginSettings, ...], ...] = STOCK_TIERS
    predicate_error_cache: bool = True
    """The allocate action's ``predicateErrorCacheEnable``."""
    is_configured: bool = False
    """Whether the input has the scheduler's configuration."""
    queues: tuple[QueueStatus, ...] = ()
    pod_groups: tuple[PodGroupStatus, ...] = ()

    def plugin(self, name: str) -> PluginSettings | None:
        """Return the plugin's settings, or None if no tier lists it."""
        return next((each for tier in self.tiers for each in tier if each.name == name), None)

    def overruled_shares(self) -> tuple[str, tuple[str, ...]] | None:
        """Return the plugin that guards the queues' shares, and those of a higher tier that choose victims before it.

        The first tier that names a victim of reclaim decides alone.
        """
        earlier: tuple[str, ...] = ()
        if "reclaim" not in self.actions:
            return None
        for tier in self.tiers:
            voters = [plugin.name for plugin in tier if "enableReclaimable" not in plugin.disabled]
            if guard := next((name for name in voters if name in ("capacity", "proportion")), None):
                return (guard, earlier) if earlier else None
            earlier = earlier or tuple(name for name in voters if name in ("conformance", "gang", "pdb"))
        return None
