"""Symmetry groups, and their action on cells."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

from model.language import Machine, Sort


@dataclass(frozen=True, slots=True)
class Class:
    """Two or more interchangeable elements of one sort."""

    sort: type[Sort]
    elements: tuple[int, ...]

    @property
    def order(self) -> int:
        """Number of permutations."""
        return math.factorial(len(self.elements))


@dataclass(frozen=True, slots=True)
class Symmetry:
    """The classes of interchangeable elements. ``sorted`` ones are ordered by key; ``permuted`` ones try all orders.

    Sorts can be sorted if no variable has two indices among them, as a key is then unchanged by swapping others.
    """

    sorted: tuple[Class, ...]
    permuted: tuple[Class, ...]

    @property
    def classes(self) -> tuple[Class, ...]:
        return self.sorted + self.permuted

    @property
    def order(self) -> int:
        """Number of permutations of the whole group."""
        return math.prod(c.order for c in self.classes)

    def describe(self, machine: Machine) -> str:
        """``5 App x 3 Node``, with the elements' names where a class is not the whole sort."""
        parts = []
        for c in sorted(self.classes, key=lambda c: (list(machine.sorts).index(c.sort), c.elements)):
            names = machine.sorts[c.sort].names
            own = "" if len(c.elements) == len(names) else f" ({', '.join(names[e] for e in c.elements)})"
            parts.append(f"{len(c.elements)} {c.sort.__name__}{own}")
        return " x ".join(parts)


def swapped_cells(machine: Machine, sort: type[Sort], one: int, other: int) -> list[tuple[int, int]]:
    """The pairs of cells that are swapped when the elements ``one`` and ``other`` of ``sort`` are."""
    cells = machine.cells()
    index = {(c.variable.name, c.indices): i for i, c in enumerate(cells)}
    exchange = {one: other, other: one}
    pairs = []
    for i, cell in enumerate(cells):
        image = tuple(
            exchange.get(e, e) if s is sort else e for s, e in zip(cell.variable.sorts, cell.indices, strict=True)
        )
        j = index[cell.variable.name, image]
        if i < j:
            pairs.append((i, j))
    return pairs


def moves(sizes: Sequence[int]) -> list[tuple[int, int]]:
    """Adjacent swaps (row, position) that visit every permutation of several rows once.

    Each row follows the Steinhaus-Johnson-Trotter order, and runs through it between two swaps of later rows.
    """
    if not sizes:
        return []
    own = [(0, place) for place in _neighbours(sizes[0])]
    found = list(own)
    for row, place in moves(sizes[1:]):
        found += [(row + 1, place), *own]
    return found


def _neighbours(size: int) -> list[int]:
    """The positions p of the swaps (p, p + 1) that visit every permutation of ``size`` items."""
    if size <= 1:
        return []
    # The last item sweeps across the others, which make one swap between sweeps.
    down = list(range(size - 2, -1, -1))
    found = list(down)
    at_left = True
    for place in _neighbours(size - 1):
        found.append(place + at_left)
        found += down[::-1] if at_left else down
        at_left = not at_left
    return found
