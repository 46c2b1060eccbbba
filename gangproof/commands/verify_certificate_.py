"""The command ``gangproof verify-certificate``."""

from pathlib import Path

import click

from gangproof.commands.ci.options import Reports, with_reports
from gangproof.commands.ci.suites import of_certificate
from gangproof.commands.options import Seconds
from gangproof.commands.terminal import print_answer, print_document, warn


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

    Only lemmas, ranks and hints are taken from FILE. Initial states, transitions and properties are generated from
    SPEC again and compared with those in FILE.

    Exit status: 0 verified, 1 refused, 2 bad input, 3 unknown.
    """
    from gangproof.designs.prove.proof_text import assumed
    from gangproof.designs.prove.rechecking import verify_certificate
    from gangproof.designs.specs import Instance
    from model.prove.certificate.check import Answer

    instance = None if spec is None else Instance.parse(spec, parameters)
    result = verify_certificate(file, instance, {}, time_limit=time_limit)
    warn(result.warnings)
    if result.answer is Answer.VERIFIED and result.any_size is None:
        warn(assumed(result.certified.claims))
    reports.write(
        lambda: of_certificate(str(file), result.answer.value, result.problem, result.certified, result.any_size)
    )
    if as_json:
        print_answer(result)
    else:
        print_document(result)
    return result.exit_status
