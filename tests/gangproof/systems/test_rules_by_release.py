"""A rule that changed upstream follows the release in the input. Expected values are model-labelled from its tags."""

import pytest

import gangproof
from tests.helpers.gangproof.review_objects import node, obj, spec, written
from tests.helpers.gangproof.shortcuts import find_fixes
from tests.reference.manifests.test_places_of_settings import (
    IN_KUEUE,
    KAI,
    KAI_MINIMUM,
    MINIMUM,
    bound,
    findings,
    job,
    job_set,
    kueue_queue,
    template,
)

VOLCANO_IMAGE, KAI_IMAGE, KUEUE_IMAGE = "volcanosh/vc-scheduler", "ghcr.io/kai-scheduler/scheduler", "kueue/kueue"


@pytest.fixture
def write(tmp_path):
    def write(image, tag, *objects):
        containers = [{"name": "scheduler", "image": f"{image}:{tag}"}]
        scheduler = obj("v1", "Pod", "scheduler", spec={"containers": containers, "nodeName": "n1"})
        return written(tmp_path / "cluster.json", [scheduler, *objects])

    return write


@pytest.mark.parametrize("workload", [job(on_job=MINIMUM), job_set(template(on_job=MINIMUM))])
@pytest.mark.parametrize(("tag", "expected"), [("v1.11.2", 2), ("v1.12.0", 0), ("latest", 0)])
def test_volcano_reads_the_annotated_minimum_from_1_12(write, workload, tag, expected):
    file = write(VOLCANO_IMAGE, tag, node(2), workload)
    assert bound(file) == expected
    assert ("from release 1.12" in findings(file)) == bool(expected)


@pytest.mark.parametrize(("tag", "expected"), [("v1.12.4", False), ("v1.13.0", True)])
def test_volcano_reads_the_annotated_topology_from_1_13(write, tag, expected):
    near = {"annotations": {"volcano.sh/network-topology-mode": "hard"}}
    cluster = gangproof.load(write(VOLCANO_IMAGE, tag, node(4), job(on_pod=near))).cluster
    assert [group.has_topology for group in cluster.settings.volcano.pod_groups] == [expected]


TWO = {"annotations": {"kai.scheduler/batch-min-member": "2"}}
KAI_TAGS = ("v0.12.9", "v0.14.0", "v0.14.1", "v0.15.3", "v0.16.0")


@pytest.mark.parametrize(
    ("workload", "minima"),
    [
        (job(KAI, on_job=KAI_MINIMUM), (1, 1, 3, 3, 3)),
        (job_set(template(KAI), replicas=2), (1, 6, 6, 1, 6)),
        (job_set(template(KAI), replicas=2, metadata=TWO), (1, 6, 2, 2, 6)),
        (job_set(template(KAI, on_job=TWO), replicas=2), (1, 6, 6, 1, 4)),
    ],
)
def test_the_minimum_under_each_release_of_kai(write, workload, minima):
    clusters = (gangproof.load(write(KAI_IMAGE, tag, node(8), workload)).cluster for tag in KAI_TAGS)
    assert tuple(cluster.statuses[0].minimum for cluster in clusters) == minima


def test_a_minimum_that_kai_ignores_is_reported(write):
    assert "release 0.14.1" in findings(write(KAI_IMAGE, "v0.13.4", node(2), job(KAI, on_job=KAI_MINIMUM)))
    assert "release 0.16" in findings(write(KAI_IMAGE, "v0.15.0", node(2), job_set(template(KAI, on_job=TWO))))


@pytest.mark.parametrize(
    ("tag", "read", "other"),
    [("v0.5.5", "runai/queue", "kai.scheduler/queue"), ("v0.6.0", "kai.scheduler/queue", "runai/queue")],
)
def test_the_queue_label_of_kai(write, tag, read, other):
    file = write(KAI_IMAGE, tag, node(4), job(KAI, on_job={"labels": {read: "a", other: "b"}}))
    assert {gang.queue for gang in gangproof.load(file).cluster.applications} == {"root.a"}
    assert not gangproof.to_json(gangproof.schedule(file))["doubts"]
    file = write(KAI_IMAGE, tag, node(4), job(KAI, on_job={"labels": {other: "b"}}))
    assert gangproof.to_json(gangproof.schedule(file))["doubts"]


@pytest.mark.parametrize(
    ("tag", "expected"),
    [
        ("v0.15.4", (False, False)),
        ("v0.15.5", (True, False)),
        ("v0.15.6", (True, True)),
        ("v0.16.1", (False, False)),
        ("v0.16.2", (True, False)),
        ("v0.16.3", (True, True)),
        ("v0.17.0", (True, True)),
    ],
)
def test_the_backported_rules_of_fair_sharing(write, tag, expected):
    file = write(KUEUE_IMAGE, tag, node(4), kueue_queue("a"), job("", IN_KUEUE))
    settings = gangproof.load(file).cluster.settings.kueue
    assert (settings.prefers_non_borrowing, settings.preempts_within_nominal) == expected


def ray_job_on_a_tainted_node(**more):
    tainted = node(8) | {"spec": {"taints": [{"key": "pool", "effect": "NoSchedule"}]}}
    tainted["status"]["allocatable"]["memory"] = "8Gi"
    flavor, cluster_queue, local_queue = kueue_queue("a")
    flavor["spec"] = {"tolerations": [{"key": "pool", "operator": "Exists"}]}
    group = cluster_queue["spec"]["resourceGroups"][0]
    group["coveredResources"].append("memory")
    group["flavors"][0]["resources"].append({"name": "memory", "nominalQuota": "8Gi"})
    head = spec()
    head["containers"][0]["image"] = "ray"
    cluster = {"headGroupSpec": {"template": {"spec": head}}}
    ray = obj(
        "ray.io/v1", "RayJob", "tune", IN_KUEUE, spec={"shutdownAfterJobFinishes": True, "rayClusterSpec": cluster}
    )
    ray["spec"] |= more
    return [tainted, flavor, cluster_queue, local_queue, ray]


@pytest.mark.parametrize(
    ("tag", "more", "expected"),
    [
        ("v0.17.6", {}, ["unknown"]),
        ("v0.17.7", {}, []),
        ("v0.18.2", {}, ["unknown"]),
        ("v0.18.3", {}, []),
        ("v0.17.6", {"submitterPodTemplate": {"spec": spec(restartPolicy="Never")}}, []),
    ],
)
def test_the_default_submitter_of_a_ray_job_under_kueue(write, tag, more, expected):
    file = write(KUEUE_IMAGE, tag, ray_job_on_a_tainted_node(**more))
    assert [gang.outlook.value for gang in gangproof.explain_pending(file).pending] == expected


@pytest.mark.extended
def test_a_template_mends_the_default_submitter(write):
    file = write(KUEUE_IMAGE, "v0.17.5", ray_job_on_a_tainted_node())
    problem = find_fixes(file, gangs=["tune"]).problems[0]
    assert "submitterPodTemplate" in problem.fixes[0].changes[0]
