"""Object counts, quotas beside placeholders, and what each command says about timeouts."""

import re

import pytest

from gangproof import explain_pending, review_cluster, schedule, simulate_cluster
from gangproof.review.build import review
from reference.errors import InputError
from tests.gangproof.review.test_controllers_and_time import (
    STORED,
    hard,
    pytorch,
    running,
    task,
    volcano,
    volcano_job,
    yunikorn_job,
)
from tests.gangproof.review.test_workload_operators import job_set, step
from tests.helpers.gangproof.answers import printed
from tests.helpers.gangproof.lost_pod_objects import kueue_queues, running_workload, waiting_job
from tests.helpers.gangproof.review_objects import node, obj, queue, resource_quota, written, yunikorn_conf
from tests.helpers.gangproof.workload_objects import CLASSES, job, outlooks, queued, spec


def wrapped(inner):
    return obj("workload.codeflare.dev/v1beta2", "AppWrapper", "a", spec={"components": [{"template": inner}]})


def web(cpu, **more):
    return obj("v1", "Pod", "web", spec=spec(cpu, nodeName="n1", restartPolicy="Always", **more))


def test_a_simulated_kueue_job_takes_the_room_of_a_service(tmp_path):
    objects = [node(4), CLASSES, kueue_queues(), web(3, priority="lo"), queued(job("j", 3, 1, "hi"))]
    assert simulate_cluster(written(tmp_path / "c.json", objects)).run.metrics.finished == 1


def test_a_simulated_job_takes_the_room_of_a_service_that_has_lost_its_node(tmp_path):
    path = written(tmp_path / "c.json", [*running_workload("StatefulSet", "yunikorn"), waiting_job("yunikorn", 4)])
    settings = tmp_path / "settings.json"
    settings.write_text('{"gangproof": "simulation/v1", "failures": {"node_mtbf_ms": 1000000}}')
    assert simulate_cluster(path, settings=settings).run.metrics.admitted == 1


def test_a_simulated_job_takes_the_room_of_an_endless_job_that_fails_with_another_node(tmp_path):
    containers = [{"name": "c", "resources": {"requests": {"cpu": "3"}}, "command": ["sleep", "infinity"]}]
    spec = {"containers": containers, "restartPolicy": "Never"}
    endless = obj("batch/v1", "Job", "s", spec={"parallelism": 2, "backoffLimit": 0, "template": {"spec": spec}})
    owner = {"ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": "s", "controller": True}]}
    pods = [obj("v1", "Pod", f"s-{name}", owner, spec={**spec, "nodeName": name}) for name in ("n1", "n2")]
    size = {"allocatable": {"cpu": "4", "pods": "99"}}
    nodes = [obj("v1", "Node", name, status=size) for name in ("n1", "n2")]
    path = written(tmp_path / "c.json", [nodes, yunikorn_conf(a=99), endless, pods, waiting_job("yunikorn", 4)])
    settings = tmp_path / "settings.json"
    settings.write_text('{"gangproof": "simulation/v1", "failures": {"node_mtbf_ms": 300000}}')
    assert simulate_cluster(path, settings=settings).run.metrics.admitted == 1


def test_the_room_of_a_service_that_must_stay_is_no_capacity(tmp_path):
    path = written(tmp_path / "c.json", [node(4), kueue_queues(), web(3), queued(job("j", 1))])
    assert simulate_cluster(path).run.metrics.utilisation["vcore"] == 1


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        ([hard(**{"count/jobs.batch": "1"}), job("a", 1), job("b", 1)], {"b": "external"}),
        ([hard(**{"count/jobs.batch": "2"}), job("a", 1), job("b", 1)], {}),
        ([hard(**{"count/jobs.batch": "1"}), job("a", 1), *running(job("b", 1), 1)], {"a": "external"}),
        ([hard(**{"count/jobs.batch": "0"}), job("a", 1) | {"metadata": {"name": "a", **STORED}}], {}),
        ([hard(**{"count/jobs.batch": "3"}) | {"status": {"used": {"count/jobs.batch": "3"}}}, job("a", 1)],
         {"a": "external"}),
        ([hard(**{"count/jobs.batch.volcano.sh": "0"}), job("a", 1)], {}),
        ([hard(**{"count/jobs.batch.volcano.sh": "0"}), volcano(), queue("a"), volcano_job("a", task("w", 1))],
         {"a": "external"}),
        ([hard(services="2"), pytorch("a", 3, 0)[0]], {"a": "unknown"}),
        ([hard(services="3"), pytorch("a", 3, 0)[0]], {}),
        ([hard(**{"count/jobs.batch": "1"}), job_set(step("w", 3))], {}),
        ([hard(**{"count/jobs.batch": "1"}), job_set(step("w", 1)), *running(job("b", 1), 1)], {"j": "unknown"}),
        ([hard(**{"count/jobs.batch": "1"}), job_set(step("w", 1)), job("b", 1)], {"j": "unknown", "b": "unknown"}),
        ([hard(**{"count/jobs.batch": "0"}), wrapped(job("b", 1))], {"a": "unknown"}),
    ],
)  # fmt: skip
def test_a_quota_limits_the_number_of_objects(tmp_path, objects, expected):
    assert outlooks(written(tmp_path / "c.json", [node(4), *objects])) == expected


