"""A later release may change a design in any way that keeps its names, and its stored files still open."""

import json
import os
import re
import shutil
import subprocess
import sys

import pytest

from tests.helpers.house.sources import PACKAGES
from tests.helpers.paths import ROOT
from tests.helpers.specs import stored_variations

pytestmark = pytest.mark.extended

ADDED = """
    pauses = m.variable("pauses", App, range(2), init=0)

    @m.action
    def pause(a: App):
        require(state[a] == AppState.NEW, pauses[a] == 0, any(has_room(n) and load(n) == 0 for n in Node))
        state[a] = AppState.PAUSED
        pauses[a] += 1

    @m.always
    def few_pauses():
        return all(pauses[a] <= 1 for a in App)
"""


def rewrite(file, pattern, replacement):
    text, count = re.subn(pattern, replacement, file.read_text(), count=1, flags=re.DOTALL)
    assert count, f"{file.name} no longer has {pattern}; adapt this test"
    file.write_text(text)


def run(root, folder, *arguments):
    environment = os.environ | {"PYTHONPATH": str(root)}
    environment.pop("PYTHONDONTWRITEBYTECODE", None)
    done = subprocess.run([sys.executable, *arguments], cwd=folder, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def answers(root, folder, command):
    return run(root, folder, "-P", stored_variations.__file__, command)


def changed_copy(source, target):
    for package in PACKAGES:
        shutil.copytree(source / package, target / package)
    return target / "specs" / "yunikorn" / "design.py"


@pytest.fixture(scope="module")
def later(tmp_path_factory):
    """It has a new state, variable, action and property, and rewrites a helper and a property that users edit."""
    root = tmp_path_factory.mktemp("later")
    design = changed_copy(ROOT, root)
    rewrite(design, r"    REJECTED = 6\n", r"\g<0>    PAUSED = 99\n")
    rewrite(design, r"(?=\n    @m.always\n)", ADDED)
    rewrite(design, r"def used\(.*?return ", r"\g<0>sum(0 * asks[a] for a in App) + ")
    rewrite(design, r"def accepted_runs_or_is_killed\(.*?AppState.KILLED", r"\g<0>, AppState.PAUSED")
    rewrite(root / "gangproof" / "__init__.py", r'__version__ = ".*?"', '__version__ = "99.0.0"')
    return root


@pytest.mark.slow
def test_files_of_the_present_release(later, tmp_path):
    stored = answers(ROOT, tmp_path, "store")
    assert answers(later, tmp_path, "open") == stored
