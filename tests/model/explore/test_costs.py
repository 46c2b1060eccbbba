"""A cost's greatest total is that of a counter in the state, and the cost changes nothing else."""

import itertools

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import gangproof
from model.language import Machine, Sort, SpecError, each, in_order, require, strong, sum_, then, weak, when
from model.language.storage.digest import digest
from model.results.costs import size_of


class Job(Sort):
    """A gang."""


def preemption(size=(1, 2, 3), priority=(0, 1, 2), quota=3, margin=1, costs=True, limit=-1, ends=False):
    m = Machine("preemption")
    m.sort(Job, len(size), ordered=True)
    need, rank = m.constant("size", Job, size), m.constant("priority", Job, priority)
    held = m.variable("held", Job, range(4), init=0)
    done = m.variable("done", Job, bool, init=False)
    if costs:
        pods, times = m.cost("pods", at_most=None if limit < 0 else limit), m.cost("times", Job)

    def free():
        return quota - sum_(held[j] for j in Job)

    @m.action
    def start(j: Job):
        require(held[j] == 0, ~done[j])
        for victim in in_order(Job, key=lambda other: rank[other]):
            with when((free() < need[j]) & (held[victim] > 0) & (rank[victim] + margin <= rank[j])):
                if costs:
                    pods.add(held[victim])
                    times[victim].add()
                held[victim] = 0
        require(free() >= need[j])
        held[j] = need[j]

    @m.action
    def finish(j: Job):
        require(held[j] > 0)
        held[j] = 0
        done[j] = True

    if ends:

        @m.eventually(fairness=[strong(each(finish)), weak(each(start))])
        def job_ends(j: Job):
            return done[j]

    @m.terminal
    def is_idle():
        return ~m.any_enabled()

    return m


def test_a_check_gives_the_greatest_total_and_a_run_that_reaches_it():
    result = gangproof.check(preemption, size=(1, 2), priority=(0, 1), quota=2)
    pods = result.costs["pods"]
    assert (pods.most, pods.additions) == (1, {2: 1})
    assert [step.call for step in pods.trace.steps] == ["start(job1)", "start(job2)"]
    assert gangproof.to_json(result)["costs"]["times"]["by_index"] == {"times[job1]": 1, "times[job2]": 0}


def test_a_cost_changes_no_digest_verdict_or_count():
    assert digest(preemption()) == digest(preemption(costs=False))
    with_costs, without = gangproof.check(preemption), gangproof.check(preemption, costs=False)
    assert with_costs.properties == without.properties
    assert with_costs.coverage.distinct_states == without.coverage.distinct_states


@pytest.mark.parametrize(("ends", "delayed"), [(False, set()), (True, {"finish(job1)", "finish(job2)"})])
def test_a_loop_is_fair_or_waits_for_something_slow(ends, delayed):
    pods = gangproof.check(preemption, size=(2, 2), priority=(0, 0), margin=0, ends=ends).costs["pods"]
    assert (pods.most, pods.is_fair, set(pods.delayed)) == (None, not ends, delayed)
    assert {step.call for step in pods.trace.steps[pods.trace.loop_start :]} == {"start(job1)", "start(job2)"}


@pytest.mark.extended
def test_a_limit_is_a_property_of_a_spec_or_of_its_variation():
    most = gangproof.check(preemption).costs["pods"].most
    for limit in (most - 1, most):
        limited = gangproof.vary(preemption)
        limited.cost("pods", at_most=limit)
        for result in (gangproof.check(limited), gangproof.check(preemption, limit=limit)):
            assert bool(result["pods_within_limit"]) == bool(result) == (limit == most)


def waiting(must_start=False, amount=1):
    m = Machine("waiting")
    started, level = m.scalar("started", bool, init=False), m.scalar("level", range(2), init=1)
    cycles, never = m.cost("cycles"), m.cost("never")

    @m.action
    def cycle():
        require(~started)
        before = level + amount - 1
        level.next = 0
        then()
        cycles.add(before + 1)
        with when(started):
            never.add()

    @m.action
    def start():
        require(~started)
        started.next = True

    @m.terminal
    def has_started():
        return started

    if must_start:

        @m.eventually(fairness=[weak(start)])
        def starts():
            return started

    return m


@pytest.mark.parametrize("must_start", [False, True])
def test_a_step_that_changes_nothing_can_add_for_ever(must_start):
    result = gangproof.check(waiting, must_start=must_start)
    assert result, "a when block that only adds to a cost need not be entered"
    assert (result.costs["cycles"].most, result.costs["cycles"].is_fair) == (None, not must_start)
    assert result.costs["never"].most == 0


