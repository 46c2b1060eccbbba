"""Pods that a quota has refused still come, and succeeded pods are gone. Both were seen on Kubernetes 1.37."""

import json

import pytest

from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.editing.edits import assign
from gangproof.analysis.editing.source import Source
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.review.whatif.api import what_if
from reference.manifests import load
from tests.helpers.gangproof.fix_objects import VOLCANO, job, kueue_job, kueue_queues, node, obj, pods_of, saved, stored
from tests.helpers.gangproof.shortcuts import find_fixes

K8S = "scheduling.k8s.io/v1beta1"


def group(name, least, **spec):
    return stored(obj(K8S, "PodGroup", name, spec={"schedulingPolicy": {"gang": {"minCount": least}}, **spec}))


def quota(hard, used):
    spec, status = {"hard": {"requests.cpu": str(hard)}}, {"used": {"requests.cpu": str(used)}}
    return stored(obj("v1", "ResourceQuota", "team", spec=spec, status=status))


def gang(system, name):
    """A Job of four pods, and its group."""
    if system == "volcano":
        marks = {"annotations": {"scheduling.k8s.io/group-name": name}}
        own = obj(VOLCANO, "PodGroup", name, spec={"minMember": 4, "queue": "default"})
        return stored(job(name, 4, marks, schedulerName="volcano")), stored(own)
    if system == "kai":
        own = obj("scheduling.run.ai/v2alpha2", "PodGroup", name, spec={"minMember": 4, "queue": "default"})
        marks = {"annotations": {"pod-group-name": name}}
        return stored(job(name, 4, marks, schedulerName="kai-scheduler")), stored(own)
    if system == "yunikorn":
        return (stored(job(name, 4, {"labels": {"applicationId": name}}, schedulerName="yunikorn")),)
    if system == "kueue":
        return (stored(kueue_job(name, 4)),)
    return stored(job(name, 4, schedulingGroup={"podGroupName": name})), group(name, 4)


def two_gangs_in_a_full_quota():
    running, a, b = stored(job("x", 2)), gang("kubernetes", "a"), gang("kubernetes", "b")
    return [node(16), quota(4, 4), running, *pods_of(running, ["n1"] * 2), *a, *pods_of(a[0], [""] * 2), *b]


@pytest.mark.parametrize("system", ["kubernetes", "volcano", "yunikorn", "kueue", "kai"])
def test_a_raised_quota_lets_refused_pods_be_created(tmp_path, system):
    a = gang(system, "a")
    objects = [node(16), quota(2, 2), *a, *pods_of(a[0], [""] * 2), *(kueue_queues(8) if system == "kueue" else ())]
    source = Source.read([str(saved(tmp_path, objects))])
    (limit,) = (each for each in source.objects() if each.kind == "ResourceQuota")
    after = source.changed([assign(limit.spec, ("hard", "requests.cpu"), "4")]).cluster
    assert not after.on_hold()
    assert sum(each.max_pods for app in after.applications for each in app.task_groups) == 4


@pytest.mark.slow
def test_no_fix_raises_a_quota_to_where_two_gangs_can_share_it(tmp_path):
    problems = find_fixes(saved(tmp_path, two_gangs_in_a_full_quota()), quick=True).problems
    (deadlock,) = (each for each in problems if each.question is Question.DEADLOCK)
    values = [op["value"] for fix in deadlock.fixes for p in fix.patches for op in p.operations if "hard" in op["path"]]
    assert values
    assert min(map(int, values)) >= 7


@pytest.mark.extended
@pytest.mark.parametrize(("hard", "is_safe"), [(6, False), (10, True)])
def test_what_if_counts_the_pods_that_a_raised_quota_admits(tmp_path, hard, is_safe):
    (patch := tmp_path / "patch.json").write_text(json.dumps({"spec": {"hard": {"requests.cpu": str(hard)}}}))
    snapshot = saved(tmp_path, two_gangs_in_a_full_quota())
    found = what_if(snapshot, patches=[f"resourcequota/team={patch}"], gangs=["a", "b"])
    assert all(each.starts for each in found.gangs) is is_safe
    assert (verify(found.snapshot)[Question.DEADLOCK].verdict is Verdict.HOLDS) is is_safe


def test_a_snapshot_after_the_quota_was_raised_has_the_same_deadlock(tmp_path):
    objects = two_gangs_in_a_full_quota()
    objects[1] = quota(6, 4)
    assert verify(load([saved(tmp_path, objects)]).cluster)[Question.DEADLOCK].verdict is Verdict.VIOLATED


def last_pods(name, pending, succeeded, parallelism, *, are_kept=True):
    owner = stored(job(name, parallelism, schedulingGroup={"podGroupName": name}))
    owner["spec"]["completions"], owner["status"] = pending + succeeded, {"succeeded": succeeded, "active": pending}
    if not pending:
        owner["status"]["conditions"] = [{"type": "Complete", "status": "True"}]
    pods = pods_of(owner, [""] * pending + ["n1"] * succeeded * are_kept)
    for each in pods[pending:]:
        each["status"]["phase"] = "Succeeded"
    return [owner, *pods]


def assert_never_starts(tmp_path, objects, gang):
    cluster = load([saved(tmp_path, [node(16), *objects])]).cluster
    assert verify(cluster)[Question.NEVER_STARTS].gangs == (gang,)
    (found,) = prospects(cluster, "kubernetes").pending
    assert found.outlook in (Outlook.NEVER, Outlook.EXTERNAL)
    assert found.reason.details["limit"] < found.reason.details["needed"]


@pytest.mark.parametrize("are_kept", [True, False])
@pytest.mark.parametrize(("pending", "succeeded", "least"), [(1, 3, 3), (3, 5, 4), (2, 1, 3)])
def test_succeeded_pods_do_not_count_for_min_count(tmp_path, pending, succeeded, least, are_kept):
    objects = [group("a", least), *last_pods("a", pending, succeeded, 4, are_kept=are_kept)]
    assert_never_starts(tmp_path, objects, "default/a")


def composite(least):
    parent = obj(K8S, "CompositePodGroup", "pipe", spec={"schedulingPolicy": {"gang": {"minGroupCount": least}}})
    children = (group(name, size, parentCompositePodGroupName="pipe") for name, size in (("prep", 1), ("work", 2)))
    return [stored(parent), *children, *last_pods("work", 2, 2, 2)]


def test_a_completed_child_does_not_count_for_min_group_count(tmp_path):
    assert_never_starts(tmp_path, [*composite(2), *last_pods("prep", 0, 1, 1)], "default/pipe")


@pytest.mark.parametrize(("least", "verdict"), [(1, Verdict.HOLDS), (2, Verdict.UNKNOWN)])
def test_a_child_without_pods_matters_only_if_it_is_needed(tmp_path, least, verdict):
    cluster = load([saved(tmp_path, [node(16), *composite(least)])]).cluster
    assert verify(cluster)[Question.NEVER_STARTS].verdict is verdict
