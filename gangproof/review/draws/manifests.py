"""The objects that a user would submit for a drawn workload. The verdicts come from reading exactly these."""

import json
from collections.abc import Iterator
from typing import Any, Final

from gangproof.review.draws.gangs import DrawnGang, PodShape, Tenant, Workload, gang_name
from reference.cluster import Toleration
from reference.cluster.amounts import exact, resource_name
from reference.manifests import System
from reference.manifests.core.index import Index
from reference.manifests.core.templates import text_at
from reference.manifests.kueue import GROUP as KUEUE
from reference.manifests.yunikorn.labels import DOMAIN as YUNIKORN
from reference.manifests.yunikorn.users import SUBMITTER

type Manifest = dict[str, Any]

_IMAGE: Final = "busybox:1.37"
_COMMAND: Final = ("sleep", "300")
"""Long enough to watch the gangs meet in a test cluster."""
_ROLE: Final = "worker"
_NOBODY: Final = 65534
"""The user of the container. The image's own is root."""


def manifests_of(workload: Workload, system: System, index: Index) -> list[Manifest]:
    """Return the objects of all gangs, after those that they need and the configuration in ``index`` lacks."""
    manifests: list[Manifest] = []
    for tenant in dict.fromkeys(gang.tenant for gang in workload):
        manifests += [manifest for manifest in _prerequisites(tenant, index) if manifest not in manifests]
    for position, gang in enumerate(workload):
        name = gang_name(position)
        match system:
            case System.KUEUE:
                manifests.append(_for_kueue(name, gang, index))
            case System.YUNIKORN:
                manifests.append(_for_yunikorn(name, gang))
            case System.VOLCANO:
                manifests += _volcano_service(name, gang) if gang.is_service else [_volcano_job(name, gang)]
            case _:
                manifests += _for_kube_scheduler(name, gang)
    return manifests


def _prerequisites(tenant: Tenant, index: Index) -> Iterator[Manifest]:
    if tenant.is_new_namespace:
        yield {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": tenant.namespace}}
    if tenant.cluster_queue:
        version = text_at(index.of(KUEUE, "ClusterQueue")[0].field, "apiVersion")
        yield _object(version, "LocalQueue", tenant.queue, tenant, {"clusterQueue": tenant.cluster_queue})


def _for_kueue(name: str, gang: DrawnGang, index: Index) -> Manifest:
    template = _template(gang)
    labels = {f"{KUEUE}/queue-name": gang.tenant.queue}
    if index.find(KUEUE, "WorkloadPriorityClass", gang.priority_class):
        labels[f"{KUEUE}/priority-class"] = template["spec"].pop("priorityClassName")
    if gang.pod.asks_for_topology:
        template["metadata"] = {"annotations": {f"{KUEUE}/podset-unconstrained-topology": "true"}}
    workload = _workload(name, gang, template)
    workload["metadata"]["labels"] = labels
    if not gang.is_service:
        workload["spec"]["suspend"] = True
    return workload


def _for_yunikorn(name: str, gang: DrawnGang) -> Manifest:
    """The style is Hard, because a Soft gang asks to run in part after its timeout."""
    tenant = gang.tenant
    group = {"name": _ROLE, "minMember": gang.count, "minResource": _quantities(gang.pod), **_node_rules(gang.pod)}
    of_gang = {
        f"{YUNIKORN}task-group-name": _ROLE,
        f"{YUNIKORN}task-groups": json.dumps([group]),
        f"{YUNIKORN}schedulingPolicyParameters": "gangSchedulingStyle=Hard",
    }
    annotations = {} if gang.is_service else of_gang
    if tenant.user:
        annotations[SUBMITTER] = json.dumps({"user": tenant.user.name, "groups": tenant.user.groups})
    labels = {"applicationId": name}
    if tenant.queue:
        labels["queue"] = tenant.queue
    template = _template(gang, schedulerName="yunikorn")
    return _workload(name, gang, {"metadata": {"labels": labels, "annotations": annotations}, **template})


def _volcano_job(name: str, gang: DrawnGang) -> Manifest:
    task = {"name": _ROLE, "replicas": gang.count, "template": _template(gang)}
    spec = {"schedulerName": "volcano", "queue": gang.tenant.queue, "minAvailable": gang.count, **_priority(gang)}
    return _object("batch.volcano.sh/v1alpha1", "Job", name, gang.tenant, {**spec, "tasks": [task]})


def _volcano_service(name: str, gang: DrawnGang) -> list[Manifest]:
    metadata = {"annotations": {"scheduling.k8s.io/group-name": name}}
    group = {"queue": gang.tenant.queue, "minMember": gang.count, **_priority(gang)}
    return [
        _object("scheduling.volcano.sh/v1beta1", "PodGroup", name, gang.tenant, group),
        _deployment(name, gang, {"metadata": metadata, **_template(gang, schedulerName="volcano")}),
    ]


def _for_kube_scheduler(name: str, gang: DrawnGang) -> list[Manifest]:
    if gang.is_service:
        return [_deployment(name, gang, _template(gang))]
    group = {"schedulingPolicy": {"gang": {"minCount": gang.count}}, **_priority(gang)}
    return [
        _object("scheduling.k8s.io/v1beta1", "PodGroup", name, gang.tenant, group),
        _job(name, gang, _template(gang, schedulingGroup={"podGroupName": name})),
    ]


def _object(version: str, kind: str, name: str, tenant: Tenant, spec: Manifest) -> Manifest:
    metadata = {"name": name, "namespace": tenant.namespace}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}


