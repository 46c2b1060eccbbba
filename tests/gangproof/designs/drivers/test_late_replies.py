"""A pause of the machine is no hang, a hang that repeats is a violation, and one that does not is no pass."""

import itertools
import shlex
import subprocess
import sys
import time
from pathlib import Path

import pytest

import gangproof
from gangproof.runtime.deadline import Deadline
from tests.helpers.gangproof.drivers import Driver

pytestmark = pytest.mark.extended

PAUSING = """
import json, os, pathlib, subprocess, sys

def pause_once():
    "Stop this process and gangproof's for longer than the timeout and its grace, as a suspended machine does."
    if not os.path.exists("paused"):
        pathlib.Path("paused").touch()
        both = f"{os.environ['TESTER']} {os.getpid()}"
        subprocess.run(f"kill -STOP {both}; sleep {os.environ['PAUSE']}; kill -CONT {both}; sleep 0.05", shell=True)

class Driver:
    inputs = ["submit"]
    def perform(self, action, app):
        pause_once()
        return [("allocate", app, "*")]

def policy(cluster):
    pause_once()
    return {}

if __name__ == "__main__":
    for request in map(json.loads, sys.stdin):
        if "action" in request:
            answer = {"steps": Driver().perform(request["action"], *request["arguments"])}
        elif "start" in request:
            answer = {"inputs": Driver.inputs}
        else:
            answer = {"placements": list(policy(request))}
        print(json.dumps(answer), flush=True)
"""
PROGRAM = repr(f"exec:{shlex.quote(sys.executable)} -S mine.py")
OF_A_DRIVER = "fuzz_driver('gang', {}, draws=0, inputs=20, options=options)"
OF_A_POLICY = "fuzz({}, clusters=3, options=options)"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.extended(only=["program of a driver"])
@pytest.mark.parametrize(
    ("call", "pause"),
    [
        (OF_A_DRIVER.format("mine.Driver"), 1.5),
        (OF_A_DRIVER.format("'mine.py'"), 4.5),
        (OF_A_DRIVER.format(PROGRAM), 1.5),
        (OF_A_POLICY.format("mine.policy"), 1.5),
        (OF_A_POLICY.format("'mine.py:policy'"), 4.5),
        (OF_A_POLICY.format(PROGRAM), 1.5),
    ],
    ids=["driver", "file of a driver", "program of a driver", "policy", "file of a policy", "program of a policy"],
)
def test_a_pause_does_not_change_the_answer(call, pause):
    Path("mine.py").write_text(PAUSING)
    script = f"""
import os, gangproof, mine
os.environ.update(TESTER=str(os.getpid()), PAUSE="{pause}")
options = {{"timeout": 1}}
paused, undisturbed = (gangproof.{call} for _ in range(2))
assert paused.exit_status == undisturbed.exit_status != 1, paused
assert "did not answer" not in str(paused), paused
"""
    # In a session of its own, because a shell would take the stopped process for a suspended job.
    done = subprocess.run(
        [sys.executable, "-c", script], capture_output=True, text=True, check=False, start_new_session=True
    )
    assert done.returncode == 0, done.stderr
    assert Path("paused").exists()


def hanging(member, hangs, seconds=600):
    """Return a driver whose method ``member`` hangs if ``hangs`` is true of the number of the call."""
    calls = itertools.count()

    class Hanging(Driver):
        def __init__(self, size, nodes, capacity, quota):
            super().__init__(size, nodes, capacity, quota)
            self.wait("start")

        def perform(self, *call):
            self.wait("perform")
            return super().perform(*call)

        def wait(self, name):
            if name == member and hangs(next(calls)):
                time.sleep(seconds)

    return Hanging


@pytest.mark.extended(only=["every start", "rarely"])
@pytest.mark.parametrize(
    ("member", "hangs", "outcome"),
    [
        ("start", lambda call: call == 0, "unknown"),
        ("start", lambda _: True, "violated"),
        ("perform", lambda call: call == 5, "unknown"),
        ("perform", lambda call: call >= 5, "violated"),
        ("perform", lambda call: call % 500 == 5, "violated"),
    ],
    ids=["one start", "every start", "one input", "the same input again", "rarely"],
)
def test_the_hang_of_a_driver_must_show_again(member, hangs, outcome):
    result = gangproof.fuzz_driver("gang", hanging(member, hangs), apps=3, inputs=1500, options={"timeout": 0.3})
    assert result.outcome == outcome
    assert f"did not answer in {0.3 if outcome == 'unknown' else 1.2} s" in " ".join(str(result).split())


@pytest.mark.extended(only=["always"])
@pytest.mark.parametrize("is_late", [lambda call: call in (0, 1), lambda _: True], ids=["twice", "always"])
def test_a_reply_that_is_only_late_is_no_violation(is_late):
    driver = hanging("perform", is_late, seconds=0.7)
    assert gangproof.fuzz_driver("gang", driver, apps=3, inputs=300, options={"timeout": 0.5}).outcome == "unknown"


def test_a_time_limit_does_not_hide_a_hang(monkeypatch):
    def uses_up_the_time(_):
        monkeypatch.setattr(Deadline, "left", 0)
        return True

    driver = hanging("perform", uses_up_the_time)
    assert gangproof.fuzz_driver("gang", driver, apps=3, options={"timeout": 0.3}).outcome == "violated"


@pytest.mark.parametrize(("hangs", "status"), [({2}, 3), ({2, 3}, 1), (range(2, 1000, 10), 1)], ids=str)
def test_the_hang_of_a_policy_must_show_again(hangs, status):
    def policy(_):
        with Path("calls").open("a") as calls:  # a fresh copy of the policy would forget a variable
            calls.write(".")
        if Path("calls").stat().st_size in hangs:
            time.sleep(600)
        return {}

    result = gangproof.fuzz(policy, clusters=30, options={"timeout": 0.3})
    assert result.exit_status == status
    assert "did not answer in 0.3 s" in " ".join(str(result).split())


STARVED = """
import os, subprocess, sys, time

class Driver:
    inputs = ["submit"]
    def perform(self, action, app):
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
        busy = "import time\\nend = time.monotonic() + 3\\nwhile time.monotonic() < end: pass"
        rival = subprocess.Popen([sys.executable, "-S", "-c", busy])
        try:
            os.nice(15)
            end = time.process_time() + 0.15
            while time.process_time() < end:
                pass
        finally:
            rival.kill()
        return [("allocate", app, "*")]
"""


@pytest.mark.slow
@pytest.mark.skipif(not Path("/proc/self/schedstat").exists(), reason="only Linux counts the wait for a processor")
def test_a_driver_that_gets_no_processor_is_no_hang():
    """It needs half of its timeout on a quiet machine."""
    Path("starved.py").write_text(STARVED)
    result = gangproof.fuzz_driver("gang", "starved.py", draws=0, inputs=3, options={"timeout": 0.3})
    assert result.outcome == "unknown"
