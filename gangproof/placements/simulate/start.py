"""Turns an input and a policy into the cluster, the jobs and the scheduler with which a run starts.

There are three kinds of start. A baseline such as `easy`, or `optimal`, is told the durations. Any other policy runs
in its adapter or in the cluster model, as `needs_model` decides. In each, the rules that the policy lacks are dropped
first, and what is dropped or assumed becomes a caveat.
"""

import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Final

from gangproof.analysis.profiles.registry import default_policy, installation_caveats, stand_in_caveats, system_of
from gangproof.analysis.support import Support
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.inputs.simulation_input import SimulationInput
from gangproof.placements.simulate.choice import OPTIMAL, Choice, knows_durations
from gangproof.placements.simulate.needs_model import (
    adapter_differs,
    controllers_differ,
    has_live_work,
    may_lose_services,
    model_policy,
)
from reference.cluster import Caveat, Cluster
from reference.cluster.cards import device_resources, with_whole_cards
from reference.cluster.features import RULES, Feature, features
from reference.cluster.fewer_features import reduce_to
from reference.errors import InputError, sample
from reference.framework import Policy, get_policy
from reference.framework.registry import is_external
from reference.simulation import OnlineScheduler, Settings, Workload, make
from reference.simulation.caveats import DURATIONS
from reference.simulation.default_quota import needs_default_quota
from reference.simulation.schedulers import simulated_features
from reference.simulation.schedulers.baselines import BaselineScheduler
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from reference.simulation.settings_file import SettingsFile
from reference.simulation.snapshot import SnapshotRun, from_snapshot
from reference.simulation.templates import Templates, WorkloadKind, split_kind
from reference.simulation.traces import generate

_TIME_LIMIT: Final = 60
"""The default seconds of `optimal`, as for `compare`."""
_PRESENT_SECONDS: Final = 10
"""For the check that the model agrees with what the snapshot shows. It only adds caveats, so it may be cut short."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Start:
    """The arguments of the engine's ``simulate``, and what the answer needs to know of their making."""

    cluster: Cluster
    workload: Workload
    scheduler: OnlineScheduler
    reduced: Cluster
    """The input without the rules that the policy lacks. Unlike ``cluster``, it still has the snapshot's work."""
    dropped: Sequence[str]
    """A sentence on each of those rules."""
    caveats: Sequence[Caveat]
    bound: Fraction | None = None
    """Under `optimal`, the proved lower bound on the mean completion time."""


def start_of(read: SimulationInput, choice: Choice, policy: str, settings: Settings, *, is_live: bool) -> Start:
    """Return the start of ``policy``, which is the name of ``choice``. A live run begins with the snapshot's work."""
    if not knows_durations(policy):
        return _start_policy(read, choice, get_policy(policy), settings, is_live=is_live)
    replayed = _replayed_jobs(read, settings) if is_live else None
    if is_live and replayed is None:
        what = f"{policy} needs the duration of every job, and cannot start from a snapshot's running work or rules"
        raise InputError(f"{what}; give it only nodes, queues and services, and a trace or gangs that wait", "")
    return _start_with_durations(read, choice, policy, settings, replayed)


def _replayed_jobs(read: SimulationInput, settings: Settings) -> Workload | None:
    """Return the jobs that the cluster's own scheduler gets from the snapshot, so that a baseline can get the same.

    The result is None unless the snapshot's work is only gangs that wait, and that will end.
    """
    cluster = read.cluster
    if not (cluster.system and read.replays) or has_live_work(cluster, replays=True):
        return None
    policy = default_policy(cluster)
    cluster, _ = reduce_to(cluster, BaselineScheduler.knows, policy)
    templates = _templates(cluster, policy, WorkloadKind.PLAIN, is_live=True)
    snapshot = _from_snapshot(read, Analysis(cluster, policy, None), Workload(()), settings, templates)
    has_waiting_service = any(app.name in snapshot.staying for app in cluster.applications)
    return None if has_waiting_service else Workload(tuple(snapshot.jobs))


