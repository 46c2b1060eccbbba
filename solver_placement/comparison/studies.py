"""The studies of one policy's placement. They say why it is worse than the optimum, and whether it could be worse yet.

- The losses split what stays idle by its cause: the order of the gangs, their packing, or the running pods.
- A regret is one decision that costs something, such as "job a went to node 5, and node 1 would leave room for b".
- The ties are the other placements that the policy's random choices can give.
- A preference is a further objective, such as fairness, measured among the placements that are best in the others.

Each function takes the policy's result so far, and returns it with more fields set.
"""

# float: seconds only
import time
from dataclasses import dataclass, replace
from functools import cache

from gangproof.runtime.interrupts import interruptible
from reference.cluster import Placement
from reference.placement_metrics import measure
from solver_placement.answer import Solution, is_left_out
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.baseline import Baseline, decisive
from solver_placement.comparison.fewest_nodes import with_same_pods
from solver_placement.comparison.lazy_fields import Later, replace_lazily
from solver_placement.comparison.losses import LossSearch
from solver_placement.comparison.most_gangs import breaks_ties_by_gangs
from solver_placement.comparison.optima import Optima
from solver_placement.comparison.preferences import (
    Preference,
    stated_preferences,
    under_preference,
)
from solver_placement.comparison.regrets import Regrets, find_regrets
from solver_placement.comparison.results import PolicyResult, SamePodsOptimum, busy_nodes
from solver_placement.comparison.settings import MANY_NODES, Contender, Studies
from solver_placement.comparison.stranding import StrandingSearch
from solver_placement.comparison.ties import worst_tie
from solver_placement.comparison.witness import Policy

_STUDY_SHARE = 4
"""Ties, preferences, moves and regrets each get at most this part of the time that is left."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Subject:
    """A policy whose placement is valid, with what the studies need to know about it."""

    policy: Policy
    contender: Contender
    baseline: Baseline
    """The question to the solver that its placement is measured by."""
    best: Solution
    """The answer to that question."""


def share_of(deadline: float) -> float:
    """Return the deadline of one study, if all must end by ``deadline``."""
    now = time.monotonic()
    return now + (deadline - now) / _STUDY_SHARE


def with_same_pods_optimum(result: PolicyResult, subject: Subject, studies: Studies, deadline: float) -> PolicyResult:
    """Make the policy's number of nodes comparable with that of the optimum, which may run other pods."""
    baseline, best = subject.baseline, subject.best
    counts_gangs = studies.most_gangs and breaks_ties_by_gangs(baseline.objectives)
    if counts_gangs and len(best.placement.admitted) > result.admitted_gangs:
        # The optimum's nodes hold more gangs, so their number is no bound for the policy.
        gaps = (replace(own, gap=None) if own.name == "nodes" else own for own in result.objective_gaps)
        return replace(result, objective_gaps=tuple(gaps))
    seconds = max(deadline - time.monotonic(), 0.0)
    if studies.tie_break_limit is not None:
        seconds = min(seconds, studies.tie_break_limit)
    solution = with_same_pods(baseline, best, seconds)
    if solution is best:
        return result
    cluster = baseline.cluster
    same_pods = SamePodsOptimum(
        solution=solution,
        metrics=measure(cluster, solution.placement),
        objective_gaps=baseline.objective_gaps(solution),
        busy_nodes=(busy_nodes(cluster, baseline.placement), busy_nodes(cluster, solution.placement)),
    )
    return replace(result, same_pods=same_pods)


