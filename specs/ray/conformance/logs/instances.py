"""Reads the instance manager's INFO lines from monitor.log or the autoscaler container's log.

Each line is some step that sets a row's status. Phases, loop boundaries and the environment are unobserved. A line may
appear twice, once per log handler. Ray logs a change before validating it and applies a batch atomically, so the lines
of a failed loop are a gap. The spec has no head node, so the instances that the first loop adopts are omitted.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from model.conform import Conformance, Log, Pattern, Record
from model.conform.audit import RuleError, expect, refuse, verdict
from model.language import Machine
from model.results.errors import FileError
from specs.ray.conformance.logs.inference import given_number, sizes
from specs.ray.design import Instance
from specs.ray.life_cycle import STARTS, published
from specs.ray.parameters import Edition

_CHANGE: Final = re.compile(
    r"(?:New instance (?P<new>\w+)|Update instance (?P<source>\w+)->(?P<target>\w+)) "
    r"\(id=(?P<id>[^,]*), type=(?P<type>[^,]*), cloud_instance_id=(?P<cloud>[^,]*), ray_id=(?P<ray>[^)]*)\): "
)
_TIME: Final = re.compile(r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d),(\d{3})")
_BEGINS: Final = re.compile(r"Calculating hashes for file mounts")
_FAILS: Final = re.compile(r"Invalid status transition from|AssertionError|No autoscaling state to report")
_PAUSE: Final = timedelta(seconds=2)
"""Loops are five seconds apart, and the lines of one loop follow each other closely."""
_CONSOLE: Final = " - INFO - "
_EDGES: Final = {source.name: targets for source, targets in published(Edition.CURRENT).items()}
_LATE_EDGES: Final = {
    (source, "TERMINATED") for source in ("RAY_STOPPED", "RAY_INSTALL_FAILED", "ALLOCATION_TIMEOUT")
} | {("ALLOCATED", "RAY_STOPPED"), ("RAY_INSTALLING", "RAY_STOPPED")}
"""Transitions that may need a late start or an aborted loop."""
_OVER: Final = frozenset({"TERMINATED", "ALLOCATION_FAILED"})
"""Final states. The row is free from the next loop on."""


@dataclass(frozen=True, slots=True)
class Change:
    """A change of an instance, and its line."""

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
    """Return whether the start of a file has this format."""
    return _CHANGE.search(text) is not None


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """Read the file ``name``. Raise FileError if it has no instance lines, or one without a time."""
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
    for change in _once(_parse(lines, name)):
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


def _parse(lines: Iterable[str], name: str) -> Iterator[Change | int]:
    """Yield changes, the line number of a loop's start, or the negated line number of a loop's failure."""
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
    """Drop the second log handler's copies."""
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
                if change.source not in (None, status.get(name)):  # otherwise the previous line established it
                    yield Record(where, state={f"status[{name}]": change.source}, told=change.text)
                status[name] = change.target
                patterns = tuple(Pattern(p.action, dict.fromkeys(p.arguments, (name,))) for p in observed)
                yield Record(where, patterns, {f"status[{name}]": change.target}, told=change.text)
        if loop.failed_at is not None:
            status.clear()
            yield Record(f"line {loop.failed_at}", gap=True)


def _observed(machine: Machine) -> Iterator[Pattern]:
    """Yield the actions that set a row's status, with the parameter that names the row."""
    for action in machine.actions:
        rows = [s.name for s in action.parameters if s.domain is Instance]
        if rows and any(u.variable.name == "status" for u in action.updates):
            yield Pattern(action.name, {rows[0]: ()})


__all__ = ["audit", "infer", "looks_like", "read"]
