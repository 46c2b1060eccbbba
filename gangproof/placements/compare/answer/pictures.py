"""The pictures of a comparison, for a page or a notebook.

The first picture shows what the answer says. If its "Why" is that tune should be on node-1 instead of node-5,
the picture has both nodes, and its second panel has tune on node-1. All pictures share one `Key`.
"""

from collections.abc import Iterator
from dataclasses import replace

from gangproof.output.document import Block, Details, Figure
from gangproof.placements.compare.answer.finding import Subject
from gangproof.placements.compare.answer.questions import MAX_EXPLAINED_POLICIES, answer, explained_policies
from gangproof.placements.compare.answer.table import optima
from gangproof.placements.compare.record import ComparisonRecord
from gangproof.placements.figures.key import Key
from gangproof.placements.wording.nodes import folded_nodes, node_figure
from gangproof.runtime.english import counted
from reference.cluster import Placement
from solver_placement.comparison.regrets import Regret
from solver_placement.comparison.results import PolicyResult


def key_of(report: ComparisonRecord) -> Key:
    """Return the key that marks the lost gangs, and those whose placement is to blame."""
    marked: list[str] = []
    for result in explained_policies(report):
        lost = _lost_gangs(result)
        decision = answer(Subject(report, result)).decision
        if decision is None:
            marked += lost
            continue
        gained = decision.outcome.admitted if decision.outcome else ()
        lost += [gang for gang in gained if gang in result.placement.pending]
        marked += [*lost[:1], decision.gang, *lost[1:]]
    return Key.of(report.cluster, marked)


def _lost_gangs(result: PolicyResult) -> list[str]:
    stranded = result.stranding.gangs if result.stranding else ()
    if result.losses is None:
        return list(stranded)
    return [*stranded, *result.losses.decisions, *result.losses.packing.gangs, *result.losses.passed_over]


def picture_of_loss(report: ComparisonRecord, result: PolicyResult, decision: Regret | None) -> list[Block]:
    """Return the moves for a stranded gang, or else the policy's placement beside one that avoids the loss.

    ``decision`` is the one that the answer blames.
    """
    if moves := _figure_of_moves(report, result):
        return [moves]
    repacked = result.losses.repacked if result.losses else None
    if decision is None or not decision.better:
        return _beside(report, result, repacked_name(result), repacked) if repacked else []
    nodes = [cell.node for cell in (*decision.chosen, *decision.better)]
    if repacked and _has_better_decision(repacked, decision):
        return _beside(report, result, repacked_name(result), repacked, nodes)
    assert decision.outcome
    name = f"{decision.gang} on other nodes" if decision.chosen else f"with {decision.gang}"
    blocks = _beside(report, result, name, decision.outcome, nodes)
    if repacked and set(repacked.admitted) != set(decision.outcome.admitted):
        summary = "A better packing of all gangs"
        blocks.append(Details(summary, lambda: _beside(report, result, repacked_name(result), repacked)))
    return blocks


def _has_better_decision(placement: Placement, decision: Regret) -> bool:
    return {cell for cell in placement.assignments if cell.application == decision.gang} == set(decision.better)


def _beside(
    report: ComparisonRecord, result: PolicyResult, name: str, better: Placement, nodes: list[str] | None = None
) -> list[Block]:
    """Return a figure of both placements that includes these ``nodes``, and the table of all nodes."""
    placements = {result.name: result.placement, name: better}
    figure = node_figure(report.clusters[result.name], placements, report.snapshot, key_of(report), nodes or ())
    if missing := len({*result.placement.admitted} - {*better.admitted}):
        lacks = f"it lacks {counted(missing, 'gang')} that {result.name} starts"
        has_loss = result.losses and result.losses.has_loss
        cause = "shows only the gangs up to the lost one" if has_loss else "starts other gangs"
        figure = replace(figure, caption=f"The last panel {cause}, so {lacks}. {figure.caption}")
    return [figure, folded_nodes(placements)]


def repacked_name(result: PolicyResult) -> str:
    """Name the better packing. One that ends at a gang's turn lacks the later gangs, so its name says that."""
    losses = result.losses
    assert losses
    return "better packing" if losses.packing.gangs else f"better packing, up to {losses.passed_over[0]}"


def _figure_of_moves(report: ComparisonRecord, result: PolicyResult) -> Figure | None:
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
        return before_and_after(cluster, placement, gangs, stranding.resource, report.display_names, key_of(report))

    return Figure("The nodes that the moves change, before and after", draw, caption)


def picture_of_optima(report: ComparisonRecord) -> Iterator[Block]:
    """Yield each optimum beside the policies that are measured against it. Of many, only the first is drawn."""
    results = report.comparison.policies
    shown = results if len(results) <= MAX_EXPLAINED_POLICIES else results[:1]
    for name, first, best in optima(report):
        if first in shown:
            alike = [first] if first.own_optimum else [result for result in shown if not result.own_optimum]
            placements = {result.name: result.placement for result in alike} | {name: best.placement}
            cluster = report.clusters.get(first.name, report.cluster)
            yield node_figure(cluster, placements, report.snapshot, key_of(report))
            yield folded_nodes(placements)


def picture_of_gaps(report: ComparisonRecord) -> Figure:
    """Return a bar for each valid placement."""

    def draw() -> str:
        from gangproof.placements.figures.placements import gaps

        return gaps({result.name: result.gap for result in report.comparison.policies if not result.refusals})

    return Figure("The gap of each policy", draw)
