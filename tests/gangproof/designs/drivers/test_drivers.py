"""A driver passes only if the spec allows what it reports, and a failure is short and repeats."""

import json
import random
import shlex
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import jsonschema
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from gangproof.cli import run
from gangproof.designs.drivers.connecting import connect
from gangproof.testing import assert_conforms, state_machine
from model.conform import conform
from model.driving.runs import DriverRun, FailureKind
from model.driving.vocabulary import Vocabulary
from model.language import Machine, Sort, choose, require
from model.results.trace import named_state
from model.semantics import Fault, Semantics
from model.strategies import machines
from tests.helpers.gangproof.drivers import EXAMPLE, Driver, LostWakeUp, OverQuota
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def changed(base=Driver, **members):
    return type("Changed", (base,), members)


def fuzz(driver, inputs=300, **keywords):
    return gangproof.fuzz_driver("gang", driver, apps=3, inputs=inputs, **keywords)


@settings(max_examples=example_count(4))
@given(size=st.integers(1, 4), quota=st.integers(1, 8))
def test_a_correct_scheduler_passes(size, quota):
    result = assert_conforms("gang", Driver, apps=4, size=size, quota=quota, inputs=200)
    assert (result.inputs, sum(result.covered.values())) == (200, 200 + result.steps)


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("driver", "kind", "length"),
    [
        (OverQuota, FailureKind.STEP, 2),
        (LostWakeUp, FailureKind.URGENT, 4),
        (changed(observed=lambda _: {"reals[app1,node1]": 0}), FailureKind.STATE, 2),
        (changed(observed=lambda _: {"state[app1]": "RUNNING"}), FailureKind.STATE, 0),
        (changed(observed=lambda _: {"state[app1]": None}), FailureKind.VALUE, 0),
        (changed(perform=lambda _, action, app: [("allocate", app, None)]), FailureKind.VALUE, 1),
        (changed(perform=lambda _, action, app: [{f"state[{app}]": "NEW"}]), FailureKind.STATE, 1),
        (changed(perform=lambda *_: 1 / 0), FailureKind.CRASH, 1),
        (changed(urgent=property(lambda self: self.missing)), FailureKind.CRASH, 0),
    ],
)
def test_a_failure_is_shrunk_saved_and_shown(driver, kind, length):
    result = fuzz(driver, 3000, output="run.json")
    assert (result.failure.kind, len(result.failure.exchanges)) == (kind, length)
    assert fuzz(driver, None, replay="run.json").failure.message == result.failure.message
    jsonschema.validate(
        gangproof.to_json(result), json.loads((ROOT / "gangproof/schemas/fuzz_driver.json").read_text())
    )
    assert "violated" in result._repr_html_().lower()


@pytest.mark.parametrize(
    "members",
    [{"perform": lambda *_: [], "observed": dict}, {"perform": lambda *_: NotImplemented}, {"inputs": ("finish",)}],
)
def test_a_run_that_compares_nothing_is_vacuous(members):
    with pytest.raises(AssertionError, match="VACUOUS"):
        assert_conforms("gang", changed(urgent=(), **members), inputs=50)


def test_the_state_machine_warns_if_it_compares_nothing():
    case = state_machine("gang", type("Idle", (), {"perform": lambda *_: None, "observed": dict})).TestCase
    case.settings = settings(max_examples=example_count(2))
    with pytest.warns(UserWarning, match="nothing was compared"):
        case().runTest()


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ({"inputs": ("sumbit",)}, "sumbit"),
        ({"inputs": "submit"}, "inputs"),
        ({"inputs": None}, "no inputs"),
        ({"urgent": ("submit",)}, "submit"),
        ({"events": [("submit", "app1")]}, "event"),
        ({"perform": lambda *_: ("allocate", "app1", "node1")}, "list of tuples"),
        ({"perform": lambda *_: [("allocate", "app1")]}, r"allocate\(a, n\)"),
        ({"observed": lambda _: {"state": {}}}, r"state\[app1\]"),
        ({"__init__": lambda _, racks: None}, "racks"),
    ],
)
def test_a_slip_in_the_driver_is_bad_input(members, expected):
    with pytest.raises(gangproof.UserError, match=expected):
        fuzz(changed(**members))


