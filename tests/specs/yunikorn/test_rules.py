"""The design edition follows every rule of YuniKorn's design, or says why not."""

import re
import shutil
from pathlib import Path

import pytest

import gangproof
import specs.yunikorn
from model.explore import explore
from model.language import combine, require, sum_
from model.language.storage.digest import digest
from model.results.verdict import Outcome
from specs._support.trials import Fate
from specs.yunikorn import extensions, variations
from specs.yunikorn.design import Policy, design
from specs.yunikorn.machine import yunikorn_design
from specs.yunikorn.mutants import DESIGN
from specs.yunikorn.parameters import Queues
from tests.helpers.specs.rules import Rules
from tests.helpers.specs.tables import reference

pytestmark = pytest.mark.extended

REFERENCE = reference(Path(specs.yunikorn.__file__).parent)
RULES = Rules(
    "Y",
    REFERENCE,
    lambda: (
        yunikorn_design(),
        yunikorn_design(policy=Policy.FAIR),
        yunikorn_design(size=(3, 5)),
        yunikorn_design(queues=Queues.TWO_LEAVES),
        *(mutant.base() for mutant in extensions.MUTANTS),
    ),
)


def test_no_rule_is_lost() -> None:
    RULES.assert_none_is_lost(30)


@pytest.mark.parametrize("rule", RULES.rows)
def test_a_rule_is_followed_or_left_out_with_a_reason(rule: str) -> None:
    RULES.assert_followed_or_left_out(rule)


def test_every_action_says_which_rule_it_follows() -> None:
    RULES.assert_every_action_cites_one()


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("rule", [rule for rule, row in RULES.rows.items() if not row.startswith("left out")])
def test_a_property_of_a_rule_fails_without_its_enforcement(rule: str) -> None:
    candidates = (mutant for mutant in (*DESIGN, *extensions.MUTANTS) if re.search(rf"\b{rule}\b", mutant.source))
    mutant = next(each for each in candidates if each.violated in RULES.cited[rule])
    assert explore(mutant.base())[mutant.violated].outcome is Outcome.HOLDS
    assert explore(mutant.make())[mutant.violated].outcome is not Outcome.HOLDS


@pytest.mark.slow
def test_the_timeout_before_the_first_placeholder_would_change_nothing() -> None:
    early = gangproof.vary(design).drop_guard("placeholder_timeout", "has_started")
    assert explore(early).coverage.distinct_states == explore(design()).coverage.distinct_states


@pytest.mark.slow
def test_a_copy_of_the_design_holds(tmp_path: Path) -> None:
    copy = shutil.copy(Path(specs.yunikorn.__file__).with_name("design.py"), tmp_path)
    machine = gangproof.machine(f"{copy}:design")
    assert digest(machine) == digest(design())
    assert gangproof.check(f"{copy}:design", scopes=True).outcome is Outcome.HOLDS


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("guard", ["node_has_room", "queue_has_room"])
def test_each_limit_can_be_the_tightest_at_the_default_sizes(guard: str) -> None:
    new = gangproof.vary(design).drop_guard("allocate_placeholder", guard).drop_guard("allocate_real", guard)
    assert gangproof.check(new).outcome is Outcome.VIOLATED


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("action", "guard", "invariant"),
    [
        ("allocate_placeholder", "queue_has_room", "quota_never_exceeded"),
        ("allocate_real", "queue_has_room", "quota_never_exceeded"),
        ("replace", "is_reserved", "no_partial_gang_runs"),
        ("confirm_ask_release", "is_timed_out", "no_partial_gang_runs"),
    ],
)
def test_both_invariants_can_fail_in_the_first_check(action: str, guard: str, invariant: str) -> None:
    new = gangproof.vary("yunikorn", quota=3).drop_guard(action, guard)
    assert gangproof.check(new, only=[invariant])[invariant].outcome is Outcome.VIOLATED