def _start_with_durations(
    read: SimulationInput, choice: Choice, policy: str, settings: Settings, replayed: Workload | None
) -> Start:
    cluster = read.cluster if read.trace is None else replace(read.cluster, applications=(), statuses=())
    if policy == OPTIMAL:
        _refuse_for_optimum(cluster, choice)
    reduced, dropped = reduce_to(cluster, BaselineScheduler.knows, f"the simulation of {policy}")
    caveats = [*_caveats(reduced, dropped, has_gangs=read.trace is None), *_adapter_caveats(reduced, policy)]
    workload = read.trace if replayed is None else replayed
    if workload is None:
        workload = generate(reduced, read.given.generator, settings.seed)
    scheduler: OnlineScheduler
    bound = None
    if policy == OPTIMAL:
        from solver_placement.over_time import PlannedScheduler, best_schedule

        time_limit = _TIME_LIMIT if choice.time_limit is None else choice.time_limit
        best = best_schedule(reduced, workload, settings, time_limit)
        scheduler = PlannedScheduler(best.schedule)
        bound = best.mean_bound
    else:
        scheduler = make(policy, reduced, choice.order, strict=choice.strict, options=choice.options)
    return Start(
        cluster=reduced,
        workload=workload,
        scheduler=scheduler,
        reduced=reduced,
        dropped=dropped,
        caveats=caveats,
        bound=bound,
    )


def _refuse_for_optimum(cluster: Cluster, choice: Choice) -> None:
    """A policy may drop a rule with a caveat. The optimum would then be that of another problem."""
    for flag, is_given in (("order", choice.order != "fifo"), ("strict", choice.strict), ("option", choice.options)):
        if is_given:
            raise InputError(f"optimal does not support --{flag}", "")
    unknown = sorted(rule.value for rule in features(cluster) & (RULES - BaselineScheduler.knows))
    if unknown:
        raise InputError(f"optimal does not support {', '.join(unknown)}", "")


def _start_policy(read: SimulationInput, choice: Choice, chosen: Policy, settings: Settings, *, is_live: bool) -> Start:
    policy = chosen.name if choice.policy is None else choice.policy
    kind, options = split_kind(chosen.name, choice.options)
    in_model = model_policy(chosen, options, choice)
    if is_live and in_model is None:
        raise InputError(f"with these flags, {policy} cannot start from the snapshot as the other policies do", "")

    known = chosen.supported(options) - {Feature.COMPOSITE} if is_live else simulated_features(chosen, options)
    reduced, dropped = reduce_to(read.cluster, known, f"the simulation of {policy}")
    stand_in = stand_in_caveats(read.cluster, policy) if choice.policy is None else ()
    caveats = _caveats(reduced, dropped, stand_in, has_gangs=is_live or read.trace is None)
    caveats += installation_caveats(reduced, policy, lambda: chosen.run(reduced, options).placement)

    if read.trace is not None:
        workload = read.trace if Feature.DEVICES in known else _with_whole_cards(read.trace, read.cluster)
    elif is_live and read.replays:
        workload = Workload(())  # the snapshot has all the jobs
    else:
        workload = generate(reduced, read.given.generator, settings.seed)

    templates = _templates(reduced, policy, kind, is_live=is_live)
    if in_model is not None and (
        is_live
        or adapter_differs(reduced, chosen, options, workload)
        or controllers_differ(templates, chosen, options, workload, settings)
    ):
        analysis = Analysis(reduced if is_live else _without_waiting(reduced), in_model.name, in_model.options)
        if policy == default_policy(reduced) and not options:
            caveats += analysis.contradictions(Budget(_PRESENT_SECONDS, sys.maxsize))
        snapshot = _from_snapshot(read, analysis, workload, settings, templates)
        caveats += _assumptions(snapshot, chosen, read.given)
        cluster = snapshot.cluster
        workload = replace(workload, jobs=(*snapshot.jobs, *workload.jobs))
        scheduler = snapshot.scheduler if options else _quickest(snapshot.scheduler, analysis.cluster, workload)
    else:
        caveats += _adapter_caveats(reduced, policy)
        cluster = reduced
        scheduler = make(
            policy,
            reduced,
            choice.order,
            strict=choice.strict,
            release_ms=read.given.release_ms,
            options=choice.options,
        )
        if needs_default_quota(reduced, chosen.name):
            scheduler = _quickest(scheduler, _without_waiting(reduced), workload)
    return Start(
        cluster=cluster, workload=workload, scheduler=scheduler, reduced=reduced, dropped=dropped, caveats=caveats
    )


