"""Shortens a `Patch` for a terminal or a comment. A changed helper can make a line of a thousand characters.

The reader must still see both signs, and in each line the places where it begins and ends to differ::

    - require waiting[j] and all(implies(ahead( ... and size[k] <= free for k in Job)
    + require waiting[j] and all(implies(ahead( ... and size[k] < free for k in Job)
"""

import itertools
from collections.abc import Sequence
from os.path import commonprefix
from typing import Final

from gangproof.output.document import Patch
from gangproof.runtime.english import wrap

_MAX_LINES: Final = 12
"""Of each sign, in one declaration. Both then fit on a screen."""
_CONTEXT: Final = 40
"""Characters that are kept at the beginning of a long line, and before the place where it differs."""


def patch_text(patch: Patch, *, width: int, most_rows: int, note: str) -> str:
    """Return each declaration under its title. A line takes at most ``most_rows``, and ``note`` follows any cut."""
    texts = []
    for title, lines in patch.declarations:
        rows = []
        for line in _first_of_each_sign(lines):
            is_long = len(_wrapped(line, width)) > most_rows
            rows += _shortened(line, lines, width, most_rows) if is_long else _wrapped(line, width)
        if rows != [row for line in lines for row in _wrapped(line, width)]:
            rows.append(f"  ({note})")
        texts.append("\n".join([title, *rows]))
    return "\n\n".join(texts)


def _first_of_each_sign(lines: Sequence[str]) -> Sequence[str]:
    if len(lines) <= _MAX_LINES:
        return lines
    numbers = ([number for number, line in enumerate(lines) if line.startswith(sign)][:_MAX_LINES] for sign in "-+")
    return [lines[number] for number in sorted(itertools.chain(*numbers))]


def _shortened(line: str, lines: Sequence[str], width: int, most_rows: int) -> list[str]:
    """Keep where the difference begins, and in the last row where it ends."""
    shared_end = max((len(commonprefix([line[::-1], other[::-1]])) for other in _opposites(line, lines)), default=0)  # noqa: RUF071
    rows = _wrapped(_from_difference(line, lines), width)
    if len(rows) <= most_rows:
        return rows
    end = min(len(line), len(line) - shared_end + _CONTEXT // 2)
    if _joined([line[max(0, end - _CONTEXT) : end]]) in _joined(rows[:most_rows]):
        return rows[:most_rows]
    room = width - 2 * len("    ... ")
    return [*rows[: most_rows - 1], f"    ... {line[max(0, end - room) : end]}{' ...' if end < len(line) else ''}"]


def _joined(rows: Sequence[str]) -> str:
    return " ".join(word for row in rows for word in row.split())


def _opposites(line: str, lines: Sequence[str]) -> list[str]:
    return [other for other in lines if {line[:1], other[:1]} == {"-", "+"}]


def _from_difference(line: str, lines: Sequence[str]) -> str:
    """Leave out the middle of what ``line`` shares with a line of the other sign, if that saves much."""
    pairs = ([line[1:], other[1:]] for other in _opposites(line, lines))
    shared = max((len(commonprefix(pair)) for pair in pairs), default=0)  # noqa: RUF071
    if shared <= 3 * _CONTEXT:
        return line
    return f"{line[:_CONTEXT]} ... {line[shared - _CONTEXT :]}"


def _wrapped(line: str, width: int) -> list[str]:
    indent = " " * (len(line) - len(line.lstrip()) + 4)
    return wrap(line, width, indent)
