"""A machine does not hold with a value, or a change, that the cells no longer have."""

import pytest

from gangproof import Outcome
from tests.helpers.notebooks.shell import IMPORTS, kernel

pytestmark = pytest.mark.extended

DESIGN = """
m = Machine("pool")
held = m.scalar("held", range(6), init=0)

@m.action
def take():
    require(held < {limit})
    held.next += 1

@m.action
def drop():
    held.next = 0

@m.always
def within():
    return held <= 3
"""
CHECK = "gangproof.check(m)"


def cells_with(value, derived, limit):
    return {
        "imports": IMPORTS,
        "value": value,
        "derived": derived,
        "design": DESIGN.format(limit=limit),
        "check": CHECK,
    }


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize(
    ("value", "derived", "limit"),
    [
        ("LIMIT = {}", "pass", "LIMIT"),
        ("%%time\nLIMIT = {}", "pass", "LIMIT"),
        ("limits = dict(gpu={})", "pass", "limits['gpu']"),
        ("limits = []\nlimits.append({})", "pass", "limits[0]"),
        ("import numpy\nlimits = numpy.array([{}])", "pass", "int(limits[0])"),
        ("LIMIT = {}", "room = LIMIT + 0", "room"),
        ("LIMIT = {}", "def room(most=LIMIT): return most", "room()"),
        ("LIMIT = {}", "def room(): return LIMIT", "room()"),
        ("LIMIT = {}", "def computed(): return LIMIT\nrooms = [computed()]", "rooms[0]"),
    ],
)
def test_an_edited_value_makes_the_verdict_unknown_until_the_cells_below_have_run(value, derived, limit):
    cells = cells_with(value.format(3), derived, limit)
    with kernel() as notebook:
        assert notebook.run_all(cells).outcome is Outcome.HOLDS
        notebook.run("value", f"{value.format(3)}  # the same value")
        assert notebook.run("check", CHECK).outcome is Outcome.HOLDS
        notebook.run("value", value.format(4))
        assert notebook.run("check", CHECK).outcome is Outcome.UNKNOWN
        below = {name: cells[name] for name in ("derived", "design", "check")}
        assert notebook.run_all(below).outcome is Outcome.VIOLATED


def test_a_value_between_the_edit_and_the_machine_must_be_computed_again():
    cells = cells_with("LIMIT = 3", "room = LIMIT", "room")
    with kernel() as notebook:
        notebook.run_all(cells)
        again = {"value": "LIMIT = 4", "design": cells["design"], "check": CHECK}
        assert notebook.run_all(again).outcome is Outcome.UNKNOWN


@pytest.mark.parametrize(
    ("cell", "code"),
    [("later", "LIMIT = 4"), ("value", "LIMIT, OTHER = 3, 2"), ("derived", "unused = [LIMIT, 5]")],
)
def test_an_edit_that_a_new_kernel_would_not_notice_changes_nothing(cell, code):
    with kernel() as notebook:
        notebook.run_all(cells_with("LIMIT, OTHER = 3, 1", "unused = [LIMIT]", "LIMIT"))
        notebook.run(cell, code)
        assert notebook.run("check", CHECK).outcome is Outcome.HOLDS


@pytest.mark.parametrize(
    ("deleted", "outcome"),
    [("repair", Outcome.UNKNOWN), ("helper", Outcome.UNKNOWN), ("value", Outcome.UNKNOWN), ("derived", Outcome.HOLDS)],
)
def test_a_deleted_cell_counts_if_the_machine_has_something_of_it(deleted, outcome):
    cells = cells_with("LIMIT = 4", "unused = 1", "LIMIT") | {
        "helper": "def has_room(): return held < 3",
        "vary": "new = gangproof.vary(m)",
        "repair": "new.add_guard('take', has_room)",
        "verdict": "gangproof.check(new)",
    }
    with kernel() as notebook:
        assert notebook.run_all(cells).outcome is Outcome.HOLDS
        assert notebook.run_after_deleting(deleted, "verdict", cells["verdict"]).outcome is outcome
        assert notebook.run_all(cells).outcome is Outcome.HOLDS  # after "undo"
