"""Says what a step of a variation would have done without the change.

A dropped guard or write leaves no trace in the variation. So the unchanged spec takes the same step from the same
state, and we compare: either it is blocked there, or some cells get other values.
"""

from dataclasses import replace

from model.explain.blocked import obstacle_lines, stopped
from model.explain.naming import Naming
from model.explain.notes import few_changes, section
from model.explain.reasons import Reasoner
from model.language import Machine
from model.results.story import Reason
from model.results.trace import Step, named_state, show
from model.semantics import Fault, Semantics, State


class Original:
    """The spec ``base``, of which ``machine`` is a changed version."""

    def __init__(self, base: Machine, machine: Machine) -> None:
        self._semantics = semantics = Semantics(base)
        self._naming = Naming(semantics, base)
        self._instances = {(each.action.name, semantics.arguments(each)): each for each in semantics.instances}
        self._machine = machine

    def instead_of(self, step: Step, before: State) -> tuple[Reason, ...]:
        """Return how it would differ from ``step``. Nothing if it would not, or has no such step or state."""
        # A change may have added choices at the end.
        calls = ((step.action, step.arguments[:count]) for count in range(len(step.arguments), -1, -1))
        instance = next(filter(None, map(self._instances.get, calls)), None)
        state = self._like(before)
        if instance is None or state is None:
            return ()
        if not self._semantics.is_enabled(instance, state):
            call = stopped(instance, Reasoner(self._semantics, self._naming, state, is_thorough=True))
            heading, *obstacles = section(
                "without the change, this step could not happen, because:", obstacle_lines(call)
            )
            return replace(heading, is_about_original=True), *obstacles
        after = self._semantics.fire(instance, state)
        if isinstance(after, Fault) or step.fault is not None:
            return ()
        others = [
            f"{cell} would be {show(value)}, not {show(step.state[cell])}"
            for cell, value in named_state(self._semantics.machine, after).items()
            if step.state.get(cell, value) != value
        ]
        return (Reason(0, f"without the change, {few_changes(others)}", is_about_original=True),) if others else ()

    def _like(self, state: State) -> State | None:
        """Return the state with the same values. None if a cell is missing, or a value means something else."""
        base, machine = self._semantics.machine, self._machine
        values = {machine.show_cell(cell): (cell, raw) for cell, raw in zip(machine.cells(), state, strict=True)}
        found = []
        for cell in self._semantics.cells:
            if (theirs := values.get(base.show_cell(cell))) is None:
                return None
            domain, raw = cell.variable.domain, theirs[1]
            if raw not in base.values(domain) or base.show(domain, raw) != machine.show(theirs[0].variable.domain, raw):
                return None
            found.append(raw)
        return tuple(found)