@pytest.mark.extended
def test_a_fix_raises_the_number_of_objects(tmp_path):
    path = written(tmp_path / "c.json", [node(4), hard(**{"count/jobs.batch": "1"}), [job(name, 1) for name in "abc"]])
    review_cluster(path, fixes=tmp_path / "fixes", output=tmp_path / "page.html")
    assert "from 1 to 3" in (tmp_path / "page.html").read_text()


def test_a_refused_job_takes_no_quota_of_kueue(tmp_path):
    jobs = [queued(job("a", 1)), queued(job("b", 98)), queued(pytorch("c", 2, 0)[0])]
    path = written(tmp_path / "c.json", [node(200), kueue_queues(), hard(**{"count/jobs.batch": "1"}), jobs])
    assert outlooks(path) == {"b": "external"}
    assert any("default/b" in each.text for each in simulate_cluster(path).caveats)


def test_a_simulation_without_jobs_names_the_cause(tmp_path):
    with pytest.raises(InputError, match=r"default/a.*limits\.memory"):
        simulate_cluster(written(tmp_path / "c.json", [node(4), hard(**{"limits.memory": "1Gi"}), job("a", 1)]))


@pytest.mark.parametrize(("cores", "limit", "starts"), [(1, 3, False), (1, 4, True), (2, 6, False), (2, 7, True)])
def test_executors_count_against_a_quota_after_the_placeholders(tmp_path, cores, limit, starts):
    """With 6 CPUs, the driver and the placeholders of two executors of 2 CPUs leave no room to create one."""
    stated = {"driver": {"cores": 1}, "executor": {"cores": cores, "instances": 2}, "batchScheduler": "yunikorn"}
    stated["batchSchedulerOptions"] = {"queue": "root.a"}
    spark = obj("sparkoperator.k8s.io/v1beta2", "SparkApplication", "s", spec=stated)
    big = obj("v1", "Node", "n1", status={"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "99"}})
    path = written(tmp_path / "c.json", [big, yunikorn_conf(a=99), resource_quota(limit), spark])
    assert outlooks(path) == ({} if starts else {"s": "unknown"})


@pytest.mark.parametrize(("limit", "expected"), [(7, {"a": "unknown", "b": "unknown"}), (8, {})])
def test_placeholders_share_a_quota_with_other_new_gangs(tmp_path, limit, expected):
    gangs = [yunikorn_job(name, 2, 2) for name in "ab"]
    assert (
        outlooks(written(tmp_path / "c.json", [node(8), yunikorn_conf(a=99), resource_quota(limit), gangs])) == expected
    )


def test_a_soft_gang_that_never_fits_runs_in_part(tmp_path):
    path = written(tmp_path / "c.json", [node(4), yunikorn_conf(a=99), yunikorn_job("big", 5, 5)])
    assert "gangSchedulingStyle is Soft" in " ".join(printed(explain_pending(path)).split())
    assert "runs 4 pods" in printed(simulate_cluster(path))


@pytest.mark.extended
def test_an_order_of_events_stays_within_the_quota(tmp_path):
    jobs = [queued(pytorch(name, 3, 0)[0]) for name in "ab"]
    report = explain_pending(written(tmp_path / "c.json", [node(8), kueue_queues(), resource_quota(4), jobs]))
    before_an_ending = report.pending[1].advice.partition("finishes")[0]
    assert sum(map(int, re.findall(r"gets (\d)", before_an_ending))) == 4


@pytest.mark.parametrize(("owner", "seconds", "is_early"), [(0, 30, True), (0, 90, False), (1, 30, True)])
def test_a_schedule_names_a_deadline_before_its_timeout(tmp_path, owner, seconds, is_early):
    gangs = [
        yunikorn_job("big", 6, 6, "placeholderTimeoutInSeconds=60 gangSchedulingStyle=Hard"),
        yunikorn_job("small", 2, 2),
    ]
    gangs[owner]["spec"]["activeDeadlineSeconds"] = seconds
    result = schedule(written(tmp_path / "c.json", [node(4), yunikorn_conf(a=99), gangs]))
    assert [each.gang for each in result.caveats if each.subject == "deadline"] == [("big", "small")[owner]] * is_early
    assert ("the deadline of big" in printed(result)) is (is_early and owner == 0)


@pytest.mark.parametrize("command", [review, schedule, explain_pending])
def test_a_caveat_names_a_gang_that_starts_and_then_fails(tmp_path, command):
    policies = [{"event": "PodPending", "action": "AbortJob", "timeout": "30s"}]
    owner = volcano_job("j", task("w", 6), minAvailable=3, policies=policies)
    found = command(written(tmp_path / "c.json", [node(4), volcano(), queue("a"), owner]))
    assert ("pod loss", "default/j") in {(each.subject, each.gang) for each in found.caveats}


def test_a_job_beside_a_service_does_not_wait_for_it(tmp_path):
    path = written(tmp_path / "c.json", [node(4), kueue_queues(), web(2), queued(job("j", 4))])
    assert "one by one" in printed(explain_pending(path))


def test_a_partly_admitted_job_names_its_size(tmp_path):
    owner = queued(job("j", 200))
    owner["metadata"]["annotations"] = {"kueue.x-k8s.io/job-min-parallelism": "5"}
    (pending,) = explain_pending(written(tmp_path / "c.json", [node(4), kueue_queues(), owner])).pending
    assert "quota for 99 of 200 pods" in pending.reason
