"""The JSON of each command.

A writer is a `View` of the result type, or a function that returns a TypedDict. `schemas` turns both into the published
JSON Schemas.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Callable
from typing import Any, Final

from gangproof.render.answers.views import plain

WRITERS: Final = {
    # By result type: the schema, and the writer, by default in this package. Names keep other engines unloaded.
    "gangproof.api.check.Checked": ("check", "specs:check_answer"),
    "gangproof.api.comparison.report.ComparisonReport": ("compare", "compare:COMPARE"),
    "gangproof.api.conform.Conformed": ("conform", "conform:CONFORM"),
    "gangproof.api.explain.Explained": ("explain", "specs:explain_answer"),
    "gangproof.api.fuzz.Fuzzed": ("fuzz", "fuzz:FUZZ"),
    "gangproof.drivers.api.FuzzedDriver": ("fuzz_driver", "gangproof.drivers.answer:FUZZ_DRIVER"),
    "gangproof.api.verification.generated_mutants.MutationReport": (
        "mutants_generated",
        "generated_mutants:generated_mutants_answer",
    ),
    "gangproof.api.comparison.launches.LaunchComparison": ("compare_ray", "launches:COMPARE_RAY"),
    "gangproof.api.mutants.MutantReport": ("mutants", "specs:mutants_answer"),
    "gangproof.api.comparison.over_time.ComparedOverTime": ("simulate_comparison", "simulation:OVER_TIME"),
    "gangproof.api.pending.PendingReport": ("explain-pending", "pending:PENDING"),
    "gangproof.api.place.Placed": ("place", "place:PLACE"),
    "gangproof.api.prove.Proved": ("prove", "specs:prove_answer"),
    "gangproof.rankings.results.Ranking": ("compare_samples", "gangproof.rankings.answer:RANKING"),
    "gangproof.api.replay.Replay": ("replay", "specs:replay_answer"),
    "gangproof.review.api.Reviewed": ("review", "gangproof.review.answer:REVIEW"),
    "gangproof.api.scenario.ScenarioReport": ("scenario", "scenario:SCENARIOS"),
    "gangproof.api.schedule.Autoscaled": ("schedule_ray", "ray:ray_answer"),
    "gangproof.api.schedule.Scheduled": ("schedule", "schedule:SCHEDULE"),
    "gangproof.api.simulate.Simulated": ("simulate_cluster", "simulation:SIMULATION"),
    "gangproof.api.slice.Refinement": ("slice", "specs:slice_answer"),
    "gangproof.api.specs.Catalogue": ("list", "specs:CATALOGUE"),
    "gangproof.api.comparison.worst_case.WorstCase": ("compare_worst_case", "compare:WORST_CASE"),
    "gangproof.linting.Linted": ("lint", "lint:LINT"),
    "gangproof.sweeps.run.Sweep": ("sweep", "sweep:SWEEP"),
    "model.difference.over_ranges.result.DifferenceInRanges": ("diff", "diff:diff_answer"),
    "model.difference.result.Difference": ("diff", "diff:diff_answer"),
    "model.explain.listing.Listing": ("show", "diff:show_answer"),
    "gangproof.whatif.results.WhatIf": ("what-if", "gangproof.whatif.answer:WHAT_IF"),
    "model.prove.certificate.check.Checked": ("verify-certificate", "specs:certificate_answer"),
    "model.simulation.Simulation": ("simulate", "specs:walks_answer"),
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
