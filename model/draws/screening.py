"""Chooses the points for a `Screen`: those at the sizes of a *base* that differ from it only in constant tables.

First each parameter changes alone. That shows which of its values change only tables, and mixtures of those join it. A
parameter that also changes a body gives false suspects, which the full build drops.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from model.draws import examples, uniform
from model.draws.faults import with_missing_actions
from model.draws.screen import MAX_POINTS, Screen, point_of
from model.draws.search import DrawnSearch, Shortcut, in_turns
from model.language import Machine, SpecError
from model.parameters.declarations import Declarations, Tables
from model.parameters.points import Point, value_of
from model.verdict import PropertyVerdict, Verdict, traced_violations

_MIN_POINTS: Final = 12
"""Fewer are not worth a program of their own. So many misses in a row also end a source of points."""
_MAX_ALONE: Final = 24
"""The values of one parameter."""
_MAX_WITH_ZEROS: Final = 4
_STATES_PER_BATCH: Final = 200_000
"""About a fifth of a second. A batch is planned for a quarter of these, because other values may give more states."""


@dataclass(frozen=True, slots=True)
class Suspect:
    """A search has seen the property ``name`` violated at ``point``. ``shortcut`` asks it about other points."""

    name: str
    point: Point
    shortcut: Shortcut | None = None


@dataclass(frozen=True, slots=True)
class Batch:
    """One search without full builds. It has covered ``count`` points, which vary the parameters ``varied``."""

    count: int = 0
    varied: Collection[str] = ()
    suspects: Sequence[Suspect] = ()


def at_other_bases(search: DrawnSearch) -> Iterator[Batch]:
    """Screen with each switch flipped, and with one more element of each sort. The bases take turns."""
    space = search.space
    larger = (space.point({size: value_of(size, space.given) + 1}) for size in space.sizes)
    return in_turns(*(at_base(search, base) for base in (*examples.flipped(space), *larger)))


def at_base(search: DrawnSearch, base: Point) -> Iterator[Batch]:
    """Yield the results of screens, until they find no new points.

    Points with a 0 get batches of their own, so that they cannot hide a fault that counts.
    """
    if (declared := search.declarations(base)) is None:
        return
    space = replace(search.space, given=base, switches={})
    singles, zeros = {}, {}
    for value in space.values:
        fitting = _with_tables(search, declared, uniform.alone(space, value))
        singles[value.name] = list(itertools.islice(fitting, _MAX_ALONE))
        fitting = _with_tables(search, declared, uniform.alone(space, value, with_zeros=True))
        zeros[value.name] = list(itertools.islice(fitting, _MAX_WITH_ZEROS))
    first = list(itertools.chain(*singles.values()))
    first_zeros = list(itertools.chain(*zeros.values()))
    if len(first) < _MIN_POINTS or (machine := search.built(base)) is None:
        return
    try:
        screen = _Compiled(search, base, declared, machine, first + first_zeros)
    except SpecError:
        return

    pools = {name: [base[name], *(point[name] for point, _ in found)] for name, found in singles.items()}
    wider = {name: [*pools[name], *(point[name] for point, _ in found)] for name, found in zeros.items()}
    mixed = _with_tables(search, declared, uniform.mixtures(space, pools))
    undeclared = _with_tables(search, declared, filter(space.undeclared, uniform.mixtures(space, wider)))
    counting = screen.batches(in_turns(iter(first), mixed))
    if first_zeros:
        yield from in_turns(counting, counting, counting, screen.batches(itertools.chain(first_zeros, undeclared)))
    yield from counting


def _with_tables(search: DrawnSearch, base: Declarations, points: Iterable[Point]) -> Iterator[tuple[Point, Tables]]:
    """The ``points`` with the layout of ``base`` and other tables. It ends after a long run of other points."""
    misses = 0
    for point in points:
        declared = search.declarations(point)
        if declared is not None and declared.layout == base.layout and declared.tables != base.tables:
            misses = 0
            yield point, declared.tables
        elif (misses := misses + 1) == _MIN_POINTS:
            return


class _Compiled:
    """The `Screen` of ``machine``, which is the spec at ``base``. It charges its work to ``search``."""

    def __init__(
        self,
        search: DrawnSearch,
        base: Point,
        declared: Declarations,
        machine: Machine,
        samples: Sequence[tuple[Point, Tables]],
    ) -> None:
        self._search: Final = search
        self._base: Final = base
        self._declared: Final = declared
        self._machine: Final = machine
        self._varied: Final = {name for point, _ in samples for name in point if point[name] != base[name]}
        self._screen: Final = Screen(machine, [tables for _, tables in samples])
        search.budget.spent += self._screen.cost.to_compile

    def batches(self, stream: Iterator[tuple[Point, Tables]]) -> Iterator[Batch]:
        """Search ``stream`` in batches, which get smaller once one is cut short."""
        base = self._searched([self._declared.tables], self._search.max_states).coverage
        size = max(1, min(MAX_POINTS, _STATES_PER_BATCH // (4 * base.distinct_states))) if base.complete else 0
        accepted = (pair for pair in stream if self._screen.accepts(pair[1]))
        while size and (batch := list(itertools.islice(accepted, size))):
            points, tables = zip(*batch, strict=True)
            verdict = self._searched(tables, _STATES_PER_BATCH)
            violations = traced_violations(verdict.properties)
            suspects = [Suspect(violation.name, points[point_of(violation)], self._ask) for violation in violations]
            if verdict.coverage.complete:
                varied = {name for point in points for name in self._search.finder.changes(point)}
                yield Batch(len(points), varied, suspects)
            else:
                yield Batch(suspects=suspects)
                size //= 2

    def _searched(self, points: Sequence[Tables], max_states: int) -> Verdict:
        budget = self._search.budget
        verdict = self._screen.search(points, max_states, time_limit=budget.deadline.left, stop=budget.deadline.stop)
        budget.spent += self._screen.cost.to_search(verdict.coverage.distinct_states, verdict.coverage.transitions)
        budget.deadline.check()
        return verdict

    def _ask(self, point: Point) -> tuple[PropertyVerdict, ...] | None:
        """The `Shortcut` of this screen."""
        if any(point[name] != value for name, value in self._base.items() if name not in self._varied):
            return None
        declared = self._search.declarations(point)
        if declared is None or declared.layout != self._declared.layout or not self._screen.accepts(declared.tables):
            return None
        verdict = self._searched([declared.tables], self._search.max_states)
        violations = traced_violations(verdict.properties)
        return with_missing_actions(violations, self._machine, verdict.coverage.fired, self._search.fired)
