"""The view of ``compare``: the answer to its three questions, the table, the notes, and the details folded away."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Final

from gangproof.output.blocks import Block, Details, Heading, Preformatted, Table, caveats, figure
from gangproof.output.text import counted
from gangproof.placements import figures
from gangproof.placements.compare.answer.details import (
    GAP,
    WEIGHT,
    repacked_name,
    solver_sentences,
    solvers_moves,
    unplaceable_table,
)
from gangproof.placements.compare.answer.finding import Finding, Subject
from gangproof.placements.compare.answer.losses import loss_lines
from gangproof.placements.compare.answer.metrics import compaction_text, metrics_text
from gangproof.placements.compare.answer.moves import HOW_TO_RUN, MOVE_COLUMNS, batch_sentences, move_rows
from gangproof.placements.compare.answer.notes import notes, shown_caveats
from gangproof.placements.compare.answer.overview import headline
from gangproof.placements.compare.answer.questions import MAX_EXPLAINED_POLICIES, answer, explained_policies
from gangproof.placements.compare.answer.regrets import adds_to_losses, regret_lines
from gangproof.placements.compare.answer.table import (
    has_weights,
    loss_table,
    objective_table,
    optima,
    optimum_remark,
    placement_table,
    row_name,
)
from gangproof.placements.compare.report import ComparisonReport
from gangproof.placements.figures.moves import before_and_after
from gangproof.placements.views import on_nodes, witness_blocks
from gangproof.systems.moves.results import AdvisedPlan
from solver_placement.comparison.compare import PolicyResult

_MAX_OPEN_MOVES: Final = 5
_COLUMNS: Final = "Each row has what a placement starts, and the nodes that get new pods."


def comparison(report: ComparisonReport) -> Iterator[Block]:
    """Yield the same answer as the terminal, with a picture of the first loss."""
    results = report.comparison.policies
    said = []
    picture: list[Block] = []
    if len(results) > 1:
        yield headline(report)
    for result in explained_policies(report):
        finding = answer(Subject(report, result, lists_moves=True))
        said += finding.lost + finding.why
        own_picture = [] if picture else list(_picture_of_loss(report, result))
        picture += own_picture
        yield from _answer(
            finding, report.plans.get(result.name), f": {row_name(report, result)}" * (len(results) > 1), own_picture
        )
        if not move_rows(report.plans.get(result.name)) and (moves := solvers_moves(report, result)).rows:
            yield Table(*moves, limit=None)
    yield Heading("Against the optimum")
    yield Table(*placement_table(report), limit=None)
    yield " ".join(filter(None, [_COLUMNS, optimum_remark(report), WEIGHT * has_weights(report), GAP]))
    if len(results) > MAX_EXPLAINED_POLICIES:
        gaps = {result.name: result.gap for result in results if not result.refusals}
        yield from figure("The gap of each policy", lambda: figures.gaps(gaps))
    if picture:
        yield Details("The best placement in any order", list(_picture_of_optima(report)))
    else:
        yield from _picture_of_optima(report)
    if report.compaction:
        yield Preformatted(compaction_text(report.same_pods_compaction or report.compaction))
    yield from _notes(report, " ".join(said))
    yield from _details(report)


def _answer(finding: Finding, plan: AdvisedPlan | None, suffix: str, picture: list[Block]) -> Iterator[Block]:
    for heading, paragraphs in finding.sections():
        yield Heading(heading + suffix)
        for text, option in paragraphs:
            yield text
            if option:
                yield Preformatted(option)
    yield from picture
    moves = Table(MOVE_COLUMNS, move_rows(plan), limit=None)
    yield Details("The pods to evict", [moves]) if len(moves.rows) > _MAX_OPEN_MOVES else moves
    yield from batch_sentences(plan)
    if plan and plan.commands:
        yield Details("The commands", [HOW_TO_RUN, Preformatted(plan.script)])


def _picture_of_moves(report: ComparisonReport, result: PolicyResult) -> Iterator[Block]:
    """Draw the advised plan, or else the room that the solver has found."""
    if (stranding := result.stranding) is None:
        return
    plan = report.plans.get(result.name)
    if plan and (placement := plan.placement):
        gangs: tuple[str, ...] = (plan.gang,)
    elif placement := (stranding.requeues or stranding.plan).placement:
        gangs = stranding.plan.gangs
        yield "The picture shows the room that exists if pods could be put on any node."
    else:
        return
    draw = partial(before_and_after, report.clusters[result.name], placement, gangs, stranding.resource)
    yield from figure("The nodes that the moves change, before and after", draw)


def _picture_of_loss(report: ComparisonReport, result: PolicyResult) -> Iterator[Block]:
    """Yield the policy's placement beside one that avoids the loss. If that has fewer gangs, say why."""
    losses = result.losses
    if moves := list(_picture_of_moves(report, result)):
        yield from moves
        return
    if not (losses and (better := losses.repacked)):
        return
    name = repacked_name(result)
    lost = [gang for gang in (*losses.packing.gangs, *better.admitted) if gang in result.placement.pending]
    marked = [*lost[:1], *(decision.gang for decision in losses.decisions.values()), *lost[1:]]
    if later := len({*result.placement.admitted} - {*better.admitted}):
        yield (
            f"The last panel stops at the turn of the lost gang, so it lacks {counted(later, 'gang')} "
            f"that {result.name} starts later."
        )
    yield from on_nodes(
        report.clusters[result.name], {result.name: result.placement, name: better}, report.snapshot, marked
    )


def _picture_of_optima(report: ComparisonReport) -> Iterator[Block]:
    results = report.comparison.policies
    shown = results if len(results) <= MAX_EXPLAINED_POLICIES else results[:1]
    regretted = [regret.gang for result in shown for regret in result.regrets.found]
    for name, first, best in optima(report):
        if first in shown:
            alike = [first] if first.own_optimum else [result for result in shown if not result.own_optimum]
            placements = {result.name: result.placement for result in alike} | {name: best.placement}
            yield from on_nodes(report.clusters.get(first.name, report.cluster), placements, report.snapshot, regretted)


def _notes(report: ComparisonReport, said: str) -> Iterator[Block]:
    blocks: list[Block] = [note.text for note in notes(report, said)]
    blocks += [block for block in caveats(shown_caveats(report)) if isinstance(block, Table) and block.rows]
    if report.release:
        blocks.append(f"Release: {report.release}")
    if blocks:
        yield Heading("What can change the answer")
        yield from blocks


def _details(report: ComparisonReport) -> Iterator[Block]:
    blocks: list[Block] = [Table(*loss_table(report), limit=None)] if report.comparison.policies[1:] else []
    for result in explained_policies(report):
        cluster = report.clusters.get(result.name, report.cluster)
        blocks += [line.removeprefix("- ") for line in loss_lines(result, cluster)]
        blocks += regret_lines(result, cluster) if adds_to_losses(result) else ()
    blocks += [Table(*objective_table(report), limit=None), f"{WEIGHT} {GAP}"]
    blocks += solver_sentences(report, with_times=False)
    yield Details("Every measure, and the bounds", [*blocks, Table(*unplaceable_table(report))])
    if smallest := report.comparison.smallest_case:
        yield Details(f"Smallest input on which {smallest.policy} falls short", list(witness_blocks(smallest)))
    yield Details("Allocation and fairness", [Preformatted(metrics_text(report.comparison, report.snapshot.system))])
