"""Real schedulers depend on chance, create elements, and run as programs. None of that may change an answer."""

import io
import json
import random
import shlex
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest

import gangproof
from model.driving.runs import FailureKind
from model.language import Machine, Sort, all_, require

pytestmark = pytest.mark.extended


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


class Record(Sort):
    pass


def records(count: int = 2) -> Machine:
    m = Machine("records")
    m.sort(Record, count)
    is_open = m.variable("is_open", Record, bool, init=False)
    tries = m.variable("tries", Record, range(2), init=0)

    @m.action
    def create(r: Record):
        require(~is_open[r])
        is_open[r] = True

    @m.action
    def fail(r: Record):
        require(is_open[r])
        is_open[r] = False

    @m.action
    def give_up(r: Record):
        require(tries[r] == 1)
        tries[r] = 0

    @m.terminal
    def idle():
        return all_(~is_open[r] for r in Record)

    return m


def ticking(reply, observed=lambda ticks: {"tries[record1]": 0}):
    """Return a driver whose steps are a function of the number of ticks so far."""

    class Ticking:
        events = (("tick",), ("noise",))
        ticks = 0

        def perform(self, event):
            self.ticks += event == "tick"
            return reply(self.ticks) if event == "tick" else []

        def observed(self):
            return observed(self.ticks)

    return Ticking


def test_a_run_that_outgrows_the_spec_ends_and_is_counted():
    driver = ticking(lambda ticks: [("create", f"record{ticks // 5}")] if ticks % 5 == 0 else [])
    result = gangproof.fuzz_driver(records, driver, inputs=2000)
    assert result.outcome == "passed"
    assert 0 < result.outgrown == gangproof.to_json(result)["outgrown"]
    assert "record3" in repr(result)


@pytest.mark.parametrize(
    "driver",
    [
        ticking(lambda _: [("create", "record1"), ("create", "record2"), ("create", "record3")]),
        ticking(lambda _: [], lambda ticks: {"is_open[record3]": True} if ticks else {}),
    ],
)
def test_a_spec_that_is_too_small_for_most_runs_is_no_pass(driver):
    result = gangproof.fuzz_driver(records, driver, inputs=200)
    assert result.outcome == "unknown"
    assert "record3" in result.reason


@pytest.mark.parametrize("step", [("fail", "record3"), ("create", "other"), ("create", "record0")])
def test_another_unknown_element_is_a_violation(step):
    assert gangproof.fuzz_driver(records, ticking(lambda _: [step]), inputs=50).failure.kind is FailureKind.VALUE


def test_a_node_that_does_not_exist_is_a_violation():
    class Phantom:
        inputs = ("submit",)

        def perform(self, _, app):
            return [("allocate", app, "node3")]

    assert gangproof.fuzz_driver("gang", Phantom, nodes=2, inputs=50).failure.kind is FailureKind.VALUE


def test_every_alternative_is_explained():
    result = gangproof.fuzz_driver(records, ticking(lambda _: [("fail|give_up", "record1")]), inputs=50)
    assert "is_open[record1]" in repr(result)
    assert "tries[record1] == 1" in repr(result)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("rate", [0.7, 0.25, 0.08])
def test_a_failure_by_chance_is_shrunk_counted_and_replayed(rate):
    chance = random.Random(1)
    flaky = ticking(lambda ticks: [("fail", "record1")] if ticks == 6 and chance.random() < rate else [])
    failure = gangproof.fuzz_driver(records, flaky, output="run.json").failure
    assert len(failure.exchanges) == 6
    assert 0 < failure.failed < failure.attempts
    for _ in range(10):
        again = gangproof.fuzz_driver(records, flaky, replay="run.json").failure
        assert 0 < again.failed < again.attempts
    assert gangproof.fuzz_driver(records, ticking(lambda _: []), replay="run.json")


def test_a_replay_does_not_pass_a_failure_that_never_repeated():
    calls = iter(range(10**6))
    once = ticking(lambda _: [("fail", "record1")] if next(calls) == 3 else [])
    assert not gangproof.fuzz_driver(records, once, output="run.json").failure.failed
    assert gangproof.fuzz_driver(records, once, replay="run.json").outcome == "unknown"


@pytest.mark.parametrize("failures", [1, 2, 5, 7])
def test_the_time_limit_keeps_the_shortest_failure(failures, monkeypatch):
    lengths = []

    class Late(ticking(lambda ticks: [("fail", "record1")] if ticks == 12 else [])):
        sent = 0

        def perform(self, event):
            self.sent += 1
            if steps := super().perform(event):
                lengths.append(self.sent)
            return steps

    clock = SimpleNamespace(perf_counter=lambda: 1000 * (len(lengths) >= failures))
    monkeypatch.setattr("gangproof.runtime.deadline.time", clock)
    failure = gangproof.fuzz_driver(records, Late, time_limit=500).failure
    assert len(failure.exchanges) == min(lengths)


def test_overlapping_calls_restore_the_standard_streams(monkeypatch):
    streams = io.StringIO(), io.StringIO()
    monkeypatch.setattr(sys, "stdout", streams[0])
    monkeypatch.setattr(sys, "stderr", streams[1])
    first_began, second_began, first_ended = (threading.Event() for _ in range(3))

    def fuzz(began, waits_for):
        def reply(_):
            began.set()
            assert waits_for.wait(30)

        return gangproof.fuzz_driver(records, ticking(reply), inputs=20)

    with ThreadPoolExecutor(2) as pool:
        first = pool.submit(fuzz, first_began, second_began)
        first_began.wait(30)
        second = pool.submit(fuzz, second_began, first_ended)
        assert first.result()
        first_ended.set()
        assert second.result()
    assert (sys.stdout, sys.stderr) == streams


STUCK = """
import json, os, subprocess, time
children = [subprocess.Popen(["sleep", "60"], **how) for how in ({}, {"process_group": 0}, {"start_new_session": True})]
with open("pids.new", "w") as file:
    json.dump([os.getpid(), *(child.pid for child in children)], file)
os.rename("pids.new", "pids.json")
time.sleep(60)
"""
CALLER = """
import sys
from reference.external.program import Program, ProgramProcess
process = ProgramProcess(Program.parse(sys.argv[1]), {})
sys.stdin.readline()
process.close()
"""


def becomes_true(condition):
    deadline = time.monotonic() + 30
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.05)
    return condition()


def has_ended(pid):
    try:
        return psutil.Process(pid).status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("ending", [signal.SIGKILL, None])
def test_a_program_and_its_children_end_with_their_caller(ending):
    Path("stuck.py").write_text(STUCK)
    command = [sys.executable, "-c", CALLER, f"{shlex.quote(sys.executable)} -S stuck.py"]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as caller:
        assert becomes_true(Path("pids.json").exists)
        if ending:
            caller.send_signal(ending)
    pids = json.loads(Path("pids.json").read_text())
    assert becomes_true(lambda: all(map(has_ended, pids)))
