"""A breadth-first search of a ground program with NumPy.

The compiled explorer packs each cell into the bits of its range, and an open number has no greatest value. So the sets
of an open program are searched here, many at once: a state is a row of integers, whose last ones are its set.
"""

import itertools
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Final

import numpy as np

from model.language import Const
from model.lowering.ground import parts
from model.lowering.lower import Program
from model.parameters.budget import WorkBudget
from model.parameters.ranges.box import Numbers
from model.parameters.ranges.program import OpenProgram
from model.prove.claims import Claim
from model.prove.strengthen.samples import States, numbers
from model.prove.strengthen.steps import GroundSteps
from model.results.node import Node

_MAX_STARTS: Final = 200
"""For one set. A variable that starts with any value would otherwise fill the search with initial states."""
_MAX_WIDTH: Final = 1_500
"""States at one depth. Random ones of them are kept, so that the search also gets to long runs."""
_MAX_VALUES: Final = 20_000_000
"""Of all expressions in all states at one depth, which is 160 MB."""
_COST_PER_NODE: Final = 4e-6
_COST_PER_VALUE: Final = 3e-9
_MAX_WORK: Final = 2.0
"""For one search. A counter that goes up to a large number gives a long run with one state at each depth."""


@dataclass(frozen=True, slots=True)
class Explored:
    """The ``states`` that a search has visited, and for each claim those in which it fails, or whose step does."""

    states: States
    failing: dict[str, States]


class Stepper:
    """Takes all steps of ``program`` from many states at once, and watches ``claims``."""

    def __init__(self, program: Program, claims: Sequence[Claim], budget: WorkBudget) -> None:
        steps = GroundSteps(program)
        self._budget: Final = budget
        self._names: Final = [claim.name for claim in claims]
        self._written_cells: Final = [[write.cell for write in instance.writes] for instance in program.instances]
        written = [write.value for instance in program.instances for write in instance.writes]
        self.expressions: Final = [*map(steps.failing, claims), *steps.sound, *written]
        self._size: Final = 1 + len(parts(self.expressions))

    def explore(self, initial: States, most_states: int) -> Explored:
        """Visit about ``most_states`` states that are reachable from the ``initial`` ones."""
        width = max(1, min(_MAX_WIDTH, _MAX_VALUES // self._size))
        end = self._budget.spent + _MAX_WORK
        chance = np.random.default_rng(0)
        seen: set[bytes] = set()
        visited = [initial[:0]]
        failing: dict[str, list[States]] = {}
        front = initial
        while len(seen) < most_states and self._budget.spent < end:
            front = _unseen(front[chance.permutation(len(front))], seen, width)
            if not len(front):
                break
            self._budget.deadline.check()
            self._budget.spent += self._size * (_COST_PER_NODE + _COST_PER_VALUE * len(front))
            visited.append(front)
            values = numbers(self.expressions, front)
            for column, name in enumerate(self._names):
                if values[:, column].any():
                    failing.setdefault(name, []).append(front[values[:, column] != 0])
            front = self._successors(front, values[:, len(self._names) :])
        return Explored(np.concatenate(visited), {name: np.concatenate(rows) for name, rows in failing.items()})

    def _successors(self, states: States, values: States) -> States:
        """``values`` has a column for each instance, which says whether it can step, and then those of all writes."""
        found = [states[:0]]
        column = len(self._written_cells)
        for instance, cells in enumerate(self._written_cells):
            is_enabled = values[:, instance] != 0
            after = states[is_enabled]
            after[:, cells] = values[is_enabled, column : column + len(cells)]
            found.append(after)
            column += len(cells)
        return np.concatenate(found)


def _unseen(states: States, seen: set[bytes], most: int) -> States:
    """The first ``most`` different states that are not in ``seen``. They are added to it."""
    kept: list[int] = []
    for index, state in enumerate(states):
        key = state.tobytes()
        if key not in seen:
            seen.add(key)
            kept.append(index)
            if len(kept) == most:
                break
    return states[kept]


def initial_states(program: Program) -> States:
    """Some initial states of a plain program."""
    machine = program.machine
    choices = [one_of.values for variable in machine.variables for _, one_of in machine.initial_choices(variable)]
    states = _as_states(_combinations(choices), len(choices))
    return _where(program.initially, states)


def initial_states_of(opened: OpenProgram, sets: Sequence[Numbers]) -> States:
    """Some initial states of each of ``sets``. The language rejects a set in which one is outside its range."""
    beginnings = _combinations(opened.ordinary_starts())
    endings = [ending for one in sets for ending in itertools.islice(opened.initial_open_cells(one), _MAX_STARTS)]
    rows = [(*beginning, *ending) for ending in endings for beginning in beginnings]
    states = _as_states(rows, len(opened.machine.cells()))
    graph = opened.program.graph
    conditions = [opened.program.initially]
    for cell, (least, greatest) in opened.open_ends().items():
        value = opened.grounder.read(cell)
        conditions += [graph.no(graph.less(value, least)), graph.no(graph.less(greatest, value))]
    return _where(graph.both(conditions), states)


def _where(condition: Node, states: States) -> States:
    return np.compress(numbers([condition], states)[:, 0] != 0, states, axis=0)


def _combinations(choices: Sequence[Sequence[Any]]) -> list[tuple[int, ...]]:
    raw = [[Const(value).raw for value in values] for values in choices]
    return list(itertools.islice(itertools.product(*raw), _MAX_STARTS))


def _as_states(rows: Sequence[tuple[int, ...]], cells: int) -> States:
    return np.array(rows, np.int64).reshape(len(rows), cells)
