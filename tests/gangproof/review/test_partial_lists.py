"""Only a snapshot, or the cluster's own report, shows that an object which the input lacks does not exist."""

import json

import pytest

import gangproof
from gangproof.analysis.editing.edits import delete
from gangproof.analysis.editing.source import Source
from reference.manifests.list_metadata import NOT_COLLECTED
from tests.helpers.gangproof.review_objects import (
    VOLCANO,
    as_snapshot,
    node,
    obj,
    pod,
    queue,
    volcano_group,
    volcano_job,
    written,
    yunikorn_conf,
    yunikorn_pod,
)
from tests.reference.manifests.test_places_of_settings import IN_GROUP, IN_KUEUE, job, kueue_queue

KUEUE = "kueue.x-k8s.io/v1beta1"
MOUNTS = [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]


def live(*objects):
    return [each | {"metadata": each["metadata"] | {"uid": each["metadata"]["name"]}} for each in objects]


def refused(waiting, message):
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
    return waiting | {"status": {"phase": "Pending", "conditions": [condition]}}


def claim(name, **spec):
    return obj("v1", "PersistentVolumeClaim", name, spec=spec, status={"phase": "Pending"})


def outlooks(file):
    return [gang.outlook.value for gang in gangproof.explain_pending(file).pending]


OTHER_CLAIM = live(claim("other"))
OTHER_CLASS = live(claim("data", storageClassName="fast"), obj("storage.k8s.io/v1", "StorageClass", "other"))
LACKING = {
    "Queue": [live(queue("other")), volcano_job("new", 1)],
    "PodGroup": [queue("default"), live(pod("p", metadata=IN_GROUP, schedulerName="volcano"))],
    "LocalQueue": [live(*kueue_queue("other")), job("", IN_KUEUE)],
    "ResourceFlavor": [live(*kueue_queue("a")[1:], obj(KUEUE, "ResourceFlavor", "other")), job("", IN_KUEUE)],
    "WorkloadPriorityClass": [
        live(*kueue_queue("a"), obj(KUEUE, "WorkloadPriorityClass", "other", value=1)),
        job("", {"labels": IN_KUEUE["labels"] | {"kueue.x-k8s.io/priority-class": "gold"}}),
    ],
    "PriorityClass": [
        live(obj("scheduling.k8s.io/v1", "PriorityClass", "other", value=1)),
        pod("p", priorityClassName="gold"),
    ],
    "PersistentVolumeClaim": [OTHER_CLAIM, live(pod("p", volumes=MOUNTS))],
    "StorageClass": [OTHER_CLASS, live(pod("p", volumes=MOUNTS))],
}


@pytest.mark.parametrize("kind", LACKING)
def test_an_object_is_missing_only_from_a_snapshot(kind, tmp_path):
    file = written(tmp_path / "c.json", [node(8), *LACKING[kind]])
    assert outlooks(file) == ["unknown"]
    assert gangproof.to_json(gangproof.schedule(file))["doubts"]
    assert outlooks(as_snapshot(file)) == ["external"]
    assert outlooks(as_snapshot(file, **{NOT_COLLECTED: {f"{kind}.example.org": "Failed"}})) == ["unknown"]


def test_a_live_pod_from_another_file_may_be_newer_than_the_snapshot(tmp_path):
    snapshot = as_snapshot(written(tmp_path / "c.json", [node(8), live(queue("a"))]))
    assert outlooks([snapshot, written(tmp_path / "pods.json", live(*volcano_group("new", 2, 2)[1:]))]) == ["unknown"]
    assert outlooks([snapshot, written(tmp_path / "job.json", [job(on_pod=IN_GROUP)])]) == ["external"]


def test_manifests_are_the_whole_cluster(tmp_path):
    assert outlooks(written(tmp_path / "c.json", [node(8), queue("other"), volcano_job("new", 1)])) == ["external"]


def listed(file, metadata, objects):
    written(file, [live(node(8), obj("v1", "Namespace", "default")), *objects])
    file.write_text(json.dumps(json.loads(file.read_text()) | {"metadata": metadata}))
    return file


