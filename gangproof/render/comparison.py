"""A comparison of policies with the optimum as text."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Final

from gangproof.api.compare import ComparisonReport
from gangproof.render.amounts import show_limit
from gangproof.render.gap import gap_cell, gap_text, objective_rows
from gangproof.render.losses import LOSS_COLUMNS, loss_lines, loss_rows, repeating_option, setting_sentence
from gangproof.render.metrics import compaction_text, metrics_text
from gangproof.render.placement import cut
from gangproof.render.regrets import MAX_EXPLAINED_POLICIES, adds_to_losses, regret_lines
from gangproof.render.text import counted, paragraph, percent, table
from gangproof.render.witness import free, left_out, merged_rows, whole_request
from reference.errors import series
from solver_placement import Comparison, Solution
from solver_placement.comparison.compare import PolicyResult

_BETWEEN_CLAUSES: Final = re.compile(r"; (?![^(]*\))")


def comparison_text(result: ComparisonReport, *, with_placements: bool = False) -> str:
    """Return the losses, a row for each policy, the gaps, the metrics, and the witness or else the placements."""
    cluster, comparison, enough = result.cluster, result.comparison, result.compaction
    gangs, solution = len(cluster.applications) + len(cluster.on_hold()), comparison.solution
    rows: list[tuple[object, ...]] = [
        (
            p.name,
            p.objective.weight,
            f"{p.admitted_gangs} of {gangs}",
            p.objective.nodes,
            "invalid" if p.refusals else gap_cell(p, names_objective=result.has_several_objectives),
            f"{p.seconds:.2f}",
        )
        for p in comparison.policies
    ]
    for label, best in {"optimal": solution, **own_optima(comparison)}.items():
        admitted = f"{len(best.placement.admitted)} of {gangs}"
        figures = best.objective.weight, admitted, best.objective.nodes, percent(best.gap), f"{best.seconds:.2f}"
        rows.append((f"{label} ({best.status.value})", *figures))
    parts = [*_loss_parts(result), table(["policy", "weight", "gangs", "nodes", "gap", "seconds"], rows)]
    parts += map(paragraph, table_notes(result))
    if causes := unplaceable_rows(result):
        parts.append(cut(["gangs", "cause"], causes))
    if result.has_several_objectives:
        parts.append(table(*objective_rows(comparison.policies)))
        if any(each.gap is None for policy in comparison.policies for each in policy.objective_gaps):
            parts.append(paragraph("An objective has no gap if the policy falls short in an earlier one."))
    parts.append("\n".join(paragraph(gap_text(each)) for each in comparison.policies))
    parts += map(paragraph, moves_notes(comparison))
    for policy in [each for each in comparison.policies if adds_to_losses(each)][:MAX_EXPLAINED_POLICIES]:
        heading, *regrets = regret_lines(policy, result.clusters.get(policy.name, cluster))
        parts.append("\n".join([paragraph(heading), *(paragraph(f"- {each}", indent="  ") for each in regrets)]))
    if any(each.placement.evictions for each in comparison.policies):
        parts.append(paragraph("Each policy is measured against the best placement with the same evictions."))
    if len(comparison.policies) > 1 or enough:
        parts.append(metrics_text(comparison, result.snapshot.system))
    parts += [compaction_text(enough)] if enough else []
    if with_placements:
        parts += [_placements_text(policy, policy.own_optimum or solution) for policy in comparison.policies]
        return "\n\n".join(parts)
    witness = comparison.smallest_case
    if witness is None:
        if any(each.gap for each in comparison.policies):
            parts.append(paragraph(f"No witness: {comparison.witness_note}."))
        return "\n\n".join(parts)
    opening = "The input was cut down to a smaller case with the same cause. " if witness.cluster != cluster else ""
    (losses,) = (policy.losses for policy in comparison.policies if policy.name == witness.policy)
    if losses and losses.has_loss and not comparison.packing_witness:
        opening = "No smaller case of the loss by packing was found. This one only shows a gap. "
    parts.append(paragraph(opening + witness.sentence))
    for gang, reason in left_out(witness).items():
        clauses = (paragraph(f"- {each}", indent="  ") for each in _BETWEEN_CLAUSES.split(reason))
        parts.append("\n".join([paragraph(f"Why {witness.policy} leaves out {gang} in that case:"), *clauses]))
    system = result.snapshot.system
    gang_rows = merged_rows((gang.name, whole_request(gang, system)) for gang in witness.cluster.applications)
    node_rows = merged_rows((node.name, free(witness.cluster, node, system)) for node in witness.cluster.nodes)
    queue_rows = [(q.name, show_limit(q.maximum, system)) for q in witness.cluster.queues if q.maximum]
    parts += [table(["gang", "members"], gang_rows), table(["node", "free"], node_rows)]
    if queue_rows:
        parts.append(table(["queue", "maximum"], queue_rows))
    return "\n\n".join(parts)


def explained_policies(comparison: Comparison) -> list[PolicyResult]:
    """Return the only policy, or of several the first that have a loss. A table has the figures of all."""
    if len(comparison.policies) == 1:
        return list(comparison.policies)
    losing = [row for row in comparison.policies if row.losses and (row.losses.has_loss or row.losses.held_back)]
    return losing[:MAX_EXPLAINED_POLICIES]


def _loss_parts(result: ComparisonReport) -> Iterator[str]:
    yield from (paragraph(rule.text) for rule in result.dropped_rules)
    policies = result.comparison.policies
    if len(policies) > 1 and (rows := loss_rows(policies)):
        yield table(LOSS_COLUMNS, rows)
    for policy in explained_policies(result.comparison):
        if policy.losses is None:
            continue
        yield "\n".join(paragraph(line, indent="  ") for line in loss_lines(policy, result.cluster))
        if (trials := result.settings.get(policy.name)) and (sentence := setting_sentence(trials, policy.losses)):
            yield f"{paragraph(sentence)}\n  {repeating_option(trials)}".rstrip()


def _placements_text(policy: PolicyResult, best: Solution) -> str:
    """Return the new pods on each node under a policy, with better packing if that is not optimal, and at best."""
    placements = {policy.name: policy.placement}
    if policy.losses and policy.losses.repacked and policy.losses.repacked.admitted != best.placement.admitted:
        placements["better packing"] = policy.losses.repacked
    placements["optimal"] = best.placement
    pods: dict[str, list[Counter[str]]] = defaultdict(lambda: [Counter() for _ in placements])
    for column, placement in enumerate(placements.values()):
        for cell in placement.assignments:
            pods[cell.node][column][cell.application] += cell.count
    rows = [
        (node, *(", ".join(f"{gang} x {count}" for gang, count in gangs.items()) or "-" for gangs in columns))
        for node, columns in sorted(pods.items())
    ]
    return (
        table(["node", *placements], rows)
        if rows
        else paragraph(f"Neither {policy.name} nor the optimum places a pod.")
    )


def own_optima(comparison: Comparison) -> dict[str, Solution]:
    """Return, by label, the optimum of each policy whose configuration changes the question."""
    return {f"optimal for {each.name}": each.own_optimum for each in comparison.policies if each.own_optimum}


def moves_notes(comparison: Comparison) -> Iterator[str]:
    """Yield a note if the optimum is held back by where the running pods are."""
    if (moves := comparison.moves) is None:
        return
    option = f"`--objective {','.join(moves.objectives)}`"
    if moves.gangs:
        verb = "fits" if len(moves.gangs) == 1 else "fit"
        yield (
            f"{series(list(moves.gangs), 3)} {verb} only after moving {counted(moves.pods, 'running pod')}. "
            f"No row moves any; {option} does."
        )
    else:
        yield f"The free resources add up to room for more gangs, which may fit if running pods move: try {option}."


def table_notes(result: ComparisonReport) -> Iterator[str]:
    """Yield what the table alone would hide. The last note introduces ``unplaceable_rows``, if there are any."""
    for policy in result.comparison.policies:
        if policy.own_optimum:
            yield f"{policy.name} has other quotas or rules than the first row, so its gap is to an optimum of its own."
    phases = result.comparison.solution.phases
    decisive = (phase for each in result.comparison.policies for phase in each.standing.best)
    if unproved := next((phase for phase in decisive if not phase.proven), None):
        yield (
            f"The optimum is not proved: in {unproved.name}, the best placement found has {unproved.value:,} and the "
            f"bound is {unproved.bound:,}. The gaps may be overstated; raise --time-limit."
        )
    elif len(phases) > 1 and not phases[-1].proven and all(phase.proven for phase in phases[:-1]):
        *proved, last = phases
        names = series(list(dict.fromkeys(phase.name.partition(" ")[0] for phase in proved)))
        yield (
            f"The optimum is proved in {names}. Its status is FEASIBLE only because the fewest {last.name}, which "
            f"break ties, were not proved in time: {last.value:,} found, at least {last.bound:,} needed."
        )
    if count := len(result.unplaceable):
        where = " beside the running pods" if result.cluster.running else ""
        if count == len(result.cluster.applications):
            yield f"No gang can be placed{where}, even alone, so this input cannot tell policies apart:"
        else:
            yield f"{counted(count, 'gang')} cannot be placed{where}, even alone:"


def unplaceable_rows(result: ComparisonReport) -> list[tuple[str, str]]:
    """Return the gangs that cannot be placed even alone, with one row for each cause."""
    gangs: dict[str, list[str]] = {}
    for name, cause in result.unplaceable.items():
        gangs.setdefault(cause, []).append(name)
    return [(series(names, 3), cause) for cause, names in gangs.items()]
