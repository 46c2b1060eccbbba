"""The advised plan, or why there is none."""

from dataclasses import dataclass, field

from reference.cluster import Move, Placement


@dataclass(frozen=True, slots=True)
class EvictionBatch:
    """With these nodes cordoned, evict the pods. Then wait until they are gone and their replacements run."""

    cordoned: tuple[str, ...]
    pods: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class PlanHarm:
    """The workloads that the evictions end for good, may end, or interrupt.

    The input lacks those in unknown_owners, so their pods are only assumed to return.
    The services in outages have no ready pod for a while. Those in critical lose a pod of a system-critical priority,
    and those in loses_local_data one with an emptyDir. The jobs in loses_progress have a pod that starts again.
    """

    ends: tuple[str, ...] = ()
    may_end: tuple[str, ...] = ()
    interrupts: tuple[str, ...] = ()
    unknown_owners: tuple[str, ...] = ()
    outages: tuple[str, ...] = ()
    critical: tuple[str, ...] = ()
    loses_local_data: tuple[str, ...] = ()
    loses_progress: tuple[str, ...] = ()

    @property
    def weight(self) -> tuple[int, ...]:
        """The serious harms, the worst first. One workload of each kind outweighs any number of the next."""
        return len(self.ends) + len(self.may_end), len(self.outages), len(self.critical), len(self.interrupts)


@dataclass(frozen=True, slots=True, kw_only=True)
class AdvisedPlan:
    """After the evictions, and once the nodes are uncordoned, ``gang`` starts."""

    gang: str
    has_room: bool = True
    """Whether the solver has found moves that make room."""
    obstacle: str = ""
    """Why no steps were found although it has."""
    turns: tuple[EvictionBatch, ...] = ()
    """The batches of evictions, in order. There are none if no steps were found."""
    harm: PlanHarm = field(default_factory=PlanHarm)
    budgets: tuple[str, ...] = ()
    """The disruption budgets that do not allow all evictions at once."""
    risk: str = ""
    """What goes wrong in another outcome of ties, or another order of events."""
    all_orders_tried: bool = False
    doubts: tuple[str, ...] = ()
    """Why the real cluster may not behave like the model."""
    commands: tuple[str, ...] = ()
    """Shell commands. There are none unless the input has the Pod objects."""
    script: str = ""
    """The commands as one block to paste, which checks the cluster first and stops safely."""
    placement: Placement | None = field(default=None, repr=False, compare=False)
    """The new pods and the moves of the likeliest run. A pod that does not return has an empty target."""

    @property
    def moves(self) -> tuple[Move, ...]:
        """The evicted pods, each with the node that its replacement gets in the likeliest run."""
        return self.placement.moves if self.placement else ()

    @property
    def cordoned(self) -> list[str]:
        """The nodes that any batch cordons."""
        return sorted({node for batch in self.turns for node in batch.cordoned})

    @property
    def is_certain(self) -> bool:
        """Whether the gang starts in every run, provided that no other work arrives or ends."""
        return self.all_orders_tried and not (self.risk or self.doubts or self.harm.unknown_owners or self.harm.may_end)
