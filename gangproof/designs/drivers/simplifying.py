"""Shrinks the set of sizes at which a run fails: to few elements, then to few changed values, and then to low numbers.

A simpler set is accepted if the same inputs fail there in the same way. When an element goes, the later ones move up
and are renamed in the inputs. So a failure of gang3 and gang7 among eight becomes one of gang1 and gang2.
"""

import contextlib
from collections.abc import Callable, Collection, Iterator
from typing import Final, NamedTuple

from gangproof.designs.drivers.sets import Sets, cost_of, unchecked_in
from gangproof.designs.drivers.subject import DriverUnderTest
from model.conform.candidates import BudgetSpent
from model.driving.protocol import Call, Misfit
from model.driving.runs import DriverRun
from model.language import Machine
from model.parameters.draws.space import Space
from model.parameters.points import Point, value_of
from model.parameters.tuples import items_of

_WORK: Final = 10.0
"""In the units of `parameters.cost`, about seconds. It is enough for a hundred sets of a spec of two pages."""


class Failing(NamedTuple):
    """A run that fails at ``point``, where the spec is ``machine``."""

    point: Point
    machine: Machine
    run: DriverRun


class Simplifier:
    """``best`` is the simplest so far."""

    def __init__(self, subject: DriverUnderTest, sets: Sets, space: Space, failing: Failing) -> None:
        self.best = failing
        self._subject = subject
        self._sets = sets
        self._space = space
        self._with_zeros = space.widened()
        self._work = 0.0

    def simplify(self) -> Failing:
        """Go on until nothing helps, or a budget ends."""
        before = None
        with contextlib.suppress(BudgetSpent):
            while before is not self.best:
                before = self.best
                for size in self._space.sizes:
                    self._remove_elements(size)
                for name in (*self._space.switches, *self._space.sizes, *(value.name for value in self._space.values)):
                    self._accepts({name: value_of(name, self._space.given)})
                self._lower_together(lambda number: (number + 1) // 2)
                self._lower_together(lambda number: number - 1)
                for name in self._changed_values(self.best.point):
                    self._lower_items(name)
        return self.best

    def _remove_elements(self, size: str) -> None:
        """Remove those that no input names at once, and then each by itself. The given number of them may stay."""
        least = value_of(size, self._space.given)
        named = {word for call in self.best.run.inputs for word in call}
        count = value_of(size, self.best.point)
        idle = [place for place in reversed(range(count)) if all(own[place] not in named for own in self._names(size))]
        self._accepts_without(size, idle[: max(count - least, 0)])
        for place in reversed(range(value_of(size, self.best.point))):
            if value_of(size, self.best.point) > least:
                self._accepts_without(size, [place])

    def _names(self, size: str) -> list[tuple[str, ...]]:
        """Return the names of the elements, for each sort that has one for each unit of ``size``."""
        sorts = self._sets.shape.sizes[size]
        names = (tuple(declared.names) for sort, declared in self.best.machine.sorts.items() if sort.__name__ in sorts)
        return [own for own in names if len(own) == value_of(size, self.best.point)]

    def _accepts_without(self, size: str, removed: Collection[int]) -> None:
        point = self.best.point
        kept = [place for place in range(value_of(size, point)) if place not in removed]
        changes: dict[str, object] = {size: len(kept)}
        for value in self._space.values:
            items = items_of(point[value.name])
            if value.length == size and isinstance(point[value.name], tuple):
                items = tuple(items[place] for place in kept)
            if value.positions_in == size:
                items = tuple(kept.index(item) if item in kept else 0 for item in items)
            changes[value.name] = items
        gone = {own[place] for own in self._names(size) for place in removed}
        renamed: dict[object, str] = {own[old]: own[new] for own in self._names(size) for new, old in enumerate(kept)}
        calls = (call for call in self.best.run.inputs if gone.isdisjoint(call[1:]))
        self._accepts(changes, [(call[0], *(renamed.get(word, word) for word in call[1:])) for call in calls])

    def _lower_together(self, lower: Callable[[int], int]) -> None:
        """An exact fit stays one only if the demand and the limit change together."""

        def changes() -> Point:
            point = self.best.point
            items = {name: items_of(point[name]) for name in self._changed_values(point)}
            return {name: tuple(lower(item) if item > 1 else item for item in own) for name, own in items.items()}

        while self._accepts(changes()):
            pass

    def _lower_items(self, name: str) -> None:
        least = next(value.least for value in self._space.values if value.name == name)
        if self._accepts({name: least}) or self._accepts({name: min(items_of(self.best.point[name]))}):
            return
        for place in range(len(items_of(self.best.point[name]))):
            any(self._accepts({name: items}) for items in _lowered(items_of(self.best.point[name]), place, least))

    def _changed_values(self, point: Point) -> list[str]:
        """Return those that differ from the given ones, apart from a tuple that only follows its size."""
        plain = self._space.point({size: value_of(size, point) for size in self._space.sizes})
        return [value.name for value in self._space.values if point[value.name] != plain[value.name]]

    def _complexity(self, point: Point) -> tuple[int, ...]:
        given = self._space.given
        values = self._changed_values(point)
        others = [
            name
            for name in (*self._space.sizes, *self._space.switches)
            if value_of(name, point) != value_of(name, given)
        ]
        return (
            sum(max(value_of(size, point) - value_of(size, given), 0) for size in self._space.sizes),
            len(values) + len(others),
            len(self._space.undeclared(point)),
            sum(abs(item) for name in values for item in items_of(point[name])),
        )

    def _accepts(self, changes: Point, inputs: list[Call] | None = None) -> bool:
        best = self.best
        point = self._with_zeros.point(changes, best.point)
        if self._work > _WORK or self._complexity(point) >= self._complexity(best.point):
            return False
        self._work += cost_of(best.machine)
        if (machine := self._sets.machine(point)) is None:
            return False
        sent = best.run.inputs if inputs is None else inputs
        unchecked = unchecked_in(machine, is_reference=self._subject.is_reference)
        with contextlib.suppress(Misfit), self._subject.search_at(machine, unchecked) as search:
            run = search.play(best.run.seed, lambda _: sent, is_fresh=True)
            if run.fault == best.run.fault and run.is_error_in_spec == best.run.is_error_in_spec:
                self.best = Failing(point, machine, run)
        return self.best is not best


def _lowered(items: tuple[int, ...], place: int, least: int) -> Iterator[tuple[int, ...]]:
    """Yield ``items`` with a lower number at ``place``, the lowest first. An undeclared 0 is raised instead."""
    if place < len(items):
        for number in dict.fromkeys((least, items[place] // 2, items[place] - 1)):
            if number >= least:
                yield (*items[:place], number, *items[place + 1 :])
