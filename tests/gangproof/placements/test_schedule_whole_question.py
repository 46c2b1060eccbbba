"""``gangproof schedule`` answers the whole question where the policy knows it: nothing is dropped on the way."""

import json

import pytest

from gangproof.cli import run
from reference.cluster.features import RULES
from tests.helpers.paths import ROOT
from tests.helpers.reference.all_policies import SUPPORTED_FEATURES

EXAMPLES = ROOT / "examples"


@pytest.mark.parametrize(("example", "policy"), [("volcano-queues", "volcano"), ("podgroup-topology", "kubernetes")])
def test_an_example_of_its_system_is_answered_whole(
    example: str, policy: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(["schedule", str(EXAMPLES / example), "--policy", policy, "--json"]) == 0
    told = capsys.readouterr()
    answer = json.loads(told.out)
    assert answer["refusals"] == answer["pending"] == []
    for rule in SUPPORTED_FEATURES[policy] & RULES:
        assert f"{policy} does not support {rule.value}" not in told.err
        assert rule.value not in {each["subject"] for each in answer["caveats"]}
    assert "pods may be placed in different domains" not in told.err


def test_yunikorn_names_unsupported_rules(capsys: pytest.CaptureFixture[str]) -> None:
    run(["schedule", str(EXAMPLES / "podgroup-topology"), "--policy", "yunikorn", "--json"])
    assert "yunikorn does not support required topology" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("policy", "option"),
    [("yunikorn-current", "node_order=binpacking"), ("kubernetes", "scoring_strategy=MostAllocated")],
)
def test_an_option_reaches_the_policy(policy: str, option: str, capsys: pytest.CaptureFixture[str]) -> None:
    used = []
    for more in ([], ["--option", option]):
        assert run(["schedule", str(EXAMPLES / "spark-gangs"), "--policy", policy, "--json", *more]) == 0
        used.append(len({each["node"] for each in json.loads(capsys.readouterr().out)["placements"]}))
    assert used[1] < used[0]


@pytest.mark.parametrize(
    ("policy", "option", "told"),
    [
        ("volcano", "index", "NAME=VALUE"),
        ("volcano", "cluster=1", "NAME=VALUE"),
        ("volcano", "index=1", "true or false"),
        ("volcano", "cache=false", "predicate_error_cache"),
        ("ray", "index=true", "no options"),
    ],
)
def test_a_bad_option_is_refused(policy: str, option: str, told: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["schedule", str(EXAMPLES / "spark-gangs"), "--policy", policy, "--option", option]) == 2
    assert told in capsys.readouterr().err
