"""Checkpoints and sweeps that earlier releases wrote give today's answer, unless the spec was edited."""

import shutil
from pathlib import Path

import pytest

import gangproof
from model.explore import CheckpointError, Exploration
from tests.helpers.gangproof.command_line import answer
from tests.helpers.model.checkpointing import assert_same
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return Path(shutil.copytree(ROOT / "tests" / "data" / "stored", tmp_path / "stored"))


def edit(folder: Path) -> None:
    file = folder / "designs.py"
    file.write_text(file.read_text().replace("s.held[s.turn] < 2", "s.held[s.turn] < 1"))


@pytest.mark.parametrize(("spec", "release"), [("lower", "0.8.0"), ("repaired", "0.8.0"), ("amounts", "0.9.0")])
def test_a_checkpoint_resumes(folder: Path, spec: str, release: str) -> None:
    machine = gangproof.machine(f"{folder}/designs.py:{spec}")
    assert_same(Exploration(machine, resume=folder / f"{spec}-{release}.checkpoint"), Exploration(machine))


def test_a_checkpoint_is_refused_after_an_edit(folder: Path) -> None:
    edit(folder)
    with pytest.raises(CheckpointError, match="has changed"):
        Exploration(gangproof.machine(f"{folder}/designs.py:lower"), resume=folder / "lower-0.8.0.checkpoint")


@pytest.mark.parametrize(
    ("spec", "is_edited", "reused"), [("lower", False, 2), ("lower", True, 0), ("repaired", False, 0)]
)
def test_a_sweep_reuses_the_answers_that_are_still_right(
    folder: Path, capsys: pytest.CaptureFixture[str], spec: str, is_edited: bool, reused: int
) -> None:
    if is_edited:
        edit(folder)
    results = f"--results={folder}/{spec}-0.8.0.results"
    status, found, _ = answer(capsys, "sweep", f"{folder}/designs.py:{spec}", "jobs=2..3", "--workers=1", results)
    assert (status, found["reused"]) == (0, reused)
