"""Kueue shrinks a Job to its quota. From then on, the admitted size counts, and not the minimum."""

import pytest

import gangproof
from bench.peers.kueue.clusters import config_map
from gangproof.review.page import render
from tests.gangproof.review.test_controllers_and_time import running
from tests.helpers.gangproof.answers import review_text
from tests.helpers.gangproof.lost_pod_objects import kueue_queues
from tests.helpers.gangproof.review_objects import node, obj, written
from tests.helpers.gangproof.workload_objects import job, outlooks, queued

POD_CPUS = 16
"""The quota of 99 CPUs admits six such pods."""


def shrinking_job(mode, pods=8):
    owner = queued(job("j", pods, POD_CPUS, completionMode=mode))
    owner["metadata"]["annotations"] = {"kueue.x-k8s.io/job-min-parallelism": "3"}
    return owner


def cluster(folder, room, *objects):
    return written(folder / "c.json", [node(room * POD_CPUS + 1), kueue_queues(), *objects])


@pytest.mark.parametrize(
    ("mode", "room", "outlook"),
    [
        ("NonIndexed", 6, None),
        ("NonIndexed", 4, None),
        ("NonIndexed", 2, "wait"),
        ("Indexed", 6, None),
        ("Indexed", 4, "never"),
        ("Indexed", 2, "never"),
    ],
)
def test_the_placement_agrees_with_the_outlook(tmp_path, mode, room, outlook):
    path = cluster(tmp_path, room, shrinking_job(mode))
    placement = gangproof.schedule(path).placement
    assert [quota.count for quota in placement.flavors] == [6]
    assert placement.admitted == (() if outlook else ("default/j",))
    assert outlooks(path).get("j") == outlook


@pytest.mark.parametrize(("mode", "outlook"), [("NonIndexed", "wait"), ("Indexed", "never")])
def test_a_started_job_without_its_workload_has_its_admitted_size(tmp_path, mode, outlook):
    assert outlooks(cluster(tmp_path, 4, running(shrinking_job(mode, pods=6), 4))) == {"j": outlook}


@pytest.mark.parametrize("mode", ["NonIndexed", "Indexed"])
@pytest.mark.parametrize("room", [4, 6])
def test_it_blocks_admission_until_all_admitted_pods_run(tmp_path, mode, room):
    blocking = config_map(waitForPodsReady={"timeout": "5m", "blockAdmission": True})
    path = cluster(tmp_path, room, blocking, shrinking_job(mode), queued(job("next", 1)))
    assert ("default/next" in gangproof.schedule(path).placement.admitted) == (room == 6)


def test_a_review_says_that_kueue_admits_a_job_which_runs_pod_by_pod(tmp_path):
    reviewed = gangproof.review_cluster(cluster(tmp_path, 2, shrinking_job("NonIndexed")))
    text = " ".join(review_text(reviewed.review).split())
    assert "found no problem" in text
    assert "That leaves out default/j, which Kueue admits" in text
    assert "That leaves out default/j, which Kueue admits" in render(reviewed.review)


def with_minimum(owner, minimum):
    owner["metadata"]["annotations"] = {"kueue.x-k8s.io/job-min-parallelism": minimum}
    return queued(owner)


@pytest.mark.parametrize(("minimum", "outlook"), [("3", None), ("4", "unknown"), ("", "unknown")])
@pytest.mark.parametrize("parallelism", [4, 8])
def test_a_new_job_is_refused_unless_its_minimum_is_below_its_pods(tmp_path, parallelism, minimum, outlook):
    owner = with_minimum(job("j", 4, parallelism=parallelism), minimum)
    assert outlooks(cluster(tmp_path, 1, owner)).get("j") == outlook


@pytest.mark.parametrize("minimum", ["0", "4", "5", "few"])
def test_the_minimum_is_validated_even_without_partial_admission(tmp_path, minimum):
    disabled = config_map(featureGates={"PartialAdmission": False})
    assert outlooks(cluster(tmp_path, 1, disabled, with_minimum(job("j", 4), minimum))) == {"j": "unknown"}


def test_an_existing_job_may_have_shrunk_to_its_minimum(tmp_path):
    owner = with_minimum(job("j", 4), "4")
    assert outlooks(cluster(tmp_path, 1, running(owner, 2))) == {}
    owner["metadata"]["uid"] = "1"
    assert outlooks(cluster(tmp_path, 1, owner)) == {}


def test_the_minimum_counts_only_in_the_metadata_of_a_job(tmp_path):
    plain = job("j", 8, POD_CPUS)
    in_template = job("j", 8, POD_CPUS, metadata={"annotations": {"kueue.x-k8s.io/job-min-parallelism": "3"}})
    replicated = {"replicatedJobs": [{"name": "w", "template": {"spec": plain["spec"]}}]}
    job_set = obj("jobset.x-k8s.io/v1alpha2", "JobSet", "j", spec=replicated)
    for owner in (queued(in_template), with_minimum(job_set, "3")):
        assert outlooks(cluster(tmp_path, 8, owner)) == {"j": "never"}
    run = {key: with_minimum(plain, "3")[key] for key in ("metadata", "spec")}
    cron = obj("batch/v1", "CronJob", "j", spec={"schedule": "@daily", "jobTemplate": run})
    assert outlooks(cluster(tmp_path, 8, cron)) == {}
