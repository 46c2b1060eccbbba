"""A doubt makes an answer unknown only if it could change that answer."""

import json

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from tests.helpers.gangproof.review_objects import (
    as_snapshot,
    node,
    queue,
    volcano_job,
    written,
)
from tests.reference.manifests.test_places_of_settings import (
    IN_GROUP,
    IN_ONE_RACK,
    KAI,
    KAI_MINIMUM,
    MINIMUM,
    RUNNING,
    deployment,
    job,
    job_set,
    live_job_of_set,
    live_pods,
    pytorch_job,
    racks,
    template,
)

pytestmark = pytest.mark.extended


def outlooks(file):
    return {gang.gang: gang.outlook.value for gang in gangproof.explain_pending(file).pending}


def verdict(file, question):
    return verify(gangproof.load(file).cluster)[question].verdict


def edited(objects, old, new):
    return json.loads(json.dumps(objects).replace(old, new))


def half_running(name):
    objects = [job_set(template(on_job=MINIMUM), replicas=2), *live_job_of_set(0, nodeName="n1"), *live_job_of_set(1)]
    return edited(objects, "train", name)


@pytest.mark.parametrize(
    ("cpu", "outlook", "expected"), [(5, "never", Verdict.VIOLATED), (6, "unknown", Verdict.UNKNOWN)]
)
def test_the_end_of_another_job_helps_only_a_job_that_fits(cpu, outlook, expected, tmp_path):
    six_pods = edited(template(on_job=MINIMUM), "3", "6")
    file = written(tmp_path / "c.json", [node(cpu), job_set(template(on_job=MINIMUM), six_pods)])
    assert outlooks(file) == {"default/train-j1": outlook}
    assert verdict(file, Question.NEVER_STARTS) is expected


def test_job_sets_whose_jobs_may_finish_are_not_said_to_deadlock(tmp_path):
    file = written(tmp_path / "c.json", [node(7), half_running("a"), half_running("b")])
    assert outlooks(file) == {"default/a-j0-1": "unknown", "default/b-j0-1": "unknown"}
    assert verdict(file, Question.DEADLOCK) is Verdict.UNKNOWN


@pytest.mark.parametrize(("cpu", "expected"), [(4, "unknown"), (6, "wait")])
def test_a_gang_behind_a_job_set(cpu, expected, tmp_path):
    objects = [node(cpu), queue("a"), queue("default"), half_running("a"), volcano_job("next", 4)]
    assert outlooks(written(tmp_path / "c.json", objects))["default/next"] == expected


@pytest.mark.parametrize("awaited", ["Ready", "Complete"])
def test_a_job_that_awaits_an_initializer_was_not_left_pending(awaited, tmp_path):
    old = {"creationTimestamp": "2026-03-02T00:00:00Z", "uid": "set"}
    owner = job_set(template(on_job=MINIMUM), template(on_job=MINIMUM), metadata=old)
    owner["spec"]["replicatedJobs"][1]["dependsOn"] = [{"name": "j0", "status": awaited}]
    file = as_snapshot(written(tmp_path / "c.json", [node(8), owner, live_job_of_set(0, nodeName="n1")]))
    assert not gangproof.to_json(gangproof.schedule(file))["doubts"]
    assert outlooks(file) == ({"default/train-j1": "wait"} if awaited == "Complete" else {})


@pytest.mark.parametrize(("sizes", "expected"), [((1, 1, 1), "never"), ((2, 1), "unknown")])
def test_kai_needs_a_domain_for_the_minimum(sizes, expected, tmp_path):
    marks = {"annotations": IN_ONE_RACK["annotations"] | {"kai.scheduler/batch-min-member": "2"}}
    file = written(tmp_path / "c.json", [racks(*sizes), job(KAI, on_job=marks)])
    assert outlooks(file) == {"default/train": expected}


@pytest.mark.parametrize(
    "workload",
    [
        job(KAI, on_job=IN_ONE_RACK),
        job(KAI, on_job={"labels": {"runai/queue": "a"}}),
        job_set(template(KAI), template(KAI), metadata=KAI_MINIMUM),
    ],
)
def test_no_rule_of_kai_starts_a_pod_that_is_larger_than_every_node(workload, tmp_path):
    file = written(tmp_path / "c.json", [racks(4, 4), edited(workload, '"cpu": "1"', '"cpu": "5"')])
    assert set(outlooks(file).values()) == {"never"}


@pytest.mark.parametrize(("pods", "limit", "expected"), [(3, 4, "unknown"), (5, 4, "never"), (9, 20, "never")])
def test_a_pod_group_that_may_be_gone_frees_only_its_quota(pods, limit, expected, tmp_path):
    owner = pytorch_job("volcano") | {"status": {"conditions": [{"type": "Failed", "status": "True"}]}}
    running = live_pods(owner, IN_GROUP, **RUNNING)
    later = edited(volcano_job("next", pods), '"a"', '"default"')
    file = written(tmp_path / "c.json", [node(8), queue("default", capability={"cpu": limit}), owner, running, later])
    assert outlooks(file)["default/next"] == expected


def test_a_job_that_fits_after_its_sibling_is_not_hopeless_behind_a_service(tmp_path):
    objects = [node(4), deployment("volcano", MINIMUM), job_set(template(on_job=MINIMUM), template(on_job=MINIMUM))]
    objects[1]["metadata"]["name"] = "service"
    file = written(tmp_path / "c.json", objects)
    assert outlooks(file) == {"default/train-j0": "stuck", "default/train-j1": "unknown"}
    assert verdict(file, Question.NEVER_STARTS) is Verdict.VIOLATED
