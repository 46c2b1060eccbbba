"""Better or worse, for a property that both specs violate."""

import itertools
from dataclasses import replace

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

import gangproof
from model.difference import difference, trends
from model.difference.property_change import Trend
from model.explain.evidence import ends_in_violation
from model.language import Machine, among, choose, require, weak
from model.results.verdict import Outcome
from model.semantics import Semantics
from model.semantics.liveness import refutes
from tests.helpers.model.changed_tables import ACTIONS, STATES, Table, changed_tables
from tests.helpers.samples import example_count
from tests.helpers.specs import max_apps, spark_queue

NO_WORSE = (Trend.SAME, Trend.BETTER)
examples = settings(max_examples=example_count(12, full=400), deadline=None)


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("old", "new", "name", "trend", "calls"),
    [
        (spark_queue.before, spark_queue.after, "promises_fit", Trend.BETTER, None),
        (spark_queue.before, spark_queue.after, "every_job_finishes", Trend.BETTER, None),
        (
            spark_queue.after,
            spark_queue.before,
            "promises_fit",
            Trend.WORSE,
            "enqueue bind_driver start_driver enqueue",
        ),
        (spark_queue.after, spark_queue.hasty_repair, "promises_fit", Trend.WORSE, "enqueue enqueue"),
        (spark_queue.after, spark_queue.after, "every_job_finishes", Trend.SAME, None),
    ],
)
def test_a_partial_repair_is_told_from_its_revert(old, new, name, trend, calls):
    failures = difference(old(), new())[name].failures
    assert failures.trend is trend
    assert calls == (failures.added and " ".join(step.action for step in failures.added.trace.steps))


@pytest.mark.extended
def test_a_leak_is_traced_to_the_step_that_differs():
    repaired, leaking = max_apps.first_repair(limit=1), max_apps.after(limit=1)
    added = difference(repaired, leaking)["deadlock_free"].failures.added
    assert [step.action for step in added.trace.steps] == ["reserve", "reserve", "complete", "end"]
    assert (added.parting.step, "counted = 0 instead of 1" in added.parting.sentence) == (3, True)
    assert difference(leaking, repaired).better == ("deadlock_free",)


@pytest.mark.extended
def test_runs_that_a_repair_sets_free_are_no_new_fault():
    found = difference(max_apps.after(limit=1, apps=3), max_apps.first_repair(limit=1, apps=3))
    assert found["limit_is_kept"].trend is not Trend.WORSE


def service(*, gaps=(), crash=None):
    """A job is served for ever, so a failure stays possible in every state. ``crash`` names an action that fails."""
    m = Machine("service")
    phase, broken = m.scalar("phase", range(3), init=0), m.scalar("broken", bool, init=False)

    @m.action
    def advance():
        phase.next = (phase + 1) % 3

    @m.action(must_fire=False)
    def admit():
        require(~broken, among(phase, *gaps) if gaps else phase < 0)
        broken.next = True

    def fail():
        require(phase == 0)
        broken.next = True

    if crash:
        fail.__name__ = crash
        m.action(fail)

    @m.always
    def is_whole():
        return ~broken

    return m.without_slips()


@pytest.mark.parametrize(
    ("old", "new", "trend"),
    [
        (dict(gaps=[1]), dict(gaps=[1, 2]), Trend.WORSE),
        (dict(gaps=[1, 2]), dict(gaps=[1]), Trend.BETTER),
        (dict(crash="crash"), dict(crash="abort"), Trend.SAME),
        (dict(crash="crash"), dict(gaps=[2]), Trend.WORSE),
        (dict(gaps=[1]), dict(gaps=[1], crash="crash"), Trend.WORSE),
    ],
    ids=["a further gap", "one gap closed", "a new name", "a fault in place of another", "a new action"],
)
def test_a_service_that_never_ends_and_actions_that_one_spec_lacks(old, new, trend):
    assert difference(service(**old), service(**new))["is_whole"].trend is trend


