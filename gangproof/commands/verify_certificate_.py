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
@click.option("--verbose", is_flag=True, help="Also print the size of the proof, and the version of the solver.")
@with_reports
def command(
    file: Path,
    spec: str | None,
    parameters: tuple[str, ...],
    time_limit: float | None,
    as_json: bool,
    verbose: bool,
    reports: Reports,
) -> int:
    """Verify a certificate from `gangproof prove --certificate` with a second solver, cvc5.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. You can omit it if the certificate is about a bundled
    spec.

    gangproof takes only the hints of the proof from FILE, and generates the checks from SPEC again. So it refuses a
    certificate that proves something about another spec, or about an older version of your own.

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
        print_document(result, verbose=verbose)
    return result.exit_status
