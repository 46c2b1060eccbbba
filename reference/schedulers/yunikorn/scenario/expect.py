"""The ``expect`` step of a YuniKorn scenario. Amounts of 0 may be left out.

- ``total``, ``ph``: the number of allocations, and of placeholders among them.
- ``pd``: placeholders as [count, timed out, replaced], by application and task group.
- ``usage`` (of the default user), ``users``, ``groups``: the tracked resources.
- By application: ``app_ph``, ``app_alloc``, ``pending``, ``allocs`` (keys), ``state``, ``log`` (without New).
- By node: ``node`` (its usage), ``reserved`` (the keys of the asks that reserve it).
- By queue: ``queue`` (its usage), ``headroom``, ``maxset``, ``running`` (including counted Accepted applications).
- ``released_marks``: the allocations that the shim was asked to release.
"""

import json
from collections.abc import Callable, Mapping

from reference.cluster import NOTHING, Resources
from reference.parsing.document import Field, only_keys
from reference.schedulers.yunikorn.current.application import Application, PlaceholderData
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.users import Tracker

Found = list[tuple[str, object, object]]
"""Comparisons as (label, expected, actual)."""

_MAX_NUMBER = 2**62


Reader = Callable[[str, Field], Found]
"""Returns the comparisons for one key of an ``expect`` step."""


def resources(field: Field) -> Resources:
    """Read integer amounts in base units, such as ``{"vcore": 1000}``."""
    return Resources(
        {name: amount.integer(-_MAX_NUMBER, _MAX_NUMBER) for name, amount in field.members("amounts by name")}
    )


def plain(value: object) -> str:
    """Format a value on one line."""
    return json.dumps(value, sort_keys=True, default=str)


def expectations(partition: Partition, step: Field, user: str, more: Mapping[str, Reader]) -> Found:
    """Return the comparisons of an ``expect`` step. ``more`` adds readers for other keys."""
    readers = {**_readers(partition, user), **more}
    only_keys(step, "op", *readers)
    if len(step.mapping()) == 1:
        raise step.error(f"one of {', '.join(readers)}", "nothing")
    found: Found = []
    for name, value in step.mapping().items():
        if name != "op":
            field = step.child(name, value)
            if value is None:
                raise field.error("an expectation")
            found += readers[name](name, field)
    return found


def _readers(partition: Partition, user: str) -> Mapping[str, Callable[[str, Field], Found]]:
    def of_app(read: Callable[[Application], object], expected: Callable[[Field], object]) -> Reader:
        return lambda name, field: each_of(name, field, lambda key: read(_app(partition, key)), expected)

    def keys(requests: object) -> list[str]:
        assert isinstance(requests, Mapping)
        return sorted(requests)

    tracked = partition.users
    return {
        "pd": _placeholder_data(partition),
        "total": lambda name, field: [(name, field.integer(0, _MAX_NUMBER), partition.allocation_count())],
        "ph": lambda name, field: [(name, field.integer(0, _MAX_NUMBER), partition.placeholder_count())],
        "usage": lambda name, field: [(name, _amounts(field), _usage(tracked.users.get(user)))],
        "users": lambda name, field: each_of(
            name, field, lambda key: _usage(tracked.users.get(key.string())), _amounts
        ),
        "groups": lambda name, field: each_of(
            name, field, lambda key: _usage(tracked.groups.get(key.string())), _amounts
        ),
        "app_ph": of_app(lambda app: _nonzero(app.allocated_placeholder), _amounts),
        "app_alloc": of_app(lambda app: _nonzero(app.allocated), _amounts),
        "pending": of_app(lambda app: _nonzero(app.pending), _amounts),
        "allocs": of_app(lambda app: keys(app.allocations), _sorted_names),
        "state": of_app(lambda app: app.state.value, Field.string),
        "log": of_app(lambda app: [state.value for state in app.log], _names),
        "node": lambda name, field: each_of(name, field, lambda key: _nonzero(_on_node(partition, key)), _amounts),
        "queue": lambda name, field: each_of(
            name, field, lambda key: _nonzero(_queue(partition, key).allocated), _amounts
        ),
        "headroom": lambda name, field: each_of(
            name, field, lambda key: _limit(_queue(partition, key).quota.head_room()), _limits, nulls=True
        ),
        "maxset": lambda name, field: each_of(
            name, field, lambda key: _limit(_queue(partition, key).quota.max_set()), _limits, nulls=True
        ),
        "running": lambda name, field: each_of(
            name,
            field,
            lambda key: _queue(partition, key).slots.running + len(_queue(partition, key).slots.allocating_accepted),
            lambda f: f.integer(0, _MAX_NUMBER),
        ),
        "reserved": lambda name, field: each_of(
            name,
            field,
            lambda key: sorted(name for _, name in partition.node_reservations.get(key.string(), {})),
            _sorted_names,
        ),
        "released_marks": lambda name, field: [(name, _sorted_names(field), _marks(partition))],
    }


