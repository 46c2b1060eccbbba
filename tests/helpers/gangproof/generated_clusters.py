"""Small live clusters of each system, with devices, volumes, running work and unrelated objects, and a new job."""

import copy
import json
import random
from dataclasses import dataclass, field
from datetime import UTC, datetime

import yaml

from reference.manifests.core.neighbours import NAMESPACE_NAME
from tests.helpers.gangproof import claim_objects as claims
from tests.helpers.gangproof.policy_objects import PARAMETERS, WARNS, policy
from tests.helpers.gangproof.review_objects import VOLCANO, obj, queue, spec, yunikorn_conf

SYSTEMS = ("kubernetes", "volcano", "kueue", "yunikorn")
KUEUE = "kueue.x-k8s.io/v1beta2"
TAKEN_AT = datetime(2026, 1, 1, 0, 2, tzinfo=UTC)
MODELS = {"small": "24Gi", "large": "80Gi"}
SELECTORS = (
    "device.attributes['gpu.example.com'].model == 'large'",
    "device.attributes['gpu.example.com'].model == 'small'",
    "device.capacity['gpu.example.com'].memory.compareTo(quantity('40Gi')) > 0",
    "has(device.attributes['gpu.example.com'].model) && device.attributes['gpu.example.com'].model != 'small'",
    "device.attributes['gpu.example.com'].model == 'huge'",
)


@dataclass
class Generated:
    objects: list[dict] = field(default_factory=list)
    new_job: list[dict] = field(default_factory=list)
    """Manifests that have not been submitted."""

    def of_kind(self, kind):
        return [each for each in self.objects if each["kind"] == kind]


def generated(system, seed, *, has_policy=False):
    rng = random.Random(f"{system} {seed}")
    cpus = {f"n{number}": rng.choice([2, 3, 4]) for number in range(1, rng.randint(2, 3) + 1)}
    objects = [obj("v1", "Namespace", "default"), *settings(system, rng.choice([6, 99])), claims.device_class()]
    objects += [claims.storage_class(), *claims.bound("data", zones=rng.choice("ab"), mode=claims.MANY)]
    objects.append(obj("scheduling.k8s.io/v1", "PriorityClass", "urgent", value=1000))
    is_mixed = rng.random() < 0.3
    attachments = rng.choice([2, 25, 25])
    for number, (name, cpu) in enumerate(cpus.items()):
        models = [rng.choice(list(MODELS)) for _ in range(2)] if is_mixed else [list(MODELS)[(number + seed) % 2]] * 2
        objects += machine(name, "ab"[number % 2], cpu, models, attachments)
    objects += _unrelated(rng, list(cpus))
    for name, cpu in cpus.items():
        if count := rng.choice([0, 1, cpu, cpu]):
            objects += running(system, f"on-{name}", name, count, owner=rng.choice(["", "Job", "ReplicaSet"]))
    for number in range(rng.randint(1, 2)):
        objects += _waiting(rng, system, f"job{number}", may_select=rng.random() < 0.4)
    new_job = _waiting(rng, system, "new", may_select=True)
    if has_policy:
        objects += _admission_policy(rng)
    return Generated([_live(each, second) for second, each in enumerate(objects)], new_job)


def machine(name, zone, cpu, models, attachments=25):
    """A Node with its ResourceSlice and its CSINode."""
    devices = claims.device_slice(name, len(models))
    for device, model in zip(devices["spec"]["devices"], models, strict=True):
        device["attributes"] = {"model": {"string": model}, "uuid": {"string": f"GPU-{name}-{device['name']}"}}
        device["capacity"] = {"memory": {"value": MODELS[model]}}
    return [claims.machine(name, zone, cpu), devices, claims.csi_node(name, attachments)]


def settings(system, quota=99):
    if system == "volcano":
        tiers = [["priority", "gang"], ["predicates", "proportion"]]
        plugins = [{"plugins": [{"name": name} for name in tier]} for tier in tiers]
        text = yaml.safe_dump({"actions": "enqueue, allocate, preempt", "tiers": plugins})
        configuration = obj("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": text})
        return [configuration, queue("a", capability={"cpu": str(quota)})]
    if system == "kueue":
        flavor = {"name": "any", "resources": [{"name": "cpu", "nominalQuota": quota}]}
        groups = [{"coveredResources": ["cpu"], "flavors": [flavor]}]
        return [
            obj(KUEUE, "ResourceFlavor", "any"),
            obj(KUEUE, "ClusterQueue", "cq", spec={"namespaceSelector": {}, "resourceGroups": groups}),
            obj(KUEUE, "LocalQueue", "lq", spec={"clusterQueue": "cq"}),
        ]
    return [yunikorn_conf(a=quota)] if system == "yunikorn" else []


