"""A higher tier chooses the victims of reclaim, whatever their queues deserve."""

import json

import pytest

import gangproof
from tests.helpers.gangproof.review_objects import node, obj, pod, queue, volcano_group, written

pytestmark = pytest.mark.extended


def service(name, running, waiting=0):
    metadata = {
        "annotations": {"scheduling.k8s.io/group-name": name},
        "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name}],
    }
    nodes = ["n1"] * running + [""] * waiting
    pods = [pod(f"{name}-{i}", "", metadata, schedulerName="volcano", nodeName=own) for i, own in enumerate(nodes)]
    (group,) = volcano_group(name, 1, 0, name)
    return [queue(name, reclaimable=True, deserved={"cpu": 2}), group | {"status": {"phase": "Running"}}, *pods]


@pytest.mark.slow
@pytest.mark.parametrize("guard", ["capacity", "proportion"])
def test_the_tiers_are_the_cause_and_moving_one_ends_the_loop(tmp_path, guard):
    tiers = [
        {"plugins": [{"name": name} for name in tier]} for tier in (["priority", "conformance"], ["predicates", guard])
    ]
    data = {"volcano-scheduler.conf": json.dumps({"actions": "allocate, reclaim", "tiers": tiers})}
    conf = obj("v1", "ConfigMap", "volcano-scheduler-configmap", data=data)
    large = service("c", 3)
    large[0]["spec"]["priority"] = 1  # reclaim visits its pods last
    file = written(tmp_path / "cluster.json", [node(6), conf, service("a", 1, 1), service("b", 2), large])
    text = " ".join(str(gangproof.review_cluster(file, fixes=tmp_path / "fixes")).split())
    assert f"To end the loop, move the {guard} plugin up: the tier of conformance is above that of {guard}" in text
    fixes = " ".join((tmp_path / "fixes" / "README.txt").read_text().split())
    change = f"Move the {guard} plugin up to the tier of conformance in volcano-scheduler.conf."
    assert f"{change} Drawback: default/c can then be evicted. Verified" in fixes


def test_the_tiers_are_not_blamed_if_capacity_would_choose_the_same_victim(tmp_path):
    """reclaim checks only the capability of a's own queue, and allocate then finds that of its parent used up."""
    plugins = [[{"name": "gang"}], [{"name": "predicates"}, {"name": "capacity", "enableHierarchy": True}]]
    stated = {"actions": "allocate, reclaim", "tiers": [{"plugins": tier} for tier in plugins]}
    conf = obj("v1", "ConfigMap", "volcano-scheduler-configmap", data={"volcano-scheduler.conf": json.dumps(stated)})
    waiter, holder, guest = service("a", 0, 1), service("b", 4), service("c", 4)
    waiter[0]["spec"]["parent"] = "org"
    holder[0]["spec"] |= {"parent": "org", "reclaimable": False}
    parents = [queue("root"), queue("org", deserved={"cpu": 4}, capability={"cpu": 4})]
    file = written(tmp_path / "cluster.json", [node(8), conf, parents, waiter, holder, guest])
    text = " ".join(str(gangproof.explain_pending(file)).split())
    assert "default/c is in an eviction loop" in text
    assert "tier" not in text
