"""Computes what each step of a search adds to a cost.

Most amounts are constants. The others depend on the state before the step, and the explorer evaluates only conditions
in bulk. So such an amount is split into its binary digits, each of which is a condition.
"""

from collections.abc import Sequence

import numpy as np

from model.explore.graph import Prices
from model.explore.search.budget import Budget
from model.explore.search.search import Search
from model.explore.traces.steps import Steps
from model.language import Cell, SpecError, VariableBase
from model.lowering.amounts import Amounts, amounts_of
from model.lowering.ground import Graph
from model.lowering.grounding import Grounder
from model.results.node import Node
from model.semantics import Semantics

_WORD = 64


def prices_of(search: Search, cost: VariableBase, budget: Budget) -> tuple[list[Cell], Prices]:
    """Return the cells of ``cost``, and a column for each. Raises OutOfBudget, or SpecError for a negative amount."""
    program, steps = search.program, Steps(search)
    graph = program.graph
    columns = amounts_of(program, Grounder(program.machine, graph), cost)
    _refuse_negative(search, steps, columns, budget)

    constants = np.zeros((max(1, len(Semantics(program.machine).instances)), len(columns)), np.int64)
    fields = np.zeros((*constants.shape, 3), np.int64)
    words: list[list[Node]] = []
    placed: dict[Node, tuple[int, int, int]] = {}
    for column, amounts in enumerate(columns):
        for instance, amount in amounts.by_instance.items():
            if amount.op == "const":
                constants[instance, column] = max(0, amount.value)
                continue
            if amount not in placed:
                digits = _digits(graph, amount)
                if not words or len(words[-1]) + len(digits) > _WORD:
                    words.append([])
                placed[amount] = len(words) - 1, len(words[-1]), (1 << len(digits)) - 1
                words[-1] += digits
            fields[instance, column] = placed[amount]

    budget.take(8 * len(words) * search.count)
    bits = np.zeros((search.count, len(words)), np.int64)
    for number, conditions in enumerate(words):
        bits[:, number] = steps.bits(conditions, budget)
    return [amounts.cell for amounts in columns], Prices(constants, fields, bits)


def _digits(graph: Graph, amount: Node) -> list[Node]:
    """Return the binary digits of ``amount``, the lowest first."""
    digits, rest = [], amount
    for place in reversed(range(max(1, amount.high).bit_length())):
        is_set = graph.less(graph.const((1 << place) - 1), rest)
        rest = graph.sub(rest, graph.ite(is_set, graph.const(1 << place), graph.const(0)))
        digits.append(is_set)
    return digits[::-1]


def _refuse_negative(search: Search, steps: Steps, columns: Sequence[Amounts], budget: Budget) -> None:
    graph, machine = search.program.graph, search.program.machine
    cases: dict[int, list[Node]] = {}
    for instance in search.program.instances:
        for amounts in columns:
            amount = amounts.by_instance.get(instance.number)
            if amount is not None and amount.low < 0:
                is_valid = [*instance.conjuncts, graph.no(instance.write_fault), graph.no(instance.range_fault)]
                cases.setdefault(instance.action, []).append(
                    graph.both([*is_valid, graph.less(amount, graph.const(0))])
                )
    cost = columns[0].cell.variable
    for number, conditions in cases.items():
        if steps.bits([graph.either(conditions)], budget).any():
            action = machine.actions[number]
            at = next(charge.at for charge in action.charges if charge.variable is cost)
            raise SpecError(f"{action.name} can add a negative amount to {cost.name}, but a cost never falls", at)
