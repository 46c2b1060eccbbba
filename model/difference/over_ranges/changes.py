"""The counts of a change over some ranges, and the sentences that tell them."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Set
from dataclasses import dataclass, field
from typing import Final

from model.difference.over_ranges.facts import Fact, Kind
from model.difference.over_ranges.pair import other_than_defaults
from model.difference.over_ranges.plain import Example
from model.parameters.points import Point
from model.parameters.ranges.one_set import Rejection
from model.results.covered import Covered, in_sets
from model.results.wording import format_values, listed

OF_PROPERTIES: Final = (
    Kind.HEALED,
    Kind.BROKE,
    Kind.STILL,
    Kind.UNKNOWN,
    Kind.HOLLOW,
    Kind.ONLY_AS_RESTATED,
    Kind.ADDED,
    Kind.REMOVED,
    Kind.FAULT_IN_DROPPED_SET,
    Kind.FAULT_IN_ADDED_SET,
)
_HEADINGS: Final = {Kind.HEALED: "healed", Kind.BROKE: "broke", Kind.STILL: "still violated", Kind.UNKNOWN: "unknown"}


@dataclass(frozen=True, kw_only=True)
class Changes:
    """The number of sets with each fact. If a limit has ``ended_by`` the search, they are those that it has reached."""

    covered: Covered
    counts: Counter[Fact]
    ended_by: str | None
    examples: Mapping[Fact, Example] = field(repr=False, compare=False)
    rejections: Mapping[Kind | None, Rejection] = field(repr=False, compare=False)
    defaults: Point = field(repr=False, compare=False)
    varied: Set[str] = field(repr=False, compare=False)
    """The parameters with a range, and the derived defaults that follow them."""
    one_sided: Mapping[str, str] = field(repr=False, compare=False)
    """The parameters that have a range only in the "old" or the "new" spec."""

    def count(self, kind: Kind, subject: str = "") -> int:
        """The number of sets with this fact."""
        return self.counts[Fact(kind, subject)]

    def of(self, kind: Kind) -> dict[str, int]:
        """The number of sets for each property or action that has a fact of this ``kind``."""
        found = {str(fact.subject): count for fact, count in self.counts.items() if fact.kind is kind}
        return {name: found[name] for name in sorted(found) if name and found[name]}

    @property
    def changes(self) -> dict[str, dict[str, int]]:
        """For each property that is violated or unknown somewhere, the sets that ``healed``, ``broke``, and so on."""
        names = sorted({name for kind in OF_PROPERTIES for name in self.of(kind)})
        return {name: {kind.value: self.count(kind, name) for kind in OF_PROPERTIES} for name in names}

    @property
    def only_old(self) -> int:
        """The sets that only the old spec accepts."""
        return self.count(Kind.ONLY_OLD)

    @property
    def only_new(self) -> int:
        """The sets that only the new spec accepts."""
        return self.count(Kind.ONLY_NEW)

    @property
    def sound(self) -> int:
        """The sets that both specs accept, and in which the old one has no fault."""
        return self.count(Kind.SOUND)

    @property
    def loses_run(self) -> int:
        """The `sound` sets in which only the old spec allows some run."""
        return self.count(Kind.LOSES_RUN)

    @property
    def gains_run(self) -> int:
        """The `sound` sets in which only the new spec allows some run."""
        return self.count(Kind.GAINS_RUN)

    @property
    def loses_action(self) -> dict[str, int]:
        """For each action, the `sound` sets in which only the old spec can take it."""
        return self.of(Kind.LOSES_ACTION)

    @property
    def table(self) -> tuple[list[str], list[list[str]]]:
        """The headings, and a row for each property that both specs have, and that one violates or leaves unknown."""
        kinds = [kind for kind in _HEADINGS if kind is not Kind.UNKNOWN or self.of(kind)]
        names = dict.fromkeys(name for kind in kinds for name in self.of(kind))
        rows = [[name, *(f"{self.count(kind, name):,}" for kind in kinds)] for name in names]
        return ["property", *(_HEADINGS[kind] for kind in kinds)], rows

    def place(self, point: Point) -> str:
        """The values of a set that differ from the defaults, as in "at quota=2"."""
        others = format_values(other_than_defaults(point, self.defaults, tables=self.covered.lengths))
        return f"at {others}" if others else "at the default values"

    def remarks(self) -> Iterator[str]:
        """Yield a sentence for each limit of the ranges, and for each count that the table lacks."""
        for name, side in self.one_sided.items():
            yield f"The range of {name} applies only to the {side} spec."
        if shared := [name for name, lengths in self.covered.lengths.items() if max(lengths) == 1]:
            yield f"All elements share one value of {listed(shared)}."
        for name, count in self.of(Kind.ONLY_AS_RESTATED).items():
            yield f"{name} is restated. In {in_sets(count)}, the new spec violates only its old statement."
        for name, count in self.of(Kind.ADDED).items():
            yield f"{name} is new, and is violated in {in_sets(count)}."
        for name, count in self.of(Kind.REMOVED).items():
            yield f"{name} is removed, and was violated in {in_sets(count)}."
        if rejection := self.rejections.get(Kind.ONLY_OLD):
            yield f"For example, only the new spec rejects {str(rejection).removesuffix('.')}."
        if count := self.only_new:
            faults = [f"{name} in {violating:,}" for name, violating in self.of(Kind.FAULT_IN_ADDED_SET).items()]
            finding = f"Among them, it violates {listed(faults)}." if faults else "None of them has a fault."
            yield f"The new spec also accepts {in_sets(count)} that the old one rejects. {finding}"

    def cost(self) -> Iterator[str]:
        """Yield the sentences on what the change does to the sets that had no fault."""
        sound, gains = self.sound, self.gains_run
        turned_away = self.only_old - self.count(Kind.FAULT_IN_DROPPED_SET)
        if not (sound or turned_away):
            if not self.ended_by:
                yield "The old spec has a fault in every set, so there is no cost to count."
            return
        sets = f"{in_sets(sound)} {'so far ' if self.ended_by else ''}that had no fault"
        if self.loses_run or self.ended_by or turned_away:
            lose = f"{self.loses_run:,} {'loses' if self.loses_run == 1 else 'lose'} a run"
            yield f"Of the {sets}{' and that both specs accept' if turned_away else ''}, {lose}."
        else:
            yield f"It removes no run where nothing was wrong, in the {sets}."
        actions = defaultdict(list)
        for name, count in self.loses_action.items():
            actions[count].append(name)
        for count in sorted(actions, reverse=True):
            yield f"In {count:,}, {listed(actions[count])} can no longer happen."
        if gains:
            yield f"In {gains:,}, the new spec allows a run that the old one does not."
        example = self.examples.get(Fact(Kind.LOSES_RUN))
        if example and (lost := example.difference.only_old) and lost.trace:
            yield f"One lost run ends with {lost.trace.steps[-1].call}, {self.place(example.point)}."
        if turned_away:
            yield f"The new spec rejects {in_sets(turned_away)} that had no fault, and so removes every run there."
