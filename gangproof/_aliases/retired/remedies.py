"""The settings of each system that can resolve a problem, from the least to the most intrusive."""

from __future__ import annotations

import contextlib
import itertools
import re
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any, Final

import yaml

from gangproof._aliases.retired.edits import Addition, Edit, assign, edited_value
from gangproof._aliases.retired.setting import Change, Remedy, Scope, Setting, amounts, number, one_of, quantity, switch
from reference.cluster import VCORE, GangState, GangStyle, Node, Queue, Resources, TaskGroup, total
from reference.cluster.amounts import resource_name, show
from reference.cluster.settings.volcano import VolcanoSettings
from reference.errors import InputError
from reference.manifests import PlaceOf
from reference.manifests.core.amounts import amount_of, kubernetes_resources
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import at, section, text_at
from reference.manifests.quantity import base_name, is_gpu
from reference.manifests.volcano.configuration import scheduler_conf
from reference.parsing.document import Field, embedded_yaml, value_field

_POLICY: Final = "yunikorn.apache.org/schedulingPolicyParameters"
_NAMESPACE_QUOTA: Final = "yunikorn.apache.org/namespace.quota"
_HOSTNAME: Final = "kubernetes.io/hostname"
_MAX_WEIGHT: Final = 100
_MAX_NODE_TYPES: Final = 3
_MAX_NEW_NODES: Final = 512


def remedies(scope: Scope) -> Iterator[Remedy]:
    """Yield the remedies to try."""
    quotas = list(_quotas(scope))
    yield quotas
    if own := _BY_SYSTEM.get(scope.source.cluster.system):
        yield from own(scope)
    yield [*_nodes(scope), *quotas]


def _quotas(scope: Scope) -> Iterator[Setting]:
    """Yield every upper limit that applies to the gangs. Parents come last, as they must not be below a child."""
    demand, index = scope.demand, scope.source.collection.index
    for queue in sorted(scope.queues, key=lambda each: -each.name.count(".")):
        if (field := scope.field(queue)) is None:
            continue
        of, gangs = f"of queue {queue.name}", len(scope.source.cluster.gangs())
        for limit in field.list_of("limits"):
            who = ", ".join(each.string() for key in ("users", "groups") for each in limit.list_of(key))
            stated = section(limit, "maxresources")
            yield from amounts(f"the limit for {who} {of}", stated, kubernetes_resources(stated), demand)
            yield from _max_applications(f"for {who} {of}", limit, gangs)
        yield from _max_applications(of, field, gangs)
        yield from amounts(f"resources.max {of}", section(field, "resources", "max"), queue.maximum, demand)
        yield from amounts(f"the capability {of}", section(field, "spec", "capability"), queue.maximum, demand)
        if (dumped := field.get("maxResource")) is not None and "." in queue.name:
            for name, old in queue.maximum.items():
                write = partial(_dumped_amount, dumped, name)
                yield from number(f"{name} in resources.max {of}", old, max(demand.amount(name), old), write, name)
        for flavor in (
            f for group in section(field, "spec").list_of("resourceGroups") for f in group.list_of("flavors")
        ):
            for each in flavor.list_of("resources"):
                key, name = text_at(each, "name"), base_name(text_at(each, "name"))
                old = each.optional("nominalQuota", partial(amount_of, name=key), 0)
                what = f"the nominalQuota for {key} in flavor {text_at(flavor, 'name')} {of}"
                yield from number(
                    what, old, max(demand.amount(name), old), partial(quantity, each, "nominalQuota", name), name
                )
    namespaces = {gang.namespace for gang in scope.gangs}
    for space in (each for each in index.of(CORE, "Namespace") if each.name in namespaces):
        annotation = space.annotations().first(_NAMESPACE_QUOTA)
        if annotation is not None and scope.source.cluster.system == "yunikorn":
            with contextlib.suppress(InputError):  # YuniKorn ignores a quota that it cannot read
                for stated in embedded_yaml(annotation):
                    what = f"the annotation {_NAMESPACE_QUOTA} of namespace {space.name}"
                    yield from amounts(what, stated, kubernetes_resources(stated), demand)
    for quota in (*index.of(CORE, "ResourceQuota"), *index.of("scheduling.x-k8s.io", "ElasticQuota")):
        for key in ("hard", "min", "max") if quota.namespace in namespaces else ():
            stated = section(quota.spec, key)
            plain = ((name.removeprefix("requests."), each) for name, each in stated.members())
            now = Resources({base_name(name): amount_of(each, name) for name, each in plain})
            yield from amounts(f"spec.{key} of {quota.kind} {quota.full_name}", stated, now, demand + now)


