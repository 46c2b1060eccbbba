"""Takes the census of a change, and merges its plain diffs into one answer."""

from __future__ import annotations

import functools
from collections import Counter
from collections.abc import Mapping, Sequence, Set
from dataclasses import dataclass, field, fields, replace

from gangproof.runtime.errors import UsageError
from model.difference.over_ranges.changes import Changes
from model.difference.over_ranges.facts import HINTS, ONE_SIDED, Fact, Kind, columns
from model.difference.over_ranges.pair import Pair
from model.difference.over_ranges.plain import Compare, Example, PlainDiffs
from model.difference.over_ranges.result import NOT_ACCEPTED, DifferenceInRanges
from model.difference.over_ranges.survey import ChangeSurvey
from model.difference.result import NO_EFFECT, Difference, PropertyChange
from model.difference.scopes import merged_difference, uncompared
from model.language import Machine
from model.language.terms.components import Scope
from model.parameters.budget import Budget
from model.parameters.points import Point
from model.parameters.ranges.census import Census
from model.parameters.ranges.chart import Chart
from model.parameters.ranges.rows import Checked, rows_of
from model.parameters.ranges.set_counts import SetCounts
from model.results.verdict import Outcome, PropertyVerdict
from model.results.wording import format_values


def difference_in_ranges(
    pair: Pair,
    compare: Compare,
    budget: Budget,
    names: Sequence[str],
    typical: tuple[Machine, Machine],
) -> DifferenceInRanges:
    """Judge the change for the properties ``names``, or all. Raises UsageError if no set is accepted by both specs.

    ``compare`` is the plain diff. The ``typical`` machines name the properties if a limit comes before the first set.
    """
    plain = PlainDiffs(pair, compare, budget)
    selected = [name for machine in typical for name in machine.with_parts(names)]
    survey = ChangeSurvey(pair, plain, budget, selected)
    census = Census(pair.question, survey, budget)
    counts = _Counts(pair.question, by_value=census.by_value)
    ended_by = census.take(counts)
    rejection = next(map(str, plain.rejections.values()), None)
    if not ended_by and not counts.searched:
        example = f", such as {rejection}" if rejection else ""
        who = "the assumption or a spec" if pair.assumption else "one of the specs"
        raise UsageError(f"there is no set to compare, because {who} rejects each{example}")

    merged = _with_nearest_violations(_merged(plain.examples, typical, ended_by), plain.examples)
    covered = counts.covered(
        sizes=plain.sizes.fixed, rejection=rejection, faulty=counts.faulty, is_complete=not ended_by
    )
    changes = Changes(
        covered=covered,
        counts=counts.facts,
        examples=plain.examples,
        rejections=plain.rejections,
        defaults=pair.shared_defaults,
        varied={*covered.ranges, *plain.old_parameters.varied, *plain.new_parameters.varied},
        one_sided=pair.one_sided,
        ended_by=ended_by,
    )
    if changes.only_old or changes.only_new or survey.may_hide_an_effect:
        merged = replace(merged, has_no_effect=False, warnings=tuple(w for w in merged.warnings if w != NO_EFFECT))
    checked = [
        Checked(build, example.point, machine)
        for example in _compared(plain.examples)
        for build, machine in zip((pair.build_old, pair.build_new), example.difference.machines, strict=True)
    ]
    values = {item.name: getattr(merged, item.name) for item in fields(merged)}
    return DifferenceInRanges(**values, ranges=changes, find_rows=functools.partial(rows_of, census, columns, checked))


def _compared(examples: Mapping[Fact, Example]) -> list[Example]:
    """Those that both specs accept, the nearest first."""
    compared = {id(example): example for fact, example in examples.items() if fact.kind not in ONE_SIDED}
    return sorted(compared.values(), key=lambda example: example.distance)


def _merged(examples: Mapping[Fact, Example], typical: tuple[Machine, Machine], ended_by: str | None) -> Difference:
    """Merge the plain diffs as those of scopes are."""
    parts = [_as_part(example) for example in _compared(examples)]
    if not ended_by:
        return merged_difference(parts)
    # The sets that were not reached are one more part, so that no property seems to hold.
    rest = uncompared(*(parts[0].machines if parts else typical), ended_by, is_refinement=False)
    merged = merged_difference([*parts, replace(rest, scope=Scope("others", "The remaining sets.", {}))])
    return replace(merged, scopes=tuple(parts))


def _with_nearest_violations(merged: Difference, examples: Mapping[Fact, Example]) -> Difference:
    """The merge tells a new violation by its shortest run. Tell it at the set nearest to the defaults instead.

    A set that only the new spec accepts has no old side, and so was not merged. Its violation is added here, unless the
    property also newly fails in a set that both accept.
    """
    changes = {change.name: change for change in merged.properties}
    parts = list(merged.scopes)
    for name, example in _of_properties(Kind.FAULT_IN_ADDED_SET, examples):
        changes[name] = _as_newly_accepted(example.difference[name])
        parts.append(replace(_as_part(example), properties=(changes[name],)))
    for name, example in (*_of_properties(Kind.ADDED, examples), *_of_properties(Kind.BROKE, examples)):
        # Whether a redefined property holds in its old or new statement is still said of all sets.
        nearest, in_all = example.difference[name], merged[name]
        changes[name] = replace(nearest, old_statement=in_all.old_statement, new_statement=in_all.new_statement)
    return replace(merged, properties=tuple(changes.values()), scopes=tuple(parts))


def _of_properties(kind: Kind, examples: Mapping[Fact, Example]) -> list[tuple[str, Example]]:
    """Each property that has a fact of this ``kind``, with the nearest set that shows it."""
    found = ((str(fact.subject), example) for fact, example in examples.items() if fact.kind is kind)
    return [(name, example) for name, example in found if name]


def _as_part(example: Example) -> Difference:
    return replace(
        example.difference, scope=Scope(format_values(example.point), "One set of the ranges.", example.point)
    )


def _as_newly_accepted(change: PropertyChange) -> PropertyChange:
    """The old spec has avoided the violation by rejecting the set, so the change has brought it in."""
    assert change.new is not None
    rejected = PropertyVerdict(change.name, change.new.kind, Outcome.VACUOUS, NOT_ACCEPTED)
    return replace(change, old=rejected)


@dataclass
class _Counts(SetCounts):
    """The `Record` of a census that counts the sets with each fact. A set is rejected if either spec rejects it."""

    facts: Counter[Fact] = field(default_factory=Counter)

    def add_set(self, point: Point, facts: Set[Fact]) -> None:
        self._add(Counter(fact for fact in facts if fact.kind not in HINTS))

    def add_chart(self, chart: Chart[Fact]) -> None:
        self._add(Counter({fact: chart.count(fact) for fact in chart.facts if fact.kind not in HINTS}))

    def add_rejected(self, count: int) -> None:
        self.rejected += count

    def _add(self, counts: Counter[Fact]) -> None:
        self.facts.update(counts)
        self.searched += counts[Fact(Kind.BOTH)]
        self.rejected += counts[Fact(Kind.ONLY_OLD)] + counts[Fact(Kind.ONLY_NEW)]

    @property
    def faulty(self) -> dict[str, int]:
        """For each property, the sets in which the new spec violates it."""
        faulty = Counter[str]()
        for fact, count in self.facts.items():
            if fact.kind in (Kind.BROKE, Kind.STILL, Kind.ADDED):
                faulty[str(fact.subject)] += count
        return dict(sorted(faulty.items()))
