"""Compare policies with the optimum on one input.

Every placement, including the solver's, is checked by ``reference.validate``. An invalid one is reported, not compared.
"""

# float: seconds only
from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction
from functools import cache, partial

from gangproof.runtime.interrupts import interruptible
from reference.cluster import NOTHING, Cluster, Placement, Resources
from reference.placement_metrics import PlacementMetrics, idle_resources, measure
from reference.validate import validate
from solver_placement.answer import Objective, Solution, gap, is_left_out
from solver_placement.classes.problem import Unsound
from solver_placement.classes.sizes import check_sizes
from solver_placement.comparison.allowance import Allowance, calls_within
from solver_placement.comparison.fewest_nodes import with_same_pods
from solver_placement.comparison.idle_room import Deficit
from solver_placement.comparison.lazy_fields import Later, lazy_fields, replace_lazily
from solver_placement.comparison.losses import Losses, LossSearch
from solver_placement.comparison.most_gangs import breaks_ties_by_gangs
from solver_placement.comparison.optima import Optima, distinct_questions
from solver_placement.comparison.preferences import (
    Moves,
    Preference,
    helpful_moves,
    stated_preferences,
    under_preference,
)
from solver_placement.comparison.regrets import Regrets, find_regrets
from solver_placement.comparison.same_cause import keep_cause, keep_packing_cause
from solver_placement.comparison.same_question import is_same_question
from solver_placement.comparison.scarce_resource import amount_of, needed_by
from solver_placement.comparison.stranding import Stranding, StrandingSearch
from solver_placement.comparison.ties import Outcomes, Ties, worst_tie
from solver_placement.comparison.turns import DecisionOrder, order_of_submission
from solver_placement.comparison.witness import Policy, Search, Witness, find_witness, weight_of
from solver_placement.comparison.yardstick import ObjectiveGap, Standing, Yardstick, decisive
from solver_placement.objectives.amount import AMOUNT, counted_resource, with_resource, without_resource
from solver_placement.solve import DEFAULT

WITNESS_SHARE = 4
"""1/WITNESS_SHARE of the time is reserved for the witness."""
MANY_NODES = 100
"""Above this, a study can take all the time that it gets, and even its preparation takes long."""
_GRACE_SECONDS = 5
"""After a slow policy or optimum, the studies still get this long. That is enough for a small input."""
_STUDY_SHARE = 4
"""Ties, preferences, moves and regrets each get at most this part of the time that is left."""


@dataclass(frozen=True, slots=True)
class Contender:
    """What a comparison may know of a policy, beside its placements."""

    cluster: Cluster
    """The input with the policy's own configuration."""
    outcomes: Callable[[Placement, float], Outcomes | None] = lambda usual, deadline: None
    """Returns the other outcomes of its random ties by a deadline, or None if it has none."""
    order: Callable[[Cluster], DecisionOrder] = order_of_submission
    on_stranding: Callable[[Stranding], None] = lambda stranding: None
    """Called before the lesser studies, which may use up the time."""


@dataclass(frozen=True, slots=True)
class Studies:
    """What to find out beside the gaps. ``preferences`` are further objectives, each measured on its own."""

    preferences: Sequence[str] = ()
    moves: bool = False
    regrets: bool = False
    losses: bool = False
    resource: str | None = None
    """That of the losses and of the objective ``amount``, by default the scarce one."""
    tie_break_limit: float | None = None
    """The most seconds for a final objective ``nodes``."""
    witness_limit: float | None = None
    spare_seconds: float = 0
    """What the studies leave of the time limit for the caller. The optimum does not get less for that."""
    spent_seconds: float = field(default=0, kw_only=True)
    """What the caller has already used of the time limit."""
    most_gangs: bool = False
    """Whether the number of gangs breaks the ties of the objective ``amount``, before any ``nodes``."""
    defers_witness: bool = field(default=False, kw_only=True)
    """Whether the witnesses, and on many nodes the regrets, are sought only when somebody reads them."""
    moves_whole_jobs: bool = field(default=False, kw_only=True)
    """Whether the move of a pod stops its whole job, as under Slurm."""


