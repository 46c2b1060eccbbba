"""Compares policies with the optimum on a snapshot, for ``compare`` and ``review``."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from gangproof._progress import shows_progress
from gangproof.analysis.start_status import doubts_of, statuses_in_run, timeouts_of
from gangproof.api.clusters.about import AboutCluster
from gangproof.api.clusters.inputs import RAY, Input, JobTable, asks_ray, paths_of, reading
from gangproof.api.clusters.job_table import Nodes, Table, objectives_for, policy_for, with_table
from gangproof.api.clusters.setups import Setups, unread_settings
from gangproof.api.comparison.contenders import (
    Row,
    chosen_policies,
    configured,
    listed_policies,
    packers_beside,
    ray_configs,
    rows_of,
    with_common_rules,
)
from gangproof.api.comparison.decision_order import decision_order
from gangproof.api.comparison.dropped_rules import DroppedRule, dropped_for_all
from gangproof.api.comparison.helpful_setting import SettingTrials, try_settings
from gangproof.api.comparison.pod_replay import PodReplay, replay_running_pods
from gangproof.api.comparison.rows import comparison_rows
from gangproof.api.comparison.tie_outcomes import BRIEF, THOROUGH, TieBudget, TieSearch
from gangproof.api.options.arguments import StrPath, fields_of, with_checked_limits
from gangproof.api.options.policy_grid import PolicyWithOptions
from gangproof.api.place import objectives_of
from gangproof.errors import UsageError
from gangproof.files import make_directory
from gangproof.moves.results import AdvisedPlan
from gangproof.systems import default_policy, profile_of, run_scheduler, scheduler_of
from reference.cluster import Caveat, Cluster, Effect, Placement
from reference.cluster.features import Feature, features
from reference.errors import sample
from reference.framework import PolicyRun, get_policy
from reference.framework.policy import with_gangs_on_hold
from reference.framework.registry import is_external, without_validation
from reference.parsing.pipes import pipes_read_once
from solver_placement.answer import is_left_out
from solver_placement.comparison.allowance import Allowance, calls_within
from solver_placement.comparison.compaction import compaction as fewest_nodes
from solver_placement.comparison.compare import MANY_NODES, Comparison, Contender, PolicyResult, Studies
from solver_placement.comparison.compare import compare as compare_with_optimum
from solver_placement.comparison.preferences import stated_preferences
from solver_placement.comparison.scarce_resource import checked_resource, scarce_resource
from solver_placement.comparison.stranding import Stranding
from solver_placement.comparison.turns import DecisionOrder
from solver_placement.comparison.witness import Policy
from solver_placement.comparison.yardstick import decisive, fair_objectives
from solver_placement.objectives.amount import (
    counted_resource,
    depend_only_on_admission,
    with_resource,
    without_resource,
)
from solver_placement.reservations import reservation_caveats

if TYPE_CHECKING:
    from gangproof.api.comparison.launches import LaunchComparison

_SETTINGS_SHARE = 0.1
"""The part of the time limit that is kept for the few runs with other settings."""
_SLOWER_SETTING = 3
"""With its validation and its ties, the trial of a setting takes about this many times as long as the first run."""
_LEAST_RUNS = 1
"""However large the input, this many settings are tried if there is time."""
_PLANNED_GANGS = 3
"""Steps are sought for this many stranded gangs, until one gets some."""
_RUNS_FOR_STEPS = 3
"""Steps need this many runs of the policy, which cannot be interrupted: before, during and after the evictions."""
_SIDE_SHARE = 1 / 6
"""The part of the time limit for the fewest nodes, and for the smallest case, on many nodes. At 2,000, most end."""


@dataclass(frozen=True, slots=True)
class Compared:
    """``cluster`` is the question that all answer: the snapshot without the rules that one of them does not support."""

    cluster: Cluster = field(repr=False)
    comparison: Comparison = field(repr=False)
    objectives: tuple[str, ...]
    caveats: tuple[Caveat, ...]
    runs: Mapping[str, PolicyRun] = field(repr=False)
    policies: Mapping[str, Policy] = field(repr=False)
    dropped_rules: tuple[DroppedRule, ...] = field(default=(), kw_only=True)
    """The rules of the input that neither the policies nor the optimum keep."""
    clusters: Mapping[str, Cluster] = field(default_factory=dict, kw_only=True, repr=False)
    """By row, ``cluster`` with the policy's own configuration."""
    settings: Mapping[str, SettingTrials] = field(default_factory=dict, kw_only=True)
    """By policy, the placement settings that were run because it has a loss, and the best of them."""
    replays: Mapping[str, PodReplay] = field(default_factory=dict, kw_only=True)
    """By policy, the replay of the running pods, if they strand a gang."""
    plans: Mapping[str, AdvisedPlan] = field(default_factory=dict, kw_only=True)
    """By bundled policy, the steps that start a stranded gang."""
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


