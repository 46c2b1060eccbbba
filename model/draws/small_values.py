"""The box that ``check --draws`` chooses by itself: every small value at the given sizes.

A number goes from 1, or from 0 if the spec declares that, up to 3 or its greatest default. A position takes each value.
Sizes, switches, amounts such as ``percent=120``, and what Python reads keep their values. The draws first sample this
box, and at their end decide it, or else the largest part of it that their budget allows.
"""

from __future__ import annotations

import contextlib
import math
from collections.abc import Collection, Iterator, Sequence
from typing import Final

from model.drawn import SmallValues
from model.draws.screening import Batch, Suspect
from model.draws.search import DrawnSearch
from model.draws.space import MAX_COUNTED, Space, Value
from model.language.terms.properties import BUILT_IN
from model.parameters.budget import Budget, OutOfRoom, OutOfWork
from model.parameters.points import Point, value_of
from model.ranges.box import Box, parameter_of
from model.ranges.deciding import Decision
from model.ranges.findings import Findings, Summary
from model.ranges.opening import narrowed, open_box
from model.ranges.program import NeedsValues
from model.ranges.spot_checks import Differs, spot_check

_TOPS: Final = (3, 2)
"""Beyond 3, the diagrams of a real design rarely end."""
_TO_OPEN: Final = 8.0
"""In units of `parameters.cost`. A variation of a large design needs half of this."""
_PER_BATCH: Final = 0.3
_PER_SET: Final = 4.0
"""If one set costs more, the box is out of reach."""
_MAX_STATES: Final = 2_000_000