def _dumped_amount(mapping: Field, name: str, amount: int) -> Edit:
    return Edit(mapping, name, amount // 1000 if is_gpu(name) else amount)


def _count_key(queue: Field) -> str:
    return "maxRunningApps" if "queuename" in queue.mapping() else "maxapplications"


def _max_applications(of: str, field: Field, gangs: int) -> Iterator[Setting]:
    if isinstance(old := field.mapping().get(key := _count_key(field)), int) and old:
        yield from number(f"maxapplications {of}", old, old + gangs, partial(Edit, field, key))


def _yunikorn(scope: Scope) -> Iterator[Remedy]:
    shared = [q for q in scope.queues if all(f"{gang.queue}.".startswith(f"{q.name}.") for gang in scope.gangs)]
    if shared and len(scope.gangs) > 1:
        yield [_fewer_applications(scope, shared[-1])]
    yield list(_hard_styles(scope))
    fields = [(queue, field) for queue in scope.queues if (field := scope.field(queue)) is not None]
    leaves = [(q, field) for q in scope.source.cluster.queues.leaves() if (field := scope.field(q)) is not None]
    used = {gang.queue for gang in scope.with_rivals}
    sort, preemption = ("properties", "application.sort.policy"), ("properties", "preemption.policy")
    yield [
        switch(f"set {sort[1]} of queue {q.name} to fifo", assign(f, sort, "fifo"))
        for q, f in fields
        if text_at(f, *sort) == "fair"
    ]
    yield [
        switch(f"set {preemption[1]} of queue {q.name} to disabled", assign(f, preemption, "disabled"))
        for q, f in leaves
        if q.name in used
    ]
    yield list(_guarantees(scope, "resources", "guaranteed"))


def _fewer_applications(scope: Scope, top: Queue) -> Setting:
    """YuniKorn requires a limit on every queue below one that has it."""
    cluster = scope.source.cluster
    names = cluster.running_applications(top.name) | {app.counts_as for app in cluster.applications}
    most = min(len(names), top.max_applications or len(names))

    def change(step: int) -> Change:
        limit = most - step
        fields = [scope.field(each) for each in top.walk() if (each.max_applications or most) > limit]
        text = (
            f"set maxapplications of queue {top.name}{' and of the queues below it' if top.children else ''} to {limit}"
        )
        return Change(text, tuple(Edit(field, _count_key(field), limit) for field in fields if field is not None))

    return Setting(most - 1, change)


def _hard_styles(scope: Scope) -> Iterator[Setting]:
    for gang in scope.with_rivals:
        pod = scope.source.collection.notices.source(PlaceOf.GANG, gang.name)
        annotations = at(pod, "metadata", "annotations") if pod else None
        if gang.style is GangStyle.SOFT and annotations is not None:
            others = re.sub(r"gangSchedulingStyle=\S*", "", text_at(annotations, _POLICY)).split()
            edit = Edit(annotations, _POLICY, " ".join([*others, "gangSchedulingStyle=Hard"]))
            yield switch(f"resubmit {gang.name} with gangSchedulingStyle=Hard", edit, recreates=True)


def _guarantees(scope: Scope, *path: str) -> Iterator[Setting]:
    for queue in scope.source.cluster.queues:
        if queue.guaranteed and (field := scope.field(queue)) is not None:
            yield from amounts(f"the guarantee of queue {queue.name}", section(field, *path), queue.guaranteed, None)


def _volcano(scope: Scope) -> Iterator[Remedy]:
    index = scope.source.collection.index
    for queue in scope.queues:
        if queue.is_leaf and (own := index.find("scheduling.volcano.sh", "Queue", queue.name.rpartition(".")[2])):
            write = partial(assign, own.field, ("spec", "weight"))
            yield list(number(f"the weight of queue {queue.name}", queue.weight, queue.weight * _MAX_WEIGHT, write))
    yield list(_open_queues(scope))
    yield list(_leftover_groups(scope))
    yield list(_guarantees(scope, "spec", "guarantee", "resource"))
    bare = (each for each in scope.source.collection.scheduler_configs if "tiers" in each.mapping())
    conf = next(bare, None) or next(
        filter(None, (scheduler_conf(each.field) for each in index.of(CORE, "ConfigMap"))), None
    )
    if conf is not None:
        yield from ([one_of([Change(text, (edit,)) for text, edit in steps])] for steps in _volcano_switches(conf))
        return
    stock = VolcanoSettings()
    tiers = [{"plugins": [{"name": p.name, **dict.fromkeys(p.disabled, False)} for p in tier]} for tier in stock.tiers]
    stock_conf = value_field({"actions": ", ".join(stock.actions), "tiers": tiers})

    def from_stock(text: str, edit: Edit) -> Change:
        config_map = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": "volcano-scheduler-configmap", "namespace": "volcano-system"},
            "data": {"volcano-scheduler.conf": yaml.safe_dump(edited_value(stock_conf, [edit]), sort_keys=False)},
        }
        addition = Addition(scope.source.collection.documents[-1].document.file, config_map)
        return Change(f"{text}, starting from the stock configuration", additions=(addition,))

    yield from ([one_of([from_stock(*step) for step in steps])] for steps in _volcano_switches(stock_conf))


