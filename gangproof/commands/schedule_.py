"""The command ``gangproof schedule``."""

from typing import Any

import click

import gangproof
from gangproof.commands.options import (
    cluster_input,
    gang_seed_option,
    policy_options,
    shared_gpus_option,
    single_option,
    system_option,
    table_options,
)
from gangproof.commands.terminal import print_result
from reference.framework import policy_names


@click.command("schedule")
@cluster_input
@table_options
@system_option
@single_option(
    "--policy",
    metavar="POLICY",
    help=f"FILE.py:NAME, exec:COMMAND, or one of {', '.join(policy_names())}, ray. "
    "Options may follow, as in volcano:config=+pack.  "
    "[default: the cluster's own scheduler]",
)
@policy_options
@gang_seed_option
@shared_gpus_option
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(paths: tuple[str, ...], as_json: bool, **options: Any) -> int:
    """Predict which gangs of INPUT start, where they run, and which pods are evicted for them.

    INPUT is files or directories of manifests, kubectl output or snapshots, or - for standard input. A table
    of jobs, such as a CSV file with the columns name, members and gpus, needs --nodes or a cluster beside it.

    If INPUT has Ray's node types and demand, the answer is one decision of its autoscaler.

    Exit status: 0 answered, 1 the placement failed validation or a check, 2 bad input, 3 it is unknown whether some
    gang starts.
    """
    from gangproof.placements.schedule.api import Scheduled

    result = gangproof.schedule(paths, **options)
    if isinstance(result, Scheduled):
        print_result(result, as_json, edition=options["options"].get("edition"))
    else:
        print_result(result, as_json)
    return result.exit_status
