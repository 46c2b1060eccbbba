"""KubeRay neither runs nor ends an invalid RayJob, and Kueue before 0.18.5 and 0.19.1 lets it keep its quota."""

import pytest

import gangproof
from tests.helpers.gangproof.fix_objects import kueue_conf
from tests.helpers.gangproof.generated_clusters import KUEUE, settings
from tests.helpers.gangproof.review_objects import node, obj, spec, written

QUEUED = {"labels": {"kueue.x-k8s.io/queue-name": "lq"}}
FAILED = {"jobDeploymentStatus": "ValidationFailed"}
ADMITTED = {
    "admission": {"clusterQueue": "cq", "podSetAssignments": [{"name": "head", "flavors": {"cpu": "any"}}]},
    "conditions": [{"type": kind, "status": "True"} for kind in ("QuotaReserved", "Admitted")],
}


def cluster(tmp_path, name="r", status=FAILED, workload=ADMITTED, release="0.17.8", *, preempts=False, more=()):
    """The RayJob and a later Job each need the whole quota."""
    first, later = ({"creationTimestamp": f"2026-03-0{day}T00:00:00Z"} for day in (1, 2))
    head = {"headGroupSpec": {"template": {"spec": spec()}}}
    stated = {"shutdownAfterJobFinishes": True, "submissionMode": "HTTPMode", "rayClusterSpec": head}
    manager = {"containers": [{"name": "manager", "image": f"registry.k8s.io/kueue/kueue:v{release}"}]}
    flavor, queue, local_queue = settings("kueue", quota=1)
    if preempts:
        queue["spec"]["preemption"] = {"withinClusterQueue": "LowerPriority"}
    urgent = {"labels": QUEUED["labels"] | {"kueue.x-k8s.io/priority-class": "high"}} if preempts else QUEUED
    objects = [
        node(4),
        [flavor, queue, local_queue, obj(KUEUE, "WorkloadPriorityClass", "high", value=9), *more],
        obj("v1", "Pod", "kueue", {"labels": {"app.kubernetes.io/name": "kueue"}}, spec=manager | {"nodeName": "n1"}),
        obj("ray.io/v1", "RayJob", name, QUEUED | first, spec=stated, status=status),
        obj("batch/v1", "Job", "next", urgent | later, spec={"template": {"spec": spec(restartPolicy="Never")}}),
    ]
    if workload is not None:
        owner = {"ownerReferences": [{"apiVersion": "ray.io/v1", "kind": "RayJob", "name": name, "controller": True}]}
        wanted = {"queueName": "lq", "podSets": [{"name": "head", "count": 1, "template": {"spec": spec()}}]}
        objects.append(obj(KUEUE, "Workload", "w", owner | first, spec=wanted, status=workload))
    return written(tmp_path / "cluster.json", objects)


def outlook_of_next(file):
    return {each.gang: each.outlook.value for each in gangproof.explain_pending(file).pending}.get("default/next")


@pytest.mark.parametrize("workload", [ADMITTED, {}, None], ids=["admitted", "pending", "not created"])
@pytest.mark.parametrize(
    ("name", "status"),
    [("r", FAILED), ("r" * 48, {}), ("llama3.1", {}), ("7b", {})],
    ids=["failed", "long", "dot", "digit"],
)
def test_waiting_does_not_help(tmp_path, name, status, workload):
    assert outlook_of_next(cluster(tmp_path, name, status, workload)) == "stuck"


def test_preemption_does_not_help(tmp_path):
    file = cluster(tmp_path, preempts=True)
    assert outlook_of_next(file) == "stuck"
    assert gangproof.schedule(file).placement.admitted == ()


@pytest.mark.parametrize("workload", [ADMITTED, None], ids=["admitted", "not created"])
def test_the_timeout_of_readiness_does_not_help(tmp_path, workload):
    frameworks = {"frameworks": ["batch/job", "ray.io/rayjob"]}
    configuration = kueue_conf(waitForPodsReady={"timeout": "5m"}, integrations=frameworks)
    assert outlook_of_next(cluster(tmp_path, workload=workload, more=[configuration])) == "stuck"


@pytest.mark.parametrize(
    ("kind", "metadata", "starts"),
    [
        ("RayCluster", {"name": "r" * 53}, True),
        ("RayCluster", {"name": "r" * 54}, False),
        ("RayService", {"name": "r" * 47}, True),
        ("RayService", {"name": "r" * 48}, False),
        ("RayService", {"name": "llama3.1"}, False),
        ("RayCronJob", {"name": "r" * 36}, True),
        ("RayCronJob", {"name": "r" * 37}, False),
        ("RayJob", {"generateName": "r" * 42}, True),
        ("RayJob", {"generateName": "r" * 43}, False),
    ],
)
def test_nothing_with_a_refused_name_plainly_starts(tmp_path, kind, metadata, starts):
    head = {"headGroupSpec": {"template": {"spec": spec()}}}
    job = {"rayClusterSpec": head, "submissionMode": "HTTPMode"}
    stated = {
        "RayCluster": head,
        "RayService": {"rayClusterConfig": head},
        "RayJob": job,
        "RayCronJob": {"schedule": "@daily", "jobTemplate": job},
    }[kind]
    ray = obj("ray.io/v1", kind, "", spec=stated) | {"metadata": metadata}
    result = gangproof.schedule(written(tmp_path / "cluster.json", [node(4), ray]))
    assert bool(result.placement.admitted and not result.doubts) == starts


def test_the_longest_valid_name_is_no_problem(tmp_path):
    assert outlook_of_next(cluster(tmp_path, "r" * 47, {}, None)) == "wait"


@pytest.mark.parametrize(("release", "outlook"), [("0.18.4", "stuck"), ("0.18.5", "wait"), ("0.19.1", "wait")])
def test_later_releases_take_the_quota_back(tmp_path, release, outlook):
    assert outlook_of_next(cluster(tmp_path, release=release)) == outlook


@pytest.mark.extended
def test_the_fix_deletes_the_job_because_its_workload_would_return(tmp_path):
    text = " ".join(str(gangproof.review_cluster(cluster(tmp_path), fixes=tmp_path / "fixes")).split())
    assert "Delete the invalid RayJob default/r. - Verified" in text
    assert "Delete Workload" not in text
