"""After cells are edited and run again, a verdict is that of the final cells, or it says what to run.

``pytest -rP`` shows how many of the drawn sequences end each way.
"""

import collections
import functools
import re

import pytest
from hypothesis import HealthCheck, given, seed, settings
from hypothesis import strategies as st
from IPython.core.formatters import DisplayFormatter

from gangproof import Outcome, UserError
from tests.helpers.notebooks.shell import IMPORTS, kernel
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

TYPES = """
class Job(Sort):
    pass

class Phase(enum.Enum):
    OPEN = 0
    CLOSED = 1
"""
HELPERS = """
def used():
    return sum_(held[j] for j in Job)

def fits():
    return used() < {}
"""
CREATE = """
m = Machine("pool")
m.sort(Job, {})
held = m.variable("held", Job, range(3), init=0)
phase = m.scalar("phase", Phase, init=Phase.OPEN)

@m.action
def release(j: Job):
    require(held[j] > 0)
    held[j] = 0
    phase.next = choose(Phase)
"""
TAKE = """
@{}.action
def take(j: Job):
    require(held[j] < {}, fits())
    held[j] += 1
"""
RULE = """
@{}.always
def within_quota():
    return used() <= {}
"""
HAS_TURN = """
def has_turn(j):
    return used() - held[j] < {}
"""
PROPOSAL = """
def proposal():
    return gangproof.vary(repair).add_guard("take", lambda j: has_turn(j) | (used() > {}))
"""
CHANGES = [
    "pass",
    'new.add_guard("take", has_turn)',
    'new.add_guard("take", lambda: used() < 2)',
    'new.weaken("within_quota", unless=lambda: used() == 4)',
    'new.replace_helper("fits", lambda old: old() | (used() == 3))',
    'def fits():\n    return used() < 4\n\nnew.replace_helper("fits", fits)',
    "new.replace_helper(used, lambda: sum_(held[j] for j in Job) + 1)",
    TAKE.format("new", 1),
    RULE.format("new", 2),
]
# The versions of each cell, from the top of the notebook to its bottom.
VERSIONS = {
    "types": [TYPES, TYPES + "    DRAINING = 2\n"],
    "helpers": [HELPERS.format(3), HELPERS.format(4)],
    "create": [CREATE.format(2), CREATE.format(3)],
    "take": [TAKE.format("m", 2), TAKE.format("m", 1)],
    "rule": [RULE.format("m", 3), RULE.format("m", 2), "pass"],
    "vary": ["new = gangproof.vary(m)"],
    "turn": [HAS_TURN.format(1), HAS_TURN.format(3)],
    "first change": CHANGES,
    "second change": [*CHANGES, 'new.add_members(Phase, "PAUSED")'],
    "repair": ["repair = gangproof.vary(new)", 'repair = gangproof.vary(new).add_guard("take", has_turn)'],
    "function": [PROPOSAL.format(0), PROPOSAL.format(1)],
}
CHECKS = [f"gangproof.check({spec}, coverage=False)" for spec in ("new", "repair", "proposal", "m")]
FIRST = {"imports": IMPORTS} | {cell: versions[0] for cell, versions in VERSIONS.items()}

FRESH, ERROR, UNKNOWN = "the fresh verdict", "an error that says what to run", "UNKNOWN that says what to run"


def summary(result):
    if isinstance(result, Exception):
        return type(result)
    return result.coverage.distinct_states, {verdict.name: verdict.outcome for verdict in result.properties}


@functools.cache
def fresh_summary(cells):
    with kernel() as fresh:
        return summary(fresh.run_all(dict(cells)))


def says_what_to_run(text):
    return re.search(r"[Rr]un (the cell that creates|all cells|In\[\d+\] and|a cell that defines)", text) is not None


def versions_of(cell):
    return st.sampled_from(VERSIONS[cell])


@st.composite
def runs(draw):
    """A cell, perhaps a new version of it, and how many of the cells below it run too."""
    cell = draw(st.sampled_from([*VERSIONS, "first change", "second change", "vary"]))
    return cell, draw(st.none() | versions_of(cell)), draw(st.sampled_from([0, 0, 1, 2, len(VERSIONS)]))


def ending(first, steps, check):
    """Run a sequence, and return how it ends, or None if it ends with another verdict than a new kernel gives."""
    cells = {"imports": IMPORTS, **first, "check": check}
    with kernel() as edited:
        edited.run_all(cells | {"check": "pass"})
        for cell, version, below in steps:
            cells[cell] = version or cells[cell]
            names = list(VERSIONS)
            for name in names[names.index(cell) :][: below + 1]:
                edited.run(name, cells[name])
        result = edited.run("check", check)
        after_running_all = summary(edited.run_all(cells))
    expected = fresh_summary(tuple(cells.items()))
    assert after_running_all == expected
    if isinstance(result, UserError) and says_what_to_run(str(result)):
        return ERROR
    if not isinstance(result, Exception) and result.outcome is Outcome.UNKNOWN:
        if all(says_what_to_run(verdict.how) for verdict in result.properties):
            return UNKNOWN
    return FRESH if summary(result) == expected else None


