"""Validates and converts the arguments that several functions share."""

import enum
import functools
import os
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import fields
from pathlib import Path
from typing import Any, Final

from gangproof.runtime.errors import UsageError

type StrPath = str | os.PathLike[str]

_SECONDS: Final = ("time_limit", "check_time_limit", "total_time_limit", "checkpoint_every", "timeout")
_MINIMA: Final = {
    **dict.fromkeys(("draws", "length", "max_atoms", "step", "steps"), 0),
    **dict.fromkeys(("clusters", "compaction", "max_candidates", "max_k", "max_states", "most_k", "samples"), 1),
    **dict.fromkeys(("effort", "inputs", "steps_per_second", "threads", "walks", "workers"), 1),
}
_UNITS: Final = {"": 1, "K": 1 << 10, "M": 1 << 20, "G": 1 << 30, "T": 1 << 40}


def check_limits(**arguments: object) -> None:
    """Raise UsageError if a time limit or a count is out of range. None means the default."""
    for name, value in arguments.items():
        if value is None:
            continue
        if name in _SECONDS and not (isinstance(value, int | float) and value >= 0):  # also rejects nan
            raise UsageError(f"`{name}` must be a number of seconds, not {value!r}")
        if name in _MINIMA and not (hasattr(value, "__index__") and value.__index__() >= _MINIMA[name]):
            raise UsageError(f"`{name}` must be an integer of at least {_MINIMA[name]}, not {value!r}")


def with_checked_limits[**P, R](function: Callable[P, R]) -> Callable[P, R]:
    """Apply `check_limits` to the keyword arguments of each call."""

    @functools.wraps(function)
    def call(*arguments: P.args, **keywords: P.kwargs) -> R:
        check_limits(**keywords)
        return function(*arguments, **keywords)

    return call


def check_choice(name: str, value: str, choices: Collection[str]) -> None:
    """Raise UsageError unless ``value`` is one of ``choices``."""
    if value not in choices:
        raise UsageError(f"`{name}` must be one of {', '.join(choices)}, not {value!r}")


def names_of(names: str | Iterable[str]) -> tuple[str, ...]:
    """Return distinct names. A string is a comma-separated list."""
    if isinstance(names, str):
        names = [each.strip() for each in names.split(",")] if names else []
    return tuple(dict.fromkeys(names))


def selection_of(only: str | Iterable[str] | None) -> tuple[str, ...]:
    """Return the properties that the option ``only`` names. Without the option there are none, and all count."""
    if only is None:
        return ()
    if not (names := names_of(only)):
        raise UsageError("`only` needs at least one property")
    return names


def bytes_of(size: int | str | None) -> int | None:
    """Convert ``512M`` or ``4G`` to bytes, in powers of 1024."""
    if size is None:
        return None
    match = re.fullmatch(r"\s*(\d{1,30})\s*([KMGT]?)(?:i?B)?\s*", str(size), re.IGNORECASE)
    if match is None or int(match[1]) == 0:
        raise UsageError(f"`max_memory` must be a positive size such as 512M or 4G, not {size!r}")
    return int(match[1]) * _UNITS[match[2].upper()]


def path_of(name: StrPath | None) -> Path | None:
    """Convert the name of a file that may be left out."""
    return None if name is None else Path(name)


def fields_of(result: Any) -> Mapping[str, Any]:
    """Return the fields of an engine's dataclass, to construct a subclass from."""
    return {each.name: getattr(result, each.name) for each in fields(result)}


def option_value(text: str) -> object:
    """Read the value of a policy's option: a whole number, true, false, or else text."""
    return int(text) if re.fullmatch("[0-9]{1,18}", text) else {"true": True, "false": False}.get(text, text)


def value_text(value: object) -> str:
    """Format a parameter's value as on the command line."""
    if isinstance(value, enum.Enum):
        return value.value if isinstance(value.value, str) else value.name.lower()
    if isinstance(value, tuple | list):
        return ",".join(
            f"[{value_text(item)}]" if isinstance(item, tuple | list) else value_text(item) for item in value
        )
    return str(value).lower() if isinstance(value, bool) else str(value)
