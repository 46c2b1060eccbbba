"""Finds how many elements each *table* has: a parameter that takes a tuple, and has one range for all its items.

`Shape` says that at any set which the spec accepts, so this module looks for one. The tuples first keep their default
lengths. Then they follow a size that the user has changed, then they are single numbers, and at last they have any
small length.
"""

import itertools
from collections.abc import Iterator, Mapping
from typing import Final

from gangproof.runtime.deadline import Deadline
from model.parameters.budget import WorkBudget
from model.parameters.points import Point, built
from model.parameters.ranges.box import default_items
from model.parameters.ranges.question import Question
from model.parameters.shape import Shape, changed_sizes
from model.parameters.trials import Trials

_MAX_COMBINATIONS: Final = 256
"""Nearly always the spec refuses the wrong ones at once."""
_SMALL_LENGTHS: Final = range(1, 9)


def lengths_of(question: Question, deadline: Deadline) -> dict[str, int] | None:
    """The length of each table, unless it must be one number. None if the spec rejects every set that was tried."""
    if not question.tables:
        return {}
    question = question.without_assumption
    for point in _points(question):
        deadline.check()
        if machine := built(question.build, point):
            trials = Trials(question.build, point, machine, WorkBudget(deadline), derives_defaults=False)
            shape = Shape(trials.brief, point, machine, question.defaults)
            return {name: count for name in question.tables if (count := shape.count_of(name))}
    return None


def default_lengths(question: Question) -> dict[str, int]:
    """The length of each table whose default is a tuple."""
    defaults = {name: question.defaults.get(name) for name in question.tables}
    return {name: len(default) for name, default in defaults.items() if isinstance(default, tuple) and default}


def _points(question: Question) -> Iterator[Point]:
    """The sets to try. In the last one for some lengths, the tables have their default values."""
    usual = default_lengths(question)
    single = question.box({})
    centre = {**question.given, **single.point(single.centre)}
    others = {name: value for name, value in centre.items() if name not in question.tables}
    choices = [[length, *changed_sizes(others, question.defaults, length)] for length in usual.values()]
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
