"""The view of allocation curves."""

from __future__ import annotations

from collections.abc import Iterator
from statistics import fmean
from typing import TYPE_CHECKING

from gangproof.output.blocks import Block, Table, caveats, figure
from gangproof.output.canvas import COLOURS, canvas, label, to_svg
from gangproof.output.text import counted

if TYPE_CHECKING:
    from gangproof.placements.allocation.api import AllocationCurves


def curves(result: AllocationCurves) -> Iterator[Block]:
    """Yield the final allocation of each policy, and the curves."""
    names = [*result.curves, *(("optimal", "bound") if result.optima else ())]
    rows = [(name, *(f"{of(result.allocated(name)):.2f} %" for of in (fmean, min, max))) for name in names]
    seeds = counted(len(result.seeds), "seed")
    yield f"GPUs allocated after all requests, of {result.capacity / 1000:,g}, with {seeds}."
    yield Table(("policy", "mean", "lowest", "highest"), rows)
    if result.curves:
        yield from figure("The GPUs that each policy leaves unallocated as requests arrive", lambda: _drawn(result))
    yield from caveats(result.caveats)


def _drawn(result: AllocationCurves) -> str:
    """Draw the unallocated GPUs, as the paper does. The policies differ only once the cluster is nearly full."""
    with canvas(3.4) as picture:
        axes = picture.subplots()
        for number, (name, runs) in enumerate(result.curves.items()):
            idle, colour = (
                [[100 - each for each in point] for point in zip(*runs, strict=True)],
                COLOURS[number % len(COLOURS)],
            )
            axes.plot([fmean(each) for each in idle], color=colour, linewidth=2, label=label(name))
            axes.fill_between(range(len(idle)), [*map(min, idle)], [*map(max, idle)], color=colour, alpha=0.25, lw=0)
        demand, worst = len(idle) - 1, min(min(result.allocated(name)) for name in result.curves)
        axes.plot([max(100 - p, 0) for p in range(demand + 1)], ":", color="grey", label="if every request fitted")
        if result.optima:
            best = 100 - fmean(result.allocated("optimal"))
            axes.plot(demand, best, "k*", markersize=10, clip_on=False, label="optimal, knowing all requests")
        first = max(min(worst, demand) - 15, 0)
        axes.set(
            xlim=(first, demand), ylim=(0, 102 - first), xlabel="GPUs requested (%)", ylabel="GPUs unallocated (%)"
        )
        picture.legend(loc="outside right upper")
        return to_svg(picture)
