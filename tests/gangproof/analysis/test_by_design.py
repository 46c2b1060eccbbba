"""What holds "by design", or lasts, must still hold when other gangs arrive."""

import itertools

import pytest

import gangproof
from gangproof.analysis.lasting import lasting
from gangproof.analysis.verification import Question, Verdict, verify
from tests.helpers.gangproof.fix_objects import job, node, obj, saved, volcano_conf, volcano_job, yunikorn_conf

QUOTA = obj("v1", "ResourceQuota", "q", spec={"hard": {"requests.cpu": "3"}})
NODES = [node(2, "n1"), node(2, "n2")]
HIGH = obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=9)
WITHOUT_EVICTIONS = volcano_conf("enqueue, allocate, backfill", "priority", "gang", "predicates")
WITH_PREEMPTION = volcano_conf("enqueue, allocate, preempt", "priority", "predicates", "gang", "conformance")


def pod_group(name, pods, **pod_spec):
    policy = {"schedulingPolicy": {"gang": {"minCount": pods}}}
    group = obj("scheduling.k8s.io/v1beta1", "PodGroup", name, spec=policy)
    return [group, job(name, pods, schedulingGroup={"podGroupName": name}, **pod_spec)]


def loaded(folder, *objects):
    return gangproof.load(saved(folder, [*NODES, HIGH, *objects])).cluster


def test_a_resource_quota_lets_two_copies_deadlock(tmp_path):
    one = loaded(tmp_path, QUOTA, *pod_group("a", 3))
    two = loaded(tmp_path, QUOTA, *pod_group("a", 3), *pod_group("b", 3))
    assert verify(two)[Question.DEADLOCK].verdict is Verdict.VIOLATED

    now = verify(one)[Question.DEADLOCK]
    (later,) = lasting(one, [now])
    assert (now.verdict, now.by_design) == (Verdict.HOLDS, False)
    assert later.verdict is not Verdict.HOLDS


def test_gangs_of_one_priority_last_under_kube_scheduler_but_not_by_design(tmp_path):
    cluster = loaded(tmp_path, *pod_group("a", 3))
    now = verify(cluster)[Question.DEADLOCK]
    assert not now.by_design
    assert lasting(cluster, [now])[0].verdict is Verdict.HOLDS


@pytest.mark.parametrize(
    "objects",
    [
        pytest.param([WITHOUT_EVICTIONS, QUOTA, volcano_job("a", 3)], id="quota"),
        pytest.param([WITH_PREEMPTION, volcano_job("a", 3)], id="preemption"),
        pytest.param([WITHOUT_EVICTIONS, volcano_job("a", 3, job_spec={"minAvailable": 2})], id="elastic"),
        pytest.param([WITHOUT_EVICTIONS, volcano_job("a", 3, cpu=0)], id="no requests"),
    ],
)
def test_volcano_is_not_free_of_deadlock_by_design_with(objects, tmp_path):
    assert not verify(loaded(tmp_path, *objects))[Question.DEADLOCK].by_design


def test_yunikorn_can_create_a_queue_with_limits_later(tmp_path):
    result = verify(loaded(tmp_path, yunikorn_conf({"name": "a"})))[Question.QUOTA]
    assert not result.by_design


@pytest.mark.extended
def test_what_holds_by_design_holds_for_all_small_pairs_of_gangs(tmp_path):
    given = verify(loaded(tmp_path, WITHOUT_EVICTIONS, volcano_job("a", 2)))
    claimed = [result.question for result in given.results if result.by_design]
    assert {Question.DEADLOCK, Question.BELOW_MINIMUM} <= set(claimed)

    shapes = itertools.product((2, 3), (1, 2), ({}, {"priorityClassName": "high"}))
    for pair in itertools.combinations_with_replacement(shapes, 2):
        gangs = [
            volcano_job(name, pods, cpu=cpu, job_spec=priority)
            for name, (pods, cpu, priority) in zip("ab", pair, strict=True)
        ]
        found = verify(loaded(tmp_path, WITHOUT_EVICTIONS, *gangs), questions=claimed)
        assert {result.verdict for result in found.results} == {Verdict.HOLDS}, pair
