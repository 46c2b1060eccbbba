"""A copy of `reservation` is complete in itself, and what users built on release 0.7.0 keeps working."""

import inspect

import pytest

import gangproof
from gangproof.runtime.errors import UserError
from model.results.main_properties import theorem_of
from specs._support.loading import load_spec
from specs.reservation import design
from specs.reservation.picture import picture

FIVE = ["no_partial_gang_runs", "quota_never_exceeded", "no_instance_overfull", "every_gang_starts", "deadlock_free"]


def copy_with(lines, folder):
    file = folder / "mine.py"
    file.write_text(inspect.getsource(design).replace("    return m\n", f"{lines}\n    return m\n"))
    return str(file)


@pytest.mark.extended
def test_a_copy_shows_the_same_rows(tmp_path):
    for spec in ("reservation", copy_with("", tmp_path)):
        assert [row.name for row in gangproof.check(spec).main_verdicts] == FIVE


def test_an_invariant_that_is_added_to_a_copy_is_part_of_its_proof(tmp_path):
    added = "    @m.always\n    def is_small():\n        return used() <= 1"
    assert {*FIVE, "is_small"} <= set(theorem_of(load_spec(copy_with(added, tmp_path))))


def test_a_variation_that_calls_main_inherits_the_five_marks():
    new = gangproof.vary("reservation")

    @new.always
    def is_small():
        return new.state.used() <= 1

    assert theorem_of(new.main(is_small)) == [*FIVE, "is_small"]


def test_a_variation_can_state_the_former_rank():
    new = gangproof.vary("reservation")
    s = new.state

    @new.leads_to(fairness=[new.progress()], rank=s.work_left)
    def every_gang_ends(a: s.App):
        return s.phase[a] == s.Phase.ACCEPTED, s.phase[a] == s.Phase.DONE

    assert len(new.finish().properties[-1].rank) == 4


def test_a_variation_can_extend_the_former_rank():
    def rank_of(machine):
        return next(claim.rank for claim in machine.finish().properties if claim.name == "every_gang_starts")

    assert not rank_of(gangproof.vary("reservation").replace_helper("used", lambda old: old() + 1))
    new = gangproof.vary("reservation")
    new.replace_helper("work_left", lambda old: (new.state.used(), *old()))
    assert len(rank_of(new)) == 5
    assert new.warnings == ()


def test_the_helper_of_the_former_rank_keeps_its_name():
    from specs.reservation.design import steps

    assert gangproof.vary("reservation").state.steps is steps


@pytest.mark.extended
def test_the_picture_of_earlier_copies_draws_the_same():
    today, earlier = (gangproof.vary("reservation").drop_guard("reserve", "has_room") for _ in range(2))
    earlier.picture(lambda s, cluster: picture(4, s, cluster))
    first, second = (gangproof.check(spec)["no_instance_overfull"].trace for spec in (today, earlier))
    assert first.has_picture
    assert first.svg() == second.svg()


@pytest.mark.parametrize("assignment", ["size=-1", "size=2,-1", "capacity=-1", "quota=-1"])
def test_a_negative_size_is_refused(assignment):
    with pytest.raises(UserError, match=f"{assignment.partition('=')[0]} must not be negative"):
        load_spec("reservation", [assignment])
