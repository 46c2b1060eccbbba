"""The command ``gangproof sweep``."""

from pathlib import Path
from typing import Any

import click

import gangproof
from gangproof.commands.ci.options import Reports, with_reports
from gangproof.commands.ci.suites import of_sweep
from gangproof.commands.options import Count, Seconds, only_option
from gangproof.commands.terminal import print_result

_FILE = click.Path(dir_okay=False, path_type=Path)


@click.command("sweep")
@click.argument("spec")
@click.argument("grid", nargs=-1, required=True, metavar="NAME=VALUES...")
@only_option
@click.option(
    "--backend",
    type=click.Choice(["loky", "ray", "dask"]),
    default="loky",
    help="Where to run the checks.  [default: loky, local processes]",
)
@click.option("--address", metavar="ADDRESS", help="Address of a Ray or Dask cluster.  [default: start a local one]")
@click.option("--workers", type=Count(1, 1024), help="Number of local processes.  [default: one per core]")
@click.option("--results", type=_FILE, help="Save each verdict to FILE, and reuse the verdicts that it already has.")
@click.option(
    "--symmetry",
    is_flag=True,
    help="Count states as one if they differ only in the names of equal nodes or gangs. Liveness is then UNKNOWN.",
)
@click.option("--max-states", type=Count(), help="Stop each check with UNKNOWN after this many distinct states.")
@click.option("--max-memory", metavar="SIZE", help="Stop each check with UNKNOWN at this memory use, such as 4G.")
@click.option("--time-limit", type=Seconds(), help="Stop each check with UNKNOWN after this many seconds.")
@click.option("--csv", type=_FILE, help="Write the table, with every property, to FILE.")
@click.option("--plot", type=_FILE, help="Plot verdicts and state counts to FILE as SVG.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(spec: str, grid: tuple[str, ...], as_json: bool, reports: Reports, **options: Any) -> int:
    """Check SPEC once for each combination of parameter values, and print a table of the verdicts.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION.

    VALUES is one value, a range (apps=1..4, or quota=2..8..2 in steps of 2) or several values (policy=fifo,fair).
    Repeat a NAME to add values. If the parameter itself is a list, 3,2 is one value. With --results, running the
    command again continues an interrupted sweep.

    Exit status, of the worst combination: 1 violated, 2 bad input or invalid parameters, 3 unknown, 4 vacuous, 0 all
    hold.
    """

    result = gangproof.sweep(spec, grid, **options)
    print_result(result, as_json, symmetry=options["symmetry"])
    reports.write(lambda: of_sweep(result, options["symmetry"]))
    return result.exit_status
