"""The sets of one box that have each *fact*, such as "this property is violated", as diagrams."""

import functools
import random
from collections import defaultdict
from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from model.parameters.ranges.box import Box, Numbers
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.diagrams import Diagrams, children


@dataclass(frozen=True)
class Chart[FactT: Hashable]:
    """The ``facts`` are exact, apart from the ``doubtful`` sets, which only a plain search can decide."""

    box: Box
    diagrams: Diagrams
    facts: Mapping[FactT, Sets]
    """Only those that some set has."""
    doubtful: Sets

    def count(self, fact: FactT) -> int:
        """The number of sets that have ``fact``."""
        return self.diagrams.count(self.facts[fact]) if fact in self.facts else 0

    @property
    def count_of_any(self) -> int:
        """The number of sets that have a fact."""
        return self.diagrams.count(self.diagrams.circuit.some(self.facts.values()))

    def is_doubtful(self, numbers: Numbers) -> bool:
        """Whether this set is."""
        return (self.doubtful & self.diagrams.only(numbers)).satisfiable()

    def without(self, members: Iterable[Numbers]) -> Chart[FactT]:
        """The chart of the other sets."""
        others = ~self.diagrams.circuit.some(map(self.diagrams.only, members))
        facts = {fact: sets & others for fact, sets in self.facts.items()}
        return Chart(self.box, self.diagrams, inhabited(facts), self.doubtful & others)

    def sample(self, sets: Sets, size: int) -> list[Numbers]:
        """All of ``sets`` if there are at most ``size``, and else so many seeded draws."""
        count, draw = self.diagrams.count(sets), random.Random(0).randrange
        return self.members(sets, range(count) if count <= size else [draw(count) for _ in range(size)])

    def members(self, sets: Sets, places: Iterable[int]) -> list[Numbers]:
        """Of ``sets`` in some fixed order, those at these ``places``."""
        variables = sum(map(len, self.diagrams.variables.values()))

        @functools.cache
        def count(node: Sets) -> int:
            """Over all variables. Unlike the library, it remembers the counts of inner nodes."""
            cofactors = node.cofactors()
            return sum(map(count, cofactors)) // 2 if cofactors else node.valid() << variables

        @functools.cache
        def fork(node: Sets, variable: int) -> tuple[Sets, Sets, int]:
            high, low = children(node, variable)
            # `count` also lets the variables up to this one vary, and each of them doubles it.
            return high, low, count(low) >> (variable + 1)

        def member(place: int) -> Numbers:
            node, offsets = sets, dict.fromkeys(self.box.ranges, 0)
            for number, own in self.diagrams.variables.items():
                for variable in own:
                    high, low, below = fork(node, variable)
                    is_high = place >= below
                    node, place = (high, place - below) if is_high else (low, place)
                    offsets[number] = 2 * offsets[number] + is_high
            return tuple(values[offsets[number]] for number, values in self.box.ranges.items())

        return list(map(member, places))

    def facts_of(self, members: Sequence[Numbers]) -> list[frozenset[FactT]]:
        """The facts of each of these sets."""
        table = np.array(members, np.int64).reshape(len(members), len(self.box.ranges))
        offsets = dict(zip(self.box.ranges, (table - self.box.lowest).T, strict=True))
        bits = [
            offsets[number] >> shift & 1 == 1
            for number, own in self.diagrams.variables.items()
            for shift in reversed(range(len(own)))
        ]
        rows_in = functools.cache(lambda sets: _rows_in(sets, bits, len(members)))
        found: list[list[FactT]] = [[] for _ in members]
        for fact, sets in self.facts.items():
            for row in rows_in(sets):
                found[row].append(fact)
        shared: dict[frozenset[FactT], frozenset[FactT]] = {}  # most sets have the same facts as many others
        return [shared.setdefault(facts, facts) for facts in map(frozenset, found)]


def inhabited[FactT: Hashable](facts: Mapping[FactT, Sets]) -> dict[FactT, Sets]:
    """Those of ``facts`` that some set has."""
    return {fact: sets for fact, sets in facts.items() if sets.satisfiable()}


def _rows_in(sets: Sets, bits: Sequence[NDArray[np.bool_]], count: int) -> list[int]:
    """Lead all rows down the diagram together. ``bits`` has the value of each variable in each row."""
    rows_at = {sets: np.arange(count)}
    for variable, is_high in enumerate(bits):
        arriving = defaultdict(list)
        for node, rows in rows_at.items():
            for child, taken in zip(children(node, variable), (is_high[rows], ~is_high[rows]), strict=True):
                if child.satisfiable() and taken.any():
                    arriving[child].append(rows[taken])
        rows_at = {node: np.concatenate(parts) for node, parts in arriving.items()}
    return [row for node, rows in rows_at.items() if node.valid() for row in rows.tolist()]
