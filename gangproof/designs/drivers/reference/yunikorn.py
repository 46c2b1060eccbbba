"""Drives our reference core of YuniKorn, and reports its events as steps of the design.

The two differ in how a real pod replaces a placeholder:

    core                  spec
    ASK_REAL              no step
    START_REPLACEMENT     replace

Between these events, the core has an ask that the spec has not. We call that ask *hidden*, and leave it out of the
reported state. An ask that the spec makes itself, with ``ask_late``, is not hidden, and leads to ``replace_pending``.

After each event, the driver also reports the actions that the core cannot take. The test fails if the spec enables one
of them, which catches a core that does too little.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from types import NotImplementedType
from typing import Any, Final

from gangproof.designs.drivers.reference.calls import Report, disabled, flat
from model.driving.vocabulary import ANY
from model.language import Machine
from model.results.trace import Value
from reference.schedulers.yunikorn.core import Core
from reference.schedulers.yunikorn.events import Event, EventName
from reference.schedulers.yunikorn.state import ApplicationState
from specs.yunikorn.conformance.binding import GROUP, calls, environment_for, observed, subject_for

_SUBMISSIONS: Final = (EventName.SUBMIT, EventName.ASK_PLACEHOLDERS)
_CONFIRMATIONS: Final = (EventName.CONFIRM_RELEASE, EventName.CONFIRM_ASK_RELEASE)
_EVENTS_OF_ACTION: Final = {
    "submit": _SUBMISSIONS,
    "reject_fair": _SUBMISSIONS,
    "reject_oversized": _SUBMISSIONS,
    "replace": (EventName.ASK_REAL, EventName.START_REPLACEMENT),
    "confirm_on_same_node": (EventName.CONFIRM_RELEASE,),
    "confirm_release": (EventName.CONFIRM_RELEASE,),
    "confirm_ask_release": (EventName.CONFIRM_ASK_RELEASE,),
    "finish_pod": (EventName.FINISH_POD,),
    "placeholder_timeout": (EventName.PLACEHOLDER_TIMEOUT,),
    "clean_up": (EventName.WAITING_TIMEOUT,),
    "complete": (EventName.WAITING_TIMEOUT,),
}
"""If the spec enables one of these actions for an application, the core must offer one of its events."""
_DECISIONS: Final = ("allocate_placeholder", "allocate_real", "replace_pending")
"""The actions that a scheduling cycle decides."""


class YuniKornDriver:
    """The core proposes its own events. Only a late ask comes from the spec."""

    parameters = (
        "apps", "size", "nodes", "capacity", "queues", "quota", "leaf_quota", "timers", "policy", "reject_fair", "gate",
        "strict_order",
    )  # fmt: skip
    inputs = ("ask_late",)

    def __init__(self, machine: Machine, strict: bool | None = None) -> None:
        subject = subject_for(machine)
        strict = machine.parameters["strict_order"] if strict is None else strict
        self._core = Core(subject.cluster, replace(subject.options, strict=strict))
        self._environment = environment_for(machine)
        self._has_timers = machine.parameters["timers"] != "off"
        self._hidden_asks = Counter[str]()
        """Their number, by application."""
        self._actions = {action.name for action in machine.actions}
        self._enabled = self._core.enabled_events(self._environment)

    def events(self) -> list[Report]:
        """Return what the core may do next."""
        possible = filter(self._is_modelled, self._enabled)
        return [(event.name.name, event.application, event.task_group, event.node, event.key) for event in possible]

    def _is_modelled(self, event: Event) -> bool:
        """Return whether the spec has a counterpart of ``event``. The core allows more orders than the spec."""
        core = self._core
        match event.name:
            case EventName.SUBMIT | EventName.ASK_PLACEHOLDERS:  # the spec submits applications in order
                names = [app.name for app in core.cluster.applications]
                earlier = map(core.applications.get, names[: names.index(event.application)])
                return all(app and app.state is not ApplicationState.NEW for app in earlier)
            case EventName.ASK_REAL:
                return self._has_free_placeholder(event.application)
            case EventName.ALLOCATE_PLACEHOLDER if not core.options.strict:  # on any node, but in the cycle's order
                decision = core.next_decision()
                return decision is not None and replace(decision, node=event.node) == event
        return self._has_timers or event.name is not EventName.PLACEHOLDER_TIMEOUT

    def _has_free_placeholder(self, app: str) -> bool:
        placeholders = self._core.applications[app].placeholders.values()
        return sum(not placeholder.marked for placeholder in placeholders) > self._hidden_asks[app]

    def perform(self, name: str, app: str, *rest: Any) -> list[Report] | NotImplementedType:
        """Apply one event, and return the steps of the spec that it is."""
        is_late = name == "ask_late"
        event = Event(EventName.ASK_REAL, app, GROUP) if is_late else Event(EventName[name], app, *rest)
        if is_late and event not in self._enabled:
            return NotImplemented  # type: ignore[no-any-return]
        steps = self._apply(event, is_late=is_late)
        assert self._core.check_invariants() == []
        self._enabled = self._core.enabled_events(self._environment)
        offered = list(self._enabled)
        if not steps and event.name is not EventName.ASK_REAL:
            # The event did nothing, so offering it again is no progress. A further ask is for another pod.
            offered = [other for other in offered if other != event]
        return [*steps, *self._disabled_actions(offered), *self._disabled_decisions(offered)]

    def _apply(self, event: Event, *, is_late: bool) -> list[Report]:
        app = event.application
        steps = flat(calls(self._core.apply(event)))
        if event.name is EventName.ASK_REAL:
            if not is_late:
                self._hidden_asks[app] += 1
            return []
        if event.name is EventName.START_REPLACEMENT:
            if not self._hidden_asks[app]:
                return [("replace_pending", app, event.node)]
            self._hidden_asks[app] -= 1
        return steps

    def _disabled_actions(self, events: list[Event]) -> Iterator[Report]:
        """Rule out the steps of each application for which the core has no event."""
        is_in_flight = any(event.name in _CONFIRMATIONS for event in events)
        for app in self._core.cluster.applications:
            offered = {event.name for event in events if event.application == app.name}
            # The core is right to offer no timeout while a message is in flight, or a hidden ask has stopped the timer.
            if is_in_flight or self._hidden_asks[app.name]:
                offered.add(EventName.WAITING_TIMEOUT)
            if self._core.nodes.cordoned:  # the spec has no cordons
                offered.add(EventName.START_REPLACEMENT)
            lacking = (action for action, causes in _EVENTS_OF_ACTION.items() if offered.isdisjoint(causes))
            yield disabled((action for action in lacking if action in self._actions), app.name)

    def _disabled_decisions(self, events: list[Event]) -> Iterator[Report]:
        """If a cycle would decide nothing, rule out every decision for a node that is not cordoned."""
        core = self._core
        if core.next_decision() in events:
            return
        for node in core.cluster.nodes:
            if node.name not in core.nodes.cordoned:
                yield disabled((action for action in _DECISIONS if action in self._actions), ANY, node.name)
                yield from (
                    disabled(["replace"], app, node.name) for app, hidden in self._hidden_asks.items() if hidden
                )

    def observed(self) -> dict[str, Value]:
        """Return the core's state, as it would be without the hidden asks."""
        cells = observed(self._core)
        for name, hidden in self._hidden_asks.items():
            if not hidden:
                continue
            app = self._core.applications[name]
            assert app.state is not ApplicationState.WAITING
            asks = int(cells[f"real_asks[{name}]"]) - hidden
            cells[f"real_asks[{name}]"] = asks
            is_busy = app.reals or asks or any(placeholder.parked for placeholder in app.placeholders.values())
            if app.state is ApplicationState.RUNNING and not is_busy:
                cells[f"state[{name}]"] = "WAITING"
        return cells