def compare_policies(
    cluster: Cluster,
    policies: Sequence[str] = (),
    options: Mapping[str, object] | None = None,
    *,
    objectives: Sequence[str] = (),
    time_limit: float = 60.0,
    quick: bool = False,
    witness: bool = True,
) -> Compared:
    """Compare ``policies``, by default the cluster's own scheduler, with the optimum, briefly. Raises InputError.

    Without ``objectives``, priorities come first. ``quick`` skips the witness and the search for the fewest nodes.
    """
    rows = rows_of([(name, {}) for name in policies or [default_policy(cluster)]], options, cluster)
    chosen = tuple(objectives) or (decisive(fair_objectives(cluster)) if quick else fair_objectives(cluster))
    preferences = [name for name in stated_preferences(cluster, chosen) if name == "topology"]
    is_thorough = witness and not quick
    studies = Studies(preferences, regrets=is_thorough, losses=True, spare_seconds=time_limit * _SETTINGS_SHARE)
    deadline = time.monotonic() + time_limit
    found = _compare_rows(rows, chosen, time_limit, studies, BRIEF, seed=0, witness=is_thorough)
    return _with_settings(rows, found, time_limit, deadline, least_runs=0 if quick else _LEAST_RUNS)


def _compare_rows(
    rows: Sequence[Row],
    objectives: tuple[str, ...],
    time_limit: float,
    studies: Studies,
    budget: TieBudget,
    *,
    seed: int,
    witness: bool,
    seeks_steps: bool = True,
) -> Compared:
    deadline = time.monotonic() + time_limit - studies.spent_seconds
    inputs = {row.label: row.cluster for row in rows}
    rows, caveats, lacking = with_common_rules(rows, (*objectives, *studies.preferences))
    cluster = rows[0].cluster
    runners = {row.label: _Runner(row) for row in rows}
    only_admission = depend_only_on_admission(decisive(objectives), cluster) and "topology" not in studies.preferences
    plans: dict[str, AdvisedPlan] = {}

    def plan_moves(row: Row, stranding: Stranding) -> None:
        """The steps keep all rules of the input, also those that the comparison drops."""
        from gangproof.moves.search import advise

        gangs = list(dict.fromkeys([stranding.gangs[0], *stranding.plan.gangs]))[:_PLANNED_GANGS]
        known = None if lacking or len(rows) > 1 else runners[row.label].whole
        seconds = max(deadline - time.monotonic(), studies.spare_seconds) / len(rows)
        if len(cluster.nodes) > MANY_NODES and seconds < _RUNS_FOR_STEPS * runners[row.label].seconds:
            seconds = 0
        plans[row.label] = advise(inputs[row.label], gangs, seconds, row.policy, row.options, known)

    contenders = {}
    for row in rows:
        contender = Contender(row.cluster, order=runners[row.label].order)
        if not is_external(row.policy) and profile_of(row.policy):
            ties = TieSearch(row.cluster, row.policy, row.options, budget, only_admission=only_admission, seed=seed)
            contender = replace(contender, outcomes=ties)
        if seeks_steps and not is_external(row.policy):
            contender = replace(contender, on_stranding=partial(plan_moves, row))
        contenders[row.label] = contender
    found = compare_with_optimum(
        cluster,
        runners,
        time_limit,
        seed=seed,
        objectives=objectives,
        witness=witness,
        contenders=contenders,
        studies=studies,
    )
    runs = {label: runner.whole for label, runner in runners.items() if runner.whole}
    results = tuple(runners[each.name].with_statuses(each) for each in found.policies)
    if any(each.doubts for each in results) and not any(each.gap or each.refusals for each in results):
        found = replace(found, witness_note="no policy falls short in the model, but the real gap is unknown")
    best = replace(found.solution, placement=with_gangs_on_hold(cluster, found.solution.placement))
    caveats += [caveat for run in runs.values() for caveat in run.caveats]
    caveats += reservation_caveats(cluster, {name for run in runs.values() for name in run.placement.released})
    if late := [each.name for each in results if each.is_cut_short]:
        text = f"the time ran out before all losses of {sample(late, 3)} were found; raise --time-limit"
        caveats.append(Caveat("time limit", text, effects=Effect.NONE))
    own_options = next((row.options for row in rows if is_external(row.policy)), None)
    return Compared(
        cluster,
        replace(found, policies=results, solution=best),
        without_resource(objectives),
        tuple(dict.fromkeys(caveats)),
        runs,
        runners,
        dropped_rules=dropped_for_all(lacking, list(runners), own_options),
        clusters={row.label: row.cluster for row in rows},
        plans=plans,
    )