def _workload(name: str, gang: DrawnGang, template: Manifest) -> Manifest:
    return _deployment(name, gang, template) if gang.is_service else _job(name, gang, template)


def _deployment(name: str, gang: DrawnGang, template: Manifest) -> Manifest:
    metadata = template.get("metadata", {})
    labels = {**metadata.get("labels", {}), "app": name}
    spec = {
        "replicas": gang.count,
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {**metadata, "labels": labels}, "spec": template["spec"]},
    }
    return _object("apps/v1", "Deployment", name, gang.tenant, spec)


def _job(name: str, gang: DrawnGang, template: Manifest) -> Manifest:
    spec = {"completionMode": "Indexed", "parallelism": gang.count, "completions": gang.count, "template": template}
    return _object("batch/v1", "Job", name, gang.tenant, spec)


def _template(gang: DrawnGang, **fields: object) -> Manifest:
    """Requests and limits are both stated, because a ResourceQuota or a LimitRange may ask for either."""
    resources = {"requests": _quantities(gang.pod), "limits": _quantities(gang.pod)}
    container = {
        "name": "main",
        "image": _IMAGE,
        "command": list(_COMMAND),
        "resources": resources,
        "securityContext": _restricted(),
    }
    restart = "Always" if gang.is_service else "Never"
    spec = {"restartPolicy": restart, **fields, **_priority(gang), **_node_rules(gang.pod), "containers": [container]}
    return {"spec": spec}


def _restricted() -> Manifest:
    """Every pod meets the strictest Pod Security level, because a cluster's default level is not in its manifests."""
    return {
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "runAsNonRoot": True,
        "runAsUser": _NOBODY,
        "seccompProfile": {"type": "RuntimeDefault"},
    }


def _priority(gang: DrawnGang) -> Manifest:
    return {"priorityClassName": gang.priority_class} if gang.priority_class else {}


def _quantities(pod: PodShape) -> dict[str, str]:
    return {resource_name(name): exact(name, amount) for name, amount in pod.request.items()}


def _node_rules(pod: PodShape) -> Manifest:
    rules = {"nodeSelector": dict(pod.selector), "tolerations": list(map(_toleration, pod.tolerations))}
    return {key: value for key, value in rules.items() if value}


def _toleration(toleration: Toleration) -> dict[str, str]:
    fields = {
        "key": toleration.key,
        "operator": "Exists" if toleration.exists else "Equal",
        "value": toleration.value,
        "effect": toleration.effect.value if toleration.effect else "",
    }
    return {key: value for key, value in fields.items() if value}