@dataclass(frozen=True, slots=True)
class SamePodsOptimum:
    """The best placement that keeps every pod of a policy. Text shows it in place of one that starts fewer pods."""

    solution: Solution
    metrics: PlacementMetrics
    objective_gaps: tuple[ObjectiveGap, ...]
    busy_nodes: tuple[int, int]


@lazy_fields("regrets")
@dataclass(frozen=True, slots=True)
class PolicyResult:
    """One policy's result. ``refusals`` are its validation errors.

    ``gap`` is its distance from the bound in the first objective that has one. ``metrics`` is None for an invalid
    placement.
    """

    name: str
    placement: Placement
    objective: Objective
    gap: Fraction
    refusals: tuple[str, ...]
    seconds: float
    metrics: PlacementMetrics | None
    standing: Standing = field(default_factory=Standing)
    idle: Resources = NOTHING
    optimal_idle: Resources = NOTHING
    """The free resources under the best placement with the same evictions."""
    objective_gaps: tuple[ObjectiveGap, ...] = ()
    own_optimum: Solution | None = field(default=None, kw_only=True, repr=False)
    """The best placement, if the policy's configuration gives it other quotas or rules than the first policy."""
    ties: Ties | None = field(default=None, kw_only=True)
    """None if the policy breaks no ties at random."""
    preferences: tuple[Preference, ...] = field(default=(), kw_only=True)
    regrets: Regrets = field(default_factory=Regrets, kw_only=True)
    after_timeouts: Mapping[str, tuple[str, ...]] = field(default_factory=dict, kw_only=True)
    """The admitted gangs that start only after a timeout, each with the gangs that time out first."""
    doubts: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """By gang, why the real scheduler may decide otherwise than its model."""
    losses: Losses | None = field(default=None, kw_only=True)
    """What better packing would avoid. None for an invalid placement, and if no time was left."""
    busy_nodes: tuple[int, int] = field(default=(0, 0), kw_only=True)
    """The nodes with running or new pods, under the policy and under the best placement."""
    stranding: Stranding | None = field(default=None, kw_only=True)
    """Set if gangs wait only because of where the running pods are."""
    deficit: Deficit | None = field(default=None, kw_only=True)
    """What the nodes lack for the first of `waiting_gangs`, if counting shows that."""
    is_cut_short: bool = field(default=False, kw_only=True)
    """Whether ``losses`` or ``stranding`` is missing for lack of time."""
    same_pods: SamePodsOptimum | None = field(default=None, kw_only=True, repr=False)
    """Set if the optimum can be better only in nodes, and leaves out pods that the policy starts."""

    @property
    def is_valid(self) -> bool:
        """Whether the placement passes validation. If not, ``gap`` means nothing."""
        return not self.refusals

    @property
    def shown_gaps(self) -> tuple[ObjectiveGap, ...]:
        """The ``objective_gaps`` to show. Running more pods than the optimum is no loss in nodes."""
        return (self.same_pods or self).objective_gaps

    @property
    def worst_gap(self) -> Fraction:
        """The largest gap that was found among the outcomes of the policy's ties."""
        return self.ties.worst.gap if self.ties else self.gap

    @property
    def all_ties_tried(self) -> bool:
        """Whether no outcome of a tie has a larger gap than ``worst_gap``."""
        return self.ties is None or self.ties.is_complete

    @property
    def admitted_gangs(self) -> int:
        """The number of admitted gangs."""
        return len(self.placement.admitted)

    def waiting_gangs(self, cluster: Cluster, resource: str) -> list[str]:
        """Return the pending gangs by age. Those for which enough seems idle come first, because they puzzle most."""
        idle = amount_of(resource, self.idle)
        gangs = sorted(cluster.applications, key=lambda gang: (needed_by(gang, resource) > idle, gang.submitted))
        pending = self.placement.pending
        return list(dict.fromkeys((*(gang.name for gang in gangs if gang.name in pending), *pending)))


