"""The command ``gangproof explain-pending``."""

from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.options import Seconds, gang_seed_option, policy_options, single_option, system_option
from gangproof.commands.terminal import print_result


@click.command("explain-pending")
@click.argument("paths", nargs=-1, metavar="INPUT...")
@click.argument("gang", required=False)
@system_option
@single_option("--policy", metavar="POLICY", help="Scheduler to run.  [default: the cluster's own]")
@policy_options
@click.option(
    "--alone", is_flag=True, help="Only check whether GANG fits beside the running pods, without a scheduler."
)
@click.option("--time-limit", type=Seconds(), default=10.0, show_default=True, help="Time limit in seconds.")
@gang_seed_option
@click.option("--verbose", is_flag=True, help="List every cause and every gang, or every way to make GANG fit.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def command(paths: tuple[str, ...], gang: str | None, as_json: bool, verbose: bool, **options: Any) -> int:
    """Explain why GANG is pending, whether waiting will help, and which changes make it fit.

    INPUT is files or directories of manifests, kubectl output or snapshots, or - for standard input.

    GANG is the name of a gang, of its Job or other owner, or of one of its pods.
    Without GANG, the answer groups all pending gangs by cause.

    Exit status: 0 answered, 2 bad input, 3 part of the answer is unknown.
    """
    if gang is None:
        raise click.UsageError("Missing argument 'INPUT...'.")
    if _is_input(gang, paths, options["system"]):
        paths, gang = (*paths, gang), None
    report = gangproof.explain_pending(paths, gang, **options)
    print_result(report, as_json, verbose=verbose)
    return report.exit_status


def _is_input(last: str, others: tuple[str, ...], system: str | None) -> bool:
    """Return whether the last argument is a path. A gang wins over a directory of the same name."""
    from reference.errors import InputError
    from reference.manifests import load

    if not others or last == "-" or last.endswith((".yaml", ".yml", ".json")):
        return True
    try:
        if not Path(last).is_dir():
            return Path(last).exists()
        return not load(others, system=system).cluster.gangs_named(last)
    except OSError:  # a gang's name can be too long for a file name
        return False
    except InputError:
        return True
