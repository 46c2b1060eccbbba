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
    help="Stop with UNKNOWN above this many candidate states.",
)
@click.option("--time-limit", type=Seconds(), help="Stop with UNKNOWN after this many seconds.")
@click.option("--run", "show_run", is_flag=True, help="Show a run that explains the log.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(spec: str, more: tuple[str, ...], show_run: bool, as_json: bool, reports: Reports, **options: Any) -> int:
    """Validate LOG against SPEC, and report the first divergence.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. LOG is a log of a real system, or JSON lines of actions
    and observations. See docs/specs/drivers.md for the formats.

    Without parameters, logs of YuniKorn and Kubernetes may have any size, and are checked against the life cycle and
    accounting rules only. With any parameter, such as edition=current, the others are inferred from the log.

    A divergence is the first record that no run of SPEC explains; the output lists the steps that SPEC allows there.
    The log violates a property if every run that explains it does.

    Exit status: 0 conforms, 1 diverges or violates a property, 2 bad input, 3 unknown (a limit was reached), 4 vacuous
    (no record could have been rejected).
    """
    from gangproof.designs.specs import Instance

    *parameters, log = more
    instance = Instance.parse(spec, parameters)
    result = gangproof.conform(instance, log, **options)
    print_result(result, as_json, show_run=show_run)
    reports.write(lambda: of_conformance(" ".join(instance.arguments), log, result.machine, result))
    return result.exit_status
