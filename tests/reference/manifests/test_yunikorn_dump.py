"""Answers of a running YuniKorn: queues, nodes, applications, and the full state dump that holds all of them.

Shapes after yunikorn-core pkg/webservice/dao (queue_info.go, node_info.go, application_info.go, allocation_info.go) and
state_dump.go; the values are made up.
"""

import copy
import json
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from reference.cluster import GangState, Limit, ReasonCode
from reference.cluster.settings.yunikorn import QueueProperties, YuniKornSettings
from reference.manifests import LoadResult, ManifestError, load
from tests.helpers.reference import system_words as words
from tests.helpers.samples import example_count
from tests.reference.manifests.test_mutated_manifests import Tally, answered, damage

QUEUES: dict[str, Any] = {
    "queuename": "root",
    "partition": "default",
    "children": [
        {"queuename": "root.batch", "maxResource": {"vcore": 9000, "nvidia.com/gpu": 2}, "children": [
            {"queuename": "root.batch.gang", "isLeaf": True, "guaranteedResource": {"vcore": 1000}, "maxRunningApps": 5,
             "sortingPolicy": "fair", "allocatedResource": {"vcore": 500}}]},
        {"queuename": "root.idle"},
    ],
}  # fmt: skip
NODES = {"partitionName": "default", "nodesInfo": [
    {"nodeID": "n1", "capacity": {"vcore": 8000, "nvidia.com/gpu": 1, "pods": 9}, "occupied": {"vcore": 100},
     "attributes": {"si/hostname": "n1"}, "schedulable": True},
    {"nodeID": "n2", "capacity": {"vcore": 4000}},
]}  # fmt: skip
APPLICATIONS = [
    {"applicationID": "gang", "queueName": "root.batch.gang", "applicationState": "Accepted",
     "submissionTime": 2_000_000,
     "placeholderData": [{"taskGroupName": "w", "count": 4, "minResource": {"vcore": 1000, "pods": 1}}],
     "requests": [{"allocationKey": f"p{i}", "resource": {"vcore": 1000}, "placeholder": True, "taskGroupName": "w",
                   "priority": "0"} for i in range(4)]},
    {"applicationID": "single", "queueName": "root.batch.gang", "applicationState": "New", "submissionTime": 1_000_000,
     "requests": [{"allocationKey": "r1", "resource": {"vcore": 700, "pods": 1}}]},
    {"applicationID": "on", "queueName": "root.batch.gang", "applicationState": "Running",
     "allocations": [{"allocationKey": "a1", "nodeId": "n1", "resource": {"vcore": 500}, "taskGroupName": "w"}],
     "requests": [{"allocationKey": "r2"}]},
    {"applicationID": "off", "queueName": "root.gone", "applicationState": "Completed"},
]  # fmt: skip


def read(tmp_path: Path, *answers: Any) -> LoadResult:
    """Load these responses, one file each."""
    paths = [tmp_path / f"{number}.json" for number in range(len(answers))]
    for path, answer in zip(paths, answers, strict=True):
        path.write_text(json.dumps(answer))
    return load(paths)


def dump() -> dict[str, Any]:
    """The same in one full state dump."""
    return copy.deepcopy(
        {"timestamp": 1, "partitions": [{"name": "default"}], "applications": APPLICATIONS, "nodes": [NODES],
         "queues": [QUEUES], "logLevel": "INFO"}
    )  # fmt: skip


def test_answers_and_dump_are_read_alike(tmp_path: Path) -> None:
    result = read(tmp_path, dump())
    cluster = result.cluster
    assert {queue.name: words.queue(queue) for queue in cluster.queues} == {
        "root": "",
        "root.batch": "max 9000 2000",
        "root.batch.gang": "guaranteed 1000",
        "root.idle": "",
    }
    assert [queue.name for queue in cluster.queues if queue.is_leaf] == ["root.batch.gang"]
    assert [(a.name, words.gang(a), a.submitted) for a in cluster.applications] == [
        ("single/r1", "root.batch.gang; pod 1 x 700", 0),
        ("gang", "root.batch.gang; w 4 x 1000", 1),
        ("on/r2", "root.batch.gang; pod 1 x 0", 2),
    ]
    assert [words.running(pod) for pod in cluster.running] == ["n1 root.batch.gang on w"]
    assert [(n.name, n.schedulable, dict(n.capacity), dict(n.occupied)) for n in cluster.nodes] == [
        ("n1", True, {"vcore": 8000, "nvidia.com/gpu": 1000, "pods": 9}, {"vcore": 100}),
        ("n2", False, {"vcore": 4000}, {}),
    ]
    assert {each.subject for each in cluster.caveats} == {"REST dump", "queues.yaml"}
    assert read(tmp_path, NODES, APPLICATIONS, dump(), QUEUES).cluster == cluster
    assert read(tmp_path, NODES, APPLICATIONS, QUEUES).cluster == cluster
    assert read(tmp_path, [NODES], QUEUES, *APPLICATIONS).cluster == cluster


