"""Withdraws the gains of a change that may be due only to an error that it adds.

A run ends at a step that raises an error, and so may never come to an old violation:

    old spec   take() sets taken = 1       safe is violated
    new spec   take() raises an error      safe holds, and take_is_well_defined is violated

The engine only pairs the verdicts, and so calls ``safe`` healed. We credit the gain of a property only if it also shows
in a set of values in which the change adds no error. The record is made from the result, so all its forms agree.
"""

from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass, replace
from typing import Final

from gangproof.runtime.arguments import fields_of
from model.difference.facts import Fact, FactKind, facts_of
from model.difference.over_ranges.result import DifferenceInRanges
from model.difference.property_change import Change, PropertyChange, Trend
from model.difference.result import Difference
from model.difference.tally import Tally, distinct_parts
from model.results.verdict import Outcome

_GAINS: Final = (FactKind.HEALED, FactKind.EMPTIED, FactKind.HOLLOW, FactKind.BETTER)


@dataclass(frozen=True, slots=True)
class HiddenByError(PropertyChange):
    """A property that only the old spec violates, perhaps because an error ends the runs of the new one."""

    @property
    def change(self) -> Change:
        return Change.UNDECIDED

    def described(self, *, healed: str) -> str:
        return "perhaps only due to the error" + (", redefined" if self.is_redefined else "")


def adds_an_error(found: Difference) -> bool:
    """Return whether the change makes some step of the spec fail."""
    return any(change.latest.is_error_check and change.counts_as is Outcome.VIOLATED for change in found.properties)


def without_doubtful_gains(found: Difference) -> Difference:
    """Return ``found`` with only the gains that it has earned. Its ``scopes`` stay as they are."""
    doubtful = _with_doubtful_gain(found)
    if not doubtful:
        return found
    properties = tuple(_without_gain(change) if change.name in doubtful else change for change in found.properties)
    found = replace(found, properties=properties)
    if found.counts is not None:
        found = replace(found, counts=_without_gains(found.counts, doubtful))
    if isinstance(found, DifferenceInRanges):
        found = replace(found, ranges=replace(found.ranges, tally=_without_gains(found.ranges.tally, doubtful)))
    return found


def _with_doubtful_gain(found: Difference) -> set[str]:
    """Return the properties that gain only in sets in which the change adds an error."""
    examples = found.counts.examples.values() if found.counts else ()
    parts = distinct_parts([*found.scopes, *examples]) or [found]
    beside_error = {name for part in parts if adds_an_error(part) for name in _with_gain(part)}
    earned = {name for part in parts if not adds_an_error(part) for name in _with_gain(part)}
    return beside_error - earned


def _with_gain(part: Difference) -> set[str]:
    """Return the properties that no longer fail in this set, or no longer in some run."""
    counted = {str(fact.subject) for fact in facts_of(part) if fact.kind in _GAINS}
    return counted | {change.name for change in part.properties if change.healed_run is not None}


def _without_gain(change: PropertyChange) -> PropertyChange:
    if change.change is Change.HEALED:
        return HiddenByError(**fields_of(change))
    if change.failures is None:
        return change
    trend = Trend.SAME if change.trend is Trend.BETTER else change.failures.trend
    return replace(change, failures=replace(change.failures, trend=trend, removed=None))


def _without_gains(tally: Tally, names: Collection[str]) -> Tally:
    """The sets in which one of these properties seemed to be fixed count as unknown."""
    gains = {Fact(kind, name) for kind in _GAINS for name in names}
    counts = Counter({fact: count for fact, count in tally.counts.items() if fact not in gains})
    for name in names:
        counts[Fact(FactKind.UNKNOWN, name)] += tally.count(FactKind.HEALED, name) - tally.count(FactKind.EMPTIED, name)
    examples = {fact: part for fact, part in tally.examples.items() if fact not in gains}
    return replace(tally, counts=counts, examples=examples)
