"""A ``repr`` of a few lines for a result, whose fields may hold a whole cluster."""

import dataclasses
import enum
from collections.abc import Sized
from typing import Any, Final

_LONGEST_REPR: Final = 60
_MOST_ITEMS: Final = 8
"""A `short_repr` gives only the size of a longer field, so that it fits in a few lines."""


def short_repr(result: Any) -> str:
    """Return the outcome and the small fields of a dataclass, and the size of the others."""
    names = [field.name for field in dataclasses.fields(result) if field.repr]
    if hasattr(type(result), "outcome") and "outcome" not in names:
        names.insert(0, "outcome")
    fields = ", ".join(f"{name}={_brief(getattr(result, name))}" for name in names)
    return f"{type(result).__name__}({fields})"


def _brief(value: object) -> str:
    if isinstance(value, enum.Enum):
        return value.name
    if dataclasses.is_dataclass(value):
        return f"{type(value).__name__}(...)"
    if isinstance(value, Sized) and not isinstance(value, str):
        is_long = len(value) > _MOST_ITEMS or len(repr(value)) > _LONGEST_REPR
        return f"<{len(value):,} items>" if is_long else repr(value)
    text = repr(value)
    return text if len(text) <= _LONGEST_REPR else text[: _LONGEST_REPR - len("...")] + "..."