@lazy_fields("witness", "witness_note", "packing_witness")
@dataclass(frozen=True, slots=True)
class Comparison:
    """The results of the policies and of the solver.

    ``witness`` is for the first policy that falls short. If there is none, ``witness_note`` says why.
    """

    policies: tuple[PolicyResult, ...]
    solution: Solution
    solution_refusals: tuple[str, ...]
    solution_metrics: PlacementMetrics
    witness: Witness | None
    witness_note: str
    moves: Moves | None = field(default=None, kw_only=True)
    """Set if more gangs fit, or may fit, after running pods move."""
    packing_witness: Witness | None = field(default=None, kw_only=True)
    """The smallest case of a loss by packing. Unlike ``witness``, it may exist although the input has no gap."""

    @property
    def smallest_case(self) -> Witness | None:
        """The witness to show."""
        return self.packing_witness or self.witness

    @property
    def shown_solution(self) -> Solution:
        """The first policy's optimum to show."""
        return self._same_pods.solution if self._same_pods else self.solution

    @property
    def shown_metrics(self) -> PlacementMetrics:
        """The metrics of ``shown_solution``."""
        return self._same_pods.metrics if self._same_pods else self.solution_metrics

    @property
    def _same_pods(self) -> SamePodsOptimum | None:
        return self.policies[0].same_pods if self.policies else None

    def shown_beside(self, result: PolicyResult) -> Solution:
        """Return the optimum to show beside a policy. Policies with the same rules share that of the first."""
        if result.own_optimum is None:
            return self.shown_solution
        return result.same_pods.solution if result.same_pods else result.own_optimum

    @property
    def refused(self) -> bool:
        """Whether any placement fails validation."""
        return bool(self.solution_refusals) or any(p.refusals for p in self.policies)


def compare(
    cluster: Cluster,
    policies: Mapping[str, Policy],
    time_limit: float = 60.0,
    *,
    method: str = "auto",
    seed: int = 0,
    objectives: Sequence[str] = (),
    witness: bool = True,
    contenders: Mapping[str, Contender] | None = None,
    studies: Studies | None = None,
) -> Comparison:
    """Run each of ``policies`` (name -> scheduler) on ``cluster``, and the solver from the best of their placements.

    Policies that evict different pods, or that have other quotas in ``contenders``, are each measured against their
    own optimum; ``solution`` is that of the first.
    ``time_limit`` is in seconds, for everything; a policy is not interrupted, the optimum has at least a third of the
    time, and the losses have a few seconds. Raises what ``solve`` raises, and Unsound if a valid placement is beyond
    the solver's bound.
    """
    check_sizes(cluster.applications)
    studies = studies or Studies()
    deadline = time.monotonic() + time_limit - studies.spent_seconds
    names = with_resource(objectives, cluster, studies.resource) or DEFAULT
    studies = replace(studies, resource=studies.resource or counted_resource(*names))
    known = {name: (contenders or {}).get(name) or Contender(cluster) for name in policies}
    runs = {name: _run(known[name].cluster, policy) for name, policy in policies.items()}
    yardsticks = {name: Yardstick(known[name].cluster, run.valid_part, names) for name, run in runs.items()}
    questions = distinct_questions(yardsticks.values() or [Yardstick(cluster, Placement((), ()), names)])
    seconds = max(deadline - time.monotonic() - witness * time_limit / WITNESS_SHARE, time_limit / 3) / len(questions)
    optima = Optima(list(yardsticks.values()), method, seed, tie_break_limit=studies.tie_break_limit)
    solution, *others = (optima.of(question, seconds, most_gangs=studies.most_gangs) for question in questions)
    refused = tuple(str(violation) for best in (solution, *others) for violation in best.refusals)
    deadline -= studies.spare_seconds
    last_start = max(deadline, time.monotonic() + min(time_limit / 3, _GRACE_SECONDS))
    # Every policy needs its gap, so the studies share what is left after those.
    results = [_result(name, runs[name], own, optima.of(own, seconds)) for name, own in yardsticks.items()]
    overrun = 0.0  # of the previous policy: building a question to the solver cannot be interrupted
    for index, (name, yardstick) in enumerate(yardsticks.items()):
        result, best = results[index], optima.of(yardstick, seconds)
        if index and not is_same_question(cluster, known[name].cluster):
            result = replace(result, own_optimum=best)
        if not result.refusals:
            result = _with_same_pods(result, yardstick, best, studies, _share(deadline))
            now, remaining = time.monotonic(), len(results) - index
            allowance = Allowance(
                now + max((last_start - now) / remaining - overrun, 0), calls_within(cluster, time_limit)
            )
            if index and now > last_start and len(cluster.nodes) > MANY_NODES:
                result = replace(result, is_cut_short=studies.losses)
            else:
                result = _with_losses(result, policies[name], known[name], yardstick, best, studies, allowance)
            result = _studied(result, known[name], yardstick, optima, studies, now + (deadline - now) / remaining)
            overrun = max(time.monotonic() - allowance.deadline, 0)
        results[index] = result
    moves = None
    if studies.moves and results and results[0].standing.proven and not results[0].refusals:
        moves = helpful_moves(cluster, results[0].placement, solution, names, _share(deadline) - time.monotonic())
    metrics = measure(questions[0].cluster, solution.placement)
    found = Comparison(tuple(results), solution, refused, metrics, None, "the search was skipped", moves=moves)
    if not witness:
        return found
    left = max(deadline - time.monotonic(), 0.0)
    if studies.witness_limit is not None:
        left = min(left, studies.witness_limit)
    seek = partial(_with_witnesses, found, cluster, policies, known, seconds=left, seed=seed, objectives=names)
    if not studies.defers_witness:
        return seek()
    sought = cache(interruptible("the search for a witness")(seek))
    return replace_lazily(
        found,
        witness=Later(lambda: sought().witness),
        witness_note=Later(lambda: sought().witness_note),
        packing_witness=Later(lambda: sought().packing_witness),
    )


