"""Simulates jobs that arrive, run and finish on a cluster."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from gangproof.analysis.support import Support
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from gangproof.api.about import AboutCluster
from gangproof.api.arguments import StrPath, with_checked_limits
from gangproof.api.inputs import Input, paths_of, policy_name, reading
from gangproof.files import check_file, write_text
from gangproof.systems import default_policy, installation_caveats, profile_of, stand_in_caveats
from reference.cluster import PODS, Caveat, Cluster, Node
from reference.cluster.edits import leaves
from reference.cluster.features import RULES, Feature, features, reduce_to
from reference.cluster.flavors import Flavors
from reference.cluster.status import Lifetime
from reference.errors import InputError, sample
from reference.framework import Policy, PolicyLike, get_policy, policy_names
from reference.framework.registry import is_external
from reference.manifests import LoadResult
from reference.parsing.files import find_files
from reference.simulation import OnlineScheduler, Run, Settings, Workload, make, simulate
from reference.simulation.log import lines
from reference.simulation.ray_autoscaler import RayAutoscaler
from reference.simulation.schedulers import simulated_features
from reference.simulation.settings_file import read_settings
from reference.simulation.snapshot import SnapshotRun, from_snapshot
from reference.simulation.traces import generate, read_trace

_PRESENT_SECONDS = 10


@dataclass(frozen=True, slots=True)
class Simulated(AboutCluster):
    """``run`` has the metrics, the jobs and the event log."""

    run: Run = field(repr=False)
    cluster: Cluster = field(repr=False)
    policy: str
    order: str
    strict: bool
    seed: int
    seconds: float
    caveats: tuple[Caveat, ...]
    warnings: tuple[str, ...]

    @property
    def snapshot(self) -> Cluster:  # type: ignore[override]
        """The same as ``cluster``."""
        return self.cluster


@with_checked_limits
def simulate_cluster(
    cluster: Input,
    policy: PolicyLike | None = None,
    *,
    options: Mapping[str, object] | None = None,
    trace: StrPath | None = None,
    order: str = "fifo",
    strict: bool = False,
    seed: int = 0,
    settings: StrPath | None = None,
    steps_per_second: int = 10,
    log: StrPath | None = None,
    system: str | None = None,
) -> Simulated:
    """Simulate the jobs of ``trace``, by default random ones, under a policy or the cluster's own scheduler."""
    policy = policy_name(policy)
    if log is not None:
        inputs = [] if isinstance(cluster, Cluster | LoadResult) else [f for f, _ in find_files(paths_of(cluster))]
        check_file(Path(log), [*inputs, *(Path(each) for each in (trace, settings) if each)])
    given = read_settings(None if settings is None else os.fspath(settings), seed)
    with reading(cluster, system) as loaded:
        stand_in = stand_in_caveats(loaded.cluster, default_policy(loaded.cluster)) if policy is None else ()
        policy = default_policy(loaded.cluster) if policy is None else policy
        chosen = get_policy(policy)
        in_model = _with_flags(chosen, options, order, strict=strict)
        is_live = in_model is not None and _needs_model(
            loaded.cluster, chosen, options, replays=trace is None and not given.generator.jobs
        )
        known = chosen.supported(options) - {Feature.COMPOSITE} if is_live else simulated_features(chosen, options)
        reduced, dropped = reduce_to(loaded.cluster, known, f"the simulation of {policy}")
    warnings = [*loaded.warnings, *dropped]
    caveats = [*(each for each in reduced.caveats if not each.gang), *(Caveat("policy", text) for text in dropped)]
    caveats += stand_in
    if is_live or trace is None:  # the cluster's gangs are the jobs, or their models
        support, gangs = Support(reduced, reduced.caveats), reduced.gangs()
        caveats += (each for each in reduced.caveats if each.gang in gangs and support.may_block(each, each.gang))
    caveats += installation_caveats(reduced, policy, lambda: chosen.run(reduced, options).placement)
    if trace is not None:
        found = read_trace(os.fspath(trace), reduced, steps_per_second)
        workload = found.workload
        warnings += map(str, found.warnings)
    else:
        workload = generate(reduced, given.generator, seed) if given.generator.jobs or not is_live else Workload(())
    scheduler: OnlineScheduler
    if in_model and (is_live or _adapter_differs(reduced, chosen, options, workload)):
        present = reduced if is_live else _without_waiting(reduced)
        analysis = Analysis(present, *in_model)
        if policy == default_policy(reduced) and not options:
            caveats += analysis.contradictions(Budget(_PRESENT_SECONDS, sys.maxsize))
        may_evict = _may_lose_services(analysis, workload, given.settings)
        start = from_snapshot(analysis.model, given.generator.duration_ms, seed, may_evict=may_evict)
        if not start.jobs and not workload.jobs and trace is None:
            others = [*start.held, *(f"{name} never ends" for name in start.staying)]
            what = f"no gang that can start and finish ({sample(others, 3)})" if others else "no gang"
            raise InputError(what, "batch work in the cluster, or a trace", where="trace")
        empty, scheduler, workload = (
            start.cluster,
            start.scheduler,
            replace(workload, jobs=(*start.jobs, *workload.jobs)),
        )
        caveats += _assumptions(start, given.generator.duration_ms)
        if "release_ms" in chosen.simulator_flags and (given.release_ms or profile_of(policy) is None):
            what = "the release of a placeholder" if profile_of(policy) else f"a placeholder timeout of {policy}"
            caveats.append(Caveat("policy", f"in a run that starts from the snapshot, {what} takes no time"))
    else:
        empty = reduced
        scheduler = make(policy, reduced, order, strict=strict, release_ms=given.release_ms, options=options)
        if reduced.running:
            caveats.append(Caveat("running pods", "the pods that run in the input are assumed never to end"))
        if reduced.settings.kueue is not None and policy != "kueue":
            caveats.append(Caveat("kueue", "a simulation adds up the quotas of all flavors and uses no queue policies"))
    warnings += _missing_resources(reduced, workload, given.settings)
    warnings += _missing_labels(reduced, workload, given.settings)
    scaling = given.settings.autoscaler
    if scaling and any(near.required for job in workload.jobs for near in job.application.all_topology):
        warnings.append("the autoscaler ignores required topology: a gang may wait for nodes of one domain")
    started = time.monotonic()
    run = simulate(empty, workload, scheduler, given.settings, RayAutoscaler(scaling) if scaling else None)
    seconds = time.monotonic() - started
    if log is not None:
        head = {"policy": policy, "order": order, "strict": strict, "seed": seed}
        write_text(Path(log), (line + "\n" for line in lines(head, run.log)))
    return Simulated(run, reduced, policy, order, strict, seed, seconds, tuple(caveats), tuple(warnings))


