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
    help="How the solver searches: auto, patterns, nodes, search, greedy or relaxation.",
)
@click.option(
    "--gap",
    metavar="GAP",
    default="0",
    help="Stop once the placement is proved to be this close to the best, such as 0.001 or 0.1%.",
)
@click.option("--steps", type=Count(0, 10**9), help="Stop a search after this many steps, for reproducible results.")
@objective_option
@single_option(
    "--resource",
    metavar="NAME",
    help="The resource that the objective `amount` maximises.  [default: GPUs, or else the scarcest resource]",
)
@click.option("--gang", "gangs", metavar="NAME", multiple=True, help="Place only this gang; repeat for more.")
@click.option("--seed", type=int, metavar="N", default=0, show_default=True, help="Solver random seed.")
@shared_gpus_option
@gang_seed_option
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(paths: tuple[str, ...], as_json: bool, **options: Any) -> int:
    """Find the best possible placement of the waiting gangs, whatever the scheduler would do.

    A solver starts as many gangs as possible (for a table of jobs, as many GPUs), and then uses as few nodes as
    possible. It keeps quotas and placement rules, and evicts no pod. If the input has node types that can be
    launched, as for Ray, it adds the cheapest nodes that help. Ctrl-C prints the best placement so far.

    INPUT is Kubernetes manifests, kubectl output or a snapshot, as files, folders, or - for standard input. It can
    also be a CSV table of jobs with --nodes, or a folder that has jobs.csv and nodes.csv.

    To find the fewest running pods to move so that a gang fits, add --gang NAME --objective admission,moves.

    Exit status: 0 the placement is proved to be the best, 1 it breaks a rule, 2 bad input, 3 a better placement may
    exist, or the input says too little.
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
