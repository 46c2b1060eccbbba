"""A comparison as a table, for ``pandas.DataFrame``."""

# float: the rows are for plots, and decide nothing
from collections.abc import Mapping

from gangproof.inputs.gang_rows import in_whole_units
from gangproof.output.rows import Row
from reference.cluster import Cluster, Placement
from reference.validate.evictions import after_evictions
from solver_placement.answer import Phase
from solver_placement.comparison.results import Comparison
from solver_placement.comparison.scarce_resource import started_by
from solver_placement.objectives.amount import without_resource


def amount_started(cluster: Cluster, placement: Placement, resource: str) -> int:
    """Return the amount in the new pods, including those that replace evicted ones."""
    return started_by(after_evictions(cluster, placement), placement, resource)


def comparison_rows(comparison: Comparison, clusters: Mapping[str, Cluster], resource: str) -> list[Row]:
    """Return a row for each policy, and one for the first policy's optimum. GPUs and CPUs are whole units.

    An invalid placement has no figures, so that a plot cannot show it as the best.
    """

    def figures(cluster: Cluster, placement: Placement, nodes: int, open_phase: Phase | None) -> Row:
        return {
            "resource": resource,
            "started": float(in_whole_units(resource, amount_started(cluster, placement, resource))),
            "gangs": len(placement.admitted),
            "nodes": nodes,
            "gap": float(open_phase.gap) if open_phase else 0.0,
            "gap_in": without_resource([open_phase.name])[0] if open_phase else None,
        }

    best = comparison.shown_solution
    first = comparison.policies[0]
    phases = first.standing.best or best.phases[:1]  # without a standing, the solver's first objective decides
    unproved = next((phase for phase in phases if not phase.proven), None)
    optimum = figures(clusters[first.name], best.placement, best.objective.nodes, unproved)
    rows = []
    for result in comparison.policies:
        own = dict.fromkeys(optimum)
        if result.is_valid:
            own = figures(clusters[result.name], result.placement, result.objective.nodes, result.standing.open_phase)
        rows.append({"policy": result.name, **own})
    return [*rows, {"policy": "best found" if unproved else "optimal", **optimum}]
