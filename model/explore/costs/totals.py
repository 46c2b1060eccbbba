"""The greatest totals of costs on the paths of a state graph. A count of an action's calls is one kind of cost."""

from collections.abc import Iterator
from typing import Final

import numpy as np

from model.explore.costs.prices import prices_of
from model.explore.costs.runs import CostlyRuns
from model.explore.graph import WORK_BYTES, Components, Graph, Graphs, Prices
from model.explore.search.budget import Budget, OutOfMemory
from model.explore.search.search import Search
from model.explore.traces.recover import Recovery
from model.explore.traces.steps import Numbers, Steps
from model.lowering.amounts import counted_costs
from model.results.costs import Total, size_of
from model.semantics import Semantics

_COLUMNS_AT_ONCE: Final = WORK_BYTES // 8
"""A pass over the graph waits mostly for memory, so it adds up as many costs as the explorer has left room for."""


def greatest_totals(
    graph: Graph, components: Components, starts: Numbers, prices: Prices, budget: Budget
) -> Iterator[int | None]:
    """Yield the greatest total of each column of ``prices``, or None if it has no limit. Raises OutOfTime."""
    for first in range(0, prices.constants.shape[1], _COLUMNS_AT_ONCE):
        budget.check_time()
        most, in_cycle = graph.most_costs(components, prices.columns(slice(first, first + _COLUMNS_AT_ONCE)))
        totals = most[components.numbers(starts)].max(axis=0)
        yield from (None if is_endless else int(total) for total, is_endless in zip(totals, in_cycle, strict=True))


def with_idle_steps(search: Search, moves: Graph | None, budget: Budget) -> Graph:
    """Return the graph of all valid steps. ``moves`` lacks those that change nothing, and serves if there are none."""
    if moves is not None and moves.degrees.sum() == search.transitions:
        return moves
    no_fairness = np.zeros(len(Semantics(search.program.machine).instances) + 1, np.uint64)
    graph = Graphs(search, no_fairness, budget, with_idle_steps=True).whole
    if graph is None:
        raise OutOfMemory
    return graph


def totals_of(search: Search, moves: Graph | None, recovery: Recovery, budget: Budget) -> dict[str, Total]:
    """Return the total of each cost with its run. ``moves`` has the steps that change the state. Raises OutOfBudget."""
    if moves is None:
        raise OutOfMemory
    machine, starts = search.program.machine, Steps(search).at_depth(0)
    graph = with_idle_steps(search, moves, budget)
    components = graph.components(np.ones(search.count, np.uint8), budget)
    runs = CostlyRuns(search, graph, moves, components, recovery, budget)
    found = {}
    for cost in counted_costs(machine):
        cells, prices = prices_of(search, cost, budget.part())
        figures = list(greatest_totals(graph, components, starts, prices, budget))
        labels = [machine.show_cell(cell) for cell in cells]
        worst = figures.index(max(figures, key=size_of))
        by_index = dict(zip(labels, figures, strict=True)) if cost.sorts else {}
        total = Total(most=figures[worst], cell=labels[worst], by_index=by_index)
        endless = [column for column, figure in enumerate(figures) if figure is None]
        if endless:
            total = runs.with_loop(
                total, {labels[column]: prices.columns(slice(column, column + 1)) for column in endless}
            )
        elif total.most:
            total = runs.with_longest(total, prices.columns(slice(worst, worst + 1)))
        found[cost.name] = total
    return found
