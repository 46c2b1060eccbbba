"""Proves that actions are never enabled, from the set of values that each variable can have.

The sets begin with the values in some known states, and grow until no step leaves them. They relate no two variables,
so the proof is cheap at any size, but misses an action that only such a relation disables.
"""

from collections.abc import Collection, Iterable, Sequence
from typing import Final

import z3

from gangproof.runtime.deadline import StopReason
from gangproof.runtime.diagnostic import Diagnostic
from model.lowering.lower import Program
from model.parameters.smt.arithmetic import LOGIC, Formula
from model.parameters.smt.solving import Deadline, OutOfTime, ask_also, limited_work, work_done
from model.prove.encoding import Encoding, State, View

_MOST_VALUES: Final = 12
"""A variable with more values, such as a counter, is taken to have all of its domain."""
_WORK: Final = 20_000_000
"""In z3's resource units, which do not depend on the clock. It is a few seconds."""


def never_enabled(
    program: Program, actions: Collection[str], known: Iterable[Sequence[int]], deadline: Deadline
) -> list[str]:
    """Return those of ``actions`` for which the proof succeeds. The ``known`` states only make it faster."""
    sets = _ValueSets(Encoding(program), deadline)
    for state in known:
        sets.add(state)
    try:
        sets.close()
        return [action for action in actions if not sets.may_enable(action)]
    except OutOfTime:
        grounded = {program.machine.actions[each.action].name for each in program.instances}
        return [action for action in actions if action not in grounded]


class _ValueSets:
    def __init__(self, encoding: Encoding, deadline: Deadline) -> None:
        self._encoding = encoding
        self._deadline = deadline
        self._solver = encoding.words.solver(LOGIC)
        self._view = View(encoding.state("before"), encoding.state("after"))
        self._values: dict[str, set[int]] = {cell.variable.name: set() for cell in encoding.cells}

    def add(self, state: Sequence[int]) -> None:
        for cell, value in zip(self._encoding.cells, state, strict=True):
            self._values[cell.variable.name].add(value)

    def close(self) -> None:
        """Add values until the sets have the initial states, and the target of every step within them."""
        encoding = self._encoding
        before = self._view.before
        after = self._view.after
        assert after is not None
        self._solver.add(encoding.in_domains(before), encoding.in_domains(after))
        while (model := self._ask(encoding.initial(before), z3.Not(self._contain(before)))) is not None:
            self.add(encoding.value(model, before))
        self._solver.push()
        self._solver.add(encoding.is_step(self._view, encoding.chosen("step")))
        while (model := self._ask(self._contain(before), z3.Not(self._contain(after)))) is not None:
            self.add(encoding.value(model, after))
        self._solver.pop()
        self._solver.add(self._contain(before))

    def may_enable(self, action: str) -> bool:
        encoding = self._encoding
        own = (each for each in encoding.program.instances if encoding.machine.actions[each.action].name == action)
        return self._ask(encoding.words.some([encoding.is_enabled(each, self._view) for each in own])) is not None

    def _contain(self, state: State) -> Formula:
        encoding = self._encoding
        parts = []
        for cell, unknown in zip(encoding.cells, state, strict=True):
            values = self._values[cell.variable.name]
            if len(values) <= _MOST_VALUES:
                parts.append(encoding.words.some([unknown == encoding.raw(unknown, each) for each in sorted(values)]))
        return encoding.words.every(parts)

    def _ask(self, *formulas: Formula) -> z3.ModelRef | None:
        left = _WORK - work_done(self._solver)
        if left <= 0:
            raise OutOfTime(Diagnostic(StopReason.WORK_LIMIT, "the work ran out"))
        with limited_work(self._solver.ctx, left):
            return ask_also(self._solver, self._encoding.words.every(formulas), self._deadline)[0]
