"""The binary decision diagrams of one box: their variables, their memory, and questions about a diagram."""

from __future__ import annotations

import bisect
import copy
import functools
import os
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from gangproof.runtime.deadline import OUT_OF_MEMORY, OutOfRoom
from model.explore.search.memory import available_memory
from model.parameters.budget import WorkBudget
from model.parameters.ranges.box import Box, Numbers
from model.parameters.ranges.circuit import Circuit, Sets
from model.parameters.ranges.program import OpenProgram
from model.results.node import Node

if TYPE_CHECKING:
    from oxidd.bdd import BDDManager

_BYTES_PER_NODE: Final = 80
"""A node takes about 35. Its table doubles as it grows, and the library aborts the process if that fails."""
_BYTES_PER_ITEM: Final = 250
"""For each result that a search keeps in Python."""
_MAX_NODES: Final = 200_000_000
_CACHE_ENTRIES: Final = 1 << 20
_STACK_BYTES: Final = 16 << 20
_TO_START: Final = 320 << 20
"""The addresses that the library takes at once, for its cache, its two threads and their heaps."""
_COST_PER_ITEM: Final = 4e-6
_COST_PER_NODE: Final = 8e-7
_ITEMS_PER_CHECK: Final = 256
_MANY_NODES: Final = 500_000


@dataclass
class _Usage:
    """What all searches of one manager have counted."""

    manager: BDDManager
    budget: WorkBudget
    meanwhile: Callable[[], None]
    items: int = 0
    steps: int = 0
    nodes: int = 0

    def count_step(self) -> None:
        """Steps on large diagrams are slow, so the deadline cannot wait until the work is counted."""
        self.steps += 1
        if self.steps % _ITEMS_PER_CHECK == 0:
            self._spend(_COST_PER_ITEM * _ITEMS_PER_CHECK)
        elif self.nodes > _MANY_NODES:
            self.budget.deadline.check()

    def count_bit(self) -> None:
        """Each bit of a circuit may double the nodes."""
        self._spend(0.0)

    def _spend(self, work: float) -> None:
        nodes = self.manager.num_inner_nodes()
        added, self.nodes = max(0, nodes - self.nodes), nodes
        self.budget.spend(work + _COST_PER_NODE * added)
        self.meanwhile()


