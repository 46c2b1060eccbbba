"""Takes the census of a change, and derives the answer from its tally."""

from __future__ import annotations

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
from model.difference.tally import Tally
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
    selected = [name for machine in typical for name in machine.with_parts(names)]
    census = Census(pair.question, ChangeSurvey(pair, plain, budget, selected), budget)
    counts = _Counts(pair.question, by_value=census.by_value, facts=plain.tally.counts)
    ended_by = census.take(counts)
    rejection = next(map(str, plain.rejections.values()), None)
    if not ended_by and not counts.searched:
        example = f", such as {rejection}" if rejection else ""
        who = "the assumption or a spec" if pair.assumption else "one of the specs"
        raise UsageError(f"there is no set to compare, because {who} rejects each{example}")

    tally, singly = plain.tally, plain.counts
    if ended_by and counts.searched < singly[Fact(FactKind.BOTH)]:  # the diagrams had not finished
        counts.replace_with(singly)
    parts = _compared(tally, pair)
    summary = _unfinished(tally, parts, typical, ended_by) if ended_by else tally.summary(parts)
    covered = counts.covered(
        sizes=plain.sizes.fixed, rejection=rejection, faulty=tally.violating, is_complete=not ended_by
    )
    changes = RangeCounts(
        covered=covered,
        tally=tally,
        costed=max(tally.count(FactKind.COSTED), singly[Fact(FactKind.COSTED)]),
        rejections=plain.rejections,
        defaults=pair.shared_defaults,
        varied={*covered.ranges, *plain.old_parameters.varied, *plain.new_parameters.varied},
        one_sided=pair.one_sided,
        ended_by=ended_by,
    )
    checked = [
        BuiltSet(build, part.point, machine)
        for part in parts
        for build, machine in zip((pair.build_old, pair.build_new), part.machines, strict=True)
    ]
    if tally.count(FactKind.COSTED) < changes.costed:  # the diagrams have given up on the figures
        summary = replace(summary, shifts=tally.shifts(singly))
    summary = replace(summary, new=replace(summary.new, assumption=pair.assumption))
    values = {item.name: getattr(summary, item.name) for item in fields(summary)}
    return DifferenceInRanges(**values, ranges=changes, find_rows=functools.partial(rows_of, census, columns, checked))


def _compared(tally: Tally, pair: SpecPair) -> list[Difference]:
    """The examples that both specs accept, the nearest first."""
    one_sided = {*FAULT_OF.keys(), *FAULT_OF.values()}
    parts = {id(part): part for fact, part in tally.examples.items() if fact.kind not in one_sided}
    return sorted(parts.values(), key=lambda part: pair.question.distance(part.point))


def _unfinished(tally: Tally, parts: list[Difference], typical: tuple[Machine, Machine], why: str) -> Difference:
    """The sets that were not reached are one more part, so that no property seems to hold."""
    rest = uncompared(*(parts[0].machines if parts else typical), why, is_refinement=False)
    rest = rest.in_scope(Scope("others", "The remaining sets.", {}))
    tally.offer(rest, [Fact(FactKind.EFFECT), *(Fact(FactKind.UNDECIDED, change.name) for change in rest.properties)])
    summary = tally.summary([*parts, rest])
    return replace(summary, scopes=tuple(part for part in summary.scopes if part is not rest))


@dataclass
class _Counts(SetCounts):
    """The `Record` of a census that counts the sets with each fact. A set is rejected if either spec rejects it."""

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
        self.searched = self.rejected = 0
        self._add(counts)

    def _add(self, counts: Counter[Fact]) -> None:
        self.facts.update(counts)
        self.searched += counts[Fact(FactKind.BOTH)]
        self.rejected += counts[Fact(FactKind.ONLY_OLD)] + counts[Fact(FactKind.ONLY_NEW)]
