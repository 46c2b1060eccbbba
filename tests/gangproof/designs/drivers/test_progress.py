"""A scheduler that keeps stopping short of a goal does not pass, and one that declines an option does."""

import enum
import json

import pytest

import gangproof
from model.driving.runs import FailureKind
from model.language import Machine, Sort, any_, require
from tests.helpers.gangproof.drivers import Driver, LostWakeUp

pytestmark = pytest.mark.extended


class Easygoing(Driver):
    urgent = ()


class Short(Easygoing):
    """Asks its scheduler for ``slots`` places for each gang."""

    def __init__(self, size, nodes, capacity, quota, slots):
        super().__init__(slots, nodes, capacity, quota)

    def observed(self):
        return {f"state[{app}]": "PENDING" for app in self.scheduler.slots}


@pytest.mark.parametrize(("slots", "apps"), [(0, 2), (1, 2), pytest.param(0, 20, marks=pytest.mark.slow)])
def test_a_scheduler_that_starts_no_gang_is_vacuous(slots, apps):
    result = gangproof.fuzz_driver("gang", Short, apps=apps, inputs=50 * apps, options={"slots": slots})
    assert (result.outcome, result.missed_goal, result.missed_action) == ("vacuous", "every_app_finishes", "allocate")
    assert result.missed_goal in repr(result)


def test_a_replay_and_an_ignored_goal_are_exempt(tmp_path):
    saved = tmp_path / "run.json"
    saved.write_text(json.dumps({"gangproof": "driver-run/v1", "inputs": [["submit", "app1"]]}))
    assert gangproof.fuzz_driver("gang", Short, options={"slots": 0}, replay=saved)
    assert gangproof.fuzz_driver("gang", Short, options={"slots": 0}, inputs=100, ignore="every_app_finishes")


@pytest.mark.parametrize(
    ("inputs", "size"), [(Driver.inputs, 2), (Driver.inputs, 4), (("submit",), 2), (("submit", "replace"), 2)]
)
def test_a_goal_that_the_sizes_or_the_inputs_rule_out_is_not_required(inputs, size):
    assert gangproof.fuzz_driver("gang", type("Partial", (Easygoing,), {"inputs": inputs}), size=size, inputs=150)


def test_a_driver_that_plays_one_recorded_run_is_exempt():
    class Recorded:
        events = (("next",),)

        def perform(self, _):
            self.events = ()
            return [("submit", "job1"), ("admit", "job1")]

    assert gangproof.fuzz_driver(jobs, Recorded, inputs=20)


class Job(Sort):
    """A job."""


Stage = enum.Enum("Stage", "NEW QUEUED ADMITTED RUNNING STOPPED DONE KILLED")
MOVES = {
    "submit": (Stage.NEW, Stage.QUEUED),
    "admit": (Stage.QUEUED, Stage.ADMITTED),
    "start": (Stage.ADMITTED, Stage.RUNNING),
    "kill": (Stage.RUNNING, Stage.KILLED),
    "retry": (Stage.KILLED, Stage.QUEUED),
    "stop": (Stage.RUNNING, Stage.STOPPED),
    "complete": (Stage.STOPPED, Stage.DONE),
}


def jobs() -> Machine:
    m = Machine("jobs")
    m.sort(Job, 2)
    stage = m.variable("stage", Job, Stage, init=Stage.NEW)

    def declare(name, old, new):
        def move(j: Job):
            require(stage[j] == old)
            stage[j] = new

        move.__name__ = name
        m.action(move)

    for name, (old, new) in MOVES.items():
        declare(name, old, new)

    @m.sometimes
    def a_job_is_killed():
        return any_(stage[j] == Stage.KILLED for j in Job)

    @m.leads_to(fairness=[m.progress()])
    def queued_jobs_run(j: Job):
        return stage[j] == Stage.QUEUED, stage[j] == Stage.RUNNING

    @m.leads_to(fairness=[m.progress()])
    def stopped_jobs_complete(j: Job):
        return stage[j] == Stage.STOPPED, stage[j] == Stage.DONE

    return m


