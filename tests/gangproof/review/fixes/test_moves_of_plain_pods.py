"""Moves of plain pods, under volumes and disruption budgets."""

import pytest

import gangproof
from reference.cluster import Move, Placement
from reference.validate import validate
from tests.helpers.gangproof.budget_objects import NOT_READY
from tests.helpers.gangproof.fix_objects import node, obj, pod, saved, volcano_job


def web(name, where, kind="ReplicaSet", app="web", **spec):
    metadata = {"labels": {"app": app}, "ownerReferences": [{"kind": kind, "name": app}]}
    return pod(name, "", metadata, nodeName=where, **spec) | {"status": {"phase": "Running"}}


def budget(most, app="web", **more):
    spec = {"selector": {"matchLabels": {"app": app}}, "maxUnavailable": most, **more}
    return obj("policy/v1", "PodDisruptionBudget", f"{app}-{most}", spec=spec)


def zonal(name, zone):
    terms = [{"matchExpressions": [{"key": "zone", "operator": "In", "values": [zone]}]}]
    return [
        obj("v1", "PersistentVolume", name, spec={"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}}),
        obj("v1", "PersistentVolumeClaim", name, spec={"volumeName": name, "accessModes": ["ReadWriteOnce"]}),
    ]


def mounts(name):
    return {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]}


NODES = [node(5, "n1", {"zone": "a"}), node(5, "n2", {"zone": "b"})]
TWO_AND_THREE = [web("a1", "n1"), web("a2", "n1"), *(web(f"b{i}", "n2", app="db") for i in range(3))]
STAYS = web("b", "n2", "DaemonSet")
ALWAYS = {"unhealthyPodEvictionPolicy": "AlwaysAllow"}
UNREADY = web("a", "n1") | {"status": NOT_READY}
STARTING = web("a", "n1") | {"status": {"phase": "Pending"}}


def plan(tmp_path, *objects):
    path = saved(tmp_path, [*NODES, *objects, volcano_job("x", 1, cpu=5)])
    return gangproof.place(path, objectives=["admission", "moves"])


@pytest.mark.parametrize(
    ("objects", "moved"),
    [
        (TWO_AND_THREE, ["a1", "a2"]),
        ([*TWO_AND_THREE, budget(2)], ["a1", "a2"]),
        ([*TWO_AND_THREE, budget(1)], ["b0", "b1", "b2"]),
        ([*TWO_AND_THREE, budget(1), budget(2, "db")], None),
        ([web("a", "n1"), STAYS], ["a"]),
        ([web("a", "n1"), STAYS, budget(0)], None),
        ([web("a", "n1"), STAYS, budget(1), budget(2)], None),
        ([web("a", "n1"), STAYS, budget(0, selector={})], None),
        ([UNREADY, STAYS, budget(0)], None),
        ([UNREADY, STAYS, budget(0, **ALWAYS)], ["a"]),
        ([UNREADY, STAYS, budget(0, **ALWAYS), budget(1, **ALWAYS)], None),
        ([STARTING, STAYS, budget(0), budget(1)], ["a"]),
        ([web("a", "n1", **mounts("v")), *zonal("v", "a"), STAYS], None),
        ([web("a", "n1", **mounts("unknown")), STAYS], None),
        ([web("a", "n1", volumes=[{"name": "d", "hostPath": {"path": "/d"}}]), STAYS], None),
    ],
)
def test_the_fewest_moves_are_proved(objects, moved, tmp_path):
    found = plan(tmp_path, *objects)
    names = [each.pod.removeprefix("default/") for each in found.placement.moves]
    assert (names, bool(found.placement.admitted), found.status.value) == (moved or [], bool(moved), "OPTIMAL")
    assert validate(found.snapshot, found.placement) == []


def test_a_plan_is_valid_when_the_branches_run_out(tmp_path, monkeypatch):
    monkeypatch.setattr("solver_placement.disruption.MAX_BRANCHES", 0)
    found = plan(tmp_path, *TWO_AND_THREE, budget(1))
    assert (len(found.placement.moves), found.status.value, found.phases[1].bound) == (3, "FEASIBLE", 2)


def test_the_validator_refuses_moves_beyond_a_budget_and_of_pinned_pods(tmp_path):
    cluster = gangproof.load(saved(tmp_path, [*NODES, web("a", "n1"), STAYS, budget(0), volcano_job("x", 1)])).cluster
    moves = (Move("default/a", "n1", "n2"), Move("default/b", "n2", "n1"))
    faults = validate(cluster, Placement((), (), moves=moves))
    assert {each.where for each in faults if each.rule.name == "MOVE"} == {"default/web-0", "default/b"}
