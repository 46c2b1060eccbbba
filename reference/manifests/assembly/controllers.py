"""Gives gangs and bound pods the controller of their workload."""

import functools
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster.controller import Controller
from reference.cluster.job_labels import REPLICATED_JOB
from reference.cluster.loss_rules import LossRules, PodLoss, either
from reference.cluster.pod_creation import PodCreation, Prerequisite
from reference.manifests.assembly.gangs import Part, pod_count
from reference.manifests.core.pods import Pod
from reference.manifests.workloads import Workload

_NO_CONTROLLER: Final = Controller(losses=LossRules(on_pod_loss=PodLoss.IGNORE))


def gang_controller(parts: Sequence[Part], pods: Sequence[Pod]) -> Controller | None:
    """Return the controller of a gang, with its rules restated for the task groups."""
    workload = next((pod.workload for pod in pods if pod.workload), None)
    if workload is None:
        return _NO_CONTROLLER if pods and all(pod.is_bare for pod in pods) else None
    controller = workload.controller
    creation, losses, limits = _creation(workload, parts), controller.losses, controller.limits
    if losses.backs_off_after and any(pod.workload is not workload for pod in pods):
        losses = replace(losses, backs_off_after=0)  # each Job counts its own failures
    if losses.by_task_group:
        losses = replace(losses, by_task_group=_loss_rules(losses, parts))
    if limits.deadline_awaits:
        limits = replace(limits, deadline_awaits=_awaited_groups(limits.deadline_awaits, parts, pods))
    return replace(controller, creation=creation, losses=losses, limits=limits)


def _creation(workload: Workload, parts: Sequence[Part]) -> PodCreation:
    roles = {pod_set.name for pod_set in workload.pod_sets if pod_set.starts_late}
    late = tuple(p.name for p in parts if p.pods and all(pod.is_template and pod.role in roles for pod in p.pods))
    creation = workload.controller.creation
    if creation.depends_on:
        creation = replace(creation, jobs=_replicated_jobs(workload, parts))
    if creation.prerequisites:
        creation = replace(creation, prerequisites=_prerequisites(workload, parts))
    return creation if late == creation.late else replace(creation, late=late)


def _replicated_jobs(workload: Workload, parts: Sequence[Part]) -> tuple[tuple[str, str], ...]:
    names = {each.name: each.selector[REPLICATED_JOB] for each in workload.pod_sets}
    order = {job: position for position, job in enumerate(names.values())}
    jobs = {(part.name, names[pod.role]) for part in parts for pod in part.pods if pod.role in names}
    return tuple(sorted(jobs, key=lambda each: (order[each[1]], each[0])))


def _prerequisites(workload: Workload, parts: Sequence[Part]) -> tuple[Prerequisite, ...]:
    """Return none if the gang lacks an awaited role. Its late pods then wait for all others of the workload."""
    sizes = {each.name: each.count for each in workload.pod_sets}
    by_role = {role: [part for part in parts if {pod.role for pod in part.pods} == {role}] for role in sizes}
    found: list[Prerequisite] = []
    for each in workload.controller.creation.prerequisites:
        (role,) = each.earlier
        if not (earlier := by_role[role]):
            return ()
        # A failed pod is not replaced, so it uses up one of the spare ones.
        failed = sizes[role] - sum(pod_count(part.pods) for part in earlier)
        restated = replace(each, earlier=tuple(part.name for part in earlier), spare=max(each.spare - failed, 0))
        found += (replace(restated, task=part.name) for part in by_role[each.task])
    return tuple(found)


def _awaited_groups(roles: Sequence[str], parts: Sequence[Part], pods: Sequence[Pod]) -> tuple[str, ...]:
    """A pod of another role is created only after the deadline has started."""
    if any(pod.role and pod.role not in roles and not pod.is_template for pod in pods):
        return ()
    return tuple(part.name for part in parts if any(pod.role in roles for pod in part.pods))


def _loss_rules(losses: LossRules, parts: Sequence[Part]) -> tuple[tuple[str, PodLoss, str], ...]:
    rules, by_group = {role: (loss, rule) for role, loss, rule in losses.by_task_group}, []
    if rules:
        for part in parts:
            own = sorted({pod.role or pod.labels.raw.get("volcano.sh/task-spec", "") for pod in part.pods} - {""})
            if not rules.keys().isdisjoint(own):
                reactions = [rules.get(role, (losses.on_pod_loss, losses.loss_rule)) for role in own]
                by_group.append((part.name, *either(reactions, "the role of the pod")))
    return tuple(by_group)


@functools.lru_cache(maxsize=1024)
def role_controller(controller: Controller, role: str) -> Controller | None:
    """Return the controller of a pod that is in no task group, or None if it only replaces the pod."""
    if controller == Controller():
        return None
    losses = replace(controller.losses, by_task_group=())
    for name, loss, rule in controller.losses.by_task_group:
        if name == role:
            return replace(controller, losses=replace(losses, on_pod_loss=loss, loss_rule=rule))
    return replace(controller, losses=losses)
