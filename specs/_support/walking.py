"""Steps through a spec by action name, so that a binding can follow running code."""

import functools
from collections.abc import Iterable, Mapping
from typing import ClassVar

from model.language import Machine
from model.results.trace import NamedState, Value, named_state
from model.semantics import Fault, Semantics, State

Call = tuple[str, tuple[str, ...]]
"""An action's name and the names of its arguments."""
Report = tuple[str, ...] | Mapping[str, Value]
"""A step with its arguments, or cells of the state, as a driver returns them."""


class Divergence(AssertionError):
    """The code took a step that the spec does not allow, or their states differ."""


class Walked:
    """A machine with cached successors."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.semantics = Semantics(machine)
        (self.initial,) = self.semantics.initial_states()
        self.instances = {
            (i.action.name, tuple(value for _, value in self.semantics.arguments(i))): i
            for i in self.semantics.instances
        }
        self._shown: dict[State, NamedState] = {}
        self._after: dict[tuple[State, Call], State | Fault | None] = {}

    def shown(self, state: State) -> NamedState:
        """Decode ``state``."""
        found = self._shown.get(state)
        if found is None:
            found = self._shown[state] = named_state(self.machine, state)
        return found

    def after(self, state: State, call: Call) -> State | Fault | None:
        """Return the state after ``call``, or None if it is disabled or undeclared."""
        if (state, call) not in self._after:
            instance = self.instances.get(call)
            enabled = instance is not None and self.semantics.is_enabled(instance, state)
            self._after[state, call] = self.semantics.fire(instance, state) if instance and enabled else None
        return self._after[state, call]

    def step(self, state: State, call: Call) -> State:
        """Return the state after ``call``. Raise Divergence if it is disabled or faulty."""
        after = self.after(state, call)
        shown = f"{call[0]}({', '.join(call[1])})"
        if after is None:
            raise Divergence(f"the spec does not enable {shown}")
        if isinstance(after, Fault):
            raise Divergence(f"{shown}: {after.message}")
        return after


@functools.lru_cache(maxsize=64)
def walked(machine: Machine) -> Walked:
    """Return the shared `Walked` of ``machine``."""
    return Walked(machine)


class SpecWalk:
    """The current raw ``state`` of a spec that follows running code. ``code`` names the code in error messages."""

    code: ClassVar[str] = "code"

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.walked = walked(machine)
        self.state = self.walked.initial

    def shown(self) -> NamedState:
        """Return the current state by cell."""
        return self.walked.shown(self.state)

    def enabled(self) -> set[Call]:
        """Return the enabled calls."""
        return set(filter(self.is_enabled, self.walked.instances))

    def is_enabled(self, call: Call) -> bool:
        return self.walked.after(self.state, call) is not None

    def fire(self, call: Call) -> None:
        """Take one step. Raise Divergence if it is disabled."""
        self.state = self.walked.step(self.state, call)

    def take(self, event: object, calls: Iterable[Call]) -> None:
        """Take the steps of ``event``. Raise Divergence if one is disabled."""
        for call in calls:
            try:
                self.fire(call)
            except Divergence as error:
                raise Divergence(f"{event}: {error}") from None

    def compare(self, event: object, observed: Mapping[str, Value], shown: NamedState | None = None) -> None:
        """Raise Divergence if ``observed`` differs from the spec's state, or from ``shown`` if that is given."""
        shown = self.shown() if shown is None else shown
        for cell in observed:
            if cell not in shown:
                raise ValueError(f"{self.code} shows {cell!r}, which is not a cell of the spec: {', '.join(shown)}")
        differing = [
            f"{cell}: spec {shown[cell]}, {self.code} {value}"
            for cell, value in observed.items()
            if shown[cell] != value
        ]
        if differing:
            raise Divergence(f"{event}: {', '.join(differing)}")