class _Runner:
    """A row as a function of a cluster. The first call is on the whole input, and later ones are on parts of it."""

    def __init__(self, row: Row) -> None:
        self._row = row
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
        """Add the starts that follow a timeout. Only the cluster's own scheduler is a prediction, and has doubts."""
        row = self._row
        if self.whole is None or is_external(row.policy):
            return result
        scheduler = scheduler_of(row.policy, row.options)
        if not row.cluster.system or row.policy != default_policy(row.cluster):
            return replace(result, after_timeouts=scheduler.timeouts_before(row.cluster, self.whole))
        statuses = statuses_in_run(row.cluster, self.whole, scheduler)
        return replace(result, doubts=doubts_of(statuses), after_timeouts=timeouts_of(statuses))


@dataclass(frozen=True, slots=True, kw_only=True)
class ComparisonReport(Compared, AboutCluster):
    """``comparison`` has the result of each policy, the optimum, and the smallest input on which they differ."""

    snapshot: Cluster = field(repr=False)
    """The whole input."""
    compaction: Mapping[str, tuple[int, ...]]
    """By policy, the fewest nodes that suffice in each trial."""
    warnings: tuple[str, ...]
    has_several_objectives: bool = False
    """Whether the caller named more than one objective."""
    same_pods_compaction: Mapping[str, tuple[int, ...]] = field(default_factory=dict)
    """Like ``compaction``, but no elastic gang may shrink."""

    @property
    def resource(self) -> str:
        """The resource in which the report says how much starts."""
        first = self.comparison.policies[0]
        if first.losses:
            return first.losses.packing.resource
        phases = (phase.name for phase in self.comparison.solution.phases)
        return counted_resource(*phases) or scarce_resource(self.cluster, first.placement)

    @property
    def rows(self) -> list[dict[str, object]]:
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


@with_checked_limits
@shows_progress()
@pipes_read_once()
def compare(
    cluster: Input | Table,
    policies: PolicyWithOptions | Sequence[PolicyWithOptions] = (),
    *,
    options: Mapping[str, object] | None = None,
    objectives: Sequence[str] = (),
    time_limit: float = 60.0,
    plots: StrPath | None = None,
    compaction: int | None = None,
    witness: bool = True,
    system: str | None = None,
    gang_seed: int = 1,
    shared_gpus: bool = False,
    seed: int = 0,
    regrets: bool = True,
    resource: str | None = None,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
) -> ComparisonReport | LaunchComparison:
    """Compare policies, by default the cluster's own scheduler, with the optimum. ``all`` names every policy.

    A policy has its own options as ``"volcano:config=tuned.yaml"`` or ``("volcano", {"config": [first, second]})``,
    with a row for each combination. ``seed`` draws the outcomes of random ties. ``regrets=False`` skips the search for
    the decisions that lose, and ``witness=False`` that for the smallest input on which a policy falls short.
    ``resource``, such as ``gpu``, is that of the packing loss and of the objective ``amount``. It is by default the
    scarce one.

    ``cluster`` may be a table of jobs: a file, a DataFrame or a list of dictionaries, with any ``columns`` mapped.
    ``nodes`` is then like ``"8:gpu=8,cpu=96"``, a file, a table or a cluster. Both may be Slurm's output. The default
    objective of a table is ``amount``. Without a cluster, its default policies are a few packers, after kube-scheduler
    unless the input is Slurm's.

    Files with node types and demand of Ray get the policy ``ray`` and return `LaunchComparison`.
    """
    began = time.monotonic()
    policies = listed_policies(policies)
    configs = ray_configs(policies)
    cluster = with_table(cluster, nodes, columns, system, gang_seed=gang_seed, shared_gpus=shared_gpus)
    if asks_ray(cluster, system, RAY if configs else None):
        from gangproof.api.comparison.launches import compare_files

        other_policies = not (configs or policies in ([], ["all"]))
        _refuse_for_ray(
            policies=other_policies,
            options=options,
            objectives=objectives,
            plots=plots,
            compaction=compaction,
            resource=resource,
        )
        return compare_files(paths_of(cluster), time_limit, seed, configs or {RAY: None})
    chosen = chosen_policies(policies)
    named = objectives_of(objectives)
    if plots is not None:
        make_directory(Path(plots))
    with reading(cluster, system, gang_seed, shared_gpus) as loaded:
        setups = Setups(cluster, loaded, system, gang_seed, shared_gpus)
        rows = rows_of(chosen or [(policy_for(cluster) or default_policy(loaded.cluster), {})], options, loaded.cluster)
        inputs = [setups.of(row.policy, row.options) for row in rows]
        rows = [configured(row, own.cluster) for row, own in zip(rows, inputs, strict=True)]
        packers, omissions = packers_beside(rows[0]) if policy_for(cluster) and not chosen else ([], [])
        rows += packers
        inputs += [loaded] * len(packers)
        snapshot = rows[0].cluster
        resource = None if resource is None else checked_resource(snapshot, resource)
        goals = named or objectives_for(cluster) or fair_objectives(*(row.cluster for row in rows))
        goals = with_resource(goals, snapshot, resource)
        preferences = dict.fromkeys(name for row in rows for name in stated_preferences(row.cluster, goals))
        side_limit = time_limit * _SIDE_SHARE if len(snapshot.nodes) > MANY_NODES else None
        studies = Studies(
            list(preferences),
            moves=True,
            regrets=regrets,
            losses=True,
            resource=resource,
            tie_break_limit=None if named else side_limit,
            witness_limit=side_limit,
            spare_seconds=time_limit * _SETTINGS_SHARE,
            # Reading a small input takes only the time of our imports, which must not use up a short limit.
            spent_seconds=0 if side_limit is None else time.monotonic() - began,
            most_gangs="nodes" not in named,
        )
        deadline = time.monotonic() + time_limit - studies.spent_seconds
        is_slurm = isinstance(cluster, JobTable) and cluster.is_slurm
        found = _compare_rows(
            rows, goals, time_limit, studies, THOROUGH, seed=seed, witness=witness, seeks_steps=not is_slurm
        )
        found = _with_settings(rows, found, time_limit, deadline, least_runs=_LEAST_RUNS)
    if named and _has_only_a_gap_in_nodes(found.comparison):
        note = "the only gap is in nodes, for which no witness is sought"
        found = replace(found, comparison=replace(found.comparison, witness_note=note))
    found = replace(found, caveats=(*found.caveats, *omissions))
    if isinstance(cluster, JobTable):
        plans = {label: _without_commands_for(cluster, plan) for label, plan in found.plans.items()}
        found = replace(found, plans=plans, is_of_table=True, is_of_slurm=is_slurm)
    for row, own in zip(rows, inputs, strict=True):
        found = replace(found, caveats=(*found.caveats, *unread_settings(own.cluster, own.other_systems, row.policy)))
    for_gangs = _compaction(found, compaction, same_pods=False)
    is_elastic = compaction and any(Feature.ELASTIC in features(own) for own in found.clusters.values())
    for_pods = _compaction(found, compaction, same_pods=True) if is_elastic else for_gangs
    if plots is not None:
        from gangproof.plots import write_plots

        write_plots(Path(plots), found.cluster, found.comparison)
    first, *others = {id(own): own for own in inputs}.values()
    warnings = first.warnings_with(found.caveats)
    warnings += tuple(dict.fromkeys(each for own in others for each in own.warnings if each not in warnings))
    return ComparisonReport(
        **fields_of(found),
        snapshot=snapshot,
        compaction=for_gangs,
        same_pods_compaction=for_pods,
        warnings=warnings,
        has_several_objectives=len(named) > 1,
    )


