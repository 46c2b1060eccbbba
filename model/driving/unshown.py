"""Decides whether a violation is the code's, or rests on cells of the state that the driver has not shown.

The spec follows the code's steps, but makes its own writes. Suppose that the spec's ``cancel`` forgets to lower
``used``. Right code takes the same steps as flawed code, and only its state tells the two apart:

    submit(job1), cancel(job1)      the spec has runs[job1] = false and used = 1, which violates usage_is_exact

So we give each cell that the property reads all the values that it could have in the code. The code is accused only if
the property is violated with all of them. Here ``used = 0`` would keep it, unless the driver has reported ``used``.

A *cell* is one entry of a variable, and the *driver* is the user's adapter to the code. To allow a cell too many values
only leaves the answer UNKNOWN. To allow it too few may accuse code that is right.

A cell that the driver has not reported can have any value, with three exceptions:

- The last step tested the cell and changed it, as ``cancel`` does with ``runs[job1]``. Then it has left its old value.
- The code keeps repeating a loop in which such a step changes the cell. Then it has the spec's value.
- No step has named its element, it is still at its first value, and another cell of its variable is known. A driver
  need not report the gangs that it has never heard of.
"""

import functools
import itertools
import math
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from model.conform import Record
from model.driving.vocabulary import Vocabulary
from model.language import Expr, Property, PropertyKind, Read, Sort
from model.language.terms.properties import DEADLOCK_FREE
from model.language.terms.walking import walk
from model.results.trace import Trace
from model.semantics import Instance, State

_MOST_COMBINATIONS: Final = 2_000
"""The interpreter judges so many states in about a second. With more, too much is unknown to accuse the code."""


def unshown_cells(
    vocabulary: Vocabulary, name: str, records: Sequence[Record], trace: Trace | None = None
) -> list[str]:
    """Return the cells that the driver must still report to show that the property ``name`` is violated, if any.

    The ``records`` end with an observation at or after the violation. For a deadlock or a loop, ``trace`` is its run.
    """
    trace = trace or vocabulary.tracker.conform(records).run
    assert trace is not None, "the spec allows these records"
    run = _SpecRun(vocabulary, trace, _last_observed(records))
    at_each_violation = [run.unshown(name, position) for position in run.violations(name)]
    return min(at_each_violation, key=len, default=[])


def _last_observed(records: Sequence[Record]) -> set[str]:
    """The names of the cells that were reported after the last step."""
    since_last_step = itertools.takewhile(lambda record: not record.patterns, reversed(records))
    return {cell for record in since_last_step for cell in record.state}


class _Requirement(NamedTuple):
    """What a property asks of the state at which it is violated."""

    conditions: list[Expr]
    """The expressions that the violation depends on."""
    is_met_by: Callable[[State], bool]
    """Whether another state in that place would be free of the violation."""


