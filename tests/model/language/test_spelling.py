"""A variation selects a guard in core words or in plain Python, whichever of them the spec uses."""

import pytest

import gangproof
from model.language import SpecError
from model.language.printing.spelling import normal_form
from model.language.storage.digest import digest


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
    assert normal_form(core) == normal_form(plain)


def with_other_guard(guard):
    new = gangproof.vary("reservation")
    return new.replace_guard("launch", guard, lambda: new.state.used() == 0)


def test_a_guard_of_a_plain_design_is_selected_in_core_words():
    in_core_words = with_other_guard("any_(lacks_placeholders(a) for a in App)")
    assert digest(in_core_words) == digest(with_other_guard("any(lacks_placeholders(a) for a in App)"))
    assert digest(in_core_words) != digest(gangproof.vary("reservation"))


def test_another_condition_selects_nothing():
    with pytest.raises(SpecError):
        with_other_guard("all_(lacks_placeholders(a) for a in App)")
