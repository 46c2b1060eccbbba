"""Checks logs of any size in one pass, without an instance of the spec.

Each application must follow the spec's life cycle, each pod must be allocated and released once, and the scheduler must
stay within the capacities and maxima that the log states. Rules that need a history apply only to applications and
nodes whose first record is in the log.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from model.conform import Broken, Conformance, Ending
from model.conform.audit import RuleError, expect, verdict
from specs.yunikorn.conformance.logs.common import EDGES
from specs.yunikorn.conformance.logs.event_stream import (
    ALLOCATION_REMOVALS,
    ASK_REMOVALS,
    STATES,
    Change,
    Detail,
    Event,
    ObjectKind,
)

BEYOND: Final = "timers, gang sizes and the shim"
_DROPS: Final = "the core may have dropped events (see its metric yunikorn_event_total_not_channeled)"
_MAX_LISTED: Final = 3
_CYCLE_NANOSECONDS: Final = 10**9
"""A scheduling cycle that is under way may still use a node that was removed this recently."""
_RESIZABLE: Final = frozenset({"vcore", "memory"})
"""What Kubernetes can resize in place. The core writes no event for a resize."""


def expect_transition(before: str, after: str) -> None:
    """Raise RuleError unless the spec's life cycle has this edge."""
    if (before, after) not in EDGES:
        allowed = " or ".join(sorted(target.title() for source, target in EDGES if source == before))
        raise RuleError(f"{allowed or 'no state'} after {before.title()}")


@dataclass(slots=True)
class _Pod:
    resources: Mapping[str, int] = field(default_factory=dict)
    is_placeholder: bool = False
    """Whether the log proves it to be one. Placeholders are never resized."""
    node: str = ""


@dataclass(slots=True)
class _Application:
    is_whole: bool
    """Whether the log has all of its records."""
    state: str = ""
    queue: str = ""
    has_left: bool = False
    asks: set[str] = field(default_factory=set)
    allocations: dict[str, _Pod] = field(default_factory=dict)
    replaced: Event | None = None
    """The release of the placeholder whose real pod is allocated next."""
    replacements: set[str] = field(default_factory=set)
    """The pods that took a placeholder's place, which proves them real."""
    requested: dict[str, Mapping[str, int]] = field(default_factory=dict)
    """The resources of every ask so far."""
    placing: str = ""
    """A pod that has a node record, and whose allocation must be the application's next."""
    is_starting: bool = False
    """Whether the last record is a change of state that only a new ask or allocation causes."""


