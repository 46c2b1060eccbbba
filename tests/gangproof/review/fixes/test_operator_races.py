"""training-operator may miss a lost pod, and KubeRay may leave a PodGroup behind."""

import json

import pytest

from tests.gangproof.review.fixes.test_operator_rules import (
    STOCK,
    answer,
    master_and_worker,
    outlook,
    outlooks,
    owned_by,
    ray_job,
    running_mpi_job,
    running_ray_job,
    torch_pods,
)
from tests.helpers.gangproof.fix_objects import job, node, obj, saved, volcano_conf, volcano_job, volcano_queue

pytestmark = pytest.mark.extended


def fragile(name="w", restart="Never", **policy):
    owner = master_and_worker(restart, restart, runPolicy=policy or {"cleanPodPolicy": "All"})
    text = json.dumps(torch_pods(owner, master="n1", worker="n2"))
    return json.loads(text.replace('"w"', f'"{name}"').replace('"w-', f'"{name}-'))


def without_volcano(objects):
    return json.loads(json.dumps(objects[:-1]).replace('"volcano"', '"default-scheduler"'))


@pytest.mark.parametrize(
    "running",
    [fragile(), fragile(cleanPodPolicy="None"), fragile(restart="OnFailure", backoffLimit=0), running_mpi_job("v1")],
)
def test_a_drained_training_job_may_be_lost(tmp_path, running):
    result = answer(tmp_path, [node(1), node(2, "n2"), *STOCK, *running], drain=["n1"])
    assert (result.lost, result.requeued, result.may_be_lost) == ((), (), ("default/w",))
    assert result.is_acceptable() is False


def test_the_job_of_a_launcher_misses_no_loss(tmp_path):
    running = running_mpi_job("v2beta1", runPolicy={"backoffLimit": 0})
    result = answer(tmp_path, [node(1), node(2, "n2"), *STOCK, *running], drain=["n1"])
    assert (result.lost, result.may_be_lost) == (("default/w",), ())


@pytest.mark.parametrize(("cpu", "expected"), [(1, "never"), (2, "unknown"), (4, "starts")])
def test_an_answer_must_hold_whether_the_job_fails_or_not(tmp_path, cpu, expected):
    objects = [node(1), node(cpu, "n2"), *STOCK, *fragile(), volcano_job("next", 2)]
    assert outlook(answer(tmp_path, objects, drain=["n1"], gangs=["next"])) == expected


@pytest.mark.parametrize(("cpu", "expected"), [(2, "unknown"), (4, "starts")])
def test_also_without_a_pod_group(tmp_path, cpu, expected):
    waiting = job("next", 1, cpu=2, schedulerName="default-scheduler")
    objects = [node(1), node(cpu, "n2"), *without_volcano(fragile()), waiting]
    result = answer(tmp_path, objects, drain=["n1"], gangs=["next"], system="kubernetes")
    assert (outlook(result), result.lost, len(result.may_be_lost)) == (expected, (), 1)


@pytest.mark.parametrize(("jobs", "cpu", "expected"), [(2, 4, "unknown"), (2, 7, "starts"), (6, 99, "unknown")])
def test_several_jobs_race_up_to_a_limit(tmp_path, jobs, cpu, expected):
    running = [each for i in range(jobs) for each in fragile(f"j{i}")]
    objects = [node(jobs), node(cpu, "n2"), *STOCK, *running, volcano_job("next", 3)]
    result = answer(tmp_path, objects, drain=["n1"], gangs=["next"])
    assert (outlook(result), len(result.may_be_lost)) == (expected, jobs)


def test_a_preempted_training_job_may_be_lost(tmp_path):
    urgent = saved(tmp_path, [job("urgent", 1, schedulerName="default-scheduler", priority=9)], "new.json")
    objects = [node(1), node(1, "n2"), *without_volcano(fragile())]
    result = answer(tmp_path, objects, submit=[urgent], system="kubernetes")
    assert result.may_be_lost
    assert not result.lost


def test_a_moved_training_job_may_be_lost(tmp_path):
    objects = [node(2), node(2, "n2"), *STOCK, *fragile(), volcano_job("big", 1, cpu=2)]
    plan = answer(tmp_path, objects, gangs=["big"], moves=True).gangs[0].moves
    assert (plan.fits, plan.lost, plan.may_be_lost) == (True, (), ("default/w",))


def in_queue(name, waiting):
    return [volcano_queue(name), {**waiting, "spec": {**waiting["spec"], "queue": name}}]


def of_kuberay_1_4():
    *rest, group = running_ray_job(["n1", "n1"])
    group["metadata"] |= owned_by(obj("ray.io/v1", "RayCluster", "w"))
    return [*rest, group]


RAY, NEXT = running_ray_job(["n1", "n1"]), volcano_job("next", 4)
DELETE_SELF = {key: {"policy": "DeleteSelf"} for key in ("onSuccess", "onFailure")}
PLUGINS = ("gang", "predicates", "proportion")
OVERCOMMIT = volcano_conf("enqueue, allocate", "overcommit", *PLUGINS)
BEHIND_A_RAY_JOB = {
    "it needs the RayJob's quota": ([*STOCK, *RAY, NEXT], "unknown"),
    "of a RayJob that has yet to start": ([*STOCK, ray_job(), NEXT], "unknown"),
    "it starts at once": ([*STOCK, NEXT, ray_job()], None),
    "it needs only the quota of other work": ([*STOCK, *RAY, volcano_job("a", 2), volcano_job("next", 2)], "wait"),
    "a gang that fits on no node keeps the rest": (
        [*STOCK, *RAY, volcano_job("a", 2, nodeSelector={"no": "node"}), volcano_job("next", 2)],
        "unknown",
    ),
    "another queue has its own quota": ([*STOCK, *RAY, *in_queue("b", NEXT)], "wait"),
    "but shares the budget of overcommit": ([STOCK[0], OVERCOMMIT, *RAY, *in_queue("b", NEXT)], "unknown"),
    "nothing is enqueued": ([STOCK[0], volcano_conf("allocate", *PLUGINS), *RAY, NEXT], "wait"),
    "the RayJob is deleted": ([*STOCK, *running_ray_job(["n1", "n1"], deletionStrategy=DELETE_SELF), NEXT], "wait"),
    "the RayCluster owns the PodGroup": ([*STOCK, *of_kuberay_1_4(), NEXT], "wait"),
}


@pytest.mark.parametrize(("objects", "expected"), BEHIND_A_RAY_JOB.values(), ids=BEHIND_A_RAY_JOB)
def test_a_leak_puts_in_doubt_only_the_gangs_that_it_can_block(tmp_path, objects, expected):
    assert outlooks(saved(tmp_path, [node(4), *objects])).get("default/next") == expected


def test_a_gang_above_its_fair_share_keeps_the_quota_that_a_leak_leaves(tmp_path):
    rival = in_queue("b", volcano_job("rival", 6, nodeSelector={"no": "node"}))
    objects = [node(6), *STOCK, *RAY, *rival, volcano_job("a", 4), volcano_job("next", 1)]
    assert outlooks(saved(tmp_path, objects))["default/next"] == "unknown"


def test_a_drain_can_bring_a_gang_within_reach_of_a_leak(tmp_path):
    objects = [node(4), node(2, "n2"), *STOCK, *RAY, NEXT]
    assert outlook(answer(tmp_path, objects, drain=["n2"], gangs=["next"])) == "unknown"
