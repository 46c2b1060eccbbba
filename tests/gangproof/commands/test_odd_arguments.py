"""Slips on the command line cost no file, and odd numbers get an answer."""

import shutil
from pathlib import Path

import pytest

from gangproof.cli import run
from tests.helpers.gangproof.command_line import EXAMPLE, TOY


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    shutil.copytree(EXAMPLE, "cluster")
    Path("toy.py").write_text(TOY)


@pytest.mark.parametrize(
    "line",
    [
        "review cluster -o cluster/nodes.yaml",
        "review -o cluster/queues.yaml cluster/nodes.yaml cluster/pods.yaml",
        "sweep toy.py jobs=1 --results=kept --csv=cluster/../kept",
    ],
)
def test_no_output_replaces_another_file(line: str) -> None:
    assert run(line.split()) == 2
    assert all(file.read_bytes() == (EXAMPLE / file.name).read_bytes() for file in Path("cluster").iterdir())


@pytest.mark.extended
def test_an_after_without_gangs_lists_them_as_absent(capsys: pytest.CaptureFixture[str]) -> None:
    Path("cluster/pods.yaml").unlink()
    assert run(["review", str(EXAMPLE), "cluster"]) == 0
    assert "gang hourly-report: admitted -> absent" in capsys.readouterr().out


def test_an_objective_without_a_phase(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["place", str(EXAMPLE.parent / "openb-sample"), "--objective=fairness"]) == 0
    assert "equally good" in capsys.readouterr().out


def test_a_seed_beyond_32_bits() -> None:
    assert run(["place", "cluster", "--method=nodes", f"--seed={2**31}"]) == 0


@pytest.mark.extended
def test_a_time_limit_beyond_the_clock() -> None:
    assert run(["prove", "toy.py", "--certificate=proof"]) == 0
    assert run(["verify-certificate", "proof", "toy.py", "--time-limit=1e300"]) == 0


@pytest.mark.extended
@pytest.mark.parametrize(
    ("spec", "log"),
    [
        ("toy.py", '{"action": "start"}'),
        ("yunikorn edition=current", '{"applicationID": "a", "applicationState": "New"}'),
    ],
)
def test_a_log_with_a_byte_order_mark(spec: str, log: str) -> None:
    Path("log").write_text(log, encoding="utf-8-sig")
    assert run(["conform", *spec.split(), "log"]) == 0
