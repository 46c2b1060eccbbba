"""Finds how many elements a parameter has, if it is given as one number but may be a tuple."""

from __future__ import annotations

from typing import Final

from model.draws.declarations import Declarations, declarations_at, declarations_of
from model.language import Machine
from model.parameters.points import Build, Point, built

_WRONG_LENGTH: Final = 211
"""A prime, and far more than a small spec has of anything."""


def length_of(build: Build, point: Point, machine: Machine, name: str) -> int | None:
    """The length with which ``name`` can be a tuple at ``point``, where the spec is ``machine``.

    That is the size of a sort or of a table, and the greatest one that the spec accepts.
    """

    def with_length(length: int) -> Point:
        return {**point, name: (point[name],) * length}

    # Most specs test a length before their first body, so that no trial needs a full build.
    early = declarations_at(build, point)
    is_tested_early = early is not None and declarations_at(build, with_length(_WRONG_LENGTH)) is None

    def declared_at(other: Point) -> Declarations | None:
        if is_tested_early:
            return declarations_at(build, other)
        full = built(build, other)
        return None if full is None else declarations_of(full)

    declared = declarations_of(machine)
    sizes = (early if early and is_tested_early else declared).sizes
    of_tables = sorted({len(entries) for entries in declared.tables.values()}, reverse=True)
    for length in dict.fromkeys([*sorted(declared.sizes, reverse=True), *of_tables]):
        if (found := declared_at(with_length(length))) is not None and found.sizes == sizes:
            return length
    return None
