"""A test run fails if it leaves a file in the checkout."""

import os
import subprocess
import sys

import pytest

from tests.helpers.paths import ROOT


@pytest.mark.extended
@pytest.mark.parametrize(("name", "status"), [("out.csv", 1), ("ignored.csv", 0)])
def test_a_run_fails_if_it_leaves_a_file_that_git_would_add(name, status, tmp_path):
    subprocess.run(["git", "init", "-q"], cwd=tmp_path, check=True)
    (tmp_path / ".gitignore").write_text("ignored.csv\n__pycache__/\n.hypothesis/\n")
    (tmp_path / "test_writing.py").write_text(f"def test_writing():\n    open({name!r}, 'w').close()\n")
    command = [sys.executable, "-m", "pytest", "-p", "tests.helpers.stray_files"]
    ran = subprocess.run(command, cwd=tmp_path, env=os.environ | {"PYTHONPATH": str(ROOT)}, capture_output=True)
    assert ran.returncode == status
    assert (b"out.csv" in ran.stdout) == bool(status)
