"""A counterexample of a spec is VIOLATED on the code that has the flaw, and on no other."""

import json
from pathlib import Path

import pytest

import gangproof
from gangproof.cli import run
from model.language import Machine, Sort, after, all_, count_, require
from tests.helpers.gangproof.quota import Right, quota_spec

pytestmark = pytest.mark.extended


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


class Flawed(Right):
    counted = ("RUNNING",)

    def observed(self):
        return {f"phase[{gang}]": phase for gang, phase in self.phase.items()}


@pytest.fixture(scope="module")
def flaw():
    return gangproof.check(quota_spec, counts_launching=False, quota=3)


def play(driver, replay, spec=quota_spec, **keywords):
    return gangproof.fuzz_driver(spec, driver, replay=replay, inputs=400, **keywords)


@pytest.mark.slow
def test_a_bundled_counterexample_is_reproduced_on_the_reference_scheduler(capsys):
    assert run(["check", "yunikorn", "queues=two_leaves", "capacity=3", "--trace=t.json", "--trace-format=itf"]) == 1
    capsys.readouterr()
    assert run(["fuzz", "--spec=yunikorn", "--driver=reference", "--replay=t.json", "--json"]) == 1
    answer = json.loads(capsys.readouterr().out)
    assert (answer["sought"], answer["failure"]["kind"]) == ("no_starving_gangs", "violated property")


def test_a_result_brings_its_sizes_and_the_saved_run_repeats(flaw):
    result = play(Flawed, flaw, output="run.json")
    assert (result.outcome, result.sought, result.parameters["quota"]) == ("violated", "quota_holds", 3)
    assert gangproof.fuzz_driver(quota_spec, Flawed, replay="run.json").outcome == "violated"


@pytest.mark.parametrize(
    "members", [{}, {"unobserved": ("admit",), "perform": lambda *call: list(Right.perform(*call))[:0]}]
)
def test_code_that_declines_the_flawed_step_is_not_violated(flaw, members):
    result = play(type("Careful", (Right,), members), flaw)
    assert result.outcome == "unknown"
    assert result.played.parting_call == ("pods_up(gang1)" if members else "admit(gang2)")
    assert "no proof" in str(result)


def test_another_failure_is_named_but_is_not_the_flaw(flaw):
    result = play(type("Crashing", (Right,), {"fits": lambda *_: 1 / 0}), flaw)
    assert result.outcome == "unknown"
    assert "ZeroDivisionError" in result.played.other_failure


def test_a_step_that_a_repaired_spec_forbids_is_not_said_to_be_left_out(flaw):
    result = play(Flawed, flaw, counts_launching=True)
    assert (result.outcome, result.played.parting_step) == ("unknown", None)
    assert "admit(gang2)" in result.played.other_failure


def test_the_flaw_is_found_if_the_code_needs_other_inputs(flaw):
    class Slow(Flawed):
        """It admits one gang in every second cycle, and the spec has no cycles."""

        urgent = ()
        events = (("cycle",),)
        cycles = 0

        def perform(self, action, gang=None):
            if gang:
                self.phase[gang] = {"submit": "WAITING", "pods_up": "RUNNING", "finish": "DONE"}[action]
                return []
            self.cycles += 1
            waiting = [name for name, phase in self.phase.items() if phase == "WAITING"]
            return [next(super().perform("submit", waiting[0]), {})] if waiting and self.cycles % 2 == 0 else []

    assert play(Slow, flaw).outcome == "violated"


@pytest.mark.parametrize(
    "command",
    [
        "check {spec} counts_launching=false quota=3 --trace-format json",
        "check {spec} counts_launching=false --draws 2 --json",
        "diff {spec} {spec} quota=3 --new counts_launching=false --json",
    ],
)
def test_each_json_with_a_trace_can_be_played(command, capsys):
    assert run(command.format(spec="tests.helpers.gangproof.quota:quota_spec").split()) == 1
    Path("flaw.json").write_text(capsys.readouterr().out)
    result = play(Flawed, "flaw.json")
    assert (result.outcome, result.parameters["counts_launching"]) == ("violated", False)


@pytest.mark.parametrize(("form", "title"), [("json", "about"), ("itf", "description")])
def test_a_trace_names_its_property_in_a_field_or_else_in_its_title(form, title, capsys):
    spec = "tests.helpers.gangproof.quota:quota_spec"
    assert run(["check", spec, "counts_launching=false", "quota=3", "--trace-format", form]) == 1
    trace = json.loads(capsys.readouterr().out)
    header = trace.get("#meta", trace)

    def sought():
        Path("flaw.json").write_text(json.dumps(trace))
        return play(Flawed, "flaw.json").sought

    original, header[title] = header[title], "my trace, from Monday: it fails"
    assert sought() == "quota_holds"
    header[title] = original
    del header["property"]  # as up to release 0.13.0
    assert sought() == "quota_holds"


