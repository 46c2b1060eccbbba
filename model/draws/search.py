"""Visits drawn points, decides which of their violations are faults, and shrinks those.

Nobody has chosen a drawn point, so it may be a cluster in which no gang fits, and in which every design is stuck. A
stuck run is therefore a fault only if each action fires that fires at the given point. A `known_violation` never is.
"""

from __future__ import annotations

import functools
import itertools
from collections import deque
from collections.abc import Collection, Container, Iterable, Iterator
from dataclasses import replace
from typing import Any, Final

from model.deadline import OutOfTime
from model.draws import examples
from model.draws.counterexamples import Finder, Found
from model.draws.shrinking import shrunk
from model.draws.space import space_of
from model.draws.strategies import drawn_points
from model.draws.thresholds import numbers_in_source, thresholds_in
from model.extent import listed
from model.language import Machine, PropertyKind
from model.language.machine.out_of_date import Note
from model.language.terms.properties import BUILT_IN, DEADLOCK_FREE
from model.language.terms.walking import walk
from model.parameters.points import Build, Point, format_values
from model.parameters.rejections import is_crash, original_error
from model.verdict import MainProperty, leading_violation

_COST_TO_REJECT: Final = 0.005
"""In units of `search_cost`. It ends the search of a spec that rejects nearly everything."""
_WORK_TO_SHRINK: Final = 3.0
"""About forty points of a spec of one page."""
_FIRST_EXAMPLES: Final = 7
"""With two limits, these are all the examples for the first sort, which is usually the gangs."""
_MAX_ELEMENTS: Final = 200
"""A spec may mention a number of elements at which it would take minutes to build."""


