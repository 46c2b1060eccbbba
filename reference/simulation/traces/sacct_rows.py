"""Splits the output of ``sacct --parsable2`` into rows. Its free text may hold unquoted bars and line breaks."""

import re
from collections.abc import Collection, Iterator, Sequence
from typing import Final

from reference.parsing.tables import Header
from reference.simulation.traces.rows import Row

UNCLEAR: Final = "?"
"""Stands for a cell whose value depends on where the free text around it ends."""

_FREE_TEXT: Final = re.compile(
    r"(?i)jobname|(admin|system)?comment|constraints|container|extra|licenses|std(in|out|err)|submitline|workdir"
)
_TIME: Final = r"[0-9][-0-9T: .+Z]*|Unknown|None"
_SPAN: Final = r"([0-9]+-)?[0-9:.]+|UNLIMITED|Partition_Limit|INVALID|"
_COUNT: Final = r"[0-9.]+[KM]?|"
_FORMS: Final = {
    **dict.fromkeys(("JobID", "JobIDRaw"), r"[0-9]\S*"),
    **dict.fromkeys(("Submit", "Eligible", "Start", "End"), _TIME),
    **dict.fromkeys(("Elapsed", "ElapsedRaw", "Timelimit", "TimelimitRaw", "Suspended"), _SPAN),
    **dict.fromkeys(("NNodes", "AllocNodes", "ReqNodes", "NCPUS", "AllocCPUS", "ReqCPUS"), _COUNT),
    **dict.fromkeys(("AllocTRES", "ReqTRES"), r"[^\s=]+=\S+|"),
    "State": r"[A-Z_]+( by [0-9]+)?\+?|",
}
"""What the cells of these columns look like. They show where free text ends."""
_ONE_LINE: Final = ".*"
_MAX_LINES: Final = 200
"""The most lines of one row. A whole script may be in SubmitLine."""


def sacct_records(text: str, head: Header, wanted: Collection[str]) -> Iterator[tuple[int, Row | int]]:
    """Yield the line and the ``wanted`` cells of each row, or its length if it cannot be split."""
    columns = _Columns(head.columns, wanted)
    lines = text.replace("\r\n", "\n").replace("\r", "\n").split("\n")
    header = lines[head.line - 1].lstrip("\ufeff").strip().lower()
    position = head.line
    while position < len(lines):
        line = lines[position]
        row, length = columns.row_at(lines, position)
        if line.strip().lower() in ("", header):  # the header of the next file after `cat`
            length = 1
        elif row is not None:
            yield position + 1, row
        elif not columns.may_continue_row(line):
            yield position + 1, line.count("|") + 1
        position += length


class _Columns:
    """The columns of one file. Those of free text have no form."""

    def __init__(self, names: Sequence[str], wanted: Collection[str]) -> None:
        self._names = names
        self._wanted = {index: name for index, name in enumerate(names) if name in wanted}
        self._forms = [
            None if _FREE_TEXT.fullmatch(name) else re.compile(_FORMS.get(name, _ONE_LINE)) for name in names
        ]
        self._with_form = [name for name in self._wanted.values() if name in _FORMS]
        self._first_free = self._forms.index(None) if None in self._forms else None
        self._ends_in_text = bool(_FREE_TEXT.fullmatch(next(filter(None, reversed(names)))))

    def row_at(self, lines: Sequence[str], position: int) -> tuple[Row | None, int]:
        """Return the row that begins in this line, and its number of lines."""
        text = lines[position]
        cells = text.split("|")
        if self._first_free is not None and len(cells) > self._first_free:
            # With bars in its free text, the first line can look like a whole row whose last cells are empty.
            row, length = self._aligned(text), 1
            for end in range(position + 1, min(position + _MAX_LINES, len(lines))):
                line = lines[end]
                if row is not None and (self._filled(row) == len(self._with_form) or self._starts_job(line)):
                    break
                if self._aligned(line) is not None:  # a truncated line must not swallow the next job
                    break
                text += "\n" + line
                longer = self._aligned(text) if "|" in line else None
                if longer is not None and (row is None or self._filled(longer) > self._filled(row)):
                    row, length = longer, end - position + 1
            if row is not None:
                return row, length
        width = len(self._names)
        if len(cells) < width - (not self._names[-1]) or any(cell.strip() for cell in cells[width:]):
            return None, 1
        return {name: cells[index].strip() for index, name in self._wanted.items()}, 1

    def may_continue_row(self, line: str) -> bool:
        """Return whether a line that is no row can be the rest of the free text in the last column."""
        return self._ends_in_text and not self._starts_job(line)

    def _starts_job(self, line: str) -> bool:
        first, bar, _ = line.partition("|")
        form = self._forms[0]
        return bool(bar and form and self._names[0] in _FORMS and form.fullmatch(first))

    def _filled(self, row: Row) -> int:
        return sum(bool(row[name]) for name in self._with_form)

    def _aligned(self, text: str) -> Row | None:
        """Give the surplus cells to the free text, so that all other cells have their form."""
        cells = [cell.strip(" \t") for cell in text.split("|")]
        surplus = len(cells) - len(self._names)
        if surplus < 0:
            return None
        rows: dict[int, Row] = {0: {}}  # by the number of surplus cells that the columns so far have taken
        for index, form in enumerate(self._forms):
            extended: dict[int, Row] = {}
            for taken, row in rows.items():
                if form is None:
                    ends = range(taken, surplus + 1)
                else:
                    ends = range(taken, taken + bool(form.fullmatch(cells[index + taken])))
                for end in ends:
                    longer = row
                    if index in self._wanted:
                        longer = row | {self._wanted[index]: "|".join(cells[index + taken : index + end + 1])}
                    extended[end] = _agreed(extended[end], longer) if end in extended else longer
            rows = extended
        return rows.get(surplus)


def _agreed(first: Row, second: Row) -> Row:
    """Merge two readings of a row. Free text often has an empty part, but rarely one with the form of a cell."""
    readings = {name: {value, second[name]} - {""} for name, value in first.items()}
    return {name: UNCLEAR if len(values) > 1 else "".join(values) for name, values in readings.items()}
