"""Chooses the points for a `Screen`: those around a *base* that differ from it only in constant tables.

The bases are the given point, that point with each switch flipped, and with one more element of each sort. Each is
compiled once, and they take turns.
"""

from __future__ import annotations

import functools
import itertools
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from model.draws import examples
from model.draws.declarations import Declarations, Tables, declarations_of
from model.draws.faults import with_missing_actions
from model.draws.nearby import nearby_points
from model.draws.screen import MAX_POINTS, Screen, point_of
from model.draws.search import DrawnSearch, Shortcut, in_turns
from model.draws.space import Space, Value
from model.language import Machine, SpecError
from model.language.printing.describe import describe_parts
from model.parameters.points import Point, value_of
from model.parameters.tuples import items_of
from model.verdict import PropertyVerdict, Verdict, traced_violations

_MIN_POINTS: Final = 24
"""Fewer are not worth a program of their own, and the ordinary draws reach them."""
_SAMPLES: Final = 48
"""So many points are drawn before compiling, to learn the range of each table."""
_STATES_PER_BATCH: Final = 200_000
"""About a fifth of a second. A batch is planned for a quarter of these, because other values may give more states."""


@dataclass(frozen=True, slots=True)
class Suspect:
    """A screen has seen the property ``name`` violated at ``point``. ``shortcut`` asks that screen about others."""

    name: str
    point: Point
    shortcut: Shortcut


@dataclass(frozen=True, slots=True)
class Batch:
    """One search of a screen. ``screened`` has its points, unless it was cut short."""

    screened: Sequence[Point]
    suspects: Sequence[Suspect] = ()


def batches(search: DrawnSearch) -> Iterator[Batch]:
    """Yield the results of screens, until they find no new points."""
    space = replace(search.space, values=_table_values(search), switches={})
    if not space.values:
        return
    larger = (space.point({size: value_of(size, space.given) + 1}) for size in space.sizes)
    others = (_around(search, replace(space, given=base)) for base in (*examples.flipped(search.space), *larger))
    given = _around(search, space)
    yield from in_turns(given, given, *others)


def _table_values(search: DrawnSearch) -> tuple[Value, ...]:
    """The values that seem to change nothing but tables. One full build usually confirms them all."""
    space = search.space
    declared = search.declarations(space.given)
    if declared is None:
        return ()
    changes = {value: other for value in space.values if (other := _other_tables(search, declared, value))}
    together = space.point({value.name: point[value.name] for value, point in changes.items()})
    if not changes or _differs_only_in_tables(search, declared.tables, together):
        return tuple(changes)
    return tuple(value for value, point in changes.items() if _differs_only_in_tables(search, declared.tables, point))


def _other_tables(search: DrawnSearch, declared: Declarations, value: Value) -> Point | None:
    """A point with another ``value``, other tables and the same layout.

    A far higher number comes first, because it is likeliest to cross a threshold in Python code. A spec may reject it,
    or size a range by the greatest item, so nearer ones follow.
    """
    greatest, least = search.space.greatest(value.name), min(items_of(search.space.given[value.name]))
    for number in (2 * greatest + 1, greatest + 1, greatest, least - 1):
        point = search.space.point({value.name: number})
        other = search.declarations(point)
        if other is not None and other.layout == declared.layout and other.tables != declared.tables:
            return point
    return None


def _differs_only_in_tables(search: DrawnSearch, tables: Collection[str], point: Point) -> bool:
    def rest(machine: Machine) -> object:
        declared = declarations_of(machine)
        later = {name: entries for name, entries in declared.tables.items() if name not in tables}
        return declared.layout, later, describe_parts(machine)

    other = search.built(point)
    return other is not None and rest(other) == rest(search.machine)


def _around(search: DrawnSearch, space: Space) -> Iterator[Batch]:
    """Screen the neighbours of ``space.given``.

    Those with a 0 get batches of their own, so that they cannot hide a fault that counts.
    """
    if (declared := search.declarations(space.given)) is None:
        return
    drawn = (nearby_points(space), nearby_points(space, are_undeclared=True))
    sources = [_with_tables(search, declared, points) for points in drawn]
    samples = [list(itertools.islice(source, _SAMPLES)) for source in sources]
    if sum(map(len, samples)) < _MIN_POINTS or (machine := search.built(space.given)) is None:
        return
    try:
        screen = _Compiled(search, space, declared, machine, [tables for sample in samples for _, tables in sample])
    except SpecError:
        return
    base = screen.search([declared.tables], search.max_states).coverage
    if not base.complete:
        return
    size = max(1, min(MAX_POINTS, _STATES_PER_BATCH // (4 * base.distinct_states)))
    streams = map(itertools.chain, samples, sources)
    yield from in_turns(*(screen.batches(stream, size) for stream in streams))


def _with_tables(search: DrawnSearch, base: Declarations, points: Iterator[Point]) -> Iterator[tuple[Point, Tables]]:
    """The ``points`` that the spec accepts with the layout of ``base``. It ends after a long run of others."""
    misses = 0
    for point in points:
        declared = search.declarations(point)
        if declared is not None and declared.layout == base.layout:
            misses = 0
            yield point, declared.tables
        elif (misses := misses + 1) == _MIN_POINTS:
            return


class _Compiled:
    """The `Screen` of ``machine``, which is the spec at ``space.given``. It charges its work to ``search``."""

    def __init__(
        self, search: DrawnSearch, space: Space, declared: Declarations, machine: Machine, samples: Sequence[Tables]
    ) -> None:
        self._search: Final = search
        self._space: Final = space
        self._layout: Final = declared.layout
        self._machine: Final = machine
        self._screen: Final = Screen(machine, samples)
        search.finder.spent += self._screen.cost.to_compile

    def search(self, points: Sequence[Tables], max_states: int) -> Verdict:
        finder = self._search.finder
        verdict = self._screen.search(points, max_states, time_limit=finder.deadline.left, stop=finder.deadline.stop)
        finder.spent += self._screen.cost.to_search(verdict.coverage.distinct_states, verdict.coverage.transitions)
        finder.deadline.check()
        return verdict

    def batches(self, stream: Iterator[tuple[Point, Tables]], size: int) -> Iterator[Batch]:
        """Search ``stream`` in batches of ``size``, or in smaller ones once one is cut short."""
        accepted = (pair for pair in stream if self._screen.accepts(pair[1]))
        while size and (batch := list(itertools.islice(accepted, size))):
            points, tables = zip(*batch, strict=True)
            verdict = self.search(tables, _STATES_PER_BATCH)
            violations = traced_violations(verdict.properties)
            suspects = [Suspect(violation.name, points[point_of(violation)], self._ask) for violation in violations]
            yield Batch(points if verdict.coverage.complete else (), suspects)
            if not verdict.coverage.complete:
                size //= 2

    def _ask(self, point: Point) -> tuple[PropertyVerdict, ...] | None:
        """The `Shortcut` of this screen."""
        if any(point[name] != value for name, value in self._space.given.items() if name not in self._table_names):
            return None
        declared = self._search.declarations(point)
        if declared is None or declared.layout != self._layout or not self._screen.accepts(declared.tables):
            return None
        verdict = self.search([declared.tables], self._search.max_states)
        violations = traced_violations(verdict.properties)
        return with_missing_actions(violations, self._machine, verdict.coverage.fired, self._search.fired)

    @functools.cached_property
    def _table_names(self) -> set[str]:
        return {value.name for value in self._space.values}
