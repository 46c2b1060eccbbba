"""Every rule of "Namespace fair share" is in the reference page's table: with what follows it, or left out and why.

The table and the docstrings must cite each other.
"""

import re
from pathlib import Path

import pytest

import specs.volcano
from specs.volcano import Edition, Layout, volcano
from specs.volcano.reclaim import volcano_reclaim
from tests.helpers.specs.rules import Rules
from tests.helpers.specs.tables import reference

REFERENCE = reference(Path(specs.volcano.__file__).parent)
RULES = Rules(
    "V",
    REFERENCE,
    lambda: (
        volcano(preempt=True),
        volcano(edition=Edition.CURRENT),
        volcano(quota_changes=1, drains=1, scale_ups=1, bind_failures=1, slow_ends=1),
        volcano(layout=Layout.CASE1),
        volcano_reclaim(jobs=2, minimum=2, preempt=True),
        volcano_reclaim(repaired=True),
    ),
)


@pytest.mark.extended
def test_no_rule_is_lost() -> None:
    RULES.assert_none_is_lost(11)


@pytest.mark.extended
@pytest.mark.parametrize("rule", RULES.rows)
def test_a_rule_is_followed_or_left_out_with_a_reason(rule: str) -> None:
    RULES.assert_followed_or_left_out(rule)


def test_every_action_says_which_rule_or_report_it_follows() -> None:
    """External events, such as a drained node, cite a report instead of a design rule."""
    documented = {a.name: a.doc for machine in RULES.machines for a in machine.actions}
    assert [name for name, doc in documented.items() if not re.search(r"\bV\d+\b|\bvolcano#\d+\b", doc)] == []
