"""A variation behaves like the same spec written out by hand, and leaves its base unchanged."""

import enum

import pytest

import gangproof
from gangproof import Outcome
from model.language import Machine, Sort, SpecError, all_, any_, choose, each, implies, require, sum_, weak
from model.language.printing.describe import describe

pytestmark = pytest.mark.extended


class Job(Sort):
    pass


class Phase(enum.Enum):
    WAITING = 0
    RUNNING = 1
    DONE = 2


def toy(jobs: int = 2, slots: int = 3, limited: bool = True, cancels: bool = False) -> Machine:
    m = Machine("toy")
    m.sort(Job, jobs, symmetric=True)
    phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
    held = m.variable("held", Job, range(3), init=0)

    def used():
        return sum_(held[j] for j in Job)

    @m.action
    def take(j: Job):
        require((phase[j] == Phase.WAITING) & (held[j] < 2))
        if limited:
            require(has_room=used() < slots)
        held[j] += 1

    @m.action
    def start(j: Job):
        require(phase[j] == Phase.WAITING, held[j] == 2)
        phase[j] = Phase.RUNNING

    @m.action
    def finish(j: Job):
        require(phase[j] == Phase.RUNNING)
        phase[j] = Phase.DONE
        held[j] = 0

    @m.action
    def give_up(j: Job):
        require(held[j] == 1, ~m.enabled(take, j))
        held[j] = 0

    if cancels:

        @m.action
        def cancel(j: Job):
            require(phase[j] == Phase.WAITING, held[j] == 0)
            phase[j] = Phase.DONE

    @m.always
    def fits():
        return used() <= slots

    @m.always
    def busy():
        return implies(any_(phase[j] != Phase.DONE for j in Job), m.any_enabled())

    @m.leads_to(fairness=[m.progress(), weak(each(take))])
    def ends(j: Job):
        return phase[j] == Phase.RUNNING, phase[j] == Phase.DONE

    @m.terminal
    def done():
        return all_(phase[j] == Phase.DONE for j in Job)

    return m


def text(machine):
    return describe(machine).replace("toy_changed", "toy")


@pytest.mark.parametrize("guard", ["has_room", "used() < slots", "used()<slots", "used"])
def test_a_dropped_guard_also_leaves_enabled_and_fairness(guard):
    new = gangproof.vary(toy).drop_guard("take", guard)
    assert text(new) == text(toy(limited=False))
    assert text(new.base) == text(toy())
    assert new.properties[-1].fairness[1].actions == (new.actions[0],)


def test_an_added_action_joins_any_enabled_and_progress():
    new = gangproof.vary(toy)
    s = new.state

    @new.action
    def cancel(j: Job):
        require(s.phase[j] == Phase.WAITING, s.held[j] == 0)
        s.phase[j] = Phase.DONE

    assert text(new) == text(toy(cancels=True))
    assert new.warnings == ()
    assert text(gangproof.vary(new).remove("cancel")) == text(toy())


def test_one_operand_of_a_conjunction_is_dropped():
    new = gangproof.vary(toy).drop_guard("take", "held[j] < 2")
    assert [repr(g.condition) for g in new.actions[0].guards][0] == "(phase[j] == Phase.WAITING)"
    assert gangproof.check(new)["values_in_range"].outcome is Outcome.VIOLATED


def test_an_added_guard_can_have_a_name():
    added = gangproof.vary(toy)
    added.add_guard("take", lambda: added.state.used() < 2, name="is_light")
    assert added.actions[0].guards[-1].name == "is_light"
    assert len(gangproof.vary(added).drop_guard("take", "is_light").actions[0].guards) == len(toy().actions[0].guards)


def test_guards_are_added_and_replaced_with_the_helpers_of_the_spec():
    expected = gangproof.check(toy, slots=2).coverage.distinct_states
    added, replaced = gangproof.vary(toy), gangproof.vary(toy)
    added.add_guard("take", lambda: added.state.used() < 2)
    replaced.replace_guard(
        "take", "has_room", lambda old, j: old & (replaced.state.used() + replaced.state.held[j] * 0 < 2)
    )
    assert [gangproof.check(each).coverage.distinct_states for each in (added, replaced)] == [expected] * 2


