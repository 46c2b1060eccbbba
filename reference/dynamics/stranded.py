"""Finds started work whose next pod may find no node. That pod keeps its quota after the others have ended."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from reference.cluster.controller import Needs
from reference.cluster.status import Lifetime
from reference.dynamics.model import Model
from reference.dynamics.pods import refreshed
from reference.dynamics.state import Gang, State
from reference.dynamics.variants import after_bound_pods, services, without
from reference.dynamics.workloads import workloads_of

_MAX_CYCLES: Final = 64
"""Services that evict each other could take more. There is no time limit, so that load changes no answer."""


def mark_stranded(model: Model) -> None:
    """Deprecated: pass ``stranded(model)`` to a new model as ``uncertain``."""
    model.workloads.update(workloads_of(model.cluster, stranded(model)))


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
    first, quotas = model.snapshot, model.cluster.resource_quotas
    gangs = {each.gang for quota in quotas for each in quota.charges}
    pods = {name for quota in quotas for name, _ in quota.pods}
    for name, (members, others) in first.members.items():
        workload = model.workloads[name]
        if workload.lifetime is not Lifetime.BATCH:
            continue
        for gang in (each for each in members if each.pods):
            if gang.name in gangs or (model.scheduler.has_admission and gang.status.holds_quota):
                groups = [*gang.waiting] if workload.may_need is not Needs.ALL_PODS else []
                if gang.status.controller and gang.status.controller.has_later_pods:
                    groups = [group.name for group in gang.definition.task_groups]
                if groups:
                    yield after_bound_pods(model, replace(gang, waiting=dict.fromkeys(groups, 1), uncreated={}))
        pod = next((p for p in others if p.name in pods and p.controller and p.controller.has_later_pods), None)
        if pod and (later := model.controllers.recreated(first, name, pod)):
            yield refreshed(replace(later, waiting={"pod": 1}, uncreated={}), model.labels)
