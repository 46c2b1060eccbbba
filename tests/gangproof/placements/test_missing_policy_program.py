"""A policy program that cannot be started is bad input, and one that crashes is a violation."""

import shlex
import sys

import pytest

from gangproof.cli import run

PYTHON = f"{shlex.quote(sys.executable)} -S"


@pytest.mark.parametrize(
    ("command", "status"),
    [
        ("./absent", 2),
        (f"{PYTHON} absent.py", 2),
        (f"{PYTHON} -m absent", 2),
        ("sh ./absent.sh", 2),
        ("sh -c ./absent", 2),
        (f"{PYTHON} crash.py fast", 1),
    ],
)
def test_fuzz_blames_only_a_program_that_has_run(command, status, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "crash.py").write_text("open('cache')")
    assert run(["fuzz", "--policy", f"exec:{command}", "--clusters", "1"]) == status
    assert (tmp_path / "failure.json").exists() == (status == 1)
