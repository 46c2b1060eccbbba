"""The metrics of placements as tables."""

from collections.abc import Iterator, Mapping, Sequence
from fractions import Fraction

from gangproof.output.document import Block, Table
from gangproof.output.text import percent
from gangproof.placements.compare.record import ComparisonRecord
from reference.cluster import PODS
from reference.cluster.amounts import resource_name
from reference.placement_metrics import PlacementMetrics, idle_resources
from reference.validate.evictions import after_evictions
from solver_placement.comparison.scarce_resource import GPU, amount_of


def metrics_tables(report: ComparisonRecord) -> Iterator[Table]:
    """Yield the allocation, fairness, and idle and fragmented GPUs of each placement."""
    comparison, system = report.comparison, report.snapshot.system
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
        yield _gpu_table(report, rows)


def _gpu_table(report: ComparisonRecord, rows: Sequence[tuple[str, PlacementMetrics]]) -> Table:
    """As everywhere in the answer, a GPU is idle only if a waiting gang may use its node, and no pod holds it."""
    comparison = report.comparison
    idle = {result.name: amount_of(GPU, result.idle) for result in comparison.policies}
    best = comparison.shown_solution.placement
    cluster = report.clusters.get(comparison.policies[0].name, report.cluster)
    idle["optimal"] = amount_of(GPU, idle_resources(after_evictions(cluster, best), best))
    unusable = {name: (metrics.idle_gpu or 0) - idle[name] for name, metrics in rows}
    if not any(unusable.values()):
        cells = [(name, _gpu(idle[name]), _gpu(metrics.fragmentation)) for name, metrics in rows]
        return Table(["GPUs", "idle", "fragmented (FGD)"], cells)
    wider = [(name, _gpu(idle[name]), _gpu(unusable[name]), _gpu(metrics.fragmentation)) for name, metrics in rows]
    return Table(["GPUs", "idle", "unusable", "fragmented (FGD), of both"], wider)


def _jain(metrics: PlacementMetrics) -> str:
    return "-" if metrics.jain is None else f"{float(metrics.jain):.3f}"


def _gpu(thousandths: int | Fraction | None) -> str:
    return "-" if thousandths is None else f"{float(thousandths) / 1000:.1f}"


def compaction_table(enough: Mapping[str, tuple[int, ...]]) -> Iterator[Block]:
    """Yield the number of nodes that each policy needs."""
    rows = [(name, min(trials), trials[len(trials) // 2], max(trials)) for name, trials in enough.items()]
    yield "Nodes that each policy needs to place the same gangs as on the whole cluster:"
    yield Table(["policy", "fewest", "median", "most"], rows)
