"""Ordinary mistakes that could leave an answer green, each beside a right spec or driver that must stay green."""

import functools
import threading
from pathlib import Path

import pytest

import gangproof
from gangproof.testing import assert_holds, state_machine

SPEC = """
import enum
from model.language import *

class Job(Sort):
    "A gang."

class Phase(enum.Enum):
    WAITING = 0
    RUNNING = 1
    DONE = 2

def spec(jobs: int = 2) -> Machine:
    m = Machine("spec")
    m.sort(Job, jobs)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)

    @m.action
    def start(j: Job):
        require(phase[j] == Phase.WAITING, all_({others} for k in Job))
        phase[j] = Phase.RUNNING

    @m.action
    def finish(j: Job):
        require(phase[j] == Phase.RUNNING)
        phase[j] = Phase.DONE

    @m.always
    def one_runs():
        return count_(phase[j] == Phase.RUNNING for j in Job) <= 1

    @m.terminal
    def all_done():{mark}
        return {end}
{more}
    return m
"""
HEARTBEAT = """
    beat = m.scalar("beat", bool, init=False)

    @m.action
    def heartbeat():
        beat.next = ~beat
"""
ONLY_THE_FIRST_STARTS = "phase[k] == Phase.WAITING"


def write(
    file: Path,
    *,
    others: str = "phase[k] != Phase.RUNNING",
    end: str = "all_(phase[j] == Phase.DONE for j in Job)",
    mark: str = "",
    more: str = "",
) -> str:
    file.write_text(SPEC.format(others=others, end=end, mark=mark, more=more))
    return str(file)


@pytest.mark.extended
def test_a_heartbeat_does_not_hide_that_no_run_ends(tmp_path):
    right = write(tmp_path / "right.py", more=HEARTBEAT)
    wrong = write(tmp_path / "wrong.py", more=HEARTBEAT, others=ONLY_THE_FIRST_STARTS)
    assert gangproof.check(right)
    assert gangproof.check(wrong).outcome == "unknown"
    assert gangproof.diff(right, wrong).outcome == "unknown"
    assert gangproof.diff(wrong, right)
    assert not gangproof.sweep(wrong, {"jobs": [2]}, workers=1)
    with pytest.raises(AssertionError, match="all_done"):
        assert_holds(wrong)


@pytest.mark.parametrize(
    "change",
    [
        {"mark": "  # intended"},
        {"end": "~m.enabled(start) & ~m.enabled(finish) & all_(phase[j] == Phase.DONE for j in Job)"},
    ],
)
def test_a_spec_may_mean_to_run_for_ever(tmp_path, change):
    assert gangproof.check(write(tmp_path / "spec.py", others=ONLY_THE_FIRST_STARTS, **{"more": HEARTBEAT, **change}))


@pytest.mark.parametrize("kind", ["possible", "eventually(fairness=[weak(start), weak(finish)])"])
def test_a_property_about_other_progress_hides_no_deadlock(tmp_path, kind):
    """One job ends, so the property holds. The other never starts."""
    more = f"{HEARTBEAT}    @m.{kind}\n    def one_ends(): return any_(phase[j] == Phase.DONE for j in Job)"
    assert gangproof.check(write(tmp_path / "right.py", more=more))
    wrong = gangproof.check(write(tmp_path / "wrong.py", others=ONLY_THE_FIRST_STARTS, more=more))
    assert wrong["one_ends"].outcome == "holds"
    assert wrong.outcome == "unknown"


@pytest.mark.parametrize(
    ("ended", "outcome"),
    [
        ("(phase[j] != Phase.WAITING) | (phase[j] != Phase.RUNNING)", "unknown"),
        ("~((phase[j] == Phase.WAITING) & (jobs > 0) & (phase[j] == Phase.RUNNING))", "unknown"),
        ("(phase[j] != Phase.WAITING) & (phase[j] != Phase.RUNNING)", "holds"),
        ("~((phase[j] == Phase.WAITING) | (phase[j] == Phase.RUNNING))", "holds"),
    ],
)
def test_a_test_for_two_values_at_once_is_a_slip(tmp_path, ended, outcome):
    assert gangproof.check(write(tmp_path / "spec.py", end=f"all_({ended} for j in Job)")).outcome == outcome


