"""Seeks the sets that change a verdict, although the diagrams cannot tell them from the others.

The diagrams know where a property holds. They do not know two things that a plain diff sees:

- Whether it is *redefined* there. ``x <= a`` and ``x <= a + a // 7`` are the same statement below ``a=7``. If the old
  statement cannot be checked in the new spec, one set in which they differ makes the change VACUOUS.
- Whether it *checks nothing* there. One set in which it checks something saves the change from being VACUOUS.

Usually the first plain diff settles both. Otherwise we try one set after another.
"""

from __future__ import annotations

import itertools
import random
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from model.difference.over_ranges.facts import Fact, Kind
from model.difference.over_ranges.plain import Example
from model.parameters.budget import OutOfRoom
from model.parameters.ranges.box import Numbers
from model.parameters.ranges.cases import set_to_try
from model.parameters.ranges.chart import Chart
from model.parameters.ranges.program import OpenProgram
from model.results.verdict import Outcome

_MAX_TRIED: Final = 500
"""Plain diffs for one property. For a small spec, they take half a minute."""


@dataclass(frozen=True, kw_only=True)
class Doubts:
    """The ``examples`` grow with each plain diff. The ``programs`` of the new spec have given the ``chart``."""

    chart: Chart[Fact]
    programs: Sequence[OpenProgram]
    examples: Mapping[Fact, Example]
    unchecked: Collection[str]
    """The properties whose formulas differ, and whose old one cannot be checked in the new spec."""

    def sets_to_compare(self) -> Iterator[Numbers]:
        """The caller compares each set before it asks for the next. Raises OutOfRoom if a doubt remains."""
        for fact in self.chart.facts:
            if fact.kind is Kind.HOLDS and self._doubt(str(fact.subject)):
                yield from self._until_settled(str(fact.subject))

    def _until_settled(self, name: str) -> Iterator[Numbers]:
        holding = self.chart.facts[Fact(Kind.HOLDS, name)]
        count = self.chart.diagrams.count(holding)
        draw = random.Random(0).randrange
        places = range(count) if count <= _MAX_TRIED else [draw(count) for _ in range(_MAX_TRIED)]
        candidates = [*self._promising_sets(name), *self.chart.members(holding, places)]
        yield from itertools.takewhile(lambda _: self._doubt(name), candidates)
        if count > _MAX_TRIED and (doubt := self._doubt(name)):
            raise OutOfRoom(f"{doubt} in some set, although not in a sample")

    def _doubt(self, name: str) -> str | None:
        """What a further set may show about this property, if that would change its verdict."""
        changes = (change for example in self.examples.values() for change in example.difference.properties)
        vacuous = [change for change in changes if change.name == name and change.outcome is Outcome.VACUOUS]
        if any(change.is_lost for change in vacuous):
            return None
        if name in self.unchecked:
            return f"{name} may be redefined"
        if vacuous and Fact(Kind.HOLDS, name) not in self.examples and self._promising_sets(name):
            return f"{name} may check something"
        return None

    def _promising_sets(self, name: str) -> list[Numbers]:
        """There are none if the property is equally trivial in all sets."""
        return [numbers for program in self.programs if (numbers := set_to_try(program, name))]
