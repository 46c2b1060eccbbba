"""Two specs with ranges, as one question."""

from __future__ import annotations

import functools
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, replace
from typing import Any

from gangproof.runtime.deadline import Deadline
from model.language import Machine
from model.parameters.points import Point
from model.parameters.ranges.lengths import lengths_of
from model.parameters.ranges.question import Question
from model.parameters.tuples import items_of


@dataclass(frozen=True)
class SpecPair:
    """A parameter that has a range in both specs has the same one."""

    old: Question
    new: Question
    assumption: str = ""
    restrict: Callable[[Callable[[], Machine], Point], Machine] = lambda build, _: build()
    """Builds a machine of either spec, or rejects the set if the ``assumption`` is false for it."""

    @functools.cached_property
    def question(self) -> Question:
        """The ranges of both. Its ``build`` is that of the new spec."""
        old, new = self.old, self.new
        ranges = {**old.ranges, **new.ranges}
        tuples = [name for name in ranges if all(name in side.tuples for side in (old, new) if name in side.ranges)]
        defaults = {name: (old if name in old.ranges else new).defaults.get(name) for name in ranges}
        return Question(
            self.build_new, given={}, ranges=ranges, defaults=defaults, tuples=tuples, assumption=self.assumption
        )

    @property
    def one_sided(self) -> dict[str, str]:
        """The parameters that have a range only in the "old" or the "new" spec."""
        old, new = self.old.ranges, self.new.ranges
        return {name: "old" if name in old else "new" for name in sorted(old.keys() ^ new.keys())}

    @property
    def shared_defaults(self) -> Point:
        """The defaults of the parameters with a range, unless the specs have different ones."""
        both = self.old.ranges.keys() & self.new.ranges.keys()
        differing = {name for name in both if self.old.defaults.get(name) != self.new.defaults.get(name)}
        return {name: value for name, value in self.question.defaults.items() if name not in differing}

    def lengths(self, question: Question, deadline: Deadline) -> Mapping[str, int] | None:
        """The lengths of the tables in a part of `question`. If the specs disagree, all elements share one value."""
        known = []
        for side in (self.old, self.new):
            ranges = {name: question.ranges[name] for name in side.ranges}
            if (lengths := lengths_of(replace(side, ranges=ranges), deadline)) is not None:
                known.append((side, lengths))
        agreed = {}
        for name in question.tables:
            wanted = {lengths.get(name) for side, lengths in known if name in side.ranges}
            if len(wanted) == 1 and (length := wanted.pop()):
                agreed[name] = length
        return agreed if known else None

    def build_old(self, **point: Any) -> Machine:
        """The old spec at a set of `question`."""
        return self._build(self.old, point)

    def build_new(self, **point: Any) -> Machine:
        """The new spec at a set of `question`."""
        return self._build(self.new, point)

    def _build(self, side: Question, point: Point) -> Machine:
        return self.restrict(functools.partial(side.build, **values_of(side, point)), point)


def values_of(side: Question, point: Point) -> Point:
    """The parameters that one spec gets at a set of the pair."""
    return {**side.given, **{name: point[name] for name in side.ranges}}


def other_than_defaults(point: Point, defaults: Point, tables: Collection[str]) -> Point:
    """The values that must be given to get this set.

    For one of the ``tables``, a default of 2 stands for ``2,2,2`` too. The length of another tuple may be a size.
    """

    def is_default(name: str, value: Any) -> bool:
        return value == defaults.get(name) or (name in tables and set(items_of(value)) == {defaults.get(name)})

    return {name: value for name, value in point.items() if not is_default(name, value)}
