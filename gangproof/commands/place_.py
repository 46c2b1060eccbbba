"""The command ``gangproof place``."""

from __future__ import annotations

import contextvars
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

import click

import gangproof
from gangproof.commands.options import (
    Count,
    Seconds,
    cluster_input,
    gang_seed_option,
    objective_option,
    shared_gpus_option,
    single_option,
    system_option,
    table_options,
)
from gangproof.commands.terminal import Interrupts, print_result
from gangproof.runtime.progress import Bar, Status, showing

if TYPE_CHECKING:
    from gangproof.placements.place.api import Placed


@click.command("place")
@cluster_input
@table_options
@system_option
@click.option("--time-limit", type=Seconds(), default=60.0, show_default=True, help="Time limit in seconds.")
@click.option(
    "--method",
    metavar="NAME",
    default="auto",
    show_default=True,
    help="One of auto, patterns, nodes, search, greedy, relaxation.",
)
@click.option("--gap", metavar="GAP", default="0", help="Stop a phase at this optimality gap, such as 0.001 or 0.1%.")
@click.option("--steps", type=Count(0, 10**9), help="Stop a search after this many steps, for reproducible results.")
@objective_option
@single_option("--resource", metavar="NAME", help="The resource of the objective amount.  [default: the scarce one]")
@click.option("--gang", "gangs", metavar="NAME", multiple=True, help="Place only this gang; repeat for more.")
@click.option("--seed", type=int, metavar="N", default=0, show_default=True, help="Solver random seed.")
@shared_gpus_option
@gang_seed_option
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(paths: tuple[str, ...], as_json: bool, **options: Any) -> int:
    """Compute the best placement of the waiting gangs of INPUT, and a bound on any other.

    INPUT is files or directories of manifests, kubectl output or snapshots, or - for standard input. A table
    of jobs, such as a CSV file with the columns name, members and gpus, needs --nodes or a cluster beside it.

    By default it admits the most weight, or for a table the most of --resource, and then uses the fewest nodes. Nodes
    of the cluster's node types are launched if that admits more. No pod is evicted. Ctrl-C ends the search and prints
    the best placement so far.

    For Ray's cluster file and demand, it serves the most demand with the cheapest or smallest new nodes.

    To move the fewest running pods that let a gang in, use --gang NAME --objective admission,moves.

    Exit status: 0 proved optimal, 1 placement validation failed, 2 bad input, 3 not proved within the limits, or in
    doubt.
    """
    with showing("place") as bar:
        result = _place(paths, options, bar)
    print_result(result, as_json)
    return result.exit_status


def _place(paths: tuple[str, ...], options: dict[str, Any], bar: Bar) -> Placed:
    """Solve in another thread, so that this one can handle Ctrl-C and show progress."""
    from gangproof.inputs.job_table import with_table
    from gangproof.inputs.loading import JobTable, asks_ray, recognising_ray
    from solver_placement import Watch

    # Read here, where Ctrl-C still ends the command: there is no best placement yet.
    with recognising_ray(paths, options["system"]):
        reading = {name: options.pop(name) for name in ("system", "gang_seed", "shared_gpus")}
        loaded = with_table(paths, options.pop("nodes"), options.pop("columns"), **reading)
        if asks_ray(loaded, reading["system"]):
            options |= reading
        elif not isinstance(loaded, JobTable):
            loaded = gangproof.load(*paths, **reading)
        # The context has the bar, and what was read from pipes.
        context = contextvars.copy_context()
    with Interrupts() as interrupts, ThreadPoolExecutor(1) as pool:
        seen: list[tuple[str, int, int]] = []
        watch: Watch = Watch(lambda value, bound: seen.append((watch.phase, value, bound)))
        running = pool.submit(
            context.run, lambda: gangproof.place(loaded, **options, watch=watch, raise_if_invalid=False)
        )
        while True:
            try:
                return running.result(timeout=0.1)
            except TimeoutError:
                if interrupts.asked:
                    watch.stop()
                if seen:
                    phase, value, bound = seen[-1]
                    side, gap = "most" if value <= bound else "least", abs(bound - value) * 100 / max(bound, value, 1)
                    bar.update(Status(f"{phase} {value:,} of at {side} {bound:,}, gap {gap:.3f} %"))
