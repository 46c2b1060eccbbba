"""A counterexample says why it violates its property, and a run answers questions about helpers and properties."""

import json
import pickle
from pathlib import Path

import pytest

import gangproof
from gangproof.cli import run as command
from gangproof.runtime.errors import UserError
from model.language import Machine, Sort, after, all_, implies, ite, one_of, require, share, sum_
from model.results.errors import QueryError
from model.results.trace import Quantity
from specs.registry import SHIPPED, mutants
from tests.helpers.samples import example_count

HERE = Path(__file__)


class Job(Sort):
    pass


def slots(most: int = 5):
    m = Machine("slots")
    m.sort(Job, 2)
    weight = m.constant("weight", Job, [1, 2])
    pods = m.variable("pods", Job, range(4), init=0)
    spare = m.scalar("spare", range(3), init=one_of(0, 2))
    last = m.element("last", Job)

    def total():
        return sum_(pods[j] for j in Job)

    def has(j, count):
        return pods[j] >= count

    def latest():  # intended
        return pods[last]

    @m.action
    def grow(j: Job):
        require(pods[j] < 3, total() < most)
        pods[j] += 1
        last.next = j

    @m.always
    def quota():
        return implies(spare == 2, total() <= 4)

    @m.always
    def fair():
        return all_(share(pods[j], weight[j]) <= share(pods[k] + 2, weight[k]) for j in Job for k in Job)

    @m.step
    def slow():
        return after(total()) + total() <= 6

    @m.leads_to(fairness=[m.progress()])
    def served(j: Job):
        return has(j, 1), has(j, 3)

    return m


def reasons(verdict):
    return [each.text for each in verdict.trace.evidence.reasons]


@pytest.mark.extended
def test_the_values_that_violate_a_property():
    found = gangproof.check(slots)
    last = found["quota"].trace.last
    terms = f"total() = 5, made up of {last['pods[job1]']} for pods[job1], {last['pods[job2]']} for pods[job2]"
    assert reasons(found["quota"]) == ["total() = 5, which is more than 4", terms, "spare = 2"]
    assert found["quota"].trace.evidence.quantities == (Quantity("total()", (0, 1, 2, 3, 4, 5), ">", "4", (4,) * 6),)
    assert reasons(found["fair"])[0].endswith(": 2 is more than 1")
    assert "pods[job1]" in reasons(found["fair"])[0]
    assert reasons(found["slow"])[0] == "after(total()) + total() = 7, which is more than 6"
    assert reasons(found["deadlock_free"])[0].endswith("total() = 5, which is not less than most = 5")
    assert reasons(found["served"])[0].endswith("= 2, which is less than 3")
    assert pickle.loads(pickle.dumps(found["quota"])).trace.evidence == found["quota"].trace.evidence


@pytest.mark.extended
@pytest.mark.parametrize(
    "line", ["check {} --property=quota", "prove {} --only=quota", "diff {0} {0} --old most=1 --property=quota"]
)
def test_text_and_json_have_them(line, capsys):
    words = line.format(f"{HERE}:slots").split()
    assert command(words) == 1
    assert "total() = 5, which is more than 4" in capsys.readouterr().out
    assert command([*words, "--json"]) == 1
    answer = json.loads(capsys.readouterr().out)
    holder = next(each for each in answer["properties"] if each["name"] == "quota") if "edits" in answer else answer
    assert holder["evidence"]["reasons"][0] == {"depth": 0, "text": "total() = 5, which is more than 4"}


def test_a_chart_names_the_actions_and_draws_the_quantity():
    chart = (
        gangproof.check(slots)["quota"]
        .trace._repr_html_()
        .partition('<table class="gantt"')[2]
        .partition("</table>")[0]
    )
    assert chart.count("<span>grow") == 5
    assert chart.count("<i style") == 6


