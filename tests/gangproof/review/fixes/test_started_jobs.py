"""A Job that has started is not sure to get its other pods."""

from dataclasses import replace

import pytest

from gangproof.analysis.diagnosis import prospects
from gangproof.analysis.lasting import lasting
from gangproof.analysis.verification import Question, verify
from reference.manifests import load
from tests.helpers.gangproof.fix_objects import (
    VOLCANO,
    job,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pod,
    pods_of,
    saved,
    stored,
    yunikorn_conf,
    yunikorn_job,
)

HIGH = obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=100)


def outlooks(folder, objects, policy):
    found = prospects(load([saved(folder, objects)]).cluster, policy)
    return {each.gang.partition("/")[2]: each.outlook.value for each in found.pending}


def half_running(policy):
    if policy != "volcano":
        return [train := stored(job("train", 2, {"labels": {"job-name": "train"}}, cpu=4)), *pods_of(train, ["n1", ""])]
    marks = {"annotations": {"scheduling.k8s.io/group-name": "train"}, "labels": {"job-name": "train"}}
    train = stored(job("train", 2, marks, cpu=4, schedulerName="volcano"))
    group = obj(VOLCANO, "PodGroup", "train", spec={"minMember": 1}, status={"phase": "Running"})
    return [group, train, *pods_of(train, ["n1", ""])]


@pytest.mark.parametrize("policy", ["kubernetes", "volcano"])
@pytest.mark.parametrize(("is_cordoned", "outlook"), [(False, "wait"), (True, "never")])
def test_the_pending_pod_needs_a_node(tmp_path, policy, is_cordoned, outlook):
    objects = [node(4, unschedulable=is_cordoned), *half_running(policy)]
    assert outlooks(tmp_path, objects, policy) == {"train": outlook}


def test_a_waiting_service_takes_the_room_for_good(tmp_path):
    owner = {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "controller": True}]}
    more = {"restartPolicy": "Always", "priorityClassName": "high", "preemptionPolicy": "Never"}
    objects = [node(4), HIGH, stored(pod("web", "default-scheduler", owner, 4, **more)), *half_running("kubernetes")]
    assert outlooks(tmp_path, objects, "kubernetes") == {"train": "stuck", "web": "wait"}


@pytest.mark.parametrize("service", [0, 1])
def test_a_pod_that_fits_no_node_keeps_its_resource_quota(tmp_path, service):
    quota = obj("v1", "ResourceQuota", "q", spec={"hard": {"requests.cpu": "6"}})
    objects = [node(4, unschedulable=True), node(3 + service, "n2"), quota, *half_running("kubernetes")]
    objects += [
        job("next", 1, cpu=3),
        stored(pod("web", "default-scheduler", {}, service, nodeName="n2", restartPolicy="Always")),
    ]
    assert outlooks(tmp_path, objects, "kubernetes") == {"train": "never", "next": "unknown"}


@pytest.mark.parametrize(("completions", "outlook"), [(1, "wait"), (3, "unknown")])
def test_a_later_pod_that_fits_no_node_keeps_its_kueue_quota(tmp_path, completions, outlook):
    train = stored(kueue_job("train", 1, cpu=4))
    train["spec"] |= {"completions": completions, "suspend": False}
    objects = [node(4, unschedulable=True), node(3, "n2"), *kueue_queues(6), train, *pods_of(train, ["n1"])]
    assert outlooks(tmp_path, [*objects, kueue_job("next", 1, cpu=3)], "kueue") == {"next": outlook}


@pytest.mark.parametrize(("limit", "verdict"), [(3, "holds"), (2, "unknown")])
def test_finished_pods_count_against_an_object_quota(tmp_path, limit, verdict):
    train = stored(kueue_job("train", 1))
    train["spec"] |= {"completions": 3, "suspend": False}
    quota = obj("v1", "ResourceQuota", "q", spec={"hard": {"count/pods": str(limit)}})
    cluster = load([saved(tmp_path, [node(4), quota, *kueue_queues(), train, *pods_of(train, ["n1"])])]).cluster
    assert verify(cluster)[Question.NEVER_STARTS].verdict.value == verdict


def test_a_job_without_gang_scheduling_may_deadlock_with_its_copies(tmp_path):
    template = {"spec": {"containers": [{"name": "pytorch", "resources": {"requests": {"cpu": "1"}}}]}}
    specs = {"pytorchReplicaSpecs": {"Worker": {"replicas": 3, "template": template}}}
    cluster = load([saved(tmp_path, [node(4), obj("kubeflow.org/v1", "PyTorchJob", "a", spec=specs)])]).cluster
    cluster = replace(cluster, system="kubernetes")
    (found,) = lasting(cluster, verify(cluster, questions=[Question.DEADLOCK]).results)
    assert found.verdict.value == "violated"


@pytest.mark.parametrize(("minimum", "outlook"), [(2, "wait"), (3, "unknown")])
def test_bare_pods_may_wait_for_one_that_was_evicted(tmp_path, minimum, outlook):
    metadata = yunikorn_job("old", minimum)["spec"]["template"]["metadata"]
    bound = [stored(pod(f"old-{i}", "yunikorn", dict(metadata), nodeName="n1")) for i in range(2)]
    objects = [node(2), yunikorn_conf({"name": "a"}), *bound, yunikorn_job("next", 2)]
    found = prospects(load([saved(tmp_path, objects)]).cluster, "yunikorn-current")
    outlooks = {each.gang: each.outlook.value for each in found.pending}
    assert outlooks == {"next": outlook} | ({"old": "external"} if minimum > 2 else {})