def _without_commands_for(table: JobTable, plan: AdvisedPlan) -> AdvisedPlan:
    """Real pods must not be evicted for a job that exists only in a table."""
    if plan.gang not in table.jobs or not plan.commands:
        return plan
    doubt = f"{plan.gang} is only a row of the table: submit it and take a new snapshot before you evict anything"
    return replace(plan, commands=(), script="", doubts=(doubt, *plan.doubts))


def _compaction(found: Compared, trials: int | None, *, same_pods: bool) -> dict[str, tuple[int, ...]]:
    if not trials:
        return {}
    return {
        label: fewest_nodes(found.clusters[label], policy, trials=trials, same_pods=same_pods)
        for label, policy in found.policies.items()
    }


def _with_settings(
    rows: Sequence[Row], found: Compared, time_limit: float, deadline: float, *, least_runs: int
) -> Compared:
    """Try other placement settings. A run cannot be interrupted, so none begins that would end after the deadline."""
    calls = max(calls_within(found.cluster, time_limit), least_runs)
    settings: dict[str, SettingTrials] = {}
    replays: dict[str, PodReplay] = {}
    asked = {row.label: replace(row, cluster=found.clusters[row.label]) for row in rows}
    for result in found.comparison.policies:
        row = asked[result.name]
        last_start = deadline - _SLOWER_SETTING * result.seconds
        if result.stranding:
            least = Allowance(last_start, least_runs)
            replays[row.label] = replay_running_pods(row, result.placement, result.stranding.gangs, time_limit, least)
        if result.losses:
            settings[row.label] = try_settings(row, result.placement, result.losses, Allowance(last_start, calls))
    return replace(found, settings=settings, replays=replays)


def _has_only_a_gap_in_nodes(comparison: Comparison) -> bool:
    results = comparison.policies
    return not any(each.gap for each in results) and any(own.gap for each in results for own in each.shown_gaps)


def _refuse_for_ray(**arguments: object) -> None:
    for name, value in arguments.items():
        if value:
            raise UsageError(f"`{name}` does not apply to Ray's autoscaler, whose only policy is ray")
