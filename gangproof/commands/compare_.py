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
    help="The scheduler to compare: a name such as volcano or best-fit, your own as FILE.py:NAME or exec:COMMAND, "
    "or `all`. May be repeated. NAME:config=FILE runs it with other settings, and NAME:OPTION=A,B runs it once for "
    "each value of an option.  [default: the cluster's own scheduler; for tables, kubernetes and a few heuristics]",
)
@policy_options
@click.option(
    "--samples",
    type=Count(),
    help="Rank the policies on N random workloads made of the input's jobs, such as 100.",
)
@objective_option
@single_option(
    "--resource",
    metavar="NAME",
    help=(
        "The resource in which losses are measured, such as gpu, cpu or memory.  [default: GPUs, or else the "
        "scarcest resource]"
    ),
)
@click.option(
    "--time-limit",
    type=Seconds(),
    default=60.0,
    show_default=True,
    help="Total time limit in seconds. Compiling the solver, on its first use, takes extra time. "
    "With --samples there is no default.",
)
@click.option(
    "--verbose",
    is_flag=True,
    help="Also print all measures and notes, the commands that move pods, and the smallest example of a loss.",
)
@click.option("--placements", is_flag=True, help="Also print the new pods on each node.")
@click.option(
    "--html",
    "page",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Write the answer as a web page, with pictures.",
)
@click.option("--plots", metavar="DIR", help="Write SVG plots to this directory.")
@click.option(
    "--compaction",
    type=Count(),
    help="Also find the fewest nodes on which each policy still starts its gangs, in N random trials. This is slow.",
)
@click.option(
    "--worst-case",
    "output",
    metavar="PATH",
    help="Search for the mix and order of the input's jobs on which the policy loses most, and write it to PATH. "
    "With --samples, PATH is a folder that gets an input for each policy.",
)
@click.option(
    "--seed",
    type=Count(0, 2**31 - 1),
    default=0,
    show_default=True,
    help="Seed for random ties between nodes, --samples and --worst-case.",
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
    """Say which gangs wait only because of the scheduler's choice of nodes, why, and what to change.

    gangproof runs its model of the scheduler on INPUT, and a solver finds the best possible placement under the same
    quotas and limits. If the scheduler starts less, gangproof tries other scheduler settings. If running pods
    fragment the nodes, it says which pods to move. For Ray's autoscaler, it compares the nodes that are launched.

    INPUT is Kubernetes manifests, kubectl output or a snapshot, as files, folders, or - for standard input. It can
    also be a CSV table of jobs with --nodes, or a folder that has jobs.csv and nodes.csv.

    \b
    Try it:
      gangproof example busy-cluster busy
      gangproof compare busy

    The best placement is the one that starts the most gangs, highest priority first. For a table of jobs, it starts
    the most GPUs. --objective sets another goal.

    Exit status: 0 answered, 1 a placement breaks a rule, 2 bad input, 3 a part of the answer is unknown. That happens
    if the input says too little, the real scheduler may differ from its model, your own policy is left out, or the time
    limit or Ctrl-C ended the search.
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
        how = f" with --objective amount --resource {result.resource}" if result.resource else ""
        echo(f"\nWrote {file}. To see which decisions cause the loss, run `gangproof compare` on that file{how}.")
    return result.exit_status
