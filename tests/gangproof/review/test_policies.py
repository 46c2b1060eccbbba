"""An admission policy matters only for the requests that are still to be made, and then becomes a condition."""

import random
from pathlib import Path

import pytest

from gangproof.analysis.diagnosis import Outlook, prospects
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification import verify
from gangproof.review.fixes.report import describe
from gangproof.review.snapshots import Snapshot
from gangproof.review.snapshots.redact import redact
from reference.manifests import System
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import SYSTEMS, created_gang, gang, generated, settings
from tests.helpers.gangproof.policy_objects import policy
from tests.helpers.gangproof.review_objects import written
from tests.helpers.gangproof.sample_clusters import read
from tests.helpers.gangproof.shortcuts import find_fixes

EVERYTHING = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*/*"]}
NEW_PODS = EVERYTHING | {"operations": ["CREATE"], "resources": ["pods"]}
NEVER_MATCHING = (
    {"resourceRules": [EVERYTHING | {"scope": "Cluster"}]},
    {"resourceRules": [EVERYTHING | {"operations": ["CONNECT"]}]},
    {"resourceRules": [EVERYTHING | {"resources": ["ingresses", "rayclusters", "pods/exec"]}]},
    {"resourceRules": [EVERYTHING], "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}}},
    {"resourceRules": [NEW_PODS], "excludeResourceRules": [NEW_PODS]},
    {"resourceRules": [NEW_PODS], "objectSelector": {"matchLabels": {"team": "shop"}}},
)
ONLY_PAST = {"resourceRules": [EVERYTHING | {"operations": ["CREATE"], "resources": ["pods", "jobs", "podgroups"]}]}


def matching(constraints, name="p", *, in_binding=False):
    own, binding = policy("pods", binding={"policyName": name})
    own["metadata"]["name"] = name
    own["spec"]["matchConstraints"] = {"resourceRules": [EVERYTHING]} if in_binding else constraints
    binding["spec"]["matchResources"] = constraints if in_binding else {}
    return [own, binding]


def pending(objects, system):
    cluster = read(objects, System(system))
    return prospects(cluster, default_policy(cluster), time_limit=600).pending


def answers(objects, system):
    verdicts = [result.verdict for result in verify(read(objects, System(system)), time_limit=600).results]
    return pending(objects, system), verdicts


def full(system):
    return [machine("n1", "a", 2), *settings(system, 2), *created_gang(system, "old", ["n1", "n1"])]


@pytest.mark.extended(cases=12)
@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("seed", range(12))
def test_a_policy_that_matches_no_future_request_changes_no_answer(system, seed):
    rng = random.Random(f"{system} {seed}")
    objects = [machine("n1", "a", rng.randint(2, 4)), *settings(system, rng.randint(2, 5))]
    objects += created_gang(system, "old", ["n1"] * rng.randint(1, 2))
    for number in range(rng.randint(1, 2)):
        objects += created_gang(system, f"g{number}", [""] * rng.randint(1, 3))
    policies = []
    for number, constraints in enumerate((ONLY_PAST, *rng.sample(NEVER_MATCHING, 3))):
        policies += matching(constraints, f"p{number}", in_binding=rng.random() < 0.5)
    assert answers([*objects, *policies], system) == answers(objects, system)


@pytest.mark.parametrize("seed", range(len(NEVER_MATCHING)))
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_policy_for_other_objects_leaves_a_cluster_with_new_jobs_as_it_is(system, seed):
    made = generated(system, seed)
    objects = [*made.objects, *made.new_job]
    assert read([*objects, *matching(NEVER_MATCHING[seed])], System(system)) == read(objects, System(system))


@pytest.mark.parametrize(
    ("more", "applies"),
    [
        ({"objectSelector": {"matchLabels": {"team": "ml"}}}, True),
        ({"objectSelector": {"matchLabels": {"team": "shop"}}}, False),
        ({"objectSelector": {"matchLabels": {"example.com/tier": "web"}}}, False),
        ({"objectSelector": {"matchLabels": {"batch.kubernetes.io/controller-uid": "1"}}}, True),
        ({"objectSelector": {"matchExpressions": [{"key": "exempt", "operator": "DoesNotExist"}]}}, True),
        ({"excludeResourceRules": [NEW_PODS]}, False),
        ({"excludeResourceRules": [NEW_PODS | {"resourceNames": ["debug"]}]}, True),
        ({"excludeResourceRules": [NEW_PODS | {"apiVersions": ["v2"]}]}, True),
    ],
)
def test_selectors_and_exclusions_are_judged_alike_in_a_snapshot(more, applies):
    [job] = gang("kubernetes", "g", 1)
    job["spec"]["template"]["metadata"]["labels"] = {"team": "ml"}
    objects = [machine("n1", "a", 2), job, *matching({"resourceRules": [NEW_PODS], **more})]
    anonymous = Snapshot({"all": list(map(redact, objects))}).anonymized().objects["all"]
    assert bool(pending(objects, "kubernetes")) is applies
    assert bool(pending(anonymous, "kubernetes")) is applies


@pytest.mark.parametrize("is_full", [False, True])
@pytest.mark.parametrize("system", SYSTEMS)
def test_a_start_is_proved_provided_that_the_policy_admits_the_gang(system, is_full):
    cluster = full(system) if is_full else [machine("n1", "a", 2), *settings(system)]
    [found] = pending([*cluster, *gang(system, "g", 2), *policy("pods")], system)
    assert found.outlook is Outlook.UNKNOWN
    assert "policy p admits it" in [condition.text for condition in found.provided]


def test_a_policy_may_refuse_the_new_pods_of_a_victim_that_a_gang_waits_for():
    urgent = created_gang("kubernetes", "urgent", [""])
    for obj in urgent:
        obj["spec"]["priority"] = 9
    objects = [*full("kubernetes"), *urgent, *created_gang("kubernetes", "g", [""])]
    assert [found.outlook for found in pending(objects, "kubernetes")] == [Outlook.WAIT]
    assert [found.outlook for found in pending([*objects, *policy("pods")], "kubernetes")] == [Outlook.UNKNOWN]


def test_policies_with_the_same_effects_share_a_caveat():
    policies = [obj for number in range(300) for obj in matching({"resourceRules": [NEW_PODS]}, f"p{number}")]
    cluster = read([*full("volcano"), *gang("volcano", "g", 2), *policies], System.VOLCANO)
    assert [caveat.gang for caveat in cluster.caveats if "Policy" in caveat.subject] == ["default/g", "default/old"]


@pytest.mark.slow
def test_a_fix_is_kept_under_the_condition_that_the_policy_admits_the_gangs(tmp_path):
    example = Path(__file__).parents[3] / "examples/stuck-gangs"
    [plain] = find_fixes(example, quick=True).problems[0].fixes
    file = written(tmp_path / "policy.json", policy("pods/binding"))
    [fix] = find_fixes(example, file, quick=True).problems[0].fixes
    assert (fix.changes, plain.provided) == (plain.changes, ())
    assert "provided that policy p admits" in describe(fix)
