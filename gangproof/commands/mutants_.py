"""The command ``gangproof mutants``."""

from typing import Any

import click

import gangproof
from gangproof.commands.ci.options import Reports, with_reports
from gangproof.commands.ci.suites import of_generated_mutants, of_mutants
from gangproof.commands.options import Count, Seconds, single_option
from gangproof.commands.terminal import print_result
from gangproof.output.text import to_text


@click.command("mutants")
@click.argument("spec", required=False)
@click.argument("parameters", nargs=-1, metavar="[NAME=VALUE]...")
@click.option("--generated", is_flag=True, help="Let gangproof make the mutants from the source of SPEC.")
@click.option("--scopes", is_flag=True, help="With --generated, also try each configuration that SPEC declares.")
@single_option("--mutant", metavar="NAME", help="Run only the mutants of this name, and show their runs.")
@click.option("--reports", "reported", is_flag=True, help="Run only the mutants that reproduce reported bugs.")
@click.option("--list", "only_list", is_flag=True, help="List the mutants without running them.")
@click.option("--workers", type=Count(1, 256), help="Number of processes.  [default: one per core]")
@click.option(
    "--time-limit",
    type=Seconds(),
    help="Seconds for each check, or with --generated for all. A mutant that needs longer is undecided.",
)
@click.option("--verbose", is_flag=True, help="With --generated, show the run of every mutant that survives.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(
    spec: str | None,
    parameters: tuple[str, ...],
    generated: bool,
    only_list: bool,
    verbose: bool,
    as_json: bool,
    reports: Reports,
    **options: Any,
) -> int:
    """Test the properties of SPEC, by checking that they catch deliberate mistakes.

    SPEC is a name from `gangproof list`, or FILE.py:FUNCTION. Without SPEC, all bundled specs are tested. A mutant is
    a copy of SPEC with one mistake.

    With --generated, gangproof makes the mutants. Each drops a guard or a write, changes a comparison or a constant,
    or confuses two variables or helpers. A mutant survives if it behaves differently from SPEC, but no property fails.
    It shows what your properties leave unchecked.

    Otherwise the mutants are those that the file lists in MUTANTS. Each names a property, which must hold without the
    mistake and be violated with it. A mutant that reproduces a reported bug may violate only the properties that it
    lists.

    Exit status: 0 all are caught, 1 a mutant survives, 2 bad input, 3 unknown (a time limit was reached).
    """
    from gangproof.designs.mutants.answer import listed_blocks

    if generated:
        if spec is None or only_list or options["mutant"] or options["reported"]:
            raise click.UsageError("--generated needs SPEC, and cannot be combined with --list, --mutant or --reports")
        return _generated(spec, parameters, as_json, reports, options, verbose=verbose)
    if parameters:
        raise click.UsageError(f"{parameters[0]} needs --generated; a listed mutant has its own parameters")
    if only_list:
        if reports:
            raise click.UsageError("--list cannot be combined with --junit or --sarif")
        if as_json:
            raise click.UsageError("--list cannot be combined with --json; use `gangproof list --json`")
        found = gangproof.list_mutants(spec, mutant=options["mutant"], reported=options["reported"])
        click.echo(to_text(listed_blocks(found)))
        return 0
    result = gangproof.mutants(spec, **options)
    print_result(result, as_json)
    reports.write(lambda: of_mutants(spec or "", result.mutants, result.trials))
    return result.exit_status


def _generated(
    spec: str, parameters: tuple[str, ...], as_json: bool, reports: Reports, options: dict[str, Any], *, verbose: bool
) -> int:
    from gangproof.designs.specs import Instance

    result = gangproof.mutants(
        Instance.parse(spec, parameters),
        generated=True,
        scopes=options["scopes"],
        workers=options["workers"],
        time_limit=options["time_limit"],
    )
    print_result(result, as_json, verbose=verbose)
    reports.write(lambda: of_generated_mutants(result))
    return result.exit_status
