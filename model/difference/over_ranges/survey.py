"""Tells a `Census` how to find what a change of a spec does at each *set* of parameter values in some ranges.

A census knows how to go through ranges, but not what is asked. It gets that from a `Survey`, which has two routes to
the same facts, such as "gangs_start has healed":

    facts_at(point)       a *plain diff* of one set: slow, but it is exact, and it gives runs
    open(box), chart()    decision diagrams for a whole *box* of sets at once. `open` calls each spec's function on
                          parameters without a value, and the *chart* has the sets with each fact

The census compares the two routes at a few sets, for each fact that `is_exact`. Then `examples` names the sets that
need a plain diff all the same: the answer shows a run for some facts, and the diagrams cannot see some others.

A property's *statement* is its formula. If the change has edited that, the new spec is searched with the old one too.
"""

import functools
import itertools
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from typing import Any, Final

from model.difference.facts import Fact, FactKind
from model.difference.over_ranges.pair import SpecPair
from model.difference.over_ranges.plain import PlainDiffs
from model.difference.over_ranges.symbolic import chart_of
from model.difference.restating import former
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

_SHOWN: Final = (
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
"""The kinds on which the two routes may differ without a mistake."""
_MAX_SOUGHT: Final = 500
"""Plain diffs for a fact that would change the verdict. For a small spec, they take half a minute."""
_WORK_BEFORE_SINGLE_SETS: Final = 4.0
"""Most searches by diagrams have ended by then, and pay nothing for a partial answer."""
_SHARE_OF_SINGLE_SETS: Final = 0.25
"""After that, plain diffs get this much work for each unit of the diagrams, and so delay the full answer little."""
_MAX_SOUGHT_BETTER: Final = 5
"""To miss that a property is better only makes the answer say less."""


@dataclass(frozen=True, slots=True)
class BothOpened:
    """The result of `open_box` for both specs."""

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


class _InterimDiffs:
    """Compares a set now and then during a long search by diagrams, which has no result for any set until it ends.

    So there is a partial answer if the time runs out. The search calls this object often.
    """

    def __init__(self, plain: PlainDiffs, box: Box, budget: WorkBudget) -> None:
        self._plain: Final = plain
        self._budget: Final = budget
        self._points: Final = map(box.point, box.in_random_order())
        self._due = budget.spent + _WORK_BEFORE_SINGLE_SETS

    def __call__(self) -> None:
        spent_before = self._budget.spent
        if spent_before < self._due:
            return
        point = next(self._points, None)
        if point is None:
            return
        self._plain.facts_at(point)
        cost = self._budget.spent - spent_before
        self._due = spent_before + cost / _SHARE_OF_SINGLE_SETS
        self._budget.spent = spent_before  # refunded, so that this changes no choice between the two routes


class ChangeSurvey:
    """Asks what the change does to the properties ``names``, or to all."""

    accepted: Final = Fact(FactKind.BOTH)

    def __init__(self, pair: SpecPair, plain: PlainDiffs, budget: WorkBudget, names: Sequence[str]) -> None:
        self._pair: Final = pair
        self._plain: Final = plain
        self._tally: Final = plain.tally
        self._budget: Final = budget
        self.costs: Final = plain.costs
        old_statements = [former(name) for name in (*names, *BUILT_IN)]
        self._names: Final = [*names, *old_statements] if names else []
        """The properties to search. Empty for all."""

        # A census calls `open`, `chart`, `is_exact` and `examples` in this order. Each leaves these for the next.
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
        """Without ``assuming``, the option ``assume`` rejects no set."""
        pair = self._pair if assuming else SpecPair(self._pair.old, self._pair.new)
        return BothOpened(
            old=open_or_narrow(pair.build_old, box, self._budget, self._names),
            new=open_or_narrow(functools.partial(self._with_old_statements, pair), box, self._budget, self._names),
        )

    def _with_old_statements(self, pair: SpecPair, /, **point: Any) -> Machine:
        """The new machine as a plain diff searches it. For parameters without a value, it is right at each set.

        This also notes the redefined properties, because only here are both such machines at hand.
        """
        new = pair.build_new(**point).finish()
        old = built(pair.build_old, point)
        if old is None:  # the old spec rejects these sets
            return new
        restatement = restatement_of(old, new)
        extended = restatement.added_to(new)
        self._redefined.update(restatement.doubtful)
        if extended is new:  # the old statements could not be carried over
            self._unchecked.update(restatement.doubtful)
        return extended

    def chart(self, box: Box, opening: BothOpened) -> Chart[Fact]:
        interim_diffs = _InterimDiffs(self._plain, box, self._budget)
        chart = chart_of(box, opening.old.programs, opening.new.programs, self._budget, interim_diffs)
        self._has_calls = Fact(FactKind.COSTED) in chart.facts
        if self._redefined and self.accepted in chart.facts:  # an edited statement is an effect at every set
            return replace(chart, facts={**chart.facts, Fact(FactKind.EFFECT): chart.facts[self.accepted]})
        return chart

    def is_exact(self, fact: Fact) -> bool:
        """Whether both routes must agree on ``fact``."""
        if fact.kind in (FactKind.CALLS, FactKind.TOTAL):
            return self._has_calls
        return fact.kind not in _INEXACT

    def examples(self, chart: Chart[Fact]) -> Iterator[Numbers]:
        """Yield the sets that need a plain diff. The caller compares each, which adds to the tally, before the next."""
        yield from self._sets_to_show(chart)
        yield from self._sets_with_unseen_facts(chart)
        yield from self._sets_to_confirm(chart)

    def _sets_to_show(self, chart: Chart[Fact]) -> Iterator[Numbers]:
        shown = [fact for kind in _SHOWN for fact in chart.facts if fact.kind is kind]
        shown += [Fact(FactKind.CALLS, cost) for cost in greatest_changes(chart.facts)]
        for fact in shown:
            yield chart.diagrams.nearest(chart.facts[fact])

    def _sets_with_unseen_facts(self, chart: Chart[Fact]) -> Iterator[Numbers]:
        """The tally takes its verdicts from examples, so each fact that can decide a property needs one."""
        needs_none = (FactKind.VACUOUS, FactKind.CALLS, FactKind.TOTAL)
        for fact, sets in chart.facts.items():
            if fact not in self._tally.examples and fact.kind not in needs_none:
                yield chart.diagrams.nearest(sets)

    def _sets_to_confirm(self, chart: Chart[Fact]) -> Iterator[Numbers]:
        """Sample the sets at which a plain diff may find a fact that the diagrams can only suspect."""
        for fact, sets in chart.facts.items():
            name = str(fact.subject)
            if fact.kind is FactKind.BETTER:
                yield from self._until_found(fact, chart.sample(sets, _MAX_SOUGHT_BETTER))
            elif fact.kind in (FactKind.HOLDS, FactKind.STILL) and name in self._unchecked:
                # `x <= a` and `x <= a + a // 7` are the same statement below `a=7`.
                yield from self._seek(Fact(FactKind.LOST, name), chart, sets, "may be redefined")
            elif fact.kind is FactKind.UNTESTED and Fact(FactKind.HOLDS, name) not in self._tally.examples:
                yield from self._seek(fact, chart, sets, "may be vacuous without an excuse")

    def _seek(self, fact: Fact, chart: Chart[Fact], sets: Sets, suspicion: str) -> Iterator[Numbers]:
        """Try ``sets`` for a ``fact`` that only a plain diff sees. If they are too many, the property is undecided."""
        if fact not in self._tally.examples:
            yield from self._until_found(fact, chart.sample(sets, _MAX_SOUGHT))
        if fact not in self._tally.examples and chart.diagrams.count(sets) > _MAX_SOUGHT:
            self._tally.unsettled[str(fact.subject)] = (
                f"it {suspicion} in some configuration, although not in those that were compared in full"
            )

    def _until_found(self, fact: Fact, candidates: Sequence[Numbers]) -> Iterator[Numbers]:
        return itertools.takewhile(lambda _: fact not in self._tally.examples, candidates)
