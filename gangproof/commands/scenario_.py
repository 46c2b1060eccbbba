"""``gangproof scenario``: scenarios as data against the reference schedulers."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import click

from gangproof.ci.options import Reports, with_reports
from gangproof.ci.suites import of_scenarios
from gangproof.commands.terminal import print_json
from gangproof.render.text import WIDTH, paragraph

if TYPE_CHECKING:
    from reference.scenarios import Outcome


@click.command("scenario")
@click.argument("files", nargs=-1, required=True, metavar="FILE...")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@with_reports
def command(files: tuple[str, ...], as_json: bool, reports: Reports) -> int:
    """Run test scenarios against the reference schedulers.

    Each FILE is a JSON file or a directory of them. A scenario lists events and the results expected after them. See
    docs/scenarios.md for the format.

    Exit status: 0 all pass, 1 a scenario fails, 2 bad input.
    """
    from reference.parsing.files import find_files
    from reference.scenarios import load, run, systems

    known = systems()
    loaded = [(str(path), scenario) for path, _ in find_files(files) for scenario in load(path, known)]
    outcomes = [(file, run(scenario)) for file, scenario in loaded]
    if as_json:
        print_json({"scenarios": [_json(file, outcome) for file, outcome in outcomes]})
    else:
        click.echo(_text([outcome for _, outcome in outcomes]))
    reports.write(lambda: of_scenarios(files, [outcome for _, outcome in outcomes]))
    return 0 if all(outcome.passed for _, outcome in outcomes) else 1


def _json(file: str, outcome: Outcome) -> dict[str, object]:
    scenario = outcome.scenario
    return {
        "id": scenario.id,
        "passed": outcome.passed,
        "difference": list(outcome.differences),
        "system": scenario.system,
        "edition": scenario.edition,
        "upstream": scenario.upstream,
        "file": file,
    }


def _text(outcomes: Sequence[Outcome]) -> str:
    width = max(len(outcome.scenario.id) for outcome in outcomes)
    lines: list[str] = []
    for outcome in outcomes:
        lines.append(f"{outcome.scenario.id:<{width}}  {'passed' if outcome.passed else 'failed'}")
        lines += ["  " + paragraph(difference, WIDTH - 2, indent="    ") for difference in outcome.differences]
    passed = sum(outcome.passed for outcome in outcomes)
    several = f"{len(outcomes)} scenarios" if len(outcomes) > 1 else "1 scenario"
    last = f"{several}: {passed} passed, {len(outcomes) - passed} failed."
    return "\n".join([*lines, "", paragraph(last)])
