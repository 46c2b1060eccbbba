"""Completes the result of ``compare`` with what concerns its input, and with the optional *compaction*.

Compaction seeks the fewest nodes on which a policy still places its gangs.
"""

from collections.abc import Sequence
from dataclasses import replace

from gangproof.inputs.loading import Input, JobTable
from gangproof.placements.compare.lineup import Lineup
from gangproof.placements.compare.record import Compared
from gangproof.placements.compare.result import ComparisonReport
from gangproof.runtime.arguments import fields_of
from gangproof.systems.moves.results import AdvisedPlan
from reference.cluster.features import Feature, features
from solver_placement.comparison.compaction import compaction as fewest_nodes
from solver_placement.comparison.lazy_fields import replace_lazily
from solver_placement.comparison.results import Comparison


def report_of(
    found: Compared, source: Input, lineup: Lineup, named: Sequence[str], compaction: int | None
) -> ComparisonReport:
    """Add the notes and warnings about the input, and the fewest nodes in ``compaction`` trials."""
    if named and _has_only_a_gap_in_nodes(found.comparison):
        note = "the only gap is in the number of nodes"
        found = replace(found, comparison=replace_lazily(found.comparison, witness_note=note))
    found = replace(found, caveats=(*found.caveats, *lineup.caveats))
    if isinstance(source, JobTable):
        plans = {label: _without_commands_for(source, plan) for label, plan in found.plans.items()}
        found = replace(found, plans=plans, is_of_table=True, is_of_slurm=source.is_slurm)
    fewest = _compaction(found, compaction, same_pods=False)
    fewest_for_same_pods = fewest
    # An elastic gang can fit on fewer nodes by running fewer pods, so count again without letting it shrink.
    if compaction and any(Feature.ELASTIC in features(cluster) for cluster in found.clusters.values()):
        fewest_for_same_pods = _compaction(found, compaction, same_pods=True)
    return ComparisonReport(
        **fields_of(found),
        snapshot=lineup.snapshot,
        compaction=fewest,
        same_pods_compaction=fewest_for_same_pods,
        warnings=lineup.warnings_with(found.caveats),
        has_several_objectives=len(named) > 1,
    )


def _without_commands_for(table: JobTable, plan: AdvisedPlan) -> AdvisedPlan:
    """Drop the commands from a plan that moves pods to make room for a job of the table.

    Real pods must not be evicted for a job that exists only in a table.
    """
    if plan.gang not in table.jobs or not plan.commands:
        return plan
    doubt = f"{plan.gang} is only a row of the table, so submit it and take a new snapshot before you evict anything"
    return replace(plan, commands=(), script="", doubts=(doubt, *plan.doubts))


def _compaction(found: Compared, trials: int | None, *, same_pods: bool) -> dict[str, tuple[int, ...]]:
    if not trials:
        return {}
    return {
        label: fewest_nodes(found.clusters[label], policy, trials=trials, same_pods=same_pods)
        for label, policy in found.policies.items()
    }


def _has_only_a_gap_in_nodes(comparison: Comparison) -> bool:
    """Whether no policy has a gap in the deciding objectives (``gap``), but one has in the final ``nodes``."""
    results = comparison.policies
    if any(result.gap for result in results):
        return False
    return any(objective.gap for result in results for objective in result.shown_gaps)
