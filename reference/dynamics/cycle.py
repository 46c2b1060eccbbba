"""The decisions of one *cycle*, which is one run of a scheduler until it has nothing left to do.

A placement says which pods get nodes and which are evicted. Real schedulers decide more, and the model of a cluster's
future needs that too. For example, Kueue may give a gang quota although its pods find no node: the placement is then
empty, and ``enqueued`` names the gang.

A *placeholder* is a pod that holds room for a real pod of a gang, as in YuniKorn. A *preemptor* is the gang for which
pods are evicted. A *caveat* notes something that is not modelled or not known.
"""

from collections.abc import Hashable, Mapping
from dataclasses import dataclass, field

from reference.cluster import Caveat, Placement, Reason
from reference.dynamics.loops import Loop


@dataclass(frozen=True, slots=True)
class Cycle:
    """What a scheduler decides before any timeout and before any pod ends."""

    placement: Placement
    caveats: tuple[Caveat, ...] = ()
    enqueued: tuple[str, ...] = ()
    """The gangs that get quota, and keep it while they wait for nodes."""
    dequeued: tuple[str, ...] = ()
    """The gangs that lose their quota. One that is also in ``enqueued`` gets it again."""
    reserving: frozenset[str] = frozenset()
    """The gangs whose bound pods are placeholders afterwards."""
    resumed: frozenset[str] = frozenset()
    """The gangs whose pods are placed one by one from now on."""
    rejected: Mapping[str, Reason] = field(default_factory=dict)
    """The gangs that it will never consider again."""
    memory: Hashable = field(default=None, kw_only=True)
    """What the scheduler keeps for its next cycle, and no snapshot shows."""
    has_preempted: bool = field(default=False, kw_only=True)
    """Whether it has evicted pods of waiting gangs."""
    first_part: Cycle | None = field(default=None, kw_only=True)
    """Its decisions before it preempts a gang to which it has just given pods.

    One placement cannot show both. A run stops here, so that the gang's start counts and its controller sees the loss.
    """
    is_only_outcome: bool = field(default=False, kw_only=True, compare=False)
    """Whether the scheduler is known to have had no choice. The model sets it."""
    has_victim_race: bool = field(default=False, kw_only=True)
    """Whether it has another outcome, in which its victims stop in another order."""
    loops: tuple[Loop, ...] = field(default=(), kw_only=True)
    """The eviction loops that the scheduler has found within this cycle, or within another outcome of it."""

    @property
    def next_part(self) -> Cycle:
        """The decisions that the model applies before it runs the scheduler again."""
        return self.first_part or self

    @property
    def preempts(self) -> bool:
        """Whether any part of it evicts a pod for a preemptor."""
        return bool(self.first_part) or self.has_preempted or bool(self.victims)

    @property
    def victims(self) -> set[str]:
        """The pods that its next part evicts for a preemptor."""
        return {eviction.victim for eviction in self.next_part.placement.evictions if eviction.preemptor}

    @property
    def changes_nothing(self) -> bool:
        """Whether it admits, binds and evicts nothing."""
        own = self.placement
        has_pods = own.assignments or own.partial or own.evictions or self.preempts
        return not (has_pods or self.enqueued or self.dequeued)
