"""Commands on a user's own files, with the defaults, names and units of those files."""

import json
from pathlib import Path

import pytest

from gangproof.cli import run
from tests.helpers.gangproof.command_line import EXAMPLE, answer

Capture = pytest.CaptureFixture[str]


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("inputs", "policy"),
    [
        (["spark-gangs"], "yunikorn-current"),
        (["volcano-queues"], "volcano"),
        (["kueue-cohort"], "kueue"),
        (["podgroup-topology"], "kubernetes"),
        (["raycluster/cluster.yaml", "raycluster/nodes.yaml"], "kubernetes"),
    ],
)
def test_the_default_policy_is_the_inputs_own(capsys: Capture, inputs: list[str], policy: str) -> None:
    paths = [str(EXAMPLE.parent / each) for each in inputs]
    status, said, _ = answer(capsys, "schedule", *paths)
    assert (status, said["policy"]) == (0, policy)
    assert answer(capsys, "schedule", *paths, "--policy", policy)[1]["placements"] == said["placements"]
    assert answer(capsys, "schedule", *paths, "--policy", "yunikorn")[1]["policy"] == "yunikorn"
    status, said, _ = answer(capsys, "compare", *paths)
    assert (status, [each["name"] for each in said["policies"]]) == (0, [policy])


def test_kueue_refuses_options(capsys: Capture) -> None:
    assert run(["schedule", str(EXAMPLE.parent / "kueue-cohort"), "--option", "seed=1"]) == 2
    assert "kueue has no option 'seed'" in capsys.readouterr().err


def simulate(folder: Path, *columns: str) -> int:
    trace = folder / "trace.csv"
    trace.write_text(f"name,arrival_ms,duration_ms,{','.join(columns)}\na,0,1000{',2000' * len(columns)}\n")
    return run(["simulate", str(EXAMPLE), "--policy", "first-fit", "--trace", str(trace), "--json"])


@pytest.mark.parametrize(
    ("column", "runs"), [("vcore", True), ("cpu", True), ("CPU", True), ("example.com/fpga", False)]
)
def test_a_job_runs_or_its_resource_is_named(capsys: Capture, tmp_path: Path, column: str, runs: bool) -> None:
    assert simulate(tmp_path, column) == 0
    said = json.loads(capsys.readouterr().out)
    assert said["finished"] == runs
    assert any(f"no node has {column!r}" in each for each in said["warnings"]) != runs


def test_a_trace_without_a_request_is_refused_with_the_likely_mapping(capsys: Capture, tmp_path: Path) -> None:
    assert simulate(tmp_path, "cores") == 2
    assert "--column cpus=cores" in capsys.readouterr().err


def test_a_second_column_for_one_resource_is_a_doubt(capsys: Capture, tmp_path: Path) -> None:
    assert simulate(tmp_path, "cpu", "vcore") == 3
    assert "'vcore' is not read" in capsys.readouterr().out


def test_a_scenario_needs_no_upstream(capsys: Capture, tmp_path: Path) -> None:
    scenario = json.loads((EXAMPLE.parent / "scenarios" / "yunikorn.json").read_text())["scenarios"][0]
    del scenario["upstream"]
    (tmp_path / "own.json").write_text(json.dumps([scenario]))
    assert answer(capsys, "scenario", str(tmp_path / "own.json"))[0] == 0


def test_export_makes_its_directory(tmp_path: Path) -> None:
    folder = tmp_path / "out" / "tla"
    assert run(["export", "gang", "--to", "tla", "-o", str(folder)]) == 0
    assert {each.name for each in folder.iterdir()} == {"Gang.tla", "Gang.cfg"}
    assert run(["export", "gang", "--to", "tla", "-o", str(folder / "Gang.cfg" / "below")]) == 2
