"""Ranges of values on the command line."""

import re
from collections.abc import Iterator
from typing import Final

from gangproof.runtime.errors import UserError

MAX_POINTS: Final = 100_000
_RANGE: Final = re.compile(r"(-?\d{1,18})\.\.(-?\d{1,18})(?:\.\.(\d{1,18}))?", re.ASCII)


def expanded(name: str, text: str) -> Iterator[str]:
    """Yield the values of a range such as ``2..8..2``, or else the text itself. Raises UserError."""
    found = _RANGE.fullmatch(text)
    if found is None:
        return iter([text])
    first, last, step = map(int, found.groups("1"))
    if step == 0 or not 0 < len(range(first, last + 1, step)) <= MAX_POINTS:
        raise UserError(f"{name}: {text!r} is not a range FIRST..LAST[..STEP] with 1 to {MAX_POINTS:,} values")
    return map(str, range(first, last + 1, step))
