"""Finds who can submit gangs under a configuration, and how much each may get.

We do not interpret placement rules here. We list the likely ways to submit, read a tiny gang for each, and see which
queue it lands in. For example, YuniKorn's rule ``tag: namespace`` sends a gang of the namespace ``nlp`` to
``root.nlp``, whatever queue it names, and the limits of that queue exist only once the gang does.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from gangproof.analysis.editing.source import Source
from gangproof.review.draws.gangs import DrawnGang, PodShape, Tenant
from gangproof.review.draws.judge import Judge, status_of
from reference.cluster import VCORE, Cluster, Limit, Resources, User
from reference.cluster.queue import WILDCARD
from reference.manifests import System
from reference.manifests.core.amounts import amount_of, kubernetes_resources
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE
from reference.manifests.core.priorities import number
from reference.manifests.core.templates import section, text_at
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.kueue import GROUP as KUEUE
from reference.manifests.quantity import base_name
from reference.manifests.volcano import GROUP as VOLCANO
from reference.manifests.yunikorn.placement import PlacementManager
from reference.manifests.yunikorn.placement_rules import Principals
from reference.manifests.yunikorn.queue_source import find_queues
from reference.manifests.yunikorn.queues import QueueConfig

_SYSTEM_NAMESPACE: Final = re.compile(r"(kube|gke|gmp|openshift)-.*|.*-(system|operator)|yunikorn")
_NAMESPACE_NAME: Final = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")
_NEW_NAMES: Final = ("team-a", "team-b")
"""For rules that make a queue for each namespace or user. It takes two queues to compete."""
_SYSTEM_PRIORITY: Final = 1_000_000_000
"""Classes from this value on are those of a cluster's own components."""
_PROBE: Final = PodShape(resource=VCORE, request=Resources({VCORE: 1}))


@dataclass(frozen=True, slots=True, kw_only=True)
class Allowance:
    """A tenant, and what the configuration gives it."""

    tenant: Tenant
    queue: str
    """The full name of the queue that its gangs land in."""
    title: str
    """Its queue or its namespace, as the answer names it."""
    maximum: Resources
    """The lowest limits of its queues and its ResourceQuotas."""
    share: Resources
    """What its queue deserves, or is guaranteed."""
    largest_pod: Resources
    """The maxima of its LimitRanges."""
    weight: int
    is_reclaimable: bool


def allowances(judge: Judge) -> tuple[list[Allowance], dict[str, str]]:
    """Return the tenants that differ in queue, ResourceQuota or user. Also return why other queues take no gang."""
    tenants = list(dict.fromkeys(_candidates(judge)))
    cluster = judge.source_with(tuple(DrawnGang(tenant=tenant, pod=_PROBE, count=1) for tenant in tenants)).cluster
    index = judge.source.collection.index
    found: dict[object, Allowance] = {}
    closed: dict[str, str] = {}
    for position, tenant in enumerate(tenants):
        status = status_of(cluster, position)
        queue = cluster.queues.find(status.definition.queue) if status else None
        if queue is None or not queue.is_leaf:
            if status and status.hold and tenant.queue:
                closed.setdefault(_title(judge.system, tenant, tenant.queue), str(status.hold))
            continue
        quota = _resource_quota(index, tenant.namespace)
        allowance = Allowance(
            tenant=tenant,
            queue=queue.name,
            title=_title(judge.system, tenant, queue.name),
            maximum=cluster.queues.effective_maximum(queue.name).min_limit(quota),
            share=queue.deserved or queue.guaranteed,
            largest_pod=_largest_pod(index, tenant.namespace),
            weight=queue.weight or 1,
            is_reclaimable=queue.reclaimable,
        )
        has_own_rules = tenant.namespace in cluster.quota_namespaces or judge.system is System.KUEUE
        found.setdefault((queue.name, tenant.namespace if has_own_rules else "", tenant.user), allowance)
    if judge.system is System.YUNIKORN:
        for leaf in judge.source.cluster.queues.leaves():
            closed.setdefault(f"queue {leaf.name}", "the placement rules sent no gang there")
    reached = {allowance.title for allowance in found.values()}
    return list(found.values()), {title: why for title, why in closed.items() if title not in reached}


def priority_classes(judge: Judge) -> list[str]:
    """Return the classes that a gang may name, the lowest first. The empty name stands for no class."""
    index = judge.source.collection.index
    classes = index.of(KUEUE, "WorkloadPriorityClass") if judge.system is System.KUEUE else []
    classes = classes or index.of("scheduling.k8s.io", "PriorityClass")
    values = {stated.name: number(stated.field.need("value", "the priority")) for stated in classes}
    names = sorted((name for name, value in values.items() if value < _SYSTEM_PRIORITY), key=values.__getitem__)
    return names if len(names) > 1 else ["", *names]


def _title(system: System, tenant: Tenant, queue: str) -> str:
    if system is System.KUBERNETES:
        return f"namespace {tenant.namespace}"
    return f"queue {queue if system is System.YUNIKORN else queue.rpartition('.')[2]}"


def quota_resource(key: str) -> str:
    """Return what a key of a ResourceQuota counts, such as ``cpu`` for ``limits.cpu``."""
    return key.removeprefix("requests.").removeprefix("limits.").removeprefix("count/")


