"""Writes a DataFrame or a list of dictionaries as text, so that it gets the units, checks and messages of a file."""

import csv
import io
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, Protocol

from gangproof.inputs.objects import is_object
from gangproof.runtime.errors import UsageError


class DataFrame(Protocol):
    """A table of pandas, which gangproof does not import."""

    def to_dict(self, *arguments: Any, **keywords: Any) -> Any: ...


type Table = DataFrame | Sequence[Mapping[str, object]]


def is_given(nodes: object) -> bool:
    """Return whether the argument has a value. A DataFrame has no truth value."""
    return not isinstance(nodes, str | list | tuple) or bool(nodes)


def rows_of(table: Any) -> list[Mapping[Any, object]] | None:
    """Return the rows of a DataFrame or of a list of dictionaries, and None for anything else."""
    if all(hasattr(table, name) for name in ("to_dict", "columns", "index")):
        if not table.columns.is_unique:
            raise UsageError(f"the column {table.columns[table.columns.duplicated()][0]!r} appears twice")
        if levels := [name for name in table.index.names if name is not None and name not in table.columns]:
            table = table.reset_index(levels)
        table = table.astype(object).where(table.notna(), None).to_dict("records")
        if not table:
            raise UsageError("the table has no rows")
    if isinstance(table, list | tuple) and table and all(map(_is_row, table)):
        return list(table)
    return None


def _is_row(given: object) -> bool:
    return isinstance(given, Mapping) and not is_object(given)


def as_text(rows: Iterable[Mapping[Any, object]]) -> list[dict[str, str]]:
    """Return the cells as text."""
    return [{str(column): _cell_text(value) for column, value in row.items()} for row in rows]


def _cell_text(value: object) -> str:
    """Missing values are told by their text, because pandas' NA and arrays cannot be compared."""
    if isinstance(value, Mapping):  # as for node_selector
        return ",".join(f"{key}={_cell_text(own)}" for key, own in value.items())
    if isinstance(value, Collection) and not isinstance(value, str | bytes) and getattr(value, "ndim", 1) == 1:
        # The text of an array depends on its library, and may be shortened. Numbers must not look like a decimal.
        words = list(filter(None, map(_cell_text, value)))
        return ",".join(words) if not words or any(isinstance(each, str) for each in value) else str(words)
    text = " ".join(str(value).splitlines())
    if isinstance(value, str):
        return text
    # One missing value turns a column of integers into floats, and the label rack=1 into rack=1.0.
    return "" if text.lower() in ("none", "nan", "nat", "<na>") else text.removesuffix(".0")


def as_csv(rows: Sequence[Mapping[Any, object]]) -> str:
    """Return the file that has these rows, with every column that any of them has."""
    cells = as_text(rows)
    text = io.StringIO()
    writer = csv.DictWriter(text, list(dict.fromkeys(column for row in cells for column in row)), lineterminator="\n")
    writer.writeheader()
    writer.writerows(cells)
    return text.getvalue()
