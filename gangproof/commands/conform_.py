"""The command ``gangproof conform``."""

from typing import Any

import click

import gangproof
from gangproof.commands.ci.options import Reports, with_reports
from gangproof.commands.ci.suites import of_conformance
from gangproof.commands.options import Count, Seconds
from gangproof.commands.terminal import print_result
from gangproof.designs.conform.api import FORMATS


@click.command("conform")
@click.argument("spec")
@click.argument("more", nargs=-1, required=True, metavar="[NAME=VALUE]... LOG")
@click.option(
    "--format",
    type=click.Choice(FORMATS),
    default="auto",
    show_default=True,
    metavar="NAME",
    help=f"Format of LOG: {', '.join(FORMATS)}.",
)
@click.option(
    "--max-candidates",
    type=Count(1, 10**8),
    default=200_000,
    show_default=True,
    help="Stop with UNKNOWN if more than this many states of SPEC fit the log.",
)
@click.option("--time-limit", type=Seconds(), help="Stop with UNKNOWN after this many seconds.")
@click.option("--run", "show_run", is_flag=True, help="Show a run that explains the log.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@click.option("--verbose", is_flag=True, help="Also print the state of SPEC, and how many states fit the log.")
@with_reports
def command(
    spec: str, more: tuple[str, ...], show_run: bool, verbose: bool, as_json: bool, reports: Reports, **options: Any
) -> int:
    """Check that SPEC allows what LOG records, and report the first record that it does not allow.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. LOG is the log of a real scheduler, or has one line of
    JSON for each step. docs/specs/drivers.md describes the formats.

    Without parameters, a log of YuniKorn or Kubernetes may have any size, but gangproof checks only the life cycles of
    its objects and their sums. If you give any parameter, such as edition=current, the log must be a run of the full
    spec, and gangproof infers the other parameters from it.

    Several runs of SPEC may explain a log. The log violates a property if all of those runs do.

    Exit status: 0 conforms, 1 diverges or violates a property, 2 bad input, 3 unknown (a limit was reached), 4 vacuous
    (no record could have been rejected).
    """
    from gangproof.designs.specs import Instance

    *parameters, log = more
    instance = Instance.parse(spec, parameters)
    result = gangproof.conform(instance, log, **options)
    print_result(result, as_json, show_run=show_run, verbose=verbose)
    reports.write(lambda: of_conformance(" ".join(instance.arguments), log, result.machine, result))
    return result.exit_status
