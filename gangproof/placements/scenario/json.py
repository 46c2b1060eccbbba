"""The JSON of ``scenario``."""

from __future__ import annotations

from typing import NamedTuple

from gangproof.output.json_views import View, each
from gangproof.placements.scenario.api import ScenarioReport
from reference.scenarios import Outcome


class _Row(NamedTuple):
    file: str
    outcome: Outcome


def _rows(result: ScenarioReport) -> list[_Row]:
    return list(map(_Row, result.files, result.outcomes))


_SCENARIO = View(
    "Scenario",
    "One scenario. difference is empty if it passed; upstream names the test that it comes from, if any.",
    "outcome.scenario.id outcome.passed outcome.scenario.system outcome.scenario.edition outcome.scenario.upstream",
    "file",
    difference="outcome.differences",
)
SCENARIOS = View("ScenarioAnswer", "Each scenario of each file.", scenarios=each(_rows, _SCENARIO))