@pytest.mark.extended
def test_asserting_a_proof_fails_for_a_violation_outside_the_main_properties(tmp_path):
    main = "    m.main(one_runs)\n"
    stuck = write(tmp_path / "stuck.py", others=ONLY_THE_FIRST_STARTS, more=main)
    with pytest.raises(AssertionError, match="deadlock_free"):
        assert_holds(stuck, any_values=True)
    assert_holds(stuck, any_values=True, only=["one_runs"])
    known = f"{main}    m.known_violation('deadlock_free')"
    assert_holds(write(tmp_path / "known.py", others=ONLY_THE_FIRST_STARTS, more=known), any_values=True)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("line", "outcome"), [("_a, _b = range(jobs)", "unknown"), ("if jobs != 2: raise ValueError", "holds")]
)
def test_a_value_error_of_python_itself_rejects_no_drawn_set(tmp_path, line, outcome):
    assert gangproof.check(write(tmp_path / "spec.py", more=f"    {line}"), draws=5).outcome == outcome


class OneAtATime:
    inputs = ("finish",)

    def __init__(self, jobs):
        self.waiting = [f"job{number + 1}" for number in range(jobs)]
        self.phases = dict.fromkeys(self.waiting, "WAITING")

    def events(self):
        return [("cycle",)]

    def perform(self, action, job=None):
        if action == "finish":
            self.phases[job] = "DONE"
        if not self.waiting or "RUNNING" in self.phases.values():
            return []
        started = self.waiting.pop(0)
        self.phases[started] = "RUNNING"
        return [("start", started)]

    def observed(self):
        return {f"phase[{job}]": phase for job, phase in self.phases.items()}


class RefusesThree(OneAtATime):
    def __init__(self, jobs):
        if jobs > 2:
            raise ValueError("at most two jobs")
        super().__init__(jobs)


class CrashesWithThree(OneAtATime):
    def __init__(self, jobs):
        super().__init__(jobs)
        self.slot = [0, 1, 2].index(jobs)


class ForgetsToReturn(OneAtATime):
    def observed(self):
        super().observed()


@pytest.mark.extended
@pytest.mark.parametrize(("driver", "outcome"), [(RefusesThree, "passed"), (CrashesWithThree, "violated")])
def test_a_value_error_of_python_itself_is_a_crash_of_the_driver(tmp_path, driver, outcome):
    assert gangproof.fuzz_driver(write(tmp_path / "spec.py"), driver, draws=4, inputs=600).outcome == outcome


def test_observed_without_a_return_is_bad_input(tmp_path):
    with pytest.raises(gangproof.UserError, match="observed"):
        gangproof.fuzz_driver(write(tmp_path / "spec.py"), ForgetsToReturn, draws=0, inputs=50)


class ReportsNoState:
    inputs = OneAtATime.inputs
    __init__ = OneAtATime.__init__
    events = OneAtATime.events
    perform = OneAtATime.perform


@pytest.mark.parametrize(
    ("name", "member"),
    [
        ("observe", OneAtATime.observed),
        ("observed_state", property(OneAtATime.observed)),
        ("get_observation", OneAtATime.observed),
        ("obsreved", OneAtATime.observed),
        ("urgent_actions", ("start",)),
        ("observe", lambda self: self.scheduler.observe()),
        ("urgent_actions", property(lambda self: self.scheduler.urgent_actions)),
        ("observed", property(lambda self: None)),
    ],
)
def test_a_misnamed_member_of_a_driver_is_bad_input(tmp_path, name, member):
    driver = type("Driver", (ReportsNoState,), {name: member})
    with pytest.raises(gangproof.UserError, match=name):
        gangproof.fuzz_driver(write(tmp_path / "spec.py"), driver, draws=0, inputs=50)


class HasHelpers(ReportsNoState):
    def perform(self, action, job=None):
        self.observe()
        return super().perform(action, job)

    def observe(self):
        self.seen = dict(self.phases)

    def observe_job(self, job):
        return self.phases[job]


