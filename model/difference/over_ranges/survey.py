"""The two routes to the facts of a change, as the `Survey` that a census asks."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from typing import Any, Final

from model.difference.facts import Fact, FactKind
from model.difference.over_ranges.pair import SpecPair
from model.difference.over_ranges.plain import PlainDiffs
from model.difference.over_ranges.symbolic import chart_of
from model.difference.restating import former, with_old_statements
from model.difference.same_values import restatement_of
from model.difference.tally import greatest_changes
from model.language import Machine
from model.language.terms.properties import BUILT_IN
from model.parameters.budget import WorkBudget
from model.parameters.points import Point, built
from model.parameters.ranges.box import Box, Numbers
from model.parameters.ranges.chart import Chart
from model.parameters.ranges.circuit import Sets
from model.parameters.ranges.program import OpenProgram
from model.parameters.ranges.question import Question
from model.parameters.ranges.symbolic_build import Opened, open_or_narrow

_TOLD: Final = (
    FactKind.BROKE,
    FactKind.ADDED,
    FactKind.FAULT_IN_ADDED_SET,
    FactKind.STILL,
    FactKind.VIOLATED_AS_STATED,
    FactKind.HEALED,
    FactKind.BECAME_VACUOUS,
    FactKind.LOSES_RUN,
)
"""An answer names a set for these, so it needs the one that is nearest to the defaults. The worst come first."""
_INEXACT: Final = frozenset(
    {
        FactKind.HINT,
        # Only a build of the set knows its excuses and its likely slips.
        *(
            FactKind.HOLDS,
            FactKind.VACUOUS,
            FactKind.BECAME_VACUOUS,
            FactKind.EMPTIED,
            FactKind.HOLLOW,
            FactKind.UNTESTED,
            FactKind.UNDECIDED,
        ),
        # Two formulas may differ, and still be equal with the values of one set.
        *(FactKind.REDEFINED, FactKind.UNCHECKED, FactKind.LOST, FactKind.EFFECT),
        # The routes prove these in different ways, or may give up.
        *(FactKind.PERHAPS_WORSE, FactKind.BETTER, FactKind.COSTED),
    }
)
_MAX_SOUGHT: Final = 500
"""Plain diffs for a fact that would change the verdict. For a small spec, they take half a minute."""
_WORK_BEFORE_SINGLE_SETS: Final = 4.0
"""Most searches by diagrams have ended by then, and pay nothing for a partial answer."""
_SHARE_OF_SINGLE_SETS: Final = 0.25
_MAX_SOUGHT_BETTER: Final = 5
"""To miss that a property is better only makes the answer say less."""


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


class _Meanwhile:
    """Compares a set now and then during a long search by diagrams, which has no result for any set until it ends."""

    def __init__(self, plain: PlainDiffs, box: Box, budget: WorkBudget) -> None:
        self._plain: Final = plain
        self._budget: Final = budget
        self._points: Final = map(box.point, box.in_random_order())
        self._due = budget.spent + _WORK_BEFORE_SINGLE_SETS

    def __call__(self) -> None:
        budget, before = self._budget, self._budget.spent
        if before >= self._due and (point := next(self._points, None)) is not None:
            self._plain.facts_at(point)
            # The diagrams keep their own budget, so that this changes no choice between the two routes.
            self._due, budget.spent = before + (budget.spent - before) / _SHARE_OF_SINGLE_SETS, before


class ChangeSurvey:
    """Asks what the change does to the properties ``names``, or to all."""

    accepted: Final = Fact(FactKind.BOTH)

    def __init__(self, pair: SpecPair, plain: PlainDiffs, budget: WorkBudget, names: Sequence[str]) -> None:
        self._pair: Final = pair
        self._plain: Final = plain
        self._tally: Final = plain.tally
        self._budget: Final = budget
        self.costs: Final = plain.costs
        self._names: Final = [*names, *map(former, (*names, *BUILT_IN))] if names else []
        """Empty for all. A selection must also keep the old statements, which have the names that `former` gives."""
        self._redefined: Final[set[str]] = set()
        """The properties whose formulas differ. With the values of one set, they may still be equal."""
        self._unchecked: Final[set[str]] = set()
        """Those of them whose old statement cannot be checked in the new spec."""
        self._has_calls = False
        """Whether the last chart has the most calls."""

    def lengths(self, question: Question) -> Mapping[str, int] | None:
        return self._pair.lengths(question, self._budget.deadline)

    def facts_at(self, point: Point) -> Set[Fact]:
        return self._plain.facts_at(point)

    def open(self, box: Box, *, assuming: bool) -> BothOpened:
        pair = self._pair if assuming else SpecPair(self._pair.old, self._pair.new)
        return BothOpened(
            old=open_or_narrow(pair.build_old, box, self._budget, self._names),
            new=open_or_narrow(functools.partial(self._with_old_statements, pair), box, self._budget, self._names),
        )

    def _with_old_statements(self, pair: SpecPair, /, **point: Any) -> Machine:
        """The new machine as a plain diff searches it. On open numbers, it is right for each set.

        This also notes the redefined properties, because only here are both open machines at hand.
        """
        new = pair.build_new(**point).finish()
        old = built(pair.build_old, point)
        if old is None:
            return new
        restatement = restatement_of(old, new)
        standard, redefined = restatement.standard, restatement.doubtful
        extended = new if standard is None else with_old_statements(standard, new, redefined)
        self._redefined.update(redefined)
        if extended is new:  # the old statements could not be carried over
            self._unchecked.update(redefined)
        return extended

    def chart(self, box: Box, opening: BothOpened) -> Chart[Fact]:
        meanwhile = _Meanwhile(self._plain, box, self._budget)
        chart = chart_of(box, opening.old.programs, opening.new.programs, self._budget, meanwhile)
        self._has_calls = Fact(FactKind.COSTED) in chart.facts
        if self._redefined and self.accepted in chart.facts:
            return replace(chart, facts={**chart.facts, Fact(FactKind.EFFECT): chart.facts[self.accepted]})
        return chart

    def is_exact(self, fact: Fact) -> bool:
        return self._has_calls if fact.kind in (FactKind.CALLS, FactKind.TOTAL) else fact.kind not in _INEXACT

    def examples(self, chart: Chart[Fact]) -> Iterator[Numbers]:
        """The nearest set for each fact that is told, and then any set for each fact that has no plain diff yet.

        The caller compares each set before it asks for the next.
        """
        told = [fact for kind in _TOLD for fact in chart.facts if fact.kind is kind]
        told += [Fact(FactKind.CALLS, cost) for cost in greatest_changes(chart.facts)]
        yield from (chart.diagrams.nearest(chart.facts[fact]) for fact in told)
        for fact, sets in chart.facts.items():
            if fact not in self._tally.examples and fact.kind not in (FactKind.VACUOUS, FactKind.CALLS, FactKind.TOTAL):
                yield chart.diagrams.nearest(sets)
        for fact, sets in chart.facts.items():
            name = str(fact.subject)
            if fact.kind is FactKind.BETTER:
                yield from self._until(fact, chart.sample(sets, _MAX_SOUGHT_BETTER))
            elif fact.kind in (FactKind.HOLDS, FactKind.STILL) and name in self._unchecked:
                # `x <= a` and `x <= a + a // 7` are the same statement below `a=7`.
                yield from self._seek(Fact(FactKind.LOST, name), chart, sets, "may be redefined")
            elif fact.kind is FactKind.UNTESTED and Fact(FactKind.HOLDS, name) not in self._tally.examples:
                yield from self._seek(fact, chart, sets, "may be vacuous without an excuse")

    def _seek(self, fact: Fact, chart: Chart[Fact], sets: Sets, doubt: str) -> Iterator[Numbers]:
        """Try ``sets`` for a ``fact`` that only a plain diff sees. If there are too many, the ``doubt`` remains."""
        if fact not in self._tally.examples:
            yield from self._until(fact, chart.sample(sets, _MAX_SOUGHT))
        if fact not in self._tally.examples and chart.diagrams.count(sets) > _MAX_SOUGHT:
            self._tally.unsettled[str(fact.subject)] = f"it {doubt} in some set, although not in a sample"

    def _until(self, fact: Fact, candidates: Sequence[Numbers]) -> Iterator[Numbers]:
        return itertools.takewhile(lambda _: fact not in self._tally.examples, candidates)
