"""The command ``gangproof scenario``."""

import click

import gangproof
from gangproof.commands.ci.options import Reports, with_reports
from gangproof.commands.ci.suites import of_scenarios
from gangproof.commands.terminal import print_result


@click.command("scenario")
@click.argument("files", nargs=-1, required=True, metavar="FILE...")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(files: tuple[str, ...], as_json: bool, reports: Reports) -> int:
    """Run scheduler tests that are written as JSON against gangproof's models of the schedulers.

    A scenario lists events, such as a new node or a submitted gang, and the results that you expect after them. Each
    FILE is a JSON file of scenarios, or a folder of such files. `gangproof example scenarios` copies an example, and
    docs/reference/scenarios.md describes the format.

    Exit status: 0 all pass, 1 a scenario fails, 2 bad input.
    """
    result = gangproof.scenario(*files)
    print_result(result, as_json)
    reports.write(lambda: of_scenarios(files, result.outcomes))
    return result.exit_status
