"""Translates between what a user's driver says about its scheduler, and the actions and cells of the spec.

A driver speaks in *calls*, which are tuples of plain values. The `Tracker`, which follows the spec, knows *instances*:
a number for each action with its arguments. One call may fit several instances:

    ("allocate", "app1", "node2")   exactly this step
    ("allocate", "app1", "*")       on any node
    ("allocate|reserve", "app1")    one of two actions
    ("!allocate", "app1")           no step: it says that the spec must not enable such a step here

What the spec does not know raises one of three errors, which differ in who is to blame:

    Misfit         an unknown action or cell, or too many arguments   the driver; the test stops as bad input
    FileError      an unknown argument, such as a node                the scheduler; the run fails
    SpecTooSmall   an element that the scheduler has created          nobody; the run ends (see `growth`)
"""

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
"""In place of an argument, it stands for any value."""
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


def actions_of(call: Call) -> list[str]:
    """Return the actions that a step may be: one, or for ``a|b`` several."""
    return str(call[0]).split("|")


class UnknownCell(Misfit):
    """The driver observes a cell that the spec lacks at these sizes."""


class Vocabulary:
    """The names of one machine, for the driver that messages call ``driver``.

    ``first`` is the driver's first reply, which declares its inputs. The ``ignored`` properties are not checked.
    """

    def __init__(self, machine: Machine, driver: str, first: Reply, ignored: Collection[str]) -> None:
        self.machine = machine
        self._driver = driver
        self.ignored = tuple(ignored)
        self._actions = {action.name: action for action in machine.finish().actions}

        self.inputs = first.inputs or ()
        """The actions of the environment, which the test sends."""
        self.unobserved = first.unobserved or ()
        """The actions that may happen without a report."""
        self.urgent = first.urgent or ()
        """The actions that the scheduler must take as soon as they are enabled, at the start of a run."""
        self._check_declarations(first)

        self.tracker = Tracker(machine, self.unobserved, ignored)
        # A test asks for the same few thousands of times. Each vocabulary has its own caches, which go when it goes.
        self.step = functools.cache(self._match_step)
        self.instances = functools.cache(self._instances_of_actions)
        all_instances = self.tracker.semantics.instances
        self.calls = {number: self._call_of(all_instances[number]) for number in self.instances(self.inputs)}
        """The call for each instance that is an input."""
        self._cells_without_spaces = {name.replace(" ", ""): name for name in self.tracker.masks}

    @functools.cached_property
    def growth(self) -> Growth:
        """Recognises the elements that a larger spec would have."""
        initial = self.tracker.unpacked(least_state(self.tracker.initial))
        return Growth(self.tracker.semantics, initial, self.inputs)

    def _misfit(self, predicate: str) -> Misfit:
        return Misfit(f"the driver {self._driver} {predicate}")

    # ---- actions

    def _check_declarations(self, first: Reply) -> None:
        if first.inputs is None and first.events is None:
            known = ", ".join(self._actions)
            raise self._misfit(f"has no inputs. Name some of the actions of {self.machine.name}: {known}")
        self._check_actions(self.unobserved)
        both = set(self.inputs) & set(self.urgent)
        if both:
            raise self._misfit(f"has {min(both)} in inputs and in urgent, which is for the scheduler's own actions")

    def _check_actions(self, names: Iterable[object]) -> None:
        for name in names:
            if name not in self._actions:
                raise self._misfit(f"names the action {name!r}, but {self.machine.name} has {', '.join(self._actions)}")

    def _instances_of_actions(self, names: tuple[str, ...]) -> frozenset[int]:
        self._check_actions(names)
        return self.tracker.instances(map(Pattern, names))

    def _call_of(self, instance: Instance) -> Call:
        """Booleans and integers reach the driver as such. Elements and members of enums reach it by name."""
        arguments: list[str | int] = []
        for symbol, raw in zip(instance.action.symbols, instance.values, strict=True):
            argument_type = domain_type(symbol.domain)
            if argument_type == BOOL:
                arguments.append(bool(raw))
            elif argument_type == INT:
                arguments.append(raw)
            else:
                arguments.append(self.machine.show(symbol.domain, raw))
        return (instance.action.name, *arguments)

    def _match_step(self, call: Call) -> tuple[tuple[Pattern, ...], frozenset[int]]:
        """Return a pattern for each action that a reported step may be, and all instances that fit one of those."""
        head = str(call[0]) if call else ""
        arguments = call[1:]
        names = head.removeprefix(DISABLED).split("|")
        self._check_actions(names)
        try:
            patterns = tuple(self._pattern(name, arguments, may_be_short=head.startswith(DISABLED)) for name in names)
        except FileError:
            # An unknown argument may be an element that the step creates. That raises SpecTooSmall instead.
            for name in names:
                for symbol, value in zip(self._actions[name].symbols, arguments, strict=False):
                    self.growth.check_argument(symbol, argument_text(value))
            raise
        return patterns, self.tracker.instances(patterns)

    def _pattern(self, name: str, arguments: Call, *, may_be_short: bool) -> Pattern:
        """An action's symbols are its parameters, and then its choices. A step need not report the choices."""
        action = self._actions[name]
        reported = call_text((name, *arguments))
        fewest = 0 if may_be_short else len(action.parameters)
        if not fewest <= len(arguments) <= len(action.symbols):
            expected = call_text((name, *(symbol.name for symbol in action.symbols)))
            raise self._misfit(f"reports {reported}, expected {expected}")
        allowed_values = {}
        for symbol, value in zip(action.symbols, arguments, strict=False):
            if value == ANY:
                continue
            known = [self.machine.show(symbol.domain, raw) for raw in self.machine.values(symbol.domain)]
            if argument_text(value) not in known:
                raise FileError(f"{reported}: {symbol.name} is {value!r}, expected one of {_first_of(known)}")
            allowed_values[symbol.name] = (argument_text(value),)
        return Pattern(name, allowed_values)

    def events(self, reply: Reply) -> list[Call]:
        """Return the inputs on offer that are no actions of the spec, such as a clock tick."""
        events = reply.events or []
        for event in events:
            if not event or not isinstance(event[0], str) or event[0] in self.inputs:
                raise self._misfit(f"offers the event {event!r}, which must begin with a name that is not in inputs")
        return events

    # ---- cells, such as state[app1]

    def cells(self, observed: Mapping[str, Any]) -> Mapping[str, Told]:
        """Return an observation as a log has it. There, None would mean an unknown value, so it becomes "none"."""
        needs_no_change = observed.keys() <= self.tracker.masks.keys() and None not in observed.values()
        if needs_no_change:
            return observed
        return {self._cell_name(name): "none" if value is None else value for name, value in observed.items()}

    def _cell_name(self, name: str) -> str:
        """Return the spec's spelling of a cell. Spaces do not matter."""
        if spelling := self._cells_without_spaces.get(name.replace(" ", "")):
            return spelling
        self.growth.check_text(name)
        cells = list(self.tracker.masks)
        of_this_variable = [cell for cell in cells if _variable_of(cell) == _variable_of(name)]
        one_of_each_variable = list({_variable_of(cell): cell for cell in cells}.values())
        known = f"{self.machine.name} has variables such as {_first_of(of_this_variable or one_of_each_variable)}"
        raise UnknownCell(f"the driver {self._driver} observes {name!r}, but {known}")


def _variable_of(cell: str) -> str:
    return cell.partition("[")[0]


def _first_of(names: list[str]) -> str:
    more = len(names) - _MOST_NAMES
    return ", ".join(names[:_MOST_NAMES]) + (f" and {more} more" if more > 0 else "")
