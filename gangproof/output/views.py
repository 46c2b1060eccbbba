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

from gangproof.output.blocks import Block, opening, to_html, to_text, warnings
from gangproof.output.notices import alarm_of, slips_of
from gangproof.output.owners import showing_owners, with_owners

VIEWS: Final = {
    # By result type or its base class: the view, by default in this package. Names keep other engines unloaded.
    "gangproof.placements.allocation.api.AllocationCurves": "gangproof.placements.allocation.view:curves",
    "gangproof.placements.compare.report.ComparisonReport": "gangproof.placements.compare.view:comparison",
    "gangproof.placements.fuzz.api.Fuzzed": "gangproof.placements.views:fuzz",
    "gangproof.designs.drivers.api.FuzzedDriver": "gangproof.designs.drivers.view:fuzzed",
    "gangproof.placements.launches.api.LaunchComparison": "gangproof.placements.launches.view:comparison",
    "gangproof.placements.over_time.result.ComparedOverTime": "gangproof.placements.over_time.view:comparison",
    "gangproof.review.pending.api.PendingReport": "gangproof.review.views:pending",
    "gangproof.placements.place.api.Placed": "gangproof.placements.views:optimum",
    "gangproof.placements.rankings.results.Ranking": "gangproof.placements.rankings.view:ranking",
    "gangproof.placements.scenario.api.ScenarioReport": "gangproof.review.views:scenarios",
    "gangproof.placements.schedule.api.Autoscaled": "gangproof.placements.views:launches",
    "gangproof.placements.schedule.api.Scheduled": "gangproof.placements.views:schedule",
    "gangproof.placements.simulate.api.Simulated": "gangproof.review.views:simulation",
    "gangproof.review.snapshots.collect.Snapshot": "gangproof.review.snapshots.view:snapshot",
    "gangproof.placements.worst_case.api.WorstCase": "gangproof.placements.views:worst_case",
    "gangproof.review.whatif.results.WhatIf": "gangproof.review.views:what_if",
    "reference.cluster.cluster.Cluster": "gangproof.review.views:cluster",
    "reference.manifests.load.LoadResult": "gangproof.review.views:loaded",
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
