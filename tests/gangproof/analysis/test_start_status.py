"""Whether a gang starts now, on inputs that got a wrong answer or two different ones."""

import pytest
import yaml

import gangproof
from gangproof.analysis.start_status import Start
from solver_placement.explain import Status
from tests.gangproof.review.test_controllers_and_time import running
from tests.helpers.gangproof.ray_status import ray_status
from tests.helpers.gangproof.review_objects import node, obj, pod, pod_group, written, yunikorn_conf, yunikorn_pod
from tests.helpers.gangproof.workload_objects import CLASSES, job

GPU = "nvidia.com/gpu"


@pytest.mark.parametrize(("metadata", "starts"), [({}, True), ({"uid": "u"}, False)])
def test_only_a_live_configuration_without_acls_rejects_all(tmp_path, metadata, starts):
    text = yaml.safe_dump(
        {"partitions": [{"name": "default", "queues": [{"name": "root", "queues": [{"name": "a"}]}]}]}
    )
    config = obj("v1", "ConfigMap", "yunikorn-configs", metadata, data={"queues.yaml": text})
    path = written(tmp_path / "c.json", [node(8), config, yunikorn_pod("train")])
    assert bool(gangproof.explain_pending(path).starting) is starts
    assert bool(gangproof.schedule(path).placement.admitted) is starts


@pytest.mark.parametrize(
    ("requests", "limits", "is_valid"),
    [
        ({"cpu": "2"}, {"cpu": "1500m"}, False),
        ({"cpu": "1"}, {"cpu": "1500m"}, True),
        ({GPU: 1}, {GPU: 2}, False),
        ({GPU: 1}, {GPU: "1"}, True),
        ({GPU: 1}, {}, False),
        ({}, {GPU: 1}, True),
        ({"hugepages-2Mi": "2Mi"}, {"hugepages-2Mi": "4Mi"}, False),
    ],
)
def test_a_request_must_agree_with_its_limit(tmp_path, requests, limits, is_valid):
    machine = node(8)
    machine["status"]["allocatable"] |= {GPU: "8", "hugepages-2Mi": "1Gi"}
    container = {"name": "c", "resources": {"requests": requests, "limits": limits}}
    path = written(tmp_path / "c.json", [machine, pod("train", containers=[container])])
    doubts = gangproof.schedule(path).doubts
    assert doubts == gangproof.explain_pending(path).doubts
    assert (not doubts) is is_valid


def test_any_replicas_of_a_service_make_its_minimum(tmp_path):
    """The real kube-scheduler binds the two small pods."""
    group, *pods = pod_group("train", 2, 3)
    for each in pods:
        each["spec"]["restartPolicy"] = "Always"
    pods[0]["spec"]["containers"][0]["resources"]["requests"]["cpu"] = "8"
    assert gangproof.explain_pending(written(tmp_path / "c.json", [node(4), group, pods])).starting == (
        "default/train",
    )


@pytest.mark.extended
def test_a_gang_that_starts_in_the_likeliest_order_is_not_blocked(tmp_path):
    gangs = [yunikorn_pod("batch", members=4), yunikorn_pod("first", members=4, priority=100)]
    for gang in gangs:  # the shim submits the gangs of one second in any order
        gang["metadata"] |= {"uid": gang["metadata"]["name"], "creationTimestamp": "2026-09-14T11:00:00Z"}
    path = written(tmp_path / "c.json", [node(8), yunikorn_conf(a=4), gangs])
    [admitted] = gangproof.schedule(path).placement.admitted
    report = gangproof.explain_pending(path, admitted)
    assert (report.explanation.status, report.pending[0].status.start) == (Status.UNKNOWN, Start.DEPENDS_ON_ORDER)
    (entry,) = gangproof.to_json(report)["pending"]
    assert (entry["code"], entry["modelled_code"], entry["may_start_now"]) == ("queue_order", "queue_order", True)


