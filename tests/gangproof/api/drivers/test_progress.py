"""A scheduler that keeps stopping short of a goal does not pass, and one that declines an option does."""

import enum
import json

import pytest

import gangproof
from gangproof.api.drivers.runs import Kind
from model.language import Machine, Sort, any_, require
from tests.helpers.gangproof.drivers import Driver, LostWakeUp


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


@pytest.mark.extended
def test_a_replay_and_an_ignored_goal_are_exempt(tmp_path):
    saved = tmp_path / "run.json"
    saved.write_text(json.dumps({"gangproof": "driver-run/v1", "inputs": [["submit", "app1"]]}))
    assert gangproof.fuzz_driver("gang", Short, options={"slots": 0}, replay=saved)
    assert gangproof.fuzz_driver("gang", Short, options={"slots": 0}, inputs=100, ignore="every_app_finishes")


@pytest.mark.extended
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


@pytest.mark.extended
@pytest.mark.parametrize(
    ("steps", "missed"), [(("admit", "start", "complete"), ""), (("admit", "start"), "complete"), (("admit",), "start")]
)
def test_a_promised_step_is_required_and_an_optional_one_is_not(steps, missed):
    result = gangproof.fuzz_driver(jobs, Cycling, options={"steps": steps}, inputs=600)
    assert (result.outcome, result.missed_action) == ("vacuous" if missed else "passed", missed)


def slots(names: str, trigger: Stage | None) -> Machine:
    """``names`` are those of the step that gives a job a slot, and of the step that frees it."""
    m = Machine("slots")
    m.sort(Job, 2)
    stage = m.variable("stage", Job, Stage, init=Stage.NEW)
    free = m.scalar("free", range(3), init=2)

    def declare(name, old, new, freed):
        def move(j: Job):
            require(stage[j] == old)
            stage[j] = new
            free.next += freed

        move.__name__ = name
        m.action(move)

    start, end = names.split()
    declare("submit", Stage.NEW, Stage.QUEUED, 0)
    declare(start, Stage.QUEUED, Stage.RUNNING, -1)
    declare(end, Stage.RUNNING, Stage.DONE, 1)

    @m.sometimes
    def a_job_is_done():
        return any_(stage[j] == Stage.DONE for j in Job)

    if trigger:

        @m.leads_to(fairness=[m.progress()])
        def jobs_end(j: Job):
            return stage[j] == trigger, stage[j] == Stage.DONE

    return m


@pytest.mark.extended
@pytest.mark.parametrize(("start", "end"), [("bind", "finish"), ("finish_binding", "leave")])
def test_the_end_of_a_workload_is_known_by_its_effect(start, end):
    class Submitting:
        inputs = ("submit",)

        def __init__(self, starts):
            self.starts = starts

        def perform(self, _, job):
            return [(start, job)] if self.starts else [{"free": 2}]

    def missed(*, starts, trigger=None):
        spec = slots(f"{start} {end}", trigger)
        return gangproof.fuzz_driver(spec, Submitting, options={"starts": starts}, inputs=40).missed_action

    assert missed(starts=True) == ""
    assert missed(starts=False) == start
    assert missed(starts=True, trigger=Stage.QUEUED) == ""
    assert missed(starts=False, trigger=Stage.QUEUED) == start
    assert missed(starts=True, trigger=Stage.RUNNING) == end


@pytest.mark.extended
@pytest.mark.parametrize("base", [Driver, LostWakeUp])
def test_a_step_can_be_required_for_one_argument(base):
    class Strict(base):
        urgent = ()

        def perform(self, *call):
            return [*(super().perform(*call) or ()), ("!allocate", "app2")]

    failure = gangproof.fuzz_driver("gang", Strict, apps=3, inputs=300 if base is Driver else None).failure
    assert bool(failure) == (base is LostWakeUp)
    assert not failure or (failure.kind is Kind.URGENT and "allocate(app2, " in failure.message)
