"""``place`` on manifests: a defragmentation plan, weights of namespaces, and input that cannot work."""

import json
from pathlib import Path
from typing import Any

import pytest

import gangproof
from gangproof.cli import run
from solver_placement.objectives.names import OBJECTIVES
from tests.helpers.gangproof.command_line import answer

Capture = pytest.CaptureFixture[str]
Json = dict[str, Any]


def written(folder: Path, content: Json) -> str:
    (folder / "cluster.json").write_text(json.dumps(content))
    return str(folder)


def node(name: str, cpu: int, rack: str = "r") -> Json:
    metadata = {"name": name, "labels": {"name": name, "rack": rack}}
    return {"kind": "Node", "metadata": metadata, "status": {"allocatable": {"cpu": str(cpu), "pods": "110"}}}


def pod(name: str, cpu: int, namespace: str = "ml", **spec: object) -> Json:
    metadata = {"name": name, "namespace": namespace, "labels": {"applicationId": name, "queue": "root.default"}}
    containers = [{"name": "main", "resources": {"requests": {"cpu": str(cpu)}}}]
    return {"kind": "Pod", "metadata": metadata, "spec": {"containers": containers, **spec}}


@pytest.mark.parametrize(("tied", "free"), ["ab", "ba"])
def test_a_plan_moves_the_pod_that_may_leave(capsys: Capture, tmp_path: Path, tied: str, free: str) -> None:
    items = [node("a", 4), node("b", 4), pod("db", 2, nodeName=tied, nodeSelector={"name": tied})]
    items += [pod("web", 2, nodeName=free), pod("train", 4), pod("other", 1)]
    arguments = ["place", written(tmp_path, {"kind": "List", "items": items}), "--gang", "train/train"]
    assert answer(capsys, *arguments)[1]["admitted"] == []
    status, said, _ = answer(capsys, *arguments, "--objective", "admission,moves")
    assert (status, said["admitted"], said["refusals"]) == (0, ["train/train"], [])
    assert said["moves"] == [{"pod": "ml/web", "from": free, "to": tied}]
    assert run([*arguments, "--objective", "admission,moves"]) == 0
    assert ["ml/web", free, tied] in [line.split() for line in capsys.readouterr().out.splitlines()]
    assert run([*arguments, "--gang", "nobody"]) == 2


@pytest.mark.parametrize(("weights", "share"), [(["3", "2"], 6), (["much"], 4), ([], 4)])
def test_namespaces_share_by_weight(capsys: Capture, tmp_path: Path, weights: list[str], share: int) -> None:
    items = [node("a", 8), pod("old", 1, "y", nodeName="a"), *(pod(f"{n}{i}", 1, n) for n in "xy" for i in range(8))]
    queues = "partitions: [{name: default, queues: [{name: root, submitacl: '*', queues: [{name: default}]}]}]"
    items.append({"kind": "ConfigMap", "metadata": {"name": "yunikorn-configs"}, "data": {"queues.yaml": queues}})
    for weight in weights:
        spec = {"hard": {"volcano.sh/namespace.weight": weight}}
        items.append({"kind": "ResourceQuota", "metadata": {"name": weight, "namespace": "x"}, "spec": spec})
    _, said, _ = answer(capsys, "place", written(tmp_path, {"kind": "List", "items": items}), "--objective", "fairness")
    assert [name[0] for name in said["admitted"]] == ["x"] * share + ["y"] * (7 - share)


def test_the_help_names_every_objective(capsys: Capture) -> None:
    run(["place", "--help"])
    assert ", ".join(OBJECTIVES) in " ".join(capsys.readouterr().out.split())


def native(groups: int = 1, quota: int = 100, **changes: object) -> Json:
    group = {"min_member": 2, "min_resource": {"vcore": 2}, **changes}
    return {
        "gangproof": "cluster/v1",
        "nodes": [{"name": name, "capacity": {"vcore": 4}, "labels": {"rack": name}} for name in "ab"],
        "queues": {"name": "root", "maximum": {"vcore": quota}},
        "applications": [
            {"name": "job", "queue": "root", "task_groups": [{"name": f"g{i}", **group} for i in range(groups)]}
        ],
    }


