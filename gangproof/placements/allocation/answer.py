"""The result of `allocation_curves`, with its table and its figure."""

# float: percentages for display
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from statistics import fmean

from gangproof.analysis.input_doubts import doubts_over_time
from gangproof.output.answer import Answer
from gangproof.output.canvas import COLOURS, canvas, label, to_svg
from gangproof.output.document import Block, Figure, Headline, Table
from gangproof.output.rows import Row
from gangproof.placements.place.api import Placed
from gangproof.placements.wording.placement import caveat_list, unknown_text
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.english import counted
from reference.cluster import Caveat


@dataclass(frozen=True, slots=True)
class AllocationCurves(Answer):
    """``curves[policy][i][p]`` is the percentage of GPUs allocated under ``seeds[i]`` once p % have been requested."""

    seeds: tuple[int, ...]
    curves: Mapping[str, tuple[tuple[float, ...], ...]] = field(repr=False)
    optima: tuple[Placed, ...] = field(repr=False)
    """By seed, the best choice among all the requests. Weights are thousandths of a GPU. Empty without ``optimum``."""
    capacity: int
    """All GPUs, in thousandths."""
    caveats: tuple[Caveat, ...]
    warnings: tuple[Diagnostic, ...]
    demand: int = field(kw_only=True)
    """The percentage of the GPUs that is requested in the end."""

    def allocated(self, policy: str) -> list[float]:
        """Return the final percentage of each seed, under a policy, for ``optimal``, or for its ``bound``."""
        if policy in ("optimal", "bound"):
            return [
                100 * (each.bound if policy == "bound" else each.objective.weight) / self.capacity
                for each in self.optima
            ]
        return [curve[-1] for curve in self.curves[policy]]

    @property
    def doubts(self) -> dict[str, str]:
        """The jobs or parts of the input that we could not read in full, each with the reason."""
        return doubts_over_time(self.caveats)

    @property
    def exit_status(self) -> int:
        """3 if the input is in doubt."""
        return 3 if self.doubts else 0

    @property
    def rows(self) -> list[Row]:
        """One row for each policy, seed and point of its curve, for ``pandas.DataFrame``. The optimum has one point."""
        points = [
            (policy, seed, requested, allocated)
            for policy, curves in self.curves.items()
            for seed, curve in zip(self.seeds, curves, strict=True)
            for requested, allocated in enumerate(curve)
        ]
        if self.optima:
            for name in ("optimal", "bound"):
                by_seed = zip(self.seeds, self.allocated(name), strict=True)
                points += [(name, seed, self.demand, allocated) for seed, allocated in by_seed]
        return [
            {
                "policy": policy,
                "seed": seed,
                "requested_percent": requested,
                "allocated_percent": allocated,
                "allocated_gpus": allocated / 100 * self.capacity / 1000,
            }
            for policy, seed, requested, allocated in points
        ]

    def document(self) -> Iterator[Block]:
        """Yield the final allocation of each policy, and the curves."""
        names = [*self.curves, *(("optimal", "bound") if self.optima else ())]
        rows = [(name, *(f"{of(self.allocated(name)):.2f} %" for of in (fmean, min, max))) for name in names]
        seeds = counted(len(self.seeds), "seed")
        subject = (
            f"The table shows the share of the {self.capacity / 1000:,g} GPUs that is allocated after all requests, "
            f"over {seeds}."
        )
        yield Headline(unknown_text(self.doubts) + subject)
        yield Table(("policy", "mean", "lowest", "highest"), rows)
        if self.curves:
            yield Figure("The GPUs that each policy leaves unallocated as requests arrive", lambda: _drawn(self))
        yield caveat_list(self.caveats)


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
