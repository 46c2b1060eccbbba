"""The fixes for public reports, and for the kinds of fault that they showed."""

import json

import pytest

from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.editing.source import Source
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.review.fixes.forecast import Forecast
from gangproof.review.fixes.report import fix_lines
from gangproof.systems.kueue.backing import unbacked_quotas
from tests.helpers.gangproof.fix_objects import (
    job,
    kueue_conf,
    kueue_job,
    kueue_queues,
    node,
    obj,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
    yunikorn_conf,
    yunikorn_job,
)
from tests.helpers.gangproof.public_reports import (
    DEFAULT,
    HIGH,
    REPORTS,
    behind_a_workload_without_pods,
    deserving,
    health_checks,
    hosts,
    tas_queues,
    two_tiers,
    volcano_gang,
    with_topology,
)
from tests.helpers.gangproof.shortcuts import find_fixes

OTHER_REMEDY = {
    "volcano#2067": "The thread reorders tiers, which this Volcano no longer needs.",
    "astraea#201": "Gangs can still deadlock with the thread's remedy.",
    "spark-operator#2512": "The large pod blocked the small one under YuniKorn 1.4, and does not in today's.",
    "marin#7928": "No remedy moves admitted work to another flavor.",
    "volcano#5827": "Removing the unknown actions is enough for the gang to start in the end.",
    "volcano#3305": "The gang starts in this cluster.",
    "volcano#4817": "The gang starts in this cluster.",
    "volcano#4756": "The gang starts in this cluster.",
    "marin#8782": "The gang starts in this cluster.",
    "kubedl#180": "An operator's flags are not in a snapshot.",
    "volcano#1901": "The sla plugin is not modelled.",
    "infra-deployments#14074": "The remedy is named, but a resource that no node offers cannot be verified.",
}


def first_fixes(folder, objects, gang=None):
    """Return the first fix of each problem, in words."""
    problems = find_fixes(saved(folder, objects), gangs=[gang] if gang else [], skip_waiting=True).problems
    return {each.name: ", and ".join(each.fixes[0].changes) if each.fixes else "" for each in problems}


def cluster_of(folder, objects):
    return Source.read([str(saved(folder, objects))]).cluster


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("report", REPORTS)
def test_the_first_fix_is_the_remedy_of_the_thread(report, tmp_path):
    objects, gang, words = REPORTS[report]
    first = next(iter(first_fixes(tmp_path, objects, gang).values()), "")
    assert all(word in first for word in words) == (report not in OTHER_REMEDY), first


@pytest.mark.slow
def test_a_fix_is_not_dropped_because_a_check_has_timed_out_in_its_trial(tmp_path, monkeypatch):
    objects = [
        *hosts(2, 2),
        deserving("a", 2),
        deserving("b", 2),
        volcano_conf("allocate, preempt, reclaim", "priority", "conformance", "capacity", "gang", "predicates"),
        *volcano_gang("j", ["n1", "n1", "n2"], "a", minimum=3),
        *volcano_gang("k", ["n2"], "b", minimum=1),
        volcano_job("x", 1, "b"),
    ]
    expected, search, stopped = first_fixes(tmp_path, objects, "x"), Forecast.search, []

    def without_time_at_first(self, question, seconds):
        is_cut = question is Question.NEVER_STARTS and self._rollout and question not in self.timed_out
        search(self, question, 0 if is_cut else seconds)
        stopped.extend(self.timed_out)

    monkeypatch.setattr(Forecast, "search", without_time_at_first)
    assert "enableReclaimable" in expected["default/x"]
    assert first_fixes(tmp_path, objects, "x") == expected
    assert stopped


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("queues", "expected"),
    [
        (kueue_queues(), "set the label kueue.x-k8s.io/queue-name of Job default/x to team"),
        (kueue_queues()[:2], "create LocalQueue default/default for ClusterQueue team"),
        ([], "create ClusterQueue cluster-queue"),
    ],
)
def test_a_job_without_a_queue_label_gets_a_queue(queues, expected, tmp_path):
    objects = [node(4), obj("v1", "Namespace", "default"), kueue_conf(manageJobsWithoutQueueName=True), *queues]
    assert expected in first_fixes(tmp_path, [*objects, job("x", 2)])["default/x"]


@pytest.mark.extended
def test_a_suspended_job_gets_its_integration_and_does_not_bypass_its_queue(tmp_path):
    suspended = kueue_job("x", 2)
    suspended["spec"]["suspend"] = True
    objects = [node(4), *kueue_queues(), kueue_conf(integrations={"frameworks": ["pod"]}), suspended]
    assert "add batch/job to integrations.frameworks" in first_fixes(tmp_path, objects)["default/x"]


def test_a_missing_admission_check_is_removed(tmp_path):
    queues = kueue_queues(admissionChecksStrategy={"admissionChecks": [{"name": "gone"}]})
    queues[1]["status"] = {"conditions": [{"type": "Active", "status": "False", "reason": "AdmissionCheckNotFound"}]}
    assert "check gone" in first_fixes(tmp_path, [node(4), *map(stored, queues), kueue_job("x", 2)])["default/x"]


def test_a_pod_group_whose_pods_have_another_scheduler_is_no_leak(tmp_path):
    gang = json.dumps(volcano_gang("x", ["", ""], minimum=2, phase="Inqueue")).replace(
        '"volcano"', '"default-scheduler"'
    )
    objects = [node(2), volcano_queue("default"), two_tiers(DEFAULT), *json.loads(gang)]
    assert "schedulerName of Job default/x to volcano" in first_fixes(tmp_path, objects)["default/x"]


