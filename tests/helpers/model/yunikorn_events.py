"""Runs of the reference's core as the events that YuniKorn's core sends."""

from collections.abc import Iterator
from dataclasses import dataclass
from random import Random
from typing import Any

from model.language import Machine
from specs._support.walking import Call
from tests.helpers.specs.replayers.yunikorn_current_binding import GROUP, UNIT, Follower

_DETAIL = {
    "REJECTED": 202,
    "ACCEPTED": 204,
    "RUNNING": 206,
    "COMPLETING": 207,
    "COMPLETED": 208,
    "FAILING": 209,
    "FAILED": 210,
    "RESUMING": 211,
}


@dataclass(frozen=True)
class Seen:
    """What a partition has: the states that applications came to, asks, and allocations with their nodes."""

    states: dict[str, list[str]]
    asks: set[tuple[str, str]]
    allocations: dict[tuple[str, str], str]


def seen(follower: Follower) -> Seen:
    applications = follower.subject.applications
    return Seen(
        {a: [state.value.upper() for state in app.log] for a, app in applications.items()},
        {(a, r.key) for a, app in applications.items() for r in app.waiting},
        {(a, r.key): r.node for a, app in applications.items() for r in app.allocations.values()},
    )


def app_event(change: int, detail: int, app: str, key: str = "") -> dict[str, Any]:
    return {"type": 2, "objectID": app, "eventChangeType": change, "eventChangeDetail": detail, "referenceID": key}


def between(before: Seen, after: Seen, call: Call | None) -> list[dict[str, Any]]:
    """The events of what changed. ``call``: what happened, if it was no cycle."""
    replaces = call is not None and call[0] in ("confirm_on_same_node", "confirm_on_other_node")
    events: list[dict[str, Any]] = []
    for app, key in sorted(after.asks - before.asks - before.allocations.keys()):
        events.append(app_event(2, 201, app, key))
    for app, key in sorted(before.allocations.keys() - after.allocations.keys()):
        events.append(app_event(3, 503 if replaces else 502, app, key))
    for app, key in sorted(before.asks - after.asks - after.allocations.keys()):
        if "/real" not in key:
            events.append(app_event(3, 102, app, key))
    for app, states in sorted(after.states.items()):
        for state in states[len(before.states.get(app, ())) :]:
            events.append(app_event(1, _DETAIL[state], app))
    for app, key in sorted(after.allocations.keys() - before.allocations.keys()):
        events.append(app_event(2, 200, app, key))
        node = after.allocations[app, key]
        if not (replaces and call is not None and call[0] == "confirm_on_same_node"):
            on_node = {"type": 3, "objectID": node, "eventChangeType": 2, "eventChangeDetail": 303, "referenceID": key}
            events.append(on_node)
    if call is not None and call[0] == "remove_application":
        events.append(app_event(3, 0, call[1][0]))
    if call is not None and call[0] == "expire":
        events.append(app_event(1, 212, call[1][0]))
    return events


def events_of(machine: Machine, random: Random, steps: int) -> list[dict[str, Any]]:
    """The events of a random run."""
    return [event for events in walk(Follower(machine), random, steps) for event in events]


def walk(follower: Follower, random: Random, steps: int) -> Iterator[list[dict[str, Any]]]:
    """Takes random steps until nothing can happen; the events of each."""
    for _ in range(steps):
        before = seen(follower)
        options = list(follower.options())
        call = None
        if not ((random.random() < 0.4 or not options) and follower.cycle()):
            if not options:
                break
            slow = [c for c in options if not c[0].endswith("timeout") and c[0] not in ("expire", "remove_application")]
            call = random.choice(slow if slow and random.random() < 0.95 else options)
            follower.happen(call)
        yield between(before, seen(follower), call)


def dumps_of(machine: Machine, random: Random, steps: int) -> list[dict[str, Any]]:
    """A full state dump after each step of a random run."""
    follower = Follower(machine)
    core, dumps = follower.subject.partition, []
    logs: dict[str, list[dict[str, Any]]] = {}
    gone: set[str] = set()

    def listed(requests: Any) -> list[dict[str, Any]]:
        told = ({"allocationKey": r.key, "nodeId": r.node, "placeholder": r.placeholder} for r in requests)
        return [{key: value for key, value in each.items() if value} for each in told]

    for time, events in enumerate(walk(follower, random, steps), 1):
        gone |= {e["objectID"] for e in events if e["eventChangeDetail"] in (0, 212)}
        applications = []
        for name, app in follower.subject.applications.items():
            known, data = logs.get(name, []), app.data_of(GROUP)
            logs[name] = known + [{"time": time, "applicationState": s.value.title()} for s in app.log[len(known) :]]
            told = {
                "applicationID": name,
                "applicationState": app.state.value.title(),
                "requests": listed(app.waiting),
                "allocations": listed(app.allocations.values()),
                "stateLog": logs[name],
                "placeholderData": [{"count": data.count, "replaced": data.replaced, "timedout": data.timed_out}],
            }
            applications += [] if name in gone else [told]
        nodes = [{"nodeID": name, "allocations": listed(there.values())} for name, there in core.on_node.items()]
        root = core.queues["root"]
        queue = {"runningApps": root.slots.running, "allocatedResource": {"pods": root.allocated.amount(UNIT)}}
        dumps.append(
            {"partitions": [{}], "applications": applications, "nodes": [{"nodesInfo": nodes}], "queues": [queue]}
        )
    return dumps
