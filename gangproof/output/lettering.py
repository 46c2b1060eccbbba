"""Measures and wraps the text of a picture, without a font library."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

FONT_SIZE: Final = 11
_BREAKS: Final = (r"(?<=, )", r"(?<= )", r"(?<=/)", r"(?<=[_(-])", r"(?<=.)(?=.)")
"""Where a line may break, from the best place to the worst."""


def printable(text: str) -> str:
    """Replace control characters, which XML forbids."""
    return "".join(each if each.isprintable() else " " for each in text)


def text_width(text: str) -> int:
    """Estimate the pixels of a text in DejaVu Sans, the widest of the usual fonts."""
    return sum(map(_character_width, text)) * FONT_SIZE // 100 + 1


def _character_width(character: str) -> int:
    """Return the width in percent of the font size."""
    if not character.isascii():
        return 125 if ord(character) > 0x2500 else 100
    if character in "mwMW@%":
        return 100
    if character in " .,:;'|/()[]-fijlrtI":
        return 38
    return 84 if character in "<>=+#&~^" else 76 if character.isupper() else 64


def wrapped(text: str, width: int) -> Iterator[str]:
    """Yield lines of at most ``width`` pixels."""
    line = ""
    for piece in _pieces(printable(text), width, _BREAKS):
        if line and text_width((line + piece).rstrip()) > width:
            yield line.rstrip()
            line = ""
        line += piece
    if line:
        yield line


def _pieces(text: str, width: int, breaks: Sequence[str]) -> Iterator[str]:
    """Split a text that is too wide at the first kind of break, and what is still too wide at the next."""
    if not breaks or text_width(text.rstrip()) <= width:
        yield text
    else:
        for part in re.split(breaks[0], text):
            yield from _pieces(part, width, breaks[1:])
