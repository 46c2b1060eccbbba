"""Reads concatenated JSON values, as streams and watches write them."""

import json
import re
from collections.abc import Iterator
from typing import Final

from model.results.errors import FileError

_MAX_DIGITS: Final = 4000
_HALF: Final = re.compile(r"\\u[dD][89a-fA-F]")
"""The JSON escape of a surrogate."""


def whole_number(text: str) -> int:
    """Parse an integer. Raises ValueError if it exceeds Python's limit on digits."""
    if len(text) > _MAX_DIGITS:
        raise ValueError(f"a number has {len(text):,} digits; the limit is {_MAX_DIGITS:,}")
    return int(text)


def no_half_characters(text: str) -> None:
    """Raise ValueError for a lone surrogate, which cannot be printed."""
    if _HALF.search(text):
        for word in re.findall(r'"(?:[^"\\]|\\.)*"', text):
            try:
                json.loads(word, strict=False).encode()
            except UnicodeEncodeError:
                raise ValueError(f"{word[:60]} has an unpaired surrogate") from None


def values(text: str, name: str, first: int = 1) -> Iterator[object]:
    """The values in ``text``, which starts on line ``first`` of the file ``name``. Raises FileError for invalid
    JSON."""
    decoder, at = json.JSONDecoder(parse_int=whole_number), 0
    while True:
        while at < len(text) and text[at].isspace():
            at += 1
        if at == len(text):
            return
        try:
            value, end = decoder.raw_decode(text, at)
            no_half_characters(text[at:end])
        except RecursionError:
            raise FileError(f"{name}: line {_line(text, at, first)}: the JSON is nested too deeply") from None
        except json.JSONDecodeError as error:
            line = _line(text, error.pos, first)
            raise FileError(f"{name}: line {line}: not JSON: {error.msg} at column {error.colno}") from None
        except ValueError as error:
            raise FileError(f"{name}: line {_line(text, at, first)}: {error}") from None
        at = end
        yield value


def _line(text: str, at: int, first: int) -> int:
    return text.count("\n", 0, at) + first
