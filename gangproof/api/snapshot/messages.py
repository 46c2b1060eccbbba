"""Removes addresses and credentials from a scheduler's message, which can quote a call to an extender or a webhook."""

from __future__ import annotations

import re
from typing import Final

from reference.parsing.pruning import REMOVED

_ANNOUNCED: Final = re.compile(
    r"""
    (\b(?:Get|Head|Post|Put|Patch|Delete|parse|address|lookup|Bearer|Basic)\ +  # Go's errors, and HTTP's credentials
    |(?i:token|password|passwd|secret|api[-_]?key)\\*["']?\ *[:=]\ *)
    (?:<removed>|\\*"(?:[^"\\]|\\.)*"|\S+)
    """,
    re.VERBOSE,
)
_QUOTATION: Final = re.compile(r'"(?:[^"\\]|\\.)*"')
_WORD: Final = re.compile(r"\S+")
_ADDRESS: Final = re.compile(
    r"""
    [@%?#&].*\w  # a user, an escape, a query or a fragment
    |\w:[^\s"]*\w  # a scheme, a port or a password
    |/[^/,]*/  # a path; the name of a label or a resource has one slash
    |=(?!-?[0-9.]{1,13}[a-zA-Z]{0,2}(?!\w))[^\s=]  # a value that is no quantity
    """,
    re.VERBOSE,
)


def without_addresses(message: str) -> str:
    """Return a message without the words and quotations that can be a URL, with or without a scheme, or a password."""

    def unless_address(found: re.Match[str]) -> str:
        return REMOVED if _ADDRESS.search(found[0].replace(REMOVED, "")) else found[0]

    message = _ANNOUNCED.sub(lambda found: found[1] + REMOVED, message)
    return _WORD.sub(unless_address, _QUOTATION.sub(unless_address, message))