class _Ledger:
    """The state since the last gap."""

    def __init__(self, placeholders: set[str], excesses: dict[str, str], is_from_start: bool = False) -> None:
        self._is_from_start = is_from_start
        self._removed_at: dict[str, int] = {}
        self._placeholders = placeholders
        self._excesses = excesses
        """Sums that exceed their limit unless a running pod was shrunk, each with its first occurrence."""
        self._deciding = ""
        """The pod that the core is scheduling, until another thread changes a queue's maximum or usage."""
        self._orphans: set[str] = set()
        """Pods of removed nodes. The core puts a foreign one back, without an event, if its node returns."""
        self.applications: dict[str, _Application] = {}
        self._reused: set[str] = set()
        self._pending: dict[str, _Application] = {}
        self._allocated: set[str] = set()
        self._on_node: dict[str, _Pod] = {}
        self._keys: dict[str, set[str]] = {}
        self._whole_nodes: set[str] = set()
        self._limits: dict[tuple[ObjectKind, str], Mapping[str, int]] = {}
        self._used: dict[tuple[ObjectKind, str], Counter[str]] = {}
        self._resizable: dict[tuple[ObjectKind, str], Counter[str]] = {}

    def add(self, event: Event) -> None:
        name, key = event.subject, event.key
        match event.type, event.change, event.detail:
            case ObjectKind.APP, Change.ADD, Detail.NEW:
                earlier = self.applications.get(name)
                # The records of a rejected duplicate mix with those of the live application.
                is_alone = earlier is None or earlier.has_left or earlier.state == "REJECTED"
                self.applications[name] = _Application(is_alone, "NEW" if is_alone else "")
                if earlier is not None:
                    self._reused.add(name)
                    earlier.is_whole = False
                    for pod in earlier.allocations.values():
                        self._charge_queues(earlier, pod, -1)
            # The ID may also belong to an application that is older than the log: a live one, of which this is a
            # duplicate, or one that ended three days ago.
            case ObjectKind.APP, Change.SET, Detail.REJECTED if not self._is_from_start:
                self._reused.add(name)
                known = self.applications.setdefault(name, _Application(False))
                expect(not known.is_whole or known.state == "NEW", f"no rejection after {known.state.title()}")
                known.is_whole, known.state = False, ""
            case ObjectKind.APP, Change.SET, Detail.EXPIRED if not self._is_from_start:
                pass
            case ObjectKind.APP, _, _:
                expect(name in self.applications or not self._is_from_start, "the record of a new application first")
                self._application(self.applications.setdefault(name, _Application(False)), event)
            case ObjectKind.QUEUE, Change.ADD, Detail.QUEUE_APP if key in self.applications:
                self.applications[key].queue = name
            case ObjectKind.QUEUE, Change.SET, Detail.QUEUE_MAX if (
                name != "root"
            ):  # the root's record has the old value
                self._limits[ObjectKind.QUEUE, name] = event.resources if any(event.resources.values()) else {}
                self._deciding = ""
            case ObjectKind.QUEUE, Change.ADD | Change.REMOVE, _ if (
                not key
            ):  # a dynamic queue comes back without limits
                self._limits.pop((ObjectKind.QUEUE, name), None)
            case ObjectKind.NODE, Change.SET, Detail.CAPACITY:
                self._limits[ObjectKind.NODE, name] = event.resources
            # The core writes the same record for a duplicate that it rejects.
            case ObjectKind.NODE, Change.ADD, Detail.NONE if name in self._removed_at or name not in self._whole_nodes:
                self._limits[ObjectKind.NODE, name] = event.resources
                self._whole_nodes.add(name)
                self._removed_at.pop(name, None)
            case ObjectKind.NODE, Change.REMOVE, Detail.DECOMMISSION:
                self._removed_at[name] = event.nanoseconds
                for each in list(self._keys.get(name, ())):
                    self._take_off(each)
                    self._orphans.add(each)
            case ObjectKind.NODE, Change.ADD, Detail.ON_NODE:
                expect(key not in self._on_node, "a pod that is on no node yet")
                if name in self._removed_at:
                    is_race = 0 < event.nanoseconds < self._removed_at[name] + _CYCLE_NANOSECONDS
                    expect(is_race, "a node that has not been removed")
                # Only a replacement takes its node ahead of its allocation, and it needs a placeholder.
                if (app := self._pending.get(key)) and app.is_whole and not app.allocations:
                    expect(app.placing not in self._on_node, f"the allocation of {app.placing} first")
                    app.placing = key
                self._deciding = key if app else self._deciding
                self._put_on(name, event, is_scheduled=app is not None)
            case ObjectKind.NODE, Change.REMOVE, Detail.ON_NODE:
                expect(key not in self._allocated, "the release of the pod by its application first")
                is_known = name in self._whole_nodes and key not in self._orphans
                expect(self._take_off(key) == name or not is_known, "a pod that is on this node")

    def _application(self, app: _Application, event: Event) -> None:
        key = event.key
        if event.change in (Change.SET, Change.ADD, Change.REMOVE):
            # A recovered pod takes a new application through Accepted to Running.
            is_cause = event.change == Change.ADD or (app.state, STATES.get(event.detail)) == ("ACCEPTED", "RUNNING")
            expect(is_cause or not app.is_starting, f"the ask or pod that made it {app.state.title()}")
            app.is_starting = False
            if app.replaced and event.change != Change.SET and event.subject not in self._reused:
                expect(event.detail == Detail.ALLOCATION, f"the real pod that replaces {app.replaced.key}")
        match event.change, event.detail:
            case Change.SET, Detail.STARTING:  # a state of YuniKorn 1.5 and earlier
                app.is_whole, app.state = False, ""
                self._reused.add(event.subject)
            case Change.SET, detail if detail in STATES:
                state = STATES[detail]
                if event.subject not in self._reused or (app.is_whole and state != "EXPIRED"):
                    if app.state:
                        expect_transition(app.state, state)
                    is_caused = state == "RUNNING" or (app.state, state) == ("NEW", "ACCEPTED")
                    app.state, app.is_starting = state, is_caused and event.subject not in self._reused
            case Change.ADD, Detail.ASK:
                expect(key not in app.asks, "an ask with a new key")
                expect(app.state not in ("NEW", "REJECTED"), "the application to be accepted first")
                expect(not app.has_left or event.subject in self._reused, "an application that is in a queue")
                expect(app.state != "COMPLETING", "the application to run again first")
                app.asks.add(key)
                app.requested[key] = event.resources
                self._pending[key] = app
            case Change.ADD, Detail.ALLOCATION:
                self._allocate(app, event)
            case Change.REMOVE, detail if detail in ASK_REMOVALS:
                expect(key in app.asks or not app.is_whole, "an ask of this application")
                app.asks.discard(key)
                self._pending.pop(key, None)
            case Change.REMOVE, detail if detail in ALLOCATION_REMOVALS:
                expect(key in app.allocations or not app.is_whole, "an allocation of this application")
                self._charge_queues(app, app.allocations.pop(key, _Pod()), -1)
                self._allocated.discard(key)
                app.replaced = event if detail == Detail.REPLACED else None
            case Change.REMOVE, Detail.NONE:
                for pod in app.allocations.values():
                    self._charge_queues(app, pod, -1)
                app.has_left, app.queue = True, ""

    def _allocate(self, app: _Application, event: Event) -> None:
        key, placeholder, app.replaced = event.key, app.replaced, None
        expect(key not in app.allocations, "a pod that is not allocated yet")
        expect(app.state not in ("NEW", "REJECTED"), "the application to be accepted first")
        expect(app.placing in ("", key) or app.placing not in self._on_node, f"the allocation of {app.placing} first")
        app.placing = ""
        if placeholder is not None:
            app.replacements.add(key)
            expect(key in app.requested or not app.is_whole, "an ask for the real pod first")
            larger = {name for name, amount in event.resources.items() if amount > placeholder.resources.get(name, 0)}
            resized = _differences(event.resources, app.requested.get(key, {})) & _RESIZABLE
            expect(larger <= resized, f"a pod that is no larger than its placeholder {placeholder.key}")
            # A replacement on the same node has no node record.
            if key not in self._on_node and (node := self._take_off(placeholder.key)):
                self._put_on(node, event, is_scheduled=False)
        if app.is_whole:
            expect(key in self._on_node, "a node record for the pod, or the replacement of a placeholder")
            # A replacement can be resized while it waits for its placeholder to go.
            changed = _differences(self._on_node[key].resources, event.resources)
            expect(changed <= (_RESIZABLE if placeholder else set()), "the resources of the node record")
        pod = _Pod(event.resources, key in self._placeholders)
        self._charge_queues(app, pod, 1, event if key == self._deciding and placeholder is None else None)
        self._deciding = ""
        app.asks.add(key)  # a recovered pod has no record of its ask
        app.allocations[key] = pod
        self._pending.pop(key, None)
        self._allocated.add(key)

    def _put_on(self, node: str, event: Event, is_scheduled: bool) -> None:
        pod = self._on_node[event.key] = _Pod(event.resources, event.key in self._placeholders, node)
        self._keys.setdefault(node, set()).add(event.key)
        self._charge((ObjectKind.NODE, node), pod, 1, event if is_scheduled else None)

    def _take_off(self, key: str) -> str:
        pod = self._on_node.pop(key, _Pod())
        self._keys.get(pod.node, set()).discard(key)
        self._charge((ObjectKind.NODE, pod.node), pod, -1)
        return pod.node

    def _charge_queues(self, app: _Application, pod: _Pod, sign: int, scheduled: Event | None = None) -> None:
        queue = app.queue
        while queue:
            self._charge((ObjectKind.QUEUE, queue), pod, sign, scheduled)
            queue = queue.rpartition(".")[0]

    def _charge(self, owner: tuple[ObjectKind, str], pod: _Pod, sign: int, scheduled: Event | None = None) -> None:
        """Update a sum. Check it only for a ``scheduled`` pod: recovered and foreign pods may exceed a limit."""
        used, limit = self._used.setdefault(owner, Counter()), self._limits.get(owner, {})
        resizable = self._resizable.setdefault(owner, Counter())
        for name, amount in pod.resources.items():
            others = resizable[name]
            used[name] += sign * amount
            resizable[name] += sign * amount * (name in _RESIZABLE and not pod.is_placeholder)
            most = limit.get(name, 0 if limit and owner[0] == ObjectKind.NODE else None)  # only a queue may omit a type
            if scheduled and amount and most is not None and used[name] > most:
                expect(used[name] - others <= most, f"at most {most} of {name} in use on {owner[1]}, not {used[name]}")
                self._excesses.setdefault(
                    f"the sum of {name} on {owner[1]}", f"{used[name]} of {most} at {scheduled.where}"
                )


