"""Whether a gang can start often depends on whether other pods end. Expected values are model-labelled."""

import pytest

import gangproof
from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.verification import Question, Verdict, verify
from reference.manifests import load
from tests.helpers.gangproof.review_objects import (
    node,
    obj,
    pod,
    pod_group,
    queue,
    spec,
    volcano_group,
    volcano_job,
    written,
    yunikorn_conf,
    yunikorn_pod,
)
from tests.helpers.gangproof.shortcuts import diagnose

HOLDS, UNKNOWN = (Verdict.HOLDS, Outlook.WAIT), (Verdict.UNKNOWN, Outlook.UNKNOWN)
VIOLATED = Verdict.VIOLATED, Outlook.NEVER
GANGS = {
    "kubernetes": lambda size: pod_group("g", size, size),
    "volcano": lambda size: [queue("a"), *volcano_group("g", size, size)],
    "yunikorn": lambda size: [yunikorn_conf(a=9), yunikorn_pod("g", members=size)],
}


def owned_by(kind, name):
    return {"ownerReferences": [{"apiVersion": "v1", "kind": kind, "name": name, "controller": True}]}


def deployment(replicas, *revisions, **metadata):
    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": spec()}
    wanted = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    marks = [{"labels": labels | {"pod-template-hash": r}, **owned_by("ReplicaSet", f"web-{r}")} for r in revisions]
    pods = [pod(f"web-{i}", "", each, nodeName="n1") for i, each in enumerate(marks)]
    return [obj("apps/v1", "Deployment", "web", metadata, spec=wanted), *pods]


def tf_job(condition, **policy):
    wanted = {"tfReplicaSpecs": {"PS": {"replicas": 1, "template": {"spec": spec()}}}, "runPolicy": policy}
    status = {"conditions": [{"type": condition, "status": "True"}]}
    server = pod("ps", "", owned_by("TFJob", "tf"), nodeName="n1")
    return [obj("kubeflow.org/v1", "TFJob", "tf", spec=wanted, status=status), server]


NOTEBOOK = pod("nb", "", {"labels": {"component": "singleuser-server"}}, nodeName="n1", restartPolicy="OnFailure")
SUCCEEDED = {"jobStatus": "SUCCEEDED"}
BATCH = pod("once", "Job", nodeName="n1")
IDLE = [{**spec()["containers"][0], "command": ["sh", "-c"], "args": ["setup && sleep infinity"]}]
NEWER = pod("newer", "Job", {"creationTimestamp": "2026-01-01T12:00:00Z"}, nodeName="n1")
RAY_HEAD = pod("head", "RayCluster", nodeName="n1", restartPolicy="Always")


def with_waiting_container(obj, reason, key="containerStatuses"):
    return {**obj, "status": {key: [{"name": "c", "state": {"waiting": {"reason": reason}}}]}}


def deleted(at):
    return pod("old", "ReplicaSet", {"deletionTimestamp": f"2026-01-01T{at}:00Z"}, nodeName="n1")


def answers(path, objects):
    cluster = load(written(path / "cluster.json", objects)).cluster
    found = verify(cluster, questions=[Question.NEVER_STARTS])
    [diagnosis] = diagnose(cluster, found.policy)
    return found.results[0].verdict, diagnosis.outlook


