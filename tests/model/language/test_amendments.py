"""A replaced helper or a wider enum gives the machine that editing the source would give."""

import enum
import itertools
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import gangproof
from model.language import (
    Machine,
    Sort,
    SpecError,
    Variation,
    after,
    all_,
    among,
    argmin,
    choose,
    combine,
    each,
    implies,
    in_order,
    ite,
    let,
    require,
    sum_,
    weak,
    when,
)
from model.language.storage.digest import digest
from model.results.verdict import Outcome

pytestmark = pytest.mark.extended


class Job(Sort):
    pass


class Phase(enum.Enum):
    WAITING = 0
    RUNNING = 1
    DONE = 2


def pool(limit=2, may_stop=True, refund=1, step=1):
    m = Machine("pool")
    m.sort(Job, 3, ordered=True)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
    held = m.variable("held", Job, range(3), init=0)
    free = m.scalar("free", range(-9, 9), init=3)

    def used():
        return sum_(held[j] for j in Job)

    def has_room(units):
        return used() + units <= limit

    def can_stop():
        return may_stop

    def give_back(j):
        held[j] = 0
        free.next += refund

    def is_short():
        return free < step

    @m.action
    def start(j: Job):
        require(is_waiting=phase[j] == Phase.WAITING, fits=has_room(1))
        phase[j] = Phase.RUNNING
        held[j] += 1
        free.next -= 1

    @m.action
    def stop(j: Job):
        require((phase[j] == Phase.RUNNING) & can_stop())
        phase[j] = Phase.DONE
        give_back(j)

    @m.action
    def drain():
        require(all_(phase[j] == Phase.DONE for j in Job))
        for _j in in_order(Job):
            with when(~is_short()):
                free.next -= 1
        require(let(is_short()))

    @m.always
    def within_limit():
        return has_room(0)

    @m.always
    def someone_starts():
        return implies(all_(phase[j] == Phase.WAITING for j in Job), m.enabled(start))

    @m.always
    def first_is_valid():
        return among(phase[argmin(Job, key=lambda j: held[j])], Phase.WAITING, Phase.RUNNING, Phase.DONE)

    @m.leads_to(fairness=[weak(each(start))])
    def runs_end(j: Job):
        return phase[j] == Phase.RUNNING, phase[j] == Phase.DONE

    @m.sometimes
    def is_full():
        return used() == 3

    return m


def outcomes(machine):
    return {claim.name: claim.outcome for claim in gangproof.check(machine).properties}


def test_a_replaced_helper_gives_the_machine_of_the_edited_source():
    base = pool()
    before = digest(base)
    new = Variation(base)
    s = new.state
    new.replace_helper("has_room", lambda units: s.used() + units <= 3)
    new.replace_helper("can_stop", lambda: False)
    new.replace_helper("is_short", lambda: s.free < 2)

    @new.replace_helper("give_back")
    def give_back(j):
        s.held[j] = 0
        s.free.next += 2

    assert digest(new) == digest(pool(limit=3, may_stop=False, refund=2, step=2))
    assert digest(base) == digest(Variation(base).replace_helper("used", lambda old: old())) == before
    assert not new.warnings


def adds_a_restart(base):
    new = Variation(base)
    s = new.state

    @new.action
    def restart(j: Job):
        require(s.phase[j] == Phase.DONE, s.has_room(1))
        s.phase[j] = Phase.WAITING

    return new.add_guard("stop", lambda: s.used() > 0).drop_guard("start", "phase[j] == WAITING")


def counts_one_more(base):
    return Variation(base).replace_helper("used", lambda old: old() + 1)


@pytest.mark.slow
def test_a_replaced_helper_applies_to_other_variations_in_either_order():
    one, other = adds_a_restart(counts_one_more(pool())), counts_one_more(adds_a_restart(pool()))
    assert digest(one) == digest(other) == digest(combine(pool(), adds_a_restart, counts_one_more))
    assert "used() = old_used() + 1" in str(gangproof.show(other))
    assert gangproof.run(counts_one_more(other)).value("used()") == 2


