"""Configurations without jobs, for the drawn workloads of a review. Each has one flaw, or none."""

import json
from pathlib import Path
from typing import Any

import yaml

GPU = "nvidia.com/gpu"
Object = dict[str, Any]


def made(version: str, kind: str, name: str, namespace: str = "", **fields: Any) -> Object:
    metadata = {"name": name, "namespace": namespace} if namespace else {"name": name}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def nodes(count: int = 2, *, pool: str = "gpu", taint: str = "", **devices: int) -> list[Object]:
    allocatable = {"cpu": "16", "memory": "64Gi", "pods": "110", **{name: str(n) for name, n in devices.items()}}
    spec = {"taints": [{"key": taint, "value": "yes", "effect": "NoSchedule"}]} if taint else {}
    found = [made("v1", "Node", f"{pool}-{i}", spec=spec, status={"allocatable": allocatable}) for i in range(count)]
    for node in found:
        node["metadata"]["labels"] = {"kubernetes.io/hostname": node["metadata"]["name"], "pool": pool}
    return found


def gpu_nodes(count: int = 2, **options: Any) -> list[Object]:
    return nodes(count, **options, **{GPU: 4})


def yunikorn(*queues: Object, rules: list[Object] | None = None, **root: Any) -> Object:
    partition = {"name": "default", "queues": [{"name": "root", "submitacl": "*", "queues": list(queues), **root}]}
    if rules:
        partition["placementrules"] = rules
    data = {"queues.yaml": yaml.safe_dump({"partitions": [partition]})}
    return made("v1", "ConfigMap", "yunikorn-configs", "yunikorn", data=data)


def shared_parent(**limit: int) -> list[Object]:
    leaves = [{"name": name, **limit} for name in ("speech", "vision")]
    return [yunikorn({"name": "ml", "resources": {"max": {GPU: "4"}}, "queues": leaves, **limit}), *gpu_nodes()]


def volcano(*plugins: str, actions: str = "enqueue, allocate, backfill", **queues: Object) -> list[Object]:
    tiers = [{"plugins": [{"name": name} for name in (*plugins, "predicates", "nodeorder")]}]
    data = {"volcano-scheduler.conf": yaml.safe_dump({"actions": actions, "tiers": tiers})}
    stated = (made("scheduling.volcano.sh/v1beta1", "Queue", name, spec=spec) for name, spec in queues.items())
    return [made("v1", "ConfigMap", "volcano-scheduler-configmap", "volcano-system", data=data), *stated]


def kueue(kind: str, name: str, namespace: str = "", **spec: Any) -> Object:
    return made("kueue.x-k8s.io/v1beta2", kind, name, namespace, spec=spec)


def cluster_queue(
    name: str, quota: int | str, resource: str = GPU, flavor: str = "gpu", *, is_bare: bool = False, **spec: Any
) -> Object:
    """Unless it ``is_bare``, it also covers CPUs and memory, which ordinary pods request."""
    quotas = {**({} if is_bare else {"cpu": 1000, "memory": "4Ti"}), resource: quota}
    flavors = [{"name": flavor, "resources": [{"name": key, "nominalQuota": own} for key, own in quotas.items()]}]
    groups = [{"coveredResources": list(quotas), "flavors": flavors}]
    return kueue("ClusterQueue", name, namespaceSelector={}, resourceGroups=groups, **spec)


def kueue_teams(quota: int, *, by_host: bool = False, **spec: Any) -> list[Object]:
    topology = {"topologyName": "hosts"} if by_host else {}
    found = [kueue("ResourceFlavor", "gpu", nodeLabels={"pool": "gpu"}, **topology)]
    if by_host:
        found.append(kueue("Topology", "hosts", levels=[{"nodeLabel": "kubernetes.io/hostname"}]))
    for team in ("speech", "vision"):
        found += [cluster_queue(team, quota, **spec), kueue("LocalQueue", "main", team, clusterQueue=team)]
    return found


def ring() -> list[Object]:
    borrowing = {"policy": "LowerPriority"}
    preemption = {"reclaimWithinCohort": "Any", "withinClusterQueue": "LowerPriority", "borrowWithinCohort": borrowing}
    values = {"low": 10, "normal": 50, "high": 90}
    classes = [made("kueue.x-k8s.io/v1beta2", "WorkloadPriorityClass", name, value=values[name]) for name in values]
    return [*kueue_teams(4, by_host=True, cohortName="all", preemption=preemption), *classes, *gpu_nodes()]


