"""A verdict in a notebook depends on the machine alone, and not on the cells that ran before."""

import json
import random
import re
import subprocess
import sys

import nbformat
import pytest

from tests.helpers.notebooks.executed import executed, kernel
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

pytestmark = pytest.mark.no_cover

REPORT = """
import gangproof, json
_result = gangproof.check({})
print(json.dumps([_result.outcome.name, _result.coverage.distinct_states, len(_result.warnings)]))
"""
GANG = """import gangproof
from model.language import *
new = gangproof.vary("gang")
s = new.state
"""
COUNTER = """from model.language import *
m = Machine("counter")
held = m.scalar("held", range(3), init=0)
"""
TICK = """@m.action
def tick():
    held.next = (held + 1) % 3
"""
GUARDED = "def {0}():\n    return s.total() < 3\n\nnew.add_guard('allocate', lambda: {0}())"
CLAIM = "@new.always\ndef is_bounded():\n    {}\n    return s.total() <= 3"
LOCAL_HELD = """@new.action
def kill(a: s.App):
    held = s.reserved(a)
    require(held > 0, s.state[a] == s.AppState.PENDING)
    s.state[a] = s.AppState.KILLED
"""


def specs_of_the_manual():
    """Each complete spec of the manual as cells, and the expression for its machine."""
    for page in sorted((ROOT / "docs").rglob("*.md")):
        for code in re.findall(r"^```python \w+\.py\n(.*?)^```", page.read_text(encoding="utf-8"), re.M | re.S):
            function = re.findall(r"^def (\w+)\((?:\w+: \w+ = \w+(?:, )?)*\) -> Machine", code, re.M)
            if function and "def wrong" not in code and not re.search(r"^from (?!model|specs|__future__)", code, re.M):
                yield [code], function[-1]


# The cells of a session, the machine that it checks, and the cells that would build that machine at the first try.
SESSIONS = [
    *((cells, machine, cells) for cells, machine in specs_of_the_manual()),
    ([COUNTER, TICK, "@m.always\ndef stays_small():\n    return held < 2"], "m", None),
    ([GANG + GUARDED.format("has_turn")], "new", None),
    ([GANG + GUARDED.format("whole_gang_fits")], "new", None),
    ([COUNTER, TICK], "m", None),
    ([GANG, LOCAL_HELD], "new", None),
    # A forgotten decorator is still found.
    ([COUNTER, TICK, "def stays_small():\n    return held < 2"], "m", None),
    ([GANG, "def forgotten(a):\n    s.state[a] = s.AppState.NEW", CLAIM.format("")], "new", None),
    # A helper is renamed.
    (
        [GANG, "def fits():\n    return s.total() < 3", GUARDED.format("has_room")],
        "new",
        [GANG, GUARDED.format("has_room")],
    ),
    # A slip is corrected, or an unused function deleted, and the cell runs again.
    ([GANG, CLAIM.format("room = s.total() < 3"), CLAIM.format("")], "new", [GANG, CLAIM.format("")]),
    (
        [GANG, "def spare():\n    return s.total() + 1\n" + CLAIM.format(""), CLAIM.format("")],
        "new",
        [GANG, CLAIM.format("")],
    ),
    # A declaration fails halfway.
    (
        [COUNTER, "#!\n@m.action\ndef up():\n    x = held + 1\n    while held < 2: held.next = 1", TICK],
        "m",
        [COUNTER, TICK],
    ),
    ([GANG, "#!\n" + CLAIM.format("return s.total() == s.missing")], "new", [GANG]),
]


def in_a_kernel(manager, sessions):
    cells = []
    for own, machine, _ in sessions:
        for code in (*own, REPORT.format(machine)):
            tags = ["raises-exception"] if code.startswith("#!") else []
            cells.append(nbformat.v4.new_code_cell(code, metadata={"tags": tags}))
    notebook = executed(nbformat.v4.new_notebook(cells=cells), manager)
    reports = (cell for cell in notebook.cells if "_result = " in cell.source)
    return [json.loads(cell.outputs[-1].text) for cell in reports]


def in_a_fresh_process(folder, session):
    cells, machine, at_first_try = session
    script = folder / "fresh.py"
    script.write_text("\n".join([*(at_first_try or cells), REPORT.format(machine)]), encoding="utf-8")
    return json.loads(subprocess.run([sys.executable, script], capture_output=True, check=True, cwd=ROOT).stdout)


@pytest.mark.slow
def test_any_order_of_specs_gives_the_verdicts_of_fresh_processes(tmp_path):
    expected = [in_a_fresh_process(tmp_path, session) for session in SESSIONS]
    assert {"HOLDS", "VIOLATED", "UNKNOWN"} <= {outcome for outcome, _, _ in expected}
    with kernel() as manager:
        for seed in range(example_count(1, full=3)):
            order = random.Random(seed).sample(2 * list(range(len(SESSIONS))), 2 * len(SESSIONS))
            assert in_a_kernel(manager, [SESSIONS[i] for i in order]) == [expected[i] for i in order]


@pytest.mark.slow
def test_trial_and_error_leaves_no_warning_behind():
    with kernel() as manager:
        found = in_a_kernel(manager, SESSIONS[-11:])
    assert [warnings for _, _, warnings in found] == [0, 0, 0, 0, 1, 1, 0, 0, 0, 0, 0]
