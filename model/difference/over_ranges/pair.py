"""Joins an old and a new spec, each with ranges for its parameters, into one space of values for a diff to search.

A `Question` is a spec's function with a range for some parameters. A *set*, or `Point`, is one value from each range.
The two specs need not have the same parameters:

    old   quota=1..6
    new   quota=1..6  retries=0..2

The pair then has 18 sets. At ``quota=3 retries=1``, `build_new` passes on both values, and `build_old` only the quota.

A parameter may be a *table*: a tuple with a value for each element of a sort, such as the size of each gang.
"""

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
    """The ``old`` and the ``new`` spec. A parameter that has a range in both has the same one."""

    old: Question
    new: Question
    assumption: str = ""
    """The condition of the option ``assume``, as text."""
    restrict: Callable[[Callable[[], Machine], Point], Machine] = lambda build, _: build()
    """Calls a function that builds either spec at a set, or rejects that set if the assumption is false for it."""

    @functools.cached_property
    def question(self) -> Question:
        """The ranges of both. Its ``build`` is that of the new spec, and a default is the old spec's if it has one."""
        ranges = {**self.old.ranges, **self.new.ranges}
        tuples = []
        defaults = {}
        for name in ranges:
            sides = [side for side in (self.old, self.new) if name in side.ranges]
            defaults[name] = sides[0].defaults.get(name)
            if all(name in side.tuples for side in sides):
                tuples.append(name)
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
        """The length of each table in a part of `question`, or None if neither spec can tell.

        A table on whose length the specs disagree is left out. All its elements then share one value.
        """
        answers = []
        for side in (self.old, self.new):
            narrowed = replace(side, ranges={name: question.ranges[name] for name in side.ranges})
            lengths = lengths_of(narrowed, deadline)
            if lengths is not None:
                answers.append((side, lengths))
        if not answers:
            return None
        agreed = {}
        for name in question.tables:
            proposed = {lengths.get(name) for side, lengths in answers if name in side.ranges}
            length = proposed.pop() if len(proposed) == 1 else None
            if length:
                agreed[name] = length
        return agreed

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
