"""The JSON of ``compare``. `View` explains the notation, and each description is published in the schema."""

from collections.abc import Sequence
from typing import NamedTuple

from gangproof.output.json_views import DIAGNOSTICS, At, View, each
from gangproof.placements.compare.answer.gap import gap_json
from gangproof.placements.compare.helpful_setting import SettingTrials
from gangproof.placements.compare.record import ComparisonRecord
from gangproof.placements.compare.stranding_json import STRANDED, Stranded, stranded
from gangproof.placements.json import (
    PLACEMENT,
    SNAPSHOT,
    SOLUTION,
    SnapshotSummary,
    native_cluster,
    summarise,
)
from gangproof.placements.wording.placement import VALIDATION_KEY
from solver_placement.comparison.regrets import Regret
from solver_placement.comparison.results import PolicyResult


class _Policy(NamedTuple):
    """The parts of a report that concern one policy."""

    result: PolicyResult
    compaction: Sequence[int]
    same_pods_compaction: Sequence[int]
    settings: SettingTrials
    stranded: Stranded | None


def _policies(report: ComparisonRecord) -> list[_Policy]:
    return [
        _Policy(
            result,
            report.compaction.get(result.name, ()),
            report.same_pods_compaction.get(result.name, ()),
            report.settings.get(result.name, SettingTrials()),
            stranded(report, result),
        )
        for result in report.comparison.policies
    ]


class _Decision(NamedTuple):
    """A gang that was passed over, and the earlier decision that left no room for it."""

    passed_over: str
    regret: Regret


def _decisions(policy: _Policy) -> list[_Decision]:
    losses = policy.result.losses
    return [_Decision(gang, regret) for gang, regret in losses.decisions.items()] if losses else []


def _compared_snapshot(report: ComparisonRecord) -> SnapshotSummary:
    return summarise(report.snapshot, report.comparison.policies[0].placement, report.caveats)


_REGRET = View(
    "Regret",
    """A decision that lowers the best reachable value of gap_phase by cost. position counts the decisions from 1.
    kind says whether the nodes, the admission or the refusal was wrong. better are pods that avoid the cost.
    holders are the pending gangs that block a refused one. With may_need_other_cards, better may fit only if the
    shares of GPUs on its nodes are on other cards than the policy chose.""",
    "gang position kind cost chosen better chosen_flavors better_flavors holders may_need_other_cards",
)
_DECISION = View(
    "PackingDecision",
    "After the decision about gang, the gang passed_over no longer fits at its turn. With better, it still does.",
    "passed_over regret.gang regret.position regret.kind regret.chosen regret.better",
    "regret.chosen_flavors regret.better_flavors regret.may_need_other_cards",
)
_POLICY = View(
    "Policy",
    """The placement of one policy. gap refers to gap_phase, the first objective in which the policy is below the bound.
    It means nothing unless is_valid; refusals then has the rules that the placement breaks.
    idle is the free CPU and GPU in thousandths, and idle_gap its excess over the best placement. compaction lists the
    nodes that suffice in each random order, and same_pods_compaction those on which no elastic gang shrinks.
    Only objective_gaps covers a final objective nodes. In same_pods_gaps, the optimum may not save nodes by leaving
    out pods of a policy that has no other gap.
    worst_gap is the largest gap in tie_runs outcomes of random ties. doubts has the gangs whose start is unknown.
    after_timeouts has the admitted gangs that start only after a timeout, each with the gangs that time out first.
    The costs of regrets and unexplained add up to the distance from the bound.
    packing_loss is what could start beside the policy's gangs, in the units of idle. passed_over would have fitted at
    their turn with better packing. Neither has the gangs of held_back. setting is the best of settings_tried.
    stranded is set if gangs wait only because of where the running pods are.
    own_optimum is set if the policy's configuration gives it other quotas or rules than the first policy.""",
    "result.name result.gap",
    At("result", gap_json),
    "result.seconds result.refusals result.metrics result.objective_gaps compaction same_pods_compaction",
    At("result.placement", PLACEMENT),
    objective="result.objective.weight",
    nodes_used="result.objective.nodes",
    same_pods_gaps="result.shown_gaps",
    regrets=each("result.regrets.found", _REGRET),
    packing_decisions=each(_decisions, _DECISION),
    stranded=At("stranded", STRANDED),
    setting="settings.best",
    settings_tried="settings.tried",
    settings_untried="settings.untried",
    unexplained="result.regrets.unexplained",
    decision_order="result.regrets.order",
    own_optimum=At("result.own_optimum", SOLUTION),
)
_OPTIMUM = View(
    "Optimum",
    "The best placement. objective and bound are weights of admitted gangs.",
    At("solution", SOLUTION),
    refusals="solution_refusals",
    metrics="solution_metrics",
)
_WITNESS = View(
    "Witness",
    "A small input on which a policy falls short. cluster is in the native format, so it can be an INPUT.",
    "policy sentence minimal weight",
    optimal_weight="solution.objective.weight",
    cluster=At("cluster", native_cluster),
)
_AFTER_MOVES = View(
    "AfterMoves",
    "Under objectives, these gangs fit too after this many running pods move. gangs is empty if that is undecided.",
    "objectives gangs pods",
)
COMPARE = View(
    "CompareAnswer",
    """Policies beside the optimum. dropped_rules are ignored or simplified for every policy and for the optimum.
    left_out has the policies that cannot keep a rule of the input.
    unplaceable has the cause for each gang that is known not to fit beside the running pods, even alone.""",
    "objectives comparison.witness_note warnings release owners dropped_rules left_out unplaceable",
    DIAGNOSTICS,
    VALIDATION_KEY,
    At(_compared_snapshot, SNAPSHOT),
    policies=each(_policies, _POLICY),
    optimal=At("comparison", _OPTIMUM),
    witness=At("comparison.witness", _WITNESS),
    packing_witness=At("comparison.packing_witness", _WITNESS),
    after_moves=At("comparison.moves", _AFTER_MOVES),
)
