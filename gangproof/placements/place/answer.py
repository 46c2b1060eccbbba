"""The answer of ``place``, and its JSON."""

from collections.abc import Iterator

from gangproof.output.document import Block, Details, Duration, Headline, Lines, Table, Timed
from gangproof.output.json_views import DIAGNOSTICS, At, View, each
from gangproof.output.text import percent
from gangproof.placements.json import MOVE, PHASE, SNAPSHOT, SOLUTION, SnapshotSummary, owned_pending, summarise
from gangproof.placements.launches.answer import best_launches_summary, doubt_notes
from gangproof.placements.place.record import PlaceRecord
from gangproof.placements.wording.amounts import amount_text
from gangproof.placements.wording.nodes import node_figure
from gangproof.placements.wording.placement import (
    VALIDATION_KEY,
    caveat_list,
    incomplete_gangs,
    placement_tables,
    release_line,
    validation_line,
)
from gangproof.runtime.english import plural
from reference.errors import sample
from solver_placement.answer import Phase
from solver_placement.objectives.amount import AMOUNT, without_resource
from solver_placement.objectives.names import DEFAULT


def place_document(result: PlaceRecord) -> Iterator[Block]:
    """Yield the status and the bounds, or for Ray the new nodes, and then the placement."""
    if result.launches is None:
        yield Lines(
            [Timed(Headline(_headline(result)), Duration(result.seconds, method=result.method)), *_objectives(result)]
        )
    else:
        yield from best_launches_summary(result, result.launches)
    yield node_figure(result.cluster, {"the solver": result.placement}, result.snapshot)
    yield from placement_tables(result.cluster, result.placement)
    yield from incomplete_gangs(result.snapshot, result.placement)
    yield Lines(doubt_notes(result.doubts, result.caveats))
    yield caveat_list(result.caveats)
    phases = [(phase.name, phase.value, phase.bound) for phase in result.phases]
    yield Details("The objectives and their bounds", lambda: [Table(("objective", "value", "bound"), phases)])
    yield validation_line(result.has_unapplied_manifests)
    yield release_line(result.release)


def _headline(result: PlaceRecord) -> str:
    most = f" of at most {result.bound}" if any(phase.counts_weight for phase in result.phases) else ""
    started = f"weight {result.objective.weight}{most}"
    counted = next((phase for phase in result.phases if phase.counts_starts), None)
    if counted and counted.resource:
        started = f"{_figure(counted, counted.value)} of at most {_figure(counted, counted.bound)}"
    least = f" of at least {result.nodes_bound}" if any(phase.name == "nodes" for phase in result.phases) else ""
    nodes = result.objective.nodes
    gangs = len(result.placement.admitted) + len(result.placement.pending)
    opening = f"{result.status.value if result.is_valid else 'INVALID'}:"
    if result.is_valid and result.doubts:
        opening = f"UNKNOWN: the input says too little to place {sample(list(result.doubts), 3)}. As it was read:"
    return (
        f"{opening} {started} "
        f"(gap {percent(result.gap)}), {nodes} {plural('node', nodes)}{least}; "
        f"{len(result.placement.admitted)} of {gangs} gangs admitted"
    )


def _figure(phase: Phase, value: int) -> str:
    return amount_text(phase.resource, value) if phase.resource else str(value)


def _objectives(result: PlaceRecord) -> Iterator[str]:
    """Yield what the headline leaves out."""
    if not result.phases:
        yield "All placements of this cluster are equally good under these objectives."
    elif without_resource([phase.name for phase in result.phases]) not in (DEFAULT, (AMOUNT, "nodes")):
        shown = (
            f"{AMOUNT if p.resource else p.name} {_figure(p, p.value)} "
            f"({'at most' if p.sense == 'maximise' else 'at least'} {_figure(p, p.bound)})"
            for p in result.phases
        )
        yield f"Objectives in order: {', '.join(shown)}"
    if result.launched:
        yield "To launch: " + ", ".join(f"{count} {kind}" for kind, count in result.launched.items())


def _placed_snapshot(result: PlaceRecord) -> SnapshotSummary:
    return summarise(result.snapshot, result.placement, result.cluster.caveats)


PLACE = View(
    "PlaceAnswer",
    """objective and bound are weights of admitted gangs, and gap is (bound - objective) / bound.
    phases are the objectives in order, and launched the new nodes by type. launches is for Ray.
    With doubts, status holds only for the input as it was read.""",
    SOLUTION,
    "launched launches doubts refusals warnings release owners",
    DIAGNOSTICS,
    VALIDATION_KEY,
    At(_placed_snapshot, SNAPSHOT),
    pending=owned_pending,
    phases=each("phases", PHASE),
    moves=each("placement.moves", MOVE),
)
