"""The outcomes of scenarios as text."""

from __future__ import annotations

from collections.abc import Sequence

from gangproof.output.text import WIDTH, counted, paragraph
from gangproof.placements.scenario.api import ScenarioReport
from reference.scenarios import Outcome


def report_text(result: ScenarioReport) -> str:
    """Return the text of ``scenario``."""
    return scenarios_text(result.outcomes)


def scenarios_text(outcomes: Sequence[Outcome]) -> str:
    """Return a line for each scenario, its differences, and the totals."""
    width = max(len(outcome.scenario.id) for outcome in outcomes)
    lines: list[str] = []
    for outcome in outcomes:
        lines.append(f"{outcome.scenario.id:<{width}}  {'passed' if outcome.passed else 'failed'}")
        lines += ["  " + paragraph(difference, WIDTH - 2, indent="    ") for difference in outcome.differences]
    passed = sum(outcome.passed for outcome in outcomes)
    last = f"{counted(len(outcomes), 'scenario')}: {passed} passed, {len(outcomes) - passed} failed."
    return "\n".join([*lines, "", paragraph(last)])