def test_a_limit_is_no_pass_and_a_seed_repeats():
    assert fuzz(Driver, time_limit=0).outcome == "unknown"
    assert fuzz(Driver).covered == fuzz(Driver).covered != fuzz(Driver, seed=1).covered


@pytest.mark.parametrize("base", [Driver, OverQuota])
def test_steps_may_be_unobserved(base):
    silent = changed(base, unobserved=("allocate",), perform=lambda *call: base.perform(*call) and None)
    assert bool(fuzz(silent, nodes=1, capacity=9)) == (base is Driver)


class Job(Sort):
    """A job."""


def pool(jobs: int = 14, most: int = 14) -> Machine:
    m = Machine("pool")
    m.sort(Job, jobs)
    running = m.variable("running", Job, bool, init=False)
    count = m.scalar("count", range(jobs + 1), init=0)

    @m.action
    def start(j: Job):
        require(~running[j])
        running[j] = True
        count.next += 1

    @m.action
    def stop(j: Job):
        require(running[j])
        running[j] = False
        count.next -= 1

    @m.action
    def reset():
        count.next = 0
        for j in Job:
            running[j] = False

    @m.always
    def bounded():
        return count <= most

    return m


class Pool:
    inputs = ("start", "stop", "reset")

    def __init__(self, fails=lambda _: False):
        self.count, self.history, self.fails = 0, "", fails

    def perform(self, action, *_):
        self.count = {"start": self.count + 1, "stop": self.count - 1, "reset": 0}[action]
        self.history += {"start": "+", "stop": "-", "reset": "0"}[action]
        assert not self.fails(self.history)

    def observed(self):
        return {"count": self.count}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("fails", "length"),
    [(lambda past: past.endswith("+" * 14 + "-" * 8), 22), (lambda past: past.count("0") == 40, 40)],
    ids=["full and then drained", "a slow leak"],
)
def test_a_deep_bug_is_found(fails, length):
    assert len(gangproof.fuzz_driver(pool, Pool, options={"fails": fails}).failure.exchanges) == length


def test_a_property_is_checked_unless_it_is_ignored():
    failure = gangproof.fuzz_driver(pool, Pool, most=2).failure
    assert (failure.kind, len(failure.trace), bool(failure.trace.evidence)) == (FailureKind.PROPERTY, 3, True)
    assert_conforms(pool, Pool, most=2, ignore="bounded", inputs=200)


@pytest.mark.parametrize("forgets", [False, True])
def test_a_set_and_an_integer_are_python_values(forgets):
    def marks() -> Machine:
        m = Machine("marks")
        m.sort(Job, 3)
        seen, level = m.set("seen", Job), m.scalar("level", range(3), init=0)

        @m.action
        def mark(j: Job):
            seen.add(j)
            level.next = choose(range(3))

        return m

    class Marks:
        inputs, observed = ("mark",), None

        def perform(self, _, job, level):
            earlier = self.observed["seen"] if self.observed and not forgets else set()
            self.observed = {"seen": earlier | {job}, "level": level}

    failure = gangproof.fuzz_driver(marks, Marks, inputs=100).failure
    assert (failure and (failure.kind, len(failure.exchanges))) == ((FailureKind.STATE, 2) if forgets else None)


def test_an_input_that_leaves_a_range_is_a_violation():
    def unguarded() -> Machine:
        m = Machine("unguarded")
        count = m.scalar("count", range(3), init=0)

        @m.action
        def start():
            count.next += 1

        return m

    driver = changed(Pool, inputs=("start",))
    assert "count becomes 3" in gangproof.fuzz_driver(unguarded, driver, inputs=50).failure.message
    assert_conforms(unguarded, driver, inputs=50, ignore="values_in_range")


def test_a_failure_that_does_not_repeat_is_still_one():
    calls = iter(range(10**6))
    failure = gangproof.fuzz_driver(pool, Pool, options={"fails": lambda _: next(calls) == 30}).failure
    assert not failure.repeats