APART = {"anti_affinity": [{"topology_key": "rack", "selector": []}]}
NEAR_NOBODY = {"affinity": [{"topology_key": "rack", "selector": [{"key": "db", "operator": "Exists"}]}]}
OVER_ZONES = {"spread": [{"topology_key": "zone", "max_skew": 1, "selector": []}]}


@pytest.mark.parametrize(
    ("cluster", "reason", "blocking"),
    [
        (native(min_member=5), "the nodes have room for only 4 of the 5 pods", ["node capacity"]),
        (native(groups=3), "larger than the cluster: it needs 0.012 vcore, but only 0.008 are free", ["node capacity"]),
        (native(quota=1), "exceeds the quota of root: it needs 0.004 vcore, with 0.001 left", ["queue maximum"]),
        (
            native(constraints={"node_selector": [{"key": "rack", "value": each} for each in "ab"]}),
            "no node can take a pod of g0: nodeSelector",
            ["node selector"] * 2,
        ),
        (native(min_member=3, neighbours=APART), "needs 3 domains of rack, its nodes are in 2", ["pod anti-affinity"]),
        (
            native(neighbours=APART, topology=[{"keys": ["rack"]}]),
            "topology requires one domain of rack, and pod anti-affinity forbids",
            ["topology", "pod anti-affinity"],
        ),
        (native(neighbours=NEAR_NOBODY), "its pod affinity selects no pod", ["pod affinity"]),
        (native(neighbours=OVER_ZONES), "none of its nodes has the label zone", ["topology spread"]),
    ],
)
def test_invalid_options_have_a_reason(
    capsys: Capture, tmp_path: Path, cluster: Json, reason: str, blocking: list[str]
) -> None:
    status, said, _ = answer(capsys, "place", written(tmp_path, cluster))
    assert (status, said["bound"]) == (0, 0)
    assert reason in said["pending"][0]["reason"]
    _, said, _ = answer(capsys, "explain-pending", str(tmp_path), "job")
    assert [each["kind"] for each in said["blocking"]] == blocking


@pytest.mark.parametrize("command", [["place"], ["compare"], ["explain-pending", "job"]], ids=str)
@pytest.mark.parametrize(
    ("cluster", "field"),
    [
        (native(min_member=10**9, min_resource={}), "'job': task group 'g0': minMember: found 1000000000"),
        (native(min_resource={"memory": 2**60}), "'job': task group 'g0': minResource memory: found"),
        (native(min_resource={"memory": 2**64}), "min_resource.memory"),
    ],
)
def test_overflow_is_refused_with_the_field(
    capsys: Capture, tmp_path: Path, command: list[str], cluster: Json, field: str
) -> None:
    assert run([command[0], written(tmp_path, cluster), *command[1:]]) == 2
    assert field in " ".join(capsys.readouterr().err.split())


def test_launches_without_end_are_refused(capsys: Capture, tmp_path: Path) -> None:
    cluster = native(min_member=10**7) | {"node_types": [{"name": "any", "capacity": {"vcore": 2}}]}
    assert run(["place", written(tmp_path, cluster)]) == 2
    assert "node type 'any': maximum" in capsys.readouterr().err


@pytest.mark.parametrize(("guaranteed", "admitted"), [(2, ("default/j",)), (3, ())])
def test_the_guarantees_of_other_queues_limit_a_placement(guaranteed, admitted, tmp_path):
    def queue(name, **spec):
        return {
            "apiVersion": "scheduling.volcano.sh/v1beta1",
            "kind": "Queue",
            "metadata": {"name": name},
            "spec": spec,
        }

    task = {"replicas": 2, "template": {"spec": {"containers": [{"resources": {"requests": {"cpu": 3}}}]}}}
    objects = [
        {"kind": "Node", "metadata": {"name": "n"}, "status": {"allocatable": {"cpu": 8, "pods": 9}}},
        queue("default"),
        queue("idle", guarantee={"resource": {"cpu": guaranteed}}),
        {
            "apiVersion": "batch.volcano.sh/v1alpha1",
            "kind": "Job",
            "metadata": {"name": "j"},
            "spec": {"tasks": [task]},
        },
    ]
    (file := tmp_path / "cluster.json").write_text(json.dumps(objects))
    assert gangproof.place(file).placement.admitted == gangproof.schedule(file).placement.admitted == admitted
