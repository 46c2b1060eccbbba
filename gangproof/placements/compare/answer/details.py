"""The evidence behind the answer of a comparison: every measure, the bounds, and the smallest case."""

import re
import shlex
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final

from gangproof.output.document import Block, Bullets, Code, Details, Duration, Lines, Section, Table, Timed
from gangproof.placements.compare.answer.gap import bound_text, objectives_text
from gangproof.placements.compare.answer.losses import loss_lines
from gangproof.placements.compare.answer.metrics import metrics_tables
from gangproof.placements.compare.answer.moves import plan_details
from gangproof.placements.compare.answer.pictures import key_of, repacked_name
from gangproof.placements.compare.answer.questions import explained_policies
from gangproof.placements.compare.answer.regrets import adds_to_losses, phase_noun, regret_lines
from gangproof.placements.compare.answer.table import loss_table, objective_table, optima
from gangproof.placements.compare.record import ComparisonRecord
from gangproof.placements.wording.amounts import show_limit
from gangproof.placements.wording.nodes import folded_nodes, node_figure, node_table
from gangproof.placements.wording.placement import incomplete_gangs
from gangproof.placements.wording.running_jobs import running_jobs
from gangproof.placements.wording.witness import free, left_out, merged_rows, whole_request
from gangproof.runtime.english import counted
from reference.cluster import Placement
from reference.errors import series
from solver_placement.comparison.requeues import moves_by_job
from solver_placement.comparison.results import PolicyResult

WEIGHT: Final = "The weight is the total value of the gangs that start, as the input states it."
GAP: Final = (
    "The solver proves a bound that no placement can beat. "
    "The gap is the distance from that bound, in the first objective in which the policy falls short."
)
_BETWEEN_CLAUSES: Final = re.compile(r"; (?![^(]*\))")


def details(report: ComparisonRecord, *, verbose: bool) -> Iterator[Block]:
    """Yield the evidence. Without ``verbose`` it is folded away, so that a terminal does not show it."""
    first = report.comparison.policies[0]
    parts: dict[str, Callable[[], Iterable[Block]]] = {
        _title_of_moves(report): lambda: _all_moves(report),
        "Every measure, and the bounds": lambda: _measures(report, is_view=not verbose),
        "Allocation and fairness": lambda: metrics_tables(report),
        "The smallest input on which a policy falls short": lambda: _smallest_case(report),
        "Incomplete gangs": lambda: incomplete_gangs(report.snapshot, first.placement),
    }
    for summary, blocks in parts.items():
        yield from blocks() if verbose else [Details(summary, blocks)]
    yield Details("The running jobs on each node", lambda: [_running_table(report)])


def _measures(report: ComparisonRecord, *, is_view: bool) -> Iterator[Block]:
    if len(report.comparison.policies) > 1:
        yield loss_table(report)
    for result in explained_policies(report):
        cluster = report.clusters.get(result.name, report.cluster)
        lines = loss_lines(result, cluster)
        yield Lines([Bullets([line.removeprefix("- ")]) if line.startswith("- ") else line for line in lines])
        if adds_to_losses(result):
            heading, *regrets = regret_lines(result, cluster)
            yield Lines([heading, Bullets(regrets)])
    yield objective_table(report)
    yield f"{WEIGHT} A gang without a stated weight counts as 1. {GAP}"
    yield Lines(list(_solver_sentences(report, is_view=is_view)))
    yield _unplaceable_table(report)


def _title_of_moves(report: ComparisonRecord) -> str:
    if report.is_of_slurm:
        return "The jobs to requeue, and the commands"
    has_commands = any(plan.commands for plan in report.plans.values())
    return "The pods to move, and the commands" if has_commands else "The pods to move"


def _running_table(report: ComparisonRecord) -> Table:
    jobs = running_jobs(report.cluster, Placement((), ()))
    rows = [
        (node.name, ", ".join(f"{job} x {pods}" for job, pods in jobs[node.name].items()))
        for node in report.cluster.nodes
        if node.name in jobs
    ]
    return Table(["node", "running pods"], rows, may_be_cut=True)


def _all_moves(report: ComparisonRecord) -> Iterator[Block]:
    """Yield the moves of each policy. Equal ones come once."""
    results = report.comparison.policies
    moves = [list(plan_details(report.plans.get(result.name))) or _solvers_moves(report, result) for result in results]
    for number, own in enumerate(moves):
        if own and own not in moves[:number]:
            alike = [result.name for result, other in zip(results, moves, strict=True) if other == own]
            if len(results) > 1:
                yield f"The moves for {series(alike, len(alike))}:"
            yield from own


def _solvers_moves(report: ComparisonRecord, result: PolicyResult) -> list[Block]:
    """Return the moves that make room for a stranded gang, or else for those that the optimum would add."""
    of_optimum = report.comparison.moves if result is report.comparison.policies[0] else None
    plan = (result.stranding.requeues or result.stranding.plan) if result.stranding else of_optimum
    if not (plan and plan.moves):
        return []
    if not report.is_of_slurm:
        return [Table(["pod to move", "from", "to"], [(move.pod, move.source, move.target) for move in plan.moves])]
    rows = [
        (job, ", ".join(f"from {move.source} to {move.target}" for move in own))
        for job, own in moves_by_job(report.cluster, plan.moves).items()
    ]
    return [
        Table(["job to requeue", "change of nodes"], rows),
        *_requeue_commands([job for job, _ in rows], plan.gangs),
    ]


