"""Replays the findings' runs of the real core on the reference. Every node and every pod has one core."""

import json
from typing import Any

import pytest

from reference.cluster import Constraints, Node, Resources
from reference.schedulers.yunikorn.current.application import Application
from reference.schedulers.yunikorn.current.invariants import broken_invariants
from reference.schedulers.yunikorn.current.messages import (
    AddApplication,
    Allocation,
    AllocationRelease,
    AllocationResponse,
    TerminationType,
)
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.queue import QueueConfig
from tests.helpers.paths import ROOT

RUNS = list(map(json.loads, (ROOT / "tests/data/recorded/yunikorn_findings.jsonl").read_text().splitlines()))
CORE = Resources(vcore=1000)
LOSES_A_POD = {"completed_with_a_parked_pod", "deleted_while_it_is_replaced"}
"""The reference does not copy these faults, nor the panics (``current/releases.py``)."""


def replay(partition: Partition, steps: str) -> dict[str, Application]:
    applications: dict[str, Application] = {}
    for step in steps.split("; "):
        match step.split():
            case ["node", name]:
                partition.add_node(Node(name, CORE, {"name": name}))
            case ["remove", name]:
                partition.remove_node(name)
            case ["gang", name, size]:
                partition.add_application(AddApplication(name, "root.a", CORE * int(size)))
            case ["pod" | "placeholder" as kind, app, key, group, *nodes]:
                where = Constraints(tuple(("name", node) for node in nodes))
                partition.update_allocation(Allocation(key, app, CORE, "", group, kind != "pod", constraints=where))
            case ["recover", app, key, group, node]:
                partition.update_allocation(Allocation(key, app, CORE, node, group, placeholder=True))
            case ["daemon", app, key, node]:
                partition.update_allocation(Allocation(key, app, CORE, required_node=node))
            case ["release", app, key, reason]:
                partition.release(AllocationRelease(app, key, TerminationType(reason)))
            case ["wait", seconds]:
                partition.advance(partition.now + 1000 * int(seconds))
            case _:
                assert step == "cycles"
                for _ in range(6):
                    partition.schedule()
        assert broken_invariants(partition) == []
        applications |= partition.applications
    return applications


@pytest.mark.parametrize("run", RUNS, ids=lambda run: run["finding"])
def test_the_reference_ends_like_the_real_core(run: dict[str, Any]) -> None:
    queue = run["queue"]
    maximum = CORE * int(queue["resources"]["max"]["vcore"]) if "resources" in queue else None
    partition = Partition(
        [QueueConfig("root"), QueueConfig("root.a", maximum, max_applications=queue.get("maxapplications", 0))]
    )
    applications = replay(partition, run["steps"])
    released = [each for told in partition.outbox if isinstance(told, AllocationResponse) for each in told.released]
    ours = {
        "applications": {
            name: {
                "state": app.state.value,
                "allocations": {key: pod.node for key, pod in app.allocations.items()},
                "pending": [ask.key for ask in app.waiting],
            }
            for name, app in applications.items()
        },
        "releases": [
            [each.key, each.type.value] for each in released if each.type is not TerminationType.STOPPED_BY_RM
        ],
        "used": sorted(node for node, pods in partition.on_node.items() if pods),
    }
    assert (ours == run["observed"]) == ("panic" not in run["observed"] and run["finding"] not in LOSES_A_POD)
