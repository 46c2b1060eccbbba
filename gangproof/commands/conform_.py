"""``gangproof conform``: whether a log is a run of a spec."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from gangproof.ci.options import Reports, with_reports
from gangproof.ci.suites import of_conformance
from gangproof.commands.terminal import Bar, print_json
from gangproof.sizes import Seconds
from specs._support.logs import FORMATS, Format, read, read_or_audit

if TYPE_CHECKING:
    from model.conform import Conformance

_FORMATS = {**FORMATS, "simulation": Format("yunikorn", "gangproof.simulated_logs")}
_STATUS = {"conforms": 0, "diverges": 1, "unknown": 3, "vacuous": 4}


@click.command("conform")
@click.argument("spec")
@click.argument("more", nargs=-1, required=True, metavar="[NAME=VALUE]... LOG")
@click.option(
    "--format",
    "form",
    type=click.Choice(("auto", "jsonl", *_FORMATS)),
    default="auto",
    show_default=True,
    help="Format of LOG; auto detects it.",
)
@click.option(
    "--max-candidates",
    type=click.IntRange(1, 10**8),
    default=200_000,
    show_default=True,
    help="Stop with UNKNOWN above this many candidate states.",
)
@click.option("--time-limit", type=Seconds(), help="Stop with UNKNOWN after this many seconds.")
@click.option("--run", "show_run", is_flag=True, help="Show a run that explains the log.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    spec: str,
    more: tuple[str, ...],
    form: str,
    max_candidates: int,
    time_limit: float | None,
    show_run: bool,
    as_json: bool,
    reports: Reports,
) -> int:
    """Validate LOG against SPEC, and report the first divergence.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. LOG is a log of a real system, or JSON lines of actions
    and observations. See docs/logs.md and docs/conformance.md for the formats.

    Without parameters, logs of YuniKorn and Kubernetes may have any size, and are checked against the life cycle and
    accounting rules only.

    A divergence is the first record that no run of SPEC explains; the output lists the steps that SPEC allows there.
    The log violates a property if every run that explains it does.

    Exit status: 0 conforms, 1 diverges or violates a property, 2 bad input, 3 unknown (a limit was reached), 4 vacuous
    (no record could have been rejected).
    """
    from gangproof.render.conformance import conformance_text
    from model.conform import Ending, Limits, Log, conform
    from model.errors import FileError
    from specs._support.loading import load_spec

    *parameters, file = more
    if not (file == "-" or Path(file).is_file() or Path(file).is_fifo()):
        raise FileError(f"{file}: expected a log as the last argument, found no such file")
    machine = load_spec(spec, parameters)
    log = (read if parameters else read_or_audit)(machine, Path(file), form, _FORMATS)
    with Bar() as bar:

        def tell(matched: int, records: int, candidates: int) -> None:
            bar.show(f"{matched:,} of {records:,} records  {candidates:,} candidates")

        try:
            found = conform(machine, log, Limits(max_candidates, time_limit), tell) if isinstance(log, Log) else log
        except FileError as error:
            raise FileError(f"{file}: {error}") from None
    if as_json:
        print_json(_json(machine.name, dict(machine.parameters) if isinstance(log, Log) else {}, found))
    else:
        click.echo(conformance_text(machine, found, show_run=show_run))
    reports.write(lambda: of_conformance(" ".join([spec, *parameters]), file, machine, found))
    if found.ending is Ending.CONFORMS and found.broken:
        return 1
    return _STATUS[found.ending.value]


def _json(spec: str, parameters: dict[str, object], found: Conformance) -> dict[str, object]:
    return {
        "spec": spec,
        "parameters": parameters,
        "verdict": found.ending.value,
        "matched": found.matched,
        "records": found.records,
        "candidates": found.candidates,
        "most_candidates": found.most,
        "names": dict(found.names),
        "first_divergence": None if found.divergence is None else found.divergence.to_json(),
        "broken": [{"property": b.property, "where": b.where, "record": b.record} for b in found.broken],
        "states": [dict(state) for state in found.samples],
        "run": [] if found.run is None else found.run.to_json(),
        "budget": found.budget,
        "not_checked": list(found.not_checked),
    }