class _SpecRun:
    """The spec's ``trace``, in whose last state the driver has reported the cells ``observed``.

    A cell is a position in a state, and ``self._steps[n]`` leads to ``self._states[n + 1]``.
    """

    def __init__(self, vocabulary: Vocabulary, trace: Trace, observed: Collection[str]) -> None:
        self._vocabulary: Final = vocabulary
        self._semantics: Final = vocabulary.tracker.semantics
        self._machine: Final = vocabulary.machine
        states, numbers = self._semantics.run_of(trace)
        self._states: Final = states
        self._steps: Final = [self._semantics.instances[number] for number in numbers]
        self._loop_start: Final = trace.loop_start
        self._observed: Final = {cell for name in observed for cell in vocabulary.tracker.cells_by_name[name]}

    def violations(self, name: str) -> list[int]:
        """The positions of the first and the last state that violate the property.

        For a deadlock or a liveness property, that is only the end of the run.
        """
        declared = self._vocabulary.tracker.properties.get(name)
        if declared is None or not declared.kind.is_universal:
            return [len(self._steps)]
        first = 1 if declared.kind is PropertyKind.STEP else 0  # a step needs a state before it
        positions = range(first, len(self._states))
        violating = [position for position in positions if not self._holds(declared, position, self._states[position])]
        return sorted({violating[0], violating[-1]}) if violating else []

    def unshown(self, name: str, position: int) -> list[str]:
        """The names of the cells with whose other values the state at ``position`` might not violate the property."""
        state = self._states[position]
        requirement = self._requirement(name, position)
        reads = (part for condition in requirement.conditions for part in walk(condition) if isinstance(part, Read))
        possible = self._possible_values({read.variable.name for read in reads}, position)

        # Single cells make the better message, and they usually decide.
        deciding = []
        for cell, values in possible.items():
            variants = (_with_values(state, {cell: value}) for value in values[:_MOST_COMBINATIONS])
            if any(map(requirement.is_met_by, variants)):
                deciding.append(cell)
        if not deciding:
            has_too_many = math.prod(map(len, possible.values())) > _MOST_COMBINATIONS
            if has_too_many or any(map(requirement.is_met_by, _combinations(state, possible))):
                deciding = list(possible)
        cells_by_name = self._vocabulary.tracker.cells_by_name
        return [cell_name for cell_name, cells in cells_by_name.items() if not cells.isdisjoint(deciding)]

    # ---- what the property asks of a state

    def _requirement(self, name: str, position: int) -> _Requirement:
        if name == DEADLOCK_FREE:
            guards = [action.guard for action in self._machine.actions if action.name in self._vocabulary.inputs]
            terminals = [terminal.condition for terminal in self._machine.terminals]
            return _Requirement([*guards, *terminals], self._is_not_stuck)
        declared = self._vocabulary.tracker.properties[name]
        if declared.kind.is_universal:
            return _Requirement([declared.condition], functools.partial(self._holds, declared, position))

        missed = self._missed_goals(declared, self._states[position])

        def reaches_a_missed_goal(state: State) -> bool:
            return bool(missed - self._missed_goals(declared, state))

        return _Requirement([declared.condition], reaches_a_missed_goal)

    def _holds(self, declared: Property, position: int, state: State) -> bool:
        """Whether an invariant or a step property would hold if the run had ``state`` at ``position``."""
        if declared.kind is PropertyKind.STEP:
            return bool(self._semantics.evaluate(declared.condition, self._states[position - 1], {}, state))
        return bool(self._semantics.evaluate(declared.condition, state, {}))

    def _is_not_stuck(self, state: State) -> bool:
        """The code has shown that it takes no step of its own. But it never got the inputs that the spec disables."""
        inputs = (self._semantics.instances[number] for number in self._vocabulary.calls)
        return self._semantics.is_terminal(state) or any(self._semantics.is_enabled(step, state) for step in inputs)

    def _missed_goals(self, declared: Property, state: State) -> set[tuple[int, ...]]:
        """The values of the parameters of a liveness property for which its goal is false in ``state``."""
        symbols = [symbol.uid for symbol in declared.parameters]
        cases = itertools.product(*(self._machine.values(symbol.domain) for symbol in declared.parameters))
        return {
            case
            for case in cases
            if not self._semantics.evaluate(declared.condition, state, dict(zip(symbols, case, strict=True)))
        }

    # ---- what the code's state could be

    def _possible_values(self, variables: Collection[str], position: int) -> dict[int, Sequence[int]]:
        """The values that the code could have at ``position``, in those cells of ``variables`` that have several."""
        state = self._states[position]
        cells = self._semantics.cells
        # The observation is of the last state. It also tells about an earlier one in which the cell was the same.
        observed = {cell for cell in self._observed if state[cell] == self._states[-1][cell]}
        known = observed | self._repeated_cells()  # the second exception in the module's docstring
        moved = self._moved_by(position - 1) if position else set()
        partly_known = {cells[cell].variable.name for cell in known | moved}
        named = self._named_elements(position)

        possible: dict[int, Sequence[int]] = {}
        for number, cell in enumerate(cells):
            if number in known or cell.variable.name not in variables:
                continue
            values: Sequence[int] = self._machine.values(cell.variable.domain)
            has_first_value = all(earlier[number] == values[0] for earlier in self._states[: position + 1])
            is_named = named.issuperset(zip(cell.variable.sorts, cell.indices, strict=True))
            if has_first_value and not is_named and cell.variable.name in partly_known:  # the third exception
                continue
            if number in moved:  # the first exception
                old_value = self._states[position - 1][number]
                values = [value for value in values if value != old_value]
            if len(values) > 1:
                possible[number] = values
        return possible

    def _moved_by(self, position: int) -> set[int]:
        """The cells that the step at ``position`` changes to a value with which it could not have happened."""
        step = self._steps[position]
        before, after = self._states[position : position + 2]
        if step.action.name in self._vocabulary.unobserved:
            return set()
        changed = (cell for cell, value in enumerate(after) if value != before[cell])
        return {
            cell for cell in changed if not self._semantics.is_enabled(step, _with_values(before, {cell: after[cell]}))
        }

    def _repeated_cells(self) -> set[int]:
        """The cells that the steps of the loop move, if the code takes one of those steps by itself."""
        loop = range(0) if self._loop_start is None else range(self._loop_start, len(self._steps))
        sent_or_hidden = {*self._vocabulary.inputs, *self._vocabulary.unobserved}
        if all(self._steps[position].action.name in sent_or_hidden for position in loop):
            return set()
        return {cell for position in loop for cell in self._moved_by(position)}

    def _named_elements(self, position: int) -> set[tuple[type, int]]:
        """The sort and the position of each argument of the steps before ``position``."""
        return {element for step in self._steps[:position] for element in _elements_of(step)}


def _elements_of(step: Instance) -> Iterator[tuple[type, int]]:
    for symbol, value in zip(step.action.symbols, step.values, strict=True):
        if isinstance(symbol, Sort):
            yield type(symbol), value


def _with_values(state: State, values: Mapping[int, int]) -> State:
    return tuple(values.get(cell, value) for cell, value in enumerate(state))


def _combinations(state: State, possible: Mapping[int, Sequence[int]]) -> Iterator[State]:
    for values in itertools.product(*possible.values()):
        yield _with_values(state, dict(zip(possible, values, strict=True)))