@pytest.mark.parametrize(("metadata", "expected"), [({}, "external"), ({"resourceVersion": ""}, "unknown")])
def test_a_snapshot_without_a_time_differs_from_a_list_of_kubectl(metadata, expected, tmp_path):
    assert outlooks(listed(tmp_path / "c.json", metadata, LACKING["Queue"])) == [expected]


@pytest.mark.parametrize(("first_object", "node_name"), [(0, "n2"), (1, "n1")], ids=["node", "PodGroup"])
def test_what_a_snapshot_without_a_time_lacks_frees_no_quota(first_object, node_name, tmp_path):
    running = live(*volcano_group("old", 3, 3, nodeName=node_name)[first_object:])
    file = listed(tmp_path / "c.json", {}, [queue("a", capability={"cpu": 4}), running, volcano_job("new", 2)])
    assert outlooks(file) == ["unknown"]


@pytest.mark.parametrize(
    ("objects", "message", "expected"),
    [
        (OTHER_CLAIM, 'persistentvolumeclaim "data" not found.', "external"),
        (OTHER_CLAIM, 'persistentvolumeclaim "data-2" not found.', "unknown"),
        (OTHER_CLAIM, 'volume data: persistentvolumeclaim "logs" not found.', "unknown"),
        (OTHER_CLAIM, 'resourceclaim "data" not found.', "unknown"),
        (OTHER_CLASS, "pod has unbound immediate PersistentVolumeClaims.", "external"),
    ],
)
def test_the_cluster_can_confirm_that_an_object_is_missing(objects, message, expected, tmp_path):
    waiting = live(refused(pod("p", volumes=MOUNTS), message))
    assert outlooks(written(tmp_path / "c.json", [node(8), objects, waiting])) == [expected]


def volcano_pods_elsewhere(limit):
    return [
        queue("a", capability={"cpu": limit}),
        live(*volcano_group("old", 3, 3, nodeName="n2")),
        volcano_job("new", 2),
    ]


def volcano_status(limit):
    return [queue("a", capability={"cpu": limit}) | {"status": {"allocated": {"cpu": "3"}}}, volcano_job("new", 2)]


def yunikorn_pods_elsewhere(limit):
    running = live(*(yunikorn_pod(f"old-{number}", nodeName="n2") for number in range(4)))
    return [yunikorn_conf(a=limit), running, yunikorn_pod("new")]


@pytest.mark.parametrize("objects", [volcano_pods_elsewhere, volcano_status, yunikorn_pods_elsewhere])
def test_pods_that_are_not_counted_may_fill_the_queue(objects, tmp_path):
    assert outlooks(written(tmp_path / "c.json", [node(8), *objects(4)])) == ["unknown"]
    assert outlooks(as_snapshot(tmp_path / "c.json")) == []
    assert outlooks(written(tmp_path / "c.json", [node(8), *objects(5)])) == []


def test_a_deleted_job_is_not_taken_for_pods_that_the_input_lacks(tmp_path):
    running = live(*volcano_group("old", 3, 3, nodeName="n1"))
    source = Source.read([str(written(tmp_path / "c.json", [node(8), running, *volcano_status(4)]))])
    changed = source.changed([delete(each.field) for each in source.objects() if each.name.startswith("old")])
    assert not changed.cluster.running
    assert "uncounted usage" not in {caveat.subject for caveat in changed.cluster.caveats}


def test_a_pod_group_whose_pods_are_not_listed_is_not_left_over(tmp_path):
    spec = {"minMember": 2, "minResources": {"cpu": "2"}}
    group = obj(VOLCANO, "PodGroup", "g", spec=spec, status={"phase": "Running", "running": 2})
    file = written(tmp_path / "c.json", [node(8), queue("default"), live(group)])
    assert not gangproof.load(file).cluster.statuses[0].is_left_over
    assert gangproof.load(as_snapshot(file)).cluster.statuses[0].is_left_over