def gang(system, name, count, **pod_spec):
    """The manifests of a job whose pods have one CPU each."""
    template = {"metadata": {}, "spec": spec(restartPolicy="Never") | pod_spec}
    if system == "volcano":
        tasks = [{"name": "w", "replicas": count, "template": template}]
        priority = {key: value for key, value in pod_spec.items() if key == "priorityClassName"}
        return [obj("batch.volcano.sh/v1alpha1", "Job", name, spec={"queue": "a", "tasks": tasks, **priority})]
    sizes = {"parallelism": count, "completions": count, "completionMode": "Indexed"}
    job = obj("batch/v1", "Job", name, spec={**sizes, "template": template})
    if system == "kueue":
        job["metadata"]["labels"] = {"kueue.x-k8s.io/queue-name": "lq"}
    elif system == "yunikorn":
        groups = json.dumps([{"name": "w", "minMember": count, "minResource": {"cpu": "1"}}])
        notes = {"yunikorn.apache.org/task-groups": groups, "yunikorn.apache.org/task-group-name": "w"}
        template["metadata"] = {"labels": {"applicationId": name, "queue": "root.a"}, "annotations": notes}
        template["spec"]["schedulerName"] = "yunikorn"
    else:
        job["spec"]["scheduling"] = {"schedulingPolicy": {"gang": {}}}
    return [job]


def running(system, name, node, count, owner=""):
    """Bound pods of one application. Without an ``owner``, nothing creates them again."""
    owners = [{"apiVersion": "batch/v1" if owner == "Job" else "apps/v1", "kind": owner, "name": name}] if owner else []
    metadata = {"ownerReferences": [each | {"controller": True} for each in owners], "labels": {"app": name}}
    pod_spec = spec(nodeName=node, restartPolicy="Always" if owner == "ReplicaSet" else "Never")
    pod_spec["schedulerName"] = system if system in ("volcano", "yunikorn") else "default-scheduler"
    objects = []
    if system == "volcano":
        metadata["annotations"] = {"scheduling.k8s.io/group-name": name}
        objects.append(obj(VOLCANO, "PodGroup", name, spec={"queue": "a", "minMember": 1}, status={"phase": "Running"}))
    elif system == "yunikorn":
        metadata["labels"] |= {"applicationId": name, "queue": "root.a"}
    status = {"phase": "Running"}
    return objects + [obj("v1", "Pod", f"{name}-{i}", metadata, spec=pod_spec, status=status) for i in range(count)]


def claiming(name, expression):
    """A ResourceClaimTemplate for one selected device, and the part of a pod's spec that uses it."""
    request = claims.device_request(1, selectors=[{"cel": {"expression": expression}}])
    template = obj(claims.DRA, "ResourceClaimTemplate", name, spec={"spec": request})
    return template, {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": name}]}


def _waiting(rng, system, name, *, may_select):
    objects, pod_spec = [], {}
    if may_select and rng.random() < 0.7:
        template, pod_spec = claiming(name, rng.choice(SELECTORS))
        objects.append(template)
    elif rng.random() < 0.5:
        pod_spec = rng.choice([claims.mounting("data"), claims.ephemeral()])
    if rng.random() < 0.4:
        pod_spec |= {"priorityClassName": "urgent"}
    return objects + gang(system, name, rng.randint(1, 4), **pod_spec)


def _admission_policy(rng):
    """Most of these apply to some gang, and make it unknown."""
    return policy(
        rng.choice(["pods", "pods", "pods/binding", "*", "resourceclaims", "persistentvolumeclaims"]),
        rng.choice(["CREATE", "CREATE", "*", "DELETE"]),
        rng.choice([None, None, {NAMESPACE_NAME: "default"}, {NAMESPACE_NAME: "kube-system"}]),
        **rng.choice([{}, {}, {"kind": "MutatingAdmissionPolicy"}, {"binding": WARNS, **PARAMETERS}]),
    )


def _unrelated(rng, nodes):
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "logs", "controller": True}
    metadata = {"namespace": "kube-system", "ownerReferences": [owner]}
    daemons = [
        obj("v1", "Pod", f"logs-{node}", metadata, spec={"nodeName": node, "containers": [{"name": "c"}]})
        for node in nodes
    ]
    choices = [
        daemons,
        [obj("v1", "Service", "web", spec={"ports": [{"port": 80}]})],
        [obj("v1", "ConfigMap", "app", data={"level": "debug"})],
        [
            obj(
                "policy/v1",
                "PodDisruptionBudget",
                "web",
                spec={"maxUnavailable": 0, "selector": {"matchLabels": {"a": "b"}}},
            )
        ],
    ]
    return [each for objects in choices if rng.random() < 0.6 for each in objects]


