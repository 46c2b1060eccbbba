"""Mistakes and limits that are told to whoever asks about a machine; those of a spec's text are `SpecError`.

Light to import: the command line asks for it.
"""

from __future__ import annotations

from gangproof.errors import FileError, UserError


class QueryError(UserError):
    """What is asked cannot be: the text, and what in it has no meaning for this spec."""


class GraphTooLarge(UserError):
    """The graph has more states or nodes than it may; says how many, and what to do."""


__all__ = ["FileError", "GraphTooLarge", "QueryError"]