def _open_queues(scope: Scope) -> Iterator[Setting]:
    """The state of a queue is in its status, which only Volcano's controller writes."""
    for name in (queue.name.rpartition(".")[2] for queue in scope.queues):
        own = scope.source.collection.index.find("scheduling.volcano.sh", "Queue", name)
        if own and text_at(own.status, "state") not in ("", "Open"):
            text = f"open queue {name} with `vcctl queue operate --action open --name {name}`"
            yield switch(text, Edit(own.status, "state", "Open"), recreates=True)


def _leftover_groups(scope: Scope) -> Iterator[Setting]:
    """An enqueued PodGroup reserves quota even if it has no pods. A completed one is as good as deleted."""
    gangs = scope.source.cluster.gangs()
    for each in scope.source.collection.index.of("scheduling.volcano.sh", "PodGroup"):
        gang = gangs.get(each.full_name)
        if gang and gang.holds_quota and gang.state is GangState.SHORT_OF_PODS and not gang.definition.task_groups:
            text = f"delete PodGroup {each.full_name}, which has no pods"
            yield switch(text, Edit(each.status, "phase", "Completed"), recreates=True)


def _volcano_switches(conf: Field) -> Iterator[list[tuple[str, Edit]]]:
    """Yield each change of the scheduler's configuration as a list of steps, the smallest first."""

    def with_actions(names: Iterable[str]) -> Edit:
        return Edit(conf, "actions", ", ".join(names))

    actions = [each.strip() for each in text_at(conf, "actions").split(",")]
    plugins = {text_at(each, "name"): each for tier in conf.list_of("tiers") for each in tier.list_of("plugins")}
    for flag in ("enablePreemptable", "enableReclaimable"):
        if "gang" in plugins and plugins["gang"].mapping().get(flag) is False:
            yield [(f"set {flag} of the gang plugin to true", Edit(plugins["gang"], flag, True))]
    if conf.get("configurations") is None:
        arguments = [{"name": "allocate", "arguments": {"predicateErrorCacheEnable": False}}]
        yield [("set predicateErrorCacheEnable of allocate to false", Edit(conf, "configurations", arguments))]
    if "proportion" in plugins and "capacity" not in plugins:
        yield [("replace the proportion plugin with capacity", Edit(plugins["proportion"], "name", "capacity"))]
    for action in ("allocate", "backfill"):
        if action not in actions:
            yield [(f"add the {action} action", with_actions([*actions, action]))]
    for action in ("reclaim", "preempt", "enqueue"):
        if action in actions:
            yield [(f"remove the {action} action", with_actions(a for a in actions if a != action))]
        elif action != "enqueue":
            # A full cluster enqueues nothing, and only an enqueued job may evict.
            both = with_actions(a for a in (*actions, action) if a != "enqueue")
            added = (f"add the {action} action", with_actions([*actions, action]))
            yield [added, *[(f"add the {action} action and remove enqueue", both)] * ("enqueue" in actions)]


