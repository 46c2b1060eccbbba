"""The evidence behind the answer of a comparison: every measure, the bounds, and the smallest case."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from typing import Final

from gangproof.output.text import counted, paragraph, table
from gangproof.placements.compare.answer.gap import bound_text
from gangproof.placements.compare.answer.losses import loss_lines
from gangproof.placements.compare.answer.metrics import metrics_text
from gangproof.placements.compare.answer.moves import plan_details
from gangproof.placements.compare.answer.questions import explained_policies
from gangproof.placements.compare.answer.regrets import adds_to_losses, phase_noun, regret_lines
from gangproof.placements.compare.answer.table import Rows, loss_table, objective_table, optima
from gangproof.placements.compare.report import ComparisonReport
from gangproof.placements.wording.amounts import show_limit
from gangproof.placements.wording.placement import cut, snapshot_text
from gangproof.placements.wording.witness import free, left_out, merged_rows, whole_request
from reference.cluster import Move
from reference.errors import series
from solver_placement.comparison.compare import PolicyResult
from solver_placement.comparison.requeues import moves_by_job
from solver_placement.comparison.witness import Witness
from solver_placement.objectives.amount import without_resource

WEIGHT: Final = "The weight is the value of the gangs that start. Each counts 1, unless the input gives it another."
GAP: Final = (
    "The solver proves a bound that no placement can beat. "
    "The gap is the distance from that bound, in the first objective that has one."
)
_BETWEEN_CLAUSES: Final = re.compile(r"; (?![^(]*\))")


def details(report: ComparisonReport) -> Iterator[str]:
    """Yield the paragraphs and tables of ``--verbose``."""
    if len(report.comparison.policies) > 1:
        yield table(*loss_table(report))
    yield from _all_moves(report)
    for result in explained_policies(report):
        cluster = report.clusters.get(result.name, report.cluster)
        if lines := list(loss_lines(result, cluster)):
            yield _lines(lines)
        if adds_to_losses(result):
            heading, *regrets = regret_lines(result, cluster)
            yield _lines([heading, *(f"- {regret}" for regret in regrets)])
    yield table(*objective_table(report))
    yield paragraph(f"{WEIGHT} {GAP}")
    yield _lines(solver_sentences(report))
    if (unplaceable := unplaceable_table(report)).rows:
        yield cut(*unplaceable)
    yield metrics_text(report.comparison, report.snapshot.system)
    if witness := report.comparison.smallest_case:
        yield from _witness_parts(report, witness)
    elif any(result.gap for result in report.comparison.policies):
        yield paragraph(f"No smallest case: {report.comparison.witness_note}.")
    if incomplete := snapshot_text(report.snapshot, report.comparison.policies[0].placement, ()).strip():
        yield incomplete


def _lines(lines: Iterable[str]) -> str:
    return "\n".join(paragraph(line, indent="  ") for line in lines)


def _all_moves(report: ComparisonReport) -> Iterator[str]:
    """Yield the moves of each policy. Equal ones come once."""
    names: dict[tuple[str, ...], list[str]] = {}
    for result in report.comparison.policies:
        parts = tuple(plan_details(report.plans.get(result.name)))
        if not parts and (moves := solvers_moves(report, result)).rows:
            parts = (table(*moves),)
        if parts:
            names.setdefault(parts, []).append(result.name)
    for parts, alike in names.items():
        if len(report.comparison.policies) > 1:
            yield paragraph(f"The moves for {series(alike, len(alike))}:")
        yield from parts


def move_table(result: PolicyResult) -> Rows:
    """Return the fewest moves that make room for the stranded gangs, whatever the scheduler then does."""
    return _pods_to_move(result.stranding.plan.moves if result.stranding else ())


def _pods_to_move(moves: Iterable[Move]) -> Rows:
    return Rows(["pod to move", "from", "to"], [(move.pod, move.source, move.target) for move in moves])


def solvers_moves(report: ComparisonReport, result: PolicyResult) -> Rows:
    """Return the moves that make room for a stranded gang, or else for those that the optimum would add."""
    of_optimum = report.comparison.moves if result is report.comparison.policies[0] else None
    plan = (result.stranding.requeues or result.stranding.plan) if result.stranding else of_optimum
    moves = plan.moves if plan else ()
    if not report.is_of_slurm:
        return _pods_to_move(moves)
    rows = [
        (job, ", ".join(f"from {move.source} to {move.target}" for move in own))
        for job, own in moves_by_job(report.cluster, moves).items()
    ]
    return Rows(["job to requeue", "change of nodes"], rows)


def unplaceable_table(report: ComparisonReport) -> Rows:
    """Return the gangs that do not fit beside the running pods even alone, with one row for each cause."""
    gangs: dict[str, list[str]] = {}
    for name, cause in report.unplaceable.items():
        gangs.setdefault(cause, []).append(name)
    return Rows(["does not fit even alone", "cause"], [(series(names, 3), cause) for cause, names in gangs.items()])


def solver_sentences(report: ComparisonReport, *, with_times: bool = True) -> Iterator[str]:
    """Yield how each policy stands against the bound, and what the solver has proved."""
    comparison = report.comparison
    for result in comparison.policies:
        yield bound_text(result) + f" It ran for {result.seconds:.2f} s." * with_times
    for name, _, best in optima(report):
        text = f"The solver's status for the row '{name}' is {best.status.value}"
        text += f" ({best.seconds:.2f} s)" * with_times
        if unproved := [phase_noun(phase.name) for phase in best.phases if not phase.proven]:
            text += f": everything but {series(unproved)} is proved" * (len(unproved) < len(best.phases))
        yield f"{text}."
    if any(result.placement.evictions for result in comparison.policies):
        yield "Each policy is measured against the best placement with the same evictions."
    for plan in (result.stranding.plan for result in comparison.policies if result.stranding):
        if plan.moves and not report.is_of_slurm:
            proof = "the fewest possible" if plan.fewest >= len(plan.moves) else f"at least {plan.fewest:,} are needed"
            count = counted(len(plan.moves), "move")
            yield f"If pods could be put on any node, {count} would make room for {series(plan.gangs, 3)} ({proof})."
    if moves := comparison.moves:
        option = f"`--objective {','.join(without_resource(moves.objectives))}`"
        if moves.gangs:
            yield f"With {option}, the optimum moves {counted(moves.pods, 'pod')} and adds {series(moves.gangs, 3)}."
        else:
            yield f"With {option}, the optimum may start more gangs."


def _witness_parts(report: ComparisonReport, witness: Witness) -> Iterator[str]:
    opening = "The input was cut down to a smaller case with the same cause. " * (witness.cluster != report.cluster)
    (losses,) = (result.losses for result in report.comparison.policies if result.name == witness.policy)
    if losses and losses.has_loss and not report.comparison.packing_witness:
        opening = "No smaller case of the loss by packing was found. This one only shows a gap. "
    yield paragraph(opening + witness.sentence)
    for gang, reason in left_out(witness).items():
        clauses = (f"- {clause}" for clause in _BETWEEN_CLAUSES.split(reason))
        yield _lines([f"Why {witness.policy} leaves out {gang} in that case:", *clauses])
    system = report.snapshot.system
    cluster = witness.cluster
    yield table(
        ["gang", "members"], merged_rows((app.name, whole_request(app, system)) for app in cluster.applications)
    )
    yield table(["node", "free"], merged_rows((node.name, free(cluster, node, system)) for node in cluster.nodes))
    if limits := [(queue.name, show_limit(queue.maximum, system)) for queue in cluster.queues if queue.maximum]:
        yield table(["queue", "maximum"], limits)


def placements_text(report: ComparisonReport, result: PolicyResult) -> str:
    """Return the new pods on each node under a policy, with better packing if that is not optimal, and at best."""
    best = report.comparison.shown_beside(result).placement
    placements = {result.name: result.placement}
    if (losses := result.losses) and losses.repacked and losses.repacked.admitted != best.admitted:
        placements[repacked_name(result)] = losses.repacked
    placements["optimal"] = best
    if (plan := report.plans.get(result.name)) and (moved := plan.placement):
        placements[f"with {counted(len(moved.moves), 'move')}"] = moved
    pods: dict[str, list[Counter[str]]] = defaultdict(lambda: [Counter() for _ in placements])
    for column, placement in enumerate(placements.values()):
        for cell in placement.assignments:
            pods[cell.node][column][cell.application] += cell.count
    if not pods:
        return paragraph(f"Neither {result.name} nor the optimum places a pod.")
    rows = [
        (node, *(", ".join(f"{gang} x {count}" for gang, count in gangs.items()) or "-" for gangs in columns))
        for node, columns in sorted(pods.items())
    ]
    return table(["node", *placements], rows)


def repacked_name(result: PolicyResult) -> str:
    """Name the better packing. One that ends at a gang's turn lacks the later gangs, so its name says that."""
    losses = result.losses
    assert losses
    return "better packing" if losses.packing.gangs else f"better packing, up to {losses.passed_over[0]}"
