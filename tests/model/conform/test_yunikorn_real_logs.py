"""Logs of the real YuniKorn core conform, with the spec's parameters and without. Corrupted copies do not."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

import gangproof
from gangproof.cli import run
from model.conform import Ending, conform
from specs._support.loading import load_spec
from specs.yunikorn.logs import dumps, events
from specs.yunikorn.logs.event_stream import parse

LINES = (Path(__file__).parents[2] / "data/recorded/yunikorn_logs.jsonl").read_text().splitlines()
LOGS = {each["name"]: each for each in map(json.loads, LINES)}
AMPLE = {"memory": {"value": 2**40}, "pods": {"value": 110}}
SHAPES = (Path(__file__).parents[2] / "data/recorded/yunikorn_event_shapes.jsonl").read_text().splitlines()


def audited(records: list[dict[str, Any]]) -> Ending:
    return events.audit([json.dumps(records)], "events.json").ending


@pytest.mark.parametrize("name", [pytest.param(n, marks=pytest.mark.slow) for n in LOGS])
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
        audited(
            [*records[:at], limit | {"resource": {"resources": AMPLE | {"vcore": {"value": vcore}}}}, *records[at:]]
        )
        is ending
    )


@pytest.mark.parametrize(("state", "status"), [("Accepted", 0), ("Failed", 1)])
@pytest.mark.parametrize("options", [[], ["--json"]])
def test_the_command_needs_no_parameters(state: str, status: int, options: list[str], tmp_path: Path) -> None:
    path = tmp_path / "applications.json"
    path.write_text(json.dumps(LOGS["plain"]["applications"]).replace("Accepted", state))
    assert run(["conform", "yunikorn", str(path), *options]) == status


def conformed(folder: Path, log: object, **parameters: object) -> Any:
    path = folder / "log.json"
    path.write_text(json.dumps(log))
    return gangproof.conform("yunikorn", path, edition="current", **parameters)


@pytest.mark.parametrize("name", [n if n == "failed" else pytest.param(n, marks=pytest.mark.slow) for n in LOGS])
def test_missing_parameters_are_inferred(name: str, tmp_path: Path) -> None:
    found = conformed(tmp_path, LOGS[name]["events"])
    assert (found.ending, found.broken) == (Ending.CONFORMS, ())
    assert found.parameters["style"] == ("hard" if name == "failed" else "soft")


@pytest.mark.slow
def test_a_given_parameter_is_not_replaced(tmp_path: Path) -> None:
    assert conformed(tmp_path, LOGS["failed"]["events"], style="soft").ending is Ending.DIVERGES


@pytest.mark.parametrize("shape", list(map(json.loads, SHAPES)), ids=lambda shape: shape["name"])
def test_what_the_spec_cannot_express_is_not_checked(shape: dict[str, Any], tmp_path: Path) -> None:
    found = conformed(tmp_path, shape["events"])
    assert (found.ending, found.broken) == (Ending.CONFORMS, ())
    assert found.not_checked or found.inferred


def with_limit(kind: int, detail: int, name: str, *more: dict[str, Any]) -> list[dict[str, Any]]:
    """The log "plain", with a limit that its last application exceeds, followed by ``more``."""
    records = LOGS["plain"]["events"]
    at = next(i for i, record in enumerate(records) if record["objectID"] == "web")
    limit = {"type": kind, "objectID": name, "eventChangeType": 1, "eventChangeDetail": detail}
    return [
        *records[:at],
        limit | {"resource": {"resources": AMPLE | {"vcore": {"value": 1000}}}},
        *more,
        *records[at:],
    ]


def test_a_queue_that_is_created_again_has_no_maximum() -> None:
    queue = {"type": 4, "objectID": "root.p", "eventChangeDetail": 401}
    again = [queue | {"eventChangeType": change} for change in (3, 2)]
    assert audited(with_limit(4, 403, "root.p")) is Ending.DIVERGES
    assert audited(with_limit(4, 403, "root.p", *again)) is Ending.CONFORMS


def test_capacity_is_not_checked_once_a_pod_was_resized() -> None:
    records = with_limit(3, 304, "n1")
    pod = next(each for each in reversed(records) if each.get("eventChangeDetail") == 200)
    smaller = pod | {"eventChangeType": 3, "eventChangeDetail": 500, "resource": {"resources": {"vcore": {"value": 1}}}}
    assert audited(records) is Ending.DIVERGES
    assert audited([*records, smaller]) is Ending.CONFORMS


@pytest.mark.parametrize(("first_end", "skipped", "gaps"), [(10, 0, 0), (10, 3, 1), (None, 0, 0)])
def test_pages_of_events_have_a_gap_only_where_records_are_missing(
    first_end: int | None, skipped: int, gaps: int
) -> None:
    records = [each | {"timestampNano": n} for n, each in enumerate(LOGS["completed"]["events"])]
    pages = [
        {"LowestID": 0, "HighestID": (first_end or len(records)) - 1, "EventRecords": records[:10]},
        {"LowestID": 0, "HighestID": len(records) - 1, "EventRecords": records[10 + skipped :]},
    ]
    assert sum(isinstance(each, str) for each in parse(json.dumps(pages), "events.json")) == gaps


@pytest.mark.parametrize(
    "record",
    [
        {"type": 3, "objectID": "n1", "eventChangeType": 3, "eventChangeDetail": 300},
        {"type": 3, "objectID": "n1", "eventChangeType": 1, "eventChangeDetail": 304, "resource": {"resources": AMPLE}},
        {"type": 2, "objectID": "job", "eventChangeType": 3},
    ],
    ids=["removed node", "node without cpu", "removed application"],
)
def test_nothing_is_scheduled_on_what_is_not_there(record: dict[str, Any]) -> None:
    records = LOGS["completed"]["events"]
    at = next(i for i, each in enumerate(records) if each.get("eventChangeDetail") == 201) + 1
    assert audited([*records[:at], record, *records[at:]]) is Ending.DIVERGES


def test_a_completed_application_must_release_its_pods() -> None:
    records = [each for each in LOGS["completed"]["events"] if each.get("eventChangeDetail") != 502]
    records = [each for each in records if (each.get("eventChangeType"), each.get("eventChangeDetail")) != (3, 303)]
    assert [each.property for each in events.audit([json.dumps(records)], "log").broken] == ["terminal_holds_nothing"]
