"""A running PodGroup keeps its rules when it loses a pod, as a snapshot taken after the loss shows."""

import pytest

import gangproof
from tests.helpers.gangproof.generated_clusters import settings
from tests.helpers.gangproof.review_objects import node, obj, pod, volcano_group, written


def elastic(minimum, nodes, notes):
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "e", "controller": True}
    metadata = {"annotations": {"scheduling.k8s.io/group-name": "e", **notes}, "ownerReferences": [owner]}
    (group,) = volcano_group("e", minimum, 0)
    pods = [pod(f"e-{i}", "", metadata, schedulerName="volcano", nodeName=own) for i, own in enumerate(nodes)]
    return [group | {"status": {"phase": "Running"}}, *pods]


def urgent(size):
    group, *pods = volcano_group("urgent", size, size, priorityClassName="high")
    group["spec"]["priorityClassName"] = "high"
    return [group, *pods]


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("minimum", "size", "notes", "starts"),
    [
        (1, 1, {}, True),
        (1, 2, {}, True),
        (1, 3, {}, False),
        (0, 3, {}, True),
        (2, 2, {}, False),
        (3, 1, {}, False),
        (1, 1, {"volcano.sh/preemptable": "false"}, False),
    ],
)
def test_a_drain_agrees_with_the_later_snapshot(tmp_path, minimum, size, notes, starts):
    configuration, queue = settings("volcano")
    configuration["data"]["volcano-scheduler.conf"] = (
        "{actions: 'allocate, preempt', tiers: [{plugins: [{name: priority}, {name: gang}, {name: predicates}]}]}"
    )
    common = [configuration, queue, obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=9), node(3)]
    drained = node(1) | {"metadata": {"name": "n2"}}
    before = written(tmp_path / "before.json", [*common, drained, elastic(minimum, ["n1"] * 3 + ["n2"], notes)])
    after = written(tmp_path / "after.json", [*common, elastic(minimum, ["n1"] * 3 + [""], notes)])
    new = written(tmp_path / "urgent.json", urgent(size))
    for answer in (gangproof.what_if(before, drain=["n2"], submit=[new]), gangproof.what_if(after, submit=[new])):
        assert {each.gang: each.starts for each in answer.gangs}["default/urgent"] == starts
