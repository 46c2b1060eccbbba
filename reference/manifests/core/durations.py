"""Durations as Go writes them."""

import re
from fractions import Fraction
from typing import Final

from reference.parsing.document import Field

_NANOSECONDS: Final = {"ns": 1, "us": 10**3, "µs": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9}
_DURATION: Final = re.compile(rf"([0-9]{{1,19}}(?:\.[0-9]{{0,19}})?|\.[0-9]{{1,19}})({'|'.join(_NANOSECONDS)})")


def duration_ms(text: str) -> int:
    """Parse a Go duration such as ``1m30s``, rounded up. Return 0 unless it is valid and positive."""
    if _DURATION.sub("", text.removeprefix("+")):
        return 0
    return -(-sum(Fraction(number) * _NANOSECONDS[unit] for number, unit in _DURATION.findall(text)) // 10**6)


def duration_seconds(stated: Field) -> int:
    """Read a duration that may be zero, rounded up to seconds."""
    text = stated.scalar("a duration such as 5m")
    milliseconds = duration_ms(text) if len(text) < 40 else 0
    if not 0 < milliseconds < 2**53 and text not in ("0", "0s", "0m", "0h"):
        raise stated.error("a duration such as 5m")
    return -(-milliseconds // 1000)
