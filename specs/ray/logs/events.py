"""Ray's event_AUTOSCALER.log: a JSON object on each line, with the scheduler's decisions and nothing else.

"Adding N node(s)" and "Removing N nodes" are so many steps of one loop's scaling phase, and all of that phase's steps.
They name no instance, and everything between two decisions is unobserved. A decision ends with "Resized to".
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from model.conform import Log, Pattern, Record
from model.conform.fields import Fields
from model.conform.stream import values
from model.errors import FileError
from model.language import Machine

_SCALES: Final = re.compile(
    r"(?:Adding|Removing) (?P<count>[1-9]\d{0,8}) node(?:s|\(s\)) of type (?P<type>.+?)(?: \((?P<cause>[^()]*)\))?\."
)
_OVER_MAXIMUM: Final = ("cancel_queued", "terminate_unstarted", "drain_unstarted", "drain_over_maximum", "drain_again")
_ACTIONS: Final = {
    "max number of worker nodes per type reached": _OVER_MAXIMUM,
    "max number of worker nodes reached": _OVER_MAXIMUM,
    "idle": ("terminate_idle",),
    None: ("queue_instance",),
}
"""By the cause of a removal, None for a launch; in the order in which a loop applies them, which is not the log's."""


@dataclass(frozen=True, slots=True)
class _Scaling:
    where: str
    message: str
    count: int
    cause: str | None
    patterns: tuple[Pattern, ...]


def looks_like(text: str) -> bool:
    """Whether ``text``, a piece of a file, has such events."""
    return re.search(r'"source_type": *"AUTOSCALER"', text) is not None


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """The log in ``lines``; ``name`` is what messages call the file. FileError for a line that is no event, or a
    decision that the spec has no action or too few instances for."""
    records: list[Record] = []
    decision: list[_Scaling] = []
    process: int | None = None
    for event in _events(lines, name):
        message, pid = event.get("message", str), event.get("source_pid", int)
        if process not in (None, pid):  # the autoscaler was restarted
            records += [*_steps(decision), Record(event.where, gap=True)]
            decision = []
        process = pid
        if message.startswith(("Adding ", "Removing ")):
            decision.append(_scaling(machine, event))
        elif message.startswith("Resized to "):
            if not decision:
                raise event.error("message", "'Adding' or 'Removing' before it: a line is missing")
            records += [*_steps(decision), Record(event.where, (Pattern("next_phase"),), told=message, at_once=True)]
            decision = []
    if process is None:
        raise FileError(f"{name}: no events; the file needs JSON lines with the source_type AUTOSCALER")
    observed = {action for actions in _ACTIONS.values() for action in actions}
    return Log((*records, *_steps(decision)), tuple(Pattern(a.name) for a in machine.actions if a.name not in observed))


def _events(lines: Iterable[str], name: str) -> Iterator[Fields]:
    """The autoscaler's, each once: log shippers repeat lines."""
    seen: set[str] = set()
    for number, line in enumerate(lines, 1):
        for value in values(line.rstrip(), name, number):
            event = Fields(value, name, f"line {number}")
            if event.name("source_type") == "AUTOSCALER" and (key := event.name("event_id")) not in seen:
                seen.add(key)
                yield event


def _scaling(machine: Machine, event: Fields) -> _Scaling:
    message = event.get("message", str)
    found = _SCALES.fullmatch(message)
    if found is None or message.startswith("Adding") != (found["cause"] is None):
        raise event.error("message", "'Adding N node(s) of type T.' or 'Removing N nodes of type T (CAUSE).'")
    if found["cause"] not in _ACTIONS:
        raise event.error("message", "a cause that the spec has: idle, or a maximum")
    patterns = tuple(Pattern(a.name) for a in machine.actions if a.name in _ACTIONS[found["cause"]])
    if not patterns:
        raise event.error("message", "no nodes over the maximum; if it was lowered, set reconfigure=true")
    if int(found["count"]) > machine.parameters["instances"]:
        raise event.error("message", f"at most instances={machine.parameters['instances']} nodes")
    return _Scaling(event.where, message, int(found["count"]), found["cause"], patterns)


def _steps(decision: Sequence[_Scaling]) -> Iterator[Record]:
    ordered = sorted(decision, key=lambda each: list(_ACTIONS).index(each.cause))
    for number, each in enumerate(scaling for scaling in ordered for _ in range(scaling.count)):
        yield Record(each.where, each.patterns, told=each.message, at_once=number > 0)


__all__ = ["looks_like", "read"]