SEQUENCES = {
    "first": st.tuples(*map(versions_of, VERSIONS)).map(lambda texts: dict(zip(VERSIONS, texts, strict=True))),
    "steps": st.lists(runs(), min_size=1, max_size=4),
    "check": st.sampled_from(CHECKS),
}


@pytest.mark.slow
def test_a_verdict_is_that_of_the_final_cells_or_says_what_to_run():
    endings = collections.Counter()

    @seed(0)
    @settings(
        max_examples=example_count(20, full=60),
        deadline=None,
        database=None,
        suppress_health_check=[HealthCheck.too_slow],
    )
    @given(**SEQUENCES)
    def run_sequence(first, steps, check):
        found = ending(first, steps, check)
        assert found is not None, "the verdict silently differs from that of a new kernel"
        endings[found] += 1

    run_sequence()
    print(endings)
    assert min(endings[FRESH], endings[UNKNOWN]) >= endings.total() // 10


@pytest.fixture
def notebook():
    with kernel() as running:
        running.run_all(FIRST)
        yield running


def advice(notebook, spec="new"):
    """Return the warning of a machine that is out of date, without the cost of a check."""
    return " ".join(notebook.run("check", f"gangproof.machine({spec}).warnings"))


def edit_guard(notebook):
    notebook.run("first change", 'new.add_guard("take", lambda: used() < 2)')
    notebook.run("first change", 'new.add_guard("take", lambda: used() < 3)')


@pytest.mark.parametrize(
    "call",
    [
        "check(new)",
        "prove(new)",
        "diff(new)",
        "diff(new, m)",
        "diff(m, new, refines=True)",
        "check(sized, scopes=True)",
    ],
)
def test_no_engine_decides_a_machine_that_is_out_of_date(notebook, call):
    body = ["del size", "v = gangproof.vary(new)", "v.scope('two', 'More.', size=2)", "return v"]
    sized = "\n    ".join(["def sized(size: int = 1):", *body])
    notebook.run("sized", sized)
    notebook.run("first change", 'new.add_guard("take", lambda: used() < 2)')
    assert notebook.run("check", f"gangproof.{call}.outcome") is not Outcome.UNKNOWN
    notebook.run("first change", "pass")
    result = notebook.run("check", f"gangproof.{call}")
    assert result.outcome is Outcome.UNKNOWN
    assert "creates new, In[7]" in " ".join(result.warnings)


@pytest.mark.parametrize(
    "call",
    [
        "run(new)",
        "explain(new, action='take')",
        "export(new, 'tla')",
        "replay(new, {})",
        "mutants(new, generated=True)",
    ],
)
def test_an_answer_that_cannot_be_unknown_is_an_error(notebook, call):
    edit_guard(notebook)
    error = notebook.run("check", f"gangproof.{call}")
    assert isinstance(error, UserError)
    assert "creates new, In[7]" in str(error)


@pytest.mark.filterwarnings("ignore:.*has run again")
def test_assert_holds_fails(notebook):
    edit_guard(notebook)
    error = notebook.run("check", "from gangproof.testing import assert_holds\nassert_holds(new)")
    assert isinstance(error, AssertionError)
    assert "creates new, In[7]" in str(error)


@pytest.mark.parametrize("front_end", ["jupyter", "terminal"])
def test_a_duplicate_name_says_what_to_run(front_end):
    with kernel(front_end) as notebook:
        notebook.run_all(FIRST)
        message = str(notebook.run("take", TAKE.format("m", 1)))
    assert "two actions are named take" in message
    assert "creates m, In[4]" in message


@pytest.mark.parametrize(
    "change", [TAKE.format("new", 1), RULE.format("new", 2), 'new.replace_helper("fits", lambda: used() < 2)']
)
def test_a_cell_may_replace_what_it_has_declared_on_a_variation(notebook, change):
    notebook.run("first change", change)
    notebook.run("first change", change + "\n# edited")
    assert advice(notebook) == ""


def test_it_may_not_replace_what_another_cell_has_changed_since(notebook):
    notebook.run("first change", TAKE.format("new", 1))
    notebook.run("second change", 'new.add_guard("take", has_turn)')
    notebook.run("first change", TAKE.format("new", 2))
    assert "creates new, In[7]" in advice(notebook)


@pytest.mark.parametrize(
    ("definition", "use"),
    [
        ("def limit():\n    return {}", "limit()"),
        ("limit = lambda: {}", "limit()"),
        ("limits = dict(a=lambda: {})", "limits['a']()"),
        ("import functools\n@functools.cache\ndef limit():\n    return {}", "limit()"),
        ("class Box:\n    def get(self):\n        return {}\nbox = Box()", "box.get()"),
    ],
)
def test_an_edited_helper_is_noticed_however_it_is_kept(notebook, definition, use):
    notebook.run("turn", definition.format(2))
    notebook.run("first change", f'new.add_guard("take", lambda: used() < {use})')
    notebook.run("turn", definition.format(2))
    assert advice(notebook) == ""
    notebook.run("turn", definition.format(3))
    assert "creates new, In[7]" in advice(notebook)


