"""The JSON of each command.

A writer is a `View` of the result type, or a function that returns a TypedDict. `schemas` turns both into the published
JSON Schemas.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Callable
from typing import Any, Final

from gangproof.output.json_views import plain

WRITERS: Final = {
    # By result type: the schema, and the writer, by default in this package. Names keep other engines unloaded.
    "gangproof.placements.compare.report.ComparisonReport": ("compare", "gangproof.placements.compare.json:COMPARE"),
    "gangproof.placements.fuzz.api.Fuzzed": ("fuzz", "gangproof.placements.fuzz.json:FUZZ"),
    "gangproof.designs.drivers.api.FuzzedDriver": ("fuzz_driver", "gangproof.designs.drivers.json:FUZZ_DRIVER"),
    "gangproof.placements.launches.api.LaunchComparison": (
        "compare_ray",
        "gangproof.placements.launches.json:COMPARE_RAY",
    ),
    "gangproof.placements.over_time.result.ComparedOverTime": (
        "simulate_comparison",
        "gangproof.placements.simulate.json:OVER_TIME",
    ),
    "gangproof.review.pending.api.PendingReport": ("explain-pending", "gangproof.review.pending.json:PENDING"),
    "gangproof.placements.place.api.Placed": ("place", "gangproof.placements.place.json:PLACE"),
    "gangproof.placements.rankings.results.Ranking": ("compare_samples", "gangproof.placements.rankings.json:RANKING"),
    "gangproof.review.api.Reviewed": ("review", "gangproof.review.json:REVIEW"),
    "gangproof.placements.scenario.api.ScenarioReport": ("scenario", "gangproof.placements.scenario.json:SCENARIOS"),
    "gangproof.placements.schedule.api.Autoscaled": (
        "schedule_ray",
        "gangproof.placements.schedule.ray_json:ray_answer",
    ),
    "gangproof.placements.schedule.api.Scheduled": ("schedule", "gangproof.placements.schedule.json:SCHEDULE"),
    "gangproof.placements.simulate.api.Simulated": (
        "simulate_cluster",
        "gangproof.placements.simulate.json:SIMULATION",
    ),
    "gangproof.placements.worst_case.api.WorstCase": (
        "compare_worst_case",
        "gangproof.placements.compare.json:WORST_CASE",
    ),
    "model.difference.over_ranges.result.DifferenceInRanges": ("diff", "gangproof.designs.diff.json:diff_answer"),
    "model.difference.result.Difference": ("diff", "gangproof.designs.diff.json:diff_answer"),
    "gangproof.review.whatif.results.WhatIf": ("what-if", "gangproof.review.whatif.json:WHAT_IF"),
}


def writer(location: str) -> Callable[..., object]:
    """Import a writer of `WRITERS`."""
    found: Callable[..., object] = pkgutil.resolve_name(location if "." in location else f"{__name__}.{location}")
    return found


def to_json(result: object, *, property: str | None = None) -> dict[str, Any]:
    """Return what the command prints with ``--json``. ``property`` selects the trace of `check` and `simulate`."""
    name = f"{type(result).__module__}.{type(result).__qualname__}"
    if name not in WRITERS:
        raise TypeError(f"{name} is not the result of a command with --json")
    write = writer(WRITERS[name][1])
    answer: dict[str, Any] = plain(write(result) if property is None else write(result, property))
    return answer
