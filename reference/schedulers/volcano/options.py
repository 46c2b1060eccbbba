"""The scheduler's configuration: actions, tiers of plugins, editions (upstream: volcano-scheduler.conf)."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Final, Self

from reference.cluster import DisruptionBudget
from reference.errors import InputError
from reference.framework.options import check_names, parse_fields


class Edition(enum.Enum):
    """The version of Volcano that decides the job order and the error cache."""

    DESIGN = "design"
    """The 2019 design: order by queue, namespace, job.

    A queue stops once it has its deserved share, and a failed commit is undone whole. Tasks without a role share node
    errors.
    """
    SHIPPED = "shipped"
    """The 2019 release: order by namespace, using its share across all queues, then by queue."""
    CURRENT = "current"
    """The code of August 2026: order by queue, then job.

    Each task must fit in its queue's deserved share, and a failed commit undoes only the failed operation. Tasks
    without a role share no node errors.
    """

    @classmethod
    def _missing_(cls, value: object) -> Edition | None:
        return cls.DESIGN if value == "seed" else None  # its name in older scenario files


class Point(enum.Enum):
    """The extension points, named after their configuration flags."""

    JOB_ORDER = "enableJobOrder"
    JOB_READY = "enableJobReady"
    JOB_PIPELINED = "enableJobPipelined"
    JOB_STARVING = "enableJobStarving"
    JOB_ENQUEUED = "enableJobEnqueued"
    TASK_ORDER = "enableTaskOrder"
    QUEUE_ORDER = "enableQueueOrder"
    NAMESPACE_ORDER = "enableNamespaceOrder"
    PREEMPTABLE = "enablePreemptable"
    RECLAIMABLE = "enableReclaimable"
    PREEMPTIVE = "enablePreemptive"
    OVERUSED = "enableOverused"
    ALLOCATABLE = "enableAllocatable"
    PREDICATE = "enablePredicate"
    NODE_ORDER = "enableNodeOrder"
    HIERARCHY = "enableHierarchy"

    __hash__ = object.__hash__  # Enum's hash is slow Python code


ALL_POINTS: Final = frozenset(Point) - {Point.HIERARCHY}
"""The points that are enabled by default."""

ACTIONS: Final = ("enqueue", "allocate", "backfill", "preempt", "reclaim")
PACK_OTHER_PODS: Final = "hypernode.binpack.normal-pod.enable"


@dataclass(frozen=True, slots=True)
class PluginOption:
    """A plugin in a tier, with its enabled points and arguments."""

    name: str
    points: frozenset[Point] = ALL_POINTS
    arguments: tuple[tuple[str, str], ...] = ()


Tiers = tuple[tuple[PluginOption, ...], ...]


def tiers(*rows: tuple[str, ...]) -> Tiers:
    """Build tiers with the default points. ``name+hierarchy`` also enables hierarchy."""
    return tuple(tuple(_plugin(name) for name in row) for row in rows)


def _plugin(name: str) -> PluginOption:
    plain, _, extra = name.partition("+")
    return PluginOption(plain, ALL_POINTS | {Point.HIERARCHY} if extra == "hierarchy" else ALL_POINTS)


def one_tier(queues: str) -> Tiers:
    """Return one tier with the standard plugins and the queue plugin ``queues``.

    All plugins must then agree on a victim, as in the 2019 design. With several tiers, the first with a victim decides.
    """
    (plugins,) = tiers(("priority", "gang", "conformance", "drf", "predicates", queues, "nodeorder"))
    return ((*plugins, PluginOption("network-topology-aware", arguments=((PACK_OTHER_PODS, "false"),))),)


DEFAULT_TIERS: Final = one_tier("proportion")


@dataclass(frozen=True, slots=True)
class Configuration:
    """The configuration of a run. ``predicate_error_cache`` is predicateErrorCacheEnable.

    With ``index=False`` every node is tried for every task, with the same result.
    """

    actions: tuple[str, ...] = ("enqueue", "allocate", "backfill")
    tiers: Tiers = DEFAULT_TIERS
    edition: Edition = Edition.CURRENT
    predicate_error_cache: bool = True
    index: bool = True
    disruption_budgets: tuple[DisruptionBudget, ...] = ()
    updates_status: bool = False
    """Whether a session publishes nominated nodes and lets a PodGroup leave Running. The specs abstract from both."""
    limits_backfill: bool = False
    """Whether backfill keeps a maximum of pods. Volcano's does not, but the queues of other systems require it."""
    rounds_shares: bool = field(default=False, kw_only=True)
    """Whether proportion's shares have Volcano's rounding errors. The specs use exact shares."""
    scores_final_balance: bool = field(default=False, kw_only=True)
    """Whether nodeorder scores a node's balance with the pod, and not how the pod changes it."""
    spreads_over_hosts: bool = field(default=True, kw_only=True)
    """Whether the score of PodTopologySpread counts the pods on a node. It always counts those in other domains."""
    explains: bool = field(default=True, kw_only=True)
    """Whether each waiting job gets a reason. Otherwise a session skips those that are sure to be refused."""

    def __post_init__(self) -> None:
        for action in self.actions:
            if action not in ACTIONS:
                raise InputError(f"action {action!r}", f"one of {', '.join(ACTIONS)}", where="actions")


@dataclass(frozen=True, slots=True)
class Options:
    """The options of ``schedule``.

    ``queues`` is the queue plugin: ``capacity`` for a queue tree, ``proportion`` for weighted leaves, or "" to choose
    the one that suits the cluster.
    """

    edition: Edition = Edition.CURRENT
    queues: str = ""
    predicate_error_cache: bool = True
    index: bool = True

    @classmethod
    def parse(cls, given: Mapping[str, object]) -> Self:
        """Parse keyword options. Raises InputError for a bad one."""
        check_names("volcano", given, [each.name for each in fields(cls)])
        others = dict(given)
        queues = others.pop("queues", "")
        if queues not in ("", "capacity", "proportion"):
            raise InputError(repr(queues), "one of capacity, proportion", where="option queues")
        return cls(queues=str(queues), **parse_fields(cls, others))

    def configuration(self, queues: str) -> Configuration:
        """Return the configuration with these options and the queue plugin ``queues``."""
        return Configuration(
            tiers=one_tier("capacity+hierarchy" if queues == "capacity" else queues),
            edition=self.edition,
            predicate_error_cache=self.predicate_error_cache,
            index=self.index,
            limits_backfill=queues == "capacity",
        )
