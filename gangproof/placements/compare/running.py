"""Runs the rows of a comparison beside the solver, and then tries other settings for those that lose."""

import time
from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial

from gangproof.analysis.input_doubts import input_doubts
from gangproof.analysis.profiles.registry import default_policy, scheduler_of, system_of
from gangproof.analysis.start_status import doubts_of, statuses_in_run, timeouts_of
from gangproof.placements.compare.common_rules import common_question
from gangproof.placements.compare.contenders import Row
from gangproof.placements.compare.decision_order import decision_order
from gangproof.placements.compare.helpful_setting import SettingTrials, try_settings
from gangproof.placements.compare.pod_replay import PodReplay, replay_running_pods
from gangproof.placements.compare.record import Compared
from gangproof.placements.compare.tie_outcomes import TieBudget, TieSearch
from gangproof.placements.queue_ties import doubts_from_ties
from gangproof.systems.moves.results import AdvisedPlan
from gangproof.systems.one_run import run_scheduler
from reference.cluster import Caveat, Cluster, Effect, Placement
from reference.cluster.features import Feature
from reference.errors import sample
from reference.framework import PolicyRun, get_policy
from reference.framework.policy import with_gangs_on_hold
from reference.framework.registry import is_external, without_validation
from reference.framework.ties import TIE_SEED
from solver_placement.comparison.allowance import Allowance, calls_within
from solver_placement.comparison.baseline import decisive
from solver_placement.comparison.compare import compare as compare_with_optimum
from solver_placement.comparison.lazy_fields import replace_lazily
from solver_placement.comparison.results import Comparison, PolicyResult
from solver_placement.comparison.settings import MANY_NODES, Contender, Studies
from solver_placement.comparison.stranding import Stranding
from solver_placement.comparison.turns import DecisionOrder
from solver_placement.objectives.amount import depend_only_on_admission, without_resource
from solver_placement.reservations import reservation_caveats

_SLOWER_SETTING = 3
"""With its validation and its ties, the trial of a setting takes about this many times as long as the first run."""
_PLANNED_GANGS = 3
"""Steps are sought for this many stranded gangs, until one gets some."""
_RUNS_FOR_STEPS = 3
"""Steps need this many runs of the policy, which cannot be interrupted: before, during and after the evictions."""


def compare_rows(
    rows: Sequence[Row],
    objectives: tuple[str, ...],
    time_limit: float,
    studies: Studies,
    budget: TieBudget,
    *,
    seed: int,
    witness: bool,
) -> Compared:
    """Run each row and the solver on the same rules. A row that cannot keep those is left out."""
    deadline = time.monotonic() + time_limit - studies.spent_seconds
    inputs = {row.label: row.cluster for row in rows}
    question = common_question(rows, (*objectives, *studies.preferences), is_snapshot=True)
    rows, caveats = question.rows, question.caveats
    cluster = rows[0].cluster
    runners = {row.label: _Runner(row) for row in rows}
    only_admission = depend_only_on_admission(decisive(objectives), cluster) and "topology" not in studies.preferences
    plans: dict[str, AdvisedPlan] = {}  # the comparison calls `plan_moves` for each row that strands a gang

    def plan_moves(row: Row, stranding: Stranding) -> None:
        """The steps keep all rules of the input, also those that the comparison drops."""
        from gangproof.systems.moves.search import advise

        gangs = list(dict.fromkeys([stranding.gangs[0], *stranding.plan.gangs]))[:_PLANNED_GANGS]
        # The first run can be reused only if it kept all rules of the input.
        first_run = None if question.dropped_rules or len(rows) > 1 else runners[row.label].whole
        seconds = max(deadline - time.monotonic(), studies.spare_seconds) / len(rows)
        if len(cluster.nodes) > MANY_NODES and seconds < _RUNS_FOR_STEPS * runners[row.label].seconds:
            seconds = 0
        plans[row.label] = advise(inputs[row.label], gangs, seconds, row.policy, row.options, first_run)

    def as_contender(row: Row) -> Contender:
        contender = Contender(row.cluster, order=runners[row.label].order)
        if is_external(row.policy):
            return contender
        if system_of(row.policy):
            ties = TieSearch(row.cluster, row.policy, row.options, budget, only_admission=only_admission, seed=seed)
            contender = replace(contender, outcomes=ties)
        if studies.moves_whole_jobs:  # such a move is a requeue, and needs no plan of cordons and evictions
            return contender
        return replace(contender, on_stranding=partial(plan_moves, row))

    found = compare_with_optimum(
        cluster,
        runners,
        time_limit,
        seed=seed,
        objectives=objectives,
        witness=witness,
        contenders={row.label: as_contender(row) for row in rows},
        studies=studies,
    )
    runs = {label: runner.whole for label, runner in runners.items() if runner.whole}
    of_input = {
        each.name: input_doubts(
            _with_caveats(inputs[each.name], question.doubts), each.placement, could_start=_with_room(found, each)
        )
        for each in found.policies
    }
    results = tuple(
        runners[each.name].with_statuses(replace_lazily(each, doubts=of_input[each.name])) for each in found.policies
    )
    if any(each.doubts for each in results) and not any(each.gap or each.refusals for each in results):
        found = replace_lazily(
            found, witness_note="no policy falls short in gangproof's model, although the real gap is unknown"
        )
    best = replace(found.solution, placement=with_gangs_on_hold(cluster, found.solution.placement))
    caveats += _caveats_of_runs(cluster, runs.values(), results)
    return Compared(
        cluster,
        replace_lazily(found, policies=results, solution=best),
        without_resource(objectives),
        tuple(dict.fromkeys(caveats)),
        runs,
        runners,
        dropped_rules=question.dropped_rules,
        left_out=question.left_out,
        clusters={row.label: row.cluster for row in rows},
        plans=plans,
        doubts={gang: doubt for doubts in of_input.values() for gang, doubt in doubts.items()},
        drawn_ties=frozenset(row.label for row in rows if TIE_SEED in (row.options or {})),
    )