def _differences(one: Mapping[str, int], other: Mapping[str, int]) -> set[str]:
    return {name for name in {*one, *other} if one.get(name, 0) != other.get(name, 0)}


def _placeholders(stream: Sequence[Event | str]) -> set[str]:
    """Return the keys of proven placeholders: a real pod is never replaced and makes its application run."""
    found: set[str] = set()
    states: dict[str, str] = {}
    for event in stream:
        if isinstance(event, str):
            states.clear()
        elif event.type == ObjectKind.APP:
            if event.detail in STATES or event.detail in (Detail.NEW, Detail.STARTING, Detail.REPLACED):
                states[event.subject] = STATES.get(event.detail, "")
            is_reserving = event.detail == Detail.ALLOCATION and states.get(event.subject) == "ACCEPTED"
            if is_reserving or event.detail in (Detail.REPLACED, Detail.TIMEOUT):
                found.add(event.key)
    return found


def _violated(app: _Application, event: Event) -> str | None:
    """Return the property that an application's record violates, if any."""
    if (app.state, event.change, event.detail) == ("COMPLETED", Change.ADD, Detail.ALLOCATION):
        return "terminal_holds_nothing"
    if event.detail == Detail.TIMEOUT and event.key in app.replacements and app.is_whole:
        return "only_placeholders_time_out"
    return None


