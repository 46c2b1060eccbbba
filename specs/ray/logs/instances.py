"""Ray's instance manager, as it logs: each change of an instance is a line of monitor.log, or of the autoscaler's
container, at level INFO.

A line tells of a step of the spec that sets the status of this row to that value; which action it is, the spec knows.
What no line says: the loop's phases, the world around, and where a loop begins; these steps are unobserved. A record
may stand twice, once for each of Ray's two log handlers. A line is written before the change is checked, and a batch
of changes takes effect as a whole: in a loop that failed, nobody can tell which lines did, so these are a gap. Ray's
head node is an instance that the spec does not have: it is the one that the first loop finds, and is left out.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from model.conform import Conformance, Log, Pattern, Record
from model.conform.audit import RuleError, expect, refuse, verdict
from model.errors import FileError
from model.language import Machine
from specs.ray.life_cycle import STARTS, published
from specs.ray.logs.inference import given_number, sizes
from specs.ray.parameters import Edition
from specs.ray.state import Instance

_CHANGE: Final = re.compile(
    r"(?:New instance (?P<new>\w+)|Update instance (?P<source>\w+)->(?P<target>\w+)) "
    r"\(id=(?P<id>[^,]*), type=(?P<type>[^,]*), cloud_instance_id=(?P<cloud>[^,]*), ray_id=(?P<ray>[^)]*)\): "
)
_TIME: Final = re.compile(r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d),(\d{3})")
_BEGINS: Final = re.compile(r"Calculating hashes for file mounts")
_FAILS: Final = re.compile(r"Invalid status transition from|AssertionError|No autoscaling state to report")
_PAUSE: Final = timedelta(seconds=2)
"""Loops are five seconds apart; within one, lines follow each other at once."""
_CONSOLE: Final = " - INFO - "
_EDGES: Final = {source.name: targets for source, targets in published(Edition.CURRENT).items()}
_LATE_EDGES: Final = {
    (source, "TERMINATED") for source in ("RAY_STOPPED", "RAY_INSTALL_FAILED", "ALLOCATION_TIMEOUT")
} | {("ALLOCATED", "RAY_STOPPED"), ("RAY_INSTALLING", "RAY_STOPPED")}
"""Transitions that may need a late start or an aborted loop."""
_OVER: Final = frozenset({"TERMINATED", "ALLOCATION_FAILED"})
"""An instance that has come to one of these stays there, and its row is free from the next loop on."""


@dataclass(frozen=True, slots=True)
class Change:
    """One line: the instance's change, and where it stands."""

    line: int
    at: datetime
    source: str | None
    target: str
    instance: str
    adopted: bool
    text: str
    console: bool
    node_type: str = ""


@dataclass(slots=True)
class Loop:
    """The lines of one loop, and whether it failed."""

    changes: list[Change]
    failed_at: int | None = None


def looks_like(text: str) -> bool:
    """Whether ``text``, a piece of a file, has such lines."""
    return _CHANGE.search(text) is not None


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """The log in ``lines``; ``name`` is what messages call the file. FileError where no line tells of an instance, or
    one that does has no time."""
    loops = list(_loops(lines, name))
    heads = _heads(loops, name)
    observed = list(_observed(machine))
    told = {p.action for p in observed}
    silent = tuple(Pattern(a.name) for a in machine.actions if a.name not in told)
    return Log(tuple(_records(loops, heads, observed)), silent)


def audit(lines: Iterable[str], name: str) -> Conformance:
    """Check that each instance follows the life cycle. Lines of a failed loop may not have taken effect."""
    loops = list(_loops(lines, name))
    total, number = sum(len(loop.changes) for loop in loops), 0
    status: dict[str, str] = {}
    notes = ["scaling decisions and limits"]
    for loop in loops:
        for change in loop.changes:
            number += 1
            try:
                if loop.failed_at is None:
                    _check(change, status.get(change.instance))
                    status[change.instance] = change.target
                else:
                    status.pop(change.instance, None)
            except RuleError as error:
                return verdict(total, (number, f"line {change.line}", change.text, str(error)), (), notes)
    return verdict(total, None, (), notes)


def _check(change: Change, status: str | None) -> None:
    expect(status in (None, change.source), f"a change from {status}")
    allowed = [each.name for each in (_EDGES.get(change.source, ()) if change.source else STARTS)]
    expect(change.target in allowed, " or ".join(allowed) or f"no change after {change.source}")