def _resource_quota(index: Index, namespace: str) -> Resources:
    """A drawn pod's limits equal its requests, so a quota of either limits it."""
    lowest = Resources()
    for quota in index.in_namespace(CORE, "ResourceQuota", namespace):
        for key, stated in section(quota.spec, "hard").members():
            name = quota_resource(key)
            lowest = lowest.min_limit(Resources({base_name(name): amount_of(stated, name)}))
    return lowest


def _largest_pod(index: Index, namespace: str) -> Resources:
    lowest = Resources()
    for limit_range in index.in_namespace(CORE, "LimitRange", namespace):
        for rule in limit_range.spec.list_of("limits"):
            lowest = lowest.min_limit(kubernetes_resources(rule.get("max")))
    return lowest


def _candidates(judge: Judge) -> Iterator[Tenant]:
    source = judge.source
    namespaces = _namespaces(source.collection.index)
    match judge.system:
        case System.KUEUE:
            yield from _kueue_tenants(source.collection.index, namespaces[0])
        case System.VOLCANO:
            yield from _in_namespaces(_volcano_queues(source), namespaces)
        case System.YUNIKORN:
            yield from _yunikorn_tenants(source, namespaces)
        case _:
            yield from (Tenant(namespace=namespace) for namespace in namespaces)


def _namespaces(index: Index) -> list[str]:
    """Return the namespaces of users. Every cluster has ``default``, but its teams have others if it has any."""
    names = [namespace.name for namespace in index.of(CORE, "Namespace")]
    names += [rule.namespace for rule in index.of(CORE, "ResourceQuota", "LimitRange")]
    of_users = [name for name in dict.fromkeys(names) if not _SYSTEM_NAMESPACE.fullmatch(name)]
    return sorted(of_users, key=lambda name: name == "default") or ["default"]


def _in_namespaces(queues: list[str], namespaces: list[str]) -> Iterator[Tenant]:
    """Give each queue the namespace of the same name, or else the first. The other namespaces use the first queue."""
    unused = dict.fromkeys(namespaces)
    for queue in queues:
        short_name = queue.rpartition(".")[2]
        namespace = short_name if short_name in namespaces else namespaces[0]
        unused.pop(namespace, None)
        yield Tenant(namespace=namespace, queue=queue)
    yield from (Tenant(namespace=namespace, queue=queue) for namespace in unused for queue in queues[:1])


def _kueue_tenants(index: Index, namespace: str) -> Iterator[Tenant]:
    local_queues = index.of(KUEUE, "LocalQueue")
    for queue in local_queues:
        yield Tenant(namespace=queue.namespace, queue=queue.name)
    if not local_queues:
        for queue in index.of(KUEUE, "ClusterQueue"):
            selected = text_at(queue.spec, "namespaceSelector", "matchLabels", "kubernetes.io/metadata.name")
            yield Tenant(namespace=selected or namespace, queue=queue.name, cluster_queue=queue.name)


def _volcano_queues(source: Source) -> list[str]:
    """Volcano creates the queue ``default`` itself. It counts if the input has it, or has no other."""
    leaves = [leaf.name.rpartition(".")[2] for leaf in source.cluster.queues.leaves()]
    return [name for name in leaves if source.collection.index.find(VOLCANO, "Queue", name)] or ["default"]


def _yunikorn_tenants(source: Source, namespaces: list[str]) -> Iterator[Tenant]:
    config = find_queues(
        source.collection.config_files.queue_files, source.collection.config_files.queue_config_maps, Diagnostics()
    )
    leaves = [leaf.name for leaf in source.cluster.queues.leaves()]
    tenants = list(_in_namespaces(leaves, namespaces))
    if config.rules:
        tenants += [Tenant(namespace=namespace) for namespace in namespaces]
        new_names = [leaf.rpartition(".")[2] for leaf in leaves]
        if len(namespaces) < len(_NEW_NAMES):
            new_names += _NEW_NAMES
        for name in new_names:
            if name not in namespaces and name != "default" and _NAMESPACE_NAME.fullmatch(name):
                tenants.append(Tenant(namespace=name, is_new_namespace=True))
        parents = [queue.name for queue in source.cluster.queues if queue.is_parent and not queue.children]
        tenants += _in_namespaces([f"{parent}.{name}" for parent in parents for name in _NEW_NAMES], namespaces[:1])
    for tenant in tenants:
        yield from (replace(tenant, user=user) for user in _users(config, source.cluster, tenant.queue))


def _users(config: QueueConfig, cluster: Cluster, queue: str) -> list[User | None]:
    """Return the users that the ACLs and limits on the way to a queue name, and two others. None is any user.

    A tenant that names no queue can land in any.
    """
    path = [level for level in cluster.queues if not queue or f"{queue}.".startswith(f"{level.name}.")]
    acls = [acl for level in path for acl in config.acls.get(level.name, ())]
    limits = [limit for level in path for limit in level.limits]
    rules: list[Principals | Limit] = [*acls, *limits]
    names = [name for rule in rules for name in rule.users]
    groups = [name for rule in rules for name in rule.groups]
    nobody = ("", WILDCARD)  # an ACL that names only groups has an empty list of users
    users: list[User | None] = [User(name, (name,)) for name in names if isinstance(name, str) and name not in nobody]
    for group in groups:
        if isinstance(group, str) and group not in nobody:
            users += [User(name, (group,)) for name in _NEW_NAMES]
    if users or limits or PlacementManager(config).rules_read_user():
        return [*users, *(User(name, (name,)) for name in _NEW_NAMES)]
    return [None]
