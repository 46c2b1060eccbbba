"""Finds the greatest total of each cost in one run of each spec, and the most times that each action can happen.

A count of calls is the cost to which each call adds 1, so one search finds both; see `model.explore.costs`.
"""

import numpy as np

from model.difference.evidence import MostCalls
from model.difference.sides import Side
from model.explore.costs.prices import prices_of
from model.explore.costs.totals import greatest_totals
from model.explore.graph import Prices
from model.language import Machine
from model.lowering.amounts import counted_costs
from model.results.costs import size_of


def shared_costs(old: Machine, new: Machine) -> list[str]:
    """Return the names of the costs that both machines count."""
    before = {cost.name for cost in counted_costs(old)}
    return [cost.name for cost in counted_costs(new) if cost.name in before]


def figures_of(old: Side, new: Side) -> tuple[dict[str, MostCalls], dict[str, MostCalls]]:
    """Return the figures for each action of either spec, and those for each cost of both. Raises OutOfBudget."""
    names = shared_costs(old.semantics.machine, new.semantics.machine)
    (calls_before, before), (calls_after, after) = _figures(old, names), _figures(new, names)
    calls = {
        name: MostCalls(calls_before.get(name, 0), calls_after.get(name, 0)) for name in calls_before | calls_after
    }
    return calls, {name: MostCalls(before[name], after[name]) for name in names}


def _figures(side: Side, names: list[str]) -> tuple[dict[str, int | None], dict[str, int | None]]:
    machine = side.semantics.machine
    components = side.graph.components(np.ones(side.steps.count, np.uint8), side.budget.part())

    def totals(prices: Prices) -> list[int | None]:
        return list(greatest_totals(side.graph, components, side.starts, prices, side.budget))

    actions = [action.name for action in machine.actions]
    is_call = np.zeros((len(side.semantics.instances), len(actions)), np.int64)
    for number, instance in enumerate(side.semantics.instances):
        is_call[number, actions.index(instance.action.name)] = 1
    costs = {}
    for cost in machine.costs:
        if cost.name in names:
            _, prices = prices_of(side.explored.search, cost, side.budget.part())
            costs[cost.name] = max(totals(prices), key=size_of)
    return dict(zip(actions, totals(Prices.fixed(is_call)), strict=True)), costs
