"""The command ``gangproof what-if``."""

from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.options import Seconds, cluster_input, system_option, table_options, without_default_limits
from gangproof.commands.terminal import print_result


@click.command("what-if")
@cluster_input
@table_options
@click.option(
    "--submit", multiple=True, metavar="FILE", help="Submit the workloads in these manifests; may be repeated."
)
@click.option(
    "--patch",
    "patches",
    multiple=True,
    metavar="[KIND/NAME=]FILE",
    help="Apply edited objects, a merge patch or a JSON patch; may be repeated.",
)
@click.option(
    "--add-nodes",
    type=(click.IntRange(1), str),
    multiple=True,
    metavar="COUNT NODE",
    help="Add copies of a node, given by name, as KEY=VALUE, or as a file with its manifest.",
)
@click.option("--drain", multiple=True, metavar="NODE", help="Remove a node, or all with the label KEY=VALUE.")
@click.option("--gang", "gangs", multiple=True, metavar="NAME", help="Say when this gang starts, and after which work.")
@click.option("--durations", metavar="FILE", help="YAML that maps names or patterns to durations, such as 'etl-*: 2h'.")
@click.option("--moves", is_flag=True, help="Find steps that start a waiting gang by moving running pods.")
@click.option("--may-wait", is_flag=True, help="Exit with 0 also if a gang only has to wait.")
@click.option("--no-evictions", is_flag=True, help="Exit with 1 if a gang starts by evicting others.")
@click.option(
    "-o",
    "--output",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Write an HTML report that compares before and after.",
)
@system_option
@click.option("--time-limit", type=Seconds(), default=30.0, show_default=True, help="Seconds for each search.")
@click.option(
    "--total-time-limit",
    type=Seconds(),
    help="Seconds for the whole command. What has no answer by then is UNKNOWN.  "
    "[default: 90, or none if you set --time-limit]",
)
@click.option("--verbose", is_flag=True, help="Give the cause for each gang, and list every effect.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(
    paths: tuple[str, ...],
    add_nodes: tuple[tuple[int, str], ...],
    as_json: bool,
    verbose: bool,
    **options: Any,
) -> int:
    """Say what happens if you submit a manifest, apply a patch, or add or drain nodes, and when a gang starts.

    INPUT is a snapshot, or files or directories of manifests. Nothing is applied to a cluster.
    If INPUT is a table of jobs, only --gang applies, because the other options edit manifests.

    The exit status is 0 if the submitted or named gangs start now, the change causes no regression, and there is no
    eviction loop. It is 1 if not, 3 if that is unknown, and 2 for bad input.
    """
    counts = {name: sum(count for count, own in add_nodes if own == name) for _, name in add_nodes}
    result = gangproof.what_if(*paths, add_nodes=counts, **without_default_limits(options))
    print_result(result, as_json, verbose=verbose)
    return result.exit_status
