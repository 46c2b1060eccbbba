"""Compares the state graphs of two machines."""

import numpy as np

from model.explore.traces.steps import Steps
from model.semantics import Semantics


def _cells(machine):
    """The values of each cell."""
    return {
        machine.show_cell(cell): tuple(
            machine.show(cell.variable.domain, raw) for raw in machine.values(cell.variable.domain)
        )
        for cell in machine.cells()
    }


def graph_differences(old, new):
    """Compare the labelled graphs of two explorations. The cells of ``old`` count, and may be in another order."""
    names = sorted(_cells(old.program.machine))
    numbers = {}
    graphs = [_graph(each, names, numbers) for each in (old, new)]
    if graphs[0] == graphs[1]:
        return
    states = list(numbers)
    sides = (("lost", graphs[0] - graphs[1]), ("new", graphs[1] - graphs[0]))
    # States are numbered by distance, so this is the step nearest to the start.
    source, call, target, side = min((*step, side) for side, steps in sides for step in steps)
    after = _shown(old.program.machine, names, states[target])
    before = _shown(old.program.machine, names, states[source]) if source >= 0 else {}
    changes = {name: value for name, value in after.items() if before.get(name) != value}
    counts = ", ".join(f"{len(steps)} {side}" for side, steps in sides)
    yield "graph", f"steps: {counts}. The first is {side}: {call} writes {changes} in {before}"


def _graph(exploration, names, numbers):
    """The steps as (source, call, target). An initial state has a step from -1."""
    machine = exploration.program.machine
    order = [list(_cells(machine)).index(name) for name in names]
    for state in exploration.states[:, order].tolist():
        numbers.setdefault(tuple(state), len(numbers))
    steps = Steps(exploration.search)
    everything = np.arange(steps.count)
    number = np.array([numbers[tuple(state)] for state in steps.raw(everything)[:, order].tolist()])
    semantics = Semantics(machine)
    calls = [semantics.call(each) for each in semantics.instances]
    found = {(-1, "the start", state) for state in number[steps.at_depth(0)].tolist()}
    for batch in steps.batches(everything):
        labels = (calls[each] for each in batch.instances.tolist())
        found.update(zip(number[batch.sources].tolist(), labels, number[batch.targets].tolist(), strict=True))
    return found


def _shown(machine, names, state):
    domains = {machine.show_cell(cell): cell.variable.domain for cell in machine.cells()}
    return {name: machine.show(domains[name], raw) for name, raw in zip(names, state, strict=True)}
