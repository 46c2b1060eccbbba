"""The pictures of a comparison, for a page or a notebook."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from gangproof.output.document import Block, Figure
from gangproof.output.text import counted
from gangproof.placements.compare.answer.details import repacked_name
from gangproof.placements.compare.answer.questions import MAX_EXPLAINED_POLICIES
from gangproof.placements.compare.answer.table import optima
from gangproof.placements.wording.nodes import folded_nodes, node_figure
from solver_placement.comparison.compare import PolicyResult

if TYPE_CHECKING:
    from gangproof.placements.compare.result import ComparisonReport


def picture_of_loss(report: ComparisonReport, result: PolicyResult) -> list[Block]:
    """Return the moves for a stranded gang, or else the policy's placement beside one that avoids the loss."""
    if moves := _figure_of_moves(report, result):
        return [moves]
    losses = result.losses
    if not (losses and (better := losses.repacked)):
        return []
    lost = [gang for gang in (*losses.packing.gangs, *better.admitted) if gang in result.placement.pending]
    marked = [*lost[:1], *(decision.gang for decision in losses.decisions.values()), *lost[1:]]
    placements = {result.name: result.placement, repacked_name(result): better}
    figure = node_figure(report.clusters[result.name], placements, report.snapshot, marked)
    if later := len({*result.placement.admitted} - {*better.admitted}):
        lacks = f"it lacks {counted(later, 'gang')} that {result.name} starts later"
        caption = f"The last panel stops at the turn of the lost gang, so {lacks}. {figure.caption}"
        figure = replace(figure, caption=caption)
    return [figure, folded_nodes(placements)]


def _figure_of_moves(report: ComparisonReport, result: PolicyResult) -> Figure | None:
    """Draw the advised plan, or else the room that the solver has found."""
    if (stranding := result.stranding) is None:
        return None
    plan, caption = report.plans.get(result.name), ""
    if plan and (placement := plan.placement):
        gangs: tuple[str, ...] = (plan.gang,)
    elif placement := (stranding.requeues or stranding.plan).placement:
        gangs = stranding.plan.gangs
        caption = "The picture shows the room that exists if pods could be put on any node."
    else:
        return None

    def draw() -> str:
        from gangproof.placements.figures.moves import before_and_after

        cluster = report.clusters[result.name]
        return before_and_after(cluster, placement, gangs, stranding.resource, report.display_names)

    return Figure("The nodes that the moves change, before and after", draw, caption)


def picture_of_optima(report: ComparisonReport) -> Iterator[Block]:
    """Yield each optimum beside the policies that are measured against it. Of many, only the first is drawn."""
    results = report.comparison.policies
    shown = results if len(results) <= MAX_EXPLAINED_POLICIES else results[:1]
    regretted = [regret.gang for result in shown for regret in result.regrets.found]
    for name, first, best in optima(report):
        if first in shown:
            alike = [first] if first.own_optimum else [result for result in shown if not result.own_optimum]
            placements = {result.name: result.placement for result in alike} | {name: best.placement}
            yield node_figure(report.clusters.get(first.name, report.cluster), placements, report.snapshot, regretted)
            yield folded_nodes(placements)


def picture_of_gaps(report: ComparisonReport) -> Figure:
    """Return a bar for each valid placement."""

    def draw() -> str:
        from gangproof.placements.figures.placements import gaps

        return gaps({result.name: result.gap for result in report.comparison.policies if not result.refusals})

    return Figure("The gap of each policy", draw)
