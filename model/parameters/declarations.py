"""Calls a spec's function only as far as its first action or property.

Reading the bodies takes nearly all of a build: a quarter of a second for a scheduling cycle, against a millisecond for
the sorts, tables and variables before them. The result is a hint, because the rest of the function may still read a
parameter, or reject it. No verdict rests on it.
"""

from collections.abc import Hashable, Mapping
from dataclasses import dataclass
from typing import Final, NoReturn

from model.language import Machine, Sort
from model.language.machine.decorators import BEFORE_A_BODY
from model.language.terms.components import SortDeclaration
from model.parameters.points import Build, Point
from model.parameters.tuples import items_of

_WRONG_LENGTH: Final = 211
"""A prime, and far more than a small spec has of anything."""

type Tables = Mapping[str, Mapping[tuple[int, ...], int]]
"""The entries of each constant table, by its name."""


@dataclass(frozen=True, slots=True)
class Declarations:
    """What a spec has declared. Two points with an equal ``layout`` have the same cells, ranges and initial values."""

    sorts: Mapping[type[Sort], SortDeclaration]
    tables: Tables
    layout: Hashable

    @property
    def sizes(self) -> list[int]:
        """The size of each sort."""
        return [declared.size for declared in self.sorts.values()]


def declarations_of(machine: Machine) -> Declarations:
    """The declarations of ``machine`` so far."""
    sizes = tuple(declared.size for declared in machine.sorts.values())
    variables = tuple(repr((variable.name, variable.domain, variable.initial)) for variable in machine.variables)
    tables = {table.name: table.values for table in machine.tables}
    return Declarations(dict(machine.sorts), tables, layout=(sizes, variables, tuple(tables)))


def declarations_at(build: Build, point: Point) -> Declarations | None:
    """The declarations before the first body, or None if the function fails before it."""
    seen: list[Declarations] = []

    def stop(machine: Machine) -> NoReturn:
        seen.append(declarations_of(machine))
        raise ValueError("only the declarations are wanted")

    token = BEFORE_A_BODY.set(stop)
    try:
        return declarations_of(build(**point))  # a function that keeps its machines reads no body
    except Exception:  # noqa: BLE001 - the user's function may raise anything, and the loader rewords our own error
        return seen[0] if seen else None
    finally:
        BEFORE_A_BODY.reset(token)


def is_tested_early(build: Build, point: Point, name: str) -> bool:
    """Whether the spec reads the length of ``name`` before its first body, to test it or to size a sort."""
    first, *_ = items_of(point[name]) or (1,)
    longer = declarations_at(build, {**point, name: (first,) * _WRONG_LENGTH})
    return longer is None or _WRONG_LENGTH in longer.sizes
