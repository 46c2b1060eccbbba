"""The text of each result, for its command and for ``print``."""

from __future__ import annotations

import pkgutil
from typing import Any, Final

from gangproof.output.notices import alarm_of, slips_of, unsaid
from gangproof.output.text import paragraph

TEXTS: Final = {
    # By result type. Names keep the other commands' engines unloaded.
    "gangproof.placements.compare.report.ComparisonReport": "gangproof.placements.compare.answer.screen:comparison_text",  # noqa: E501
    "gangproof.placements.launches.api.LaunchComparison": "gangproof.placements.launches.answer:comparison_text",
    "gangproof.placements.over_time.result.ComparedOverTime": "gangproof.placements.over_time.answer:over_time_text",
    "gangproof.placements.worst_case.api.WorstCase": "gangproof.placements.worst_case.answer:worst_case_text",
    "gangproof.designs.drivers.api.FuzzedDriver": "gangproof.designs.drivers.text:driver_text",
    "gangproof.review.pending.api.PendingReport": "gangproof.review.pending.answer:pending_text",
    "gangproof.placements.place.api.Placed": "gangproof.placements.place.answer:place_text",
    "gangproof.placements.rankings.results.Ranking": "gangproof.placements.rankings.text:ranking_text",
    "gangproof.placements.scenario.api.ScenarioReport": "gangproof.placements.scenario.answer:report_text",
    "gangproof.placements.schedule.api.Autoscaled": "gangproof.placements.schedule.ray_answer:autoscaled_text",
    "gangproof.placements.schedule.api.Scheduled": "gangproof.placements.schedule.answer:schedule_text",
    "gangproof.placements.simulate.api.Simulated": "gangproof.placements.simulate.answer:cluster_simulation_text",
    "gangproof.review.whatif.results.WhatIf": "gangproof.review.whatif.text:what_if_text",
}


def command_text(result: object, **options: Any) -> str:
    """Return what a command prints on stdout. ``options``, such as ``verbose``, go to the result's entry of `TEXTS`."""
    text: str = pkgutil.resolve_name(TEXTS[_type_name(result)])(result, **options)
    alarm = alarm_of(result)
    return f"{paragraph(alarm, indent='  ')}\n\n{text}" if alarm else text


def result_text(result: Any) -> str:
    """Return what ``print`` shows. A result that is not listed has the text of its view in a notebook."""
    if _type_name(result) not in TEXTS:
        return str(result._repr_mimebundle_()["text/plain"])
    slips = (paragraph(f"warning: {slip}", indent="  ") for slip in slips_of(result))
    return with_warnings(result, "\n".join([*slips, command_text(result)]))


def with_warnings(result: object, text: str) -> str:
    """Add what the command would send to stderr."""
    return "\n".join([text, *(paragraph(f"warning: {warning}", indent="  ") for warning in unsaid(result, text))])


def _type_name(result: object) -> str:
    return f"{type(result).__module__}.{type(result).__qualname__}"