def _kueue(scope: Scope) -> Iterator[Remedy]:
    for queue in scope.queues:
        if queue.is_leaf and (field := scope.field(queue)) is not None:
            for path, default, value in (
                ("stopPolicy", "None", "None"),
                ("queueingStrategy", "BestEffortFIFO", "BestEffortFIFO"),
                ("preemption.reclaimWithinCohort", "Never", "Any"),
                ("preemption.withinClusterQueue", "Never", "LowerPriority"),
            ):
                keys = ("spec", *path.split("."))
                if (text_at(field, *keys) or default) != value:
                    yield [switch(f"set {path} of queue {queue.name} to {value}", assign(field, keys, value))]


def _kubernetes(scope: Scope) -> Iterator[Remedy]:
    names = {gang.name for gang in scope.with_rivals}
    yield [
        switch(
            f"recreate {each.kind} {each.full_name} with disruptionMode all",
            Edit(each.spec, "disruptionMode", {"all": {}}),
            recreates=True,
        )
        for each in scope.source.collection.index.of("scheduling.k8s.io", "PodGroup", "CompositePodGroup")
        if each.full_name in names
    ]


def unplaceable(scope: Scope) -> list[str]:
    """Return the gangs with a pod that no node could run even if it were empty."""
    nodes = scope.source.cluster.nodes
    return [
        gang.name
        for gang in scope.gangs
        if any(not any(_can_run(node, group) for node in nodes) for group in gang.task_groups if group.min_member)
    ]


def _can_run(node: Node, group: TaskGroup) -> bool:
    return node.admits(group.constraints) and node.counted(group.pod_resource).fits_in(node.capacity)


def _nodes(scope: Scope) -> Iterator[Setting]:
    """Yield copies of existing nodes: for each kind of pod, of the smallest node that can run it."""
    cluster = scope.source.cluster
    models: dict[str, Node] = {}
    nodes = sorted(cluster.nodes, key=lambda n: (sum(map(is_gpu, n.capacity)), n.capacity.amount(VCORE)))
    for group in (group for gang in scope.gangs for group in gang.task_groups):
        for node in (*models.values(), *nodes):
            if _can_run(node, group):
                models[node.name] = node
                break
    pods = sum(group.most for app in cluster.applications for group in app.task_groups)
    for node in itertools.islice(models.values(), _MAX_NODE_TYPES):
        field = scope.source.collection.node_fields[node.name]
        yield Setting(min(max(pods, len(nodes)), _MAX_NEW_NODES), partial(_copies, scope, node, field))


def _daemon_load(scope: Scope, node: Node) -> Resources:
    """Return the requests of the DaemonSet and static pods, which a new node of this type would run too."""
    cluster, names = scope.source.cluster, scope.source.daemons
    return total(p.resources for p in (*cluster.running, *cluster.foreign) if p.node == node.name and p.name in names)


def _copies(scope: Scope, node: Node, field: Field, count: int) -> Change:
    status, labels = section(field, "status"), node.labels
    stated = (status.get("allocatable") or section(status, "capacity")).members()
    allocatable = {key: each.scalar() for key, each in stated}
    if not allocatable:  # a node of a REST dump
        allocatable = {resource_name(name, "kubernetes"): show(name, n) for name, n in node.capacity.items()}
    daemons = _daemon_load(scope, node)
    usable = {
        key: show(name, max(node.capacity.amount(name) - daemons[name], 0))
        if daemons.amount(name := base_name(key))
        else value
        for key, value in allocatable.items()
    }

    def copy(name: str) -> dict[str, Any]:
        return {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": name, "labels": {**labels, _HOSTNAME: name}},
            "spec": {"taints": [{"key": t.key, "value": t.value, "effect": t.effect.value} for t in node.taints]},
            "status": {"allocatable": dict(usable)},
        }

    names = (name for i in itertools.count(1) if (name := f"{node.name}-new-{i}") not in scope.source.collection.nodes)
    size = ", ".join(
        f"{key} {amount}" for key, amount in allocatable.items() if key in ("cpu", "memory") or is_gpu(key)
    )
    text = f"add {count} node{'s' * (count > 1)} like {node.name} ({size})"
    return Change(
        text, additions=tuple(Addition(field.document.file, copy(name)) for name in itertools.islice(names, count))
    )


_BY_SYSTEM: Final[dict[str, Callable[[Scope], Iterator[Remedy]]]] = {
    "yunikorn": _yunikorn,
    "volcano": _volcano,
    "kueue": _kueue,
    "kubernetes": _kubernetes,
}
