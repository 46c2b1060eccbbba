"""Inter-pod rules in an explanation: their text, and counting arguments that refute them.

Lifting a constraint must never make a gang fit less. So running pods that its affinity or spread selects are never
removed, and lifting a node selector also lifts the spread whose domains it defines.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

import numpy as np

from reference.cluster import Application, Cluster, Operator, PodAffinityTerm, SpreadConstraint
from solver_placement.classes.neighbours import Apart, Even, Level, Mask, Numbers, Rule, Together, rules_of

if TYPE_CHECKING:
    from solver_placement.explain.ground import Question


def term_text(term: PodAffinityTerm | SpreadConstraint) -> str:
    """Format a term's selector in ``kubectl -l`` syntax, with its topology key."""
    parts = []
    for each in term.selector:
        if each.operator in (Operator.EXISTS, Operator.DOES_NOT_EXIST):
            parts.append(each.key if each.operator is Operator.EXISTS else f"!{each.key}")
        elif each.operator is Operator.IN and len(each.values) == 1:
            parts.append(f"{each.key}={each.values[0]}")
        else:
            parts.append(f"{each.key} {each.operator.value.lower()} ({','.join(each.values)})")
    return f"{'pods ' + ','.join(parts) if parts else 'all pods'} by {term.topology_key}"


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


def too_few_domains(question: Question, fits: Numbers, needed: Numbers) -> bool:
    """Return whether the domains cannot hold the ``needed`` pods. ``fits`` is each node's room by group."""
    for rule in question.rules:
        both = sorted(rule.carriers & rule.selected)
        if isinstance(rule, Together) or not both:
            continue
        ceiling = (
            1 if isinstance(rule, Apart) else _fewest(question, rule, fits) + rule.max_skew - rule.level.running[:-1]
        )
        for groups in _all_and_each(both):
            room = rule.level.tally(fits[groups].sum(axis=0))
            outside = room[-1] if isinstance(rule, Apart) else 0
            if np.clip(ceiling, 0, room[:-1]).sum() + outside < needed[groups].sum():
                return True
    return False


def _all_and_each(groups: list[int]) -> list[list[int]]:
    return [groups, *([g] for g in groups if len(groups) > 1)]


def _fewest(question: Question, rule: Even, fits: Numbers) -> int:
    """Return an upper bound on the selected pods in the emptiest domain, from the room and the pods available."""
    level, selected = rule.level, sorted(rule.selected)
    running = level.running[:-1]
    if len(running) < rule.min_domains:
        return 0
    alone = fits[selected].sum(axis=0)
    smallest = question.requests[selected].min(axis=0)
    shared = (question.free[:, smallest > 0] // smallest[smallest > 0]).min(axis=1)
    fewest = int((running + level.tally(np.minimum(alone, shared))[:-1]).min())
    for groups in _all_and_each(selected):
        others = np.sort(running + level.tally(alone - fits[groups].sum(axis=0))[:-1])
        pods = sum(question.app.task_groups[g].most for g in groups)
        # The emptiest domain has at most the mean of any k domains, even if those get all the pods.
        fewest = min(fewest, int(((others.cumsum() + pods) // np.arange(1, len(others) + 1)).min()))
    return fewest
