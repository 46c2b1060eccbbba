"""YuniKorn lets a waiting pod reserve a node that its volume cannot reach."""

import json

import pytest

from gangproof import explain_pending
from reference.manifests import load
from reference.manifests.native.write import to_native
from tests.helpers.gangproof.review_objects import as_snapshot, node, obj, pod, written, yunikorn_conf, yunikorn_pod

STORED = {"creationTimestamp": "2026-01-31T12:00:00Z", "resourceVersion": "1", "uid": "u"}


def cluster(*, is_full=True, in_zone_b=1, selector=None):
    zones = ["a", *"b" * in_zone_b]
    nodes = [{**node(1), "metadata": {"name": f"n{i}", "labels": {"zone": zone}}} for i, zone in enumerate(zones)]
    term = {"matchExpressions": [{"key": "zone", "operator": "In", "values": ["a"]}]}
    volume = obj("v1", "PersistentVolume", "v", spec={"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}})
    claim = obj("v1", "PersistentVolumeClaim", "c", spec={"volumeName": "v", "accessModes": ["ReadWriteMany"]})
    mounts = [{"name": "data", "persistentVolumeClaim": {"claimName": "c"}}]
    zonal = yunikorn_pod("zonal", volumes=mounts, nodeSelector=selector or {})
    service = [pod("web", "ReplicaSet", nodeName="n0")] * is_full
    return [
        *nodes,
        yunikorn_conf(a=9),
        volume,
        claim,
        service,
        zonal,
        yunikorn_pod("other", nodeSelector={"zone": "b"}),
    ]


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        (cluster(), {"zonal": "never", "other": "unknown"}),
        (cluster(is_full=False), {}),
        (cluster(in_zone_b=2), {"zonal": "never"}),
        (cluster(selector={"zone": "a"}), {"zonal": "never"}),
    ],
    ids=["it waits", "it starts", "there is a spare node", "its own selector applies to the reservation"],
)
def test_the_gang_that_needs_that_node_is_unknown(tmp_path, objects, expected):
    path = written(tmp_path / "c.json", objects)
    read = load(path).cluster
    (stored := tmp_path / "native.json").write_text(json.dumps(to_native(read)))
    assert load(stored).cluster.settings == read.settings
    assert {each.gang.partition("/")[0]: each.outlook.value for each in explain_pending(path).pending} == expected


def with_claim(claim, *more, phase="Pending", is_full=False):
    """The pod is stored, and its volume is not in the input."""
    objects = [each for each in cluster(is_full=is_full) if "PersistentVolume" not in str(each)]
    objects[-2]["metadata"] |= STORED
    return [*objects, obj("v1", "PersistentVolumeClaim", "c", STORED, spec=claim, status={"phase": phase}), *more]


def late_binding(**more):
    storage = obj("storage.k8s.io/v1", "StorageClass", "s", volumeBindingMode="WaitForFirstConsumer", **more)
    return with_claim({"storageClassName": "s"}, storage)


@pytest.mark.parametrize(
    ("objects", "is_doubted"),
    [
        (with_claim({"volumeName": "v"}, phase="Bound"), True),
        (with_claim({}), True),
        (with_claim({"volumeName": "v"}, phase="Lost"), True),
        (late_binding(allowedTopologies=[{"matchLabelExpressions": []}]), True),
        (late_binding(provisioner="kubernetes.io/no-provisioner"), True),
        (late_binding(provisioner="ebs.csi.aws.com"), False),
        ([*with_claim({})[:-1], obj("v1", "PersistentVolumeClaim", "another", STORED)], False),
    ],
    ids=["no volume", "unbound", "lost", "some zones", "local disks", "any node", "the shim keeps it back"],
)
def test_a_volume_that_may_reach_no_node(tmp_path, objects, is_doubted):
    path = as_snapshot(written(tmp_path / "c.json", objects))
    read = load(path).cluster
    (stored := tmp_path / "native.json").write_text(json.dumps(to_native(read)))
    assert load(stored).cluster.settings == read.settings
    report = explain_pending(path)
    assert (
        ("volume reservation", "other/other") in {(each.subject, each.gang) for each in report.caveats}
    ) is is_doubted
    assert not is_doubted or [each.outlook.value for each in report.pending if each.gang == "other/other"] == [
        "unknown"
    ]


ZONE, OLD_ZONE = "topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone"


@pytest.mark.parametrize(
    ("on_volume", "on_node", "fits"),
    [
        ({ZONE: "a"}, {ZONE: "b"}, False),
        ({ZONE: "a__b"}, {ZONE: "b"}, True),
        ({ZONE: "a"}, {}, True),
        ({ZONE: "a"}, {OLD_ZONE: "a"}, False),
        ({OLD_ZONE: "a"}, {ZONE: "a"}, True),
        ({OLD_ZONE: "a"}, {ZONE: "a", OLD_ZONE: "b"}, False),
        ({ZONE: "a", "topology.kubernetes.io/region": "r"}, {ZONE: "a"}, False),
        ({ZONE: "a____c"}, {ZONE: "b"}, True),
    ],
)
def test_zone_labels_limit_the_nodes(tmp_path, on_volume, on_node, fits):
    machine, _, configuration, _, claim, _, zonal, _ = cluster()
    machine["metadata"]["labels"] = on_node
    volume = obj("v1", "PersistentVolume", "v", {"labels": on_volume})
    report = explain_pending(written(tmp_path / "c.json", [machine, configuration, volume, claim, zonal]))
    assert [each.outlook.value for each in report.pending] == ([] if fits else ["never"])
