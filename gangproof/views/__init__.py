"""What each result shows in a notebook.

A view is a function that yields ``blocks``. They become HTML without scripts or times, so a stored notebook is readable
without a kernel, and the same answer gives the same output. Figures need the extra ``plots``.

A view takes its headline from the module that writes the result's text. `bundle` adds the warnings.
"""

from __future__ import annotations

import html
import pkgutil
from collections.abc import Callable, Iterator
from typing import Final

from gangproof.render.notices import alarm_of, slips_of
from gangproof.render.owners import showing_owners, with_owners
from gangproof.views.blocks import Block, opening, to_html, to_text, warnings

VIEWS: Final = {
    # By result type or its base class: the view, by default in this package. Names keep other engines unloaded.
    "gangproof.api.comparison.allocation.AllocationCurves": "allocation:curves",
    "gangproof.api.comparison.report.ComparisonReport": "comparison:comparison",
    "gangproof.api.conform.Conformed": "specs:conformance",
    "gangproof.api.explain.Explained": "specs:explanation",
    "gangproof.api.export.Exported": "specs:export",
    "gangproof.api.fuzz.Fuzzed": "placements:fuzz",
    "gangproof.drivers.api.FuzzedDriver": "gangproof.drivers.view:fuzzed",
    "gangproof.api.verification.generated_mutants.MutationReport": "specs:generated_mutants",
    "gangproof.api.comparison.launches.LaunchComparison": "launches:comparison",
    "gangproof.api.mutants.MutantReport": "specs:mutants",
    "gangproof.api.comparison.over_time.ComparedOverTime": "over_time:comparison",
    "gangproof.api.pending.PendingReport": "clusters:pending",
    "gangproof.api.place.Placed": "placements:optimum",
    "gangproof.api.prove.Proved": "specs:proof",
    "gangproof.rankings.results.Ranking": "gangproof.rankings.view:ranking",
    "gangproof.api.replay.Replay": "specs:replay",
    "gangproof.api.scenario.ScenarioReport": "clusters:scenarios",
    "gangproof.api.schedule.Autoscaled": "placements:launches",
    "gangproof.api.schedule.Scheduled": "placements:schedule",
    "gangproof.api.simulate.Simulated": "clusters:simulation",
    "gangproof.api.slice.Refinement": "specs:refinement",
    "gangproof.snapshots.collect.Snapshot": "gangproof.snapshots.view:snapshot",
    "gangproof.api.specs.Catalogue": "specs:catalogue",
    "gangproof.api.comparison.worst_case.WorstCase": "placements:worst_case",
    "gangproof.linting.Linted": "clusters:lint",
    "gangproof.sweeps.run.Sweep": "specs:sweep",
    "gangproof.whatif.results.WhatIf": "clusters:what_if",
    "model.prove.certificate.check.Checked": "specs:certificate",
    "model.simulation.Simulation": "specs:walks",
    "reference.cluster.cluster.Cluster": "clusters:cluster",
    "reference.manifests.load.LoadResult": "clusters:loaded",
}


def view_at(location: str) -> Callable[[object], Iterator[Block]]:
    """Import a view of `VIEWS`."""
    module = "" if "." in location else f"{__name__}."
    view: Callable[[object], Iterator[Block]] = pkgutil.resolve_name(module + location)
    return view


def bundle(result: object) -> dict[str, str]:
    """Return the view of ``result`` as HTML and as plain text, by MIME type."""
    names = (f"{each.__module__}.{each.__qualname__}" for each in type(result).__mro__)
    view = view_at(next(VIEWS[name] for name in names if name in VIEWS))
    owners = getattr(result, "display_names", {})
    owners = owners() if callable(owners) else owners  # a method of a Cluster, and a field of a result
    with showing_owners(owners):
        blocks = [*(f"warning: {slip}" for slip in slips_of(result)), *view(result)]
        if alarm := alarm_of(result):
            blocks.insert(0, opening(alarm))
        blocks.append(warnings(result, to_text(blocks)))
        text = with_owners(to_text(blocks))
    with showing_owners({gang: html.escape(owner) for gang, owner in owners.items()}):
        return {"text/html": with_owners(to_html(blocks)), "text/plain": text}
