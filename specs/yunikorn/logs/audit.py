"""Checks logs of any size in one pass, without an instance of the spec.

Each application must follow the spec's life cycle, each pod must be allocated and released once, and the scheduler must
stay within the capacities and maxima that the log states. Rules that need a history apply only to applications and
nodes whose first record is in the log.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from model.conform import Broken, Conformance
from model.conform.audit import RuleError, expect, verdict
from specs.yunikorn.logs.common import EDGES
from specs.yunikorn.logs.event_stream import ALLOCATION_REMOVALS, ASK_REMOVALS, STATES, Change, Detail, Event, Subject

BEYOND: Final = "timers, gang sizes and the shim"
_CYCLE_NANOSECONDS: Final = 10**9
"""A scheduling cycle that is under way may still use a node that was removed this recently."""


def expect_transition(before: str, after: str) -> None:
    """Raise RuleError unless the spec's life cycle has this edge."""
    if (before, after) not in EDGES:
        allowed = " or ".join(sorted(target.title() for source, target in EDGES if source == before))
        raise RuleError(f"{allowed or 'no state'} after {before.title()}")


@dataclass(slots=True)
class _Application:
    is_whole: bool
    """Whether the log has all of its records."""
    state: str = ""
    queue: str = ""
    has_left: bool = False
    asks: set[str] = field(default_factory=set)
    allocations: dict[str, Mapping[str, int]] = field(default_factory=dict)
    replaced: Event | None = None
    """The release of the placeholder whose real pod is allocated next."""
    requested: set[str] = field(default_factory=set)
    """Every key that had an ask."""
    placing: str = ""
    """A pod that has a node record, and whose allocation must be the application's next."""
    is_starting: bool = False
    """Whether the last record is a change of state that only a new ask or allocation causes."""


class _Ledger:
    """The state since the last gap."""

    def __init__(self, has_resizes: bool, is_from_start: bool = False) -> None:
        self._is_from_start = is_from_start
        self._removed_at: dict[str, int] = {}
        self._has_resizes = has_resizes
        self.applications: dict[str, _Application] = {}
        self._reused: set[str] = set()
        self._pending: dict[str, _Application] = {}
        self._allocated: set[str] = set()
        self._on_node: dict[str, tuple[str, Mapping[str, int]]] = {}
        self._keys: dict[str, set[str]] = {}
        self._whole_nodes: set[str] = set()
        self._limits: dict[tuple[Subject, str], Mapping[str, int]] = {}
        self._used: dict[tuple[Subject, str], Counter[str]] = {}

    def add(self, event: Event) -> None:
        name, key = event.subject, event.key
        match event.type, event.change, event.detail:
            case Subject.APP, Change.ADD, Detail.NEW:
                earlier = self.applications.get(name)
                # The records of a rejected duplicate mix with those of the live application.
                is_alone = earlier is None or earlier.has_left or earlier.state == "REJECTED"
                self.applications[name] = _Application(is_alone, "NEW" if is_alone else "")
                if earlier is not None:
                    self._reused.add(name)
                    earlier.is_whole = False
                    for amounts in earlier.allocations.values():
                        self._charge_queues(earlier, amounts, -1)
            case Subject.APP, _, _:
                expect(name in self.applications or not self._is_from_start, "the record of a new application first")
                self._application(self.applications.setdefault(name, _Application(False)), event)
            case Subject.QUEUE, Change.ADD, Detail.QUEUE_APP if key in self.applications:
                self.applications[key].queue = name
            case Subject.QUEUE, Change.SET, Detail.QUEUE_MAX if name != "root":  # the root's record has the old value
                self._limits[Subject.QUEUE, name] = event.resources if any(event.resources.values()) else {}
            case Subject.QUEUE, Change.ADD | Change.REMOVE, _ if not key:  # a dynamic queue comes back without limits
                self._limits.pop((Subject.QUEUE, name), None)
            case (Subject.NODE, Change.ADD, Detail.NONE) | (Subject.NODE, Change.SET, Detail.CAPACITY):
                self._limits[Subject.NODE, name] = event.resources
                if event.change == Change.ADD:
                    self._whole_nodes.add(name)
                    self._removed_at.pop(name, None)
            case Subject.NODE, Change.REMOVE, Detail.DECOMMISSION:
                self._removed_at[name] = event.nanoseconds
                for each in list(self._keys.get(name, ())):
                    self._take_off(each)
            case Subject.NODE, Change.ADD, Detail.ON_NODE:
                expect(key not in self._on_node, "a pod that is on no node yet")
                if name in self._removed_at:
                    is_race = 0 < event.nanoseconds < self._removed_at[name] + _CYCLE_NANOSECONDS
                    expect(is_race, "a node that has not been removed")
                # Only a replacement takes its node ahead of its allocation, and it needs a placeholder.
                if (app := self._pending.get(key)) and app.is_whole and not app.allocations:
                    expect(app.placing not in self._on_node, f"the allocation of {app.placing} first")
                    app.placing = key
                self._put_on(name, event, is_scheduled=key in self._pending)
            case Subject.NODE, Change.REMOVE, Detail.ON_NODE:
                expect(key not in self._allocated, "the release of the pod by its application first")
                expect(self._take_off(key) == name or name not in self._whole_nodes, "a pod that is on this node")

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
                app.requested.add(key)
                self._pending[key] = app
            case Change.ADD, Detail.ALLOCATION:
                self._allocate(app, event)
            case Change.REMOVE, detail if detail in ASK_REMOVALS:
                expect(key in app.asks or not app.is_whole, "an ask of this application")
                app.asks.discard(key)
                self._pending.pop(key, None)
            case Change.REMOVE, detail if detail in ALLOCATION_REMOVALS:
                expect(key in app.allocations or not app.is_whole, "an allocation of this application")
                self._charge_queues(app, app.allocations.pop(key, {}), -1)
                self._allocated.discard(key)
                app.replaced = event if detail == Detail.REPLACED else None
            case Change.REMOVE, Detail.NONE:
                for amounts in app.allocations.values():
                    self._charge_queues(app, amounts, -1)
                app.has_left, app.queue = True, ""

    def _allocate(self, app: _Application, event: Event) -> None:
        key, placeholder, app.replaced = event.key, app.replaced, None
        expect(key not in app.allocations, "a pod that is not allocated yet")
        expect(app.state not in ("NEW", "REJECTED"), "the application to be accepted first")
        expect(app.placing in ("", key) or app.placing not in self._on_node, f"the allocation of {app.placing} first")
        app.placing = ""
        if placeholder is not None:
            expect(key in app.requested or not app.is_whole, "an ask for the real pod first")
            fits = all(amount <= placeholder.resources.get(name, 0) for name, amount in event.resources.items())
            expect(fits or self._has_resizes, f"a pod that is no larger than its placeholder {placeholder.key}")
            # A replacement on the same node has no node record.
            if key not in self._on_node and (node := self._take_off(placeholder.key)):
                self._put_on(node, event, is_scheduled=False)
        if app.is_whole:
            expect(key in self._on_node, "a node record for the pod, or the replacement of a placeholder")
            expect(self._on_node[key][1] == event.resources or self._has_resizes, "the resources of the node record")
        self._charge_queues(app, event.resources, 1, is_scheduled=key in self._pending and placeholder is None)
        app.asks.add(key)  # a recovered pod has no record of its ask
        app.allocations[key] = event.resources
        self._pending.pop(key, None)
        self._allocated.add(key)

    def _put_on(self, node: str, event: Event, is_scheduled: bool) -> None:
        self._on_node[event.key] = node, event.resources
        self._keys.setdefault(node, set()).add(event.key)
        self._charge((Subject.NODE, node), event.resources, 1, is_scheduled)

    def _take_off(self, key: str) -> str:
        node, amounts = self._on_node.pop(key, ("", {}))
        self._keys.get(node, set()).discard(key)
        self._charge((Subject.NODE, node), amounts, -1, False)
        return node

    def _charge_queues(
        self, app: _Application, amounts: Mapping[str, int], sign: int, is_scheduled: bool = False
    ) -> None:
        queue = app.queue
        while queue:
            self._charge((Subject.QUEUE, queue), amounts, sign, is_scheduled)
            queue = queue.rpartition(".")[0]

    def _charge(self, owner: tuple[Subject, str], amounts: Mapping[str, int], sign: int, is_scheduled: bool) -> None:
        """Recovered and foreign pods may exceed a limit. Pods that the core schedules may not."""
        used, limit = self._used.setdefault(owner, Counter()), self._limits.get(owner, {})
        for name, amount in amounts.items():
            used[name] += sign * amount
            most = limit.get(name, 0 if limit and owner[0] == Subject.NODE else None)  # only a queue may omit a type
            total = amount if self._has_resizes else used[name]  # any other pod may have shrunk
            if is_scheduled and amount and most is not None and total > most:
                raise RuleError(
                    f"at most {most} of {name} in use on {owner[1]}, not {used[name]} "
                    "(unless a running pod was resized, which has no event)"
                )


