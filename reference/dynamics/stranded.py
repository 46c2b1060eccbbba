"""Finds started work whose next pod may find no node. That pod keeps its quota after the others have ended."""

import itertools
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster import Cluster
from reference.cluster.controller import Needs
from reference.cluster.status import Lifetime
from reference.dynamics.model import Model
from reference.dynamics.state import Gang, State
from reference.dynamics.variants import after_bound_pods, services, without

_MAX_CYCLES: Final = 64
"""Services that evict each other could take more. There is no time limit, so that load changes no answer."""


def stranded(model: Model) -> set[str]:
    """Return the started workloads whose next pods the scheduler does not place beside the services."""
    first, left = model.snapshot, list(_next_pods(model))
    idle = _settled(model, without(first, first.members.keys() - services(model, first))) if left else first
    while left and idle.is_idle:  # pods that find room together also find it one by one
        after = _settled(model, idle.with_gangs(left).changed()).gangs
        unplaced = [gang for gang in left if gang.name not in after or after[gang.name].waiting]
        if len(unplaced) == len(left):
            break
        left = unplaced
    return {gang.workload for gang in left}


def _settled(model: Model, state: State) -> State:
    *_, last = itertools.islice(model.cycles(state), _MAX_CYCLES)
    return last


def _next_pods(model: Model) -> Iterator[Gang]:
    """Yield the started gangs that count against a quota, with one pod of each task group that has more to come."""
    for gang in limited_jobs(model):
        groups = [*gang.waiting] if model.workloads[gang.workload].may_need is not Needs.ALL_PODS else []
        if has_later_pods(gang):
            groups = [group.name for group in gang.definition.task_groups]
        if groups and (gang.pods or gang.name not in model.snapshot.gangs):
            yield after_bound_pods(model, replace(gang, waiting=dict.fromkeys(groups, 1), uncreated={}))


def has_later_pods(gang: Gang) -> bool:
    """Return whether its controller creates more pods when the present ones have succeeded."""
    return gang.status.controller is not None and gang.status.controller.creation.has_later_pods


def limited_jobs(model: Model) -> Iterator[Gang]:
    """Yield the batch gangs whose waiting pods keep a quota. A gang of one pod stands for a Job without a gang."""
    first, quotas, kueue = model.snapshot, model.cluster.resource_quotas, model.cluster.settings.kueue
    gangs = {each.gang for quota in quotas for each in quota.charges}
    if model.scheduler.has_admission:
        gangs.update(each.name for each in (kueue.workloads if kueue else ()))
        gangs.update(name for name, gang in first.gangs.items() if gang.status.holds_quota)
    pods, gated = {name for quota in quotas for name, _ in quota.pods}, _with_application_limits(model.cluster)
    for name, (members, others) in first.members.items():
        if model.workloads[name].lifetime is not Lifetime.BATCH:
            continue
        yield from (g for g in members if g.name in gangs or (g.definition.queue in gated and has_later_pods(g)))
        limited = (pod for pod in others if pod.name in pods or pod.queue in gated)
        pod = next((pod for pod in limited if pod.controller and pod.controller.creation.has_later_pods), None)
        if pod and (later := model.controllers.losses.recreated(first, name, pod)):
            yield later


def _with_application_limits(cluster: Cluster) -> set[str]:
    """Return the queues under a limit that their applications can exceed."""
    apps = {(gang.definition.queue, gang.definition.counts_as) for gang in cluster.gangs().values()}
    apps.update((pod.queue, pod.application or pod.name) for pod in cluster.running)
    counts, found = Counter(queue for queue, _ in apps), set[str]()
    for queue in cluster.queues:
        if limits := list(filter(None, (queue.max_applications, *(each.applications for each in queue.limits)))):
            names = [each.name for each in queue.walk()]
            found.update(names if sum(counts[name] for name in names) > min(limits) else ())
    return found
