"""Work that keeps its pods after it has finished, and the setting that removes them."""

import pytest

from gangproof import explain_pending
from tests.helpers.gangproof.review_objects import node, obj, pod, spec, written
from tests.helpers.gangproof.shortcuts import find_fixes

STORED = {"creationTimestamp": "2026-01-31T12:00:00Z", "resourceVersion": "1", "uid": "u"}


def ray_job(status="", **more):
    workers = [{"groupName": "w", "replicas": 1, "minReplicas": 1, "template": {"spec": spec()}}]
    cluster = {"headGroupSpec": {"template": {"spec": spec()}}, "workerGroupSpecs": workers}
    stated = {"rayClusterSpec": cluster, "submissionMode": "HTTPMode", **more}
    if not status:
        return [obj("ray.io/v1", "RayJob", "r", spec=stated)]
    outcome = "RUNNING" if status == "Running" else "SUCCEEDED"
    state = {"jobDeploymentStatus": status, "jobStatus": outcome, "rayClusterName": "r-1"}
    owners = {"ownerReferences": [{"apiVersion": "ray.io/v1", "kind": "RayJob", "name": "r"}]}
    pods = []
    for group in ("headgroup", "w"):
        labels = {"ray.io/cluster": "r-1", "ray.io/group": group}
        pods.append(pod(f"r-1-{group}", "RayCluster", {"labels": labels}, nodeName="n1"))
        pods[-1]["metadata"]["ownerReferences"][0] |= {"apiVersion": "ray.io/v1", "name": "r-1"}
    made = obj("ray.io/v1", "RayCluster", "r-1", owners, spec=cluster)
    return [obj("ray.io/v1", "RayJob", "r", STORED, spec=stated, status=state), made, *pods]


def mpi_job(version="v2beta1", **more):
    roles = {role: {"replicas": 1, "template": {"spec": spec()}} for role in ("Launcher", "Worker")}
    return [obj(f"kubeflow.org/{version}", "MPIJob", "m", spec={"mpiReplicaSpecs": roles, **more})]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("objects", "setting", "outlook"),
    [
        (ray_job(), "shutdownAfterJobFinishes", "unknown"),
        (ray_job("Running"), "shutdownAfterJobFinishes", "unknown"),
        (ray_job("Complete"), "shutdownAfterJobFinishes", "never"),
        (mpi_job(), "cleanPodPolicy", "unknown"),
        (mpi_job("v1", cleanPodPolicy="None", runPolicy={"cleanPodPolicy": "None"}), "cleanPodPolicy", "unknown"),
    ],
)
def test_the_first_fix_removes_the_pods(tmp_path, objects, setting, outlook):
    containers = [{"name": "c", "resources": {"requests": {"cpu": "3"}}}]
    template = {"spec": {"restartPolicy": "Never", "containers": containers}}
    machine = node(3)
    machine["status"]["allocatable"]["memory"] = "8Gi"
    path = written(tmp_path / "c.json", [machine, objects, obj("batch/v1", "Job", "z", spec={"template": template})])
    assert [(each.gang, each.outlook.value) for each in explain_pending(path).pending] == [("default/z", outlook)]
    fix = next(each for each in find_fixes(path).problems if "default/z" in each.gangs).fixes[0]
    assert [setting in each for each in fix.changes] == [True]
    assert ("default/z" in (*fix.gains, *fix.unblocks), fix.loses) == (True, ())