def _from_snapshot(
    read: SimulationInput, analysis: Analysis, workload: Workload, settings: Settings, templates: Templates
) -> SnapshotRun:
    """Turn the snapshot's work into jobs. Raises InputError if nothing at all would run."""
    may_evict = may_lose_services(analysis, workload, settings)
    mean_duration = read.given.generator.duration_ms
    snapshot = from_snapshot(analysis.model, mean_duration, settings.seed, may_evict=may_evict, templates=templates)
    if not snapshot.jobs and not workload.jobs and read.trace is None:
        others = [*snapshot.held, *(f"{name} never ends" for name in snapshot.staying)]
        what = f"no gang that can start and finish ({sample(others, 3)})" if others else "no gang"
        raise InputError(f"there is nothing to simulate, because the input has {what}. Add batch jobs, or a trace", "")
    return snapshot


def _quickest(scheduler: OnlineScheduler, cluster: Cluster, workload: Workload) -> OnlineScheduler:
    """Put Kueue's adapter in front of its transition model."""
    if not isinstance(scheduler, DynamicsScheduler) or scheduler.name != "kueue" or is_external(scheduler.name):
        return scheduler
    from gangproof.systems.kueue.simulation import with_adapter  # other policies start faster without it

    return with_adapter(scheduler, cluster, workload)


def _templates(cluster: Cluster, policy: str, kind: WorkloadKind, *, is_live: bool) -> Templates:
    """Jobs follow their controllers under the cluster's own scheduler. To any other policy they are plain gangs."""
    if policy != "volcano":
        kind = WorkloadKind.PLAIN
    elif kind is WorkloadKind.VOLCANO_JOB and is_live and cluster.settings.volcano is None:
        raise InputError("workload=volcano-job cannot start from the running work of a cluster without Volcano", "")
    is_own = bool(cluster.system) and policy == default_policy(cluster)
    return Templates(cluster if is_own else replace(cluster, applications=(), statuses=()), kind)


def _with_whole_cards(workload: Workload, cluster: Cluster) -> Workload:
    if not (names := device_resources(cluster.nodes)):
        return workload
    jobs = (replace(job, application=with_whole_cards(job.application, names)) for job in workload.jobs)
    return replace(workload, jobs=tuple(jobs))


def _without_waiting(cluster: Cluster) -> Cluster:
    """The waiting gangs are only the models of generated jobs."""
    bound = {pod.application for pod in cluster.running}
    statuses = tuple(status for status in cluster.statuses if status.name in bound)
    return replace(cluster, applications=(), statuses=statuses)


def _caveats(cluster: Cluster, dropped: Sequence[str], more: Sequence[Caveat] = (), *, has_gangs: bool) -> list[Caveat]:
    """``has_gangs`` says that the cluster's gangs are the jobs, or their models."""
    caveats = [
        *(caveat for caveat in cluster.caveats if not caveat.gang),
        *(Caveat("policy", text) for text in dropped),
        *more,
    ]
    if has_gangs:
        support, gangs = Support(cluster, cluster.caveats), cluster.gangs()
        caveats += (
            caveat for caveat in cluster.caveats if caveat.gang in gangs and support.may_block(caveat, caveat.gang)
        )
    return caveats


def _adapter_caveats(cluster: Cluster, policy: str) -> Iterator[Caveat]:
    if cluster.running:
        yield Caveat("running pods", "the pods that run in the input are assumed never to end")
    if cluster.settings.kueue is not None and policy != "kueue":
        yield Caveat(
            "kueue", f"{policy} adds up the quotas of all flavors, and ignores their nodes and the queue policies"
        )


def _assumptions(start: SnapshotRun, policy: Policy, given: SettingsFile) -> Iterator[Caveat]:
    if start.jobs:
        text = (
            "the input has no durations, so each gang runs for a random time with a mean of "
            f"{given.generator.duration_ms // 1000} s"
        )
        yield Caveat(DURATIONS, f"{text} (the setting generator.duration_ms)")
    if start.held:
        yield Caveat("on hold", f"these gangs are on hold, and are not counted as jobs: {sample(list(start.held), 3)}")
    if start.staying:
        yield Caveat(
            "services",
            f"these services are assumed never to end, and are not counted as jobs: {sample(list(start.staying))}",
        )
    is_reference = system_of(policy.name) is not None
    if "release_ms" in policy.simulator_flags and (given.release_ms or not is_reference):
        what = "the release of a placeholder" if is_reference else f"a placeholder timeout of {policy.name}"
        yield Caveat("policy", f"in a run that starts from the snapshot, {what} takes no time")
