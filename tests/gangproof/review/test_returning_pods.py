"""Pods that controllers create later, and nodes that lose their pods. Expected values are model-labelled."""

import pytest

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.verification import Question, Verdict, verify
from reference.manifests import load
from tests.helpers.gangproof.lost_pod_objects import STORED, kueue_queues
from tests.helpers.gangproof.review_objects import (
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

pytestmark = pytest.mark.extended

HOLDS, UNKNOWN = (Verdict.HOLDS, Outlook.WAIT), (Verdict.UNKNOWN, Outlook.UNKNOWN)
UNREACHABLE = "node.kubernetes.io/unreachable"
FOR_A_WHILE = {"tolerations": [{"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}]}
FOR_EVER = {"tolerations": [{"operator": "Exists"}]}
DELETED = {"deletionTimestamp": "2026-01-01T00:00:00Z"}
ELSEWHERE = {"nodeSelector": {"pool": "other"}}


def kueue_job(size):
    wanted = {
        "parallelism": size,
        "completions": size,
        "completionMode": "Indexed",
        "template": {"spec": spec(restartPolicy="Never")},
    }
    return [*kueue_queues(), obj("batch/v1", "Job", "g", {"labels": {"kueue.x-k8s.io/queue-name": "a"}}, spec=wanted)]


GANGS = {
    "kubernetes": lambda size: pod_group("g", size, size),
    "volcano": lambda size: [queue("a"), *volcano_group("g", size, size)],
    "yunikorn": lambda size: [yunikorn_conf(a=9), yunikorn_pod("g", members=size)],
    "kueue": kueue_job,
}


def host(name, cpu, *taints):
    own = {"taints": [{"key": key, "effect": "NoExecute"} for key in taints]}
    return obj("v1", "Node", name, spec=own, status={"allocatable": {"cpu": str(cpu), "memory": "9Gi", "pods": "99"}})


def owned_by(kind, name, **metadata):
    return {"ownerReferences": [{"apiVersion": "v1", "kind": kind, "name": name, "controller": True}], **metadata}


def cluster_of(path, *objects):
    return load(written(path / "cluster.json", list(objects))).cluster


def answers(cluster, gang="g"):
    found = verify(cluster, questions=[Question.NEVER_STARTS])
    outlooks = [each.outlook for each in diagnose(cluster, found.policy) if each.gang.rpartition("/")[2] == gang]
    return found.results[0].verdict, *outlooks


def behind_batch(path, system, size, *others):
    """The gang waits for a Job on n1, which has four CPUs."""
    batch = [pod(f"job-{i}", "Job", nodeName="n1") for i in range(2)]
    return cluster_of(path, host("n1", 4), *batch, *others, *GANGS[system](size))


MEMORY_ONLY = {"containers": [{"name": "c", "resources": {"requests": {"memory": "1Gi"}}}]}


@pytest.mark.parametrize("system", [s if s == "volcano" else pytest.param(s, marks=pytest.mark.slow) for s in GANGS])
@pytest.mark.parametrize(
    ("taint", "owner", "more", "size", "expected"),
    [
        (UNREACHABLE, "ReplicaSet", FOR_A_WHILE, 4, UNKNOWN),
        ("maintenance", "ReplicaSet", FOR_A_WHILE, 4, UNKNOWN),
        (UNREACHABLE, "ReplicaSet", FOR_A_WHILE, 3, HOLDS),
        (UNREACHABLE, "ReplicaSet", FOR_EVER, 4, HOLDS),
        (UNREACHABLE, "ReplicaSet", ELSEWHERE, 4, HOLDS),
        (UNREACHABLE, "ReplicaSet", MEMORY_ONLY, 4, HOLDS),
        (UNREACHABLE, "DaemonSet", FOR_A_WHILE, 4, HOLDS),
        (UNREACHABLE, "Job", FOR_A_WHILE, 4, HOLDS),
    ],
)
def test_the_replacement_of_a_tainted_pod_may_take_the_room(system, taint, owner, more, size, expected, tmp_path):
    others = host("n2", 4, taint), pod("web", owner, nodeName="n2", **more)
    assert answers(behind_batch(tmp_path, system, size, *others)) == expected


@pytest.mark.parametrize("system", GANGS)
def test_a_gang_that_starts_at_once_comes_before_the_replacement(system, tmp_path):
    others = host("n2", 4, UNREACHABLE), pod("web", "ReplicaSet", nodeName="n2")
    assert answers(cluster_of(tmp_path, host("n1", 4), *others, *GANGS[system](4))) == (Verdict.HOLDS,)


@pytest.mark.parametrize("system", GANGS)
@pytest.mark.parametrize(
    ("taint", "more", "expected"),
    [(UNREACHABLE, FOR_EVER, UNKNOWN), ("maintenance", FOR_A_WHILE, UNKNOWN), ("maintenance", FOR_EVER, HOLDS)],
)
def test_a_job_with_a_pod_on_such_a_node_may_not_finish(system, taint, more, expected, tmp_path):
    labels = {"labels": {"training.kubeflow.org/job-name": "a"}}
    pods = [pod(f"a-{n}", "", owned_by("PyTorchJob", "a", **labels), nodeName=n, **more) for n in ("n1", "n2")]
    assert answers(cluster_of(tmp_path, host("n1", 2), host("n2", 1, taint), *pods, *GANGS[system](2))) == expected


@pytest.mark.parametrize("metadata", [{}, DELETED])
@pytest.mark.parametrize(
    ("taints", "expected"),
    [([UNREACHABLE], UNKNOWN), ([UNREACHABLE, "node.kubernetes.io/out-of-service"], HOLDS), (["maintenance"], HOLDS)],
)
def test_a_pod_on_a_lost_node_may_keep_its_quota(metadata, taints, expected, tmp_path):
    old = yunikorn_pod("old", owner="Job", nodeName="n2")
    old["metadata"] |= metadata
    nodes = host("n1", 4), host("n2", 4, *taints)
    assert answers(cluster_of(tmp_path, *nodes, yunikorn_conf(a=2), old, yunikorn_pod("g", members=2))) == expected


def service(kind, replicas, status=None, **more):
    wanted = {"replicas": replicas, "template": {"spec": spec(**more)}}
    first = pod("s-0", "", owned_by(kind, "s", **STORED), nodeName="n1", schedulerName="default-scheduler", **more)
    return obj("apps/v1", kind, "s", STORED, spec=wanted, status=status or {}), first


@pytest.mark.parametrize("system", GANGS)
@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
def test_the_missing_replicas_of_a_service_come(system, kind, tmp_path):
    cluster = behind_batch(tmp_path, system, 3, *service(kind, 2))
    # The models of Volcano and YuniKorn do not place the pods of kube-scheduler.
    expected = {"kubernetes": (Verdict.VIOLATED, Outlook.STUCK), "kueue": (Verdict.VIOLATED, Outlook.UNKNOWN)}
    assert answers(cluster) == expected.get(system, UNKNOWN)
    if system == "kueue":  # the Job's first pod races with the replica for the free CPU
        assert [each.depends_on_order for each in diagnose(cluster, system) if each.gang == "default/g"] == [True]
    assert answers(behind_batch(tmp_path, system, 2, *service(kind, 2))) == HOLDS


@pytest.mark.parametrize("status", [{"conditions": [{"type": "ReplicaFailure", "status": "True"}]}, {"replicas": 2}])
def test_replicas_that_may_not_come_leave_the_answer_open(status, tmp_path):
    assert answers(behind_batch(tmp_path, "kubernetes", 3, *service("Deployment", 2, status))) == UNKNOWN


@pytest.mark.parametrize(("ready", "expected"), [(0, UNKNOWN), (1, (Verdict.VIOLATED, Outlook.STUCK))])
def test_a_stateful_set_creates_its_next_pod_only_once_the_others_are_ready(ready, expected, tmp_path):
    objects = service("StatefulSet", 2, {"replicas": 1, "readyReplicas": ready})
    assert answers(behind_batch(tmp_path, "kubernetes", 3, *objects)) == expected


@pytest.mark.parametrize(
    ("taint", "expected"), [(UNREACHABLE, UNKNOWN), ("maintenance", (Verdict.VIOLATED, Outlook.STUCK))]
)
def test_a_stateful_set_replaces_a_pod_only_once_it_is_gone(taint, expected, tmp_path):
    owner, first = service("StatefulSet", 1)
    first["metadata"] |= DELETED
    first["spec"]["nodeName"] = "n2"
    assert answers(behind_batch(tmp_path, "kubernetes", 4, host("n2", 4, taint), owner, first)) == expected


@pytest.mark.parametrize(("priority", "cpu", "holds"), [(9, 0, False), (0, 0, True), (9, 1, True)])
@pytest.mark.parametrize("system", ["kubernetes", "volcano"])
@pytest.mark.parametrize("cause", ["taint", "replicas"])
def test_a_later_pod_may_preempt_a_gang(cause, system, priority, cpu, holds, tmp_path):
    gang = GANGS[system](2)
    for each in gang[-2:]:
        each["spec"]["nodeName"] = "n1"
    owner, first = service("StatefulSet", 1 + (cause == "replicas"), priority=priority)
    first["spec"]["nodeName"] = "n2"
    nodes = host("n1", 2 + cpu), host("n2", 1, *[UNREACHABLE] * (cause == "taint"))
    found = verify(cluster_of(tmp_path, *nodes, *gang, owner, first), questions=[Question.BELOW_MINIMUM])
    assert (found.results[0].verdict is Verdict.HOLDS) == holds


BY_NAME = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["n1"]}]}
PINNED = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [BY_NAME]}}}


