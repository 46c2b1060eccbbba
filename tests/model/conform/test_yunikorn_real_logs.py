"""Logs of the real YuniKorn core conform, with the spec's parameters and without. Corrupted copies do not."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from gangproof.cli import run
from model.conform import Ending, conform
from specs._support.loading import load_spec
from specs.yunikorn.logs import dumps, events

LINES = (Path(__file__).parents[2] / "data/recorded/yunikorn_logs.jsonl").read_text().splitlines()
LOGS = {each["name"]: each for each in map(json.loads, LINES)}


def audited(records: list[dict[str, Any]]) -> Ending:
    return events.audit([json.dumps(records)], "events.json").ending


@pytest.mark.parametrize("name", [n if n == "failed" else pytest.param(n, marks=pytest.mark.slow) for n in LOGS])
def test_a_real_log_is_a_run_of_the_spec(name: str) -> None:
    machine = load_spec("yunikorn", ["edition=current", *LOGS[name]["parameters"].split()])
    for read, key in ((events.read, "events"), (dumps.read, "applications")):
        if LOGS[name][key]:
            found = conform(machine, read(machine, [json.dumps(LOGS[name][key])], key))
            assert (found.ending, found.broken, bool(found.not_checked)) == (Ending.CONFORMS, (), name == "plain")


@pytest.mark.parametrize("name", LOGS)
def test_a_log_may_start_anywhere_but_not_repeat_a_change(name: str) -> None:
    records = LOGS[name]["events"]
    for i, record in enumerate(records):
        assert audited(records[i:]) is Ending.CONFORMS
        if record.get("eventChangeDetail") in (200, 201, 204, 206, 303, 500, 502, 503):
            assert audited(records[: i + 1] + records[i:]) is Ending.DIVERGES


@pytest.mark.parametrize(("kind", "detail", "name"), [(3, 304, "n1"), (4, 403, "root.p")])
@pytest.mark.parametrize(("vcore", "ending"), [(1000, Ending.DIVERGES), (3000, Ending.CONFORMS)])
def test_applications_share_capacity_and_quota(kind: int, detail: int, name: str, vcore: int, ending: Ending) -> None:
    records = LOGS["plain"]["events"]
    at = next(i for i, record in enumerate(records) if record["objectID"] == "web")
    limit = {"type": kind, "objectID": name, "eventChangeType": 1, "eventChangeDetail": detail}
    assert (
        audited([*records[:at], limit | {"resource": {"resources": {"vcore": {"value": vcore}}}}, *records[at:]])
        is ending
    )


@pytest.mark.parametrize(("state", "status"), [("Accepted", 0), ("Failed", 1)])
@pytest.mark.parametrize("options", [[], ["--json"]])
def test_the_command_needs_no_parameters(state: str, status: int, options: list[str], tmp_path: Path) -> None:
    path = tmp_path / "applications.json"
    path.write_text(json.dumps(LOGS["plain"]["applications"]).replace("Accepted", state))
    assert run(["conform", "yunikorn", str(path), *options]) == status
