"""Grounds what each action instance adds to the costs of a machine, in terms of the state before the step.

    with when(runs[j]): evicted.add(size[j])          evict(job2) adds   ite(cell1, 3, 0)

This is no part of `lower`, so a cost changes neither a search nor a certificate.
"""

import itertools
from dataclasses import dataclass, replace

from model.language import Action, Cell, Machine, Read, VariableBase, Variation
from model.language.data.base import fresh
from model.language.machine.costs import adds_to, with_charges
from model.language.python.errors import standing_at
from model.language.terms.definitions import Definition
from model.lowering.effects import Effect
from model.lowering.grounding import Grounder
from model.lowering.lower import Program
from model.results.node import Node
from model.semantics import Semantics


@dataclass(frozen=True, slots=True)
class Amounts:
    """What is added to one ``cell`` of a cost, by the number of the instance. Those that add nothing are left out."""

    cell: Cell
    by_instance: dict[int, Node]


def forgetful_action(machine: Machine, cost: VariableBase) -> str | None:
    """Return an action that a variation has declared anew, without the statement by which it added to ``cost``.

    Its author may not know of the cost. A total of 0 would then read as a gain.
    """
    silent = {action.name for action in machine.actions if not adds_to(action, cost)}
    while isinstance(machine, Variation):
        machine = machine.base
        for action in machine.actions:
            if action.name in silent and adds_to(action, cost):
                return action.name
    return None


def counted_costs(machine: Machine) -> list[VariableBase]:
    """Return the costs whose totals can be trusted."""
    trusted = (cost for cost in machine.costs if forgetful_action(machine, cost) is None)
    return [cost for cost in trusted if not _is_left_over(machine, cost)]


def _is_left_over(machine: Machine, cost: VariableBase) -> bool:
    """Whether a variation has removed every action that added to ``cost``, and has new ones that may do their work."""
    if any(adds_to(action, cost) for action in machine.actions):
        return False
    names = {action.name for action in machine.actions}
    while isinstance(machine, Variation):
        machine = machine.base
        if any(adds_to(action, cost) for action in machine.actions):
            return not names <= {action.name for action in machine.actions}
    return False


def amounts_of(program: Program, grounder: Grounder, cost: VariableBase) -> list[Amounts]:
    """Return the amounts for each cell of ``cost``. The ``grounder`` must build its nodes in the program's graph."""
    machine = program.machine
    positions = itertools.product(*(range(machine.sorts[sort].size) for sort in cost.sorts))
    found = [Amounts(Cell(cost, position), {}) for position in positions]
    charging = {action.name: _only_for(cost, action) for action in machine.actions if adds_to(action, cost)}
    instances, nothing = Semantics(machine).instances, grounder.graph.const(0)
    for lowered in program.instances:
        instance = instances[lowered.number]
        if instance.action.name not in charging:
            continue
        after = Effect(grounder, charging[instance.action.name], instance.environment()).afterwards()
        for amounts in found:
            amount = after.read(grounder.numbers.of(cost, amounts.cell.indices))
            if amount is not nothing:
                amounts.by_instance[lowered.number] = amount
    return found


def _only_for(cost: VariableBase, action: Action) -> Action:
    """Return ``action`` with just the writes on which ``cost`` depends, because a cycle takes long to ground."""
    with standing_at(action.at):
        total = Read(cost, fresh(cost.sorts))
    return replace(action, updates=Definition(cost.name, (), total, updates=with_charges(action)).deciding)
