"""Errors about examples say how to get the right one."""

import shlex

import pytest

import gangproof
from gangproof.cli import run


@pytest.mark.parametrize(("typed", "meant"), [("bussy-cluster", "busy-cluster"), ("yunikorn", "yunikorn:design")])
def test_an_unknown_name_gets_the_nearest_one(tmp_path, typed, meant):
    with pytest.raises(gangproof.UserError, match=f"Did you mean {meant}"):
        gangproof.example(typed, tmp_path / "copy")
    assert not (tmp_path / "copy").exists()


@pytest.mark.extended
def test_the_advice_for_a_path_of_the_manual_makes_the_command_work(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    command = ["schedule", "examples/greedy-loses"]
    assert run(command) == 2
    advice = capsys.readouterr().err.rpartition("run: gangproof ")[2]
    assert run(shlex.split(advice)) == 0
    assert run(command) == 0
