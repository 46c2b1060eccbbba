"""Dumps of the reference core conform, and one with wrong counters diverges at that place."""

import json
from pathlib import Path
from random import Random
from typing import Any

import pytest

from model.conform import Conformance, Ending, conform
from model.results.errors import FileError
from specs._support.logs import read as read_file
from specs.yunikorn.conformance.logs.dumps import read
from tests.helpers.model.yunikorn_events import dumps_of
from tests.helpers.paths import ROOT
from tests.helpers.samples import example_count
from tests.specs.yunikorn.test_log import SCOPES, machine_for

EXAMPLE = (ROOT / "examples" / "logs" / "fullstatedump.json").read_text()


def run(name: str, dumps: list[Any]) -> Conformance:
    return conform(machine_for(name), read(machine_for(name), map(json.dumps, dumps), "dump.json"))


@pytest.mark.slow
@pytest.mark.parametrize("name", SCOPES)
def test_dumps_of_the_reference_conform(name: str) -> None:
    for seed in range(1 if name == "default" else example_count(1, full=3)):
        found = run(name, dumps_of(machine_for(name), Random(seed), 40)[1::3])
        assert found.ending is Ending.CONFORMS, (seed, found.divergence)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("old", "new", "where"),
    [
        ('"replaced": 1', '"replaced": 0', "applications[0]"),
        pytest.param(
            '"applicationState": "Accepted"',
            '"applicationState": "Completed"',
            "applications[0].stateLog[0]",
            marks=pytest.mark.slow,
        ),
        pytest.param('"pods": 2', '"pods": 0', "queues[0]", marks=pytest.mark.slow),
        pytest.param('[{"allocationKey": "driver"}]', "[]", "nodes[0].nodesInfo[0]", marks=pytest.mark.slow),
    ],
)
def test_wrong_counters_diverge(old: str, new: str, where: str) -> None:
    found = run("default", [json.loads(EXAMPLE.replace(old, new))])
    assert found.divergence is not None
    assert found.divergence.where == f"dump 1.{where}"
    assert len(found.divergence.seen) == 1


def test_each_form_is_recognised_also_with_sorted_keys(tmp_path: Path) -> None:
    whole = json.loads(EXAMPLE)
    for form, records in ((whole, 6), (whole["applications"], 3), (whole["applications"][0], 3)):
        for sort in (False, True):
            (tmp_path / "dump").write_text(json.dumps(form, indent=1, sort_keys=sort))
            assert len(read_file(machine_for("default"), tmp_path / "dump").records) == records


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("[]", "has no applications"),
        ("{}", "dump 1: applicationID: required field is missing"),
        (
            EXAMPLE.replace("Accepted", "Starting"),
            r"stateLog\[0\]: applicationState: expected one of .*, not 'Starting'",
        ),
        (EXAMPLE + EXAMPLE.replace("Accepted", "Failing"), "dump 2.* after a restart"),
        ("".join(EXAMPLE.replace("ph-2", key) for key in "abc"), "expected at most size=2"),
    ],
    ids=range(5),
)
def test_invalid_input(text: str, expected: str) -> None:
    with pytest.raises(FileError, match=expected):
        read(machine_for("default"), [text], "dump.json")
