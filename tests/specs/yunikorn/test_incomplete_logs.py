"""Healthy events of YuniKorn, as polling, paging, stopped streams and a full event channel leave them."""

import json
from pathlib import Path
from typing import Any

import pytest

from model.conform import Ending
from specs.yunikorn.conformance.logs import event_stream, events
from specs.yunikorn.conformance.logs.event_stream import parse
from tests.helpers.model.yunikorn_events import app_event
from tests.helpers.paths import ROOT
from tests.specs.yunikorn.test_real_logs import LOGS, audited, conformed

RECORDS = [each | {"timestampNano": 10**9 * (n + 1)} for n, each in enumerate(LOGS["completed"]["events"])]
ROOT_QUEUE = {"type": 4, "objectID": "root", "eventChangeType": 2}
NEW, ACCEPTED, REJECTED = app_event(2, 203, "job"), app_event(1, 204, "job"), app_event(1, 202, "job")
ASK = app_event(2, 201, "job", "p1")


@pytest.mark.parametrize(
    "records",
    [[NEW, REJECTED, app_event(3, 500, "job", "older")], [NEW, ACCEPTED, ASK, app_event(1, 212, "job")]],
    ids=["duplicate of a live one", "one that ended expires"],
)
def test_an_id_may_also_belong_to_an_application_that_is_older_than_the_log(records: list[dict[str, Any]]) -> None:
    assert audited(records) is Ending.CONFORMS
    assert audited([ROOT_QUEUE, *records]) is Ending.DIVERGES


def test_an_accepted_application_is_not_rejected() -> None:
    assert audited([NEW, ACCEPTED, ASK, REJECTED]) is Ending.DIVERGES


@pytest.mark.parametrize(
    ("pages", "gaps"),
    [
        ([(0, 8, 20), (8, 16, 20), (16, 20, 20)], 0),
        ([(16, 20, 20), (0, 8, 20), (8, 16, 20)], 0),
        ([(0, 8, 20), (16, 20, 20)], 1),
        ([(0, 8, 16), (16, 20, 20)], 1),
        ([(4, 6, 6), (6, 12, 12), (12, 20, 20)], 0),
        ([(4, 6, 6), (7, 12, 12), (12, 20, 20)], 1),
        ([(2, 10, 20), (9, 17, 20)], 0),
    ],
    ids=["pages", "shuffled", "skipped", "truncated poll", "polls", "late poll", "overlap"],
)
def test_batches_join_only_if_that_is_certain(pages: list[tuple[int, int, int]], gaps: int) -> None:
    batches = [{"LowestID": 0, "HighestID": end - 1, "EventRecords": RECORDS[a:b]} for a, b, end in pages]
    assert sum(isinstance(each, str) for each in parse(json.dumps(batches), "log")) == gaps
    found = events.audit([json.dumps(batches)], "log")
    assert (found.ending, "between pages" in str(found.not_checked)) == (Ending.CONFORMS, gaps > 0)


def test_a_stream_may_stop_within_a_record() -> None:
    header, lines = '{"InstanceUUID":"a"}\n', [json.dumps(each) + "\n" for each in RECORDS]
    for text in (
        [header, *lines[:10], lines[10][:30]],
        [header, *lines[:9], lines[9].rstrip()],
        [header, *lines[:8], lines[8][:30], header, *lines[7:10]],
    ):
        assert [each.nanoseconds for each in parse("".join(text), "log")] == [
            each.nanoseconds for each in parse(json.dumps(RECORDS[:10]), "log")
        ]


@pytest.mark.parametrize(
    ("before", "apart", "first_id", "ending"),
    [
        (200, 1_000, 0, Ending.UNKNOWN),
        (200, 1_000_000, 0, Ending.DIVERGES),
        (150, 1_000, 0, Ending.DIVERGES),
        (150, 1_000, 500, Ending.UNKNOWN),
        (150, 1_000_000, 500, Ending.DIVERGES),
    ],
    ids=["burst", "steady", "too few", "starts in a burst", "starts late"],
)
def test_a_record_can_be_lost_only_after_a_burst(
    before: int, apart: int, first_id: int, ending: Ending, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(event_stream, "_CHANNEL", 200)
    records = [*[{"type": 1}] * before, NEW, ASK]
    records = [each | {"timestampNano": apart * (n + 1)} for n, each in enumerate(records)]
    batch = {"LowestID": first_id, "HighestID": first_id + len(records) - 1, "EventRecords": records}
    found = events.audit([json.dumps(batch)], "log")
    assert (found.ending, f"record {before + 2}" in str(found.budget)) == (ending, ending is Ending.UNKNOWN)


def test_a_log_may_end_between_completion_and_the_last_release() -> None:
    end = next(n for n, each in enumerate(RECORDS) if each.get("eventChangeDetail") == 208) + 1
    assert events.audit([json.dumps([*RECORDS[:end], app_event(2, 203, "other")])], "log").broken == ()


@pytest.mark.slow
@pytest.mark.parametrize("name", LOGS)
def test_the_full_spec_accepts_a_log_that_ends_within_a_step(name: str, tmp_path: Path) -> None:
    records = LOGS[name]["events"]
    ends = [n + 1 for n, each in enumerate(records) if each.get("eventChangeDetail") in (209, 211, 504, 207, 206)]
    for end in ends[:2]:
        found = conformed(tmp_path, records[:end])
        assert (found.ending, found.broken) == (Ending.CONFORMS, ())


@pytest.mark.extended
@pytest.mark.parametrize("parts", [[(-8, None)], [(0, 8), (14, None)]], ids=["late start", "gap"])
def test_parameters_do_not_make_missing_records_diverge(parts: list[tuple[int, int | None]], tmp_path: Path) -> None:
    stream = [each for start, end in parts for each in ({"InstanceUUID": "a"}, *RECORDS[start:end])]
    found = conformed(tmp_path, stream, apps=1, size=2)
    assert (found.ending, found.not_checked[0].startswith("the full spec")) == (Ending.CONFORMS, True)


def test_a_real_pod_that_times_out_is_a_violation() -> None:
    log = (ROOT / "tests/data/recorded/yunikorn_late_timeout.jsonl").read_text()
    assert [each.property for each in events.audit([log], "log").broken] == ["only_placeholders_time_out"]
