"""The metrics of placements as tables."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from fractions import Fraction

from gangproof.output.document import Block, Table
from gangproof.output.text import percent
from reference.cluster import PODS
from reference.cluster.amounts import resource_name
from reference.placement_metrics import PlacementMetrics
from solver_placement.comparison.compare import Comparison


def metrics_tables(comparison: Comparison, system: str) -> Iterator[Table]:
    """Yield the allocation, fairness, and idle and fragmented GPUs of each placement."""
    rows = [(p.name, p.metrics) for p in comparison.policies if p.metrics is not None]
    rows.append(("optimal", comparison.shown_metrics))
    names = comparison.shown_metrics.allocation
    types = [t for t in names if t != PODS and any(metrics.allocation[t] for _, metrics in rows)]
    # Three resources fit one table.
    for start in range(0, max(len(types), 1), 3):
        some = types[start : start + 3]
        cells = [(name, *(percent(metrics.allocation[t]) for t in some), _jain(metrics)) for name, metrics in rows]
        yield Table(["allocated", *(resource_name(t, system) for t in some), "Jain's index"], cells)
    if any(metrics.idle_gpu for _, metrics in rows):
        cells = [(name, _gpu(metrics.idle_gpu), _gpu(metrics.fragmentation)) for name, metrics in rows]
        yield Table(["GPUs", "idle", "fragmented (FGD)"], cells)


def _jain(metrics: PlacementMetrics) -> str:
    return "-" if metrics.jain is None else f"{float(metrics.jain):.3f}"


def _gpu(thousandths: int | Fraction | None) -> str:
    return "-" if thousandths is None else f"{float(thousandths) / 1000:.1f}"


def compaction_table(enough: Mapping[str, tuple[int, ...]]) -> Iterator[Block]:
    """Yield the number of nodes that each policy needs."""
    rows = [(name, min(trials), trials[len(trials) // 2], max(trials)) for name, trials in enough.items()]
    yield "Nodes that each policy needs to place the same gangs as on the whole cluster:"
    yield Table(["policy", "fewest", "median", "most"], rows)
