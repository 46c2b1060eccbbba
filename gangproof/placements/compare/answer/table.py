"""The tables of a comparison: a row for each policy, and one for the optimum."""

import itertools
import operator
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from gangproof.inputs.about import DESIGN, DESIGN_POLICY, policy_title
from gangproof.output.document import Table
from gangproof.output.text import percent
from gangproof.placements.compare.answer.losses import loss_range
from gangproof.placements.compare.answer.regrets import phase_noun
from gangproof.placements.compare.record import ComparisonRecord
from gangproof.placements.compare.rows import amount_started
from gangproof.placements.wording.amounts import amount_text, resource_noun
from gangproof.runtime.english import counted
from reference.cluster import Cluster, Placement
from reference.errors import series
from solver_placement.answer import Phase, Solution
from solver_placement.comparison.baseline import ObjectiveGap
from solver_placement.comparison.requeues import moves_by_job
from solver_placement.comparison.results import PolicyResult
from solver_placement.objectives.amount import AMOUNT, counted_resource

_MANY_POLICIES: Final = 8


def row_name(report: ComparisonRecord, result: PolicyResult) -> str:
    """Return the name of a policy. YuniKorn's design must not be taken for a release."""
    run = report.runs.get(result.name)
    return f"{result.name} ({DESIGN})" if run and run.policy == DESIGN_POLICY else result.name


def has_weights(report: ComparisonRecord) -> bool:
    """Return whether the weight says more than the number of gangs."""
    return any(gang.weight != 1 for gang in report.cluster.applications)


def placement_table(report: ComparisonRecord) -> Table:
    """Return what each placement starts. The gap is always that of the first objective which has one."""
    first, *_ = results = report.comparison.policies
    resource = report.resource
    admitted = "weight" if has_weights(report) else "gangs"
    gangs = len(report.cluster.applications) + len(report.cluster.on_hold())
    weights = {gang.name: max(gang.weight, 0) for gang in report.cluster.applications}

    def row(name: str, cluster: Cluster | None, placement: Placement, nodes: int, gap: str) -> list[object]:
        started = amount_started(cluster, placement, resource) if cluster else None
        weight = [f"{sum(weights.get(gang, 0) for gang in placement.admitted):,}"] * has_weights(report)
        amount = "-" if started is None else amount_text(resource, started)
        return [name, *weight, amount, f"{len(placement.admitted):,} of {gangs:,}", f"{nodes:,}", gap]

    rows = []
    for result in results:
        cluster = None if result.refusals else report.clusters.get(result.name, report.cluster)
        gap = "invalid" if result.refusals else _policy_gap(result, report.has_several_objectives, admitted)
        rows.append(row(row_name(report, result), cluster, result.placement, result.objective.nodes, gap))
    for name, result, best in optima(report):
        phases = best.phases if report.has_several_objectives else result.standing.best or best.phases[:1]
        cluster = report.clusters.get(result.name, report.cluster)
        gap = _optimum_gap(phases, result, admitted) + " (uncertain)" * bool(report.doubts)
        rows.append(row(name, cluster, best.placement, best.objective.nodes, gap))
    plan = (first.stranding and first.stranding.requeues) or report.plans.get(first.name)
    if plan and (moved := plan.placement):
        count = len(moves_by_job(report.cluster, moved.moves) if report.is_of_slurm else moved.moves)
        name = f"with {counted(count, 'move')}"
        rows.append(row(name, report.clusters.get(first.name, report.cluster), moved, moved.nodes_used(), "-"))
    return Table(["policy", *["weight"] * has_weights(report), "starts", "gangs", "nodes", "gap"], rows)


def with_equal_rows_merged(plain: Table, policies: int) -> Table | None:
    """If many policies have the same figures, give those once. The names then come last, where they can wrap."""
    names: dict[tuple[object, ...], list[str]] = {}
    for name, *figures in plain.rows[:policies]:
        names.setdefault(tuple(figures), []).append(str(name))
    if policies < _MANY_POLICIES or 2 * len(names) > policies:
        return None
    rows = [[*figures, ", ".join(alike)] for figures, alike in names.items()]
    rows += ([*figures, name] for name, *figures in plain.rows[policies:])
    return Table([*plain.head[1:-1], "gap to optimal", "policies"], rows)


def optima(report: ComparisonRecord) -> Iterator[tuple[str, PolicyResult, Solution]]:
    """Yield the name of each optimum, and the first policy that is measured against it."""
    first, *others = report.comparison.policies
    for result in (first, *(other for other in others if other.own_optimum)):
        best = report.comparison.shown_beside(result)
        name = "optimal" if all(phase.proven for phase in result.standing.best or best.phases) else "best found"
        name += f" for {result.name}" * (result is not first)
        yield name + " without moves" * bool(result.stranding and "moves" not in report.objectives), result, best


