"""Logs of the real YuniKorn core conform, with the spec's parameters and without. Corrupted copies do not."""

import json
from pathlib import Path
from typing import Any

import pytest

import gangproof
from gangproof.cli import run
from model.conform import Ending, conform
from specs._support.loading import load_spec
from specs.yunikorn.conformance.logs import dumps, events
from specs.yunikorn.conformance.logs.event_stream import parse
from tests.helpers.paths import ROOT

LINES = (ROOT / "tests/data/recorded/yunikorn_logs.jsonl").read_text().splitlines()
LOGS = {each["name"]: each for each in map(json.loads, LINES)}
NODE, QUEUE = 3, 4
AMPLE = {"memory": {"value": 2**40}, "pods": {"value": 110}}
SHAPES = (ROOT / "tests/data/recorded/yunikorn_event_shapes.jsonl").read_text().splitlines()


def audited(records: list[dict[str, Any]]) -> Ending:
    return events.audit([json.dumps(records)], "events.json").ending


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", LOGS)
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


def with_limit(log: str, kind: int, amounts: dict[str, int], *more: dict[str, Any]) -> list[dict[str, Any]]:
    """Set the limits of the log's nodes or of its queue before its first ask, and insert ``more`` there."""
    records = LOGS[log]["events"]
    at = next(i for i, record in enumerate(records) if record.get("eventChangeDetail") == 201)
    resources = AMPLE | {"vcore": {"value": 10**6}} | {name: {"value": value} for name, value in amounts.items()}
    limit = {"type": kind, "eventChangeType": 1, "resource": {"resources": resources}}
    names, detail = (("n1", "n2"), 304) if kind == NODE else (("root.p",), 403)
    return [*records[:at], *(limit | {"objectID": n, "eventChangeDetail": detail} for n in names), *more, *records[at:]]


@pytest.mark.parametrize("kind", [NODE, QUEUE])
@pytest.mark.parametrize(
    ("log", "amounts", "ending"),
    [
        ("plain", {"vcore": 3000}, Ending.CONFORMS),
        ("plain", {"vcore": 999}, Ending.DIVERGES),
        ("plain", {"pods": 1}, Ending.DIVERGES),
        ("completed", {"vcore": 2000}, Ending.CONFORMS),
    ],
)
def test_pods_share_capacity_and_quota(kind: int, log: str, amounts: dict[str, int], ending: Ending) -> None:
    found = events.audit([json.dumps(with_limit(log, kind, amounts))], "log")
    assert (found.ending, "shrunk" in str(found.not_checked)) == (ending, False)


def test_placeholders_cannot_have_shrunk() -> None:
    assert audited(with_limit("completed", QUEUE, {"vcore": 1500})) is Ending.DIVERGES


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(("kind", "name"), [(NODE, "n1"), (QUEUE, "root.p")])
def test_a_sum_that_a_shrunk_pod_would_explain_is_not_checked(kind: int, name: str) -> None:
    records = with_limit("plain", kind, {"vcore": 2000 if kind == NODE else 3000})
    web = [each for each in records if "web" in json.dumps(each)]
    log = [json.dumps(records), json.dumps(web).replace("web", "api")]
    found = events.audit(log, "log")
    assert found.ending is Ending.CONFORMS
    assert f"vcore on {name}" in found.not_checked[-1]
    assert found.not_checked[-1] in events.read(load_spec("yunikorn", ["edition=current"]), log, "log").not_checked


@pytest.mark.parametrize(("name", "ending"), [("vcore", Ending.CONFORMS), ("nvidia.com/gpu", Ending.DIVERGES)])
def test_a_real_pod_may_grow_while_it_waits_for_its_placeholder(name: str, ending: Ending) -> None:
    records = json.loads(json.dumps(LOGS["completed"]["events"]))
    at = next(i for i, each in enumerate(records) if each.get("eventChangeDetail") == 503) + 1
    records[at]["resource"]["resources"][name] = {"value": 5000}
    assert audited(records[: at + 1]) is ending


def test_a_foreign_pod_may_leave_a_node_that_was_added_again() -> None:
    def node(change: int, detail: int, key: str = "") -> dict[str, Any]:
        return dict(type=NODE, objectID="n", eventChangeType=change, eventChangeDetail=detail, referenceID=key)

    added, removed, leaves = node(2, 0), node(3, 300), node(3, 303, "foreign")
    assert audited([added, node(2, 303, "foreign"), removed, added, leaves]) is Ending.CONFORMS
    assert audited([added, removed, added, leaves]) is Ending.DIVERGES


def test_a_maximum_may_be_lowered_during_a_scheduling_cycle() -> None:
    records = LOGS["plain"]["events"]
    limit = {"type": QUEUE, "objectID": "root.p", "eventChangeType": 1, "eventChangeDetail": 403}
    limit["resource"] = {"resources": {"vcore": {"value": 1}}}
    at = next(i for i, each in enumerate(records) if each.get("eventChangeDetail") == 303)
    end = next(i for i, each in enumerate(records) if each.get("eventChangeDetail") == 200) + 1
    assert audited([*records[: at + 1], limit, *records[at + 1 : end]]) is Ending.CONFORMS
    assert audited([*records[:at], limit, *records[at:end]]) is Ending.DIVERGES


@pytest.mark.parametrize(("resumed_at", "gaps"), [(8, 0), (14, 1)])
def test_a_reopened_stream_has_a_gap_unless_it_overlaps(resumed_at: int, gaps: int) -> None:
    records = [each | {"timestampNano": n} for n, each in enumerate(LOGS["completed"]["events"])]
    stream = [{"InstanceUUID": "a"}, *records[:10], {"InstanceUUID": "a"}, *records[resumed_at:]]
    assert sum(isinstance(each, str) for each in parse(json.dumps(stream), "log")) == gaps
    assert audited(stream) is Ending.CONFORMS


@pytest.mark.extended(cases=2)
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


@pytest.mark.extended
@pytest.mark.parametrize("name", [n if n == "failed" else pytest.param(n, marks=pytest.mark.slow) for n in LOGS])
def test_missing_parameters_are_inferred(name: str, tmp_path: Path) -> None:
    found = conformed(tmp_path, LOGS[name]["events"])
    assert (found.ending, found.broken) == (Ending.CONFORMS, ())
    assert found.parameters["style"] == ("hard" if name == "failed" else "soft")


@pytest.mark.slow
def test_a_given_parameter_is_not_replaced(tmp_path: Path) -> None:
    assert conformed(tmp_path, LOGS["failed"]["events"], style="soft").ending is Ending.DIVERGES


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("shape", list(map(json.loads, SHAPES)), ids=lambda shape: shape["name"])
def test_what_the_spec_cannot_express_is_not_checked(shape: dict[str, Any], tmp_path: Path) -> None:
    found = conformed(tmp_path, shape["events"])
    assert (found.ending, found.broken) == (Ending.CONFORMS, ())
    assert found.not_checked or found.inferred


def test_a_queue_that_is_created_again_has_no_maximum() -> None:
    queue = {"type": QUEUE, "objectID": "root.p", "eventChangeDetail": 401}
    again = [queue | {"eventChangeType": change} for change in (3, 2)]
    assert audited(with_limit("plain", QUEUE, {"pods": 1}, *again)) is Ending.CONFORMS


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
