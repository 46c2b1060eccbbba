"""An answer says so if it holds only because nothing happens at these sizes."""

import pytest

import gangproof
from gangproof.cli import run

pytestmark = pytest.mark.extended


@pytest.mark.parametrize("only", [[], ["--only", "no_partial_gang_runs"]])
def test_gangs_that_are_all_rejected_get_a_caution(only, capsys):
    assert run(["check", "yunikorn", "size=5", *only]) == 0
    assert "Little was checked" in capsys.readouterr().out


def test_the_default_sizes_get_none():
    assert not gangproof.check("yunikorn").caution


def test_a_property_that_a_variation_leaves_without_a_case_needs_an_excuse():
    name = "other_nodes_are_tried"
    new = gangproof.vary("yunikorn").remove("confirm_unschedulable")
    verdict = gangproof.check(new)
    assert (verdict[name].outcome, name in verdict.not_tested) == (gangproof.Outcome.VACUOUS, False)
    verdict = gangproof.check(new.excuse(name))
    assert (verdict[name].outcome, name in verdict.to_json()["not_tested"]) == (gangproof.Outcome.HOLDS, True)
