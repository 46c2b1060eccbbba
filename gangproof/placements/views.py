"""The views of ``schedule``, ``place`` and ``fuzz``, and the picture of placements."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import TYPE_CHECKING

from gangproof.output.blocks import Block, Details, Preformatted, Status, Table, caveats, figure, opening, report
from gangproof.placements import figures
from gangproof.placements.launches.answer import resource_rows
from gangproof.placements.wording.cluster import cluster_tables
from gangproof.placements.wording.placement import snapshot_text
from reference.cluster import Cluster, Placement

if TYPE_CHECKING:
    from gangproof.placements.fuzz.api import Fuzzed
    from gangproof.placements.place.api import Placed
    from gangproof.placements.schedule.api import Autoscaled, Scheduled
    from gangproof.placements.worst_case.api import WorstCase
    from solver_placement.comparison.witness import Witness


def schedule(result: Scheduled) -> Iterator[Block]:
    """Yield a scheduler's placement on the nodes, and why gangs are pending."""
    from gangproof.placements.schedule.answer import headline

    placement = result.placement
    yield from map(opening, headline(result))
    yield from on_nodes(result.cluster, {result.policy: placement}, result.snapshot)
    yield from _outcome(result.snapshot, placement)
    yield from caveats(result.caveats)
    if result.release:
        yield f"release: {result.release}"


def launches(result: Autoscaled) -> Iterator[Block]:
    """Yield one decision of Ray's autoscaler."""
    from gangproof.placements.schedule.ray_answer import autoscaled_text

    yield report(autoscaled_text(result))


def optimum(result: Placed) -> Iterator[Block]:
    """Yield the solver's placement with its bounds."""
    from gangproof.placements.place.answer import headline

    yield opening(headline(result))
    yield Table(("objective", "value", "bound"), [(each.name, each.value, each.bound) for each in result.phases])
    yield Table(("node type", "launched"), list(result.launched.items()))
    if result.launches:
        yield Table(*resource_rows({"": result.launches}))
    yield from (f"unknown: {subject}: {why}" for subject, why in result.doubts.items())
    yield from on_nodes(result.cluster, {"the solver": result.placement}, result.snapshot)
    yield from _outcome(result.snapshot, result.placement)
    yield from caveats(result.cluster.caveats)
    if result.release:
        yield f"release: {result.release}"


def worst_case(result: WorstCase) -> Iterator[Block]:
    """Yield the losses, the gangs of each shape, and both placements."""
    from gangproof.placements.worst_case.answer import SHAPE_COLUMNS, shape_rows, worst_case_sentences

    yield from worst_case_sentences(result)
    yield Table(SHAPE_COLUMNS, shape_rows(result))
    yield from on_nodes(result.cluster, {result.policy: result.placement, "optimal": result.planted})
    yield from caveats(result.caveats)


def fuzz(result: Fuzzed) -> Iterator[Block]:
    """Yield the smallest failing cluster, or else the worst gap."""
    from gangproof.placements.fuzz.answer import (
        failure_tables,
        gap_sentence,
        headline,
        notes,
        packing_sentence,
        packing_witness_sentence,
    )

    first, *log = headline(result).splitlines()
    yield Status(result.outcome, first.partition(" ")[2])
    if log:
        yield Preformatted("\n".join(log))
    if failure := result.failure:
        yield Table(("also",), [(each,) for each in failure.messages[1:]])
        yield "The smallest input:" if result.is_minimal else "The input, not minimised completely:"
        yield from (Table(head, rows, limit=None) for head, rows in failure_tables(failure))
        if failure.placement:
            yield from on_nodes(failure.cluster, {result.policy: failure.placement})
        return
    smallest = result.packing.witness if result.packing else None
    if result.packing and result.packing.compared:
        yield packing_sentence(result.packing)
    if smallest:
        yield packing_witness_sentence(smallest)
        yield from (Table(head, rows) for head, rows in cluster_tables(smallest.cluster))
        yield from on_nodes(smallest.cluster, {result.policy: smallest.placement, "better packing": smallest.repacked})
    if result.gap:
        yield gap_sentence(result.gap)
        if result.gap.witness:
            blocks = list(witness_blocks(result.gap.witness))
            yield from [Details("The cluster with the worst gap", blocks)] if smallest else blocks
    yield from notes(result)


def witness_blocks(witness: Witness) -> Iterator[Block]:
    """Yield a small input on which a policy falls short, with both placements."""
    from gangproof.placements.wording.witness import merged_rows

    yield witness.sentence
    yield from (Table(head, merged_rows(rows)) for head, rows in cluster_tables(witness.cluster))
    yield from on_nodes(witness.cluster, {witness.policy: witness.placement, "optimal": witness.solution.placement})


def on_nodes(
    cluster: Cluster, placements: Mapping[str, Placement], snapshot: Cluster | None = None, marked: Collection[str] = ()
) -> Iterator[Block]:
    """Yield the figure, and the same as a table. The gangs in ``marked`` are lost, or cause a loss."""
    placed = {cell.application for placement in placements.values() for cell in placement.assignments}
    placed.update(pod.application for pod in cluster.running)
    placed.update(cell.application for placement in placements.values() for cell in placement.partial)
    # The figure of a single gang shows its task groups.
    marked = [gang for gang in dict.fromkeys(marked) if gang in placed] if len(cluster.applications) > 1 else ()
    if marked:
        yield "A star marks the gangs that are lost or cause a loss, and their nodes."
    yield from figure(
        f"The pods on each node under {' and '.join(placements)}",
        lambda: figures.nodes(cluster, placements, snapshot, marked),
    )
    pods: dict[str, list[list[str]]] = {}
    for column, placement in enumerate(placements.values()):
        for a in (*placement.assignments, *placement.partial):
            pods.setdefault(a.node, [[] for _ in placements])[column].append(
                f"{a.application}/{a.task_group} × {a.count}{' *' if a.application in marked else ''}"
            )
    if pods:
        rows = [(node, *map(", ".join, pods[node])) for node in sorted(pods)]
        yield Details("Pods by node", [Table(("node", *placements), rows)])


def _outcome(snapshot: Cluster, placement: Placement) -> Iterator[Block]:
    yield Table(("moved", "from", "to"), [(each.pod, each.source, each.target) for each in placement.moves])
    yield Table(("evicted", "rule", "for"), [(each.victim, each.rule, each.preemptor) for each in placement.evictions])
    yield Table(("loses its quota",), [(name,) for name in placement.released])
    yield Table(("pending", "because"), list(placement.pending.items()))
    if incomplete := snapshot_text(snapshot, placement, ()).strip():
        yield Preformatted(incomplete)
