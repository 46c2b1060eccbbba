"""The rows of a result, which ``pandas.DataFrame(result.rows)`` turns into a table.

A row has only plain numbers and text, as in ``{"policy": "easy", "wait_ms": 65666.7}``. A GPU or a CPU counts as 1.
"""

# float: rows are for plots, and decide nothing
import functools
import math
from collections.abc import Callable, Iterator, Sequence
from decimal import Decimal
from fractions import Fraction
from typing import Any, overload

type Row = dict[str, Any]
"""The values are Any, so that a user's script can compute with them under a type checker."""


def number(value: int | Fraction | Decimal | None) -> float:
    """Return a figure for a row. A missing one is NaN, so that its column stays numeric even if all are missing."""
    if value is None:
        return math.nan
    return value if isinstance(value, int) else float(value)


class SearchedRows(Sequence[Row]):
    """Rows that take a search, which runs when they are first read. ``rows(time_limit=60)`` limits it."""

    def __init__(self, search: Callable[..., list[Row]]) -> None:
        self._search = search

    def __call__(self, *, time_limit: float | None = None) -> list[Row]:
        """Search now, and return the rows."""
        return self._search(time_limit=time_limit)

    @functools.cached_property
    def _found(self) -> list[Row]:
        return self()

    def __getitem__(self, index: Any) -> Any:
        return self._found[index]

    def __iter__(self) -> Iterator[Row]:
        return iter(self._found)

    def __len__(self) -> int:
        return len(self._found)

    def __repr__(self) -> str:
        return "<rows for pandas.DataFrame, which are searched when they are read>"


class searched_rows:
    """Turns a method ``rows(self, *, time_limit)`` into `SearchedRows`. The class still shows the method to `help`."""

    def __init__(self, method: Callable[..., list[Row]]) -> None:
        self._method = method

    @overload
    def __get__(self, result: None, owner: type) -> Callable[..., list[Row]]: ...
    @overload
    def __get__(self, result: object, owner: type) -> SearchedRows: ...
    def __get__(self, result: object, owner: type) -> Callable[..., list[Row]]:
        return self._method if result is None else SearchedRows(functools.partial(self._method, result))