def test_a_difference_can_be_played():
    change = gangproof.diff(quota_spec, quota_spec, new_parameters={"counts_launching": False})
    assert play(Flawed, change).outcome == "violated"


@pytest.mark.parametrize("content", ["step  action", "[]", '{"states": 1}', '{"trace": [], "about": 3}'])
def test_a_file_without_a_run_is_bad_input(content):
    Path("flaw.json").write_text(content)
    with pytest.raises(gangproof.UserError, match=r"flaw\.json"):
        play(Right, "flaw.json")


def test_a_result_without_a_run_or_with_other_elements_is_bad_input():
    with pytest.raises(gangproof.UserError, match="no counterexample"):
        play(Right, gangproof.check(quota_spec))
    larger = gangproof.check(quota_spec, gangs=3, size=(1, 1, 1), quota=2, counts_launching=False)
    with pytest.raises(gangproof.UserError, match="gang3"):
        play(Flawed, larger["quota_holds"])


def retrying(retries: bool = True) -> Machine:
    """An attempt may fail for ever. Without ``retries``, one failure is a deadlock."""
    m = Machine("retrying")
    state = m.scalar("state", range(4), init=0)

    @m.action
    def attempt():
        require((state == 0) | ((state == 2) & retries))
        state.next = 1

    @m.action
    def fail():
        require(state == 1)
        state.next = 2

    @m.action
    def succeed():
        require(state == 1)
        state.next = 3

    @m.terminal
    def done():
        return state == 3

    if retries:

        @m.eventually(fairness=[m.progress()])
        def succeeds():
            return state == 3

        @m.finitely_often(fairness=[])
        def failures_stop():
            return fail

    return m


def recoverable(retries: bool = True) -> Machine:
    """Without ``retries``, the first property fails as soon as the second."""
    m = Machine("recoverable")
    state = m.scalar("state", range(3), init=0)

    @m.action
    def attempt():
        require(state == 0)
        state.next = 1

    @m.action
    def fail():
        require(state == 1)
        state.next = 0 if retries else 2

    @m.possible
    def can_start_again():
        return state == 0

    @m.always
    def never_gives_up():
        return state != 2

    @m.sometimes
    def tries():
        return state == 1

    return m


def test_a_property_that_no_run_violates_is_passed_over_or_refused(capsys):
    spec = f"{__name__}:recoverable"
    assert run(["diff", spec, spec, "--new", "retries=false", "--json"]) == 1
    Path("change.json").write_text(capsys.readouterr().out)
    change = gangproof.diff(recoverable, recoverable, new_parameters={"retries": False})
    for replay in ("change.json", change):
        result = play(ShowsFailures, replay, recoverable, options={"failures": 1})
        assert (result.outcome, result.sought) == ("violated", "never_gives_up")
    assert run(["check", spec, "--property=tries", "--trace=witness.json", "--trace-format=itf"]) == 0
    with pytest.raises(gangproof.UserError, match="tries"):
        play(Failing, "witness.json", recoverable, options={"failures": 1})


class Failing:
    inputs = ("attempt",)

    def __init__(self, failures):
        self.left = failures

    def perform(self, _):
        self.left -= 1
        return [("fail" if self.left >= 0 else "succeed",)]


class ShowsFailures(Failing):
    state = 0

    def perform(self, action):
        steps = super().perform(action)
        self.state = 2 if steps == [("fail",)] else 3
        return steps

    def observed(self):
        return {"state": self.state}


@pytest.mark.parametrize(("failures", "outcome"), [(10**6, "violated"), (20, "unknown"), (0, "unknown")])
def test_a_loop_counts_only_if_the_code_stays_in_it(failures, outcome):
    result = play(
        Failing, gangproof.check(retrying, only="succeeds"), retrying, options={"failures": failures}, output="run.json"
    )
    assert result.outcome == outcome
    if result.failure:
        assert len(result.failure.exchanges) == 2
        assert gangproof.fuzz_driver(retrying, Failing, replay="run.json", options={"failures": failures}).failure


