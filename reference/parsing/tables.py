"""CSV as programs and spreadsheets write it: commas, semicolons or tabs, any line ends, rows that are empty."""

from __future__ import annotations

import csv
import re
from collections.abc import Collection, Iterator
from typing import Final

from reference.parsing.document import Field, ManifestError, row_field

_TOTALS: Final = frozenset({"total", "totals", "grand total"})


def header(file: str, text: str, known: Collection[str]) -> list[str]:
    """The names of the columns; those that are ``known`` may be written in any case. Raises ManifestError."""
    cells = next(_records(file, text), (0, []))[1]
    return [cell.lower() if cell.lower() in known else cell for cell in cells]


def rows(file: str, text: str, columns: list[str]) -> Iterator[Field]:
    """The rows below the header, each a mapping from ``columns`` to text. Raises ManifestError."""
    records = _records(file, text)
    next(records, None)
    for line, cells in records:
        if len(cells) != len(columns):
            raise ManifestError(f"{len(cells)} values", f"{len(columns)} values, one for each column", file, line)
        if cells[0].lower() in _TOTALS:  # it would be read as one more node or job, as large as all others
            raise ManifestError(f"the row {cells[0]!r}", "no row of totals: delete it, or rename it", file, line)
        yield row_field(file, line, dict(zip(columns, cells, strict=True)))


def whole_number(text: str) -> int | None:
    """``12``, or ``12.0`` as pandas writes a column with gaps. None for all else: ``12.000`` may be thousands."""
    found = re.fullmatch(r"([0-9]{1,19})(\.0)?", text)
    return int(found[1]) if found else None


def _records(file: str, text: str) -> Iterator[tuple[int, list[str]]]:
    lines = text.replace("\r", "\n").removesuffix("\n").split("\n")
    first = next((line for line in lines if line.strip()), "")
    reader = csv.reader(lines, strict=True, delimiter=max(",;\t", key=first.count))
    try:
        for record in reader:
            cells = [cell.strip() for cell in record]
            if any(cells) and cells != ["sep=", ""]:  # Excel's line that names the delimiter
                yield reader.line_num, cells
    except csv.Error as error:
        raise ManifestError(f"bad CSV ({error})", "well-formed CSV", file, reader.line_num) from None
