"""Prints a part of a cluster as Python, without the fields that have their defaults."""

import enum
import textwrap
from dataclasses import MISSING, fields, is_dataclass
from typing import Any, Final

_WIDTH: Final = 100
_INDENT: Final = "    "


def print_without_defaults(value: object, printer: Any, cycle: bool) -> None:
    """A ``_repr_pretty_``, with which Hypothesis shows a failing example."""
    for number, line in enumerate(_source(value, _WIDTH).split("\n")):
        if number:
            printer.break_()
        printer.text(line)


def _source(value: object, width: int) -> str:
    inner = width - len(_INDENT)
    if is_dataclass(value):
        opening = f"{type(value).__name__}("
        parts = []
        for field in fields(value):
            default = field.default if field.default_factory is MISSING else field.default_factory()
            if field.init and (given := getattr(value, field.name)) != default:
                parts.append(f"{field.name}={_source(given, inner)}")
    elif type(value) is tuple:
        opening = "("
        parts = [_source(item, inner) for item in value]
    else:
        return f"{type(value).__name__}.{value.name}" if isinstance(value, enum.Enum) else repr(value)
    is_single = opening == "(" and len(parts) == 1
    line = opening + ", ".join(parts) + (",)" if is_single else ")")
    if len(line) <= width and "\n" not in line:
        return line
    return "\n".join([opening, *(textwrap.indent(f"{part},", _INDENT) for part in parts), ")"])
