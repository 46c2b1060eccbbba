"""Unrolls the stages of an action into passes. Every engine and export goes through them."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from model.language.python.errors import standing_at
from model.language.terms.tracing import Stage, Update
from model.language.terms.variables import VariableBase
from model.language.terms.walking import conjunction

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


class Pass(NamedTuple):
    """Writes that happen at once. ``loop_values`` has the raw values of the stage's symbols, by uid."""

    stage: Stage | None
    updates: tuple[Update, ...]
    loop_values: dict[int, int]


def passes(machine: Machine, updates: tuple[Update, ...]) -> list[Pass]:
    """Return the passes of ``updates`` in the order in which they take effect."""
    if not updates or updates[-1].stage is None:
        return [Pass(None, updates, {})]
    groups = itertools.groupby(updates, lambda each: each.stage)
    return list(_unrolled(machine, [Pass(stage, tuple(map(_picked, own)), {}) for stage, own in groups], {}))


def _unrolled(machine: Machine, stages: Iterable[Pass], loop_values: dict[int, int]) -> Iterator[Pass]:
    """Consecutive stages that share their next symbol are the body of one loop."""

    def next_loop(each: Pass) -> tuple[int, range] | None:
        left = each.stage.symbols[len(loop_values) :] if each.stage else ()
        return (left[0].uid, machine.values(left[0].domain)) if left else None

    for loop, group in itertools.groupby(stages, next_loop):
        body = list(group)
        if loop is None:
            yield from (each._replace(loop_values=loop_values) for each in body)
            continue
        uid, values = loop
        for value in values:
            yield from _unrolled(machine, body, loop_values | {uid: value})


def _picked(update: Update) -> Update:
    """Return the write for those elements whose turn it is."""
    if update.stage is None or not update.stage.picks or update.is_copy:
        return update
    picks = update.stage.picks
    with standing_at(update.at):
        condition = conjunction((*(each.has_turn for each in picks), update.condition))
    return replace(update, binders=(*(each.element for each in picks), *update.binders), condition=condition)


class CellNumbers:
    """Numbers the cells of a state, and after them those of local variables, as they come up."""

    def __init__(self, machine: Machine) -> None:
        cells = machine.cells()
        self.of_state = {(each.variable.name, each.indices): number for number, each in enumerate(cells)}
        self.variables = [each.variable for each in cells]
        """The variable of each cell."""
        self.positions = [each.indices for each in cells]
        """The indices of each cell."""
        self._of_locals: dict[tuple[int, tuple[int, ...]], int] = {}

    def of(self, variable: VariableBase, position: tuple[int, ...]) -> int:
        """Return the number of a cell."""
        if not variable.is_local:
            return self.of_state[variable.name, position]
        if (id(variable), position) not in self._of_locals:
            self._of_locals[id(variable), position] = len(self.variables)
            self.variables.append(variable)
            self.positions.append(position)
        return self._of_locals[id(variable), position]
