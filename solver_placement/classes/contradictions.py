"""Find gangs whose inter-pod rules can never be met, by counting domains."""

import functools
from collections.abc import Iterator

from reference.cluster import Application, Cluster, Constraints, TaskGroup
from reference.cluster.neighbours import Selector
from reference.errors import one_line
from reference.framework.neighbourhood import selects_labels
from solver_placement.classes.neighbours import company


def contradictions(cluster: Cluster) -> dict[str, str]:
    """Return the reason for each such gang. Groups inside composites are optional, so they are skipped."""
    labels = {g.neighbours.labels for app in cluster.applications for g in app.task_groups}
    labels |= {pod.neighbours.labels for pod in (*cluster.running, *cluster.foreign)}

    @functools.cache
    def values(constraints: Constraints, key: str) -> set[str | None]:
        return {node.labels.get(key) for node in cluster.nodes if node.admits(constraints)}

    @functools.cache
    def exists(selector: Selector) -> bool:
        return any(selects_labels(selector, each) for each in labels)

    def reasons(app: Application, group: TaskGroup) -> Iterator[str]:
        own = group.neighbours
        together = {key for near in (*app.topology, *group.topology) if near.required for key in near.keys}
        for key in (term.topology_key for term in own.anti_affinity if selects_labels(term.selector, own.labels)):
            if key in together and group.min_member > 1:
                yield f"topology requires one domain of {key}, and pod anti-affinity forbids two members in one"
            if None not in (domains := values(group.constraints, key)) and 0 < len(domains) < group.min_member:
                yield f"pod anti-affinity needs {group.min_member} domains of {key}, its nodes are in {len(domains)}"
        for key in (*(term.topology_key for term in own.affinity), *(each.topology_key for each in own.spread)):
            if values(group.constraints, key) == {None}:
                yield f"none of its nodes has the label {key}, which its pod affinity or topology spread needs"
        if own.affinity and not (selects_labels(wanted := next(company(own)), own.labels) or exists(wanted)):
            yield "its pod affinity selects no pod that runs or waits"

    found: dict[str, str] = {}
    for app in cluster.applications:
        inside = {child for each in app.composites for child in each.children}
        for group in app.task_groups:
            if group.min_member and group.name not in inside:
                for reason in reasons(app, group):
                    found.setdefault(app.name, one_line(f"task group {group.name}: {reason}"))
    return found
