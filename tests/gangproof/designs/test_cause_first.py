"""A violation has its property, its steps and its values, and the evidence names only what is to blame."""

import re

import pytest

import gangproof
from gangproof.cli import run
from model.language import Machine, Sort, all_, any_, implies, require
from model.results.verdict import Outcome
from tests.helpers.gangproof.command_line import answer


class Job(Sort):
    """A gang."""


def printed(capsys, *arguments):
    run(["check", *arguments])
    return capsys.readouterr().out.splitlines()


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "arguments", ["ray edition=design --property releases_before_launches", "yunikorn queues=two_leaves"]
)
def test_the_steps_are_on_the_first_screen_and_the_values_follow(arguments, capsys):
    lines = printed(capsys, *arguments.split())
    (values,) = [number for number, line in enumerate(lines) if line.startswith("After step ")]
    (step,) = [number for number, line in enumerate(lines) if line.lstrip().startswith("1  ")]
    assert step < min(24, values)


def test_only_changed_parameters_are_shown_unless_all_are_asked_for(capsys):
    assert printed(capsys, "gang", "quota=2", "apps=2")[0] == "spec: gang quota=2 (models no particular scheduler)"
    verbose = printed(capsys, "gang", "quota=2", "--verbose")
    assert verbose[0].startswith("spec: gang apps=2 size=2 nodes=2 capacity=2 quota=2 (models no particular")
    assert any(line.startswith("node_capacity") for line in verbose)


@pytest.mark.extended
def test_the_defaults_are_those_of_the_edition():
    verdict = gangproof.check("yunikorn", edition="current", apps=1, size=3, max_states=10)
    assert verdict.changed_parameters == {"edition": "current", "size": 3}


def small_gang():
    """No gang fits the quota, so none ever runs."""
    new = gangproof.vary("gang", quota=1)
    s = new.state

    @new.always
    def one_placeholder_at_most():
        return all_(s.reserved(a) <= 1 for a in s.App)

    return new


def test_own_properties_can_be_checked_without_the_vacuous_inherited_ones():
    whole = gangproof.check(small_gang())
    assert (whole.outcome, whole.inherited.own_properties_hold) == (Outcome.VACUOUS, ("one_placeholder_at_most",))
    assert gangproof.check(small_gang(), only=whole.inherited.own_properties_hold).outcome is Outcome.HOLDS


def test_an_own_property_that_is_vacuous_is_not_said_to_hold():
    new = small_gang()
    s = new.state

    @new.always
    def running_gangs_have_no_placeholder():
        return all_(implies(s.state[a] == s.AppState.RUNNING, s.reserved(a) == 0) for a in s.App)

    assert gangproof.check(new).inherited.own_properties_hold == ()


def test_an_edited_action_must_fire_also_with_only():
    new = small_gang()
    new.add_guard("finish", lambda a: new.state.held(a) > 0)
    verdict = gangproof.check(new, only="one_placeholder_at_most")
    assert (verdict.outcome, verdict.never_fired) == (Outcome.VACUOUS, ("finish",))


@pytest.mark.extended
def test_only_reports_a_violation_that_it_leaves_out(capsys):
    arguments = ["yunikorn", "queues=two_leaves", "--only", "node_capacity"]
    status, found, _ = answer(capsys, "check", *arguments)
    assert status == 0
    assert "no_starving_gangs" in [result["name"] for result in found["left_out"] if result["verdict"] == "violated"]
    assert "no_starving_gangs" in " ".join(printed(capsys, *arguments))
    assert run(["check", "gang", "--only", "misspelt"]) == 2


def shrinking(goal, exclusive=False):
    """After a node is lost, the large job cannot run. With ``exclusive``, no job runs after another."""
    m = Machine("shrinking")
    m.sort(Job, names=["small", "large"])
    size = m.constant("size", Job, [1, 3])
    done = m.variable("done", Job, bool, init=False)
    nodes = m.scalar("nodes", range(4), init=3)

    @m.action
    def run(j: Job):
        require(~done[j], size[j] <= nodes, ~any_(done[k] for k in Job) | (not exclusive))
        done[j] = True

    @m.action
    def lose_node():
        require(nodes == 3, not exclusive)
        nodes.next = 2

    @m.possible
    def all_can_end():
        return goal(done)

    return m


@pytest.mark.parametrize(
    "goal", [lambda done: all_(done[j] for j in Job), lambda done: ~any_(~done[j] for j in Job)], ids=["all", "not any"]
)
def test_the_evidence_of_a_lost_goal_blames_only_the_job_that_cannot_run(goal):
    evidence = gangproof.check(shrinking(goal))["all_can_end"].trace.evidence
    assert [reason.text for reason in evidence.reasons] == ["done[large] is false"]


def test_no_job_is_blamed_if_each_can_run_but_not_both():
    machine = shrinking(lambda done: all_(done[j] for j in Job), exclusive=True)
    assert "done[" not in str(gangproof.check(machine)["all_can_end"].trace.evidence.reasons)


def test_the_picture_of_a_variation_has_its_variables_and_marks_those_that_the_property_reads():
    new = gangproof.vary("gang")
    tries = new.variable("tries", new.state.App, range(3), init=0)
    seen = new.scalar("seen", bool, init=False)

    @new.extend("allocate")
    def count(a):
        tries[a] += 1
        seen.next = True

    @new.always
    def one_try():
        return all_(tries[a] <= 1 for a in new.state.App)

    trace = gangproof.check(new)["one_try"].trace
    assert trace.illustration.scenes[-1].values == {"tries": "tries[app1] = 2, tries[app2] = 0", "seen": "seen = true"}
    assert trace.illustration.read == {"tries"}
    assert "tries[app1] = 2" in trace.svg()


@pytest.mark.slow
def test_manifests_say_first_that_they_leave_out_the_change_of_a_variation(tmp_path):
    plain = gangproof.check("yunikorn", queues="two_leaves", manifests=tmp_path / "plain").manifests
    new = gangproof.vary("yunikorn", queues="two_leaves")
    finished = new.scalar("has_finished", bool, init=False)

    @new.extend("finish_pod")
    def note():
        finished.next = True

    varied = gangproof.check(new, manifests=tmp_path / "varied").manifests
    assert varied.summary.endswith(plain.summary)
    assert "finish_pod" in varied.summary.removesuffix(plain.summary)


def test_a_property_without_a_docstring_is_quoted_with_its_line():
    def counter() -> Machine:
        m = Machine("counter")
        count = m.scalar("count", range(3), init=0)

        @m.action
        def add():
            require(count < 2)
            count.next = count + 1

        @m.always
        def stays_small():
            return count < 2

        return m

    text = " ".join(str(gangproof.check(counter)).split())
    assert re.search(r"The property says: count < 2 \(test_cause_first\.py:\d+\)", text)
    assert "because, before this step, count = 1," in text


@pytest.mark.extended
def test_a_vacuous_bundled_spec_gives_the_numbers_and_asks_for_no_edit():
    text = " ".join(str(gangproof.check("reservation", quota=2, capacity=3)).split())
    assert "= 3, which is more than quota = 2" in text
    assert "m.excuse" not in text