def test_an_action_keeps_the_guard_of_the_action_that_it_replaced():
    def restated(base):
        new = Variation(base)

        @new.action
        def start(j: Job):
            require(new.enabled("start", j), new.state.free > 0)
            new.state.held[j] += 1

        return new

    assert digest(counts_one_more(restated(pool()))) == digest(restated(counts_one_more(pool())))


def test_diff_reports_a_property_that_a_helper_redefines():
    new = Variation(pool()).replace_helper("has_room", lambda old, units: old(units - 1))
    changed = {claim.name: claim for claim in gangproof.diff(pool(), new).properties}
    assert changed["within_limit"].is_redefined
    assert changed["within_limit"].new.outcome is Outcome.VIOLATED


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("name", "function", "message"),
    [
        ("usd", lambda: 0, "no helper usd. It has can_stop, give_back, has_room"),
        ("start", lambda: 0, "no helper start"),
        ("used", lambda j: 0, "used has no parameter j. It has old"),
        ("used", lambda old: old + 1, "call it"),
        ("can_stop", lambda old: old == 1, "call it"),
        ("used", lambda: Phase.DONE, "unsupported operand"),
    ],
)
def test_a_wrong_replacement_changes_nothing(name, function, message):
    new = Variation(pool())
    with pytest.raises(SpecError, match=message):
        new.replace_helper(name, function)
    assert digest(adds_a_restart(new)) == digest(adds_a_restart(pool()))


def test_a_replacement_that_calls_itself_is_refused():
    new = Variation(pool())
    with pytest.raises(SpecError, match="calls itself"):
        new.replace_helper("used", lambda: new.state.used() + 1)


def test_a_result_that_was_computed_outside_a_body_is_not_silently_kept():
    new = Variation(pool())
    kept = new.state.used()
    new.add_guard("stop", lambda: kept > 0)
    with pytest.raises(SpecError, match="calls used outside any action or property"):
        counts_one_more(new)
    with pytest.raises(SpecError, match="outside"):
        counts_one_more(new.base).add_guard("stop", lambda: kept > 0)


def test_a_body_whose_python_names_have_changed_is_not_silently_changed():
    new = Variation(pool())
    for bound in (5, 6):
        new.add_guard("stop", lambda: new.state.used() < bound)
    meant = counts_one_more(pool())
    meant.add_guard("stop", lambda: meant.state.used() < 5).add_guard("stop", lambda: meant.state.used() < 6)
    assert digest(counts_one_more(new)) == digest(meant)
    assert bound == 6
    bounds = itertools.count(5)
    new.add_guard("stop", lambda: new.state.used() < next(bounds))
    with pytest.raises(SpecError, match=r"stop at .* must be read again"):
        counts_one_more(new)


def pauses(base):
    new = Variation(base)
    s = new.state
    wider = new.add_members(Phase, "PAUSED")
    before = new.variable("before", Job, Phase, init=Phase.WAITING)

    @new.action
    def pause(j: Job):
        require(s.phase[j] == Phase.RUNNING)
        before[j] = s.phase[j]
        s.phase[j] = wider.PAUSED

    return new


def fails(base):
    new = Variation(base)
    wider = new.add_members("Phase", "FAILED")

    @new.action
    def fail(j: Job):
        end = choose(Phase)
        require(end == wider.FAILED)
        new.state.phase[j] = end

    return new


def test_an_enum_gains_members():
    new = combine(pool(), pauses, fails)
    assert [member.name for member in new.state.Phase] == ["WAITING", "RUNNING", "DONE", "PAUSED", "FAILED"]
    run = gangproof.run(new).do("start", "job1").do("pause", "job1").do("fail", "job2", "FAILED")
    run.expect("phase[job1] == PAUSED and phase[job2] == FAILED and before[job1] == RUNNING")
    # A read at a computed index lists the members, and would take a new one for the first.
    assert outcomes(new)["first_is_valid"] is Outcome.VIOLATED
    assert digest(new) != digest(pool())


