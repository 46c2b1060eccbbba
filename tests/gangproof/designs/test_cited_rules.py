"""A design rule that the output cites by ID is also stated."""

from pathlib import Path

import pytest

from gangproof.cli import run
from specs._support.design_rules import RULES

pytestmark = pytest.mark.extended

STARVING = ["check", "yunikorn", "queues=two_leaves", "--stop-at-first"]


def stated(capsys: pytest.CaptureFixture[str]) -> set[str]:
    text = " ".join(capsys.readouterr().out.split())
    return {name for name, rule in RULES.items() if rule in text}


def test_a_trace_states_the_rules_of_its_property(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(STARVING) == 1
    assert stated(capsys) == {"Y7", "Y11"}


OWN_SPEC = """
from model.language import Machine

def own() -> Machine:
    m = Machine("own")
    is_on = m.scalar("is_on", bool, init=False)

    @m.action
    def toggle():
        is_on.next = ~is_on

    @m.always
    def stays_off():
        "It stays off (Y7, Y11)."
        return ~is_on

    return m
"""


def test_ids_outside_the_bundled_specs_are_left_alone(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    (spec := tmp_path / "own.py").write_text(OWN_SPEC)
    assert run(["check", str(spec)]) == 1
    assert stated(capsys) == set()


def test_the_list_of_mutants_states_their_rules(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["mutants", "composite", "--list"]) == 0
    assert {"K17", "K18"} <= stated(capsys)
