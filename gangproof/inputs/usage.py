"""Sums the requested and allocated resources of each namespace in each queue."""

from collections import Counter, defaultdict
from dataclasses import dataclass

from reference.cluster import NOTHING, Cluster, Placement, Resources, total


@dataclass(frozen=True, slots=True)
class Usage:
    """One namespace in one queue. Amounts are in base units, and include the pods that were already running."""

    queue: str
    namespace: str
    requested: Resources
    allocated: Resources


def usage(cluster: Cluster, placement: Placement) -> list[Usage]:
    """Return a sorted row for each queue and namespace with pods."""
    placed: Counter[tuple[str, str]] = Counter()
    for each in (*placement.assignments, *placement.partial):
        placed[each.application, each.task_group] += each.count
    pods: defaultdict[tuple[str, str], list[tuple[Resources, Resources]]] = defaultdict(list)
    victims, bound = {each.victim for each in placement.evictions}, Counter[tuple[str, str]]()
    for pod in cluster.running:
        pods[pod.queue, pod.namespace or "default"].append(
            (pod.resources, NOTHING if pod.name in victims else pod.resources)
        )
        bound[pod.application, pod.task_group] += 1
    left = {(app.name, group.name): group.max_pods for app in cluster.applications for group in app.task_groups}
    for status in cluster.gangs().values():
        app = status.definition
        for group in app.task_groups:
            key, one = (app.name, group.name), group.pod_resource
            waiting = max(group.max_pods - bound[key], 0) if status.hold else left.get(key, 0)
            if waiting or placed[key]:
                namespace = app.namespace or (app.name.partition("/")[0] if "/" in app.name else "default")
                pods[app.queue, namespace].append((one * waiting, one * placed[key]))
    return [
        Usage(*key, total(asked for asked, _ in pods[key]), total(given for _, given in pods[key]))
        for key in sorted(pods)
    ]