def test_a_write_is_replaced_by_its_variable_cell_or_line():
    for text in ("free", "free += 1"):
        assert digest(Variation(pool()).replace_write("stop", text, lambda: 2)) == digest(pool(refund=2))
    new = Variation(pool())
    new.replace_write("stop", "phase[j]", lambda old, j: ite(new.state.held[j] > 0, Phase.WAITING, old))
    gangproof.run(new).do("start", "job1").do("stop", "job1").expect("phase[job1] == WAITING")
    with pytest.raises(SpecError, match="phase cannot hold 1"):
        new.replace_write("stop", "phase", lambda: 1)


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("first", "second", "subject"),
    [
        (lambda m: m.drop_guard("start", "fits"), lambda m: m.replace_guard("start", "has_room", lambda: True), "fits"),
        (lambda m: m.replace_write("stop", "free", lambda: 2), lambda m: m.drop_write("stop", "free"), "write of free"),
        (lambda m: m.excuse("stop"), lambda m: m.expect("stop"), "the excuse of stop"),
        (counts_one_more, counts_one_more, "the helper used"),
        (lambda m: m.remove("stop"), lambda m: m.add_guard("stop", lambda: True), "the action stop"),
        (lambda m: m.weaken("is_full", unless=lambda: True), lambda m: m.remove("is_full"), "the property is_full"),
        (lambda m: m.scalar("x", bool, False).name and m, lambda m: m.scalar("x", bool, True).name and m, "named x"),
    ],
)
def test_a_conflict_names_both_variations(first, second, subject):
    def mine(base):
        return first(Variation(base))

    def yours(base):
        return second(Variation(base))

    for order in ((mine, yours), (yours, mine)):
        with pytest.raises(SpecError, match=f"{order[0].__name__} and {order[1].__name__} conflict.*{subject}"):
            combine(pool(), order[0], pauses, order[1])


def test_edits_of_different_parts_of_one_action_combine():
    new = combine(
        pool(),
        lambda base: Variation(base).drop_guard("stop", "can_stop"),
        lambda base: Variation(base).replace_guard("stop", "RUNNING", lambda: True).drop_write("stop", "free"),
    )
    assert "stop(job1)" in gangproof.run(new).enabled()


def test_excuses_are_given_kept_and_taken_back():
    base = pool(may_stop=False).excuse("stop", "drain", "is_full").excuse("start", unless=True)
    assert "is_full" not in outcomes(base)
    new = Variation(base).add_guard("stop", lambda: True).replace_helper("can_stop", lambda: False)
    assert [action.must_fire for action in new.actions] == [True, False, False]
    new.replace_helper("used", lambda old: old() * 3).expect("stop", "is_full")
    assert [action.must_fire for action in new.actions] == [True, True, False]
    assert [action.must_fire for action in base.actions] == [True, False, False]
    assert outcomes(new)["is_full"] is Outcome.HOLDS
    idle = Variation(pool(limit=0))
    assert outcomes(idle)["runs_end"] is Outcome.VACUOUS
    assert outcomes(idle.excuse("runs_end"))["runs_end"] is Outcome.HOLDS


def test_a_property_gains_fairness():
    new = Variation(pool())
    assert outcomes(new)["runs_end"] is Outcome.VIOLATED
    assert outcomes(new.add_fairness("runs_end", weak(each(new.state.stop))))["runs_end"] is Outcome.HOLDS
    assert outcomes(new.replace_fairness(["runs_end"]))["runs_end"] is Outcome.VIOLATED
    with pytest.raises(SpecError, match="within_limit is not an eventually, leads_to"):
        new.add_fairness("within_limit", weak(new.state.stop))


def test_a_weakened_property_holds_only_with_its_exception():
    def weakened(name, unless):
        new = Variation(pool())
        s = new.state

        @new.step
        def nothing_is_released():
            return all_(after(s.held[j]) >= s.held[j] for j in Job)

        new.weaken(name, unless=lambda j: unless(s, j))
        return outcomes(new.replace_helper("has_room", lambda old, units: old(units)))[name]

    assert weakened("nothing_is_released", lambda s, j: after(s.phase[j]) == Phase.DONE) is Outcome.HOLDS
    assert weakened("nothing_is_released", lambda s, j: s.phase[j] == Phase.DONE) is Outcome.VIOLATED
    assert weakened("nothing_is_released", lambda s, j: s.held[j] >= 0) is Outcome.VACUOUS
    assert weakened("runs_end", lambda s, j: s.held[j] > 0) is Outcome.HOLDS


