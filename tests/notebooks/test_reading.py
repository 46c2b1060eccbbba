"""What a reader sees first: of an error in a cell, of a counterexample, and of a printed result."""

import re
import textwrap
from pathlib import Path

import pytest

import gangproof
import specs.ray.design
from gangproof import Outcome, UserError
from model.language import Machine, SpecError
from model.language.storage.digest import digest
from tests.helpers.notebooks.shell import kernel
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

START = """
import gangproof
from model.language import *
class Job(Sort): pass
m = Machine("slots")
m.sort(Job, 2)
held = m.variable("held", Job, range(3), init=0)
new = gangproof.vary("gang")
"""


@pytest.fixture
def shell():
    with kernel() as running:
        del running.shell.showtraceback  # the helper turns it off
        yield running.shell


@pytest.mark.parametrize(
    "cell",
    [
        "@m.always\ndef few():\n    return count_(j.name == 'big' for j in Job) <= 1  # slip",
        "@m.action\ndef take(j: Job):\n    hold[j] = 1  # slip",
        "def mine(**sizes):\n    return gangproof.vary('gang', **sizes).remove(timeout)  # slip\ngangproof.check(mine)",
        "def mine():\n    return gangproof.vary('gang').remove('timout')  # slip\ngangproof.check(mine)",
        "new.state.reservd  # slip",
        "new.add_guard('allocate')  # slip",
        "new.weaken('node_capacity', lambda: True)  # slip",
        "gangproof.show(new)['alocate']  # slip",
        "gangproof.run(new).expect('state[app1] == RUNNING')  # slip",
    ],
)
def test_an_error_shows_the_line_of_the_slip_and_none_of_ours(shell, capsys, cell):
    shell.run_cell(START, store_history=True).raise_error()
    error = shell.run_cell(cell, store_history=True).error_in_exec
    shown = capsys.readouterr().out
    assert isinstance(error, UserError)
    assert "# slip" in shown
    assert str(error).rpartition(": ")[2] in shown
    assert len(shown.splitlines()) <= 8
    assert str(ROOT) not in shown


def test_a_misspelt_option_is_named():
    with pytest.raises(UserError, match="option any_values"):
        gangproof.prove("gang", any_value=["quota"])


def test_an_error_that_the_user_has_handled_is_not_shown(shell, capsys):
    shell.run_cell("import gangproof\ntry:\n    1 / 0\nexcept ArithmeticError:\n    gangproof.machine('none')")
    assert "1 / 0" not in capsys.readouterr().out


@pytest.mark.parametrize(
    "option",
    [
        lambda spec: gangproof.prove(spec, any_size=True),
        lambda spec: gangproof.check(spec, scopes=True),
        lambda spec: gangproof.check(spec, apps=1),
        lambda spec: gangproof.sweep(spec, apps=[1, 2]),
        lambda spec: gangproof.diff(spec, scopes=True),
        lambda spec: gangproof.diff(spec, apps=1),
        gangproof.mutants,
    ],
)
def test_the_function_that_an_error_shows_builds_the_spec(option):
    base = gangproof.machine("gang", quota=2)
    with pytest.raises(UserError) as raised:
        option(gangproof.vary(gangproof.vary(base).remove("timeout")))
    _, source, advice = str(raised.value).split("\n\n")
    names = {"gangproof": gangproof}
    exec(textwrap.dedent(source), names)  # noqa: S102
    assert digest(eval(f"gangproof.machine({advice.rpartition(': ')[2]})", names).base) == digest(base)  # noqa: S307


def test_the_advice_for_a_machine_keeps_its_parameters_and_its_changes():
    built = gangproof.machine("yunikorn", policy="fair", size=(1, 2))
    with pytest.raises(UserError, match='"yunikorn", policy="fair", size=\\(1, 2\\)'):
        gangproof.check(built, scopes=True)
    with pytest.raises(UserError, match="def "):
        gangproof.check(built.remove("node_capacity"), scopes=True)


@pytest.fixture(scope="module")
def unlimited():
    return gangproof.vary("gang").drop_guard("allocate", "quota")


@pytest.mark.parametrize(
    "result",
    [
        gangproof.check,
        gangproof.diff,
        gangproof.simulate,
        lambda spec: gangproof.prove(spec, only=["quota_never_exceeded"]),
        lambda spec: gangproof.check(spec)["quota_never_exceeded"],
        lambda spec: gangproof.run(spec, gangproof.check(spec)["quota_never_exceeded"]),
    ],
)
def test_a_counterexample_has_its_sentence_then_its_picture_then_its_formula(unlimited, result):
    html = result(unlimited)._repr_html_()
    assert html.index("The queue never exceeds its quota.") < html.index("<img") < html.index("total() = 4")
    assert len(re.findall(r"violates|is violated|breaks the property", html)) == 1


def test_printed_results_have_short_lines_and_the_steps(unlimited):
    verdict = gangproof.check(unlimited)["quota_never_exceeded"]
    proof = gangproof.prove(unlimited, only=["quota_never_exceeded"])
    for result in (verdict, verdict.trace, proof, proof["quota_never_exceeded"], gangproof.simulate(unlimited)):
        assert max(map(len, str(result).splitlines())) <= 80
        assert "The queue never exceeds its quota." in " ".join(str(result).split())
        assert "allocate(app" in str(result)
    assert len(repr([verdict])) < 300


@pytest.mark.slow
def test_the_view_of_a_proof_for_any_size_says_what_is_open_and_what_is_fixed():
    proof = gangproof.prove("gang", any_size=True, only=["quota_never_exceeded"], quota=2)
    html = proof._repr_html_()
    headline = html.partition('class="lead"')[2].partition("</p>")[0]
    assert all(part in headline for part in ('class="tag holds"', "apps", "nodes"))
    assert "<td>quota_never_exceeded</td>" in html
    assert "quota=2" in html
    assert max(map(len, str(proof).splitlines())) <= 80


def counter(is_marked: bool = True):
    m = Machine("counter")
    count = m.scalar("count", range(4), init=0)

    @m.action
    def tick():
        count.next = (count + 1) % 4

    @m.always
    def below_one():
        return count < 1

    @m.always
    def below_two():
        return count < 2

    return m.known_violation(below_one) if is_marked else m


def test_a_known_violation_is_shown_last_and_keeps_its_verdict():
    assert digest(counter()) == digest(counter(is_marked=False))
    assert gangproof.check(counter, is_marked=False).leading_violation.name == "below_one"
    for result in (gangproof.check(counter), gangproof.check(gangproof.vary(counter)), gangproof.prove(counter)):
        assert result.leading_violation.name == "below_two"
        assert result.first_violation.name == "below_one"
        assert result.outcome is Outcome.VIOLATED
    with pytest.raises(SpecError, match="tick"):
        counter().known_violation("tick")


def test_an_edit_of_rays_design_is_not_hidden_by_its_known_violation(tmp_path):
    source = Path(specs.ray.design.__file__).read_text(encoding="utf-8")
    edited = source.replace("ray_stopped, drain_rejected, install_failed", "ray_stopped, install_failed")
    (tmp_path / "edited.py").write_text(edited, encoding="utf-8")
    verdict = gangproof.check(f"{tmp_path / 'edited.py'}:design", instances=2, jobs=2)
    assert verdict["releases_before_launches"].outcome is Outcome.VIOLATED
    assert verdict.leading_violation.name == "sync_is_complete"