@pytest.mark.extended
def test_a_call_that_only_comes_earlier_is_not_at_fault():
    slip = gangproof.vary("reservation", instances=2, size=2, quota=3).drop_guard("admit", "fits_quota")
    early = gangproof.vary(slip)
    s = early.state

    @early.action
    def launch(i: s.Instance):
        require(s.status[i] == s.Status.ABSENT)
        s.status[i] = s.Status.REQUESTED

    found = difference(slip, early)
    assert found.only_new.trace.steps[-1].action == "launch"
    assert found["quota_never_exceeded"].trend is Trend.SAME


@pytest.mark.parametrize("name", ["never_bad", "never_enters"])
@pytest.mark.parametrize(
    ("steps", "early", "trend"),
    [
        ({(0, "b"): 3, (3, "a"): 4, (4, "a"): 2, (3, "c"): 1, (1, "b"): 2, (2, "c"): 4}, {(0, "a"): 1}, Trend.SAME),
        ({(0, "b"): 2, (2, "a"): 3, (3, "a"): 4, (3, "b"): 4, (1, "b"): 4}, {(0, "a"): 1}, Trend.UNKNOWN),
    ],
    ids=["it fails before it catches up", "it fails only with a further call"],
)
def test_the_old_spec_must_fail_on_the_postponed_calls_themselves(name, steps, early, trend):
    old = Table(steps, bad=4, goal=1, fairness=("none",) * 3)
    new = replace(old, steps={**steps, **early})
    assert difference(old.machine(), new.machine())[name].trend is trend


def test_an_order_that_a_repair_forbids_is_never_no_worse():
    def queue(latest):
        """A second job is admitted beside the first, up to the phase ``latest``. It overfills the queue later."""
        m = Machine("queue")
        first, second = m.scalar("first", range(3), init=0), m.scalar("second", range(3), init=0)

        @m.action
        def advance():
            first.next = (first + 1) % 3

        @m.action
        def admit():
            require(second == 0, first <= latest)
            second.next = 1

        @m.action
        def grow():
            require(second == 1, first == 2)
            second.next = 2

        @m.always
        def fits():
            return second < 2

        return m

    assert difference(queue(latest=1), queue(latest=2))["fits"].trend not in NO_WORSE


def two_loops(exits):
    """From 0, a run enters the loop of 1 and 2, or that of 3 and 4. Fairness ends a loop that has an exit."""
    m = Machine("two_loops")
    x = m.scalar("x", range(6), init=0)

    @m.action
    def enter():
        require(x == 0)
        x.next = 1 + 2 * choose(range(2), "far")

    @m.action
    def spin():
        require(x > 0, x < 5)
        x.next = x - 1 + 2 * (x % 2)

    @m.action(must_fire=False)
    def leave():
        require(x > 0, x <= exits)
        x.next = 5

    @m.eventually(fairness=[weak(enter), weak(spin), weak(leave)])
    def ends():
        return x == 5

    return m.without_slips()


def test_removing_a_step_makes_a_loop_fair():
    found = difference(two_loops(exits=2), two_loops(exits=1))
    assert (found.only_new.outcome, found["ends"].trend) == (Outcome.HOLDS, Trend.WORSE)


@pytest.mark.parametrize("name", ["ends", "settles"])
@pytest.mark.parametrize(("call", "trend"), [("a", Trend.WORSE), ("c", Trend.UNKNOWN)], ids=["same", "refused"])
def test_a_new_way_into_an_old_loop_without_exit_is_never_no_worse(name, call, trend):
    steps = {(0, "a"): 1, (1, "b"): 2, (1, "c"): 3, (3, "a"): 4, (4, "a"): 3}
    old = Table(steps, bad=4, goal=2, fairness=("weak",) * 3)
    new = replace(old, steps={**steps, (0, call): 3}).machine()
    failures = difference(old.machine(), new)[name].failures
    assert (failures.trend, is_counterexample(new, name, failures.added.trace)) == (trend, True)


