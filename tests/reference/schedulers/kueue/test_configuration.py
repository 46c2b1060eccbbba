"""Kueue's Configuration and release decide what is queued and what it is charged."""

import json

import pytest

from bench.peers.kueue.clusters import HOST, config_map, kueue_object, pod_spec
from reference.cluster import ReasonCode
from reference.cluster.settings.kueue import WaitForPodsReady
from reference.manifests import load
from reference.parsing.document import ManifestError
from tests.reference.schedulers.kueue.test_policy import WITH_MEMORY, Q, admitted, codes, job, pods, queue, run, waiting

QUEUED = {"kueue.x-k8s.io/queue-name": "q"}


def manager(release):
    spec = {"containers": [{"name": "manager", "image": f"registry.k8s.io/kueue/kueue:v{release}"}], "nodeName": "b1"}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "kueue-controller-manager-1"}, "spec": spec}


def namespace(**labels):
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default", "labels": labels, "uid": "1"}}


@pytest.mark.parametrize(
    ("objects", "settings", "expected"),
    [
        ([], {}, None),
        ([manager("0.18.6")], {}, None),
        ([manager("0.19.0")], {}, WaitForPodsReady(1800, False, 1800)),
        ([manager("0.19.0")], {"featureGates": {"DisableWaitForPodsReady": True}}, None),
        (admitted(1, conditions=[{"type": "PodsReady", "status": "True"}]), {}, WaitForPodsReady(1800, False, 1800)),
        ([], {"apiVersion": "config.kueue.x-k8s.io/v1beta1", "waitForPodsReady": {"timeout": "1m"}}, None),
        (
            [manager("0.14.8")],
            {"apiVersion": "config.kueue.x-k8s.io/v1beta1", "waitForPodsReady": {"enable": True}},
            WaitForPodsReady(300, True, 0),
        ),
        (
            [],
            {
                "waitForPodsReady": {
                    "timeout": "1m10s",
                    "recoveryTimeout": "0s",
                    "requeuingStrategy": {"timestamp": "Creation", "backoffLimitCount": 0, "backoffBaseSeconds": 5},
                }
            },
            WaitForPodsReady(70, False, 0, True, 0, 5),
        ),
    ],
)
def test_wait_for_pods_ready_has_the_defaults_of_the_release(objects, settings, expected):
    assert run(*Q, *objects, **settings).cluster.settings.kueue.pods_ready == expected


def test_a_bad_timeout_is_an_error():
    with pytest.raises(ManifestError, match="duration"):
        run(*Q, waitForPodsReady={"timeout": "5 minutes"})


def test_a_file_of_its_own_replaces_the_config_map(tmp_path):
    bare = {"apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration", "fairSharing": {}}
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "status": {"allocatable": {"cpu": 1}}}
    (tmp_path / "all.yaml").write_text("\n---\n".join(map(json.dumps, [config_map(), bare, node, *Q])))
    assert load([tmp_path]).cluster.settings.kueue.fair_sharing


@pytest.mark.parametrize(
    ("objects", "gates", "is_admitted"),
    [([], {}, True), ([manager("0.18.0")], {}, False), ([manager("0.18.0")], {"QuotaCheckStrategy": True}, True)],
)
def test_undeclared_resources_are_ignored_if_the_gate_is_on(objects, gates, is_admitted):
    result = run(*Q, *objects, WITH_MEMORY, resources={"quotaCheckStrategy": "IgnoreUndeclared"}, featureGates=gates)
    assert bool(pods(result)) == is_admitted


@pytest.mark.parametrize(
    ("rule", "is_admitted"),
    [
        ({"strategy": "Replace"}, True),
        ({"strategy": "Replace", "outputs": {"cpu": "1500m"}}, True),
        ({"strategy": "Replace", "outputs": {"cpu": "1501m"}}, False),
        ({"strategy": "Replace", "outputs": {"cpu": "-9"}}, True),
        ({"strategy": "Replace", "outputs": {"cpu": "1"}, "multiplyBy": "memory"}, False),
        ({"strategy": "Replace", "outputs": {"cpu": "1500m"}, "multiplyBy": "cpu"}, True),
        ({"outputs": {"cpu": "1"}}, False),
    ],
)
def test_transformations_change_the_charge(rule, is_admitted):
    workload = waiting("w", 1, template={"spec": pod_spec({"cpu": 1, "memory": 2})})
    result = run(*Q, workload, resources={"transformations": [{"input": "memory", **rule}]})
    assert bool(pods(result)) == is_admitted


def test_nothing_resumes_a_job_that_kueue_ignores():
    selector = {"managedJobsNamespaceSelector": {"matchLabels": {"queued": "yes"}}}
    suspended = {"j": ReasonCode.SUSPENDED}
    assert codes(run(*Q, namespace(), job("j", 1), **selector)) == suspended
    assert codes(run(*Q, namespace(queued="yes"), job("j", 1), **selector)) == {}
    assert codes(run(*Q, job("j", 1), integrations={"frameworks": ["jobset.x-k8s.io/jobset"]})) == suspended


