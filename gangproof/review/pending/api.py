"""Explains pending gangs: the scheduler's cause, the outlook, and for one gang the constraints that block it.

`explain_pending` reads the input, and asks one of three questions:

- `why_pending`: why does the scheduler not start the gang? For example, it is behind an older one in its queue.
- `fit_alone`: is there room for the gang, whatever the scheduler? The solver decides, and names what is in the way.
- `why_infeasible`: why does Ray's autoscaler launch no nodes for it?

For one gang, the first uses the second. The scheduler decides the status, and the solver adds what would make room.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from gangproof.analysis.diagnosis import Diagnosis, Outlook, prospects
from gangproof.analysis.eviction_loops import eviction_loops
from gangproof.analysis.profiles.registry import default_policy, release_for_pods, release_of
from gangproof.analysis.start_status import start_status
from gangproof.analysis.support import Support
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, clock
from gangproof.inputs.job_table import policy_for, with_given_table
from gangproof.inputs.kinds import Nodes
from gangproof.inputs.loading import RAY, Input, asks_ray, paths_of, policy_name, reading
from gangproof.inputs.setups import CONFIG, Setups, without_config
from gangproof.output.answer import Json
from gangproof.placements.policy_grid import one_setting
from gangproof.review.pending.answer import pending_document
from gangproof.review.pending.json import PENDING
from gangproof.review.pending.record import PendingRecord
from gangproof.runtime.arguments import with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress
from gangproof.systems.ray.demand import RayAnalysis
from reference.cluster import Caveat, Cluster, Placement, Queue, Reason, ReasonCode, Resources
from reference.cluster.fewer_features import reduce_with_caveats
from reference.errors import InputError, sample
from reference.framework import PolicyLike, get_policy
from reference.parsing.pipes import pipes_read_once
from solver_placement.classes.sizes import check_sizes
from solver_placement.explain import SUPPORTED_FEATURES, Constraint, Explanation, Kind, Status, settled, waiting_gang
from solver_placement.explain import (
    explain_pending as explain_fit,
)

if TYPE_CHECKING:
    from reference.schedulers.ray.request import SchedulingRequest


@dataclass(frozen=True, slots=True)
class PendingReport(PendingRecord):
    """``starting`` start with nothing else happening. ``explanation`` is set if one gang was asked about."""

    document = pending_document
    json_format = Json("explain-pending", PENDING)


@with_checked_limits
@pipes_read_once()
@shows_progress()
def explain_pending(
    cluster: Input,
    gang: str | None = None,
    *,
    policy: PolicyLike | None = None,
    options: Mapping[str, object] | None = None,
    alone: bool = False,
    time_limit: float = 10.0,
    system: str | None = None,
    gang_seed: int = 1,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
) -> PendingReport:
    """Explain why gangs are pending, and whether waiting will help.

    Args:
        cluster: A snapshot, files and directories of manifests, or the files of a Ray cluster.
        gang: The name of one gang, of its Job or other owner, or of one of its pods. The answer then also says which
            changes would make room for that gang. By default, it covers every pending gang.
        policy: The scheduler to run. The default is the cluster's own.
        options: The options of that scheduler.
        alone: Only check whether `gang` fits beside the running pods, whatever the scheduler does.
        time_limit: The seconds for the search. What has no answer by then is unknown.
        system: The scheduler to ask about, such as ``"volcano"``. By default, gangproof infers it from the input.
        gang_seed: The seed with which the pods of an openb trace are grouped into gangs.
        nodes: The nodes, if the input is a table of jobs or has no Node objects. Give a table of nodes, or a
            description such as ``"16:gpu=8"``.
        columns: For a table of jobs, which of your columns holds each field, as with ``--column``.

    Returns:
        A report on the gangs.

        - ``starting``: The names of the gangs that start now
        - ``pending``: An item for each other gang, with its name as ``gang``, and its ``reason``
        - ``pending[i].outlook``, ``pending[i].advice``: Whether waiting helps, as a code and in words
        - ``explanation``: If you named a gang, the constraints that block it, and the changes that make it fit

    Example:
        >>> report = gangproof.explain_pending(gangproof.example("stuck-gangs"))
        >>> [(pending.gang, pending.outlook.value) for pending in report.pending]
        [('speech', 'stuck'), ('vision', 'stuck')]
    """
    policy, options = one_setting(policy, options)
    policy = policy_name(policy, RAY)
    if alone and (gang is None or policy or options):
        raise UsageError("`alone` needs a gang, and cannot be combined with `policy` or `options`")
    cluster = with_given_table(cluster, nodes, columns, system)
    policy = policy or policy_for(cluster)
    if policy == RAY or asks_ray(cluster, system, policy):
        if options or alone:
            raise UsageError("Ray's autoscaler does not support `options` or `alone`")
        return _about_ray(cluster, gang, time_limit)
    with reading(cluster, system, gang_seed) as loaded:
        if CONFIG in (options or ()):
            loaded = Setups(cluster, loaded, system, gang_seed).of(policy, options)
            options = without_config(policy or default_policy(loaded.cluster), options)
        if alone and gang is not None:
            report = fit_alone(loaded.cluster, gang, time_limit)
        else:
            report = why_pending(loaded.cluster, gang, policy, options, time_limit)
    read = loaded.cluster
    return replace(
        report,
        warnings=loaded.warnings_with(report.caveats),
        release=release_for_pods(read.system, read.release),
        owner=read.owners().get(report.explanation.gang) if report.explanation else None,
        display_names=read.display_names(),
        has_unapplied_manifests=read.has_unapplied_manifests,
        has_unread_work=bool(read.unread_work) and not (report.pending or report.starting or report.explanation),
    )


def _about_ray(files: Input, gang: str | None, time_limit: float) -> PendingReport:
    from reference.schedulers.ray.read import load_request

    request, read = load_request(paths_of(files))
    report = why_infeasible(request, gang, time_limit)
    return replace(
        report,
        caveats=(*read.caveats, *report.caveats),
        warnings=read.warnings,
        release=release_of(RAY, request.release),
        has_unapplied_manifests=read.has_unapplied_manifests,
    )


def why_pending(
    cluster: Cluster,
    gang: str | None = None,
    policy: str | None = None,
    options: Mapping[str, object] | None = None,
    time_limit: float = 10.0,
) -> PendingReport:
    """Explain one gang, or all, under ``policy``, by default the cluster's own scheduler. Raises InputError."""
    parts = [] if gang is None else _waiting_gangs_of(cluster, owner=gang)
    if len(parts) > 1:  # the user has named a workload of several gangs, such as a LeaderWorkerSet
        time_limit /= 2
        gang = _first_pending(cluster, parts, get_policy(policy or default_policy(cluster)).name, options, time_limit)
    name = None if gang is None else waiting_gang(cluster, gang).name
    check_sizes([app for app in cluster.applications if app.name == name])
    chosen = get_policy(policy or default_policy(cluster)).name
    analysis = Analysis(cluster, chosen, options)
    if name is None:
        report = _about_all(analysis, time_limit)
    else:
        report = _about_one(analysis, name, time_limit, is_default_policy=policy is None)
    doubts = analysis.loop_doubts
    loops = eviction_loops(analysis)
    return replace(report, loops=loops, caveats=(*doubts, *report.caveats), may_miss_loops=bool(doubts))


