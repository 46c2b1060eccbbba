"""The two commands of examples/queue-tree."""

import json

import pytest

from gangproof.cli import run
from tests.helpers.paths import ROOT

SPEC = f"{ROOT}/examples/queue-tree/tree.py:tree"
THEOREM = {"quota_never_exceeded", "no_limit_is_exceeded", "quota_starves_no_gang"}


@pytest.mark.slow
@pytest.mark.no_cover
def test_the_repair_holds_under_any_tree(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["prove", SPEC, "--any", "quota,size,capacity,limit", "--only", ",".join(THEOREM), "--json"]) == 0
    answer = json.loads(capsys.readouterr().out)
    assert {p["name"] for p in answer["properties"] if p["verdict"] == "holds"} >= THEOREM
    assert all(answer["any_size"]["sorts"].values())


@pytest.mark.slow
def test_a_gang_starves_without_the_repair(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["check", SPEC, "reserves=false", "--only", "quota_starves_no_gang", "--json"]) == 1
    assert json.loads(capsys.readouterr().out)["trace_property"] == "quota_starves_no_gang"