@pytest.mark.extended(cases=24)
@pytest.mark.parametrize("system", GANGS)
@pytest.mark.parametrize(
    ("others", "size", "expected"),
    [
        (deployment(2, "a", "a"), 3, VIOLATED),
        (deployment(1, "a", "b"), 3, UNKNOWN),
        (deployment(1, "a", "b")[1:], 3, UNKNOWN),
        (deployment(1, "a", "a"), 3, UNKNOWN),
        (deployment(1, "a", "b"), 5, VIOLATED),
        (deployment(1, "a", **owned_by("DaskWorkerGroup", "d")), 4, UNKNOWN),
        (deployment(1, "a", **owned_by("InferenceService", "s")), 4, VIOLATED),
        ([NOTEBOOK], 4, UNKNOWN),
        ([NOTEBOOK, BATCH], 3, HOLDS),
        (tf_job("Running"), 4, UNKNOWN),
        (tf_job("Succeeded"), 4, VIOLATED),
        (tf_job("Succeeded", ttlSecondsAfterFinished=60), 4, HOLDS),
        ([with_waiting_container(BATCH, "ImagePullBackOff")], 4, UNKNOWN),
        ([with_waiting_container(BATCH, "CrashLoopBackOff", "initContainerStatuses")], 4, UNKNOWN),
        ([with_waiting_container(BATCH, "ContainerCreating")], 4, HOLDS),
        ([pod("idle", "Job", nodeName="n1", containers=IDLE)], 4, UNKNOWN),
        ([pod("idle", "Job", nodeName="n1", containers=IDLE, activeDeadlineSeconds=60)], 4, HOLDS),
        ([RAY_HEAD], 4, UNKNOWN),
        ([deleted("09:00"), NEWER], 4, UNKNOWN),
        ([deleted("11:59"), NEWER], 4, HOLDS),
    ],
)
def test_an_answer_holds_whether_uncertain_work_ends_or_stays(system, others, size, expected, tmp_path):
    assert answers(tmp_path, [node(4), *others, *GANGS[system](size)]) == expected


@pytest.mark.parametrize(
    ("metadata", "expected"), [({}, UNKNOWN), ({"deletionTimestamp": "2026-01-01T00:00:00Z"}, HOLDS)]
)
def test_a_failing_pod_keeps_its_whole_gang_from_finishing_until_it_is_deleted(metadata, expected, tmp_path):
    group, first, *rest = volcano_group("r", 2, 3, owner="Job", nodeName="n1")
    rest[-1]["metadata"] |= metadata
    running = [group, first, *rest[:-1], with_waiting_container(rest[-1], "ErrImagePull")]
    assert answers(tmp_path, [node(4), *running, *GANGS["volcano"](3)]) == expected


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ({}, UNKNOWN),
        ({"policies": [{"event": "TaskCompleted", "action": "CompleteJob"}]}, HOLDS),
        ({"policies": [{"events": ["PodFailed", "TaskCompleted"], "action": "TerminateJob"}]}, HOLDS),
        ({"policies": [{"event": "PodEvicted", "action": "CompleteJob"}]}, UNKNOWN),
        ({"minSuccess": 1}, HOLDS),
        ({"minSuccess": 2}, UNKNOWN),
        ({"plugins": {"ssh": [], "pytorch": []}}, HOLDS),
        ({"plugins": {"svc": []}}, HOLDS),
    ],
)
def test_ssh_workers_outlive_a_volcano_job_that_nothing_completes(more, expected, tmp_path):
    job = volcano_job("j", 1, {"name": "master", "replicas": 1, "template": {"spec": spec(restartPolicy="Never")}})
    job["spec"] |= {"plugins": {"ssh": []}} | more
    marks = [{"labels": {"volcano.sh/job-name": "j", "volcano.sh/task-spec": task}} for task in ("w", "master")]
    pods = [pod(f"j-{i}", "", each, nodeName="n1", schedulerName="volcano") for i, each in enumerate(marks)]
    assert answers(tmp_path, [node(4), job, *pods, *GANGS["volcano"](4)]) == expected


def test_a_job_may_have_lost_its_succeeded_pods(tmp_path):
    wanted = {"parallelism": 4, "completions": 4, "template": {"spec": spec()}}
    job = obj("batch/v1", "Job", "a", spec=wanted, status={"succeeded": 3})
    last = pod("a-3", "", owned_by("Job", "a"), nodeName="n1", schedulingGroup={"podGroupName": "a"})
    assert answers(tmp_path, [node(4), job, *pod_group("a", 4, 0), last, *pod_group("g", 4, 4)]) == HOLDS