def _about_all(analysis: Analysis, time_limit: float) -> PendingReport:
    every = prospects(analysis.cluster, analysis.policy, time_limit=time_limit, analysis=analysis)
    starting = every.placement.admitted
    reported = _last_messages(analysis.cluster, starting)
    return PendingReport(
        analysis.policy, every.pending, starting, caveats=every.caveats, last_reported=reported, samples=every.samples
    )


def _about_one(analysis: Analysis, name: str, time_limit: float, *, is_default_policy: bool) -> PendingReport:
    """The scheduler's runs get half of the time, and the solver gets the rest."""
    cluster, policy, deadline = analysis.cluster, analysis.policy, clock() + time_limit
    future = prospects(cluster, policy, gangs={name}, time_limit=time_limit / 2, analysis=analysis)
    caveats = tuple(each for each in future.caveats if each.gang in ("", name))
    if not future.pending:
        if is_default_policy and not cluster.system:
            # The input names no scheduler, so the default policy may have dropped the very rule that blocks the gang.
            alone = _qualified_by_caveats(cluster, _solve_fit(cluster, name, time_limit))
            if alone.explanation and alone.explanation.status is not Status.FITS:
                return alone
        return _about_starting_gang(cluster, name, policy, future.placement, caveats)

    diagnosis = future.pending[0]
    if diagnosis.starts_in_likeliest_order or diagnosis.cause.code is ReasonCode.UNSUPPORTED:
        unknown = Explanation.without_search(name, Status.UNKNOWN)
        return PendingReport(policy, future.pending, explanation=unknown, caveats=caveats)

    refusal = _refusal_by_scheduler(diagnosis, policy)
    report = PendingReport(policy, future.pending, explanation=refusal, caveats=caveats, samples=future.samples)
    if not any(app.name == name for app in cluster.applications):
        return report
    after_cycle = settled(_with_enforced_maxima(analysis), future.first_cycle, name)
    alone = _solve_fit(after_cycle, name, max(deadline - clock(), time_limit / 2))
    return _with_solvers_findings(report, alone, after_cycle)


