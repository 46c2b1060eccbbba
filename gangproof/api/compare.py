"""Compares policies with the optimum on a snapshot, for ``compare`` and ``review``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from gangproof.api.about import AboutCluster
from gangproof.api.arguments import StrPath, fields_of, names_of, with_checked_limits
from gangproof.api.dropped_rules import SOLVER, DroppedRule, dropped_for_all
from gangproof.api.inputs import Input, policy_name, reading
from gangproof.api.place import objectives_of
from gangproof.files import make_directory
from gangproof.systems import default_policy, run_scheduler
from reference.cluster import Caveat, Cluster, Effect, Placement
from reference.cluster.features import RULES, Feature, reduce_with_caveats
from reference.cluster.flavor_quota import needs_flavors
from reference.framework import Policy as PolicyRecord
from reference.framework import PolicyLike, PolicyRun, get_policy, policy_names
from reference.framework.policy import with_gangs_on_hold
from reference.framework.registry import EXEC, is_external, without_validation
from solver_placement.answer import is_left_out
from solver_placement.comparison.compaction import compaction as fewest_nodes
from solver_placement.comparison.compare import Comparison
from solver_placement.comparison.compare import compare as compare_with_optimum
from solver_placement.comparison.witness import Policy
from solver_placement.comparison.yardstick import decisive, fair_objectives
from solver_placement.reservations import reservation_caveats
from solver_placement.solve import supported_features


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
    """Compare ``policies``, by default the cluster's own scheduler, with the optimum. Raises InputError.

    Without ``objectives``, priorities come first. ``quick`` skips the witness and the search for the fewest nodes.
    """
    names = tuple(policies) or (default_policy(cluster),)
    chosen = tuple(objectives) or (decisive(fair_objectives(cluster)) if quick else fair_objectives(cluster))
    options_of = dict.fromkeys(names, options)
    if options and any(map(is_external, names)):
        from reference.external.guard import RESERVED_OPTIONS

        shared = {name: value for name, value in options.items() if name not in RESERVED_OPTIONS}
        options_of |= {name: shared for name in names if not is_external(name)}
    engines = {name: get_policy(name).supported(options_of[name]) for name in names}
    caveats = list(cluster.caveats)
    summing = [name for name, known in engines.items() if Feature.FLAVORS not in known]
    if 0 < len(summing) < len(engines) and needs_flavors(cluster):
        text = f"beside {summing[0]}, kueue runs on summed quotas and does not predict Kueue: compare it alone"
        caveats.append(Caveat("--policy", text, effects=Effect.NONE))
    # Without --objective, priorities are either used or all equal.
    engines[SOLVER] = supported_features(objectives or ("priority",))
    lacking: dict[Feature, list[str]] = {}
    for who, known in engines.items():
        # A policy that cannot share devices takes whole ones, which is valid for the question and counts in its gap.
        cluster, dropped = reduce_with_caveats(cluster, known | {Feature.DEVICES}, who)
        caveats += dropped
        for feature in dict.fromkeys(Feature(each.subject) for each in dropped):
            if feature in RULES:
                lacking[feature] = [name for name in engines if name == who or feature not in engines[name]]
    runs: dict[str, PolicyRun] = {}

    def runner(name: str) -> Policy:
        lenient = without_validation(name)  # the comparison reports what the validator refuses

        def place(part: Cluster) -> Placement:
            if name in runs:  # later calls are on parts of the cluster, and need no caveats
                return get_policy(lenient).run(part, options_of[name]).placement
            runs[name] = run_scheduler(part, lenient, options_of[name])
            return runs[name].placement

        return place

    runners = {name: runner(name) for name in names}
    found = compare_with_optimum(cluster, runners, time_limit, objectives=chosen, witness=witness and not quick)
    if objectives and not any(each.gap for each in found.policies):
        if any(objective.gap for each in found.policies for objective in each.objective_gaps):
            found = replace(found, witness_note="the only gap is in nodes, for which no witness is sought")
    best = replace(found.solution, placement=with_gangs_on_hold(cluster, found.solution.placement))
    caveats += [caveat for run in runs.values() for caveat in run.caveats]
    caveats += reservation_caveats(cluster, {name for run in runs.values() for name in run.placement.released})
    found, rules = replace(found, solution=best), dropped_for_all(lacking, names, options)
    return Compared(cluster, found, chosen, tuple(dict.fromkeys(caveats)), runs, runners, dropped_rules=rules)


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


@with_checked_limits
def compare(
    cluster: Input,
    policies: PolicyLike | Sequence[PolicyLike] = (),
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
) -> ComparisonReport:
    """Compare policies, by default the cluster's own scheduler, with the optimum. ``all`` names every policy.

    ``witness=False`` skips the search for the smallest input on which a policy falls short.
    """
    names = _names(policies)
    chosen = objectives_of(objectives)
    if plots is not None:
        make_directory(Path(plots))
    with reading(cluster, system, gang_seed, shared_gpus) as loaded:
        found = compare_policies(
            loaded.cluster, names, options, objectives=chosen, time_limit=time_limit, witness=witness
        )
    nodes = {
        name: fewest_nodes(found.cluster, run, trials=compaction) for name, run in found.policies.items() if compaction
    }
    if plots is not None:
        from gangproof.plots import write_plots

        write_plots(Path(plots), found.cluster, found.comparison)
    warnings = loaded.warnings_with(found.caveats)
    return ComparisonReport(
        **fields_of(found),
        snapshot=loaded.cluster,
        compaction=nodes,
        warnings=warnings,
        has_several_objectives=len(chosen) > 1,
    )


def _names(policies: PolicyLike | Sequence[PolicyLike]) -> list[str]:
    """Load the policies. Different functions of one name, such as lambdas, are numbered."""
    if isinstance(policies, str):
        policies = [policies] if policies.startswith(EXEC) else names_of(policies)
    elif isinstance(policies, PolicyRecord) or callable(policies):
        policies = [policies]
    names: list[str] = []
    for each in {each if isinstance(each, str) else id(each): each for each in policies}.values():
        name = policy_name(each, "all")
        if name in names and not isinstance(each, str):
            name = policy_name(replace(get_policy(name), name=f"{name} #{len(names) + 1}"))
        names += policy_names() if name == "all" else [name]
    return list(dict.fromkeys(names))
