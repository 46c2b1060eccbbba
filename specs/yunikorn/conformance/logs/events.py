"""Reads the events of YuniKorn's core as a log of changes for ``edition=current``.

Events do not mark placeholders. The shim holds back real pods, so the asks before an application runs or resumes are
its placeholders. A pod's node comes from the node's own record. A replacement on the same node has no such record.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from model.conform import Conformance, Log, Record
from model.conform.log import Told
from model.language import Machine
from model.results.errors import FileError
from specs.yunikorn.conformance.logs import inference
from specs.yunikorn.conformance.logs.audit import audit_events, unproven_sums
from specs.yunikorn.conformance.logs.common import check_scope, with_transients, without_task_groups
from specs.yunikorn.conformance.logs.event_stream import (
    ALLOCATION_REMOVALS,
    ASK_REMOVALS,
    STATES,
    Change,
    Detail,
    Event,
    ObjectKind,
    parse,
)
from specs.yunikorn.current.state import Member

OBSERVED: Final = ("core", "removed", "placeholder", "placed", "reals")


@dataclass(slots=True)
class _Application:
    """An application's state so far.

    ``placeholders`` maps keys to the spec's interchangeable ``members`` in order of request. ``nodes`` has each pod's
    node, and ``left`` the node of a placeholder that was just replaced.
    """

    members: tuple[str, ...]
    reserves: bool = True
    placeholders: dict[str, str] = field(default_factory=dict)
    nodes: dict[str, str] = field(default_factory=dict)
    reals: dict[str, int] = field(default_factory=dict)
    left: str | None = None
    allocated: set[str] = field(default_factory=set)
    has_ended: bool = False
    is_removed: bool = False


def looks_like(text: str) -> bool:
    """Return whether the start of a file has this format."""
    return '"EventRecords"' in text or '"eventChangeDetail"' in text


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """Read the file ``name``. Raise FileError for another format."""
    check_scope(machine, name)
    if machine.parameters["groups"] not in (1, machine.parameters["size"]):
        raise FileError(f"{name}: events do not name task groups: use groups=1 for gangs with any number of them")
    told = list(parse("".join(lines), name))
    unproven = unproven_sums(told)
    plain = _plain(each for each in told if isinstance(each, Event)) if machine.parameters["size"] > 1 else set()
    told = [each for each in told if isinstance(each, str) or each.type != ObjectKind.APP or each.subject not in plain]
    nodes: dict[str, str] = {}
    for event in told:
        if isinstance(event, Event) and (event.type, event.change, event.detail) == (
            ObjectKind.NODE,
            Change.ADD,
            Detail.ON_NODE,
        ):
            nodes.setdefault(event.key, event.subject)
    records = list(_records(told, nodes, machine.sorts[Member].names))
    # The core writes the records of a step one by one. Nothing follows the one of an ended application that leaves.
    if records and any(value is not None for value in records[-1].state.values()):
        records[-1] = replace(records[-1], cut=True)
    return Log(
        with_transients(records),
        observed=OBSERVED,
        not_checked=(*without_task_groups(plain), *unproven),
    )


def audit(lines: Iterable[str], name: str) -> Conformance:
    """Check a log of any size without the spec's parameters."""
    return audit_events(list(parse("".join(lines), name)))


def infer(lines: Iterable[str], name: str, given: Mapping[str, str]) -> list[dict[str, object]]:
    """Return sets of parameters to try in order. Raise BeyondSpecError if the spec cannot express the log."""
    stream = list(parse("".join(lines), name))
    plain = set() if given.get("size") == "1" else _plain(each for each in stream if isinstance(each, Event))
    return [{"edition": "current"} | each for each in inference.of_events(stream, plain, given)]


def _plain(events: Iterable[Event]) -> set[str]:
    """Return the applications that run with their first allocation and show no sign of a placeholder."""
    fresh: set[str] = set()
    plain: set[str] = set()
    for event in (each for each in events if each.type == ObjectKind.APP):
        if event.detail == Detail.NEW:
            fresh.add(event.subject)
        elif event.detail == Detail.ALLOCATION:
            fresh.discard(event.subject)
        elif STATES.get(event.detail) == "RUNNING" and event.subject in fresh:
            plain.add(event.subject)
        elif event.detail in (Detail.REPLACED, Detail.TIMEOUT, Detail.ASK_TIMEOUT):
            plain.discard(event.subject)
    return plain


