"""The command ``gangproof lint``."""

import click

import gangproof
from gangproof.commands.ci.options import Reports, with_reports
from gangproof.commands.ci.suites import of_lint
from gangproof.commands.options import system_option
from gangproof.commands.terminal import print_result


@click.command("lint")
@click.argument("paths", nargs=-1, required=True, metavar="INPUT...")
@system_option
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(paths: tuple[str, ...], system: str | None, as_json: bool, reports: Reports) -> int:
    """Find known mistakes in manifests, such as a gang that exceeds its quota.

    INPUT is manifests, a queue configuration, native JSON, or a Ray cluster YAML.
    docs/clusters/reviewing.md lists the rules.

    Exit status: 0 no findings, 1 findings, 2 bad input.
    """
    result = gangproof.lint(*paths, system=system)
    print_result(result, as_json)
    reports.write(lambda: of_lint(paths, result))
    return result.exit_status
