"""``explain-pending`` on the command line."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

import gangproof
from gangproof.cli import run
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, Settings, TaskGroup
from reference.cluster.settings.volcano import VolcanoSettings
from reference.manifests.load import load
from reference.manifests.native.write import to_native
from solver_placement.explain import Kind
from tests.helpers.gangproof.answers import printed
from tests.helpers.gangproof.command_line import EXAMPLE, answer

AFTER_THE_DESIGN = ("--policy", "yunikorn", "--time-limit", "200")
"""No proof covers this policy, so `wait` takes a complete search."""


@pytest.mark.slow
def test_beside_a_scheduler_the_quota_blocks(capsys: pytest.CaptureFixture[str]) -> None:
    status, said, _ = answer(capsys, "explain-pending", str(EXAMPLE), "churn-features", *AFTER_THE_DESIGN)
    assert (status, said["status"], said["after"]) == (0, "BLOCKED", "yunikorn")
    assert [each["kind"] for each in said["blocking"]] == ["queue maximum", "running pods"]
    assert [each["steps"] for each in said["corrections"]] == [
        ["raise max vcore of queue root.spark from 20 to 24"],
        ["preempt the running pods of gang hourly-report, or wait if they can finish"],
    ]
    assert sum(each["count"] for each in said["corrections"][0]["placements"]) == 8


def test_alone_it_fits(capsys: pytest.CaptureFixture[str]) -> None:
    status, said, _ = answer(capsys, "explain-pending", str(EXAMPLE), "churn-features", "--alone")
    assert (status, said["status"], said["blocking"], said["corrections"]) == (0, "FITS", [], [])
    assert said["placements"]


@pytest.mark.slow
@pytest.mark.parametrize("arguments", [["churn-features"], ["churn-features", *AFTER_THE_DESIGN]])
def test_the_text_fits_80_columns(capsys: pytest.CaptureFixture[str], arguments: list[str]) -> None:
    assert run(["explain-pending", str(EXAMPLE), *arguments]) == (0 if arguments[1:] else 3)  # a race is unknown
    out = capsys.readouterr().out
    assert max(map(len, out.splitlines())) <= 80
    assert out.startswith(("FITS: churn-features", "BLOCKED: churn-features"))


@pytest.mark.parametrize(
    ("arguments", "told"),
    [
        (["nobody"], "a gang that waits: churn-features"),
        (["--alone"], "--alone needs"),
        (["churn-features", "--policy", "lifo"], "one of yunikorn"),
        ([], "no/such"),
    ],
)
def test_a_users_mistake_is_one_message(capsys: pytest.CaptureFixture[str], arguments: list[str], told: str) -> None:
    assert run(["explain-pending", str(EXAMPLE) if arguments else "no/such", *(arguments or ["x"])]) == 2
    err = capsys.readouterr().err
    assert told in err
    assert len([line for line in err.splitlines() if not line.startswith("warning:")]) == 1


def test_unknown_answers_are_reported(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    native = to_native(load(str(EXAMPLE)).cluster)
    native["node_types"] = [{"name": "spot", "capacity": {"vcore": 4000}}]
    path = tmp_path / "cluster.json"
    path.write_text(json.dumps(native))
    _, said, err = answer(capsys, "explain-pending", str(path), "churn-features")
    assert any("node types" in warning for warning in said["warnings"])
    assert "node types" in err


def test_a_namespace_may_be_left_out_where_that_is_clear(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    group = {"name": "g", "min_member": 1, "min_resource": {"vcore": 2}}
    gangs = [{"name": name, "queue": "root.q", "task_groups": [group]} for name in ("ml/fat", "ml/x", "web/x")]
    cluster = {"gangproof": "cluster/v1", "nodes": [{"name": "n", "capacity": {"vcore": 1}}], "applications": gangs}
    path = tmp_path / "cluster.json"
    path.write_text(json.dumps(cluster | {"queues": {"name": "root", "children": [{"name": "root.q"}]}}))
    assert answer(capsys, "explain-pending", str(path), "fat", "--policy", "yunikorn")[1]["gang"] == "ml/fat"
    assert run(["explain-pending", str(path), "x"]) == 2
    assert "several namespaces" in capsys.readouterr().err


def test_an_admitted_gang_is_an_answer(capsys: pytest.CaptureFixture[str]) -> None:
    status, said, _ = answer(capsys, "explain-pending", str(EXAMPLE.parent / "volcano-weights/before"), "pretrain")
    assert (status, said["status"], said["after"], said["pending"]) == (0, "FITS", "volcano", [])
    assert sum(each["count"] for each in said["placements"]) == 6


@pytest.mark.extended
def test_a_gang_that_starts_only_after_a_timeout_is_not_admitted(capsys: pytest.CaptureFixture[str]) -> None:
    status, said, _ = answer(capsys, "explain-pending", str(EXAMPLE), "hourly-report")
    (own,) = said["pending"]
    assert (status, said["admitted"], own["outlook"], own["depends_on_order"]) == (3, [], "unknown", True)


def test_a_share_blocks_a_gang_that_fits_the_nodes(capsys: pytest.CaptureFixture[str]) -> None:
    _, said, _ = answer(capsys, "explain-pending", str(EXAMPLE.parent / "volcano-weights/after"), "pretrain")
    assert (said["status"], [each["kind"] for each in said["blocking"]]) == ("BLOCKED", ["scheduler"])
    (own,) = said["pending"]
    assert (own["code"], own["outlook"], own["details"]["deserved"]) == ("fair_share", "stuck", 4800)


@pytest.mark.extended
def test_without_a_gang_all_are_summarised(capsys: pytest.CaptureFixture[str]) -> None:
    files = sorted(map(str, (EXAMPLE.parent / "volcano-weights/before").glob("*.yaml")))
    status, said, _ = answer(capsys, "explain-pending", *files)
    assert (status, said["admitted"]) == (0, ["ml/pretrain"])
    assert [(each["gang"], each["outlook"]) for each in said["pending"]] == [("ml/ablation", "wait")]
    assert run(["explain-pending", *files]) == 0
    assert "ml/ablation" in capsys.readouterr().out


def test_a_gang_may_be_named_like_a_directory(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "nightly-etl").mkdir()
    monkeypatch.chdir(tmp_path)
    assert answer(capsys, "explain-pending", str(EXAMPLE), "nightly-etl")[1]["gang"] == "nightly-etl"


def test_ray_demand(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    sizes = {"a": ("PACK", 2), "b": ("PACK", 2), "packed": ("STRICT_PACK", 2), "wide": ("STRICT_SPREAD", 3)}
    gangs = [{"id": name, "strategy": how, "bundles": [{"CPU": 4}] * n} for name, (how, n) in sizes.items()]
    path = tmp_path / "demand.json"
    path.write_text(json.dumps({"node_types": {"small": {"resources": {"CPU": 4}, "max": 2}}, "gangs": gangs}))
    _, said, _ = answer(capsys, "explain-pending", str(path))
    assert (said["admitted"], said["to_launch"]) == (["a"], {"small": 2})
    assert {each["gang"]: (each["code"], each["outlook"]) for each in said["pending"]} == {
        "b": ("quota", "wait"),
        "packed": ("no_node_fits", "never"),
        "wide": ("quota", "never"),
    }
    assert [answer(capsys, "explain-pending", str(path), name)[1]["status"] for name in "ab"] == ["FITS", "BLOCKED"]


@pytest.mark.extended
@pytest.mark.parametrize("by_name", [False, True])
def test_a_gang_that_is_predicted_to_start_keeps_the_real_schedulers_message(by_name: bool) -> None:
    cluster = load([str(EXAMPLE.parent / "volcano-weights/before")]).cluster
    name = gangproof.explain_pending(cluster).starting[0]
    statuses = {**cluster.gangs(), name: replace(cluster.gangs()[name], message="refused by a plugin")}
    report = gangproof.explain_pending(replace(cluster, statuses=tuple(statuses.values())), name if by_name else None)
    assert "refused by a plugin" in printed(report)
    assert gangproof.to_json(report)["last_reported"] == {name: "refused by a plugin"}


@pytest.mark.parametrize("is_parent", [False, True])
def test_only_a_maximum_that_the_scheduler_enforces_blocks(is_parent: bool) -> None:
    """Volcano's stock plugins limit only leaf queues."""
    one, two = Resources(vcore=1000), Resources(vcore=2000)
    team = Queue("root.team", one, children=(Queue("root.team.a"),) * is_parent)
    cluster = Cluster(
        (Node("n", Resources(vcore=2000, pods=9)),),
        QueueTree(Queue("root", children=(team, Queue("root.other")))),
        (Application("g", "root.team.a" if is_parent else team.name, (TaskGroup("main", 1, two),), 0),),
        (RunningPod("old", "n", "root.other", one, "old"),),
        settings=Settings(volcano=VolcanoSettings(is_configured=True)),
        system="volcano",
    )
    found = gangproof.explain_pending(cluster, "g").explanation
    kinds = {each.kind for constraints in (found.blocking, *found.other_blocking) for each in constraints}
    assert Kind.RUNNING_PODS in kinds
    assert (Kind.QUEUE_MAXIMUM in kinds) != is_parent
