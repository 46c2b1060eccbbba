"""The text of each result, for its command and for ``print``."""

from __future__ import annotations

import pkgutil
from typing import Any, Final

from gangproof.render.notices import alarm_of, slips_of, unsaid
from gangproof.render.text import paragraph

TEXTS: Final = {
    # By result type. Names keep the other commands' engines unloaded.
    "gangproof.api.comparison.report.ComparisonReport": "render.comparison.screen:comparison_text",
    "gangproof.api.comparison.launches.LaunchComparison": "render.launches:comparison_text",
    "gangproof.api.comparison.over_time.ComparedOverTime": "render.over_time:over_time_text",
    "gangproof.api.comparison.worst_case.WorstCase": "render.worst_case:worst_case_text",
    "gangproof.api.conform.Conformed": "render.conformance:conformed_text",
    "gangproof.drivers.api.FuzzedDriver": "drivers.text:driver_text",
    "gangproof.api.explain.Explained": "render.explain:explained_text",
    "gangproof.api.mutants.MutantReport": "render.mutants:mutants_text",
    "gangproof.api.pending.PendingReport": "render.pending:pending_text",
    "gangproof.api.place.Placed": "render.solution:place_text",
    "gangproof.api.prove.Proved": "render.proved:proved_text",
    "gangproof.rankings.results.Ranking": "rankings.text:ranking_text",
    "gangproof.api.replay.Replay": "render.replay:replay_text",
    "gangproof.api.scenario.ScenarioReport": "render.scenarios:report_text",
    "gangproof.api.schedule.Autoscaled": "render.ray:autoscaled_text",
    "gangproof.api.schedule.Scheduled": "render.schedule:schedule_text",
    "gangproof.api.simulate.Simulated": "render.cluster_simulation:cluster_simulation_text",
    "gangproof.api.slice.Refinement": "render.refinement:refinement_text",
    "gangproof.api.verification.generated_mutants.MutationReport": "render.generated_mutants:report_text",
    "gangproof.linting.Linted": "render.findings:lint_text",
    "gangproof.sweeps.run.Sweep": "sweeps.text:sweep_text",
    "gangproof.whatif.results.WhatIf": "whatif.text:what_if_text",
    "model.prove.certificate.check.Checked": "render.certificate:certificate_text",
    "model.simulation.Simulation": "render.simulation:walks_text",
}


def command_text(result: object, **options: Any) -> str:
    """Return what a command prints on stdout. ``options``, such as ``verbose``, go to the result's entry of `TEXTS`."""
    text: str = pkgutil.resolve_name(f"gangproof.{TEXTS[_type_name(result)]}")(result, **options)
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