def _with_caveats(cluster: Cluster, caveats: Sequence[Caveat]) -> Cluster:
    return replace(cluster, caveats=(*cluster.caveats, *caveats)) if caveats else cluster


def _with_room(found: Comparison, result: PolicyResult) -> set[str]:
    """Return the gangs that the answer says could start: in the optimum, after moves, or with better packing."""
    gangs = {*found.solution.placement.admitted, *(found.moves.gangs if found.moves else ())}
    if result.stranding:
        gangs.update(result.stranding.gangs, result.stranding.plan.gangs)
    if result.losses:
        gangs.update(result.losses.packing.gangs, result.losses.passed_over)
    return gangs


def _caveats_of_runs(cluster: Cluster, runs: Collection[PolicyRun], results: Sequence[PolicyResult]) -> list[Caveat]:
    caveats = [caveat for run in runs for caveat in run.caveats]
    caveats += reservation_caveats(cluster, {name for run in runs for name in run.placement.released})
    if late := [result.name for result in results if result.is_cut_short]:
        text = f"the time ran out before all losses of {sample(late, 3)} were found; raise the time limit"
        caveats.append(Caveat("time limit", text, effects=Effect.NONE))
    return caveats


class _Runner:
    """A row as a function of a cluster. The first call is on the whole input, and later ones are on parts of it."""

    def __init__(self, row: Row) -> None:
        # A deferred search runs the policy after the caller may have changed the options.
        self._row = replace(row, options=row.options and dict(row.options))
        self._policy = without_validation(row.policy)  # the comparison reports what the validator refuses
        self.whole: PolicyRun | None = None
        self.seconds = 0.0
        """How long the run on the whole input took."""
        self._last: tuple[Cluster, PolicyRun] | None = None

    def __call__(self, cluster: Cluster) -> Placement:
        return self._run(cluster).placement

    def _run(self, cluster: Cluster) -> PolicyRun:
        if self.whole is None:
            began = time.monotonic()
            run = self.whole = run_scheduler(cluster, self._policy, self._row.options)
            self.seconds = time.monotonic() - began
        else:  # a part needs no caveats
            run = get_policy(self._policy).run(cluster, self._row.options)
        self._last = cluster, run
        return run

    def order(self, cluster: Cluster) -> DecisionOrder:
        run = self.whole if cluster is self._row.cluster else None
        run = run or (self._last[1] if self._last and self._last[0] is cluster else self._run(cluster))
        follows_priority = Feature.PRIORITY in get_policy(self._row.policy).features
        return decision_order(run, self._row.options, follows_priority=follows_priority)

    def with_statuses(self, result: PolicyResult) -> PolicyResult:
        """Add the starts that follow a timeout. Only the cluster's own scheduler is a prediction, with more doubts."""
        row = self._row
        if self.whole is None or is_external(row.policy):
            return result
        scheduler = scheduler_of(row.policy, row.options)
        if not row.cluster.system or row.policy != default_policy(row.cluster):
            return replace_lazily(result, after_timeouts=scheduler.timeouts_before(row.cluster, self.whole))
        statuses = statuses_in_run(row.cluster, self.whole, scheduler)
        of_ties = doubts_from_ties(row.cluster, self.whole, scheduler)
        doubts = {**result.doubts, **doubts_of(statuses)}
        doubts |= {gang: reason for gang, reason in of_ties.items() if gang not in doubts}
        return replace_lazily(result, doubts=doubts, after_timeouts=timeouts_of(statuses))


def with_settings_tried(
    rows: Sequence[Row], found: Compared, time_limit: float, deadline: float, *, least_runs: int
) -> Compared:
    """Try other placement settings. A run cannot be interrupted, so none begins that would end after the deadline."""
    calls = max(calls_within(found.cluster, time_limit), least_runs)
    settings: dict[str, SettingTrials] = {}
    replays: dict[str, PodReplay] = {}
    asked = {row.label: replace(row, cluster=found.clusters[row.label]) for row in rows if row.label in found.clusters}
    for result in found.comparison.policies:
        row = asked[result.name]
        last_start = deadline - _SLOWER_SETTING * result.seconds
        if result.stranding:
            least = Allowance(last_start, least_runs)
            replays[row.label] = replay_running_pods(row, result.placement, result.stranding.gangs, time_limit, least)
        if result.losses:
            settings[row.label] = try_settings(row, result.placement, result.losses, Allowance(last_start, calls))
    return replace(found, settings=settings, replays=replays)