def _with_solvers_findings(report: PendingReport, alone: PendingReport, cluster: Cluster) -> PendingReport:
    """Add to the scheduler's refusal what the solver has found for the gang ``alone``. The status stays."""
    refusal, solved = report.explanation, alone.explanation
    assert refusal is not None
    assert solved is not None
    if solved.status is Status.BLOCKED:
        caveats = tuple(dict.fromkeys((*report.caveats, *alone.caveats)))
        return replace(report, explanation=replace(solved, status=refusal.status), caveats=caveats)
    if _qualified_by_caveats(cluster, alone).pending:  # the room that it has found is in doubt
        return report
    return replace(report, explanation=replace(solved, status=refusal.status, blocking=refusal.blocking))


def _with_enforced_maxima(analysis: Analysis) -> Cluster:
    """A maximum that the scheduler ignores blocks no gang."""

    def as_enforced(queue: Queue) -> Queue:
        rules = analysis.proofs.rules if queue.maximum else None
        kept = {name: limit for name, limit in queue.maximum.items() if not rules or rules.enforces(queue.name, name)}
        return replace(queue, maximum=Resources(kept))

    return replace(analysis.cluster, queues=analysis.cluster.queues.map(as_enforced))


def _first_pending(
    cluster: Cluster, parts: Sequence[str], policy: str, options: Mapping[str, object] | None, time_limit: float
) -> str:
    """Of the gangs that one workload consists of, return the first that stays pending, or else the first."""
    found = prospects(cluster, policy, options=options, gangs=parts, time_limit=time_limit)
    pending = {each.gang for each in found.pending}
    return next((each for each in parts if each in pending), parts[0])


def _about_starting_gang(
    cluster: Cluster, gang: str, policy: str, placement: Placement, caveats: tuple[Caveat, ...]
) -> PendingReport:
    """Report a gang that the scheduler starts, with its nodes and victims."""
    own = tuple(each for each in placement.assignments if each.application == gang)
    evictions = tuple(each for each in placement.evictions if each.preemptor == gang)
    fits = Explanation.without_search(gang, Status.FITS, placement=Placement(own, (gang,), evictions=evictions))
    message, reported = cluster.gangs()[gang].message, _last_messages(cluster, [gang])
    return PendingReport(
        policy, pending=(), starting=(gang,), explanation=fits, caveats=caveats, message=message, last_reported=reported
    )


def _waiting_gangs_of(cluster: Cluster, owner: str) -> list[str]:
    waiting = {app.name for app in cluster.applications} | {each.name for each in cluster.statuses if each.hold}
    return [name for name in cluster.gangs_of_owner(owner) if name in waiting]


def fit_alone(cluster: Cluster, gang: str, time_limit: float = 10.0) -> PendingReport:
    """Decide whether the gang fits beside the running pods, without any scheduler. Raises InputError."""
    report = _qualified_by_caveats(cluster, _solve_fit(cluster, gang, time_limit))
    found = report.explanation
    if found and found.status is Status.FITS and start_status(Support(cluster, report.caveats), found.gang).is_open:
        # A long wait contradicts the fit, unless the rules of the cluster's scheduler explain it.
        analysis = Analysis(cluster, default_policy(cluster))
        for each in analysis.contradictions(Budget(time_limit, sys.maxsize)):
            if each.gang == found.gang:
                return _about_doubtful_fit(cluster, found, each.text, report.caveats)
    return report


