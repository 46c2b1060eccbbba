"""Finds how many elements each *table* has: a parameter that takes a tuple, and has one range for all its items.

No signature says that, so it is found by trial:

1. Find a point that the spec accepts. The tuples first keep their default lengths. Then they follow a size that the
   user has changed, then they are single numbers, and at last they have any small length.
2. Make each table as long as the spec accepts without a change in the sizes of its sorts. The candidates are the sizes
   of the sorts, and then those of the constants.

The answer prints the lengths, so a wrong guess cannot make it claim more than was searched.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from model.deadline import Deadline
from model.language import Machine
from model.parameters.declarations import Declarations, declarations_at, declarations_of, is_tested_early
from model.parameters.points import Point, built
from model.parameters.tuples import items_of
from model.ranges.box import default_items
from model.ranges.question import Question

_MAX_COMBINATIONS: Final = 256
"""Nearly always the spec refuses the wrong ones at once."""
_SMALL_LENGTHS: Final = range(1, 9)


def lengths_of(question: Question, deadline: Deadline) -> dict[str, int] | None:
    """The length of each table, unless it must be one number. None if the spec rejects every point that was tried."""
    if not question.tables:
        return {}
    for point in _points(question):
        deadline.check()
        if machine := built(question.build, point):
            found = {name: _longest(question, point, machine, name, deadline) for name in question.tables}
            return {name: length for name, length in found.items() if length}
    return None


def default_lengths(question: Question) -> dict[str, int]:
    """The length of each table whose default is a tuple."""
    defaults = {name: question.defaults.get(name) for name in question.tables}
    return {name: len(default) for name, default in defaults.items() if isinstance(default, tuple) and default}


def _points(question: Question) -> Iterator[Point]:
    """The candidates of step 1. At the last point for some lengths, the tables have their default values."""
    usual = default_lengths(question)
    choices = [[length, *_changed_sizes(question, length)] for length in usual.values()]
    combinations = itertools.islice(itertools.product(*choices), _MAX_COMBINATIONS)
    following = [dict(zip(usual, counts, strict=True)) for counts in combinations]
    any_small = [
        {name: other if length == changed else length for name, length in usual.items()}
        for changed in dict.fromkeys(usual.values())
        for other in _SMALL_LENGTHS
    ]
    for lengths in (*following, {}, *any_small):
        box = question.box(lengths)
        for numbers in dict.fromkeys([box.centre, box.lowest, box.highest]):
            yield {**question.given, **box.point(numbers)}
        yield {**question.given, **box.point(box.centre), **_default_tables(question, lengths)}


def _default_tables(question: Question, lengths: Mapping[str, int]) -> Point:
    numbers = {name: question.defaults[name] for name in question.tables if type(question.defaults.get(name)) is int}
    return numbers | {name: default_items(question.defaults[name], length) for name, length in lengths.items()}


def _changed_sizes(question: Question, default: int) -> list[int]:
    """The present value of each other parameter that has this ``default``, or this length by default."""

    def count(value: object) -> int:
        return len(value) if isinstance(value, tuple) else value if type(value) is int else 0

    box = question.box({})
    others = {**question.given, **box.point(box.centre)}
    alike = [name for name in others if name not in question.tables and count(question.defaults.get(name)) == default]
    counts = dict.fromkeys(count(others[name]) for name in alike)
    return [length for length in counts if length != default and 0 < length <= _MAX_COMBINATIONS]


def _longest(question: Question, point: Point, machine: Machine, name: str, deadline: Deadline) -> int | None:
    """Step 2, for the table ``name``. ``machine`` is the spec at ``point``."""
    build, items = question.build, items_of(point[name])
    declared = declarations_of(machine)
    candidates: Sequence[int]
    if len(items) > 1:  # the spec may repeat a tuple that is too short for a size which the user has changed
        candidates = sorted((size for size in _changed_sizes(question, len(items)) if size > len(items)), reverse=True)
    else:
        of_constants = sorted({len(entries) for entries in declared.tables.values()}, reverse=True)
        candidates = list(dict.fromkeys([*sorted(declared.sizes, reverse=True), *of_constants]))

    # Most specs test a length before their first action. No trial then needs a full build.
    before_actions = declarations_at(build, point) if candidates and is_tested_early(build, point, name) else None

    def declared_at(other: Point) -> Declarations | None:
        if before_actions is not None:
            return declarations_at(build, other)
        full = built(build, other)
        return None if full is None else declarations_of(full)

    for length in candidates:
        deadline.check()
        found = declared_at({**point, name: default_items(items, length)})
        if found is not None and found.sizes == (before_actions or declared).sizes:
            return length
    return len(items) if isinstance(point[name], tuple) else None
