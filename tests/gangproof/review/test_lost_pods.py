"""A workload reacts to the loss of a pod in the same way under every scheduler."""

import pytest

from gangproof import explain_pending
from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from gangproof.review.build import review
from reference.cluster import Reason
from reference.dynamics import Model
from reference.manifests import load
from tests.helpers.gangproof.lost_pod_objects import KINDS, SETUPS, running_workload, service_pod, waiting_job
from tests.helpers.gangproof.review_objects import obj, resource_quota, spec, written

GANGS = ("kubernetes gang", "volcano", "yunikorn gang")
# The bound and the waiting pods after the eviction of the first pod, and of the last.
EVICTED = {
    "bare": [(2, 0), (2, 0)],
    "bare Spark": [(0, 0), (2, 0)],
    "Job without retries": [(0, 0), (0, 0)],
    "JobSet without retries": [(0, 0), (0, 0)],
    "SparkApplication": [(0, 0), (2, 1)],
    "RayJob": [(0, 0), (2, 1)],
}


def evicted(tmp_path, kind, setup, index, **changes):
    objects = [*running_workload(kind, setup, **changes), waiting_job(setup, 2)]
    cluster = load(written(tmp_path / "cluster.json", objects)).cluster
    model = Model(cluster, scheduler_of(default_policy(cluster)))
    state = model.initial.without_workloads([name for name in model.workloads if "next" in name])
    return model, model.lose(state, {f"default/w-{index}"}, Reason("evicted"))


def counts(state):
    return len(state.pods) + len(state.base.foreign), sum(sum(gang.waiting.values()) for gang in state.gangs.values())


def is_doubted(model):
    return any(each.subject == "eviction outcome" for each in model.caveats)


def needs_all(kind, setup):
    return "Spark" not in kind and (kind not in ("bare", "Job", "Job without retries") or setup in GANGS)


@pytest.mark.extended(cases=5)
@pytest.mark.parametrize("kind", KINDS)
def test_the_reaction_to_an_eviction(tmp_path, kind):
    for setup in SETUPS:
        for index, expected in zip((0, 2), EVICTED.get(kind, [(2, 1)] * 2), strict=True):
            model, state = evicted(tmp_path, kind, setup, index)
            # Where the head and the workers of a RayJob are one task group, the victim may be either.
            assert counts(state) == expected or (kind == "RayJob" and is_doubted(model)), (setup, index)
            if needs_all(kind, setup):
                assert not any(each.is_certain for each in model.endings(state)), (setup, index)


@pytest.mark.parametrize("setup", ["kubernetes", "volcano"])
@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ({"action": "FailJobSet"}, (0, 0)),
        ({"action": "FailJobSet", "onJobFailureReasons": ["DeadlineExceeded"]}, (0, 3)),
        ({"action": "RestartJobSet", "onJobFailureMessagePatterns": ["exit code 143"]}, (0, 3)),
        ({"action": "FailJobSet", "onJobFailureMessagePatterns": ["exit code 143"]}, None),
    ],
)
def test_the_failure_rules_of_a_job_set(tmp_path, setup, rule, expected):
    policy = {"maxRestarts": 2, "rules": [rule]}
    model, state = evicted(tmp_path, "JobSet without retries", setup, 2, failurePolicy=policy)
    assert (None if is_doubted(model) else counts(state)) == expected


def after_a_loss(tmp_path, kind, setup, how, cpu=2):
    """A service has taken the room of the lost pod. ``next`` starts only if the others end."""
    objects, pods = running_workload(kind, setup)
    if how == "terminating":
        pods[2]["metadata"]["deletionTimestamp"] = "2026-01-31T12:00:30Z"
    elif how == "failed":
        pods[2]["status"] = {"phase": "Failed"}
    else:
        del pods[2]
    return written(tmp_path / "cluster.json", [objects, pods, service_pod(cpu), waiting_job(setup, 2)])


def check_the_next_job(tmp_path, kind, setup, how):
    pending = explain_pending(after_a_loss(tmp_path, kind, setup, how)).pending
    (outlook,) = (each.outlook.value for each in pending if "next" in each.gang)
    assert (outlook == "wait") is not (needs_all(kind, setup) or (kind, setup) == ("bare", "kueue")), (setup, how)


@pytest.mark.parametrize("setup", SETUPS)
@pytest.mark.parametrize("kind", ["bare", "PyTorchJob"])
def test_nothing_waits_for_work_that_loses_a_pod_it_needs(tmp_path, kind, setup):
    check_the_next_job(tmp_path, kind, setup, "terminating")


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("kind", KINDS)
def test_nor_for_any_kind_that_has_lost_one(tmp_path, kind):
    for setup in SETUPS:
        for how in ("terminating", "failed", "deleted"):
            check_the_next_job(tmp_path, kind, setup, how)


@pytest.mark.parametrize("setup", GANGS)
@pytest.mark.parametrize(("kind", "outlook"), [("bare", "external"), ("Job", "never")])
def test_a_gang_that_has_lost_a_pod_is_below_its_minimum(tmp_path, setup, kind, outlook):
    found = review(after_a_loss(tmp_path, kind, setup, "failed"))
    assert [d.outlook.value for each in found.waiting if (d := each.diagnosis) and "next" not in d.gang] == [outlook]
    assert found.checks[1].outcome.name == "VIOLATED"


@pytest.mark.parametrize(("minimum", "quota", "outlook"), [(2, [], "wait"), (3, [], "unknown"), (3, [6], "wait")])
def test_a_missing_pod_is_no_doubt_above_the_minimum_or_if_a_quota_explains_it(tmp_path, minimum, quota, outlook):
    objects, pods = running_workload("Volcano Job", "kubernetes", minAvailable=minimum)
    quotas = [{**resource_quota(cpu), "status": {"used": {"requests.cpu": str(cpu)}}} for cpu in quota]
    other = obj("v1", "Pod", "other", spec=spec(nodeName="n1", restartPolicy="Never"))
    path = written(tmp_path / "cluster.json", [objects, pods[:2], other, quotas, waiting_job("kubernetes", 3)])
    assert {each.gang: each.outlook.value for each in explain_pending(path).pending}["default/next"] == outlook


@pytest.mark.parametrize("setup", SETUPS)
def test_a_replacement_that_finds_room_lets_the_work_finish(tmp_path, setup):
    pending = explain_pending(after_a_loss(tmp_path, "PyTorchJob", setup, "failed", cpu=1)).pending
    assert [(each.outlook.value, "next" in each.gang) for each in pending] == [("wait", True)]
