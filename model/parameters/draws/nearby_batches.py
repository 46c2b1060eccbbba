"""Covers a hundred sets for the price of one build, around one nearby set after another.

A build takes far longer than the search of a small set. But many sets differ only in constant tables, and one compiled
`BatchSearch` can search those together. Suppose that ``size`` and ``priority`` fill tables, and ``slots`` is in a
guard:

    centre      size=1,2,1,1 priority=0,1,0,0 slots=2       built in full
    in a batch  size=2,2,1,1 priority=0,1,0,2 slots=2       only the tables are computed, also if Python does that
                size=1,1,2,1 priority=1,0,0,1 slots=2       ...

The first centre is the given set. The others come from `nearby`, so most have one more element, or other ``slots``.
For a change, the old spec is searched at the same sets, and the two searches are compared.

A parameter that changes a table may also change a body, which a `BatchSearch` does not notice. So it can miss a fault,
and what it finds is only a suspect.

A worker process may compute the batches ahead of time, so they must not depend on what the draws have found.
"""

import functools
import itertools
import operator
from collections.abc import Container, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import Final, NamedTuple

from gangproof.runtime.deadline import OutOfBudget
from model.explore import Exploration
from model.language import Machine, SpecError
from model.parameters.building import COST_TO_CALL
from model.parameters.declarations import Declarations, Tables, declarations_at
from model.parameters.draws.batch_search import MAX_POINTS, BatchSearch, point_of
from model.parameters.draws.batches import Batch, Suspect
from model.parameters.draws.nearby import distinct, nearby_sets, redrawn
from model.parameters.draws.search import DrawnSearch
from model.parameters.draws.shrinking import restored
from model.parameters.draws.space import Value
from model.parameters.points import Point, key_of, sizes_of
from model.results.leading import traced_violations

_MIN_SETS: Final = 6
"""Fewer are not worth a program of their own."""
_MAX_MISSES: Final = 6
"""After so many centres in a row without a whole batch, the spec has no tables to vary, or is too large."""
_MAX_SKIPPED: Final = 400
"""About a second for centres that the spec rejects, or that are too large."""
_TRIES_PER_PARAMETER: Final = 8
"""To learn whether a parameter changes only tables."""
_TRIES_PER_BATCH: Final = 4 * MAX_POINTS
"""Many draws repeat a set, or change the range of a variable."""
_STATES_PER_BATCH: Final = 200_000
"""About a fifth of a second. A batch is planned for half of these, because other values may give more states."""
_FIRST_SETS: Final = 24
"""So many show the range of each table. More are drawn only if they fit in the batch, as each calls the spec."""
_PILOT_SETS: Final = 4
"""A search of so many tells how many sets fit in a batch."""
_COST_TO_COMPARE: Final = 10
"""To compare the failing runs of two specs costs about so many times as much for each step as a search does."""


class _Neighbour(NamedTuple):
    point: Point
    tables: Tables


def nearby_batches(search: DrawnSearch, names: Container[str] | None = None) -> Iterator[Batch]:
    """Yield a batch around the given set, and then around each nearby set. Only ``names`` count, if they are given."""
    batches = _NearbyBatches(search, names)
    misses = skipped = 0
    for centre in itertools.chain([search.space.given], nearby_sets(search.space, batches.random)):
        search.budget.spend(COST_TO_CALL)
        declared = declarations_at(search.finder.build, centre)
        if declared is None or batches.is_too_large(declared.sizes):
            skipped += 1
            if skipped == _MAX_SKIPPED:
                return
            continue
        batch = batches.batch_around(_Centre(search, centre, declared))
        yield batch
        misses = 0 if batch.count else misses + 1
        if misses == _MAX_MISSES:
            return


class _Centre:
    """The set ``point``, at which the spec has ``declared`` its sorts, variables and tables."""

    def __init__(self, search: DrawnSearch, point: Point, declared: Declarations) -> None:
        self._search: Final = search
        self._layout: Final = declared.layout
        self.point: Final = point
        self.tables: Final = declared.tables
        self.sizes: Final = declared.sizes

    def tables_at(self, point: Point) -> Tables | None:
        """The tables at ``point``, or None if the spec rejects it, or declares anything else differently there."""
        self._search.budget.spend(COST_TO_CALL / 2)
        declared = declarations_at(self._search.finder.build, point)
        return declared.tables if declared and declared.layout == self._layout else None

    def neighbours(self, values: Sequence[Value], tries: int, random: Random) -> Iterator[_Neighbour]:
        """Yield sets with other numbers in ``values``, which differ from the centre in tables."""
        drawn = (redrawn(self._search.space, self.point, values, random) for _ in range(tries))
        for point in distinct(drawn):
            tables = self.tables_at(point)
            if tables is not None and tables != self.tables:
                yield _Neighbour(point, tables)


