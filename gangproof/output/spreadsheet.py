"""The one writer of CSV. Text stays text when a spreadsheet opens the file."""

import csv
import io
import re
from collections.abc import Iterable, Iterator
from typing import Final

_FORMULA: Final = re.compile(r"\s*[=+\-@]|[\t\r\n]")
_NUMBER: Final = re.compile(r"[+-]?[0-9]+(\.[0-9]+)?([eE][+-]?[0-9]+)?")


def csv_lines(rows: Iterable[Iterable[object]]) -> Iterator[str]:
    """Yield a line for each row. None is an empty cell, and text that looks like a formula gets an apostrophe."""
    line = io.StringIO()
    writer = csv.writer(line, lineterminator="\r\n")  # it quotes only the line breaks that are in its terminator
    for row in rows:
        writer.writerow(map(_escaped, row))
        yield line.getvalue().removesuffix("\r\n") + "\n"
        line.seek(0)
        line.truncate()


def _escaped(cell: object) -> object:
    if isinstance(cell, str) and _FORMULA.match(cell) and not _NUMBER.fullmatch(cell):
        return "'" + cell
    return cell