def test_a_helper_that_its_cell_no_longer_defines_is_noticed_in_a_function(notebook):
    notebook.run("turn", "def renamed(j):\n    return held[j] == 0")
    assert "defines has_turn" in advice(notebook, "proposal")


@pytest.mark.parametrize(
    "cell",
    [
        "spec = proposal\nbuilt = gangproof.machine(spec)",
        "for spec in (lambda: gangproof.vary(m), proposal):\n    built = gangproof.machine(spec)",
        "specs = dict(last=proposal)\nbuilt = gangproof.machine(specs['last'])",
        "%%time\nbuilt = gangproof.vary(m)\ndef later():\n    return 3\nlater()",
    ],
)
def test_a_cell_that_builds_its_own_machine_may_be_edited(notebook, cell):
    notebook.run("own", cell)
    notebook.run("own", cell + "\n# edited")
    notebook.run("below", "spec = specs = None")
    assert advice(notebook, "built") == ""


def test_a_name_may_get_an_earlier_value_again(notebook):
    notebook.run("one", "rule = has_turn")
    notebook.run("two", "rule = fits")
    notebook.run("three", "rule = has_turn\nnew.add_guard('take', rule)")
    assert advice(notebook) == ""


def test_a_skipped_change_is_noticed(notebook):
    notebook.run("first change", 'new.add_guard("take", has_turn)')
    notebook.run("vary", FIRST["vary"])
    assert "Run In[13]" in advice(notebook)


def test_a_skipped_change_is_noticed_if_its_cell_was_inserted_above_the_check(notebook):
    assert advice(notebook) == ""
    notebook.run("inserted", 'new.add_guard("take", has_turn)')
    assert advice(notebook) == ""
    notebook.run("vary", FIRST["vary"])
    result = notebook.run("check", CHECKS[0])
    assert result.outcome is Outcome.UNKNOWN
    (warning,) = result.warnings
    assert "In[14]" in warning
    notebook.run_all(FIRST)  # as if the cell were below the check
    assert notebook.run("check", CHECKS[0]).outcome is Outcome.HOLDS


def test_a_run_from_the_top_that_omits_a_change_is_not_decided(notebook):
    notebook.run("first change", 'new.add_guard("take", has_turn)')
    notebook.run_all({cell: code for cell, code in FIRST.items() if cell != "first change"})
    result = notebook.run("check", CHECKS[0])
    assert result.outcome is Outcome.UNKNOWN
    assert "In[13]" in " ".join(result.warnings)
    notebook.run_all(FIRST)
    assert notebook.run("check", CHECKS[0]).outcome is Outcome.HOLDS


def test_a_change_of_a_later_machine_of_the_same_name_is_noticed(notebook):
    notebook.run("another", "new = gangproof.vary(m)")
    notebook.run("first change", 'new.add_guard("take", has_turn)')
    assert "got new from In[13]" in advice(notebook)


def test_a_cell_inside_a_cell_belongs_to_the_outer_one(notebook):
    notebook.run("first change", '%%capture\nnew.add_guard("take", has_turn)')
    assert advice(notebook) == ""
    notebook.run("first change", " ")
    assert "creates new, In[7]" in advice(notebook)


def test_a_machine_of_an_imported_module_outlives_the_cell_that_imports_it(notebook, tmp_path, monkeypatch):
    (tmp_path / "imported_gang.py").write_text("import gangproof\nbase = gangproof.vary('gang').remove('timeout')")
    monkeypatch.syspath_prepend(tmp_path)
    notebook.run("vary", "from imported_gang import base")
    notebook.run("vary", "from imported_gang import base\nnew = gangproof.vary(base)")
    assert advice(notebook) == ""


def test_colab_tells_an_edited_cell():
    with kernel("colab") as notebook:
        notebook.run_all(FIRST)
        assert notebook.run("check", CHECKS[0]).outcome is Outcome.HOLDS
        edit_guard(notebook)
        assert "creates new" in notebook.run("check", CHECKS[0]).what_to_run


@pytest.mark.parametrize("front_end", ["terminal", "console"])
def test_without_cell_ids_the_view_lists_the_changes_in_force(front_end):
    with kernel(front_end) as notebook:
        notebook.run_all(FIRST)
        edit_guard(notebook)
        result = notebook.run("check", CHECKS[0])
        assert result.outcome is Outcome.HOLDS
        assert [change.partition(":")[0] for change in result.background.changes] == ["In[13]", "In[14]"]
        for call in (CHECKS[0], "gangproof.diff(new)", "gangproof.diff(new, m)", "gangproof.prove(new)"):
            shown = notebook.run("check", call)
            for text in (shown._repr_html_(), str(shown), DisplayFormatter().format(shown)[0]["text/plain"]):
                assert all(
                    part in text for part in ("Your notebook has made these changes", *result.background.changes)
                ), call
        function = "lambda: gangproof.vary(m).add_guard('take', has_turn)"
        assert notebook.run("check", f"gangproof.check({function})").background.changes == ()
