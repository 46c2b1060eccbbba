"""Translates between the calls of a driver and the actions and cells of a spec."""

from __future__ import annotations

import functools
from collections.abc import Collection, Iterable, Mapping
from typing import Any, Final

from model.conform import Pattern
from model.conform.log import Told
from model.conform.tracking import Tracker, least_state
from model.driving.growth import Growth
from model.driving.protocol import Call, Misfit, Reply
from model.language import Machine
from model.language.terms.types import BOOL, INT, domain_type
from model.results.errors import FileError
from model.semantics import Instance

ANY: Final = "*"
DISABLED: Final = "!"
"""Before the name of a step, it says that the spec must not enable that step here."""
_MOST_NAMES: Final = 12
"""So many valid names fit in two lines of a message."""


def call_text(call: Call) -> str:
    """Return ``allocate(app1, node2)``."""
    return f"{call[0]}({', '.join(map(argument_text, call[1:]))})"


def argument_text(value: object) -> str:
    """Return an argument as a trace shows it."""
    return value if isinstance(value, str) else str(value).lower()


class UnknownCell(Misfit):
    """The driver observes a cell that the spec lacks at these sizes."""


class Vocabulary:
    """Raises Misfit for a name that the spec lacks, which is a slip in the driver and no fault of the scheduler."""

    def __init__(self, machine: Machine, driver: str, first: Reply, ignored: Collection[str]) -> None:
        self.machine, self._driver = machine, driver
        self.ignored = tuple(ignored)
        self._actions = {action.name: action for action in machine.finish().actions}
        if first.inputs is None and first.events is None:
            raise self._error(f"has no inputs; name some of the actions of {machine.name}: {', '.join(self._actions)}")
        self.inputs, self.unobserved = first.inputs or (), first.unobserved or ()
        self.urgent = first.urgent or ()
        """At the start of a run."""
        self._check_actions(self.unobserved)
        if both := sorted({*self.inputs} & {*self.urgent}):
            raise self._error(f"has {both[0]} in inputs and in urgent, which is for the scheduler's own actions")
        self.tracker = Tracker(machine, self.unobserved, ignored)
        self.step, self.instances = functools.cache(self._step), functools.cache(self._instances)
        instances = self.tracker.semantics.instances
        self.calls = {number: self._call(instances[number]) for number in self.instances(self.inputs)}
        """The inputs by instance."""
        self._cells = {name.replace(" ", ""): name for name in self.tracker.masks}

    @functools.cached_property
    def growth(self) -> Growth:
        """Recognises the elements that a larger spec would have."""
        start = self.tracker.unpacked(least_state(self.tracker.initial))
        return Growth(self.tracker.semantics, start, self.inputs)

    def _error(self, text: str) -> Misfit:
        return Misfit(f"the driver {self._driver} {text}")

    def _check_actions(self, names: Iterable[object]) -> None:
        for name in names:
            if name not in self._actions:
                raise self._error(f"names the action {name!r}, but {self.machine.name} has {', '.join(self._actions)}")

    def _instances(self, names: tuple[str, ...]) -> frozenset[int]:
        self._check_actions(names)
        return self.tracker.instances(map(Pattern, names))

    def _call(self, instance: Instance) -> Call:
        arguments: list[str | int] = []
        for symbol, raw in zip(instance.action.symbols, instance.values, strict=True):
            kind = domain_type(symbol.domain)
            arguments.append(
                bool(raw) if kind == BOOL else raw if kind == INT else self.machine.show(symbol.domain, raw)
            )
        return (instance.action.name, *arguments)

    def _step(self, call: Call) -> tuple[tuple[Pattern, ...], frozenset[int]]:
        """Return a step's patterns and instances. Raises SpecTooSmall, or FileError for another unknown argument."""
        head = str(call[0] if call else "")
        names = head.removeprefix(DISABLED).split("|")
        self._check_actions(names)
        try:
            patterns = tuple(self._pattern((name, *call[1:]), is_partial=head.startswith(DISABLED)) for name in names)
        except FileError:
            for name in names:
                for symbol, value in zip(self._actions[name].symbols, call[1:], strict=False):
                    self.growth.check_argument(symbol, argument_text(value))
            raise
        return patterns, self.tracker.instances(patterns)

    def _pattern(self, call: Call, *, is_partial: bool) -> Pattern:
        action, arguments = self._actions[str(call[0])], {}
        least = 0 if is_partial else len(action.parameters)
        if not least <= len(call) - 1 <= len(action.symbols):
            expected = call_text((action.name, *(symbol.name for symbol in action.symbols)))
            raise self._error(f"reports {call_text(call)}, expected {expected}")
        for symbol, value in zip(action.symbols, call[1:], strict=False):
            if value == ANY:
                continue
            known = [self.machine.show(symbol.domain, raw) for raw in self.machine.values(symbol.domain)]
            if argument_text(value) not in known:
                raise FileError(f"{call_text(call)}: {symbol.name} is {value!r}, expected one of {_first_of(known)}")
            arguments[symbol.name] = (argument_text(value),)
        return Pattern(action.name, arguments)

    def events(self, reply: Reply) -> list[Call]:
        """Return the driver's own inputs."""
        for event in reply.events or ():
            if not event or not isinstance(event[0], str) or event[0] in self.inputs:
                raise self._error(f"offers the event {event!r}, which must begin with a name that is not in inputs")
        return reply.events or []

    def cells(self, observed: Mapping[str, Any]) -> Mapping[str, Told]:
        """Return an observation as in a log, where None would mean an unknown value."""
        if observed.keys() <= self.tracker.masks.keys() and None not in observed.values():
            return observed
        return {self._cell(name): "none" if value is None else value for name, value in observed.items()}

    def _cell(self, name: str) -> str:
        if found := self._cells.get(name.replace(" ", "")):
            return found
        self.growth.check_text(name)
        cells = list(self.tracker.masks)
        alike = [cell for cell in cells if cell.partition("[")[0] == name.partition("[")[0]]
        examples = alike or list({cell.partition("[")[0]: cell for cell in cells}.values())
        known = f"the cells of {self.machine.name} are like {_first_of(examples)}"
        raise UnknownCell(f"the driver {self._driver} observes {name!r}, but {known}")


def _first_of(names: list[str]) -> str:
    more = len(names) - _MOST_NAMES
    return ", ".join(names[:_MOST_NAMES]) + (f" and {more} more" if more > 0 else "")
