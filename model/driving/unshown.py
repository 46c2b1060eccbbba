"""Decides whether a violation is the code's, or rests on cells of the state that the driver has not shown.

The spec follows the code's steps, but makes its own writes. Suppose that the spec's ``cancel`` forgets to lower
``used``. Right code takes the same steps as flawed code, and only its state tells the two apart:

    submit(job1), cancel(job1)      the spec has runs[job1] = false and used = 1, which violates usage_is_exact

So we give each cell that the property reads all the values that it could have in the code. The code is accused only if
the property is violated with all of them. Here ``used = 0`` would keep it, unless the driver has reported ``used``.

A cell that the driver has not reported can have any value, with three exceptions:

- The last step tested the cell and changed it, as ``cancel`` does with ``runs[job1]``. Then it has left its old value.
- The code keeps repeating a loop in which such a step changes the cell. Then it has the spec's value.
- No step has named its element, it is still at its first value, and another cell of its variable is known. A driver
  need not report the gangs that it has never heard of.
"""

from __future__ import annotations

import functools
import itertools
import math
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Final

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
    found = [run.unshown(name, position) for position in run.violations(name)]
    return min(found, key=len, default=[])


def _last_observed(records: Sequence[Record]) -> set[str]:
    """The names of the cells that were reported after the last step."""
    since_last_step = itertools.takewhile(lambda record: not record.patterns, reversed(records))
    return {cell for record in since_last_step for cell in record.state}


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
        """The positions of the first and the last state that violate the property. An ending has only its last."""
        claim = self._vocabulary.tracker.properties.get(name)
        if claim is None or not claim.kind.is_universal:
            return [len(self._steps)]
        positions = range(1 if claim.kind is PropertyKind.STEP else 0, len(self._states))
        violating = [position for position in positions if not self._holds(claim, position, self._states[position])]
        return sorted({*violating[:1], *violating[-1:]})

    def unshown(self, name: str, position: int) -> list[str]:
        """The names of the cells with whose other values the state at ``position`` might not violate the property."""
        state = self._states[position]
        conditions, is_cured = self._claim(name, position)
        variables = {part.variable.name for root in conditions for part in walk(root) if isinstance(part, Read)}
        possible = self._possible_values(variables, position)

        # Single cells make the better message, and they usually decide.
        deciding = [
            cell
            for cell, values in possible.items()
            if any(is_cured(_with_values(state, {cell: value})) for value in values[:_MOST_COMBINATIONS])
        ]
        if not deciding:
            is_too_open = math.prod(map(len, possible.values())) > _MOST_COMBINATIONS
            if is_too_open or any(map(is_cured, _combinations(state, possible))):
                deciding = list(possible)
        return [
            name for name, cells in self._vocabulary.tracker.cells_by_name.items() if not cells.isdisjoint(deciding)
        ]

    # ---- what the property asks of a state

    def _claim(self, name: str, position: int) -> tuple[list[Expr], Callable[[State], bool]]:
        """The conditions that the violation reads, and whether another state at ``position`` would be free of it."""
        if name == DEADLOCK_FREE:
            guards = [action.guard for action in self._machine.actions if action.name in self._vocabulary.inputs]
            return [*guards, *(terminal.condition for terminal in self._machine.terminals)], self._is_not_stuck
        claim = self._vocabulary.tracker.properties[name]
        if claim.kind.is_universal:
            return [claim.condition], functools.partial(self._holds, claim, position)
        missed = self._missed_goals(claim, self._states[position])
        return [claim.condition], lambda state: not missed <= self._missed_goals(claim, state)

    def _holds(self, claim: Property, position: int, state: State) -> bool:
        if claim.kind is PropertyKind.STEP:
            return bool(self._semantics.evaluate(claim.condition, self._states[position - 1], {}, state))
        return bool(self._semantics.evaluate(claim.condition, state, {}))

    def _is_not_stuck(self, state: State) -> bool:
        """The code has shown that it takes no step of its own. But it never got the inputs that the spec disables."""
        inputs = (self._semantics.instances[number] for number in self._vocabulary.calls)
        return self._semantics.is_terminal(state) or any(self._semantics.is_enabled(step, state) for step in inputs)

    def _missed_goals(self, claim: Property, state: State) -> set[tuple[int, ...]]:
        """The values of the parameters of a liveness property for which its goal is false in ``state``."""
        symbols = [symbol.uid for symbol in claim.parameters]
        cases = itertools.product(*(self._machine.values(symbol.domain) for symbol in claim.parameters))
        return {
            case
            for case in cases
            if not self._semantics.evaluate(claim.condition, state, dict(zip(symbols, case, strict=True)))
        }

    # ---- what the code's state could be

    def _possible_values(self, variables: Collection[str], position: int) -> dict[int, Sequence[int]]:
        """The values that the code could have at ``position``, in those cells of ``variables`` that have several."""
        state, cells = self._states[position], self._semantics.cells
        known = {cell for cell in self._observed if state[cell] == self._states[-1][cell]} | self._repeated_cells()
        moved = self._moved_by(position - 1) if position else set()
        partly_known = {cells[cell].variable.name for cell in known | moved}
        named = self._named_elements(position)

        possible: dict[int, Sequence[int]] = {}
        for number, cell in enumerate(cells):
            if number in known or cell.variable.name not in variables:
                continue
            values: Sequence[int] = self._machine.values(cell.variable.domain)
            is_idle = all(earlier[number] == values[0] for earlier in self._states[: position + 1])
            is_named = named.issuperset(zip(cell.variable.sorts, cell.indices, strict=True))
            if is_idle and not is_named and cell.variable.name in partly_known:
                continue
            if number in moved:
                values = [value for value in values if value != self._states[position - 1][number]]
            if len(values) > 1:
                possible[number] = values
        return possible

    def _moved_by(self, position: int) -> set[int]:
        """The cells that the step at ``position`` changes to a value with which it could not have happened."""
        step, before, after = self._steps[position], self._states[position], self._states[position + 1]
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
