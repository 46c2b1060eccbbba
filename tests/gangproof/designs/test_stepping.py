"""`run` steps through a spec, `show` lists it, and every function accepts a spec from a notebook cell."""

import linecache
import random

import pytest

import gangproof
from gangproof import Outcome, UserError
from model.semantics import Semantics
from specs.registry import SHIPPED


def test_a_run_branches_and_leaves_the_original():
    start = gangproof.run("gang").do("submit", "app1")
    left, right = start.do("allocate(app1, node1)"), start.do("allocate", "app1", "node2")
    assert [each.value("placeholders[app1, node1]") for each in (start, left, right)] == [0, 1, 0]
    assert left.at(-1).state == left.at(1).state == start.state
    assert Semantics(left.machine).replay(left.trace) is None
    left.expect("state[app1] == PENDING")
    with pytest.raises(AssertionError, match="PENDING, not RUNNING"):
        left.expect("state[app1] == RUNNING")


def test_a_step_is_enabled_exactly_if_no_guard_fails():
    run, choice = gangproof.run("gang"), random.Random(1).choice
    calls = [Semantics(run.machine).call(each) for each in Semantics(run.machine).instances]
    while run.enabled() and len(run) < 8:
        assert [call for call in calls if not run.why_not(call).failing] == run.enabled()
        run = run.do(choice(run.enabled()))


def test_a_counterexample_is_followed_in_the_spec_and_in_its_repair():
    broken = gangproof.vary("gang").drop_guard("allocate", "quota")
    found = gangproof.check(broken)["quota_never_exceeded"]
    assert gangproof.run(broken, found).violated == ("quota_never_exceeded",)
    before = gangproof.run("gang", found.trace, step=-1)
    assert before.violated == ()
    assert [each.part.text for each in before.why_not(found.trace.steps[-1].call).failing] == ["total() < 3"]
    with pytest.raises(UserError, match=f"step {len(found.trace)}: allocate.* cannot happen"):
        gangproof.run("gang", found)


@pytest.mark.parametrize(
    ("step", "message"),
    [
        (lambda run: run.do("sumbit", "app1"), "has no action sumbit"),
        (lambda run: run.do("submit", "app9"), "must be one of app1, app2"),
        (lambda run: run.do("submit", "app1", "app2"), "takes"),
        (lambda run: run.do("submit"), r"choose one of submit\(app1\), submit\(app2\)"),
        (lambda run: gangproof.run("gang", None), "trace is None"),
        (lambda run: run.at(1), "no step 1"),
        (lambda run: run.expect("reals[app1, node1]"), "expected a condition"),
    ],
)
def test_a_mistake_is_a_user_error(step, message):
    with pytest.raises(UserError, match=message):
        step(gangproof.run("gang"))


@pytest.mark.extended
def test_a_listing_resolves_parameters_and_keeps_helpers():
    def evict(**parameters):
        (part,) = [each for each in gangproof.show("volcano_reclaim", **parameters).parts if each.name == "evict"]
        return part.lines

    assert "require can_spare: ready(p, i) > 2" in evict(minimum=2)
    assert not any("can_spare" in line for line in evict(gang=False))


def test_the_definition_of_a_helper_has_the_helpers_value():
    definitions = dict(each.head.split(" = ", 1) for each in gangproof.show("gang").parts if each.kind == "helper")
    run = gangproof.run("gang").do("submit", "app1").do("allocate", "app1", "node2")
    assert [run.value(definitions["used(n)"].replace(", n]", f", {n}]")) for n in ("node1", "node2")] == [0, 1]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("spec", SHIPPED)
def test_every_bundled_spec_is_listed_within_80_columns(spec):
    listing = gangproof.show(spec)
    assert {each.name for each in gangproof.machine(spec).actions} <= {each.name for each in listing.parts}
    assert max(map(len, listing.text().splitlines())) <= 80


CELL = """
from model.language import *
from model.language.mutation import drop_guard
from specs.mutant import Mutant
class Job(Sort): pass
def spec(jobs: int = 2, slots: int = 1) -> Machine:
    m = Machine("cell")
    m.sort(Job, jobs, symmetric=True)
    runs = m.variable("runs", Job, bool, init=False)
    @m.action
    def start(j: Job):
        "<b>Starts</b>."
        require(~runs[j], count_(runs[k] for k in Job) < slots)
        runs[j] = True
    @m.action
    def stop(j: Job):
        require(runs[j])
        runs[j] = False
    @m.always
    def alone(): return count_(runs[j] for j in Job) <= 1
    return m
MUTANTS = [Mutant("greedy", "no limit", "alone", spec, (drop_guard("start", "< slots"),))]
"""


@pytest.fixture
def spec(monkeypatch):
    """A cell has no file or module, and its source is only in linecache."""
    monkeypatch.setitem(linecache.cache, "<cell-1>", (len(CELL), None, CELL.splitlines(True), "<cell-1>"))
    names = {"__name__": "__main__"}
    exec(compile(CELL, "<cell-1>", "exec"), names)  # noqa: S102
    return names["spec"]


@pytest.mark.slow
def test_every_function_accepts_a_spec_from_a_cell(spec, tmp_path):
    assert [p.verdict for p in gangproof.sweep(spec, {"slots": [1, 2]}).points] == ["holds", "violated"]
    assert [each.fate.value for each in gangproof.mutants(spec).trials] == ["caught"]
    assert gangproof.prove(spec, any_size=True).outcome is Outcome.HOLDS
    assert gangproof.prove(spec, certificate=tmp_path / "c.smt2").outcome is Outcome.HOLDS
    assert gangproof.to_json(gangproof.verify_certificate(tmp_path / "c.smt2", spec))["verdict"] == "verified"
    for given in (spec, spec(), gangproof.vary(spec)):
        assert gangproof.check(given, vacuity=True)["alone"].outcome is Outcome.HOLDS
        assert gangproof.simulate(given, walks=2).outcome is Outcome.UNKNOWN
        assert len(gangproof.state_graph(given)) == 3
        assert gangproof.explain(given, state="runs[job2]").reached.outcome is Outcome.HOLDS
        assert all("start" in gangproof.export(given, to).text for to in ("tla", "promela"))
        assert "start" in gangproof.export(given, "markdown", project=["runs[job1]"]).text
    for refused in (lambda: gangproof.sweep(spec(), {}), lambda: gangproof.mutants(spec()), lambda: gangproof.check(3)):
        with pytest.raises(UserError):
            refused()


def test_the_views_show_the_result_and_escape_the_specs_text(spec):
    new = gangproof.vary(spec).drop_guard("start", "< slots")
    run = gangproof.run(spec).do("start", "job1")
    assert "&lt;b&gt;Starts" in gangproof.show(spec)._repr_html_()
    assert "stop(job1)" in run._repr_html_()
    assert "= 1, which is not less than slots = 1" in run.why_not("start", "job2")._repr_html_()
    assert "the change breaks alone" in gangproof.diff(new)._repr_html_()


def test_show_prints_the_docstring_of_a_helper():
    new = gangproof.vary("reservation")

    def is_idle():
        """Nothing takes <room>.

        The details stay in the source.
        """
        return new.state.used() == 0

    shown = gangproof.show(new.add_guard("admit", lambda: ~is_idle() | new.state.nobody_reserves()))
    docs = {part["name"]: part["doc"] for part in gangproof.to_json(shown)["parts"]}
    assert (docs["is_idle()"], docs["used()"]) == ("Nothing takes <room>.", "")
    assert "# Nothing takes <room>." in str(shown["admit"])
    assert "Nothing takes &lt;room&gt;." in shown._repr_html_()
