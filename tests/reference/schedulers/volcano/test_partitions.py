"""Each partition of a Volcano Job gets its own HyperNode, inside that of the job."""

import json
from pathlib import Path
from typing import Any

import pytest

from reference.cluster import Reason, ReasonCode
from reference.framework import get_policy
from reference.manifests import load
from reference.validate import validate


def hard(tier: int) -> dict[str, Any]:
    return {"networkTopology": {"mode": "hard", "highestTierAllowed": tier}}


def obj(api: str, kind: str, name: str, **fields: Any) -> dict[str, Any]:
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **fields}


def hyper_node(name: str, tier: int, *members: str) -> dict[str, Any]:
    own = [{"type": "Node" if tier == 1 else "HyperNode", "selector": {"exactMatch": {"name": m}}} for m in members]
    return obj("topology.volcano.sh/v1alpha1", "HyperNode", name, spec={"tier": tier, "members": own})


@pytest.mark.parametrize(
    ("cpus", "job", "partition", "nodes"),
    [
        ((3, 2, 0, 0), hard(2), hard(1), {"n0": 3, "n1": 2}),
        ((3, 1, 2, 1), hard(2), hard(1), None),
        ((3, 1, 2, 0), {}, hard(1), {"n0": 3, "n2": 2}),
        ((3, 1, 1, 4), hard(2), hard(1), {"n2": 1, "n3": 4}),
        ((2, 1, 1, 1), {}, hard(1), None),
        ((2, 1, 1, 1), {}, {}, {"n0": 2, "n1": 1, "n2": 1, "n3": 1}),
    ],
)
def test_a_leader_and_two_partitions_of_two(
    cpus: tuple[int, ...], job: Any, partition: Any, nodes: dict[str, int] | None, tmp_path: Path
) -> None:
    template = {"spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": 1}}}]}}
    policy = {"totalPartitions": 2, "partitionSize": 2, **partition}
    tasks = [
        {"name": "leader", "replicas": 1, "template": template},
        {"name": "w", "replicas": 4, "template": template, "partitionPolicy": policy},
    ]
    objects = [obj("v1", "Node", f"n{i}", status={"allocatable": {"cpu": n, "pods": 9}}) for i, n in enumerate(cpus)]
    objects += [hyper_node(f"r{i}", 1, f"n{i}") for i in range(4)]
    objects += [hyper_node("s0", 2, "r0", "r1"), hyper_node("s1", 2, "r2", "r3")]
    objects.append(obj("batch.volcano.sh/v1alpha1", "Job", "j", spec={"tasks": tasks, **job}))
    (tmp_path / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    cluster = load(tmp_path).cluster
    placement = get_policy("volcano").run(cluster).placement
    assert validate(cluster, placement) == []
    if nodes is None:
        assert Reason.of(placement.pending["default/j"]).code is ReasonCode.NO_TOPOLOGY_DOMAIN
    else:
        assert {node: sum(a.count for a in placement.assignments if a.node == node) for node in nodes} == nodes


@pytest.mark.parametrize(
    ("cpus", "partition", "fewest", "placed"),
    [
        ((9, 0), {}, 1, 6),
        ((5, 0), {}, 1, 4),
        ((3, 3), {}, 1, 6),
        ((3, 3), hard(1), 1, 4),
        ((3, 1), hard(1), 1, 2),
        ((3, 1), hard(1), 2, 0),
        ((3, 0), {}, 2, 0),
    ],
)
def test_partitions_beyond_the_minimum_are_placed_whole(
    cpus: tuple[int, ...], partition: Any, fewest: int, placed: int, tmp_path: Path
) -> None:
    template = {"spec": {"containers": [{"name": "c", "resources": {"requests": {"cpu": 1}}}]}}
    policy = {"totalPartitions": 3, "partitionSize": 2, "minPartitions": fewest, **partition}
    task = {"name": "w", "replicas": 6, "minAvailable": 2 * fewest, "template": template, "partitionPolicy": policy}
    objects = [obj("v1", "Node", f"n{i}", status={"allocatable": {"cpu": n, "pods": 9}}) for i, n in enumerate(cpus)]
    objects += [hyper_node(f"r{i}", 1, f"n{i}") for i in range(2)]
    objects.append(obj("batch.volcano.sh/v1alpha1", "Job", "j", spec={"tasks": [task]}))
    (tmp_path / "cluster.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    cluster = load(tmp_path).cluster
    run = get_policy("volcano").run(cluster)
    assert validate(cluster, run.placement) == []
    assert sum(each.count for each in run.placement.assignments) == placed
    assert "composite groups" not in {each.subject for each in run.caveats}