@pytest.mark.parametrize(
    ("mode", "pods", "expected"),
    [
        ("ReadWriteOncePod", 2, Verdict.UNKNOWN),
        ("ReadWriteOncePod", 1, Verdict.HOLDS),
        ("ReadWriteMany", 2, Verdict.HOLDS),
    ],
)
def test_a_claim_for_one_pod_may_not_serve_a_gang(mode, pods, expected, tmp_path):
    volume = obj("v1", "PersistentVolume", "v", spec={"accessModes": [mode]})
    claim = obj("v1", "PersistentVolumeClaim", "c", spec={"accessModes": [mode], "volumeName": "v"})
    gang = volcano_group("g", pods, pods, volumes=[{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}])
    cluster = load(written(tmp_path / "cluster.json", [node(4), queue("a"), volume, claim, *gang])).cluster
    assert verify(cluster, questions=[Question.NEVER_STARTS]).results[0].verdict is expected


@pytest.mark.parametrize(
    ("others", "expected"), [(deployment(2, "a", "a"), Verdict.VIOLATED), (deployment(1, "a", "b"), Verdict.UNKNOWN)]
)
def test_a_soft_gang_may_time_out_behind_uncertain_work(others, expected, tmp_path):
    cluster = load(written(tmp_path / "cluster.json", [node(4), *others, *GANGS["yunikorn"](3)])).cluster
    assert verify(cluster, questions=[Question.BELOW_MINIMUM]).results[0].verdict is expected


@pytest.mark.parametrize(
    ("cleanup", "expected"),
    [
        ({"deletionPolicy": "DeleteNone"}, VIOLATED),
        ({"deletionPolicy": "DeleteCluster"}, HOLDS),
        ({"deletionStrategy": {"onSuccess": {"policy": "DeleteSelf"}, "onFailure": {"policy": "DeleteNone"}}}, HOLDS),
        ({"deletionStrategy": {"deletionRules": [{"policy": "DeleteWorkers", "condition": SUCCEEDED}]}}, VIOLATED),
        ({"deletionStrategy": {"deletionRules": [{"policy": "DeleteCluster", "condition": SUCCEEDED}]}}, HOLDS),
    ],
)
def test_only_some_deletion_policies_remove_the_head_of_a_ray_job(cleanup, expected, tmp_path):
    wanted = {"rayClusterSpec": {"headGroupSpec": {"template": {"spec": spec()}}}, "submissionMode": "HTTPMode"}
    status = {"jobDeploymentStatus": "Complete", "rayClusterName": "rc", **SUCCEEDED}
    job = obj("ray.io/v1", "RayJob", "r", spec=wanted | cleanup, status=status)
    head = pod("head", "", {"labels": {"ray.io/cluster": "rc"}, **owned_by("RayCluster", "rc")}, nodeName="n1")
    assert answers(tmp_path, [node(4), job, head, *pod_group("g", 4, 4)]) == expected


@pytest.mark.parametrize("name", ["default", "kube-scheduler"])
def test_a_wrong_name_for_the_default_scheduler_is_no_pass(name, tmp_path):
    group, member = pod_group("g", 1, 1)
    member["spec"]["schedulerName"] = name
    assert answers(tmp_path, [node(4), group, member]) == (Verdict.UNKNOWN, Outlook.EXTERNAL)


@pytest.mark.parametrize(("size", "is_named"), [(4, True), (5, False)])
def test_a_refusal_names_the_pod_that_it_assumes_to_stay(tmp_path, size, is_named):
    blocker = pod("blocker", nodeName="n1", restartPolicy="Always")
    cluster = load(written(tmp_path / "cluster.json", [node(4), blocker, *GANGS["volcano"](size)])).cluster
    [diagnosis] = diagnose(cluster, "volcano")
    assert diagnosis.outlook is Outlook.NEVER
    assert ("blocker" in diagnosis.advice) == is_named


@pytest.mark.extended
def test_a_review_shows_the_fix_that_it_wrote_for_a_gang_that_only_waits(tmp_path):
    path = written(tmp_path / "cluster.json", [node(4), BATCH, queue("a"), volcano_job("train", 4)])
    answer = str(gangproof.review_cluster(path, fixes=tmp_path / "fixes"))
    assert list((tmp_path / "fixes").glob("*.diff"))
    assert "Add 1 node" in answer
    assert "--gang" not in answer
