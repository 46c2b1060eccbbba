"""The answer of ``place``, and its JSON."""

from collections.abc import Iterator

from gangproof.output.document import Block, Details, Headline, Hint, Lines, Table
from gangproof.output.json_views import DIAGNOSTICS, At, View, each
from gangproof.output.text import percent
from gangproof.placements.json import MOVE, PHASE, SNAPSHOT, SOLUTION, SnapshotSummary, owned_pending, summarise
from gangproof.placements.launches.answer import best_launches_summary, doubt_notes, nodes_by_type
from gangproof.placements.place.record import PlaceRecord
from gangproof.placements.wording.amounts import amount_text
from gangproof.placements.wording.nodes import node_figure
from gangproof.placements.wording.placement import (
    VALIDATION_KEY,
    caveat_list,
    incomplete_gangs,
    placement_tables,
    release_line,
    started_text,
    validation_line,
)
from gangproof.runtime.english import counted, with_period
from reference.errors import one_line, series
from solver_placement.answer import Phase, Status
from solver_placement.objectives.amount import AMOUNT, without_resource
from solver_placement.objectives.names import DEFAULT


def place_document(result: PlaceRecord) -> Iterator[Block]:
    """Yield the status and the bounds, or for Ray the new nodes, and then the placement."""
    if result.launches is None:
        yield Lines([Headline(_headline(result)), _as_read(result), *_objectives(result), _next_step(result)])
    else:
        yield from best_launches_summary(result, result.launches)
    yield node_figure(result.cluster, {"the solver": result.placement}, result.snapshot)
    yield from placement_tables(result.cluster, result.placement)
    yield from incomplete_gangs(result.snapshot, result.placement)
    said = _first_doubt(result)
    yield Lines(doubt_notes({gang: why for gang, why in result.doubts.items() if why != said}, result.caveats))
    yield caveat_list([caveat for caveat in result.caveats if caveat.text != said])
    phases = [(phase.name, phase.value, phase.bound) for phase in result.phases]
    yield Details("The objectives and their bounds", lambda: [Table(("objective", "value", "bound"), phases)])
    yield validation_line(result.has_unapplied_manifests)
    yield release_line(result.release)


def _first_doubt(result: PlaceRecord) -> str:
    """Return the cause that the headline gives for UNKNOWN, if it gives one."""
    return next(iter(result.doubts.values()), "") if result.is_valid and result.launches is None else ""


def _as_read(result: PlaceRecord) -> str:
    if not _first_doubt(result):
        return ""
    return (
        "The rest of this answer holds only for the input as gangproof has read it. "
        f"The solver's placement starts {started_text(result.placement)}."
    )


def _headline(result: PlaceRecord) -> str:
    started = started_text(result.placement)
    if not result.is_valid:
        return f"INVALID: the solver's placement starts {started}, but it breaks a rule."
    if cause := _first_doubt(result):
        gangs = series(result.doubts, 3)
        return one_line(f"UNKNOWN: gangproof cannot tell whether {gangs} can start. Cause: {with_period(cause)}")
    if not (result.placement.admitted or result.placement.pending or result.placement.moves):
        return f"{result.status.value}: there is nothing to place, because no gang is waiting."
    found = "" if result.status is Status.OPTIMAL else " found"
    return f"{result.status.value}: the best placement{found} starts {started}."


def _default_objectives(result: PlaceRecord) -> Iterator[str]:
    """Say what the solver has proved about the amount that starts, and about the number of nodes."""
    starts = next(phase for phase in result.phases if phase.counts_starts)
    has_weights = any(gang.weight != 1 for gang in result.cluster.applications)

    def amount(value: int) -> str:
        if starts.resource:
            return amount_text(starts.resource, value)
        return f"a weight of {value:,}" if has_weights else counted(value, "gang")

    if not starts.proven:
        yield (
            f"It starts {amount(starts.value)}. Another placement may start up to {amount(starts.bound)}, "
            f"so the gap is at most {percent(starts.gap)}."
        )
    elif starts.resource or has_weights:
        yield f"It starts gangs with {amount(starts.value)} in all, and no placement starts more."
    elif result.placement.pending:
        yield "No placement starts more gangs."
    nodes = next((phase for phase in result.phases if phase.name == "nodes"), None)
    if nodes and nodes.value > 1 and starts.proven:
        yield (
            "No equally good placement needs fewer nodes."
            if nodes.proven
            else f"As few as {counted(nodes.bound, 'node')} may be enough."
        )


def _next_step(result: PlaceRecord) -> Block:
    if result.status is Status.OPTIMAL or not result.is_valid:
        return ""
    statement = "The search ended before it could prove that this placement is the best"
    return Hint(statement, command="a larger --time-limit may help", python="a larger time_limit may help")


def _figure(phase: Phase, value: int) -> str:
    return amount_text(phase.resource, value) if phase.resource else str(value)


def _objectives(result: PlaceRecord) -> Iterator[str]:
    """Yield what the headline leaves out."""
    if not result.phases:
        yield "All placements of this cluster are equally good under these objectives."
    elif without_resource([phase.name for phase in result.phases]) not in (DEFAULT, (AMOUNT, "nodes")):
        shown = (
            f"{AMOUNT if p.resource else p.name} {_figure(p, p.value)} "
            + ("(proved best)" if p.proven else f"({_figure(p, p.bound)} may be possible)")
            for p in result.phases
        )
        yield f"The objectives, most important first: {', '.join(shown)}."
    else:
        yield from _default_objectives(result)
    if result.launched:
        yield "New nodes to launch: " + nodes_by_type(result.launched)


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