def _share(deadline: float) -> float:
    """Return the deadline of one study."""
    now = time.monotonic()
    return now + (deadline - now) / _STUDY_SHARE


def _with_losses(
    result: PolicyResult,
    policy: Policy,
    contender: Contender,
    yardstick: Yardstick,
    best: Solution,
    studies: Studies,
    allowance: Allowance,
) -> PolicyResult:
    """Add the losses and the regrets of a valid placement."""
    has_regrets = studies.regrets and result.gap
    if not (studies.losses or has_regrets):
        return result
    order = contender.order(contender.cluster)
    causes = best.placement.pending
    weighty = (gang.name for gang in yardstick.cluster.applications if gang.weight > 0)
    hopeless = {name: causes[name] for name in weighty if name in causes and not is_left_out(causes[name])}
    search = LossSearch(yardstick, order, studies.resource, hopeless)
    losses = None
    if studies.losses:
        # The last part of the time is kept for what the running pods cost, which comes first in the answer.
        for_losses = replace(allowance, deadline=allowance.deadline - (_share(allowance.deadline) - time.monotonic()))
        losses = search.losses(best, policy, for_losses, explains=studies.regrets)
    if losses and not result.placement.moves:
        stranded = StrandingSearch(search, losses, hopeless, moves_whole_jobs=studies.moves_whole_jobs)
        result = replace(result, stranding=stranded.stranding(allowance), is_cut_short=stranded.is_cut_short)
        if waiting := result.waiting_gangs(contender.cluster, losses.packing.resource):
            result = replace(result, deficit=stranded.deficit(waiting[0]))
    if result.stranding:
        contender.on_stranding(result.stranding)
    if not has_regrets:
        return replace(result, losses=losses, regrets=Regrets(order=order.text if losses and losses.has_loss else ""))
    seconds = _share(allowance.deadline) - time.monotonic()

    def seek() -> Regrets:
        regrets = find_regrets(yardstick, best, order, time.monotonic() + seconds, allowance.calls)
        return _with_obstacles(regrets, search, policy, result.placement)

    # On few nodes, the witness may use all the time that is left, so the regrets must have had theirs.
    if studies.defers_witness and len(yardstick.cluster.nodes) > MANY_NODES:
        return replace_lazily(
            result, losses=losses, regrets=Later(cache(interruptible("the search for regrets")(seek)))
        )
    return replace(result, losses=losses, regrets=seek())