def test_a_job_without_its_integration_runs_without_quota():
    assert sum(pods(run(*Q, job("j", 6, QUEUED), integrations={"frameworks": ["ray.io/rayjob"]})).values()) == 6


@pytest.mark.parametrize(("external", "placed"), [([], 6), (["Job.v1alpha1.batch.volcano.sh"], 0)])
def test_the_integration_of_jobs_does_not_cover_those_of_volcano(external, placed):
    task = {"name": "w", "replicas": 6, "template": {"spec": pod_spec({"cpu": 1})}}
    volcano = job("j", 6) | {"apiVersion": "batch.volcano.sh/v1alpha1", "spec": {"tasks": [task]}}
    integrations = {"frameworks": ["batch/job"], "externalFrameworks": external}
    assert sum(pods(run(*Q, volcano, integrations=integrations)).values()) == placed


@pytest.mark.parametrize(("frameworks", "placed"), [(["batch/job", "pod"], 4), (["batch/job"], 6)])
def test_a_label_on_the_template_queues_single_pods(frameworks, placed):
    labelled = job("j", 6, {})
    labelled["spec"]["template"]["metadata"] = {"labels": QUEUED}
    assert sum(pods(run(*Q, labelled, integrations={"frameworks": frameworks})).values()) == placed


@pytest.mark.parametrize("gated", [job("w", 4), waiting("w", 4)])
def test_a_gated_workload_takes_no_quota(gated):
    gated = gated | {"metadata": gated["metadata"] | {"annotations": {"kueue.x-k8s.io/admission-gated-by": "a.b/c"}}}
    assert codes(run(*Q, gated, waiting("x", 4))) == {"w": ReasonCode.GATED}
    assert codes(run(*Q, gated, manager("0.17.8"))) == {}


def test_only_gates_that_matter_are_caveats():
    gates = {"LocalQueueMetrics": False, "PartialAdmission": False, "LendingLimit": True}
    result = run(*Q, waiting("w", 6, minCount=2), featureGates=gates)
    assert (codes(result), result.caveats) == ({"w": ReasonCode.QUOTA}, ())
    assert run(*Q, waiting("w", 1), featureGates={"TASBalancedPlacement": True}).caveats


@pytest.mark.parametrize(
    ("first", "expected"), [(4, {}), (5, {"v": ReasonCode.NO_NODE_FITS, "w": ReasonCode.QUEUE_ORDER})]
)
def test_an_unready_workload_blocks_every_queue(first, expected):
    objects = [*queue("q", {"b": 5}), *queue("r", {"a": 1}), waiting("v", first, 1), waiting("w", 1, at="r")]
    assert codes(run(*objects, waitForPodsReady={"timeout": "1m", "blockAdmission": True})) == expected


def test_the_reason_has_the_message_of_the_admission_check():
    old, _ = admitted(4, admissionChecks=[{"name": "provision", "state": "Pending", "message": "out of stock"}])
    assert "out of stock" in run(*Q, old).placement.pending["default/old"]


def test_a_snapshot_without_any_class_lacks_the_priority_class():
    stored = job("j", 1, QUEUED | {"kueue.x-k8s.io/priority-class": "gold"})
    stored["metadata"]["uid"] = "2"
    assert codes(run(*Q, namespace(), stored)) == {"j": ReasonCode.MISSING_OBJECT}


def test_the_reason_names_the_level_that_the_nodes_lack():
    levels = kueue_object("Topology", "deep", {"levels": [{"nodeLabel": each} for each in ("pool", "rack", HOST)]})
    reason = run(*Q, levels, waiting("w", 1), topology="deep").placement.pending["default/w"]
    assert reason.details["missing_label"] == "rack"


@pytest.mark.parametrize(("release", "is_fixed"), [("0.18.4", False), ("0.18.5", True), ("0.19.0", False)])
def test_a_flavor_that_fits_is_passed_over_until_the_fix(release, is_fixed):
    search = {"whenCanBorrow": "TryNextFlavor", "preference": "PreemptionOverBorrowing"}
    near = kueue_object("Cohort", "all", {"parentName": "top"})
    queues = [*queue("q", {"a": 4, "b": 0}, flavorFungibility=search), *queue("r", {"b": 4}, cohortName="top"), near]
    queues[0]["spec"]["resourceGroups"][0]["flavors"][0]["resources"][0]["borrowingLimit"] = 0
    queues += queue("s", {"a": 4})
    pending = run(*queues, *admitted(4), manager(release), waiting("w", 2)).placement.pending
    assert [each.details["passed_over"] for each in pending.values()] == ([] if is_fixed else ["b"])