def test_the_slice_notices_a_gang_that_lacks_a_placeholder() -> None:
    new = gangproof.vary("yunikorn:slice", apps=1).replace_write("submit", "asks", lambda old: old - 1)
    assert explore(new)["no_partial_gang_runs"].outcome is Outcome.VIOLATED


# A scope, a helper, a slip in it, and the property that then fails.
SLIPS = [
    ("tight_quota", "is_oversized", lambda s: lambda a: s.size[a] >= s.quota, "other_gangs_are_accepted"),
    (
        "tight_nodes",
        "may_start",
        lambda s: lambda a: s.claimed(a) == sum_(s.used(n) for n in s.Node),
        "gate_blocks_no_other_gang",
    ),
    ("unequal_nodes", "has_room", lambda s: lambda n: s.used(n) < max(s.capacities), "node_capacity"),
    (
        "passing",
        "blocks",
        lambda s: lambda old, b, a: old(b, a) & (s.has_turn(b) | (s.size[b] <= s.size[a])),
        "order_is_kept",
    ),
    ("stateaware", "is_in_line", lambda s: lambda a: s.asks[a] > 0, "order_is_kept"),
    ("fair", "accepts_gangs", lambda s: lambda: True, "fair_gangs_are_rejected"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "helper", "slip", "violated"), SLIPS, ids=[row[0] for row in SLIPS])
def test_a_scope_notices_a_slip(name, helper, slip, violated) -> None:
    (scope,) = (scope for scope in design().scopes if scope.name == name)
    new = gangproof.vary(design, **scope.parameters)
    new.replace_helper(helper, slip(new.state))
    assert explore(new)[violated].outcome is Outcome.VIOLATED


@pytest.mark.extended(only=["growth"])
@pytest.mark.subset(6)
@pytest.mark.parametrize(
    "scopes", [pytest.param(False, marks=pytest.mark.extended), pytest.param(True, marks=pytest.mark.slow)]
)
@pytest.mark.parametrize("mutant", extensions.MUTANTS, ids=lambda mutant: mutant.build.__name__)
def test_an_extension_holds_and_notices_its_mutant(mutant, scopes) -> None:
    spec = f"{extensions.__file__}:{mutant.build.__name__}"
    assert gangproof.check(spec, scopes=scopes).outcome is Outcome.HOLDS
    assert [trial.fate for trial in gangproof.mutants(spec, workers=1).trials] == [Fate.CAUGHT]


def test_refused_pods_can_use_up_a_reservation() -> None:
    run = gangproof.run(design(apps=1, size=2, nodes=1)).do("submit", "app1")
    reservation = ["allocate_placeholder"] * 2
    for action in (*reservation, "replace", "confirm_unschedulable", "replace_pending", "confirm_on_same_node"):
        run = run.do(action, "app1", "node1")
    run.expect("state[app1] == RUNNING and held(app1) == 1")
    assert run.violated == ()


@pytest.mark.slow
def test_variations_combine_in_either_order() -> None:
    parts = [variations.two_leaves, variations.gate_counts_promises, variations.fast_timers]
    verdicts = [explore(combine(design(size=2, quota=3), *order)) for order in (parts, parts[::-1])]
    assert [each.outcome for each in verdicts] == [Outcome.HOLDS] * 2
    assert verdicts[0].coverage.actions == verdicts[1].coverage.actions


def test_the_bundled_spec_is_not_taken_for_a_users_variation() -> None:
    with pytest.raises(gangproof.UserError, match="not a variation of another spec"):
        gangproof.diff("yunikorn")
    assert gangproof.diff(gangproof.vary("yunikorn", size=2, nodes=1))


def test_selecting_the_gang_invariant_covers_an_added_way_to_start():
    new = gangproof.vary("yunikorn", apps=1)
    s = new.state

    @new.action
    def start_early(a: s.App):
        require(s.asks[a] == 1, s.timed_out(a) == 0)
        s.asks[a] = 0
        s.real_asks[a] += 1

    assert gangproof.check(new, only="no_partial_gang_runs")["gangs_start_whole"].outcome is Outcome.VIOLATED
