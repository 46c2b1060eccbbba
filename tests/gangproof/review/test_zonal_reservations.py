"""YuniKorn lets a waiting pod reserve a node that its volume cannot reach."""

from __future__ import annotations

import json

import pytest
from review_objects import node, obj, pod, written, yunikorn_conf, yunikorn_pod

from gangproof import explain_pending
from reference.manifests import load
from reference.manifests.native.write import to_native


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