def _has_resizes(stream: Sequence[Event | str]) -> bool:
    """Whether a pod leaves with other resources than it came with. A resize has no event of its own."""
    sizes: dict[str, Mapping[str, int]] = {}
    for event in (each for each in stream if isinstance(each, Event) and each.resources):
        if event.change == Change.ADD and event.detail in (Detail.ALLOCATION, Detail.ON_NODE):
            sizes[event.key] = event.resources
        elif event.change == Change.REMOVE and sizes.pop(event.key, event.resources) != event.resources:
            return True
    return False


def audit_events(stream: Sequence[Event | str]) -> Conformance:
    """Check events in order. A text stands for a gap."""
    has_resizes = _has_resizes(stream)
    first = stream[0] if stream else ""
    is_from_start = isinstance(first, Event) and (first.change, first.subject, first.key) == (Change.ADD, "root", "")
    ledger, number, total = _Ledger(has_resizes, is_from_start), 0, sum(isinstance(each, Event) for each in stream)
    broken: list[Broken] = []
    partial: set[str] = set()
    ended: list[tuple[_Application, Event]] = []
    for event in stream:
        if isinstance(event, str):
            ledger, ended = _Ledger(has_resizes), []
            continue
        number += 1
        try:
            ledger.add(event)
        except RuleError as error:
            return verdict(total, (number, event.where, str(event), str(error)), broken[:1], [BEYOND])
        if event.type == Subject.APP:
            app = ledger.applications[event.subject]
            if not app.is_whole:
                partial.add(event.subject)
            if (app.state, event.change, event.detail) == ("COMPLETED", Change.ADD, Detail.ALLOCATION):
                broken.append(Broken("terminal_holds_nothing", event.where, str(event)))
            elif STATES.get(event.detail) == "COMPLETED" and app.is_whole and not app.has_left and number < total:
                ended.append((app, event))
    # The release of the last placeholder follows the change of state, so this is certain only at the end.
    broken += [
        Broken("terminal_holds_nothing", event.where, str(event))
        for app, event in ended
        if app.is_whole and app.allocations
    ]
    limits = "sums on nodes and queues, because pods were resized" if has_resizes else "queue maxima that the log omits"
    notes = [BEYOND, limits]
    notes += [f"the earlier history of {len(partial):,} of the applications"] if partial else []
    return verdict(total, None, broken[:1], notes)
