"""CSV as programs and spreadsheets write it: commas, semicolons or tabs, with titles, notes and extra columns."""

import contextlib
import csv
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Final

from reference.errors import InputError
from reference.parsing.document import Field, ManifestError
from reference.parsing.roots import row_field

_TOTALS: Final = frozenset({"total", "totals", "grand total"})
MAX_TITLE_LINES: Final = 20
_MIN_KNOWN_COLUMNS: Final = 3
_COMMENT: Final = re.compile(r"# \D")
_NOTE: Final = re.compile(r"```|#.*|\(.*\)|.*: .*|.* .*[.:]")
"""A lone cell that is plainly no name, such as ``Source: our cluster`` or ``(12 rows)``."""
_MEASURES: Final = frozenset({"ms", "s", "min", "h", "kb", "mb", "gb", "tb", "kib", "mib", "gib", "tib"})
_COUNTS: Final = re.compile("-|#|%|count|(byte|card|core|v?cpu|gpu|node|pod)s?")


@dataclass(frozen=True, slots=True)
class TableText:
    """A table, and the name that messages give it."""

    file: str
    text: str
    assumed_encoding: str = ""
    """If the file is not Unicode, the encoding in which we have read it."""

    @contextlib.contextmanager
    def naming_the_encoding(self) -> Iterator[None]:
        """An error that shows garbled letters must say where they come from."""
        try:
            yield
        except InputError as error:
            if self.assumed_encoding and not error.cause.isascii():
                error.message = f"{error.cause}; {encoding_note(self.assumed_encoding)}"
            raise


def encoding_note(encoding: str) -> str:
    """Return what an answer says about an assumed encoding."""
    return f"the file is not Unicode, so its encoding is assumed to be {encoding}; save it as UTF-8"


@dataclass(frozen=True, slots=True)
class Header:
    """The row that names the columns. ``columns`` is empty if the table has no such row."""

    columns: tuple[str, ...] = ()
    line: int = 1
    delimiter: str = ","


def header(text: str, known: Collection[str], least: int = _MIN_KNOWN_COLUMNS) -> Header:
    """Find the first row that names ``least`` of the ``known`` columns, in any case and with spaces for underscores."""
    names = {_normalized(name): name for name in known}
    for number, line in enumerate(lines_of(text[: 2**16])[: MAX_TITLE_LINES + 1], 1):
        delimiter = max(",;\t", key=line.count)
        cells = next(csv.reader([line], delimiter=delimiter, skipinitialspace=True), [])
        columns = tuple(names.get(_normalized(cell), cell.strip()) for cell in cells)
        if sum(column in known for column in columns) >= least:
            return Header(columns, number, delimiter)
    return Header()


def rows(file: str, text: str, head: Header, wanted: Collection[str]) -> Iterator[Field]:
    """Yield each row below the header as a mapping from the ``wanted`` columns to text. Raise ManifestError."""
    for line, cells in records(file, text, head, wanted):
        if isinstance(cells, int):
            raise ManifestError(f"the row has {cells} values, but the table has {_width(head)} columns", "", file, line)
        yield row_field(file, line, cells)


def records(file: str, text: str, head: Header, wanted: Collection[str]) -> Iterator[tuple[int, dict[str, str] | int]]:
    """Yield the line and the ``wanted`` cells of each row, or its length if that is wrong. Raise ManifestError."""
    indices = {column: index for index, column in enumerate(head.columns) if column in wanted}
    for column in indices:
        if head.columns.count(column) > 1:
            raise ManifestError(f"the column {column!r} appears twice", "", file, head.line)
    width = _width(head)
    names = [_normalized(column) for column in head.columns]
    for line, cells in cells_by_line(file, text, head):
        if len(cells) < width or any(cells[len(head.columns) :]):
            yield line, len(cells)
            continue
        if _normalized(cells[0]) == names[0] and all(map(str.__eq__, map(_normalized, cells), names, strict=False)):
            continue  # the header of the next file after `cat`
        first = next(filter(None, cells))
        if first.lower() in _TOTALS:  # it would be read as one more node or job, as large as all others
            raise ManifestError(f"the row {first!r} looks like a row of totals: delete or rename it", "", file, line)
        yield line, {column: cells[index] for column, index in indices.items()}


def _width(head: Header) -> int:
    return max(index for index, column in enumerate(head.columns, 1) if column)


def whole_number(text: str) -> int | None:
    """Read ``12``, pandas' ``12.0`` or R's ``1.2e+01``. ``12.000`` gives None: it may mean thousands."""
    if text.isdigit() and text.isascii() and len(text) < 20:
        return int(text)
    if not re.fullmatch(r"[0-9]{1,19}(\.0)?|[0-9](\.[0-9]{1,18})?[eE]\+[01]?[0-9]", text):
        return None
    number = Decimal(text)
    return int(number) if number == int(number) else None


def _normalized(name: str) -> str:
    return "_".join(name.lower().split())


def lines_of(text: str) -> list[str]:
    """Split at the line breaks of any system."""
    return text.replace("\r", "\n").removesuffix("\n").split("\n")


def cells_by_line(file: str, text: str, head: Header) -> Iterator[tuple[int, list[str]]]:
    """Yield each row below the header, except empty ones, notes and a row of units. Raise ManifestError."""
    lines = (f"{line}\n" for line in lines_of(text)[head.line :])  # a quoted cell keeps its line breaks
    reader = csv.reader(lines, strict=True, delimiter=head.delimiter, skipinitialspace=True)
    try:
        for record in reader:
            cells = [cell.strip() for cell in record]
            if any(cells) and not _is_note(cells) and not (reader.line_num == 1 and _are_units(cells, head)):
                yield head.line + reader.line_num, cells
    except csv.Error as error:
        raise ManifestError(f"invalid CSV: {error}", "", file, head.line + reader.line_num) from None


def _is_note(cells: Sequence[str]) -> bool:
    return bool(_COMMENT.match(cells[0]) if any(cells[1:]) else _NOTE.fullmatch(cells[0]))


def _are_units(cells: Sequence[str], head: Header) -> bool:
    """A unit that contradicts its column, such as MiB below ``memory_gib``, must not pass unnoticed."""
    for column, cell in zip(head.columns, cells, strict=False):
        unit, of_column = cell.strip("[]()").lower(), _normalized(column).rpartition("_")[2]
        agrees = unit in _MEASURES and (unit == of_column or of_column not in _MEASURES)
        if unit and not (agrees or _COUNTS.fullmatch(unit)):
            return False
    return True
