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
    help=f"The scheduler to run: your own as FILE.py:NAME or exec:COMMAND, or one of {', '.join(policy_names())}, ray. "
    "Options may follow, as in volcano:config=+pack.  "
    "[default: the cluster's own scheduler]",
)
@policy_options
@gang_seed_option
@shared_gpus_option
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(paths: tuple[str, ...], as_json: bool, **options: Any) -> int:
    """Predict which gangs of INPUT start, where they run, and which pods are evicted for them.

    gangproof runs its model of the cluster's scheduler once. It changes nothing in the cluster. If INPUT has Ray's
    node types and demand, the answer says which nodes Ray's autoscaler launches.

    INPUT is Kubernetes manifests, kubectl output or a snapshot, as files, folders, or - for standard input. It can
    also be a CSV table of jobs with --nodes, or a folder that has jobs.csv and nodes.csv.

    Exit status: 0 answered, 1 the placement breaks a rule, 2 bad input, 3 it is unknown whether some gang starts.
    """
    from gangproof.placements.schedule.api import Scheduled

    result = gangproof.schedule(paths, **options)
    if isinstance(result, Scheduled):
        print_result(result, as_json, edition=options["options"].get("edition"))
    else:
        print_result(result, as_json)
    return result.exit_status
