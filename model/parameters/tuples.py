"""Parameters that are always tuples, whose length must follow the size of a sort.

With ``m.sort(Job, jobs)``, the length of ``sizes`` is the parameter ``jobs``. With ``m.sort(Job, len(sizes))``, the
size has no parameter, and is called ``len(sizes)``.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final, TypeAlias

from model.language import Machine
from model.language.terms.open_values import summary_name
from model.parameters.points import Build, Point, built, resized_sorts, value_of

Lengths: TypeAlias = Mapping[str, str | int]
"""For each tuple, the size that is its length, or else that length."""

# Each group costs a build or two. This many cover every group of up to six tuples of one length.
_MAX_TRIES: Final = 64


def items_of(value: int | tuple[int, ...]) -> tuple[int, ...]:
    """The numbers in the value of a parameter."""
    return value if isinstance(value, tuple) else (value,)


def fitted(value: int | tuple[int, ...], count: int) -> tuple[int, ...]:
    """The numbers of ``value``, repeated or cut to ``count`` items."""
    return tuple(itertools.islice(itertools.cycle(items_of(value)), max(count, 0)))


def is_numeric(value: Any) -> bool:
    """Whether a parameter's value is a number, or a tuple of numbers."""
    return all(type(item) is int for item in items_of(value))


def changed(point: Point, changes: Point, lengths: Lengths) -> dict[str, Any]:
    """``point`` with ``changes``, and with each tuple of ``lengths`` repeated or cut to fit its size."""
    found = {name: changes.get(name, value) for name, value in point.items()}
    for name, length in lengths.items():
        count = changes[length] if isinstance(length, str) and length in changes else value_of(length, point)
        found[name] = fitted(found[name], count)
    return found


def takes_a_number(build: Build, point: Point, name: str) -> bool:
    """Whether the spec accepts one number in place of the tuple ``name``. A loader may make a tuple of it."""
    machine = built(build, {**point, name: max(point[name], default=0)})
    return machine is not None and not isinstance(machine.parameters.get(name), list)


def sizes_with_tuples(
    build: Build, point: Point, machine: Machine
) -> tuple[dict[str, tuple[str, ...]], dict[str, str]]:
    """The sorts of each size that can change only together with some tuples, and the size of each of those tuples.
    This is found by trial. A proof that relies on a length checks it."""
    tuples = [name for name, value in point.items() if type(value) is tuple and value]
    numbers = [name for name, value in point.items() if type(value) is int]
    sizes = {}
    lengths: dict[str, str] = {}
    for size in (*numbers, *(summary_name("len", name) for name in tuples)):
        alike = [name for name in tuples if name not in lengths and len(point[name]) == value_of(size, point)]
        group, other = next(_at_other_size(build, point, size, alike), ((), machine))
        if group and (sorts := resized_sorts(machine, other)):
            sizes[size] = sorts
            lengths |= dict.fromkeys(group, size)
    return sizes, lengths


def _at_other_size(
    build: Build, point: Point, size: str, tuples: Sequence[str]
) -> Iterator[tuple[Sequence[str], Machine]]:
    """Yield each group of ``tuples`` with which ``size`` can change, the smallest first, and the resulting machine."""
    if not tuples:
        return
    count = value_of(size, point)
    groups = (group for taken in range(len(tuples) + 1) for group in itertools.combinations(tuples, taken))
    tried = list(itertools.islice(groups, _MAX_TRIES))
    # Growing comes first. With ``zip``, a size can shrink although one of its tuples does not.
    for length in (count + 1, count - 1):
        for group in tried:
            other = changed(point, {size: length}, dict.fromkeys(group, size))
            if value_of(size, other) == length and (machine := built(build, other)):
                yield group, machine
