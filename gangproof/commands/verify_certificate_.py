"""``gangproof verify-certificate``: whether a file of `prove --certificate` proves what it says."""

from __future__ import annotations

from pathlib import Path

import click

from gangproof.ci.options import Reports, with_reports
from gangproof.ci.suites import of_certificate
from gangproof.commands.terminal import print_json, warn
from gangproof.render.text import paragraph
from gangproof.sizes import Seconds


@click.command("verify-certificate")
@click.argument("file", metavar="FILE", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.argument("spec", required=False)
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option("--time-limit", type=Seconds(), help="Stop with UNKNOWN after this many seconds.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    file: Path, spec: str | None, parameters: tuple[str, ...], time_limit: float | None, as_json: bool, reports: Reports
) -> int:
    """Verify a certificate from `gangproof prove --certificate` with a second solver, cvc5.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. By default it is the bundled spec and the parameters that
    the certificate names.

    Only the lemmas are taken from FILE. Initial states, transitions and properties are generated from SPEC again and
    compared with those in FILE.

    Exit status: 0 verified, 1 refused, 2 bad input, 3 unknown.
    """
    from gangproof.render.proof import assumed
    from model.prove.certificate.check import Answer, check_certificate
    from model.prove.certificate.read import read_certificate
    from specs._support.loading import load_spec
    from specs.registry import SHIPPED

    certified = read_certificate(file)
    if spec is None:
        if certified.spec not in SHIPPED:
            raise click.UsageError(
                f"{file} certifies {certified.spec}, which is not bundled: pass its location as SPEC"
            )
        spec, parameters = certified.spec, certified.parameters
    checked = check_certificate(certified, load_spec(spec, parameters), time_limit)
    if checked.answer is Answer.VERIFIED:
        warn(assumed(certified.claims))
    reports.write(lambda: of_certificate(str(file), checked.answer.value, checked.problem))
    if as_json:
        print_json(checked.to_json())
        return checked.answer.exit_status
    claims = "1 claim" if len(certified.claims) == 1 else f"{len(certified.claims)} claims"
    what = f"{claims} of {' '.join([certified.spec, *certified.parameters])}"
    match checked.answer:
        case Answer.VERIFIED:
            lemmas = f" with {checked.lemmas} lemma{'s' * (checked.lemmas != 1)}" if checked.lemmas else ""
            told = f"{what}: inductive at k = {certified.k}{lemmas}."
            told += f" {checked.solver} says unsat to all {checked.checks} checks"
        case Answer.REFUSED:
            told = f"no certificate of {what}: {checked.problem}"
        case Answer.UNKNOWN:
            told = f"{what}: {checked.problem}"
    click.echo(paragraph(f"{checked.answer.value.upper()}: {told} ({checked.seconds:.2f} s).", indent="  "))
    if checked.answer is Answer.VERIFIED:
        click.echo()
        click.echo(paragraph(f"Holds in runs of any length: {', '.join(certified.claims)}.", indent="  "))
    return checked.answer.exit_status
