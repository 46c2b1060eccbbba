"""Remedies that let a node autoscaler add the nodes that a gang lacks.

A change is tried with the nodes that it asks the autoscaler for, and its text names them. Unless they are copies of a
node of the pool, they are invented, and the fix is only a suggestion.
"""

import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any, Final, NamedTuple

from gangproof.analysis.editing.edits import END, assign
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep
from gangproof.analysis.node_pools import is_for_nodes, requirement_text
from gangproof.analysis.slots import room, slots
from gangproof.runtime.english import counted
from gangproof.systems.remedies.nodes import HOSTNAME, fresh_node, new_names, node_object
from gangproof.systems.remedies.pods import intended, tolerating
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Launch, Remedy, Risk, Setting, SettingChange, one_of
from reference.cluster import Application, Cluster, Operator, Reason, Requirement, Resources, TaskGroup, total
from reference.cluster.amounts import exact, resource_name, show
from reference.cluster.node_pool import NODES, NodePool
from reference.manifests.autoscalers import compute_classes
from reference.manifests.autoscalers.karpenter import NODE_POOL, POOL_LABEL
from reference.manifests.core.amounts import largest
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import section, text_at

_MAX_POOLS: Final = 2
_MAX_NODES: Final = 512
_ONE_NODE: Final = Resources({NODES: 1})
_Groups = Sequence[tuple[Application, TaskGroup]]


class _NewNode(NamedTuple):
    group: TaskGroup
    allocatable: Resources
    charge: Resources
    is_copy: bool


def opened_pools(scope: Scope, as_placed: Callable[[Application], Sequence[TaskGroup]]) -> Iterator[Remedy]:
    """Yield, for the pools that come closest, the label, toleration or limit that lets them add nodes.

    A pool that is open already only needs time, once another change has let the autoscaler see the pods.
    """
    pools = [p for p in scope.cluster.node_pools if not (p.is_launching or p.is_stopped)]
    candidates = (gang.name for gang in scope.gangs if pools)
    names = {name for name in candidates if is_visible_to_autoscaler(scope.cluster, name, scope.causes[name])}
    owners = scope.cluster.owners() if names else {}
    related = {owners[name] for name in names if name in owners}  # a driver's executors need nodes next
    gangs = [each.definition for name, each in scope.statuses.items() if name in names or owners.get(name) in related]
    groups = [(gang, group) for gang in gangs for group in as_placed(gang)]
    groups.sort(key=lambda pair: (room(scope.cluster.nodes, pair[1]) >= pair[1].max_pods, pair[0].name not in names))
    if groups:
        first = groups[0][1]
        missing = max(first.max_pods - room(scope.cluster.nodes, first), 1)
        if sum(each.slots(first) for each in scope.cluster.node_pools) >= missing:
            pools = [each for each in pools if each.slots(first)]
        yield from sorted(filter(None, (_remedy(scope, pool, groups) for pool in pools)), key=len)[:_MAX_POOLS]


def is_visible_to_autoscaler(cluster: Cluster, gang: str, cause: Reason) -> bool:
    """Return whether an autoscaler sees pods of the gang that lack nodes.

    A gang that Volcano has not enqueued, or Kueue has not admitted, has no pods yet.
    """
    volcano = cluster.settings.volcano
    has_no_pods = volcano and any(each.name == gang and each.awaits_enqueue for each in volcano.pod_groups)
    is_hidden = "flavor" in cause.details or (has_no_pods and "refused_by" in cause.details)
    return is_for_nodes(cluster, cause) and not is_hidden


def _remedy(scope: Scope, pool: NodePool, groups: _Groups) -> Remedy:
    """Open the pool to the first group. Other groups that it then suits get nodes too."""
    obj, first = scope.index.find(*NODE_POOL, pool.name) if pool.kind == "NodePool" else None, groups[0][1]
    changes = []
    for rule in pool.unmet(first.constraints):
        if obj is None or (found := _with_label(pool, obj, rule)) is None:
            return []
        pool, change = found
        changes.append(change)
    if pool.too_small(first.pod_resource) or pool.unmet(first.constraints):
        return []
    suited = [(g, own) for g, own in groups if not (pool.unmet(own.constraints) or pool.too_small(own.pod_resource))]
    taints = dict.fromkeys((g.name, taint) for g, own in suited for taint in pool.untolerated(own.constraints))
    tolerations = [tolerating(scope, name, taint) for name, taint in taints]
    kinds = (_new_node(scope, pool, own) for _, own in suited)
    nodes = list(itertools.islice((each for each in kinds for _ in range(each.group.max_pods)), _MAX_NODES))
    if not all(each.edits for each in tolerations) or (tolerations and pool.kind == compute_classes.KIND):
        return []
    gangs = tuple(dict.fromkeys(gang.name for gang, _ in suited))

    def launched(count: int) -> SettingChange:
        own = nodes[:count]
        is_open = not (changes or tolerations or _over_limits(pool, own))
        return replace(_launched(scope, pool, obj, changes, own), launch=Launch(gangs, _assumption(pool, own), is_open))

    launch = Setting(len(nodes), launched, len(nodes))
    return [*map(one_of, tolerations), launch]