class Diagrams:
    """Diagrams over the numbers of ``opened``. ``sets`` are those of ``box`` that are in its region.

    Half of the memory is for nodes, and beyond it an operation raises MemoryError. The other half is for `count_item`.
    """

    def __init__(self, opened: OpenProgram, box: Box, budget: WorkBudget, meanwhile: Callable[[], None]) -> None:
        self._box: Final = box
        memory = min(budget.memory, available_memory() - _TO_START) // 2
        if memory < _BYTES_PER_NODE * 1_000:
            raise OutOfRoom(OUT_OF_MEMORY)
        self._max_items: Final = memory // _BYTES_PER_ITEM

        # The default of 1 GiB for each thread aborts the process under `ulimit -v`.
        os.environ.setdefault("OXIDD_STACK_SIZE", str(_STACK_BYTES))
        # Not its BCDDs: with those, the exclusive or of 40 nodes in a long sum has taken minutes, in one call.
        from oxidd.bdd import BDDManager

        nodes = min(_MAX_NODES, memory // _BYTES_PER_NODE)
        self._manager: Final = BDDManager(nodes, min(nodes, _CACHE_ENTRIES), 1)
        self._usage: Final = _Usage(self._manager, budget, meanwhile)
        self.variables: Final[dict[str, Sequence[int]]] = {}
        """For each number, those of its distance from its least value, the highest bit first."""
        for number in _in_order(opened):
            width = (len(opened.box.ranges[number]) - 1).bit_length()
            self.variables[number] = self._manager.add_vars(width)
        self._switch_to(opened)

    def shared_with(self, opened: OpenProgram) -> Diagrams:
        """Diagrams for another program of the same box. The results of both can be combined, as in ``old & ~new``."""
        other = copy.copy(self)
        other._switch_to(opened)
        return other

    def _switch_to(self, opened: OpenProgram) -> None:
        self._opened = opened
        bits = {cell: list(map(self._manager.var, self.variables[name]))[::-1] for name, cell in opened.cells.items()}
        self.circuit = Circuit(self._manager.true(), bits, self._usage.count_bit)
        self.whole_box = self.circuit.every(self._within(number, values) for number, values in self._box.ranges.items())
        self.sets = self.whole_box & self.circuit.where(opened.in_region)

    def count_item(self) -> None:
        """Count a result that the search keeps. Raises OutOfRoom, and what `count_step` raises."""
        self._usage.items += 1
        if self._usage.items > self._max_items:
            raise OutOfRoom(OUT_OF_MEMORY)
        self.count_step()

    def count_step(self) -> None:
        """Count a few operations. Raises OutOfTime or OutOfWork."""
        self._usage.count_step()

    def end_race(self) -> None:
        """Call ``meanwhile`` no more. It may refer to the findings, and a cycle would keep all nodes alive."""
        self._usage.meanwhile = lambda: None

    def count(self, sets: Sets) -> int:
        """The number of ``sets``, which must be among those of the box."""
        return sets.sat_count(self._manager.num_vars())

    def only(self, numbers: Numbers) -> Sets:
        """The diagram of one set."""
        pairs = zip(self._opened.cells, numbers, strict=True)
        return self.circuit.every(self._within(number, range(value, value + 1)) for number, value in pairs)

    def nearest(self, sets: Sets) -> Numbers:
        """The one of ``sets`` with the least `Box.distance`. There must be one.

        This is a shortest path. The highest bit in which a number differs from the centre tells on which ``side`` of it
        the number lies, and from then on each bit adds a known amount to the distance.
        """
        places = {number: place for place, number in enumerate(self._box.ranges)}
        bits = [
            (places[name], 1 << shift) for name, own in self.variables.items() for shift in reversed(range(len(own)))
        ]
        lowest = self._opened.box.lowest
        centre = [middle - least for middle, least in zip(self._box.centre, lowest, strict=True)]

        @functools.cache
        def best(node: Sets, variable: int, side: int) -> tuple[int, Numbers]:
            if variable == len(bits):
                return 0, lowest
            self.count_step()
            place, weight = bits[variable]
            options = []
            for added, child in zip((weight, 0), children(node, variable), strict=True):
                if child.satisfiable():
                    step = added - (centre[place] & weight)
                    sign = side or step // weight
                    distance, rest = best(child, variable + 1, sign if weight > 1 else 0)
                    options.append((distance + sign * step, (*rest[:place], rest[place] + added, *rest[place + 1 :])))
            return min(options)

        return best(sets, 0, 0)[1]

    def first(self, sets: Sets) -> Numbers:
        """The one of ``sets`` whose first numbers are least. It is far cheaper to find than the `nearest`."""
        left, numbers = sets, []
        for number, values in self._box.ranges.items():
            value = values[self._first_place(left, number, values)]
            left &= self._within(number, range(value, value + 1))
            numbers.append(value)
        return tuple(numbers)

    def _first_place(self, sets: Sets, number: str, values: range) -> int:
        def is_reached(place: int) -> bool:
            return (sets & self._within(number, values[: place + 1])).satisfiable()

        return bisect.bisect_left(range(len(values)), True, key=is_reached)

    def _within(self, number: str, values: range) -> Sets:
        least = self._opened.box.ranges[number].start
        return self.circuit.within(self._opened.cells[number], values[0] - least, values[-1] - least)


def children(node: Sets, variable: int) -> tuple[Sets, Sets]:
    """What is left of ``node`` if ``variable`` is 1, and if it is 0. No earlier variable may occur in it."""
    cofactors = node.cofactors() if node.node_var() == variable else None
    return cofactors or (node, node)


def _in_order(opened: OpenProgram) -> list[str]:
    """The order of the variables decides the size of a diagram.

    Numbers that meet in a comparison stay together, small groups first. In a group, the most compared one leads.
    """
    groups = {cell: frozenset([cell]) for cell in opened.cells.values()}
    operands: dict[Node, frozenset[int]] = {}
    comparisons = Counter[int]()
    for node in opened.program.graph.nodes:
        own = frozenset([node.value] if node.op == "cell" and node.value in groups else [])
        operands[node] = own.union(*(operands[each] for each in node.args if not each.boolean))
        if node.boolean:
            comparisons.update(operands[node])
            joined = frozenset[int]().union(*(groups[cell] for cell in operands[node]))
            groups |= dict.fromkeys(joined, joined)

    def rank(number: str) -> tuple[int, int, int]:
        cell = opened.cells[number]
        return len(groups[cell]), min(groups[cell]), -comparisons[cell]

    return sorted(opened.cells, key=rank)