def each_of(
    name: str,
    field: Field,
    read: Callable[[Field], object],
    expected: Callable[[Field], object],
    nulls: bool = False,
) -> Found:
    """Return one comparison for each member. ``read`` gets the member's key as a field."""
    found: Found = []
    for key, value in field.mapping("a mapping by name").items():
        member = field.child(key, value)
        wanted = None if nulls and value is None else expected(member)
        found.append((f"{name}.{key}", wanted, read(field.child(key, key))))
    return found


def _placeholder_data(partition: Partition) -> Reader:
    def read(name: str, field: Field) -> Found:
        found: Found = []
        for app_id, groups in field.mapping().items():
            data = _app(partition, field.child(app_id, app_id)).placeholder_data
            for group, numbers in field.child(app_id, groups).mapping().items():
                counts = field.child(app_id, groups).child(group, numbers)
                wanted = [f.integer(0, _MAX_NUMBER) for f in counts.elements("[count, timed out, replaced]")]
                have = data.get(group, PlaceholderData())
                found.append((f"{name}.{app_id}.{group}", wanted, [have.count, have.timed_out, have.replaced]))
        return found

    return read


def _app(partition: Partition, key: Field) -> Application:
    """Return the live application with this ID, or else the last one that has ended."""
    there = partition.applications.get(key.string())
    if there is not None:
        return there
    ended = [app for app in partition.departures.ended if app.id == key.value]
    if not ended:
        raise key.error("an application that the core has accepted")
    return ended[-1]


def _on_node(partition: Partition, key: Field) -> Resources:
    if key.string() not in partition.on_node:
        raise key.error(f"one of {', '.join(partition.on_node)}")
    return partition.used_on(key.string())


def _queue(partition: Partition, key: Field) -> QueueState:
    if key.string() not in partition.queues:
        raise key.error(f"one of {', '.join(partition.queues)}")
    return partition.queues[key.string()]


def _usage(tracker: Tracker | None) -> dict[str, int]:
    return {} if tracker is None else _nonzero(tracker.usage.get("root", NOTHING))


def _marks(partition: Partition) -> list[str]:
    apps = partition.applications.values()
    return sorted(request.key for app in apps for request in app.allocations.values() if request.released)


def _nonzero(amounts: Resources) -> dict[str, int]:
    return {name: amount for name, amount in amounts.items() if amount}


def _amounts(field: Field) -> dict[str, int]:
    return _nonzero(resources(field))


def _limit(limit: Resources | None) -> dict[str, int] | None:
    return None if limit is None else dict(limit.items())


def _limits(field: Field) -> dict[str, int]:
    return dict(resources(field).items())


def _names(field: Field) -> list[str]:
    return [each.name() for each in field.elements()]


def _sorted_names(field: Field) -> list[str]:
    return sorted(_names(field))