def infer(lines: Iterable[str], name: str, given: Mapping[str, str]) -> list[dict[str, object]]:
    """Return sets of parameters to try in order. Raise BeyondSpecError if the spec cannot express the log."""
    loops = list(_loops(lines, name))
    heads = _heads(loops, name)
    changes = [change for loop in loops for change in loop.changes if change.instance not in heads]
    firsts = list({change.instance: change for change in reversed(changes)}.values())
    # A log that has the head's first line is complete, so a missing first line is a fault there.
    refuse(not heads and any(c.source for c in firsts), "instances whose first lines are missing")
    refuse(len(heads) != 1 and given_number(given, "min_workers"), "workers that may be older than the log")
    is_foreign = any(not c.source and c.target != "QUEUED" for c in firsts)
    refuse(is_foreign, "instances that the autoscaler did not launch, as after a restart", given, "late_launches")
    refuse(len({change.node_type for change in changes}) > 1, "several worker groups", given, "types")
    live: set[str] = set()
    peak = 0
    for loop in loops:
        live |= {change.instance for change in loop.changes} - heads
        peak = max(peak, len(live))
        live -= {change.instance for change in loop.changes if change.target in _OVER}
    edges = {(change.source, change.target) for change in changes}
    found = sizes(peak, given)
    if ("ALLOCATED", "RAY_INSTALLING") not in edges and ("ALLOCATED", "RAY_RUNNING") in edges:
        found["kuberay"] = "true"
    faults = found | {"timers": "free", "drains": "true", "reconfigure": "true", "retries": 3}
    scopes = [found, faults]
    if edges & _LATE_EDGES:
        scopes.append(faults | {"late_start": "true", "errors": "true"})
    if ("ALLOCATED", "TERMINATING") in edges:  # how Ray 2.48 ends an allocation that timed out
        scopes.append(found | {"edition": "design", "timers": "free"})
    return scopes


def _heads(loops: Sequence[Loop], name: str) -> set[str]:
    changes = [change for loop in loops for change in loop.changes]
    if not changes:
        raise FileError(f"{name}: no 'New instance' or 'Update instance' lines")
    return {c.instance for c in changes if c.adopted and c.at - changes[0].at < _PAUSE}


def _loops(lines: Iterable[str], name: str) -> Iterator[Loop]:
    found = Loop([])
    for change in _once(_told(lines, name)):
        if isinstance(change, Change):
            if found.changes and change.at - found.changes[-1].at > _PAUSE:
                yield found
                found = Loop([])
            found.changes.append(change)
        elif change < 0:
            found.failed_at = -change
        elif found.changes or found.failed_at is not None:
            yield found
            found = Loop([])
    yield found


def _told(lines: Iterable[str], name: str) -> Iterator[Change | int]:
    """Changes; the number of a line with which a loop begins; minus that of one that says that the loop failed."""
    for number, text in enumerate(lines, 1):
        found = _CHANGE.search(text)
        if found is None:
            if _FAILS.search(text):
                yield -number
            elif _BEGINS.search(text):
                yield number
            continue
        time = _TIME.search(text, 0, found.start())
        if time is None:
            raise FileError(f"{name}: line {number}: the line has no time such as 2001-09-09 01:46:45,088")
        try:
            at = datetime.strptime(time[1], "%Y-%m-%d %H:%M:%S") + timedelta(milliseconds=int(time[2]))
        except ValueError:
            raise FileError(f"{name}: line {number}: invalid time {time[0]!r}") from None
        adopted = "allocated unmanaged" in text
        target = found["new"] or found["target"]
        yield Change(
            number, at, found["source"], target, found["id"], adopted, found[0], _CONSOLE in text, found["type"]
        )


def _once(told: Iterable[Change | int]) -> list[Change | int]:
    """Without what one of two handlers repeats."""
    some = list(told)
    kinds = {c.console for c in some if isinstance(c, Change)}
    return some if len(kinds) < 2 else [c for c in some if not (isinstance(c, Change) and c.console)]


def _records(loops: Iterable[Loop], heads: set[str], observed: Sequence[Pattern]) -> Iterator[Record]:
    gone: list[str] = []
    status: dict[str, str] = {}
    for loop in loops:
        if gone:
            yield Record(f"line {loop.changes[0].line}" if loop.changes else "the end", forget=tuple(gone))
            gone = []
        for change in loop.changes:
            if change.instance in heads:
                continue
            if change.target in _OVER:
                gone.append(change.instance)
            if loop.failed_at is None:
                name, where = change.instance, f"line {change.line}"
                if change.source not in (None, status.get(name)):  # else the line before has said so
                    yield Record(where, state={f"status[{name}]": change.source}, told=change.text)
                status[name] = change.target
                patterns = tuple(Pattern(p.action, dict.fromkeys(p.arguments, (name,))) for p in observed)
                yield Record(where, patterns, {f"status[{name}]": change.target}, told=change.text)
        if loop.failed_at is not None:
            status.clear()
            yield Record(f"line {loop.failed_at}", gap=True)


def _observed(machine: Machine) -> Iterator[Pattern]:
    """Actions that set the status of a row, with the parameter that says of which."""
    for action in machine.actions:
        rows = [s.name for s in action.parameters if s.domain is Instance]
        if rows and any(u.variable.name == "status" for u in action.updates):
            yield Pattern(action.name, {rows[0]: ()})


__all__ = ["audit", "infer", "looks_like", "read"]
