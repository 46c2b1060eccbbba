"""The JSON of ``schedule`` and ``scenario``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, TypedDict

from gangproof.api.usage import Usage
from gangproof.render.answers.placement import PlacementJson, SnapshotJson, placement_json, snapshot_json
from reference.validate import Violation

if TYPE_CHECKING:
    from gangproof.api.scenario import ScenarioReport
    from gangproof.api.schedule import Scheduled


class ScheduleAnswer(PlacementJson, SnapshotJson):
    """The placement of a reference scheduler. refusals are the validator's objections to it."""

    policy: str
    usage: list[Usage]
    refusals: Sequence[Violation]
    seconds: float
    warnings: Sequence[str]


def schedule_answer(result: Scheduled) -> ScheduleAnswer:
    """Write the answer of ``schedule``."""
    return {
        "policy": result.policy,
        **placement_json(result.placement),
        **snapshot_json(result.snapshot, result.placement, result.caveats),
        "usage": result.usage,
        "refusals": result.refusals,
        "seconds": round(result.seconds, 3),
        "warnings": result.warnings,
    }


class ScenarioJson(TypedDict):
    """One scenario. difference is empty if it passed; upstream names the test that it comes from, if any."""

    id: str
    passed: bool
    difference: Sequence[str]
    system: str
    edition: str | None
    upstream: str
    file: str


class ScenarioAnswer(TypedDict):
    """Each scenario of each file."""

    scenarios: list[ScenarioJson]


def scenario_answer(result: ScenarioReport) -> ScenarioAnswer:
    """Write the answer of ``scenario``."""
    return {
        "scenarios": [
            {
                "id": each.scenario.id,
                "passed": each.passed,
                "difference": each.differences,
                "system": each.scenario.system,
                "edition": each.scenario.edition,
                "upstream": each.scenario.upstream,
                "file": file,
            }
            for file, each in zip(result.files, result.outcomes, strict=True)
        ]
    }
