"""The answer of `diff` tells a repair from its revert, and names its cost, in every format."""

import enum
import html
import re

import pytest

import gangproof
from gangproof.commands.ci.cases import Status
from gangproof.commands.ci.suites import of_diff
from model.language import Machine, Sort, count_, in_order, local, when
from tests.helpers.specs import max_apps, spark_queue


def in_each_format(found):
    page = html.unescape(re.sub(r"<style>.*?</style>|<[^>]+>", " ", found._repr_html_(), flags=re.S))
    return [" ".join(re.sub(r"[`|\\]", "", text).split()) for text in (str(found), found.markdown(), page)]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("old", "new", "label", "status", "told"),
    [
        (
            "before",
            "after",
            "BETTER",
            0,
            r"start_driver\(job1\).*In the new spec, at step 4, enqueue\(job2\) (is blocked|cannot happen)",
        ),
        (
            "after",
            "before",
            "WORSE",
            1,
            r"start_driver\(job1\).*In the old spec, at step 4, enqueue\(job2\) (is blocked|cannot happen)",
        ),
        ("after", "repair", "HOLDS", 0, r"restart no limit 0 .*enqueue\(job1\).*bind_driver\(job1\).*enqueue\(job2\)"),
        ("after", "few_restarts", "BETTER", 0, r"before after [- ]*restart no limit 1 .*restart\(\)"),
    ],
)
def test_each_format_has_the_run_and_the_cost(old, new, label, status, told):
    found = gangproof.diff(getattr(spark_queue, old), getattr(spark_queue, new))
    assert (found.label, found.exit_status) == (label, status)
    for text in in_each_format(found):
        assert re.search(told, text)


@pytest.mark.extended
def test_a_doubt_comes_with_the_run_and_what_got_better():
    found = gangproof.diff(max_apps.after, max_apps.first_repair, apps=3, limit=1)
    assert (found.exit_status, found.leading_name) == (3, "limit_is_kept")
    assert "deadlock_free" in found.reason
    assert "To decide" in str(found)


@pytest.mark.extended
def test_a_report_has_the_run_that_is_in_doubt():
    found = gangproof.diff(max_apps.after, max_apps.first_repair, apps=3, limit=1)
    case = next(case for case in of_diff("", found).cases if case.name == "limit_is_kept")
    added = found["limit_is_kept"].failures.added
    assert (case.status, len(case.steps)) == (Status.UNKNOWN, len(added.trace))
    assert str(added.parting) in case.details


def test_the_headline_names_what_has_healed_if_a_part_of_the_change_never_runs():
    new = gangproof.vary(spark_queue.repair)
    marked = new.scalar("marked", bool, init=False)

    @new.extend("finish")
    def _(j: new.state.Job):
        with when(new.state.held[j] == 0):
            marked.next = True

    found = gangproof.diff(spark_queue.after(), new)
    assert (found.label, "fixes promises_fit" in found.reason) == ("VACUOUS", True)


@pytest.mark.extended
def test_json_has_the_trend_the_runs_and_the_figures():
    answer = gangproof.to_json(gangproof.diff(spark_queue.after, spark_queue.hasty_repair))
    change = next(change for change in answer["properties"] if change["name"] == "promises_fit")
    calls = [[step["action"] for step in change[key][1:]] for key in ("trace", "no_longer_fails")]
    assert (change["trend"], calls) == ("worse", [["enqueue", "enqueue"], ["enqueue", "bind_driver", "enqueue"]])
    assert answer["most_calls"]["finish"] == {"old": 2, "new": 2}


class Job(Sort):
    pass


class Gate(enum.Enum):
    OPEN = enum.auto()
    SNAPSHOT = enum.auto()


def cycle(gate: Gate = Gate.SNAPSHOT):
    """A cycle admits every job, or only those that fit what was free when it began."""
    m = Machine("cycle")
    m.sort(Job, 2, ordered=True)
    runs = m.variable("runs", Job, bool, init=False)

    def used():
        return count_(runs[j] for j in Job)

    @m.action
    def admit():
        room, taken = 1 - used(), local(0)
        need = local(1)
        for j in in_order(Job, where=lambda j: ~runs[j]):
            with when(taken < (2 if gate is Gate.OPEN else room)):
                runs[j] = True
                taken.next += 1
            if gate is Gate.OPEN:
                with when(need > 2):
                    taken.next += 1

    @m.always
    def quota_holds():
        return used() <= 1

    return m


@pytest.mark.extended
def test_the_answer_says_only_what_is_true_of_each_side():
    found = gangproof.diff(cycle, old_parameters={"gate": "open"})
    assert [(edit.kind, edit.name) for edit in found.edits] == [("action", "admit")]
    assert "cycle gate=open" in str(found)
    assert repr(gangproof.to_json(found)["old"]["parameters"]) == "{'gate': 1}"
    (never_entered,) = found.old.audit.never_entered
    assert not [warning for warning in found.warnings if str(never_entered) in warning]


@pytest.mark.extended
@pytest.mark.parametrize("sides", [("open", "snapshot"), ("snapshot", "open")])
def test_a_comment_has_one_run_and_no_formula(sides):
    old, new = ({"gate": gate} for gate in sides)
    comment = gangproof.diff(cycle, old_parameters=old, new_parameters=new).markdown()
    assert comment.count("| Step |") == 1
    assert "runs[job2] = true" in comment
    assert not re.search(r"used\(\)|ite\(|<=|```diff", comment)


def test_a_state_graph_takes_parameters():
    graph = gangproof.state_graph(cycle, gate="open")
    assert {"runs[job1]": True, "runs[job2]": True} in [state for _, state in graph.nodes(data="state")]