class Cycling:
    """Takes one of its ``steps`` in each cycle, and never kills a job."""

    inputs = ("submit", "stop", "retry")
    events = (("cycle",),)

    def __init__(self, steps):
        self.steps = steps
        self.stages = {}

    def perform(self, action, job=None):
        if job:
            self.stages[job] = MOVES[action][1]
            return []
        due = [(step, name) for step in self.steps for name in self.stages if self.stages[name] == MOVES[step][0]]
        for step, name in due[:1]:
            self.stages[name] = MOVES[step][1]
        return due[:1]


@pytest.mark.parametrize(
    ("steps", "missed"), [(("admit", "start", "complete"), ""), (("admit", "start"), "complete"), (("admit",), "start")]
)
def test_a_promised_step_is_required_and_an_optional_one_is_not(steps, missed):
    result = gangproof.fuzz_driver(jobs, Cycling, options={"steps": steps}, inputs=600)
    assert (result.outcome, result.missed_action) == ("vacuous" if missed else "passed", missed)


def reservations(start: str, end: str, goals: list[Stage], has_picture: bool) -> Machine:
    """Both the step named ``start`` and the one named ``end`` lower a number."""
    m = Machine("reservations")
    m.sort(Job, 1)
    stage = m.variable("stage", Job, Stage, init=Stage.NEW)
    held = m.variable("held", Job, range(3), init=0)

    def declare(name, old, new, slots):
        def move(j: Job):
            require(stage[j] == old)
            stage[j] = new
            held[j] = slots

        move.__name__ = name
        m.action(move)

    def expect(goal):
        def reached():
            return any_(stage[j] == goal for j in Job)

        reached.__name__ = f"a_job_is_{goal.name.lower()}"
        m.sometimes(reached)

    def draw(s, cluster):
        cluster.gang("job1")
        cluster.pods("job1", running=s.stage["job1"] == "RUNNING")

    declare("submit", Stage.NEW, Stage.QUEUED, 0)
    declare("reserve", Stage.QUEUED, Stage.ADMITTED, 2)
    declare(start, Stage.ADMITTED, Stage.RUNNING, 1)
    if end:
        declare(end, Stage.RUNNING, Stage.DONE, 0)
    for goal in goals:
        expect(goal)
    if has_picture:
        m.picture(draw)
    return m


class Submitting:
    inputs = ("submit",)
    events = (("cycle",),)

    def __init__(self, steps):
        self.steps = steps

    def perform(self, _, job=None):
        return [(step, job) for step in self.steps if job]


@pytest.mark.parametrize("has_picture", [False, True])
@pytest.mark.parametrize(("start", "end"), [("start", ""), ("start", "finish"), ("finish_binding", "leave")])
def test_a_start_is_not_taken_for_the_end_of_a_workload(start, end, has_picture):
    spec = reservations(start, end, [Stage.RUNNING], has_picture)
    assert gangproof.fuzz_driver(spec, Submitting, options={"steps": ["reserve"]}, inputs=300).missed_action == start


@pytest.mark.parametrize(
    ("end", "goals", "has_picture", "missed"),
    [
        ("leave", [Stage.DONE], True, ""),
        ("leave", [Stage.RUNNING, Stage.DONE], False, ""),
        ("finish", [Stage.DONE], False, "finish"),
    ],
)
def test_the_end_of_a_workload_is_excused_only_with_evidence(end, goals, has_picture, missed):
    spec = reservations("start", end, goals, has_picture)
    result = gangproof.fuzz_driver(spec, Submitting, options={"steps": ["reserve", "start"]}, inputs=300)
    assert (result.outcome, result.missed_action) == ("vacuous" if missed else "passed", missed)


@pytest.mark.parametrize("base", [Driver, LostWakeUp])
def test_a_step_can_be_required_for_one_argument(base):
    class Strict(base):
        urgent = ()

        def perform(self, *call):
            return [*(super().perform(*call) or ()), ("!allocate", "app2")]

    failure = gangproof.fuzz_driver("gang", Strict, apps=3, inputs=300 if base is Driver else None).failure
    assert bool(failure) == (base is LostWakeUp)
    assert not failure or (failure.kind is FailureKind.URGENT and "allocate(app2, " in failure.message)
