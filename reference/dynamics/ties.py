"""Which nodes of a state are interchangeable, so that a tie between them needs no choice."""

from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterable, Mapping
from dataclasses import fields
from operator import attrgetter
from typing import Final

from reference.cluster import Constraints, RunningPod, TaskGroup
from reference.cluster.status import Lifetime
from reference.dynamics.cycle import Cycle
from reference.dynamics.state import Gang, State
from reference.framework.scores import HOSTNAME, node_affinity_weight
from reference.framework.spreading import Spreading
from reference.framework.ties import Nodes

_ALL_BUT_PLACE: Final = attrgetter(
    *(each.name for each in fields(RunningPod) if each.name not in ("name", "node", "origin"))
)
_AS_IT_ENDS: Final = attrgetter(
    "application", "task_group", "lifetime", "is_terminating", "resources", "queue", "namespace", "user"
)


def distinct_nodes(
    state: State, *, may_evict: bool, pods_end: bool, marks: Mapping[str, Hashable] | None = None
) -> Nodes | None:
    """Return None if no tie can change which pods find or lose room. Without ``pods_end``, no work ends in the runs."""
    gangs = (*state.gangs.values(), *(gang for own in state.absent.values() for gang in own))
    apps = [gang.definition for gang in gangs if may_evict or gang.lacks_pods]
    groups = [group for app in apps for group in app.task_groups]
    is_additive = all(map(_is_additive, groups)) and not any(app.all_topology for app in apps)
    shapes = {(each.min_resource, each.constraints, _rules(each)) for each in groups}
    flavors = _open_flavors(state, gangs, may_evict=may_evict)
    if is_additive and not (may_evict or marks) and len(shapes) < 2 and len(flavors) < 2:
        return None
    bound = (*state.pods.values(), *state.base.foreign)
    has_rules = any(map(_rules, groups)) or any(map(_rules, bound))
    returning = (pod.constraints for pod in bound if may_evict and not pod.is_pinned)
    constraints = {*(each.constraints for each in groups), *flavors, *returning}
    pods = _telling_pods(bound, are_all=may_evict or has_rules, pods_end=pods_end)
    kinds = _kinds(state, constraints, pods, has_labels=has_rules or not is_additive)
    to_place = [group.neighbours for group in groups]
    to_place += [pod.neighbours for pod in bound if may_evict and not pod.is_pinned]
    spreading = Spreading(state.base, to_place)
    if spreading:
        # If all pods tell nodes apart, so do their peers.
        seen = spreading.node_kinds(() if may_evict or has_rules else bound)
        numbers: dict[Hashable, int] = {}
        kinds = {node: numbers.setdefault((kind, seen[node]), len(numbers)) for node, kind in kinds.items()}
    if marks:
        return Nodes({node: (kind, marks[node]) for node, kind in kinds.items()}, is_additive, spreads=bool(spreading))
    return Nodes(kinds, is_additive, pods_end or may_evict or has_rules or bool(spreading), spreads=bool(spreading))


def _open_flavors(state: State, gangs: Collection[Gang], *, may_evict: bool) -> set[Constraints]:
    """Return what an admission may add to the constraints of a gang."""
    if (kueue := state.base.settings.kueue) is None:
        return set()
    may_admit = may_evict or kueue.pods_ready or any(g.lacks_pods and not g.status.holds_quota for g in gangs)
    flavors = kueue.flavors if may_admit else ()
    tolerated = {
        each for gang in gangs for group in gang.definition.task_groups for each in group.constraints.tolerations
    }
    return {Constraints(each.node_labels, (*each.tolerations, *tolerated)) for each in flavors}


def _telling_pods(bound: Iterable[RunningPod], *, are_all: bool, pods_end: bool) -> dict[str, Counter[Hashable]]:
    """Return, by node, the pods that make it differ from a node with the same free room."""
    pods = defaultdict[str, Counter[Hashable]](Counter)
    for pod in bound:
        if are_all:
            pods[pod.node][_ALL_BUT_PLACE(pod)] += 1
        elif pod.is_terminating or (pods_end and pod.lifetime is not Lifetime.SERVICE):
            pods[pod.node][_AS_IT_ENDS(pod)] += 1
    return pods


def _kinds(
    state: State, constraints: Collection[Constraints], pods: dict[str, Counter[Hashable]], *, has_labels: bool
) -> dict[str, int]:
    preferring, numbers, kinds = [each for each in constraints if each.preferred_terms], dict[Hashable, int](), {}
    for node in state.base.nodes:
        labels = frozenset(pair for pair in node.labels.items() if pair[0] != HOSTNAME) if has_labels else None
        weights = tuple(node_affinity_weight(each, node) for each in preferring)
        kind = tuple(map(node.admits, constraints)), weights, node.taints, labels, frozenset(pods[node.name].items())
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
    if not (cycle.changes_nothing and nodes.is_additive):
        return False
    pods = (*state.pods.values(), *state.base.foreign)
    is_uniform = not any(gang.left and gang.left.task_groups[1:] for gang in state.gangs.values())
    return is_uniform and not any(pod.is_terminating for pod in pods)