def test_a_variable_is_removed_only_if_nothing_uses_it():
    new = Variation(pool()).drop_write("start", "free").drop_write("stop", "free")
    with pytest.raises(SpecError, match="free cannot be removed, because drain uses it"):
        new.remove("free")
    assert [variable.name for variable in new.remove("free", "drain").variables] == ["phase", "held"]
    with pytest.raises(SpecError, match="free, which belongs to another machine"):
        new.add_guard("stop", lambda: new.base.variables[2] > 0)


def test_diff_shows_a_changed_helper_once_and_by_its_name():
    edits = {edit.title: edit.lines for edit in gangproof.diff(pool(), counts_one_more(pool())).effect.edits}
    assert edits["action start: changed"] == ("    through used",)
    assert edits["helper used(): changed"] == ("- used() = sum(held[j] for j in Job)", "+ used() = old_used() + 1")


def test_a_helper_is_found_under_another_name_and_through_an_earlier_replacement():
    new = Variation(pool())
    s = new.state
    table = {"may": s.can_stop}
    new.add_guard("drain", lambda: table["may"]())
    new.replace_helper("is_short", lambda old: old())
    new.replace_helper("has_room", lambda old, units: old(units) & s.can_stop())
    new.replace_helper("can_stop", lambda: False)
    listing = gangproof.show(new)
    assert "require false" in str(listing["drain"])
    assert gangproof.run(new).enabled() == []


def test_a_body_is_read_again_only_for_a_helper_that_it_can_call():
    reads = []
    new = Variation(pool())
    s = new.state

    @new.always
    def is_counted():
        reads.append("read")
        return s.used() >= 0

    new.replace_helper("can_stop", lambda: False).replace_helper("is_short", lambda: s.free < 2)
    assert reads == ["read"]


def test_a_replacement_may_use_a_value_of_the_helper_from_just_before():
    new = gangproof.vary(pool)
    before = new.state.can_stop()
    new.replace_helper("can_stop", lambda: not before).add_guard("stop", lambda: new.state.free > 0)
    assert "false" in str(gangproof.show(new)["stop"])
    stale = new.state.can_stop()
    with pytest.raises(SpecError, match="calls can_stop outside"):
        new.add_guard("start", lambda: stale)


def test_enabled_takes_any_value_for_a_parameter_that_an_action_has_gained():
    new = Variation(pool())
    s = new.state

    @new.always
    def all_can_start():
        return all_(new.enabled("start", j) for j in Job)

    gained = Variation(new)

    @gained.action
    def start(j: Job, other: Job):
        require(other < j)
        s.held[j] = 1

    assert gangproof.run(new).value("all_can_start")
    assert not gangproof.run(gained).value("all_can_start")
    assert gangproof.run(gained.drop_guard("start", "other < j")).value("all_can_start")


def test_two_threads_read_bodies_at_the_same_time():
    barrier = threading.Barrier(2, timeout=60)

    def build(bound, wait=barrier.wait):
        m = Machine("counter")
        count = m.scalar("count", range(4), init=0)

        @m.action
        def add():
            wait()
            require(count < bound)
            wait()
            count.next += 1

        return digest(m)

    with ThreadPoolExecutor(2) as threads:
        assert list(threads.map(build, (1, 2))) == [build(1, int), build(2, int)]


@pytest.mark.slow
def test_variations_of_one_machine_are_built_and_checked_in_several_threads():
    base = pool()

    def answer(variation):
        new = variation(base)
        return digest(new), outcomes(new)

    variations = [counts_one_more, adds_a_restart, pauses, fails, lambda _: pool()]
    expected = list(map(answer, variations))
    interval = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    try:
        with ThreadPoolExecutor(5) as threads:
            assert list(threads.map(answer, variations * 3)) == expected * 3
    finally:
        sys.setswitchinterval(interval)
