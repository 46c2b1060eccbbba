"""The plugin, in the pytest run of a user's project."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from gangproof.testing import assert_holds
from tests.helpers.gangproof.command_line import EXAMPLE, TOY

TESTS = """
import pytest
from gangproof.testing import assert_caught, assert_holds

@pytest.mark.gangproof_spec("toy.py:toy", jobs=range(1, 3), leak=True)
def test_holds(machine):
    assert_holds(machine)

@pytest.mark.gangproof_mutants("toy.py:toy")
def test_caught(mutant):
    assert_caught(mutant)
"""
MUTANTS = """
from specs.mutant import Mutant
MUTANTS = [Mutant(n, "a test", "slots_suffice", toy, changed={n: v}) for n, v in (("leak", True), ("jobs", 3))]
"""


@pytest.mark.extended
def test_markers_make_a_test_for_each_size_and_mutant(tmp_path: Path) -> None:
    (tmp_path / "pytest.ini").touch()
    (tmp_path / "toy.py").write_text(TOY.replace("<= slots", "<= slots  # intended") + MUTANTS)
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests" / "test_toy.py").write_text(TESTS)
    (tmp_path / "tests" / "test_typo.py").write_text(TESTS.replace("jobs=", "job="))
    options = ["-p", "gangproof.pytest_plugin", "-v", "--strict-markers", "--continue-on-collection-errors"]
    output = subprocess.run(
        [sys.executable, "-m", "pytest", *options],
        cwd=tmp_path / "tests",
        env=os.environ | {"PYTHONPATH": str(EXAMPLE.parents[1]), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=False,
    ).stdout
    assert dict(re.findall(r"::(\S+) (PASSED|FAILED)", output)) == {
        "test_holds[toy-jobs=1-leak=true]": "PASSED",
        "test_holds[toy-jobs=2-leak=true]": "FAILED",
        "test_caught[leak]": "PASSED",
        "test_caught[jobs]": "FAILED",
    }, output
    assert "start(job2)" in output
    assert "test_holds: gangproof_spec: there is no parameter 'job'" in output


@pytest.mark.extended
def test_loading_the_plugin_loads_no_engine() -> None:
    code = "import sys, gangproof.pytest_plugin; sys.exit(len({'model', 'numpy', 'hypothesis'} & set(sys.modules)))"
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 0


def test_an_action_that_never_fires_does_not_pass(tmp_path: Path) -> None:
    idle = "    @m.action\n    def idle(j: Job) -> None:\n        require(count_(running[k] for k in Job) > 1)\n"
    (tmp_path / "idle.py").write_text(TOY.replace("    return m", f"{idle}        running[j] = False\n    return m"))
    with pytest.raises(AssertionError, match="idle can never happen"):
        assert_holds(str(tmp_path / "idle.py"))