@pytest.mark.parametrize(("has_timeout", "outcome"), [(False, "violated"), (True, "unknown")])
def test_a_deadlock_counts_only_if_no_event_ends_it(has_timeout, outcome):
    class Ticking(ShowsFailures):
        events = (("tick",),)
        waited = 0

        def perform(self, name):
            self.waited = self.waited + 1 if name == "tick" and self.left < 1 else 0
            if name == "tick":
                return [("attempt",)] if has_timeout and self.waited == 30 else []
            return super().perform(name)

    stuck = gangproof.check(retrying, retries=False)
    assert play(Ticking, stuck, retrying, options={"failures": 1}).outcome == outcome


def leaking() -> Machine:
    """The flaw is in the effect of ``cancel``, so repaired code takes the same steps."""
    m = Machine("leaking")
    is_held = m.scalar("is_held", bool, init=False)
    is_running = m.scalar("is_running", bool, init=False)

    @m.action
    def start():
        require(~is_running)
        is_running.next = True
        is_held.next = True

    @m.action
    def cancel():
        require(is_running)
        is_running.next = False

    @m.action
    def sweep():
        require(is_held, ~is_running)
        is_held.next = False

    @m.always
    def no_leak():
        return is_running | ~is_held

    return m


class Silent:
    inputs = ("start", "cancel")

    def perform(self, action):
        self.last = action


@pytest.mark.parametrize("is_event", [False, True])
@pytest.mark.parametrize(("leaks", "outcome"), [(True, "violated"), (False, "unknown")])
def test_a_flawed_effect_counts_only_if_the_code_has_it(is_event, leaks, outcome):
    class Observing:
        inputs = ("start",) if is_event else ("start", "cancel")
        last = None

        def events(self):
            return [("cancel",)] if is_event and self.last == "start" else []

        def perform(self, action):
            self.last = action
            return [(action,)] if action not in self.inputs else []

        def observed(self):
            return {"is_held": self.last == "start" or (leaks and self.last == "cancel")}

    result = play(Observing, gangproof.check(leaking), leaking)
    assert result.outcome == outcome
    assert leaks or "is_held is false in the scheduler" in result.played.other_failure


@pytest.mark.parametrize(("between", "outcome"), [([{"is_held": True}], "violated"), ([], "unknown")])
def test_a_violation_that_the_same_reply_ends_counts_if_the_driver_shows_it(between, outcome):
    class Sweeping(Silent):
        is_held = False

        def perform(self, action):
            self.is_held = action == "start"
            return [*between, ("sweep",)] if action == "cancel" else []

        def observed(self):
            return {"is_held": self.is_held}

    result = play(Sweeping, gangproof.check(leaking), leaking)
    assert result.outcome == outcome
    assert not between or [step.action for step in result.failure.trace.steps] == ["start", "cancel"]


def test_a_driver_that_reports_nothing_is_not_said_to_have_the_flaw():
    result = play(Silent, gangproof.check(leaking), leaking)
    assert (result.outcome, result.played.unshown) == ("unknown", ("is_held",))
    assert "observed()" in str(result)


class Job(Sort):
    pass


def forgetful(slip: str) -> Machine:
    """``cancel`` gets the write wrong that ``slip`` names. Right code takes the same steps."""
    m = Machine("forgetful")
    m.sort(Job, 2)
    phase = m.variable("phase", Job, range(4), init=0)
    slots = m.variable("slots", (Job, Job), bool, init=False)
    usage = m.scalar("usage", range(5), init=0)
    is_locked = m.scalar("is_locked", bool, init=False)
    has_ended = m.variable("has_ended", Job, bool, init=False)

    @m.action
    def submit(j: Job):
        require(phase[j] == 0, ~is_locked)
        phase[j] = 1
        usage.next += 1
        is_locked.next = True
        for k in Job:
            slots[j, k] = True

    @m.action
    def cancel(j: Job):
        require(phase[j] == 1)
        phase[j] = 3 if slip == "phase" else 2
        usage.next -= int(slip != "usage")
        is_locked.next = slip == "is_locked"
        has_ended[j] = slip != "has_ended"
        for k in Job:
            slots[j, k] = slip == "slots"

    @m.always
    def usage_is_exact():
        return usage == count_(phase[j] == 1 for j in Job)

    @m.always
    def only_running_jobs_hold_slots():
        return all_((phase[j] == 1) | ~slots[j, k] for j in Job for k in Job)

    @m.step
    def no_job_gets_lost():
        return all_(after(phase[j]) != 3 for j in Job)

    @m.eventually(fairness=[m.progress()])
    def all_end():
        return all_(has_ended[j] for j in Job)

    @m.terminal
    def over():
        return all_(phase[j] >= 2 for j in Job)

    return m


