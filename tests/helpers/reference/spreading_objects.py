"""Kubernetes objects with owners and Services, in a form that both gangproof and the real schedulers read."""

import random

HOSTNAME = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
GPU = "nvidia.com/gpu"
API_VERSIONS = {"ReplicaSet": "apps/v1", "StatefulSet": "apps/v1", "ReplicationController": "v1", "Job": "batch/v1"}


def make(api_version, kind, name, namespace="default", **members):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": namespace}, **members}


def node(name, cpu=64, memory=512, gpus=8, zone=None, **labels):
    size = {"cpu": str(cpu), "memory": f"{memory}Gi", GPU: str(gpus), "pods": "110"}
    labels = {HOSTNAME: name, **({ZONE: zone} if zone else {}), **labels}
    status = {"allocatable": size, "capacity": size}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "status": status}


def service(name, selector, namespace="default"):
    return make("v1", "Service", name, namespace, spec={"selector": selector})


def pod_spec(cpu=6, memory=48, gpus=1, **more):
    requests = {"cpu": str(cpu), "memory": f"{memory}Gi", **({GPU: str(gpus)} if gpus else {})}
    return {"containers": [{"name": "main", "resources": {"requests": requests, "limits": requests}}], **more}


def template(labels, **sizes):
    return {"metadata": {"labels": labels}, "spec": pod_spec(**sizes)}


def owner(kind, name, labels, replicas, **sizes):
    """Return a ReplicaSet, StatefulSet, ReplicationController or Deployment."""
    selector = labels if kind == "ReplicationController" else {"matchLabels": labels}
    spec = {"replicas": replicas, "selector": selector, "template": template(labels, **sizes)}
    if kind == "StatefulSet":
        spec["podManagementPolicy"] = "Parallel"
    return make(API_VERSIONS.get(kind, "apps/v1"), kind, name, spec=spec)


def created_at(second):
    return f"2026-01-01T00:00:{second:02}Z"


def pod(name, labels, owned_by=None, on=None, second=0, **spec):
    """``owned_by`` is a kind and a name."""
    made = make("v1", "Pod", name, spec=pod_spec(**spec), status={"phase": "Running" if on else "Pending"})
    made["metadata"] |= {"labels": labels, "uid": name, "creationTimestamp": created_at(second)}
    made["spec"]["schedulerName"] = "default-scheduler"
    if owned_by:
        kind, parent = owned_by
        reference = {"apiVersion": API_VERSIONS[kind], "kind": kind, "name": parent, "uid": parent, "controller": True}
        made["metadata"]["ownerReferences"] = [reference]
    if on:
        made["spec"]["nodeName"] = on
    return made


def for_volcano(objects):
    """Give the pods of each workload, whose names end in a number, a PodGroup that any one of them satisfies."""
    groups = {}
    for member in (obj for obj in objects if obj["kind"] == "Pod"):
        name = member["metadata"]["name"].rpartition("-")[0]
        member["spec"]["schedulerName"] = "volcano"
        member["metadata"]["annotations"] = {"scheduling.k8s.io/group-name": name}
        group = make("scheduling.volcano.sh/v1beta1", "PodGroup", name, spec={"queue": "default", "minMember": 1})
        group["metadata"]["creationTimestamp"] = member["metadata"]["creationTimestamp"]
        groups.setdefault(name, group | {"status": {"phase": "Inqueue"}})
    queue = make("scheduling.volcano.sh/v1beta1", "Queue", "default", spec={"weight": 1}, status={"state": "Open"})
    return [*objects, queue, *groups.values()]


def random_objects(seed, nodes=4, workloads=3):
    """Nodes of different sizes, of which some may lack a zone, and small workloads with bound and waiting pods."""
    chance = random.Random(seed)
    zones = chance.choice([[None], ["a", "b"], ["a", "b", "c"], ["a", "b", None]])
    machines = [
        node(f"n{i}", 40 + 7 * i, chance.randrange(300, 600), zone=chance.choice(zones), pool=chance.choice("xxy"))
        for i in range(nodes)
    ]
    objects = [*machines, service("elsewhere", {"team": "ml"}, "other"), service("external", None)]
    if chance.random() < 0.15:
        objects.append(service("team", {"team": "ml"}))
    for number in range(workloads):
        objects += _random_workload(chance, number, machines)
    return objects


def _random_workload(chance, number, machines):
    name, kind = f"job-w{number}", chance.choice([*API_VERSIONS, None])
    labels = {"app": name, "team": "ml"}
    sizes = {"cpu": 1 + number % 3, "memory": chance.randrange(4, 30), "gpus": chance.randrange(2)}
    if chance.random() < 0.2:
        sizes["nodeSelector"] = {"pool": machines[0]["metadata"]["labels"]["pool"]}
    bound = [chance.choice(machines)["metadata"]["name"] for _ in range(chance.randrange(3))]
    places = [*bound, *[None] * chance.randint(1, 3)]
    objects = []
    if kind not in (None, "Job"):
        objects.append(owner(kind, name, labels, len(places), **sizes))
        objects[0]["metadata"] |= {"uid": name, "creationTimestamp": created_at(6 * number)}
    if chance.random() < 0.5:
        objects.append(service(name, {"app": name}))
    for index, place in enumerate(places):
        objects.append(pod(f"{name}-{index}", labels, kind and (kind, name), place, 6 * number + index, **sizes))
    return objects
