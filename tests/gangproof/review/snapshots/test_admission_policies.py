"""A snapshot keeps which requests an admission policy may refuse, and nothing about why."""

import json

import pytest

from gangproof.review.snapshots import Snapshot
from gangproof.review.snapshots.redact import redact
from reference.cluster import Effect
from reference.manifests import System, load
from tests.helpers.gangproof import claim_objects as claims
from tests.helpers.gangproof.generated_clusters import SELECTORS, claiming, gang, machine
from tests.helpers.gangproof.policy_objects import PARAMETERS, WARNS, policy
from tests.helpers.gangproof.review_objects import obj, written
from tests.helpers.gangproof.sample_clusters import read

MUTATING = "MutatingAdmissionPolicy"
ANNOTATES = {"auditAnnotations": [{"key": "k", "valueExpression": "object.spec.x"}]}
IN_SHOP = {"matchResources": {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}}}}


def cluster_with(policies):
    template, claim = claiming("cards", SELECTORS[0])
    namespace = obj("v1", "Namespace", "default", {"labels": {"tier": "strict"}})
    job = gang("kubernetes", "g", 1, **claim, **claims.ephemeral())
    classes = claims.device_class(), claims.storage_class()
    return [namespace, *machine("n1", "a", 4, ["large"]), *classes, template, *job, *policies]


def effects(objects):
    caveats = read(objects, System.KUBERNETES).caveats
    return [each.effects for each in caveats if each.subject.endswith("AdmissionPolicy")]


def in_any_group(resource):
    own, binding = policy(resource, "*")
    own["spec"]["matchConstraints"]["resourceRules"][0]["apiGroups"] = ["*"]
    return [own, binding]


REQUESTED = (
    "* */* */status pods/* pods/binding pods/eviction bindings jobs workloads podgroups/status "
    "resourceclaims resourceclaimtemplates persistentvolumeclaims"
)


@pytest.mark.parametrize(
    ("policies", "applies"),
    [
        *((in_any_group(resource), True) for resource in REQUESTED.split()),
        *((in_any_group(resource), False) for resource in ("sweeps", "jobsets", "rayclusters")),
        (policy("resourceclaims"), True),
        (policy("pods", kind=MUTATING), True),
        (policy("pods", "UPDATE"), False),
        (policy("pods", namespace={"tier": "strict"}), True),
        (policy("pods", namespace={"tier": "lax"}), False),
        (policy("pods", binding=IN_SHOP), False),
        (policy("pods", binding={"policyName": "other"}), False),
        (policy("pods", binding=WARNS), False),
        (policy("pods", binding=WARNS, **PARAMETERS), True),
        (policy("pods", binding=WARNS, **PARAMETERS, failurePolicy="Ignore"), False),
        (policy("pods", binding=WARNS, **ANNOTATES), True),
    ],
)
def test_a_policy_has_the_same_effects_in_a_snapshot(policies, applies):
    objects = cluster_with(policies)
    snapshot = Snapshot({"all": list(map(redact, objects))})
    expected = effects(objects)
    assert bool(expected) is applies
    assert effects(snapshot.objects["all"]) == expected
    assert effects(snapshot.anonymized().objects["all"]) == expected


@pytest.mark.parametrize("kind", ["ValidatingAdmissionPolicy", MUTATING])
def test_no_expression_message_or_parameter_is_kept(kind):
    named = [{"name": "CANARY", "expression": "CANARY"}]
    objects = policy(
        "pods",
        kind=kind,
        binding={"paramRef": {"name": "CANARY"}},
        paramKind={"apiVersion": "CANARY/v1", "kind": "CANARY"},
        validations=[{"expression": "CANARY", "message": "CANARY", "messageExpression": "CANARY"}],
        mutations=[{"patchType": "JSONPatch", "jsonPatch": {"expression": "CANARY"}}],
        auditAnnotations=[{"key": "CANARY", "valueExpression": "CANARY"}],
        matchConditions=named,
        variables=named,
    )
    objects[0]["spec"]["matchConstraints"]["resourceRules"][0]["resourceNames"] = ["CANARY"]
    objects[0]["status"] = {"typeChecking": {"expressionWarnings": [{"warning": "CANARY"}]}}
    kept = list(map(redact, objects))
    assert "CANARY" not in json.dumps(kept)
    assert effects(cluster_with(kept))


@pytest.mark.parametrize(
    ("kind", "resources"),
    [
        ("ValidatingAdmissionPolicy", ["validatingadmissionpolicies", "validatingadmissionpolicybindings"]),
        (MUTATING, ["mutatingadmissionpolicies", "mutatingadmissionpolicybindings"]),
        (MUTATING, [MUTATING, f"{MUTATING}Binding"]),
    ],
)
def test_hidden_policies_are_a_stated_assumption(kind, resources, tmp_path):
    path = written(tmp_path / "snapshot.json", cluster_with([]))
    unlisted = {f"{name}.admissionregistration.k8s.io": "Forbidden" for name in resources}
    path.write_text(json.dumps(json.loads(path.read_text()) | {"metadata": {"gangproof.dev/not-collected": unlisted}}))
    (hidden,) = (each.effects for each in load(path).cluster.caveats if each.subject == kind)
    assert hidden == Effect.ASSUMES
