"""A small service can take what the first pod of an ending job frees, and a larger gang then waits for ever."""

import pytest

from tests.gangproof.review.fixes.test_operator_rules import outlooks
from tests.helpers.gangproof.fix_objects import (
    KUEUE,
    job,
    kueue_conf,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pod_spec,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
)

HOSTNAME = "kubernetes.io/hostname"
QUEUED = {"kueue.x-k8s.io/queue-name": "team"}


def service(metadata=None, name="serve", **spec):
    template = {"metadata": {"labels": {"app": name}}, "spec": pod_spec(restartPolicy="Always", **spec)}
    return obj("apps/v1", "Deployment", name, metadata=metadata or {}, spec={"replicas": 1, "template": template})


def created(found, minute):
    found["metadata"]["creationTimestamp"] = f"2026-01-01T00:0{minute}:00Z"
    return found


@pytest.mark.parametrize("pods", [8, 10, 16])
def test_the_pods_of_a_large_job_end_one_by_one(tmp_path, pods):
    old, small = stored(job("old", pods, schedulerName="volcano")), {"pool": "b"}
    train = created(volcano_job("train", 2, nodeSelector=small), 1)
    rival = created(service(nodeSelector=small, schedulerName="volcano"), 2)
    running = [old, *pods_of(old, ["n1"] * 2 + ["n2"] * (pods - 2))]
    objects = [node(2, "n1", small), node(20, "n2"), volcano_conf("allocate", "gang", "predicates"), *running]
    assert outlooks(saved(tmp_path, [*objects, train, rival]))["default/train"] == "unknown"


def pytorch_job():
    workers = {"Worker": {"replicas": 2, "template": {"spec": pod_spec()}}}
    return obj(
        "kubeflow.org/v1", "PyTorchJob", "old", metadata={"labels": QUEUED}, spec={"pytorchReplicaSpecs": workers}
    )


def job_set(replicas):
    template = {"spec": kueue_job("", 2 // replicas)["spec"]}
    spec = {"replicatedJobs": [{"name": "w", "replicas": replicas, "template": template}]}
    return obj("jobset.x-k8s.io/v1alpha2", "JobSet", "old", metadata={"labels": QUEUED}, spec=spec)


@pytest.mark.parametrize(
    ("old", "reclaims", "expected"),
    [
        pytest.param(kueue_job("old", 2), True, "unknown", id="a Job"),
        pytest.param(kueue_job("old", 2), False, "wait", id="a Job without the feature gate"),
        pytest.param(pytorch_job(), True, "wait", id="a PyTorchJob"),
        pytest.param(job_set(1), True, "wait", id="a JobSet of one Job"),
        pytest.param(job_set(2), True, "unknown", id="a JobSet of two Jobs"),
    ],
)
def test_kueue_frees_only_the_quota_of_reclaimable_pods(tmp_path, old, reclaims, expected):
    assert behind(tmp_path, [created(old, 0)], reclaims=reclaims) == expected


def behind(tmp_path, old, queues=None, cpu=8, reclaims=True):
    kinds = ["batch/job", "kubeflow.org/pytorchjob", "jobset.x-k8s.io/jobset", "deployment", "pod"]
    config = kueue_conf(featureGates={"ReclaimablePods": reclaims}, integrations={"frameworks": kinds})
    work = [*old, created(kueue_job("train", 2), 1), created(service({"labels": QUEUED}), 2)]
    objects = [node(cpu, labels={HOSTNAME: "n1", "os": "linux"}), config, *(queues or kueue_queues(2)), *work]
    return outlooks(saved(tmp_path, objects))["default/train"]


def test_a_topology_assignment_is_freed_at_once(tmp_path):
    topology = obj(KUEUE, "Topology", "t", spec={"levels": [{"nodeLabel": HOSTNAME}]})
    queues = [topology, *kueue_queues(20, {"topologyName": "t", "nodeLabels": {"os": "linux"}})]
    assert behind(tmp_path, [created(kueue_job("old", 2), 0)], queues, cpu=2) == "wait"


def bound(name, phase, **metadata):
    return stored(obj("v1", "Pod", name, metadata=metadata, spec=pod_spec(nodeName="n1"), status={"phase": phase}))


def test_a_pod_that_has_succeeded_before_the_snapshot_keeps_its_quota(tmp_path):
    old = stored(pytorch_job())
    owners = [{"apiVersion": old["apiVersion"], "kind": old["kind"], "name": "old", "uid": old["metadata"]["uid"]}]
    labels = {"training.kubeflow.org/job-name": "old", "training.kubeflow.org/replica-type": "worker"}
    pods = [bound(each.lower(), each, labels=labels, ownerReferences=owners) for each in ("Running", "Succeeded")]
    assert behind(tmp_path, [old, *pods]) == "wait"


@pytest.mark.parametrize(("serving", "expected"), [("true", "unknown"), ("false", "wait")])
def test_a_serving_pod_group_may_keep_its_quota(tmp_path, serving, expected):
    marks = {"kueue.x-k8s.io/pod-group-total-count": "1", "kueue.x-k8s.io/pod-group-serving": serving}
    old = bound("old", "Running", labels=QUEUED | {"kueue.x-k8s.io/pod-group-name": "old"}, annotations=marks)
    objects = [node(8), *kueue_queues(2), old, kueue_job("train", 2)]
    assert outlooks(saved(tmp_path, objects))["default/train"] == expected


@pytest.mark.extended
def test_the_pods_of_a_stage_end_one_by_one(tmp_path):
    old = job_set(2)
    later = {
        "name": "last",
        "template": {"spec": job("", 1)["spec"]},
        "dependsOn": [{"name": "w", "status": "Complete"}],
    }
    old["spec"]["replicatedJobs"].append(later)
    rival = created(service({"labels": QUEUED}, "second"), 3)
    assert behind(tmp_path, [created(old, 0), rival], kueue_queues(3)) == "unknown"