def _with_label(pool: NodePool, obj: Object, rule: Requirement) -> tuple[NodePool, SettingChange] | None:
    """Return the pool with a label that meets ``rule``, and that change. None if the pool is for other nodes.

    That is so if the label has another value, unless that is misspelled or one of several choices.
    """
    if rule.operator not in (Operator.IN, Operator.EXISTS) or rule.key in (POOL_LABEL, HOSTNAME):
        return None
    template, value = section(obj.spec, "template"), rule.values[0] if rule.values else "true"
    label, old = Requirement(rule.key, Operator.IN, (value,)), text_at(template, "metadata", "labels", rule.key)
    stated = [each for each in section(template, "spec").list_of("requirements") if text_at(each, "key") == rule.key]
    if stated and not old and all(text_at(each, "operator") == "In" for each in stated):
        edits = tuple(assign(each, ("values", END), value) for each in stated)
        text = f"allow {requirement_text(label)} in the requirements of {pool.title}"
    elif not stated and (not old or (intended(value, [old]) and not pool.members)):
        edits = (assign(template, ("metadata", "labels", rule.key), value),)
        text = f"set the label {requirement_text(label)} in the template of {pool.title}"
    else:
        return None
    others = (each for each in pool.requirements or () if each.key != rule.key)
    return replace(pool, requirements=(*others, label)), SettingChange(text, Risk.CAUSE, edits)


def _new_node(scope: Scope, pool: NodePool, group: TaskGroup) -> _NewNode:
    """Limits count whole nodes, so copy a node of the pool if one suits the pods."""
    members = (each for each in scope.cluster.nodes if each.name in pool.members)
    own = (fresh_node(scope, each) for each in members if not each.why_not_selected(group.constraints))
    if model := next((each for each in own if slots(each, group)), None):
        return _NewNode(group, model.available, largest(pool.members[model.name], _ONE_NODE), is_copy=True)
    return _NewNode(group, group.pod_resource.without_pods(), group.pod_resource + _ONE_NODE, is_copy=False)


def _assumption(pool: NodePool, nodes: Sequence[_NewNode]) -> str:
    if all(each.is_copy for each in nodes):
        return ""
    text = f"{pool.title if pool.kind else pool.autoscaler} has an instance type that fits the pods"
    if pool.limits.keys() - {NODES}:
        text += ", and its limits cover whole instances, which can be much larger than the pods"
    return text


def _over_limits(pool: NodePool, nodes: Sequence[_NewNode]) -> dict[str, int]:
    used = total([pool.used, *(each.charge for each in nodes)])
    return {name: used.amount(name) for name, limit in pool.limits.items() if used.amount(name) > limit}


def _launched(
    scope: Scope, pool: NodePool, obj: Object | None, changes: Sequence[SettingChange], nodes: Sequence[_NewNode]
) -> SettingChange:
    count, texts, edits = len(nodes), [each.text for each in changes], [e for each in changes for e in each.edits]
    steps = []
    for name, amount in _over_limits(pool, nodes).items():
        limit = f"limits.{resource_name(name)}" if obj else "the maximum size"
        texts.append(f"raise {limit} of {pool.title} from {show(name, pool.limits[name])} to {exact(name, amount)}")
        if obj:
            edits.append(assign(obj.spec, ("limits", resource_name(name)), exact(name, amount)))
        else:
            steps.append(ApplyStep(ApplyPhase.PATCH, by_hand=texts[-1]))
    size = ", ".join(f"{resource_name(n)} {show(n, amount)}" for n, amount in nodes[0].group.min_resource.items())
    what = counted(count, "node")
    if pool.kind:
        what += f" of {pool.title}"
    launch = f"wait until {pool.autoscaler} has launched {what}"
    if size:
        launch += f" with at least {size}"
    names = new_names(scope, pool.name or "node", count)
    additions = (scope.source.addition(_node(pool, name, each)) for name, each in zip(names, nodes, strict=True))
    steps.append(ApplyStep(ApplyPhase.GROW, by_hand=launch))
    return SettingChange(", and ".join([*texts, launch]), Risk.CAUSE, tuple(edits), tuple(additions), tuple(steps))


def _node(pool: NodePool, name: str, new: _NewNode) -> dict[str, Any]:
    asked = pool.closest(new.group.constraints)
    keys = sorted({each.key for each in (*asked, *(pool.requirements or ()))})
    labels = {key: value for each in keys for key, value in (pool.labels(asked, each) or {}).items()}
    allocatable = {resource_name(n): exact(n, max(amount, 0)) for n, amount in new.allocatable.items()}
    return node_object(name, labels, pool.taints, {"pods": "110"} | allocatable)


def only_waits_for_nodes(remedy: Remedy) -> bool:
    """Return whether a remedy changes nothing, and expects nodes from a pool that is open already."""
    launch = remedy[0].at(remedy[0].guess or 1).launch
    return launch is not None and launch.is_pool_open


def as_workload_change(setting: Setting) -> Setting:
    """Rate a setting that moves work to other nodes as a change of the workload, as it leaves the cause in place."""

    def at(step: int) -> SettingChange:
        change = setting.at(step)
        return replace(change, risk=Risk.WORKLOAD) if change.risk is Risk.CAUSE else change

    return replace(setting, at=at)