def _with_flags(
    policy: Policy, options: Mapping[str, object] | None, order: str, *, strict: bool
) -> tuple[str, Mapping[str, object] | None] | None:
    """Return the policy and options that do in the model what the flags do in an adapter, or None if there are none."""
    flags = {name for name, is_given in (("order", order != "fifo"), ("strict", strict)) if is_given}
    if not flags:
        return policy.name, options
    name = policy.name + f"-by-{order}" * ("order" in flags)
    if is_external(policy.name) or not flags <= policy.simulator_flags or name not in policy_names():
        return None
    return name, {"strict": strict, **(options or {})}


def _needs_model(cluster: Cluster, policy: Policy, options: Mapping[str, object] | None, *, replays: bool) -> bool:
    """Return whether the run needs more than a policy's own adapter, which is faster but starts from an idle cluster.

    With ``replays``, the jobs are the cluster's own gangs.
    """
    if any(pod.lifetime is not Lifetime.SERVICE for pod in cluster.running):
        if cluster.system or cluster.statuses or replays:  # otherwise they are the background load of a trace
            return True
    if any(map(leaves, cluster.foreign)) or cluster.resource_quotas:
        return True
    rules = features(cluster) & RULES & policy.supported(options) - {Feature.COMPOSITE}
    is_own = bool(cluster.system) and policy.name == default_policy(cluster)
    return (is_own and replays) or not rules <= simulated_features(policy, options)


