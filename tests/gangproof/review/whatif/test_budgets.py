"""A drain names the budgets for which the Eviction API refuses or delays an eviction, and no others."""

import pytest

import gangproof
from gangproof.review.snapshots.redact import redact
from tests.helpers.gangproof.budget_objects import ALL_BUT_DB, NOT_READY, WEB, budget
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import running
from tests.helpers.gangproof.review_objects import obj, written

ALWAYS = {"unhealthyPodEvictionPolicy": "AlwaysAllow"}
IF_HEALTHY = {"unhealthyPodEvictionPolicy": "IfHealthyBudget"}
REFUSES = (("default/a",), ())
DELAYS = ((), ("default/a",))
NEITHER = ((), ())


@pytest.fixture(params=["objects", "snapshot"])
def drained(request, tmp_path):
    """Drains n1, and returns the refusing and the delaying budgets."""

    def drain(*objects, **question):
        objects = [machine("n1"), machine("n2"), *objects]
        kept = list(map(redact, objects)) if request.param == "snapshot" else objects
        result = gangproof.what_if(written(tmp_path / "cluster.json", kept), drain=["n1"], **question)
        return result.refusing_budgets, result.delaying_budgets

    return drain


def web(*, ready=0, unready=0, elsewhere=0):
    pods = running("kubernetes", "web", "n1", unready + ready + elsewhere, "ReplicaSet")
    for pod in pods[:unready]:
        pod["status"] = NOT_READY
    for pod in pods[unready + ready :]:
        pod["spec"] = pod["spec"] | {"nodeName": "n2"}
    return pods


def counts(healthy, desired):
    return {"currentHealthy": healthy, "desiredHealthy": desired, "disruptionsAllowed": max(healthy - desired, 0)}


def new_budget(**spec):
    return obj("policy/v1", "PodDisruptionBudget", "a", spec={"selector": WEB, **spec})


@pytest.mark.parametrize(
    ("own", "pods", "expected"),
    [
        (budget(WEB, status=counts(0, 1), **ALWAYS), web(unready=2), NEITHER),
        (budget(WEB, status=counts(1, 1), **ALWAYS), web(unready=1, ready=1), REFUSES),
        (budget(WEB, status=counts(2, 2)), web(unready=1), NEITHER),
        (budget(WEB, status=counts(2, 2), **IF_HEALTHY), web(unready=1), NEITHER),
        (budget(WEB, status=counts(1, 2), **IF_HEALTHY), web(unready=1), REFUSES),
        (budget(WEB, status=counts(0, 0)), web(unready=1), REFUSES),
        (budget(WEB, status=counts(2, 1)), web(unready=2, ready=1), NEITHER),
        (budget(WEB, status=counts(2, 1)), web(unready=1, ready=2), DELAYS),
        (budget(WEB, minAvailable=1), web(unready=1, elsewhere=1), NEITHER),
        (new_budget(maxUnavailable=1), web(unready=1, elsewhere=1), NEITHER),
        (new_budget(maxUnavailable=1), web(unready=2, elsewhere=1), REFUSES),
    ],
)
def test_a_pod_that_is_not_ready_follows_the_policy_of_its_budget(own, pods, expected, drained):
    assert drained(own, *pods) == expected


def test_two_budgets_refuse_even_a_pod_that_is_not_ready(drained):
    budgets = [budget(WEB, name, **ALWAYS) for name in "ab"]
    assert drained(*budgets, *web(unready=1)) == (("default/a", "default/b"), ())


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        (budget({}), REFUSES),
        (budget(ALL_BUT_DB), REFUSES),
        (budget(None), NEITHER),
        (budget({}, api="policy/v1beta1"), NEITHER),
    ],
)
def test_the_eviction_api_also_selects_a_pod_without_labels(own, expected, drained):
    (pod,) = web(ready=1)
    del pod["metadata"]["labels"]
    assert drained(own, pod) == expected


def test_a_budget_without_a_limit_allows_nothing(drained):
    assert drained(new_budget(), *web(ready=1)) == REFUSES


@pytest.mark.parametrize(("observed", "expected"), [(1, NEITHER), (2, REFUSES), (None, REFUSES)])
def test_a_status_that_is_older_than_the_spec_is_computed_again(observed, expected, drained):
    own = budget(WEB, status=counts(1, 1) | {"observedGeneration": observed}, maxUnavailable=1)
    own["metadata"]["generation"] = 2
    assert drained(own, *web(ready=1)) == expected


def test_a_budget_whose_controller_has_failed_allows_nothing(drained):
    failed = {"type": "DisruptionAllowed", "status": "False", "reason": "SyncFailed"}
    own = budget(WEB, status={"observedGeneration": 1, "conditions": [failed]}, maxUnavailable=1)
    own["metadata"]["generation"] = 2
    assert drained(own, *running("kubernetes", "web", "n1", 1, "RayCluster")) == REFUSES


@pytest.mark.parametrize(("before", "after", "expected"), [(0, 1, NEITHER), (1, 0, REFUSES)])
def test_a_patched_budget_gets_a_new_status(before, after, expected, drained, tmp_path):
    own = budget(WEB, status=counts(1, 1 - before), maxUnavailable=before)
    patch = written(tmp_path / "patch.json", [new_budget(maxUnavailable=after)])
    assert drained(own, *web(ready=1), patches=[patch]) == expected