def _solve_fit(cluster: Cluster, gang: str, time_limit: float) -> PendingReport:
    """Ask the solver alone. Each rule that it lacks becomes a caveat."""
    reduced, dropped = reduce_with_caveats(cluster, SUPPORTED_FEATURES, "explain-pending")
    found = explain_fit(reduced, gang, time_limit=time_limit)
    caveats = tuple(each for each in (*cluster.caveats, *dropped) if each.gang in ("", found.gang))
    if found.status is Status.UNKNOWN:
        return PendingReport(None, (), explanation=found, caveats=caveats, message=cluster.gangs()[found.gang].message)
    return PendingReport(None, (), explanation=found, caveats=caveats)


def _qualified_by_caveats(cluster: Cluster, report: PendingReport) -> PendingReport:
    """Make the answer of `_solve_fit` unknown if a caveat could reverse it."""
    found = report.explanation
    if found is None or found.status is Status.UNKNOWN:
        return report
    refusal = None
    if found.status is Status.BLOCKED:
        refusal = cluster.on_hold().get(found.gang) or Reason("it does not fit", ReasonCode.NO_NODE_FITS)
    status = start_status(Support(cluster, report.caveats), found.gang, refusal, is_alone=True)
    return _about_doubtful_fit(cluster, found, status.reason, report.caveats) if status.is_open else report


def _about_doubtful_fit(cluster: Cluster, found: Explanation, doubt: str, caveats: tuple[Caveat, ...]) -> PendingReport:
    """Report that the solver's answer cannot be trusted, because of ``doubt``."""
    result = "fits" if found.status is Status.FITS else "does not fit"
    advice = f"Unknown. It {result} in gangproof's model, but the real cluster may differ."
    message = cluster.gangs()[found.gang].message
    unsure = Diagnosis(found.gang, Reason(doubt, ReasonCode.UNSUPPORTED), Outlook.UNKNOWN, advice, message)
    explanation = replace(found, status=Status.UNKNOWN, placement=None)
    return PendingReport(None, (unsure,), explanation=explanation, caveats=caveats)


def why_infeasible(request: SchedulingRequest, gang: str | None = None, time_limit: float = 10.0) -> PendingReport:
    """Explain one placement group, or all demand, under Ray's autoscaler. Raises InputError for an unknown name."""
    analysis = RayAnalysis(request, time_limit)
    gang = gang and analysis.name_of(gang)
    pending, starting = analysis.pending, analysis.starting
    caveats = tuple(each for each in analysis.caveats if gang is None or each.gang in ("", gang))
    report = PendingReport("ray", pending, starting, caveats=caveats, to_launch=tuple(analysis.reply.to_launch.items()))
    if gang is None:
        return report
    if gang in starting:
        fits = Explanation.without_search(gang, Status.FITS, placement=Placement((), (gang,)))
        return replace(report, pending=(), starting=(gang,), explanation=fits)
    for each in pending:
        if each.gang == gang:
            return PendingReport("ray", (each,), explanation=_refusal_by_scheduler(each, "ray"), caveats=caveats)
    names = sample([*(each.gang for each in pending), *starting])
    hint = f"choose one of {names}" if names else "the input has none"
    raise InputError(f"no pending placement group, actor or task is named {gang!r}; {hint}", "")


def _last_messages(cluster: Cluster, names: Iterable[str]) -> tuple[tuple[str, str], ...]:
    gangs = cluster.gangs()
    return tuple((name, gangs[name].message) for name in names if name in gangs and gangs[name].message)


def _refusal_by_scheduler(diagnosis: Diagnosis, policy: str) -> Explanation:
    """Return the scheduler's reason as the one constraint that blocks the gang."""
    rule = Constraint(Kind.SCHEDULER, policy, diagnosis.reason.code.value, str(diagnosis.reason), "", None)
    status = Status.UNKNOWN if diagnosis.status.is_open else Status.BLOCKED
    return Explanation.without_search(diagnosis.gang, status, blocking=(rule,))
