"""Predicts what Kueue and kube-scheduler do with a snapshot."""

import bisect
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Final

from reference.cluster import (
    Application,
    Caveat,
    Cluster,
    Effect,
    Eviction,
    EvictionRule,
    Placement,
    Reason,
    ReasonCode,
)
from reference.cluster.features import Feature, refuse
from reference.cluster.placement import FlavorAssignment
from reference.cluster.reasons import CaveatCode, clauses
from reference.cluster.settings.kueue import KueueSettings, Workload
from reference.cluster.status import submitters
from reference.errors import sample
from reference.framework.causes import causes_of
from reference.framework.kept import Kept
from reference.framework.options import check_names
from reference.framework.policy import Policy
from reference.framework.reasons import reworded
from reference.framework.result import Obstacles
from reference.framework.ties import TIE_SEED
from reference.schedulers.kubernetes import batch as kubernetes
from reference.schedulers.kueue.admission import Admission, Order
from reference.schedulers.kueue.binding import bind, is_below_admission
from reference.schedulers.kueue.reasons import why_backing_off, why_evicted, why_looping, why_no_quota
from reference.schedulers.kueue.state import State, WorkloadState
from reference.schedulers.kueue.victim_orders import OtherOutcome, order_caveats, other_outcomes
from reference.schedulers.limits import refuse_too_many_pods
from reference.schedulers.result import ScheduleResult

SUPPORTED_FEATURES: Final = kubernetes.SUPPORTED_FEATURES | {
    Feature.RESERVED,
    Feature.SHARES,
    Feature.FLAVORS,
    Feature.PREFERRED_TOPOLOGY,
}

_NO_TOPOLOGY: Final = "its flavor has no known Topology: kube-scheduler's PodGroup cycle chooses its domains"
_GROUPED: Final = "a pod set group gets the tightest domain that holds it: Kueue may choose other nodes"
LEFT_OUT: Final = (_NO_TOPOLOGY, _GROUPED)
"""The approximations of this policy. Each is a caveat of the gangs that it concerns."""


def schedule(cluster: Cluster, **options: object) -> ScheduleResult:
    """Admit and place the gangs of ``cluster``. Raises InputError for bad options and unsupported rules."""
    check_names("kueue", options, [TIE_SEED])
    kept = Kept()
    kept.apply_tie_seed(options)
    refuse(cluster, SUPPORTED_FEATURES, "kueue")
    refuse_too_many_pods(cluster)
    result, run = admit_and_bind(cluster, kept=kept)
    result = replace(result, caveats=(*result.caveats, *order_caveats(in_other_orders(cluster, run))))
    # An admission that was preempted again is not among those of the result.
    last_admission = {workload: position for position, workload in enumerate(run.order)}
    lasting = sorted(position for workload, position in last_admission.items() if workload.admission)
    refusals = tuple(
        (bisect.bisect_left(lasting, count), workload.name)
        for workload, count in run.refused_after.items()
        if not workload.admission
    )
    return replace(result, obstacles=Obstacles(refusals))


def admit(cluster: Cluster) -> tuple[Placement, Admission]:
    """Run Kueue alone: reserve quota and evict, but bind no pod. A backoff may end at any time, so it is ignored."""
    settings, limit = cluster.settings.kueue or KueueSettings(), None
    if settings.pods_ready and settings.pods_ready.block_admission:
        unready = _unready(cluster, (app.name for app in cluster.applications))
        limit = int(not any(each.admission and each.name in unready for each in settings.workloads))
    run = _admit(cluster, (), limit)
    if _required_topology(cluster).intersection(_without_domains(run)):  # only kube-scheduler can tell if they fit
        run = _admit(cluster, _required_topology(cluster), limit)
    return _with_quota(Placement((), (), evictions=tuple(sorted(_evictions(cluster, run)))), run), run


def bind_admitted(cluster: Cluster, kept: Kept | None = None) -> ScheduleResult:
    """Run kube-scheduler alone, on the waiting pods of the Workloads that have quota."""
    return bind(cluster, Admission(State(cluster), ()), (), kept)


