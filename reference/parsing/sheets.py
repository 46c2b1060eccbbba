"""A table as people paste it: CSV, columns between bars, or columns that a tool has aligned with spaces.

Aligned cells may be empty or contain spaces, so a word belongs to the column under whose name it stands:

    NODE   STATE      REASON
    gpu1   idle
    gpu2   drained    fan to be replaced
"""

import csv
import io
import itertools
import re
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.errors import InputError, shorten
from reference.parsing import tables

_BARS: Final = re.compile("[|│┃]")
_RULE: Final = re.compile(r"[\s|:+=─-╿-]*")
"""A line that only draws the table."""
_FENCE: Final = "```"
_SHARE: Final = re.compile(r"\s*[0-9.]+ ?/ ?[0-9.]+")
_WORD: Final = re.compile(r"\S+")
_PHRASE: Final = re.compile(r"\S+(?: \S+)*")


@dataclass(frozen=True, slots=True)
class Sheet:
    """``rows`` has the cells by line. Only in CSV can their number differ from that of the columns."""

    file: str
    head: tables.Header
    rows: dict[int, list[str]]
    is_csv: bool

    def column(self, name: str) -> dict[int, str]:
        """Return the cells of a column by line."""
        index = self.head.columns.index(name)
        return {line: cells[index] for line, cells in self.rows.items() if index < len(cells)}

    def without(self, lines: Collection[int] = (), columns: Collection[str] = ()) -> Sheet:
        """Return the rest of the table."""

        def kept(cells: Sequence[str]) -> list[str]:
            return [cell for index, cell in enumerate(cells) if index not in dropped]

        dropped = {index for index, name in enumerate(self.head.columns) if name in columns}
        rows = {line: kept(cells) for line, cells in self.rows.items() if line not in lines}
        return replace(self, head=replace(self.head, columns=tuple(kept(self.head.columns))), rows=rows)

    def as_csv(self) -> str:
        """Return a text that has each row in its original line."""
        text = io.StringIO()
        writer = csv.writer(text, delimiter=self.head.delimiter, lineterminator="\n")
        rows = {self.head.line: self.head.columns, **self.rows}
        for line in range(1, max(rows) + 1):
            writer.writerow([" ".join(cell.splitlines()) for cell in rows.get(line, ())])
        return text.getvalue()


def read_sheet(file: str, text: str, is_known: Callable[[str], bool], *, may_cut: bool = False) -> Sheet | None:
    """The header is the first line with the most known columns. Returns None if there is none. Raises InputError.

    ``may_cut`` is for Slurm, whose columns have fixed widths, and no spaces in their names.
    """
    lines = tables.lines_of(text)
    titles = [line[: 2**16] for line in lines[: tables.MAX_TITLE_LINES + 1]]
    known = [sum(map(is_known, _names(line))) for line in titles]
    if not any(known):
        return None
    number = known.index(max(known)) + 1
    header = titles[number - 1]
    if delimiter := _delimiter(header):
        head = tables.Header(tuple(_names(header)), number, delimiter)
        return Sheet(file, head, dict(tables.cells_by_line(file, text, head)), is_csv=True)
    body = dict(_body(file, lines, number))
    if _BARS.search(header):
        columns, rows = _between_bars(file, header, body, may_cut=may_cut)
    else:
        columns, rows = _aligned(file, header.expandtabs(), body, may_cut=may_cut)
    return Sheet(file, tables.Header(tuple(columns), number), rows, is_csv=False)


def _delimiter(header: str) -> str:
    """Some tools align with several tabs."""
    header = header.strip()
    delimiter = max(",;\t|", key=header.count)
    is_aligned = delimiter == "\t" and re.search(r"\S\t\t+\S|  \t", header)
    return delimiter if delimiter in header and delimiter != "|" and not is_aligned else ""


def _names(header: str) -> list[str]:
    if delimiter := _delimiter(header):
        return [cell.strip() for cell in next(csv.reader([header], delimiter=delimiter, skipinitialspace=True))]
    return list(map(_plain, _BARS.split(header))) if _BARS.search(header) else header.split()


def _body(file: str, lines: Sequence[str], header_line: int) -> Iterator[tuple[int, str]]:
    """Yield the rows. Below a rule or an empty line, a line that ends in a colon begins a summary."""
    header = lines[header_line - 1].split()
    for number, line in enumerate(lines[header_line:], header_line + 1):
        if _RULE.fullmatch(line) or line.strip() == _FENCE or line.split() == header:
            continue
        if _is_heading(line) and _RULE.fullmatch(lines[number - 2]):
            if not _is_summary(lines[number - 1 :]):
                problem = f"rows follow the heading {shorten(line.strip(), 60)!r}"
                raise InputError(f"{problem}; remove it, and remove them too if they are a summary", "", file, number)
            return
        yield number, line.expandtabs()


def _is_heading(line: str) -> bool:
    return line.rstrip().endswith(":")


def _is_summary(lines: Sequence[str]) -> bool:
    """Return whether there are only headings, and shares such as ``2/24 (8%)``. Anything else may be a row."""
    return all(_is_heading(line) or _SHARE.match(line) or _RULE.fullmatch(line.replace(_FENCE, "")) for line in lines)


