"""Events of the reference core conform, corrupted ones diverge, and a violated property is reported."""

import functools
import json
from pathlib import Path
from random import Random
from typing import Any

import pytest

from model.conform import Conformance, Ending, conform
from model.language import Machine
from model.results.errors import FileError
from specs._support.loading import build_spec
from specs._support.logs import read as read_file
from specs.yunikorn import Edition, Queues, Timers
from specs.yunikorn.conformance.logs.events import read
from tests.helpers.model.yunikorn_events import app_event, events_of
from tests.helpers.samples import example_count

pytestmark = pytest.mark.extended

SCOPES: dict[str, dict[str, Any]] = {
    "default": {},
    "deletions": {"reals": 2, "deletions": 1},
    "free timers": {"reals": 2, "timers": Timers.FREE},
    "other sizes": {"placeholder": 2, "capacity": 4, "reals": 2, "preemptions": 1},
    "two queues": {"apps": 2, "queues": Queues.TWO_LEAVES, "quota": 3, "leaf_quota": 2, "timers": Timers.FREE},
    "removals": {"apps": 2, "size": 2, "nodes": 2, "capacity": 2, "app_removals": 1},
}


@functools.cache
def machine_for(name: str) -> Machine:
    return build_spec("yunikorn", {"edition": Edition.CURRENT, **SCOPES[name]})


def run(name: str, events: list[dict[str, Any]]) -> Conformance:
    machine = machine_for(name)
    return conform(machine, read(machine, [json.dumps({"EventRecords": events})], "events.json"))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", ["default", "free timers"])
def test_runs_of_the_reference_conform(name: str) -> None:
    found = run(name, events_of(machine_for(name), Random(1), 40))
    assert found.ending is Ending.CONFORMS, found.divergence
    assert found.matched > 10
    assert found.broken == ()


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", SCOPES)
def test_long_runs_of_the_reference_conform(name: str) -> None:
    for seed in range(example_count(2, full=10)):
        found = run(name, events_of(machine_for(name), Random(seed), 80))
        assert found.ending is Ending.CONFORMS, (seed, found.divergence)


def test_an_application_that_completes_while_it_is_removed() -> None:
    asked = [app_event(2, 201, "app1", "p1"), app_event(2, 201, "app1", "p2"), app_event(1, 204, "app1")]
    cancelled = [app_event(3, 102, "app1", "p1"), app_event(3, 102, "app1", "p2")]
    removed = [app_event(1, 207, "app1"), app_event(1, 208, "app1"), app_event(3, 0, "app1")]
    assert run("removals", [*asked, *cancelled, *removed]).ending is Ending.CONFORMS


@pytest.mark.parametrize("state", [208, 204], ids=["hidden", "repeated"])
def test_the_state_limit_is_enforced(state: int) -> None:
    asked = app_event(2, 201, "app1", "p1")
    assert run("default", [asked, app_event(1, state, "app1"), app_event(1, 204, "app1")]).ending is Ending.DIVERGES


def test_batches_that_overlap_or_are_empty() -> None:
    states = [app_event(1, state, "app1") | {"timestampNano": state} for state in (204, 206, 207)]
    batches = [json.dumps({"EventRecords": some}) for some in (states[:2], None, states)]
    assert len(read(machine_for("default"), batches, "events.json").records) == 3


def test_a_violated_property_is_reported() -> None:
    """A placeholder's pod is deleted while the core allocates it: the group's counters are wrong from then on."""
    found = run("deletions", events_of(machine_for("deletions"), Random(0), 40))
    assert found.ending is Ending.CONFORMS
    assert [b.property for b in found.broken] == ["group_counters_add_up"]


@pytest.mark.slow
def test_a_gap_and_a_new_core(tmp_path: Path) -> None:
    """Batches that do not join, or of another instance of the core, have a gap between them."""
    asked = [app_event(2, 201, "app1", "p1"), app_event(2, 201, "app1", "p2"), app_event(1, 204, "app1")]
    rest = [app_event(1, 207, "app1")]
    path = tmp_path / "events.json"
    for uuid, low, conforms in (("u", 3, False), ("u", 9, True), ("v", 0, True)):
        batches = [
            {"InstanceUUID": "u", "LowestID": 0, "HighestID": 2, "EventRecords": asked},
            {"InstanceUUID": uuid, "LowestID": low, "HighestID": low, "EventRecords": rest},
        ]
        path.write_text("\n".join(map(json.dumps, batches)))
        found = conform(machine_for("default"), read_file(machine_for("default"), path))
        assert (found.ending is Ending.CONFORMS) is conforms, (uuid, low)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ('{"EventRecords": 3}', "object 1: EventRecords: expected a list, not 3"),
        ('{"EventRecords": [3]}', "record 1: must be an object, not 3"),
        ('{"EventRecords": [{"type": "APP"}]}', "record 1: type: expected an integer"),
        ('{"EventRecords": []}\n{', "line 2: not JSON"),
        ("[4]", "object 1: expected a batch of events"),
    ],
)
def test_invalid_input(text: str, expected: str) -> None:
    with pytest.raises(FileError, match=expected.replace("(", r"\(")):
        read(machine_for("default"), [text], "events.json")


def test_events_are_of_current_core() -> None:
    with pytest.raises(FileError, match="edition=current"):
        read(build_spec("yunikorn", {}), ["[]"], "events.json")
