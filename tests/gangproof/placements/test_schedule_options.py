"""``schedule --option``: Volcano's editions with the weights of namespaces, and Kubernetes' weights of plugins."""

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from gangproof.cli import run
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.manifests import load
from reference.manifests.native.write import to_native
from tests.helpers.gangproof.command_line import EXAMPLE, answer

Capture = pytest.CaptureFixture[str]
CASES = EXAMPLE.parent / "volcano-namespaces"
WEIGHTED = str(CASES / "weighted.yaml")


def cpus(said: Any) -> list[int]:
    return [row["allocated"]["vcore"] // 1000 for row in said["usage"]]


def written(directory: Path, cluster: Cluster) -> str:
    path = directory / "cluster.json"
    path.write_text(json.dumps(to_native(cluster)))
    return str(path)


@pytest.mark.parametrize(
    ("case", "edition", "table"),
    [
        ("equal", "seed", [4, 4, 6, 2]),
        ("equal", "current", [4, 4, 6, 2]),
        ("weighted", "seed", [3, 1, 10, 2]),
        ("two-queues", "seed", [4, 3, 9]),
        ("weighted", "shipped", [3, 1, 10, 2]),
    ],
)
def test_the_tables_of_the_design(capsys: Capture, case: str, edition: str, table: list[int]) -> None:
    status, said, err = answer(capsys, "schedule", str(CASES / f"{case}.yaml"), "--option", f"edition={edition}")
    assert (status, cpus(said), err) == (0, table, "")


@pytest.mark.parametrize("options", [(), ("--option", "edition=current")])
def test_todays_volcano_says_that_it_has_no_weights(capsys: Capture, options: tuple[str, ...]) -> None:
    _, said, _ = answer(capsys, "schedule", WEIGHTED, *options)
    assert cpus(said) == [2, 2, 10, 2]
    (warning,) = said["warnings"]
    assert "does not support weights of namespaces" in warning
    assert "edition=design" in warning


@pytest.mark.extended
@pytest.mark.parametrize(
    ("command", "warns"),
    [("schedule --policy kubernetes", True), ("simulate --policy volcano", True), ("place", True),
     ("place --objective fairness", False)],
)  # fmt: skip
def test_no_policy_ignores_weights_silently(capsys: Capture, command: str, warns: bool) -> None:
    run([*command.split(), WEIGHTED, "--json"])
    ignored = "fair shares" if command.startswith("place") else "weights of namespaces"
    assert any(ignored in line for line in json.loads(capsys.readouterr().out)["warnings"]) is warns


def test_running_pods_count_for_their_namespace(capsys: Capture, tmp_path: Path) -> None:
    old = RunningPod("old", "n1", "root.q1", Resources(vcore=2000, pods=1), namespace="ns1")
    cluster = replace(load(CASES / "equal.yaml").cluster, running=(old,))
    _, said, _ = answer(capsys, "schedule", written(tmp_path, cluster), "--policy=volcano", "--option=edition=design")
    assert cpus(said) == [4, 4, 6, 2]
    assert said["usage"][0]["requested"] == {"pods": 6, "vcore": 7000}


@pytest.mark.parametrize(("fit", "balance", "node"), [(100, 1, "roomy"), (1, 100, "balanced")])
def test_weights_of_plugins_decide(capsys: Capture, tmp_path: Path, fit: int, balance: int, node: str) -> None:
    nodes = Node("balanced", Resources(vcore=2000, memory=2**31)), Node("roomy", Resources(vcore=2000, memory=2**36))
    app = Application("a", "root", (TaskGroup("g", 1, Resources(vcore=1000, memory=2**30)),))
    path = written(tmp_path, Cluster(nodes, QueueTree(Queue("root")), (app,)))
    options = f"--option=weights.NodeResourcesFit={fit}", f"--option=weights.NodeResourcesBalancedAllocation={balance}"
    _, said, _ = answer(capsys, "schedule", path, "--policy=kubernetes", *options)
    assert [each["node"] for each in said["placements"]] == [node]


@pytest.mark.parametrize(
    ("option", "says"),
    [
        ("weights=3", "weights.NodeResourcesFit=5"),
        ("weights.Fit=3", "one of TaintToleration"),
        ("weights.NodeAffinity=101", "option weights.NodeAffinity: found 101"),
        ("weights.NodeAffinity=true", "a weight of 0 to 100"),
        ("seed.x=1", "kubernetes has no option 'seed.x'"),
    ],
)
def test_a_bad_weight_is_one_message(capsys: Capture, option: str, says: str) -> None:
    assert run(["schedule", WEIGHTED, "--policy=kubernetes", "--option", option]) == 2
    assert says in " ".join(capsys.readouterr().err.split())
