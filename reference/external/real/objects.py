"""Writes gangproof's nodes and pods as objects of the Kubernetes API, so that a real scheduler can place them.

The examples real-kubernetes and real-volcano compare our model of a scheduler with its real Go code. That code reads
JSON as an API server would send it:

    pod("p", {"vcore": 500, "nvidia.com/gpu": 1000})
    {"kind": "Pod", "spec": {"containers": [{"resources": {"requests": {"cpu": "500m", "nvidia.com/gpu": "1000"}}}]}}

Only what affects placement is written: requests, taints, selectors, node affinity and default spreading. A rule that is
left out here is silently lost, so `policies.in_batches` refuses clusters that have other rules.
"""

from collections.abc import Mapping
from typing import Any, Final

from reference.cluster import Cluster, Constraints, InterPodConstraints, Node
from reference.cluster.node import ANYWHERE, Requirement
from reference.cluster.spreading import SelectorIndex

type Object = dict[str, Any]

_UNLIMITED_PODS: Final = 1_000_000
"""A real node always limits its pods. This stands in where ours has no limit."""
_REPLICA_SET: Final = {"apiVersion": "apps/v1", "kind": "ReplicaSet"}


def quantities(resources: Mapping[str, int]) -> dict[str, str]:
    """Return a ResourceList. Our amounts of CPU, called ``vcore``, and of devices are in thousandths.

    kube-scheduler rounds devices up. So each thousandth of one becomes a whole unit, on nodes and in pods alike.
    """
    listed = {}
    for name, amount in resources.items():
        if name == "vcore":
            listed["cpu"] = f"{amount}m"
        elif name in ("memory", "pods") or "/" in name:
            listed[name] = str(amount)
        else:  # a scheduler ignores an unknown resource without a domain
            listed[f"example.com/{name}"] = str(amount)
    return listed


def metadata(name: str, namespace: str = "default") -> Object:
    """Return the metadata of a namespaced object."""
    return {"name": name, "namespace": namespace, "uid": name}


def node(source: Node) -> Object:
    """Return a Node. `occupants` has the pods for what is occupied on it."""
    capacity = quantities({"pods": _UNLIMITED_PODS, **source.capacity})
    taints = [{"key": taint.key, "value": taint.value, "effect": taint.effect.value} for taint in source.taints]
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": source.name, "labels": dict(source.labels)},
        "spec": {"unschedulable": not source.schedulable, "taints": taints},
        "status": {"capacity": capacity, "allocatable": capacity},
    }


def pod(
    name: str, request: Mapping[str, int], constraints: Constraints = ANYWHERE, *, node: str = "", priority: int = 0
) -> Object:
    """Return a Pod, which runs if it has a ``node``."""
    requests = quantities({resource: amount for resource, amount in request.items() if resource != "pods"})
    containers = [{"name": "main", "resources": {"requests": requests}}]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata(name),
        "spec": {"containers": containers, "nodeName": node, "priority": priority, **_node_rules(constraints)},
        "status": {"phase": "Running" if node else "Pending"},
    }


def occupants(cluster: Cluster) -> list[Object]:
    """Return pods that use what other schedulers occupy, because the API has no such field in a node.

    The first pod on each node has the whole request. The others only count towards the node's limit on pods.
    """
    pods = []
    for host in cluster.nodes:
        if host.occupied:
            for number in range(max(host.occupied.amount("pods"), 1)):
                request: Mapping[str, int] = host.occupied if number == 0 else {}
                pods.append(pod(f"foreign-{host.name}-{number}", request, node=host.name))
    return pods


class Peers:
    """Makes kube-scheduler spread the same pods as our model does.

    By default, it spreads a pod away from those that its owner's selector matches, its *peers*. Our pods have only that
    selector. So each selector of a waiting pod becomes a ReplicaSet, such as ``peers-0``, which selects a label of the
    same name. Each pod gets that label if the original selector matches it.
    """

    def __init__(self, cluster: Cluster) -> None:
        groups = (group for gang in cluster.applications for group in gang.task_groups)
        selectors = dict.fromkeys(
            group.neighbours.default_spread for group in groups if group.neighbours.default_spread
        )
        self._names = {selector: f"peers-{number}" for number, selector in enumerate(selectors)}
        self._index = SelectorIndex(selectors)

    def replica_sets(self) -> list[Object]:
        """Return the owners that `marked` refers to."""
        return [
            {**_REPLICA_SET, "metadata": metadata(name), "spec": {"selector": {"matchLabels": {name: ""}}}}
            for name in self._names.values()
        ]

    def marked(self, pod: Object, rules: InterPodConstraints) -> Object:
        """Return a copy of ``pod`` with a label for each selector that matches it, and with its owner."""
        matching = self._index.matching(rules.label_map)
        added: Object = {"labels": {self._names[selector]: "" for selector in matching}}
        if owner := self._names.get(rules.default_spread):
            added["ownerReferences"] = [{**_REPLICA_SET, "name": owner, "uid": owner, "controller": True}]
        return pod | {"metadata": pod["metadata"] | added}


def _node_rules(constraints: Constraints) -> Object:
    """Return the fields of a PodSpec that say on which nodes the pod may run, or prefers to."""
    tolerations = [
        {
            "key": toleration.key,
            "operator": "Exists" if toleration.exists else "Equal",
            "value": toleration.value,
            "effect": toleration.effect.value if toleration.effect else "",
        }
        for toleration in constraints.tolerations
    ]
    rules: Object = {"nodeSelector": dict(constraints.node_selector), "tolerations": tolerations}
    affinity: Object = {}
    if terms := [_term(term) for term in constraints.affinity_terms]:
        affinity["requiredDuringSchedulingIgnoredDuringExecution"] = {"nodeSelectorTerms": terms}
    if preferred := [{"weight": weight, "preference": _term(term)} for weight, term in constraints.preferred_terms]:
        affinity["preferredDuringSchedulingIgnoredDuringExecution"] = preferred
    if affinity:
        rules["affinity"] = {"nodeAffinity": affinity}
    return rules


def _term(requirements: tuple[Requirement, ...]) -> Object:
    expressions = [{"key": rule.key, "operator": rule.operator.value, "values": rule.values} for rule in requirements]
    return {"matchExpressions": expressions}
