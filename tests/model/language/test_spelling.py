"""A variation selects a guard in core words or in plain Python, whichever of them the spec uses."""

import pytest

import gangproof
from model.language import SpecError
from model.language.variations.spelling import in_plain_python


@pytest.mark.parametrize(
    ("core", "plain"),
    [
        ("~a & (b | c) & d", "not a and (b or c) and d"),
        ("among(x, A, B)", "x in (A, B)"),
        ("ite(c, 1, 2) < sum_(f(j) for j in Job)", "(1 if c else 2) < sum(f(j) for j in Job)"),
        ("has_room(", "has_room("),
    ],
)
def test_core_words_are_spelt_in_python(core, plain):
    assert in_plain_python(core) == in_plain_python(plain)


def guards_of_launch(machine):
    return next(action.guards for action in machine.actions if action.name == "launch")


def test_a_guard_of_a_plain_design_is_selected_in_core_words():
    before = guards_of_launch(gangproof.machine("reservation"))
    new = gangproof.vary("reservation").remove_guard("launch", "any_(lacks_placeholders(a) for a in App)")
    assert [guard.at for guard in guards_of_launch(new)] == [before[0].at]


def test_another_condition_selects_nothing():
    with pytest.raises(SpecError):
        gangproof.vary("reservation").remove_guard("launch", "all_(lacks_placeholders(a) for a in App)")
