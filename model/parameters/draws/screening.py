"""Chooses the sets for a `Screen`: those at the given sizes that differ from the given one only in constant tables.

A screen is ready several times sooner than the open box of `small_values`, so it gives the first red answer for a
scheduling cycle. It is also the only cheap way to vary a table that Python computes from a parameter.

First each parameter changes alone. That shows which of its values change only tables. Pairs and mixtures of those join
it. A parameter that also changes a body gives false suspects, which the full build drops.
"""

from __future__ import annotations

import functools
import itertools
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from model.language import SpecError
from model.parameters.building import COST_TO_CALL
from model.parameters.declarations import Declarations, Tables, declarations_at
from model.parameters.draws import uniform
from model.parameters.draws.screen import MAX_POINTS, Screen, point_of
from model.parameters.draws.search import DrawnSearch, in_turns
from model.parameters.draws.shrinking import restored
from model.parameters.points import Point
from model.results.verdict import Verdict, traced_violations

_MIN_SETS: Final = 12
"""Fewer are not worth a program of their own."""
_MAX_MISSES: Final = 12
"""So many sets in a row that change more than tables end a source of sets."""
_FIRST_ALONE: Final = 24
"""The values of one parameter from which pairs and mixtures are made."""
_STATES_PER_BATCH: Final = 200_000
"""About a fifth of a second. A batch is planned for a quarter of these, because other values may give more states."""


@dataclass(frozen=True, slots=True)
class Suspect:
    """A search has seen the property ``name`` violated at ``point``."""

    name: str
    point: Point


@dataclass(frozen=True, slots=True)
class Batch:
    """One search without full builds. It has covered ``count`` sets, which vary the parameters ``varied``."""

    count: int = 0
    varied: Collection[str] = ()
    suspects: Sequence[Suspect] = ()


def screened(search: DrawnSearch) -> Iterator[Batch]:
    """Yield the results of screens, until they find no new sets."""
    space = search.space
    if (base := declarations_at(search.finder.build, space.given)) is None:
        return

    alone = {value.name: _with_tables(search, base, uniform.alone(space, value)) for value in space.values}
    singles = {name: list(itertools.islice(source, _FIRST_ALONE)) for name, source in alone.items()}
    first = list(itertools.chain(*singles.values()))
    if len(first) < _MIN_SETS:
        return
    try:
        screen = Screen(search.machine, [tables for _, tables in first])
    except SpecError:
        return
    search.budget.spent += screen.cost.to_compile

    pools = {name: [space.given[name], *(point[name] for point, _ in found)] for name, found in singles.items()}
    mixed = _with_tables(search, base, uniform.mixtures(space, pools, len(pools)))
    pairs = _with_tables(search, base, uniform.mixtures(space, pools, 2)) if len(pools) > 2 else iter(())
    singly = itertools.chain(first, in_turns(*alone.values()))
    yield from _Batches(search, screen, base).of(in_turns(singly, mixed, pairs))


def _with_tables(search: DrawnSearch, base: Declarations, points: Iterable[Point]) -> Iterator[tuple[Point, Tables]]:
    """The ``points`` with the layout of ``base`` and other tables. It ends after a long run of other sets."""
    misses = 0
    for point in points:
        search.budget.spend(COST_TO_CALL)
        declared = declarations_at(search.finder.build, point)
        if declared is not None and declared.layout == base.layout and declared.tables != base.tables:
            misses = 0
            yield point, declared.tables
        elif (misses := misses + 1) == _MAX_MISSES:
            return


class _Batches:
    """Searches sets with the layout of ``base`` on ``screen``."""

    def __init__(self, search: DrawnSearch, screen: Screen, base: Declarations) -> None:
        self._search: Final = search
        self._screen: Final = screen
        self._base: Final = base
        self._reported: Final[set[str]] = set()

    def of(self, stream: Iterator[tuple[Point, Tables]]) -> Iterator[Batch]:
        """The batches get smaller once one is cut short."""
        given = self._searched([self._base.tables], self._search.max_states).coverage
        size = max(1, min(MAX_POINTS, _STATES_PER_BATCH // (4 * given.distinct_states))) if given.complete else 0
        accepted = (pair for pair in stream if self._screen.accepts(pair[1]))
        seen: set[tuple[object, ...]] = set()
        while size and (batch := list(itertools.islice(accepted, size))):
            points, tables = zip(*batch, strict=True)
            verdict = self._searched(tables, _STATES_PER_BATCH)
            violations = traced_violations(verdict.properties)
            suspects = [self._suspect(violation.name, points[point_of(violation)]) for violation in violations]
            if verdict.coverage.complete:
                new = {tuple(point.values()) for point in points} - seen
                seen |= new
                varied = {name for point in points for name in self._search.finder.changes(point)}
                yield Batch(len(new), varied, suspects)
            else:
                yield Batch(suspects=suspects)
                size //= 2

    def _suspect(self, name: str, point: Point) -> Suspect:
        """A mixture changes every parameter, and to undo that with full builds would take too long."""
        if name not in self._reported:
            self._reported.add(name)
            point = restored(self._search.space, point, functools.partial(self._violates, name))
        return Suspect(name, point)

    def _violates(self, name: str, point: Point) -> bool:
        declared = declarations_at(self._search.finder.build, point)
        if declared is None or declared.layout != self._base.layout or not self._screen.accepts(declared.tables):
            return False
        verdict = self._searched([declared.tables], self._search.max_states)
        return any(violation.name == name for violation in traced_violations(verdict.properties))

    def _searched(self, tables: Sequence[Tables], max_states: int) -> Verdict:
        budget = self._search.budget
        verdict = self._screen.search(tables, max_states, time_limit=budget.deadline.left, stop=budget.deadline.stop)
        budget.spend(self._screen.cost.to_search(verdict.coverage.distinct_states, verdict.coverage.transitions))
        return verdict