def _with_obstacles(regrets: Regrets, search: LossSearch, policy: Policy, placement: Placement) -> Regrets:
    """Say what keeps each refused gang out, and withhold the regrets that rest on an order which the policy lacks."""
    found = tuple(
        search.with_obstacles(regret, search.rules.holders(regret.gang)) if regret.gang in placement.pending else regret
        for regret in regrets.found
        if not search.contradicts_order(regret, policy)
    )
    withheld = sum(regret.cost for regret in regrets.found) - sum(regret.cost for regret in found)
    return replace(regrets, found=found, unexplained=regrets.unexplained + withheld, has_other_order=bool(withheld))


def _studied(
    result: PolicyResult, contender: Contender, yardstick: Yardstick, optima: Optima, studies: Studies, deadline: float
) -> PolicyResult:
    """Add the ties and the preferences of a valid placement."""
    cluster = contender.cluster
    placement = result.placement
    # Most of a slow run may come before its first tie, where it cannot be interrupted.
    outcomes = contender.outcomes(placement, min(_share(deadline), deadline - result.seconds))
    ties = None
    if outcomes:
        ties = worst_tie(cluster, placement, outcomes, yardstick.objectives, optima, _share(deadline))
        outcomes = replace(outcomes, placements=ties.not_short)
    preferences = []
    stated = stated_preferences(cluster, yardstick.objectives)
    for name in (name for name in studies.preferences if name in stated):
        objectives = (*decisive(yardstick.objectives), name)
        if name != "topology" and len(placement.admitted) == len(cluster.applications):
            continue  # the others only choose among gangs
        if result.gap:
            preferences.append(Preference(objectives))
        else:
            preferences.append(under_preference(cluster, placement, outcomes, objectives, _share(deadline)))
    return replace_lazily(result, ties=ties, preferences=tuple(preferences))


def _result(name: str, run: _Run, yardstick: Yardstick, best: Solution) -> PolicyResult:
    if run.refusals:
        left = gap(run.objective.weight, best.bound)
        return PolicyResult(name, run.placement, run.objective, left, run.refusals, run.seconds, None)
    standing, cluster = yardstick.standing(best), yardstick.cluster
    if yardstick.start and (phase := standing.open_phase) and not phase.gap:
        what = "weight" if phase.name == "admission" else phase.name
        raise Unsound(
            f"{name} has {what} {phase.value}, which passes validation, but the solver's bound is {phase.bound}"
        )
    idle, least = (idle_resources(cluster, each) for each in (run.placement, best.placement))
    metrics, gaps = measure(cluster, run.placement), yardstick.objective_gaps(best)
    result = PolicyResult(
        name, run.placement, run.objective, standing.gap, (), run.seconds, metrics, standing, idle, least, gaps
    )
    return replace(result, busy_nodes=(_busy_nodes(cluster, run.placement), _busy_nodes(cluster, best.placement)))


def _with_same_pods(
    result: PolicyResult, yardstick: Yardstick, best: Solution, studies: Studies, deadline: float
) -> PolicyResult:
    """Make the nodes of a valid placement comparable with those of the optimum."""
    counts_gangs = studies.most_gangs and breaks_ties_by_gangs(yardstick.objectives)
    if counts_gangs and len(best.placement.admitted) > result.admitted_gangs:
        # The optimum's nodes hold more gangs, so their number is no bound for the policy.
        gaps = (replace(own, gap=None) if own.name == "nodes" else own for own in result.objective_gaps)
        return replace(result, objective_gaps=tuple(gaps))
    left = max(deadline - time.monotonic(), 0.0)
    if studies.tie_break_limit is not None:
        left = min(left, studies.tie_break_limit)
    solution = with_same_pods(yardstick, best, left)
    if solution is best:
        return result
    cluster = yardstick.cluster
    same_pods = SamePodsOptimum(
        solution,
        metrics=measure(cluster, solution.placement),
        objective_gaps=yardstick.objective_gaps(solution),
        busy_nodes=(_busy_nodes(cluster, yardstick.placement), _busy_nodes(cluster, solution.placement)),
    )
    return replace(result, same_pods=same_pods)