def test_a_property_that_is_too_large_to_interpret_has_no_evidence():
    m = Machine("chain")
    cells = [m.scalar(f"x{i}", range(2), init=0) for i in range(60)]

    @m.action
    def flip():
        cells[0].next = 1 - cells[0]

    @m.always
    def largest():
        best = cells[0] + 0
        for x in cells[1:]:
            best = ite(x > best, x, best)
        return best < 1

    trace = gangproof.check(m)["largest"].trace
    assert (len(trace), trace.evidence) == (1, None)


@pytest.mark.extended
@pytest.mark.parametrize(
    "spec", [pytest.param(each, marks=[] if each == "gang" else pytest.mark.slow) for each in SHIPPED]
)
def test_every_counterexample_of_a_mutant_has_evidence(spec):
    for mutant in mutants(spec)[: example_count(5, full=12)]:
        for each in gangproof.check(mutant.make(), max_states=20_000, coverage=False).properties:
            if each.outcome is gangproof.Outcome.VIOLATED:
                assert each.trace.evidence.reasons or each.name.endswith("_is_well_defined"), (mutant.name, each.name)


def test_a_page_never_replaces_the_spec():
    with pytest.raises(UserError, match="overwritten"):
        gangproof.check(slots, html=HERE)
    with pytest.raises(UserError, match="overwritten"):
        gangproof.diff(slots, slots, html=HERE)


def test_a_run_evaluates_helpers_and_properties():
    start = gangproof.run(slots, start="spare == 2")
    run = start.do("grow", "job1").do("grow", "job1").do("grow", "job2")
    state = gangproof.vary(run.machine).state
    assert [run.value(each) for each in ("total()", "total", "latest()", state.total)] == [3, 3, 1, 3]
    assert [run.value("has(job1, 2)"), run.value(state.has, "job2", 2), run.value("has", "job2", 1)] == [
        True,
        False,
        True,
    ]
    assert run.value("count(has(j, 1) for j in Job) + total()") == 5
    assert run.value(lambda j: state.pods[j] + 1, "job1") == 3
    assert [run.value(each) for each in ("quota", "slow", "deadlock_free")] == [True] * 3
    assert [start.value("fair"), run.value("fair"), run.value(state.fair)] == [True, False, False]
    end = run.do("grow", "job2").do("grow", "job1")
    assert [end.value(each) for each in ("quota", "not quota", state.slow, "deadlock_free")] == [
        False,
        True,
        False,
        False,
    ]
    assert "total() = 5, which is more than 4" in repr(end)
    for question in (
        "latest()",
        "slow",
        "served",
        "has(job1)",
        "has(1, job1)",
        "grow(job1)",
        "slots()",
        "reasons(1)",
        7,
    ):
        with pytest.raises(QueryError):
            start.value(question)


def test_helpers_of_bundled_specs_have_values():
    assert gangproof.run("gang").value("used(node1)") == 0
    assert gangproof.run("coscheduling").value("is_done(gang1)") is False
    assert gangproof.explain("gang", state="total() == 2").reached.trace.last


def test_a_reviewer_clicks_through_a_run():
    explorer = gangproof.run(slots, most=1).explore()
    assert [each.description for each in explorer.buttons.children] == ["grow(job1)", "grow(job2)"]
    assert (explorer.back.disabled, explorer.why.options) == (True, ())
    explorer.buttons.children[1].click()
    assert (explorer.run.state["pods[job2]"], explorer.buttons.children) == (1, ())
    explorer.why.value = "grow(job1)"
    assert "total() = 1, which is not less than most = 1" in explorer.answer.value
    explorer.back.click()
    assert (len(explorer.run), explorer.answer.value) == (0, "")


def test_sweep_takes_parameters_as_keywords():
    assert [each.parameters for each in gangproof.sweep(slots, {"most": 1}, most=[2]).points] == [
        {"most": "1"},
        {"most": "2"},
    ]
    with pytest.raises(UserError, match="no parameter 'mots'"):
        gangproof.sweep(slots, mots=[1])
