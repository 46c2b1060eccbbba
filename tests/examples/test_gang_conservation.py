"""The two commands of examples/gang-conservation."""

import json

import pytest

from gangproof.cli import run
from tests.helpers.docs.console_blocks import ROOT

pytestmark = pytest.mark.extended

SPEC = f"{ROOT}/examples/gang-conservation/conservation.py:conserved"
LAWS = ("members_are_conserved", "nothing_leaks")


@pytest.mark.extended(only=["--any-size"])
@pytest.mark.no_cover
@pytest.mark.parametrize("extent", ["--any", "--any-size"])
def test_conservation_holds_for_any_size(extent: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["prove", SPEC, extent, "--json", *(f"--only={law}" for law in LAWS)]) == 0
    answer = json.loads(capsys.readouterr().out)
    assert {p["name"]: p["verdict"] for p in answer["properties"]} == dict.fromkeys(LAWS, "holds")


def test_each_law_can_be_broken(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["mutants", SPEC, "--json", "--workers", "1"]) == 0
    answer = json.loads(capsys.readouterr().out)
    assert {m["property"]: m["verdict"] for m in answer["mutants"]} == dict.fromkeys(LAWS, "violated")