def _policy_gap(result: PolicyResult, counts_nodes: bool, admitted: str) -> str:
    phases = result.standing.policy
    if counts_nodes and not result.gap:
        phases += tuple(
            Phase(last.name, "minimise", last.value, last.bound) for last in result.shown_gaps[len(phases) :]
        )
    notes = [f"worst {percent(result.worst_gap)}"] if result.worst_gap > result.gap else []
    notes += ["after a timeout"] if result.after_timeouts else []
    notes += ["uncertain"] if result.doubts else []
    return _gap_cell(phases, admitted, notes)


def _optimum_gap(phases: Sequence[Phase], result: PolicyResult, admitted: str) -> str:
    """Use the objective of the policy's gap. A gap in a later one would make the better placement look worse."""
    behind = result.standing.open_phase
    proved = itertools.takewhile(lambda phase: not phase.gap, phases)
    if behind and any(phase.gap for phase in phases) and any(phase.name == behind.name for phase in proved):
        return f"0.0 % in {_counted_in(behind, admitted)}"
    return _gap_cell(phases, admitted)


def _gap_cell(phases: Iterable[Phase], admitted: str, notes: Sequence[str] = ()) -> str:
    phase = next((phase for phase in phases if phase.gap), None)
    text = f"{percent(phase.gap)} in {_counted_in(phase, admitted)}" if phase else "0.0 %"
    if phase and _counted_in(phase, admitted) == "gangs":
        # Beside a loss in GPUs, a bare percentage would be taken for a share of those.
        notes = [f"{counted(phase.bound - phase.value, 'gang')} short", *notes]
    return f"{text} ({', '.join(notes)})" if notes else text


def _counted_in(phase: Phase, admitted: str) -> str:
    """``admitted`` is what the objective ``admission`` counts on this input."""
    if phase.name == "admission":
        return admitted
    return f"{admitted} of {phase.name}" if phase.counts_weight else phase_noun(phase.name)


def optimum_remark(report: ComparisonRecord, *, is_view: bool = False) -> str:
    """Say why the optimum's row differs from those of the policies."""
    return " ".join(filter(None, [_other_gangs_remark(report), _smaller_amount_remark(report, is_view=is_view)]))


def _smaller_amount_remark(report: ComparisonRecord, *, is_view: bool) -> str:
    """Without this, a policy that starts more GPUs than the row ``optimal`` would look like a fault."""
    if AMOUNT in report.objectives:
        return ""
    for result in report.comparison.policies:
        cluster = report.clusters.get(result.name, report.cluster)
        placements = result.placement, report.comparison.shown_beside(result).placement
        if result.is_valid and operator.gt(*(amount_started(cluster, own, report.resource) for own in placements)):
            noun = resource_noun(report.resource)
            objective = "the objective" if is_view else "--objective"
            return (
                f"{result.name} starts more {noun} than the optimum, which has another goal. To maximise {noun}, use "
                f"{objective} {AMOUNT}."
            )
    return ""


def _other_gangs_remark(report: ComparisonRecord) -> str:
    """Say why the optimum's row differs from the first, if it starts other gangs instead of the policy's."""
    first = report.comparison.policies[0]
    best = report.comparison.solution.placement
    if not (first.standing.falls_short and set(first.placement.admitted).difference(best.admitted)):
        return ""
    name = policy_title(first.name)
    if len(best.admitted) > len(first.placement.admitted):
        return f"The best placement starts other gangs than {name}, because it ignores their order and fair shares."
    phase = first.standing.open_phase
    aim = "weight" if phase is None or phase.name == "admission" else phase_noun(phase.name).partition(" ")[0]
    gained = series([gang for gang in best.admitted if gang not in first.placement.admitted], 2) or "nothing"
    dropped = series([gang for gang in first.placement.admitted if gang not in best.admitted], 2)
    return f"The best placement starts {gained} instead of {dropped}, and so does better in {aim}."


def loss_table(report: ComparisonRecord) -> Table:
    """Return the losses of several policies side by side."""
    rows = []
    for result in report.comparison.policies:
        if losses := result.losses:
            passed_over = counted(len(losses.passed_over), "gang") + " or more" * bool(losses.undecided)
            stranded = counted(len(result.stranding.gangs) if result.stranding else 0, "gang")
            stranded += " or more" * result.is_cut_short
            held_back = counted(len(losses.held_back), "gang")
            rows.append([result.name, stranded, loss_range(losses.packing), passed_over, held_back])
    head = ["policy", "stranded", "packing loss", "passed over", "held back"]
    if any(result.stranding for result in report.comparison.policies):
        return Table(head, rows)
    return Table([head[0], *head[2:]], [[row[0], *row[2:]] for row in rows])


def objective_table(report: ComparisonRecord) -> Table:
    """Return each policy's value in each objective, beside that of the optimum and the solver's bound."""

    def figures(own: ObjectiveGap) -> list[object]:
        resource = counted_resource(own.name)
        return [amount_text(resource, value) if resource else value for value in (own.value, own.best, own.bound)]

    rows = [
        [result.name, own.name, *figures(own), "-" if own.gap is None else percent(own.gap)]
        for result in report.comparison.policies
        for own in result.shown_gaps
    ]
    return Table(["policy", "objective", "value", "best", "bound", "gap"], rows)