def test_an_amount_has_the_value_from_where_it_was_computed():
    assert gangproof.check(waiting, amount=0).costs["cycles"].most == 1


def test_a_negative_amount_is_an_error():
    with pytest.raises(SpecError, match="negative"):
        gangproof.check(waiting, amount=-1)


def test_an_action_that_is_declared_anew_without_its_cost_is_no_gain():
    new = gangproof.vary(preemption)
    s = new.state

    @new.action
    def start(j: Job):
        require(s.held[j] == 0, ~s.done[j], s.free() >= s.size[j])
        s.held[j] = s.size[j]

    assert gangproof.check(new).costs == {}
    assert gangproof.diff(new).totals == {}


PLACES, TOP = 4, 24
"""A path without a loop has at most three steps, which add less than TOP."""
edges = st.lists(st.tuples(*[st.integers(0, PLACES - 1)] * 2, st.integers(0, 3), st.booleans()), min_size=1, max_size=5)


def walk(steps, *, has_counter):
    """Each step leads from one place to another, and adds an amount, and perhaps also the number of its place."""
    m = Machine("walk")
    place = m.scalar("place", range(PLACES), init=0)
    total = m.scalar("total", range(TOP + 7), init=0) if has_counter else m.cost("total")

    def declare(name, source, target, amount, adds_place):
        def move():
            require(place == source, total < TOP if has_counter else True)
            added = place + amount if adds_place else amount
            if has_counter:
                total.next += added
            else:
                total.add(added)
            place.next = target

        move.__name__ = name
        m.action(move, must_fire=False)

    for number, step in enumerate(steps):
        declare(f"move{number}", *step)
    return m


@pytest.mark.extended
@settings(max_examples=25, derandomize=True, deadline=None)
@given(edges)
def test_a_total_is_that_of_a_counter_in_the_state(steps):
    from model.explore import Exploration

    counted = int(Exploration(walk(steps, has_counter=True)).states[:, 1].max())
    total = gangproof.check(walk(steps, has_counter=False)).costs["total"]
    assert total.most == (None if counted >= TOP else counted)
    if total.most is None:
        assert max(total.additions) > total.trace.loop_start
    else:
        assert sum(total.additions.values()) == total.most


@pytest.mark.extended
@settings(max_examples=8, derandomize=True, deadline=None)
@given(edges, edges)
def test_a_diff_and_its_revert_have_opposite_figures(old, new):
    machines = walk(old, has_counter=False), walk(new, has_counter=False)
    forth, back = gangproof.diff(*machines), gangproof.diff(*reversed(machines))
    assert forth.totals["total"] == tuple(gangproof.check(spec).costs["total"].most for spec in machines)
    assert {name: figures[::-1] for name, figures in forth.costs} == dict(back.costs)
    assert (forth.healed, forth.broke) == (back.broke, back.healed)


@pytest.mark.extended
def test_ranges_have_the_totals_of_each_set():
    between = gangproof.Between
    given = {"priority": (0, 1), "new_parameters": {"margin": 0}}
    found = gangproof.diff(preemption, size=(between(1, 3), between(1, 3)), quota=between(3, 5), **given)
    rows = {(row["size"], row["quota"]): row for row in found.rows()}
    alone = gangproof.check(preemption, size=(between(1, 3), between(1, 3)), quota=between(3, 5), priority=(0, 1))
    assert [row["pods"] for row in alone.rows()] == [row["pods_before"] for row in rows.values()]
    for size, quota in itertools.product([(1, 3), (3, 2), (2, 2)], [3, 4]):
        plain = gangproof.diff(preemption, size=size, quota=quota, **given).totals
        for name in ("pods", "times"):
            assert (rows[size, quota][f"{name}_before"], rows[size, quota][f"{name}_after"]) == tuple(
                map(size_of, plain[name])
            )


def test_a_removed_action_is_a_gain_unless_a_new_one_may_take_its_place():
    new = gangproof.vary(waiting).remove("cycle")
    assert gangproof.diff(new).totals["cycles"] == (None, 0)

    @new.action
    def other_cycle():
        new.state.level.next = 0

    assert gangproof.diff(new).totals == {}


def test_a_step_that_changes_nothing_is_an_effect_only_if_it_costs():
    for amount, has_no_effect in ((0, True), (1, False)):
        old, new = (
            walk([(0, 1, 1, False)], has_counter=False),
            walk([(0, 1, 1, False), (0, 0, amount, False)], has_counter=False),
        )
        assert gangproof.diff(old, new).effect.is_none == has_no_effect
