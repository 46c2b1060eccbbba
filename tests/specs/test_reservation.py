"""A copy of `reservation` is complete in itself, and a variation inherits its main properties."""

import inspect

import pytest

import gangproof
from gangproof.runtime.errors import UserError
from model.results.main_properties import theorem_of
from specs._support.loading import load_spec
from specs.reservation import design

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


@pytest.mark.parametrize("assignment", ["size=-1", "size=2,-1", "capacity=-1", "quota=-1"])
def test_a_negative_size_is_refused(assignment):
    with pytest.raises(UserError, match=f"{assignment.partition('=')[0]} must not be negative"):
        load_spec("reservation", [assignment])