def _busy_nodes(cluster: Cluster, placement: Placement) -> int:
    """Count the nodes that could not be removed. The pod of a DaemonSet, which is pinned, would go with its node."""
    moved = {move.pod: move.target for move in placement.moves}
    bound = (*cluster.running, *(pod for pod in cluster.foreign if not pod.is_pinned))
    busy = {moved.get(pod.name, pod.node) for pod in bound if not pod.is_terminating}
    return len(busy.union(cell.node for cell in placement.assignments))


@dataclass(frozen=True, slots=True)
class _Run:
    placement: Placement
    objective: Objective
    refusals: tuple[str, ...]
    seconds: float

    @property
    def valid_part(self) -> Placement:
        return Placement((), ()) if self.refusals else self.placement


def _run(cluster: Cluster, policy: Policy) -> _Run:
    began = time.monotonic()
    placement = policy(cluster)
    seconds = time.monotonic() - began
    refusals = tuple(str(violation) for violation in validate(cluster, placement))
    return _Run(placement, Objective(weight_of(cluster, placement), placement.nodes_used()), refusals, seconds)


def _with_witnesses(
    found: Comparison,
    cluster: Cluster,
    policies: Mapping[str, Policy],
    contenders: Mapping[str, Contender],
    *,
    seconds: float,
    seed: int,
    objectives: tuple[str, ...],
) -> Comparison:
    """Add the smallest cases. The first policy that falls short has the first claim to the time."""
    deadline = time.monotonic() + seconds
    short = [result for result in found.policies if result.standing.falls_short]
    of_packing = None
    if losing := short or [result for result in found.policies if result.losses and result.losses.has_loss]:
        name = losing[0].name
        search = Search(name, policies[name], seconds, seed, objectives=objectives)
        of_packing = _packing_witness(contenders[name].cluster, search, losing[0], found.solution)
    if of_packing and short:
        return replace(found, witness=of_packing, witness_note="", packing_witness=of_packing)
    left = max(deadline - time.monotonic(), 0.0)
    witness, note = _witness(cluster, policies, found.policies, found.solution, left, seed, objectives, contenders)
    return replace(found, witness=witness, witness_note=note, packing_witness=of_packing)


def _packing_witness(cluster: Cluster, search: Search, result: PolicyResult, best: Solution) -> Witness | None:
    """Without the later gangs, a loss by packing is a gap, even if the input has none."""
    counts_starts = without_resource(search.objectives)[0] in ("admission", "priority", AMOUNT)
    if not (result.losses and result.losses.has_loss and counts_starts):
        return None
    part = keep_packing_cause(search, cluster, result.placement, result.losses)
    cost = result.seconds + best.seconds
    return find_witness(part, search, proven=search.can_shrink(cost) and search.falls_short(part), cost=cost)


def _witness(
    cluster: Cluster,
    policies: Mapping[str, Policy],
    results: tuple[PolicyResult, ...],
    solution: Solution,
    seconds: float,
    seed: int,
    objectives: tuple[str, ...],
    contenders: Mapping[str, Contender] | None = None,
) -> tuple[Witness | None, str]:
    """Return the witness for the first policy that falls short, or the reason why there is none."""
    short = [r for r in results if r.standing.falls_short]
    if not short:
        proven = not any(r.gap or r.refusals for r in results)
        if proven and any(r.worst_gap or not r.all_ties_tried for r in results):
            return None, "no policy falls short with ties broken by name"
        return None, "every policy reaches the optimum" if proven else "no better placement was found"
    first = short[0]
    contender = (contenders or {}).get(first.name) or Contender(cluster)
    search = Search(first.name, policies[first.name], seconds, seed, objectives=objectives)
    best = first.own_optimum or solution
    keep_cause(search, contender.cluster, first.placement, best, first.regrets, contender.order)
    cost = first.seconds + solution.seconds
    witness = find_witness(contender.cluster, search, proven=first.standing.proven, cost=cost)
    if witness is None and not seconds:
        return None, (
            "the time limit was reached before the search began. Raise it, or run again if this was the "
            "first run on this machine, which also compiles the solver"
        )
    if witness is None:
        limit = f"{seconds:.0f} s" if seconds >= 1 else "the rest of the time limit"
        return None, f"no part of the input on which {first.name} loses for the same cause was found within {limit}"
    return witness, ""
