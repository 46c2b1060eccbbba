"""The steps that an action takes from sample states."""

import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from model.export.columns import Column, Columns
from model.language import Expr, Machine, Read, Symbol
from model.language.terms.indexing import bound_symbol
from model.language.terms.listed import listed
from model.prove.any_size.logic.effects import SymbolicStep
from model.prove.any_size.search.evaluation import Evaluator
from model.prove.any_size.search.samples import Samples


@dataclass(frozen=True, slots=True)
class Transitions:
    """With the arguments in ``env``, a step leads from each state in ``before`` to the one in ``after``."""

    machine: Machine
    columns: Columns
    env: dict[int, int]
    before: Column
    after: Column

    def values(self, expr: Expr) -> tuple[Column, Column]:
        """The values of ``expr`` before and after each step."""
        return self.columns.value(expr, self.before, self.env), self.columns.value(expr, self.after, self.env)


def sample_steps(
    step: SymbolicStep, samples: Samples, others: Sequence[Symbol] = ()
) -> Iterator[tuple[Columns, Column, dict[int, int]]]:
    """For each choice of arguments, and of the ``others``, the samples in which ``step`` is enabled."""
    symbols = (*step.symbols, *others)
    for machine, states in samples:
        columns = Evaluator(machine)
        ranges = ((step.action and listed(each, step.action)) or machine.values(each.domain) for each in symbols)
        for values in itertools.product(*ranges):
            env = {symbol.uid: value for symbol, value in zip(symbols, values, strict=True)}
            enabled = states
            for guard in step.guards:
                if len(enabled):
                    enabled = enabled[columns.value(guard, enabled, env) != 0]
            if len(enabled):
                yield columns, enabled, env


def transitions(step: SymbolicStep, samples: Samples, others: Sequence[Symbol] = ()) -> Iterator[Transitions]:
    """The `sample_steps`, with the states after them."""
    for machine, states in samples:
        written = [variable for variable in machine.variables if variable.name in step.written]
        indices = {variable.name: tuple(map(bound_symbol, variable.sorts)) for variable in written}
        values = {variable.name: step.after(Read(variable, indices[variable.name])) for variable in written}
        cells = [(number, cell) for number, cell in enumerate(machine.cells()) if cell.variable.name in values]
        for columns, before, env in sample_steps(step, [(machine, states)], others):
            after = before.copy()
            for number, cell in cells:
                name = cell.variable.name
                position = {symbol.uid: index for symbol, index in zip(indices[name], cell.indices, strict=True)}
                after[:, number] = columns.value(values[name], before, env | position)
            yield Transitions(machine, columns, env, before, after)