def admit_and_bind(
    cluster: Cluster,
    withheld: Mapping[str, str] = {},
    kept: Kept | None = None,
    holders: tuple[Workload, ...] = (),
    slow: Order = (),
) -> tuple[ScheduleResult, Admission]:
    """Run both schedulers until nothing changes. ``withheld`` are Workloads to leave pending, with the reason."""
    settings, limit, required = cluster.settings.kueue or KueueSettings(), None, _required_topology(cluster)
    names, kept = {app.name for app in cluster.applications}, kept or Kept()
    left_out = {w.name: why_backing_off(w) for w in settings.workloads if w.backoff and w.name in names} | {**withheld}
    while True:
        run = _admit(cluster, left_out, limit, kept, holders, slow)
        evictions = tuple(_evictions(cluster, run))
        bound = bind(cluster, run, {each.victim for each in evictions}, kept)
        placed = bound.placement
        # Kueue reserves no quota for a Workload without a domain.
        failed = [name for name in _without_domains(run) if name in required and name in placed.pending]
        unready = _blocking(cluster, run, placed)
        if not failed:
            # Pods are placed in the order of admission, so the run up to the first unready Workload stays the same.
            stops = (run.order.index(each) + 1 if each in run.order else 0 for each in unready)
            if (limit := min(stops, default=None)) is None or limit >= len(run.order):
                break
        for name in failed:
            text = f"no topology domain has room: {placed.pending[name]}"
            left_out[name] = Reason(text, ReasonCode.NO_TOPOLOGY_DOMAIN)
    known = {**causes_of(placed.pending), **dict(_reasons(cluster, run, placed)), **causes_of(left_out)}
    blockers = [each.name for each in unready]
    placement = replace(
        _with_quota(placed, run),
        pending=kept.defer(known, lambda name: {name: why_no_quota(run, run.workloads[name], blockers)}),
        evictions=tuple(sorted((*evictions, *placed.evictions))),
    )
    caveats = (*_caveats(cluster, run), *bound.caveats)
    return ScheduleResult("kueue", placement, (*run.log, *bound.log), caveats, run.changes()), run


def in_other_orders(cluster: Cluster, run: Admission) -> list[OtherOutcome]:
    """Return what changes if the victims of ``run`` release their quota one after another."""
    if not run.uneven:
        return []
    left_out = {app.name for app in cluster.applications}.union(cluster.on_hold()) - run.workloads.keys()
    return other_outcomes(run, lambda slow: _admit(cluster, left_out, run.limit, slow=slow))


def is_queued_despite(hold: Reason) -> bool:
    """Return whether a hold concerns only the pods. Kueue ignores scheduling gates, ResourceQuotas and validation."""
    is_gated = hold.code is ReasonCode.GATED and not {"check", "annotation"} & hold.details.keys()
    return is_gated or not hold.details.keys().isdisjoint(("quota", "transient", "invalid_job"))


def outlasts_eviction(hold: Reason) -> bool:
    """Return whether the job stays active for Kueue, which takes back the quota only of a job that has stopped."""
    return not hold.details.keys().isdisjoint(("evicted", "invalid_job"))


def _with_quota(placement: Placement, run: Admission) -> Placement:
    return replace(placement, flavors=tuple(sorted(_reservations(run))), released=tuple(sorted(run.released)))


def _required_topology(cluster: Cluster) -> set[str]:
    return {app.name for app in cluster.applications if any(near.required for near in app.all_topology)}


def _admit(
    cluster: Cluster,
    withdrawn: Collection[str],
    limit: int | None,
    kept: Kept | None = None,
    holders: tuple[Workload, ...] = (),
    slow: Order = (),
) -> Admission:
    state, kept = State(cluster, holders), kept or Kept()
    flavors, skipped = state.flavors, {*withdrawn, *(each.name for each in state.holders())}
    managed = (app for app in cluster.applications if app.queue in flavors.queues or not cluster.settings.kueue)
    waiting = [
        kept.get(("workload", app.name), (app, flavors.workloads.get(app.name)), partial(flavors.workload, app))
        for app in managed
    ]
    # Kueue finds a wrong namespace only in the Workload's turn.
    for name, hold in cluster.on_hold().items():
        if (held := flavors.workloads.get(name)) and (is_queued_despite(hold) or not held.namespace_matches):
            waiting.append(held)
    queued = sorted((w for w in waiting if w.name not in skipped), key=lambda w: w.name)
    unstoppable = {name for name, hold in cluster.on_hold().items() if outlasts_eviction(hold)}
    run = Admission(state, queued, limit, slow, unstoppable)
    run.run()
    return run


def delays_readiness(gang: Application, missing: Iterable[str]) -> bool:
    """Return whether pods of these task groups keep a job from being ready. A RayJob is ready with its cluster."""
    names = set(missing)
    return not names or not names <= submitters(gang)


