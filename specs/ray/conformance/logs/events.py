"""Reads Ray's event_AUTOSCALER.log, which has one JSON object per line and records only scaling decisions.

"Adding N node(s)" and "Removing N nodes" are all the steps of one loop's scaling phase, and "Resized to" ends the
decision. The lines name no instance, and everything between two decisions is unobserved. Nodes that the autoscaler did
not launch, such as KubeRay's initial replicas, have no "Adding" line.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from model.conform import Conformance, Log, Pattern, Record
from model.conform.audit import refuse, verdict
from model.conform.fields import Fields
from model.conform.stream import values
from model.language import Machine
from model.results.errors import FileError
from specs.ray.conformance.logs.inference import given_number, sizes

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
"""Actions by the cause of a removal, or None for a launch, in the order in which a loop applies them."""


@dataclass(frozen=True, slots=True)
class _Scaling:
    event: Fields
    message: str
    count: int
    node_type: str
    cause: str | None


@dataclass(slots=True)
class _Decision:
    scalings: list[_Scaling] = field(default_factory=list)
    end: Fields | None = None
    """The "Resized to" line."""
    restart: Fields | None = None
    """The first line of a new process, if that follows."""


def looks_like(text: str) -> bool:
    """Return whether the start of a file has this format."""
    return re.search(r'"source_type": *"AUTOSCALER"', text) is not None


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """Read the file ``name``. Raise FileError for a line that is not an event, or a decision that the spec lacks."""
    records: list[Record] = []
    for decision in _decisions(lines, name):
        if decision.end and not decision.scalings:
            raise decision.end.error("message", "'Adding' or 'Removing' before it: a line is missing")
        if decision.scalings and not records and machine.parameters["min_workers"]:
            records.append(Record("the start", gap=True))  # the minimum may be met by nodes that have no line
        records += _steps(machine, decision.scalings)
        if end := decision.end:
            records.append(Record(end.where, (Pattern("next_phase"),), told=end.get("message", str), at_once=True))
        if decision.restart:
            records.append(Record(decision.restart.where, gap=True))
    observed = {action for actions in _ACTIONS.values() for action in actions}
    return Log(tuple(records), tuple(Pattern(a.name) for a in machine.actions if a.name not in observed))


def audit(lines: Iterable[str], name: str) -> Conformance:
    """Check that each decision has launches, then removals, each kind once, and then the new size."""
    decisions = list(_decisions(lines, name))
    total, number = sum(len(each.scalings) + bool(each.end) for each in decisions), 0
    notes = ["the number of nodes and the reasons for each decision"]
    for decision in decisions:
        kinds: set[tuple[str, str | None]] = set()
        for each in decision.scalings:
            number += 1
            if (each.node_type, each.cause) in kinds or (not each.cause and any(cause for _, cause in kinds)):
                return verdict(total, (number, each.event.where, each.message, "'Resized to' first"), (), notes)
            kinds.add((each.node_type, each.cause))
        if end := decision.end:
            number += 1
            if not kinds and number > 1:  # a rotated log may start within a decision
                failed = number, end.where, end.get("message", str), "'Adding' or 'Removing' first"
                return verdict(total, failed, (), notes)
    return verdict(total, None, (), notes)


def infer(lines: Iterable[str], name: str, given: Mapping[str, str]) -> list[dict[str, object]]:
    """Return sets of parameters to try in order. Raise BeyondSpecError if the spec cannot express the log."""
    decisions = list(_decisions(lines, name))
    scalings = [each for decision in decisions for each in decision.scalings]
    refuse(any(each.end and not each.scalings for each in decisions), "a decision whose first lines are missing")
    refuse(any(each.cause not in _ACTIONS for each in scalings), "nodes that were removed as outdated")
    refuse(len({each.node_type for each in scalings}) > 1, "several worker groups", given, "types")
    # Nodes can be lost without a line, so a node is certain to exist only between its launch and its removal.
    to_remove = peak = 0
    for decision in reversed(decisions):
        added = {each.node_type: each.count for each in decision.scalings if not each.cause}
        is_mixed = any(each.cause and each.node_type in added for each in decision.scalings)
        refuse(is_mixed, "a decision that both adds and removes nodes of one type")
        to_remove = 0 if decision.restart else to_remove
        to_remove += sum(each.count for each in decision.scalings if each.cause)
        peak = max(peak, to_remove, sum(added.values()))
        to_remove = max(0, to_remove - sum(added.values()))
    refuse(to_remove, "more removals than launches")
    found = sizes(peak + given_number(given, "min_workers") * ("max_workers" not in given), given)
    if any(_ACTIONS[each.cause] is _OVER_MAXIMUM for each in scalings):
        refuse(given_number(given, "types") > 1, "several worker groups and a lowered maximum")
        found["reconfigure"] = "true"
    return [found]


def _decisions(lines: Iterable[str], name: str) -> Iterator[_Decision]:
    decision, process = _Decision(), None
    for event in _events(lines, name):
        message, pid = event.get("message", str), event.get("source_pid", int)
        if process not in (None, pid):
            yield replace(decision, restart=event)
            decision = _Decision()
        process = pid
        if message.startswith(("Adding ", "Removing ")):
            found = _SCALES.fullmatch(message)
            if found is None or message.startswith("Adding") != (found["cause"] is None):
                raise event.error("message", "'Adding N node(s) of type T.' or 'Removing N nodes of type T (CAUSE).'")
            decision.scalings.append(_Scaling(event, message, int(found["count"]), found["type"], found["cause"]))
        elif message.startswith("Resized to "):
            yield replace(decision, end=event)
            decision = _Decision()
    if process is None:
        raise FileError(f"{name}: no events; the file needs JSON lines with the source_type AUTOSCALER")
    yield decision


def _events(lines: Iterable[str], name: str) -> Iterator[Fields]:
    """Yield each of the autoscaler's events once. Log shippers repeat lines."""
    seen: set[str] = set()
    for number, line in enumerate(lines, 1):
        for value in values(line.rstrip(), name, number):
            event = Fields(value, name, f"line {number}")
            if event.name("source_type") == "AUTOSCALER" and (key := event.name("event_id")) not in seen:
                seen.add(key)
                yield event


def _steps(machine: Machine, scalings: Sequence[_Scaling]) -> Iterator[Record]:
    for each in scalings:
        if each.cause not in _ACTIONS:
            raise each.event.error("message", "a cause that the spec has: idle, or a maximum")
    is_first = True
    for each in sorted(scalings, key=lambda each: list(_ACTIONS).index(each.cause)):
        actions = [a for a in machine.actions if a.name in _ACTIONS[each.cause]]
        patterns = tuple(Pattern(a.name) for a in actions)
        if not any(a.must_fire for a in actions) and not machine.parameters["autoscaler_crashes"]:
            raise each.event.error("message", "no nodes over the maximum; if it was lowered, set reconfigure=true")
        if each.count > machine.parameters["instances"]:
            raise each.event.error("message", f"at most instances={machine.parameters['instances']} nodes")
        for _ in range(each.count):
            yield Record(each.event.where, patterns, told=each.message, at_once=not is_first)
            is_first = False


__all__ = ["audit", "infer", "looks_like", "read"]
