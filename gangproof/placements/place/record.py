"""The data of `Placed`. Its answer reads only this, so the two do not import each other."""

from collections.abc import Mapping
from dataclasses import dataclass, field

import solver_placement
from gangproof.inputs.about import AboutCluster
from gangproof.inputs.gang_rows import gang_rows
from gangproof.output.rows import Row
from gangproof.placements.compare.new_nodes import Launches
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster


@dataclass(frozen=True, slots=True, kw_only=True)
class PlaceRecord(solver_placement.Solution, AboutCluster):
    """What `Placed` holds, and what follows from that."""

    snapshot: Cluster = field(repr=False)
    """The whole input."""
    warnings: tuple[Diagnostic, ...]
    launches: Launches | None = None
    """For Ray, the resources and the cost of the new nodes."""
    doubts: Mapping[str, str] = field(default_factory=dict)
    """The gangs, or Ray's node types, about which the input says too little, each with the reason."""

    @property
    def exit_status(self) -> int:
        """1 if the placement fails validation, and 3 if it is not proved optimal or is in doubt."""
        if self.refusals:
            return 1
        return 0 if self.status is solver_placement.Status.OPTIMAL and not self.doubts else 3

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """What is not modelled."""
        return self.cluster.caveats

    @property
    def rows(self) -> list[Row]:
        """One row for each waiting gang, for ``pandas.DataFrame``."""
        return gang_rows(self.snapshot, self.placement)
