"""The command ``gangproof simulate``."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, Any

import click
from click.core import ParameterSource

import gangproof
from gangproof.commands.options import Count, Seconds, column_option, policy_options, single_option, system_option
from gangproof.commands.terminal import print_result
from gangproof.runtime.errors import UsageError
from specs.registry import SHIPPED

if TYPE_CHECKING:
    from gangproof.placements.policy_grid import Setting

_OF_WALKS = ("walks", "steps", "shown")
_OF_COMPARISONS = ("seeds", "backend", "workers", "address")
_OF_CLUSTERS: tuple[str, ...] = ("trace", "order", "strict", "settings", "steps_per_second", "log", "system", "options")
_OF_CLUSTERS += ("throughputs", "gpu_type", "nodes", "columns", "jobs_csv", "gantt", *_OF_COMPARISONS)


@click.command("simulate")
@click.argument("target", metavar="SPEC|INPUT|TRACE", required=False)
@click.argument("more", nargs=-1, metavar="[NAME=VALUE|INPUT]...")
@click.option("--seed", type=Count(0, 2**63), default=0, show_default=True, help="Random seed.")
@click.option(
    "--seeds", type=Count(1, 10_000), default=1, help="Repeat the simulation with N seeds, and print the means."
)
@click.option(
    "--walks", type=Count(1, 10**9), default=1_000, show_default=True, help="Number of random runs of a spec."
)
@click.option(
    "--steps", type=Count(1, 10**6), default=100, show_default=True, help="The most steps in one random run of a spec."
)
@click.option(
    "--time-limit",
    type=Seconds(),
    help="Seconds for the random runs of a spec, or for the policy optimal.  [default for optimal: 60]",
)
@click.option("--property", "shown", metavar="NAME", help="Show the run that violates this property of a spec.")
@click.option(
    "--policy",
    "policies",
    multiple=True,
    metavar="NAME",
    help="The scheduler to simulate, such as volcano, first-fit, easy, shortest-first or optimal. Repeat it to "
    "compare several. NAME:config=FILE runs it with other settings, and NAME:OPTION=A,B runs it once for each value "
    "of an option.  "
    "[default: the cluster's own scheduler]",
)
@policy_options
@system_option
@single_option(
    "--trace",
    metavar="FILE",
    help=(
        "The jobs with their arrival times and durations, as CSV, JSON, or a log of sacct, SWF, Helios, Acme, "
        "Alibaba or Gavel.  [default: the cluster's own jobs]"
    ),
)
@column_option("Read any table as the trace, such as with arrival=submit:s,duration=run:min,gpus=n.")
@click.option(
    "--nodes",
    multiple=True,
    metavar="FILE|COUNT:SIZE",
    help="Nodes for a trace: a table, or groups such as 16:gpu=8,cpu=96,memory=768Gi, which may be repeated.  "
    "[default: from an SWF header]",
)
@click.option(
    "--order",
    metavar="NAME",
    default="fifo",
    show_default=True,
    help="The order in which a heuristic takes the gangs: fifo, size or density.",
)
@click.option("--strict", is_flag=True, help="Let a gang that cannot start block those behind it.")
@click.option("--settings", metavar="FILE", help="JSON file with failures, prices, autoscaler and job generator.")
@click.option(
    "--steps-per-second",
    type=Count(1, 10**9),
    default=10,
    show_default=True,
    help="Training steps per second, for a Gavel trace.",
)
@click.option("--throughputs", metavar="FILE", help="Steps per second of each type of a Gavel job: CSV or JSON.")
@click.option("--gpu-type", metavar="NAME", help="The GPU type to use from --throughputs.  [default: the nodes' model]")
@click.option(
    "--backend",
    type=click.Choice(["loky", "ray", "dask"]),
    default="loky",
    help="Where to run several seeds or settings.  [default: loky, local processes]",
)
@click.option("--address", metavar="ADDRESS", help="Address of a Ray or Dask cluster.  [default: start a local one]")
@click.option("--workers", type=Count(1, 1024), help="Number of local processes.  [default: one per core]")
@click.option("--log", metavar="FILE", help="Write all events to this file as JSON lines.")
@click.option("--jobs-csv", metavar="FILE", help="Write a row for each job of each run to this file.")
@click.option("--gantt", metavar="FILE", help="Draw the jobs of a single run on their nodes over time, as SVG.")
@click.option("--verbose", is_flag=True, help="Also print statistics, such as fragmentation, cost and fairness.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@click.pass_context
def command(
    ctx: click.Context,
    /,
    target: str | None,
    more: tuple[str, ...],
    policies: tuple[str, ...],
    as_json: bool,
    verbose: bool,
    **options: Any,
) -> int:
    """Simulate jobs on a cluster over time, or try random runs of a spec.

    With a cluster as INPUT, jobs arrive, wait, run and finish, and the answer says how long they waited. The jobs come
    from --trace, or else from the cluster. A TRACE of jobs needs no cluster if you give --nodes. Repeat --policy to
    compare schedulers. The policy optimal is the best schedule without preemption. See docs/placements/simulation.md.

    With a SPEC (a name from `gangproof list`, or FILE.py:FUNCTION), the command tries random runs of that spec. Use
    this if the spec has too many states for `check`. The first violation ends the search, and its run may not be the
    shortest. Random runs never prove a property, so the answer is otherwise UNKNOWN.

    Exit status: 0 answered (for a cluster), 1 violated, 2 bad input, 3 unknown (a spec showed no violation, the
    schedule of optimal is not proved to be the best, or the input says too little).
    """
    if target is None and options["trace"] is None:
        raise click.UsageError("Missing argument 'SPEC|INPUT|TRACE'.", ctx)
    is_spec = target is not None and not policies and not _is_input(target)
    for name in _OF_CLUSTERS if is_spec else _OF_WALKS:
        del options[name]
        if ctx.get_parameter_source(name) is ParameterSource.COMMANDLINE:
            if is_spec:
                raise UsageError(f"`{name}` needs a cluster, but {target} is a spec or does not exist")
            raise UsageError(f"`{name}` cannot be combined with {'--policy' if policies else 'a cluster'}")
    if target is not None and is_spec:
        return _walk(target, more, as_json, verbose, **options)
    from gangproof.placements.policy_grid import settings_of

    paths = None if target is None else (target, *more)
    grid = [setting for each in dict.fromkeys(policies or [None]) for setting in settings_of(each)]
    if len(grid) > 1 or any(ctx.get_parameter_source(name) is ParameterSource.COMMANDLINE for name in _OF_COMPARISONS):
        return _compare(paths, policies, as_json, **options)
    of_one_run = {name: value for name, value in options.items() if name not in _OF_COMPARISONS}
    return _run_one(paths, grid[0], as_json, verbose, **of_one_run)


def _is_input(target: str) -> bool:
    return target not in SHIPPED and not target.endswith(".py") and os.path.exists(target)  # noqa: PTH110 - never raises


def _run_one(paths: tuple[str, ...] | None, setting: Setting, as_json: bool, verbose: bool, **options: Any) -> int:
    from gangproof.placements.over_time.api import with_own_options
    from gangproof.placements.simulate.choice import Choice

    own = with_own_options(Choice(str(setting[0]), options["options"], options["order"], options["strict"]), setting)
    options.update(options=own.options, order=own.order, strict=own.strict)
    result = gangproof.simulate_cluster(paths, setting[0], **options)
    print_result(result, as_json, verbose=verbose)
    return result.exit_status


def _compare(paths: tuple[str, ...] | None, policies: tuple[str, ...], as_json: bool, **options: Any) -> int:
    for name in ("log", "gantt"):
        if options.pop(name) is not None:
            raise UsageError(f"`{name}` holds one run, so it needs one policy and one seed")
    result = gangproof.compare_over_time(paths, policies or None, **options)
    print_result(result, as_json)
    return result.exit_status


def _walk(
    spec: str, parameters: tuple[str, ...], as_json: bool, verbose: bool, shown: str | None, **options: Any
) -> int:
    from gangproof.designs.specs import Instance, check_properties

    instance = Instance.parse(spec, parameters)
    check_properties(instance.machine, [shown])
    result = gangproof.simulate(instance, **options)
    print_result(result, as_json, shown=shown, verbose=verbose)
    return result.exit_status
