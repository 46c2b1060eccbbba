"""Tests that an open program is the spec, by comparing it with plain builds of a few sets.

The proof trusts that a spec's machine depends only on its arguments. A function that keeps the first ``quota`` in a
global breaks that rule, and its open program then has ``4`` where the quota should be. So at some sets, small and
large, both must have the same ranges, constants and initial values, and take the same steps from some states.
"""

from collections.abc import Mapping, Sequence
from typing import Any, Final

from model.language import Const, Machine, SpecError
from model.language.terms.open_values import term_of
from model.lowering.lower import Program, lower
from model.parameters.budget import WorkBudget
from model.parameters.family.large_values import LargeValues
from model.parameters.points import Build, Point, built, value_of
from model.parameters.ranges.box import Numbers
from model.parameters.ranges.program import OpenProgram
from model.parameters.smt.terms import Unreadable
from model.parameters.tuples import items_of
from model.prove.any_value.layouts import OpenLayout, point_of
from model.prove.any_value.search.runs import Stepper, initial_states
from model.prove.claims import claims
from model.prove.strengthen.samples import Values
from model.prove.strengthen.steps import GroundSteps
from model.results.wording import format_values

type _Cell = tuple[str, tuple[int, ...]]
"""The name of a variable, and the positions of its elements. The two machines order their cells differently."""

_EXPLORED: Final = 300
_COMPARED: Final = 12
"""Of the explored states, spread from the first to the deepest. One takes up to a twentieth of a second."""


def compare_each_path(
    build: Build, opened: OpenLayout, budget: WorkBudget, given: Machine | None = None
) -> list[Machine]:
    """Compare each program at one set, and return the plain machines. Raises Unreadable if one differs.

    ``given`` is the user's own machine for the example of the layout, where ``cpu=1`` may stand for ``cpu=1,1,1``.
    """
    machines = []
    for program in opened.programs:
        if given is not None and program.nearest == program.box.centre:
            plain: Machine | None = given
        else:
            plain = built(build, point_of(program, program.nearest))
        if plain is not None:
            if (problem := difference(program, program.nearest, plain, budget)) is not None:
                raise Unreadable(problem)
            machines.append(plain)
    return machines


def compare_at_large_values(build: Build, opened: OpenLayout, budget: WorkBudget) -> None:
    """Compare with machines from a new load of the spec's file, as a proof for any size does. Raises Unreadable."""
    layout = opened.layout

    def point_near(wanted: Mapping[str, int]) -> Point:
        return point_of(opened.programs[0], opened.set_near(wanted, budget.deadline))

    def mismatch(point: Point, plain: Machine) -> str | None:
        numbers = tuple(item for name in layout.open for item in items_of(point[name]))
        for program in opened.programs:
            if program.contains(numbers):
                return difference(program, numbers, plain, budget)
        return f"the spec accepts {format_values(point)} only in a plain call"

    LargeValues(build, layout.values, (), layout.open, point_near, mismatch).check()


def difference(opened: OpenProgram, numbers: Numbers, plain: Machine, budget: WorkBudget) -> str | None:
    """Say how ``plain`` differs from the open program at the set ``numbers``, if it is seen to."""
    where = format_values(opened.box.point(numbers))
    named = dict(zip(opened.cells, numbers, strict=True))
    mine = _declarations(opened.machine, named) | _open_declarations(opened, named)
    for part, theirs in _declarations(plain, named).items():
        if mine.get(part) != theirs:
            return f"the spec differs at {where}, in {part}"
    try:
        program = lower(plain, budget.deadline.check)
    except SpecError:  # it may overflow, so the language refuses this set
        return None
    shared = [claim.name for claim in claims(opened.program) if not claim.is_goal]
    open_behaviour, plain_behaviour = _Behaviour(opened.program, shared), _Behaviour(program, shared)
    of_numbers = dict(zip(open_behaviour.cells[-len(numbers) :], numbers, strict=True))
    states = Stepper(program, (), WorkBudget(budget.deadline)).explore(initial_states(program), _EXPLORED).states
    for row in states[:: 1 + len(states) // _COMPARED].tolist():
        state = dict(zip(plain_behaviour.cells, row, strict=True))
        if open_behaviour.in_state(state | of_numbers) != plain_behaviour.in_state(state):
            return f"the spec differs at {where}, in a step or a property"
    return None


def _declarations(machine: Machine, named: Mapping[str, int]) -> dict[str, object]:
    """The ordinary ranges and initial values, and all constants, each under a phrase for the message."""
    found: dict[str, object] = {}
    for table in machine.tables:
        found[f"the constant {table.name}"] = [value_of(term_of(entry), named) for entry in table.values.values()]
    for variable in machine.variables:
        found[f"the range of {variable.name}"] = machine.values(variable.domain)
        starts = [{Const(value).raw for value in one_of.values} for _, one_of in machine.initial_choices(variable)]
        found[f"the initial value of {variable.name}"] = starts
    return found


def _open_declarations(opened: OpenProgram, named: Mapping[str, int]) -> dict[str, object]:
    """The ranges and initial values that depend on the numbers."""
    found: dict[str, Any] = {}
    for variable in opened.machine.variables:
        if variable.is_open:
            least, greatest = (value_of(term_of(end), named) for end in variable.ends)
            found[f"the range of {variable.name}"] = range(least, greatest + 1)
    cells = opened.machine.cells()
    for cell, terms in opened.starts.items():
        starts = found.setdefault(f"the initial value of {cells[cell].variable.name}", [])
        starts.append({value_of(term, named) for term in terms})
    return found


class _Behaviour:
    """Evaluates the steps of ``program`` and its claims ``names`` in one state, with unbounded integers."""

    def __init__(self, program: Program, names: Sequence[str]) -> None:
        self.cells: Final[list[_Cell]] = [(cell.variable.name, cell.indices) for cell in program.machine.cells()]
        self._program: Final = program
        steps = GroundSteps(program)
        self._violations: Final = {claim.name: steps.failing(claim) for claim in claims(program) if claim.name in names}
        self._can_step: Final = steps.sound
        written = [write.value for instance in program.instances for write in instance.writes]
        self._nodes: Final = [program.initially, *self._violations.values(), *self._can_step, *written]
        self._values: Final = Values(self._nodes)

    def in_state(self, state: Mapping[_Cell, int]) -> object:
        """Whether it meets the initial constraints, which claims fail, and what each enabled step changes."""
        raw = [state[cell] for cell in self.cells]
        value = dict(zip(self._nodes, self._values.of(raw), strict=True))
        changes = {}
        for instance, can_step in zip(self._program.instances, self._can_step, strict=True):
            if value[can_step]:
                changed = [write for write in instance.writes if value[write.value] != raw[write.cell]]
                changes[instance.number] = {self.cells[write.cell]: value[write.value] for write in changed}
        failing = {name for name, violation in self._violations.items() if value[violation]}
        return value[self._program.initially], failing, changes
