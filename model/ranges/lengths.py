"""Finds how many elements a parameter has, if it is given as one number but may be a tuple."""

from __future__ import annotations

from model.draws.declarations import Declarations, declarations_at, declarations_of, is_tested_early
from model.language import Machine
from model.parameters.points import Build, Point, built


def length_of(build: Build, point: Point, machine: Machine, name: str) -> int | None:
    """The length with which ``name`` can be a tuple at ``point``, where the spec is ``machine``.

    That is the size of a sort or of a table, and the greatest one that the spec accepts.
    """

    def with_length(length: int) -> Point:
        return {**point, name: (point[name],) * length}

    # Most specs test a length before their first body, so that no trial needs a full build.
    early = declarations_at(build, point) if is_tested_early(build, point, name) else None

    def declared_at(other: Point) -> Declarations | None:
        if early is not None:
            return declarations_at(build, other)
        full = built(build, other)
        return None if full is None else declarations_of(full)

    declared = declarations_of(machine)
    sizes = (early or declared).sizes
    of_tables = sorted({len(entries) for entries in declared.tables.values()}, reverse=True)
    for length in dict.fromkeys([*sorted(declared.sizes, reverse=True), *of_tables]):
        if (found := declared_at(with_length(length))) is not None and found.sizes == sizes:
            return length
    return None
