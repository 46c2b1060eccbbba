"""Decides whether a simulation needs the cluster model, or can use the policy's quicker adapter.

An adapter starts from an idle cluster and knows only plain gangs. The model can start from a snapshot's running work,
evict its services, and follow each job's controller, but it is many times slower. So a trace on idle nodes runs in
the adapter, and the same trace beside a running training job runs in the model.
"""

from collections.abc import Mapping
from typing import NamedTuple

from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification.analysis import Analysis
from gangproof.inputs.setups import without_config
from gangproof.inputs.simulation_input import SimulationInput
from gangproof.placements.simulate.choice import Choice, knows_durations
from reference.cluster import Cluster
from reference.cluster.edits import is_expected_to_finish
from reference.cluster.features import RULES, Feature, features
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import KueueSettings
from reference.cluster.status import Lifetime
from reference.framework import Policy, get_policy, policy_names
from reference.framework.registry import is_external
from reference.simulation import Settings, Workload
from reference.simulation.schedulers import simulated_features
from reference.simulation.templates import Templates, split_kind


class ModelPolicy(NamedTuple):
    """A policy as the model runs it. The model has no flags, so ``--order size`` becomes ``first-fit-by-size``."""

    name: str
    options: Mapping[str, object] | None


def model_policy(policy: Policy, options: Mapping[str, object] | None, choice: Choice) -> ModelPolicy | None:
    """Return what does in the model what the flags of ``choice`` do in an adapter, or None if nothing does."""
    flags = set()
    if choice.order != "fifo":
        flags.add("order")
    if choice.strict:
        flags.add("strict")
    if not flags:
        return ModelPolicy(policy.name, options)
    name = f"{policy.name}-by-{choice.order}" if "order" in flags else policy.name
    if is_external(policy.name) or not flags <= policy.simulator_flags or name not in policy_names():
        return None
    return ModelPolicy(name, {"strict": choice.strict, **(options or {})})


def starts_from_snapshot(read: SimulationInput, choice: Choice) -> bool:
    """Return whether the snapshot's work is there at time 0.

    Without a trace, every policy gets the waiting jobs of a scheduler's cluster as they are. So a policy's figures do
    not depend on which other policies are compared with it.
    """
    has_waiting_jobs = read.replays and bool(read.cluster.system) and _only_jobs_wait(read.cluster)
    if knows_durations(choice.policy):
        return has_waiting_jobs or has_live_work(read.cluster, replays=read.replays)
    chosen = get_policy(default_policy(read.cluster) if choice.policy is None else choice.policy)
    _, options = split_kind(chosen.name, without_config(chosen.name, choice.options))
    if model_policy(chosen, options, choice) is None:
        return False
    if has_waiting_jobs or has_live_work(read.cluster, replays=read.replays):
        return True
    is_own = bool(read.cluster.system) and chosen.name == default_policy(read.cluster)
    if is_own and read.replays:
        return True
    rules_in_model = features(read.cluster) & RULES & (chosen.supported(options) - {Feature.COMPOSITE})
    return not rules_in_model <= simulated_features(chosen, options)


def _only_jobs_wait(cluster: Cluster) -> bool:
    """A waiting service has no duration, so only the cluster's own scheduler can take it as it is."""
    gangs = cluster.gangs()
    lifetimes = {gangs[gang.name].lifetime for gang in cluster.applications}
    return bool(lifetimes) and lifetimes.isdisjoint({Lifetime.SERVICE, Lifetime.UNCERTAIN})


def has_live_work(cluster: Cluster, *, replays: bool) -> bool:
    """Return whether the run needs the model. An adapter is faster, but starts from an idle cluster.

    With ``replays``, the jobs are the cluster's own gangs.
    """
    if any(pod.lifetime is not Lifetime.SERVICE for pod in cluster.running):
        if cluster.system or cluster.statuses or replays:  # otherwise they are the background load of a trace
            return True
    return any(map(is_expected_to_finish, cluster.foreign)) or bool(cluster.resource_quotas)


def adapter_differs(cluster: Cluster, policy: Policy, options: Mapping[str, object] | None, workload: Workload) -> bool:
    """Return whether a policy's adapter could contradict the model on a cluster that has only services.

    No adapter evicts them. That of kube-scheduler also counts pending pods against a queue, unlike an ElasticQuota.
    """
    if policy.name == "kueue" and cluster.settings.kueue is not None:
        return True
    if not cluster.system or policy.name != default_policy(cluster):
        return False
    if not policy.simulator or (policy.name == "kubernetes" and any(queue.maximum for queue in cluster.queues)):
        return True
    highest = max((job.application.priority for job in workload.jobs), default=0)
    is_outranked = any(pod.priority < highest for pod in (*cluster.running, *cluster.foreign))
    if not is_outranked and (policy.name == "kubernetes" or not cluster.running):
        return False
    rules = Analysis(cluster, policy.name, options).proofs.rules
    return rules is None or rules.evicts()


def controllers_differ(
    templates: Templates, policy: Policy, options: Mapping[str, object], workload: Workload, settings: Settings
) -> bool:
    """Return whether a job's controller may do something that only the model has, such as react to a lost pod."""
    copies = [job for job in workload.jobs if templates.workload(job)]
    if not copies:
        return False
    if settings.node_mtbf_ms or any(map(templates.needs_model, copies)):
        return True
    rules = Analysis(templates.cluster, policy.name, options).proofs.rules
    return rules is None or rules.evicts()


def may_lose_services(analysis: Analysis, workload: Workload, settings: Settings) -> bool:
    """Return whether a service may be evicted or lose its node, so that a job can take its room."""
    rules, cluster = analysis.proofs.rules, analysis.cluster
    if rules is None or rules.evicts():
        return True
    # A node returns with the pods that are outside the queues, unless their controller has given up the workload.
    loses_nodes = settings.node_mtbf_ms or any(not change.node for change in workload.node_changes)
    fragile = (*cluster.running, *(pod for pod in cluster.foreign if pod.controller))
    if loses_nodes and any(pod.lifetime is not Lifetime.BATCH for pod in fragile):
        return True
    if (kueue := cluster.settings.kueue) is None or not rules.evicts_outside_queues:
        return False
    return _may_evict_services(cluster, kueue, workload)


def _may_evict_services(cluster: Cluster, kueue: KueueSettings, workload: Workload) -> bool:
    """Kueue's rules ask only whether a gang of the snapshot can lose a part of its pods, so check the services here."""
    services = [pod for pod in (*cluster.running, *cluster.foreign) if pod.lifetime is not Lifetime.BATCH]
    service_names = {pod.application for pod in services}
    queued_services = [stored for stored in kueue.workloads if stored.name in service_names]
    if any(kueue.preempts or service.is_evicted for service in queued_services):
        return True
    # Otherwise only kube-scheduler can evict them, for a pod of higher priority.
    gangs = (*cluster.applications, *(job.application for job in workload.jobs))
    preemptors = (*kueue.workloads, *map(Flavors(kueue).workload, gangs))
    highest = max((pod_set.pod_priority for preemptor in preemptors for pod_set in preemptor.pod_sets), default=0)
    priorities = [pod.priority for pod in services]
    priorities += [pod_set.pod_priority for service in queued_services for pod_set in service.pod_sets]
    return any(priority < highest for priority in priorities)