def audit_events(stream: Sequence[Event | str]) -> Conformance:
    """Check events in order. A string stands for a gap."""
    found, unproven = _audit(stream)
    return replace(found, not_checked=(*found.not_checked, *unproven))


def unproven_sums(stream: Sequence[Event | str]) -> tuple[str, ...]:
    """Describe the sums that exceed their limit unless a running pod was shrunk."""
    return _audit(stream)[1]


def _audit(stream: Sequence[Event | str]) -> tuple[Conformance, tuple[str, ...]]:
    placeholders = _placeholders(stream)
    excesses: dict[str, str] = {}
    first = stream[0] if stream else ""
    is_from_start = isinstance(first, Event) and first.is_first
    ledger = _Ledger(placeholders, excesses, is_from_start)
    number, total = 0, sum(isinstance(each, Event) for each in stream)
    broken: dict[str, Broken] = {}
    partial: set[str] = set()
    ended: list[tuple[_Application, Event]] = []
    gaps = [each for each in stream if isinstance(each, str)]
    may_be_incomplete = False
    for event in stream:
        if isinstance(event, str):
            ledger, ended = _Ledger(placeholders, excesses), []
            continue
        number += 1
        try:
            ledger.add(event)
        except RuleError as error:
            found = verdict(total, (number, event.where, str(event), str(error)), [*broken.values()], [BEYOND])
            if event.follows_burst:
                reason = f"expected {error} at {event.where} ({event}), but after a burst {_DROPS}"
                found = replace(found, ending=Ending.UNKNOWN, divergence=None, budget=reason)
            return found, ()
        may_be_incomplete = event.follows_burst
        if event.type == ObjectKind.APP and (app := ledger.applications.get(event.subject)):
            if not app.is_whole:
                partial.add(event.subject)
            if not may_be_incomplete and (violated := _violated(app, event)):
                broken.setdefault(violated, Broken(violated, event.where, str(event)))
            elif STATES.get(event.detail) == "COMPLETED" and app.is_whole and not app.has_left:
                ended.append((app, event))
    # The release of the last placeholder follows the change of state, so this is certain only at the end.
    for app, event in ended:
        if app.is_whole and app.has_left and app.allocations and not may_be_incomplete:
            broken.setdefault("terminal_holds_nothing", Broken("terminal_holds_nothing", event.where, str(event)))
    notes = [BEYOND, "queue maxima that the log omits"]
    notes += [f"records that may be missing between pages ({len(gaps):,}), first before {gaps[0]}"] if gaps else []
    notes += [f"violations of properties after a burst, because {_DROPS}"] if may_be_incomplete else []
    notes += [f"the earlier history of {len(partial):,} of the applications"] if partial else []
    unproven = [
        f"{what} ({first}), which exceeds the limit unless a running pod was shrunk"
        for what, first in list(excesses.items())[:_MAX_LISTED]
    ]
    unproven += [f"{len(excesses) - _MAX_LISTED:,} more such sums"] if len(excesses) > _MAX_LISTED else []
    return verdict(total, None, [*broken.values()], notes), tuple(unproven)
