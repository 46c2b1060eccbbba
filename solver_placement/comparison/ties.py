"""The worst gap of a policy that breaks ties at random."""

# float: seconds only
import time
from collections.abc import Sequence
from dataclasses import dataclass, field

from reference.cluster import Cluster, Placement
from reference.validate import validate
from solver_placement.comparison.baseline import Baseline, Standing, decisive
from solver_placement.comparison.optima import Optima


@dataclass(frozen=True, slots=True)
class Outcomes:
    """The distinct placements that ``runs`` runs of a policy have given, with different outcomes of its ties."""

    placements: tuple[Placement, ...]
    runs: int
    is_complete: bool
    """Whether every other outcome is as good as one of these, or as the policy's usual placement."""


@dataclass(frozen=True, slots=True)
class Ties:
    """``worst`` is the standing with the largest gap in ``runs`` runs, and ``placement`` has it."""

    worst: Standing
    placement: Placement = field(repr=False)
    runs: int
    is_complete: bool
    not_short: tuple[Placement, ...] = field(default=(), repr=False, kw_only=True)
    """The outcomes that are not known to fall short. Only these can lose in a further objective."""


def worst_tie(
    cluster: Cluster, usual: Placement, outcomes: Outcomes, objectives: Sequence[str], optima: Optima, deadline: float
) -> Ties:
    """Measure each outcome against its optimum. An outcome with other victims needs a solution of its own."""
    baseline = Baseline(cluster, usual, objectives)
    worst = baseline.standing(optima.of(baseline, 0))
    worst_placement = usual
    is_complete = outcomes.is_complete
    not_short = []
    for placement in outcomes.placements:
        baseline = Baseline(cluster, placement, decisive(objectives))  # a final `nodes` is no part of the gap
        left = deadline - time.monotonic()
        if validate(cluster, placement) or (left <= 0 and optima.known(baseline) is None):
            is_complete = False
            not_short.append(placement)
            continue
        standing = baseline.standing(optima.of(baseline, left))
        if not standing.falls_short:
            not_short.append(placement)
        if standing.gap > worst.gap and standing.falls_short:
            worst = standing
            worst_placement = placement
        elif standing.gap > worst.gap:
            is_complete = False
    return Ties(worst, worst_placement, outcomes.runs, is_complete, not_short=tuple(not_short))