class SmallValueSearch:
    """Searches ``space`` for violations of the properties ``names``, or of all. It charges its work to ``search``."""

    def __init__(self, search: DrawnSearch, space: Space, names: Sequence[str]) -> None:
        self._search: Final = search
        self._names: Final = names
        self._space: Final = space
        self._budget: Final = Budget(search.budget.deadline, search.budget.tell, max_states=_MAX_STATES)
        self._values = [value for value in self._space.values if _is_small(self._space, value)]
        self._decisions: list[Decision] | None = None
        """None until the numbers are opened. It is empty if that has failed, or if the box is out of reach."""
        self._rejects_some = False
        self._reported: Final[set[str]] = set()
        self.decided: SmallValues | None = None
        """The largest box in which every set was searched."""
        self.doubt: str | None = None
        """A warning, if a spot check has failed."""

    @property
    def ranges(self) -> dict[str, str]:
        """The range of each parameter in the whole box, as on a command line."""
        return _ranges_of(self._box())

    @property
    def spent(self) -> float:
        """The work so far."""
        return self._budget.spent

    def from_zero(self) -> SmallValueSearch:
        """A new search, in which each number starts at 0."""
        return SmallValueSearch(self._search, self._space.widened(), self._names)

    def samples(self) -> Iterator[Batch]:
        """Yield the results of the explorer at random sets."""
        active = list(self._opened(_TO_OPEN))
        while active := [decision for decision in active if decision.can_sample]:
            for decision in active:
                sets = decision.findings.sets
                with self._working(_PER_BATCH + _PER_SET):
                    decision.sample(_PER_BATCH, ends_at_a_fault=False)
                if not self._decisions:
                    return
                yield self._batch(decision, decision.findings.sets - sets)

    def decide(self, work: float) -> Iterator[Batch]:
        """Decide what ``work`` allows, and yield the violations that this meets."""
        end = self.spent + work
        decisions = self._opened(min(work, _TO_OPEN))
        work = end - self.spent
        with self._working(work):
            for decision in decisions:
                decision.sample(_PER_BATCH)
        if not self._decisions:
            return
        whole = self._box()
        cost_per_set = sum(decision.cost_per_set for decision in decisions)
        # First the largest part that the explorer is sure to finish, and then the whole box, mostly with diagrams.
        if sum(decision.work_to_list for decision in decisions) > work / 2:
            parts = (self._box(top) for top in _TOPS)
            if part := next((box for box in parts if box.count * cost_per_set <= work / 2), None):
                yield from self._decide([decision.within(part) for decision in decisions], part, end)
        if self.decided is None or self.decided.top < max(_TOPS):
            yield from self._decide(decisions, whole, end)

    def _decide(self, decisions: Sequence[Decision], box: Box, end: float) -> Iterator[Batch]:
        is_checked = False
        with self._working(end - self.spent, ends_all=False):
            for decision in decisions:
                decision.run(counts_faults=False)
            is_checked = all(decision.findings.is_complete for decision in decisions)
        yield from (self._batch(decision, 0) for decision in decisions)
        sets = sum(decision.findings.sets for decision in decisions)
        counts = [values for number, values in box.ranges.items() if not self._value_of(number).positions_in]
        if not (is_checked and sets and counts):  # positions alone are no "values from 1 to 3"
            return
        try:
            if sets != box.count and not self._rejects_some:
                raise Differs(box.point(box.centre))
            for decision in decisions:
                spot_check(decision.opened, box, decision.findings, self._plain_summary)
        except Differs as difference:
            self.doubt = f"small values are not covered, because {difference}"
            return
        except OutOfRoom:
            return
        violated = (name for each in decisions for name in (*each.findings.witnesses, *each.findings.undecided))
        self.decided = SmallValues(
            ranges=_ranges_of(box),
            least=max(values[0] for values in counts),
            top=min(values[-1] for values in counts),
            sets=sets,
            rejected=box.count - sets,
            fixed=self._fixed_numbers(),
            derived=self._space.derived,
            violated=tuple(dict.fromkeys(violated)),
        )

    def _opened(self, work: float) -> list[Decision]:
        """A search of each program. A parameter that is in the way keeps its value."""
        if self._decisions is None:
            self._decisions = []
            build = self._search.finder.build
            with self._working(work):
                while (box := self._box()).count > 1:
                    try:
                        found = open_box(build, box, self._budget, self._names)
                    except NeedsValues as needs:
                        in_the_way = narrowed(needs, build, box, self._budget).parameters
                        self._values = [value for value in self._values if value.name not in in_the_way]
                        continue
                    self._decisions = [Decision(program, box, self._budget, Findings()) for program in found.programs]
                    self._rejects_some = found.rejects_some
                    break
        return self._decisions

    @contextlib.contextmanager
    def _working(self, work: float, *, ends_all: bool = True) -> Iterator[None]:
        """Leave the block at a limit. That ``ends_all`` searches, because none can go on from there."""
        before = self.spent
        try:
            with self._budget.limited_to(work):
                yield
        except (OutOfWork, OutOfRoom):
            if ends_all:
                self._decisions = []
        finally:
            self._search.budget.spent += self.spent - before

    def _box(self, top: int | None = None) -> Box:
        """Up to ``top``, or else the whole box."""
        space = self._space
        parameters: dict[str, range | tuple[range, ...]] = {}
        for value in self._values:
            values = range(value.least, (top or max(*_TOPS, space.greatest(value.name))) + 1)
            if value.positions_in:
                values = range(value_of(value.positions_in, space.given))
            parameters[value.name] = (values,) * value_of(value.length, space.given) if value.length else values
        return Box.of(space.given, parameters, space.given)

    def _value_of(self, number: str) -> Value:
        return next(value for value in self._values if value.name == parameter_of(number))

    def _fixed_numbers(self) -> dict[str, object]:
        space = self._space
        others = [value.name for value in space.values if value not in self._values]
        return {name: space.given[name] for name in (*others, *space.off, *space.kept)}

    def _batch(self, decision: Decision, count: int) -> Batch:
        box, widened = decision.opened.box, self._space.widened()
        witnesses = decision.findings.witnesses
        if not self._reported.issuperset(witnesses):
            self._reported.update(witnesses)
            with self._working(math.inf):
                decision.move_nearer()
        suspects = [Suspect(name, widened.point(box.point(numbers))) for name, numbers in witnesses.items()]
        return Batch(count, [value.name for value in self._values], suspects)

    def _plain_summary(self, values: Point) -> Summary | None:
        search, point = self._search, {**self._space.given, **values}
        if (machine := search.built(point)) is None:
            return None
        names: Collection[str] = (
            machine.with_parts(self._names) if self._names else [p.name for p in machine.properties]
        )
        found = next(search.finder.visit(machine, point, [*names, *BUILT_IN], _MAX_STATES))
        if not found.search.is_complete:
            raise OutOfRoom
        return Summary(found.search.states, frozenset(found.violated), frozenset())


def _is_small(space: Space, value: Value) -> bool:
    return bool(value.positions_in) or (value.least >= -MAX_COUNTED and space.greatest(value.name) <= MAX_COUNTED)


def _ranges_of(box: Box) -> dict[str, str]:
    return {parameter_of(number): f"{values[0]}..{values[-1]}" for number, values in box.ranges.items()}