@pytest.mark.slow
@settings(max_examples=example_count(40))
@given(machines(), st.integers(0, 999))
def test_each_run_is_judged_as_conform_judges_its_log(machine, seed):
    semantics, draw = Semantics(machine), random.Random(seed)
    names = [each.name for each in machine.actions]

    class Erratic:
        events = (("tick",),)
        unobserved, urgent = ([name for name in names if draw.random() < share] for share in (0.3, 0.1))
        state = draw.choice(semantics.initial_states())

        def perform(self, _):
            enabled = [each for each in semantics.instances if semantics.is_enabled(each, self.state)]
            step = draw.choice(enabled if enabled and draw.random() < 0.9 else semantics.instances)
            if draw.random() < 0.9 and not isinstance(after := semantics.fire(step, self.state), Fault):
                self.state = after
            if step.action.name not in self.unobserved:
                yield step.action.name, *(draw.choice((value, "*")) for _, value in semantics.arguments(step))

        def observed(self):
            return {cell: value for cell, value in named_state(machine, self.state).items() if draw.random() < 0.3}

    driver, ignored = connect(Erratic, {}, {}), [each.name for each in machine.properties if draw.random() < 0.7]
    words = Vocabulary(machine, "erratic", driver.start(0), ignored)
    judged = DriverRun(words, driver, 0)
    while judged.offers and len(judged.exchanges) < 8:
        judged.send(("tick",))
    found = conform(machine, replace(words.tracker.header, records=tuple(judged.records)))
    assert semantics.replay(found.run) is None
    assert found.matched == len(judged.records) - (judged.kind not in (None, FailureKind.PROPERTY))
    assert any(each.property not in ignored for each in found.broken) == (judged.kind is FailureKind.PROPERTY)


@pytest.mark.slow
def test_the_printed_command_repeats_the_failure(capsys):
    assert run(["fuzz", "--spec", "gang", "apps=3", "--driver", f"{EXAMPLE}/driver.py:OverQuota"]) == 1
    out = capsys.readouterr().out
    assert "which is not less than" in " ".join(out.split())
    command = out.splitlines()[-1]
    variants = (command, command.replace("OverQuota", "Driver"), command.replace("apps=3", ""))
    assert [run(shlex.split(each)[1:]) for each in variants] == [1, 0, 1]
    refused = (command.replace("apps=3", "apps=4"), f"{command} --all", f"{command} --draws 5")
    assert [run(shlex.split(each)[1:]) for each in refused] == [2, 2, 2]


@pytest.mark.slow
def test_the_global_state_of_one_run_does_not_fail_another():
    Path("mine.py").write_text("""
STATE = {}
class Driver:
    inputs = ["submit"]
    def perform(self, action, app): STATE[f"state[{app}]"] = "PENDING"
    def observed(self): return STATE
""")
    assert fuzz("mine.py", 30, ignore="every_app_finishes")  # it allocates nothing


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("answer", "status"),
    [
        ("{'steps': [['allocate', request['arguments'][0], '*']]}", 0),
        ("{'steps': [['finish', 'app1']]}", 1),
        ("sys.exit(3)", 1),
        ("sys.stdin.read()", 1),
        ("{'step': []}", 2),
        ("{'error': 'no such job'}", 2),
        ("{'steps': None}", 4),
        ("{'error': ''}", 4),
    ],
)
def test_a_program_is_a_driver(answer, status):
    Path("mine.py").write_text(f"""
import json, sys
for request in map(json.loads, sys.stdin):
    print(json.dumps({{"inputs": ["submit"]}} if "start" in request else {answer}), flush=True)
""")
    driver, timeout = f"exec:{shlex.quote(sys.executable)} -S mine.py", 1 if "read" in answer else 30
    assert run(["fuzz", "--spec=gang", "--driver", driver, "--inputs=20", f"--option=timeout={timeout}"]) == status


def test_the_error_of_a_program_is_bad_input():
    Path("mine.py").write_text("""input(); print('{"error": "at most two apps"}')""")
    with pytest.raises(gangproof.UserError, match=r": at most two apps$"):
        fuzz(f"exec:{shlex.quote(sys.executable)} -S mine.py")


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("go"), reason="needs Go")
def test_the_go_example(tmp_path):
    subprocess.run(["go", "build", "-C", EXAMPLE / "go", "-o", tmp_path / "driver"], check=True)
    assert all(assert_conforms("gang", "exec:./driver", apps=4, inputs=3000).covered.values())
