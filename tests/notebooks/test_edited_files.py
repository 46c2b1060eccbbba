"""A notebook that has imported a design gives no verdict on its old text."""

import importlib
import sys

import pytest

from gangproof import Outcome, UserError
from tests.helpers.notebooks.shell import IMPORTS, kernel

pytestmark = pytest.mark.extended

DESIGN = """
from model.language import Machine, require
from lab.limits import LIMIT

def pool():
    m = Machine("pool")
    used = m.scalar("used", range(9), init=0)

    @m.action
    def take():
        require(used < LIMIT)
        used.next = used + 1

    @m.action
    def release():
        require(used > 0)
        used.next = 0

    @m.always
    def within_quota():
        return used <= 3

    return m
"""
FILES = {
    "lab_design.py": DESIGN,
    "lab_charts.py": "WIDTH = 1",
    "lab/__init__.py": "",
    "lab/limits.py": "from .numbers import THREE as LIMIT",
    "lab/numbers.py": "THREE = 3",
}
FAULTS = {"lab_design.py": DESIGN.replace("< LIMIT", "<= LIMIT"), "lab/numbers.py": "THREE = 3 + 1"}
CHECK = "gangproof.check(pool, coverage=False)"


@pytest.fixture
def notebook(tmp_path, monkeypatch):
    (tmp_path / "lab").mkdir()
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.chdir(tmp_path)
    with kernel() as running:
        running.run("imports", IMPORTS + "import lab_charts\nfrom lab_design import pool")
        yield running
    for name in ("lab_design", "lab_charts", "lab", "lab.limits", "lab.numbers"):
        sys.modules.pop(name, None)


def reload(*names):
    for name in names:
        importlib.reload(sys.modules[name])


@pytest.mark.parametrize("file", FAULTS)
@pytest.mark.parametrize(
    "call", [CHECK, "gangproof.prove(pool)", "gangproof.diff(pool, pool)", "gangproof.check(gangproof.vary(pool))"]
)
def test_an_edit_makes_the_answer_unknown_until_it_is_undone(notebook, tmp_path, file, call):
    (tmp_path / file).write_text(FAULTS[file])
    result = notebook.run("check", f"from lab_design import pool\n{call}")
    assert result.outcome is Outcome.UNKNOWN
    assert file in result.warnings[0]
    assert isinstance(notebook.run("run", "gangproof.run(pool)"), UserError)
    (tmp_path / file).write_text(FILES[file])
    assert notebook.run("check", call).outcome is Outcome.HOLDS


@pytest.mark.parametrize(
    "spec",
    [
        "pass",
        "pool = 'lab_design.py:pool'",
        DESIGN,
        DESIGN.replace("from lab.limits import LIMIT", "import lab.limits as limits\nLIMIT = limits.LIMIT"),
    ],
    ids=["imported", "by its file", "in a cell", "through a value"],
)
def test_only_the_files_behind_the_design_count(notebook, tmp_path, spec):
    notebook.run("spec", spec)
    (tmp_path / "lab_charts.py").write_text("WIDTH = 2")
    assert notebook.run("check", CHECK).outcome is Outcome.HOLDS
    (tmp_path / "lab/numbers.py").write_text(FAULTS["lab/numbers.py"])
    assert "numbers.py" in notebook.run("check", CHECK).what_to_run


def test_a_design_that_is_named_by_its_file_is_read_again(notebook, tmp_path):
    check = "gangproof.check('lab_design.py:pool').outcome"
    assert notebook.run("check", check) is Outcome.HOLDS
    (tmp_path / "lab_design.py").write_text(FAULTS["lab_design.py"])
    assert notebook.run("check", check) is Outcome.VIOLATED


def test_a_reload_counts_once_the_function_is_imported_again(notebook, tmp_path):
    (tmp_path / "lab_design.py").write_text(FAULTS["lab_design.py"])
    reload("lab_design")
    assert notebook.run("check", CHECK).outcome is Outcome.UNKNOWN
    assert notebook.run("check", f"from lab_design import pool\n{CHECK}").outcome is Outcome.VIOLATED


def test_a_reload_counts_once_it_has_reached_the_design(notebook, tmp_path):
    (tmp_path / "lab/numbers.py").write_text(FAULTS["lab/numbers.py"])
    reload("lab.numbers", "lab_design")
    assert notebook.run("check", CHECK).outcome is Outcome.UNKNOWN
    reload("lab.limits", "lab_design")
    assert notebook.run("check", CHECK).outcome is Outcome.VIOLATED
