"""What the caller of a comparison says about the policies, and about what it wants to know."""

# float: seconds only
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from reference.cluster import Cluster, Placement
from solver_placement.comparison.stranding import Stranding
from solver_placement.comparison.ties import Outcomes
from solver_placement.comparison.turns import DecisionOrder, order_of_submission

MANY_NODES = 100
"""Above this, a study can take all the time that it gets, and even its preparation takes long."""


@dataclass(frozen=True, slots=True)
class Contender:
    """What a comparison may know of a policy, beside its placements."""

    cluster: Cluster
    """The input with the policy's own configuration."""
    outcomes: Callable[[Placement, float], Outcomes | None] = lambda usual, deadline: None
    """Returns the other outcomes of its random ties by a deadline, or None if it has none."""
    order: Callable[[Cluster], DecisionOrder] = order_of_submission
    on_stranding: Callable[[Stranding], None] = lambda stranding: None
    """Called before the lesser studies, which may use up the time."""


@dataclass(frozen=True, slots=True)
class Studies:
    """What to find out beside the gaps. ``preferences`` are further objectives, each measured on its own."""

    preferences: Sequence[str] = ()
    moves: bool = False
    regrets: bool = False
    losses: bool = False
    resource: str | None = None
    """That of the losses and of the objective ``amount``, by default the scarce one."""
    tie_break_limit: float | None = None
    """The most seconds for a final objective ``nodes``."""
    witness_limit: float | None = None
    spare_seconds: float = 0
    """What the studies leave of the time limit for the caller. The optimum does not get less for that."""
    spent_seconds: float = field(default=0, kw_only=True)
    """What the caller has already used of the time limit."""
    most_gangs: bool = False
    """Whether the number of gangs breaks the ties of the objective ``amount``, before any ``nodes``."""
    defers_witness: bool = field(default=False, kw_only=True)
    """Whether the witnesses, and on many nodes the regrets, are sought only when somebody reads them."""
    moves_whole_jobs: bool = field(default=False, kw_only=True)
    """Whether the move of a pod stops its whole job, as under Slurm."""
