"""The counts of a change over some ranges, and the sentences that tell them."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field
from typing import Final

from gangproof.output.text import counted
from model.difference.facts import Fact, Kind
from model.difference.over_ranges.pair import other_than_defaults
from model.difference.result import Difference, MostCalls
from model.difference.tally import Tally
from model.parameters.points import Point
from model.parameters.ranges.one_set import Rejection
from model.results.covered import Covered, in_sets
from model.results.wording import format_values, listed

_OF_PROPERTIES: Final = (
    Kind.HEALED,
    Kind.BROKE,
    Kind.STILL,
    Kind.WORSE,
    Kind.PERHAPS_WORSE,
    Kind.UNKNOWN,
    Kind.BECAME_VACUOUS,
    Kind.HOLLOW,
    Kind.ONLY_AS_RESTATED,
    Kind.ADDED,
    Kind.REMOVED,
    Kind.FAULT_IN_DROPPED_SET,
    Kind.FAULT_IN_ADDED_SET,
)
_WORDS: Final = {
    Kind.HOLDS: "holds",
    Kind.VACUOUS: "vacuous",
    Kind.UNKNOWN: "unknown",
    Kind.REMOVED: "removed",
    Kind.ADDED: "violated",
    Kind.HEALED: "healed",
    Kind.EMPTIED: "vacuous",
    Kind.STILL: "still violated",
    Kind.PERHAPS_WORSE: "perhaps worse",
    Kind.WORSE: "worse",
    Kind.BROKE: "broke",
}
"""For a row. If a property has several facts, the last one counts."""
FIGURES: Final = ("in one run, at most", "before", "after", "where")
_MAX_FIGURES: Final = 3
"""The actions of a loop change together, and the first tells most. ``--json`` has all."""
_USUAL_HEADINGS: Final = ("healed", "broke", "still violated")


def columns(facts: Set[Fact]) -> dict[str, object]:
    """What became of each property at one set, and what the change costs there."""
    words = {str(fact.subject): word for kind, word in _WORDS.items() for fact in facts if fact.kind is kind}
    return {
        **dict(sorted(words.items())),
        "old_had_fault": Fact(Kind.SOUND) not in facts,
        "loses_run": Fact(Kind.LOSES_RUN) in facts,
        "gains_run": Fact(Kind.GAINS_RUN) in facts,
        "lost_actions": tuple(sorted(str(fact.subject) for fact in facts if fact.kind is Kind.LOSES_ACTION)),
    }


@dataclass(frozen=True, kw_only=True)
class Changes:
    """The number of sets with each fact. If a limit has ``ended_by`` the search, they are those that it has reached."""

    covered: Covered
    tally: Tally
    costed: int
    """The sets whose most calls are known. Unless those are all, they are the ones that were compared plainly."""
    ended_by: str | None
    rejections: Mapping[Kind | None, Rejection] = field(repr=False, compare=False)
    defaults: Point = field(repr=False, compare=False)
    varied: Set[str] = field(repr=False, compare=False)
    """The parameters with a range, and the derived defaults that follow them."""
    one_sided: Mapping[str, str] = field(repr=False, compare=False)
    """The parameters that have a range only in the "old" or the "new" spec."""

    def count(self, kind: Kind, subject: str = "") -> int:
        """The number of sets with this fact."""
        return self.tally.count(kind, subject)

    def of(self, kind: Kind) -> dict[str, int]:
        """The number of sets for each property or action that has a fact of this ``kind``."""
        return self.tally.of(kind)

    @property
    def changes(self) -> dict[str, dict[str, int]]:
        """For each property that has changed or is violated somewhere, the sets that ``healed``, and so on."""
        names = sorted({name for kind in _OF_PROPERTIES for name in self.of(kind)})
        return {name: {kind.value: self.count(kind, name) for kind in _OF_PROPERTIES} for name in names}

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
        """The headings, and a row for each property that has changed or is violated. No set is in two columns."""
        worse, perhaps_worse = Counter(self.of(Kind.WORSE)), Counter(self.of(Kind.PERHAPS_WORSE))
        counts = {
            "healed": Counter(self.of(Kind.HEALED)) - Counter(self.of(Kind.EMPTIED)),
            "broke": Counter(self.of(Kind.BROKE)),
            "worse": worse,
            "perhaps worse": perhaps_worse,
            "still violated": Counter(self.of(Kind.STILL)) - worse - perhaps_worse,
            "became vacuous": Counter(self.of(Kind.BECAME_VACUOUS)),
            "unknown": Counter(self.of(Kind.UNKNOWN)),
        }
        headings = [heading for heading in counts if counts[heading] or heading in _USUAL_HEADINGS]
        names = dict.fromkeys(name for heading in headings for name in counts[heading])
        rows = [[name, *(f"{counts[heading][name]:,}" for heading in headings)] for name in names]
        return ["property", *headings], rows

    @property
    def extent_of_figures(self) -> str:
        """The sentence above the `figures`."""
        if self.costed == self.covered.searched and not self.ended_by:
            return f"The greatest changes in {self.covered.share_searched}:"
        return f"The greatest changes in the {in_sets(self.costed)} that had a diff of their own:"

    def figures(self, costs: Sequence[tuple[str, MostCalls]]) -> list[list[str]]:
        """The rows under the headings `FIGURES`, for the first of the ``costs``, and for the first that rises."""
        rising = [cost for cost in costs if cost[1].increase > 0]
        rows = []
        for action, most in dict.fromkeys([*costs[:_MAX_FIGURES], *rising[:1]]):
            where = self.place(self.place_of(action, most))
            if (sets := self.sets_like(action, most)) is not None:
                where += f"; {'rises' if most.increase > 0 else 'falls'} in {in_sets(sets)}"
            rows.append([action, *("no limit" if calls is None else f"{calls:,}" for calls in most), where])
        return rows

    def place_of(self, action: str, figures: MostCalls) -> Point:
        """The nearest set in which ``action`` has these most calls."""
        return self.tally.examples[Fact(Kind.CALLS, (action, figures))].point

    def sets_like(self, action: str, figures: MostCalls) -> int | None:
        """The sets in which the most calls of ``action`` move in the same direction, if they were counted."""
        if self.count(Kind.COSTED) < self.covered.searched or self.ended_by:
            return None
        costs = ((fact.cost, count) for fact, count in self.tally.counts.items() if fact.kind is Kind.CALLS)
        return sum(count for (name, own), count in costs if name == action and own.increase * figures.increase > 0)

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
        if (example := self.tally.examples.get(Fact(Kind.LOSES_RUN))) is not None:
            yield self._lost_run(example)
        if turned_away:
            yield f"The new spec rejects {in_sets(turned_away)} that had no fault, and so removes every run there."

    def _lost_run(self, example: Difference) -> str:
        """A figure says more than the last step of a run."""
        place = self.place(example.point)
        for name, (before, after) in example.costs:
            if after and (before is None or after < before):
                earlier = "had no limit" if before is None else f"was {before:,}"
                return f"For example, {place}, {name} happens at most {counted(after, 'time')}; that {earlier}."
        steps = example.only_old.trace.steps if example.only_old and example.only_old.trace else ()
        return f"One lost run {f'ends with {steps[-1].call}' if steps else 'has another initial state'}, {place}."
