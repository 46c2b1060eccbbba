"""The data of `ComparisonReport`. Its answer reads only this, so the two do not import each other."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import ClassVar

from gangproof.inputs.about import AboutCluster, texts_of_user
from gangproof.output.answer import as_markdown
from gangproof.output.rows import Row
from gangproof.placements.compare.dropped_rules import DroppedRule, LeftOut
from gangproof.placements.compare.helpful_setting import SettingTrials
from gangproof.placements.compare.pod_replay import PodReplay
from gangproof.placements.compare.rows import comparison_rows
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.systems.moves.results import AdvisedPlan
from reference.cluster import Caveat, Cluster
from reference.framework import PolicyRun
from solver_placement.answer import is_left_out
from solver_placement.comparison.results import Comparison
from solver_placement.comparison.scarce_resource import scarce_resource
from solver_placement.comparison.witness import Policy
from solver_placement.objectives.amount import counted_resource


@dataclass(frozen=True, slots=True)
class Compared:
    """``cluster`` is the question that all answer: the snapshot without any ``dropped_rules``."""

    cluster: Cluster = field(repr=False)
    comparison: Comparison = field(repr=False)
    objectives: tuple[str, ...]
    caveats: tuple[Caveat, ...]
    runs: Mapping[str, PolicyRun] = field(repr=False)
    policies: Mapping[str, Policy] = field(repr=False)
    dropped_rules: tuple[DroppedRule, ...] = field(default=(), kw_only=True)
    """The rules of the input that neither the policies nor the optimum keep."""
    left_out: tuple[LeftOut, ...] = field(default=(), kw_only=True)
    """The policies that have no row, because they break a rule of the input that they do not support."""
    clusters: Mapping[str, Cluster] = field(default_factory=dict, kw_only=True, repr=False)
    """By row, ``cluster`` with the policy's own configuration."""
    settings: Mapping[str, SettingTrials] = field(default_factory=dict, kw_only=True)
    """By policy, the placement settings that were run because it has a loss, and the best of them."""
    replays: Mapping[str, PodReplay] = field(default_factory=dict, kw_only=True)
    """By policy, the replay of the running pods, if they strand a gang."""
    plans: Mapping[str, AdvisedPlan] = field(default_factory=dict, kw_only=True)
    """By bundled policy, the steps that start a stranded gang."""
    doubts: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """The gangs about which the input says too little for this answer, each with the reason."""
    drawn_ties: frozenset[str] = field(default=frozenset(), kw_only=True)
    """The rows that have the option ``tie_seed``."""
    is_of_table: bool = field(default=False, kw_only=True)
    """Whether gangs come from a table of jobs, which the commands about a real cluster do not read."""
    is_of_slurm: bool = field(default=False, kw_only=True)
    """Whether that table is Slurm's, for which steps with cordons and evictions mean nothing."""

    @property
    def unplaceable(self) -> dict[str, str]:
        """The gangs that presolve has shown not to fit beside the running pods even alone, with the cause."""
        pending = self.comparison.solution.placement.pending
        # A policy with other evictions than the first has other room.
        admitted = {name for each in self.comparison.policies if not each.refusals for name in each.placement.admitted}
        names = (app.name for app in self.cluster.applications if app.weight > 0 and app.name not in admitted)
        return {name: str(pending[name]) for name in names if name in pending and not is_left_out(pending[name])}


@dataclass(frozen=True, slots=True, kw_only=True)
class ComparisonRecord(Compared, AboutCluster):
    """What `ComparisonReport` holds, and what follows from that."""

    snapshot: Cluster = field(repr=False)
    """The whole input."""
    compaction: Mapping[str, tuple[int, ...]]
    """By policy, the fewest nodes that suffice in each trial."""
    warnings: tuple[Diagnostic, ...]
    has_several_objectives: bool = False
    """Whether the caller named more than one objective."""
    same_pods_compaction: Mapping[str, tuple[int, ...]] = field(default_factory=dict)
    """Like ``compaction``, but no elastic gang may shrink."""
    notebook_options: ClassVar[Mapping[str, object]] = {"is_view": True}

    def markdown(self) -> str:
        """Return the answer as a comment that is fit to post. Unlike a terminal's, it is not shortened."""
        return as_markdown(self, is_view=True)

    @property
    def exit_status(self) -> int:
        """1 for an invalid placement. 3 if an optimum or a gang's start is unknown, or a user's policy is left out."""
        if self.all_refusals:
            return 1
        if any(group.is_own for group in self.left_out):
            return 3
        is_certain = all(policy.standing.proven and not policy.doubts for policy in self.comparison.policies)
        return 0 if is_certain else 3

    @property
    def resource(self) -> str:
        """The resource in which the report says how much starts."""
        first = self.comparison.policies[0]
        if first.losses:
            return first.losses.packing.resource
        phases = (phase.name for phase in self.comparison.solution.phases)
        return counted_resource(*phases) or scarce_resource(self.cluster, first.placement)

    @property
    def rows(self) -> list[Row]:
        """One row for each policy and a last one for the optimum, for ``pandas.DataFrame``."""
        return comparison_rows(self.comparison, self.clusters, self.resource)

    @property
    def all_refusals(self) -> list[str]:
        """The rules that any placement breaks, each after the name of its row."""
        found = self.comparison
        refusals = [f"{policy.name}: {refusal}" for policy in found.policies for refusal in policy.refusals]
        return refusals + [f"optimal: {refusal}" for refusal in found.solution_refusals]

    @property
    def policy_names(self) -> list[str]:
        """The policy of each row, without its options."""
        return [run.policy for run in self.runs.values()]

    def _texts_of_policies(self) -> list[str]:
        return [text for run in self.runs.values() for text in texts_of_user(run.policy, run.placement, run.findings)]
