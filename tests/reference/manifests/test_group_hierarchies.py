"""From Kubernetes 1.38, all groups of a tree must belong to one Workload."""

import json

import pytest

import gangproof
from tests.helpers.gangproof.review_objects import obj


def group(kind, name, workload, api, **spec):
    reference = {"workloadName": workload, "templateName": name}
    return obj(f"scheduling.k8s.io/{api}", kind, name, spec={"workloadRef": reference, **spec})


@pytest.mark.parametrize(
    ("api", "of_child", "starts"),
    [("v1beta1", "train", True), ("v1beta1", "other", False), ("v1alpha3", "other", True)],
)
def test_a_child_needs_the_workload_of_its_parent(tmp_path, api, of_child, starts):
    child = {"schedulingPolicy": {"gang": {"minCount": 1}}, "parentCompositePodGroupName": "top"}
    objects = [
        obj("v1", "Node", "n", status={"allocatable": {"cpu": "4", "pods": "9"}}),
        group("CompositePodGroup", "top", "train", api, schedulingPolicy={"gang": {"minGroupCount": 1}}),
        group("PodGroup", "g", of_child, api, **child),
        obj("v1", "Pod", "p", spec={"containers": [{"name": "a"}], "schedulingGroup": {"podGroupName": "g"}}),
    ]
    (file := tmp_path / "tree.yaml").write_text("\n---\n".join(map(json.dumps, objects)))
    assert bool(gangproof.schedule(file).placement.admitted) is starts