def test_an_action_is_extended_with_a_new_variable_and_a_property_is_replaced():
    new = gangproof.vary(toy)
    s = new.state
    failed = new.variable("failed", Job, bool, init=False)

    @new.extend("finish")
    def may_fail(j):
        failed[j] = choose(bool, "fails")

    @new.always
    def fits():
        return all_(~s.failed[j] for j in Job)

    verdict = gangproof.check(new)
    assert [p.name for p in new.properties] == [p.name for p in new.base.properties]
    assert verdict["fits"].trace.steps[-1].call == "finish(job1, true)"
    assert gangproof.check(new.base)["fits"].outcome is Outcome.HOLDS


def test_a_replacement_may_use_the_guard_that_it_replaces():
    new = gangproof.vary(toy)
    s = new.state

    @new.action
    def start(j: Job):
        require(new.enabled("start", j), s.used() == 2)
        s.phase[j] = Phase.RUNNING

    run = gangproof.run(new).do("take", "job1").do("take", "job1")
    assert "start(job1)" in run.enabled()
    assert "start(job1)" not in run.do("take", "job2").enabled()


def test_a_changed_variable_is_used_by_old_and_new_actions():
    new = gangproof.vary(toy, slots=9)
    held = new.state.held
    new.change_variable("held", domain=range(4), init=1).drop_guard("take", "held[j] < 2")
    new.add_guard("take", lambda j: held[j] < 3)
    assert gangproof.check(new)["values_in_range"].outcome is Outcome.HOLDS
    assert gangproof.run(new).do("take", "job1").do("take", "job1").value("held[job1]") == 3
    assert gangproof.run(new.base).value("held[job1]") == 0


def test_the_check_that_an_index_is_defined_follows_a_change():
    m = Machine("pointer")
    m.sort(Job, 2)
    holder, load = m.element("holder", Job), m.variable("load", Job, bool, init=False)

    @m.action
    def grab(j: Job):
        holder.next = j

    @m.action
    def work():
        require(~holder.is_none(), ~load[holder])
        load[holder] = True

    assert gangproof.check(m)["work_is_well_defined"].outcome is Outcome.HOLDS
    new = gangproof.vary(m).drop_guard("work", "is_none")
    assert gangproof.diff(new).broke == ("work_is_well_defined",)
    assert new.remove("work").properties == []


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (lambda new: new.drop_guard("take", "< 3"), "no guard of take matches"),
        (lambda new: new.drop_guard("take", "j"), "2 guards of take match"),
        (lambda new: new.drop_guard("tkae", "used"), "has no action tkae"),
        (lambda new: new.add_guard("take", lambda k: True), "take has no parameter k"),
        (lambda new: new.add_guard("take", True), "must be a function"),
        (lambda new: new.add_guard("take", lambda j: new.state.hold[j] > 0), "nothing named hold"),
        (lambda new: new.add_guard("take", lambda j: new.enabled("give_up", j)), "depend on each other"),
        (lambda new: new.remove("fits", "nothing"), "no action or property nothing"),
        (lambda new: new.change_variable("held", init=7), "not in 0..2"),
        (lambda new: new.change_variable("held", domain=bool), "add a variable"),
        (lambda new: setattr(new.state, "held", 1), "cannot be set"),
    ],
)
def test_a_change_that_misses_is_an_error_and_changes_nothing(change, message):
    new = gangproof.vary(toy)
    with pytest.raises(SpecError, match=message):
        change(new)
    assert text(new) == text(toy())


def test_a_second_declaration_does_not_silently_replace_the_first():
    new = gangproof.vary(toy)

    @new.always
    def small():
        return new.state.used() < 2

    with pytest.raises(SpecError, match="two properties are named small"):

        @new.always
        def small():
            return new.state.used() < 9


def test_a_slip_in_a_variation_is_found():
    new = gangproof.vary(toy)
    s = new.state

    @new.extend("start")
    def alone():
        is_alone = s.used() == 2  # noqa: F841
        require(s.used() >= 2)

    assert gangproof.diff(new).outcome is Outcome.UNKNOWN