def _between_bars(
    file: str, header: str, body: dict[int, str], *, may_cut: bool
) -> tuple[list[str], dict[int, list[str]]]:
    names = _BARS.split(header)
    rows = {}
    for number, line in body.items():
        cells = _BARS.split(line, maxsplit=len(names) - 1 if may_cut and names[-1].strip() == "FEATURES" else 0)
        if len(cells) != len(names):
            raise InputError(f"the row has {len(cells)} values, but the header has {len(names)}", "", file, number)
        for name, cell in zip(names, cells, strict=True):
            if may_cut and "=" in cell and name.endswith(" ") and len(cell.rstrip()) == len(name):
                raise _cut_off(name, cell, file, number)
        rows[number] = [_plain(cell) for name, cell in zip(names, cells, strict=True) if name.strip()]
    return [_plain(name) for name in names if name.strip()], rows


def _plain(cell: str) -> str:
    """Remove Markdown's bold and code."""
    return re.sub(r"^(\*\*|`)(.+)\1$", r"\2", cell.strip())


def _aligned(file: str, header: str, body: dict[int, str], *, may_cut: bool) -> tuple[list[str], dict[int, list[str]]]:
    names = list(_WORD.finditer(header))
    has_no_widths = may_cut and "  " not in header
    split = {
        number: line.strip().split(maxsplit=len(names) - 1 if has_no_widths else -1) for number, line in body.items()
    }
    if (has_no_widths or not may_cut) and all(len(cells) == len(names) for cells in split.values()):
        return header.split(), split
    if not may_cut:
        names = list(_PHRASE.finditer(header))
    rows = {}
    for number, line in body.items():
        words = list(_WORD.finditer(line))
        if names[0].start() and words[0][0].isdigit() and words[0].end() < names[0].start() and not may_cut:
            del words[0]  # the index that pandas prints
        cells = _by_position(names, words)
        if may_cut and (cut := _full_column(header, names, words, is_aligned=cells is not None)):
            raise _cut_off(*cut, file, number)
        if cells is None and len(words) != len(names):
            raise InputError(f"cannot tell the columns of {shorten(line.strip(), 60)!r} apart", "", file, number)
        rows[number] = cells or [word[0] for word in words]
    return [name[0] for name in names], rows


def _by_position(names: Sequence[re.Match[str]], words: Sequence[re.Match[str]]) -> list[str] | None:
    """Return the cells of a row, or None if one of them is not aligned with the name of its column."""
    cells: list[list[re.Match[str]]] = [[] for _ in names]
    index = 0
    for word in words:
        if index + 1 < len(names) and _end_of(word, names[index]) > names[index + 1].start():
            index += 1
        while index + 1 < len(names) and word.end() > names[index + 1].start():  # past empty cells
            index += 1
        cells[index].append(word)
    if not all(_is_aligned(cell, name) for name, cell in zip(names, cells, strict=True) if cell):
        return None
    return [" ".join(word[0] for word in cell) for cell in cells]


def _end_of(word: re.Match[str], name_before: re.Match[str]) -> int:
    """A phrase that is aligned to the right may begin before its name, so its first word reaches as far as it does."""
    follows_gap = word.start() > name_before.end() and word.string[word.start() - 2] == " "
    phrase = _PHRASE.match(word.string, word.start())
    return phrase.end() if phrase and follows_gap else word.end()


def _is_aligned(cell: Sequence[re.Match[str]], name: re.Match[str]) -> bool:
    """Return whether the words are aligned with the name to the left, to the right or in the middle."""
    left, right = cell[0].start() - name.start(), cell[-1].end() - name.end()
    return left == 0 or right == 0 or abs(left + right) <= 1


def _full_column(
    header: str, names: Sequence[re.Match[str]], words: Sequence[re.Match[str]], *, is_aligned: bool
) -> tuple[str, str] | None:
    """Return the column and the word that reach the next column. Slurm pads the header to the full width."""
    if not is_aligned and len(words) == len(names) > 1 and words[1].start() != names[1].start():
        return None  # pasting has lost the alignment
    by_start = {word.start(): word[0] for word in words}
    for before, name in itertools.pairwise(names):
        # A full cell that is aligned to the right begins one space after the column before it, and ends with its name.
        cell = by_start.get(before.end() + 1, "")
        is_full = before.end() + 1 + len(cell) == name.end() and len(cell) > len(name[0])
        if is_full and re.match("gres|gpu:|cpu=", cell):
            return name[0], cell
    widths = {name: after.start() - name.start() for name, after in itertools.pairwise(names)}
    # In the last column, only lists of resources matter. A long reason is harmless.
    if header.endswith(" ") and re.match(r"\w+[=:/]", by_start.get(names[-1].start(), "")):
        widths[names[-1]] = len(header) - names[-1].start()
    for name, width in widths.items():
        if len(cell := by_start.get(name.start(), "")) >= width:
            return name[0], cell[:width]
    return None


def _cut_off(name: str, cell: str, file: str, line: int) -> InputError:
    return InputError(f"{name.strip()} is cut off after {shorten(cell, 40)!r}", "", file, line)
