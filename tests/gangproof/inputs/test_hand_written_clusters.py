"""Mistakes in a cluster that is written in Python or as native JSON."""

import json
from dataclasses import replace

import pytest

import gangproof as gp
from gangproof.inputs.built_cluster import normalised
from reference.cluster import Constraints, GangStyle
from tests.helpers.paths import ROOT

NATIVE = (ROOT / "docs/reference/manifests.md").read_text().partition("```json")[2].partition("```")[0]


def loaded(tmp_path, text=NATIVE):
    (file := tmp_path / "cluster.json").write_text(text)
    return gp.load(file)


def test_the_example_of_the_manual_requires_a_rack(tmp_path):
    result = gp.place(loaded(tmp_path))
    assert (result.placement.admitted, result.warnings) == (("train",), ())
    assert result.cluster.applications[0].topology == (gp.TopologyConstraint(("rack",)),)


@pytest.mark.parametrize(
    ("right", "wrong", "told"),
    [
        ('"vcore": 8000', '"cpu": 8', ["'cpu' and 'vcore'", "train requests 'vcore'"]),
        ('"nvidia.com/gpu": 1000', '"gpu": 1000', ["train requests 'gpu'"]),
        ('"nvidia.com/gpu": 2000', '"gpu": 2000', ["quota on 'gpu'"]),
        ('"nvidia.com/gpu": 2000', '"nvidia.com/gpu": 2', ["write 2000"]),
        ('"nvidia.com/gpu": 2000', '"nvidia.com/gpu": 0, "pods": 5, "vcore": 500', []),
    ],
)
def test_wrong_names_and_units_get_a_warning(tmp_path, right, wrong, told):
    read = loaded(tmp_path, NATIVE.replace(right, wrong))
    for source in read, read.cluster:
        warnings = gp.schedule(source, "kubernetes").warnings
        assert len(warnings) == len(told)
        assert all(part in warning for part, warning in zip(told, warnings, strict=True))


@pytest.mark.parametrize(("name", "count"), [("nvidia.com/gpus", 1), ("amd.com/gpu", 0), ("nvidia.com/gpu", 0)])
def test_in_manifests_only_a_misspelt_quota_gets_one(tmp_path, name, count):
    node = {"apiVersion": "v1", "kind": "Node", "status": {"allocatable": {"cpu": 8, "nvidia.com/gpu": 4}}}
    queue = {"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "spec": {"capability": {name: 2}}}
    read = loaded(tmp_path, json.dumps([each | {"metadata": {"name": "a"}} for each in (node, queue)]))
    assert sum("has a quota on" in str(each) for each in read.warnings) == count


@pytest.mark.parametrize(
    ("part", "change", "told"),
    [
        ("applications", {"topology": "rack"}, "topology of Application 'train'.*list of TopologyConstraint"),
        ("applications", {"topology": ("rack",)}, "list of TopologyConstraint"),
        ("applications", {"topology": [{"keys": ["rack"]}]}, "list of TopologyConstraint"),
        ("applications", {"topology": gp.TopologyConstraint(("rack",))}, "list of TopologyConstraint"),
        ("applications", {"topology": [gp.TopologyConstraint("rack")]}, "keys.*list of str"),
        ("applications", {"task_groups": [gp.TaskGroup("w", "2", {})]}, "min_member.*int"),
        ("applications", {"queue": gp.Queue("root.ml")}, "queue.*str"),
        ("applications", {"style": "firm"}, "GangStyle.*Hard"),
        ("nodes", {"capacity": 8}, "Resources"),
        ("nodes", {"labels": ["rack"]}, "dict"),
        ("nodes", {"taints": ["gpu"]}, "list of Taint"),
    ],
)
def test_a_wrong_type_is_refused_with_the_right_one(tmp_path, part, change, told):
    cluster = loaded(tmp_path).cluster
    with pytest.raises(gp.UserError, match=told):
        gp.place(replace(cluster, **{part: [replace(getattr(cluster, part)[0], **change)]}))


def test_values_with_one_meaning_are_converted(tmp_path):
    group = gp.TaskGroup("w", 1, {"vcore": 1}, Constraints({"rack": "a"}))
    gang = gp.Application("a", "root.ml", [group], style="hard", composites=None, user="ann")
    (gang,) = normalised(replace(loaded(tmp_path).cluster, applications=[gang])).applications
    assert (gang.style, gang.composites, gang.user.name) == (GangStyle.HARD, (), "ann")
    assert gang.task_groups[0].constraints == Constraints((("rack", "a"),))


@pytest.mark.parametrize("example", ["spark-gangs", "volcano-queues"])
def test_a_loaded_cluster_is_not_changed(example):
    cluster = gp.load(ROOT / "examples" / example).cluster
    assert normalised(cluster) is cluster
