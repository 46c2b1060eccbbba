"""The data of `WorstCase`. Its answer reads only this, so the two do not import each other."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from fractions import Fraction

from gangproof.analysis.input_doubts import doubts_over_time
from gangproof.inputs.about import AboutCluster
from gangproof.inputs.gang_rows import gang_rows
from gangproof.output.rows import Row
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster, Placement
from solver_placement.comparison.worst_case import worth


@dataclass(frozen=True, slots=True)
class WorstCaseRecord(AboutCluster):
    """What `WorstCase` holds, and what follows from that."""

    policy: str
    cluster: Cluster = field(repr=False)
    placement: Placement = field(repr=False)
    planted: Placement = field(repr=False)
    loss: int
    mean_loss: Fraction
    samples: int
    steps: int
    """The number of workloads that were tried."""
    is_out_of_time: bool
    """Whether the time limit ended the search, so that the same seed may give another result."""
    seed: int
    snapshot: Cluster = field(repr=False)
    caveats: tuple[Caveat, ...]
    warnings: tuple[Diagnostic, ...]
    resource: str | None = None
    """Under the objective ``amount``, the losses and ``weight`` are amounts of this resource, in base units."""
    tie_seed: int | None = None
    """The policy's option that repeats the loss. None if ties by name lose as much."""
    scheduler_doubts: Mapping[str, str] = field(default_factory=dict)
    """By gang of the worst workload, why the cluster's real scheduler may decide otherwise than its model."""

    @property
    def doubts(self) -> dict[str, str]:
        """The doubts about the input, and those about the real scheduler."""
        return {**self.input_doubts, **self.scheduler_doubts}

    @property
    def input_doubts(self) -> dict[str, str]:
        """The jobs or parts of the input that we could not read in full, each with the reason."""
        return doubts_over_time(self.caveats)

    @property
    def exit_status(self) -> int:
        """3 if there are ``doubts``."""
        return 3 if self.doubts else 0

    @property
    def rows(self) -> list[Row]:
        """One row for each gang of the worst workload, as the policy places it, for ``pandas.DataFrame``."""
        return gang_rows(self.cluster, self.placement)

    @property
    def weight(self) -> int:
        """The weight of all gangs, which is the optimum."""
        return sum(worth(gang, self.resource) for gang in self.cluster.applications)
