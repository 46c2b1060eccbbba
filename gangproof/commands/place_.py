"""``gangproof place``: the optimal placement of a cluster's gangs, with its bound."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from concurrent.futures import TimeoutError as StillRunning
from fractions import Fraction
from typing import TYPE_CHECKING, Any

import click

from gangproof.commands.options import cluster_input, new_warnings, objective_option, read_snapshot, system_option
from gangproof.commands.terminal import Bar, Interrupts, print_json, warn
from gangproof.render.text import paragraph
from gangproof.sizes import Seconds

if TYPE_CHECKING:
    from reference.cluster import Cluster
    from reference.validate import Violation
    from solver_placement import Solution

UNPROVED = 3


def _gap(_context: click.Context, _option: click.Parameter, text: str) -> Fraction:
    if re.fullmatch(r"(\d{1,9}|\d{0,9}\.\d{1,20})(e-\d{1,2})?%?", text):
        gap = Fraction(text.removesuffix("%")) / (100 if text.endswith("%") else 1)
        if gap < 1:
            return gap
    raise click.BadParameter(f"found {text!r}, expected a fraction below 1 such as 0.001, or a percentage: 0.1%")


@click.command("place")
@cluster_input
@system_option
@click.option("--time-limit", type=Seconds(), default=60.0, show_default=True, help="Time limit in seconds.")
@click.option(
    "--method", default="auto", show_default=True, help="One of auto, patterns, nodes, search, greedy, relaxation."
)
@click.option("--gap", default="0", callback=_gap, help="Stop a phase at this optimality gap, such as 0.001 or 0.1%.")
@click.option(
    "--steps", type=click.IntRange(0, 10**9), help="Stop a search after this many steps, for reproducible results."
)
@objective_option
@click.option("--gang", "gangs", multiple=True, help="Place only this gang; repeat for more.")
@click.option("--seed", type=int, default=0, show_default=True, help="Solver random seed.")
@click.option("--shared-gpus", is_flag=True, help="Allow fractional GPU requests in an openb trace.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(
    paths: tuple[str, ...],
    gang_seed: int,
    system: str | None,
    time_limit: float,
    method: str,
    gap: Fraction,
    steps: int | None,
    objectives: tuple[str, ...],
    gangs: tuple[str, ...],
    seed: int,
    shared_gpus: bool,
    as_json: bool,
) -> int:
    """Compute the best placement of the waiting gangs of INPUT, and a bound on any other.

    By default it admits the most weight, then uses the fewest nodes. Nodes of the cluster's node types are launched
    if that admits more. No pod is evicted. Ctrl-C ends the search and prints the best placement so far.

    To move the fewest running pods that let a gang in, use --gang NAME --objective admission,moves.

    Exit status: 0 proved optimal, 1 placement validation failed, 2 bad input, 3 not proved within the limits.
    """
    from gangproof.render.placement import refusals_text, snapshot_text
    from gangproof.render.placement_json import snapshot_json
    from solver_placement import METHODS, Status

    if method not in METHODS:
        raise click.BadParameter(f"--method is one of {', '.join(METHODS)}, found {method!r}")
    snapshot, warnings = read_snapshot(paths, gang_seed, system, shared_gpus)
    options = {"time_limit": time_limit, "method": method, "seed": seed, "objectives": objectives, "launch": True}
    solution = _solve(snapshot, {**options, "gap": gap, "steps": steps, "gangs": gangs})
    caveats = solution.cluster.caveats
    warnings += new_warnings(snapshot, caveats)
    refusals = list(solution.refusals)
    if as_json:
        print_json(_json(solution, refusals, warnings) | snapshot_json(snapshot, solution.placement, caveats))
    else:
        click.echo(_text(solution) + snapshot_text(snapshot, solution.placement, caveats))
    if refusals:
        warn([refusals_text(refusals)])
        return 1
    return 0 if solution.status is Status.OPTIMAL else UNPROVED


def _solve(cluster: Cluster, options: dict[str, Any]) -> Solution:
    """Solve in a thread of its own, so that this one can take Ctrl-C and show progress."""
    from gangproof.api.place import place
    from solver_placement import Watch

    with Bar() as bar, Interrupts() as interrupts, ThreadPoolExecutor(1) as pool:
        seen: list[tuple[str, int, int]] = []
        watch: Watch = Watch(lambda value, bound: seen.append((watch.phase, value, bound)))
        running = pool.submit(lambda: place(cluster, watch=watch, **options))
        while True:
            try:
                return running.result(timeout=0.1)
            except StillRunning:
                if interrupts.asked:
                    watch.stop()
                if seen:
                    phase, value, bound = seen[-1]
                    side, gap = "most" if value <= bound else "least", abs(bound - value) * 100 / max(bound, value, 1)
                    bar.show(f"{phase} {value:,} of at {side} {bound:,}, gap {gap:.3f} %")


def _json(solution: Solution, refusals: list[Violation], warnings: list[str]) -> dict[str, Any]:
    from gangproof.render.placement_json import fraction_json, placement_json, refusals_json

    return {
        **placement_json(solution.placement),
        "objective": solution.objective.weight,
        "bound": solution.bound,
        "gap": fraction_json(solution.gap),
        "nodes_used": solution.objective.nodes,
        "nodes_bound": solution.nodes_bound,
        "phases": [
            {"name": p.name, "sense": p.sense, "value": p.value, "bound": p.bound, "proven": p.proven}
            for p in solution.phases
        ],
        "launched": dict(solution.launched),
        "moves": [{"pod": m.pod, "from": m.source, "to": m.target} for m in solution.placement.moves],
        "status": solution.status.value,
        "method": solution.method,
        "seconds": round(solution.seconds, 3),
        "refusals": refusals_json(refusals),
        "warnings": warnings,
    }


def _text(solution: Solution) -> str:
    from gangproof.render.placement import placement_text
    from gangproof.render.text import percent

    most = f" of at most {solution.bound}" if any(phase.counts_weight for phase in solution.phases) else ""
    least = f" of at least {solution.nodes_bound}" if any(phase.name == "nodes" for phase in solution.phases) else ""
    gangs = len(solution.placement.admitted) + len(solution.placement.pending)
    head = (
        f"{solution.status.value}: weight {solution.objective.weight}{most} "
        f"(gap {percent(solution.gap)}), {solution.objective.nodes} nodes{least}; "
        f"{len(solution.placement.admitted)} of {gangs} gangs admitted "
        f"({solution.method}, {solution.seconds:.2f} s)"
    )
    parts = [paragraph(head)]
    if not solution.phases:
        parts.append("These objectives tell no two placements of this cluster apart.")
    elif tuple(phase.name for phase in solution.phases) != ("admission", "nodes"):
        shown = (
            f"{p.name} {p.value} ({'at most' if p.sense == 'maximise' else 'at least'} {p.bound})"
            for p in solution.phases
        )
        parts.append(paragraph(f"In this order: {', '.join(shown)}"))
    if solution.launched:
        launched = ", ".join(f"{count} {kind}" for kind, count in solution.launched.items())
        parts.append(paragraph(f"To launch: {launched}"))
    return "\n".join(parts) + "\n\n" + placement_text(solution.cluster, solution.placement)