class DrawnSearch:
    """Searches the space that `space_of` gives for ``asked`` and ``fixed``, with ``max_states`` at each point.

    ``fired`` are the actions that fire at the given point. If a proof claims the whole space, pass None: every
    violation is then a fault.
    """

    def __init__(
        self,
        finder: Finder,
        *,
        max_states: int,
        fired: Collection[str] | None,
        asked: Collection[str] | None = None,
        fixed: Collection[str] = (),
    ) -> None:
        self._finder: Final = finder
        self._max_states: Final = max_states
        self._fired: Final = fired
        self._machine: Final = finder.build(**finder.given).finish()
        self._visited: Final = {tuple(finder.given.values())}
        self.space: Final = space_of(functools.partial(_on_trial, finder.build), finder.given, asked, fixed)
        self.crash: Note | None = None
        """A warning about the first point at which the spec's function has failed without rejecting it."""
        self._stuck: Found | None = None
        """Of the points with a stuck run that is no fault, the one at which the most actions fire."""

    @functools.cached_property
    def numbers(self) -> list[int]:
        """The numbers that the spec mentions, without its given values, which most machines contain."""
        names = [claim.name for claim in self._machine.properties]
        computed = (n for n in thresholds_in(self._machine, names, ()) if n not in self.space.given.values())
        return sorted({*numbers_in_source(self._machine), *computed}, reverse=True)

    @functools.cached_property
    def points(self) -> Iterator[Point]:
        """The points that are left. The sources take turns, so that a small budget reaches each."""
        small = examples.small_and_unequal(self.space)
        drawn = drawn_points(self.space, self.numbers)
        fits = examples.exact_fits(self.space, self.numbers)
        scaled = examples.scaled_up(self.space, self.numbers)
        large = in_turns(fits, fits, scaled, examples.many_elements(self.space, self.numbers))
        return itertools.chain(itertools.islice(small, _FIRST_EXAMPLES), in_turns(large, drawn, small, drawn))

    def visit(self, points: Iterable[Point], names: Container[str] | None, count: int, work: float) -> Iterator[Found]:
        """Yield the result at up to ``count`` of ``points``, within ``work``. Its violations are the faults among the
        properties ``names``, or among all."""
        end = self._finder.spent + work
        for point in points:
            if (key := tuple(point.values())) in self._visited:
                continue
            self._visited.add(key)
            if (machine := self._built(point)) is not None:
                count -= 1
                yield from self._faults(machine, point, names)
            if count <= 0 or self._finder.spent >= end:
                return

    def shrunk(self, found: Found, main: Iterable[MainProperty] = ()) -> Found:
        """Return the smallest point found with the leading fault, at which the same actions fire.

        Without the actions, a deadlock would shrink to a cluster in which nothing fits.
        """
        leading = leading_violation(found.violations, main=main)
        assert leading is not None
        end = self._finder.spent + _WORK_TO_SHRINK
        results: dict[tuple[object, ...], Found | None] = {tuple(found.point.values()): found}

        def fault_at(point: Point) -> Found | None:
            try:
                machine = self._built(point) if self._finder.spent < end else None
                other = machine and next(self._faults(machine, point, found.violated), None)
            except OutOfTime:  # the fault stands, at the smallest point so far
                return None
            return other if other and leading.name in other.violated and not _missing(found.fired, other) else None

        def still_fails(point: Point) -> bool:
            if (key := tuple(point.values())) not in results:
                results[key] = fault_at(point)
            return results[key] is not None

        return results[tuple(shrunk(self.space, found.point, still_fails).values())] or found

    @property
    def remark(self) -> Note | None:
        """The sentences on a stuck run that is no fault, if there is one."""
        if (found := self._stuck) is None:
            return None
        return Note(
            f"Not counted: a run with {format_values(found.search.parameters)} violates {listed(found.violated)}. No "
            f"run there fires {listed(_missing(self._fired or (), found))}, so perhaps no gang fits. If your design "
            "should work at those sizes, this is a fault: `check` shows it there."
        )

    def _built(self, point: Point) -> Machine | None:
        self._finder.deadline.check()
        self._finder.spent += _COST_TO_REJECT
        if any(point.get(size, 0) > _MAX_ELEMENTS for size in self.space.sizes):
            return None
        try:
            return self._finder.build(**point).finish()
        except OutOfTime:
            raise
        except Exception as error:  # noqa: BLE001 - the user's function may raise anything
            if self.crash is None and is_crash(error) and not isinstance(original_error(error), ValueError):
                sizes = format_values(self._finder.changes(point))
                self.crash = Note(f"not explored: the spec fails with {sizes}: {error}")
            return None

    def _faults(self, machine: Machine, point: Point, names: Container[str] | None) -> Iterator[Found]:
        claims = [claim.name for claim in machine.properties if claim.kind is not PropertyKind.SOMETIMES]
        wanted = [name for name in (*claims, *BUILT_IN) if names is None or name in names]
        for found in self._finder.visit(machine, point, wanted, self._max_states):
            faults = [violation for violation in found.violations if violation.name in wanted]
            if self._fired is not None:
                faults = [violation for violation in faults if violation.name not in machine.known_violations]
                stuck = [violation for violation in faults if is_about_being_stuck(machine, violation.name)]
                if stuck and _missing(self._fired, found):
                    faults = [violation for violation in faults if violation not in stuck]
                    if self._stuck is None or len(found.fired) > len(self._stuck.fired):
                        self._stuck = replace(found, violations=tuple(stuck))
            yield replace(found, violations=tuple(faults))


def in_turns(*sources: Iterator[Point]) -> Iterator[Point]:
    """Yield one point of each source, again and again."""
    waiting = deque(sources)
    while waiting:
        source = waiting.popleft()
        if (point := next(source, None)) is not None:
            waiting.append(source)
            yield point


def _on_trial(build: Build, /, **values: Any) -> Machine:
    """`space_of` passes tuples for numbers, so any error is a refusal."""
    try:
        return build(**values)
    except OutOfTime:
        raise
    except Exception as error:
        raise ValueError(str(error)) from error


def _missing(fired: Collection[str], found: Found) -> list[str]:
    return [action.name for action in found.machine.actions if action.name in fired and action.name not in found.fired]


def is_about_being_stuck(machine: Machine, name: str) -> bool:
    """Whether a property asks for progress, as an invariant that uses ``any_enabled`` does too."""
    claim = next((claim for claim in machine.properties if claim.name == name), None)
    if claim is None:
        return name == DEADLOCK_FREE
    meanings = (part.stands_for for part in walk(claim.condition))
    return not claim.kind.is_universal or any(meaning and meaning.but is not None for meaning in meanings)
