"""A pass claims no size and no input that the driver has always declined."""

import pytest

import gangproof
from model.language import any_, implies
from tests.helpers.gangproof.quota import Gang, Phase, Right, quota_spec

pytestmark = pytest.mark.extended


def declining(declines):
    class Rig(Right):
        def perform(self, action, gang):
            return NotImplemented if declines(self, action, gang) else list(super().perform(action, gang))

    return Rig


def headline(result):
    return " ".join(str(result).partition("\n\n")[0].split())


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("action", ["submit", "finish"])
def test_a_size_with_an_input_that_is_always_declined_is_not_covered(action):
    rig = declining(lambda _, name, gang: name == action and gang not in ("gang1", "gang2"))
    result = gangproof.fuzz_driver(quota_spec, rig, inputs=6000)
    assert result.outcome == "passed"
    assert result.draws.ranges.get("gangs", "2").endswith("2")
    assert result.draws.skipped


def test_a_value_at_which_an_input_is_always_declined_is_not_covered():
    result = gangproof.fuzz_driver(quota_spec, declining(lambda rig, *_: rig.quota > 4), inputs=6000)
    assert result.draws.ranges["quota"].endswith("..4")


@pytest.mark.parametrize(
    ("declines", "named"),
    [(lambda _, name, gang: gang == "gang2", "submit(gang2)"), (lambda _, name, gang: name == "finish", "finish")],
)
def test_an_input_that_is_always_declined_at_the_given_sizes_is_no_pass(declines, named):
    result = gangproof.fuzz_driver(quota_spec, declining(declines), inputs=400, draws=0)
    assert (result.outcome, result.declined) == ("vacuous", (named,))
    assert result.exit_status != 0
    assert f"declined every {named}" in headline(result)


def test_an_event_that_is_always_declined_leaves_no_part_of_the_spec_untested():
    class Ticking(Right):
        def events(self):
            return [("tick",)]

        def perform(self, action, *arguments):
            return NotImplemented if action == "tick" else list(super().perform(action, *arguments))

    result = gangproof.fuzz_driver(quota_spec, Ticking, inputs=400, draws=0)
    assert (result.outcome, result.declined) == ("passed", ("tick",))


@pytest.mark.slow
def test_an_input_that_is_declined_only_at_times_is_covered():
    rig = declining(lambda rig, name, _: name == "submit" and "LAUNCHING" in rig.phase.values())
    result = gangproof.fuzz_driver(quota_spec, rig, inputs=6000)
    assert (result.outcome, result.declined, result.draws.skipped) == ("passed", (), 0)


def with_room_for(most):
    def is_full(rig, name, _):
        present = [gang for gang, phase in rig.phase.items() if phase != "DONE" and rig.size[gang] <= rig.quota]
        return name == "submit" and len(present) >= most

    return declining(is_full)


def test_a_driver_that_never_has_two_gangs_does_not_pass_with_two():
    result = gangproof.fuzz_driver(quota_spec, with_room_for(1), inputs=400, draws=0)
    assert (result.outcome, result.declined) == ("vacuous", ("submit beside another Gang",))


def test_no_more_gangs_are_claimed_than_the_driver_has_had_at_once():
    result = gangproof.fuzz_driver(quota_spec, with_room_for(3), inputs=6000)
    assert result.outcome == "passed"
    assert result.draws.ranges["gangs"].endswith("..3")


def test_a_likely_slip_in_the_spec_is_no_pass_either():
    def slipped(size: tuple[int, ...] = (2, 3), quota: int = 4):
        m = quota_spec(size=size, quota=quota)
        (phase,) = m.variables

        @m.always
        def one_has_ended():
            return any_(implies(phase[g] == Phase.DONE, phase[g] != Phase.NEW) for g in Gang)

        return m

    result = gangproof.fuzz_driver(slipped, Right, inputs=400, draws=0)
    assert (result.outcome, result.failure, result.exit_status) == ("unknown", None, 3)
    assert "likely mistake" in headline(result)
