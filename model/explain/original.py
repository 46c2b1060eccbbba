"""Says what a step of a variation would have done without the change.

A dropped guard or write leaves no trace in the variation. So the unchanged spec takes the same step from the same
state, and we compare: either it is blocked there, or some cells get other values.
"""

from __future__ import annotations

from model.explain.blocked import obstacle_lines, stopped
from model.explain.naming import Naming
from model.explain.notes import few_changes, section
from model.explain.reasons import Reasoner
from model.language import Machine
from model.results.story import Reason
from model.results.trace import Step, named_state, show
from model.semantics import Fault, Semantics, State


class Original:
    """The spec ``base``, from which ``machine`` is varied."""

    def __init__(self, base: Machine, machine: Machine) -> None:
        self._semantics = semantics = Semantics(base)
        self._naming = Naming(semantics)
        self._instances = {(each.action.name, semantics.arguments(each)): each for each in semantics.instances}
        places = {machine.show_cell(cell): place for place, cell in enumerate(machine.cells())}
        self._cells = [(places.get(base.show_cell(c)), base.values(c.variable.domain)) for c in semantics.cells]
        """For each of its cells, the place in a state of the variation, and the values that it can hold."""

    def instead_of(self, step: Step, before: State) -> tuple[Reason, ...]:
        """Return how it would differ from ``step``. Nothing if it would not, or has no such step or state."""
        # A change may have added choices at the end.
        calls = ((step.action, step.arguments[:count]) for count in range(len(step.arguments), -1, -1))
        instance = next(filter(None, map(self._instances.get, calls)), None)
        state = tuple(before[place] for place, values in self._cells if place is not None and before[place] in values)
        if instance is None or len(state) < len(self._cells):
            return ()
        if not self._semantics.is_enabled(instance, state):
            call = stopped(instance, Reasoner(self._semantics, self._naming, state, is_thorough=True))
            return section("without the change, it would be blocked by", obstacle_lines(call))
        after = self._semantics.fire(instance, state)
        if isinstance(after, Fault) or step.fault is not None:
            return ()
        others = [
            f"{cell} would be {show(value)}, not {show(step.state[cell])}"
            for cell, value in named_state(self._semantics.machine, after).items()
            if step.state.get(cell, value) != value
        ]
        return (Reason(0, f"without the change, {few_changes(others)}"),) if others else ()