def _records(told: Iterable[Event | str], nodes: Mapping[str, str], members: tuple[str, ...]) -> Iterator[Record]:
    applications: dict[str, _Application] = {}
    whole = True  # after a gap, a restarted core may repeat what it recovered
    for event in told:
        if isinstance(event, str):
            whole = False
            yield Record(event, gap=True)
        elif event.type == ObjectKind.APP:
            state = _state(event, nodes, applications.setdefault(event.subject, _Application(members)))
            if state:
                new = whole and (
                    event.change == Change.SET or event.detail in (Detail.ALLOCATION, *ALLOCATION_REMOVALS)
                )
                yield Record(event.where, state=state, told=str(event), new=new)


def _state(event: Event, nodes: Mapping[str, str], app: _Application) -> dict[str, Told]:
    """Return the cells that an application's event sets, if any."""
    a, key = event.subject, event.key
    if event.change == Change.SET and event.detail in STATES:
        state = STATES[event.detail]
        app.reserves = app.reserves and state in ("ACCEPTED", "COMPLETING")
        app.has_ended = state in ("COMPLETED", "FAILED", "EXPIRED")
        return {} if app.is_removed else {f"core[{a}]": state}
    if event.change == Change.ADD and event.detail == Detail.ASK:
        if key not in app.placeholders:
            if not app.reserves or len(app.placeholders) == len(app.members):
                return {}
            app.placeholders[key] = app.members[len(app.placeholders)]
        return {f"placeholder[{a}, {app.placeholders[key]}]": "PENDING"}
    if event.change == Change.ADD and event.detail == Detail.ALLOCATION:
        app.allocated.add(key)
        return _allocated(a, key, nodes, app)
    if event.change == Change.REMOVE and (p := app.placeholders.get(key)) is not None:
        # The core also removes the ask of an allocated placeholder, which stays until its own record.
        if event.detail in ASK_REMOVALS and key not in app.allocated:
            return {f"placeholder[{a}, {p}]": "GONE"}
        if event.detail in ALLOCATION_REMOVALS:
            node = app.nodes.pop(key, None)
            app.left = node if event.detail == Detail.REPLACED else None
            placed: dict[str, Told] = {} if node is None else {f"placed[{a}, {p}, {node}]": False}
            return {f"placeholder[{a}, {p}]": "GONE", **placed}
    if event.change == Change.REMOVE and event.detail in ALLOCATION_REMOVALS and key in app.nodes:
        return _counted(a, app.nodes.pop(key), app, -1)
    if event.change == Change.REMOVE and event.detail == Detail.NONE:
        # An application that has ended gets the same record when it leaves its queue, so it may or may not be removed.
        if app.has_ended:
            return {f"removed[{a}]": None, f"core[{a}]": None}
        app.is_removed = True
        return {f"removed[{a}]": True, f"core[{a}]": None}
    return {}


def _allocated(a: str, key: str, nodes: Mapping[str, str], app: _Application) -> dict[str, Told]:
    if (p := app.placeholders.get(key)) is not None:
        placed: dict[str, Told] = {}
        if key in nodes:
            app.nodes[key] = nodes[key]
            placed = {f"placed[{a}, {p}, {nodes[key]}]": True}
        return {f"placeholder[{a}, {p}]": "ALLOCATED", **placed}
    if key in app.nodes:  # a repeated pod is not counted again
        return _counted(a, app.nodes[key], app, 0)
    node = nodes.get(key, app.left)
    app.left = None
    if node is None:
        return {}
    app.nodes[key] = node
    return _counted(a, node, app, 1)


def _counted(a: str, node: str, app: _Application, more: int) -> dict[str, Told]:
    app.reals[node] = app.reals.get(node, 0) + more
    return {f"reals[{a}, {node}]": app.reals[node]}


__all__ = ["OBSERVED", "audit", "infer", "looks_like", "read"]