@pytest.mark.extended
def test_a_pass_without_observed_says_that_no_state_was_compared(tmp_path):
    spec = write(tmp_path / "spec.py")
    blind = gangproof.fuzz_driver(spec, HasHelpers, draws=0, inputs=50)
    assert blind
    assert "observed()" in str(blind).partition("\n\n")[0]
    assert "observed()" not in str(gangproof.fuzz_driver(spec, OneAtATime, draws=0, inputs=50))


class WithHandlers(ReportsNoState):
    def events(self):
        return [*super().events(), ("urgent_tick",)]

    def perform(self, action, job=None):
        handler = getattr(self, f"on_{action}", None)
        return super().perform(action, job) if handler is None else handler()

    def on_urgent_tick(self):
        return []

    served = unserved = observers = property(lambda self: [])


@pytest.mark.extended
def test_handlers_and_ordinary_words_are_not_misnamed_members(tmp_path):
    assert gangproof.fuzz_driver(write(tmp_path / "spec.py"), WithHandlers, draws=0, inputs=50)


class WithAWorker(OneAtATime):
    def __init__(self, jobs, divisor):
        super().__init__(jobs)
        self.divisor = divisor

    def perform(self, action, job=None):
        worker = threading.Thread(target=lambda: 1 // self.divisor)
        worker.start()
        worker.join()
        return super().perform(action, job)


@pytest.mark.parametrize(("divisor", "outcome"), [(1, "passed"), (0, "violated")])
def test_a_crash_in_a_thread_of_the_driver_fails_the_test(tmp_path, divisor, outcome):
    hook = threading.excepthook
    driver = functools.partial(WithAWorker, divisor=divisor)
    result = gangproof.fuzz_driver(write(tmp_path / "spec.py"), driver, draws=0, inputs=50)
    assert result.outcome == outcome
    assert ("ZeroDivisionError" in str(result)) == (divisor == 0)
    assert (Path(__file__).name in str(result).partition("\n\n")[0]) == (divisor == 0)
    assert threading.excepthook is hook


def test_a_crash_in_a_thread_fails_a_state_machine(tmp_path):
    def make():
        system = WithAWorker(2, divisor=0)
        system.perform("finish", "job1")
        return system

    hook = threading.excepthook
    with pytest.raises(ZeroDivisionError):
        state_machine(write(tmp_path / "spec.py"), make)()
    assert threading.excepthook is hook


def test_a_state_machine_is_not_blamed_for_the_thread_of_an_earlier_test(tmp_path, monkeypatch):
    passed_on = []
    monkeypatch.setattr(threading, "excepthook", passed_on.append)
    machine_class = state_machine(write(tmp_path / "spec.py"), lambda: OneAtATime(2))
    may_crash = threading.Event()
    stranger = threading.Thread(target=lambda: may_crash.wait() // 0, daemon=True)
    stranger.start()
    run = machine_class()
    may_crash.set()
    stranger.join()
    run.compare("later")
    run.teardown()
    assert [crash.thread for crash in passed_on] == [stranger]


@pytest.mark.parametrize(("jobs", "outcome"), [(2, "passed"), (1, "violated")])
def test_a_value_that_partial_binds_reaches_the_driver(tmp_path, jobs, outcome):
    class Urgent(OneAtATime):
        urgent = ("start",)

    driver = functools.partial(Urgent, jobs=jobs)
    assert gangproof.fuzz_driver(write(tmp_path / "spec.py"), driver, draws=0, inputs=50).outcome == outcome


def test_a_change_that_a_slip_of_the_old_spec_leaves_undecided_names_that_slip(tmp_path):
    old = write(tmp_path / "old.py", more="    def forgotten():\n        return True\n")
    changed = gangproof.diff(old, write(tmp_path / "new.py", others=ONLY_THE_FIRST_STARTS))
    assert changed.outcome == "unknown"
    headline = " ".join(str(changed).partition("UNKNOWN")[2].partition("\n\n")[0].split())
    assert "old.py:" in headline
