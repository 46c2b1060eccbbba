"""`add_members` accepts a spec in a file whose lists of the enum do not affect its machine."""

import importlib
import sys
import textwrap
from pathlib import Path

import pytest

import gangproof
from model.language import SpecError
from model.language.storage.digest import digest
from tests.helpers.notebooks.shell import IMPORTS, kernel

pytestmark = pytest.mark.extended

PHASE = """
import enum

class Phase(enum.Enum):
    NEW = 0
    DONE = 1
"""
SPEC = """
import gangproof
from model.language import *
{phase}
class Job(Sort):
    pass

{top}

def pool(size: int = 2):
    m = Machine("pool")
    m.sort(Job, size)
    phase = m.variable("phase", Job, Phase, init=Phase.NEW)
{inside}

    @m.action
    def change(j: Job):
        phase[j] = choose(Phase)

    @m.always
    def is_known():
        return all_(among(phase[j], *Phase) for j in Job)

    @m.picture
    def draw(s, cluster):
        cluster.note(str(labels))

    return m

def pausing(**sizes):
    new = gangproof.vary(pool, **sizes)
    s = new.state
    new.add_members(Phase, "PAUSED")
    {later}
    return new
"""
LISTS = [
    "labels = {phase: phase.name.lower() for phase in Phase}",
    "labels = dict(zip(Phase, ['grey', 'green'], strict=True))",
    "labels = {}\nfor member in Phase:\n    labels[member] = member.value",
    "def describe():\n    return ', '.join(phase.name for phase in Phase)\nlabels = describe()",
]


@pytest.fixture
def write(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def write(name="listed.py", *, top="", inside="", later="", phase=PHASE):
        text = SPEC.format(phase=phase, top=top, inside=textwrap.indent(inside, "    "), later=later)
        (tmp_path / name).write_text(text)
        return name

    yield write
    for module in ("listed", "phases"):
        sys.modules.pop(module, None)


def assert_is_edited_source(new, write, **sizes):
    edited = write("edited.py", top="labels = None", phase=PHASE + "    PAUSED = 2\n")
    new.name = "pool"
    assert digest(new) == digest(gangproof.machine(f"{edited}:pool", **sizes))


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    "place", [*({"top": code} for code in LISTS), *({"inside": code} for code in LISTS if "strict" not in code)]
)
def test_a_list_for_a_picture_is_accepted(write, place):
    assert_is_edited_source(gangproof.machine(f"{write(**place)}:pausing", size=3), write, size=3)


def test_a_description_is_accepted(write):
    file = write(top="labels = None", inside="m.doc = f'{len(Phase)} phases'")
    assert_is_edited_source(gangproof.machine(f"{file}:pausing"), write)


def test_the_enum_may_be_in_another_file(write, tmp_path):
    (tmp_path / "phases.py").write_text(PHASE + LISTS[0])
    assert_is_edited_source(gangproof.machine(f"{write(phase='from phases import *')}:pausing"), write)


def test_the_spec_may_be_called_directly(write, tmp_path, monkeypatch):
    write(top=LISTS[0])
    monkeypatch.syspath_prepend(tmp_path)
    new = gangproof.vary(importlib.import_module("listed").pool(3))
    new.add_members("Phase", "PAUSED")
    assert_is_edited_source(new, write, size=3)


@pytest.mark.parametrize("place", ["top", "inside"])
@pytest.mark.parametrize(
    "use",
    [
        {"later": "new.add_guard('change', lambda: len(s.labels) < 3)"},
        {"later": "new.constant('phases', Job, len(s.labels))"},
        {"inside": "\nm.constant('phases', Job, len(labels))"},
        {"inside": "\nm.scope('more', 'One job for each phase.', size=len(labels))"},
    ],
)
def test_a_list_that_matters_is_refused(write, place, use):
    code = {"top": "", "inside": "", "later": ""} | {place: LISTS[0]}
    file = write(**{key: text + use.get(key, "") for key, text in code.items()})
    with pytest.raises(SpecError, match="outside any action or property"):
        gangproof.machine(f"{file}:pausing")


def test_a_statement_on_which_the_spec_does_not_depend_runs_once(write, tmp_path):
    log = "with open('log', 'a') as file:\n    file.write('ran')\n"
    gangproof.machine(f"{write(top=log + LISTS[0])}:pausing")
    assert (tmp_path / "log").read_text() == "ran"


def test_a_notebook_may_vary_such_a_file_but_its_own_cells_never_run_again(write):
    file = write(top=LISTS[0])
    with kernel() as notebook:
        notebook.run("imports", IMPORTS)
        new = notebook.run("vary", f"new = gangproof.vary('{file}:pool')\nnew.add_members('Phase', 'PAUSED')\nnew")
        assert_is_edited_source(new, write)
        notebook.run("spec", Path(file).read_text())
        assert "outside any action or property" in str(notebook.run("vary", "pausing()"))


def test_it_can_be_proved_for_any_size(write):
    file = write(top=LISTS[0], later="new.remove('is_known')")
    proof = gangproof.prove(f"{file}:pausing", any_size=True)
    assert proof.outcome is gangproof.Outcome.HOLDS