def with_losses(result: PolicyResult, subject: Subject, studies: Studies, allowance: Allowance) -> PolicyResult:
    """Add the losses and the regrets."""
    has_regrets = studies.regrets and result.gap
    if not (studies.losses or has_regrets):
        return result
    contender, baseline = subject.contender, subject.baseline
    order = contender.order(contender.cluster)
    hopeless = _hopeless_gangs(subject)
    search = LossSearch(baseline, order, studies.resource, hopeless)

    losses = None
    if studies.losses:
        # The last part of the time is kept for what the running pods cost, which comes first in the answer.
        kept_seconds = share_of(allowance.deadline) - time.monotonic()
        for_losses = replace(allowance, deadline=allowance.deadline - kept_seconds)
        losses = search.losses(subject.best, subject.policy, for_losses, explains=studies.regrets)
    if losses and not result.placement.moves:
        stranded = StrandingSearch(search, losses, hopeless, moves_whole_jobs=studies.moves_whole_jobs)
        result = replace(result, stranding=stranded.stranding(allowance), is_cut_short=stranded.is_cut_short)
        waiting = result.waiting_gangs(contender.cluster, losses.packing.resource)
        if waiting:
            result = replace(result, deficit=stranded.deficit(waiting[0]))
    if result.stranding:
        contender.on_stranding(result.stranding)
    if not has_regrets:
        return replace(result, losses=losses, regrets=Regrets(order=order.text if losses and losses.has_loss else ""))

    seconds = share_of(allowance.deadline) - time.monotonic()

    def seek_regrets() -> Regrets:
        regrets = find_regrets(baseline, subject.best, order, time.monotonic() + seconds, allowance.calls)
        return _with_obstacles(regrets, search, subject.policy, result.placement)

    # On few nodes, the witness may use all the time that is left, so the regrets must have had theirs.
    if studies.defers_witness and len(baseline.cluster.nodes) > MANY_NODES:
        seek_once = cache(interruptible("the search for regrets")(seek_regrets))
        return replace_lazily(result, losses=losses, regrets=Later(seek_once))
    return replace(result, losses=losses, regrets=seek_regrets())


def _hopeless_gangs(subject: Subject) -> dict[str, str]:
    """Return the gangs that no placement admits, each with the solver's reason."""
    causes = subject.best.placement.pending
    names = [gang.name for gang in subject.baseline.cluster.applications if gang.weight > 0]
    return {name: causes[name] for name in names if name in causes and not is_left_out(causes[name])}


def _with_obstacles(regrets: Regrets, search: LossSearch, policy: Policy, placement: Placement) -> Regrets:
    """Say what keeps each refused gang out, and withhold the regrets that rest on an order which the policy lacks."""
    found = tuple(
        search.with_obstacles(regret, search.rules.holders(regret.gang)) if regret.gang in placement.pending else regret
        for regret in regrets.found
        if not search.contradicts_order(regret, policy)
    )
    withheld = sum(regret.cost for regret in regrets.found) - sum(regret.cost for regret in found)
    return replace(regrets, found=found, unexplained=regrets.unexplained + withheld, has_other_order=bool(withheld))


def with_ties(
    result: PolicyResult, subject: Subject, optima: Optima, studies: Studies, deadline: float
) -> PolicyResult:
    """Add the ties, and the preferences, which are judged on those outcomes of the ties that have no gap."""
    cluster, objectives = subject.contender.cluster, subject.baseline.objectives
    placement = result.placement
    # Most of a slow run may come before its first tie, where it cannot be interrupted.
    outcomes = subject.contender.outcomes(placement, min(share_of(deadline), deadline - result.seconds))
    ties = None
    if outcomes:
        ties = worst_tie(cluster, placement, outcomes, objectives, optima, share_of(deadline))
        outcomes = replace(outcomes, placements=ties.not_short)

    preferences = []
    stated = stated_preferences(cluster, objectives)
    admits_all = len(placement.admitted) == len(cluster.applications)
    for name in studies.preferences:
        only_chooses_gangs = name != "topology"
        if name not in stated or (only_chooses_gangs and admits_all):
            continue
        extended = (*decisive(objectives), name)
        if result.gap:
            preferences.append(Preference(extended))
        else:
            preferences.append(under_preference(cluster, placement, outcomes, extended, share_of(deadline)))
    return replace_lazily(result, ties=ties, preferences=tuple(preferences))
