"""`diff` reports what a change does to the properties, and the shortest run that only one side allows."""

import json
from collections import deque

import jsonschema
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from junitparser import JUnitXml

import gangproof
from gangproof import Outcome, cli
from gangproof.commands.schemas import FOLDER
from model.language import Machine, choose, ite, one_of, require
from model.semantics import Semantics
from specs.registry import SHIPPED, mutants
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

SPECS = """
import enum
import gangproof
from model.language import *
class Job(Sort): pass
class Phase(enum.Enum):
    WAITING = 0
    BINDING = 1
    RUNNING = 2
class Status(enum.Enum):
    BUSY = 0
    IDLE = 1
def abstract(jobs: int = 2) -> Machine:
    m = Machine("abstract")
    m.sort(Job, jobs)
    status = m.variable("status", Job, Status, init=Status.IDLE)
    @m.action
    def toggle(j: Job):
        require(others_idle=all_((k == j) | (status[k] == Status.IDLE) for k in Job))
        status[j] = ite(status[j] == Status.IDLE, Status.BUSY, Status.IDLE)
    @m.always
    def alone(): return count_(status[j] == Status.BUSY for j in Job) <= 1
    return m
def concrete(jobs: int = 2, locked: bool = True) -> Machine:
    m = Machine("concrete")
    m.sort(Job, jobs)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
    @m.action
    def bind(j: Job):
        require(phase[j] == Phase.WAITING)
        if locked:
            require(all_(phase[k] == Phase.WAITING for k in Job))
        phase[j] = Phase.BINDING
    @m.action
    def start(j: Job):
        require(phase[j] == Phase.BINDING)
        phase[j] = Phase.RUNNING
    @m.action
    def stop(j: Job):
        require(phase[j] == Phase.RUNNING)
        phase[j] = Phase.WAITING
    return m
unlimited = gangproof.vary("gang").drop_guard("allocate", "quota")
"""
BUSY = "status[j] = ite(phase[j] == RUNNING, BUSY, IDLE)"


@pytest.fixture
def command(tmp_path, monkeypatch, capsys):
    (tmp_path / "s.py").write_text(SPECS)
    monkeypatch.chdir(tmp_path)

    def run(*words):
        status = cli.run(["diff", *words])
        output = capsys.readouterr()
        return status, output.out + output.err

    return run


def test_each_kind_of_change_is_reported():
    broken = gangproof.vary("gang").drop_guard("allocate", "quota")
    worse, better = gangproof.diff(broken), gangproof.diff(broken, broken.base)
    assert (worse.outcome, worse.broke) == (Outcome.VIOLATED, ("quota_never_exceeded",))
    assert (better.outcome, better.healed) == (Outcome.HOLDS, ("quota_never_exceeded",))
    assert gangproof.diff(broken, broken).outcome is Outcome.HOLDS
    assert (worse.only_old.outcome, len(worse.only_new.trace)) == (
        Outcome.HOLDS,
        len(worse["quota_never_exceeded"].new.trace),
    )
    gone = gangproof.diff(gangproof.vary("gang").remove("node_capacity"))
    assert (gone.outcome, gone.disappeared) == (Outcome.VACUOUS, ("node_capacity",))
    idle = gangproof.diff(gangproof.vary("gang").remove("replace"))
    assert "every_app_finishes" in idle.became_vacuous
    assert gangproof.diff("gang", "gang", max_states=10).outcome is Outcome.UNKNOWN


def test_a_redefined_property_is_also_checked_as_it_was():
    new = gangproof.vary("gang")

    @new.always
    def quota_never_exceeded():
        return new.state.total() <= 4

    assert (gangproof.diff(new).outcome, gangproof.diff(new)["quota_never_exceeded"].is_redefined) == (
        Outcome.HOLDS,
        True,
    )
    found = gangproof.diff("gang", new.drop_guard("allocate", "quota"))
    assert (found.broke, found.new.outcome) == (("quota_never_exceeded",), Outcome.HOLDS)
    assert "allocate" in str(found)
    assert gangproof.diff("gang", new_parameters={"quota": 4}).outcome is Outcome.HOLDS


def test_a_terminal_condition_does_not_hide_a_deadlock():
    new = gangproof.vary("gang").remove("finish")

    @new.terminal
    def anywhere():
        return True

    assert "deadlock_free" in gangproof.diff(new).broke


def test_a_redefinition_that_cannot_be_checked_is_not_a_pass(command, tmp_path):
    weaker = SPECS.replace("for j in Job) <= 1", "for j in Job) <= 2")
    (tmp_path / "t.py").write_text(weaker.replace('"status"', '"state"'))
    assert [command("s.py:abstract", f"{name}.py:abstract", "jobs=3")[0] for name in "st"] == [0, 4]


REPAIR = """
def changed(jobs: int = 2):
    new = gangproof.vary(abstract, jobs=jobs)
    s = new.state
    @new.always
    def alone(): return count_(s.status[j] == s.Status.BUSY for j in s.Job) <= 2
    return {}
"""


@pytest.mark.parametrize(("result", "status"), [("new", 0), ("new.drop_guard('toggle', 'others_idle')", 1)])
def test_two_files_give_the_answer_of_one(command, tmp_path, result, status):
    (tmp_path / "both.py").write_text(SPECS + REPAIR.format(result))
    (tmp_path / "repair.py").write_text("from s import *" + REPAIR.format(result))
    assert command("both.py:abstract", "both.py:changed", "jobs=3")[0] == status
    assert command("s.py:abstract", "repair.py:changed", "jobs=3")[0] == status


