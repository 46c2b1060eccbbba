"""Takes members from a waiting gang, together with everything else in the cluster that states its size."""

from collections import Counter
from dataclasses import replace

from reference.cluster import PODS, Application, Cluster, GangState, Resources, TaskGroup
from reference.cluster.flavors import Flavors
from reference.cluster.resource_quota import ResourceQuota
from reference.cluster.settings import Settings
from reference.cluster.settings.volcano import PodGroupStatus
from reference.cluster.status import required_pods


def resizable(cluster: Cluster) -> list[Application]:
    """Return the gangs that can lose members.

    The size of a gang is fixed once it has bound or succeeded pods, or quota of Kueue. So is that of a Workload whose
    pods do not all exist or come in slices.
    """
    fixed = {each.name for each in cluster.statuses if each.state is not GangState.WAITING or each.succeeded}
    if cluster.settings.kueue:
        for each in cluster.settings.kueue.workloads:
            has_slices = any(pods.topology and pods.topology.slice_level for pods in each.pod_sets)
            if each.admission or each.has_uncreated_pods or has_slices:
                fixed.add(each.name)
    return [app for app in cluster.applications if app.name not in fixed]


def with_groups(cluster: Cluster, app: Application, groups: tuple[TaskGroup, ...]) -> Cluster:
    """Give a ``resizable`` gang fewer or smaller task groups. Those of its composites must stay."""
    least = app.min_members
    if least is not None:  # lowered with the groups' minima, and kept reachable
        least = max(1, min(least - app.members + sum(g.min_member for g in groups), sum(g.max_pods for g in groups)))
    new = replace(app, task_groups=groups, min_members=least)
    new = replace(new, min_resources=_min_resources(app, new))
    return replace(
        cluster,
        applications=tuple(new if each.name == app.name else each for each in cluster.applications),
        statuses=tuple(
            replace(each, definition=new, minimum=required_pods(new)) if each.name == app.name else each
            for each in cluster.statuses
        ),
        settings=_settings(cluster.settings, app, new),
        resource_quotas=tuple(_quota(each, app, new) for each in cluster.resource_quotas),
    )


def _sizes(app: Application) -> Counter[str]:
    return Counter({group.name: group.max_pods for group in app.task_groups})


def _min_resources(old: Application, new: Application) -> Resources | None:
    """Scale minResources instead of computing it again, because users may state any amount."""
    if old.min_resources is None:
        return None
    before, after = least_request(old), least_request(new)
    scaled = {}
    for name, amount in old.min_resources.items():
        by = name if before.amount(name) else PODS
        scaled[name] = amount * after.amount(by) // max(before.amount(by), 1)
    return Resources(scaled)


def least_request(app: Application) -> Resources:
    """Sum the minima of the task groups, and then the pods of the highest priority up to the gang's own minimum."""
    request, missing = app.placeholder_ask, max((app.min_members or 0) - app.members, 0)
    for group in sorted(app.task_groups, key=lambda g: -(app.priority if g.priority is None else g.priority)):
        more = min(missing, group.max_pods - group.min_member)
        request, missing = request + group.pod_resource * more, missing - more
    return request


def _settings(settings: Settings, old: Application, new: Application) -> Settings:
    if volcano := settings.volcano:
        pod_groups = tuple(_pod_group(each, old, new) if each.name == new.name else each for each in volcano.pod_groups)
        settings = replace(settings, volcano=replace(volcano, pod_groups=pod_groups))
    if kueue := settings.kueue:
        workloads = tuple(Flavors(kueue).workload(new) if each.name == new.name else each for each in kueue.workloads)
        settings = replace(settings, kueue=replace(kueue, workloads=workloads))
    return settings


def _pod_group(stored: PodGroupStatus, old: Application, new: Application) -> PodGroupStatus:
    """Lower minTaskMember. Volcano ignores minima that add up to more than the gang's, so they must not return."""
    minima, sizes = Counter(dict(stored.min_task_member)), Counter[str]()
    if minima.total() > required_pods(old):
        minima.clear()
    roles = {group.name: group.role or group.name for group in old.task_groups} | dict(stored.roles)
    for group in old.task_groups:
        minima[roles[group.name]] -= group.min_member
    for group in new.task_groups:
        minima[roles[group.name]] += group.min_member
        sizes[roles[group.name]] += group.max_pods
    return replace(stored, min_task_member=tuple(sorted((minima & sizes).items())))


def _quota(quota: ResourceQuota, old: Application, new: Application) -> ResourceQuota:
    """Remove the pods that do not exist yet first, and then pending ones with their usage."""
    removed, used, charges = _sizes(old) - _sizes(new), quota.used, []
    for each in quota.charges:
        count = removed[each.task_group] if each.gang == new.name else 0
        uncreated = min(count, each.uncreated)
        if pending := min(count - uncreated, each.pending):
            used -= each.amounts * pending
        if each.gang != new.name or each.task_group in _sizes(new):
            charges.append(replace(each, uncreated=each.uncreated - uncreated, pending=each.pending - pending))
    return replace(quota, used=used, charges=tuple(charges))