class Cancelling:
    """It cancels each job at once, has the slip ``own``, and reports the variables whose names are in ``shows``."""

    inputs = ("submit",)

    def __init__(self, own, shows):
        self.own, self.shows = own, shows
        self.cells = {"usage": 0, "is_locked": False}

    def perform(self, _, job):
        self.cells["usage"] += self.own == "usage"
        self.cells["is_locked"] = self.own == "is_locked"
        self.cells[f"phase[{job}]"] = 3 if self.own == "phase" else 2
        self.cells[f"has_ended[{job}]"] = self.own != "has_ended"
        self.cells |= {f"slots[{job}, {other}]": self.own == "slots" for other in ("job1", "job2")}
        return [("cancel", job)]

    def observed(self):
        return {cell: value for cell, value in self.cells.items() if cell.partition("[")[0] in self.shows}


SLIPS = {
    "usage": "usage_is_exact",
    "slots": "only_running_jobs_hold_slots",
    "phase": "no_job_gets_lost",
    "is_locked": "deadlock_free",
    "has_ended": "all_end",
}


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("slip", SLIPS)
def test_a_flawed_write_is_the_codes_only_if_the_driver_shows_that_write(slip):
    spec = forgetful(slip)
    violation = gangproof.check(spec)[SLIPS[slip]]

    def played(own, shows):
        return play(Cancelling, violation, spec, options={"own": own, "shows": shows})

    for shows in ([], [name for name in SLIPS if name != slip]):
        right = played("none", shows)
        assert right.outcome == "unknown"
        assert any(cell.startswith(slip) for cell in right.played.unshown)
    assert played("none", list(SLIPS)).outcome == "unknown"
    assert played(slip, [slip, "phase"]).outcome == "violated"


def test_a_saved_run_of_a_flaw_accuses_no_driver_that_hides_the_write():
    spec = forgetful("usage")
    leaky = {"own": "usage", "shows": ["usage"]}
    assert play(Cancelling, gangproof.check(spec), spec, options=leaky, output="run.json").failure
    result = gangproof.fuzz_driver(spec, Cancelling, replay="run.json", options={"own": "none", "shows": []})
    assert result.outcome == "unknown"
    assert "observed()" in str(result)


@pytest.mark.slow
def test_code_whose_flaw_needs_one_more_gang_has_it_too(flaw):
    class CountsOneLaunch(Flawed):
        """It counts only the first gang that is launching."""

        def perform(self, action, gang):
            self.phase[gang] = {"submit": "WAITING", "pods_up": "RUNNING", "finish": "DONE"}[action]
            for name in [name for name, phase in self.phase.items() if phase == "WAITING"]:
                running = [other for other, phase in self.phase.items() if phase == "RUNNING"]
                launching = [other for other, phase in self.phase.items() if phase == "LAUNCHING"]
                if self.fits(self.size[other] for other in (name, *running, *launching[:1])):
                    self.phase[name] = "LAUNCHING"
                    yield "admit", name

    assert gangproof.fuzz_driver(quota_spec, CountsOneLaunch, replay=flaw, draws=0, inputs=400).outcome == "unknown"
    result = gangproof.fuzz_driver(quota_spec, CountsOneLaunch, replay=flaw, inputs=6000, output="run.json")
    assert (result.outcome, result.parameters["gangs"]) == ("violated", 3)
    assert gangproof.fuzz_driver(quota_spec, CountsOneLaunch, replay="run.json").outcome == "violated"


def test_the_saved_run_of_a_flaw_passes_only_for_its_property():
    play(Failing, gangproof.check(retrying, only="succeeds"), retrying, options={"failures": 10**6}, output="run.json")
    result = gangproof.fuzz_driver(retrying, Failing, replay="run.json", options={"failures": 20})
    assert str(result).splitlines()[1].startswith("PASSED: Failing does not violate succeeds")


def test_the_property_of_the_counterexample_cannot_be_ignored(flaw):
    with pytest.raises(gangproof.UserError, match="quota_holds"):
        play(Flawed, flaw, ignore="quota_holds")


def test_the_answer_has_neither_numbers_of_the_specs_steps_nor_advice_on_fairness(flaw):
    assert "quota_holds is violated after pods_up(gang2):" in str(play(Flawed, flaw))
    looping = gangproof.check(retrying, only="failures_stop")
    text = str(play(Failing, looping, retrying, options={"failures": 10**6}))
    assert "fail() happens again and again." in text
    assert "forced" not in text
