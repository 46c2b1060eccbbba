"""KubeRay neither runs nor ends an invalid RayJob, and Kueue before 0.18.5 and 0.19.1 lets it keep its quota."""

import pytest

import gangproof
from tests.helpers.gangproof.generated_clusters import KUEUE, settings
from tests.helpers.gangproof.review_objects import node, obj, spec, written

QUEUED = {"labels": {"kueue.x-k8s.io/queue-name": "lq"}}
FAILED = {"jobDeploymentStatus": "ValidationFailed"}
ADMITTED = {
    "admission": {"clusterQueue": "cq", "podSetAssignments": [{"name": "head", "flavors": {"cpu": "any"}}]},
    "conditions": [{"type": kind, "status": "True"} for kind in ("QuotaReserved", "Admitted")],
}


def cluster(tmp_path, name="r", status=FAILED, workload=ADMITTED, release="0.17.8"):
    """The RayJob and a later Job each need the whole quota."""
    first, later = ({"creationTimestamp": f"2026-03-0{day}T00:00:00Z"} for day in (1, 2))
    head = {"headGroupSpec": {"template": {"spec": spec()}}}
    stated = {"shutdownAfterJobFinishes": True, "submissionMode": "HTTPMode", "rayClusterSpec": head}
    manager = {"containers": [{"name": "manager", "image": f"registry.k8s.io/kueue/kueue:v{release}"}]}
    objects = [
        node(4),
        settings("kueue", quota=1),
        obj("v1", "Pod", "kueue", {"labels": {"app.kubernetes.io/name": "kueue"}}, spec=manager | {"nodeName": "n1"}),
        obj("ray.io/v1", "RayJob", name, QUEUED | first, spec=stated, status=status),
        obj("batch/v1", "Job", "next", QUEUED | later, spec={"template": {"spec": spec(restartPolicy="Never")}}),
    ]
    if workload is not None:
        owner = {"ownerReferences": [{"apiVersion": "ray.io/v1", "kind": "RayJob", "name": name, "controller": True}]}
        wanted = {"queueName": "lq", "podSets": [{"name": "head", "count": 1, "template": {"spec": spec()}}]}
        objects.append(obj(KUEUE, "Workload", "w", owner | first, spec=wanted, status=workload))
    return written(tmp_path / "cluster.json", objects)


def outlook_of_next(file):
    return {each.gang: each.outlook.value for each in gangproof.explain_pending(file).pending}.get("default/next")


@pytest.mark.parametrize("workload", [ADMITTED, {}, None], ids=["admitted", "pending", "not created"])
@pytest.mark.parametrize(("name", "status"), [("r", FAILED), ("r" * 48, {})], ids=["failed", "long name"])
def test_waiting_does_not_help(tmp_path, name, status, workload):
    assert outlook_of_next(cluster(tmp_path, name, status, workload)) == "stuck"


def test_the_longest_valid_name_is_no_problem(tmp_path):
    assert outlook_of_next(cluster(tmp_path, "r" * 47, {}, None)) == "wait"


@pytest.mark.parametrize(("release", "outlook"), [("0.18.4", "stuck"), ("0.18.5", "wait"), ("0.19.1", "wait")])
def test_later_releases_take_the_quota_back(tmp_path, release, outlook):
    assert outlook_of_next(cluster(tmp_path, release=release)) == outlook


@pytest.mark.extended
def test_the_fix_deletes_the_job_because_its_workload_would_return(tmp_path):
    text = " ".join(str(gangproof.review_cluster(cluster(tmp_path), fixes=tmp_path / "fixes")).split())
    assert "Delete the invalid RayJob default/r. Verified" in text
    assert "Delete Workload" not in text
