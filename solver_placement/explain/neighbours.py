"""Inter-pod rules in an explanation: their text, and the nodes that they allow.

Lifting a constraint must never make a gang fit less. So running pods that its affinity or spread selects are never
removed, and lifting a node selector also lifts the spread whose domains it defines.
"""

from collections.abc import Sequence

import numpy as np

from reference.cluster import Application, Cluster, Operator, PodAffinityTerm, SpreadConstraint
from reference.manifests.core.claimed import SHARED_VOLUME
from reference.manifests.core.constraints import NODE_NAME
from solver_placement.classes.neighbours import Apart, Level, Mask, Numbers, Rule, Together, rules_of


def term_text(term: PodAffinityTerm | SpreadConstraint) -> str:
    """Format a term's selector in ``kubectl -l`` syntax, with its topology key."""
    key = "metadata.name" if term.topology_key == NODE_NAME else term.topology_key
    if claims := [each.values[0] for each in term.selector if each.key == SHARED_VOLUME and each.values]:
        return f"pods that mount the ReadWriteOnce claim {claims[0]} by {key}"
    parts = []
    for each in term.selector:
        if each.operator in (Operator.EXISTS, Operator.DOES_NOT_EXIST):
            parts.append(each.key if each.operator is Operator.EXISTS else f"!{each.key}")
        elif each.operator is Operator.IN and len(each.values) == 1:
            parts.append(f"{each.key}={each.values[0]}")
        else:
            parts.append(f"{each.key} {each.operator.value.lower()} ({','.join(each.values)})")
    return f"{'pods ' + ','.join(parts) if parts else 'all pods'} by {key}"


def neighbour_rules(cluster: Cluster, app: Application) -> list[Rule]:
    """Return the rules between the gang and all bound pods. A host port is anti-affinity within a node."""
    bound, groups = (*cluster.running, *cluster.foreign), app.task_groups
    rules = rules_of(cluster, groups, cluster.nodes)
    for port in dict.fromkeys(port for group in groups for port in group.neighbours.host_ports):
        carriers = frozenset(g for g, group in enumerate(groups) if port in group.neighbours.host_ports)
        rivals = frozenset(g for g, group in enumerate(groups) if any(map(port.conflicts, group.neighbours.host_ports)))
        taken = {pod.node for pod in bound if any(map(port.conflicts, pod.neighbours.host_ports))}
        running = np.array([*(node.name in taken for node in cluster.nodes), 0], np.int64)
        level = Level(np.arange(len(cluster.nodes), dtype=np.int64), running)
        rules.append(Apart(carriers, rivals, level, np.zeros_like(running)))
    return rules


def levels(rule: Rule) -> Sequence[Level]:
    """Return the topology levels that a rule uses."""
    return rule.levels if isinstance(rule, Together) else (rule.level,)


def allowed(rules: Sequence[Rule], g: int, counts: Numbers) -> Mask:
    """Return the nodes that accept one more pod of group ``g``, given ``counts`` by group and node."""
    found = np.ones(counts.shape[1], np.bool_)
    for rule in rules:
        found &= rule.allows(g, *(counts[sorted(each)].sum(axis=0) for each in (rule.carriers, rule.selected)))
    return found
