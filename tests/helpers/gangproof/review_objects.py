"""Short builders of Kubernetes objects for reviews of whole manifests."""

import json
from pathlib import Path
from typing import Any

import yaml

from reference.manifests.list_metadata import TAKEN_AT

VOLCANO = "scheduling.volcano.sh/v1beta1"


def obj(api: str, kind: str, name: str, metadata: dict | None = None, **members: Any) -> dict:
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **members}


def node(cpu: int) -> dict:
    return obj("v1", "Node", "n1", status={"allocatable": {"cpu": str(cpu), "pods": "99"}})


def spec(**more: Any) -> dict:
    return {"containers": [{"name": "c", "resources": {"requests": {"cpu": "1"}}}], **more}


def pod(name: str, owner: str = "", metadata: dict | None = None, **more: Any) -> dict:
    owners = [{"apiVersion": "v1", "kind": owner, "name": name, "controller": True}] if owner else []
    return obj("v1", "Pod", name, {"ownerReferences": owners, **(metadata or {})}, spec=spec(**more))


def queue(name: str, state: str = "Open", **more: Any) -> dict:
    return obj(VOLCANO, "Queue", name, spec=more, status={"state": state})


def volcano_job(name: str, pods: int, *more_tasks: dict, **more: Any) -> dict:
    tasks = [{"name": "w", "replicas": pods, "template": {"spec": spec(restartPolicy="Never") | more}}, *more_tasks]
    return obj("batch.volcano.sh/v1alpha1", "Job", name, spec={"queue": "a", "tasks": tasks})


def volcano_group(name: str, minimum: int, pods: int, in_queue: str = "a", owner: str = "", **more: Any) -> list[dict]:
    member = {"annotations": {"scheduling.k8s.io/group-name": name}}
    group = obj(VOLCANO, "PodGroup", name, spec={"queue": in_queue, "minMember": minimum})
    return [group, *(pod(f"{name}-{i}", owner, member, schedulerName="volcano", **more) for i in range(pods))]


def volcano_conf(actions: str) -> dict:
    tiers = [{"plugins": [{"name": name} for name in tier]} for tier in (["gang"], ["predicates", "proportion"])]
    data = {"volcano-scheduler.conf": yaml.safe_dump({"actions": actions, "tiers": tiers})}
    return obj("v1", "ConfigMap", "volcano-scheduler-configmap", data=data)


def pod_group(name: str, minimum: int, pods: int) -> list[dict]:
    group = obj(
        "scheduling.k8s.io/v1beta1", "PodGroup", name, spec={"schedulingPolicy": {"gang": {"minCount": minimum}}}
    )
    return [group, *(pod(f"{name}-{i}", schedulingGroup={"podGroupName": name}) for i in range(pods))]


def yunikorn_conf(**maxima: int) -> dict:
    queues = [{"name": name, "resources": {"max": {"vcore": cpu}}} for name, cpu in maxima.items()]
    root = {"name": "root", "submitacl": "*", "queues": queues}
    text = yaml.safe_dump({"partitions": [{"name": "default", "queues": [root]}]})
    return obj("v1", "ConfigMap", "yunikorn-configs", data={"queues.yaml": text})


def yunikorn_pod(name: str, in_queue: str = "a", members: int = 0, owner: str = "", **more: Any) -> dict:
    groups = json.dumps([{"name": "w", "minMember": members, "minResource": {"cpu": "1"}}])
    notes = {"yunikorn.apache.org/task-groups": groups, "yunikorn.apache.org/task-group-name": "w"} if members else {}
    metadata = {"labels": {"applicationId": name, "queue": f"root.{in_queue}"}, "annotations": notes}
    return pod(name, owner, metadata, schedulerName="yunikorn", **more)


def resource_quota(cpu: int) -> dict:
    return obj("v1", "ResourceQuota", "q", spec={"hard": {"requests.cpu": str(cpu)}})


def written(path: Path, objects: list) -> Path:
    items = [each for item in objects for each in (item if isinstance(item, list) else [item])]
    path.write_text(json.dumps({"kind": "List", "items": items}))
    return path


def as_snapshot(path: Path, **metadata: Any) -> Path:
    """Mark a written list as the output of `gangproof snapshot`, which lists every object."""
    content = json.loads(path.read_text()) | {"metadata": {TAKEN_AT: "2026-03-02T01:00:00Z", **metadata}}
    path.write_text(json.dumps(content))
    return path