def _requeue_commands(jobs: Sequence[str], gangs: Sequence[str]) -> list[Block]:
    """A job that is only requeued could take its old room again, so it is held until the gangs have started."""
    listed = ",".join(jobs)
    return [
        Section("Requeue the jobs, and hold them:", [Code(shlex.join(["scontrol", "requeuehold", listed]))]),
        Section(
            f"Release them after the start of {series(gangs, 3)}. Slurm then chooses their nodes:",
            [Code(shlex.join(["scontrol", "release", listed]))],
        ),
    ]


def _unplaceable_table(report: ComparisonRecord) -> Table:
    """Return the gangs that do not fit beside the running pods even alone, with one row for each cause."""
    gangs: dict[str, list[str]] = {}
    for name, cause in report.unplaceable.items():
        gangs.setdefault(cause, []).append(name)
    rows = [(series(names, 3), cause) for cause, names in gangs.items()]
    return Table(["does not fit even alone", "cause"], rows, may_be_cut=True)


def _solver_sentences(report: ComparisonRecord, *, is_view: bool) -> Iterator[Block]:
    """Yield how each policy stands against the bound, and what the solver has proved."""
    with_times = not is_view
    comparison = report.comparison
    for result in comparison.policies:
        yield bound_text(result) + f" It ran for {result.seconds:.2f} s." * with_times
    for name, _, best in optima(report):
        text = f"The solver's status for the row '{name}' is {best.status.value}"
        unproved = [phase_noun(phase.name) for phase in best.phases if not phase.proven]
        end = f": everything but {series(unproved)} is proved." if 0 < len(unproved) < len(best.phases) else "."
        yield text + end if is_view else Timed(text, Duration(best.seconds), end)
    if any(result.placement.evictions for result in comparison.policies):
        yield "Each policy is measured against the best placement with the same evictions."
    for plan in (result.stranding.plan for result in comparison.policies if result.stranding):
        if plan.moves and not report.is_of_slurm:
            proof = "the fewest possible" if plan.fewest >= len(plan.moves) else f"at least {plan.fewest:,} are needed"
            count = counted(len(plan.moves), "move")
            yield f"If pods could be put on any node, {count} would make room for {series(plan.gangs, 3)} ({proof})."
    if moves := comparison.moves:
        option = objectives_text(moves.objectives, is_view=is_view)
        if moves.gangs:
            yield f"With {option}, the optimum moves {counted(moves.pods, 'pod')} and adds {series(moves.gangs, 3)}."
        else:
            yield f"With {option}, the optimum may start more gangs."


def _smallest_case(report: ComparisonRecord) -> Iterator[Block]:
    if (witness := report.comparison.smallest_case) is None:
        if any(result.gap for result in report.comparison.policies):
            yield f"No smaller example of the loss is shown, because {report.comparison.witness_note}."
        return
    opening = "The input was cut down to a smaller case with the same cause. " * (witness.cluster != report.cluster)
    (losses,) = (result.losses for result in report.comparison.policies if result.name == witness.policy)
    if losses and losses.has_loss and not report.comparison.packing_witness:
        opening = "No smaller case of the loss by packing was found. The case below only shows a gap to the optimum. "
    yield opening + witness.sentence
    for gang, reason in left_out(witness).items():
        yield Lines([f"Why {witness.policy} leaves out {gang} in that case:", Bullets(_BETWEEN_CLAUSES.split(reason))])
    system = report.snapshot.system
    cluster = witness.cluster
    yield Table(
        ["gang", "members"], merged_rows((app.name, whole_request(app, system)) for app in cluster.applications)
    )
    yield Table(["node", "free"], merged_rows((node.name, free(cluster, node, system)) for node in cluster.nodes))
    if limits := [(queue.name, show_limit(queue.maximum, system)) for queue in cluster.queues if queue.maximum]:
        yield Table(["queue", "maximum"], limits)
    placements = {witness.policy: witness.placement, "optimal": witness.solution.placement}
    yield node_figure(cluster, placements, key=key_of(report).for_part(cluster))
    yield folded_nodes(placements)


def new_pods(report: ComparisonRecord, result: PolicyResult) -> Block:
    """Return the new pods on each node under a policy, with better packing if that is not optimal, and at best."""
    best = report.comparison.shown_beside(result).placement
    placements = {result.name: result.placement}
    if (losses := result.losses) and losses.repacked and losses.repacked.admitted != best.admitted:
        placements[repacked_name(result)] = losses.repacked
    placements["optimal"] = best
    if (plan := report.plans.get(result.name)) and (moved := plan.placement):
        placements[f"with {counted(len(moved.moves), 'move')}"] = moved
    table = node_table(placements)
    return table if table.rows else f"Neither {result.name} nor the optimum places a pod."
