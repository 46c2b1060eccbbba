"""The conditions of an outlook, the sample runs, and what a review leads with."""

from dataclasses import replace

import pytest

from gangproof.analysis.conditions import ConditionCode
from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification.analysis import Analysis
from gangproof.review.build import review
from gangproof.review.page import render
from gangproof.review.problems import open_questions, problems
from reference.cluster import Resources
from reference.cluster.resource_quota import ResourceQuota
from reference.dynamics import Event
from reference.manifests import load
from tests.gangproof.review.test_returning_pods import host
from tests.helpers.gangproof.answers import review_json, review_text
from tests.helpers.gangproof.review_objects import pod, pod_group, written, yunikorn_conf, yunikorn_pod


def codes(diagnosis):
    return [each.code for each in diagnosis.provided]


@pytest.mark.parametrize(("busy", "seconds", "is_problem"), [(2, 60, True), (2, 86400, False), (4, 60, False)])
def test_a_short_timeout_that_is_running_is_a_problem(busy, seconds, is_problem, tmp_path):
    gang, jobs = yunikorn_pod("g", members=4), [pod(f"job-{i}", "Job", nodeName="n1") for i in range(busy)]
    policy = f"gangSchedulingStyle=Hard placeholderTimeoutInSeconds={seconds}"
    gang["metadata"]["annotations"]["yunikorn.apache.org/schedulingPolicyParameters"] = policy
    found = review(written(tmp_path / "cluster.json", [host("n1", 4), yunikorn_conf(a=9), gang, jobs]))
    (answer,) = review_json(found)["outlooks"]
    assert (answer["outlook"], [each["code"] for each in answer["provided"]]) == ("wait", ["before_timeout"])
    assert [each.gangs for each in problems(found) if each.gangs] == ([("g",)] if is_problem else [])
    assert found.decided


RAY_STATUS = """======== Autoscaler status: 2026-01-01 00:00:00.000000 ========
Node status
Active:
 1 node_aa01
Idle:
Pending:
Recent failures:
Total Usage:
From request_resources:
Pending Demands:
 {{'CPU': 1.0}}: 4+ pending tasks/actors
Node: aa01 (node_aa01)
 Id: aa01
 Usage:
  4.0/4.0 CPU ({0} used of {0} reserved in placement groups)
 Activity:
"""


@pytest.mark.parametrize(("reserved", "is_problem"), [(4.0, True), (3.5, True), (3.0, False)])
def test_tasks_that_fit_no_node_beside_the_placement_groups_are_a_problem(reserved, is_problem, tmp_path):
    (path := tmp_path / "status.txt").write_text(RAY_STATUS.format(reserved))
    (tasks,) = (found := review(path)).diagnoses
    assert (tasks.outlook, codes(tasks)) == (Outlook.WAIT, [ConditionCode.PLACEMENT_GROUPS_END] if is_problem else [])
    assert len(problems(found)) == is_problem


@pytest.mark.parametrize("more", [{"schedulingGates": [{"name": "later"}]}, {"schedulerName": "acme"}])
def test_a_review_leads_with_a_gang_that_is_on_hold_or_undecided(more, tmp_path):
    found = review(written(tmp_path / "cluster.json", [host("n1", 4), pod("late", "Job", **more)]), system="kubernetes")
    assert [each.gangs for each in open_questions(found, problems(found))] == [("default/late",)]
    assert "default/late" in review_text(found).split("\n\n")[1]
    assert "found no problem" not in (review_text(found) + render(found)).lower()


def group(name, pods, priority=0, nodes=()):
    head, *members = pod_group(name, pods, pods)
    for each in (head, *members):
        each["spec"]["priority"] = priority
    for each, node in zip(members, nodes, strict=False):
        each["spec"]["nodeName"] = node
    return [head, *members]


def test_a_sample_run_ends_one_job_at_a_time_and_counts_who_was_left_waiting(tmp_path):
    """The service takes the room of the gang for good if both of the jobs on one node end first."""
    nodes = [host(f"n{i}", 2) for i in range(2)]
    for each in nodes:
        each["metadata"]["labels"] = {"pool": "gpu"}
    jobs = [pod(f"job-{i}", "Job", nodeName=f"n{i % 2}") for i in range(4)]
    service = pod("web", "ReplicaSet", containers=[{"name": "c", "resources": {"requests": {"cpu": "2"}}}])
    cluster = load(written(tmp_path / "cluster.json", [nodes, jobs, group("g", 3), service])).cluster
    analysis = Analysis(cluster, policy := default_policy(cluster))
    (pool,) = prospects(cluster, policy, analysis=analysis, time_limit=200).samples
    assert (pool.pools, pool.runs, list(pool.left_waiting), pool.evicted) == (("gpu",), 8, ["default/g"], {})
    assert 0 < pool.left_waiting["default/g"] < 8
    for sample in analysis.starts.regions[0].samples:
        actions = sample.nodes[-1].path()[1]
        assert {len(each.subjects) for each in actions if each.event is Event.FINISH} == {1}


@pytest.mark.slow
def test_a_gang_behind_evicted_jobs_starts_provided_that_they_end(tmp_path):
    nodes = [host(f"n{i}", 2) for i in range(14)]
    victims = [group(f"low-{i}", 2, nodes=[f"n{i}", f"n{(i + 1) % 14}"]) for i in range(14)]
    service = pod("web", "ReplicaSet", priority=9)
    cluster = load(written(tmp_path / "cluster.json", [nodes, *victims, service, group("g", 27)])).cluster
    cluster = replace(cluster, resource_quotas=(ResourceQuota("unused", Resources(pods=99), Resources(pods=0), ()),))
    found = prospects(cluster, default_policy(cluster), time_limit=200)
    (gang,) = (each for each in found.pending if each.gang == "default/g")
    assert (gang.outlook, codes(gang)) == (Outlook.UNKNOWN, [ConditionCode.EVICTED_JOBS_END])
    assert found.samples[0].evicted
