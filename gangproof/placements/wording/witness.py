"""The gangs and nodes of a witness as text, and why the policy falls short on it."""

import itertools
from collections.abc import Iterable, Iterator

from gangproof.placements.wording.amounts import show_resources
from reference.cluster import Application, Cluster, Constraints, Node, Requirement, TaskGroup, TopologyConstraint
from reference.cluster.node import Operator, TaintEffect, Toleration, taint_text
from reference.cluster.status import required_pods
from reference.errors import series
from reference.manifests.core.constraints import NODE_NAME
from solver_placement.comparison.resize import least_request
from solver_placement.comparison.witness import Witness


def members(app: Application, system: str = "") -> str:
    """Return ``driver: 1 x (cpu 1), executor: 3 x (cpu 2; only zone=a)``."""
    return ", ".join(f"{g.name}: {g.min_member} x ({_group(g, system)})" for g in app.task_groups)


def whole_request(app: Application, system: str = "") -> str:
    """Return the members, the sizes that they do not imply, the topology and the priority."""
    parts, most = [members(app, system)], sum(group.max_pods for group in app.task_groups)
    if (least := required_pods(app)) != app.members or most != app.members:
        parts.append(f"needs {least} of {most} pods")
    implied = least_request(app)
    if app.min_resources and any(amount != implied.amount(name) for name, amount in app.min_resources.items()):
        parts.append(f"minResources {show_resources(app.min_resources, system)}")
    parts += topology_text(app.topology)
    parts += (f"{group.name} {text}" for group in app.task_groups for text in topology_text(group.topology))
    parts += (f"{composite.name} {text}" for composite in app.composites for text in topology_text(composite.topology))
    if app.priority:
        parts.append(f"priority {app.priority}")
    return "; ".join(parts)


def topology_text(constraints: Iterable[TopologyConstraint]) -> Iterator[str]:
    """Yield ``in one rack``."""
    return (f"{'' if rule.required else 'preferably '}in one {'/'.join(rule.keys)}" for rule in constraints)


def merged_rows(rows: Iterable[tuple[str, ...]]) -> list[tuple[str, ...]]:
    """Merge the rows that differ only in the name. They must be adjacent, because the order can be the cause."""
    runs = itertools.groupby(rows, key=lambda row: row[1:])
    return [(series([row[0] for row in run], 3), *cells) for cells, run in runs]


def free(cluster: Cluster, node: Node, system: str | None = None) -> str:
    """Return the free resources and taints of a node, and the labels that some gang depends on."""
    asked = {key for app in cluster.applications for g in app.task_groups for key in _keys(g.constraints)}
    asked.update(key for app in cluster.applications for rule in app.all_topology for key in rule.keys)
    parts = [show_resources(cluster.free(node), cluster.system if system is None else system)]
    parts += [f"{key}={value}" for key, value in sorted(node.labels.items()) if key in asked]
    parts += [f"taint {taint_text(t)}" for t in node.taints if t.effect is not TaintEffect.PREFER_NO_SCHEDULE]
    if not node.schedulable:
        parts.append("unschedulable")
    return "; ".join(parts)


def left_out(witness: Witness) -> dict[str, str]:
    """Return the gangs that only the best placement admits, each with the policy's reason."""
    return {gang: why for gang, why in witness.placement.pending.items() if gang in witness.solution.placement.admitted}


def _group(group: TaskGroup, system: str) -> str:
    return "; ".join([show_resources(group.min_resource, system), *constraints_text(group.constraints)])


def constraints_text(constraints: Constraints) -> Iterator[str]:
    """Yield the selector, the node affinity and the tolerations."""
    if constraints.node_selector:
        yield "only " + ", ".join(f"{key}={value}" for key, value in constraints.node_selector)
    if constraints.affinity_terms:
        yield "only " + " or ".join(" and ".join(map(requirement_text, term)) for term in constraints.affinity_terms)
    if constraints.tolerations:
        yield "tolerates " + ", ".join(map(_toleration, constraints.tolerations))


def _keys(constraints: Constraints) -> Iterator[str]:
    yield from (key for key, _ in constraints.node_selector)
    yield from (requirement.key for term in constraints.affinity_terms for requirement in term)


def requirement_text(requirement: Requirement) -> str:
    """Return ``zone In (a, b)``."""
    key = "metadata.name" if requirement.key == NODE_NAME else requirement.key
    if requirement.operator in (Operator.EXISTS, Operator.DOES_NOT_EXIST):
        return f"{key} {requirement.operator.value}"
    return f"{key} {requirement.operator.value} ({', '.join(requirement.values)})"


def _toleration(toleration: Toleration) -> str:
    key = toleration.key or "everything"
    value = "" if toleration.exists else f"={toleration.value}"
    return key + value + ("" if toleration.effect is None else f":{toleration.effect.value}")
