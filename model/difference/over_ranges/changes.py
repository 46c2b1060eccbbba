"""The counts in the answer of a diff with ranges, as in ``gangproof diff old.py new.py quota=1..6``.

Such a diff judges a change at every *set* of parameter values. What the change does at one set is a collection of
facts, and a `Tally` counts the sets with each. `RangeCounts` names the counts that users ask for:

    found.ranges.changes["gangs_start"]   {"healed": 4, "broke": 1, "still": 0, ...}
    found.ranges.loses_run                2 sets in which the old spec was right, and the new one lacks a run

`columns` turns the facts of one set into its row of a table. Users read both, in Python and in JSON, so a name that
they have must stay. `model.difference.facts` explains each kind of fact.
"""

from collections.abc import Mapping, Set
from dataclasses import dataclass, field
from typing import Final

from model.difference.evidence import MostCalls
from model.difference.facts import Fact, FactKind
from model.difference.tally import Tally
from model.parameters.points import Point
from model.parameters.ranges.one_set import Rejection
from model.results.costs import size_of
from model.results.covered import Covered

_OF_PROPERTIES: Final = (
    FactKind.HEALED,
    FactKind.BROKE,
    FactKind.STILL,
    FactKind.WORSE,
    FactKind.PERHAPS_WORSE,
    FactKind.UNKNOWN,
    FactKind.BECAME_VACUOUS,
    FactKind.HOLLOW,
    FactKind.ONLY_AS_RESTATED,
    FactKind.ADDED,
    FactKind.REMOVED,
    FactKind.FAULT_IN_DROPPED_SET,
    FactKind.FAULT_IN_ADDED_SET,
)
"""The kinds that `RangeCounts.changes` has for each property."""
_CELL_TEXTS: Final = {
    FactKind.HOLDS: "holds",
    FactKind.VACUOUS: "vacuous",
    FactKind.UNKNOWN: "unknown",
    FactKind.REMOVED: "removed",
    FactKind.ADDED: "violated",
    FactKind.HEALED: "healed",
    FactKind.EMPTIED: "vacuous",
    FactKind.STILL: "still violated",
    FactKind.PERHAPS_WORSE: "perhaps worse",
    FactKind.WORSE: "worse",
    FactKind.BROKE: "broke",
}
"""What a row says of a property. If that has several of these facts, the last one counts."""


def columns(facts: Set[Fact]) -> dict[str, object]:
    """What became of each property at one set, and what the change costs there. No limit is infinity."""
    of_properties = {}
    for kind, text in _CELL_TEXTS.items():
        for name in _subjects(facts, kind):
            of_properties[name] = text
    totals: dict[str, float] = {}
    costs = [fact.cost for fact in facts if fact.kind is FactKind.TOTAL]
    for name, figures in sorted(costs, key=lambda cost: cost[0]):
        totals[f"{name}_before"] = size_of(figures.old)
        totals[f"{name}_after"] = size_of(figures.new)
    return {
        **dict(sorted(of_properties.items())),
        **totals,
        "old_had_fault": Fact(FactKind.SOUND) not in facts,
        "loses_run": Fact(FactKind.LOSES_RUN) in facts,
        "gains_run": Fact(FactKind.GAINS_RUN) in facts,
        "lost_actions": tuple(sorted(_subjects(facts, FactKind.LOSES_ACTION))),
    }


def _subjects(facts: Set[Fact], kind: FactKind) -> list[str]:
    return [str(fact.subject) for fact in facts if fact.kind is kind]


@dataclass(frozen=True, kw_only=True)
class RangeCounts:
    """The number of sets with each fact."""

    covered: Covered
    """The ranges, and how many of their sets were searched or rejected."""
    tally: Tally
    costed: int
    """The sets whose most calls are known. Unless those are all, they are the ones that were compared one by one."""
    ended_by: str | None
    """The limit that has ended the search, if any. The counts are then of the sets that it has reached."""
    rejections: Mapping[FactKind | None, Rejection] = field(repr=False, compare=False)
    """An example of a set that a spec rejects: by ONLY_OLD, by ONLY_NEW, and under None for one that both reject."""
    defaults: Point = field(repr=False, compare=False)
    """The default of each parameter with a range, unless the specs have different ones."""
    varied: Set[str] = field(repr=False, compare=False)
    """The parameters with a range, and the derived defaults that follow them."""
    one_sided: Mapping[str, str] = field(repr=False, compare=False)
    """The parameters that have a range only in the "old" or the "new" spec."""

    def count(self, kind: FactKind, subject: str = "") -> int:
        """The number of sets with this fact."""
        return self.tally.count(kind, subject)

    def of(self, kind: FactKind) -> dict[str, int]:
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
        return self.count(FactKind.ONLY_OLD)

    @property
    def only_new(self) -> int:
        """The sets that only the new spec accepts."""
        return self.count(FactKind.ONLY_NEW)

    @property
    def sound(self) -> int:
        """The sets that both specs accept, and in which the old one has no fault."""
        return self.count(FactKind.SOUND)

    @property
    def loses_run(self) -> int:
        """The `sound` sets in which only the old spec allows some run."""
        return self.count(FactKind.LOSES_RUN)

    @property
    def gains_run(self) -> int:
        """The `sound` sets in which only the new spec allows some run."""
        return self.count(FactKind.GAINS_RUN)

    @property
    def loses_action(self) -> dict[str, int]:
        """For each action, the `sound` sets in which only the old spec can take it."""
        return self.of(FactKind.LOSES_ACTION)

    def sets_like(self, action: str, figures: MostCalls) -> int | None:
        """The sets in which the most calls of ``action`` move the way that ``figures`` do, if all were counted."""
        if self.count(FactKind.COSTED) < self.covered.searched or self.ended_by:
            return None
        sets = 0
        for fact, count in self.tally.counts.items():
            if fact.kind is FactKind.CALLS:
                name, figures_there = fact.cost
                has_same_sign = figures_there.increase * figures.increase > 0
                if name == action and has_same_sign:
                    sets += count
        return sets