def test_fairness_for_a_new_action_is_part_of_the_change():
    new = gangproof.vary(two_loops(exits=2))
    paused = new.scalar("paused", bool, init=True)
    new.add_guard("leave", lambda: ~paused)

    @new.action
    def resume():
        require(paused)
        paused.next = False

    assert difference(two_loops(exits=2), new)["ends"].trend is Trend.WORSE
    fair = gangproof.vary(new).add_fairness("ends", weak(resume))
    assert difference(two_loops(exits=2), fair)["ends"].trend in NO_WORSE


@pytest.mark.extended
def test_a_weaker_statement_hides_no_new_fault():
    new = gangproof.vary(spark_queue.before)

    @new.always
    def promises_fit():
        return new.state.allocated() < 4

    change = difference(spark_queue.after(), new)["promises_fit"]
    assert (change.trend, change.new.trace) == (Trend.WORSE, change.failures.added.trace)


def test_a_further_overflow_is_worse():
    def counter(unchecked):
        m = Machine("counter")
        x = m.scalar("x", range(3), init=0)

        @m.action
        def add():
            amount = choose(range(1, 3), "amount")
            require((x + amount <= 2) | (amount >= unchecked))
            x.next = x + amount

        return m

    assert difference(counter(2), counter(1))["values_in_range"].trend is Trend.WORSE
    assert difference(counter(1), counter(2))["values_in_range"].trend is Trend.BETTER


@pytest.mark.extended
def test_a_limit_is_never_no_worse(monkeypatch):
    found = difference(spark_queue.before(), spark_queue.after(), max_states=30)
    assert (found.outcome, found["promises_fit"].trend, found.most_calls) == (Outcome.UNKNOWN, Trend.UNKNOWN, {})
    monkeypatch.setattr(trends, "_MIN_PAIRS", 3)
    monkeypatch.setattr(trends, "_PAIRS_PER_STATE", 0)
    assert difference(spark_queue.before(), spark_queue.after())["promises_fit"].trend is Trend.UNKNOWN


@pytest.mark.extended
def test_a_story_marks_the_change_from_the_old_spec():
    new = gangproof.vary(spark_queue.hasty_repair)
    new.add_guard("finish", lambda j: new.state.held[j] > 0)
    story = difference(spark_queue.hasty_repair(), new)["promises_fit"].new.trace.explained()
    assert "changed" not in story
    assert "without the change" not in story


# ---- against enumerated runs


def sequences(longest):
    return (calls for length in range(longest + 1) for calls in itertools.product(ACTIONS, repeat=length))


@pytest.mark.extended
@examples
@given(st.one_of(changed_tables(), changed_tables(new_actions=("d",))))
def test_what_is_better_one_way_is_worse_the_other_way(tables):
    old, new = (table.machine() for table in tables)
    forth, back = difference(old, new), difference(new, old)
    assert set(forth.better) <= set(back.worse)
    assert set(back.better) <= set(forth.worse)
    for name in forth.still_violated:
        assert (forth[name].trend is Trend.WORSE) == (back[name].failures.removed is not None)
        for machine, run in ((new, forth[name].failures.added), (old, forth[name].failures.removed)):
            assert run is None or is_counterexample(machine, name, run.trace)


def is_counterexample(machine, name, trace):
    semantics = Semantics(machine)
    if trace.loop_start is not None:
        return refutes(semantics, next(p for p in machine.properties if p.name == name), trace) is None
    if name == "deadlock_free":
        state = semantics.run_of(trace)[0][-1]
        return not semantics.is_terminal(state) and not any(semantics.is_enabled(i, state) for i in semantics.instances)
    return semantics.replay(trace) is None if name == "can_end" else ends_in_violation(machine, trace, name)


def can_succeed(table, state):
    """Whether a run from ``state`` reaches the goal without a failure, or gets beyond any failure."""
    safe = reachable(table, state, table.bad)
    return table.goal in safe or any(table.bad not in reachable(table, later) for later in safe)


