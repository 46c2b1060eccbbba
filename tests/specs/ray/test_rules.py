"""Ray's reference page lists every design rule and upstream bug."""

import re
from pathlib import Path

import pytest

import specs.ray
from specs.ray import Edition, Timers, ray
from specs.ray.mutants import MUTANTS
from tests.helpers.specs.rules import Rules
from tests.helpers.specs.tables import reference

FOLDER = Path(specs.ray.__file__).parent
REFERENCE = reference(FOLDER)
RULES = Rules(
    "R",
    REFERENCE,
    lambda: (
        ray(),
        ray(edition=Edition.DESIGN),
        ray(timers=Timers.FREE, late_launches=1, late_start=True, errors=True),
        ray(reconfigure=True, drains=True, request_resources=1, min_workers=1),
        ray(split=True, kuberay=True, autoscaler_crashes=1),
        ray(types=2, max_workers=1, max_nodes=1),
        ray(vanish=False, crash=False),
        ray(split=True, jobs=1),
    ),
)


@pytest.mark.extended
def test_no_rule_is_lost() -> None:
    RULES.assert_none_is_lost(19)


@pytest.mark.extended
@pytest.mark.parametrize("rule", RULES.rows)
def test_a_rule_is_followed_or_left_out_with_a_reason(rule: str) -> None:
    RULES.assert_followed_or_left_out(rule)


def test_every_upstream_bug_is_documented() -> None:
    rows = re.findall(r"^\| ((?:kube)?ray#\d+) \| `(\w+)` \| \d+ \|$", REFERENCE, re.MULTILINE)
    assert rows == [(m.report, m.violated) for m in MUTANTS if m.report]
