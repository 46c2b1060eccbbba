"""The counts of ``diff`` with ranges, as a table and as sentences."""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterator
from typing import Final

from gangproof.runtime.english import counted
from model.difference.facts import Fact, FactKind
from model.difference.over_ranges.changes import RangeCounts
from model.difference.over_ranges.pair import other_than_defaults
from model.difference.result import Difference
from model.difference.tally import Tally
from model.parameters.points import Point
from model.results.covered import in_sets
from model.results.wording import format_values, listed

_USUAL_HEADINGS: Final = ("fixed", "broken", "still violated")
_VERBS: Final = {FactKind.HEALED: "no longer fails", FactKind.BROKE: "breaks", FactKind.WORSE: "gets worse"}


def property_table(changes: Tally) -> tuple[list[str], list[list[str]]]:
    """The headings, and a row for each property that has changed or is violated. No set is in two columns."""
    worse, perhaps_worse = Counter(changes.of(FactKind.WORSE)), Counter(changes.of(FactKind.PERHAPS_WORSE))
    counts = {
        "fixed": Counter(changes.of(FactKind.HEALED)) - Counter(changes.of(FactKind.EMPTIED)),
        "broken": Counter(changes.of(FactKind.BROKE)),
        "worse": worse,
        "perhaps worse": perhaps_worse,
        "still violated": Counter(changes.of(FactKind.STILL)) - worse - perhaps_worse,
        "became vacuous": Counter(changes.of(FactKind.BECAME_VACUOUS)),
        "unknown": Counter(changes.of(FactKind.UNKNOWN)),
    }
    headings = [heading for heading in counts if counts[heading] or heading in _USUAL_HEADINGS]
    names = dict.fromkeys(name for heading in headings for name in counts[heading])
    rows = [[name, *(f"{counts[heading][name]:,}" for heading in headings)] for name in names]
    return ["property", *headings], rows


def examples(tally: Tally, where: Callable[[Difference], str], *, told: Collection[Fact] = ()) -> Iterator[str]:
    """Yield a set for each way in which a property has changed, apart from the facts that are ``told`` with a run."""
    for kind, verb in _VERBS.items():
        for name in tally.of(kind):
            fact = Fact(kind, name)
            if fact in tally.examples and fact not in told:
                yield f"{name} {verb} {where(tally.examples[fact])}."


def place(changes: RangeCounts, point: Point) -> str:
    """The values of a set that differ from the defaults, as in "at quota=2"."""
    others = format_values(other_than_defaults(point, changes.defaults, tables=changes.covered.lengths))
    return f"at {others}" if others else "at the default values"


def remarks(changes: RangeCounts) -> Iterator[str]:
    """Yield a sentence for each limit of the ranges, and for each count that the table lacks."""
    for name, side in changes.one_sided.items():
        yield f"The range of {name} applies only to the {side} spec."
    if shared := [name for name, lengths in changes.covered.lengths.items() if max(lengths) == 1]:
        yield f"In each configuration, {listed(shared)} has one value for all. To vary them separately, give a list."
    for name, count in changes.of(FactKind.ONLY_AS_RESTATED).items():
        yield f"The change redefines {name}. In {in_sets(count)}, the new spec violates only the old definition."
    for name, count in changes.of(FactKind.ADDED).items():
        yield f"{name} is new, and is violated in {in_sets(count)}."
    for name, count in changes.of(FactKind.REMOVED).items():
        yield f"{name} is removed, and was violated in {in_sets(count)}."
    if rejection := changes.rejections.get(FactKind.ONLY_OLD):
        yield f"For example, only the new spec rejects {str(rejection).removesuffix('.')}."
    if count := changes.only_new:
        faults = [f"{name} in {violating:,}" for name, violating in changes.of(FactKind.FAULT_IN_ADDED_SET).items()]
        finding = f"Among them, it violates {listed(faults)}." if faults else "None of them has a fault."
        yield f"The new spec also accepts {in_sets(count)} that the old one rejects. {finding}"


def cost_in_sound_sets(changes: RangeCounts) -> Iterator[str]:
    """Yield the sentences on what the change does to the sets that had no fault."""
    sound, gains = changes.sound, changes.gains_run
    turned_away = changes.only_old - changes.count(FactKind.FAULT_IN_DROPPED_SET)
    if not (sound or turned_away):
        if not changes.ended_by:
            yield "The old spec fails in every configuration, so the change restricts none that worked."
        return
    sets = f"{in_sets(sound)} {'so far ' if changes.ended_by else ''}in which the old spec had no violation"
    if changes.loses_run or changes.ended_by or turned_away:
        removes = f"the change forbids some run in {changes.loses_run:,}"
        yield f"Of the {sets}{' and that both specs accept' if turned_away else ''}, {removes}."
    else:
        yield f"The change forbids no run in the {sets}."
    actions = defaultdict(list)
    for name, count in changes.loses_action.items():
        actions[count].append(name)
    for count in sorted(actions, reverse=True):
        yield f"In {count:,} of them, {listed(actions[count])} can no longer happen."
    if gains:
        yield f"In {gains:,} of them, the new spec allows a run that the old one does not."
    if (example := changes.tally.examples.get(Fact(FactKind.LOSES_RUN))) is not None:
        yield _lost_run(changes, example)
    if turned_away:
        yield f"The new spec rejects {in_sets(turned_away)} in which the old spec had no violation."


def _lost_run(changes: RangeCounts, example: Difference) -> str:
    """A figure says more than the last step of a run."""
    where = place(changes, example.point)
    for name, (before, after) in example.costs:
        if name in example.totals:
            continue
        if after and (before is None or after < before):
            earlier = "it had no limit" if before is None else f"the most was {before:,}"
            return f"For example, {where}, {name} happens at most {counted(after, 'time')}. Before, {earlier}."
    if example.only_old is not None and (run := example.only_old.trace) is not None and run.steps:
        return f"For example, {where}, a forbidden run ends with {run.steps[-1].call}."
    return f"For example, {where}, the new spec starts in another state."
