"""The specs kubernetes and composite follow every rule of the documentation, or say why not."""

import re
import shutil

import pytest

import gangproof
from model.explore import explore
from model.language import combine
from model.language.storage.digest import digest
from model.results.verdict import Outcome
from specs.composite import composite
from specs.kubernetes import Cycle, faults, kubernetes
from specs.kubernetes.current import current
from specs.kubernetes.design import design
from specs.registry import mutants
from tests.helpers.paths import ROOT
from tests.helpers.specs.rules import Rules
from tests.helpers.specs.tables import reference

pytestmark = pytest.mark.extended

FOLDER = ROOT / "specs" / "kubernetes"
RULES = Rules(
    "K",
    reference(FOLDER).split("## Rules")[1],
    lambda: (
        design(),
        kubernetes(),
        kubernetes(cycle=Cycle.POD_BY_POD, misfits=0),
        kubernetes(misfits=0, late=True),
        kubernetes(misfits=0, groups=1, requests=1),
        composite(),
        composite(children=4, middles=(2, 4), middle_min=(2, 1), min_groups=1, pods=1, min_count=1),
    ),
)


def test_no_rule_is_lost() -> None:
    RULES.assert_none_is_lost(22)


@pytest.mark.parametrize("rule", RULES.rows)
def test_a_rule_is_followed_or_left_out_with_a_reason(rule: str) -> None:
    RULES.assert_followed_or_left_out(rule)


def test_every_action_says_which_rule_it_follows() -> None:
    RULES.assert_every_action_cites_one()


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("rule", RULES.rows)
def test_a_property_of_a_rule_fails_without_its_enforcement(rule: str) -> None:
    if re.match(r"left out: |.*; no test: .{20,}", RULES.rows[rule]):
        return
    mutant = next(
        each
        for each in (*mutants("kubernetes"), *mutants("composite"))
        if re.search(rf"\b{rule}\b", each.source) and each.violated in RULES.cited[rule]
    )
    assert explore(mutant.base())[mutant.violated].outcome is Outcome.HOLDS
    assert explore(mutant.make())[mutant.violated].outcome is not Outcome.HOLDS


@pytest.mark.slow
def test_a_copy_of_the_design_holds(tmp_path) -> None:
    machine = gangproof.machine(f"{shutil.copy(FOLDER / 'design.py', tmp_path)}:design")
    assert digest(machine) == digest(design())
    assert gangproof.check(machine).outcome is Outcome.HOLDS


@pytest.mark.parametrize(("action", "guard"), [("place_pod", "fits_snapshot"), ("decide_success", "is_feasible")])
def test_each_limit_can_be_the_tightest_at_the_default_sizes(action: str, guard: str) -> None:
    new = gangproof.vary(design).drop_guard(action, guard)
    assert gangproof.check(new, stop_at_first=True).outcome is Outcome.VIOLATED


@pytest.mark.slow
def test_variations_combine_in_either_order() -> None:
    parts = [faults.failed_bindings, faults.late_losses, current]
    small = design(pods=2, nodes=2, misfits=0)
    verdicts = [explore(combine(small, *order)) for order in (parts, parts[::-1])]
    released = explore(kubernetes(pods=2, nodes=2, misfits=0, late=True))
    assert verdicts[0].coverage.actions == verdicts[1].coverage.actions == released.coverage.actions