@pytest.mark.parametrize("more", [{}, {"affinity": PINNED}])
def test_an_evicted_daemon_returns_to_its_node(more, tmp_path):
    whole = {"containers": [{"name": "c", "resources": {"requests": {"cpu": "4"}}}]}
    urgent = pod("urgent", "Job", priority=9, schedulerName="default-scheduler", **whole)
    gang = pod("g", "Job", priority=-1, **whole)
    daemon = pod("agent", "DaemonSet", nodeName="n1", **more)
    cluster = cluster_of(tmp_path, host("n1", 4), host("n2", 1), daemon, urgent, gang)
    assert answers(cluster) == (Verdict.VIOLATED, Outlook.NEVER)


def test_the_next_pod_of_a_daemon_set_may_take_the_room_of_a_terminating_one(tmp_path):
    daemon = pod("agent", "DaemonSet", DELETED, nodeName="n1")
    assert answers(behind_batch(tmp_path, "kubernetes", 4, daemon)) == UNKNOWN


COMPLETES = {"policies": [{"event": "TaskCompleted", "action": "CompleteJob"}]}


@pytest.mark.parametrize(
    ("worker", "master", "more", "expected"),
    [
        ("Never", "OnFailure", {}, HOLDS),
        ("Always", "Never", {}, UNKNOWN),
        (None, "Never", {}, UNKNOWN),
        ("Always", "Never", COMPLETES, HOLDS),
        ("Always", None, COMPLETES, UNKNOWN),
        ("Always", "Never", {"minSuccess": 1}, HOLDS),
        ("Always", "Always", {"minSuccess": 1}, UNKNOWN),
    ],
)
def test_pods_that_always_restart_keep_a_volcano_job(worker, master, more, expected, tmp_path):
    task = {"name": "master", "replicas": 1, "template": {"spec": spec(restartPolicy=master)}}
    first = volcano_job("first", 1, task, restartPolicy=worker)
    first["spec"] |= more
    second = volcano_job("g", 2, restartPolicy="Never")
    assert answers(cluster_of(tmp_path, host("n1", 2), queue("a"), first, second)) == expected
