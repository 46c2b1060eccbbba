"""Apply the decisions of a scheduler run to its cluster, so that the next run starts from them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace

from reference.cluster import Application, Assignment, Cluster, GangState, GangStatus, RunningPod, Settings
from reference.cluster.settings.kubernetes import DisruptionUnit
from reference.cluster.status import remainder
from reference.schedulers.volcano import Step, StepKind


def enqueued(log: Iterable[object]) -> list[str]:
    """Return the PodGroups that Volcano enqueues in the log of a run, in order. They keep their quota afterwards."""
    return [*dict.fromkeys(step.job for step in log if isinstance(step, Step) and step.kind is StepKind.ENQUEUE)]


def nodes_by_group(assignments: Iterable[Assignment]) -> dict[str, dict[str, list[str]]]:
    """Return the node of each assigned pod, by gang and task group."""
    found: dict[str, dict[str, list[str]]] = {}
    for each in assignments:
        found.setdefault(each.application, {}).setdefault(each.task_group, []).extend([each.node] * each.count)
    return found


def with_bound(cluster: Cluster, assignments: Iterable[Assignment], holding_quota: Collection[str] = ()) -> Cluster:
    """Return the cluster with these pods bound after the existing ones, and only the rest of their gangs waiting."""
    gangs, left = cluster.gangs(), {app.name: app for app in cluster.applications}
    gangs.update((name, replace(gangs[name], holds_quota=True)) for name in holding_quota if name in gangs)
    labels, pods = {node.name: node.labels for node in cluster.nodes}, list(cluster.running)
    grown = nodes_by_group(assignments)
    for name, nodes in grown.items():
        app = left.pop(name)
        pods += _new_pods(gangs[name], app, nodes, cluster.settings)
        counts = {group: len(where) for group, where in nodes.items()}
        if rest := remainder(app, counts, {group: labels[where[0]] for group, where in nodes.items()}):
            left[name] = rest
        gangs[name] = replace(gangs[name], state=GangState.PARTLY_PLACED if rest else GangState.RUNNING)
    return replace(
        cluster,
        applications=tuple(left.values()),
        running=tuple(pods),
        statuses=tuple(gangs.values()),
        settings=_settings_after(cluster.settings, grown, pods),
    )


def _new_pods(
    gang: GangStatus, app: Application, nodes: Mapping[str, list[str]], settings: Settings
) -> Iterator[RunningPod]:
    stored = settings.volcano.pod_groups if settings.volcano else ()
    protected = next((each.protected for each in stored if each.name == app.name), ())
    sizes = {group.name: group.most for group in gang.definition.task_groups}
    for group in app.task_groups:
        for index, node in enumerate(nodes.get(group.name, ()), sizes.get(group.name, group.most) - group.most):
            yield RunningPod(
                f"{app.name}/{group.name}-new-{index}",
                node,
                app.queue,
                group.pod_resource,
                app.name,
                group.name,
                app.priority if group.priority is None else group.priority,
                group.neighbours,
                app.namespace,
                group.constraints,
                app.user,
                preemptable=group.name not in protected,
                lifetime=gang.lifetime,
            )


def _settings_after(settings: Settings, grown: Collection[str], pods: Collection[RunningPod]) -> Settings:
    if volcano := settings.volcano:
        groups = (replace(g, phase="", pending=()) if g.name in grown else g for g in volcano.pod_groups)
        settings = replace(settings, volcano=replace(volcano, pod_groups=tuple(groups)))
    if kubernetes := settings.kubernetes:
        units = list(kubernetes.disruption_units)
        for each in (each for each in kubernetes.disruption_groups if each.gang in grown):
            own = (pod for pod in pods if pod.application == each.gang and pod.task_group in each.task_groups)
            units.append(DisruptionUnit(tuple(pod.name for pod in own if not pod.is_terminating), each.is_composite))
        settings = replace(settings, kubernetes=replace(kubernetes, disruption_units=tuple(units)))
    return settings
