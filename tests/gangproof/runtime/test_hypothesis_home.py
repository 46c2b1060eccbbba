"""``fuzz`` writes nothing to the user's directory, and leaves the home of their own Hypothesis tests as it was."""

import os
import subprocess
import sys

import pytest
from hypothesis.configuration import storage_directory

from model.explore.hypothesis_home import hypothesis_in_cache

IDLE = """
class Idle:
    inputs = ("submit",)

    def perform(self, action, app):
        return []
"""


@pytest.mark.slow
def test_fuzz_leaves_no_folder(tmp_path):
    work = tmp_path / "work"
    work.mkdir()
    (work / "idle.py").write_text(IDLE)
    environment = {name: value for name, value in os.environ.items() if name != "HYPOTHESIS_STORAGE_DIRECTORY"}
    environment["GANGPROOF_CACHE"] = str(tmp_path / "cache")
    command = [sys.executable, "-B", "-m", "gangproof", "fuzz", "--spec=gang", "--driver=idle.py:Idle", "--inputs=20"]
    subprocess.run(command, cwd=work, env=environment, capture_output=True, check=False)
    assert [file.name for file in work.iterdir()] == ["idle.py"]
    assert any((tmp_path / "cache" / "hypothesis").iterdir())


@pytest.mark.parametrize("cache", ["", "cache"])
def test_the_home_returns_after_the_last_of_several_calls(cache, monkeypatch):
    monkeypatch.setenv("GANGPROOF_CACHE", cache)
    monkeypatch.delenv("HYPOTHESIS_STORAGE_DIRECTORY", raising=False)
    own = storage_directory().path
    first, second = hypothesis_in_cache(), hypothesis_in_cache()
    first.__enter__()
    with second:
        first.__exit__(None, None, None)
        assert storage_directory().path != own
    assert storage_directory().path == own