@pytest.mark.extended
def test_the_queue_that_a_placement_rule_names_is_created(tmp_path):
    conf = yunikorn_conf({"name": "a"}, placementrules=[{"name": "tag", "value": "namespace"}])
    assert "create queue root.default" in first_fixes(tmp_path, [node(4), conf, stored(yunikorn_job("x", 2))])["x"]


@pytest.mark.extended
def test_each_leaked_pod_group_is_deleted(tmp_path):
    fixes = first_fixes(tmp_path, REPORTS["volcano#2633"][0])
    assert [fixes[f"default/{name}"].split(",")[0] for name in "ab"] == [f"delete PodGroup default/{n}" for n in "ab"]


@pytest.mark.extended
def test_a_resource_that_may_exist_only_as_quota_is_not_blamed_on_the_nodes(tmp_path):
    (problem, *_) = find_fixes(saved(tmp_path, REPORTS["infra-deployments#14074"][0])).problems
    assert not problem.unplaceable
    assert "quota" in problem.rejected[0][0]


@pytest.mark.slow
def test_quotas_that_exceed_the_nodes_only_together_are_lowered_together(tmp_path):
    _, other, local = kueue_queues(4, local={"clusterQueue": "other"})
    other["metadata"]["name"] = local["metadata"]["name"] = "other"
    jobs = [kueue_job(name, 2, queue) for name, queue in (("x", "team"), ("y", "team"), ("z", "other"))]
    (problem, *_) = find_fixes(saved(tmp_path, [node(5), *kueue_queues(4), other, local, *jobs])).problems
    assert any("team to 2 and of ClusterQueue other to 3" in each.changes[0] for each in problem.fixes)


@pytest.mark.slow
def test_deleted_pods_free_their_resource_quota(tmp_path):
    fix = first_fixes(tmp_path, REPORTS["volcano#1105"][0])["every_gang_can_start"]
    assert "lower the request" in fix
    assert "ResourceQuota" not in fix


def test_a_gang_that_a_resource_quota_blocks_for_good_has_that_cause(tmp_path):
    (violation, *_) = verify(cluster_of(tmp_path, REPORTS["volcano#1105"][0]))[Question.NEVER_STARTS].violations
    assert "ResourceQuota" in violation.reasons["default/x"]


@pytest.mark.extended
@pytest.mark.parametrize(
    ("action", "expected"), [("alocate", "alocate with allocate"), ("allocate, mine", "remove the mine")]
)
def test_an_unknown_action_is_corrected_and_may_evict(action, expected, tmp_path):
    objects = [
        node(4),
        volcano_queue("default"),
        two_tiers(action),
        *volcano_gang("old", ["n1"] * 4, minimum=4),
        volcano_job("x", 2),
    ]
    assert verify(cluster_of(tmp_path, objects))[Question.BELOW_MINIMUM].verdict is Verdict.UNKNOWN
    assert expected in first_fixes(tmp_path, objects, "x")["default/x"]


def test_a_misspelled_priority_class_is_corrected(tmp_path):
    objects = [node(4), volcano_queue("default"), HIGH, stored(volcano_job("x", 1, priorityClassName="highh"))]
    objects = [each if each["kind"] == "Job" else stored(json.loads(json.dumps(each))) for each in objects]
    assert "priorityClassName of Job default/x to high" in first_fixes(tmp_path, objects)["default/x"]


@pytest.mark.extended(only=["objects1"])
@pytest.mark.parametrize(
    ("objects", "is_resubmitted"),
    [
        ([*tas_queues(8), stored(with_topology("x", 1, "preferred", cpu=4))], True),
        ([volcano_queue("default"), two_tiers("allocate"), stored(volcano_job("x", 1, cpu=4))], False),
        ([yunikorn_conf({"name": "a"}), stored(yunikorn_job("x", 2))], False),
    ],
)
def test_as_few_filler_pods_as_needed_are_deleted(objects, is_resubmitted, tmp_path):
    idle, *pods = health_checks()
    for each in pods:
        each["spec"]["restartPolicy"] = "Always"
    fix = first_fixes(tmp_path, [*hosts(4, 4), idle, *pods, *objects])["every_gang_can_start"]
    assert fix.startswith("delete Pod health/check-1, which")
    assert ("again" in fix) == is_resubmitted


def test_a_gang_with_an_unknown_outlook_is_not_said_to_need_no_fix(tmp_path):
    objects = [
        node(4),
        volcano_queue("default"),
        two_tiers(DEFAULT, second=("predicates", "mine")),
        volcano_job("x", 1),
    ]
    text = "\n".join(fix_lines(find_fixes(saved(tmp_path, objects))))
    assert "unknown for default/x" in text
    assert "no fix" not in text


def test_quota_above_the_nodes_is_reported_once_and_not_with_a_topology(tmp_path):
    counts = [
        len(list(unbacked_quotas(cluster_of(tmp_path, REPORTS[each][0])))) for each in ("marin#7207", "marin#7928")
    ]
    assert counts == [0, 1]


@pytest.mark.extended
def test_waiting_behind_a_workload_that_has_outlived_its_job_is_not_promised_to_help(tmp_path):
    def outlook(objects):
        pending = prospects(cluster_of(tmp_path, objects), "kueue").pending
        return next(each.outlook for each in pending if each.gang == "default/x")

    orphaned = behind_a_workload_without_pods(ownerReferences=[])
    assert outlook(behind_a_workload_without_pods()) is Outlook.WAIT
    assert outlook(REPORTS["kueue#1450"][0]) is Outlook.UNKNOWN
    assert outlook(orphaned) is Outlook.STUCK
    assert first_fixes(tmp_path, orphaned)["default/x"] == "delete Workload default/job-old, which has no pods"