def _unready(cluster: Cluster, pending: Iterable[str]) -> set[str]:
    gangs, left = cluster.gangs(), {app.name: [g.name for g in app.task_groups] for app in cluster.applications}
    staged = {name for name, gang in gangs.items() if gang.controller and gang.controller.creation.has_stages}
    workloads = cluster.settings.kueue.workloads if cluster.settings.kueue else ()
    charged = gangs.keys() & {each.gang for quota in cluster.resource_quotas for each in quota.charges}
    refused = {name for name in charged if not submitters(gangs[name].definition)}
    unready = (staged | refused).intersection(each.name for each in workloads if each.has_uncreated_pods)
    return unready.union(
        cluster.on_hold(), (n for n in pending if delays_readiness(gangs[n].definition, left.get(n, ())))
    )


def _blocking(cluster: Cluster, run: Admission, placed: Placement) -> list[WorkloadState]:
    """Return the Workloads that stop all admission, because they have quota and some of their pods do not run."""
    if not (run.state.settings.pods_ready and run.state.settings.pods_ready.block_admission):
        return []
    unready = _unready(cluster, placed.pending)
    pods = Counter[str]()
    for cell in placed.assignments:
        pods[cell.application] += cell.count
    unready.update(name for name in pods.keys() & run.workloads if is_below_admission(run.workloads[name], pods[name]))
    return [each for each in run.state.holders() if each.name in unready]


def _without_domains(run: Admission) -> Iterator[str]:
    return (
        each.name
        for each in run.newly_admitted()
        if not any(a.domains for a in each.admission) and each.name not in run.released
    )


def _evictions(cluster: Cluster, run: Admission) -> Iterator[Eviction]:
    for pod in cluster.running:
        if (name := pod.application or pod.name) in run.released:
            victim = run.workloads[name]
            if (preemptor := run.preemptors[victim]) is None:
                yield Eviction(pod.name, "", EvictionRule.DRAIN)
            else:
                rule = EvictionRule.PREEMPT if preemptor.queue is victim.queue else EvictionRule.RECLAIM
                yield Eviction(pod.name, preemptor.name, rule)


def _reservations(run: Admission) -> Iterator[FlavorAssignment]:
    for each in run.newly_admitted():
        for own in each.admission:
            yield from (FlavorAssignment(each.name, own.name, *pair, own.count) for pair in own.flavors if pair[1])


def _reasons(cluster: Cluster, run: Admission, placed: Placement) -> Iterator[tuple[str, Reason | None]]:
    """The reason of a Workload that finds no quota is None, and left to ``why_no_quota``."""
    partial = {cell.application for cell in placed.partial}
    for each in (run.workloads[app.name] for app in cluster.applications if app.name in run.workloads):
        if each.name in (loop := run.loops.get(each.queue.path()[-1], [])):
            yield each.name, why_looping(loop)
        elif each.name in run.released:
            yield each.name, why_evicted(run, each)
        elif not each.admission:
            yield each.name, None
        elif each.name in placed.pending:
            why = placed.pending[each.name]
            is_quota = Reason.of(why).code is ReasonCode.QUOTA and "queue" in Reason.of(why).details
            admitted, size = (sum(pods.count for pods in sets) for sets in (each.admission, each.spec.pod_sets))
            quota = f"quota for {admitted} of {size} pods" if admitted < size else "quota"
            if is_quota:
                yield each.name, Reason.of(why)
            else:
                lack = "no nodes for its other pods" if each.name in partial else "no nodes"
                yield each.name, reworded(why, clauses(f"has {quota}, but {lack}", why)).with_gang_subject()


def _caveats(cluster: Cluster, run: Admission) -> Iterator[Caveat]:
    if cluster.applications and not run.state.settings.is_configured:
        assumed = "no fair sharing" if run.state.settings.pods_ready else "no fair sharing or waitForPodsReady"
        text = f"Kueue's Configuration is not in the input, so the defaults are assumed ({assumed})"
        yield Caveat("kueue-manager-config", text, effects=Effect.ASSUMES)
    for loop in run.loops.values():
        yield Caveat.of(
            CaveatCode.PREEMPTION_LOOP,
            f"{sample(loop)} are in a preemption loop: none of them keeps its quota",
            effects=Effect.NONE,
        )
    unassigned = set(_without_domains(run))
    for app in cluster.applications:
        each = run.workloads.get(app.name)
        if app.all_topology and app.name in unassigned:
            yield Caveat("topology", _NO_TOPOLOGY, app.name)
        elif each and not each.spec.admission and any(s.topology and s.topology.group for s in each.spec.pod_sets):
            yield Caveat("podSetGroupName", _GROUPED, app.name)


POLICY = Policy("kueue", schedule, SUPPORTED_FEATURES, accepts=("below_minimum", "pending_preemptor"))
