"""The command ``gangproof compare``."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.messages import echo
from gangproof.commands.options import (
    Count,
    Seconds,
    cluster_input,
    gang_seed_option,
    objective_option,
    policy_options,
    shared_gpus_option,
    single_option,
    system_option,
    table_options,
    without_default_limits,
)
from gangproof.commands.terminal import print_result
from gangproof.output.answer import Answer, as_view
from gangproof.output.document import Labelled
from gangproof.output.html import to_page
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from reference.errors import series


@click.command("compare")
@cluster_input
@table_options
@system_option
@click.option(
    "--policy",
    "policies",
    metavar="NAME",
    multiple=True,
    help="A policy of `gangproof schedule`, FILE.py:NAME, exec:COMMAND, or `all`. May be repeated. "
    "NAME:OPTION=A,B gives it its own options, with a row for each value. NAME:config=FILE replaces a scheduler's "
    "configuration.  "
    "[default: the cluster's own scheduler; without a cluster, kubernetes and a few packers]",
)
@policy_options
@click.option(
    "--samples",
    type=Count(),
    help="Instead, rank the policies on N random workloads of the input's jobs, such as 100.",
)
@objective_option
@single_option(
    "--resource",
    metavar="NAME",
    help="Measure the packing loss and the objective amount in gpu, cpu, memory or another.  [default: the scarce one]",
)
@click.option(
    "--time-limit",
    type=Seconds(),
    default=60.0,
    show_default=True,
    help="Total time limit in seconds. Compiling the solver, on its first use, takes extra time. "
    "With --samples there is no default.",
)
@click.option("--verbose", is_flag=True, help="Also print every measure and caveat, the bounds and the smallest case.")
@click.option("--placements", is_flag=True, help="Also print the new pods on each node.")
@click.option(
    "--html", "page", type=click.Path(dir_okay=False, path_type=Path), help="Write a page that draws the result."
)
@click.option("--plots", metavar="DIR", help="Write SVG plots to this directory.")
@click.option(
    "--compaction",
    type=Count(),
    help="Also find the fewest nodes that suffice, over this many random orders. Runs each policy many times.",
)
@click.option(
    "--worst-case",
    "output",
    metavar="PATH",
    help="Instead, search the counts and the order of the jobs for the largest loss, and write that input to PATH. "
    "With --samples, PATH is a folder that gets an input for each policy.",
)
@click.option(
    "--seed", type=Count(0, 2**31 - 1), default=0, show_default=True, help="Seed for ties, --samples and --worst-case."
)
@gang_seed_option
@shared_gpus_option
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(
    paths: tuple[str, ...],
    as_json: bool,
    output: str | None,
    placements: bool,
    page: Path | None,
    verbose: bool,
    samples: int | None,
    **options: Any,
) -> int:
    """Say what a scheduler's choice of nodes loses on INPUT, why, and what to change.

    INPUT is files or directories of manifests, kubectl output or snapshots, or - for standard input. A table
    of jobs, such as a CSV file with the columns name, members and gpus, needs --nodes or a cluster beside it.

    A gang is lost if it waits only because running pods fragment the nodes, or because the scheduler packs the other
    waiting gangs badly. For such a loss, the scheduler's placement settings are tried. A table then compares the
    scheduler with the optimum.

    Both sides have the same quotas, user limits and evictions. The default objective is amount for a table, and
    otherwise priority if gangs differ in that, or else admission. For Ray's cluster file and demand, the launched nodes
    are compared too.

    With --samples, each workload is known to fit, and arrives at once on the idle nodes. Policies are ranked by the
    share of --resource that they leave waiting. Without --policy, the scheduler's placement settings and a few packers
    take part. Ctrl-C or the time limit prints the samples so far, with exit status 3.

    Exit status: 0 proved, 1 placement validation failed, 2 bad input, 3 the optimum is not proved in time, or the
    input says too little. A final objective nodes only breaks ties, and needs no proof.
    """
    if samples is not None:
        options = without_default_limits(options)
        return _rank(
            paths, page, as_json, verbose, samples=samples, worst_case=output, placements=placements, **options
        )
    if output is not None:
        if placements or page:
            raise UsageError("--placements and --html cannot be combined with --worst-case; use them on its file")
        return _search_worst_case(paths, output, as_json, **options)
    from gangproof.placements.compare.answer.document import shown_warnings
    from gangproof.placements.compare.result import ComparisonReport

    check_outputs((page, OutputKind.PAGE))
    shows_witness = verbose or (not placements and (as_json or page is not None))
    result = gangproof.compare(paths, **options, witness=shows_witness)
    if page is not None:
        _write_page(page, "Greedy against optimal", result, paths, options["nodes"])
    if isinstance(result, ComparisonReport):
        warnings = None if as_json else shown_warnings(result, verbose=verbose)
        print_result(result, as_json, warnings=warnings, with_placements=placements, verbose=verbose)
    else:
        print_result(result, as_json)
    return result.exit_status


def _write_page(page: Path, title: str, result: Answer, paths: Sequence[str], nodes: Sequence[str]) -> None:
    """Write a page that names its input, because its reader has not seen the command."""
    names = series(["standard input" if path == "-" else path for path in paths])
    of_nodes = f", on the nodes {series(nodes)}" if nodes else ""
    write_text(page, to_page(title, [Labelled("Input", names + of_nodes), *as_view(result)]), OutputKind.PAGE)


def _rank(paths: tuple[str, ...], page: Path | None, as_json: bool, verbose: bool, **options: Any) -> int:
    for name in ("objectives", "compaction", "placements"):
        if options.pop(name):
            raise UsageError(f"`{name}` cannot be combined with --samples; use it on a file that --worst-case writes")
    check_outputs((page, OutputKind.PAGE))
    result = gangproof.rank(paths, **options)
    if page is not None:
        _write_page(page, "Policies against the optimum", result, paths, options["nodes"])
    print_result(result, as_json, verbose=verbose)
    return result.exit_status


def _search_worst_case(
    paths: tuple[str, ...], file: str, as_json: bool, policies: tuple[str, ...], **options: Any
) -> int:
    for name in ("plots", "compaction"):
        if options.pop(name):
            raise UsageError(f"`{name}` cannot be combined with --worst-case; use it on the file that is written")
    if len(policies) > 1:
        raise UsageError("--worst-case takes one policy")
    result = gangproof.worst_case(paths, *policies, output=file, **options)
    print_result(result, as_json)
    if not as_json:
        how = f", with --objective amount --resource {result.resource}," if result.resource else ""
        echo(f"\nWrote {file}. Compare the policy on it{how} to see the decisions that lose.")
    return result.exit_status
