"""Errors and warnings about input files and options.

A command prints an ``InputError`` as one line, without a traceback, and exits with status 2. The line has the format of
a compiler message, ``FILE:LINE:COLUMN: FIELD: CAUSE``, so that editors can jump to it.
"""

import enum
from collections.abc import Iterable
from dataclasses import dataclass

from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UserError


class InputError(UserError):
    """Input that cannot be used.

    ``file`` is the path as the user gave it, or empty. ``line`` and ``column`` count from 1. ``where`` is the field or
    option. If ``expected`` is empty, ``found`` is the whole message.
    """

    warnings: tuple[Diagnostic, ...] = ()
    """The warnings that were collected before the error."""
    message: str = ""
    """If set, it is shown instead of "found X, expected Y"."""

    def __init__(
        self,
        found: str,
        expected: str,
        file: str = "",
        line: int | None = None,
        column: int | None = None,
        where: str = "",
    ) -> None:
        super().__init__(found, expected, file, line, column, where)  # all of them, so that the error can be pickled
        self.found = found
        self.expected = expected
        self.file = file
        self.line = line
        self.column = column
        self.where = where

    @property
    def cause(self) -> str:
        """The message without its location."""
        return self.message or (f"found {self.found}, expected {self.expected}" if self.expected else self.found)

    def __str__(self) -> str:
        head = [_place(self.file, self.line, self.column), one_line(self.where)]
        return ": ".join([*filter(None, head), one_line(self.cause)])


class InputCode(enum.StrEnum):
    """The kind of a warning about a cluster, a table or a trace. The values are part of the JSON output."""

    SKIPPED_OR_ASSUMED = "skipped_or_assumed"
    """A part of the input was left out, or a default stands in for a missing one."""
    CAVEAT = "caveat"
    """Something is not modelled. A caveat of the result has the same text."""
    CLUSTER_FAULT = "cluster_fault"
    """The cluster itself is wrong, as with a reference to a missing object."""
    LIKELY_MISTAKE = "likely_input_mistake"
    """The name or unit of a resource, or the order of the gangs, is probably not what the user meant."""
    MISFIT = "misfit"
    """Some jobs do not suit the cluster or the policy."""
    UNUSED_OPTION = "unused_option"
    """An option has no effect on this input."""


@dataclass(frozen=True, slots=True)
class InputPlace:
    """A file as the user gave it, a line if it is known, and the path of a field. Each may be missing."""

    file: str
    line: int | None = None
    where: str = ""

    def __str__(self) -> str:
        return ": ".join(filter(None, (_place(self.file, self.line, None), one_line(self.where))))


def input_warning(
    text: str,
    file: str = "",
    line: int | None = None,
    where: str = "",
    *,
    code: InputCode = InputCode.SKIPPED_OR_ASSUMED,
    is_doubt: bool = False,
    **details: object,
) -> Diagnostic:
    """Return a warning on one line. It changes no answer by itself: what is in doubt follows from the caveats."""
    place = InputPlace(file, line, where) if file or where else None
    return Diagnostic(code, one_line(text), place=place, is_doubt=is_doubt, **details)


def _place(file: str, line: int | None, column: int | None) -> str:
    parts = [one_line(file)] if file else []
    if file and line is not None:
        parts.append(str(line))
        if column is not None:
            parts.append(str(column))
    return ":".join(parts)


def one_line(text: str) -> str:
    """Escape line breaks and other unprintable characters."""
    if text.isprintable():
        return text
    return "".join(c if c.isprintable() else c.encode("unicode_escape").decode("ascii") for c in text)


def shorten(text: str, limit: int = 120) -> str:
    """Cut ``text`` to ``limit`` characters, with an ellipsis."""
    return text if len(text) <= limit else text[: limit - 3] + "..."


def series(names: Iterable[str], limit: int = 5) -> str:
    """Like ``sample``, for use in a sentence: ``a, b and c``."""
    own = list(names)
    return f"{', '.join(own[:-1])} and {own[-1]}" if 1 < len(own) <= limit else sample(own, limit)


def sample(names: list[str], limit: int = 5) -> str:
    """Join the first ``limit`` names, and count the rest."""
    more = len(names) - limit
    return ", ".join(names[:limit]) + (f" and {more} more" if more > 0 else "")
