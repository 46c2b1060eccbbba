"""Errors about queries and graphs. A mistake in a spec is a `SpecError`.

The command line imports this module, so it must stay light.
"""

from gangproof.runtime.errors import FileError, UserError


class QueryError(UserError):
    """A query is invalid for this spec."""


class GraphTooLarge(UserError):
    """A graph exceeds its limit on states or nodes."""


__all__ = ["FileError", "GraphTooLarge", "QueryError"]
