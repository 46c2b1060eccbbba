"""The harm that a change does to what YuniKorn keeps only in memory, and that no snapshot shows."""

from collections.abc import Sequence
from functools import cache

from gangproof.analysis.editing.steps import ApplyPhase
from gangproof.systems.remedies.setting import SettingChange
from reference.cluster import Cluster, Constraints, Queue, Resources, total
from reference.cluster.progress import partly_placed
from reference.errors import series


def reserving_gangs(cluster: Cluster) -> set[str]:
    """The core reserves a node for a pod that fits the cluster's free total and its queues, but no node."""
    free, usage = cluster.free_by_node(), cache(cluster.queue_usage)
    spare = total(free.values())

    @cache
    def reserves(queue: str, pod: Resources, rules: Constraints) -> bool:
        limits = ((q.maximum, usage(q.name) + pod) for q in cluster.queues.path(queue))
        if not pod.fits_in(spare) or any(used.amount(name) > most[name] for most, used in limits for name in most):
            return False
        usable = [node for node in cluster.nodes if pod.fits_in(node.capacity) and node.admits(rules)]
        return bool(usable) and not any(pod.fits_in(free[node.name]) for node in usable)

    apps = cluster.applications
    return {a.name for a in apps if any(reserves(a.queue, g.pod_resource, g.constraints) for g in a.task_groups)}


def side_effect(before: Cluster, after: Cluster, changes: Sequence[SettingChange]) -> str:
    """Return the harm that the steps of the changes would do, or an empty string."""
    stopped = {name for each in changes for name in (*each.deletes, *(work.gang for work in each.resubmits))}
    holding = {each.status.name for each in partly_placed(before) if each.placeholders}
    if any(step.phase is ApplyPhase.RESTART for each in changes for step in each.steps):
        return _harm_of_restart(before, after, holding, stopped)
    return _harm_of_reload(before, after, holding, stopped)


def _harm_of_restart(before: Cluster, after: Cluster, holding: set[str], stopped: set[str]) -> str:
    """The gangs in ``holding`` have placeholders. The steps delete those in ``stopped``."""
    if running := _running_gangs(after):
        return f"the restarted scheduler would create placeholders again for {series(running)}"
    if overdue := sorted(_older_than_timeout(before) - stopped):
        return f"after the restart, {series(overdue)} would time out with the first placeholder"
    gangs = before.gangs()
    for name in sorted(holding - stopped):
        if any(each.max_applications for each in after.queues.path(gangs[name].definition.queue)):
            return f"{name} would keep its placeholders after the restart, but lose its place in its queue"
    return ""


def _harm_of_reload(before: Cluster, after: Cluster, holding: set[str], stopped: set[str]) -> str:
    """A gang counts against maxapplications from its first placeholder or reserved node."""
    gangs, bound = before.gangs(), {pod.application for pod in before.running}
    reserving = {name for name in reserving_gangs(before) - holding - bound if gangs[name].definition.created}
    for name in sorted(holding | reserving):
        queue = gangs[name].definition.queue
        limited = [each for each in after.queues.path(queue) if each.max_applications]
        if name in stopped:
            if parents := [each.name for each in limited if each.children]:
                return f"queue {parents[0]} would count {name} against maxapplications after its deletion"
        elif name in reserving and _has_stricter_limit(limited, before.queues.path(queue)):
            return f"{name} may have reserved a node, so that the new limit does not hold it back"
    return ""


def _has_stricter_limit(new: Sequence[Queue], old: Sequence[Queue]) -> bool:
    """Return whether a queue's maxapplications is new or lower."""
    limits = {each.name: each.max_applications or 0 for each in old}
    return any(not 0 < limits.get(each.name, 0) <= (each.max_applications or 0) for each in new)


def _running_gangs(cluster: Cluster) -> list[str]:
    gangs, names = cluster.gangs(), {pod.application for pod in cluster.running if not pod.is_placeholder}
    return sorted(name for name in names if name in gangs and gangs[name].definition.is_gang)


def _older_than_timeout(cluster: Cluster) -> set[str]:
    """Return the waiting gangs that a new core would leave no time, because it takes their age off the timeout."""
    settings = cluster.settings.yunikorn
    now = max(cluster.taken_at or 0, settings.snapshot_time if settings else 0)
    timed = (app for app in cluster.applications if app.is_gang and app.created)
    return {app.name for app in timed if now - app.created >= app.placeholder_timeout_seconds * 1_000_000}