WITH_A_WAY_BACK = Table({(0, "c"): 1, (1, "c"): 3, (3, "b"): 0, (3, "c"): 2}, bad=2, goal=1, fairness=("weak",) * 3)
WITHOUT_IT = replace(WITH_A_WAY_BACK, steps={(0, "c"): 1, (1, "c"): 3, (3, "c"): 2})


@pytest.mark.extended
@examples
@given(changed_tables())
@example((WITH_A_WAY_BACK, WITHOUT_IT))
def test_an_invariant_is_no_worse_if_no_failing_run_is_new_and_only_if_the_same_calls_can_fail(tables):
    old, new = tables
    found = difference(old.machine(), new.machine())
    if "never_bad" in found.still_violated:
        pairs = {(0, 0)}
        for _ in range(len(STATES) * (len(STATES) + 1)):
            pairs |= {
                (new.steps[state, call], old.steps.get((other, call)))
                for state, other in pairs
                for call in ACTIONS
                if (state, call) in new.steps and new.bad not in (state, other)
            }
        is_new = any(state == new.bad != other for state, other in pairs)
        is_no_worse = found["never_bad"].trend in NO_WORSE
        unbroken = [(state, other) for state, other in pairs if other is not None and new.bad not in (state, other)]
        loses_success = any(can_succeed(old, other) and not can_succeed(new, state) for state, other in unbroken)
        assert is_no_worse or is_new or loses_success
        for calls in sequences(4):
            if is_no_worse and new.bad in new.after(0, calls):
                only_those = replace(old, steps={step: to for step, to in old.steps.items() if step[1] in calls})
                assert old.bad in reachable(only_those, 0)
        assert found["never_enters"].trend is found["never_bad"].trend


def is_failing_loop(table, state, loop, name):
    """Whether going round ``loop`` from ``state`` for ever is possible, is fair, and fails."""
    laps = len(STATES)  # after so many, the states repeat
    states = table.after(state, loop * 2 * laps)
    if len(states) <= len(loop) * 2 * laps:
        return False
    visited = set(states[laps * len(loop) :])
    steps = list(zip(states, itertools.cycle(loop), states[1:], strict=False))[laps * len(loop) :]
    taken = {call for before, call, after in steps if before != after}
    for action, kind in zip(ACTIONS, table.fairness, strict=True):
        enabled = [table.steps.get((state, action), state) != state for state in visited]
        if action not in taken and {"weak": all(enabled), "strong": any(enabled), "none": False}[kind]:
            return False
    return "a" in taken if name == "settles" else table.goal not in visited


def has_idle_step(states):
    return any(before == after for before, after in itertools.pairwise(states))


def reachable(table, start, avoided=None):
    found = {start}
    for _ in STATES:
        found |= {to for (state, _), to in table.steps.items() if state in found and to != avoided}
    return found


@pytest.mark.extended
@examples
@given(changed_tables(), st.sampled_from(("ends", "settles")))
def test_liveness_is_no_worse_only_if_each_failing_loop_is_an_old_one(tables, name):
    old, new = tables
    trend = difference(old.machine(), new.machine())[name].trend
    avoided = old.goal if name == "ends" else None
    olds, news = reachable(old, 0, avoided), reachable(new, 0, avoided)
    is_hopeless = name == "ends" and any(old.goal not in reachable(old, state) for state in olds)
    if trend in NO_WORSE and not is_hopeless:
        for loop in sequences(3):
            moving = [state for state in news if not has_idle_step(new.after(state, loop * len(STATES)))]
            if any(is_failing_loop(new, state, loop, name) for state in moving):
                assert any(is_failing_loop(old, state, loop, name) for state in olds)


@pytest.mark.extended
@examples
@given(changed_tables())
def test_a_spec_is_the_same_as_itself(tables):
    found = difference(tables[0].machine(), tables[0].machine())
    assert {found[name].trend for name in found.still_violated} <= {Trend.SAME}