def test_a_copy_is_checked_against_the_statement_of_its_original(command, tmp_path):
    weaker = SPECS.replace("for j in Job) <= 1", "for j in Job) <= 2")
    (tmp_path / "t.py").write_text(weaker)
    (tmp_path / "u.py").write_text(weaker.replace("(k == j) | (status[k]", "(k != j) | (status[k]"))
    assert [command("s.py:abstract", f"{name}.py:abstract", "jobs=3")[0] for name in "tu"] == [0, 1]


def test_the_command_exits_with_1_and_writes_reports(command, tmp_path):
    status, text = command("gang", "s.py:unlimited", "--json", "--junit", "j.xml", "--sarif", "s.sarif")
    answer = json.loads(text)
    jsonschema.validate(answer, json.loads((FOLDER / "diff.json").read_text()))
    assert (status, [p["name"] for p in answer["properties"] if p["change"] == "broke"]) == (
        1,
        ["quota_never_exceeded"],
    )
    failed = [case.name for suite in JUnitXml.fromfile("j.xml") for case in suite if not case.is_passed]
    results = json.loads((tmp_path / "s.sarif").read_text())["runs"][0]["results"]
    assert failed == [each["ruleId"] for each in results] == ["quota_never_exceeded"]
    status, text = command("s.py:unlimited")
    assert status == 1
    assert max(map(len, text.splitlines())) <= 80


def test_refinement_with_a_mapping(command):
    assert command("s.py:abstract", "s.py:concrete", "jobs=3", "--map", BUSY)[0] == 0
    status, text = command("s.py:abstract", "s.py:concrete", "locked=false", "--map", BUSY, "--json")
    assert (status, [each["action"] for each in json.loads(text)["only_new"]["trace"][1:]].count("start")) == (1, 2)
    new = gangproof.vary("s.py:concrete")
    status = gangproof.vary("s.py:abstract").state.Status

    def busy(j):
        return ite(new.state.phase[j] == new.state.Phase.WAITING, status.IDLE, status.BUSY)

    assert gangproof.diff("s.py:abstract", new, mapping={"status": busy}).refines is Outcome.HOLDS
    assert command("gang", "gang", "--new", "quota=2", "--refines")[0] == 0
    assert command("gang", "gang", "--old", "quota=2", "--refines")[0] == 1


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--refines"], "must give status"),
        (["--map", "status = BUSY"], "write status[job]"),
        (["--map", "state[j] = BUSY"], "not a variable of abstract"),
        (["--map", "status[j] = phase[j] == RUNNING"], "needs a Status"),
        (["--map", "status[j] = ite(phase[k] == RUNNING, BUSY, IDLE)"], "named k"),
        (["--map", BUSY, "--map", "status[job1] = IDLE"], "twice"),
        (["--map", "status[j]"], "CELL = EXPRESSION"),
        (["nodes=2"], "neither spec has"),
        (["gang"], "found 3 specs"),
    ],
)
def test_bad_input_is_one_message(command, words, message):
    status, text = command("s.py:abstract", "s.py:concrete", *words)
    assert (status, len(text.splitlines())) == (2, 1)
    assert message in text


# ---- the search for runs, against a direct one over the interpreter

Edges = st.sets(st.tuples(*[st.integers(0, 2), st.booleans()] * 2), min_size=1, max_size=9)


def graph_machine(edges, hidden):
    """An edge is (x, h, next x, next h). Only ``x`` has the same name in both machines."""
    m = Machine("graph")
    x, h = m.scalar("x", range(3), init=0), m.scalar(hidden, bool, init=one_of(False, True))

    @m.action
    def move():
        to, flag = choose(range(3), "to"), choose(bool, "flag")
        allowed = False
        for a, b, c, d in edges:
            allowed = allowed | ((x == a) & (h == b) & (to == c) & (flag == d))
        require(allowed)
        x.next, h.next = to, flag

    return m


def shortest_difference(leader, follower):
    def successors(edges, state):
        return {edge[2:] for edge in edges if edge[:2] == state}

    starts = frozenset({(0, False), (0, True)})
    todo = deque((start, starts, 0) for start in starts)
    seen = set()
    while todo:
        state, others, length = todo.popleft()
        for after in successors(leader, state):
            matching = frozenset(t for each in others for t in successors(follower, each) if t[0] == after[0])
            if not matching:
                return length + 1
            if (after, matching) not in seen:
                seen.add((after, matching))
                todo.append((after, matching, length + 1))
    return None


@settings(max_examples=example_count(25), deadline=None)
@given(Edges, Edges, Edges)
def test_the_run_is_a_shortest_one_that_only_one_side_allows(common, a, b):
    before, after = sorted(common | a), sorted(common | b)
    old, new = graph_machine(before, "h"), graph_machine(after, "g")
    found = gangproof.diff(old, new)
    for side, machine, expected in (
        (found.only_old, old, shortest_difference(before, after)),
        (found.only_new, new, shortest_difference(after, before)),
    ):
        assert (side.trace and len(side.trace)) == expected
        assert side.trace is None or Semantics(machine).replay(side.trace) is None


@pytest.mark.extended(cases=1)
@pytest.mark.subset(16)
@pytest.mark.parametrize(("spec", "name"), [(spec, each.name) for spec in SHIPPED for each in mutants(spec)])
def test_the_property_that_a_mutant_breaks_is_named(spec, name):
    (mutant,) = [each for each in mutants(spec) if each.name == name]
    found = gangproof.diff(mutant.base(), mutant.make())
    is_goal = found.old[mutant.violated].kind == "sometimes"
    assert mutant.violated in (found.became_vacuous if is_goal else found.broke)
    assert found.only_new.trace or found.only_old.trace