def _live(manifest, second):
    """Return the object as the API server stores it."""
    stored = claims.stored(copy.deepcopy(manifest))
    stored["metadata"]["creationTimestamp"] = f"2026-01-01T00:{second * 2 // 60:02}:{second * 2 % 60:02}Z"
    return stored


def created_gang(system, name, nodes):
    """A stored gang whose objects all exist. It has one pod of one CPU for each node, which is "" if the pod waits."""
    count = len(nodes)
    metadata = {"labels": {"team": name}}
    pod_spec = spec(restartPolicy="Never", schedulerName=system if system in ("volcano", "yunikorn") else "")
    if system == "volcano":
        metadata["annotations"] = {"scheduling.k8s.io/group-name": name}
        status = {"phase": "Running" if all(nodes) else "Inqueue"}
        objects = [obj(VOLCANO, "PodGroup", name, spec={"queue": "a", "minMember": count}, status=status)]
    elif system == "kueue":
        metadata["labels"] |= {"kueue.x-k8s.io/queue-name": "lq", "kueue.x-k8s.io/pod-group-name": name}
        metadata["annotations"] = {"kueue.x-k8s.io/pod-group-total-count": str(count)}
        wanted = {"queueName": "lq", "podSets": [{"name": "main", "count": count, "template": {"spec": pod_spec}}]}
        assignment = {"name": "main", "count": count, "flavors": {"cpu": "any"}}
        status = {"admission": {"clusterQueue": "cq", "podSetAssignments": [assignment]}} if any(nodes) else {}
        objects = [obj(KUEUE, "Workload", name, spec=wanted, status=status)]
    elif system == "yunikorn":
        marks = gang(system, name, count)[0]["spec"]["template"]["metadata"]
        metadata = marks | {"labels": marks["labels"] | metadata["labels"]}
        reserving = metadata | {"annotations": marks["annotations"] | {"yunikorn.apache.org/placeholder": "true"}}
        objects = [] if all(nodes) else _pods(f"tg-{name}", nodes, reserving, pod_spec)
        nodes = nodes if all(nodes) else [""] * count
    else:
        pod_spec["schedulingGroup"] = {"podGroupName": name}
        wanted = {"schedulingPolicy": {"gang": {"minCount": count}}}
        objects = [obj("scheduling.k8s.io/v1beta1", "PodGroup", name, spec=wanted)]
    return [_live(manifest, 0) for manifest in (*objects, *_pods(name, nodes, metadata, pod_spec))]


def _pods(prefix, nodes, metadata, pod_spec):
    pods = []
    for number, node in enumerate(nodes):
        status = {"phase": "Running", "startTime": "2026-01-01T00:00:00Z"} if node else {"phase": "Pending"}
        pods.append(obj("v1", "Pod", f"{prefix}-{number}", metadata, spec=pod_spec | {"nodeName": node}, status=status))
    return pods


def owned_by_job(system, name, nodes):
    """The objects of ``created_gang``, after the job that has created them."""
    job = _live(gang(system, name, len(nodes))[0], 0)
    objects = created_gang(system, name, nodes)
    for metadata in (manifest["metadata"] for manifest in objects):
        metadata["ownerReferences"] = [{"apiVersion": job["apiVersion"], "kind": "Job", "name": name}]
        if system == "kueue":
            metadata |= {"labels": {}, "annotations": {}}
    return [job, *objects]