def _adapter_differs(
    cluster: Cluster, policy: Policy, options: Mapping[str, object] | None, workload: Workload
) -> bool:
    """Return whether a policy's adapter could contradict the model on a cluster that has only services.

    No adapter evicts them. That of kube-scheduler also counts pending pods against a queue, unlike an ElasticQuota.
    """
    if not cluster.system or policy.name != default_policy(cluster):
        return False
    if not policy.simulator or (policy.name == "kubernetes" and any(queue.maximum for queue in cluster.queues)):
        return True
    highest = max((job.application.priority for job in workload.jobs), default=0)
    is_outranked = any(pod.priority < highest for pod in (*cluster.running, *cluster.foreign))
    if not is_outranked and (policy.name == "kubernetes" or not cluster.running):
        return False
    rules = Analysis(cluster, policy.name, options).rules
    return rules is None or rules.evicts()


def _may_lose_services(analysis: Analysis, workload: Workload, settings: Settings) -> bool:
    """Return whether a service may be evicted or lose its node, so that a job can take its room."""
    rules, cluster = analysis.rules, analysis.cluster
    if rules is None or rules.evicts():
        return True
    # A node returns with the pods that are outside the queues, unless their controller has given up the workload.
    loses_nodes = settings.node_mtbf_ms or any(not change.node for change in workload.node_changes)
    fragile = (*cluster.running, *(pod for pod in cluster.foreign if pod.controller))
    if loses_nodes and any(pod.lifetime is not Lifetime.BATCH for pod in fragile):
        return True
    if (kueue := cluster.settings.kueue) is None or not rules.evicts_outside_queues:
        return False
    # Kueue's rules ask only whether a gang of the snapshot can lose a part of its pods.
    services = [pod for pod in (*cluster.running, *cluster.foreign) if pod.lifetime is not Lifetime.BATCH]
    names, flavors = {pod.application for pod in services}, Flavors(kueue)
    queued = [each for each in kueue.workloads if each.name in names]
    if any(kueue.preempts or each.is_evicted for each in queued):
        return True
    new = map(flavors.workload, (*cluster.applications, *(job.application for job in workload.jobs)))
    highest = max((own.pod_priority for each in (*kueue.workloads, *new) for own in each.pod_sets), default=0)
    victims = (*(pod.priority for pod in services), *(own.pod_priority for each in queued for own in each.pod_sets))
    return any(priority < highest for priority in victims)


def _without_waiting(cluster: Cluster) -> Cluster:
    """The waiting gangs are only the models of generated jobs."""
    bound = {pod.application for pod in cluster.running}
    return replace(cluster, applications=(), statuses=tuple(each for each in cluster.statuses if each.name in bound))


def _assumptions(start: SnapshotRun, duration_ms: int) -> Iterator[Caveat]:
    if start.jobs:
        text = f"the input has no durations, so they are drawn with a mean of {duration_ms // 1000} s"
        yield Caveat("durations", f"{text} (generator.duration_ms in --settings)")
    if start.held:
        yield Caveat("on hold", f"not counted as jobs: {sample(list(start.held), 3)}")
    if start.staying:
        yield Caveat("services", f"assumed never to end, and not counted as jobs: {sample(list(start.staying))}")


def _missing_resources(cluster: Cluster, workload: Workload, settings: Settings) -> list[str]:
    """Warn about resources that jobs need and no node has. The usual cause is a misspelt column."""
    kinds = settings.autoscaler.node_types if settings.autoscaler else ()
    offered = {name for node in _all_nodes(cluster, workload) for name in node.capacity}
    offered |= {name for kind in kinds for name in kind.resources}
    asked = {name for job in workload.jobs for name, amount in job.application.placeholder_ask.items() if amount}
    have = ", ".join(sorted(offered)) or "nothing"
    return [
        f"no node has {name!r}, so the jobs that ask for it never start; nodes have {have}"
        for name in sorted(asked - offered - {PODS})
    ]


def _missing_labels(cluster: Cluster, workload: Workload, settings: Settings) -> list[str]:
    """Warn about labels of a required topology that no node has."""
    kinds = settings.autoscaler.node_types if settings.autoscaler else ()
    offered = {key for node in _all_nodes(cluster, workload) for key in node.labels}
    offered |= {key for kind in kinds for key in kind.labels}
    asked = {
        key for job in workload.jobs for near in job.application.all_topology if near.required for key in near.keys
    }
    return [
        f"no node has the label {key!r}, so pods whose topology requires it never start"
        for key in sorted(asked - offered)
    ]


def _all_nodes(cluster: Cluster, workload: Workload) -> list[Node]:
    return [*cluster.nodes, *(change.node for change in workload.node_changes if change.node)]
