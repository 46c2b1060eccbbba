"""A range of values for a parameter."""

import operator
import re
from dataclasses import dataclass
from typing import Any, Final

from gangproof.runtime.errors import UsageError
from model.language.terms.types import LARGEST

MAX_WIDTH: Final = 100_000
_TEXT: Final = re.compile(r"\s*(-?[0-9]{1,18})\s*\.\.\s*(-?[0-9]{1,18})\s*")


@dataclass(frozen=True, slots=True)
class Between:
    """Every integer from ``low`` to ``high``, both included. ``check(spec, cpu=Between(1, 3))`` is ``cpu=1..3``.

    If the parameter takes a tuple, each element gets its own value. Python's ``range`` is one fixed tuple instead.
    """

    low: int
    high: int

    def __post_init__(self) -> None:
        for name in ("low", "high"):
            end = getattr(self, name)
            if isinstance(end, bool) or not hasattr(end, "__index__"):
                raise UsageError(f"the ends of a range must be integers, not {end!r}")
            object.__setattr__(self, name, operator.index(end))
        if self.low > self.high:
            raise UsageError(f"the range {self} is empty; write the lower end first")
        if self.high - self.low >= MAX_WIDTH or max(-self.low, self.high) > LARGEST:
            raise UsageError(f"the range {self} is too large; it may have {MAX_WIDTH:,} values, within -2**40..2**40")

    def __str__(self) -> str:
        return f"{self.low}..{self.high}"

    @classmethod
    def parse(cls, text: str) -> Between:
        """Read ``1..3``. Raises UsageError."""
        match = _TEXT.fullmatch(text)
        if match is None:
            raise UsageError(f"a range is two integers, as in 1..3, not {text!r}")
        return cls(int(match[1]), int(match[2]))

    @property
    def values(self) -> range:
        """The integers in it."""
        return range(self.low, self.high + 1)


type Range = Between | tuple[Between, ...]
"""One range for a parameter, or one for each item of its tuple."""


def is_range(value: object) -> bool:
    """Whether a parameter's value, or its text on a command line, has a range in it."""
    given: Any = value
    # Unlike `isinstance`, `type` does not count as a use of a proof's open parameter.
    if type(given) in (tuple, list):
        return any(type(item) is Between for item in given)
    return type(given) is Between or (type(given) is str and ".." in given)


def as_range(value: object) -> Range:
    """Read a value that `is_range`, such as ``1..3`` or ``1..3,2``. Raises UsageError."""
    if isinstance(value, str) and "," in value:
        return tuple(_item(text.strip()) for text in value.removesuffix(",").split(","))
    return tuple(map(_item, value)) if isinstance(value, tuple | list) else _item(value)


def range_text(asked: Range) -> str:
    """As on a command line."""
    if isinstance(asked, Between):
        return str(asked)
    items = [str(item.low if item.low == item.high else item) for item in asked]
    return ",".join(items) if len(items) > 1 else f"{items[0]},"


def _item(value: Any) -> Between:
    if isinstance(value, str):
        return Between.parse(value if ".." in value else f"{value}..{value}")
    return value if isinstance(value, Between) else Between(value, value)
