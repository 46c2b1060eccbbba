"""A fix follows the rules by which the real system accepts a change and acts on it. They were read from its source."""

import pytest

from gangproof.analysis.editing.edits import edited
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.work import work_of
from tests.helpers.gangproof.fix_objects import (
    KUEUE,
    VOLCANO,
    YK,
    job,
    kueue_conf,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pod,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
)
from tests.helpers.gangproof.shortcuts import find_fixes


def fixes(folder, *objects):
    found = find_fixes(saved(folder, [stored(each) for each in objects]))
    return [fix for problem in found.problems for fix in problem.fixes]


def script(fix):
    return "\n".join(step.command("") + (step.attachment.content if step.attachment else "") for step in fix.steps)


def suspended(name, pods, **more):
    made = kueue_job(name, pods, **more)
    made["spec"]["suspend"] = True
    return made


def owned_by(kind, name):
    return {"ownerReferences": [{"apiVersion": "v1", "kind": kind, "name": name, "controller": True}]}


def admitted(name, count, owner):
    template = kueue_job(owner, count)["spec"]["template"]
    spec = {"queueName": "team", "podSets": [{"name": "main", "count": count, "template": template}]}
    assignment = {"name": "main", "count": 1, "flavors": {"cpu": "default"}, "resourceUsage": {"cpu": "1"}}
    status = {"admission": {"clusterQueue": "team", "podSetAssignments": [assignment]}}
    return obj(KUEUE, "Workload", name, metadata=owned_by("Job", owner), spec=spec, status=status)


@pytest.mark.extended
def test_a_job_that_kueue_has_skipped_is_touched(tmp_path):
    conf = kueue_conf(managedJobsNamespaceSelector={"matchLabels": {"managed": "true"}})
    first, *_ = fixes(tmp_path, node(4), obj("v1", "Namespace", "default"), conf, *kueue_queues(), suspended("x", 1))
    assert "annotate job.batch/x" in script(first)


@pytest.mark.extended
def test_waiting_for_pods_does_not_time_out_what_runs_already(tmp_path):
    conf, old = kueue_conf(), stored(kueue_job("old", 1))
    conf["metadata"] |= {"name": "prod-kueue-manager-config"}
    running = [old, admitted("job-old", 1, "old"), *pods_of(old, ["n1"])]
    found = fixes(tmp_path, node(4), conf, *kueue_queues(8), *running, suspended("a", 3), suspended("b", 3))
    text = next(each for each in map(script, found) if "blockAdmission" in each)
    assert "8760h" in text
    assert "deployment/prod-kueue-controller-manager" in text


def test_a_partly_admitted_job_is_submitted_again_at_its_full_size(tmp_path):
    cut = stored(kueue_job("x", 1))
    cut["metadata"]["annotations"] = {"kueue.x-k8s.io/job-min-parallelism": "1"}
    objects = [node(4), *kueue_queues(), cut, stored(admitted("job-x", 3, "x")), *pods_of(cut, ["n1"])]
    source = Source.read([str(saved(tmp_path, objects))])
    (gang,) = source.cluster.gangs()
    (after,) = edited(source.collection.documents, work_of(source, gang).generated())
    assert [each["spec"]["parallelism"] for each in after.value["items"] if each["kind"] == "Job"] == [3]


@pytest.mark.extended
def test_a_soft_spread_has_no_min_domains(tmp_path):
    rule = {"maxSkew": 1, "minDomains": 3, "topologyKey": "os", "whenUnsatisfiable": "DoNotSchedule"}
    spread = volcano_job("x", 3, topologySpreadConstraints=[rule | {"labelSelector": {"matchLabels": {"a": "b"}}}])
    spread["spec"]["tasks"][0]["template"]["metadata"] = {"labels": {"a": "b"}}
    first, *_ = fixes(tmp_path, node(4), volcano_queue("default"), spread)
    assert "ScheduleAnyway" in script(first)
    assert "/minDomains" in script(first)


def test_a_closing_queue_is_not_patched(tmp_path):
    old = volcano_queue("old", "Closing", guarantee={"resource": {"cpu": "3"}}, deserved={"cpu": "3"})
    conf = volcano_conf("enqueue, allocate", "gang", "predicates", "proportion")
    found = fixes(tmp_path, node(4), volcano_queue("default"), old, conf, volcano_job("x", 3))
    assert found
    assert not [each for each in map(script, found) if "volcano.sh/old" in each]


@pytest.mark.extended
def test_a_bare_pod_leaves_the_group_that_was_made_for_it(tmp_path):
    marks = {"annotations": {"scheduling.k8s.io/group-name": "g"}}
    bare = pod("p", "volcano", marks, nodeSelector={"os": "linx"})
    group = obj(VOLCANO, "PodGroup", "g", metadata=owned_by("Pod", "p"), spec={"minMember": 1, "queue": "default"})
    first, *_ = fixes(tmp_path, node(4), volcano_queue("default"), bare, group)
    assert "group-name" in script(first)


def test_a_group_whose_operator_may_still_create_pods_is_no_leak(tmp_path):
    spec = {"minMember": 2, "queue": "default", "minResources": {"cpu": "2"}}
    group = obj(VOLCANO, "PodGroup", "g", metadata=owned_by("ElasticJob", "g"), spec=spec, status={"phase": "Inqueue"})
    assert fixes(tmp_path, node(8), volcano_queue("default"), group) == []


def test_a_child_template_reaches_an_existing_queue_only_after_a_restart(tmp_path):
    parent = {"name": "t", "parent": True, "childtemplate": {"resources": {"max": {"vcore": "2"}}}}
    labels = {"applicationId": "x", "queue": "root.t.a", YK + "username": "ann"}
    large = stored(job("x", 1, {"labels": labels}, schedulerName="yunikorn", cpu=3))
    conf = yunikorn_conf(parent, placementrules=[{"name": "provided", "create": True}])
    first, *_ = fixes(tmp_path, node(16), conf, large, *pods_of(large, [""]))
    assert "rollout restart" in script(first)
