"""What each namespace asks for and is given in each queue: the table that Volcano's fair share is read from."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass

from gangproof.render.amounts import show_resources
from gangproof.render.placement import cut
from reference.cluster import NOTHING, Cluster, Placement, Resources, total
from reference.schedulers.volcano.gangs import namespace_of


@dataclass(frozen=True, slots=True)
class Usage:
    """One namespace in one queue. Pods that run already count as requested and as allocated."""

    queue: str
    namespace: str
    requested: Resources
    allocated: Resources


def usage(cluster: Cluster, placement: Placement) -> list[Usage]:
    """A row for each queue and namespace that have pods, sorted."""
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
    left = {(app.name, group.name): group.most for app in cluster.applications for group in app.task_groups}
    for status in cluster.gangs().values():
        app = status.definition
        for group in app.task_groups:
            key, one = (app.name, group.name), group.pod_resource
            waiting = max(group.most - bound[key], 0) if status.hold else left.get(key, 0)
            if waiting or placed[key]:
                pods[app.queue, namespace_of(app)].append((one * waiting, one * placed[key]))
    return [
        Usage(*key, total(asked for asked, _ in pods[key]), total(given for _, given in pods[key]))
        for key in sorted(pods)
    ]


def usage_json(rows: Sequence[Usage]) -> list[dict[str, object]]:
    """The rows, with amounts in base units."""
    return [
        {"queue": r.queue, "namespace": r.namespace, "requested": dict(r.requested), "allocated": dict(r.allocated)}
        for r in rows
    ]


def usage_text(rows: Sequence[Usage]) -> str:
    """The rows as a table; a queue and its sum stand in its first row."""
    left = {queue: total(r.allocated for r in rows if r.queue == queue) for queue in {r.queue for r in rows}}
    lines = []
    for row in rows:
        queue = (row.queue, show_resources(left.pop(row.queue))) if row.queue in left else ("", "")
        lines.append((*queue, row.namespace, show_resources(row.requested), show_resources(row.allocated)))
    return cut(["queue", "in all", "namespace", "requested", "allocated"], lines)
