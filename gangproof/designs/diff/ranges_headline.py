"""The headline of ``diff`` with ranges, and its other sentences."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import replace

from gangproof.designs.diff import headline, ranges_counts
from gangproof.designs.verdict_text import advice_on_rule
from gangproof.output.document import Block
from model.difference.evidence import NO_EFFECT
from model.difference.facts import FactKind
from model.difference.over_ranges.result import DifferenceInRanges
from model.difference.property_change import Change, Trend
from model.difference.result import Difference
from model.results.covered import in_sets
from model.results.verdict import Outcome
from model.results.wording import elements, listed, listed_briefly


def label(found: DifferenceInRanges) -> str:
    """The first word of the headline. HOLDS would mislead if the change only avoids a fault."""
    is_avoided = found.ranges.of(FactKind.HOLLOW) or found.ranges.count(FactKind.FAULT_IN_DROPPED_SET)
    if found.outcome is Outcome.HOLDS and is_avoided:
        return "NO WORSE"
    is_partly_healed = found.outcome is Outcome.HOLDS and found.still_violated and _healed(found)
    return "BETTER" if is_partly_healed else headline.label(found)


def reason(found: DifferenceInRanges) -> str:
    """What the change fixes and breaks, and what makes that mean less."""
    first, *others = _finding(found)
    return headline.as_sentences([headline.with_assumption(first, found), *others, *_reservations(found)])


def extent(found: DifferenceInRanges) -> str:
    """A sentence on the sets that were compared."""
    covered = found.ranges.covered
    count = covered.share_searched
    accepted = " that are left" if covered.assumption else " that both specs accept"
    accepted = accepted if covered.rejected else ""
    sizes = listed([elements(size, sort) for sort, size in covered.sizes.items()])
    return f"This covers {count} of {covered.ranges_text}{accepted}{f', with {sizes}' if sizes else ''}."


def remarks(found: DifferenceInRanges) -> list[Block]:
    """The sentences below the table."""
    covered = found.ranges.covered
    # `extent` has told the sizes and the rejected sets, so only the excluded sets are news.
    covered = replace(covered, lengths={}, rejected=(covered.excluded and covered.excluded.sets) or 0)
    remarks: list[Block] = [
        *ranges_counts.remarks(found.ranges),
        *covered.remarks(is_unknown=found.outcome is Outcome.UNKNOWN),
    ]
    if covered.assumption and found.outcome is Outcome.HOLDS:
        remarks.append(advice_on_rule(found.machines[1]))
    return remarks


def lead_in(found: DifferenceInRanges, name: str) -> str:
    """The sentence before the run of the property ``name``."""
    change = found[name]
    part = found.part_with(change.latest)
    place = where(found, part)
    if part.place.is_newly_accepted:
        return f"{name} is violated {place}, which only the old spec rejects"
    if part[name].holds_only_as_restated:
        return f"The old definition of {name} is violated {place}"
    if change.loses_success:
        return f"{name} fails for certain where the old spec can succeed, {place}"
    if change.trend is Trend.WORSE:
        return f"{name} fails in a new way {place}"
    if change.failures and change.failures.added:
        return f"{name} fails in a run that the old spec lacks {place}"
    if change.is_still_violated:
        return f"{name} is still violated {place}"
    if change.new is not None and change.new.outcome is Outcome.VIOLATED:
        return f"{name} {'breaks' if change.change is Change.BROKE else 'is violated'} {place}"
    return f"{name} is not violated {place}"


def _finding(found: DifferenceInRanges) -> list[str]:
    gains = list(_gains(found))
    if found.outcome is Outcome.VIOLATED:
        finding = ", but ".join(" and ".join(phrases) for phrases in (gains, list(_losses(found))) if phrases)
    elif found.outcome is Outcome.HOLDS:
        finding = ", and ".join([*gains, headline.breaks_nothing(found)])
    else:
        return headline.finding(found, gains)
    return [f"the change {finding}", *headline.perhaps_worse(found), *headline.unhealed(found)]


def _gains(found: DifferenceInRanges) -> Iterator[str]:
    if found.ranges.ended_by:
        yield from [f"fixes {listed_briefly(_healed(found))} in some configurations"] if _healed(found) else []
        return
    if wholly := [name for name in _healed(found) if name in found.healed]:
        yield f"fixes {listed_briefly(wholly)}"
    if partly := [name for name in _healed(found) if name in found.still_violated]:
        yield f"fixes {listed_briefly(partly)} in some configurations"


def _losses(found: DifferenceInRanges) -> Iterator[str]:
    names = sorted((change.name for change in found.violations), key=found.is_secondary)
    if broken := [name for name in names if name not in (*found.added, *found.worse)]:
        yield f"breaks {listed_briefly(broken)}"
    if added := [name for name in names if name in found.added]:
        yield f"adds {listed_briefly(added)}, which is violated"
    if worse := [name for name in names if name in found.worse]:
        yield f"makes {listed_briefly(worse)} worse"


def _healed(found: DifferenceInRanges) -> list[str]:
    """The properties that hold in some set in which they were violated, and that still say what they said."""
    changes = found.ranges
    healed = Counter(changes.of(FactKind.HEALED)) - Counter(changes.of(FactKind.EMPTIED))
    return sorted((name for name in healed if name not in _healed_as_redefined(found)), key=found.is_secondary)


def _healed_as_redefined(found: DifferenceInRanges) -> list[str]:
    """The properties that may have healed only because they say less: their old statement was not checked."""
    return [
        name
        for name in found.ranges.of(FactKind.HEALED)
        if found.ranges.tally.example(name, FactKind.UNCHECKED) is not None
    ]


def _reservations(found: DifferenceInRanges) -> Iterator[str]:
    changes = found.ranges
    if changes.ended_by and found.outcome is Outcome.VIOLATED:
        yield f"The counts are incomplete, because the search stopped early: {changes.ended_by}"
    for name, why in changes.tally.unsettled.items():
        yield f"The effect on {name} is undecided, because {why}"
    for name, count in changes.of(FactKind.HOLLOW).items():
        why = "only because it is no longer tested" if changes.count(FactKind.EMPTIED, name) else headline.HOLLOW
        yield f"In {count:,} of {in_sets(changes.count(FactKind.HEALED, name))}, {name} now holds {why}"
    held = Counter(changes.of(FactKind.BECAME_VACUOUS)) - Counter(changes.of(FactKind.EMPTIED))
    if untested := [f"{name} in {in_sets(count)}" for name, count in held.items() if name not in found.became_vacuous]:
        yield f"After the change, no run tests {listed_briefly(untested)}"
    if names := _healed_as_redefined(found):
        yield f"The change redefines {listed_briefly(names)}, and gangproof could not check the old definition"
    if rejected := changes.only_old:
        faulty = changes.count(FactKind.FAULT_IN_DROPPED_SET)
        uncounted = f". The old spec fails in {faulty:,} of them, which do not count as fixed" if faulty else ""
        yield f"The new spec rejects {in_sets(rejected)} that the old one accepts{uncounted}"
    if found.has_unknown_bases:
        yield "The new spec rejects some configurations that the old one may accept. To count them, name both specs"
    if found.outcome is Outcome.VACUOUS and changes.only_new:
        yield "That is true where both specs accept the values. Elsewhere, gangproof searched only for violations"
    if found.outcome is Outcome.HOLDS and changes.covered.omitted_defaults:
        yield changes.covered.omitted_defaults
    if found.effect.is_none:
        yield NO_EFFECT
    if found.outcome is Outcome.HOLDS and found.new.caution:
        yield found.new.caution


def where(found: DifferenceInRanges, part: Difference) -> str:
    """The set of one of the ``scopes``, as in "at quota=2"."""
    return ranges_counts.place(found.ranges, part.point) if part.place.scope else ""