@pytest.mark.parametrize(
    ("path", "value", "says"),
    [
        (("queues",), [], "YuniKorn's queues are missing"),
        (("queues",), [QUEUES, QUEUES], "queues[1]: only one partition"),
        (("queues",), 1, "queues: found 1, expected an object, or a list of objects"),
        (
            ("queues", 0, "queuename"),
            "top",
            "children[0].queuename: found 'root.batch', expected a name below",
        ),
        (("queues", 0, "children", 0, "maxResource", "vcore"), "9", "maxResource.vcore: found '9', expected a whole"),
        (("applications", 1, "applicationID"), "gang", "'gang' is "),
        (("applications", 0, "placeholderData", 0, "count"), 0, "found 0, expected a whole number, 1 or more"),
        (("nodes", 0, "nodesInfo", 1, "nodeID"), "n1", "'n1' is "),
        (("nodes", 0, "nodesInfo", 1, "capacity"), None, "missing (expected the node's capacity"),
    ],
)
def test_refused_with_its_place(path: tuple[Any, ...], value: Any, says: str, tmp_path: Path) -> None:
    damaged = dump()
    at: Any = damaged
    for step in path[:-1]:
        at = at[step]
    at[path[-1]] = value
    with pytest.raises(ManifestError) as caught:
        read(tmp_path, damaged)
    assert str(caught.value).startswith(f"{tmp_path / '0.json'}:1:")
    assert says in str(caught.value)


def test_a_missing_queue_or_node_is_a_finding(tmp_path: Path) -> None:
    stale = dump()
    stale["applications"][0]["queueName"] = "root.gone"
    stale["applications"][2]["allocations"][0]["nodeId"] = "n9"
    result = read(tmp_path, stale)
    assert len(result.findings) == 2
    assert result.cluster.on_hold()["gang"].code is ReasonCode.MISSING_QUEUE


def test_a_partly_placed_gang_keeps_its_priority(tmp_path: Path) -> None:
    half = dump()
    gang = half["applications"][0]
    gang["allocations"] = [{**gang["requests"].pop(), "nodeId": "n1"}]
    gang["requests"][0]["priority"] = "100"
    cluster = read(tmp_path, half).cluster
    assert cluster.gangs()["gang"].state is GangState.PARTLY_PLACED
    assert [(app.members, app.priority) for app in cluster.applications if app.is_gang] == [(3, 100)]
    gang["requests"].pop()
    assert read(tmp_path, half).cluster.gangs()["gang"].state is GangState.SHORT_OF_PODS


def test_settings_are_kept(tmp_path: Path) -> None:
    full = dump()
    policy = {"type": "binpacking", "resourceWeights": {"vcore": 2.5, "memory": 1}}
    full["partitions"][0] |= {"nodeSortingPolicy": policy, "preemptionEnabled": False}
    full["queues"][0]["children"][0]["properties"] = {"priority.offset": "7", "preemption.delay": "1m30s"}
    full["config"] = {
        "Partitions": [{"Queues": [{"Name": "root", "Limits": [{"Users": ["*"], "MaxApplications": 2}]}]}]
    }
    cluster = read(tmp_path, full).cluster
    properties = (("root.batch", QueueProperties(priority_offset=7, preemption_delay_ms=90_000)),)
    assert cluster.settings.yunikorn == YuniKornSettings(False, properties, (("memory", 2), ("vcore", 5)))
    assert (cluster.node_sort_policy, cluster.queues.root.limits) == ("binpacking", (Limit(("*",), applications=2),))


@pytest.mark.extended
def test_damaged_dumps_are_read_or_refused(tmp_path: Path) -> None:
    tally = Tally()
    path = tmp_path / "dump.json"

    @settings(max_examples=example_count(80))
    @given(data=st.data())
    def go(data: st.DataObject) -> None:
        damaged = dump()
        damage(data.draw, damaged)
        path.write_text(json.dumps(damaged))
        tally.add(answered([path]))

    go()
    tally.check()
