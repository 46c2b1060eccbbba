"""Spends the budget of ``check --draws``, and keeps the best example of each violated property.

Two kinds of work take turns. Ordinary draws build the spec at each point, so they can change anything. Screens change
only tables, but are a hundred times cheaper for a scheduling cycle.

Some points have an *undeclared* value: a 0 or a switch that neither the defaults nor a scope has. The author may not
have meant it, so a violation there is reported, but does not count. The campaign ends at the first violation that
counts and has no missing actions, or else with its budget. That counts work and not time, so answers repeat.
"""

from __future__ import annotations

import itertools
from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, Literal

from model.draws import examples, screening
from model.draws.counterexamples import Found
from model.draws.nearby import nearby_points
from model.draws.search import WORK_TO_SHRINK, DrawnSearch, Shortcut, in_turns
from model.draws.search_cost import SearchCost, cost_to_build
from model.parameters.points import Point
from model.proof import Search
from model.verdict import MainProperty, PropertyVerdict, leading_violation

_FIRST_WORK: Final = 4.0
"""In units of `search_cost`, about seconds. It lets a few draws search a large spec at all."""
_WORK_PER_DRAW: Final = 0.12
"""A spec of one page needs about half of this, and a large one gets fewer draws."""
_COSTLY_DRAW: Final = 0.3
"""If a draw costs this much, screens get half of the work. They gain less for a cheaper spec, and so get less."""
_MAX_UNDECLARED: Final = 3
"""A headline has room for so many violations that do not count."""


@dataclass(frozen=True, slots=True)
class Fault:
    """``violation`` is one of those in ``found``, whose point has ``undeclared`` values in these parameters."""

    found: Found
    violation: PropertyVerdict
    undeclared: Sequence[str] = ()
    shortcut: Shortcut | None = None


class Campaign:
    """Looks for violations of the properties ``names``, or of all, at up to ``count`` built points."""

    def __init__(
        self, search: DrawnSearch, names: Container[str] | None, main: Sequence[MainProperty], count: int
    ) -> None:
        self._search: Final = search
        self._names: Final = names
        self._main: Final = main
        self._count: Final = count
        self._counted: Final[dict[str, Fault]] = {}
        self._undeclared: Final[dict[str, Fault]] = {}
        self.searched: Final[list[Search]] = []
        """The points that were built, and at which some states were searched."""
        self.screened = 0
        self.varied: Final[set[str]] = set()
        """The parameters that have another value than the given one at some searched or screened point."""
        self.ran_out_of: Literal["work", "sets"] | None = None

    def run(self) -> None:
        """Draw and screen. Raises OutOfTime, and keeps what it has found."""
        finder = self._search.finder
        work = _FIRST_WORK + _WORK_PER_DRAW * self._count
        end = max(work, finder.spent + work / 2)  # finding the space of a large spec must not take all of it
        cost = cost_to_build(self._search.machine) + SearchCost(self._search.machine).of(0, 0)
        share = min(1.0, cost / _COSTLY_DRAW)
        points = self._points()
        batches = screening.batches(self._search)
        drawing_work = screening_work = 0.0
        while len(self.searched) < self._count and not self._has_clear_fault():
            before = finder.spent
            if before >= end:
                self.ran_out_of = "work"
                return
            if screening_work < share * drawing_work and (batch := next(batches, None)) is not None:
                self._confirm(batch)
                screening_work += finder.spent - before
            elif (point := next(points, None)) is not None:
                self._draw(point)
                drawing_work += finder.spent - before
            else:
                self.ran_out_of = "sets"
                return

    def faults(self) -> tuple[Fault | None, list[Fault]]:
        """Shrink and return the leading fault that counts, if there is one, and those that need undeclared values."""
        if (counted := self._leading(self._counted.values())) is not None:
            # A 0 is likely to show the same fault again, but a flipped switch is another design.
            flipped = [fault for fault in self._undeclared.values() if self._is_one_switch(fault)]
            return self._shrunk(counted, WORK_TO_SHRINK), list(self._distinct(flipped))
        shrunk = list(self._distinct(self._undeclared.values()))
        # Shrinking may show that a fault does not need its undeclared value after all.
        needs_none = next((fault for fault in shrunk if not fault.undeclared), None)
        return needs_none, [fault for fault in shrunk if fault.undeclared]

    def _points(self) -> Iterator[Point]:
        """The flipped switches come first. Then two thirds are those that a proof draws too, mostly at other sizes."""
        usual, space = self._search.points, self._search.space
        undeclared = itertools.chain(examples.zeros(space), nearby_points(space, are_undeclared=True))
        yield from examples.flipped(space)
        yield from in_turns(usual, usual, nearby_points(space), usual, usual, undeclared)

    def _has_clear_fault(self) -> bool:
        return any(not fault.violation.missing_actions for fault in self._counted.values())

    def _draw(self, point: Point) -> None:
        for found in self._search_at(point):
            if found.search.states:
                self.searched.append(found.search)
                self.varied.update(found.search.parameters)

    def _confirm(self, batch: screening.Batch) -> None:
        """Count ``batch``, and check each suspect that would be a new finding."""
        self.screened += len(batch.screened)
        for point in batch.screened:
            self.varied.update(self._search.finder.changes(point))
        for suspect in batch.suspects:
            is_wanted = self._names is None or suspect.name in self._names
            is_known = suspect.name in self._search.machine.known_violations
            if is_wanted and not is_known and suspect.name not in self._best_at(suspect.point):
                self._search_at(suspect.point, suspect.shortcut)

    def _search_at(self, point: Point, shortcut: Shortcut | None = None) -> list[Found]:
        """Build and search ``point``, and keep each violation that is the first or a better example."""
        results = self._search.search(point, self._names)
        best = self._best_at(point)
        for found in results:
            for violation in found.violations:
                known = best.get(violation.name)
                if known is None or (known.violation.missing_actions and not violation.missing_actions):
                    best[violation.name] = Fault(found, violation, self._search.space.undeclared(point), shortcut)
        return results

    def _best_at(self, point: Point) -> dict[str, Fault]:
        return self._undeclared if self._search.space.undeclared(point) else self._counted

    def _distinct(self, faults: Iterable[Fault]) -> Iterator[Fault]:
        """Yield a few of ``faults``, shrunk, each with a property that the earlier points do not violate."""
        left = list(faults)
        for number in range(1, _MAX_UNDECLARED + 1):
            if (first := self._leading(left)) is None:
                return
            # One changed parameter is simple enough. With more, the fault may not need the undeclared one.
            is_simple = len(first.found.search.parameters) == 1
            fault = first if is_simple else self._shrunk(first, WORK_TO_SHRINK / number)
            yield fault
            left = [other for other in left if other.violation.name not in fault.found.violated]

    def _is_one_switch(self, fault: Fault) -> bool:
        changes = fault.found.search.parameters
        return len(changes) == 1 and changes.keys() <= self._search.space.switches.keys()

    def _leading(self, faults: Iterable[Fault]) -> Fault | None:
        by_name = {fault.violation.name: fault for fault in faults}
        first = leading_violation((fault.violation for fault in by_name.values()), main=self._main)
        return None if first is None else by_name[first.name]

    def _shrunk(self, fault: Fault, work: float) -> Fault:
        found = self._search.shrunk(fault.found, fault.violation, work, fault.shortcut)
        (violation,) = (own for own in found.violations if own.name == fault.violation.name)
        return Fault(found, violation, self._search.space.undeclared(found.point))
