"""The error for a beginner's mistake in a spec says how to correct it."""

import pytest

import gangproof

SPEC = """
import enum
from model.language import Machine, require

class P(enum.Enum):
    WAIT = 0
    RUN = 1

def spec():
    m = Machine("m")
    phase, n = m.scalar("phase", P, init=P.WAIT), m.scalar("n", range(3), init=0)

    @m.action
    def start():
        require({})
        phase.next = P.RUN

    return m
"""


def error_of(tmp_path, text):
    (file := tmp_path / "mine.py").write_text(text)
    with pytest.raises(gangproof.UserError) as raised:
        gangproof.machine(f"{file}:spec")
    return str(raised.value)


@pytest.mark.parametrize(
    "guard",
    ["phase == P.WAIT & n < 2", "n == 0 | n == 1", "(n > 0) & n < 2", "n > 0 & 2 > n", "phase == P.WAIT & 2 > n"],
)
def test_a_comparison_beside_a_boolean_operator_needs_parentheses(tmp_path, guard):
    assert "parentheses" in error_of(tmp_path, SPEC.format(guard))


@pytest.mark.parametrize("guard", ["(n > 0) & n", "(n > 0) == (n & n)", "(n & n) == (n > 0)"])
def test_other_type_errors_do_not(tmp_path, guard):
    message = error_of(tmp_path, SPEC.format(guard))
    assert "takes a boolean" in message
    assert "parentheses" not in message


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("class Gang(Sort): pass", "Sort"),
        ("from gangproof import Sort", "Sort"),
        ("import gangproof\ngangproof.Machine", "Machine"),
        (SPEC.format("implies(n > 0, n > 1)"), "implies"),
        ("misspelt", ""),
    ],
)
def test_a_missing_name_of_the_language_gets_its_import(tmp_path, text, name):
    assert error_of(tmp_path, text).partition("from model.language import ")[2] == name
