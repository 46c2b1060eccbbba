"""Makes the ``Cluster`` from a builder, once a scheduler's reader has added all its gangs.

The gangs are put in the order of submission. A bound pod that no gang has taken, such as one of a DaemonSet, becomes a
*foreign* pod: it takes room on its node, and is charged to no queue.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from reference.cluster import (
    Application,
    Cluster,
    Constraints,
    DisruptionBudget,
    Node,
    Resources,
    RunningPod,
    total,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.expected import expected_gangs
from reference.manifests.core.amounts import largest
from reference.manifests.core.constraints import NODE_NAME, with_name_label


def build_cluster(builder: ClusterBuilder, budgets: tuple[DisruptionBudget, ...]) -> Cluster:
    """Return the cluster, with these disruption budgets."""
    setup = builder.setup
    running = builder.bound.running
    statuses, to_place = builder.gangs.numbered(ties_by_name=setup.ties_by_name)
    foreign = tuple(builder.bound.foreign())
    nodes = _with_load(builder.nodes, foreign)
    expected = expected_gangs(builder.pods, builder.shapes, running, builder.priorities, builder.diagnostics)
    if _selects_nodes_by_name(builder, [*(status.definition for status in statuses), *expected], foreign):
        nodes = [with_name_label(node) for node in nodes]
    return Cluster(
        nodes=tuple(nodes),
        queues=setup.queues,
        applications=tuple(to_place),
        running=tuple(running.values()),
        topologies=setup.topologies,
        node_sort_policy=setup.node_sort_policy,
        namespace_weights=tuple(sorted(setup.namespace_weights.items())),
        statuses=tuple(statuses),
        foreign=foreign,
        disruption_budgets=budgets,
        settings=setup.settings,
        caveats=tuple(sorted(builder.diagnostics.caveats)),
        system=setup.system,
        resource_quotas=setup.resource_quotas,
        quota_namespaces=tuple(sorted({quota.namespace for quota in builder.index.of("", "ResourceQuota")})),
        taken_at=builder.collection.snapshots.taken_at,
        expected=expected,
        kubectl_context=builder.collection.snapshots.kubectl_context,
    )


def _with_load(nodes: Mapping[str, Node], foreign: Sequence[RunningPod]) -> list[Node]:
    """Return the nodes with the load of the foreign pods.

    A node from YuniKorn's REST dump counts that load already, so the two amounts give their maximum, not their sum.
    """
    load: dict[str, list[Resources]] = {}
    for pod in foreign:
        load.setdefault(pod.node, []).append(pod.resources)
    return [replace(node, occupied=largest(node.occupied, total(load.get(name, ())))) for name, node in nodes.items()]


def _selects_nodes_by_name(
    builder: ClusterBuilder, gangs: Sequence[Application], foreign: Sequence[RunningPod]
) -> bool:
    """Return whether some pod has a rule about the names of nodes.

    Only then do nodes get their name as a label, because with it no search can treat two nodes as interchangeable.
    """
    rules = {pod.constraints for pod in (*foreign, *builder.bound.running.values())}
    rules.update(group.constraints for gang in gangs for group in gang.task_groups)
    if any(map(_selects_by_name, rules)):
        return True
    pods = (*builder.pods, *builder.stand_ins.values())
    return any(term.topology_key == NODE_NAME for pod in pods for term in pod.claimed.affinity)


def _selects_by_name(rules: Constraints) -> bool:
    terms = (*rules.affinity_terms, *(term for _, term in rules.preferred_terms))
    return any(requirement.key == NODE_NAME for term in terms for requirement in term)
