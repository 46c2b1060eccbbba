"""Writes a document for a terminal of 80 columns."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from gangproof.output.document import (
    Block,
    Bullets,
    Code,
    Constants,
    Facts,
    Heading,
    Headline,
    Labelled,
    Lines,
    Medium,
    Patch,
    Run,
    Section,
    Steps,
    Table,
)
from gangproof.output.media import suited
from gangproof.output.patches import patch_text
from gangproof.output.text_runs import constants_text, facts_text, steps_text
from gangproof.runtime.english import wrap
from gangproof.runtime.streams import printable

if TYPE_CHECKING:
    from fractions import Fraction

WIDTH = 80
MAX_ROWS = 40
NO_BREAK = "\N{NO-BREAK SPACE}"

_INDENT = "  "
_MIN_WIDTH = 16
_MIN_WIDTH_OF_TWO = 40
"""The minimum width of the last column: of any table, and of one with two columns."""


def to_text(blocks: Iterable[Block], medium: Medium = Medium.TERMINAL) -> str:
    """Return the blocks with an empty line between them, and without figures, details and control characters."""
    texts = (_block(block, WIDTH, indent="") for block in suited(blocks, medium))
    return printable("\n\n".join(filter(None, texts)))


def _block(block: Block, width: int, indent: str) -> str:
    """``indent`` is that of a paragraph's later lines."""
    match block:
        case str():
            return paragraph(block, width, indent)
        case Headline(text, status):
            return paragraph(text if status is None else f"{status} {text}", width, _INDENT)
        case Heading(text):
            return paragraph(f"{text}:", width, indent)
        case Labelled(label, text):
            return paragraph(f"{label}: {text}", width, _INDENT)
        case Code(text):
            return text
        case Table(head, rows, may_be_cut=True) if len(rows) > MAX_ROWS:
            more = f"... and {len(rows) - MAX_ROWS:,} more; --json lists all"
            return _lines([Table(head, rows[:MAX_ROWS]), more], width, indent)
        case Table(head, rows) if rows:
            return table(head, rows, width) if head else table([""] * len(rows[0]), rows, width).split("\n", 2)[2]
        case Bullets(items):
            return _lines([f"- {item}" for item in items], width, _INDENT)
        case Lines(inner):
            return _lines(inner, width, _INDENT)
        case Section(title, inner):
            margin = " " * number.end() if (number := re.match(r"\d+\. ", title)) else _INDENT
            body = _lines(inner, width - len(margin), indent="")
            return "\n".join(filter(None, (paragraph(title, width, margin), textwrap.indent(body, margin))))
        case Run(_, inner):
            return "\n\n".join(filter(None, (_block(part, width, indent="") for part in inner)))
        case Facts():
            return facts_text(block, width)
        case Constants():
            return constants_text(block, width)
        case Steps():
            return steps_text(block, width)
        case Patch():
            return patch_text(block, width=width, most_rows=4, note="shortened; --json has all lines")
    return ""


def _lines(blocks: Iterable[Block], width: int, indent: str) -> str:
    return "\n".join(filter(None, (_block(block, width, indent) for block in blocks)))


def table(head: Sequence[str], rows: Sequence[Sequence[object]], width: int = WIDTH) -> str:
    """Return a table whose last column is wrapped. An entry too long for the first column gets a line of its own."""
    cells = [list(map(str, row)) for row in rows]
    widths = [max(map(len, column)) for column in zip(head, *cells, strict=True)]
    beside = sum(widths[1:-1]) + 2 * (len(widths) - 1)
    room = width - beside - min(_MIN_WIDTH_OF_TWO if len(head) == 2 else _MIN_WIDTH, widths[-1])
    widths[0] = max(1, len(head[0]), *(len(row[0]) for row in cells if len(row[0]) <= room))
    indent = widths[0] + beside if len(widths) > 1 else 0
    last = max(_MIN_WIDTH, width - indent)
    lines: list[str] = []
    for row in [list(head), [*("-" * w for w in widths[:-1]), "-" * min(widths[-1], last)], *cells]:
        if len(row) > 1 and len(row[0]) > widths[0]:
            lines.append(row[0])
            row[0] = ""
        left = "".join(f"{x:<{w}}  " for x, w in zip(row[:-1], widths[:-1], strict=True))
        first, *rest = _wrap(row[-1], last) or [""]
        lines.append((left + first).rstrip())
        lines += [" " * indent + more for more in rest]
    return "\n".join(lines)


def paragraph(text: str, width: int = WIDTH, indent: str = "") -> str:
    """Wrap ``text``, and indent all lines but the first."""
    return printable("\n".join(_wrap(text, width, indent)))


def _wrap(text: str, width: int, indent: str = "") -> list[str]:
    """Break at spaces, but not before a percent sign."""
    joined = text.replace(" %", f"{NO_BREAK}%")
    lines = wrap(joined, width, indent)
    return [line.replace(NO_BREAK, " ") for line in lines]


def percent(value: Fraction) -> str:
    """Return ``12.5 %``, or ``< 0.1 %`` rather than a rounded zero."""
    if 0 < value * 1000 < 1:
        return "< 0.1 %"
    return f"{float(value * 100):.1f} %"
