"""Judges a change of a spec at every *set* of values in some ranges, as in ``gangproof diff old.py new.py quota=1..6``.

What the change does at one set is a collection of facts, such as "gangs_start has healed". This module connects the
parts that find and count those, and builds the result:

    Census         goes through the ranges, and chooses between two routes to the facts
    ChangeSurvey   offers both routes: decision diagrams for many sets at once, or a *plain diff* of one set
    PlainDiffs     makes the plain diffs, and keeps the best as the example of each fact
    _FactCounter   gets the facts of every set from the census
    Tally          has both the counts and the examples, and merges them into one `Difference`

If a limit ends the census, the answer has what was found so far. A violation is then still one, but no property holds.
"""

import functools
from collections import Counter
from collections.abc import Sequence, Set
from dataclasses import dataclass, field, fields, replace

from gangproof.runtime.errors import UsageError
from model.difference.facts import FAULT_OF, Fact, FactKind
from model.difference.over_ranges.changes import RangeCounts, columns
from model.difference.over_ranges.pair import SpecPair
from model.difference.over_ranges.plain import Compare, PlainDiffs
from model.difference.over_ranges.result import DifferenceInRanges
from model.difference.over_ranges.survey import ChangeSurvey
from model.difference.result import Difference
from model.difference.scopes import uncompared
from model.difference.tally import Tally, distinct_parts
from model.language import Machine
from model.language.terms.components import Scope
from model.parameters.budget import WorkBudget
from model.parameters.points import Point
from model.parameters.ranges.census import Census
from model.parameters.ranges.chart import Chart
from model.parameters.ranges.rows import BuiltSet, rows_of
from model.parameters.ranges.set_counts import SetCounts


def difference_in_ranges(
    pair: SpecPair,
    compare: Compare,
    budget: WorkBudget,
    names: Sequence[str],
    typical: tuple[Machine, Machine],
) -> DifferenceInRanges:
    """Judge the change for the properties ``names``, or all. Raises UsageError if no set is accepted by both specs.

    ``compare`` is the plain diff. The ``typical`` machines name the properties if a limit comes before the first set.
    """
    plain = PlainDiffs(pair, compare, budget)
    tally = plain.tally
    selected = [name for machine in typical for name in machine.with_parts(names)]
    census = Census(pair.question, ChangeSurvey(pair, plain, budget, selected), budget)
    counter = _FactCounter(pair.question, by_value=census.by_value, facts=tally.counts)  # it counts into the tally
    ended_by = census.take(counter)

    rejection = next(map(str, plain.rejections.values()), None)
    if not ended_by and not counter.searched:
        example = f", such as {rejection}" if rejection else ""
        who = "the assumption or a spec" if pair.assumption else "one of the specs"
        raise UsageError(f"there is no configuration to compare, because {who} rejects them all{example}")

    # Diagrams that were cut short have no result for any set. The plain diffs may then have covered more.
    plain_counts = plain.counts
    if ended_by and counter.searched < plain_counts[Fact(FactKind.BOTH)]:
        counter.replace_with(plain_counts)

    parts = _examples_in_both(tally, pair)
    summary = _unfinished_summary(tally, parts, typical, ended_by) if ended_by else tally.summary(parts)
    summary = replace(summary, new=replace(summary.new, assumption=pair.assumption))
    costed = tally.count(FactKind.COSTED)
    if costed < plain_counts[Fact(FactKind.COSTED)]:  # the diagrams have given up on the figures
        costed = plain_counts[Fact(FactKind.COSTED)]
        summary = replace(summary, shifts=tally.shifts(plain_counts))

    covered = counter.covered(
        sizes=plain.sizes.fixed, rejection=rejection, faulty=tally.violating, is_complete=not ended_by
    )
    range_counts = RangeCounts(
        covered=covered,
        tally=tally,
        costed=costed,
        rejections=plain.rejections,
        defaults=pair.shared_defaults,
        varied={*covered.ranges, *plain.old_parameters.varied, *plain.new_parameters.varied},
        one_sided=pair.one_sided,
        ended_by=ended_by,
    )
    find_rows = functools.partial(rows_of, census, columns, _built_sets(parts, pair))  # only a table needs those
    inherited_fields = {item.name: getattr(summary, item.name) for item in fields(summary)}
    return DifferenceInRanges(**inherited_fields, ranges=range_counts, find_rows=find_rows)


def _built_sets(parts: list[Difference], pair: SpecPair) -> list[BuiltSet]:
    """Return the old and the new machine of each part, with the call that has built it."""
    built = []
    for part in parts:
        old, new = part.machines
        built += [BuiltSet(pair.build_old, part.point, old), BuiltSet(pair.build_new, part.point, new)]
    return built


def _examples_in_both(tally: Tally, pair: SpecPair) -> list[Difference]:
    """The examples that both specs accept, the one nearest to the defaults first."""
    one_sided = {*FAULT_OF.keys(), *FAULT_OF.values()}
    parts = distinct_parts(part for fact, part in tally.examples.items() if fact.kind not in one_sided)
    return sorted(parts, key=lambda part: pair.question.distance(part.point))


def _unfinished_summary(
    tally: Tally, parts: list[Difference], typical: tuple[Machine, Machine], why: str
) -> Difference:
    """Add the sets that were not reached to the tally as one undecided part, so that no property seems to hold."""
    rest = uncompared(*(parts[0].machines if parts else typical), why, is_refinement=False)
    rest = rest.in_scope(Scope("others", "The remaining sets.", {}))
    tally.offer(rest, [Fact(FactKind.EFFECT), *(Fact(FactKind.UNDECIDED, change.name) for change in rest.properties)])
    summary = tally.summary([*parts, rest])
    return replace(summary, scopes=tuple(part for part in summary.scopes if part is not rest))


@dataclass
class _FactCounter(SetCounts):
    """Gets the results of a census, and counts the sets with each fact. A set is rejected if either spec rejects it.

    A *chart* has the facts of many sets. A HINT only asks for a plain diff, and is not counted.
    """

    facts: Counter[Fact] = field(default_factory=Counter)

    def add_set(self, point: Point, facts: Set[Fact]) -> None:
        self._add(Counter(fact for fact in facts if fact.kind is not FactKind.HINT))

    def add_chart(self, chart: Chart[Fact]) -> None:
        self._add(Counter({fact: chart.count(fact) for fact in chart.facts if fact.kind is not FactKind.HINT}))

    def add_rejected(self, count: int) -> None:
        self.rejected += count

    def replace_with(self, counts: Counter[Fact]) -> None:
        """Forget the sets so far, and count those with these facts."""
        self.facts.clear()
        self.searched = 0
        self.rejected = 0
        self._add(counts)

    def _add(self, counts: Counter[Fact]) -> None:
        self.facts.update(counts)
        self.searched += counts[Fact(FactKind.BOTH)]
        self.rejected += counts[Fact(FactKind.ONLY_OLD)] + counts[Fact(FactKind.ONLY_NEW)]