class _NearbyBatches:
    """Searches one batch after another, and no set twice."""

    def __init__(self, search: DrawnSearch, names: Container[str] | None) -> None:
        self._search: Final = search
        self._names: Final = names
        self.random: Final = Random(0)
        self._covered: Final[set[tuple[object, ...]]] = set()
        self._simplified: Final[set[str]] = set()
        """The properties that have had a suspect. Only the first is worth simplifying."""
        self._too_large: Final[list[Sequence[int]]] = []
        """The sizes at which even a few sets had too many states for a batch."""

    def is_too_large(self, sizes: Sequence[int]) -> bool:
        """Whether a batch has failed with at most so many elements of each sort."""
        return any(all(map(operator.ge, sizes, failed, strict=False)) for failed in self._too_large)

    def batch_around(self, centre: _Centre) -> Batch:
        """Search ``centre``, and as many new sets around it as fit in a batch."""
        in_tables = [
            value
            for value in self._search.space.values
            if any(centre.neighbours([value], _TRIES_PER_PARAMETER, self.random))
        ]
        drawn = centre.neighbours(in_tables, _TRIES_PER_BATCH, self.random)
        candidates = itertools.chain([_Neighbour(centre.point, centre.tables)], drawn)
        new = (candidate for candidate in candidates if key_of(candidate.point) not in self._covered)
        first = list(itertools.islice(new, _FIRST_SETS))
        machine = self._search.built(centre.point) if len(first) >= _MIN_SETS else None
        if machine is None:
            return Batch()
        try:
            batch_search = self._compiled(machine, first)
            accepted = itertools.chain(first, (other for other in new if batch_search.accepts(other.tables)))
            return self._batch(centre, machine, batch_search, accepted, in_tables)
        except SpecError:  # with its tables as variables, the machine is too large, or may overflow
            return Batch()

    def _batch(
        self,
        centre: _Centre,
        machine: Machine,
        batch_search: BatchSearch,
        drawn: Iterator[_Neighbour],
        in_tables: Sequence[Value],
    ) -> Batch:
        sets = list(itertools.islice(drawn, _PILOT_SETS))
        explored = self._explored(batch_search, sets)
        if not explored.verdict.coverage.complete:
            self._too_large.append(centre.sizes)
        fitting = _PILOT_SETS * (_STATES_PER_BATCH // 2) // max(1, explored.verdict.coverage.distinct_states)
        if fitting > _PILOT_SETS:
            sets += itertools.islice(drawn, min(fitting, MAX_POINTS) - _PILOT_SETS)
            explored = self._explored(batch_search, sets)

        violations = traced_violations(explored.verdict.properties)
        found = [Suspect(own.name, sets[point_of(own.trace)].point) for own in violations if own.trace is not None]
        worse = self._regressions(centre, machine, sets, explored) if violations else None
        if worse is None:
            batch = Batch(suspects=[self._nearer_to_given(each, centre, batch_search, in_tables) for each in found])
        else:
            names = {suspect.name for suspect in worse}
            batch = Batch(
                suspects=worse, unchanged=[each for each in found if each.name not in names], is_compared=True
            )
        if not explored.verdict.coverage.complete:
            return batch
        try:
            is_sought = self._search.finder.seeks_hidden_deadlocks
            hiding = batch_search.hiding_a_deadlock(explored, self._names) if is_sought else None
        except OutOfBudget:  # one check is missing, so these sets do not count as covered
            return batch

        self._covered.update(key_of(point) for point, _ in sets)
        varied = {name for point, _ in sets for name in self._search.finder.changes(point)}
        return replace(
            batch,
            count=len(sets),
            sizes=sizes_of(machine),
            varied=varied,
            hidden_deadlock=None if hiding is None else sets[hiding].point,
        )

    def _regressions(
        self, centre: _Centre, machine: Machine, sets: Sequence[_Neighbour], explored: Exploration
    ) -> list[Suspect] | None:
        """The sets at which the new spec does worse. None if the specs cannot be compared."""
        baseline = self._search.baseline
        old = baseline.machine_at(centre.point, machine) if baseline else None
        if baseline is None or old is None:
            return None
        # We have only the new spec's tables at the other sets. The old spec gets those, if it agrees at the centre.
        if any(centre.tables.get(table.name, table.values) != table.values for table in old.tables):
            return None
        old_search = self._compiled(old, sets)
        before = self._explored(old_search, sets)
        if not before.verdict.coverage.complete:
            return None
        steps = explored.verdict.coverage.transitions
        self._search.budget.spend(old_search.cost.to_search(0, _COST_TO_COMPARE * steps))
        runs = dict(baseline.regressions(before, explored))
        return [Suspect(name, sets[point_of(run)].point) for name, run in runs.items()]

    def _nearer_to_given(
        self, suspect: Suspect, centre: _Centre, batch_search: BatchSearch, values: Sequence[Value]
    ) -> Suspect:
        """A drawn set changes many ``values``, and to undo that with full builds would take too long."""
        if suspect.name in self._simplified:
            return suspect
        self._simplified.add(suspect.name)
        space = replace(self._search.space, values=tuple(values))
        still_fails = functools.partial(self._is_violated, suspect.name, centre, batch_search)
        return Suspect(suspect.name, restored(space, suspect.point, still_fails))

    def _is_violated(self, name: str, centre: _Centre, batch_search: BatchSearch, point: Point) -> bool:
        tables = centre.tables_at(point)
        if tables is None or not batch_search.accepts(tables):
            return False
        verdict = self._explored(batch_search, [_Neighbour(point, tables)]).verdict
        return any(violation.name == name for violation in traced_violations(verdict.properties))

    def _compiled(self, machine: Machine, sets: Sequence[_Neighbour]) -> BatchSearch:
        batch_search = BatchSearch(machine, [tables for _, tables in sets])
        self._search.budget.spent += batch_search.cost.to_compile
        return batch_search

    def _explored(self, batch_search: BatchSearch, sets: Sequence[_Neighbour]) -> Exploration:
        budget = self._search.budget
        explored = batch_search.search(
            [tables for _, tables in sets],
            _STATES_PER_BATCH,
            time_limit=budget.deadline.left,
            stop=budget.deadline.stop,
        )
        coverage = explored.verdict.coverage
        budget.spend(batch_search.cost.to_search(coverage.distinct_states, coverage.transitions))
        return explored
