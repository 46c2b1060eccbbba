"""Logs of the Kubernetes reference conform. An extra binding or a reverted condition diverges."""

import functools
import json
from datetime import datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any

import pytest
import yaml

import gangproof
from model.conform import Conformance, Ending, conform
from model.language import Machine
from model.results.errors import FileError
from specs._support.loading import build_spec
from specs.kubernetes.conformance.binding import Setup
from specs.kubernetes.conformance.log import audit, read
from tests.helpers.samples import example_count
from tests.helpers.specs.kubernetes_follower import Follower

pytestmark = pytest.mark.extended

START = datetime.fromisoformat("2026-01-01T00:00:00+00:00")
REASON = {"SCHEDULED": "Scheduled", "UNSCHEDULABLE": "Unschedulable", "SCHEDULER_ERROR": "SchedulerError"}


@functools.cache
def machine() -> Machine:
    return build_spec("kubernetes", {"pods": 2, "nodes": 2, "misfits": 0})


def pod(name: str, group: str | None) -> dict[str, Any]:
    spec = {} if group is None else {"schedulingGroup": {"podGroupName": group}}
    return {"kind": "Pod", "metadata": {"namespace": "ns", "name": name}, "spec": spec}


def bound(name: str, node: str, second: int) -> dict[str, Any]:
    at = (START + timedelta(seconds=second)).isoformat()
    message = f"Successfully assigned ns/{name} to {node}"
    return {"kind": "Event", "metadata": {}, "reason": "Scheduled", "message": message, "firstTimestamp": at}


def group(name: str, condition: str, second: int) -> dict[str, Any]:
    at = (START + timedelta(seconds=second)).isoformat()
    told = {"type": "PodGroupInitiallyScheduled", "status": str(condition == "SCHEDULED"), "reason": REASON[condition]}
    metadata = {"namespace": "ns", "name": name}
    return {"kind": "PodGroup", "metadata": metadata, "status": {"conditions": [told | {"lastTransitionTime": at}]}}


