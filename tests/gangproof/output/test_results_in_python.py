"""What a result says to `if`, `repr` and a terminal."""

import os
import sys

import pytest

import gangproof
from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from gangproof.cli import run
from gangproof.commands.terminal import warn
from model.language import Machine, Sort, all_, require

GANGS = tuple(Application(f"g{i}", "root.q", (TaskGroup("w", 1, Resources(vcore=1000)),)) for i in range(30))
CLUSTER = Cluster((Node("n", Resources(vcore=4000)),), QueueTree(Queue("root", children=(Queue("root.q"),))), GANGS)


class Job(Sort):
    pass


@pytest.mark.extended
def test_only_a_result_that_holds_is_true():
    broken = gangproof.vary("gang").drop_guard("allocate", "total")
    assert not gangproof.check(broken)
    assert not gangproof.check("gang", max_states=5)
    assert not gangproof.diff(broken)
    assert gangproof.check("gang")
    assert gangproof.diff("gang", "gang")


def test_a_repr_is_short_except_that_of_a_cluster():
    for result in (gangproof.check("gang"), gangproof.place(CLUSTER), gangproof.schedule(CLUSTER, "first-fit")):
        assert len(repr(result)) < 600
    assert "g29" in repr(CLUSTER)


def test_a_printed_check_names_its_outcome_and_what_does_not_hold():
    result = gangproof.check(gangproof.vary("gang", apps=3, size=3, quota=4).remove("timeout"))
    text = str(result)
    assert "apps=3" in text
    assert "VIOLATED" in text
    named = {each.name for each in result.properties if each.name in text}
    assert named == {each.name for each in result.properties if each.outcome is not gangproof.Outcome.HOLDS}
    assert "deadlock_free" in named
    assert "HOLDS" in str(gangproof.check("gang"))


def test_an_invalid_placement_has_no_negative_gap():
    result = gangproof.compare(CLUSTER, [lambda cluster: {(each.name, "w", "n"): 1 for each in GANGS}])
    assert [(each.gap, bool(each.refusals)) for each in result.comparison.policies] == [(0, True)]


@pytest.mark.parametrize("is_terminal", [False, True])
def test_an_error_is_wrapped_only_on_a_terminal(capsys, monkeypatch, is_terminal):
    monkeypatch.setattr(sys.stderr, "isatty", lambda: is_terminal)
    assert run(["fuzz", "--policy", "none-such"]) == 2
    assert (max(map(len, capsys.readouterr().err.splitlines())) <= 80) == is_terminal


@pytest.mark.parametrize(("columns", "width"), [(50, 50), (120, 120), (0, 80)])
def test_a_warning_is_as_wide_as_the_terminal(monkeypatch, columns, width):
    termios = pytest.importorskip("termios")
    reader, writer = os.openpty()
    termios.tcsetwinsize(writer, (24, columns))
    with os.fdopen(reader) as screen, os.fdopen(writer, "w") as terminal, monkeypatch.context() as patch:
        patch.setattr(sys, "stderr", terminal)
        warn(["word " * 60])
        assert width - 5 < len(screen.readline().rstrip()) <= width


def test_show_names_what_a_nested_helper_captures_and_how_data_was_declared():
    m = Machine("shown")
    m.sort(Job, 2)
    rank = m.variable("rank", Job, range(2), init=0)
    own = m.set("waiting", Job)
    m.element("head", Job)

    def is_first(j):
        def is_behind(k):
            return rank[k] >= rank[j]

        return all_(is_behind(k) for k in Job)

    @m.action
    def enter(k: Job):
        require(True, is_first(k) & True)
        own.add(k)

    lines = [line.strip() for line in gangproof.show(m).text().splitlines()]
    assert {"is_behind(k, k_2) = rank[k] >= rank[k_2]", "require is_first(k)"} <= set(lines)
    assert {"variable waiting: set of Job = {}", "variable head: Job or none = none", "waiting.add(k)"} <= set(lines)
    assert "require true" not in lines


def test_the_error_of_a_guessed_attribute_has_the_real_one():
    guesses = [
        (gangproof.check("gang"), "ok", "outcome"),
        (gangproof.schedule(CLUSTER, "first-fit"), "pods", "placement"),
        (gangproof, "verify", "check"),
    ]
    for owner, guess, real in guesses:
        with pytest.raises(AttributeError, match=f"it has .*{real}"):
            getattr(owner, guess)