def preemption(tmp_path, backoff_limit, spare_cpus):
    spare = node(spare_cpus) | {"metadata": {"name": "n2"}}
    victim = running(job("victim", 3, priority="mid", backoffLimit=backoff_limit), 3)
    waiting = [job("urgent", 1, cpu=2, priority="hi"), job("small", 1, priority="lo")]
    return written(tmp_path / "c.json", [node(3), spare, CLASSES, victim, waiting])


def test_evictions_that_are_not_followed_to_their_end_leave_a_doubt(tmp_path, monkeypatch):
    monkeypatch.setattr("gangproof.analysis.one_order._CYCLES_TO_START", 1)
    monkeypatch.setattr("gangproof.analysis.one_order._CYCLES_WITH_EVICTIONS", 1)
    island = node(1) | {"metadata": {"name": "island", "labels": {"pool": "own"}}}
    island["spec"] = {"taints": [{"key": "own", "effect": "NoSchedule"}]}
    apart = [pod(name, nodeSelector={"pool": "own"}, tolerations=[{"key": "own"}]) for name in ("fits", "waits")]
    doubts = gangproof.schedule([preemption(tmp_path, 6, 1), written(tmp_path / "island.json", [island, apart])]).doubts
    assert set(doubts) == {"default/small", "default/urgent"}


@pytest.mark.parametrize(
    ("backoff_limit", "spare_cpus", "is_admitted", "starts"),
    [
        pytest.param(0, 0, False, True, id="the victim fails and frees more room"),
        pytest.param(6, 1, True, False, id="the victim returns and takes the room"),
        pytest.param(6, 0, False, False, id="no room either way"),
        pytest.param(0, 1, True, True, id="room either way"),
    ],
)
def test_a_start_is_in_doubt_if_the_controller_of_a_victim_reverses_it(
    tmp_path, backoff_limit, spare_cpus, is_admitted, starts
):
    path = preemption(tmp_path, backoff_limit, spare_cpus)
    scheduled = gangproof.schedule(path)
    assert ("default/small" in scheduled.placement.admitted) is is_admitted
    assert ("default/small" in gangproof.explain_pending(path).starting) is starts
    assert list(scheduled.doubts) == ([] if is_admitted == starts else ["default/small"])


def test_compare_knows_which_starts_follow_a_timeout(tmp_path):
    gangs = [yunikorn_pod("large", members=6), yunikorn_pod("quick", members=2)]
    path = written(tmp_path / "c.json", [node(4), yunikorn_conf(a=8), gangs])
    [result] = gangproof.compare(path, witness=False).comparison.policies
    assert result.after_timeouts == gangproof.schedule(path).after_timeouts
    assert "large" in result.after_timeouts["quick"]


@pytest.mark.parametrize(("pinned", "free", "is_short"), [(1, 4, True), (3, 1, True), (1, 3, False), (2, 2, False)])
def test_a_pinned_bundle_hides_no_shortage(tmp_path, pinned, free, is_short):
    path = tmp_path / "status.txt"
    group = f"{{'GPU': 1.0, 'node:192.0.2.10': 0.001}} * {pinned}, {{'GPU': 1.0}} * {free} (PACK)"
    path.write_text(ray_status({"a": "head", "b": "worker"}, 2, "GPU", group))
    report = gangproof.explain_pending(path, "pg0")
    [found] = report.pending
    expected = (Status.BLOCKED, "never", "GPU") if is_short else (Status.UNKNOWN, "unknown", None)
    assert (report.explanation.status, found.outlook.value, found.reason.details.get("resource")) == expected


def test_bundles_of_all_sizes_count_for_what_a_group_needs(tmp_path):
    path = tmp_path / "status.txt"
    path.write_text(ray_status({"a": "head", "b": "worker"}, 2, "GPU", "{'GPU': 2.0} * 3, {'GPU': 1.0} * 1 (PACK)"))
    assert "7 GPU" in gangproof.explain_pending(path).pending[0].reason
