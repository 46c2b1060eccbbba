"""The constants of the elements of a spec, such as "job1: home queue2, size 3"."""

import itertools
from collections.abc import Collection, Iterator
from typing import Any, Final

from model.language import Machine
from model.language.data.mappings import MappingTable
from model.language.data.named import NamingTable
from model.language.terms.variables import BooleanTable, Table
from model.results.story import Constants
from model.results.trace import show

_MAX_COLUMNS: Final = 3
"""Of one table. More values share a column."""
_MAX_VALUES: Final = 12
_MAX_ROWS: Final = 6
"""Of one sort. Beyond that, only the elements that take part in the run are listed."""


def constants_of(machine: Machine, involved: Collection[tuple[object, int]]) -> tuple[Constants, ...]:
    """Describe each sort that has constants. ``involved`` has the sorts and raw values of the run's elements.

    Elements that no step names are kept if there is room: such a queue may still lend its quota.
    """
    found = []
    for sort, declared in machine.sorts.items():
        tables = (table for table in machine.tables if table.sorts[:1] == (sort,))
        columns = dict(column for table in tables for column in _columns(machine, table))
        groups: dict[tuple[str, ...], list[int]] = {}
        if columns:
            for raw in range(declared.size):
                groups.setdefault(tuple(column[raw] for column in columns.values()), []).append(raw)
        wanted = sorted(groups, key=lambda values: not any((sort, raw) in involved for raw in groups[values]))
        kept = wanted[:_MAX_ROWS]
        rows = tuple((_names(declared.names, raws), values) for values, raws in groups.items() if values in kept)
        if rows:
            left_out = sum(len(groups[values]) for values in wanted[_MAX_ROWS:])
            found.append(Constants(sort.__name__, tuple(columns), rows, left_out))
    return tuple(found)


def _names(names: tuple[str, ...], raws: list[int]) -> str:
    are_numbered = all(names[raw].endswith(str(raw + 1)) for raw in raws)
    if len(raws) > 2 and are_numbered and raws[-1] - raws[0] == len(raws) - 1:
        return f"{names[raws[0]]} to {names[raws[-1]]}"
    return ", ".join(names[raw] for raw in raws)


def _columns(machine: Machine, table: Table[Any]) -> Iterator[tuple[str, list[str]]]:
    """Yield a name, and a value for each element of the first sort. A table that is 0 throughout is left out."""
    names, *other_names = (machine.sorts[sort].names for sort in table.sorts)
    rows = range(len(names))
    if not any(table.values.values()) or (isinstance(table, NamingTable) and table.name in names):
        return
    if isinstance(table, MappingTable):
        yield table.name, [next(name for i, name in enumerate(other_names[0]) if table.values[row, i]) for row in rows]
        return

    def entry(*position: int) -> str:
        raw = table.values[position]
        return show(bool(raw) if isinstance(table, BooleanTable | NamingTable) else raw)

    rests = list(itertools.product(*(range(len(each)) for each in other_names)))
    if len(rests) > 1 and all(len({entry(row, *rest) for rest in rests}) == 1 for row in rows):
        yield table.name, [entry(row, *rests[0]) for row in rows]
    elif len(rests) <= _MAX_COLUMNS:
        for rest in rests:
            indices = ", ".join(each[raw] for each, raw in zip(other_names, rest, strict=True))
            yield f"{table.name}[{indices}]" if rest else table.name, [entry(row, *rest) for row in rows]
    elif len(rests) <= _MAX_VALUES:
        yield table.name, [",".join(entry(row, *rest) for rest in rests) for row in rows]
