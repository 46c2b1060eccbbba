"""The solver's placement as text."""

from __future__ import annotations

from gangproof.output.owners import showing_owners
from gangproof.output.text import paragraph, percent
from gangproof.placements.place.api import Placed
from gangproof.placements.wording.amounts import amount_text
from gangproof.placements.wording.placement import placement_text, release_text, snapshot_text
from reference.errors import plural, sample
from solver_placement import Solution
from solver_placement.answer import Phase
from solver_placement.objectives.amount import AMOUNT, without_resource
from solver_placement.solve import DEFAULT


def place_text(result: Placed) -> str:
    """Return the text of ``place``: the nodes that Ray would launch, or the placement."""
    if result.launches is not None:
        from gangproof.placements.launches.answer import placed_text

        return placed_text(result, result.launches)
    with showing_owners(result.display_names):
        rest = snapshot_text(result.snapshot, result.placement, result.cluster.caveats)
    return solution_text(result) + rest + release_text(result.release)


def headline(result: Placed) -> str:
    """Return the status, and what is admitted."""
    if result.launches is None:
        return _bounds(result)
    from gangproof.placements.launches.answer import placed_headline

    return placed_headline(result)


def _bounds(solution: Solution) -> str:
    most = f" of at most {solution.bound}" if any(phase.counts_weight for phase in solution.phases) else ""
    started = f"weight {solution.objective.weight}{most}"
    counted = next((phase for phase in solution.phases if phase.counts_starts), None)
    if counted and counted.resource:
        started = f"{_figure(counted, counted.value)} of at most {_figure(counted, counted.bound)}"
    least = f" of at least {solution.nodes_bound}" if any(phase.name == "nodes" for phase in solution.phases) else ""
    nodes = solution.objective.nodes
    gangs = len(solution.placement.admitted) + len(solution.placement.pending)
    opening = f"{solution.status.value if solution.is_valid else 'INVALID'}:"
    if solution.is_valid and isinstance(solution, Placed) and solution.doubts:
        opening = f"UNKNOWN: the input says too little to place {sample(list(solution.doubts), 3)}. As it was read:"
    return (
        f"{opening} {started} "
        f"(gap {percent(solution.gap)}), {nodes} {plural('node', nodes)}{least}; "
        f"{len(solution.placement.admitted)} of {gangs} gangs admitted "
        f"({solution.method}, {solution.seconds:.2f} s)"
    )


def _figure(phase: Phase, value: int) -> str:
    return amount_text(phase.resource, value) if phase.resource else str(value)


def solution_text(solution: Solution) -> str:
    """Return the status, the bounds and the placement."""
    parts = [paragraph(_bounds(solution))]
    if not solution.phases:
        parts.append("All placements of this cluster are equally good under these objectives.")
    elif without_resource([phase.name for phase in solution.phases]) not in (DEFAULT, (AMOUNT, "nodes")):
        shown = (
            f"{AMOUNT if p.resource else p.name} {_figure(p, p.value)} "
            f"({'at most' if p.sense == 'maximise' else 'at least'} {_figure(p, p.bound)})"
            for p in solution.phases
        )
        parts.append(paragraph(f"Objectives in order: {', '.join(shown)}"))
    if solution.launched:
        launched = ", ".join(f"{count} {kind}" for kind, count in solution.launched.items())
        parts.append(paragraph(f"To launch: {launched}"))
    with showing_owners(solution.cluster.display_names()):
        return "\n".join(parts) + "\n\n" + placement_text(solution.cluster, solution.placement)
