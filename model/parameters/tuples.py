"""Parameters that are always tuples, whose length must follow the size of a sort.

With ``m.sort(Job, jobs)``, the length of ``sizes`` is the parameter ``jobs``. With ``m.sort(Job, len(sizes))``, the
size has no parameter, and is called ``len(sizes)``.
"""

import itertools
from collections.abc import Mapping
from typing import Any

from model.language.terms.sizes import Term
from model.parameters.points import Build, Point, built, value_of

type Lengths = Mapping[str, str | int]
"""For each tuple, the size that is its length, or else that length."""


def items_of(value: int | tuple[int, ...]) -> tuple[int, ...]:
    """The numbers in the value of a parameter."""
    return value if isinstance(value, tuple) else (value,)


def fitted(value: int | tuple[int, ...], count: int) -> tuple[int, ...]:
    """The numbers of ``value``, repeated or cut to ``count`` items."""
    return tuple(itertools.islice(itertools.cycle(items_of(value)), max(count, 0)))


def is_numeric(value: Any) -> bool:
    """Whether a parameter's value is a number, or a tuple of numbers."""
    return all(type(item) is int for item in items_of(value))


def has_zero(value: Any) -> bool:
    """Whether a parameter's value is the number 0, or a tuple with one."""
    return is_numeric(value) and 0 in items_of(value)


def has_flags(value: Any) -> bool:
    """Whether a parameter's value is a tuple of bools."""
    return isinstance(value, tuple) and bool(value) and all(type(item) is bool for item in value)


def changed(point: Point, changes: Point, lengths: Mapping[str, Term]) -> dict[str, Any]:
    """``point`` with ``changes``, and with each tuple of ``lengths`` repeated or cut to fit its size."""
    found = {name: changes.get(name, value) for name, value in point.items()}
    for name, length in lengths.items():
        found[name] = fitted(found[name], _count(length, point, changes))
    return found


def _count(length: Term, point: Point, changes: Point) -> int:
    """The value of a number, a size or a product of those. ``changes`` may name a size such as ``len(queue)``."""
    if isinstance(length, tuple):
        _, left, right = length
        return _count(left, point, changes) * _count(right, point, changes)
    count: int = changes[length] if isinstance(length, str) and length in changes else value_of(length, point)
    return count


def takes_a_number(build: Build, point: Point, name: str) -> bool:
    """Whether the spec accepts one number in place of the tuple ``name``. A loader may make a tuple of it."""
    machine = built(build, {**point, name: max(point[name], default=0)})
    return machine is not None and not isinstance(machine.parameters.get(name), list)