def objects_of(seed: int, steps: int) -> list[dict[str, Any]]:
    """A random run of the reference; three events a second."""
    random = Random(seed)
    subject, follower = Setup(machine()), Follower(machine())
    objects: list[dict[str, Any]] = []
    for number in range(steps):
        events = subject.events()
        if not events:
            break
        lasting = [event for event in events if event[0] != "finish"]
        event = random.choice(lasting if lasting and random.random() > 0.2 else events)
        before = follower.shown()
        for name, arguments in follower.follow(subject, event, subject.apply(event)):
            if name == "bind":
                objects += [pod(f"p{number}", arguments[0]), bound(f"p{number}", arguments[1], number // 3)]
        for cell, value in follower.shown().items():
            if cell.startswith("condition[") and value != before[cell]:
                objects.append(group(cell.removeprefix("condition[").removesuffix("]"), str(value), number // 3))
    return objects


def run(objects: list[dict[str, Any]]) -> Conformance:
    return conform(machine(), read(machine(), [json.dumps({"kind": "List", "items": objects})], "objects.json"))


@pytest.mark.extended(only=["2"])
@pytest.mark.parametrize("seed", [1, 2])
def test_runs_of_the_reference_conform(seed: int) -> None:
    objects = objects_of(seed, 40)
    found = run(objects)
    assert found.ending is Ending.CONFORMS, found.divergence
    assert found.matched > 4
    assert found.broken == ()


@pytest.mark.slow
def test_many_runs_of_the_reference_conform() -> None:
    for seed in range(example_count(10, full=40)):
        objects = objects_of(seed, 80)
        assert not objects or run(objects).ending is Ending.CONFORMS, seed


def test_half_a_gang_is_refused() -> None:
    """minCount is two: after one binding the second comes first, or a failure, and the group is not bound again."""
    pods = [pod("a", "g"), pod("b", "g"), pod("c", "g"), pod("x", None)]
    both = [bound("a", "n1", 0), bound("b", "n2", 0)]
    found = run([*pods, *both, bound("x", "n1", 0), group("g", "SCHEDULED", 0)])
    assert (found.ending, found.records) == (Ending.CONFORMS, 3)
    assert run([*pods, *both, bound("c", "n1", 1)]).ending is Ending.DIVERGES  # its node is full
    undone = [*pods, *both, group("g", "SCHEDULED", 0), group("g", "UNSCHEDULABLE", 1)]
    refused = run(undone)
    assert refused.divergence is not None
    assert refused.divergence.seen == {"condition[ns/g]": ("SCHEDULED",)}


def gang(name: str, size: int) -> list[dict[str, Any]]:
    """A PodGroup, then each pod with its event."""
    objects = [group(name, "SCHEDULED", 0) | {"spec": {"schedulingPolicy": {"gang": {"minCount": size}}}}]
    for i in range(size):
        objects += [pod(f"{name}-{i}", name), bound(f"{name}-{i}", f"n{i}", 0)]
    return objects


def audited(objects: list[dict[str, Any]]) -> Conformance:
    return audit([json.dumps(objects)], "objects.json")


def test_an_event_that_outlives_its_pod_is_not_checked() -> None:
    objects = gang("g", 2)
    del objects[1]
    for found in (run(objects), audited(objects)):
        assert (found.ending, found.broken) == (Ending.CONFORMS, ())
        assert any("ns/g-0" in each for each in found.not_checked)


@pytest.mark.slow
def test_a_long_log_needs_no_parameters_and_its_faults_are_found() -> None:
    objects = [each for size in range(1, 65) for each in gang(f"g{size}", size)]
    healthy = audited(objects)
    assert (healthy.ending, healthy.records, healthy.broken) == (Ending.CONFORMS, 64 + 2080, ())
    assert audited([*objects, bound("g9-0", "n5", 1)]).ending is Ending.DIVERGES
    assert audited([*objects, group("g9", "UNSCHEDULABLE", 1)]).ending is Ending.DIVERGES
    assert [each.property for each in audited(objects[:-2]).broken] == ["decision_is_atomic"]


def test_a_group_whose_min_count_may_have_been_raised_is_not_checked() -> None:
    objects = gang("g", 4)[:-4]
    assert audited(objects).broken
    objects[0]["metadata"]["generation"] = 2
    found = audited(objects)
    assert (found.ending, found.broken) == (Ending.CONFORMS, ())
    assert "edited" in found.not_checked[-1]


def waiting(name: str, created: int, rejected: int) -> dict[str, Any]:
    created_at, rejected_at = ((START + timedelta(seconds=second)).isoformat() for second in (created, rejected))
    condition = {"type": "PodScheduled", "reason": "Unschedulable", "lastTransitionTime": rejected_at}
    found = pod(name, "g") | {"status": {"conditions": [condition]}}
    found["metadata"]["creationTimestamp"] = created_at
    return found


def test_a_group_that_was_scaled_up_is_not_checked() -> None:
    objects = gang("g", 3)[:-2]
    assert audited([*objects, waiting("new", 0, 0)]).broken
    found = audited([*objects, waiting("new", 60, 60)])
    assert (found.broken, "edited" in found.not_checked[-1]) == ((), True)


@pytest.mark.parametrize(("last_rejected", "is_violated"), [(-30, False), (2, True)])
def test_a_pod_that_waited_may_still_be_binding(last_rejected: int, is_violated: bool) -> None:
    objects = [*gang("g", 3)[:-2], waiting("slow", -60, -60)]
    assert audited(objects).broken == ()
    event = {"kind": "Event", "reason": "FailedScheduling", "regarding": {"namespace": "ns", "name": "slow"}}
    event["series"] = {"count": 5, "lastObservedTime": (START + timedelta(seconds=last_rejected)).isoformat()}
    assert bool(audited([*objects, event]).broken) is is_violated


def test_the_api_servers_own_lists_and_watches_are_read() -> None:
    objects = gang("g", 2)
    watch = [{"type": "ADDED", "object": each} for each in objects]
    lists = [
        {"kind": f"{each['kind']}List", "items": [{k: v for k, v in each.items() if k != "kind"}]} for each in objects
    ]
    for log in (watch, lists):
        assert audit(map(json.dumps, log), "log") == audited(objects)


@pytest.mark.slow
def test_the_format_is_detected_after_many_other_objects(tmp_path: Path) -> None:
    path = tmp_path / "log.json"
    path.write_text(json.dumps([*[{"kind": "Node", "status": "x" * 1000}] * 100, *gang("g", 2)], indent=1))
    assert gangproof.conform("kubernetes", path).records == 3


def test_a_replacement_beside_terminating_pods_breaks_all_or_nothing() -> None:
    objects = [*gang("g", 2), pod("new", "g"), bound("new", "n3", 9)]
    assert audited(objects).broken == ()
    for each in (objects[1], objects[3]):
        each["metadata"] |= {"deletionTimestamp": "2026-01-01T00:00:35Z", "deletionGracePeriodSeconds": 30}
    assert [each.property for each in audited(objects).broken] == ["decision_is_atomic"]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("{}", "object 1: not a Kubernetes object"),
        ('{"kind": "Pod"}{', "line 1: not JSON"),
        ('{"kind": "Pod"}', "no scheduling records"),
        (json.dumps(bound("a", "n", 0)), "no scheduling records"),
        (
            json.dumps([pod("a", "g"), bound("a", "n", 0) | {"firstTimestamp": "noon"}]),
            "object 2: 'noon' is not a timestamp",
        ),
        (
            json.dumps(group("g", "SCHEDULED", 0)).replace('"Scheduled"', '"Ready"'),
            "reason is 'Ready', expected one of",
        ),
        (
            json.dumps(group("g", "SCHEDULED", 0)).replace('"Scheduled"', "[]"),
            r"reason is \[\], expected one of",
        ),
        ('{"kind": "Event", "x": ' + "1" * 5000 + "}", "line 1: a number has 5,000 digits"),
        ('{"kind": "Event", "x": "\\ud800"}', "line 1: .* has an unpaired surrogate"),
    ],
)
def test_invalid_input(text: str, expected: str) -> None:
    with pytest.raises(FileError, match=expected):
        read(machine(), [text], "objects.json")


def gang_of_two(*, with_events: bool) -> list[dict[str, Any]]:
    condition = {
        "type": "PodGroupInitiallyScheduled",
        "reason": "Scheduled",
        "lastTransitionTime": "2026-01-01T00:00:01Z",
    }
    spec = {"schedulingPolicy": {"gang": {"minCount": 2}}}
    objects = [{"kind": "PodGroup", "metadata": {"name": "g"}, "spec": spec, "status": {"conditions": [condition]}}]
    for n in "12":
        pod = {"nodeName": f"n{n}", "schedulingGroup": {"podGroupName": "g"}}
        objects.append({"kind": "Pod", "metadata": {"name": f"p{n}"}, "spec": pod})
        event = {"kind": "Event", "reason": "Scheduled", "eventTime": "2026-01-01T00:00:02Z"}
        objects += [event | {"message": f"Successfully assigned default/p{n} to n{n}"}] * with_events
    return objects


@pytest.mark.slow
def test_a_log_may_be_yaml(tmp_path: Path) -> None:
    path = tmp_path / "log.yaml"
    path.write_text(yaml.safe_dump({"kind": "List", "items": gang_of_two(with_events=True)}))
    found = gangproof.conform("kubernetes", path)
    assert (found.ending, found.records) == (Ending.CONFORMS, 3)


@pytest.mark.slow
def test_bindings_whose_events_have_expired_are_unobserved(tmp_path: Path) -> None:
    objects = gang_of_two(with_events=False)
    later = json.loads(json.dumps(objects).replace('"g"', '"h"').replace('"p', '"q').replace(":01Z", ":09Z"))
    path = tmp_path / "log.json"
    path.write_text(json.dumps([*objects, *later]).replace('"qod', '"pod'))
    assert gangproof.conform("kubernetes", path, pods=2, nodes=2, misfits=0).ending is Ending.CONFORMS
