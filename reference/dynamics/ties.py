"""Which nodes of a state are interchangeable, so that a tie between them needs no choice."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Hashable

from reference.cluster import RunningPod, TaskGroup
from reference.cluster.status import Lifetime
from reference.dynamics.scheduler import Cycle
from reference.dynamics.state import State
from reference.framework.scores import HOSTNAME
from reference.framework.ties import Nodes


def distinct_nodes(state: State, *, may_evict: bool, pods_end: bool) -> Nodes | None:
    """Return None if no tie can change which pods find or lose room. Without ``pods_end``, no work ends in the runs."""
    gangs = (*state.gangs.values(), *(gang for own in state.absent.values() for gang in own))
    apps = [gang.definition for gang in gangs if may_evict or gang.lacks_pods]
    groups = [group for app in apps for group in app.task_groups]
    is_additive = all(map(_is_additive, groups)) and not any(app.all_topology for app in apps)
    shapes = {(each.min_resource, each.constraints, _rules(each)) for each in groups}
    if is_additive and not may_evict and len(shapes) < 2:
        return None
    has_rules = any(map(_rules, groups)) or any(map(_rules, (*state.pods.values(), *state.base.foreign)))
    has_labels = has_rules or not is_additive or any(each.constraints.preferred_terms for each in groups)
    pods = _telling_pods(state, are_all=may_evict or has_rules, pods_end=pods_end, has_rules=has_rules)
    return Nodes(_kinds(state, groups, pods, has_labels=has_labels), is_additive, pods_end or may_evict or has_rules)


def _telling_pods(state: State, *, are_all: bool, pods_end: bool, has_rules: bool) -> dict[str, Counter[Hashable]]:
    """Return, by node, the pods that make it differ from a node with the same free room."""
    pods = defaultdict[str, Counter[Hashable]](Counter)
    for pod in (*state.pods.values(), *state.base.foreign):
        if are_all or pod.is_terminating or (pods_end and pod.lifetime is not Lifetime.SERVICE):
            pods[pod.node][pod.application or pod.lifetime, pod.resources, has_rules and pod.neighbours] += 1
    return pods


def _kinds(
    state: State, groups: list[TaskGroup], pods: dict[str, Counter[Hashable]], *, has_labels: bool
) -> dict[str, int]:
    constraints, numbers, kinds = {each.constraints for each in groups}, dict[Hashable, int](), {}
    for node in state.base.nodes:
        labels = frozenset(pair for pair in node.labels.items() if pair[0] != HOSTNAME) if has_labels else None
        kind = tuple(map(node.admits, constraints)), node.taints, labels, frozenset(pods[node.name].items())
        kinds[node.name] = numbers.setdefault(kind, len(numbers))
    return kinds


def _rules(pod: TaskGroup | RunningPod) -> Hashable:
    own = pod.neighbours
    return own if own.has_required_rules or own.preferred else None


def _is_additive(group: TaskGroup) -> bool:
    own = group.neighbours
    return not (own.affinity or own.spread) and all(term.topology_key == HOSTNAME for term in own.anti_affinity)


def is_futile(state: State, cycle: Cycle, nodes: Nodes) -> bool:
    """Return whether a cycle has changed nothing, and cannot on other nodes: each gang lacks room for equal pods."""
    placement, pods = cycle.placement, (*state.pods.values(), *state.base.foreign)
    if placement.assignments or placement.partial or placement.evictions or cycle.enqueued or not nodes.is_additive:
        return False
    is_uniform = not any(gang.left and gang.left.task_groups[1:] for gang in state.gangs.values())
    return is_uniform and not any(pod.is_terminating for pod in pods)
