"""Remedies that change the nodes."""

import itertools
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final

from gangproof.analysis.editing.edits import Addition, Edit, assign, remove
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep
from gangproof.analysis.slots import room, slots
from gangproof.runtime.english import counted, plural
from gangproof.systems.remedies.node_objects import companions_of, for_node
from gangproof.systems.remedies.scope import Scope, is_small
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of
from reference.cluster import VCORE, Application, Node, Operator, Taint, TaintEffect, TaskGroup, total
from reference.cluster.amounts import exact, resource_name, show
from reference.cluster.node import CORDON
from reference.cluster.settings.volcano import TIER_LABEL
from reference.errors import sample
from reference.manifests.core.constraints import NODE_NAME
from reference.manifests.core.templates import section, text_at
from reference.manifests.quantity import base_name, is_gpu
from reference.parsing.document import Field

HOSTNAME: Final = "kubernetes.io/hostname"
_STATE: Final = "node.kubernetes.io/"
"""The prefix of the taints that report a node's state."""
_RESERVED: Final = (_STATE, "node-role.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "ToBeDeleted")
_OWNED_LABELS: Final = (HOSTNAME, NODE_NAME, TIER_LABEL, "kubernetes.io/", "beta.kubernetes.io/", _STATE)
"""The kubelet or the cloud provider sets these, to describe the machine."""
_MAX_NODE_TYPES: Final = 3
_MAX_NEW_NODES: Final = 512

Join = Callable[[Node, Sequence[str]], tuple[str, Sequence[Edit]]]
"""Given a node and the names of its copies, returns the words and the edits that put them into its topology."""


def short_groups(
    scope: Scope, groups_of: Callable[[Application], Sequence[TaskGroup]]
) -> Iterator[tuple[Application, TaskGroup]]:
    """Yield the task groups that are too large for the nodes that they may use."""
    for gang in scope.gangs:
        for group in groups_of(gang):
            if room(scope.cluster.nodes, group) < min(group.max_pods, max(group.min_member, gang.min_members or 1)):
                yield gang, group


def unmet_labels(node: Node, group: TaskGroup) -> dict[str, str]:
    """Return the labels that the group's selector and its first affinity term ask for, and that the node lacks."""
    rules = group.constraints
    wanted = {key: value for key, value in rules.node_selector if node.labels.get(key) != value}
    terms = rules.affinity_terms
    if terms and not any(all(each.matches(node.labels) for each in term) for term in terms):
        for each in terms[0]:
            if each.operator in (Operator.IN, Operator.EXISTS) and not each.matches(node.labels):
                wanted[each.key] = each.values[0] if each.values else "true"
    return wanted


def untolerated(node: Node, group: TaskGroup) -> list[Taint]:
    """Return the taints that keep a group off a node, except those that Kubernetes itself sets."""
    return [
        taint
        for taint in node.taints
        if taint.effect is not TaintEffect.PREFER_NO_SCHEDULE
        and not taint.key.startswith(_RESERVED)
        and not any(each.tolerates(taint) for each in group.constraints.tolerations)
    ]


def back_in_service(scope: Scope) -> Iterator[Setting]:
    """Yield the cordoned and the unhealthy nodes that the gangs could use."""
    groups = [group for gang in scope.with_rivals for group in gang.task_groups]
    for node in scope.cluster.nodes:
        faults = [each.key.removeprefix(_STATE) for each in node.taints if each.key.startswith(_STATE)]
        faults = [each for each in faults if _STATE + each != CORDON.key]
        field = scope.source.collection.node_fields[node.name]
        if (node.schedulable and not faults) or "metadata" not in field.mapping():
            continue
        if scope.gangs and not any(slots(node, g) and not node.why_not_selected(g.constraints) for g in groups):
            continue
        effects = [_without_taints(field, lambda key: key.startswith(_STATE))]
        change = SettingChange(f"uncordon node {node.name}", Risk.CAUSE, effects=tuple(effects), only_relaxes=True)
        if faults:
            text = f"repair node {node.name} ({', '.join(faults)})"
            if not node.schedulable:
                text += " and uncordon it"
            effects.append(remove(field, "status", "conditions"))
            change = SettingChange(
                text, Risk.CAUSE, steps=(ApplyStep(ApplyPhase.GROW, by_hand=text),), effects=tuple(effects)
            )
        yield one_of(
            change if node.schedulable else replace(change, edits=(assign(field, ("spec", "unschedulable"), False),))
        )


def labels(scope: Scope, groups: Sequence[TaskGroup]) -> Iterator[Setting]:
    """Yield labels for nodes that do not have that key. A label with another value describes other hardware."""
    nodes, seen = scope.cluster.nodes, set[tuple[tuple[str, str], ...]]()
    for group in groups:
        by_labels: dict[tuple[tuple[str, str], ...], list[Node]] = {}
        for node in nodes:
            wanted = unmet_labels(node, group)
            is_own = any(key in node.labels or key.startswith(_OWNED_LABELS) for key in wanted)
            if wanted and not is_own and node.schedulable and slots(node, group):
                by_labels.setdefault(tuple(wanted.items()), []).append(node)
        for pairs, own in by_labels.items():
            if pairs not in seen:
                seen.add(pairs)
                own.sort(key=lambda node: len(untolerated(node, group)))
                yield Setting(len(own), partial(_labelled, scope, own, dict(pairs)), len(own))


def _labelled(scope: Scope, nodes: Sequence[Node], pairs: Mapping[str, str], count: int) -> SettingChange:
    names, fields = [node.name for node in nodes[:count]], scope.source.collection.node_fields
    edits = (assign(fields[name], ("metadata", "labels", key), value) for name in names for key, value in pairs.items())
    stated = ", ".join(f"{key}={value}" for key, value in pairs.items())
    price = f"every pod that selects {stated} can then use these nodes, so the label must be true of them"
    return SettingChange(f"label {_nodes(names)} with {stated}", Risk.CAUSE, tuple(edits), price=price)


def taints(scope: Scope, groups: Sequence[TaskGroup]) -> Iterator[Setting]:
    """Yield the removal of each taint that keeps the groups off their nodes. That opens the nodes to all pods."""
    by_key: dict[str, dict[str, None]] = {}
    for group, node in itertools.product(groups, scope.cluster.nodes):
        if slots(node, group) and not unmet_labels(node, group):
            for taint in untolerated(node, group):
                by_key.setdefault(taint.key, {})[node.name] = None

    def change(key: str, count: int) -> SettingChange:
        names, fields = list(by_key[key])[:count], scope.source.collection.node_fields
        edits = (_without_taints(fields[name], key.__eq__) for name in names)
        return SettingChange(
            f"remove the taint {key} from {_nodes(names)}",
            Risk.SCHEDULER,
            tuple(edits),
            price="other pods can use these nodes too",
        )

    return (Setting(len(names), partial(change, key), len(names)) for key, names in by_key.items())


def _without_taints(node: Field, goes: Callable[[str], bool]) -> Edit:
    kept = [each.value for each in section(node, "spec").list_of("taints") if not goes(text_at(each, "key"))]
    return assign(node, ("spec", "taints"), kept) if kept else remove(node, "spec", "taints")


def _nodes(names: list[str]) -> str:
    return f"{plural('node', len(names))} {sample(names)}"


def more_nodes(scope: Scope, groups: Sequence[TaskGroup], join: Join) -> Iterator[Setting]:
    """Yield copies of existing nodes: for each kind of pod, of the smallest node that can run it."""
    cluster, models, needed = scope.cluster, dict[str, Node](), dict[str, int]()
    nodes = sorted(cluster.nodes, key=lambda n: (sum(map(is_gpu, n.capacity)), n.capacity.amount(VCORE)))
    for group in groups:
        for node in (*models.values(), *nodes):
            if node.admits(group.constraints) and (each := slots(fresh_node(scope, node), group)):
                models[node.name] = node
                needed[node.name] = needed.get(node.name, 0) - (-group.max_pods // each)
                break
    for name in map(base_name, () if groups else scope.resources):
        if largest := max((n for n in nodes if n.schedulable), key=lambda n: n.capacity.amount(name), default=None):
            models[largest.name], needed[largest.name] = largest, len(nodes)
    pods = sum(group.max_pods for each in scope.statuses.values() for group in each.definition.task_groups)
    most = min(pods if groups else max(pods, 4 * len(nodes)), _MAX_NEW_NODES)
    if models and not is_small(cluster):
        most = min(most, max(len(nodes) // 4 // min(len(models), _MAX_NODE_TYPES), 1))
    for node in itertools.islice(models.values(), _MAX_NODE_TYPES):
        yield Setting(most, partial(added_nodes, scope, node, join), min(needed[node.name], most))


def fresh_node(scope: Scope, node: Node) -> Node:
    """Return a node with only its DaemonSet and static pods, which a new node of this type would run too."""
    pods = (*scope.cluster.running, *scope.cluster.foreign)
    return replace(
        node, occupied=total(p.resources for p in pods if p.node == node.name and p.name in scope.source.daemons)
    )


def new_names(scope: Scope, stem: str, count: int) -> list[str]:
    """Return names for nodes that the input does not have."""
    names = (name for i in itertools.count(1) if (name := f"{stem}-new-{i}") not in scope.source.collection.nodes)
    return list(itertools.islice(names, count))


def node_object(
    name: str, labels: Mapping[str, str], taints: Sequence[Taint], allocatable: Mapping[str, str]
) -> dict[str, Any]:
    """Return a Node that is ready."""
    kept = [each for each in taints if not each.key.startswith(_STATE)]
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": {**labels, HOSTNAME: name}},
        "spec": {"taints": [{"key": t.key, "value": t.value, "effect": t.effect.value} for t in kept]},
        "status": {"allocatable": dict(allocatable), "conditions": [{"type": "Ready", "status": "True"}]},
    }


def _copies(scope: Scope, node: Node, names: Sequence[str], manifest: Field | None) -> list[Addition]:
    """Return the new Nodes, each after the objects that describe its devices and volume drivers."""
    collection = scope.source.collection
    field = manifest or collection.node_fields[node.name]
    status, fresh = section(field, "status"), fresh_node(scope, node)
    stated = {key: each.scalar() for key, each in (status.get("allocatable") or section(status, "capacity")).members()}
    if not stated:  # a node of a REST dump
        stated = {resource_name(name): exact(name, amount) for name, amount in node.capacity.items()}
    usable = {
        key: exact(name, max(fresh.available.amount(name), 0))
        if fresh.occupied.amount(name := base_name(key))
        else text
        for key, text in stated.items()
    }
    labels = (node if manifest else collection.nodes[node.name]).labels
    companions = [] if manifest else companions_of(scope.source, node.name)
    copies: list[dict[str, Any]] = []
    for name in names:
        copies += (for_node(companion, name) for companion in companions)
        copies.append(node_object(name, labels, node.taints, usable))
    file = scope.source.addition(copies[0]).file if manifest else field.document.file
    return [Addition(file, each) for each in copies]


def added_nodes(scope: Scope, node: Node, join: Join, count: int, manifest: Field | None = None) -> SettingChange:
    """Return the change that adds nodes like ``node``, which is in the input unless it comes with its ``manifest``."""
    names = new_names(scope, node.name, count)
    additions = _copies(scope, node, names, manifest)
    shown = [name for name in (VCORE, "memory", *filter(is_gpu, node.capacity)) if name in node.capacity]
    size = ", ".join(f"{resource_name(name)} {show(name, node.capacity[name])}" for name in shown)
    joining, edits = join(node, names)
    text = f"add {counted(count, 'node')} like {node.name} ({size})"
    step = ApplyStep(ApplyPhase.GROW, by_hand=f"{text}, named {sample(names)}" if joining else text)
    return SettingChange(text + joining, Risk.NODES, tuple(edits), tuple(additions), (step,))
