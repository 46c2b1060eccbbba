"""``gangproof compare``: greedy versus optimal on one input."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from gangproof.commands.options import (
    cluster_input,
    new_warnings,
    objective_option,
    policy_options,
    read_snapshot,
    system_option,
)
from gangproof.commands.terminal import print_json, warn
from gangproof.render.text import paragraph, table
from gangproof.sizes import Seconds

if TYPE_CHECKING:
    from collections.abc import Mapping

    from reference.cluster import Cluster
    from solver_placement.comparison.compare import Comparison
    from solver_placement.comparison.witness import Witness

UNPROVED = 3


@click.command("compare")
@cluster_input
@system_option
@click.option(
    "--policy",
    "policies",
    multiple=True,
    help="A policy of `gangproof schedule`, or `all`. May be repeated.  [default: the cluster's own scheduler]",
)
@policy_options
@objective_option
@click.option("--time-limit", type=Seconds(), default=60.0, show_default=True, help="Total time limit in seconds.")
@click.option("--plots", "plots", metavar="DIR", help="Write SVG plots to this directory.")
@click.option(
    "--compaction",
    "trials",
    type=click.IntRange(min=1),
    help="Also find the fewest nodes that suffice, over this many random orders. Runs each policy many times.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(
    paths: tuple[str, ...],
    gang_seed: int,
    system: str | None,
    options: dict[str, object],
    objectives: tuple[str, ...],
    policies: tuple[str, ...],
    time_limit: float,
    plots: str | None,
    trials: int | None,
    as_json: bool,
) -> int:
    """Compare schedulers with the optimum on INPUT, and show the smallest input on which one falls short.

    Both sides have the same quotas, user limits and evictions. If gangs differ in priority, the default objective is
    priority, otherwise admission.

    Exit status: 0 proved, 1 placement validation failed, 2 bad input, 3 the optimum is not proved in time.
    """
    from gangproof.api.compare import compare_policies
    from gangproof.names import known_policy
    from gangproof.render.placement import snapshot_text
    from gangproof.render.placement_json import snapshot_json
    from reference.framework import policy_names
    from solver_placement.comparison.compaction import compaction

    for name in policies:
        known_policy(name, "all")
    if plots is not None:
        try:
            Path(plots).mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise click.BadParameter(f"--plots {plots}: {error.strerror}") from None
    snapshot, warnings = read_snapshot(paths, gang_seed, system)
    chosen = [name for each in policies for name in (policy_names() if each == "all" else [each])]
    found = compare_policies(snapshot, chosen, options, objectives=objectives, time_limit=time_limit)
    cluster, comparison, runs = found.cluster, found.comparison, found.policies
    warnings += new_warnings(snapshot, found.caveats)
    about = snapshot, comparison.policies[0].placement, found.caveats
    enough = {} if trials is None else {name: compaction(cluster, run, trials=trials) for name, run in runs.items()}
    if plots is not None:
        from gangproof.plots import write_plots

        write_plots(Path(plots), cluster, comparison)
    if as_json:
        print_json(_json(comparison, enough, warnings) | snapshot_json(*about) | {"objectives": list(found.objectives)})
    else:
        click.echo(_text(cluster, comparison, enough) + snapshot_text(*about))
    refusals = [f"{p.name}: {r}" for p in comparison.policies for r in p.refusals]
    refusals += [f"optimal: {r}" for r in comparison.solution_refusals]
    if refusals:
        warn([f"REFUSED by the judge: {r}" for r in refusals])
        return 1
    return 0 if all(each.standing.proven for each in comparison.policies) else UNPROVED


def _json(comparison: Comparison, enough: Mapping[str, tuple[int, ...]], warnings: list[str]) -> dict[str, Any]:
    from gangproof.render.gap import gap_json
    from gangproof.render.metrics import metrics_json
    from gangproof.render.placement_json import fraction_json, placement_json

    solution = comparison.solution
    return {
        "policies": [
            {
                "name": p.name,
                "objective": p.objective.weight,
                "nodes_used": p.objective.nodes,
                "gap": fraction_json(p.gap),
                **gap_json(p),
                "seconds": round(p.seconds, 3),
                "refusals": list(p.refusals),
                "metrics": None if p.metrics is None else metrics_json(p.metrics),
                "compaction": list(enough.get(p.name, ())),
                **placement_json(p.placement),
            }
            for p in comparison.policies
        ],
        "optimal": {
            "objective": solution.objective.weight,
            "bound": solution.bound,
            "gap": fraction_json(solution.gap),
            "nodes_used": solution.objective.nodes,
            "nodes_bound": solution.nodes_bound,
            "status": solution.status.value,
            "method": solution.method,
            "seconds": round(solution.seconds, 3),
            "refusals": list(comparison.solution_refusals),
            "metrics": metrics_json(comparison.solution_metrics),
            **placement_json(solution.placement),
        },
        "witness": None if comparison.witness is None else _witness_json(comparison.witness),
        "witness_note": comparison.witness_note,
        "warnings": warnings,
    }


def _witness_json(witness: Witness) -> dict[str, Any]:
    """The witness with its cluster in the native format, so that it is an INPUT again."""
    from reference.manifests.native.write import to_native

    return {
        "policy": witness.policy,
        "sentence": witness.sentence,
        "minimal": witness.minimal,
        "weight": witness.weight,
        "optimal_weight": witness.solution.objective.weight,
        "cluster": to_native(witness.cluster),
    }


def _text(cluster: Cluster, comparison: Comparison, enough: Mapping[str, tuple[int, ...]]) -> str:
    from gangproof.render.amounts import show_limit
    from gangproof.render.gap import gap_text
    from gangproof.render.metrics import compaction_text, metrics_text
    from gangproof.render.text import percent
    from gangproof.render.witness import free, members, reasons

    gangs, solution = len(cluster.applications) + len(cluster.on_hold()), comparison.solution
    rows: list[tuple[object, ...]] = [
        (
            p.name,
            p.objective.weight,
            f"{p.admitted_gangs} of {gangs}",
            p.objective.nodes,
            percent(p.gap),
            f"{p.seconds:.2f}",
        )
        for p in comparison.policies
    ]
    rows.append(
        (
            f"optimal ({solution.status.value})",
            solution.objective.weight,
            f"{len(solution.placement.admitted)} of {gangs}",
            solution.objective.nodes,
            percent(solution.gap),
            f"{solution.seconds:.2f}",
        )
    )
    parts = [table(["policy", "weight", "gangs", "nodes", "gap", "seconds"], rows)]
    parts.append("\n".join(paragraph(gap_text(each)) for each in comparison.policies))
    if any(each.placement.evictions for each in comparison.policies):
        parts.append(paragraph("Each policy is measured against the best placement with the same evictions."))
    if len(comparison.policies) > 1 or enough:
        parts.append(metrics_text(comparison))
    parts += [compaction_text(enough)] if enough else []
    witness = comparison.witness
    if witness is None:
        parts.append(paragraph(f"No witness: {comparison.witness_note}."))
        return "\n\n".join(parts)
    parts.append(paragraph(witness.sentence))
    parts += [paragraph(f"{reason}.") for reason in reasons(witness)]
    gang_rows = [(a.name, members(a)) for a in witness.cluster.applications]
    node_rows = [(n.name, free(witness.cluster, n)) for n in witness.cluster.nodes]
    queue_rows = [(q.name, show_limit(q.maximum)) for q in witness.cluster.queues if q.maximum]
    parts += [table(["gang", "members"], gang_rows), table(["node", "free"], node_rows)]
    if queue_rows:
        parts.append(table(["queue", "maximum"], queue_rows))
    return "\n\n".join(parts)
