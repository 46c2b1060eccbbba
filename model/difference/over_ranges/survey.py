"""The two routes to the facts of a change, as the `Survey` that a census asks."""

from __future__ import annotations

import functools
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass
from typing import Any, Final

from model.difference.comparing import is_same_scope
from model.difference.declarations import redefined_properties
from model.difference.over_ranges.doubts import Doubts
from model.difference.over_ranges.facts import HINTS, TOLD, Fact, Kind
from model.difference.over_ranges.pair import Pair
from model.difference.over_ranges.plain import PlainDiffs
from model.difference.over_ranges.symbolic import chart_of
from model.difference.restating import former, with_old_statements
from model.language import Machine
from model.language.terms.properties import BUILT_IN
from model.parameters.budget import Budget
from model.parameters.points import Point, built
from model.parameters.ranges.box import Box, Numbers
from model.parameters.ranges.chart import Chart
from model.parameters.ranges.opening import Opened, open_or_narrow
from model.parameters.ranges.program import OpenProgram
from model.parameters.ranges.question import Question


@dataclass(frozen=True, slots=True)
class BothOpened:
    """The `Opening` of a box for both specs."""

    old: Opened
    new: Opened

    @property
    def programs(self) -> Sequence[OpenProgram]:
        """Those of both specs."""
        return [*self.old.programs, *self.new.programs]

    @property
    def rejected(self) -> Sequence[Numbers]:
        """One set of each path on which a spec rejects."""
        return [*self.old.rejected, *self.new.rejected]


class ChangeSurvey:
    """Asks what the change does to the properties ``names``, or to all."""

    accepted: Final = Fact(Kind.BOTH)

    def __init__(self, pair: Pair, plain: PlainDiffs, budget: Budget, names: Sequence[str]) -> None:
        self._pair: Final = pair
        self._plain: Final = plain
        self._budget: Final = budget
        self.costs: Final = plain.costs
        self._names: Final = [*names, *map(former, (*names, *BUILT_IN))] if names else []
        """Empty for all. A selection must also keep the old statements, which have the names that `former` gives."""
        self._redefined: Final[set[str]] = set()
        """The properties whose formulas differ. With the values of one set, they may still be equal."""
        self._unchecked: Final[set[str]] = set()
        """Those of them whose old statement cannot be checked in the new spec."""
        self._programs: Sequence[OpenProgram] = ()
        """Those of the new spec in the last chart."""
        self.may_hide_an_effect = False
        """If so, the answer must not say that the change has no effect: it may have one at a set with no plain diff."""

    def lengths(self, question: Question) -> Mapping[str, int] | None:
        return self._pair.lengths(question, self._budget.deadline)

    def facts_at(self, point: Point) -> Set[Fact]:
        return self._plain.facts_at(point)

    def open(self, box: Box, *, assuming: bool) -> BothOpened:
        pair = self._pair if assuming else Pair(self._pair.old, self._pair.new)
        return BothOpened(
            old=open_or_narrow(pair.build_old, box, self._budget, self._names),
            new=open_or_narrow(functools.partial(self._with_old_statements, pair), box, self._budget, self._names),
        )

    def _with_old_statements(self, pair: Pair, /, **point: Any) -> Machine:
        """The new machine as a plain diff searches it. On open numbers, it is right for each set.

        This also notes the redefined properties, because only here are both open machines at hand.
        """
        new = pair.build_new(**point).finish()
        old = built(pair.build_old, point)
        if old is None or not is_same_scope(old, new):
            return new
        redefined = redefined_properties(old, new)
        extended = with_old_statements(old, new, redefined)
        self._redefined.update(redefined)
        if extended is new:  # the old statements could not be carried over
            self._unchecked.update(redefined)
        return extended

    def chart(self, box: Box, opening: BothOpened) -> Chart[Fact]:
        chart = chart_of(box, opening.old.programs, opening.new.programs, self._budget)
        self._programs = opening.new.programs
        variables = {frozenset(v.name for v in program.machine.variables) for program in opening.programs}
        runs_differ = Fact(Kind.OLD_RUN) in chart.facts or Fact(Kind.NEW_RUN) in chart.facts
        self.may_hide_an_effect |= runs_differ or len(variables) > 1 or bool(self._redefined)
        return chart

    def is_exact(self, fact: Fact) -> bool:
        # A plain check calls a property trivial without asking for its premise, so HOLLOW may differ too.
        return fact.kind not in HINTS and fact.kind is not Kind.HOLLOW

    def examples(self, chart: Chart[Fact]) -> Iterator[Numbers]:
        """The nearest set for each fact that is told, and then any set for each fact that has no plain diff yet.

        A VACUOUS set needs none: a property is vacuous only if it is so in all sets, and then in each example.
        """
        for kind in TOLD:
            yield from (chart.diagrams.nearest(sets) for fact, sets in chart.facts.items() if fact.kind is kind)
        for fact, sets in chart.facts.items():
            if fact not in self._plain.examples and fact.kind is not Kind.VACUOUS:
                yield chart.diagrams.nearest(sets)
        doubts = Doubts(chart=chart, programs=self._programs, examples=self._plain.examples, unchecked=self._unchecked)
        yield from doubts.sets_to_compare()
