"""The data of `LaunchComparison`. Its answer reads only this, so the two do not import each other."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from fractions import Fraction

from gangproof.analysis.profiles.releases import Release
from gangproof.inputs.loading import RAY
from gangproof.output.answer import Answer
from gangproof.placements.compare.new_nodes import Launches
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster, Placement
from reference.validate import Violation
from solver_placement import Solution
from solver_placement.answer import gap


@dataclass(frozen=True, slots=True)
class Shortfall:
    """The first objective in which Ray does worse than the best placement, with the value of each."""

    objective: str
    ray: int
    best: int


@dataclass(frozen=True, slots=True, kw_only=True)
class LaunchRecord(Answer):
    """What `LaunchComparison` holds, and what follows from that."""

    cluster: Cluster = field(repr=False)
    placement: Placement = field(repr=False)
    launches: Launches
    refusals: tuple[Violation, ...]
    solution: Solution = field(repr=False)
    best_launches: Launches
    objectives: tuple[str, ...]
    shortfall: Shortfall | None
    doubts: Mapping[str, str]
    """The demand and the node types about which the input says too little, each with the reason."""
    assumptions: tuple[str, ...]
    cautions: tuple[str, ...]
    caveats: tuple[Caveat, ...] = ()
    warnings: tuple[Diagnostic, ...] = ()
    release: Release | None = None
    has_unapplied_manifests: bool = False
    """Whether no API server has seen the KubeRay manifest of some row."""
    name: str = RAY
    """The policy with its options, as on the command line."""
    others: tuple[LaunchRecord, ...] = ()
    """The further rows, each with another configuration and with an optimum of its own."""

    @property
    def comparisons(self) -> tuple[LaunchRecord, ...]:
        """This comparison, and the ``others``."""
        return self, *self.others

    @property
    def exit_status(self) -> int:
        """1 if a placement fails validation, and 3 if an optimum is not proved or is in doubt."""
        if self.all_refusals:
            return 1
        return 0 if all(row.proven and not row.doubts for row in self.comparisons) else 3

    @property
    def all_refusals(self) -> list[str]:
        """The rules that any placement breaks, each after the name of its row."""
        refusals = [f"{row.name}: {refusal}" for row in self.comparisons for refusal in row.refusals]
        return refusals + [f"optimal: {refusal}" for row in self.comparisons for refusal in row.solution.refusals]

    @property
    def is_valid(self) -> bool:
        """Whether the placement passes validation. If not, ``gap`` means nothing."""
        return not self.refusals

    @property
    def gap(self) -> Fraction:
        """The share of the bound on the admitted gangs that Ray misses."""
        return gap(len(self.placement.admitted), self.solution.bound)

    @property
    def proven(self) -> bool:
        """Whether the optimum is known. With prices, the size only breaks ties and needs no proof."""
        phases = self.solution.phases
        return all(phase.proven for phase in (phases[:2] if "cost" in self.objectives else phases))