def two_flavors() -> list[Object]:
    """The GPUs are admitted by host. The CPU nodes have 48 cores, and a quota of 96."""
    flavor, topology, *_ = kueue_teams(8, by_host=True)
    quotas = {"cpu": {"cpu": 96, GPU: 0}, "gpu": {"cpu": 32, GPU: 8}}
    flavors = [
        {"name": name, "resources": [{"name": resource, "nominalQuota": quota} for resource, quota in own.items()]}
        for name, own in quotas.items()
    ]
    groups = [{"coveredResources": ["cpu", GPU], "flavors": flavors}]
    queue = kueue("ClusterQueue", "all", namespaceSelector={}, resourceGroups=groups)
    cpus = kueue("ResourceFlavor", "cpu", nodeLabels={"pool": "cpu"})
    return [flavor, topology, cpus, queue, *gpu_nodes(), *nodes(3, pool="cpu")]


def one_flavor() -> list[Object]:
    """The quota of GPUs fits their node. The other nodes have 48 cores, and the quota of CPUs is 1,000."""
    quotas = [{"name": "cpu", "nominalQuota": 1000}, {"name": GPU, "nominalQuota": 4}]
    groups = [{"coveredResources": ["cpu", GPU], "flavors": [{"name": "any", "resources": quotas}]}]
    queue = kueue("ClusterQueue", "all", namespaceSelector={}, resourceGroups=groups)
    return [kueue("ResourceFlavor", "any"), queue, *gpu_nodes(1, taint="dedicated"), *nodes(3, pool="cpu")]


def kube_scheduler(**hard: str) -> list[Object]:
    configuration = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}
    quotas = [made("v1", "ResourceQuota", "limits", "ml", spec={"hard": hard})] if hard else []
    return [configuration, *quotas]


_SMALL_CONTAINERS = {"type": "Container", "max": {"cpu": "1", "memory": "1Gi"}}
_BY_NAMESPACE = [{"name": "tag", "value": "namespace", "create": True}]
_EQUAL_SHARES = {team: {"deserved": {GPU: 4}} for team in ("speech", "vision")}

FLAWED: dict[str, tuple[str, list[Object]]] = {
    "yunikorn parent": ("no_deadlock", shared_parent()),
    "kueue above the nodes": ("no_deadlock", [*kueue_teams(8), *gpu_nodes(taint="dedicated")]),
    "volcano weights": (
        "every_gang_can_start",
        [*volcano("gang", "proportion", speech={"weight": 3}, vision={"weight": 2}), *gpu_nodes()],
    ),
    "resource quota": ("no_deadlock", [*kube_scheduler(**{f"requests.{GPU}": "8"}), *gpu_nodes(3)]),
    "quota above the nodes": ("no_deadlock", [*kube_scheduler(**{f"requests.{GPU}": "16"}), *gpu_nodes()]),
    "queue for each namespace": (
        "no_deadlock",
        [yunikorn(rules=_BY_NAMESPACE, childtemplate={"maxapplications": 1}), *nodes(3)],
    ),
    "queues behind ACLs": (
        "no_deadlock",
        [
            yunikorn(
                {"name": "speech", "submitacl": "ada", "maxapplications": 1},
                {"name": "vision", "submitacl": " painters", "maxapplications": 1},
                submitacl="",
            ),
            *nodes(3, taint="amd.com/gpu", **{"amd.com/gpu": 2}),
        ],
    ),
    "memory without a LocalQueue": (
        "no_deadlock",
        [kueue("ResourceFlavor", "any"), cluster_queue("all", "384Gi", "memory", "any", is_bare=True), *nodes(3)],
    ),
    "no gang plugin": ("no_deadlock", [*volcano("drf", speech={}, vision={}), *nodes(3, **{"google.com/tpu": 4})]),
    "borrowing service": (
        "every_gang_can_start",
        [*volcano("gang", "capacity", actions="allocate, reclaim", **_EQUAL_SHARES), *gpu_nodes()],
    ),
    "flavor of CPUs above its nodes": ("no_deadlock", two_flavors()),
    "quota of CPUs beside GPUs": ("no_deadlock", one_flavor()),
    "small pods by LimitRange": (
        "no_deadlock",
        [*shared_parent(), made("v1", "LimitRange", "small", "ml", spec={"limits": [_SMALL_CONTAINERS]})],
    ),
    "ring": ("eviction_loop", ring()),
}
"""The worst flaw of each configuration, and its objects."""

SOUND: dict[str, list[Object]] = {
    "one application": shared_parent(maxapplications=1),
    "kueue by host": [*kueue_teams(8, by_host=True, cohortName="all"), *gpu_nodes(), *nodes(pool="cpu")],
    "volcano capacity": [*volcano("gang", "capacity", **_EQUAL_SHARES), *gpu_nodes()],
    "pod groups": [*kube_scheduler(), *gpu_nodes()],
}


def saved(folder: Path, objects: list[Object], name: str = "configuration") -> Path:
    file = folder / f"{name}.yaml"
    file.write_text(yaml.safe_dump_all(json.loads(json.dumps(objects))))  # without anchors
    return file
